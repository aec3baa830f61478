// A Fastify app with @fastify/session and @fastify/passport. instances.py describes its pages and variables.
const { Authenticator } = require('@fastify/passport');
const { RedisStore } = require('connect-redis');
const fastify = require('fastify');
const { createClient } = require('redis');
const { waitAtGate } = require('./gate.cjs');
const { cacheRecord, cachedUser } = require('./records.cjs');

async function main() {
  const client = await createClient({ url: process.env.REDIS_URL })
    .on('error', () => {})
    .connect();
  const passport = new Authenticator();
  passport.registerUserSerializer(async (user) => user.id);
  passport.registerUserDeserializer(async (id) => ({ id }));

  const app = fastify();
  await app.register(require('@fastify/formbody'));
  await app.register(require('@fastify/cookie'));
  await app.register(require('@fastify/session'), {
    store: new RedisStore({ client }),
    secret: 'a secret for this test, of at least 32 characters',
    cookie: { secure: false },
  });
  await app.register(require('@fastify/csrf-protection'), { sessionPlugin: '@fastify/session' });
  await app.register(passport.initialize());
  await app.register(passport.secureSession());

  app.get('/sign-in', async (_request, reply) => `_csrf=${reply.generateCsrf()}`);
  app.post('/sign-in', { preHandler: app.csrfProtection }, async (request) => {
    await request.logIn({ id: Number(request.body.user) });
    return '';
  });
  app.get('/user', async (request) => String(request.user?.id ?? ''));
  app.get('/sign-out', async (request) => {
    if (request.query.everywhere) await client.sendCommand(['SOJOURN.REVOKE', String(request.user.id)]);
    await request.logOut();
    return '';
  });
  app.get('/large', async (request) => {
    request.session.note = 'Leave it at the door. '.repeat(100);
    return '';
  });
  app.get('/slow', async (request) => {
    request.session.visits = (request.session.visits ?? 0) + 1;
    await waitAtGate(request.query.gate);
    return '';
  });
  app.get('/failed-form', async (request) => {
    request.session.oldInput = { ...request.query };
    request.session.returnTo = request.url;
    return '';
  });
  app.get('/cache', (request) => cacheRecord(client, request.query.user));
  app.get('/cached', (request) => cachedUser(client, request.query.user));
  await app.listen({ port: Number(process.env.PORT), host: '127.0.0.1' });
}

main();
