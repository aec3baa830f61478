//! Conditions, keys, guest passes and machines: who passes, and that comparing audiences misses no gain.

use proptest::sample::subsequence;
use sojourn_base::config::{Demand, Network, RuleOptions, Who};
use sojourn_store::state::{AuthMethods, Authentication};

use super::*;

const NOW: i64 = 10_000_000;
const MACHINES: [&str; 2] = ["billing", "shop"];
const NETWORKS: [&str; 3] = ["10.0.0.0/8", "10.1.0.0/16", "192.0.2.0/24"];

fn options(table: serde_json::Value) -> RuleOptions {
    RuleOptions::read(table.as_object().expect("read the table")).expect("read the options")
}

fn subject<'a>(user: Option<&'a User>, credential: Credential<'a>, from: &str) -> Subject<'a> {
    Subject {
        user,
        credential,
        authentication: None,
        address: from.parse().ok(),
        now: NOW,
    }
}

fn rules_of(policies: &[(&str, Policy)]) -> AccessRules {
    let with_policy = |(path, policy): &(&str, Policy)| AccessRule {
        policy: policy.clone(),
        ..rule("a.example.com", path, &[], &[])
    };
    AccessRules::new(&policies.iter().map(with_policy).collect::<Vec<_>>())
}

fn target(path: &str) -> AccessTarget<'_> {
    AccessTarget::parse("a.example.com", path, Some("GET")).expect("parse the target")
}

#[test]
fn key_or_pass_opens_no_more_than_its_maker() {
    use AccessDecision::{Forbidden, OutsideNetworks, Pass, PassAnonymous, SignInRequired};
    use serde_json::json;
    let key = |has_two_factors| Credential::Key { has_two_factors };
    let pass = |has_two_factors| Credential::GuestPass { has_two_factors };
    let (staff, other) = (user(&["staff"]), user(&[]));
    for (table, maker, credential, expected) in [
        (json!({}), &staff, key(true), Forbidden),
        (json!({"passes": true}), &staff, key(true), Forbidden),
        (json!({"keys": true}), &staff, pass(true), Forbidden),
        (json!({"keys": true}), &staff, key(false), Pass),
        (json!({"keys": true}), &other, key(true), Forbidden),
        (json!({"passes": true}), &staff, pass(false), PassAnonymous),
        (json!({"passes": true}), &other, pass(true), Forbidden),
        (
            json!({"keys": true, "factor": 2}),
            &staff,
            key(false),
            Forbidden,
        ),
        (json!({"keys": true, "factor": 2}), &staff, key(true), Pass),
        (
            json!({"keys": true, "max_age": "1h"}),
            &staff,
            key(true),
            Forbidden,
        ),
        (
            json!({"passes": true, "networks": ["10.0.0.0/8"]}),
            &staff,
            pass(true),
            OutsideNetworks,
        ),
        (
            json!({"factor": 2}),
            &staff,
            Credential::AppSession,
            SignInRequired,
        ),
        (
            json!({"max_age": "1h"}),
            &staff,
            Credential::AppSession,
            SignInRequired,
        ),
    ] {
        let rules = rules_of(&[(
            "/",
            Policy::for_groups(["staff"]).with_options(&options(table.clone())),
        )]);
        let decision =
            rules
                .rule_on(&target("/"))
                .decide(&subject(Some(maker), credential, "192.0.2.1"));
        assert_eq!(decision, expected, "{table} {credential:?}");
    }
    let no_rules = AccessRules::default();
    let decision = no_rules
        .rule_on(&target("/"))
        .decide(&subject(Some(&staff), key(true), ""));
    assert_eq!(decision, Forbidden);
}

#[test]
fn second_factor_must_be_recent_if_another_entry_sets_max_age() {
    use serde_json::json;
    let with = |table| Policy::everyone().with_options(&options(table));
    let (factor, age) = (json!({"factor": 2}), json!({"max_age": "5m"}));
    let older = AuthMethods::PASSKEY.renewed_by(AuthMethods::PASSWORD);
    let ada = user(&[]);
    for [outer, inner] in [[factor.clone(), age.clone()], [age, factor]] {
        let rules = rules_of(&[("/", with(outer)), ("/admin", with(inner))]);
        for (methods, expected) in [
            (AuthMethods::PASSKEY, AccessDecision::Pass),
            (older, AccessDecision::StepUpRequired),
        ] {
            let subject = Subject {
                authentication: Some(Authentication { methods, at: NOW }),
                ..subject(Some(&ada), Credential::Session, "")
            };
            assert_eq!(rules.rule_on(&target("/admin")).decide(&subject), expected);
        }
    }
}

fn policy() -> impl Strategy<Value = Policy> {
    let networks = || {
        let parse = |text: &&str| Network::parse(text).expect("parse the network");
        subsequence(&NETWORKS[..], 0..=2)
            .prop_map(move |texts| texts.iter().map(parse).collect::<Vec<_>>())
    };
    let ages = prop::option::of(prop_oneof![Just(300), Just(900)]);
    let parts = (
        subsequence(vec!["red", "blue"], 0..=2),
        any::<[bool; 5]>(),
        ages,
        networks(),
        networks(),
        subsequence(MACHINES.to_vec(), 0..=2),
        prop::bool::weighted(0.2),
    );
    let closed = parts.prop_map(
        |(
            groups,
            [second_factor, keys, passes, agents, device_tokens],
            max_age_secs,
            networks,
            public_networks,
            clients,
            is_clients_only,
        )| {
            let demand = Demand {
                second_factor,
                max_age_secs,
            };
            let people = if is_clients_only {
                Policy::clients_only()
            } else {
                Policy::for_groups(groups)
            };
            people.with_options(&RuleOptions {
                demand,
                networks,
                public_networks,
                keys,
                passes,
                agents,
                device_tokens,
                clients: clients.into_iter().map(str::to_owned).collect(),
            })
        },
    );
    prop_oneof![1 => Just(Policy::public()), 9 => closed]
}

/// Whether each kind of request passes.
fn list_answers(ruling: &Ruling<'_>) -> Vec<bool> {
    let users = [
        None,
        Some(user(&[])),
        Some(user(&["red"])),
        Some(user(&["blue"])),
    ];
    let mut credentials = vec![(Credential::AccessToken, None)];
    for has_two_factors in [false, true] {
        credentials.push((Credential::Key { has_two_factors }, None));
        credentials.push((Credential::Agent { has_two_factors }, None));
        credentials.push((Credential::Device { has_two_factors }, None));
        credentials.push((Credential::GuestPass { has_two_factors }, None));
    }
    let older = AuthMethods::PASSKEY.renewed_by(AuthMethods::PASSWORD);
    for methods in [AuthMethods::PASSWORD, AuthMethods::PASSKEY, older] {
        let authentications = [0, 600_000, 1_000_000].map(|age| Authentication {
            methods,
            at: NOW - age,
        });
        credentials.extend(
            authentications.map(|authentication| (Credential::Session, Some(authentication))),
        );
    }
    let mut answers = Vec::new();
    for user in &users {
        for &(credential, authentication) in &credentials {
            for from in ["", "10.0.0.1", "10.1.0.1", "192.0.2.1"] {
                let subject = Subject {
                    authentication,
                    ..subject(user.as_ref(), credential, from)
                };
                answers.push(ruling.decide(&subject) <= AccessDecision::PassAnonymous);
            }
        }
    }
    for name in MACHINES {
        for from in ["", "10.0.0.1", "10.1.0.1", "192.0.2.1"] {
            let decision = ruling.decide(&Subject::machine(name, from.parse().ok()));
            answers.push(decision <= AccessDecision::PassAnonymous);
        }
    }
    answers
}

proptest! {
    #[test]
    fn every_gain_exceeds_the_audience(policies in [policy(), policy(), policy(), policy()]) {
        let [root, admin, new_root, new_admin] = policies;
        let before = rules_of(&[("/", root), ("/admin", admin)]);
        let after = rules_of(&[("/", new_root), ("/admin", new_admin)]);
        for path in ["/", "/ADMIN", "/admin.json"] {
            let [before, after] = [&before, &after].map(|rules| rules.rule_on(&target(path)));
            let mut answers = list_answers(&before).into_iter().zip(list_answers(&after));
            let gains = answers.any(|(did_pass, passes)| passes && !did_pass);
            prop_assert!(!gains || after.audience().exceeds(&before.audience()), "{path}");
            prop_assert!(!after.audience().exceeds(&after.audience()));
        }
    }

    #[test]
    fn machine_passes_only_rules_that_name_it(policies in [policy(), policy()], from in prop::sample::select(vec!["", "10.1.0.1"])) {
        let [root, admin] = policies;
        let rules = rules_of(&[("/", root), ("/admin", admin)]);
        let machine = Subject::machine("billing", from.parse().ok());
        for path in ["/", "/admin", "/ADMIN", "/admin.json"] {
            let ruling = rules.rule_on(&target(path));
            let is_named = |rule: &AccessRule| rule.policy.clients().any(|name| name == "billing");
            match ruling.decide(&machine) {
                AccessDecision::Pass => {
                    prop_assert!(ruling.rules().all(is_named), "{path}");
                    prop_assert!(rules.admits_machine_at("billing", "a.example.com"));
                }
                AccessDecision::PassAnonymous => {
                    let is_open = |rule: &AccessRule| is_named(rule) || rule.policy.admits(&Who::Anyone);
                    prop_assert!(ruling.rules().all(is_open), "{path}");
                }
                _ => {}
            }
        }
        let elsewhere = AccessTarget::parse("b.example.com", "/", Some("GET")).expect("parse the request");
        prop_assert_eq!(rules.rule_on(&elsewhere).decide(&machine), AccessDecision::Forbidden);
    }

    #[test]
    fn options_survive_json_and_storage(policy in policy(), signs: bool) {
        let policy = Policy { signs, ..policy };
        prop_assert_eq!(options(policy.to_json()), policy.options());
        let stored = sojourn_store::state::codec::encode(&stored_rule::StoredRule::from(policy.clone()));
        let read: stored_rule::StoredRule = sojourn_store::state::codec::decode(&stored).expect("decode the rule");
        prop_assert_eq!(Policy::from(read), policy);
    }
}
