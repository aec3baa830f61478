// One instance of a service behind the built-in proxy, with Sojourn's session and Socket.IO.
// docs/integrate/fleet.md is the complete guide.
//
//   npm install express express-session connect-redis redis socket.io
//   SERVICE=users VERSION=1 PORT=4001 REDIS=redis://… SECRET=… node fleet.mjs
import http from 'node:http';
import express from 'express';
import session from 'express-session';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';
import { Server } from 'socket.io';

const { SERVICE, VERSION, PORT, REDIS, SECRET, DOMAIN = 'fleet.localhost' } = process.env;
// to survive a node's restart, run the connector of docs/integrate/redis-failover.md
const client = createClient({ url: REDIS }).on('error', (why) => console.error(why.message));
const describe = (headers) => `${SERVICE} v${VERSION}: ${headers['remote-email']}`;

const routes = express.Router();
routes.get('/healthz', (_req, res) => res.sendStatus(client.isReady ? 200 : 503));
routes.get('/port', (_req, res) => res.type('text').send(PORT));

// these must match Sojourn's settings: the cookie's name and domain, the secret and the prefix
routes.use(session({
  name: 'sojourn',
  cookie: { domain: DOMAIN, maxAge: 3_600_000 },
  secret: SECRET,
  store: new RedisStore({ client, prefix: 'sess:' }),
  resave: false,
  saveUninitialized: false,
}));

routes.get('/', (req, res) => {
  res.type('text').send(`${describe(req.headers)}, theme ${req.session.theme ?? 'light'}\n`);
});

routes.post('/theme', express.urlencoded(), (req, res) => {
  req.session.theme = req.body.theme;
  console.log(`theme ${JSON.stringify(req.body.theme)}`);
  res.sendStatus(204);
});

// the proxy passes the path on unchanged, so everything is mounted below the service's name
const server = http.createServer(express().use(`/${SERVICE}`, routes));
new Server(server, { path: `/${SERVICE}/socket.io` }).on('connection', (socket) => {
  socket.on('hello', () => socket.emit('hello', describe(socket.handshake.headers)));
});

await client.connect();
// only on loopback, because any client that connects can claim to be any user
server.listen(Number(PORT), '127.0.0.1');
