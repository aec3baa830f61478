// Express, Flask and FastAPI answer below a stripped path, and a broken Django fails its deploy.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const path = require('node:path');
const express = require('express');
const { freePort, run, sojourn, start, startNode, succeeds } = require('./nodes.cjs');
const { request, roundRobin, underLoad, until } = require('./traffic.cjs');

const SETTINGS = 'public_url = "http://id.fleet.test"\n[proxy]\nnetworks = ["127.0.0.1"]\n[web]\ntrusted_proxies = ["127.0.0.1"]';

async function startPython(framework, ...options) {
  const port = freePort();
  start(framework, process.env.PYTHON, [path.join(__dirname, 'services.py'), framework, port, ...options]);
  await until(() => succeeds(request({}, `http://127.0.0.1:${port}`)));
  return port;
}

async function startExpress() {
  const server = express()
    .get('/page', (req, res) => res.send('page'))
    .get('/old', (req, res) => res.redirect(`${req.get('X-Forwarded-Prefix')}/page`))
    .listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server.address().port;
}

async function checkStripped(visitor, name, unchanged, configured) {
  console.log(name);
  const url = `http://app.fleet.test/${name}`;
  await sojourn(`app add ${name} --url ${url} --upstream http://127.0.0.1:${unchanged}`);
  await sojourn(`settings allow app.fleet.test/${name} --public`);
  assert.equal((await request(visitor, `${url}/page`)).status, 404);
  await sojourn(`app set ${name} --strip-path`);
  assert.equal((await request(visitor, `${url}/page`)).body, 'page');
  // its start page answers 404, which is enough without a health path
  await sojourn(`app set ${name} --upstream http://127.0.0.1:${configured} --wait`);
  const { headers } = await request(visitor, `${url}/old`);
  assert.equal(new URL(headers.location, url).href, `${url}/page`);
  assert.equal((await request(visitor, `${url}/page`)).body, 'page');
}

async function checkDjango(agent) {
  console.log('django');
  const [old, broken, fixed] = await Promise.all([startPython('django'), startPython('django', 'broken'), startPython('django')]);
  const url = 'http://shop.fleet.test';
  assert.equal((await request({ agent: roundRobin([broken]) }, `${url}/healthz`)).status, 301);
  await sojourn(`app add shop --url https://shop.fleet.test --upstream http://127.0.0.1:${old}`);
  await sojourn('settings allow shop.fleet.test --public');
  // as behind a load balancer that ends TLS
  const visitor = { agent, headers: { 'x-forwarded-proto': 'https' } };
  const deploy = (port) => `app set shop --upstream http://127.0.0.1:${port} --health /healthz --wait`;
  const { gets, posts } = await underLoad([visitor], [{ url }], async () => {
    await assert.rejects(sojourn(`${deploy(broken)} --wait-timeout 3`), /status 500/);
    assert.equal((await request(visitor, url)).body, old);
    await sojourn(deploy(fixed));
    assert.equal((await request(visitor, url)).body, fixed);
  });
  assert.deepEqual([...gets, ...posts].filter(({ status }) => status !== 200), []);
  console.log(`  none of ${gets.length + posts.length} requests failed`);
}

run(async () => {
  const agent = roundRobin([await startNode('node0', SETTINGS)]);
  await checkStripped({ agent }, 'express', await startExpress(), await startExpress());
  await checkStripped({ agent }, 'flask', await startPython('flask'), await startPython('flask', 'ProxyFix'));
  await checkStripped({ agent }, 'fastapi', await startPython('fastapi'), await startPython('fastapi', '/fastapi'));
  await checkDjango(agent);
});
