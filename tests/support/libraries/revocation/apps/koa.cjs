// A koa app with koa-session, koa-redis and koa-passport. instances.py describes its pages and variables.
const { randomUUID } = require('node:crypto');
const { text } = require('node:stream/consumers');
const Redis = require('ioredis');
const Koa = require('koa');
const passport = require('koa-passport');
const redisStore = require('koa-redis');
const { createSession } = require('koa-session');
const { waitAtGate } = require('./gate.cjs');
const { cacheRecord, cachedUser } = require('./records.cjs');

// the ioredis 4 of koa-redis would leave out the URL's user name
const client = new Redis(process.env.REDIS_URL).on('error', () => {});
passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((id, done) => done(null, { id }));

const pages = {
  'GET /sign-in': ({ session }) => {
    session.csrfToken ??= randomUUID();
    return `token=${session.csrfToken}`;
  },
  'POST /sign-in': async (context) => {
    const form = new URLSearchParams(await text(context.req));
    context.assert(form.get('token') === context.session.csrfToken, 403);
    const id = Number(form.get('user'));
    if (process.env.OWN_SIGN_IN) {
      context.session.userId = id;
    } else {
      await context.login({ id });
    }
  },
  'GET /user': ({ state, session }) => state.user?.id ?? session.userId,
  'GET /sign-out': async (context) => {
    if (context.query.everywhere) await client.call('SOJOURN.REVOKE', pages['GET /user'](context));
    if (process.env.OWN_SIGN_IN) {
      delete context.session.userId;
    } else {
      await context.logout();
    }
  },
  'GET /large': ({ session }) => {
    session.note = 'Leave it at the door. '.repeat(100);
  },
  'GET /slow': async ({ session, query }) => {
    session.visits = (session.visits ?? 0) + 1;
    await waitAtGate(query.gate);
  },
  'GET /failed-form': ({ session, query, url }) => {
    session.oldInput = query;
    session.returnTo = url;
  },
  'GET /cache': ({ query }) => cacheRecord(client, query.user),
  'GET /cached': ({ query }) => cachedUser(client, query.user),
};

const app = new Koa({ keys: ['a secret for this test'] });
app.use(createSession({ store: redisStore({ client }).on('error', () => {}) }, app));
app.use(passport.initialize());
app.use(passport.session());
app.use(async (context) => {
  context.body = String((await pages[`${context.method} ${context.path}`](context)) ?? '');
});
app.listen(Number(process.env.PORT), '127.0.0.1');
