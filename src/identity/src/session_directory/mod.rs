//! Session directory: the sessions of all users and apps, for operators and admins.
//!
//! A session's ID is a credential, so everything here names a session by its handle. The command line reads a
//! `list` in the order of the handles, which takes a scan. The console and the API read a `page` of the index,
//! and pass its positions back, so that they never scan. `revoke` and `data` act on what either has found.
//!
//! `holders` knows which app has a key. The `census` counts in the background, and the `indexer` has the leader
//! judge keys again after the rules for sessions have changed.

pub(crate) mod census;
pub(crate) mod data;
pub(crate) mod holders;
mod indexer;
pub(crate) mod list;
pub(crate) mod page;
pub(crate) mod prefix_usage;
pub(crate) mod revoke;
mod signed_in;

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::Overlay;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::app_keys::ALL_UNNAMED_KEYS;
use sojourn_store::state::{
    AppKeys, AppRecord, Entries, Entry, Generation, Key, SessionOwner, SessionPosition, State,
    StoredSessions, Users,
};

use crate::audit::recorder::Recorder;
use crate::local::live_config::LiveConfig;
use crate::sessions::Sessions;
use crate::settings_store::SettingsStore;
use crate::users::admins::Admins;
use crate::users::user_store::UserStore;
use crate::{LiveSession, Session};
use holders::Holders;

/// How often, and in which intervals, a request looks whether an app's sessions are indexed.
const INDEX_CHECKS_MAX: usize = 100;
const INDEX_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Keys in one write, and the bytes of their names.
const BATCH_KEYS: usize = 500;
const BATCH_BYTES: usize = 512 << 10;
/// How many sessions of an app a list reads to learn whether it has signed-in users.
const USER_PROBE_ROWS: usize = 2_000;

pub struct SessionDirectory {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) settings_store: Arc<SettingsStore>,
}

/// The entries at one moment, and which of them are live sessions. Idle ones are among these, so that they can be revoked.
struct LiveSessions<'e> {
    entries: &'e Entries,
    stored: StoredSessions<'e>,
    own_prefix: &'e str,
    now: Millis,
}

impl<'e> LiveSessions<'e> {
    fn new(generation: &'e Generation, own_prefix: &'e str, now: Millis) -> Self {
        Self {
            entries: &generation.entries,
            stored: generation.entries.sessions(),
            own_prefix,
            now,
        }
    }

    fn view(&self) -> Overlay<'e> {
        Overlay::new(self.entries, self.now)
    }

    fn contains(&self, entry: &Entry) -> bool {
        // without rules, only its key tells a visitor's session from other JSON
        let is_known = self.stored.rules.is_some()
            || entry.is_marked_as_session()
            || entry.key().starts_with(self.own_prefix.as_bytes());
        let lasts = || self.stored.is_live(entry, self.now) || self.stored.is_idle(entry, self.now);
        is_known && self.stored.is_session(entry) && lasts()
    }

    fn get(&self, key: &[u8]) -> Option<Entry> {
        self.entries
            .get_raw(key)
            .filter(|entry| self.contains(entry))
    }

    /// The live sessions with these keys.
    fn of_app(&self, keys: &AppKeys) -> impl Iterator<Item = Entry> + use<'_, 'e> {
        let found = self
            .stored
            .find(SessionOwner::App(keys), None, SessionPosition::default());
        found
            .map(|(_, entry)| entry)
            .filter(|entry| self.contains(entry))
    }

    /// Reads all entries.
    fn scan(&self) -> impl Iterator<Item = Entry> {
        self.entries
            .iter_entries()
            .filter(|entry| self.contains(entry))
    }
}

/// Calls `read` outside the async threads.
async fn read_live_sessions<T: Send + 'static>(
    state: &State,
    config: &LiveConfig,
    now: Millis,
    read: impl FnOnce(&LiveSessions<'_>) -> T + Send + 'static,
) -> Result<T> {
    let generation = state.generation();
    let own_prefix = config.load().sessions.prefix.clone();
    let read = move || read(&LiveSessions::new(&generation, &own_prefix, now));
    let result = tokio::task::spawn_blocking(read).await;
    result.map_err(|e| Error::internal("reading sessions", e))
}

impl SessionDirectory {
    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&LiveSessions<'_>) -> T + Send + 'static,
    ) -> Result<T> {
        read_live_sessions(&self.state, &self.config, self.log.now(), read).await
    }

    /// # Errors
    /// `NotFound`; `Conflict` if the app does not use the Redis port.
    fn keys_of_app(&self, name: &str) -> Result<AppKeys> {
        let entry = self.state.live_entry(&Key::app(name), self.log.now());
        let record = entry.and_then(|entry| AppRecord::decode(entry.value()));
        if let Some(app) = record.filter(AppRecord::has_redis_access) {
            return Ok(app.keys);
        }
        if !self.config.load().apps.iter().any(|app| app.name == name) {
            return Err(Error::NotFound(ObjectKind::App));
        }
        let why = format!("the app {name} keeps no sessions here: it does not use the Redis port");
        Err(Error::Conflict(why.into()))
    }

    /// The keys of an app, once the index has all its sessions.
    ///
    /// # Errors
    /// Those of `keys_of_app`; `Unavailable` if indexing takes long.
    async fn indexed_keys_of_app(&self, name: &str) -> Result<AppKeys> {
        let keys = self.keys_of_app(name)?;
        for _ in 0..INDEX_CHECKS_MAX {
            let rules = self.state.generation().entries.sessions().rules;
            if rules.is_some_and(|rules| rules.are_applied_to(&keys)) {
                return Ok(keys);
            }
            tokio::time::sleep(INDEX_CHECK_INTERVAL).await;
        }
        Err(Error::Unavailable(format!(
            "the sessions of {name} are being indexed, after an upgrade or a change of its settings\nhint: try again \
             in a minute"
        )))
    }

    /// These sessions with their apps, and the email addresses of their users.
    async fn describe(&self, entries: Vec<Entry>) -> Result<Vec<LiveSession>> {
        let accounts: Vec<Option<String>> = entries.iter().map(account_of).collect();
        let read_emails = move |users: &Users| {
            let read = |account: Option<String>| account.map_or(Ok(None), |id| users.email_of(&id));
            accounts
                .into_iter()
                .map(read)
                .collect::<io::Result<Vec<_>>>()
        };
        let emails = self.users.query(read_emails).await?;
        let holders = Holders::of(&self.state.generation().entries);
        let describe = |(entry, email): (Entry, Option<String>)| LiveSession {
            app: holders.find(&entry).join(","),
            email: email.unwrap_or_default(),
            ..LiveSession::of(&to_session(entry), &*self.log)
        };
        let mut sessions: Vec<LiveSession> =
            entries.into_iter().zip(emails).map(describe).collect();
        self.mark_visitors(&mut sessions).await?;
        Ok(sessions)
    }

    /// A session without a user is a visitor's only if Sojourn is known to find the users of its app.
    async fn mark_visitors(&self, sessions: &mut [LiveSession]) -> Result<()> {
        let is_in_doubt = |session: &LiveSession| {
            session.created_by_app && session.user.is_empty() && !session.unreadable
        };
        let apps: BTreeSet<String> = sessions
            .iter()
            .filter(|session| is_in_doubt(session))
            .map(|session| session.app.clone())
            .collect();
        let mut has_users = HashMap::new();
        for app in apps {
            let name = app.split(',').next().unwrap_or_default();
            let keys = self
                .keys_of_app(name)
                .unwrap_or_else(|_| ALL_UNNAMED_KEYS.clone());
            let probe = move |live: &LiveSessions<'_>| {
                live.of_app(&keys)
                    .take(USER_PROBE_ROWS)
                    .any(|entry| entry.session_user().is_some())
            };
            has_users.insert(app, self.read(probe).await?);
        }
        for session in sessions.iter_mut().filter(|session| is_in_doubt(session)) {
            session.visitor = has_users.get(&session.app) == Some(&true);
        }
        Ok(())
    }

    async fn describe_one(&self, entry: &Entry) -> Result<LiveSession> {
        let described = self.describe(vec![entry.clone()]).await?.pop();
        described.ok_or(Error::NotFound(ObjectKind::Session))
    }
}

/// The ID or email address of the user of Sojourn to whom a session belongs. There may be no such account.
fn account_of(session: &Entry) -> Option<String> {
    Some(session.session_meta_ref()?.user()?.to_string())
}

/// That, and the account which its ID token names.
fn accounts_of(session: &Entry) -> impl Iterator<Item = String> + use<> {
    let subject = session.token_subject().map(str::to_owned);
    account_of(session).into_iter().chain(subject)
}

/// Whether a session that was found by an account's other name is the account's, and was not found by `name` already.
/// An app's own user may have the same ID.
fn is_only_of_account(session: &Entry, name: Option<&str>) -> bool {
    account_of(session).is_some() && !name.is_some_and(|name| session.has_user(name))
}

fn to_session(entry: Entry) -> Session {
    Session {
        sid: String::new(),
        key: Key::new(entry.key()),
        entry,
    }
}

fn handle_of(entry: &Entry) -> String {
    crate::visitor::session_handle(&Key::new(entry.key()))
}

/// As many of the first keys as fit into one write.
fn first_batch(keys: &[Key]) -> Vec<Key> {
    let mut bytes = 0;
    let fits = |key: &&Key| {
        let is_first = bytes == 0;
        bytes += key.as_bytes().len();
        is_first || bytes <= BATCH_BYTES
    };
    keys.iter()
        .take(BATCH_KEYS)
        .take_while(fits)
        .cloned()
        .collect()
}
