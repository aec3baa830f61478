import openid from 'express-openid-connect';{{express_ended}}

app.use(openid.auth({
  issuerBaseURL: '{{issuer}}',
  baseURL: '{{origin}}',
  clientID: '{{client_id}}',
  clientSecret: '{{client_secret}}',
  secret: '{{random}}', // encrypts the session cookie of this app
  authRequired: false, // openid.requiresAuth() protects single pages
  idpLogout: true, // signs out of Sojourn, too
  authorizationParams: { response_type: 'code' },
  routes: { callback: '{{path}}', postLogoutRedirect: '{{after_logout}}'{{express_route}} },{{express_logout}}
}));
