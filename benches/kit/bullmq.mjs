// Prints how many empty jobs BullMQ finishes in a second, for benches/streams: bullmq.mjs awaited|backlog CONCURRENCY
import { randomUUID } from 'node:crypto';
import { Queue, QueueEvents, Worker } from 'bullmq';

const WARM_UP_MS = 300;
const MEASURED_MS = 2_000;
const BACKLOG_JOBS = 3_000;
const JOBS_PER_BULK = 500;

const concurrency = Number(process.argv[3]);
const connection = { url: process.env.REDIS_URL };

const fail = (error) => {
  console.error(error);
  process.exit(1);
};

const queue = new Queue(randomUUID(), { connection }).on('error', fail);
const worker = new Worker(queue.name, async () => 'sent', { connection, concurrency, autorun: false });
worker.on('error', fail);

// Each client adds a job, and waits for its result before it adds the next.
const measureAwaited = async () => {
  // with the default `$`, the first job could finish before the first XREAD
  const events = new QueueEvents(queue.name, { connection, lastEventId: '0' }).on('error', fail);
  queue.setMaxListeners(0);
  worker.run();
  const rateDuring = async (durationMs) => {
    const start = performance.now();
    let finished = 0;
    const runClient = async () => {
      while (performance.now() - start < durationMs) {
        const job = await queue.add('send', { to: 'ada@example.com' });
        await job.waitUntilFinished(events);
        finished += 1;
      }
    };
    await Promise.all(Array.from({ length: concurrency }, runClient));
    return (1_000 * finished) / (performance.now() - start);
  };
  await rateDuring(WARM_UP_MS);
  return rateDuring(MEASURED_MS);
};

// The worker empties a full queue.
const measureBacklog = async () => {
  const bulk = Array.from({ length: JOBS_PER_BULK }, () => ({ name: 'send', data: { to: 'ada@example.com' } }));
  for (let added = 0; added < BACKLOG_JOBS; added += JOBS_PER_BULK) await queue.addBulk(bulk);
  const { promise: isEmpty, resolve } = Promise.withResolvers();
  let finished = 0;
  worker.on('completed', () => {
    finished += 1;
    if (finished === BACKLOG_JOBS) resolve();
  });
  const start = performance.now();
  worker.run();
  await isEmpty;
  return (1_000 * finished) / (performance.now() - start);
};

const measure = { awaited: measureAwaited, backlog: measureBacklog }[process.argv[2]];
console.log(await measure());
process.exit();
