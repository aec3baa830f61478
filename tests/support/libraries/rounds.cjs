// What the apps in JavaScript share. clients.py describes their output.
const { setTimeout: sleep } = require('node:timers/promises');

const PAUSE_MS = 50;

let isRunning = true;
const report = (...words) => console.log(words.join('\t').replaceAll('\n', ' '));

async function repeat(name, round, pauseMs = PAUSE_MS) {
  for (let number = 0; isRunning; number++) {
    try {
      await round(number);
      report('ok', name);
    } catch (error) {
      report('error', name, error.message);
    }
    if (pauseMs > 0) await sleep(pauseMs);
  }
}

function runUntilInputEnds(main) {
  process.stdin.on('end', () => (isRunning = false)).resume();
  main().then(
    () => process.exit(0),
    (error) => {
      console.error(error);
      process.exit(1);
    },
  );
}

module.exports = { repeat, report, runUntilInputEnds };
