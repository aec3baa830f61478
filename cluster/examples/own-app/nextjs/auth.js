// Auth.js trusts its own cookie for 30 days. These callbacks ask Sojourn at every request instead, so that a user who
// has signed out, or was disabled or deleted, loses access at once.
import NextAuth from 'next-auth';

const { SOJOURN_URL = 'http://localhost:7656', AUTH_URL = 'http://localhost:3000' } = process.env;
const { CLIENT_ID = 'dev', CLIENT_SECRET } = process.env;

// After Auth.js's own `signOut`, Sojourn would sign the user in again without asking.
const signOutQuery = new URLSearchParams({ client_id: CLIENT_ID, post_logout_redirect_uri: `${AUTH_URL}/` });
export const signOutUrl = `${SOJOURN_URL}/oauth/logout?${signOutQuery}`;

async function isValid(token) {
  const headers = { authorization: `Bearer ${token.access}` };
  const response = await fetch(`${SOJOURN_URL}/oauth/userinfo`, { headers, cache: 'no-store' });
  return response.ok && (await response.json()).sub === token.sub;
}

// An access token lasts 20 minutes. Returns null, which signs the user out, if Sojourn does not renew it.
async function renew(token) {
  const response = await fetch(`${SOJOURN_URL}/oauth/token`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${CLIENT_ID}:${CLIENT_SECRET}`)}` },
    body: new URLSearchParams({ grant_type: 'refresh_token', refresh_token: token.refresh }),
  });
  return response.ok ? { ...token, access: (await response.json()).access_token } : null;
}

export const { auth, handlers, signIn } = NextAuth({
  providers: [
    { id: 'sojourn', name: 'Sojourn', type: 'oidc', issuer: SOJOURN_URL, clientId: CLIENT_ID, clientSecret: CLIENT_SECRET },
  ],
  callbacks: {
    async jwt({ token, account, profile }) {
      // Auth.js would make up another `sub` at each sign-in
      if (account) return { ...token, sub: profile.sub, access: account.access_token, refresh: account.refresh_token };
      return (await isValid(token)) ? token : renew(token);
    },
    session: ({ session, token }) => ({ ...session, user: { ...session.user, id: token.sub } }),
  },
});
