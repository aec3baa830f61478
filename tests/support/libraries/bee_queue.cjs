// Bee-Queue with its default settings: a producer and a worker. A round saves two jobs at once, of which one fails once.
const { setTimeout: sleep } = require('node:timers/promises');
const Queue = require('bee-queue');
const { repeat, report, runUntilInputEnds } = require('./rounds.cjs');

const NAME = 'jobs';
const RESULT_WAIT_MS = 50_000;

const queue = new Queue('mail', { redis: { url: process.env.REDIS_URL } });
/** @type {Set<number>} */
const attempted = new Set();
/** @type {Map<number, number>} how often each job has succeeded */
const runs = new Map();

/** @param {Queue.Job<{number: number}>} job */
async function work({ data: { number } }) {
  const fails = number % 2 === 0 && !attempted.has(number);
  attempted.add(number);
  if (fails) throw new Error('the first attempt fails');
  runs.set(number, (runs.get(number) ?? 0) + 1);
}

runUntilInputEnds(async () => {
  // a move closes the connection that gets the events of jobs
  queue.on('error', () => {});
  queue.process(work);
  /** @type {number[]} */
  const accepted = [];
  await repeat(NAME, async (round) => {
    const numbers = [2 * round, 2 * round + 1];
    const errors = await queue.saveAll(numbers.map((number) => queue.createJob({ number }).retries(1)));
    for (const error of errors.values()) throw error;
    accepted.push(...numbers);
    const deadline = Date.now() + RESULT_WAIT_MS;
    while (!numbers.every((number) => runs.has(number))) {
      if (Date.now() > deadline) throw new Error('a job has not run');
      await sleep(10);
    }
  });
  for (const number of accepted) {
    if (runs.get(number) !== 1) report('lost', NAME, `job ${number} ran ${runs.get(number) ?? 0} times`);
  }
  report('checked', NAME, accepted.length);
});
