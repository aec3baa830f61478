// An app with better-auth, and its sessions in secondary storage. instances.py describes its pages and variables.
const { AsyncLocalStorage } = require('node:async_hooks');
const { redisStorage } = require('@better-auth/redis-storage');
const { betterAuth } = require('better-auth');
const { memoryAdapter } = require('better-auth/adapters/memory');
const { fromNodeHeaders } = require('better-auth/node');
const express = require('express');
const Redis = require('ioredis');
const { waitAtGate } = require('./gate.cjs');
const { cacheRecord, cachedUser } = require('./records.cjs');

const USERS = ['1', '17', '18', '19', '20', '21'];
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

const client = new Redis(process.env.REDIS_URL).on('error', () => {});
const auth = betterAuth({
  baseURL: `http://127.0.0.1:${process.env.PORT}`,
  secret: 'a secret for this test, of at least 32 characters',
  database: memoryAdapter(tables()),
  secondaryStorage: withGate(redisStorage({ client })),
  emailAndPassword: { enabled: true, password: { verify: async () => true } },
  session: { additionalFields: { returnTo: { type: 'string', required: false } } },
  telemetry: { enabled: false },
});
const update = (request, returnTo) =>
  auth.api.updateSession({ headers: fromNodeHeaders(request.headers), body: { returnTo }, asResponse: true });

const app = express();
app.use(express.urlencoded());
// a visitor has no session, and better-auth checks the origin instead of a token
app.get('/sign-in', (_request, response) => response.end());
app.post('/sign-in', async (request, response) => {
  const body = { email: `user-${request.body.user}@example.com`, password: request.body.password };
  const answer = await auth.api.signInEmail({ body, asResponse: true });
  response.status(answer.status).append('Set-Cookie', answer.headers.getSetCookie()).end();
});
app.get('/user', async (request, response) => {
  const session = await auth.api.getSession({ headers: fromNodeHeaders(request.headers) });
  response.send(session?.user.id ?? '');
});
app.get('/sign-out', async (request, response) => {
  const headers = fromNodeHeaders(request.headers);
  if (request.query.everywhere) await client.call('SOJOURN.REVOKE', (await auth.api.getSession({ headers })).user.id);
  const answer = await auth.api.signOut({ headers, asResponse: true });
  response.status(answer.status).append('Set-Cookie', answer.headers.getSetCookie()).end();
});
app.get('/large', async (request, response) => {
  response.status((await update(request, 'Leave it at the door. '.repeat(100))).status).end();
});
app.get('/slow', async (request, response) => {
  await gateOfRequest.run({ port: request.query.gate }, () => update(request, '/slow'));
  response.end();
});
app.get('/failed-form', async (request, response) => {
  response.status((await update(request, request.originalUrl)).status).end();
});
app.get('/cache', async (request, response) => response.send(await cacheRecord(client, request.query.user)));
app.get('/cached', async (request, response) => response.send(await cachedUser(client, request.query.user)));
app.listen(Number(process.env.PORT), '127.0.0.1');
