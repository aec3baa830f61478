//! README: runs its shell blocks, and opens its URLs as a reader would. `snippets` runs its
//! JavaScript.

use std::fs::{self, File};

use regex_lite::Captures;
use serde_json::Value;

use super::{PROGRAM, Reader, WORKSTATION, fenced_blocks, npm, password_link, read_page};
use crate::kit::process::Process;
use crate::markdown::regex;

const BROWSER: &str = "curl -fsSL -b cookies -c cookies -H 'Accept: text/html'";
pub(super) const PASSWORD: &str = "a-long-and-unusual-passphrase";
const APP_PAGE: &str = "Hello from the app";
const SSO_HEADING: &str = "### Put an app behind SSO";
const SERVICE: &str = "cluster/examples/visits";

/// A block that keeps running. It ends by SIGTERM, so that `cluster/three` stops its nodes.
pub(super) struct Terminal {
    _shell: Process,
}

impl Terminal {
    /// Starts a command with its output in the file `terminal`, and waits until it prints `ready`.
    pub(super) fn open(reader: &mut Reader, script: &str, ready: &str) -> Self {
        let script = reader.localise(WORKSTATION, script);
        let machine = reader.machine(WORKSTATION);
        let log = File::create(machine.root.join("terminal")).expect("create the log");
        let mut command = machine.command("bash");
        command.args(["-c", &format!("exec env {script}")]);
        command.env("BINARY", PROGRAM);
        command.stdout(log.try_clone().expect("share the log"));
        command.stderr(log);
        let shell = Process::terminated_on_drop(command.spawn().expect("start the command"));
        let wait = format!("until grep -qF '{ready}' terminal; do sleep 0.1; done");
        let is_ready = machine.shell(&wait).status.success();
        assert!(is_ready, "{script}\n{:?}", machine.shell("cat terminal"));
        Self { _shell: shell }
    }
}

/// Returns all blocks in this language between this heading and the next.
pub(super) fn blocks<const N: usize>(heading: &str, language: &str) -> [String; N] {
    let readme = read_page("README.md");
    let (_, rest) = readme.split_once(heading).expect("find the heading");
    let (section, _) = rest.split_once("\n##").expect("find the next heading");
    let scripts: Vec<String> = fenced_blocks(section, language)
        .into_iter()
        .map(|(_, script)| script.trim().to_owned())
        .collect();
    scripts.try_into().expect("run every block of the section")
}

/// Returns the command within a sentence that begins with these words.
fn inline_command(start: &str) -> String {
    let readme = read_page("README.md");
    let command = readme.split('`').find(|code| code.starts_with(start));
    command.expect("find the command").to_owned()
}

fn reader_with_app() -> Reader {
    let path = inline_command("export PATH=");
    let [servers, _commands] = blocks(SSO_HEADING, "sh");
    let (app, _serve) = servers.split_once('\n').expect("find two commands");
    let mut reader = Reader::new();
    reader.run(WORKSTATION, &path);
    reader.run(
        WORKSTATION,
        &format!("mkdir docs; printf '{APP_PAGE}' > docs/index.html"),
    );
    let port = reader.port(8000);
    let app = app.replace("8000", &port.to_string());
    reader.machine(WORKSTATION).start_service(&app, port);
    reader
}

pub(super) fn browse(reader: &mut Reader, arguments: &str) -> String {
    reader.run(WORKSTATION, &format!("{BROWSER} {arguments}"))
}

fn choose_password(reader: &mut Reader, transcript: &str) {
    let link = password_link(transcript);
    browse(
        reader,
        &format!("-d password={PASSWORD} http://localhost:3000{link}"),
    );
}

#[test]
#[ignore = "needs curl (.ci/run)"]
fn admin_opens_the_app() {
    let [servers, commands] = blocks(SSO_HEADING, "sh");
    let (_app, serve) = servers.split_once('\n').expect("find two commands");
    let mut reader = reader_with_app();
    let _node = Terminal::open(&mut reader, serve, "\"ready\"");
    let transcript = reader.run(WORKSTATION, &commands);

    assert!(browse(&mut reader, "http://docs.localhost:3000").contains("Sign in"));
    choose_password(&mut reader, &transcript);
    assert_eq!(browse(&mut reader, "http://docs.localhost:3000"), APP_PAGE);
    assert!(browse(&mut reader, "http://localhost:3000/admin").contains("/admin/people"));
}

/// Gives the reader a copy of `cluster/three` with free ports.
fn copy_cluster_script(reader: &mut Reader) {
    let mut ports = Vec::new();
    for first in [3000, 3010, 3020] {
        for port in first..first + 4 {
            ports.push(format!("[{port}]={}", reader.port(port)));
        }
    }
    let script = reader.localise(WORKSTATION, &read_page("cluster/three"));
    let computed_port = regex(r":(30\$\(\(n - 1\)\)\d)");
    let script = computed_port.replace_all(&script, |found: &Captures| {
        format!(":${{ports[{}]}}", &found[1])
    });
    let script = format!("#!/usr/bin/env bash\nports=({})\n{script}", ports.join(" "));
    fs::write(reader.machine(WORKSTATION).root.join("three"), script).expect("copy the script");
    reader.run(WORKSTATION, "install -D three cluster/three");
}

/// Gives the reader the service, and npm.
fn copy_service(reader: &mut Reader) {
    let checkout = env!("CARGO_MANIFEST_DIR");
    let script = format!("install -D -t {SERVICE} '{checkout}'/{SERVICE}/{{app.mjs,package.json}}");
    let machine = reader.machine(WORKSTATION);
    npm::provide(machine);
    // not `Reader::run`, which would move paths below /var
    let output = machine.shell(&script);
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn service_pins_the_tested_packages() {
    let read = |folder: &str| -> Value {
        let text = read_page(&format!("{folder}/package.json"));
        serde_json::from_str(&text).expect("parse package.json")
    };
    let tested = read("tests/support/clients");
    let service = read(SERVICE);
    let packages = service["dependencies"].as_object();
    for (name, version) in packages.expect("find the packages") {
        assert_eq!(version, &tested["dependencies"][name.as_str()], "{name}");
    }
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn session_survives_its_node_until_revoked() {
    let [three, visits] = blocks("### Kill a node", "sh");
    let mut reader = Reader::new();
    // The variables for a single node would override the files that `cluster/three` writes.
    reader.machine(WORKSTATION).environment.clear();
    copy_cluster_script(&mut reader);
    copy_service(&mut reader);
    let visits = visits.replace("PORT=4001 ", &format!("PORT={} ", reader.port(4001)));

    let _cluster = Terminal::open(&mut reader, &three, "Ctrl-C stops all");
    let script = format!("trap 'kill $(jobs -p); wait' EXIT\n{visits}");
    let transcript = reader.run(WORKSTATION, &script);

    let visits: Vec<&str> = transcript
        .lines()
        .filter(|line| line.starts_with("visit "))
        .collect();
    let expected = [
        "visit 1 by user 17",
        "visit 2 by user 17",
        "visit 1 by nobody",
    ];
    assert_eq!(visits, expected, "{transcript}");
    // The connector has used the node that was killed.
    let moved = r#"grep -F 'moved to another node' data/three/connector.log | grep -F '"from":"127.0.0.1:3001"'"#;
    reader.run(WORKSTATION, moved);
}
