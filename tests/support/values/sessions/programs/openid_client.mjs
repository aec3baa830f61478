// An Express app with openid-client's strategy, whose user is the claims and tokens. revocation/oidc.py has its pages.
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { allowInsecureRequests, discovery } from 'openid-client';
import { Strategy } from 'openid-client/passport';
import passport from 'passport';
import { createClient } from 'redis';

const { ISSUER, CLIENT_ID, CLIENT_SECRET, PORT, REDIS_URL } = process.env;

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
