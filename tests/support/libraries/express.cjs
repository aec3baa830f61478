// Two instances of an Express app with sessions, a rate limiter and Socket.IO. clients.py describes the output.
const { once } = require('node:events');
const http = require('node:http');
const { createAdapter } = require('@socket.io/redis-adapter');
const { RedisStore: SessionStore } = require('connect-redis');
const express = require('express');
const { rateLimit } = require('express-rate-limit');
const session = require('express-session');
const { RedisStore: LimitStore } = require('rate-limit-redis');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io: connectSocket } = require('socket.io-client');
const { repeat, report, request, runUntilInputEnds } = require('./rounds.cjs');

const MESSAGE_WAIT_MS = 1000;

async function connectRedis() {
  // without a listener, a lost connection ends the process
  return createClient({ url: process.argv[2] }).on('error', () => {}).connect();
}

async function startInstance() {
  const [client, publisher, subscriber] = [await connectRedis(), await connectRedis(), await connectRedis()];
  const app = express();
  const sessions = session({
    store: new SessionStore({ client }),
    secret: 'a secret for this test',
    resave: false,
    saveUninitialized: false,
  });
  app.post('/session/:value', sessions, (request, response, next) => {
    request.session.value = request.params.value;
    request.session.save((error) => (error ? next(error) : response.end()));
  });
  app.get('/session', sessions, (request, response) => response.send(request.session.value ?? ''));
  const store = new LimitStore({ sendCommand: (...words) => client.sendCommand(words) });
  const limiter = rateLimit({ store, windowMs: 3_600_000, limit: 1_000_000 });
  app.get('/limited', limiter, (request, response) => response.send(String(request.rateLimit.used)));
  app.use((error, _request, response, _next) => response.status(500).send(error.message));

  const server = http.createServer(app).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const io = new Server(server, { adapter: createAdapter(publisher, subscriber, { requestsTimeout: MESSAGE_WAIT_MS }) });
  const url = `http://127.0.0.1:${server.address().port}`;
  const socket = connectSocket(url, { transports: ['websocket'] });
  await once(socket, 'connect');
  return { url, io, socket };
}

// Each visitor gets a session at one instance, which the other instance must find.
async function keepSessions([one, other]) {
  const saved = new Map();
  const check = async (cookie) => {
    const { text } = await request(`${other.url}/session`, { headers: { cookie } });
    if (text !== saved.get(cookie)) report('lost', 'connect-redis', `session ${saved.get(cookie)}`);
  };
  await repeat('connect-redis', async (number) => {
    const { cookie } = await request(`${one.url}/session/${number}`, { method: 'POST' });
    saved.set(cookie, String(number));
    await check(cookie);
  });
  for (const cookie of saved.keys()) await check(cookie);
  report('checked', 'connect-redis', saved.size);
}

// Each request must count more than the one before, at either instance.
async function countRequests(instances) {
  let last = 0;
  let checked = 0;
  await repeat('rate-limit-redis', async (number) => {
    const used = Number((await request(`${instances[number % 2].url}/limited`)).text);
    if (used <= last) report('lost', 'rate-limit-redis', `counts ${used} after ${last}`);
    last = used;
    checked++;
  });
  report('checked', 'rate-limit-redis', checked);
}

// An instance must find the socket of the other one, and reach it. Messages are not stored, as in Redis.
async function reachSockets(instances) {
  // the adapter does not await its PUBLISH
  process.on('unhandledRejection', (error) => report('error', 'Socket.IO', error.message));
  await repeat('Socket.IO', async (number) => {
    const { io } = instances[number % 2];
    const sockets = await io.fetchSockets();
    if (sockets.length !== 2) throw new Error(`finds ${sockets.length} of 2 sockets`);
    const { socket } = instances[(number + 1) % 2];
    const arrival = once(socket, `news ${number}`, { signal: AbortSignal.timeout(MESSAGE_WAIT_MS) });
    io.emit(`news ${number}`);
    await arrival;
  });
}

async function main() {
  const instances = [await startInstance(), await startInstance()];
  await Promise.all([keepSessions(instances), countRequests(instances), reachSockets(instances)]);
}

runUntilInputEnds(main);
