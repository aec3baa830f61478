// Admin 99 acts as user 17, with better-auth's admin plugin. Only that session remains.
import { redisStorage } from '@better-auth/redis-storage';
import { betterAuth } from 'better-auth';
import { memoryAdapter } from 'better-auth/adapters/memory';
import { admin } from 'better-auth/plugins';
import Redis from 'ioredis';

const times = { createdAt: new Date(0), updatedAt: new Date(0) };
const userWith = (id, role) => ({ id, role, name: 'Ada', email: `user-${id}@example.com`, ...times });

const client = new Redis(process.env.REDIS_URL);
const auth = betterAuth({
  baseURL: 'http://127.0.0.1',
  secret: 'a secret for this test, of at least 32 characters',
  database: memoryAdapter({
    user: [userWith('17', 'user'), userWith('99', 'admin')],
    account: [{ id: '99', userId: '99', accountId: '99', providerId: 'credential', password: '-', ...times }],
  }),
  secondaryStorage: redisStorage({ client }),
  emailAndPassword: { enabled: true, password: { verify: async () => true } },
  plugins: [admin()],
  telemetry: { enabled: false },
});
const body = { email: 'user-99@example.com', password: 'any' };
const { headers, response } = await auth.api.signInEmail({ body, returnHeaders: true });
const cookie = headers.getSetCookie()[0].split(';')[0];
await auth.api.impersonateUser({ body: { userId: '17' }, headers: new Headers({ cookie }) });
await client.del(`better-auth:${response.token}`);
await client.quit();
