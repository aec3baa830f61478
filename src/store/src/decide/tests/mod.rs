//! Decide tests: what each `Op` does, alone, in random histories and through Redis commands.

mod app_usage;
mod apps;
mod attempts;
mod authentications;
mod binary_formats;
mod browsers;
mod bulk;
mod collections;
mod conditions;
mod epochs;
mod events;
mod evictions;
mod formats;
mod grants;
mod hash_sessions;
mod histories;
mod lanes;
mod large_collections;
mod large_values;
mod late_saves;
mod limiters;
mod lists;
mod mails;
mod memory;
mod ops;
mod passports;
mod redis_compatibility;
mod replication;
mod revocations;
mod run_modes;
mod scripts;
mod step_limits;
mod streams;
mod transactions;
mod watch;
mod without_rules;
mod work_limit;

use bytes::Bytes;
use sojourn_base::clock::Millis;

use super::decide;
use crate::decide::Overlay;
use crate::decide::{
    AttemptBudget, BeginSession, Call, Commands, CompareAndSet, Condition, EditSession,
    EndUserSessions, Op, Outcome, RefundAttempts, Reply, Scope,
};
use crate::state::{
    AppRecord, AppSessionRules, AuthMethod, AuthMethods, Authentication, Change, Database, Effect,
    Entries, Entry, Key, NEVER, SessionRules, SignedIn, read_epoch,
};

const NOW: Millis = 1_800_000_000_000;
const MINUTE: i64 = 60_000;
const IDLE: i64 = 60 * MINUTE;
const LIFETIME: i64 = 24 * 60 * MINUTE;

fn key(name: &str) -> Key {
    Key::session("sess:", name)
}

/// A sign-in of `user` under epoch 0; `""` begins an anonymous session.
fn begin(name: &str, user: &str) -> BeginSession {
    BeginSession {
        key: key(name),
        value: Bytes::from_static(br#"{"cookie":{}}"#),
        signed_in: (!user.is_empty()).then(|| signed(user, 0)),
        idle_timeout_ms: IDLE,
        lifetime_ms: LIFETIME,
        remember: false,
        address: "192.0.2.1".into(),
        client_label: "Firefox on Linux".into(),
        replaces: None,
        sessions_per_user_max: 3,
        attempt_budgets: Vec::new(),
        refund: RefundAttempts::default(),
    }
}

fn signed(user: &str, epoch: u64) -> SignedIn {
    SignedIn {
        user: user.into(),
        epoch,
        auth_method: AuthMethod::Password,
        account_cookie_digest: [9; 16],
    }
}

fn op(begin: BeginSession) -> Op {
    Op::BeginSession(Box::new(begin))
}

fn edit(name: &str, merge: &str) -> EditSession {
    EditSession {
        key: key(name),
        merge: merge.into(),
        increments: Vec::new(),
        value_bytes_max: 1_000,
    }
}

fn end_user(user: &str, keep: Option<&str>) -> Op {
    Op::EndUserSessions(EndUserSessions {
        user: user.into(),
        keep: keep.map(key),
    })
}

/// An `Op` that uses a code, which is valid for a minute.
fn once(code: u8, op: Op) -> Op {
    let conditions = vec![Condition::Unused {
        key: Key::used(&[code; 32]),
        ttl_ms: MINUTE,
    }];
    Op::When {
        conditions,
        op: Box::new(op),
        change: None,
    }
}

/// A re-authentication by passkey, and a new account cookie.
fn renew_authentication(name: &str, cookie: u8) -> Op {
    let authentication = Authentication {
        methods: AuthMethods::PASSKEY,
        at: NOW,
    };
    Op::RenewAuthentication {
        session: key(name),
        authentication,
        account_cookie_digest: [cookie; 16],
    }
}

fn budget(name: &str) -> AttemptBudget {
    AttemptBudget {
        key: Key::attempts("test", name),
        free_attempts: 3,
        backoff_ms: 1_000,
        backoff_max_ms: 4_000,
        forget_after_ms: 60_000,
    }
}

/// Commands that run as one step.
fn transaction(scope: Scope, calls: Vec<Call>) -> Op {
    Op::RunCommands(Box::new(Commands {
        scope,
        calls,
        watched: Vec::new(),
        is_atomic: true,
    }))
}

fn commands(scope: Scope, calls: &[&[&str]]) -> Op {
    transaction(scope, calls.iter().map(|args| Call::new(*args)).collect())
}

/// Commands of which the leader may leave some to another step.
fn pipeline(calls: Vec<Call>) -> Op {
    Op::RunCommands(Box::new(Commands {
        scope: Scope::of_admin(),
        calls,
        watched: Vec::new(),
        is_atomic: false,
    }))
}

/// The replies of commands, or the one error with which a limit has refused all of them.
fn replies(outcome: Outcome) -> Vec<Reply> {
    match outcome {
        Outcome::Replies(replies) => replies,
        Outcome::Refused(refusal) => vec![refusal.error],
        other => panic!("the commands were refused: {other:?}"),
    }
}

fn text(reply: &Reply) -> String {
    match reply {
        Reply::Bulk(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        Reply::Value(entry) => String::from_utf8_lossy(entry.value()).into_owned(),
        Reply::Error(text) | Reply::Status(text) => text.clone().into_owned(),
        other => format!("{other:?}"),
    }
}

/// Stores the rules of a cluster with the default settings and the app of [`apps::scope`], as fully applied.
fn store_session_rules(entries: &Entries) {
    store_rules_of_apps(entries, &[("blog", "sess:")]);
}

/// Like [`store_session_rules`], for apps with these names and prefixes.
fn store_rules_of_apps(entries: &Entries, apps: &[(&str, &str)]) {
    let apps = apps.iter().map(|&(name, prefix)| AppSessionRules {
        name: name.into(),
        keys: prefix.into(),
        session_prefixes: Vec::new(),
        has_sojourn_users: false,
        user_paths: Vec::new(),
    });
    let rules = SessionRules::new("sess:", &[], apps.collect());
    let put = |key: Key, value: &[u8]| entries.put(&key, &Entry::plain(value, NEVER, 0), 0);
    put(Key::session_rules(), &rules.encode());
    put(Key::judged_revision(), &rules.revision.to_le_bytes());
}

/// What a leader needs to decide: the entries, the time, and whether the upgrade is complete.
struct World {
    entries: Entries,
    now: Millis,
    is_upgraded: bool,
}

impl World {
    fn new() -> Self {
        let entries = Entries::new();
        store_session_rules(&entries);
        Self {
            entries,
            now: NOW,
            is_upgraded: true,
        }
    }

    fn without_rules() -> Self {
        Self {
            entries: Entries::new(),
            now: NOW,
            is_upgraded: true,
        }
    }

    fn decide(&self, op: &Op) -> (Change, Outcome) {
        let mut view = Overlay::new(&self.entries, self.now).with_upgrade(self.is_upgraded);
        decide(&mut view, op)
    }

    /// Decides an `Op` and applies the change.
    fn run(&self, op: &Op) -> Outcome {
        let (change, outcome) = self.decide(op);
        self.apply(&change);
        outcome
    }

    fn apply(&self, change: &Change) {
        for effect in &change.effects {
            self.entries.apply(effect, 1);
        }
    }

    /// Runs a command of this client.
    fn call_as(&self, scope: &Scope, args: &[&str]) -> Reply {
        replies(self.run(&commands(scope.clone(), &[args]))).remove(0)
    }

    /// Runs a command of a client with access to all keys.
    fn command(&self, args: &[&str]) -> Reply {
        self.call_as(&Scope::of_admin(), args)
    }

    fn put_setting(&self, name: &str, value: impl Into<Bytes>) {
        self.run(&Op::PutSetting {
            name: name.into(),
            value: value.into(),
            only_if_absent: false,
        });
    }

    fn begin(&self, name: &str, user: &str) -> Entry {
        match self.run(&op(begin(name, user))) {
            Outcome::Session(entry) => entry,
            other => panic!("the session did not begin: {other:?}"),
        }
    }

    fn get(&self, name: &str) -> Option<Entry> {
        self.entries.get(&key(name))
    }

    fn epoch(&self, user: &str) -> u64 {
        read_epoch(
            self.entries
                .get(&Key::epoch(user))
                .filter(|entry| entry.is_live(self.now)),
        )
    }

    /// Whether the session would be accepted: it has not expired, and belongs to the user's current
    /// epoch.
    fn is_live(&self, name: &str) -> bool {
        let meta = self
            .get(name)
            .filter(|entry| entry.is_live(self.now))
            .and_then(|entry| entry.session_meta());
        meta.is_some_and(|meta| {
            meta.signed_in
                .is_none_or(|signed| signed.epoch == self.epoch(&signed.user))
        })
    }
}
