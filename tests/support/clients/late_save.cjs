// A slow request saves the session after another request has ended it (connect-redis#328). Prints `revived` or `dead`.
//
//   node late_save.cjs END VERSION CLIENT HOST PORT [PORT2 | -] [USER PASSWORD]
//
// END is how the other request ends the session: `destroy`, `logout`, or a URL that signs the user out.
'use strict';
const assert = require('node:assert/strict');
const express = require('express');
const session = require('express-session');
const { bare, browser, listening, script } = require('./kit.cjs');
const { store: open } = require('./stores.cjs');

script(3, async (server, end, version, client) => {
  const store = await open(version, client, { ...server, port: server.ports[0] });
  const otherStore = await open(version, client, { ...server, port: server.ports[1] });
  const [begun, ended] = [signal(), signal()];
  const app = (store) => {
    const web = express();
    const name = process.env.COOKIE ?? 'connect.sid';
    const secret = process.env.SECRET ?? 'keyboard cat';
    web.use(session({ store, name, secret, resave: false, saveUninitialized: false }));
    web.get('/login', (req, res) => { req.session.passport = { user: '7' }; res.json({ id: req.sessionID }); });
    web.get('/slow', async (req, res) => {
      begun.resolve();
      await ended;
      req.session.count = 1;
      res.json({});
    });
    web.get('/destroy', (req, res, next) => req.session.destroy((why) => (why ? next(why) : res.json({}))));
    web.get('/logout', (req, res, next) => req.session.regenerate((why) => (why ? next(why) : res.json({}))));
    return listening(web.listen(0, '127.0.0.1'));
  };
  const [one, two, ada, redis] = [await app(store), await app(otherStore), browser(), bare(server, 1)];
  if (process.env.SIGNED) ada.jar.set(process.env.COOKIE, process.env.SIGNED);
  const id = process.env.SIGNED
    ? decodeURIComponent(process.env.SIGNED).slice(2).split('.')[0]
    : (await ada(`${one}/login`)).id;
  assert.equal(await redis('EXISTS', `sess:${id}`), 1);
  const cookie = [...ada.jar].map(([name, value]) => `${name}=${value}`).join('; ');
  const slow = ada(`${one}/slow`);
  await begun;
  if (end.startsWith('http')) {
    const reply = await fetch(end, { method: 'POST', headers: { cookie } });
    assert.ok(reply.status < 400, `${reply.status}`);
  } else {
    const other = browser();
    other.jar.set(...cookie.split('='));
    await other(`${two}/${end}`);
  }
  assert.equal(await redis('EXISTS', `sess:${id}`), 0, 'the session was not ended');
  ended.resolve();
  await slow;
  const [second, first] = [await redis('EXISTS', `sess:${id}`), await bare(server)('GET', `sess:${id}`)];
  assert.equal(second === 1, first !== null, 'the nodes disagree');
  console.log(second === 1 ? 'revived' : 'dead');
});

// a promise that is resolved by its own method
function signal() {
  let resolve;
  const promise = new Promise((resolvePromise) => { resolve = resolvePromise; });
  return Object.assign(promise, { resolve });
}
