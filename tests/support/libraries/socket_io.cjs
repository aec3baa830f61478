// Two instances of an app with Socket.IO. clients.py describes the output.
const { once } = require('node:events');
const http = require('node:http');
const { createAdapter } = require('@socket.io/redis-adapter');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io: connectSocket } = require('socket.io-client');
const { repeat, report, runUntilInputEnds } = require('./rounds.cjs');

const MESSAGE_WAIT_MS = 1000;
// as long as the connector waits for a node
const MOVE_WAIT_MS = 30_000;

async function connectRedis() {
  // without a listener, a lost connection ends the process
  return createClient({ url: process.env.REDIS_URL }).on('error', () => {}).connect();
}

async function startInstance() {
  const [publisher, subscriber] = [await connectRedis(), await connectRedis()];
  const server = http.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const io = new Server(server, { adapter: createAdapter(publisher, subscriber, { requestsTimeout: MESSAGE_WAIT_MS }) });
  const url = `http://127.0.0.1:${server.address().port}`;
  const socket = connectSocket(url, { transports: ['websocket'] });
  await once(socket, 'connect');
  // its reply follows those to the adapter's subscriptions
  await subscriber.ping();
  return { io, socket };
}

// An instance must find the socket of the other one, and reach it. Messages are not stored, as in Redis.
async function reachSockets(instances) {
  // the adapter does not await its PUBLISH
  process.on('unhandledRejection', (error) => report('error', 'messages', error.message));
  await repeat('messages', async (number) => {
    const { io } = instances[number % 2];
    const sockets = await io.fetchSockets();
    if (sockets.length !== 2) throw new Error(`finds ${sockets.length} of 2 sockets`);
    const { socket } = instances[(number + 1) % 2];
    const arrival = once(socket, `news ${number}`, { signal: AbortSignal.timeout(MESSAGE_WAIT_MS) });
    io.emit(`news ${number}`);
    await arrival;
  });
}

// Behind the connector, the socket of the other instance gets each broadcast once and in order.
async function broadcast([{ io }, { socket }]) {
  let count = 0;
  socket.on('count', (number) => {
    if (number !== count) report('lost', 'broadcasts', `${number} has come instead of ${count}`);
    count = number + 1;
  });
  const round = async (number) => {
    const arrival = once(socket, 'count', { signal: AbortSignal.timeout(MOVE_WAIT_MS) });
    io.emit('count', number);
    await arrival;
  };
  // without a pause, so that each fault meets a message
  await repeat('broadcasts', round, 0);
  report('checked', 'broadcasts', count);
}

const use = process.argv[2] === 'broadcasts' ? broadcast : reachSockets;
runUntilInputEnds(async () => use([await startInstance(), await startInstance()]));
