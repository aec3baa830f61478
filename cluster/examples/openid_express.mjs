// An Express service that signs people in through OpenID Connect. It may run anywhere: it shares no cookie with Sojourn.
//
//   npm install express express-openid-connect
//   eval "$(sojourn app add shop --callback http://localhost:4004/callback \
//     --logout-url http://localhost:4004/backchannel-logout --for shell)"
//   node openid_express.mjs
import express from 'express';
// `requiresAuth` cannot be imported by name
import openid from 'express-openid-connect';

const { OIDC_ISSUER, OIDC_CLIENT_ID, OIDC_CLIENT_SECRET, OIDC_CALLBACK } = process.env;
const { origin, pathname, port } = new URL(OIDC_CALLBACK);

// the sessions that have ended at Sojourn. Several processes need a store that all of them can read
const ended = new Set();

// adds the pages /login and /logout
const app = express();
app.use(openid.auth({
  issuerBaseURL: OIDC_ISSUER,
  baseURL: origin,
  clientID: OIDC_CLIENT_ID,
  clientSecret: OIDC_CLIENT_SECRET,
  secret: OIDC_CLIENT_SECRET, // encrypts the session cookie of this service
  authRequired: false,
  idpLogout: true, // signs out of Sojourn, too
  authorizationParams: { response_type: 'code' },
  routes: { callback: pathname, postLogoutRedirect: `${origin}/` },
  backchannelLogout: {
    onLogin: false,
    onLogoutToken: (token) => { ended.add(token.sid); },
    isLoggedOut: (req) => ended.has(req.oidc.idTokenClaims.sid),
  },
}));

app.get('/', openid.requiresAuth(), (req, res) => {
  const { sub, name, email } = req.oidc.user;
  res.json({ user: { id: sub, name, email } });
});

app.listen(Number(port), '127.0.0.1', () => console.log(origin));
