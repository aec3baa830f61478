//! Shop: a node with an app that moves in, and an import that follows its Redis server.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::ChildStderr;

use redis::FromRedisValue;
use rustix::process::Signal;

use super::{connect, setup_with_port};
use crate::harness::program::{CommandOutput, NodeProcess, NodeSetup};
use crate::kit::process::Process;

pub struct Shop {
    _node: NodeProcess,
    pub setup: NodeSetup,
    /// What `app add` has printed.
    pub url: String,
}

/// Runs a command whose arguments are separated by spaces.
pub fn query<T: FromRedisValue>(url: &str, line: &str) -> T {
    let mut words = line.split(' ');
    let mut command = redis::cmd(words.next().expect("find the command"));
    let command = command.arg(words.collect::<Vec<_>>());
    command.query(&mut connect(url)).expect(line)
}

#[track_caller]
pub fn assert_ends(output: &CommandOutput, status: i32, message: &str) {
    let CommandOutput { out, err, .. } = output;
    assert_eq!(output.status, status, "{out}{err}");
    assert!(err.contains(message), "{err}");
}

impl Shop {
    pub fn start() -> Self {
        Self::start_with(setup_with_port(), &[])
    }

    pub fn with_cache(prefix: &str) -> Self {
        Self::start_with(setup_with_port(), &["--cache", prefix])
    }

    pub fn start_with(setup: NodeSetup, flags: &[&str]) -> Self {
        let node = setup.start();
        let url = setup.done(&[&["app", "add", "shop", "--redis", "--yes"], flags].concat());
        Self {
            _node: node,
            setup,
            url: url.trim_end().to_owned(),
        }
    }

    pub fn import(&self, url: &str, flags: &[&str]) -> CommandOutput {
        self.setup
            .run(&[&["import", url, "--app", "shop"], flags].concat())
    }

    /// Returns once the import has said what to do after its first pass.
    pub fn follow(&self, url: &str, flags: &[&str]) -> Following {
        let args = [&["import", url, "--app", "shop", "--follow"], flags].concat();
        let mut child = self
            .setup
            .command(&args)
            .spawn()
            .map(Process::killed_on_drop)
            .expect("start the import");
        let mut following = Following {
            errors: BufReader::new(child.stderr.take().expect("get the messages")),
            child,
            messages: String::new(),
        };
        following.wait_for("  next: ");
        following
    }

    pub fn run(&self, line: &str) {
        query::<redis::Value>(&self.url, line);
    }

    /// The names of the keys in database 0, in order.
    pub fn keys(&self) -> Vec<String> {
        let mut keys: Vec<String> = query(&self.url, "KEYS *");
        keys.sort();
        keys
    }
}

pub struct Following {
    child: Process,
    errors: BufReader<ChildStderr>,
    pub messages: String,
}

impl Following {
    pub fn wait_for(&mut self, message: &str) {
        while !self.messages.contains(message) {
            let bytes = self
                .errors
                .read_line(&mut self.messages)
                .expect("read a message");
            assert!(bytes > 0, "{}", self.messages);
        }
    }

    /// Presses Ctrl-C. The output has only the messages.
    pub fn interrupt(mut self) -> CommandOutput {
        self.child.signal(Signal::INT);
        self.errors
            .read_to_string(&mut self.messages)
            .expect("read the messages");
        let status = self.child.wait().expect("wait for the import");
        CommandOutput {
            status: status.code().unwrap_or(-1),
            out: String::new(),
            err: std::mem::take(&mut self.messages),
        }
    }
}
