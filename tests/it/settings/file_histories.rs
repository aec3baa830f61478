//! File histories: three nodes with their own copies of the file, which people edit, copy and apply at random.
//!
//! These promises hold in every history:
//! - A start never fails, and brings nothing back that was not written on that node after its revocation.
//! - After a start, the file is in effect, or `status` names each entry that is not.
//! - A node without a previous file applies nothing, and a closed app admits nobody.
//! - Once all files are equal and applied, they decide as on a new node. So does a restore with the file, and one with
//!   the backup changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{Member, ValueKey};
use sojourn_control::protocol::AccessQuestion;
use sojourn_control::{ControlResponse, SettingsRequest};
use sojourn_store::jobs::Job;

use super::restored::prepare_restore;
use super::*;
use crate::fixtures::seeded_rng::SeededRng;

const STEPS: usize = 14;
const GROUPS: [&str; 3] = ["staff", "hr", "temps"];
const APPS: [&str; 3] = ["apps.w", "apps.x", "apps.y"];
const URLS: [&str; 4] = ["a.d.test", "a.d.test/x", "b.d.test", "c.test/x"];
const RULES: [&str; 4] = [
    "*.d.test",
    "a.d.test/admin",
    "b.d.test/admin",
    "c.test/x/admin",
];

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Entry {
    /// Empty for a rule.
    url: String,
    groups: BTreeSet<String>,
    needs_mfa: bool,
}

/// The apps and rules of a file or of the cluster, by one of [`APPS`] or [`RULES`].
type Entries = BTreeMap<&'static str, Entry>;

/// Something that entries say about one of them. Whatever is taken back is a revocation.
type Fact = (&'static str, String);

fn list_facts(entries: &Entries) -> BTreeSet<Fact> {
    let mut facts = BTreeSet::new();
    for name in APPS.into_iter().chain(RULES) {
        let Some(entry) = entries.get(name) else {
            facts.insert((name, "absent".to_owned()));
            continue;
        };
        let said = [
            format!("at {}", entry.url),
            format!("MFA {}", entry.needs_mfa),
        ];
        facts.extend(
            said.iter()
                .chain(&entry.groups)
                .map(|fact| (name, fact.clone())),
        );
    }
    facts
}

fn key_of(name: &str) -> ValueKey {
    let prefix = if APPS.contains(&name) { "" } else { "access." };
    format!("{prefix}{name}").parse().expect("parse the key")
}

fn to_toml(file: &Entries) -> String {
    // so that a file without entries is no missing file
    let mut toml = "branding.name = 'Acme'\n".to_owned();
    for (name, entry) in file {
        if APPS.contains(name) {
            toml += &format!(
                "[{name}]\nurl = 'https://{}'\nwhole_host = false\n",
                entry.url
            );
        } else {
            let (host, path) = name.split_once('/').unwrap_or((name, ""));
            toml += &format!("[[access]]\nhost = '{host}'\npath = '/{path}'\n");
        }
        toml += &format!("groups = {:?}\n", Vec::from_iter(&entry.groups));
        if entry.needs_mfa {
            toml += "factor = 2\n";
        }
    }
    toml
}

async fn list_values(node: &TestNode) -> BTreeMap<ValueKey, Value> {
    let Ok(ControlResponse::Settings(view)) = node.ask(SettingsRequest::Show).await else {
        panic!("the node does not show its settings");
    };
    let values = view.values.into_iter().filter(|value| !value.is_default);
    values.map(|value| (value.key, value.value)).collect()
}

/// The entries of a node's cluster, without the closed rules.
async fn read_entries(node: &TestNode) -> Entries {
    let values = list_values(node).await;
    let mut entries = Entries::new();
    for name in APPS.into_iter().chain(RULES) {
        let key = key_of(name);
        let Some(mut table) = values.get(&key).cloned() else {
            continue;
        };
        if APPS.contains(&name) {
            for member in [Member::AppUrl, Member::AppGroups, Member::AppFactor] {
                table[member.name()] = json!(values.get(&member.of(key.name())));
            }
        }
        let url = table["url"].as_str().unwrap_or_default();
        let entry = Entry {
            url: url.trim_start_matches("https://").to_owned(),
            groups: serde_json::from_value(table["groups"].clone()).unwrap_or_default(),
            needs_mfa: table["factor"] == 2,
        };
        if table["closed"] != true {
            entries.insert(name, entry);
        }
    }
    entries
}

async fn add_users(node: &TestNode) {
    for group in GROUPS {
        run(
            node,
            &format!("user add {group}@example.com --group {group}"),
        )
        .await;
    }
}

async fn is_allowed(node: &TestNode, url: &str, group: &str) -> bool {
    let question = AccessQuestion {
        url: url.to_owned(),
        user: Some(format!("{group}@example.com")),
        ..AccessQuestion::default()
    };
    match node.ask(SettingsRequest::Check(question)).await {
        Ok(ControlResponse::AccessCheck(check)) => check.allowed,
        other => panic!("check {url}: {other:?}"),
    }
}

/// Each group and page that a node allows.
async fn list_decisions(node: &TestNode) -> Vec<String> {
    let mut allowed = Vec::new();
    for url in URLS.into_iter().chain(["c.test", "e.d.test"]) {
        for page in [url.to_owned(), format!("{url}/admin")] {
            for group in GROUPS {
                if is_allowed(node, &page, group).await {
                    allowed.push(format!("{group} at {page}"));
                }
            }
        }
    }
    allowed
}

/// Whether the command succeeds. A refusal is part of a history.
async fn attempt(node: &TestNode, command: &str) -> bool {
    let output = node
        .run_with(&command.split(' ').collect::<Vec<_>>(), "")
        .await;
    println!("  {command}: {} {}", output.status, output.err);
    output.status == 0
}

/// Removes the closed rules, and what commands have added. That fails if a file still owns any of it.
async fn remove_all_but(node: &TestNode, file: &Entries) {
    // first, because removing a closed app is refused if that opens a rule
    let keys = list_values(node).await.into_keys();
    for closed in keys.filter(|key| key.member() == Some(Member::AppClosed)) {
        run(node, &format!("app open {}", closed.name())).await;
    }
    let is_of_file =
        |name: &str| file.contains_key(name) || file.values().any(|app| app.url == name);
    for app in APPS.into_iter().filter(|app| !is_of_file(app)) {
        run(node, &format!("settings unset {app} --accept-gains")).await;
    }
    for key in list_values(node).await.into_keys() {
        if matches!(&key, ValueKey::Rule(target) if !is_of_file(&target.to_string())) {
            run(node, &format!("settings unset {key}")).await;
        }
    }
}

struct History {
    rng: SeededRng,
    cluster: TestCluster,
    step: usize,
    /// The file in version control.
    newest: Entries,
    files: [Entries; 3],
    /// For each node, the step at which its file last came to say something.
    written_at: [BTreeMap<Fact, usize>; 3],
    revoked_at: BTreeMap<Fact, usize>,
    /// The entries that `settings release` may have handed to the cluster.
    released: BTreeSet<&'static str>,
}

impl History {
    fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.rng.below(end as u64)).expect("convert the number")
    }

    fn pick(&mut self, names: &[&'static str]) -> &'static str {
        names[self.below(names.len())]
    }

    fn edit(&mut self, mut file: Entries) -> Entries {
        let name = self.pick(&[APPS.as_slice(), &APPS, &RULES].concat());
        let mut free = URLS.to_vec();
        free.retain(|url| file.values().all(|entry| entry.url != *url));
        let url = if APPS.contains(&name) {
            self.pick(&free)
        } else {
            ""
        };
        let group = self.pick(&GROUPS).to_owned();
        let choice = self.below(6);
        let Some(entry) = file.get_mut(name) else {
            let groups = BTreeSet::from([group, self.pick(&GROUPS).to_owned()]);
            let url = url.to_owned();
            file.insert(
                name,
                Entry {
                    url,
                    groups,
                    needs_mfa: false,
                },
            );
            return file;
        };
        match choice {
            0 => drop(file.remove(name)),
            1 => url.clone_into(&mut entry.url),
            2 => entry.needs_mfa = !entry.needs_mfa,
            _ if entry.groups.len() > 1 && entry.groups.contains(&group) => {
                entry.groups.remove(&group);
            }
            _ => {
                entry.groups.insert(group);
            }
        }
        file
    }

    fn write(&mut self, at: usize, file: Entries) {
        println!("  the file of node {at}: {file:?}");
        for fact in list_facts(&file).difference(&list_facts(&self.files[at])) {
            self.written_at[at].insert(fact.clone(), self.step);
        }
        self.cluster.nodes[at].write_file("sojourn.toml", to_toml(&file));
        self.files[at] = file;
    }

    /// Starts a node, and waits for its offer.
    async fn restart(&mut self, at: usize) {
        println!("  node {at} starts");
        self.cluster.nodes[at].restart().await;
        self.cluster.leader().await;
        eventually("the node has made its offer", async || {
            let jobs = self.cluster.nodes[at].running().log().jobs();
            jobs.run_now(Job::Settings).await.is_ok()
        })
        .await;
    }

    async fn start(&mut self, at: usize) {
        let before = list_facts(&read_entries(&self.cluster.nodes[at]).await);
        self.restart(at).await;
        let node = &self.cluster.nodes[at];
        let stored = read_entries(node).await;
        let file = &self.files[at];
        let in_file = list_facts(file);
        for fact in list_facts(&stored).difference(&before) {
            // an app takes the rules of commands along
            let is_of_file =
                in_file.contains(fact) && (file.contains_key(fact.0) || APPS.contains(&fact.0));
            if is_of_file && let Some(revoked_at) = self.revoked_at.get(fact) {
                let written_at = self.written_at[at].get(fact);
                assert!(
                    written_at > Some(revoked_at),
                    "the start has brought back {fact:?}"
                );
            }
        }
        for (name, entry) in file {
            if stored.get(name) != Some(entry) && !self.released.contains(name) {
                wait_for_status(node, &key_of(name).to_string()).await;
            }
        }
    }

    async fn start_without_previous_file(&mut self, at: usize) {
        let before = read_entries(&self.cluster.nodes[at]).await;
        self.cluster.nodes[at].stop().await;
        let record = self.cluster.nodes[at].data().join("last-start.json");
        std::fs::remove_file(record).expect("remove the last start");
        self.restart(at).await;
        assert_eq!(read_entries(&self.cluster.nodes[at]).await, before);
    }

    async fn run_command(&mut self, at: usize) {
        let [app, url, rule, group] =
            [&APPS[..], &URLS, &RULES, &GROUPS].map(|names| self.pick(names));
        let name = app.trim_start_matches("apps.");
        let choice = self.below(8);
        let command = match choice {
            0 => format!("app add {name} --url https://{url} --allow {group}"),
            1 => format!("app set {name} --allow {group}"),
            2 => format!("settings allow {rule} --groups {group}"),
            3 => format!("settings unset access.{rule}"),
            4 => "settings undo".to_owned(),
            5 => format!("app close {name}"),
            6 => format!("settings release {app}"),
            _ => "settings apply sojourn.toml".to_owned(),
        };
        if attempt(&self.cluster.nodes[at], &command).await && choice == 6 {
            self.released.extend(RULES.into_iter().chain([app]));
        }
    }

    async fn take_step(&mut self) {
        let at = self.below(3);
        match self.below(16) {
            0..4 => {
                self.newest = self.edit(self.newest.clone());
                self.write(at, self.newest.clone());
                if self.below(3) > 0 {
                    self.start(at).await;
                }
            }
            4..6 => {
                let file = self.edit(self.files[at].clone());
                self.write(at, file);
                self.start(at).await;
            }
            6..8 => self.write(at, self.newest.clone()),
            8..11 => self.start(at).await,
            11 => self.start_without_previous_file(at).await,
            12 => {
                attempt(
                    &self.cluster.nodes[at],
                    "settings apply sojourn.toml --replace",
                )
                .await;
            }
            _ => self.run_command(at).await,
        }
    }

    async fn check_closed_apps(&self) {
        let node = &self.cluster.nodes[0];
        let values = list_values(node).await;
        for key in values
            .keys()
            .filter(|key| key.member() == Some(Member::AppClosed))
        {
            let url = values[&Member::AppUrl.of(key.name())].as_str();
            for group in GROUPS {
                let url = url.expect("read the URL");
                assert!(!is_allowed(node, url, group).await, "{key} admits {group}");
            }
        }
    }

    async fn run_steps(&mut self) {
        for _ in 0..STEPS {
            self.step += 1;
            println!("step {}", self.step);
            let before = list_facts(&read_entries(&self.cluster.nodes[0]).await);
            self.take_step().await;
            let after = list_facts(&read_entries(&self.cluster.nodes[0]).await);
            let revoked = before.difference(&after).cloned();
            self.revoked_at
                .extend(revoked.map(|fact| (fact, self.step)));
            self.check_closed_apps().await;
        }
    }

    /// Restores the present state, and compares it with `fresh`, a new node with the newest file.
    async fn check_restore(&mut self, fresh: &TestNode) {
        // a restore keeps released entries, and takes no file without entries
        let takes_file = self.below(2) == 0 && self.released.is_empty() && !self.newest.is_empty();
        let old = &self.cluster.nodes[0];
        let mut node = prepare_restore(old, &to_toml(&self.newest)).await;
        if takes_file && attempt(&node, "restore monday.backup --access file").await {
            node.open().await;
            remove_all_but(&node, &self.newest).await;
            assert_eq!(read_entries(&node).await, self.newest);
            assert_eq!(list_decisions(&node).await, list_decisions(fresh).await);
        } else {
            run(&node, "restore monday.backup --access backup").await;
            node.open().await;
            assert_eq!(read_entries(&node).await, read_entries(old).await);
        }
        node.stop().await;
    }

    async fn check_deploy(&mut self, fresh: &TestNode) {
        for at in 0..3 {
            self.write(at, self.newest.clone());
        }
        let node = &self.cluster.nodes[0];
        let apply = "settings apply sojourn.toml --replace --accept-gains";
        if !attempt(node, apply).await {
            // an app of a command has one of the file's URLs, or its rule cannot move
            let stored = read_entries(node).await;
            for name in stored.keys() {
                let key = key_of(name);
                run(node, &format!("settings release {key}")).await;
            }
            remove_all_but(node, &Entries::new()).await;
            run(node, apply).await;
        }
        remove_all_but(node, &self.newest).await;
        self.restart(1).await;
        let node = &self.cluster.nodes[1];
        assert_eq!(read_entries(node).await, self.newest);
        assert_eq!(list_decisions(node).await, list_decisions(fresh).await);
    }
}

async fn check_history(seed: u64) {
    println!("history {seed}");
    let mut history = History {
        rng: SeededRng::of(seed),
        cluster: TestCluster::start(3).await,
        step: 0,
        newest: Entries::new(),
        files: Default::default(),
        written_at: Default::default(),
        revoked_at: BTreeMap::new(),
        released: BTreeSet::new(),
    };
    add_users(&history.cluster.nodes[0]).await;
    for _ in 0..4 {
        history.newest = history.edit(history.newest.clone());
    }
    for at in 0..3 {
        history.write(at, history.newest.clone());
        // the node has started without a file, and `settings apply` makes this one its previous file
        run(&history.cluster.nodes[at], "settings apply sojourn.toml").await;
    }
    history.run_steps().await;
    let mut fresh = TestNode::with_file(&to_toml(&history.newest), &[]).await;
    add_users(&fresh).await;
    history.check_restore(&fresh).await;
    history.check_deploy(&fresh).await;
    for node in history.cluster.nodes.iter_mut().chain([&mut fresh]) {
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn promises_hold_in_two_histories() {
    for seed in 1..=2 {
        check_history(seed).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn promises_hold_in_two_further_histories() {
    for seed in 3..=4 {
        check_history(seed).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn promises_hold_in_many_histories() {
    for seed in 5..=27 {
        check_history(seed).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn promises_hold_in_many_further_histories() {
    for seed in 28..=50 {
        check_history(seed).await;
    }
}
