//! Example apps: runs the guides that install libraries with npm, and start a program of
//! `cluster/examples`.

use std::fs;

use regex_lite::Captures;

use super::{Reader, WORKSTATION, assert_shown_output, fenced_blocks, npm, read_page};
use crate::markdown::regex;

const STOP_JOBS_AT_EXIT: &str = "trap 'kill $(jobs -p); wait' EXIT\n";

/// Returns a reader who has npm, and a checkout with this file of `cluster/examples`.
fn reader_with_example(name: &str) -> Reader {
    let mut reader = Reader::new();
    let machine = reader.machine(WORKSTATION);
    npm::provide(machine);
    let folder = machine.root.join("cluster/examples");
    fs::create_dir_all(&folder).expect("create the folder");
    let example = read_page(&format!("cluster/examples/{name}"));
    fs::write(folder.join(name), example).expect("copy the example");
    reader
}

/// Runs all shell blocks of the text in one shell, and returns what they printed.
fn follow_in_one_shell(reader: &mut Reader, text: &str) -> String {
    let mut script = String::from(STOP_JOBS_AT_EXIT);
    for (_, block) in fenced_blocks(text, "sh") {
        script.push_str(&block);
    }
    // `Reader::localise` finds only the ports that follow a colon
    let script = regex(r"\b400\d\b").replace_all(&script, |found: &Captures| {
        let in_guide = found[0].parse().expect("parse the port");
        reader.port(in_guide).to_string()
    });
    reader.run(WORKSTATION, &script)
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn app_finds_the_signed_in_user() {
    let guide = read_page("docs/integrate/shared-sign-in.md");
    let (example, _) = guide
        .split_once("\n## Match the cookie settings")
        .expect("find the end of the example");
    let mut reader = reader_with_example("express.mjs");

    let transcript = follow_in_one_shell(&mut reader, example);

    let user = r#""email":"ada@example.com""#;
    assert!(transcript.contains(user), "{transcript}");
}

/// `tests/slow/proxy/fleet_guide.rs` follows it on three nodes and under load.
#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn fleet_guide_works_as_written() {
    let page = "docs/integrate/fleet.md";
    let mut reader = reader_with_example("fleet.mjs");

    let transcript = follow_in_one_shell(&mut reader, &read_page(page));

    assert_shown_output(page, &transcript);
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn oidc_app_of_quick_start_shows_its_user() {
    let page = "docs/start/quick-start.md";
    let mut reader = reader_with_example("openid_express.mjs");
    reader.follow(page);
    let (_, start_app) = fenced_blocks(&read_page(page), "sh")
        .into_iter()
        .find(|(info, _)| info.contains("needs=npm"))
        .expect("find the block that starts the app");

    let transcript = reader.run(
        WORKSTATION,
        &format!(
            "{STOP_JOBS_AT_EXIT}{start_app}
             until curl -s localhost:4004; do sleep 1; done > /dev/null
             curl -fsSL -b target/cookies -H 'Accept: text/html' localhost:4004"
        ),
    );

    assert!(transcript.contains(r#""name":"Ada Stout""#), "{transcript}");
}
