import cookie from '@fastify/cookie';
import csrfProtection from '@fastify/csrf-protection';
import formBody from '@fastify/formbody';
import { Authenticator } from '@fastify/passport';
import session from '@fastify/session';
import fastify from 'fastify';
import { createClient } from 'redis';
import { PORT, SECRET, describe, sessionPages } from '../shared/shop.mjs';
import { FastifyStore } from './store.mjs';

const client = await createClient({ url: process.env.REDIS_URL }).on('error', console.error).connect();
const passport = new Authenticator();
passport.registerUserSerializer(async (user) => user.id);
passport.registerUserDeserializer(async (id) => ({ id }));

const app = fastify();
await app.register(formBody);
await app.register(cookie);
await app.register(session, {
  store: new FastifyStore({ client }),
  secret: SECRET,
  cookie: { secure: false },
});
await app.register(csrfProtection, { sessionPlugin: '@fastify/session' });
await app.register(passport.initialize());
await app.register(passport.secureSession());

app.get('/sign-in', async (_request, reply) => `_csrf=${reply.generateCsrf()}`);
app.post('/sign-in', { preHandler: app.csrfProtection }, async (request) => {
  await request.logIn({ id: Number(request.body.user) });
  return '';
});
app.get('/session', async (request) => describe(request.user?.id, request.session));
app.get('/sign-out', async (request) => {
  if (request.query.everywhere) {
    await client.sendCommand(['SOJOURN.REVOKE', String(request.user.id)]);
    // `logOut` would regenerate the session, which fails because it is gone
    await request.session.destroy();
  } else {
    await request.logOut();
  }
  return '';
});
for (const [path, page] of Object.entries(sessionPages)) {
  app.get(path, async (request) => (await page(request.session, request)) ?? '');
}
await app.listen({ port: PORT, host: process.env.HOST });
