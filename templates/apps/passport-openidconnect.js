import OpenIDConnectStrategy from 'passport-openidconnect';

passport.use('sojourn', new OpenIDConnectStrategy({
  issuer: '{{issuer}}',
  authorizationURL: '{{issuer}}/oauth/authorize',
  tokenURL: '{{issuer}}/oauth/token',
  userInfoURL: '{{issuer}}/oauth/userinfo',
  clientID: '{{client_id}}',
  clientSecret: '{{client_secret}}',
  callbackURL: '{{callback}}',
  scope: ['profile', 'email'],
}, (issuer, profile, done) => done(null, profile)));
