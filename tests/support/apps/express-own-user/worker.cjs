const Queue = require('bee-queue');
const { runJob } = require('../shared/shop.cjs');

const queue = new Queue('mail', { redis: { url: process.env.REDIS_URL } }).on('error', console.error);
queue.process(runJob);
process.on('SIGTERM', () => queue.close().then(() => process.exit()));
