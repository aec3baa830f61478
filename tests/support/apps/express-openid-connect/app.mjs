import { RedisStore } from 'connect-redis';
import express from 'express';
import { auth } from 'express-openid-connect';
import { createClient } from 'redis';
import { addSessionPages, listen } from '../shared/express.mjs';
import { PORT, SECRET, describe } from '../shared/shop.mjs';
import { addProvider } from './provider.mjs';

const baseURL = `http://127.0.0.1:${PORT}`;
const client = createClient({ url: process.env.REDIS_URL }).on('error', console.error);
const app = express().use(express.urlencoded());

const { ISSUER, CLIENT_ID, CLIENT_SECRET } = process.env;
const provider = ISSUER
  ? { issuerBaseURL: ISSUER, clientID: CLIENT_ID, clientSecret: CLIENT_SECRET }
  : addProvider(app, baseURL);
app.use(
  auth({
    ...provider,
    baseURL,
    secret: SECRET,
    authRequired: false,
    authorizationParams: { response_type: 'code' },
    session: { store: new RedisStore({ client }) },
  }),
);

app.get(['/', '/sign-in'], (_request, response) => response.end());
app.post('/sign-in', (request, response) => response.oidc.login({ authorizationParams: { login_hint: request.body.user } }));
app.get('/session', (request, response) => response.send(describe(request.oidc.user?.sub, request.appSession)));
app.get('/sign-out', async (request, response) => {
  if (request.query.everywhere) await client.sendCommand(['SOJOURN.REVOKE', request.oidc.user.sub]);
  await response.oidc.logout();
});
addSessionPages(app, (request) => request.appSession);
await client.connect();
listen(app);
