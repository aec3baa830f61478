const Queue = require('bull');
const { runJob } = require('../shared/shop.cjs');

const queue = new Queue('mail', process.env.REDIS_URL).on('error', console.error);
queue.process(runJob);
process.on('SIGTERM', () => queue.close().then(() => process.exit()));
