// An Express app with openid-client's strategy, whose user is the claims and tokens. revocation/oidc.py has its pages.
const { RedisStore } = require('connect-redis');
const express = require('express');
const session = require('express-session');
const { allowInsecureRequests, discovery } = require('openid-client');
const { Strategy } = require('openid-client/passport');
const passport = require('passport');
const { createClient } = require('redis');

const { ISSUER, CLIENT_ID, CLIENT_SECRET, PORT, REDIS_URL } = process.env;

async function main() {
  const config = await discovery(new URL(ISSUER), CLIENT_ID, CLIENT_SECRET, undefined, {
    execute: [allowInsecureRequests],
  });
  const settings = { config, scope: 'openid email', callbackURL: `http://127.0.0.1:${PORT}/callback` };
  const verify = (tokens, done) => done(null, { claims: tokens.claims(), access_token: tokens.access_token });
  passport.use('sojourn', new Strategy(settings, verify));
  passport.serializeUser((user, done) => done(null, user));
  passport.deserializeUser((user, done) => done(null, user));

  const app = express();
  const store = new RedisStore({ client: await createClient({ url: REDIS_URL }).connect() });
  app.use(session({ store, secret: 'a secret for this test', resave: false, saveUninitialized: false }));
  app.use(passport.session());
  app.get(['/login', '/callback'], passport.authenticate('sojourn'), (_request, response) => response.end());
  app.get('/session', (request, response) => response.send(`${request.user?.claims.sub ?? ''},0,0`));
  app.listen(Number(PORT), '127.0.0.1');
}

main();
