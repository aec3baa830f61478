// A page that signs people in by itself, with oidc-client-ts and without a secret:
//
//   node openid_page.cjs PORT
//
// The test replaces the line SETTINGS by what `sojourn app add --for oidc-client-ts` printed, and changes nothing else.
'use strict';
const { dirname, join } = require('node:path');
const express = require('express');

const page = `<!doctype html><title>App</title><link rel="icon" href="data:,">
<script type="importmap">{"imports": {"oidc-client-ts": "/oidc-client-ts.js", "jwt-decode": "/jwt-decode.js"}}</script>
<script>
// a failed test prints the page
addEventListener('error', (event) => document.body.append(location.href + ': ' + event.message), true);
</script>
<script type="module">
// SETTINGS
const isCallback = location.pathname === '/callback';
const user = isCallback ? await userManager.signinRedirectCallback() : await userManager.getUser();
if (user) document.body.innerHTML = '<p id="user">' + user.profile.sub + '</p>';
else await userManager.signinRedirect();
</script>`;

const app = express();
const serve = (path, name, file) => {
  // without `root`, Express refuses a path that leads through a folder such as .cache
  const root = join(dirname(require.resolve(name)), '../esm');
  app.get(path, (req, res) => res.sendFile(file, { root }));
};
serve('/oidc-client-ts.js', 'oidc-client-ts', 'oidc-client-ts.js');
serve('/jwt-decode.js', 'jwt-decode', 'index.js');
app.get(['/', '/login', '/callback'], (req, res) => res.send(page));
app.listen(Number(process.argv[2]), '127.0.0.1');
