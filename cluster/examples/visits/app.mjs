// Counts visits in the session. Nothing here is specific to Sojourn: the same code runs on Redis.
// Behind the connector of docs/integrate/redis-failover.md, it also survives the loss of its node.
//
//   npm install
//   REDIS_URL=$(sojourn app add visits --redis) PORT=4001 node .
import express from 'express';
import session from 'express-session';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const { REDIS_URL, PORT = 4001, SESSION_SECRET = 'only for this example' } = process.env;
const client = createClient({ url: REDIS_URL }).on('error', (error) => console.error(error.message || error.code));
const app = express();

// services share a session if they have the same namespace and secret
app.use(session({
  store: new RedisStore({ client }),
  secret: SESSION_SECRET,
  resave: false,
  saveUninitialized: false,
  cookie: { maxAge: 3_600_000 },
}));

// a real app checks a password first
app.post('/sign-in/:id', (request, response) => {
  request.session.userId = request.params.id;
  response.type('text').send('signed in\n');
});

app.get('/', (request, response) => {
  const user = request.session.userId ? `user ${request.session.userId}` : 'nobody';
  request.session.visits = (request.session.visits ?? 0) + 1;
  response.type('text').send(`visit ${request.session.visits} by ${user}\n`);
});

await client.connect();
app.listen(Number(PORT), '127.0.0.1');
