//! Processes: golden data for the tests of `process`, whose programs run on the real clock.
//!
//! Sessions, links and some accounts expire there, so the check leaves them out.

use std::fs;

use serde_json::{Value, json};

use super::{GoldenData, as_items, check_items, check_replies};
use crate::harness::program::NodeSetup;

impl GoldenData {
    /// Gives the setup the data directory and the file of the old program.
    pub fn unpack_for(&self, setup: &NodeSetup) {
        self.unpack_to(&setup.data());
        let shared = self.shared.as_ref().expect("find the settings");
        fs::write(setup.file("sojourn.toml"), &shared.file).expect("write the settings");
    }

    /// Checks the accounts, settings, decisions, keys and scripts of a running node, and changes nothing.
    ///
    /// Its Redis port must be fixed.
    pub async fn check_lasting_content(&self, setup: &NodeSetup) {
        let users = Vec::from_iter(self.users.iter().map(select_lasting_members));
        check_items("users", as_items(&setup.json(&["user", "list"])), &users);
        let shared = self.shared.as_ref().expect("find the settings");
        shared.check_values(&setup.json(&["settings", "show"]));
        let site = self.format_10.as_ref().expect("find the decisions");
        site.decisions.check_at(&setup.data());

        let redis = setup.setting("SOJOURN_REDIS_LISTEN").parse();
        let redis = redis.expect("parse the address");
        for part in &self.parts {
            let mut replies = part.replies.clone();
            replies.retain(|command, _| !command.ends_with(":expiring"));
            check_replies(redis, &part.name, &part.app_password, &replies).await;
        }
    }
}

fn select_lasting_members(user: &Value) -> Value {
    let names = ["id", "email", "username", "groups", "admin", "approved"];
    let mut selected = json!({});
    for name in names {
        selected[name] = user[name].clone();
    }
    selected
}
