// What the apps in Node.js share.
const { once } = require('node:events');
const { appendFileSync, existsSync, writeFileSync } = require('node:fs');
const net = require('node:net');

const NOTE = 'Leave it at the door. '.repeat(100);

exports.NOTE = NOTE;
exports.PORT = Number(process.env.PORT);
exports.SECRET = process.env.SESSION_SECRET;

exports.describe = (user, session) => [user ?? '', session?.cart ?? 0, session?.note?.length ?? 0].join();

const waitAtGate = (port) => once(net.connect(Number(port), '127.0.0.1').resume(), 'close');
exports.waitAtGate = waitAtGate;

// The pages that only change the session. Each returns its text, or nothing.
exports.sessionPages = {
  '/cart': (session) => {
    session.cart = (session.cart ?? 0) + 1;
    return String(session.cart);
  },
  '/large': (session) => {
    session.note = NOTE;
  },
  '/failed-form': (session, { query, url }) => {
    session.oldInput = { ...query };
    session.returnTo = url;
  },
  '/slow': async (session, { query }) => {
    session.visits = (session.visits ?? 0) + 1;
    await waitAtGate(query.gate);
  },
};

exports.runJob = async ({ data: { id } }) => {
  if (id.startsWith('flaky') && !existsSync(id)) {
    writeFileSync(id, '');
    throw new Error('the first attempt fails');
  }
  appendFileSync('runs', `${id}\n`);
};
