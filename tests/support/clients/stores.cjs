// Stores: each version of connect-redis with the client libraries that apps use with it.
'use strict';
const { once } = require('node:events');
require('../node_path.mjs');

// how to create each client; redis 3 sends the password without a user name if the user is `default`
const clients = {
  redis3: ({ host, port, user, password }) => {
    const credentials = { password, ...(user !== 'default' && { user }) };
    return require('redis3').createClient({ host, port, ...credentials });
  },
  redis4: (server) => modern('redis4', server),
  redis4legacy: (server) => modern('redis4', server, { legacyMode: true }),
  redis5: (server) => modern('redis5', server),
  redis5named: (server) => modern('redis5', server, { name: 'blog', pingInterval: 1_000 }),
  redis5resp3: (server) => modern('redis5', server, { RESP: 3 }),
  redis5legacy: async (server) => (await modern('redis5', server)).legacy(),
  redis6: (server) => modern('redis6', server),
  redis6resp2: (server) => modern('redis6', server, { RESP: 2 }),
  ioredis4: (server) => old('ioredis4', server),
  ioredis5: (server) => old('ioredis5', server),
  ioredis6: (server) => old('ioredis6', server),
};

const modern = async (name, { host, port, user, password }, more = {}) => {
  const credentials = password ? { username: user, password } : {};
  const client = require(name).createClient({ socket: { host, port }, ...credentials, ...more });
  client.on('error', (why) => { throw why; });
  await client.connect();
  return client;
};

const old = async (name, { host, port, user, password }) => {
  const credentials = password ? { username: user, password } : {};
  const library = require(name);
  const client = new (library.Redis ?? library)({ host, port, ...credentials });
  await once(client, 'ready');
  return client;
};

exports.store = async (version, client, server, options = {}) => {
  const session = require('express-session');
  // version 11 exports nothing to `require`
  const name = `connect-redis${version}`;
  const module = Number(version) >= 11 ? await import(name) : require(name);
  if (version === '3') {
    const { host, port, password } = server;
    return new (module(session))({ host, port, ...(password && { pass: password }), ...options });
  }
  const Store = ['5', '6'].includes(version) ? module(session) : (module.RedisStore ?? module.default);
  return new Store({ client: await clients[client](server), ...options });
};

// whether the store can list sessions; with redis 5, versions 6 to 8 call methods that the client does not have
exports.lists = (version, client) => !(client.startsWith('redis5') && ['6', '7', '8'].includes(version));
