// The cache of the Node.js apps. It shares the namespace with their sessions.
const keyOf = (user) => `${process.env.KEY_PREFIX}order:${user}`;

exports.cacheRecord = (client, user) => {
  const record = { user_id: user, userId: user, user: { id: user }, total: 1990 };
  return client.set(keyOf(user), JSON.stringify(record));
};

exports.cachedUser = async (client, user) => JSON.parse(await client.get(keyOf(user)))?.user_id ?? '';
