const { Authenticator } = require('@fastify/passport');
const { RedisStore } = require('connect-redis');
const fastify = require('fastify');
const { createClient } = require('redis');
const { PORT, SECRET, describe, sessionPages } = require('../shared/shop.cjs');

async function main() {
  const client = await createClient({ url: process.env.REDIS_URL }).on('error', console.error).connect();
  const passport = new Authenticator();
  passport.registerUserSerializer(async (user) => user.id);
  passport.registerUserDeserializer(async (id) => ({ id }));

  const app = fastify();
  await app.register(require('@fastify/formbody'));
  await app.register(require('@fastify/cookie'));
  await app.register(require('@fastify/session'), {
    store: new RedisStore({ client }),
    secret: SECRET,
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
  app.get('/session', async (request) => describe(request.user?.id, request.session));
  app.get('/sign-out', async (request) => {
    if (request.query.everywhere) await client.sendCommand(['SOJOURN.REVOKE', String(request.user.id)]);
    await request.logOut();
    return '';
  });
  for (const [path, page] of Object.entries(sessionPages)) {
    app.get(path, async (request) => (await page(request.session, request)) ?? '');
  }
  await app.listen({ port: PORT, host: process.env.HOST });
}

main();
