import Queue from 'bee-queue';
import { addCacheLockAndLimit, addSessionPages, createApp, listen } from '../shared/express.mjs';
import { describe } from '../shared/shop.mjs';

const { app, client } = await createApp();

app.use((request, _response, next) => {
  request.user = request.session.userId && { id: request.session.userId };
  next();
});
app.post('/sign-in', (request, response) => {
  request.session.userId = Number(request.body.user);
  response.end();
});
app.get('/session', (request, response) => response.send(describe(request.user?.id, request.session)));
app.get('/sign-out', async (request, response) => {
  if (request.query.everywhere) await client.sendCommand(['SOJOURN.REVOKE', String(request.user.id)]);
  delete request.session.userId;
  response.end();
});
new Function('app', 'client', process.env.SIGN_OUT_RECIPE)(app, client);
addSessionPages(app);

if (!process.env.ONLY_SESSIONS) {
  addCacheLockAndLimit(app, (...words) => client.sendCommand(words));
  const queue = new Queue('mail', { redis: { url: process.env.REDIS_URL }, isWorker: false }).on('error', console.error);
  const createJob = (id) => queue.createJob({ id }).retries(1);
  app.get('/job', async ({ query }, response) => {
    await createJob(query.id).save();
    response.end();
  });
  app.get('/bulk', async ({ query }, response) => {
    const errors = await queue.saveAll(query.ids.split(',').map(createJob));
    for (const error of errors.values()) throw error;
    response.end();
  });
}

listen(app);
