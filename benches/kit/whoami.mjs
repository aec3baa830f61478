// The peer of the bench `whoami`: a sign-in check with Express, express-session, connect-redis, Passport and Redis.
//
//   REDIS=redis://127.0.0.1:6379 node whoami.mjs      prints its address; GET /login?user=… signs a user in
import express from 'express';
import session from 'express-session';
import passport from 'passport';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const client = createClient({ url: process.env.REDIS });
const users = new Map();
passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((id, done) => done(null, users.get(id) ?? false));

const app = express();
app.disable('x-powered-by');
app.use(session({ store: new RedisStore({ client }), secret: 'keyboard cat', resave: false, saveUninitialized: false }));
app.use(passport.session());
app.get('/login', (req, res, next) => {
  const user = { id: String(req.query.user), email: `reader${req.query.user}@example.com`, name: 'Ada Stout' };
  users.set(user.id, user);
  req.login(user, (why) => (why ? next(why) : res.end('in')));
});
app.get('/check', (req, res) => {
  if (!req.user) return res.status(401).end();
  const identity = { 'Remote-User': req.user.id, 'Remote-Email': req.user.email, 'Remote-Name': req.user.name };
  // without a length, express-session would send a chunked body
  return res.set({ ...identity, 'Content-Length': '0' }).end();
});
await client.connect();
const server = app.listen(0, '127.0.0.1', () => console.log(`127.0.0.1:${server.address().port}`));
