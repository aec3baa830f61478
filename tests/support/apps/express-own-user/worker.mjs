import Queue from 'bee-queue';
import { runJob } from '../shared/shop.mjs';

const queue = new Queue('mail', { redis: { url: process.env.REDIS_URL } }).on('error', console.error);
queue.process(runJob);
process.on('SIGTERM', () => queue.close().then(() => process.exit()));
