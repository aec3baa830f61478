//! Random histories of commands. After each, real decisions show that it has kept the promises of the two rules.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::{Value as Json, json};
use sojourn_base::config::Target;
use sojourn_base::error::Error;
use sojourn_store::state::{AuthMethods, Authentication, User};

use super::cluster::Cluster;
use super::user;
use crate::impact::ACCEPT_GAINS_FIELD;
use crate::{AccessDecision, Credential, Ruling, Subject};

const HOSTS: [&str; 3] = ["a.d.test", "b.d.test", "c.test"];
const PATHS: [&str; 4] = ["", "/x", "/x/y", "/z"];
const GROUPS: [&str; 3] = ["staff", "admins", "writers"];
const STEPS: usize = 14;

/// SplitMix64, so that a seed means the same history with every version of our libraries.
struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed >> 32) as usize % limit
    }

    fn pick<Item: Clone>(&mut self, items: &[Item]) -> Item {
        items[self.below(items.len())].clone()
    }

    fn url(&mut self) -> Target {
        parse(&format!("{}{}", self.pick(&HOSTS), self.pick(&PATHS)))
    }

    /// What an app or a rule says. `None`: it is public.
    fn access(&mut self) -> Option<Json> {
        let groups = [
            json!(["staff"]),
            json!(["admins"]),
            json!(["staff", "writers"]),
            json!([]),
        ];
        let mut table = json!({"groups": groups.get(self.below(5))?});
        for (name, value) in [
            ("factor", json!(2)),
            ("networks", json!(["10.0.0.0/8"])),
            ("keys", json!(true)),
            ("public_networks", json!(["10.1.0.0/16"])),
            ("exempt", json!(["factor"])),
        ] {
            if self.below(4) == 0 {
                table[name] = value;
            }
        }
        Some(table)
    }
}

fn parse(target: &str) -> Target {
    Target::parse(target).expect("parse the target")
}

/// A user for each set of groups.
fn list_users() -> Vec<User> {
    let mut sets: Vec<Vec<&str>> = vec![Vec::new()];
    for group in GROUPS {
        let larger: Vec<Vec<&str>> = sets
            .iter()
            .map(|set| [&set[..], &[group]].concat())
            .collect();
        sets.extend(larger);
    }
    sets.iter().map(|set| user(set)).collect()
}

fn list_callers(users: &[User]) -> Vec<Subject<'_>> {
    let mut callers = Vec::new();
    for address in ["203.0.113.7", "10.2.0.1", "10.1.0.1"] {
        let visitor = Subject {
            user: None,
            credential: Credential::None,
            authentication: None,
            address: address.parse().ok(),
            now: 1,
        };
        callers.push(visitor);
        for user in users {
            for (has_two_factors, methods) in
                [(false, AuthMethods::PASSWORD), (true, AuthMethods::PASSKEY)]
            {
                let credentials = [Credential::Session, Credential::Key { has_two_factors }];
                callers.extend(credentials.map(|credential| Subject {
                    user: Some(user),
                    credential,
                    authentication: Some(Authentication { methods, at: 1 }),
                    ..visitor
                }));
            }
        }
    }
    callers
}

/// One command that was accepted.
struct Step<'a> {
    before: &'a Cluster,
    after: &'a Cluster,
    callers: &'a [Subject<'a>],
    /// For the message of a failure.
    history: String,
}

impl Step<'_> {
    /// One request for each set of requests to a host that the entries can tell apart.
    fn list_requests(&self, host: &str) -> Vec<Target> {
        let (mut paths, mut methods) = (BTreeSet::from([""]), BTreeSet::from(["GET"]));
        for cluster in [self.before, self.after] {
            cluster
                .entries
                .rules
                .list_named(host, &mut paths, &mut methods);
        }
        let mut requests = Vec::new();
        for method in methods {
            requests.extend(
                paths
                    .iter()
                    .map(|path| parse(&format!("{method} {host}{path}"))),
            );
        }
        requests
    }

    fn find_app(&self, request: &Target) -> Option<&str> {
        self.after.entries.owners(request).first().copied()
    }

    #[track_caller]
    fn assert_no_gain(&self, old: &Target, new: &Target) {
        let before = self.before.entries.rule_on_target(old);
        let after = self.after.entries.rule_on_target(new);
        if before.0 == after.0 {
            return;
        }
        let passes = |ruling: &Ruling<'_>, caller: &Subject<'_>| {
            ruling.decide(caller) <= AccessDecision::PassAnonymous
        };
        let mut callers = self.callers.iter();
        let gain = callers.find(|caller| passes(&after, caller) && !passes(&before, caller));
        assert!(
            gain.is_none(),
            "{new} admits {gain:?}, unlike {old}: {}",
            self.history
        );
    }

    fn check_opens_no_other_app(&self, entry: &Target) {
        let own = self.find_app(entry);
        for host in HOSTS {
            let scope = parse(host).scope;
            if scope.with_wildcards().all(|other| other != entry.scope) {
                continue;
            }
            for request in self.list_requests(host) {
                if self.find_app(&request).is_some_and(|app| Some(app) != own) {
                    self.assert_no_gain(&request, &request);
                }
            }
        }
    }

    fn check_left_url(&self, name: &str, old: &Target) {
        for request in self.list_requests(&old.scope.to_string()) {
            if old.includes(&request) && self.find_app(&request) != Some(name) {
                self.assert_no_gain(&request, &request);
            }
        }
    }

    fn check_move(&self, name: &str, old: &Target, new: &Target) {
        for url in [old, new] {
            let requests = self.list_requests(&url.scope.to_string());
            for request in requests.iter().filter(|request| url.includes(request)) {
                let [from, to] = [old, new].map(|base| Target {
                    scope: base.scope.clone(),
                    path: format!("{}{}", base.path, &request.path[url.path.len()..]),
                    methods: request.methods.clone(),
                });
                if self.find_app(&to) == Some(name) {
                    self.assert_no_gain(&from, &to);
                }
            }
        }
    }

    /// An undo of a move is a move, so it may be refused, or close the URL that it leaves.
    fn check_undo(&self, is_move: bool) {
        let mut undone = self.after.clone();
        if let Err(refusal) = undone.undo() {
            let is_gain = matches!(
                refusal,
                Error::Invalid {
                    field: ACCEPT_GAINS_FIELD,
                    ..
                }
            );
            assert!(is_move && is_gain, "{refusal}: {}", self.history);
            return;
        }
        for key in undone.values.differences(&self.before.values) {
            let is_closed = undone
                .values
                .get(&key)
                .is_some_and(|value| value.to_json()["closed"] == true);
            let is_added = !self.before.values.contains(&key);
            assert!(
                is_move && is_closed && is_added,
                "{key} differs: {}",
                self.history
            );
        }
    }
}

enum Command {
    Add(Target),
    Move { name: String, to: Target },
    Remove { name: String },
}

/// The next command, and its values. `None` if the one that was drawn makes no sense now.
fn draw(dice: &mut Dice, cluster: &Cluster, step: usize) -> Option<(Command, Json)> {
    let url = dice.url();
    let address = format!("https://{url}");
    let is_free = |target: &Target| cluster.entries.at(target).is_empty();
    let public = json!({"public": true});
    let kind = dice.below(6);
    if kind < 2 {
        let key = format!("apps.a{step}");
        let values = match dice.access() {
            Some(mut table) => {
                table["url"] = json!(address);
                json!({key: table})
            }
            None if is_free(&url) => {
                json!({key: {"url": address}, (format!("access.{url}")): public})
            }
            None => return None,
        };
        return Some((Command::Add(url), values));
    }
    if kind < 4 {
        let method = dice.pick(&["", "", "POST "]);
        let host = dice.pick(&[HOSTS[0], HOSTS[1], HOSTS[2], "*.d.test"]);
        let target = parse(&format!(
            "{method}{host}{}{}",
            url.path,
            dice.pick(&["", "/admin"])
        ));
        let values = json!({(format!("access.{target}")): dice.access().unwrap_or(public)});
        return is_free(&target).then_some((Command::Add(target), values));
    }
    let apps = &cluster.entries.apps;
    let name = apps.get(dice.below(apps.len().max(1)))?.name.clone();
    if kind == 4 {
        let values = json!({(format!("apps.{name}.url")): address});
        let has_moved = cluster.entries.targets_of(&name)[0] != url;
        return has_moved.then_some((Command::Move { name, to: url }, values));
    }
    let values = json!({(format!("apps.{name}")): null});
    Some((Command::Remove { name }, values))
}

fn check_histories(seeds: Range<u64>) {
    let users = list_users();
    let callers = list_callers(&users);
    let (mut additions, mut moves, mut removals) = (0, 0, 0);
    for seed in seeds {
        let mut dice = Dice(seed);
        let mut cluster = Cluster::default();
        let mut history = format!("seed {seed}");
        for number in 0..STEPS {
            let Some((command, values)) = draw(&mut dice, &cluster, number) else {
                continue;
            };
            let before = cluster.clone();
            let line = values.to_string();
            if cluster.try_run(values).is_err() {
                continue;
            }
            history = format!("{history}\n{line}");
            let step = Step {
                before: &before,
                after: &cluster,
                callers: &callers,
                history: history.clone(),
            };
            match command {
                Command::Add(entry) => {
                    step.check_opens_no_other_app(&entry);
                    additions += 1;
                }
                Command::Move { name, to } => {
                    let from = &before.entries.targets_of(&name)[0];
                    step.check_left_url(&name, from);
                    step.check_move(&name, from, &to);
                    step.check_undo(true);
                    moves += 1;
                }
                Command::Remove { name } => {
                    step.check_left_url(&name, &before.entries.targets_of(&name)[0]);
                    step.check_undo(false);
                    removals += 1;
                }
            }
        }
    }
    assert!(
        additions > 100 && moves > 10 && removals > 10,
        "{additions}, {moves}, {removals}"
    );
}

/// Several tests share the seeds, so that they run in parallel.
macro_rules! histories {
    ($($name:ident: $seeds:expr),*) => {$(
        #[test]
        fn $name() {
            check_histories($seeds);
        }
    )*};
}

histories!(
    seeds_from_0_keep_the_promises: 0..40,
    seeds_from_40_keep_the_promises: 40..80,
    seeds_from_80_keep_the_promises: 80..120,
    seeds_from_120_keep_the_promises: 120..160,
    seeds_from_160_keep_the_promises: 160..200
);
