//! Shared sign-in: runs the guide that shares Sojourn's sign-in, with its Express app.

use std::fs;

use super::readme::copy_service;
use super::{Reader, WORKSTATION, fenced_blocks, read_page};

const PASSPORT_APP: &str = "cluster/examples/express.cjs";

/// Runs all shell blocks of the text in one shell, and returns what they printed.
fn follow_in_one_shell(text: &str) -> String {
    let mut reader = Reader::new();
    copy_service(&mut reader);
    let copy = reader.machine(WORKSTATION).root.join(PASSPORT_APP);
    fs::write(copy, read_page(PASSPORT_APP)).expect("copy the app");

    let mut script = String::from("trap 'kill $(jobs -p); wait' EXIT\n");
    for (_, block) in fenced_blocks(text, "sh") {
        script.push_str(&block);
    }
    let script = script.replace("PORT=4000 ", &format!("PORT={} ", reader.port(4000)));
    reader.run(WORKSTATION, &script)
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn app_finds_the_signed_in_user() {
    let guide = read_page("docs/integrate/shared-sign-in.md");
    let (example, _) = guide
        .split_once("\n## Match the cookie settings")
        .expect("find the end of the example");

    let transcript = follow_in_one_shell(example);

    let user = r#""email":"ada@example.com""#;
    assert!(transcript.contains(user), "{transcript}");
}
