// Nodes: starts Sojourn and other programs in the script's folder, and ends them with the script.
//
// The script's arguments are the program, an empty folder and free ports.
'use strict';
const assert = require('node:assert/strict');
const { execFile, spawn } = require('node:child_process');
const fs = require('node:fs');
const { promisify } = require('node:util');
const { until } = require('./traffic.cjs');

const TIMEOUT_MS = 400_000;
const [program, folder, ...ports] = process.argv.slice(2);
const children = [];

const freePort = () => ports.pop() ?? assert.fail('too few ports');
const succeeds = (promise) => promise.then(() => true, () => false);

function start(name, command, args) {
  const log = fs.openSync(`${name}.log`, 'a');
  children.push(spawn(command, args, { stdio: ['ignore', log, log] }));
}

async function sojourn(command, { node = 'node0', input } = {}) {
  const running = promisify(execFile)(program, ['--data', node, ...command.split(' ')]);
  running.child.stdin.end(input);
  return (await running).stdout;
}

// returns its web port; each node after `node0` joins that one
async function startNode(node, settings) {
  const port = freePort();
  fs.writeFileSync(`${node}.toml`, `${settings}\n[metrics]\nlisten = ""\n[redis]\nlisten = ""\n[cluster]\nname = "${node}"`);
  const args = `serve --data ${node} --config ${node}.toml --listen 127.0.0.1:${port} --cluster-listen 127.0.0.1:${freePort()}`.split(' ');
  if (node !== 'node0') {
    fs.writeFileSync('token', await sojourn('cluster token'));
    args.push('--join-file', 'token');
  }
  start(node, program, args);
  await until(() => succeeds(sojourn('healthcheck', { node })));
  return port;
}

function run(main) {
  process.chdir(folder);
  process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
  process.on('uncaughtException', (why) => {
    for (const log of fs.readdirSync('.').filter((name) => name.endsWith('.log'))) {
      console.error(`${log}:\n${fs.readFileSync(log, 'utf8').split('\n').slice(-10).join('\n')}`);
    }
    console.error(why);
    process.exit(1);
  });
  setTimeout(() => assert.fail('timed out in the last step that was printed'), TIMEOUT_MS);
  main().then(() => {
    console.log('ok');
    process.exit(0);
  });
}

module.exports = { freePort, run, sojourn, start, startNode, succeeds };
