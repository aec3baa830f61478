//! Revocations: random histories of an app's sessions, checked against a model of the manual.
//!
//! The model knows nothing of tombstones, epochs or traces. After each step, every key must have the value that
//! the model has, and the app must list the same sessions for each user.

use std::collections::BTreeMap;
use std::io::Write as _;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use proptest::prelude::*;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::*;
use crate::decide::find_misjudged_keys;
use crate::decide::redis::scope::AppScope;
use crate::session_formats::frameworks::{BarLength, FRAMEWORKS, SessionIds, UNKNOWN};
use crate::state::{AppKeys, LATE_SAVE_MS};

const KEYS: [&str; 3] = ["s:a", "s:b", "s:c"];
const USERS: [&str; 2] = ["17", "18"];
const LONG_LIFETIME: i64 = 20 * MINUTE;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Library {
    /// It takes a new ID when the key is missing.
    Flask,
    Laravel,
    /// It keeps the ID at sign-in.
    Starsessions,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Content {
    Session(Library, Option<&'static str>),
    /// It has the user's ID, and no mark.
    Cached(&'static str),
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Save(&'static str, Content, i64),
    Import(&'static str, &'static str),
    Delete(&'static str),
    Rename(&'static str, &'static str),
    Flush,
    Pass(i64),
    /// The leader publishes the expiry of keys.
    Sweep,
    RevokeUser(&'static str),
    RevokeKey(&'static str),
    /// A password reset of the account with this ID.
    RevokeAccount(&'static str),
    /// `--session-user` names a path that no session has, or no longer does.
    ToggleWrongPath,
}

impl Content {
    fn needs_visitors(self) -> bool {
        matches!(
            self,
            Self::Session(Library::Laravel | Library::Starsessions, _)
        )
    }

    fn to_value(self) -> String {
        let guard = "login_web_59ba36addc2b2f9401580f014c7f58ea4e30989d";
        let member = |name, user: Option<&str>| {
            user.map_or(String::new(), |user| format!(r#","{name}":{user}"#))
        };
        match self {
            Self::Session(Library::Laravel, user) => {
                format!(
                    r#"{{"_token":"t","_flash":[],"_old_input":{{"user_id":"17"}}{}}}"#,
                    member(guard, user)
                )
            }
            Self::Session(Library::Flask, user) => {
                format!(r#"{{"_permanent":true{}}}"#, member("_user_id", user))
            }
            Self::Session(Library::Starsessions, user) => {
                format!(
                    r#"{{"__metadata__":{{"lifetime":0}}{}}}"#,
                    member("user_id", user)
                )
            }
            Self::Cached(user) => format!(r#"{{"user_id":{user}}}"#),
        }
    }
}

#[derive(Debug, Clone, Copy)]
struct Stored {
    content: Content,
    expires_at: Millis,
}

#[derive(Debug, Clone, Copy)]
struct ModelBar {
    until: Millis,
    admits_visitors: bool,
}

#[derive(Default)]
struct Model {
    now: Millis,
    /// With expired values.
    values: BTreeMap<&'static str, Stored>,
    bars: BTreeMap<&'static str, ModelBar>,
    /// Until when a revoked key also ignores values that are no session, unless a visitor's comes first.
    closed_until: BTreeMap<&'static str, Millis>,
    has_wrong_path: bool,
}

impl Model {
    fn live(&self, key: &str) -> Option<Stored> {
        self.values
            .get(key)
            .copied()
            .filter(|stored| self.now < stored.expires_at)
    }

    fn user_in(&self, content: Content) -> Option<&'static str> {
        match content {
            Content::Session(_, user) => user.filter(|_| !self.has_wrong_path),
            Content::Cached(_) => None,
        }
    }

    fn bar(&self, key: &str) -> Option<ModelBar> {
        self.bars
            .get(key)
            .copied()
            .filter(|bar| self.now < bar.until)
    }

    fn save(&mut self, key: &'static str, stored: Stored) {
        let is_stored = match stored.content {
            Content::Session(_, user) => self.bar(key).is_none_or(|bar| {
                bar.admits_visitors && user.is_none() && stored.content.needs_visitors()
            }),
            Content::Cached(_) => self
                .closed_until
                .get(key)
                .is_none_or(|until| *until <= self.now),
        };
        if is_stored {
            self.values.insert(key, stored);
            self.closed_until.remove(key);
        } else if self.live(key).is_some() {
            self.values.remove(key);
        }
    }

    fn revoke(&mut self, key: &'static str, has_account: bool) {
        let stored = self.values.remove(key).expect("find the session");
        let is_long =
            has_account || !matches!(stored.content, Content::Session(Library::Starsessions, _));
        let end = if is_long {
            stored.expires_at.max(self.now)
        } else {
            self.now
        };
        let earlier = self.bar(key);
        let bar = ModelBar {
            until: earlier.map_or(0, |bar| bar.until).max(end + LATE_SAVE_MS),
            admits_visitors: self.user_in(stored.content).is_some()
                && stored.content.needs_visitors()
                && earlier.is_none_or(|bar| bar.admits_visitors),
        };
        self.bars.insert(key, bar);
        self.closed_until.insert(key, self.now + LATE_SAVE_MS);
    }

    /// Whether the wrong path hides this user in a session whose own path suggests one.
    fn is_at_likely_path(&self, user: &str) -> bool {
        let has_user = |stored: Stored| {
            matches!(
                stored.content,
                Content::Session(Library::Flask | Library::Starsessions, Some(id)) if id == user
            )
        };
        self.has_wrong_path && KEYS.iter().filter_map(|key| self.live(key)).any(has_user)
    }

    /// The user's sessions that are live, or have expired in the last `since_ms`.
    fn sessions_of(&self, user: &str, since_ms: i64) -> Vec<&'static str> {
        let is_theirs = |stored: &Stored| {
            self.user_in(stored.content) == Some(user) && self.now - since_ms < stored.expires_at
        };
        let values = self.values.iter().filter(|(_, stored)| is_theirs(stored));
        values.map(|(key, _)| *key).collect()
    }
}

struct History {
    world: World,
    model: Model,
    app: Scope,
    has_sojourn_users: bool,
}

impl History {
    fn new(has_sojourn_users: bool) -> Self {
        let history = Self {
            world: World::new(),
            model: Model {
                now: NOW,
                ..Model::default()
            },
            app: Scope::of_namespace("shop"),
            has_sojourn_users,
        };
        history.store_rules();
        history
    }

    /// Does what a change of the settings and the job `session_index` do.
    fn store_rules(&self) {
        let app = AppSessionRules {
            name: "shop".into(),
            keys: AppKeys::Namespace("shop".into()),
            session_prefixes: Vec::new(),
            has_sojourn_users: self.has_sojourn_users,
            user_paths: Vec::from_iter(self.model.has_wrong_path.then(|| "nobody".to_owned())),
        };
        let entries = &self.world.entries;
        let Some(rules) = SessionRules::new("sess:", &[], vec![app])
            .replacing(entries.sessions().rules.as_deref())
        else {
            return;
        };
        let put = |key: Key, value: &[u8]| entries.put(&key, &Entry::plain(value, NEVER, 0), 0);
        put(Key::session_rules(), &rules.encode());
        self.world.run(&Op::JudgeSessions(find_misjudged_keys(
            entries,
            self.world.now,
        )));
        put(Key::judged_revision(), &rules.revision.to_le_bytes());
    }

    fn used_bytes(&self) -> u64 {
        self.world.entries.bytes_used_by_app(self.app.keys())
    }

    fn call(&self, args: &[&str]) -> Reply {
        self.world.call_as(&self.app, args)
    }

    fn import(&self, key: &str, user: &'static str) {
        let import = AppScope {
            keys: self.app.keys().clone(),
            ..AppScope::of_import(false)
        };
        let scope = Scope {
            app: Some(import),
            ..self.app.clone()
        };
        let value = Content::Session(Library::Laravel, Some(user)).to_value();
        self.world.call_as(&scope, &["SET", key, &value]);
    }

    fn take(&mut self, step: Step) {
        let now = self.model.now;
        match step {
            Step::Save(key, content, lifetime_ms) => {
                assert_eq!(
                    self.call(&[
                        "SET",
                        key,
                        &content.to_value(),
                        "PX",
                        &lifetime_ms.to_string()
                    ]),
                    Reply::OK
                );
                let expires_at = now + lifetime_ms;
                self.model.save(
                    key,
                    Stored {
                        content,
                        expires_at,
                    },
                );
            }
            // an import may do nothing, so the model only demands that it passes no bar
            Step::Import(key, user) if self.model.bar(key).is_some() => self.import(key, user),
            Step::Delete(key) => {
                self.call(&["DEL", key]);
                self.model
                    .values
                    .retain(|name, stored| *name != key || stored.expires_at <= now);
            }
            Step::Rename(from, to) if from != to && self.model.live(from).is_some() => {
                self.call(&["RENAME", from, to]);
                self.model
                    .values
                    .retain(|name, stored| *name != to || stored.expires_at <= now);
                let moved = self.model.values.remove(from).expect("find the value");
                self.model.save(to, moved);
            }
            Step::Flush => {
                self.call(&["FLUSHALL"]);
                self.model
                    .values
                    .retain(|_, stored| stored.expires_at <= now);
            }
            Step::Pass(ms) => {
                self.model.now += ms;
                self.world.now += ms;
            }
            Step::Sweep => drop(self.world.run(&Op::ExpireKeys(
                KEYS.map(|key| self.app.key(key.as_bytes())).into(),
            ))),
            Step::RevokeUser(user) if self.model.is_at_likely_path(user) => {
                let reply = self.call(&["SOJOURN.REVOKE", user]);
                assert!(reply.error_text().contains("--session-user"), "{reply:?}");
            }
            Step::RevokeUser(user) => {
                let count = self.model.sessions_of(user, 0).len();
                assert_eq!(self.call(&["SOJOURN.REVOKE", user]), Reply::count(count));
                for key in self.model.sessions_of(user, LATE_SAVE_MS) {
                    self.model.revoke(key, false);
                }
            }
            Step::RevokeKey(key)
                if self
                    .model
                    .live(key)
                    .is_some_and(|stored| matches!(stored.content, Content::Session(..))) =>
            {
                self.world
                    .run(&Op::RevokeSessions(vec![self.app.key(key.as_bytes())]));
                self.model.revoke(key, false);
            }
            // the model leaves out that the bar of an expired session then counts from its expiry
            Step::RevokeAccount(user)
                if self.model.sessions_of(user, 0)
                    == self.model.sessions_of(user, LATE_SAVE_MS) =>
            {
                self.world.run(&end_user(user, None));
                for key in self.model.sessions_of(user, LATE_SAVE_MS) {
                    if self.has_sojourn_users {
                        self.model.revoke(key, true);
                    }
                }
            }
            Step::ToggleWrongPath if self.may_toggle_path() => {
                self.model.has_wrong_path ^= true;
                self.store_rules();
            }
            Step::Import(..)
            | Step::Rename(..)
            | Step::RevokeKey(_)
            | Step::RevokeAccount(_)
            | Step::ToggleWrongPath => {}
        }
    }

    /// The model leaves out two things: expired sessions keep their verdict, and a session that is linked to an
    /// account later ends by its earlier revocations.
    fn may_toggle_path(&self) -> bool {
        let now = self.model.now;
        let has_just_expired =
            |stored: &Stored| (now - LATE_SAVE_MS..=now).contains(&stored.expires_at);
        !self.has_sojourn_users && !self.model.values.values().any(has_just_expired)
    }

    fn check(&self) -> Result<(), TestCaseError> {
        for key in KEYS {
            let expected = self
                .model
                .live(key)
                .map_or(text(&Reply::Null), |stored| stored.content.to_value());
            prop_assert_eq!(text(&self.call(&["GET", key])), expected, "{}", key);
        }
        for user in USERS {
            let keys = self
                .model
                .sessions_of(user, 0)
                .into_iter()
                .map(|key| Reply::bulk(key.as_bytes()));
            prop_assert_eq!(
                self.call(&["SOJOURN.SESSIONS", user]),
                Reply::Array(keys.collect())
            );
        }
        Ok(())
    }
}

fn any_step() -> impl Strategy<Value = Step> {
    let key = || prop::sample::select(&KEYS[..]);
    let user = || prop::sample::select(&USERS[..]);
    let library = prop::sample::select(vec![
        Library::Flask,
        Library::Laravel,
        Library::Starsessions,
    ]);
    let content = prop_oneof![
        5 => (library, prop::option::weighted(0.7, user())).prop_map(|(library, user)| Content::Session(library, user)),
        1 => user().prop_map(Content::Cached),
    ];
    let lifetime = prop::sample::select(vec![MINUTE, LONG_LIFETIME]);
    prop_oneof![
        10 => (key(), content, lifetime).prop_map(|(key, content, lifetime)| Step::Save(key, content, lifetime)),
        1 => (key(), user()).prop_map(|(key, user)| Step::Import(key, user)),
        1 => key().prop_map(Step::Delete),
        1 => (key(), key()).prop_map(|(from, to)| Step::Rename(from, to)),
        1 => Just(Step::Flush),
        4 => prop::sample::select(vec![1_000, 2 * MINUTE, 6 * MINUTE]).prop_map(Step::Pass),
        1 => Just(Step::Sweep),
        2 => user().prop_map(Step::RevokeUser),
        1 => key().prop_map(Step::RevokeKey),
        1 => user().prop_map(Step::RevokeAccount),
        1 => Just(Step::ToggleWrongPath),
    ]
}

proptest! {
    #[test]
    fn histories_follow_the_manual(has_sojourn_users: bool, steps in prop::collection::vec(any_step(), 1..40)) {
        let mut history = History::new(has_sojourn_users);
        for step in steps {
            let used_before = history.used_bytes();
            history.take(step);
            history.check()?;
            if matches!(step, Step::RevokeUser(_) | Step::RevokeKey(_) | Step::RevokeAccount(_)) {
                prop_assert!(history.used_bytes() <= used_before);
            }
        }
    }
}

#[test]
fn reset_bars_a_session_that_has_just_expired() {
    let mut history = History::new(true);
    let save = Step::Save(
        "s:a",
        Content::Session(Library::Laravel, Some("17")),
        MINUTE,
    );
    for step in [save, Step::Pass(2 * MINUTE), Step::Sweep] {
        history.take(step);
    }
    history.world.run(&end_user("17", None));
    history.take(save);
    assert_eq!(history.call(&["GET", "s:a"]), Reply::Null);
}

#[test]
fn bar_with_a_checksum_needs_its_paths() {
    let mut history = History::new(false);
    // the checksum of no paths
    let bar = Entry::plain(&[0; 4], NOW + LONG_LIFETIME, NOW);
    let key = Key::bar(&history.app.key(b"s:a"));
    history.world.entries.put(&key, &bar, 1);
    let visitor = Content::Session(Library::Laravel, None).to_value();
    for admits_visitors in [false, true] {
        history.take(Step::ToggleWrongPath);
        history.call(&["SET", "s:a", &visitor]);
        assert_eq!(
            history.call(&["EXISTS", "s:a"]),
            Reply::one_or_zero(admits_visitors)
        );
    }
}

#[test]
fn bar_reads_as_empty_only_after_the_upgrade() {
    let key = ":1:django.contrib.sessions.cached_dbabc";
    for (is_upgraded, value) in [(false, Reply::Null), (true, Reply::bulk("{}"))] {
        let mut history = History::new(false);
        history.world.is_upgraded = is_upgraded;
        history.call(&["SET", key, r#"{"_auth_user_id":"17"}"#]);
        assert!(history.call(&["SOJOURN.REVOKE", "17"]).is_error());
        assert_eq!(history.call(&["GET", key]), value);
    }
}

#[test]
fn short_bar_keeps_imports_out_for_long() {
    let mut history = History::new(false);
    let session = Content::Session(Library::Starsessions, Some("17"));
    history.take(Step::Save("s:a", session, LONG_LIFETIME));
    history.take(Step::RevokeUser("17"));
    history.take(Step::Pass(10 * MINUTE));
    history.import("s:a", "17");
    assert_eq!(history.call(&["GET", "s:a"]), Reply::Null);
}

#[test]
fn long_bar_locks_no_browser_out() {
    for framework in FRAMEWORKS.iter().chain([&UNKNOWN]) {
        let keeps_id = framework.ids == SessionIds::KeptAtSignIn;
        assert!(
            !keeps_id || framework.bar == BarLength::Short,
            "{}",
            framework.name
        );
    }
}

fn rules_with_issuer(issuer: &str) -> SessionRules {
    let app = AppSessionRules {
        name: "shop".into(),
        keys: AppKeys::Namespace("shop".into()),
        session_prefixes: Vec::new(),
        has_sojourn_users: true,
        user_paths: Vec::new(),
    };
    SessionRules::new("s:", &[], vec![app]).with_issuer(issuer.into())
}

#[test]
fn rules_keep_their_table_until_the_upgrade() {
    let wanted = rules_with_issuer("https://example.com");
    let earlier = wanted.clone().with_table_of(None);
    let held_back = wanted.clone().with_table_of(Some(&earlier));
    assert_eq!(held_back.replacing(Some(&earlier)), None);
    let upgraded = wanted.replacing(Some(&earlier)).expect("replace the rules");
    assert!(upgraded.may_be_outdated(Database::DEFAULT, b"any"));
}

#[test]
fn rules_remember_earlier_issuers() {
    let moved = rules_with_issuer("new")
        .replacing(Some(&rules_with_issuer("old")))
        .expect("replace the rules");
    assert_eq!(rules_with_issuer("old").replacing(Some(&moved)), None);
    let db = Scope::of_namespace("shop");
    for (issuer, subject) in [("old", Some("17")), ("new", Some("17")), ("other", None)] {
        let value =
            format!(r#"{{"_auth_user_id":"5","id_token":{{"iss":"{issuer}","sub":"17"}}}}"#);
        let verdict = moved
            .judge(db.database_at(0), b"a", value.as_bytes())
            .expect("find the session");
        assert_eq!(verdict.token_subject.as_deref(), subject);
    }
}

#[test]
fn inflating_counts_as_work() {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    encoder
        .write_all(&vec![0; 2 * REDIS_VALUE_BYTES_MAX])
        .unwrap();
    let bomb = encoder.finish().unwrap();
    let world = World::new();
    let write = |key: &[u8]| {
        let pairs = [key, &bomb].repeat(1_000);
        let call = Call::new([&b"MSET"[..]].into_iter().chain(pairs));
        replies(world.run(&pipeline(vec![call]))).remove(0)
    };
    assert_eq!(write(b":1:cached"), Reply::OK);
    assert!(write(b":1:django.contrib.sessions.cacheabc").is_error());
}

#[test]
fn rules_without_a_table_are_replaced() {
    let judged = 1_u64.to_le_bytes();
    let stored =
        SessionRules::decode(b"\x01\x01\x02s:\0\0\0", Some(&judged)).expect("decode the rules");
    assert!(stored.are_applied());
    let wanted = SessionRules::new("s:", &[], Vec::new());
    let next = wanted.replacing(Some(&stored)).expect("replace the rules");
    assert_eq!(next.revision, 2);
    assert!(next.has_present_table());
}
