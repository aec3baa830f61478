//! Record: what clients requested, when, and the results.
//!
//! Times are microseconds since the run began, by the monotonic clock of the test process. A
//! request begins before it is sent and ends after its response has arrived.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Instant;

use parking_lot::Mutex;

use super::apps::LogoutToken;
use super::credentials::Credential;

/// The values that the clients write to a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct SessionData {
    pub beers: i64,
    pub n: i64,
}

/// A transaction that moves an amount from the payer to the payee.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Transfer {
    /// Its entry in the ledger; no other transfer has this number.
    pub number: i64,
    pub amount: i64,
}

/// The two keys that transfers change. Both begin at zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Balances {
    pub payer: i64,
    pub payee: i64,
}

/// What the transfers have left on a node at the end.
#[derive(Debug, Clone)]
pub struct Ledger {
    pub slot: usize,
    pub balances: Balances,
    /// The number of each transfer that ran.
    pub numbers: Vec<i64>,
}

/// A request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClientAction {
    SignUp(String),
    /// Begins the session that the record names.
    SignIn(String),
    /// Adds one beer.
    Add,
    /// Sets `n`.
    Write(i64),
    /// Reads with the marker of a recent write: must see everything that was acknowledged before.
    Read,
    /// Reads with the log index of the client's last write: must see that write and all before it.
    OwnRead,
    /// Reads without this marker: may return data up to `max_staleness` old.
    StaleRead,
    /// Asks whether the user is signed in; may be up to `max_staleness` late.
    Ask(Credential),
    /// Signs in to an app through OpenID Connect.
    EnterApp,
    /// Signs out, or ends the token.
    End,
    /// Ends the session from outside: from another session of the same user, or by an operator.
    EndByOther,
    /// The time of the session runs out.
    Expire,
    /// An app saves the old value of a session that has ended.
    Save,
    Transfer(Transfer),
    /// Reads both balances atomically.
    ReadBalances,
}

/// The result of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ActionResult {
    Done,
    Data(SessionData),
    Balances(Balances),
    /// The session does not exist, or the credentials are invalid.
    Gone,
    /// The address already has an account.
    Taken,
    /// Certainly not done.
    Refused,
    /// May have been done.
    Unknown,
    /// A response that the API does not allow.
    Unexpected(String),
}

/// A request with its result.
#[derive(Debug, Clone)]
pub struct RecordedAction {
    /// The number of the session. Sessions are numbered in the order of their sign-ins.
    pub session: Option<usize>,
    /// The slot of the node that received the request.
    pub slot: usize,
    pub action: ClientAction,
    /// The log index in the cookie that an `OwnRead` carried, or that the response to a write has
    /// set; 0 without one.
    pub index: u64,
    pub result: ActionResult,
    pub began_us: i64,
    pub ended_us: i64,
    /// Whether the node was not paused in between.
    pub is_steady: bool,
}

/// A session from which its user has entered an app.
#[derive(Debug, Clone)]
pub struct AppSession {
    /// Its number in the record.
    pub session: usize,
    /// By this name, the app knows the session.
    pub handle: String,
    /// When the app received its tokens.
    pub entered_us: i64,
}

/// All requests, what apps heard of sessions, and the accounts and the ledger on every node at the
/// end.
pub struct RunHistory {
    begun: Instant,
    pub actions: Mutex<Vec<RecordedAction>>,
    pub app_sessions: Mutex<Vec<AppSession>>,
    /// The handles of sessions for which a logout token has arrived, and when.
    pub logout_tokens: Mutex<Vec<(String, i64)>>,
    /// By slot: the addresses that have an account.
    pub accounts: Mutex<Vec<(usize, Vec<String>)>>,
    pub ledgers: Mutex<Vec<Ledger>>,
}

impl RunHistory {
    pub fn new() -> Self {
        Self {
            begun: Instant::now(),
            actions: Mutex::default(),
            app_sessions: Mutex::default(),
            logout_tokens: Mutex::default(),
            accounts: Mutex::default(),
            ledgers: Mutex::default(),
        }
    }

    /// Replaces the logout tokens by these.
    pub fn set_logout_tokens(&self, tokens: Vec<LogoutToken>) {
        let since_start =
            |at: Instant| i64::try_from(at.saturating_duration_since(self.begun).as_micros());
        let with_time = |token: LogoutToken| {
            (
                token.session,
                since_start(token.received).expect("convert the time"),
            )
        };
        *self.logout_tokens.lock() = tokens.into_iter().map(with_time).collect();
    }

    pub fn now_us(&self) -> i64 {
        i64::try_from(self.begun.elapsed().as_micros()).expect("convert the time since the start")
    }

    /// The number of requests by action and result.
    pub fn summary(&self) -> String {
        let actions = self.actions.lock();
        let mut counts: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
        for recorded in actions.iter() {
            *counts
                .entry(recorded.action.name())
                .or_default()
                .entry(recorded.result.name())
                .or_default() += 1;
        }
        let mut out = format!("{} requests", actions.len());
        for (action, results) in counts {
            let results: Vec<String> = results
                .iter()
                .map(|(result, count)| format!("{count} {result}"))
                .collect();
            let _ = write!(out, "\n  {action}: {}", results.join(", "));
        }
        out
    }
}

impl ClientAction {
    fn name(&self) -> &'static str {
        match self {
            Self::SignUp(_) => "sign-up",
            Self::SignIn(_) => "sign-in",
            Self::Add => "add",
            Self::Write(_) => "write",
            Self::Read => "read",
            Self::OwnRead => "own read",
            Self::StaleRead => "stale read",
            Self::Ask(Credential::Cookie) => "ask with the cookie",
            Self::Ask(Credential::ForwardAuth) => "ask as a proxy",
            Self::Ask(Credential::Introspection) => "introspect the cookie",
            Self::Ask(Credential::RedisKey) => "ask the Redis port",
            Self::Ask(Credential::AccessToken) => "ask with an app's token",
            Self::Ask(Credential::PersonalToken) => "ask with a personal token",
            Self::EnterApp => "enter an app",
            Self::End => "sign-out",
            Self::EndByOther => "sign-out elsewhere",
            Self::Expire => "deadline",
            Self::Save => "late save",
            Self::Transfer(_) => "transfer",
            Self::ReadBalances => "read balances",
        }
    }
}

impl ActionResult {
    fn name(&self) -> &'static str {
        match self {
            Self::Done | Self::Data(_) | Self::Balances(_) => "done",
            Self::Gone => "gone",
            Self::Taken => "taken",
            Self::Refused => "refused",
            Self::Unknown => "unknown",
            Self::Unexpected(_) => "unexpected",
        }
    }
}
