//! No change takes a value from an app that it does not name, or opens that app to somebody whom its values refuse.
//!
//! A rule for the app's URL, or for a page below it, names the app.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value as Json, json};
use sojourn_base::config::{AppConfig, Aspect, OwnAccess, Policy, SettingValues, Target, ValueKey};

use super::cluster::{Cluster, intent};
use super::site::{APP_PATHS, GROUPS, HOST, RULE_PATHS, WILDCARD};
use crate::Audience;
use crate::edit::EditKind;
use crate::entries::target_of_url;
use crate::table::rows::{list_covering, policy_for, tighten};

const APPS: &[&str] = &["ci", "git", "wiki"];

/// Some groups and options, for an app or a rule.
fn values() -> impl Strategy<Value = Json> {
    let options = vec![
        ("factor", json!(2)),
        ("max_age", json!("1h")),
        ("networks", json!(["10.0.0.0/8"])),
        ("public_networks", json!(["192.168.0.0/16"])),
        ("keys", json!(true)),
        ("keys", json!(false)),
    ];
    (subsequence(GROUPS, 0..3), subsequence(options, 0..3)).prop_map(|(groups, options)| {
        let groups = (!groups.is_empty()).then(|| ("groups", json!(groups)));
        options.into_iter().chain(groups).collect()
    })
}

fn rule_change() -> impl Strategy<Value = Json> {
    let marks = vec![("inherit", json!(true)), ("exempt", json!(["factor"]))];
    let marked = (values(), select(marks)).prop_map(|(mut rule, (key, value))| {
        rule[key] = value;
        rule
    });
    let rule = prop_oneof![
        values(),
        marked,
        Just(json!({"public": true})),
        Just(Json::Null)
    ];
    let target = (
        select(&["", "", "", "POST "][..]),
        select(&[HOST, HOST, WILDCARD][..]),
        select(RULE_PATHS),
    );
    (target, rule).prop_map(
        |((method, site, path), rule)| json!({format!("access.{method}{site}{path}"): rule}),
    )
}

prop_compose! {
    /// Adds, moves or edits an app.
    fn app_change()(
        name in select(APPS),
        path in select(APP_PATHS),
        mut members in values(),
        has_upstream in any::<bool>(),
        whole_host in prop::option::weighted(0.2, any::<bool>()),
    ) -> Json {
        members["url"] = json!(format!("https://{HOST}{path}"));
        if has_upstream {
            members["upstream"] = json!(format!("http://{name}"));
        }
        if let Some(whole_host) = whole_host {
            members["whole_host"] = json!(whole_host);
        }
        json!({format!("apps.{name}"): members})
    }
}

fn change() -> impl Strategy<Value = (EditKind, Json)> {
    let kind = prop_oneof![3 => Just(EditKind::Command), 1 => Just(EditKind::File)];
    let removal = select(APPS).prop_map(|name| json!({format!("apps.{name}"): null}));
    (
        kind,
        prop_oneof![6 => rule_change(), 4 => app_change(), 1 => removal],
    )
}

fn is_rule_of(url: &Target, rule: &Target) -> bool {
    let is_whole_wildcard = rule.is_whole_scope() && rule.scope != url.scope;
    url.includes(rule) && !is_whole_wildcard
}

fn is_named(app: &AppConfig, url: &Target, entered: &SettingValues) -> bool {
    entered.keys().any(|key| match key {
        ValueKey::Rule(rule) => is_rule_of(url, rule),
        other => other.name() == app.name,
    })
}

/// Whether a row admits somebody whom these values refuse.
fn admits_more(row: &Policy, own: &OwnAccess) -> bool {
    let mut allowed = row.clone();
    if own.people().is_some() || !own.conditions().is_empty() {
        let mut options = row.options();
        options.public_networks = own.apply_to(&Policy::everyone()).options().public_networks;
        allowed = own
            .people()
            .unwrap_or_else(Policy::everyone)
            .with_options(&options);
    }
    let allowed = own
        .restricting()
        .emptied()
        .apply_to(&tighten(&allowed, own));
    Audience::from(row).exceeds(&Audience::from(&allowed))
}

/// A request for an app's URL that its values refuse, and that passes although no rule of the app matches it.
fn find_opening(app: &AppConfig, url: &Target, cluster: &Cluster) -> Option<Target> {
    let pages = ["GET", "POST"].map(|method| Target {
        methods: vec![method.into()],
        ..url.clone()
    });
    pages.into_iter().find(|page| {
        let mut rules = list_covering(page, &cluster.values).into_iter();
        let row = policy_for(page, &cluster.table.rows);
        let mut values = app.access.clone();
        // an app at the host itself inherits these from its wildcard, unless it has groups
        if url.is_whole_scope() && !values.has(Aspect::Groups) {
            let inherited = OwnAccess::of(&row).only(Aspect::PublicNetworks);
            values.merge(inherited.missing_from(&values));
        }
        !rules.any(|rule| is_rule_of(url, rule.target)) && admits_more(&row, &values)
    })
}

proptest! {
    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn unnamed_app_keeps_its_values_and_protection(changes in prop::collection::vec(change(), 1..12)) {
        let mut cluster = Cluster::new();
        let mut history = String::new();
        for (kind, change) in changes {
            let before = cluster.clone();
            let intent = intent(kind, &change);
            if cluster.submit(&intent).is_err() {
                continue;
            }
            history += &format!(" {kind:?} {change}");
            for old in &before.table.apps {
                let url = target_of_url(old).expect("read the URL");
                if is_named(old, &url, &intent.entered) {
                    continue;
                }
                let new = cluster.table.app(&old.name).expect("find the app");
                let lost = old.access.without(&new.access);
                prop_assert!(lost.is_empty(), "{} loses {lost:?}:{history}", old.name);
                // apps with the same URL have the same pages, also after one of them has left
                let mut at_host = cluster.table.apps_at(&url.scope).iter();
                if at_host.any(|other| other.name != new.name && other.url == url) {
                    continue;
                }
                let opening = find_opening(new, &url, &cluster).map(|page| page.to_string());
                prop_assert!(opening.is_none(), "{} is open at {opening:?}:{history}", old.name);
            }
        }
    }
}
