// ioredis sends unanswered commands again. Counters show whether any of them ran twice, or without their WATCH.
const Redis = require('ioredis');
const { repeat, report, runUntilInputEnds } = require('./rounds.cjs');

const BATCH_SIZE = 20;

const createClient = new Function('Redis', `return ${process.env.RECIPE}`);
const connect = () => createClient(Redis).on('error', () => {});

async function incrementInBatch(batch, key) {
  for (let added = 0; added < BATCH_SIZE; added++) batch.incr(key);
  return (await batch.exec()).map(([error, value]) => {
    if (error) throw error;
    return value;
  });
}

// The first transaction must be aborted, because its watched key has changed. The second one must succeed.
async function incrementWithWatch(client, key) {
  const guard = `${key}:guard`;
  await client.watch(guard);
  await client.incr(guard);
  if (await client.multi().incr(guard).exec()) report('lost', 'WATCH', 'a transaction ran without its WATCH');
  await client.watch(guard);
  return incrementInBatch(client.multi(), key);
}

// `increment` returns the replies of its INCRs, which must continue the count without a gap.
async function count(name, increment) {
  const client = connect();
  const key = `shop:${process.pid}:${name}`;
  let last = 0;

  async function round() {
    for (const value of await increment(client, key)) {
      if (value !== last + 1) report('lost', name, `counts ${value} after ${last}`);
      last = value;
    }
  }

  await repeat(name, round, 0);
  const stored = Number(await client.get(key));
  if (stored !== last) report('lost', name, `ends at ${stored} instead of ${last}`);
  report('checked', name, last);
}

runUntilInputEnds(() =>
  Promise.all([
    count('INCR', async (client, key) => [await client.incr(key)]),
    count('pipeline', (client, key) => incrementInBatch(client.pipeline(), key)),
    count('MULTI', (client, key) => incrementInBatch(client.multi(), key)),
    count('WATCH', incrementWithWatch),
  ]),
);
