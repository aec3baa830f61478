#!/usr/bin/env node
// The command `sojourn` of the npm package: runs the binary for this machine, and ends as it does.
'use strict';
const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { optionalDependencies } = require('./package.json');

const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'];
const PARENT_CHECK_INTERVAL_MS = 200;

function fail(message, hint) {
  console.error(`error: ${message}\n  hint: ${hint}`);
  process.exit(1);
}

function findBinary() {
  const platform = `${process.platform}-${process.arch}`;
  const name = `sojourn-${platform}`;
  if (!optionalDependencies[name]) {
    fail(`this package has no binary for ${platform}`, 'releases support Linux, including WSL, and Apple silicon');
  }
  try {
    return require.resolve(`${name}/sojourn`);
  } catch {
    const file = optionalDependencies[name].replace('file:', '');
    // pnpm does not look for a `file:` dependency beside the package that names it
    if (__dirname.includes('/.pnpm/')) {
      fail(`${name} is not installed`, `pnpm needs it as a dependency of your project: pnpm add --save-optional ./vendor/${file}`);
    }
    fail(`${name} is not installed`, `put ${file} beside Sojourn's package, and reinstall that without --omit=optional`);
  }
}

const parent = process.ppid;
const args = process.argv.slice(2);
for (const signal of SIGNALS) process.on(signal, () => child.kill(signal));
// it stays in this process group, which test runners kill as a whole
const child = spawn(findBinary(), args, { stdio: 'inherit' });
child.on('error', (error) => fail(`cannot run the binary: ${error.message}`, 'reinstall the package'));
child.on('exit', (status, signal) => process.exit(status ?? 128 + constants.signals[signal]));

// a temporary server stops with its parent, but can see only this launcher
if (args.includes('--temporary')) {
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    child.kill('SIGTERM');
  }, PARENT_CHECK_INTERVAL_MS);
}
