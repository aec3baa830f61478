// An Express app with express-openid-connect and a Redis store. oidc.py describes its pages and variables.
const { RedisStore } = require('connect-redis');
const express = require('express');
const { auth } = require('express-openid-connect');
const { createClient } = require('redis');

const { ISSUER, CLIENT_ID, CLIENT_SECRET, PORT, REDIS_URL } = process.env;
const client = createClient({ url: REDIS_URL }).on('error', () => {});

const app = express();
app.use(
  auth({
    issuerBaseURL: ISSUER,
    baseURL: `http://127.0.0.1:${PORT}`,
    clientID: CLIENT_ID,
    clientSecret: CLIENT_SECRET,
    secret: 'a secret for this test',
    authRequired: false,
    authorizationParams: { response_type: 'code' },
    session: { store: new RedisStore({ client }) },
  }),
);
app.get('/', (_request, response) => response.end());
app.get('/user', (request, response) => response.send(request.oidc.user?.sub ?? ''));
app.get('/failed-form', (request, response) => {
  request.appSession.oldInput = request.query;
  response.end();
});

client.connect().then(() => app.listen(Number(PORT), '127.0.0.1'));
