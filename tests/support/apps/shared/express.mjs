// What the apps with Express share.
import { randomBytes, randomUUID } from 'node:crypto';
import { rateLimit } from 'express-rate-limit';
import { RedisStore } from 'rate-limit-redis';
import { PORT, sessionPages } from './shop.mjs';

const UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

// Returns an app with the manual's session settings, and the Redis client that they create.
export const createApp = async () => {
  const recipe = `
    import express from 'express';
    const app = express().use(express.urlencoded());
    ${process.env.SESSION_RECIPE};
    export { app, client };`;
  const { app, client } = await import(`data:text/javascript,${encodeURIComponent(recipe)}`);
  app.get('/sign-in', (request, response) => {
    request.session.csrfToken ??= randomUUID();
    response.send(`token=${request.session.csrfToken}`);
  });
  app.post('/sign-in', (request, response, next) => {
    if (request.body.token === request.session.csrfToken) next();
    else response.sendStatus(403);
  });
  return { app, client };
};

export const addSessionPages = (app, sessionOf = (request) => request.session) => {
  for (const [path, page] of Object.entries(sessionPages)) {
    app.get(path, async (request, response) => response.send(await page(sessionOf(request), request)));
  }
};

// `send` runs one command, whose words are its arguments.
export const addCacheLockAndLimit = (app, send) => {
  app.get('/page', async ({ query: { id, version, size } }, response) => {
    const cached = JSON.parse(await send('GET', `order:${id}`));
    if (!cached) {
      const padding = randomBytes(size / 2).toString('hex');
      const order = { user_id: id, userId: id, user: { id }, version, padding };
      await send('SET', `order:${id}`, JSON.stringify(order), 'EX', '3600');
    }
    response.send(cached?.version ?? version);
  });
  app.get('/invalidate', async ({ query }, response) => response.json(await send('DEL', `order:${query.id}`)));
  app.get('/lock', async ({ query: { name, owner } }, response) => {
    response.send((await send('SET', `lock:${name}`, owner, 'NX', 'EX', '3600')) ? 'yes' : 'no');
  });
  app.get('/unlock', async ({ query: { name, owner } }, response) => {
    response.json(await send('EVAL', UNLOCK, '1', `lock:${name}`, owner));
  });
  const limiter = rateLimit({
    store: new RedisStore({ sendCommand: send }),
    windowMs: 3_600_000,
    limit: 3,
    keyGenerator: ({ query }) => query.client,
    handler: (_request, response) => response.send('no'),
  });
  app.get('/limited', limiter, (_request, response) => response.send('yes'));
};

export const listen = (app) => app.listen(PORT, process.env.HOST);
