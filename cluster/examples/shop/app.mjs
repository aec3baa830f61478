// Keeps a basket in the session, which survives the loss of a node. In a container, also set HOST=0.0.0.0.
//
//   npm install
//   REDIS_URL=$(sojourn app add shop --redis) SESSION_SECRET=$(openssl rand -base64 32) node .
import express from 'express';
import session from 'express-session';
// version 8 is the last that works with ioredis
import { RedisStore } from 'connect-redis';
import Redis from 'ioredis';

const { REDIS_URL, SESSION_SECRET, HOST = '127.0.0.1', PORT = 4000 } = process.env;
if (!REDIS_URL || !SESSION_SECRET) throw new Error('set REDIS_URL and SESSION_SECRET');

// the connector hides a node's failure, so the client needs no options: docs/integrate/redis-failover.md
const client = new Redis(REDIS_URL);
client.on('error', (error) => console.error(error.message || error.code));

const app = express();
app.use(session({
  store: new RedisStore({ client }),
  name: 'shop.sid',
  secret: SESSION_SECRET,
  resave: false,
  saveUninitialized: false,
  cookie: { maxAge: 86_400_000, sameSite: 'lax' },
}));

function showBasket(request, response) {
  const basket = `items in the basket: ${request.session.items ?? 0}\n`;
  response.format({
    text: () => response.send(basket),
    html: () => response.send(`<p>${basket}<form method="post"><button>Add an item</button></form>`),
  });
}

app.get('/', showBasket);
app.post('/', (request, response) => {
  request.session.items = (request.session.items ?? 0) + 1;
  showBasket(request, response);
});

app.listen(Number(PORT), HOST);
