// @fastify/session with connect-redis: node fastify.cjs VERSION CLIENT HOST PORT [PORT2 | -] [USER PASSWORD]
'use strict';
const assert = require('node:assert/strict');
const fastify = require('fastify');
const { bare, browser, script } = require('./kit.cjs');
const { store: open } = require('./stores.cjs');

const SECRET = 'a secret of at least thirty-two characters';

script(2, async (server, version, client) => {
  const app = async (port) => {
    const web = fastify();
    const store = await open(version, client, { ...server, port });
    await web.register(require('@fastify/cookie'));
    const cookie = { secure: false, maxAge: 3_600_000 };
    await web.register(require('@fastify/session'), { store, secret: SECRET, cookie, saveUninitialized: false });
    web.get('/count', async (req) => {
      req.session.count = (req.session.count ?? 0) + 1;
      return { id: req.session.sessionId, count: req.session.count };
    });
    web.get('/look', async (req) => ({ id: req.session.sessionId, count: req.session.count ?? 0 }));
    web.get('/login', async (req) => {
      await req.session.regenerate(['count']);
      return { id: req.session.sessionId };
    });
    web.get('/end', async (req) => { await req.session.destroy(); return {}; });
    return web.listen({ port: 0, host: '127.0.0.1' });
  };
  const [one, two] = [await app(server.ports[0]), await app(server.ports[1])];
  const [ada, redis] = [browser(), bare(server)];
  const { id } = await ada(`${one}/count`);
  assert.equal((await ada(`${two}/count`)).count, 2);
  assert.equal(await redis('EXPIRE', `sess:${id}`, 600), 1);
  assert.equal((await ada(`${one}/look`)).count, 2);
  assert.ok(await redis('TTL', `sess:${id}`) > 3_500, 'the request did not extend the session');
  const inside = await ada(`${two}/login`);
  assert.notEqual(inside.id, id);
  assert.deepEqual(await ada(`${one}/look`), { id: inside.id, count: 2 });
  await ada(`${two}/end`);
  assert.equal(await redis('EXISTS', `sess:${inside.id}`), 0);
  assert.equal((await ada(`${one}/look`)).count, 0);
});
