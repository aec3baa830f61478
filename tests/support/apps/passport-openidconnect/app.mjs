// An Express app that signs users in with passport-openidconnect. libraries/revocation/oidc.py has its pages.
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import passport from 'passport';
import Strategy from 'passport-openidconnect';
import { createClient } from 'redis';

const { ISSUER, CLIENT_ID, CLIENT_SECRET, PORT, REDIS_URL } = process.env;
const client = createClient({ url: REDIS_URL }).on('error', () => {});
const settings = {
  issuer: ISSUER,
  authorizationURL: `${ISSUER}/oauth/authorize`,
  tokenURL: `${ISSUER}/oauth/token`,
  userInfoURL: `${ISSUER}/oauth/userinfo`,
  clientID: CLIENT_ID,
  clientSecret: CLIENT_SECRET,
  callbackURL: `http://127.0.0.1:${PORT}/callback`,
  scope: ['profile', 'email'],
};
passport.use('sojourn', new Strategy(settings, (_issuer, profile, done) => done(null, profile)));
passport.serializeUser((user, done) => done(null, user));
passport.deserializeUser((user, done) => done(null, user));

const app = express();
const store = new RedisStore({ client });
app.use(session({ store, secret: 'a secret for this test', resave: false, saveUninitialized: false }));
app.use(passport.session());
app.get(['/login', '/callback'], passport.authenticate('sojourn'), (_request, response) => response.end());
app.get('/session', (request, response) => response.send(`${request.user?.id ?? ''},0,0`));
app.get('/failed-form', (request, response) => {
  request.session.oldInput = request.query;
  response.end();
});

await client.connect();
app.listen(Number(PORT), '127.0.0.1');
