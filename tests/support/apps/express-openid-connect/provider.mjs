// An identity provider that signs in whoever `login_hint` names. Its authorization code is the ID token.
import { createHmac } from 'node:crypto';
import { SECRET } from '../shared/shop.mjs';

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

function sign(claims) {
  const content = `${encode({ alg: 'HS256' })}.${encode(claims)}`;
  return `${content}.${createHmac('sha256', SECRET).update(content).digest('base64url')}`;
}

// Returns the settings of its client.
export const addProvider = (app, issuer) => {
  app.get('/.well-known/openid-configuration', (_request, response) => {
    response.json({
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      id_token_signing_alg_values_supported: ['HS256'],
      response_types_supported: ['code'],
    });
  });
  app.get('/authorize', ({ query }, response) => {
    const iat = Math.floor(Date.now() / 1000);
    const code = sign({ iss: issuer, aud: 'shop', sub: query.login_hint, nonce: query.nonce, iat, exp: iat + 3600 });
    response.redirect(`${query.redirect_uri}?${new URLSearchParams({ code, state: query.state })}`);
  });
  app.post('/token', ({ body }, response) => response.json({ id_token: body.code, access_token: '-', token_type: 'Bearer' }));
  return { issuerBaseURL: issuer, clientID: 'shop', clientSecret: SECRET, idTokenSigningAlg: 'HS256' };
};
