// Bull with its default settings: a producer and a worker. Its scripts need cmsgpack, and bit for delayed jobs.
const { setTimeout: sleep } = require('node:timers/promises');
const Queue = require('bull');
const { repeat, report, runUntilInputEnds } = require('./rounds.cjs');

const NAME = 'jobs';
// Bull finds a job again that a worker has lost only after a minute
const RESULT_WAIT_MS = 75_000;
const KINDS = [{}, { delay: 50 }, { priority: 1 }, { attempts: 2, backoff: 50 }];

const queue = new Queue('mail', process.env.REDIS_URL);
/** @type {Map<number, number>} how often each job has succeeded */
const runs = new Map();

/** @param {Queue.Job<{number: number}>} job */
async function work(job) {
  if (job.attemptsMade + 1 < job.opts.attempts) throw new Error('the first attempt fails');
  runs.set(job.data.number, (runs.get(job.data.number) ?? 0) + 1);
}

/** @param {Queue.Job} job */
async function waitUntilCompleted(job) {
  const deadline = Date.now() + RESULT_WAIT_MS;
  while (!(await job.isCompleted())) {
    if (await job.isFailed()) throw new Error(`a job has failed: ${(await queue.getJob(job.id)).failedReason}`);
    if (Date.now() > deadline) throw new Error(`a job is still ${await job.getState()}`);
    await sleep(10);
  }
}

runUntilInputEnds(async () => {
  // a lost connection is no failure, as long as each job runs
  queue.on('error', () => {});
  queue.process(work);
  /** @type {number[]} */
  const accepted = [];
  await repeat(NAME, async (number) => {
    const opts = KINDS[number % KINDS.length];
    // `addBulk` names its script inside a transaction, and does not look at the replies
    const isBulk = number % 3 > 0;
    const [job] = isBulk ? await queue.addBulk([{ data: { number }, opts }]) : [await queue.add({ number }, opts)];
    accepted.push(number);
    await waitUntilCompleted(job);
  });
  for (const number of accepted) {
    if (runs.get(number) !== 1) report('lost', NAME, `job ${number} ran ${runs.get(number) ?? 0} times`);
  }
  report('checked', NAME, accepted.length);
});
