//! Evictions: only cached keys are evicted, the oldest first, and every node would choose the same.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::apps::express_value;
use super::*;
use crate::decide::redis::errors;
use crate::decide::{Eviction, Shortage};
use crate::state::key::split_database;
use crate::state::{AppKeys, CacheRule, EntryKind, Notification};

const MEMORY_MAX: u64 = 60_000;
/// `shop` has a share of 50 %.
const SHARE_BYTES: u64 = MEMORY_MAX / 2;
const PREFIXES: [&str; 4] = ["page:", "page:", "page:login:", "job:"];

fn cache_of(app: &str) -> CacheRule {
    CacheRule {
        app: app.into(),
        keys: AppKeys::Namespace(app.into()),
        share: 50,
        prefixes: vec!["page:".into()],
        databases: vec![1],
        kept_prefixes: vec!["page:login:".into()],
    }
}

/// A leader and a follower that apply the same changes.
struct Nodes {
    leader: Entries,
    follower: Entries,
    /// All that were ever stored. A debug build takes long to iterate over the entries.
    keys: BTreeSet<Key>,
    index: u64,
    now: Millis,
}

impl Nodes {
    fn new(memory_max: u64) -> Self {
        let mut nodes = Self {
            leader: Entries::new(),
            follower: Entries::new(),
            keys: BTreeSet::new(),
            index: 0,
            now: NOW,
        };
        store_session_rules(&nodes.leader);
        store_session_rules(&nodes.follower);
        nodes.put(
            Key::setting("memory_max"),
            Some(memory_max.to_le_bytes().into()),
        );
        nodes
    }

    fn apply(&mut self, effects: &[Effect]) {
        self.index += 1;
        for effect in effects {
            if let Effect::Put(key, _) | Effect::Edit(key, _) = effect {
                self.keys.insert(key.clone());
            }
            self.leader.apply(effect, self.index);
            self.follower.apply(effect, self.index);
        }
    }

    fn entries_of(&self, node: &Entries) -> BTreeMap<Key, Entry> {
        let find = |key: &Key| Some((key.clone(), node.get(key)?));
        self.keys.iter().filter_map(find).collect()
    }

    fn put(&mut self, key: Key, value: Option<Vec<u8>>) {
        self.apply(&[match value {
            Some(value) => Effect::Put(key, Entry::plain(&value, NEVER, self.now)),
            None => Effect::Remove(key),
        }]);
    }

    fn set_caches(&mut self, apps: &[&str]) {
        let rules = apps.iter().map(|app| cache_of(app)).collect();
        self.put(Key::cache_rules(), CacheRule::encode_all(rules));
    }

    /// Decides and applies an `Op`, without an eviction.
    fn run(&mut self, op: &Op) -> Outcome {
        let (change, outcome) = decide(&mut Overlay::new(&self.leader, self.now), op);
        self.apply(&change.effects);
        outcome
    }

    fn call(&mut self, scope: &Scope, words: &[&str]) -> Reply {
        replies(self.run(&commands(scope.clone(), &[words]))).remove(0)
    }

    fn store_pages(&mut self, app: &str, count: usize, bytes: usize) {
        let scope = Scope::of_namespace(app);
        for number in 0..count {
            let words = ["SET", &format!("page:{number}"), &"x".repeat(bytes)];
            assert_eq!(self.call(&scope, &words), Reply::OK);
        }
    }

    /// Replaces the follower by one that has loaded the leader's snapshot.
    fn reload_follower(&mut self) {
        self.follower = Entries::new();
        for entry in self.leader.iter_entries() {
            self.follower.load(entry);
        }
        self.follower.follow_cache_rules();
    }
}

fn evict(entries: &Entries, now: Millis, is_locked: impl Fn(&Key) -> bool) -> Eviction {
    let mut view = Overlay::new(entries, now);
    let shortage = Shortage::find(&view);
    shortage.map_or_else(Eviction::default, |shortage| {
        shortage.evict(&mut view, is_locked, &[])
    })
}

/// The app and its own name of each key.
fn names_of(keys: &[Key]) -> Vec<String> {
    let name_of = |key: &Key| {
        let (db, raw) = split_database(key.as_bytes()).expect("find the database");
        format!("{} {}", db.namespace.unwrap_or("none"), raw.escape_ascii())
    };
    keys.iter().map(name_of).collect()
}

/// What the manual promises, in other words than the rule. Only pages consist of `x`.
fn may_be_evicted(entry: &Entry) -> bool {
    let Some((db, raw)) = split_database(entry.key()) else {
        return false;
    };
    let is_page = entry.kind() == EntryKind::Plain && entry.value().starts_with(b"x");
    let is_named = db.number == 1 || raw.starts_with(b"page:");
    (is_page || entry.kind() == EntryKind::Hash)
        && db.namespace == Some("shop")
        && is_named
        && !raw.starts_with(b"page:login:")
}

#[derive(Debug, Clone)]
enum Step {
    Command {
        app: &'static str,
        db: u8,
        words: Vec<String>,
    },
    SetCache(bool),
    Reload,
    Pass(i64),
}

fn any_words() -> impl Strategy<Value = Vec<String>> {
    let any_key = || {
        let prefix = prop::sample::select(&PREFIXES[..]);
        (prefix, 0..6).prop_map(|(prefix, number)| format!("{prefix}{number}"))
    };
    (0..14, any_key(), any_key(), 1..6_000_usize).prop_map(|(kind, key, other, bytes)| {
        let page = "x".repeat(bytes);
        let session = express_value(Some("17"), "");
        let words: &[&str] = match kind {
            0 => &["SET", &key, &session, "EX", "600"],
            1 => &["SOJOURN.REVOKE", "17"],
            2 => &["HSET", &key, &other, &page[..bytes.min(50)]],
            3 => &["RPUSH", &key, "job"],
            4 => &["SADD", &key, "tag"],
            5 => &["ZADD", &key, "1", "job"],
            6 => &["DEL", &key],
            7 => &["RENAME", &key, &other],
            8 => &["EXPIRE", &key, "20"],
            _ => &["SET", &key, &page],
        };
        words.iter().map(ToString::to_string).collect()
    })
}

fn any_step() -> impl Strategy<Value = Step> {
    let app = prop::sample::select(&["shop", "shop", "shop", "blog"][..]);
    prop_oneof![
        40 => (app, 0..2_u8, any_words()).prop_map(|(app, db, words)| Step::Command { app, db, words }),
        2 => prop::bool::weighted(0.7).prop_map(Step::SetCache),
        1 => Just(Step::Reload),
        1 => (1..30_000_i64).prop_map(Step::Pass),
    ]
}

/// Decides and applies the next eviction, and compares it with the entries before it.
fn check_eviction(nodes: &mut Nodes, has_cache: bool) -> Result<(), TestCaseError> {
    let mut expected = nodes.entries_of(&nodes.leader);
    let mut cached: Vec<_> = expected
        .iter()
        .filter(|(_, entry)| has_cache && may_be_evicted(entry))
        .collect();
    cached.sort_by_key(|(_, entry)| entry.index());
    let bytes: u64 = cached.iter().map(|(_, entry)| entry.memory_cost()).sum();
    prop_assert_eq!(nodes.leader.cached_bytes(), bytes);
    prop_assert_eq!(nodes.follower.cached_bytes(), bytes);

    let eviction = evict(&nodes.leader, nodes.now, |_| false);
    let oldest = cached.iter().take(eviction.keys.len());
    let oldest: Vec<Key> = oldest.map(|(key, _)| (*key).clone()).collect();
    prop_assert_eq!(names_of(&eviction.keys), names_of(&oldest));
    let of_follower = evict(&nodes.follower, nodes.now, |_| false);
    prop_assert_eq!(&of_follower.change, &eviction.change);

    expected.retain(|key, _| !oldest.contains(key));
    nodes.apply(&eviction.change.effects);
    for node in [&nodes.leader, &nodes.follower] {
        prop_assert_eq!(&nodes.entries_of(node), &expected);
    }
    let used = nodes.leader.bytes_used_by_app(&cache_of("shop").keys);
    prop_assert!(used <= SHARE_BYTES || nodes.leader.cached_bytes() == 0);
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn only_cached_keys_are_evicted_on_all_nodes(steps in prop::collection::vec(any_step(), 40..120)) {
        let mut nodes = Nodes::new(MEMORY_MAX);
        nodes.set_caches(&["shop"]);
        let mut has_cache = true;
        for step in steps {
            match step {
                Step::Command { app, db, words } => {
                    let scope = Scope { db, ..Scope::of_namespace(app) };
                    let op = transaction(scope.clone(), vec![Call::new(&words)]);
                    if replies(nodes.run(&op)) == [errors::out_of_memory()] {
                        let entries = &nodes.leader;
                        let kept = entries.bytes_used_by_app(scope.keys()) - entries.cached_bytes_of(scope.keys());
                        let kept_in_store = entries.used_bytes() - entries.cached_bytes();
                        let is_page = words[0] == "SET" && words[2].starts_with('x');
                        let may_be_cached = has_cache && app == "shop" && (is_page || words[0] == "HSET");
                        let percent = if may_be_cached { 95 } else { 100 };
                        let is_store_full = kept_in_store >= MEMORY_MAX * 85 * percent / 10_000;
                        prop_assert!(kept >= SHARE_BYTES * percent / 100 || is_store_full);
                    }
                }
                Step::SetCache(is_on) => {
                    has_cache = is_on;
                    nodes.set_caches(if is_on { &["shop"] } else { &[] });
                }
                Step::Reload => nodes.reload_follower(),
                Step::Pass(ms) => nodes.now += ms,
            }
            check_eviction(&mut nodes, has_cache)?;
        }
    }
}

#[test]
fn full_store_takes_the_oldest_of_all_caches() {
    let mut nodes = Nodes::new(100_000);
    nodes.set_caches(&["shop", "blog"]);
    nodes.store_pages("blog", 2, 9_000);
    nodes.store_pages("shop", 4, 9_000);
    assert!(evict(&nodes.leader, NOW, |_| false).change.is_empty());
    nodes.store_pages("wiki", 5, 9_000);
    let eviction = evict(&nodes.leader, NOW, |_| false);
    let expected = ["blog page:0", "blog page:1", "shop page:0"];
    assert_eq!(names_of(&eviction.keys), expected);
    // 105 % of the store are in use
    assert!(matches!(
        nodes.run(&op(begin("visitor", ""))),
        Outcome::Session(_)
    ));
}

#[test]
fn records_in_flight_keep_their_keys() {
    let mut nodes = Nodes::new(100_000);
    nodes.set_caches(&["shop"]);
    nodes.store_pages("shop", 7, 9_000);
    let first = Scope::of_namespace("shop").key(b"page:0");
    let eviction = evict(&nodes.leader, NOW, |key| *key == first);
    assert_eq!(names_of(&eviction.keys), ["shop page:1", "shop page:2"]);
    for rules in [Key::cache_rules(), Key::session_rules()] {
        assert!(
            evict(&nodes.leader, NOW, |key| *key == rules)
                .change
                .is_empty()
        );
    }
}

#[test]
fn writes_wait_while_their_cache_is_too_large() {
    let mut nodes = Nodes::new(u64::MAX);
    nodes.set_caches(&["shop"]);
    let scope = Scope::of_namespace("shop");
    let pages = (0..10_000).map(|number| {
        let key = scope.key(format!("page:{number}").as_bytes());
        Effect::Put(key, Entry::plain(b"x", NEVER, NOW))
    });
    nodes.apply(&pages.collect::<Vec<_>>());
    nodes.put(
        Key::setting("memory_max"),
        Some(100_000_u64.to_le_bytes().into()),
    );
    let write_of = |app| commands(Scope::of_namespace(app), &[&["SET", "a", "1"]]);
    for must_wait in [true, false] {
        let eviction = evict(&nodes.leader, NOW, |_| false);
        assert_eq!(eviction.holds_back(&write_of("shop")), must_wait);
        assert!(!eviction.holds_back(&write_of("blog")));
        nodes.apply(&eviction.change.effects);
    }
    assert!((45_000..47_500).contains(&nodes.leader.cached_bytes()));
}

#[test]
fn session_by_new_rules_is_not_evicted() {
    let mut nodes = Nodes::new(100_000);
    nodes.set_caches(&["shop"]);
    nodes.store_pages("shop", 6, 9_000);
    let shop = AppSessionRules {
        name: "shop".into(),
        keys: cache_of("shop").keys,
        session_prefixes: vec!["page:0".into()],
        has_sojourn_users: false,
        user_paths: Vec::new(),
    };
    let earlier = nodes.leader.sessions().rules;
    let rules = SessionRules::new("sess:", &[], vec![shop]).replacing(earlier.as_deref());
    nodes.put(Key::session_rules(), rules.map(|rules| rules.encode()));
    let eviction = evict(&nodes.leader, NOW, |_| false);
    assert_eq!(names_of(&eviction.keys), ["shop page:1", "shop page:2"]);
}

#[test]
fn expired_keys_are_removed_without_being_counted() {
    let mut nodes = Nodes::new(100_000);
    nodes.set_caches(&["shop"]);
    let words = ["SET", "page:old", "x", "EX", "1"];
    nodes.call(&Scope::of_namespace("shop"), &words);
    nodes.store_pages("shop", 5, 9_500);
    let eviction = evict(&nodes.leader, NOW + 1_000, |_| false);
    assert_eq!(names_of(&eviction.keys), ["shop page:old", "shop page:0"]);
    let app = "shop".to_owned();
    let count = Effect::Notify(Notification::Evicted { app, keys: 1 });
    assert_eq!(eviction.change.effects.last(), Some(&count));
}

#[test]
fn refused_writes_remove_only_cached_values() {
    let mut nodes = Nodes::new(u64::MAX);
    nodes.set_caches(&["shop"]);
    let scope = Scope::of_namespace("shop");
    let too_large = ["SETRANGE", "page:a", "100000000", "x"];
    let script = "redis.call('SET', KEYS[2], 'x') redis.call('SETRANGE', KEYS[1], 100000000, 'x')";
    let session = express_value(None, "");
    let in_pipeline = |calls: &[&[&str]]| {
        Op::RunCommands(Box::new(Commands {
            scope: scope.clone(),
            calls: calls.iter().map(|words| Call::new(*words)).collect(),
            watched: Vec::new(),
            is_atomic: false,
        }))
    };
    let keys = ["page:a", "page:b", "page:session", "job:a"];
    let write_all = ["MSET", keys[1], "y", keys[2], "y", keys[3], "y"];
    let eval = [&["EVAL", script, "4"][..], &keys].concat();
    for (op, kept) in [
        (in_pipeline(&[&too_large]), &keys[1..]),
        (
            in_pipeline(&[&["SET", "page:a", "y"], &too_large]),
            &keys[1..],
        ),
        (
            in_pipeline(&[&["LPUSH", "page:a", "wrong type"]]),
            &keys[..],
        ),
        (in_pipeline(&[&eval]), &keys[2..]),
        (
            commands(scope.clone(), &[&too_large, &write_all]),
            &keys[2..],
        ),
        (
            commands(scope.clone(), &[&["GET", "page:b"], &too_large]),
            &keys[1..],
        ),
    ] {
        let store = [
            "MSET", keys[0], "x", keys[1], "x", keys[2], &session, keys[3], "x",
        ];
        nodes.call(&scope, &store);
        assert!(replies(nodes.run(&op)).iter().any(Reply::is_error));
        let mut found = keys.to_vec();
        found.retain(|key| nodes.call(&scope, &["EXISTS", key]) == Reply::Int(1));
        assert_eq!(found, kept);
    }
}

#[test]
fn value_beyond_the_share_is_refused_and_evicts_nothing() {
    let mut nodes = Nodes::new(MEMORY_MAX);
    nodes.set_caches(&["shop"]);
    nodes.store_pages("shop", 3, 1_000);
    let scope = Scope::of_namespace("shop");
    let large = "x".repeat(SHARE_BYTES as usize);
    for words in [
        &["SET", "page:2", &large][..],
        &["APPEND", "page:new", &large],
        &["HSET", "page:new", "field", &large],
        &["HSETNX", "page:new", "field", &large],
    ] {
        assert_eq!(nodes.call(&scope, words), errors::out_of_memory());
        assert!(evict(&nodes.leader, NOW, |_| false).change.is_empty());
    }
    let kept = nodes.call(&scope, &["EXISTS", "page:0", "page:1"]);
    let refused = nodes.call(&scope, &["EXISTS", "page:2", "page:new"]);
    assert_eq!([kept, refused], [Reply::Int(2), Reply::Int(0)]);
}
