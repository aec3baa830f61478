// Saves a user, an account and a session through the unstorage adapter of Auth.js, as a sign-in does.
import { randomUUID } from 'node:crypto';
import { UnstorageAdapter } from '@auth/unstorage-adapter';
import { createStorage } from 'unstorage';
import redisDriver from 'unstorage/drivers/redis';

const storage = createStorage({ driver: redisDriver({ url: process.env.REDIS_URL }) });
const adapter = UnstorageAdapter(storage);
// the adapter would draw a UUID
crypto.randomUUID = () => '17';
const user = await adapter.createUser({ email: 'user-17@example.com', emailVerified: null });
await adapter.linkAccount({ userId: user.id, type: 'oidc', provider: 'sojourn', providerAccountId: '17' });
const expires = new Date(Date.now() + 30 * 24 * 3600 * 1000);
await adapter.createSession({ sessionToken: randomUUID(), userId: user.id, expires });
await storage.dispose();
