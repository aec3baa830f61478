// The app's queue in BullMQ, with the settings of the manual.
import { appendFileSync } from 'node:fs';
import { QueueEvents, Worker } from 'bullmq';
import { runJob } from '../shared/shop.mjs';

const recipe = `${process.env.BULLMQ_RECIPE}; export { connection, queue };`;
const { connection, queue } = await import(`data:text/javascript,${encodeURIComponent(recipe)}`);
queue.on('error', console.error);

const recordResult = async (job, events) => {
  const result = await job.waitUntilFinished(events).catch((error) => JSON.stringify(error.message));
  appendFileSync('results', `${job.data.id} ${result}\n`);
};

export const addAwaitedJobs = async (app, optionsOf) => {
  const events = new QueueEvents(queue.name, { connection }).on('error', console.error);
  await events.waitUntilReady();
  const addOne = async (id) => [await queue.add('send', { id }, optionsOf(id))];
  const addInBulk = (ids) => queue.addBulk(ids.map((id) => ({ name: 'send', data: { id }, opts: optionsOf(id) })));
  app.get('/awaited', async ({ query }, response) => {
    const ids = query.ids.split(',');
    const jobs = await (ids.length === 1 ? addOne(ids[0]) : addInBulk(ids));
    for (const job of jobs) recordResult(job, events);
    response.end();
  });
};

const runAndReturnId = async (job) => {
  await runJob(job);
  return job.data.id;
};

export const startWorker = () => new Worker(queue.name, runAndReturnId, { connection }).on('error', console.error);
