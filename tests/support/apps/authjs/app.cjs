const { randomUUID } = require('node:crypto');
const express = require('express');
const { createStorage } = require('unstorage');
const redisDriver = require('unstorage/drivers/redis');
const { PORT, describe, sessionPages } = require('../shared/shop.cjs');

const COOKIE = 'authjs.session-token';
const LIFETIME_MS = 30 * 24 * 3600 * 1000;

async function main() {
  // it exports nothing to `require`, and `import` ignores NODE_PATH
  const { UnstorageAdapter } = await import(`${process.env.NODE_PATH}/@auth/unstorage-adapter/index.js`);
  const driver = redisDriver({ url: process.env.REDIS_URL });
  const client = driver.getInstance().on('error', console.error);
  const storage = createStorage({ driver });
  const adapter = UnstorageAdapter(storage);

  const app = express().use(express.urlencoded());
  app.use(async (request, _response, next) => {
    const token = request.headers.cookie?.split(`${COOKIE}=`)[1];
    request.session = token && (await adapter.getSessionAndUser(token))?.session;
    next();
  });
  app.get('/sign-in', (_request, response) => response.end());
  app.post('/sign-in', async ({ body: { user: userId } }, response) => {
    // `createUser` would draw an ID
    await storage.setItem(`user:${userId}`, { id: userId, email: `user-${userId}@example.com` });
    const sessionToken = randomUUID();
    await adapter.createSession({ sessionToken, userId, expires: new Date(Date.now() + LIFETIME_MS) });
    response.cookie(COOKIE, sessionToken).end();
  });
  app.get('/session', ({ session }, response) => response.send(describe(session?.userId, session)));
  app.get('/sign-out', async ({ session, query }, response) => {
    if (query.everywhere) await client.call('SOJOURN.REVOKE', session.userId);
    await adapter.deleteSession(session.sessionToken);
    response.clearCookie(COOKIE).end();
  });
  for (const [path, page] of Object.entries(sessionPages)) {
    app.get(path, async (request, response) => {
      const text = await page(request.session, request);
      await adapter.updateSession(request.session);
      response.send(text);
    });
  }
  app.listen(PORT, process.env.HOST);
}

main();
