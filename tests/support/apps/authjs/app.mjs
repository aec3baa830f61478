import { randomUUID } from 'node:crypto';
import { UnstorageAdapter } from '@auth/unstorage-adapter';
import express from 'express';
import { createStorage } from 'unstorage';
import redisDriver from 'unstorage/drivers/redis';
import { PORT, describe, sessionPages } from '../shared/shop.mjs';

const COOKIE = 'authjs.session-token';
const LIFETIME_MS = 30 * 24 * 3600 * 1000;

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
