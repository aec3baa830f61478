// Saves a user, an account and a session through the unstorage adapter of Auth.js, as a sign-in does.
const { randomUUID } = require('node:crypto');

async function main() {
  // it exports nothing to `require`, and `import` ignores NODE_PATH
  const { UnstorageAdapter } = await import(`${process.env.NODE_PATH}/@auth/unstorage-adapter/index.js`);
  const storage = require('unstorage').createStorage({
    driver: require('unstorage/drivers/redis')({ url: process.env.REDIS_URL }),
  });
  const adapter = UnstorageAdapter(storage);
  // the adapter would draw a UUID
  crypto.randomUUID = () => '17';
  const user = await adapter.createUser({ email: 'user-17@example.com', emailVerified: null });
  await adapter.linkAccount({ userId: user.id, type: 'oidc', provider: 'sojourn', providerAccountId: '17' });
  const expires = new Date(Date.now() + 30 * 24 * 3600 * 1000);
  await adapter.createSession({ sessionToken: randomUUID(), userId: user.id, expires });
  await storage.dispose();
}

main();
