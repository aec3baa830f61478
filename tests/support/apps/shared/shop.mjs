// What the apps in Node.js share.
import { once } from 'node:events';
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import net from 'node:net';

export const NOTE = 'Leave it at the door. '.repeat(100);
export const PORT = Number(process.env.PORT);
export const SECRET = process.env.SESSION_SECRET;

export const describe = (user, session) => [user ?? '', session?.cart ?? 0, session?.note?.length ?? 0].join();

export const waitAtGate = (port) => once(net.connect(Number(port), '127.0.0.1').resume(), 'close');

// The pages that only change the session. Each returns its text, or nothing.
export const sessionPages = {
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

export const runJob = async ({ data: { id } }) => {
  if (id.startsWith('flaky') && !existsSync(id)) {
    writeFileSync(id, '');
    throw new Error('the first attempt fails');
  }
  appendFileSync('runs', `${id}\n`);
};
