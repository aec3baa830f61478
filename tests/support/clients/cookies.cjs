// Verifies and creates session cookies with the packages that Express uses: node cookies.cjs
//
// Reads {"secret", "cookies": [[sid, value] …]} from standard input. Writes {"refused": [[sid, value] …], "cookies":
// [[sid, value] …]}: the cookies that Express refuses, and as many new ones.
'use strict';
const { randomBytes } = require('node:crypto');
const { createRequire } = require('node:module');

const dependencyOfExpressSession = createRequire(require.resolve('express-session'));
const { parse, serialize } = dependencyOfExpressSession('cookie');
const { sign, unsign } = dependencyOfExpressSession('cookie-signature');

const { secret, cookies } = JSON.parse(require('node:fs').readFileSync(0, 'utf8'));
// like express-session: `cookie` parses and decodes the header, then the prefix `s:` is removed
const read = (header) => {
  const raw = parse(header).sojourn;
  return raw?.startsWith('s:') ? unsign(raw.slice(2), secret) : false;
};
const refused = cookies.filter(([sid, value]) => read(`other=1; sojourn=${value}`) !== sid);
const created = cookies.map(() => {
  const sid = randomBytes(24).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
  return [sid, serialize('sojourn', `s:${sign(sid, secret)}`).slice('sojourn='.length)];
});
console.log(JSON.stringify({ refused, cookies: created }));
