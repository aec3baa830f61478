const session = require('express-session');
const { RedisStore } = require('connect-redis');
const { createClient } = require('redis');

const client = createClient({ url: '{{url}}' }).on('error', console.error);
client.connect();

app.use(session({
  store: new RedisStore({ client, prefix: '{{prefix}}' }),
{{cookie}}  secret: process.env.SESSION_SECRET,
  resave: false,
  saveUninitialized: false,
}));
