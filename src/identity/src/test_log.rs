//! In-memory log: an [`Identity`] over its own state and a log that decides and applies each `Op`
//! at once, for tests.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sha2::Digest as _;
use sojourn_base::clock::Millis;
use sojourn_base::config::{Config, SettingsFile, SettingsSources};
use sojourn_base::error::{Error, Result};
#[cfg(test)]
use sojourn_passwords::HashPool;
use sojourn_store::decide::{Op, Outcome, Overlay, decide};
use sojourn_store::replicated_log::{BoxFuture, Confirmation, Consistency, ReplicatedLog};
use sojourn_store::state::format::NEWEST;
use sojourn_store::state::{
    Change, ClusterFormat, Effect, Entry, Key, NEVER, Record, State, UserOutcome, codec,
};
use tokio::sync::Notify;

use crate::local::live_config::ActiveSettings;
use crate::{
    Client, CryptoCosts, DeviceCookie, EarlierRows, Identity, IdentitySettings, ImportOptions,
    ImportRow,
};

/// Signs the session cookies.
pub const COOKIE_SECRET: &[u8] = b"a secret for tests alone, 32 byte";
/// Cluster time at the beginning of every test.
const NOW: Millis = 1_790_000_000_000;

/// The outcome of an `Op` that the log must not decide.
type Intercept = Box<dyn Fn(&Op) -> Option<Result<Outcome>> + Send>;

/// How long a test waits for an `Op` that it holds.
const HOLD_TIMEOUT: Duration = Duration::from_secs(20);

/// An `Op` that waits before it is decided, so that a test can do something in between.
#[derive(Clone)]
pub struct HeldOp {
    is_held: fn(&Op) -> bool,
    has_arrived: Arc<Notify>,
    may_continue: Arc<Notify>,
}

impl HeldOp {
    /// Waits for the `Op`, lets `event` happen, and has the `Op` decided then.
    pub async fn interrupt<T>(&self, event: impl Future<Output = T>) -> T {
        tokio::time::timeout(HOLD_TIMEOUT, self.has_arrived.notified())
            .await
            .expect("wait for the Op");
        let result = event.await;
        self.may_continue.notify_one();
        result
    }
}

/// A log without files. It decides alone, but a test can pretend that other nodes decide, too.
pub struct InMemoryLog {
    state: Arc<State>,
    index: AtomicU64,
    format: AtomicU32,
    now: AtomicI64,
    intercept: Mutex<Intercept>,
    /// What others have decided, and this node has not applied yet.
    missed: Mutex<Vec<Record>>,
    /// What the leader has decided, and commits only before it decides the next `Op`.
    uncommitted: Mutex<Vec<Record>>,
    /// How often this node has caught up.
    refreshes: AtomicI64,
    /// Its state is fresh from this refresh on.
    fresh_from: AtomicI64,
    held: Mutex<Option<HeldOp>>,
    /// The `Op`s whose answers get lost.
    is_answer_lost: Mutex<fn(&Op) -> bool>,
}

impl InMemoryLog {
    /// From now on, decides each `Op` that matches, and answers `OutcomeUnknown`.
    pub fn lose_answers(&self, is_lost: fn(&Op) -> bool) {
        *self.is_answer_lost.lock() = is_lost;
    }

    /// From now on, answers `Unavailable` to each `Op` that matches.
    pub fn refuse_ops(&self, is_refused: fn(&Op) -> bool) {
        let refused = || Err(Error::Unavailable("the test's log refuses this".into()));
        *self.intercept.lock() = Box::new(move |op| is_refused(op).then(refused));
    }

    /// Holds the next `Op` that matches, and only that one.
    pub fn hold_op(&self, is_held: fn(&Op) -> bool) -> HeldOp {
        let held = HeldOp {
            is_held,
            has_arrived: Arc::default(),
            may_continue: Arc::default(),
        };
        *self.held.lock() = Some(held.clone());
        held
    }

    /// Lets cluster time and the wall clock advance.
    pub fn advance(&self, ms: i64) {
        self.now.fetch_add(ms, Ordering::SeqCst);
    }

    /// Tells `identity` that the cluster writes this format.
    pub fn set_format(&self, number: u32) {
        self.format.store(number, Ordering::Relaxed);
    }

    /// How many `Op`s were decided so far.
    pub fn decided_count(&self) -> u64 {
        self.index.load(Ordering::SeqCst)
    }

    /// Lets other nodes decide `op` while this one stands still. It learns of that when it catches
    /// up.
    pub fn miss(&self, op: &Op) {
        let (record, _) = self.decide(op);
        self.missed.lock().push(record);
        self.fresh_from
            .store(self.refreshes.load(Ordering::SeqCst) + 1, Ordering::SeqCst);
    }

    /// Decides `op` now, and commits it as late as possible.
    pub fn commit_late(&self, op: &Op) {
        self.uncommitted.lock().push(self.decide(op).0);
    }

    pub fn state(&self) -> Arc<State> {
        self.state.clone()
    }

    /// From now on, this node catches up so slowly that its state is never fresh.
    pub fn lag_behind(&self) {
        self.fresh_from.store(i64::MAX - 1, Ordering::SeqCst);
    }

    /// From now on, no leader answers.
    pub fn cut_off(&self) {
        self.fresh_from.store(i64::MAX, Ordering::SeqCst);
    }

    fn decide(&self, op: &Op) -> (Record, Outcome) {
        let generation = self.state.generation();
        let now = self.now();
        let (change, outcome) = decide(
            &mut Overlay::new(&generation.entries, now).with_users(&generation.users),
            op,
        );
        (
            Record {
                stamp: now,
                changes: vec![change],
            },
            outcome,
        )
    }

    fn decide_and_apply(&self, op: &Op) -> Result<Outcome> {
        if let Some(outcome) = (self.intercept.lock())(without_event(op)) {
            return outcome;
        }
        self.missed.lock().append(&mut self.uncommitted.lock());
        self.apply_missed()?;
        let (record, outcome) = self.decide(op);
        Ok(outcome.with_user_answer(self.apply(&record)?))
    }

    fn apply_missed(&self) -> Result<()> {
        let missed = std::mem::take(&mut *self.missed.lock());
        missed
            .iter()
            .try_for_each(|record| self.apply(record).map(|_| ()))
    }

    fn apply(&self, record: &Record) -> Result<Option<UserOutcome>> {
        let index = self.index.fetch_add(1, Ordering::SeqCst) + 1;
        let outcomes = self
            .state
            .apply(&[(index, record)])
            .map_err(|e| Error::internal("applying", e))?;
        Ok(outcomes.into_iter().flatten().next().flatten())
    }
}

/// Tests choose an `Op` by what it does, whether or not it is recorded.
fn without_event(op: &Op) -> &Op {
    match op {
        Op::Recorded { op, .. } => op,
        op => op,
    }
}

impl ReplicatedLog for InMemoryLog {
    fn submit(&self, op: Op) -> BoxFuture<'_, Result<Outcome>> {
        Box::pin(async move {
            let held = self
                .held
                .lock()
                .take_if(|held| (held.is_held)(without_event(&op)));
            if let Some(held) = held {
                held.has_arrived.notify_one();
                held.may_continue.notified().await;
            }
            let outcome = self.decide_and_apply(&op);
            if (self.is_answer_lost.lock())(without_event(&op)) {
                Err(Error::OutcomeUnknown)
            } else {
                outcome
            }
        })
    }

    fn now(&self) -> Millis {
        self.now.load(Ordering::SeqCst)
    }

    fn wall_clock(&self) -> Millis {
        self.now()
    }

    fn last_confirmation(&self) -> Confirmation {
        Confirmation {
            boot_us: self.refreshes.load(Ordering::SeqCst),
            wall_offset_us: 0,
        }
    }

    fn allows(&self, confirmed: Confirmation, _: Consistency) -> bool {
        confirmed.boot_us >= self.fresh_from.load(Ordering::SeqCst)
    }

    fn refresh(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            if self.fresh_from.load(Ordering::SeqCst) == i64::MAX {
                return Err(Error::Unavailable("the test has cut this node off".into()));
            }
            self.apply_missed()?;
            self.refreshes.fetch_add(1, Ordering::SeqCst);
            Ok(())
        })
    }

    fn refresh_or_allow_stale(&self) -> BoxFuture<'_, Result<Consistency>> {
        Box::pin(async { self.refresh().await.map(|()| Consistency::Fresh) })
    }

    fn derived_key(&self, purpose: &str) -> [u8; 32] {
        sha2::Sha256::digest(purpose).into()
    }

    fn data_key(&self) -> BoxFuture<'_, Result<[u8; 32]>> {
        Box::pin(async { Ok([7; 32]) })
    }

    fn known_data_key(&self) -> Option<[u8; 32]> {
        Some([7; 32])
    }

    fn is_leader(&self) -> bool {
        true
    }

    fn is_single_node(&self) -> bool {
        true
    }

    fn member_names(&self, own_name: &str) -> std::collections::BTreeMap<u64, String> {
        [(1, own_name.to_owned())].into()
    }

    fn other_nodes(&self) -> Vec<u64> {
        Vec::new()
    }

    fn ask_node(&self, _: u64, _: bytes::Bytes) -> BoxFuture<'_, Result<bytes::Bytes>> {
        Box::pin(async { Err(Error::Unavailable("there is no other node".into())) })
    }

    fn answer_questions(&self, _: Arc<dyn sojourn_store::replicated_log::QuestionHandler>) {}

    fn set_receiver_counter(&self, _: Arc<dyn sojourn_store::decide::redis::ReceiverCounter>) {}

    fn format(&self) -> u32 {
        self.format.load(Ordering::Relaxed)
    }
}

impl Identity {
    /// The state and the log, from which a test builds a service of a higher crate.
    pub fn store_for_tests(&self) -> (Arc<State>, Arc<dyn ReplicatedLog>) {
        (self.replica.state.clone(), self.log.clone())
    }

    /// An empty service with the default settings, and its log. Needs a tokio runtime.
    pub fn with_in_memory_log() -> (Self, Arc<InMemoryLog>) {
        let sources = SettingsSources {
            file: SettingsFile::Optional("/nonexistent".into()),
            environment: Vec::new(),
            flags: Vec::new(),
        };
        Self::with_config(Config::load(&sources).expect("load the defaults"))
    }

    /// The same with these settings.
    pub fn with_config(config: Config) -> (Self, Arc<InMemoryLog>) {
        let dir = tempfile::tempdir().expect("create a directory");
        let state = Arc::new(State::open(dir.path()).expect("open an empty state"));
        // changes to users have the effect of the newest format
        let format = codec::encode(&ClusterFormat {
            number: NEWEST,
            version: String::new(),
        });
        let put =
            |name, value: &[u8]| Effect::Put(Key::setting(name), Entry::plain(value, NEVER, NOW));
        let effects = vec![put("format", &format), put("cookie_secret", COOKIE_SECRET)];
        let record = Record {
            stamp: NOW,
            changes: vec![Change {
                effects,
                user_change: None,
            }],
        };
        state.apply(&[(0, &record)]).expect("set the format");
        let intercept: Mutex<Intercept> = Mutex::new(Box::new(|_| None));
        let log = Arc::new(InMemoryLog {
            state: state.clone(),
            index: AtomicU64::new(0),
            now: AtomicI64::new(NOW),
            intercept,
            held: Mutex::default(),
            is_answer_lost: Mutex::new(|_| false),
            missed: Mutex::default(),
            uncommitted: Mutex::default(),
            format: AtomicU32::new(NEWEST),
            refreshes: AtomicI64::new(0),
            fresh_from: AtomicI64::new(0),
        });
        let settings = IdentitySettings {
            config,
            hash_threads: 1,
            costs: CryptoCosts::insecure_for_tests(),
            events: Arc::default(),
            conversion: None,
        };
        (
            Self::open(state, log.clone(), settings).expect("start the password threads"),
            log,
        )
    }

    /// As if the settings named a mail server.
    pub fn enable_mail(&self) {
        self.outbox.set_enabled(true);
    }

    /// Changes the settings, as a restart with another file would.
    pub fn edit_config(&self, edit: impl FnOnce(&mut Config)) {
        let mut config = Config::clone(&self.config.load());
        edit(&mut config);
        let active = ActiveSettings::local(
            config,
            None,
            &self.replica.state,
            &self.settings.http_client,
        );
        self.config.active.store(Arc::new(active));
    }

    /// Lets every approved user sign in to the OIDC client with this name.
    #[cfg(test)]
    pub(crate) fn allow_everyone_at(&self, app: &str) {
        use sojourn_base::config::{AccessRule, Policy, RuleScope};

        let rule = AccessRule {
            target: RuleScope::App(app.to_owned()).into(),
            policy: Policy::everyone(),
        };
        self.edit_config(|config| config.access.push(rule));
    }

    /// New services over the same state, which hash passwords in this pool.
    #[cfg(test)]
    pub(crate) fn with_hash_pool(self, pool: HashPool) -> Self {
        let config = Config::clone(&self.config.load());
        let state = self.replica.state.clone();
        let costs = CryptoCosts::insecure_for_tests();
        Self::wire(state, self.log, config, pool, costs, Arc::default()).expect("prepare TLS")
    }

    /// The same with real costs, for tests of what happens while a password is hashed.
    #[cfg(test)]
    pub(crate) fn with_slow_hashes(self) -> Self {
        let has_mail = self.outbox.is_enabled();
        let pool = HashPool::new(1, CryptoCosts::production().passwords);
        let identity = self.with_hash_pool(pool.expect("start the password thread"));
        identity.outbox.set_enabled(has_mail);
        identity
    }

    /// Imports an account with this id.
    pub async fn import_for_tests(&self, id: &str, email: &str) {
        let row = ImportRow {
            id: id.to_owned(),
            email: email.to_owned(),
            ..ImportRow::default()
        };
        let mut earlier = EarlierRows::default();
        let options = ImportOptions::default();
        let report = self
            .import
            .import_accounts(vec![row], &options, &mut earlier)
            .await;
        assert_eq!(report.expect("import the account").refused, []);
    }

    /// A service whose log refuses everything. Needs a tokio runtime.
    pub fn with_failing_log() -> Self {
        let (identity, log) = Self::with_in_memory_log();
        log.refuse_ops(|_| true);
        identity
    }
}

/// A client at a fixed address.
pub fn client() -> Client {
    Client {
        language: None,
        remember: None,
        address: [192, 0, 2, 7].into(),
        user_agent: String::new(),
        device_cookie: DeviceCookie::default(),
    }
}

#[tokio::test]
async fn uncounted_attempt_verifies_no_password() {
    let (identity, log) = Identity::with_in_memory_log();
    *log.intercept.lock() = Box::new(|_| Some(Ok(Outcome::Full)));
    let form = crate::PasswordSignIn {
        email: "ada@example.com".into(),
        password: "a password".into(),
    };
    assert!(matches!(
        identity
            .sign_in
            .with_password(form, &crate::Visitor::default(), &client())
            .await,
        Err(Error::Full)
    ));
}
