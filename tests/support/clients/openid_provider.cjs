// An OpenID Provider, built with oidc-provider, at which people sign in by their name alone:
//
//   node openid_provider.cjs PORT CALLBACK
//
// Its only client is `sojourn` with the secret `keyboard cat`. Every user has a verified address at example.com, is in
// the group `staff`, and agrees to everything. Access tokens are valid for half a minute.
'use strict';
const { createServer } = require('node:http');
const { Provider } = require('oidc-provider');

const [port, callback] = process.argv.slice(2);

const claims = (id) => ({
  sub: id, name: id, email: `${id}@example.com`, email_verified: true, groups: ['staff'],
});

const provider = new Provider(`http://localhost:${port}`, {
  clients: [{
    client_id: 'sojourn',
    client_secret: 'keyboard cat',
    redirect_uris: [callback],
    grant_types: ['authorization_code', 'refresh_token'],
  }],
  claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['name', 'groups'] },
  cookies: { keys: ['keyboard cat'], names: { session: 'op', interaction: 'op-step', resume: 'op-resume' } },
  features: { devInteractions: { enabled: false } },
  findAccount: (context, id) => ({ accountId: id, claims: () => claims(id) }),
  interactions: { url: (context, interaction) => `/sign-in/${interaction.uid}` },
  issueRefreshToken: () => true,
  loadExistingGrant: async ({ oidc }) => {
    const grant = new oidc.provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope('openid email profile offline_access');
    await grant.save();
    return grant;
  },
  ttl: { AccessToken: 30 },
});

provider.use(async (context, next) => {
  if (!context.path.startsWith('/sign-in/')) return next();
  const accountId = new URLSearchParams(context.querystring).get('name');
  if (accountId) {
    await provider.interactionFinished(context.req, context.res, { login: { accountId }, consent: {} });
    context.respond = false;
    return undefined;
  }
  context.type = 'html';
  context.body = `<!doctype html><title>Provider</title><link rel="icon" href="data:,">
    <main><form><input name="name" id="name"><button type="submit">Sign in</button></form></main>`;
  return undefined;
});

createServer(provider.callback()).listen(Number(port), '127.0.0.1');
