import { AsyncLocalStorage } from 'node:async_hooks';
import { redisStorage } from '@better-auth/redis-storage';
import { betterAuth } from 'better-auth';
import { memoryAdapter } from 'better-auth/adapters/memory';
import { fromNodeHeaders } from 'better-auth/node';
import express from 'express';
import Redis from 'ioredis';
import { NOTE, PORT, SECRET, describe, waitAtGate } from '../shared/shop.mjs';

const USERS = Array.from({ length: 83 }, (_, index) => String(17 + index));
const gateOfRequest = new AsyncLocalStorage();

// better-auth reads a session again just before it saves it, so a slow request waits between these two steps
function withGate(storage) {
  return {
    ...storage,
    async set(...parameters) {
      const gate = gateOfRequest.getStore();
      if (gate) {
        gate.passed ??= waitAtGate(gate.port);
        await gate.passed;
      }
      return storage.set(...parameters);
    },
  };
}

function tables() {
  const times = { createdAt: new Date(0), updatedAt: new Date(0) };
  return {
    user: USERS.map((id) => ({ id, name: 'Ada', email: `user-${id}@example.com`, emailVerified: true, ...times })),
    account: USERS.map((id) => ({ id, userId: id, accountId: id, providerId: 'credential', password: '-', ...times })),
  };
}

const client = new Redis(process.env.REDIS_URL).on('error', console.error);
const optional = (type) => ({ type, required: false });
const auth = betterAuth({
  baseURL: `http://127.0.0.1:${PORT}`,
  secret: SECRET,
  database: memoryAdapter(tables()),
  secondaryStorage: withGate(redisStorage({ client })),
  emailAndPassword: { enabled: true, password: { verify: async () => true } },
  session: { additionalFields: { returnTo: optional('string'), note: optional('string'), cart: optional('number') } },
  telemetry: { enabled: false },
});

const headersOf = (request) => ({ headers: fromNodeHeaders(request.headers) });
const sessionOf = async (request) => (await auth.api.getSession(headersOf(request)))?.session;
const update = (request, body) => auth.api.updateSession({ ...headersOf(request), body, asResponse: true });
const pass = (answer, response, text) =>
  response.status(answer.status).append('Set-Cookie', answer.headers.getSetCookie()).send(text);

const app = express().use(express.urlencoded());
// it checks the origin instead of a token
app.get('/sign-in', (_request, response) => response.end());
app.post('/sign-in', async (request, response) => {
  const body = { email: `user-${request.body.user}@example.com`, password: request.body.password };
  pass(await auth.api.signInEmail({ body, asResponse: true }), response);
});
app.get('/session', async (request, response) => {
  const session = await sessionOf(request);
  response.send(describe(session?.userId, session));
});
app.get('/sign-out', async (request, response) => {
  if (request.query.everywhere) await client.call('SOJOURN.REVOKE', (await sessionOf(request)).userId);
  pass(await auth.api.signOut({ ...headersOf(request), asResponse: true }), response);
});
app.get('/cart', async (request, response) => {
  const cart = ((await sessionOf(request)).cart ?? 0) + 1;
  pass(await update(request, { cart }), response, String(cart));
});
app.get('/large', async (request, response) => pass(await update(request, { note: NOTE }), response));
app.get('/failed-form', async (request, response) => pass(await update(request, { returnTo: request.url }), response));
app.get('/slow', async (request, response) => {
  await gateOfRequest.run({ port: request.query.gate }, () => update(request, { returnTo: '/slow' }));
  response.end();
});
app.listen(PORT, process.env.HOST);
