// An Express app that signs people in with OpenID Connect:
//
//   node openid_app.mjs PORT
//
// The test replaces the line SETTINGS by what `sojourn app add --for …` printed, and changes nothing else. Imports of
// this file have other names than those that the settings may import.
import newApp from 'express';
import newSession from 'express-session';
import passport from 'passport';

const port = Number(process.argv[2]);
const app = newApp();
app.use(newSession({ name: `app-${port}`, secret: 'keyboard cat', resave: false, saveUninitialized: false }));
app.use(passport.session());
passport.serializeUser((user, done) => done(null, user));
passport.deserializeUser((user, done) => done(null, user));

// SETTINGS

// express-openid-connect has these routes itself, and they come first
app.get(['/login', '/callback'], passport.authenticate('sojourn'), (_req, res) => res.redirect('/'));
app.get('/', (req, res) => {
  const user = req.oidc?.user ?? req.user;
  const id = user?.sub ?? user?.id ?? 'anonymous';
  res.send(`<!doctype html><title>App</title><link rel="icon" href="data:,"><p id="user">${id}</p>`);
});
app.use((error, _req, res, _next) => {
  console.error(error);
  res.status(500).send(`<!doctype html><title>Error</title><p id="user">${error.name}: ${error.message}</p>`);
});
app.listen(port, '127.0.0.1');
