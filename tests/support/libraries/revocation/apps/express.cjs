// An Express app with Passport. instances.py describes its pages and variables.
const { randomUUID } = require('node:crypto');
const { RedisStore } = require('connect-redis');
const express = require('express');
const session = require('express-session');
const passport = require('passport');
const { createClient } = require('redis');
const { waitAtGate } = require('./gate.cjs');
const { cacheRecord, cachedUser } = require('./records.cjs');

// without a listener, a lost connection ends the process
const client = createClient({ url: process.env.REDIS_URL }).on('error', () => {});
const store = new RedisStore({ client, prefix: process.env.KEY_PREFIX || undefined });
passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((id, done) => done(null, { id }));
const userOf = (request) => String(request.user?.id ?? request.session.userId ?? '');

const app = express();
app.use(express.urlencoded());
app.use(session({ store, secret: 'a secret for this test', resave: false, saveUninitialized: false }));
app.use(passport.session());

app.get('/sign-in', (request, response) => {
  request.session.csrfToken ??= randomUUID();
  response.send(`token=${request.session.csrfToken}`);
});
app.post('/sign-in', (request, response, next) => {
  if (request.body.token !== request.session.csrfToken) return response.sendStatus(403);
  const id = Number(request.body.user);
  if (process.env.OWN_SIGN_IN) {
    request.session.userId = id;
    return response.end();
  }
  request.login({ id }, (error) => (error ? next(error) : response.end()));
});
app.get('/sign-out', async (request, response, next) => {
  if (request.query.everywhere) await client.sendCommand(['SOJOURN.REVOKE', userOf(request)]);
  if (process.env.OWN_SIGN_IN) {
    delete request.session.userId;
    return response.end();
  }
  request.logout((error) => (error ? next(error) : response.end()));
});
app.get('/user', (request, response) => response.send(userOf(request)));
app.get('/large', (request, response) => {
  request.session.note = 'Leave it at the door. '.repeat(100);
  response.end();
});
app.get('/slow', async (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  await waitAtGate(request.query.gate);
  response.end();
});
app.get('/failed-form', (request, response) => {
  request.session.oldInput = request.query;
  request.session.returnTo = request.originalUrl;
  response.end();
});
app.get('/cache', async (request, response) => response.send(await cacheRecord(client, request.query.user)));
app.get('/cached', async (request, response) => response.send(await cachedUser(client, request.query.user)));
new Function('app', 'client', process.env.RECIPE)(app, client);

client.connect().then(() => app.listen(Number(process.env.PORT), '127.0.0.1'));
