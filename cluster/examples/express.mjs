// An Express service that shares its sessions with Sojourn, by unmodified express-session, connect-redis and Passport.
// It has its own sign-in form at /login: see docs/integrate/own-form.md.
//
//   npm install express express-session connect-redis redis passport
//   sojourn app add express --url http://localhost:4000 --prefix sess: --own-form    prints the password for REDIS
//   REDIS=redis://express:…@localhost:6379 SECRET=… node express.mjs
//
// With `sojourn dev`, also set CLIENT_ID and CLIENT_SECRET. If Sojourn has no mail server, set WITHOUT_EMAIL=1.
import express from 'express';
import session from 'express-session';
import passport from 'passport';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const { SOJOURN = 'http://localhost:3000', REDIS = 'redis://localhost:6379', SECRET, PORT = '4000' } = process.env;
// to survive a node's restart, run the connector of docs/integrate/redis-failover.md
const client = createClient({ url: REDIS }).on('error', (why) => console.error(why.message));
const { username, password } = new URL(REDIS);
const { CLIENT_ID = username, CLIENT_SECRET = password, WITHOUT_EMAIL } = process.env;
const authorization = `Basic ${btoa(`${CLIENT_ID}:${CLIENT_SECRET}`)}`;

// behind a reverse proxy, set 'trust proxy', so that req.ip is the visitor's address
const app = express();
app.use(express.urlencoded({ extended: false }));

// against CSRF: browsers say where a form comes from
app.use((req, res, next) => {
  const { origin, 'sec-fetch-site': site } = req.headers;
  const isOwn = site ? site === 'same-origin' : !origin || origin === `${req.protocol}://${req.get('host')}`;
  return isOwn || ['GET', 'HEAD'].includes(req.method) ? next() : res.sendStatus(403);
});

// with email, Sojourn asks for the password behind the emailed link
const NEW_PASSWORD = '<label>Password <input name="password" type="password" autocomplete="new-password" required></label>';
const FIELDS = {
  '/login': `<label>Email <input name="email" autocomplete="username" required></label>
    <label>Password <input name="password" type="password" autocomplete="current-password" required></label>`,
  '/signup': `<label>Email <input name="email" type="email" required></label>
    ${WITHOUT_EMAIL ? NEW_PASSWORD : ''}`,
  '/verify': `<label>Code <input name="code" autocomplete="one-time-code" required></label>
    <a href="/login">Start again</a>`,
  '/logout': 'Sign out?',
};

function showForm(res, path, message = '') {
  const text = message.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  res.send(`<!doctype html><html lang="en"><title>Shop</title><p role="alert">${text}</p>
    <form method="post" action="${path}">${FIELDS[path]} <button>Continue</button></form>`);
}

// Sends the visitor's form to Sojourn. The cookies carry the session, the known browser and a pending second step.
async function relay(req, res, route) {
  const headers = { authorization, 'content-type': 'application/json', 'sojourn-client-address': req.ip };
  for (const name of ['cookie', 'user-agent', 'accept-language']) headers[name] = req.get(name) ?? '';
  const body = JSON.stringify(req.body ?? {});
  const reply = await fetch(`${SOJOURN}/api/v1/${route}`, { method: 'POST', headers, body });
  res.append('set-cookie', reply.headers.getSetCookie());
  return reply;
}

function addForm(path, route, nextPath) {
  app.get(path, (_req, res) => showForm(res, path));
  app.post(path, async (req, res) => {
    const reply = await relay(req, res, route);
    const { code, detail, message } = reply.status === 204 ? {} : await reply.json();
    if (code === 'second_factor_required') return res.redirect(303, '/verify');
    if (code === 'use_sign_in_page') {
      const home = encodeURIComponent(`${req.protocol}://${req.get('host')}/`);
      return res.redirect(303, `${SOJOURN}/login?next=${home}`);
    }
    if (!reply.ok) return showForm(res.status(reply.status), path, detail);
    // 202: the sign-up continues at a link in an email
    return reply.status === 202 ? showForm(res, nextPath, message) : res.redirect(303, nextPath);
  });
}

// before express-session, because Sojourn replaces the session in these requests
addForm('/signup', 'signup', '/login');
addForm('/login', 'signin', '/');
addForm('/verify', 'signin/verify', '/');
addForm('/logout', 'signout', '/');

// these must match Sojourn's settings: the name of the cookie, the secret (sessions.secrets) and the prefix
const shared = { name: 'sojourn', secret: SECRET, store: new RedisStore({ client, prefix: 'sess:' }) };
app.use(session({ ...shared, resave: false, saveUninitialized: false, cookie: { maxAge: 3_600_000 } }));
app.use(passport.session());

// `passport.user` in the session is the id of the user, also after a sign-in on Sojourn's pages. /profile has the rest
passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((req, id, done) => {
  fetch(`${SOJOURN}/profile`, { headers: { cookie: req.headers.cookie ?? '' } })
    .then(async (reply) => done(null, reply.ok ? await reply.json() : { id }), done);
});

app.get('/', (req, res) => {
  const { cookie, passport: _, ...data } = req.session;
  res.json({ user: req.user ?? null, data });
});

// data in the session is shared with all apps that use the same prefix
app.post('/cart', (req, res) => {
  req.session.cart = [...(req.session.cart ?? []), req.body.beer];
  res.redirect(303, '/');
});

await client.connect();
app.listen(Number(PORT), '127.0.0.1', () => console.log(`http://localhost:${PORT}`));
