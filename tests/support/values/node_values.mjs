// Sessions of Express and Fastify, and cached values from Node.js. collect.py describes the output.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import readline from 'node:readline';
import fastifyCookie from '@fastify/cookie';
import fastifySession from '@fastify/session';
import KeyvRedis from '@keyv/redis';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import fastify from 'fastify';
import { Keyv } from 'keyv';
import { Passport } from 'passport';
import { createClient } from 'redis';
import { FastifyStore } from '../apps/fastify/store.mjs';
import manifest from './package.json' with { type: 'json' };

const SECRET = 'a secret of at least thirty-two characters';
const url = process.argv[2];
const client = createClient({ url });
const input = readline.createInterface({ input: process.stdin });

function withVersions(...packages) {
  return packages.map((name) => `${name} ${manifest.dependencies[name]}`).join(', ');
}

async function report(row) {
  console.log(JSON.stringify({ is_session: false, user: null, ...row }));
  await once(input, 'line');
}

// `fill` changes the session. With `serialized`, Passport signs in a user and stores that.
async function writeExpressSession(what, user, { fill, serialized, genid }) {
  const passport = new Passport();
  passport.serializeUser((_user, done) => done(null, serialized));
  const app = express();
  const store = new RedisStore({ client });
  app.use(session({ store, genid, secret: SECRET, resave: false, saveUninitialized: false }), passport.session());
  app.get('/', async (request, response) => {
    if (serialized) await new Promise((resolve) => request.login({}, resolve));
    await fill?.(request);
    response.send(`sess:${request.sessionID}`);
  });
  const server = app.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const key = await (await fetch(`http://127.0.0.1:${server.address().port}`)).text();
  server.close();
  const library = withVersions('express-session', 'connect-redis', ...(serialized ? ['passport'] : []));
  await report({ library, what, key, is_session: true, user });
}

async function writeExpressSessions() {
  const assign = (members) => (request) => Object.assign(request.session, members);
  const signOut = (request) => new Promise((resolve) => request.logout(resolve));
  await writeExpressSession('Passport with a number', '17', { serialized: 17 });
  await writeExpressSession('Passport with a string', '17', { serialized: '17' });
  await writeExpressSession('Passport with an object with id', '17', { serialized: { id: 17, username: 'ada' } });
  await writeExpressSession('Passport with an object with sub', '17', { serialized: { sub: '17', name: 'Ada' } });
  await writeExpressSession('Passport with an object with _id', '17', { serialized: { _id: '17', name: 'Ada' } });
  await writeExpressSession('Passport, signed out', null, { serialized: 17, fill: signOut });
  await writeExpressSession('userId', '17', { fill: assign({ userId: 17 }) });
  await writeExpressSession('user_id', '17', { fill: assign({ user_id: '17' }) });
  await writeExpressSession('user.id', '17', { fill: assign({ user: { id: 17, name: 'Ada' } }) });
  await writeExpressSession('user._id', '17', { fill: assign({ user: { _id: '17', name: 'Ada' } }) });
  await writeExpressSession('anonymous', null, { fill: assign({ basket: [3, 5] }) });
  await writeExpressSession('anonymous, with an ID deeper inside', null, { fill: assign({ viewed: { user_id: 17 } }) });
  await writeExpressSession('UUID as the ID, Passport', '17', { serialized: 17, genid: () => randomUUID() });
  await writeExpressSession('UUID as the ID, anonymous', null, { fill: assign({ views: 1 }), genid: () => randomUUID() });
}

async function writeFastifySession(what, user, members) {
  const app = fastify();
  await app.register(fastifyCookie);
  const options = { store: new FastifyStore({ client }), secret: SECRET, cookie: { secure: false } };
  await app.register(fastifySession, options);
  app.get('/', async (request) => `sess:${Object.assign(request.session, members).sessionId}`);
  const key = (await app.inject('/')).body;
  await report({ library: withVersions('@fastify/session', 'connect-redis'), what, key, is_session: true, user });
}

async function writeKeyvEntry() {
  const keyv = new Keyv({ store: new KeyvRedis(url) });
  await keyv.set('profile:17', { userId: 17, user: { id: 17 }, plan: 'pro' }, 3_600_000);
  const [key] = await client.keys('*profile:17');
  await report({ library: withVersions('keyv', '@keyv/redis'), what: 'cached object', key });
}

async function writeJson(what, key, value) {
  await client.set(key, JSON.stringify(value));
  await report({ library: `node-${withVersions('redis')}`, what, key });
}

await client.connect();
await writeExpressSessions();
await writeFastifySession('user.id', '17', { user: { id: 17 } });
await writeFastifySession('anonymous', null, { basket: [3, 5] });
await writeKeyvEntry();
await writeJson('API response with user.id', 'api:orders:17', { user: { id: 17 }, orders: [1001] });
await writeJson('API response with a string cookie', 'api:consent:17', { user_id: 17, cookie: 'accepted' });
await writeJson('API response with an array cookie', 'api:snacks:17', { userId: 17, cookie: ['oat', 'ginger'] });
await writeJson('API response with a nested cookie', 'api:settings:17', {
  user_id: '17',
  consent: { cookie: { analytics: false } },
});
await writeJson('API response with a passport', 'api:traveller:17', { user_id: 17, passport: { country: 'NL' } });
await writeJson('API response that is an array', 'api:reviews:17', [{ user_id: 17, cookie: { stars: 5 } }]);
await writeJson('basket with userId', 'cart:17', { userId: '17', items: [3, 5] });
process.exit();
