//! Changes that must be refused, completed or reported. `settings::tests` has the property of all changes.

use serde_json::{Value as Json, json};

use super::*;
use crate::entries::find_groups;

fn values(of: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in of.as_object().into_iter().flatten() {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    values
}

#[derive(Clone)]
struct World {
    values: SettingValues,
    rows: SettingValues,
}

impl World {
    fn with(first: Json) -> Self {
        let mut world = Self {
            values: SettingValues::default(),
            rows: SettingValues::default(),
        };
        world.change(first);
        world
    }

    fn try_change(&mut self, change: Json) -> Result<AccessReport> {
        let mut after = self.values.clone();
        after.apply(&values(&change));
        let kind = if self.values.is_empty() {
            EditKind::Replace
        } else {
            EditKind::Command
        };
        let intent = Intent {
            kind,
            entered: values(&change),
            is_first: self.values.is_empty(),
            ..Intent::default()
        };
        let report = assess(&self.values, &Table::of(&self.values), &mut after, &intent)?;
        self.rows.clone_from(&report.rows);
        self.values = after;
        Ok(report)
    }

    /// The lines of the report.
    fn change(&mut self, change: Json) -> Vec<String> {
        let report = self.try_change(change).expect("make the change");
        let lines = report.changes.iter().map(ToString::to_string);
        lines.chain(report.warnings).collect()
    }

    fn refusal(&mut self, change: Json) -> &'static str {
        match self.try_change(change) {
            Err(Error::Invalid { message, .. }) => message.id().unwrap_or_default(),
            other => panic!("expected a refusal: {other:?}"),
        }
    }

    #[track_caller]
    fn expect_refusal(&mut self, change: Json, part: &str) {
        let refusal = self.try_change(change).expect_err("refuse the change");
        assert!(refusal.to_string().contains(part), "{refusal}");
    }

    fn rules(&self) -> Vec<String> {
        let describe = |(target, policy): (&Target, &Policy)| {
            format!(
                "{target}: {}",
                policy.groups().collect::<Vec<_>>().join(",")
            )
        };
        self.rows.rules().map(describe).collect()
    }

    fn groups_of(&self, name: &str) -> Option<Vec<String>> {
        let app = self.values.read_app(name).ok()??;
        find_groups(&AccessRules::new(&self.rows.to_rules()), &app)
    }
}

#[test]
fn first_and_last_rule_of_a_host_are_reported() {
    let mut world = World::with(json!({}));
    assert_eq!(
        world.change(json!({"access.POST a.org/admin": {"groups": ["ops"]}})),
        [
            "a.org is now closed to everyone (before: every approved user)",
            "a.org/admin is now closed to everyone (before: every approved user)",
            "POST a.org/admin is now limited to members of ops (before: every approved user)",
        ]
    );
    let lines = world.change(json!({"access.POST a.org/admin": null}));
    assert_eq!(
        lines[0],
        "a.org is now open to every approved user (before: nobody)"
    );
}

#[test]
fn wildcard_reports_the_hosts_that_it_reaches_or_misses() {
    let mut world = World::with(json!({
        "access.*.x.org": {}, "access.a.x.org/docs": {}, "access.b.x.org": {}, "access.c.y.org/docs": {},
    }));
    let lines = world.change(json!({"access.*.x.org/admin": {"groups": ["ops"]}}));
    assert!(
        lines[0].starts_with("a.x.org/admin is now limited"),
        "{lines:?}"
    );
    assert!(
        lines[1].starts_with("*.x.org/admin is now limited"),
        "{lines:?}"
    );
    assert!(
        lines[2].contains("does not restrict b.x.org, because"),
        "{lines:?}"
    );
    assert_eq!(lines.len(), 3);
}

#[test]
fn new_condition_names_only_the_apps_that_it_misses() {
    let mut world = World::with(json!({
        "access.*.x.org": {"groups": ["staff"]},
        "apps.wiki": {"url": "https://wiki.x.org", "groups": ["ops"]},
        "apps.home": {"url": "https://t.x.org"},
        "apps.files": {"url": "https://t.x.org/files", "groups": ["ops"], "whole_host": false},
        "apps.lab": {"url": "https://lab.x.org", "networks": ["192.168.0.0/16"]},
    }));
    let mut lines =
        world.change(json!({"access.*.x.org": {"groups": ["staff"], "networks": ["10.0.0.0/8"]}}));
    lines.retain(|line| line.contains("does not restrict"));
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert!(
        lines[0].contains("restrict lab.x.org, because"),
        "{lines:?}"
    );
}

#[test]
fn clients_on_a_device_get_rules_of_their_own() {
    let mut world = World::with(json!({
        "apps.kubectl": {"callbacks": ["http://localhost:8000"], "groups": ["ops"]},
        "apps.notes": {"callbacks": ["http://localhost:7000/cb"]},
        "apps.vault": {"callbacks": ["https://vault.org/cb", "http://localhost:8250/cb"], "groups": ["dev"]},
    }));
    let lines = world.change(json!({"apps.notes.groups": ["dev"]}));
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert_eq!(
        world.rules(),
        [
            "vault.org: dev",
            "app:kubectl: ops",
            "app:notes: dev",
            "app:vault: dev"
        ]
    );
    let lines = world.change(json!({"access.vault.org": {}}));
    assert!(
        lines[1].contains("does not change who may sign in to vault"),
        "{lines:?}"
    );
    world.change(json!({"apps.notes": null}));
    assert!(!world.rules().contains(&"app:notes: dev".to_owned()));
    assert_eq!(
        world.refusal(json!({"access.app:notes": {}})),
        "refusal-rule-no-client"
    );
}

#[test]
fn newcomer_leaves_its_neighbour_alone() {
    let mut world = World::with(json!({
        "access.*.x.org": {"groups": ["staff"]},
        "apps.payroll": {"url": "https://tools.x.org/payroll"},
        "apps.map": {"url": "https://map.y.org", "groups": ["guests"]},
    }));
    let menu = json!({"apps.menu": {"url": "https://tools.x.org/menu", "groups": ["guests"]}});
    world.change(menu);
    world.change(json!({"apps.map.url": "https://tools.x.org/map"}));
    for name in ["menu", "map"] {
        assert_eq!(world.groups_of(name), Some(vec!["guests".into()]));
    }
    world.change(
        json!({"apps.chat": {"callbacks": ["https://tools.x.org/chat"], "groups": ["guests"]}}),
    );
    assert_eq!(world.groups_of("chat"), Some(vec!["guests".into()]));
    assert_eq!(world.groups_of("payroll"), Some(vec!["staff".into()]));
}

#[test]
fn client_keeps_its_groups_wherever_it_moves() {
    let world = World::with(json!({
        "access.tools.org/grafana": {"groups": ["admins"]},
        "access.open.org": {},
        "access.other.org": {"groups": ["guests"]},
        "apps.grafana": {"callbacks": ["https://tools.org/grafana/login"]},
    }));
    for callback in [
        "https://new.org/grafana/login",
        "https://new.org/login",
        "https://open.org/login",
        "https://other.org/login",
        "http://localhost/login",
        "org.grafana:/login",
    ] {
        let mut world = world.clone();
        world.change(json!({"apps.grafana.callbacks": [callback]}));
        assert_eq!(
            world.groups_of("grafana"),
            Some(vec!["admins".into()]),
            "{callback}"
        );
    }
}

#[test]
fn pages_of_a_moved_app_stay_restricted() {
    let mut world = World::with(json!({
        "apps.wiki": {"url": "https://a.org/wiki", "groups": ["staff"]},
        "access.a.org/wiki/admin": {"groups": ["admins"]},
    }));
    world.expect_refusal(
        json!({"apps.wiki.url": "https://a.org/notes"}),
        "settings allow 'a.org/notes/admin' --groups admins",
    );
    let mut named = world.clone();
    named.change(json!({"access.d.org": {"groups": ["staff"]}}));
    let moved = json!({"apps.wiki": {"url": "https://d.org/wiki", "groups": ["staff"]}});
    named.expect_refusal(moved, "open to more people than before");
    // the old rules go in the same change, as by an undo
    world.change(json!({
        "apps.wiki": {"url": "https://b.org/wiki", "groups": ["guests"]},
        "access.a.org": null, "access.a.org/wiki/admin": null,
    }));
    assert_eq!(world.rules(), ["b.org: guests", "b.org/wiki/admin: admins"]);
    // a rule that the change writes is what its author wants
    world.change(
        json!({"apps.wiki.url": "https://c.org", "apps.wiki.groups": null, "access.c.org": {}}),
    );
    assert_eq!(world.groups_of("wiki"), Some(Vec::new()));
}

#[test]
fn open_test_site_does_not_stand_for_the_real_one() {
    let mut world = World::with(json!({
        "access.wiki.org": {"groups": ["staff"]}, "access.open.org": {},
        "apps.wiki": {"callbacks": ["https://wiki.org/cb", "https://test.org/cb"]},
    }));
    world.change(json!({"apps.wiki.callbacks": ["https://open.org/cb", "https://test.org/cb"]}));
    assert_eq!(world.groups_of("wiki"), Some(vec!["staff".into()]));
}

#[test]
fn public_rule_never_widens_a_client() {
    let mut world = World::with(
        json!({"apps.git": {"callbacks": ["https://git.org/oauth2/cb"], "groups": ["admins"]}}),
    );
    let lines = world.change(json!({"access.git.org/oauth2": {"public": true}}));
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert_eq!(world.groups_of("git"), Some(vec!["admins".into()]));
    // nor does a rule that outranks the one for its host
    world.change(json!({"access.GET git.org": {}}));
    world.change(json!({"apps.git.groups": ["admins"]}));
    assert_eq!(world.groups_of("git"), Some(vec!["admins".into()]));
}

#[test]
fn shorthand_keeps_restrictions_of_wildcards() {
    let mut world = World::with(json!({
        "access.*.x.org/admin": {"groups": ["admins"]},
        "apps.wiki": {"url": "https://wiki.x.org", "groups": ["staff"]},
    }));
    for target in ["GET news.x.org", "*.dev.x.org"] {
        let key = format!("access.{target}");
        world.change(json!({key: {"groups": ["staff"], "inherit": true}}));
    }
    let rules = world.rules();
    for copy in [
        "wiki.x.org/admin",
        "GET news.x.org/admin",
        "*.dev.x.org/admin",
    ] {
        assert!(
            rules.contains(&format!("{copy}: admins")),
            "{copy}: {rules:?}"
        );
    }
}

#[test]
fn invalid_groups_do_not_mean_everybody() {
    let mut world =
        World::with(json!({"apps.wiki": {"url": "https://a.org", "groups": ["staff"]}}));
    for groups in [json!("staff"), json!([1]), json!([""]), json!({})] {
        assert!(
            world
                .try_change(json!({"apps.wiki.groups": groups}))
                .is_err(),
            "{groups}"
        );
    }
}

#[test]
fn narrower_groups_open_no_path() {
    let mut world = World::with(json!({
        "access.*.x.org/reports": {"groups": ["guests"]},
        "access.wiki.x.org": {"groups": ["dev", "staff"]},
        "apps.wiki": {"url": "https://wiki.x.org"},
    }));
    world.change(json!({"apps.wiki.groups": ["staff"]}));
    assert_eq!(
        world.rules(),
        ["wiki.x.org: staff", "*.x.org/reports: guests"]
    );
}

#[test]
fn client_behind_a_proxy_keeps_its_hosts_closed() {
    let mut world = World::with(json!({
        "access.*.x.org": {"groups": ["staff"]}, "access.open.org": {},
        "apps.chat": {"callbacks": ["http://localhost/cb"], "groups": ["guests"]},
    }));
    world.change(json!({"apps.chat.callbacks": ["https://chat.org/cb", "https://hr.x.org/cb"]}));
    assert_eq!(
        world.rules(),
        [
            "chat.org: guests",
            "open.org: ",
            "*.x.org: staff",
            "app:chat: guests"
        ]
    );
    world.change(json!({"access.chat.org/admin": {"groups": ["admins"]}}));
    let moved = json!({"apps.chat.callbacks": ["https://open.org/cb"]});
    world.expect_refusal(moved, "open to more people than before");
}

#[test]
fn move_in_two_steps_is_reported() {
    let mut world =
        World::with(json!({"apps.wiki": {"url": "https://a.org", "groups": ["staff"]}}));
    world.change(json!({"apps.wiki.url": null}));
    let lines = world.change(json!({"apps.wiki.url": "https://b.org"}));
    assert_eq!(
        lines,
        ["the app wiki is now open to every approved user (before: nobody)"]
    );
}

impl World {
    fn rule(&self, target: &str) -> Json {
        let target = Target::parse(target).expect("parse the target");
        self.rows
            .policy_at(&target)
            .map_or(Json::Null, |policy| policy.to_json())
    }
}

#[test]
fn weaker_options_are_gains() {
    let strict = json!({"factor": 2, "max_age": "15m", "networks": ["10.1.0.0/16"]});
    for (member, value, opens) in [
        ("factor", json!(1), true),
        ("max_age", json!("16m"), true),
        ("max_age", json!("14m"), false),
        ("networks", json!(["10.0.0.0/8"]), true),
        ("networks", json!(["10.1.2.0/24"]), false),
        ("public_networks", json!(["10.1.2.0/24"]), true),
        ("keys", json!(true), true),
        ("passes", json!(true), true),
        ("agents", json!(true), true),
        ("device_tokens", json!(true), true),
        ("sign", json!(true), false),
    ] {
        let mut world = World::with(json!({"access.a.org": strict}));
        let mut changed = strict.clone();
        changed[member] = value;
        let report = world.try_change(json!({"access.a.org": changed}));
        let changes = report.expect("make the change").changes;
        assert_eq!(
            changes.iter().any(|change| change.opens),
            opens,
            "{changed}"
        );
    }
}

#[test]
fn new_rules_take_over_the_conditions_of_wildcards() {
    let mut world = World::with(json!({
        "access.*.x.org": {"factor": 2, "public_networks": ["10.0.0.0/8"]},
        "access.*.x.org/admin": {"factor": 2, "max_age": "5m"},
        "access.POST *.x.org": {"networks": ["10.0.0.0/8"]},
    }));
    world.change(json!({"apps.wiki": {"url": "https://wiki.x.org", "groups": ["staff"]}}));
    assert_eq!(
        world.rule("wiki.x.org"),
        json!({"groups": ["staff"], "factor": 2})
    );
    assert_eq!(
        world.rule("wiki.x.org/admin"),
        json!({"groups": ["staff"], "factor": 2, "max_age": "5m"})
    );
    assert_eq!(
        world.rule("POST wiki.x.org"),
        json!({"groups": ["staff"], "networks": ["10.0.0.0/8"]})
    );
    assert_eq!(world.groups_of("wiki"), Some(vec!["staff".to_owned()]));
}

#[test]
fn own_rule_of_a_client_takes_over_conditions() {
    let mut world = World::with(json!({
        "access.a.org": {"factor": 2, "keys": true},
        "access.b.org": {},
        "apps.one": {"callbacks": ["https://a.org/one"]},
        "apps.two": {"callbacks": ["https://a.org/two"]},
        "apps.three": {"callbacks": ["https://a.org/three"]},
    }));
    world.change(json!({"apps.one.groups": ["ops"]}));
    assert_eq!(
        world.rule("app:one"),
        json!({"groups": ["ops"], "factor": 2})
    );
    world.change(json!({"apps.two.callbacks": ["https://b.org/two"]}));
    world.change(json!({"apps.three": {"callbacks": ["https://b.org/three"], "groups": []}}));
    for client in ["app:two", "app:three"] {
        assert_eq!(world.rule(client), json!({"factor": 2}), "{client}");
    }
}

#[test]
fn only_first_upstream_reports_who_can_reach_it() {
    let mut world = World::with(json!({
        "apps.wiki": {"url": "https://a.org", "groups": ["staff"]},
        "access.POST a.org/hook": {"public": true},
        "access.a.org/team": {"groups": ["staff"]},
    }));
    let upstream = "http://10.0.0.5";
    let lines = world.change(json!({"apps.wiki.upstream": upstream}));
    let open = format!("the upstream {upstream} is now open to members of staff (before: nobody)");
    assert_eq!(lines[0], open);
    let hook = format!("the upstream POST {upstream}/hook is now open to everyone");
    assert!(lines[1].starts_with(&hook), "{lines:?}");
    assert_eq!(lines.len(), 2, "{lines:?}");
    let deployed = world.change(json!({"apps.wiki.upstream": "http://10.0.0.5:81"}));
    assert!(deployed.is_empty(), "{deployed:?}");
    assert!(world.change(json!({"apps.wiki.upstream": null})).is_empty());
}

#[test]
fn proxied_client_never_relies_on_its_own_rule() {
    let wiki = json!({
        "url": "https://a.org",
        "upstream": "http://10.0.0.5",
        "callbacks": ["https://a.org/back"],
        "groups": ["staff"],
    });
    let mut world = World::with(json!({"apps.wiki": wiki, "access.b.org": {"groups": ["all"]}}));
    let moved = json!({"apps.wiki.url": "https://b.org"});
    let with_groups = json!({"apps.wiki.url": "https://b.org", "apps.wiki.groups": ["staff"]});
    for change in [moved, with_groups] {
        let mut world = world.clone();
        world.change(change);
        assert_eq!(world.rule("b.org"), json!({"groups": ["staff"]}));
    }
    world.change(json!({"apps.wiki.url": "https://c.org"}));
    assert_eq!(world.rule("c.org"), json!({"groups": ["staff"]}));
}

#[test]
fn host_of_a_proxied_client_is_as_strict_as_its_own_rule() {
    let mut world = World::with(json!({
        "apps.wiki": {"url": "https://a.org", "callbacks": ["https://a.org/back"]},
        "access.app:wiki": {"groups": ["staff"], "factor": 2},
    }));
    let with_upstream =
        |rule: Json| json!({"apps.wiki.upstream": "http://10.0.0.5", "access.a.org": rule});
    for rule in [
        Json::Null,
        json!({"groups": ["staff"]}),
        json!({"factor": 2}),
    ] {
        let refused = world.try_change(with_upstream(rule.clone()));
        assert!(refused.is_err(), "{rule}");
    }
    world.clone().change(with_upstream(json!({"public": true})));
    world.change(with_upstream(
        json!({"groups": ["staff"], "factor": 2, "keys": true}),
    ));
    for change in [
        json!({"access.a.org": null}),
        json!({"access.app:wiki": {"groups": ["ops"], "factor": 2}}),
    ] {
        assert!(world.try_change(change.clone()).is_err(), "{change}");
    }
    world.change(json!({"apps.wiki.groups": ["ops"]}));
}

#[test]
fn upstreams_are_compared_within_their_paths() {
    let site = json!({"url": "https://a.org", "upstream": "http://site", "groups": ["staff"]});
    let mut world = World::with(json!({"apps.site": site, "access.a.org/open": {"public": true}}));
    let users = json!({"url": "https://a.org/users", "upstream": "http://one", "groups": ["ops"]});
    let lines = world.change(json!({"apps.users": users}));
    assert!(
        lines
            .iter()
            .any(|line| line.contains("share the origin of a.org")),
        "{lines:?}"
    );
    assert_eq!(
        world.change(json!({"apps.users.upstream": ["http://one", "http://site"]})),
        ["the upstream http://site/users is now open to members of ops (before: nobody)"]
    );
    assert!(
        world
            .change(json!({"apps.users.upstream": "http://one"}))
            .is_empty()
    );
    assert_eq!(
        world.change(json!({"apps.users.upstream": null})),
        ["the upstream http://site/users is now open to members of ops (before: nobody)"]
    );
}

#[test]
fn released_path_is_a_gain_without_any_rule() {
    let mut world = World::with(json!({
        "apps.site": {"url": "https://a.org", "upstream": "http://site"},
        "apps.users": {"url": "https://a.org/users", "upstream": "http://users"},
    }));
    let said = world.change(json!({"apps.users": null})).concat();
    assert!(
        said.contains("a.org/users now reaches no upstream") && !said.contains("open to"),
        "{said}"
    );
    assert_eq!(
        world.change(json!({"access.a.org/users": null})),
        ["the upstream http://site/users is now open to every approved user (before: nobody)"]
    );
}

#[test]
fn shared_upstream_reports_gains_at_other_app() {
    let mut world = World::with(json!({
        "apps.wiki": {"url": "https://a.org", "upstream": "http://127.0.0.1:81", "groups": ["staff"]},
        "access.a.org/admin": {"groups": ["ops"]},
        "apps.copy": {"url": "https://b.org", "groups": ["staff"]},
    }));
    assert_eq!(
        world.change(json!({"apps.copy.upstream": "http://localhost:81"})),
        [
            "the upstream http://localhost:81 is now open to members of staff (before: nobody)",
            "a.org/admin is now open to members of staff (before: members of ops)",
        ]
    );
    // also when only a rule changes later
    let lines = world.change(json!({"apps.copy.groups": []}));
    let opened = "the app wiki is now open to every approved user (before: members of staff)";
    assert!(lines.iter().any(|line| line == opened), "{lines:?}");
    let next = "http://localhost:83";
    let lines = world.change(json!({"apps.wiki.upstream": next, "apps.copy.upstream": next}));
    assert!(lines.is_empty(), "both are deployed together: {lines:?}");
    let lines = world.change(json!({"apps.copy.upstream": "http://localhost:82"}));
    assert!(
        lines.is_empty(),
        "another port is another server: {lines:?}"
    );
}

#[test]
fn app_with_its_own_rule_keeps_a_way_to_sign_in() {
    let mut world = World::with(json!({"apps.tv": {"groups": ["staff"], "device": true}}));
    let refusal = world.try_change(json!({"apps.tv.device": null}));
    let message = refusal.expect_err("refuse the change").to_string();
    assert!(message.contains("unset access.app:tv"), "{message}");
    assert_eq!(world.rules(), ["app:tv: staff"]);
    world.change(json!({"apps.tv.device": null, "access.app:tv": null}));
    assert!(world.rules().is_empty());
}

#[test]
fn device_app_stays_closed_when_its_host_opens() {
    let mut world = World::with(json!({
        "apps.deploy": {"device": true, "url": "https://a.org", "groups": ["staff"]},
    }));
    assert_eq!(world.rules(), ["a.org: staff", "app:deploy: staff"]);
    world.change(json!({"access.a.org": {"public": true}}));
    assert_eq!(world.groups_of("deploy"), Some(vec!["staff".to_owned()]));
}

#[test]
fn app_gets_no_own_rule_that_is_for_machines_only() {
    let mut world = World::with(json!({
        "apps.billing": {"machine": true},
        "apps.api": {"url": "https://a.org"},
        "access.a.org": {"clients_only": true, "clients": ["billing"]},
    }));
    world.change(json!({"apps.api.device": true}));
    assert_eq!(world.rules(), ["a.org: "]);
}

#[test]
fn device_flow_guards_no_pages_of_a_moving_app() {
    let mut world = World::with(json!({
        "apps.tools": {"device": true, "url": "https://a.org", "groups": ["staff"]},
        "access.b.org": {"groups": ["all"]},
    }));
    world.change(json!({"apps.tools.url": "https://b.org/tools"}));
    assert_eq!(world.rule("b.org/tools"), json!({"groups": ["staff"]}));
    assert_eq!(world.rule("b.org"), json!({"groups": ["all"]}));
}

#[test]
fn machine_with_its_own_rule_keeps_a_callback() {
    let wiki =
        json!({"machine": true, "callbacks": ["http://localhost:8000"], "groups": ["staff"]});
    let mut world = World::with(json!({"apps.wiki": wiki}));
    let removed = world.try_change(json!({"apps.wiki.callbacks": null}));
    assert!(removed.is_err(), "{removed:?}");
}

#[test]
fn neighbour_gives_a_client_no_other_host() {
    let mut world = World::with(json!({
        "access.b.org": {"groups": ["admins"]},
        "apps.chat": {"callbacks": ["https://a.org/cb", "https://b.org/cb"], "groups": ["guests"]},
    }));
    world.change(json!({"apps.git": {"callbacks": ["https://a.org/git"]}}));
    assert_eq!(world.rule("a.org"), json!({"groups": ["guests"]}));
    assert_eq!(world.rule("b.org"), json!({"groups": ["admins"]}));
}

#[test]
fn removed_client_leaves_its_former_pages_closed() {
    let mut world = World::with(json!({"apps.home": {"url": "https://a.org"}}));
    world.change(json!({"apps.wiki": {"url": "https://a.org/wiki", "groups": ["staff"]}}));
    world.change(json!({"apps.wiki.callbacks": ["https://a.org/wiki/cb"]}));
    world.change(json!({"apps.wiki": null}));
    assert_eq!(world.rule("a.org/wiki"), json!({"groups": ["staff"]}));
}

#[test]
fn former_name_of_an_app_keeps_no_opening() {
    let app = json!({"url": "https://a.org", "groups": ["staff"], "keys": true});
    let mut world = World::with(json!({"apps.wiki": app, "apps.docs": app}));
    world.change(json!({"apps.wiki": null}));
    world.change(json!({"apps.docs.keys": null, "apps.docs.groups": ["ops"]}));
    assert_eq!(world.rule("a.org"), json!({"groups": ["ops"]}));
}

#[test]
fn public_app_keeps_mfa_on_its_other_pages() {
    let mut world = World::with(json!({
        "apps.wiki": {"url": "https://a.org", "groups": ["staff"], "factor": 2},
        "access.a.org/admin": {"groups": ["ops"]},
    }));
    world.change(json!({"access.a.org": {"public": true}}));
    assert_eq!(world.rule("a.org"), json!({"public": true}));
    assert_eq!(world.rule("a.org/admin")["factor"], 2);
}

/// Changes the groups of the wiki, whose `rules` were all stored before apps had groups.
fn narrow_old_app(url: &str, rules: &Json, kind: EditKind) -> Result<SettingValues> {
    let mut before = values(rules);
    before.apply(&values(&json!({"apps.wiki": {"url": url}})));
    let entered = values(&json!({"apps.wiki.groups": ["staff"]}));
    let intent = Intent {
        kind,
        file: entered.select(|_| kind == EditKind::File),
        entered,
        old_rules: before.rules().map(|(target, _)| target.clone()).collect(),
        ..Intent::default()
    };
    let mut after = before.clone();
    after.apply(&intent.entered);
    Ok(assess(&before, &Table::of(&before), &mut after, &intent)?.rows)
}

#[test]
fn copied_groups_never_outlast_a_revocation() {
    let copy = json!({"groups": ["staff", "temps"]});
    let host = json!({"access.a.org": copy});
    let path = json!({"access.a.org": {"clients_only": true}, "access.a.org/wiki": copy});
    let page = json!({"access.a.org": copy, "access.POST a.org/pages": copy});
    for (url, rules, kind, refused_for) in [
        ("https://a.org", &host, EditKind::Command, None),
        ("https://a.org", &host, EditKind::File, None),
        ("https://a.org/wiki", &host, EditKind::Command, None),
        ("https://a.org/wiki", &host, EditKind::File, Some("a.org")),
        (
            "https://a.org/wiki",
            &path,
            EditKind::File,
            Some("a.org/wiki"),
        ),
        (
            "https://a.org",
            &page,
            EditKind::Command,
            Some("POST a.org/pages"),
        ),
        (
            "https://a.org",
            &page,
            EditKind::File,
            Some("POST a.org/pages"),
        ),
    ] {
        let narrowed = narrow_old_app(url, rules, kind);
        if let Some(rule) = refused_for {
            let message = narrowed.expect_err("refuse the change").to_string();
            let hint = format!("`sojourn settings allow '{rule}'`");
            assert!(message.contains(&hint), "{url} {kind:?}: {message}");
        } else {
            let rows = narrowed.expect("make the change");
            let mut groups = rows.rules().flat_map(|(_, row)| row.groups());
            assert!(groups.all(|group| group == "staff"), "{url} {kind:?}");
        }
    }
}

#[test]
fn repeated_groups_apply_when_their_source_changes_too() {
    for (source, first, second) in [
        ("access.*.x.org", json!({"groups": ["staff"]}), Json::Null),
        ("apps.ci.groups", json!(["staff"]), json!(["guests"])),
    ] {
        let mut world = World::with(json!({
            "apps.ci": {"url": "https://t.x.org/ci"},
            "apps.wiki": {"url": "https://t.x.org/wiki"},
            source: first,
        }));
        world.change(json!({"apps.wiki.groups": ["staff"], source: second}));
        assert_eq!(
            world.groups_of("wiki"),
            Some(vec!["staff".into()]),
            "{source}"
        );
    }
}

#[test]
fn app_at_a_nested_rule_cannot_open_it() {
    let rule = json!({"groups": ["ops"], "factor": 2});
    let mut world = World::with(json!({
        "access.*.x.org/api": {"groups": ["dev", "ops"]},
        "access.*.x.org/api/keys": rule,
    }));
    let app =
        json!({"url": "https://a.x.org/api/keys", "upstream": "http://keys", "groups": ["dev"]});
    let refusal = world.try_change(json!({"apps.keys": app}));
    let message = refusal.expect_err("refuse the app").to_string();
    assert!(
        message.contains("the rule for *.x.org/api/keys decides"),
        "{message}"
    );
}

#[test]
fn second_app_learns_that_the_path_is_taken() {
    let app =
        |url: &str, group: &str| json!({"url": url, "upstream": "http://one", "groups": [group]});
    let mut world = World::with(json!({"apps.users": app("https://a.org/users", "ops")}));
    for (url, group) in [
        ("https://a.org/users", "ops"),
        ("https://a.org/Users", "dev"),
    ] {
        let refusal = world.try_change(json!({"apps.people": app(url, group)}));
        let message = refusal.expect_err("refuse the app").to_string();
        assert!(message.contains("is taken by the app users"), "{message}");
    }
}

fn world_with_client() -> World {
    World::with(json!({
        "apps.vault": {"callbacks": ["https://vault.org/cb", "http://localhost:8250/cb"], "groups": ["dev"]},
    }))
}

#[test]
fn new_callback_gives_no_warning_about_sign_in() {
    let callbacks = ["https://safe.org/cb", "http://localhost:8250/cb"];
    let lines = world_with_client().change(json!({"apps.vault.callbacks": callbacks}));
    assert!(!lines.concat().contains("does not change who"), "{lines:?}");
}

#[test]
fn form_keeps_sent_groups_of_a_client() {
    let world = world_with_client();
    let intent = Intent {
        kind: EditKind::Command,
        entered: values(&json!({"access.app:vault": {"groups": ["dev"], "send_groups": ["dev"]}})),
        repeats_groups: true,
        ..Intent::default()
    };
    let mut after = world.values.clone();
    after.apply(&intent.entered);
    let table = Table::of(&world.values);
    let report = assess(&world.values, &table, &mut after, &intent).expect("make the change");
    assert!(
        report
            .rows
            .rules()
            .any(|(_, rule)| rule.send_groups.is_some())
    );
}

#[test]
fn inner_app_becomes_public_only_if_named() {
    let mut world = World::with(json!({
        "access.a.org": {"public": true},
        "apps.api": {"url": "https://a.org/api", "groups": ["admins"]},
        "apps.reports": {"url": "https://a.org/api/reports"},
    }));
    let change = values(&json!({"apps.api.groups": null}));
    for kind in [
        EditKind::Command,
        EditKind::File,
        EditKind::Replace,
        EditKind::UndoLast,
        EditKind::UndoEarlier,
    ] {
        let intent = Intent {
            kind,
            entered: change.clone(),
            ..Intent::default()
        };
        let mut after = world.values.clone();
        after.apply(&change);
        let table = Table::of(&world.values);
        let refusal = assess(&world.values, &table, &mut after, &intent).expect_err("refuse");
        let message = refusal.to_string();
        assert!(message.contains("no longer need a sign-in"), "{message}");
    }
    world.change(json!({"access.a.org/api/reports": {"public": true}}));
    world.change(json!({"apps.api.groups": null}));
}
