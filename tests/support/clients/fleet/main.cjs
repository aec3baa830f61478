// Follows docs/integrate/fleet.md on three nodes, while other users send requests and hold Socket.IO connections.
//
// The arguments are the program, an empty folder and 15 free ports, which replace those of the guide.
'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { Terminal } = require('./terminal.cjs');
const { openSocket, request, roundRobin, underLoad, until } = require('./traffic.cjs');

const USERS = 6;
const TIMEOUT_MS = 600_000;

const [program, folder, ...ports] = process.argv.slice(2);
const root = path.join(__dirname, '../../../..');
const webPorts = ports.splice(0, 3);
const clusterPorts = ports.splice(0, 3);
const moved = { 3000: webPorts[0] };
const guide = fs.readFileSync(path.join(root, 'docs/integrate/fleet.md'), 'utf8')
  .replace(/\b(3000|6379|400\d)\b/g, (port) => (moved[port] ??= ports.pop() ?? assert.fail('too few ports')));
const services = ['users', 'projects'].map((name) => ({ name, url: `http://app.fleet.localhost:${webPorts[0]}/${name}` }));

process.chdir(folder);
fs.copyFileSync(path.join(root, 'cluster/examples/fleet.mjs'), 'fleet.mjs');
fs.symlinkSync(process.env.NODE_PATH, 'node_modules');
fs.mkdirSync('bin');
fs.symlinkSync(program, 'bin/sojourn');
fs.symlinkSync(process.execPath, 'bin/node');
fs.writeFileSync('.curlrc', 'connect-to = "::127.0.0.1:"\n');
const terminal = new Terminal(guide, {
  HOME: folder,
  PATH: `${folder}/bin:${process.env.PATH}`,
  SOJOURN_WEB_LISTEN: `127.0.0.1:${webPorts[0]}`,
  SOJOURN_CLUSTER_LISTEN: `127.0.0.1:${clusterPorts[0]}`,
  SOJOURN_METRICS_LISTEN: '',
});

async function addTwoNodes() {
  for (const n of [1, 2]) {
    await terminal.run(`sojourn cluster token > token${n}
      SOJOURN_REDIS_LISTEN= sojourn serve --data node${n} --join-file token${n} \
        --listen 127.0.0.1:${webPorts[n]} --cluster-listen 127.0.0.1:${clusterPorts[n]} &> node${n}.log &
      until sojourn healthcheck --data node${n} &> /dev/null; do kill -0 $!; sleep 0.2; done`);
  }
  await until(async () => {
    const nodes = JSON.parse(await terminal.run('sojourn cluster status --json'));
    return nodes.filter((node) => node.role !== 'learner').length === 3;
  });
}

async function addUser(email) {
  await terminal.run(`echo "$PASSWORD" | sojourn user add ${email} --password-stdin; sojourn group join staff ${email}`);
  const password = await terminal.run('printf %s "$PASSWORD"');
  const agent = roundRobin(webPorts);
  const { headers } = await request({ agent }, `http://id.fleet.localhost:${webPorts[0]}/login`, { email, password });
  return { email, agent, cookie: headers['set-cookie'].map((line) => line.split(';')[0]).join('; ') };
}

const isGreeted = (version) => ({ user, service, socket, greeting }) =>
  socket.connected && greeting === `${service.name} v${version}: ${user.email}`;

// long polling works only if all nodes send a user to the same instance
async function openSockets(users) {
  const clients = users.flatMap((user) => services.flatMap((service) =>
    [true, false].map((upgrade) => openSocket(user, service, { upgrade }))));
  await until(() => {
    assert.deepEqual(clients.flatMap((client) => client.problems), []);
    const upgraded = clients.filter(({ socket }) => socket.io.engine.transport.name === 'websocket');
    return clients.every(isGreeted(1)) && upgraded.length === clients.length / 2;
  });
  return clients;
}

// after a crash, a response may break off, and a POST may get 502
function checkLoad({ gets, posts }, { hasCrashed }) {
  const isRight = ({ body, start, email }) => (body === null ? hasCrashed : body.startsWith(start) && body.includes(email));
  assert.deepEqual(gets.filter((get) => get.status !== 200 || !isRight(get)), []);
  const failed = posts.filter((post) => post.status !== 204);
  assert.deepEqual(failed.filter((post) => !hasCrashed || post.status !== 502), []);
  const logged = fs.readFileSync('services.log', 'utf8').match(/load-\d+/g);
  const arrived = new Set(logged);
  assert.equal(logged.length, arrived.size, 'a POST arrived twice');
  assert.deepEqual(posts.filter((post) => post.status === 204 && !arrived.has(post.theme)), []);
  console.log(`  ${gets.length} GETs and ${posts.length} POSTs; ${failed.length} POSTs failed`);
}

async function expectAtEachNode(user, status) {
  for (const port of webPorts) {
    for (const { url } of services) {
      assert.equal((await request({ ...user, agent: roundRobin([port]) }, url)).status, status, `${url} at ${port}`);
    }
  }
}

async function main() {
  await terminal.follow('Start Sojourn');
  await addTwoNodes();
  await terminal.follow('Start two services');
  await terminal.follow('Route by path');
  // users change instances until every node has found all of them healthy
  await terminal.run(`sojourn app set users --upstream=http://127.0.0.1:{${moved[4001]},${moved[4002]}} --wait
    sojourn app set projects --upstream=http://127.0.0.1:{${moved[4003]},${moved[4004]}} --wait`);
  await terminal.follow('Sign in once');
  const [, session] = fs.readFileSync('cookies', 'utf8').match(/\tsojourn\t(.*)/);
  const ada = { email: 'ada@example.com', agent: roundRobin(webPorts), cookie: `sojourn=${session}` };
  const users = [];
  for (let n = 0; n < USERS; n += 1) users.push(await addUser(`user${n}@example.com`));
  const clients = await openSockets([ada, ...users]);

  checkLoad(await underLoad(users, services, () => terminal.follow('Deploy a new version')), { hasCrashed: false });
  await until(() => clients.every(isGreeted(2)));

  // the guide kills Ada's instance, so the load needs a user there
  const instanceOf = async (user) => (await request(user, `${services[0].url}/port`)).body;
  while (!(await Promise.all(users.map(instanceOf))).includes(await instanceOf(ada))) {
    users.push(await addUser(`user${users.length}@example.com`));
  }
  checkLoad(await underLoad(users, services, () => terminal.follow('Kill an instance')), { hasCrashed: true });
  await until(() => clients.every(isGreeted(2)));

  await expectAtEachNode(ada, 200);
  await terminal.follow('Sign out');
  await expectAtEachNode(ada, 401);
  await expectAtEachNode(users[0], 200);
  await until(() => clients.every(({ user, socket }) => socket.connected === (user !== ada)));
  assert.deepEqual(terminal.steps, []);
}

process.on('uncaughtException', (why) => {
  for (const log of fs.readdirSync('.').filter((name) => name.endsWith('.log'))) {
    const lines = fs.readFileSync(log, 'utf8').split('\n').filter((line) => !line.startsWith('theme '));
    console.error(`${log}:\n${lines.slice(-15).join('\n')}`);
  }
  console.error(why);
  process.exit(1);
});
setTimeout(() => assert.fail('timed out in the last step that was printed'), TIMEOUT_MS);
main().then(() => {
  console.log('ok');
  process.exit(0);
});
