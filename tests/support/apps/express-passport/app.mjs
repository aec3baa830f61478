import Queue from 'bull';
import passport from 'passport';
import { addCacheLockAndLimit, addSessionPages, createApp, listen } from '../shared/express.mjs';
import { describe } from '../shared/shop.mjs';

const { app, client } = await createApp();

passport.serializeUser((user, done) => done(null, user.id));
passport.deserializeUser((id, done) => done(null, { id }));
app.use(passport.session());

app.post('/sign-in', (request, response, next) => {
  request.login({ id: Number(request.body.user) }, (error) => (error ? next(error) : response.end()));
});
app.get('/session', (request, response) => response.send(describe(request.user?.id, request.session)));
app.get('/sign-out', async (request, response, next) => {
  if (request.query.everywhere) await client.call('SOJOURN.REVOKE', request.user.id);
  request.logout((error) => (error ? next(error) : response.end()));
});
addSessionPages(app);

if (!process.env.ONLY_SESSIONS) {
  addCacheLockAndLimit(app, (...words) => client.call(...words));
  const queue = new Queue('mail', process.env.REDIS_URL).on('error', console.error);
  const kinds = [{}, { delay: 50 }, { priority: 1 }];
  const optionsOf = (id) => ({ attempts: id.startsWith('flaky') ? 2 : 1, backoff: 50, ...kinds[id.at(-1) % kinds.length] });
  app.get('/job', async ({ query: { id } }, response) => {
    await queue.add({ id }, optionsOf(id));
    response.end();
  });
  app.get('/bulk', async ({ query }, response) => {
    await queue.addBulk(query.ids.split(',').map((id) => ({ data: { id }, opts: optionsOf(id) })));
    response.end();
  });
  if (process.env.STREAM_QUEUE) {
    const { addAwaitedJobs } = await import('./bullmq.mjs');
    await addAwaitedJobs(app, optionsOf);
  }
}

listen(app);
