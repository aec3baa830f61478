//! Format 15: uses what this format added to the data, as `tests/support/golden/format_15.sh` writes it.
//!
//! That is scripts with entries of their own, sessions with an ID token, the record of an app's first write
//! during an import, and two apps with the same whole host. `format_14` checks the bars with paths.

use serde::Deserialize;
use serde_json::Value;
use sojourn_base::hex;
use sojourn_control::protocol::ImportExtent;
use sojourn_control::{ControlResponse, NodeRequest};
use sojourn_store::decide::hash_script;
use sojourn_store::jobs::Job;

use super::format_13::{AppValue, Format13Site};
use super::{GoldenData, GoldenPart};
use crate::fixtures::redis::app_sessions::list;
use crate::harness::TestNode;

/// The app `library` has loaded `return 1` and so on, up to this number.
const LOADED_SCRIPTS: u32 = 120;
/// The database that is a cache, and into which the imports have written.
const IMPORTED_DB: u8 = 4;

/// What format 15 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format15Data {
    app: String,
    /// The hash of a script that only `EVAL` has brought. It returns the length of the part's name.
    script: String,
    /// Of the app's own user 5, with an ID token for the account `email`.
    session: AppValue,
    email: String,
}

/// Checks nothing for the data of older formats.
pub(super) async fn check(
    node: &TestNode,
    apps: &Format13Site,
    parts: &[GoldenPart],
    is_restored: bool,
) {
    if parts.iter().all(|part| part.format_15.is_none()) {
        return;
    }
    check_shared_host(node).await;
    let mut library = apps.connect(node, "library", 0).await;
    for number in [1, LOADED_SCRIPTS] {
        let hash = hex::encode(&hash_script(format!("return {number}").as_bytes()));
        let reply = library.run(&["EVALSHA", &hash, "0"]).await;
        assert_eq!(reply, format!(":{number}"));
    }
    for part in parts {
        let data = part.format_15.as_ref().expect("find the data of format 15");
        let mut client = apps.connect(node, &data.app, 0).await;
        let reply = client.run(&["EVALSHA", &data.script, "0"]).await;
        assert_eq!(reply, format!(":{}", part.name.len()));
        data.check_session(node, apps).await;
        data.check_imports(node, apps, is_restored).await;
    }
}

/// The public networks of one app do not open its neighbour.
async fn check_shared_host(node: &TestNode) {
    for (path, is_allowed) in [("builds", true), ("sources", false), ("other", false)] {
        let command =
            format!("settings check https://shared.test/{path} --from 192.168.0.5 --json");
        let output = node.run_with(&Vec::from_iter(command.split(' ')), "").await;
        let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
        assert_eq!(answer["allowed"], is_allowed, "{command}: {answer}");
    }
}

impl Format15Data {
    /// The session belongs to both IDs, and a reset of the account's password revokes it.
    async fn check_session(&self, node: &TestNode, apps: &Format13Site) {
        let mut client = apps.connect(node, &self.app, 0).await;
        self.session.stored.check_is_stored(&mut client).await;
        let of_app = ["--app", &self.app, "--user", "5"];
        let of_account = ["--user", &self.email];
        for filter in [&of_app[..], &of_account] {
            let listed = list(node, filter).await;
            assert_eq!(listed.len(), 1, "{filter:?}: {listed:?}");
        }
        let reset = ["user", "set-password", &self.email, "--password-stdin"];
        let output = node.run_with(&reset, "another horse battery").await;
        assert_eq!(output.status, 0, "{}", output.err);
        self.session.stored.check_is_blocked(&mut client).await;
    }

    /// A restore empties the cache, but keeps the record of the first write.
    async fn check_imports(&self, node: &TestNode, apps: &Format13Site, is_restored: bool) {
        let mut client = apps.connect(node, &self.app, IMPORTED_DB).await;
        let cached = if is_restored { "_" } else { "$cached" };
        for (prefix, has_app_written) in [("untouched:", false), ("written:", true)] {
            let key = format!("{prefix}page");
            assert_eq!(client.run(&["GET", &key]).await, cached, "{key}");
            let extent = ImportExtent {
                app: Some(self.app.clone()),
                prefixes: vec![prefix.to_owned()],
            };
            let response = node.ask(NodeRequest::MoveState(extent)).await;
            let Ok(ControlResponse::MoveState(state)) = response else {
                panic!("ask for the state of the move: {response:?}")
            };
            assert_eq!(state.has_app_written, has_app_written, "{prefix}");
        }
    }
}

/// Until then, old and new leaders would judge all keys again in turn, and revocations would fail meanwhile.
#[tokio::test]
async fn stored_roundcube_session_is_found_after_the_upgrade() {
    let mut node = GoldenData::read(15).serve_directory(&[]).await;
    // a change of the settings has the leader derive its rules again
    node.done(&["app", "set", "blog", "--session-user", "account/id"])
        .await;
    node.run_job(Job::SessionIndex).await;
    assert!(list(&node, &["--app", "library"]).await.is_empty());

    node.upgrade().await;
    node.run_job(Job::SessionIndex).await;
    let revoked = node
        .done(&["session", "revoke", "--app", "library", "--user", "17"])
        .await;
    assert_eq!(revoked.trim(), "ended 1 session");
}
