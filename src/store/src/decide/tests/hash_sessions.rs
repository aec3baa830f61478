//! Hash sessions: a hash is a session whichever command writes it, and no late save leaves a part of a revoked one.

use super::large_collections::Leader;
use super::*;
use crate::decide::find_misjudged_keys;
use crate::decide::redis::errors;
use crate::state::{AppKeys, CacheRule, LATE_SAVE_MS};

const KEY: &str = "spring:session:sessions:a";
const OTHER_KEY: &str = "spring:session:sessions:b";
const CONTEXT: &str = "sessionAttr:SPRING_SECURITY_CONTEXT";
/// The security context of user 17, as Jackson writes it.
const OF_USER: &str = r#"{"authentication":{"principal":{"username":"17"}}}"#;
/// Lengths of an attribute with which a session is packed, and with which it is a large collection.
const SIZES: [usize; 2] = [10, 20_000];

/// The command with which user 17 gets a session.
fn save_call(key: &str, size: usize) -> Call {
    let cart = "x".repeat(size);
    let marks = ["creationTime", "1", "maxInactiveInterval", "1800"];
    let attributes = [CONTEXT, OF_USER, "sessionAttr:cart", cart.as_str()];
    Call::new(["HMSET", key].into_iter().chain(marks).chain(attributes))
}

fn shop_rules(session_prefixes: &[&str], has_sojourn_users: bool) -> SessionRules {
    let app = AppSessionRules {
        name: "shop".into(),
        keys: AppKeys::Namespace("shop".into()),
        session_prefixes: session_prefixes.iter().map(ToString::to_string).collect(),
        has_sojourn_users,
        user_paths: Vec::new(),
    };
    SessionRules::new("sess:", &[], vec![app])
}

struct Shop {
    world: World,
    app: Scope,
}

impl Shop {
    fn new(rules: SessionRules) -> Self {
        let shop = Self {
            world: World::without_rules(),
            app: Scope::of_namespace("shop"),
        };
        shop.apply_rules(rules);
        shop
    }

    /// A shop for each size, with its own users and with those of Sojourn. Each has a session at [`KEY`].
    fn all_variants() -> impl Iterator<Item = Self> {
        let variants = SIZES.into_iter();
        let variants = variants.flat_map(|size| [(size, false), (size, true)]);
        variants.map(|(size, has_sojourn_users)| {
            let shop = Self::new(shop_rules(&[], has_sojourn_users));
            shop.save(KEY, size);
            shop
        })
    }

    /// Does what the job `session_index` does.
    fn apply_rules(&self, rules: SessionRules) {
        let entries = &self.world.entries;
        let rules = rules.replacing(entries.sessions().rules.as_deref());
        let rules = rules.expect("change the rules");
        let put = |key: Key, value: &[u8]| entries.put(&key, &Entry::plain(value, NEVER, 0), 0);
        put(Key::session_rules(), &rules.encode());
        let misjudged = find_misjudged_keys(entries, self.world.now);
        self.world.run(&Op::JudgeSessions(misjudged));
        put(Key::judged_revision(), &rules.revision.to_le_bytes());
    }

    fn call(&self, words: &[&str]) -> Reply {
        let reply = self.world.call_as(&self.app, words);
        assert!(!reply.is_error(), "{words:?}: {reply:?}");
        reply
    }

    fn save(&self, key: &str, size: usize) {
        let calls = vec![save_call(key, size), Call::new(["EXPIRE", key, "1800"])];
        self.world.run(&transaction(self.app.clone(), calls));
    }

    fn has(&self, key: &str) -> bool {
        self.call(&["EXISTS", key]) == Reply::Int(1)
    }

    fn entry(&self, key: &str) -> Entry {
        let key = self.app.key(key.as_bytes());
        self.world.entries.get(&key).expect("find the entry")
    }

    #[track_caller]
    fn assert_sessions(&self, keys: &[&str]) {
        let expected = Reply::Array(keys.iter().map(Reply::bulk).collect());
        assert_eq!(self.call(&["SOJOURN.SESSIONS", "17"]), expected);
    }

    #[track_caller]
    fn assert_late_saves_are_dropped(&self, key: &str) {
        self.call(&["HMSET", key, "lastAccessedTime", "2"]);
        self.call(&["HSET", key, CONTEXT, OF_USER]);
        self.call(&["HSETNX", key, "sessionAttr:cart", &"x".repeat(SIZES[1])]);
        self.call(&["HINCRBY", key, "maxInactiveInterval", "1"]);
        assert!(!self.has(key));
        self.save(key, SIZES[0]);
        assert!(!self.has(key));
    }
}

#[test]
fn verdict_follows_every_command() {
    for shop in Shop::all_variants() {
        shop.assert_sessions(&[KEY]);
        shop.call(&["HSET", KEY, "lastAccessedTime", "2"]);
        shop.call(&["PERSIST", KEY]);
        shop.call(&["EXPIRE", KEY, "60"]);
        shop.call(&["RENAME", KEY, OTHER_KEY]);
        shop.assert_sessions(&[OTHER_KEY]);
        shop.call(&["COPY", OTHER_KEY, KEY]);
        shop.assert_sessions(&[KEY, OTHER_KEY]);
        assert_eq!(text(&shop.call(&["HGET", KEY, CONTEXT])), OF_USER);

        shop.call(&["HDEL", KEY, "creationTime"]);
        assert!(!shop.entry(KEY).is_marked_as_session());
        let script = "return redis.call('HINCRBY', KEYS[1], 'creationTime', 1)";
        shop.call(&["EVAL", script, "1", KEY]);
        // Spring signs a user out like this
        shop.call(&["HSET", OTHER_KEY, CONTEXT, ""]);
        assert!(shop.entry(OTHER_KEY).is_marked_as_session());
        shop.assert_sessions(&[KEY]);
    }
}

#[test]
fn bar_drops_parts_of_a_session() {
    for mut shop in Shop::all_variants() {
        let bytes_before = shop.world.entries.bytes_used_by_app(shop.app.keys());
        assert_eq!(shop.call(&["SOJOURN.REVOKE", "17"]), Reply::Int(1));
        assert!(shop.world.entries.bytes_used_by_app(shop.app.keys()) < bytes_before);
        shop.assert_late_saves_are_dropped(KEY);
        shop.world.now += LATE_SAVE_MS;
        shop.assert_late_saves_are_dropped(KEY);
        for size in SIZES {
            shop.save(OTHER_KEY, size);
            shop.call(&["RENAME", OTHER_KEY, KEY]);
            shop.assert_sessions(&[]);
            assert!(!shop.has(KEY));
        }
        shop.call(&["HSET", KEY, "stock", "5"]);
        assert!(shop.has(KEY));
    }
}

#[test]
fn failed_rename_of_a_revoked_session_leaves_no_part() {
    let shop = Shop::new(shop_rules(&[], false));
    let rename = || shop.world.call_as(&shop.app, &["RENAME", KEY, OTHER_KEY]);
    // without a revocation, it behaves as in Redis
    assert_eq!(rename(), errors::no_such_key());
    shop.call(&["HSET", OTHER_KEY, "lastAccessedTime", "2"]);
    assert_eq!(shop.call(&["DEL", OTHER_KEY]), Reply::Int(1));

    shop.save(KEY, SIZES[0]);
    shop.call(&["SOJOURN.REVOKE", "17"]);
    assert_eq!(rename(), errors::no_such_key());
    shop.assert_late_saves_are_dropped(OTHER_KEY);
}

#[test]
fn revocation_of_an_account_reaches_hashes() {
    for size in SIZES {
        let shop = Shop::new(shop_rules(&[], true));
        shop.save(KEY, size);
        let touch = Op::TouchSessions(vec![shop.app.key(KEY.as_bytes())]);
        assert!(shop.world.decide(&touch).0.is_empty());
        assert_eq!(shop.world.run(&end_user("17", None)), Outcome::Ended(1));
        shop.assert_late_saves_are_dropped(KEY);
    }
}

#[test]
fn revocation_bars_a_hash_that_has_just_expired() {
    for mut shop in Shop::all_variants() {
        shop.world.now = shop.entry(KEY).deadline() + MINUTE;
        let sweep = Op::ExpireKeys(vec![shop.app.key(KEY.as_bytes())]);
        shop.world.run(&sweep);
        assert_eq!(shop.call(&["SOJOURN.REVOKE", "17"]), Reply::Int(0));
        shop.assert_late_saves_are_dropped(KEY);
    }
}

#[test]
fn session_prefix_marks_only_hashes_and_strings() {
    let shop = Shop::new(shop_rules(&["spring:session:"], false));
    let timer = "spring:session:sessions:expires:a";
    let index = "spring:session:index:17";
    shop.call(&["APPEND", timer, ""]);
    shop.call(&["SADD", index, "a"]);
    shop.call(&["HSET", KEY, "user_id", "17"]);
    shop.call(&["COPY", KEY, "copy"]);
    for key in [timer, index, "copy"] {
        assert!(!shop.entry(key).is_marked_as_session(), "{key}");
    }
    assert_eq!(shop.call(&["SOJOURN.REVOKE", "17"]), Reply::Int(1));
    // the bar of a string would take this for a visitor's session
    shop.call(&["HSET", KEY, "visits", "2"]);
    assert!(!shop.has(KEY));
}

#[test]
fn long_bar_admits_a_visitors_hash_after_late_saves() {
    for has_only_old_epoch in [false, true] {
        let mut shop = Shop::new(shop_rules(&["s:"], true));
        shop.call(&["HSET", "s:a", "user_id", "17"]);
        if has_only_old_epoch {
            let epoch = Entry::plain(&1_u64.to_le_bytes(), NEVER, NOW);
            let effect = Effect::Put(Key::epoch("17"), epoch);
            shop.world.entries.apply(&effect, 1);
        } else {
            shop.world.run(&end_user("17", None));
        }
        shop.call(&["HSET", "s:a", "csrf", "x"]);
        assert!(!shop.has("s:a"));
        shop.world.now += LATE_SAVE_MS;
        shop.call(&["HSET", "s:a", "csrf", "x"]);
        assert!(shop.has("s:a"));
        shop.call(&["HSET", "s:a", "user_id", "17"]);
        assert!(!shop.has("s:a"));
    }
}

#[test]
fn hashes_become_sessions_with_the_upgrade() {
    for size in SIZES {
        let mut shop = Shop::new(shop_rules(&[], false).with_table_of(None));
        shop.world.is_upgraded = false;
        shop.call(&["HSET", "job", "attempts", "1"]);
        assert_eq!(shop.call(&["SOJOURN.REVOKE", "17"]), Reply::Int(0));
        shop.save(KEY, size);
        shop.apply_rules(shop_rules(&["login:"], false).with_table_of(None));
        assert!(!shop.entry(KEY).is_marked_as_session());
        for is_upgraded in [false, true] {
            shop.world.is_upgraded = is_upgraded;
            let refusal = text(&shop.world.call_as(&shop.app, &["SOJOURN.REVOKE", "17"]));
            assert!(refusal.starts_with("ERR incomplete"), "{refusal}");
        }

        shop.apply_rules(shop_rules(&["login:"], false));
        assert_eq!(text(&shop.call(&["HGET", KEY, CONTEXT])), OF_USER);
        assert_eq!(shop.call(&["SOJOURN.REVOKE", "17"]), Reply::Int(1));
        assert!(shop.has("job"));
    }
}

#[test]
fn cache_evicts_no_session_in_a_hash() {
    let shop = Shop::new(shop_rules(&[], false));
    shop.world
        .put_setting("memory_max", 1_000_000_u64.to_le_bytes().to_vec());
    let rule = CacheRule {
        app: "shop".into(),
        keys: shop.app.keys().clone(),
        share: 50,
        prefixes: Vec::new(),
        databases: vec![0],
        kept_prefixes: Vec::new(),
    };
    let rules = CacheRule::encode_all(vec![rule]).expect("encode the rules");
    let effect = Effect::Put(Key::cache_rules(), Entry::plain(&rules, NEVER, NOW));
    shop.world.entries.apply(&effect, 1);
    // a visitor's, before Spring has set its lifetime
    shop.call(&["HSET", KEY, "creationTime", "1", "maxInactiveInterval", "1"]);
    let timer = "spring:session:sessions:expires:a";
    shop.call(&["APPEND", timer, ""]);
    assert!(!shop.world.entries.is_evictable(&shop.entry(timer)));
    assert!(!shop.world.entries.is_evictable(&shop.entry(KEY)));
    assert_eq!(shop.world.entries.cached_bytes(), 0);
    shop.call(&["HSET", "page", "creationTime", "1"]);
    assert!(shop.world.entries.is_evictable(&shop.entry("page")));
}

#[test]
fn full_app_saves_fields_that_do_not_grow() {
    let shop = Shop::new(shop_rules(&[], false));
    shop.save(KEY, SIZES[0]);
    shop.world
        .put_setting("memory_max", 1_u64.to_le_bytes().to_vec());
    shop.call(&["HMSET", KEY, "creationTime", "2"]);
    for (field, value) in [("creationTime", "22"), ("new", "")] {
        let reply = shop.world.call_as(&shop.app, &["HMSET", KEY, field, value]);
        assert_eq!(reply, errors::out_of_memory());
    }
}

#[test]
fn large_session_keeps_its_user_through_a_snapshot() {
    let app = Scope::of_namespace("shop");
    let mut leader = Leader::new();
    let saves = vec![save_call(KEY, SIZES[0]), save_call(KEY, SIZES[1])];
    leader.run(NOW, &transaction(app.clone(), saves));
    let large = leader.state.generation().entries.large_collections();
    assert!(large[0].has_user("17"));

    let later: [&[&str]; 2] = [&["HSET", KEY, "visits", "2"], &["RENAME", KEY, OTHER_KEY]];
    leader.run(NOW, &commands(app, &later));
    leader.assert_replay_after_snapshot(1, &large);
    assert!(leader.state.generation().entries.large_collections()[0].has_user("17"));
}
