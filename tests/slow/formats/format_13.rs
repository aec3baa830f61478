//! Format 13: uses what this format added to the data, as `tests/support/golden/format_13.sh` writes it.
//!
//! That is apps with namespaces, the sessions that Laravel, Symfony and Rails have stored there, each kind of
//! tombstone (`tombstones`), and what an import has recorded (`import`). `upgrade` checks the step from format 12,
//! and `frameworks` that to format 14.

mod frameworks;
mod import;
mod tombstones;
mod upgrade;

use std::collections::BTreeMap;

use serde::Deserialize;

use super::GoldenPart;
use super::format_12::StoredValue;
use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestNode;
use import::ImportedKeys;
use tombstones::Tombstone;

/// The apps whose values format 13 knows as sessions: by PHP's format, and by a session prefix.
const APPS_WITH_LISTED_SESSIONS: [&str; 2] = ["symfony", "laravel-prefixed"];

/// What the old program said after all three parts were written.
#[derive(Deserialize)]
pub(super) struct Format13Site {
    /// By name. `default` stands for the clients with `redis.password`.
    apps: BTreeMap<String, RedisApp>,
    /// The host and port from which `blog` has imported.
    import_source: String,
}

#[derive(Deserialize)]
struct RedisApp {
    password: String,
    /// The number of keys in each database of its namespace.
    sizes: Option<Vec<u64>>,
}

/// What format 13 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format13Data {
    /// Each framework has a session of its user 17, and one of a visitor. For these, `expected.json` also has
    /// `library`, `is_session` and `user`.
    values: Vec<AppValue>,
    poster: Poster,
    tombstones: Vec<Tombstone>,
    imported: ImportedKeys,
}

/// A string, and where an app has stored it.
#[derive(Deserialize)]
pub(super) struct AppValue {
    app: String,
    db: u8,
    #[serde(flatten)]
    pub(super) stored: StoredValue,
}

/// A user of Sojourn with a session in an app that has `--sojourn-users`.
#[derive(Deserialize)]
struct Poster {
    email: String,
    #[serde(flatten)]
    session: AppValue,
}

fn data_of(parts: &[GoldenPart]) -> impl Iterator<Item = &Format13Data> {
    let data = parts.iter().map(|part| part.format_13.as_ref());
    data.map(|data| data.expect("find the data of format 13"))
}

impl Format13Site {
    pub(super) async fn connect(&self, node: &TestNode, app: &str, db: u8) -> RespClient {
        let mut client = RespClient::connect(node.redis()).await;
        let login = ["AUTH", app, &self.apps[app].password];
        assert_eq!(client.run(&login).await, "+OK", "{app}");
        assert_eq!(client.run(&["SELECT", &db.to_string()]).await, "+OK");
        client
    }

    async fn connect_for(&self, node: &TestNode, value: &AppValue) -> RespClient {
        self.connect(node, &value.app, value.db).await
    }

    async fn check_is_stored(&self, node: &TestNode, value: &AppValue) {
        let mut client = self.connect_for(node, value).await;
        value.stored.check_is_stored(&mut client).await;
    }

    async fn check_is_blocked(&self, node: &TestNode, value: &AppValue) {
        let mut client = self.connect_for(node, value).await;
        value.stored.check_is_blocked(&mut client).await;
    }

    /// Changes nothing. Call it before the clock advances, because some tombstones last only five minutes.
    pub(super) async fn check_values(&self, node: &TestNode, parts: &[GoldenPart]) {
        self.check_database_sizes(node).await;
        self.check_session_lists(node, parts).await;
        for data in data_of(parts) {
            for value in data.values.iter().chain([&data.poster.session]) {
                self.check_is_stored(node, value).await;
            }
            for tombstone in &data.tombstones {
                self.check_is_blocked(node, &tombstone.session).await;
            }
        }
    }

    /// Resets passwords, repeats the import, and advances the clock by an hour.
    pub(super) async fn check_changes(&self, node: &TestNode, parts: &[GoldenPart]) {
        for Format13Data { poster, .. } in data_of(parts) {
            let reset = ["user", "set-password", &poster.email, "--password-stdin"];
            let output = node.run_with(&reset, "another horse battery").await;
            assert_eq!(output.status, 0, "{}", output.err);
            self.check_is_blocked(node, &poster.session).await;
        }
        import::check(self, node, parts).await;
        tombstones::check_an_hour_later(self, node, parts).await;
    }

    async fn check_database_sizes(&self, node: &TestNode) {
        for (name, app) in &self.apps {
            let mut client = self.connect(node, name, 0).await;
            for (db, size) in app.sizes.iter().flatten().enumerate() {
                let replies = client.pipeline(&[&format!("SELECT {db}"), "DBSIZE"]).await;
                assert_eq!(replies[1], format!(":{size}"), "database {db} of {name}");
            }
        }
    }

    async fn check_session_lists(&self, node: &TestNode, parts: &[GoldenPart]) {
        for app in APPS_WITH_LISTED_SESSIONS {
            let listed = list(node, &["--app", app]).await;
            assert_eq!(listed.len(), 2 * parts.len(), "{app}: {listed:?}");
        }
        // one in database 0, and one in database 15
        let listed = list(node, &["--app", "blog", "--user", "17"]).await;
        assert_eq!(listed.len(), 2 * parts.len(), "{listed:?}");
    }
}
