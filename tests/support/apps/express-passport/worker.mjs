import Queue from 'bull';
import { runJob } from '../shared/shop.mjs';

const queue = new Queue('mail', process.env.REDIS_URL).on('error', console.error);
queue.process(runJob);
const workers = [queue];
process.on('SIGTERM', async () => {
  await Promise.all(workers.map((worker) => worker.close()));
  process.exit();
});
if (process.env.STREAM_QUEUE) {
  const { startWorker } = await import('./bullmq.mjs');
  workers.push(startWorker());
}
