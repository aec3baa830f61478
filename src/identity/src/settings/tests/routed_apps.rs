//! A proxied app at a path keeps its groups, and its pages their conditions, after every change.
//!
//! The oracle reads the written rules, and shares no code with the table.

use std::cmp::Reverse;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;
use serde_json::{Value as Json, json};
use sojourn_access::table::Table;
use sojourn_access::{AccessRules, AccessTarget, AudienceView};
use sojourn_base::config::{Member, Policy, SettingValues, Target};
use sojourn_base::error::Error;

use super::invariants::values;
use super::{found_and_follow, with_cases};
use crate::Identity;
use crate::actor::Actor;
use crate::settings::{ChosenFile, LastStart};

const HOST: &str = "a.t.x.org";
/// A host and its wildcards, in the order in which their rules decide.
const SITES: [&str; 3] = [HOST, "*.t.x.org", "*.x.org"];
const ROUTE: &str = "/api/users";
/// Nested paths: each includes the later ones.
const PATHS: [&str; 5] = ["", "/api", ROUTE, "/api/users/pay", "/api/users/pay/keys"];
const GROUPS: [&str; 4] = ["admins", "users", "site", "others"];

#[derive(Debug, Clone)]
enum Step {
    Set(Json),
    Replace(Vec<Json>),
    Undo,
}

fn rule() -> impl Strategy<Value = Json> {
    let methods = select(vec!["", "", "DELETE ", "POST,PUT "]);
    let policy = select(vec![
        json!({}),
        json!({"public": true}),
        json!({"factor": 2}),
        json!({"max_age": "1h"}),
        json!({"groups": ["site"]}),
        json!({"groups": ["admins", "site"], "networks": ["10.0.0.0/8"]}),
        json!({"public_networks": ["10.0.0.0/8"]}),
        json!({"inherit": true, "factor": 2}),
        json!({"inherit": true, "groups": ["site"]}),
        json!({"inherit": true, "groups": ["admins"]}),
    ]);
    (methods, select(&SITES[..]), select(&PATHS[..]), policy).prop_map(
        |(methods, scope, path, policy)| json!({format!("access.{methods}{scope}{path}"): policy}),
    )
}

fn app(name: &'static str, path: &'static str) -> impl Strategy<Value = Json> {
    subsequence(&GROUPS[..3], 1..=2).prop_map(move |groups| {
        let url = format!("https://{HOST}{path}");
        let app = json!({"url": url, "upstream": "http://127.0.0.1:8080", "groups": groups});
        json!({format!("apps.{name}"): app})
    })
}

fn file() -> impl Strategy<Value = Vec<Json>> {
    let rules = prop::collection::vec(rule(), 0..7);
    let neighbour = prop::option::of(app("api", "/api"));
    (rules, app("users", ROUTE), neighbour).prop_map(|(mut file, app, neighbour)| {
        file.push(app);
        file.extend(neighbour);
        file
    })
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        5 => rule().prop_map(Step::Set),
        1 => app("users", ROUTE).prop_map(Step::Set),
        1 => app("api", "/api").prop_map(Step::Set),
        1 => file().prop_map(Step::Replace),
        2 => Just(Step::Undo),
    ]
}

fn check(written: &SettingValues, rules: &AccessRules) {
    let groups = written.plain(&Member::AppGroups.of("users"));
    let Some(groups) = groups.and_then(Json::as_array).filter(|it| !it.is_empty()) else {
        return;
    };
    for path in &PATHS[2..] {
        for method in ["GET", "DELETE", "POST"] {
            let mut covering: Vec<_> = written.rules().collect();
            covering.retain(|(it, _)| {
                path.starts_with(it.path.as_str())
                    && (it.methods.is_empty() || it.methods.contains(&method.to_owned()))
            });
            covering.sort_by_key(|(it, _)| {
                let scope = it.scope.to_string();
                let rank = SITES.iter().position(|known| *known == scope);
                (rank, Reverse(it.path.len()), it.methods.is_empty())
            });
            let url = format!("https://{HOST}{path}");
            let request = AccessTarget::of_url(&url)
                .and_then(|it| it.with_method(method))
                .expect("parse the URL");
            let admitted = rules.rule_on(&request).audience().to_view();
            let context = format!("{method} {path} admits {admitted}");
            let openings = written.sets(&Member::AppPublicNetworks.of("users"));
            let mut inside = covering.clone();
            inside.retain(|it| it.0.path.starts_with(ROUTE));
            let has_network = inside
                .iter()
                .any(|it| !it.1.options().public_networks.is_empty());
            assert!(
                openings || has_network || admitted.options.public_networks.is_empty(),
                "{context}"
            );
            assert!(
                !admitted.public || inside.iter().any(|it| is_at_host(it.0) && it.1.is_public()),
                "{context}"
            );
            for group in GROUPS {
                let is_named = groups.contains(&json!(group))
                    || inside.iter().any(|it| opens(it.0, it.1, group));
                assert!(
                    is_named || !admitted.admits(&[group.to_owned()]),
                    "{context}"
                );
            }
            if let Some(&(target, rule)) = covering.first().filter(|it| !it.0.is_whole_scope()) {
                assert!(
                    is_kept(target, rule, &admitted),
                    "{context}, despite {target}"
                );
            }
        }
    }
}

fn is_at_host(target: &Target) -> bool {
    target.scope.to_string() == HOST
}

/// Whether a rule at or below the app's path may admit a group.
fn opens(target: &Target, rule: &Policy, group: &str) -> bool {
    let names_everyone = rule.groups().next().is_none()
        && (!rule.inherits || !rule.exempt.is_empty() || rule.is_public());
    rule.groups().any(|it| it == group) || is_at_host(target) && names_everyone
}

/// Whether `admitted` respects a rule's conditions, and also its groups if the rule has a method or a
/// wildcard.
fn is_kept(target: &Target, rule: &Policy, admitted: &AudienceView) -> bool {
    let binds =
        rule.groups().next().is_some() && !(is_at_host(target) && target.methods.is_empty());
    let mut others = GROUPS
        .into_iter()
        .filter(|group| rule.groups().all(|it| it != *group));
    if binds && others.any(|it| admitted.admits(&[it.to_owned()])) {
        return false;
    }
    let wanted = rule.options();
    let found = &admitted.options;
    // a page that inherits `public` has no sign-in to which conditions could apply
    admitted.has_no_people()
        || admitted.public && rule.inherits
        || (found.second_factor || !wanted.demand.second_factor)
            && (found.max_age.is_some() || wanted.demand.max_age_secs.is_none())
            && (!found.networks.is_empty() || wanted.networks.is_empty())
}

async fn play(first: Json, steps: Vec<Step>) {
    let identity = Identity::with_in_memory_log().0;
    found_and_follow(&identity).await;
    let settings = &identity.settings;
    settings
        .change_settings(Actor::Operator, values(&[first]).into())
        .await
        .expect("add the app");
    for step in steps {
        let result = match step {
            Step::Set(change) => {
                settings
                    .change_settings(Actor::Operator, values(&[change]).into())
                    .await
            }
            Step::Replace(file) => {
                let named = values(&file);
                let file = ChosenFile {
                    values: Some(named.select(|key| named.sets(key))),
                    replaces_all: true,
                    ..ChosenFile::default()
                };
                settings
                    .apply_settings_file(&file, &LastStart::default())
                    .await
            }
            Step::Undo => settings.undo_settings(Actor::Operator, None).await,
        };
        assert!(!matches!(result, Err(Error::Internal(_))), "{result:?}");
        let stored = identity.settings_store.stored_settings();
        check(&stored.values, &identity.config.load().access_rules);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(71), ..with_cases(600) })]

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn no_file_opens_a_routed_app(file in file()) {
        let written = values(&file);
        check(&written, &Table::of(&written).rules());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(71), ..with_cases(24) })]

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn no_sequence_opens_a_routed_app(first in app("users", ROUTE), steps in prop::collection::vec(step(), 1..15)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("start a runtime").block_on(play(first, steps));
    }
}
