// Terminal: one Bash that runs the commands of a guide, and compares their output with what the guide shows.
'use strict';
const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const readline = require('node:readline');

const END = 'end of the commands, status ';

exports.Terminal = class {
  constructor(guide, env) {
    this.steps = guide.split(/^## /m).filter((section) => /^\d/.test(section));
    // in a process group of its own, so that everything that it starts ends with this script
    this.bash = spawn('bash', ['-eu'], { env, detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
    this.bash.stdin.write("trap 'kill -KILL -- -$$' EXIT\n");
    process.on('exit', () => this.bash.kill());
    this.lines = readline.createInterface({ input: this.bash.stdout })[Symbol.asyncIterator]();
  }

  async run(commands) {
    this.bash.stdin.write(`{\n${commands}\n} < /dev/null\necho "${END}$?"\n`);
    let output = '';
    for (;;) {
      const { value, done } = await this.lines.next();
      assert(!done, `a command failed:\n${commands}\n${output}`);
      const [text, status] = value.split(END);
      output += text;
      if (status !== undefined) {
        assert.equal(status, '0', `${commands}\n${output}`);
        return output;
      }
      output += '\n';
    }
  }

  // runs the next step, except for blocks with `needs=`
  async follow(title) {
    const step = this.steps.shift();
    assert(step.split('\n')[0].endsWith(title), `the next step is not "${title}"`);
    console.log(title);
    let output;
    for (const [, language, content] of step.matchAll(/^```(sh|text)\n(.*?)^```$/gms)) {
      // -e ignores a failure before &&
      if (language === 'sh') output = await this.run(content.replaceAll(' && ', '; '));
      else assert.equal(output, content);
    }
  }
};
