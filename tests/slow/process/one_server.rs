//! One server: runs the guide "One server with HTTPS" against Pebble, and uses the result in Chromium.
//!
//! A temporary directory is the server's root. Blocks run as written, except for the path `/etc` and the
//! wiki's port. The test does what those with `needs=systemd` would do. Variables move the node to
//! loopback and to Pebble; curl and Chromium connect there for port 443 of every host.

mod three_servers;

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use regex_lite::Regex;
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;

use crate::fixtures::chromium::Chromium;
use crate::fixtures::page_check::SUBMIT;
use crate::harness::program::PATIENCE;
use crate::harness::{Pebble, free_address};
use crate::kit::process::Process;
use crate::kit::wait::until;

const GUIDE: &str = include_str!("../../../docs/start/one-server.md");
const PROGRAM: &str = env!("CARGO_BIN_EXE_sojourn");
const REDIRECT: (&str, &str) = ("SOJOURN_WEB_REDIRECT_LISTEN", "127.0.0.1:0");
const PASSWORD: &str = "a long and unusual passphrase";

pub struct Server {
    node: Option<Process>,
    root: TempDir,
    https: SocketAddr,
    wiki: SocketAddr,
    directory: String,
    ca_file: PathBuf,
    /// The address for other nodes in the guide, and the one in its place.
    cluster_listen: Option<(&'static str, SocketAddr)>,
}

impl Server {
    fn new(https: SocketAddr, pebble: &Pebble) -> Self {
        let server = Self {
            root: tempfile::tempdir().expect("create a directory"),
            https,
            wiki: start_wiki(0),
            directory: pebble.directory.clone(),
            ca_file: pebble.ca_file.clone(),
            node: None,
            cluster_listen: None,
        };
        let root_file = pebble.root_file.display();
        server.write(
            ".curlrc",
            &format!("connect-to = \"::{https}\"\ncacert = \"{root_file}\"\n"),
        );
        server
    }

    /// A server with the ports of the guide, for a test with a network namespace of its own.
    pub fn with_real_ports(pebble: &Pebble) -> Self {
        let mut server = Self::new(([0, 0, 0, 0], 443).into(), pebble);
        server.wiki = start_wiki(8080);
        server.cluster_listen = Some(("127.0.0.1:3001", ([127, 0, 0, 1], 3001).into()));
        server
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("find the folder")).expect("create the folder");
        fs::write(path, text).expect("write the file");
    }

    fn command(&self, program: impl AsRef<Path>) -> Command {
        let path = std::env::var("PATH").expect("read PATH");
        let mut command = Command::new(program.as_ref());
        command
            .env_clear()
            .env("PATH", format!("{}:{path}", self.path("bin").display()))
            .env("HOME", self.root.path())
            .env("TEST_SYSTEM_ROOT", self.root.path())
            .current_dir(self.root.path())
            .stdin(Stdio::null());
        command
    }

    fn try_run(&self, script: &str) -> Output {
        let mut script = script
            .replace("/etc/", &format!("{}/", self.path("etc").display()))
            .replace("/var/", &format!("{}/", self.path("var").display()))
            .replace("127.0.0.1:8080", &self.wiki.to_string());
        if let Some((in_guide, own)) = self.cluster_listen {
            script = script.replace(in_guide, &own.to_string());
        }
        let mut command = self.command("timeout");
        command.arg(PATIENCE.as_secs().to_string());
        command.args(["bash", "-euo", "pipefail", "-c", &script]);
        command.output().expect("run bash")
    }

    pub fn run(&self, script: &str) -> String {
        let output = self.try_run(script);
        let log = || fs::read_to_string(self.path("node.log")).unwrap_or_default();
        assert!(output.status.success(), "{script}\n{output:?}\n{}", log());
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs all blocks, and returns what they printed.
    pub fn follow_guide(&mut self) -> String {
        let fence = Regex::new(r"(?ms)^```sh\b([^\n]*)\n(.*?)^```$").expect("compile the pattern");
        let mut transcript = String::new();
        for block in fence.captures_iter(GUIDE) {
            match (block[1].trim(), block[2].trim()) {
                ("", script) => transcript += &self.run(script),
                ("needs=systemd", "systemctl restart sojourn") => self.restart(),
                ("needs=systemd", script) if script.starts_with("apt install") => self.install(),
                other => panic!("the test cannot stand in for {other:?}"),
            }
        }
        transcript
    }

    fn unpack(&self) {
        for folder in ["bin", "var/lib/sojourn", "var/lib/sojourn-backups"] {
            fs::create_dir_all(self.path(folder)).expect("create a folder");
        }
        symlink(PROGRAM, self.path("bin/sojourn")).expect("link the program");
    }

    fn install(&mut self) {
        self.unpack();
        let example = self.run("sojourn config print --defaults");
        self.write("usr/share/sojourn/sojourn.toml", &example);
        self.write("etc/sojourn/sojourn.toml", &example);
        self.start(&[]);
    }

    pub fn restart(&mut self) {
        // before the node gets web.acme, make sure that it cannot choose a public CA
        let stored = self.run("sojourn settings show acme.directory");
        assert!(stored.contains(&self.directory), "{stored}");
        self.stop();
        self.start(&[REDIRECT]);
    }

    fn stop(&mut self) {
        let mut node = self.node.take().expect("find the node");
        node.signal(Signal::TERM);
        assert!(node.wait().expect("wait for the node").success());
    }

    /// Starts the node with the file and the data directory of the unit.
    fn start(&mut self, variables: &[(&str, &str)]) {
        let log = File::create(self.path("node.log")).expect("create the log");
        let mut command = self.command(PROGRAM);
        command
            .args(["serve", "--config", "etc/sojourn/sojourn.toml"])
            .env("SOJOURN_DATA", self.path("var/lib/sojourn"))
            .env("SOJOURN_ACME_DIRECTORY", &self.directory)
            .env("SOJOURN_OUTBOUND_CA_FILE", &self.ca_file)
            .env("SOJOURN_WEB_LISTEN", self.https.to_string())
            .env("SOJOURN_METRICS_LISTEN", "")
            .envs(variables.iter().copied())
            .stdout(log.try_clone().expect("share the log"))
            .stderr(log);
        if self.cluster_listen.is_none() {
            command.env("SOJOURN_CLUSTER_LISTEN", "");
        }
        let token = self.path("etc/credstore/sojourn.join");
        if token.exists() {
            command.arg("--join-file").arg(token);
        }
        self.node = Some(
            command
                .spawn()
                .map(Process::killed_on_drop)
                .expect("start the node"),
        );
        until("the node is ready", || {
            self.try_run("sojourn healthcheck").status.success()
        });
    }

    /// The digest of the key with which Pebble has signed the node's certificate.
    fn issuer_key_digest(&self) -> String {
        let digest = self.run(&format!(
            "openssl s_client -connect {} -servername id.example.com -showcerts > chain
             awk '/BEGIN CERT/ {{ n++ }} n == 2' chain | openssl x509 -pubkey -noout |
                 openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64",
            self.https
        ));
        digest.trim().to_owned()
    }
}

/// A service without a sign-in, whose page shows the head of the request.
fn start_wiki(port: u16) -> SocketAddr {
    let listener = TcpListener::bind(("127.0.0.1", port)).expect("bind a port");
    let address = listener.local_addr().expect("read the address");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            // the node's probes close without a request
            let _ = write!(
                stream,
                "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nConnection: close\r\n\r\n<h1>The wiki</h1><pre>{}</pre>",
                head.join("\n")
            );
        }
    });
    address
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble and Chromium (.ci/run)"]
async fn guide_for_one_server_works_as_written() {
    let https = free_address();
    let pebble = Pebble::start(https.port()).await;
    let mut server = Server::new(https, &pebble);
    let transcript = server.follow_guide();
    assert!(transcript.contains("all is well"), "{transcript}");
    // at 03:00, there is also a scheduled one
    server.run("for f in var/lib/sojourn-backups/*.age; do sojourn backup --check $f --key backup.key || exit; done");
    server.run("test -z \"$(find var/lib/sojourn-backups -name '*.backup')\"");

    let link = Regex::new(r"https://id\.example\.com(/link/[\w-]+)").expect("compile the pattern");
    let link = &link.captures(&transcript).expect("find the link")[1];
    let digest = server.issuer_key_digest();
    let chromium = Chromium::start().await;
    let open_browser = || chromium.browser_with_https("https://id.example.com", https, &digest);
    let admin = open_browser().await;
    admin.open(link).await;
    admin.fill("[name=password]", PASSWORD).await;
    admin.press(SUBMIT).await;

    let visitor = open_browser().await;
    visitor.open_url("https://wiki.example.com/start?a=1").await;
    assert!(visitor.path().await.starts_with("/login"));
    visitor.fill("[name=email]", "you@example.com").await;
    visitor.fill("[name=password]", PASSWORD).await;
    visitor.press(SUBMIT).await;
    assert_eq!(visitor.text("h1").await, "The wiki");
    let head = visitor.text("pre").await.to_lowercase();
    for line in [
        "get /start?a=1 ",
        "remote-groups: staff",
        "x-forwarded-proto: https",
    ] {
        assert!(head.contains(line), "{line}: {head}");
    }
    visitor.close().await;

    let serial = || server.run("curl -s -o /dev/null -w '%{certs}' https://wiki.example.com");
    let first = serial();
    let renewed = server.run("sojourn certificate renew WIKI.example.com");
    assert!(renewed.starts_with("wiki.example.com has a new certificate"));
    let second = serial();
    assert_ne!(first, second);
    admin.open("/admin/system").await;
    let listed = admin.text("#certificate").await;
    assert_eq!(listed.matches("Valid until").count(), 2, "{listed}");
    admin.press("[aria-label='Renew wiki.example.com']").await;
    until("the button has renewed it", || serial() != second);
    admin.close().await;

    // a failed order names its cause, and the certificate stays
    pebble.set_address("wiki.example.com", "127.0.0.3").await;
    until("the CA validates the host again", || {
        let before = serial();
        let renewal = server.try_run("sojourn certificate renew wiki.example.com");
        if renewal.status.success() {
            // the CA has reused its authorization
            assert_ne!(serial(), before);
            return false;
        }
        let message = String::from_utf8_lossy(&renewal.stderr);
        assert_eq!(renewal.status.code(), Some(1), "{message}");
        assert!(message.contains("got no new certificate"), "{message}");
        assert_eq!(serial(), before);
        true
    });
    let listed = server.run("sojourn certificate list --json");
    let listed: Value = serde_json::from_str(&listed).expect("parse the list");
    let wiki = &listed[1];
    assert_eq!(wiki["health"], "valid", "{listed}");
    assert!(wiki["last_error"].is_string() && wiki["next_attempt_at"].is_string());

    // a host without any certificate is a problem
    pebble.set_address("docs.example.com", "127.0.0.3").await;
    server.run(
        "sojourn app add docs --url https://docs.example.com --upstream http://127.0.0.1:8080 --allow staff",
    );
    until("the status names the host", || {
        let status = server.try_run("sojourn status").stdout;
        String::from_utf8_lossy(&status).contains("not well: docs.example.com has no certificate: ")
    });
}
