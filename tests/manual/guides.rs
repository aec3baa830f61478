//! Runs the shell blocks of the start pages against real nodes.
//! The guide for one server needs Pebble and Chromium, so `tests/slow/process/one_server.rs` runs it.
//!
//! Words after `sh` in a block's info string say how to run it:
//!
//! - `on=node1,node2`: on these machines, one after the other. A machine is a temporary directory,
//!   and its shell keeps its variables from block to block.
//! - `prints=TOKEN`: the output replaces `PASTE_TOKEN` in later blocks.
//! - `serves=8080`: the block starts a server in the background, which ends with the test.
//! - `needs=systemd`: the block is skipped, because a test cannot expect what it needs. If it
//!   starts or stops a node, the test does that in its place.
//!
//! Blocks run as they are written, except that [`Reader::localise`] moves their addresses to
//! loopback and their system directories into the machine's directory.

mod example_apps;
mod npm;
mod readme;
mod snippets;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use regex_lite::{Captures, Regex};
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;

use crate::kit::ports::free_address;
use crate::kit::process::Process;
use crate::kit::wait::{POLL_INTERVAL, poll};

const PROGRAM: &str = env!("CARGO_BIN_EXE_sojourn");
/// How long a block or the start of a node may take.
const TIMEOUT: Duration = Duration::from_secs(90);
/// The machine of blocks without `on=`.
const WORKSTATION: &str = "workstation";
/// What a block may need. Any other value is a typo, which must not skip a block unnoticed.
const NEEDS: [&str; 6] = ["caddy", "cargo", "nginx", "npm", "root", "systemd"];

/// A fenced block of shell commands.
#[derive(Debug)]
struct Block {
    machines: Vec<String>,
    prints: Option<String>,
    serves: Option<u16>,
    skipped: bool,
    script: String,
}

impl Block {
    fn parse(info: &str, script: &str) -> Self {
        let mut block = Self {
            machines: vec![WORKSTATION.to_owned()],
            prints: None,
            serves: None,
            skipped: false,
            script: script.to_owned(),
        };
        for word in info.split_whitespace() {
            match word.split_once('=') {
                Some(("on", names)) => block.machines = names.split(',').map(Into::into).collect(),
                Some(("prints", name)) => block.prints = Some(name.to_owned()),
                Some(("serves", port)) => {
                    block.serves = Some(port.parse().expect("parse the port"))
                }
                Some(("needs", what)) if NEEDS.contains(&what) => block.skipped = true,
                _ => panic!("unknown word `{word}` in the info string of:\n{script}"),
            }
        }
        block
    }
}

fn read_page(page: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(page);
    fs::read_to_string(path).expect("read the page")
}

/// Returns the rest of the info string and the content of each block in this language.
fn fenced_blocks(text: &str, language: &str) -> Vec<(String, String)> {
    let fence = Regex::new(&format!(r"(?ms)^```{language}\b([^\n]*)\n(.*?)^```$"));
    let fence = fence.expect("compile the pattern");
    fence
        .captures_iter(text)
        .map(|found| (found[1].to_owned(), found[2].to_owned()))
        .collect()
}

/// One of the computers in a guide.
struct Machine {
    root: PathBuf,
    /// Variables for the node and for commands. They keep both away from an installed Sojourn.
    environment: Vec<(&'static str, String)>,
    node: Option<Process>,
    services: Vec<Process>,
}

impl Machine {
    fn command(&self, program: &str) -> Command {
        let path = std::env::var("PATH").expect("read PATH");
        let mut command = Command::new(program);
        command
            .current_dir(&self.root)
            .env_clear()
            .env("PATH", format!("{}/bin:{path}", self.root.display()))
            .env("HOME", &self.root)
            .envs(self.environment.iter().cloned())
            .stdin(Stdio::null());
        command
    }

    /// Runs a script until its first failing command, with the variables of earlier scripts.
    fn shell(&self, script: &str) -> Output {
        let script = format!("set -a\nsource ~/.variables\n{script}\nexport -p > ~/.variables");
        self.command("timeout")
            .arg(TIMEOUT.as_secs().to_string())
            .args(["bash", "-euo", "pipefail", "-c", &script])
            .output()
            .expect("run bash")
    }

    fn log(&self) -> String {
        fs::read_to_string(self.root.join("node.log")).unwrap_or_default()
    }

    /// Starts the node, and waits until it is ready. Like the systemd unit, it passes on a token.
    fn start_node(&mut self) {
        let log = File::create(self.root.join("node.log")).expect("create the log");
        let mut command = self.command(PROGRAM);
        command.arg("serve");
        let token = self.root.join("etc/credstore/sojourn.join");
        if token.exists() {
            command.arg("--join-file").arg(token);
        }
        command.stdout(log.try_clone().expect("share the log"));
        command.stderr(log);
        let mut node = Process::killed_on_drop(command.spawn().expect("start the node"));

        let is_ready = poll(TIMEOUT, POLL_INTERVAL, || {
            assert!(!node.has_ended(), "the node has ended:\n{}", self.log());
            self.shell("sojourn healthcheck").status.success()
        });
        assert!(is_ready, "the node did not become ready:\n{}", self.log());
        self.node = Some(node);
    }

    /// Runs one command that ends with `&`, and waits until it listens.
    fn start_service(&mut self, script: &str, port: u16) {
        let script = script.trim_end().strip_suffix('&').expect("find the &");
        let mut command = self.command("bash");
        command.args(["-c", &format!("exec {script}")]);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        let service = Process::killed_on_drop(command.spawn().expect("start the service"));
        self.services.push(service);
        let listens = || TcpStream::connect(("127.0.0.1", port)).is_ok();
        assert!(
            poll(TIMEOUT, POLL_INTERVAL, listens),
            "nothing listens: {script}"
        );
    }

    /// Stops the node with SIGTERM, as systemd does.
    fn stop_node(&mut self) {
        let mut node = self.node.take().expect("find a running node");
        node.signal(Signal::TERM);
        let status = node.wait().expect("wait for the node");
        assert!(status.success(), "{status}:\n{}", self.log());
    }

    /// Does to the node what a skipped block would do.
    fn stand_in_for(&mut self, script: &str) {
        if script.starts_with("cargo run") {
            // The quick start promises that even `kill -9` loses nothing.
            self.node = None;
            self.start_node();
        } else if script.starts_with("apt install ./sojourn") {
            let backups = self.root.join("var/lib/sojourn-backups");
            fs::create_dir_all(backups).expect("create the unit's backup folder");
            self.start_node();
        } else if script.starts_with("systemctl start sojourn") {
            self.start_node();
        } else if script.starts_with("systemctl stop sojourn") {
            self.stop_node();
        }
    }
}

/// Somebody who follows guides.
struct Reader {
    /// Declared before `directory`, so that the nodes stop before their files are deleted.
    machines: BTreeMap<String, Machine>,
    directory: TempDir,
    /// The free port that replaces each port of the guide.
    ports: BTreeMap<u16, u16>,
    /// Placeholders, and the output that replaces them.
    clipboard: BTreeMap<String, String>,
}

impl Reader {
    fn new() -> Self {
        Self {
            machines: BTreeMap::new(),
            directory: tempfile::tempdir().expect("create a directory"),
            ports: BTreeMap::new(),
            clipboard: BTreeMap::new(),
        }
    }

    fn port(&mut self, in_guide: u16) -> u16 {
        let port = self.ports.entry(in_guide);
        *port.or_insert_with(|| free_address().port())
    }

    /// Rewrites a script so that it stays on loopback and within the machine's directory.
    ///
    /// `10.0.0.N` becomes `127.0.0.N`, hosts below `example.com` become `localhost`, each port
    /// becomes a free one, and `/etc` and `/var` move below the machine's directory.
    fn localise(&mut self, machine: &str, script: &str) -> String {
        let pattern = |text| Regex::new(text).expect("compile the pattern");
        let root = self.directory.path().join(machine);
        let script = script.replace("10.0.0.", "127.0.0.");
        let script = pattern(r"\w+\.example\.com").replace_all(&script, "localhost:4430");
        let script = pattern(r":(\d{4})\b").replace_all(&script, |found: &Captures| {
            format!(":{}", self.port(found[1].parse().expect("parse the port")))
        });
        let script = pattern("/(etc|var)/").replace_all(&script, |found: &Captures| {
            format!("{}{}", root.display(), &found[0])
        });
        let mut script = script.into_owned();
        for (placeholder, value) in &self.clipboard {
            script = script.replace(placeholder, value);
        }
        script
    }

    /// Returns a machine, and sets it up at its first use.
    fn machine(&mut self, name: &str) -> &mut Machine {
        if !self.machines.contains_key(name) {
            let machine = self.new_machine(name);
            self.machines.insert(name.to_owned(), machine);
        }
        self.machines.get_mut(name).expect("find the machine")
    }

    /// The workstation has a checkout and the default ports. Servers have the package's paths.
    fn new_machine(&mut self, name: &str) -> Machine {
        let root = self.directory.path().join(name);
        for folder in ["bin", "target"] {
            fs::create_dir_all(root.join(folder)).expect("create a folder");
        }
        symlink(PROGRAM, root.join("bin/sojourn")).expect("link the program");
        fs::write(root.join(".variables"), "").expect("create the file of variables");
        let variables: &[_] = if name == WORKSTATION {
            &[
                ("SOJOURN_DATA", "data/node"),
                ("SOJOURN_WEB_LISTEN", "127.0.0.1:3000"),
                ("SOJOURN_CLUSTER_LISTEN", "127.0.0.1:3001"),
                ("SOJOURN_METRICS_LISTEN", "127.0.0.1:3002"),
            ]
        } else {
            &[
                ("SOJOURN_DATA", "/var/lib/sojourn"),
                ("SOJOURN_CONFIG", "/etc/sojourn/sojourn.toml"),
            ]
        };
        let environment = variables
            .iter()
            .map(|&(variable, value)| (variable, self.localise(name, value)))
            .collect();
        Machine {
            root,
            environment,
            node: None,
            services: Vec::new(),
        }
    }

    /// Runs a script that must succeed, and returns its standard output.
    fn run(&mut self, machine: &str, script: &str) -> String {
        let script = self.localise(machine, script);
        let output = self.machine(machine).shell(&script);
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(
            output.status.success(),
            "{} on {machine}:\n{script}\n{stdout}{}\nlog of the node:\n{}",
            output.status,
            String::from_utf8_lossy(&output.stderr),
            self.machine(machine).log()
        );
        stdout
    }

    fn json(&mut self, machine: &str, script: &str) -> Value {
        serde_json::from_str(&self.run(machine, script)).expect("parse the output as JSON")
    }

    /// Runs all shell blocks of a page, checks the output that it shows, and returns all output.
    fn follow(&mut self, page: &str) -> String {
        let text = read_page(page);
        let mut transcript = String::new();
        for (info, script) in fenced_blocks(&text, "sh") {
            let block = Block::parse(&info, &script);
            for machine in &block.machines {
                if block.skipped {
                    self.machine(machine).stand_in_for(&block.script);
                    continue;
                }
                if let Some(in_guide) = block.serves {
                    let port = self.port(in_guide);
                    let script = block
                        .script
                        .replace(&in_guide.to_string(), &port.to_string());
                    self.machine(machine).start_service(&script, port);
                    continue;
                }
                let output = self.run(machine, &block.script);
                if let Some(name) = &block.prints {
                    let value = output.trim().to_owned();
                    self.clipboard.insert(format!("PASTE_{name}"), value);
                }
                transcript.push_str(&output);
            }
        }
        assert_shown_output(page, &transcript);
        transcript
    }
}

/// A page's `text` blocks show output, so each must be a part of what its commands printed.
fn assert_shown_output(page: &str, transcript: &str) {
    for (_, shown) in fenced_blocks(&read_page(page), "text") {
        assert!(
            transcript.contains(&shown),
            "{page} shows:\n{shown}\nbut its commands printed:\n{transcript}"
        );
    }
}

/// Returns the first one-time link to set a password, without its origin.
fn password_link(transcript: &str) -> &str {
    let link = Regex::new(r"/link/[\w-]+").expect("compile the pattern");
    link.find(transcript).expect("find a link").as_str()
}

#[test]
#[ignore = "needs curl (.ci/run)"]
fn quick_start_works_as_written() {
    let mut reader = Reader::new();
    let transcript = reader.follow("docs/start/quick-start.md");

    let link = password_link(&transcript);
    let admin_page = reader.run(
        WORKSTATION,
        &format!(
            "curl -fsS -c admin -d password=$PASSWORD http://localhost:3000{link}
             curl -fsS -b admin -o /dev/null -w '%{{http_code}}' http://localhost:3000/admin"
        ),
    );
    assert_eq!(admin_page, "200");

    let profile = reader.json(
        WORKSTATION,
        "curl -fsS -b target/cookies http://localhost:3000/profile",
    );
    assert_eq!(profile["first_name"], "Ada");

    // The admin is in staff, Ada is not, and a stranger must sign in.
    for (cookies, status, text) in [
        ("admin", "200", "Hello from behind Sojourn"),
        ("target/cookies", "403", "Not allowed"),
        ("stranger", "200", "Sign in"),
    ] {
        let page = reader.run(
            WORKSTATION,
            &format!(
                "curl -sSL -b {cookies} -H 'Accept: text/html' -w '%{{http_code}}' http://site.localhost:3000/"
            ),
        );
        assert!(
            page.ends_with(status) && page.contains(text),
            "{cookies}: {page}"
        );
    }
}

#[test]
#[ignore = "needs curl (.ci/run)"]
fn examples_of_the_quick_start_work_as_written() {
    let mut reader = Reader::new();
    reader.follow("docs/start/quick-start.md");
    reader.run(WORKSTATION, "sojourn status");

    // The example app would authenticate with these variables.
    let introspection = reader.json(
        WORKSTATION,
        "curl -fsS -u $OIDC_CLIENT_ID:$OIDC_CLIENT_SECRET -d token=x $OIDC_ISSUER/oauth/introspect",
    );
    assert_eq!(introspection["active"], false);

    // What nginx would ask, for Ada.
    let headers = reader.run(
        WORKSTATION,
        "curl -fsS -c ada -d email=ada@example.com -d password=$PASSWORD http://localhost:3000/login
         curl -fsSi -b ada -H 'X-Original-URL: http://localhost:8081/' -H 'X-Original-Method: GET' \
             http://localhost:3000/api/authz/auth-request",
    );
    assert!(headers.contains("remote-user: "), "{headers}");
}

fn assert_backup_opens_with_the_key(reader: &mut Reader, server: &str) {
    let backup = reader.run(server, "ls -t /var/lib/sojourn-backups/* | sed -n 1p");
    let backup = backup.trim();
    let content = fs::read(backup).expect("read the backup");
    assert!(content.starts_with(b"age-encryption.org/"));
    let mut check = reader.machine(WORKSTATION).command(PROGRAM);
    check.args(["backup", "--check", backup, "--key", "backup.key"]);
    let checked = check.output().expect("check the backup");
    assert!(checked.status.success(), "{checked:?}");
}

/// `tests/programs guides` also runs its app, and goes on to three servers.
#[test]
fn session_store_guide_works_as_written() {
    let mut reader = Reader::new();
    // The guide leaves these ports at their defaults, which other tests may be using.
    let redis_address = reader.localise("server1", "127.0.0.1:3003");
    reader.machine("server1").environment.extend([
        ("SOJOURN_CLUSTER_LISTEN", String::new()),
        ("SOJOURN_METRICS_LISTEN", String::new()),
        ("SOJOURN_REDIS_LISTEN", redis_address),
    ]);

    let transcript = reader.follow("docs/start/session-store.md");

    assert!(transcript.contains("redis://shop:"), "{transcript}");
    assert!(transcript.contains("all is well"), "{transcript}");
    assert_backup_opens_with_the_key(&mut reader, "server1");
}
