// Compiles backend.mts in strict mode, and compares its answers from `sojourn dev` and `sojourn serve`.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { openMailbox } = require('./mailbox.cjs');
const { Server, appPort, folder, program, run, sojournPort } = require('./project.cjs');

const APP_URL = `http://localhost:${appPort}`;

async function compile(url) {
  const tools = `${process.env.NODE_PATH}/.bin`;
  fs.copyFileSync(`${__dirname}/backend.mts`, 'backend.mts');
  run(`'${tools}/openapi-typescript' ${url}/api/v1/openapi.json --output sojourn.ts`);
  const compilerOptions = { strict: true, module: 'nodenext', skipLibCheck: true, types: [] };
  fs.writeFileSync('tsconfig.json', JSON.stringify({ compilerOptions, files: ['backend.mts'] }));
  run(`'${tools}/tsc' >&2`);
  return import(`${folder}/backend.mjs`);
}

async function startProduction(url) {
  const mailbox = await openMailbox();
  fs.writeFileSync('sojourn.toml', `
    web.listen = '127.0.0.1:${sojournPort}'
    cluster.listen = ''
    metrics.listen = ''
    users.auto_approve = true
    mail = { smtp = '${mailbox.url}', from = 'id@example.com' }`);
  const server = new Server(`'${program}' serve`);
  await server.waitFor('the node', () => fetch(`${url}/readyz`).then((response) => response.ok, () => false));
  return server;
}

function withoutRandomValues(answers) {
  return JSON.stringify(answers, (name, value) => (['id', 'created_at'].includes(name) ? '' : value), 2);
}

async function main() {
  fs.writeFileSync('dev.toml', "apps.dev.user_groups = ['pro']");
  const dev = new Server(`'${program}' dev --port 0 --json --config dev.toml --app ${APP_URL}`);
  const summary = JSON.parse((await dev.prints(/{"url".*\n/))[0]);
  const { followGuide } = await compile(summary.url);
  const ofDev = await followGuide(summary.url, 'dev', summary.client_secret);
  await dev.stop();
  assert.deepEqual(ofDev.map(({ status }) => status), [201, 204, 204, 200, 200, 403, 202, 401, 200, 404, 204, 404]);
  assert.equal(ofDev[0].body.invited, true);

  const url = `http://127.0.0.1:${sojournPort}`;
  const production = await startProduction(url);
  const added = run(`'${program}' app add shop --url ${APP_URL} --users manage --user-groups pro --own-form --json`);
  const ofProduction = await followGuide(url, 'shop', JSON.parse(added).client_secret);
  await production.stop();
  assert.equal(withoutRandomValues(ofProduction), withoutRandomValues(ofDev));
  console.log('ok');
}

main();
