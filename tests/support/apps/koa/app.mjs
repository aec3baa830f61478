import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import Redis from 'ioredis';
import Koa from 'koa';
import passport from 'koa-passport';
import redisStore from 'koa-redis';
import { createSession } from 'koa-session';
import { PORT, SECRET, describe, sessionPages } from '../shared/shop.mjs';

// the ioredis 4 of koa-redis would leave out the URL's user name
const client = new Redis(process.env.REDIS_URL).on('error', console.error);
passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((id, done) => done(null, { id }));

const userOf = ({ state, session }) => state.user?.id ?? session.userId;

async function signIn(session, context) {
  const form = new URLSearchParams(await text(context.req));
  context.assert(form.get('token') === session.csrfToken, 403);
  const id = Number(form.get('user'));
  if (process.env.OWN_SIGN_IN) session.userId = id;
  else await context.login({ id });
}

const pages = {
  ...sessionPages,
  '/sign-in': (session, context) => {
    if (context.method === 'POST') return signIn(session, context);
    session.csrfToken ??= randomUUID();
    return `token=${session.csrfToken}`;
  },
  '/session': (session, context) => describe(userOf(context), session),
  '/sign-out': async (session, context) => {
    if (context.query.everywhere) await client.call('SOJOURN.REVOKE', userOf(context));
    if (process.env.OWN_SIGN_IN) delete session.userId;
    else await context.logout();
  },
};

const app = new Koa({ keys: [SECRET] });
app.use(createSession({ store: redisStore({ client }).on('error', console.error) }, app));
app.use(passport.initialize());
app.use(passport.session());
app.use(async (context) => {
  context.body = (await pages[context.path](context.session, context)) ?? '';
});
app.listen(PORT, process.env.HOST);
