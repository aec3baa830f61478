//! One example for each pass of `complete`: the settings before, the change, and the settings after.

use serde_json::{Value as Json, json};
use sojourn_base::config::Policy;

use super::*;

const WIKI: &str = "https://wiki.example.com";

struct Example {
    before: Json,
    kind: EditKind,
    /// The settings that the command sets, or the whole configuration file. `null` removes a setting.
    change: Json,
    after: Json,
}

impl Example {
    #[track_caller]
    fn check(self) {
        let before = settings(&self.before);
        let mut intent = Intent {
            kind: self.kind,
            entered: settings(&self.change),
            ..Intent::default()
        };
        if !intent.is_command() {
            intent.file = intent.entered.clone();
        }
        let mut values = if self.kind == EditKind::Replace {
            SettingValues::default()
        } else {
            before.clone()
        };
        values.apply(&intent.entered);

        complete(&before, &Table::of(&before), &mut values, &intent).expect("complete the change");

        assert_eq!(lines(&values), lines(&settings(&self.after)));
    }
}

fn settings(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        if matches!(key, ValueKey::RemovedApp(_)) {
            values.insert(key, value.clone());
        } else {
            values.enter(key, value.clone()).expect("enter the value");
        }
    }
    values
}

fn lines(values: &SettingValues) -> Vec<String> {
    values
        .iter()
        .map(|(key, value)| format!("{key} = {}", value.to_json()))
        .collect()
}

/// Without `edit_rows`, the wiki would stay open to `staff`, because an app's groups override the rule for its host.
#[test]
fn edit_rows_writes_the_row_of_a_host_into_its_app() {
    Example {
        before: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"]}}),
        kind: EditKind::Command,
        change: json!({"access.wiki.example.com": {"groups": ["ops"]}}),
        after: json!({"apps.wiki": {"url": WIKI, "groups": ["ops"]}}),
    }
    .check();
}

/// Without `release_hosts`, the pages outside `/wiki` would stay open to `staff`, although the host's rule says `ops`.
#[test]
fn release_hosts_leaves_an_app_only_its_path() {
    let url = "https://example.com/wiki";
    Example {
        before: json!({"apps.wiki": {"url": url, "groups": ["staff"], "whole_host": true}}),
        kind: EditKind::Command,
        change: json!({"access.example.com": {"groups": ["ops"]}}),
        after: json!({
            "apps.wiki": {"url": url, "groups": ["staff"]},
            "access.example.com": {"groups": ["ops"], "inherit": true},
        }),
    }
    .check();
}

/// Without `keep_sign_ins`, making the host public would let every approved user sign in to the chat, an OIDC client.
#[test]
fn keep_sign_ins_outlasts_a_public_host() {
    let callback = "https://wiki.example.com/chat/callback";
    Example {
        before: json!({
            "access.wiki.example.com": {"groups": ["staff"]},
            "apps.wiki": {"url": WIKI},
            "apps.chat": {"callbacks": [callback]},
        }),
        kind: EditKind::Command,
        change: json!({"access.wiki.example.com": {"public": true}}),
        after: json!({
            "access.wiki.example.com": {"public": true},
            "apps.wiki": {"url": WIKI},
            "apps.chat": {"callbacks": [callback], "groups": ["staff"], "whole_host": false},
        }),
    }
    .check();
}

/// Without `follow_moves`, the wiki's old host would open to every approved user, although it may still run there.
#[test]
fn follow_moves_keeps_the_old_host_protected() {
    Example {
        before: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"], "max_age": "60m"}}),
        kind: EditKind::Command,
        change: json!({"apps.wiki.url": "https://docs.example.com"}),
        after: json!({
            "apps.wiki": {"url": "https://docs.example.com", "groups": ["staff"], "max_age": "60m"},
            "remnants.\"wiki@wiki.example.com\"": {
                "access": {"groups": ["staff"], "max_age": "1h"},
                "whole_host": true, "is_client": false, "has_ceded": false,
            },
        }),
    }
    .check();
}

/// Without `keep_foreign_hosts`, a new callback would open all of `vault.example.com` to `staff`.
#[test]
fn keep_foreign_hosts_keeps_a_client_from_taking_the_host_of_a_callback() {
    let chat = "https://chat.example.com/callback";
    let vault = "https://vault.example.com/callback";
    Example {
        before: json!({
            "access.*.example.com": {"groups": ["ops"]},
            "apps.chat": {"callbacks": [chat], "groups": ["staff"]},
        }),
        kind: EditKind::Command,
        change: json!({"apps.chat.callbacks": [chat, vault]}),
        after: json!({
            "access.*.example.com": {"groups": ["ops"]},
            "apps.chat": {"callbacks": [chat, vault], "groups": ["staff"]},
            "remnants.\"chat@vault.example.com\"": {
                "access": {}, "whole_host": null, "is_client": true, "has_ceded": false,
            },
        }),
    }
    .check();
}

/// Without `set_apps`, the exempt page `/api` would stay open without MFA after the wiki gets `factor = 2`.
#[test]
fn set_apps_applies_a_new_condition_to_exempt_pages() {
    Example {
        before: json!({
            "apps.wiki": {"url": WIKI},
            "access.wiki.example.com/api": {"groups": ["ops"], "exempt": ["factor"]},
        }),
        kind: EditKind::Command,
        change: json!({"apps.wiki.factor": 2}),
        after: json!({
            "apps.wiki": {"url": WIKI, "factor": 2},
            "access.wiki.example.com/api": {"groups": ["ops"]},
        }),
    }
    .check();
}

/// Without `keep_neighbours`, opening the wiki to `guests` would also open the chat, whose callback is on that host.
#[test]
fn keep_neighbours_gives_a_client_the_groups_that_it_inherited() {
    let callback = "https://wiki.example.com/chat/callback";
    Example {
        before: json!({
            "apps.wiki": {"url": WIKI, "groups": ["staff"]},
            "apps.chat": {"callbacks": [callback]},
        }),
        kind: EditKind::Command,
        change: json!({"apps.wiki.groups": ["guests", "staff"]}),
        after: json!({
            "apps.wiki": {"url": WIKI, "groups": ["guests", "staff"]},
            "apps.chat": {"callbacks": [callback], "groups": ["staff"], "whole_host": false},
        }),
    }
    .check();
}

/// Without `exempt_pages`, `/api` would inherit the wiki's MFA, and refuse the scripts that its new rule is for.
#[test]
fn exempt_pages_gives_a_new_rule_only_its_own_conditions() {
    Example {
        before: json!({"apps.wiki": {"url": WIKI, "factor": 2}}),
        kind: EditKind::Command,
        change: json!({"access.wiki.example.com/api": {"groups": ["ops"]}}),
        after: json!({
            "apps.wiki": {"url": WIKI, "factor": 2},
            "access.wiki.example.com/api": {"groups": ["ops"], "exempt": ["factor"]},
        }),
    }
    .check();
}

/// Without `yield_to_rules`, the wiki would stay open to `staff`, although the file admits only `ops`.
#[test]
fn yield_to_rules_lets_a_file_replace_groups_but_not_mfa() {
    Example {
        before: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"], "factor": 2}}),
        kind: EditKind::File,
        change: json!({"access.wiki.example.com": {"groups": ["ops"]}}),
        after: json!({
            "apps.wiki": {"url": WIKI, "factor": 2},
            "access.wiki.example.com": {"groups": ["ops"]},
        }),
    }
    .check();
}

/// Without `revoke_at_paths`, the rule for `/wiki` would still admit `guests`, whom the file takes from the wiki.
#[test]
fn revoke_at_paths_takes_a_group_out_of_the_rule_for_the_app() {
    let url = "https://example.com/wiki";
    Example {
        before: json!({
            "apps.wiki": {"url": url, "groups": ["guests", "staff"]},
            "access.example.com/wiki": {"groups": ["guests", "ops", "staff"]},
        }),
        kind: EditKind::File,
        change: json!({"apps.wiki": {"url": url, "groups": ["staff"]}}),
        after: json!({
            "apps.wiki": {"url": url, "groups": ["staff"]},
            "access.example.com/wiki": {"groups": ["ops", "staff"]},
        }),
    }
    .check();
}

/// Without `keep_conditions`, a file that has never named `factor` would open the wiki without MFA.
#[test]
fn keep_conditions_keeps_mfa_but_no_opening_when_a_file_replaces_all() {
    Example {
        before: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"], "factor": 2, "keys": true}}),
        kind: EditKind::Replace,
        change: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"]}}),
        after: json!({"apps.wiki": {"url": WIKI, "groups": ["staff"], "factor": 2}}),
    }
    .check();
}

#[test]
fn invalid_stored_value_closes_the_app_and_is_stored_unchanged() {
    for stored in [
        json!({"factor": 3}),
        json!({"groups": "staff"}),
        json!({"sign": "yes"}),
    ] {
        let own: OwnAccess = serde_json::from_value(stored.clone()).expect("read the values");
        assert_eq!(own.apply_to(&Policy::everyone()), Policy::clients_only());
        assert_eq!(json!(own), stored);
    }
}
