//! Format 14: uses what this format added to the data, as `tests/support/golden/format_14.sh` writes it.
//!
//! That is `bars`, `tokens`, the records of dropped apps, and an app with a cache, a large value, scripts, two
//! passwords and a finished import. The record of its connector's lane is read too, but has expired when a test begins.

mod bars;
mod tokens;

use serde::Deserialize;
use serde_json::json;
use sojourn_base::limits::INVITATION_LIFETIME;
use sojourn_control::{ControlResponse, NodeRequest};

use super::format_13::{AppValue, Format13Site};
use super::{GoldenPart, as_items, run_json};
use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestNode;
use bars::Bar;
use tokens::Tokens;

/// What format 14 added outside the parts.
#[derive(Deserialize)]
pub(super) struct Format14Site {
    /// The hash of a script that a client without an app has loaded.
    script: String,
    #[serde(flatten)]
    pub(super) tokens: Tokens,
}

/// What format 14 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format14Data {
    app: String,
    /// `Format13Site` has the previous password, which is valid too.
    new_password: String,
    bars: Vec<Bar>,
    /// Of user 24, whom only the app's `session_user` finds.
    session: AppValue,
    scripts: Scripts,
    /// Was invited into the group `tellers`.
    invited: String,
}

/// The hashes of an app's scripts.
#[derive(Deserialize)]
struct Scripts {
    counting: String,
    reading: String,
}

fn data_of(parts: &[GoldenPart]) -> impl Iterator<Item = &Format14Data> {
    let data = parts.iter().map(|part| part.format_14.as_ref());
    data.map(|data| data.expect("find the data of format 14"))
}

impl Format14Site {
    /// Must run last, because it advances the clock by a week.
    pub(super) async fn check(
        &self,
        node: &TestNode,
        apps: &Format13Site,
        parts: &[GoldenPart],
        is_restored: bool,
    ) {
        check_dropped_apps(node).await;
        for app in ["laravel", "rails"] {
            let listed = list(node, &["--app", app, "--user", "17"]).await;
            assert_eq!(listed.len(), parts.len(), "{app}: {listed:?}");
        }
        let mut without_app = apps.connect(node, "default", 0).await;
        let reply = without_app.run(&["EVALSHA", &self.script, "0"]).await;
        assert_eq!(reply, ":14");
        let is_format_15 = parts.iter().any(|part| part.format_15.is_some());
        for data in data_of(parts) {
            let mut client = apps.connect(node, &data.app, 0).await;
            data.scripts.check(&mut client).await;
            bars::check(&data.bars, is_format_15, &mut client).await;
            data.session.stored.check_is_stored(&mut client).await;
            assert_eq!(client.run_line("SOJOURN.REVOKE 24").await, ":1");
            check_values(&mut client, is_restored).await;
            data.check_finished_import(node).await;
            data.check_passwords(node).await;
        }
        let lifetime = i64::try_from(INVITATION_LIFETIME.as_secs());
        node.pass(lifetime.expect("convert the lifetime"));
        for data in data_of(parts) {
            data.check_expired_invitation(node).await;
        }
    }
}

/// The URLs of dropped and moved apps are closed, because no revocation would reach their groups.
async fn check_dropped_apps(node: &TestNode) {
    for (page, user, is_allowed) in [
        ("bank.replaced.test/", "teller", true),
        ("bank.replaced.test/", "temp", false),
        ("bank.replaced.test/reports", "bursar", false),
        ("bank.replaced.test/reports", "teller", false),
        ("bank.replaced.test/reports", "temp", false),
        ("bank.replaced.test/books", "bursar", true),
        ("bank.replaced.test/ledger", "bursar", false),
        ("bank.replaced.test/ledger", "teller", false),
        ("vault.replaced.test/keys", "bursar", false),
        ("vault.replaced.test/keys", "teller", false),
        ("vault.replaced.test/", "teller", false),
        ("vault.replaced.test/", "temp", false),
    ] {
        let command = format!("settings check https://{page} --user {user}@example.com --json");
        let output = node.run_with(&Vec::from_iter(command.split(' ')), "").await;
        let answer: serde_json::Value = serde_json::from_str(&output.out).expect(&output.err);
        assert_eq!(answer["allowed"], is_allowed, "{command}: {answer}");
    }
}

/// A restore deletes the strings and hashes of the cache, so it must have read the app's rule.
async fn check_values(client: &mut RespClient, is_restored: bool) {
    let cached = |reply| if is_restored { "_" } else { reply };
    for (command, expected) in [
        ("GETRANGE large 1100000 -1", "$end"),
        ("GET page:home", cached("$cached")),
        ("HGET page:menu beer", cached("$4")),
        // a write that is too large removes a cached key, and no other
        ("SETRANGE page:home 9000000 x", "-ERR"),
        ("SETRANGE large 9000000 x", "-ERR"),
        ("EXISTS page:home", ":0"),
        ("STRLEN large", ":1100003"),
        ("SELECT 1", "+OK"),
        ("GET query", cached("$cached")),
        ("SELECT 3", "+OK"),
        ("MGET moved:kept moved:deleted", "[$old, _]"),
    ] {
        let reply = client.run_line(command).await;
        assert!(reply.starts_with(expected), "{command}: {reply}");
    }
}

impl Scripts {
    /// The old scripts outlast the loading of another one, but not `SCRIPT FLUSH`.
    async fn check(&self, client: &mut RespClient) {
        // the first visit came through a connector
        let count = ["EVALSHA", &self.counting, "1", "visits"];
        assert_eq!(client.run(&count).await, ":2");
        let loaded = client.run(&["SCRIPT", "LOAD", "return 15"]).await;
        assert!(loaded.starts_with('$'), "{loaded}");
        assert_eq!(client.run(&["EVALSHA", &self.reading, "0"]).await, ":14");
        assert_eq!(client.run_line("SCRIPT FLUSH").await, "+OK");
        let exists = ["SCRIPT", "EXISTS", &self.counting, &self.reading];
        assert_eq!(client.run(&exists).await, "[:0, :0]");
    }
}

impl Format14Data {
    async fn check_finished_import(&self, node: &TestNode) {
        let app = Some(self.app.clone());
        let response = node.ask(NodeRequest::EarlierImports { app }).await;
        let Ok(ControlResponse::EarlierImports(earlier)) = response else {
            panic!("ask for earlier imports: {response:?}")
        };
        assert!(earlier.finished.covers(b"moved:deleted"), "{earlier:?}");
    }

    /// The caller has used the previous password. The old program's rotation can be cancelled.
    async fn check_passwords(&self, node: &TestNode) {
        let log_in = async || {
            let mut client = RespClient::connect(node.redis()).await;
            client.run(&["AUTH", &self.app, &self.new_password]).await
        };
        assert_eq!(log_in().await, "+OK", "{}", self.app);
        node.done(&["app", "rotate", &self.app, "--undo"]).await;
        let refusal = log_in().await;
        assert!(refusal.starts_with("-WRONGPASS"), "{refusal}");
    }

    /// A new invitation keeps the groups of the expired one.
    async fn check_expired_invitation(&self, node: &TestNode) {
        let find_groups = async || {
            let listed = run_json(node, "user invitations").await;
            let mut invitations = as_items(&listed).iter();
            let found = invitations.find(|invitation| invitation["email"] == *self.invited);
            found.map(|invitation| invitation["groups"].clone())
        };
        assert_eq!(find_groups().await, None);
        node.done(&["user", "invite", &self.invited, "--link"])
            .await;
        assert_eq!(find_groups().await, Some(json!(["tellers"])));
    }
}
