// npm install express-session connect-redis redis
// In CommonJS, install connect-redis@10, and use require() instead of import.
import session from 'express-session';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const client = createClient({ url: '{{url}}' }).on('error', console.error);
client.connect();

app.use(session({
  store: new RedisStore({ client, prefix: '{{prefix}}' }),
{{cookie}}  secret: process.env.SESSION_SECRET,
  resave: false,
  saveUninitialized: false,
}));
