// Express with sessions, a rate limiter and Socket.IO. visitors.rs describes the requests and their answers.
//
//   REDIS_URL=redis://127.0.0.1:6379 node express.mjs      logs its address, as Gunicorn does
import { once } from 'node:events';
import http from 'node:http';
import { createAdapter } from '@socket.io/redis-adapter';
import { RedisStore as SessionStore } from 'connect-redis';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import { RedisStore as LimitStore } from 'rate-limit-redis';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io as connectSocket } from 'socket.io-client';

/** Brings a session to about 300 bytes. */
const FILLER = 'x'.repeat(180);

/** @returns {Promise<import('redis').RedisClientType>} */
function connectRedis() {
  return createClient({ url: process.env.REDIS_URL }).connect();
}

/**
 * @param {import('redis').RedisClientType} client
 * @returns {express.RequestHandler} a limiter that counts each visitor's requests, and refuses none
 */
function createLimiter(client) {
  return rateLimit({
    store: new LimitStore({ sendCommand: (...words) => client.sendCommand(words) }),
    // all visitors have the same IP address
    keyGenerator: (request) => request.sessionID,
    windowMs: 86_400_000,
    limit: 1_000_000_000,
  });
}

/** @returns {Promise<Server>} an instance of Socket.IO with its own connections to Redis */
async function startSocketServer() {
  const server = http.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return new Server(server, { adapter: createAdapter(await connectRedis(), await connectRedis()) });
}

/** @returns {Promise<express.RequestHandler>} emits at one instance, and answers with what a client of another gets */
async function createBroadcaster() {
  const sender = await startSocketServer();
  const receiver = await startSocketServer();
  const socket = connectSocket(`http://127.0.0.1:${receiver.httpServer.address().port}`, { transports: ['websocket'] });
  await once(socket, 'connect');
  return (request, response) => {
    const { name } = request.session;
    socket.once(name, (number) => response.send(`${name} ${number}`));
    sender.emit(name, request.params.number);
  };
}

const client = await connectRedis();
const app = express();
const store = new SessionStore({ client });
app.use(session({ store, secret: 'a secret for this bench', resave: false, saveUninitialized: false }));
app.get('/start/:name', (request, response) => {
  Object.assign(request.session, { name: request.params.name, visits: 0, filler: FILLER });
  response.end();
});
app.get('/read/:number', (request, response) => response.send(`${request.session.name} ${request.params.number}`));
app.get('/save/:number', (request, response) => {
  request.session.visits++;
  response.send(`${request.session.name} ${request.session.visits}`);
});
app.get('/limited/:number', createLimiter(client), (request, response) => {
  response.send(`${request.session.name} ${request.rateLimit.used}`);
});
app.get('/broadcast/:number', await createBroadcaster());
const server = app.listen(0, '127.0.0.1');
await once(server, 'listening');
console.error(`Listening at: http://127.0.0.1:${server.address().port}`);
