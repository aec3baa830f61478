//! Op: a caller's request to change the replicated state, and its outcome.
//!
//! The leader decides each `Op` once. Ops contain password hashes and session ids, so `Debug`
//! prints only their kind.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::lane_step::LaneStep;
use super::redis::{Commands, Refusal, Reply};
use super::script_change::ScriptChange;
use crate::state::codec::{self, Framed};
use crate::state::sqlite::activity::ActivityEvent;
use crate::state::{Authentication, Entry, Key, SignedIn, UserChange, UserOutcome};

/// A request to change the replicated state.
///
/// Nodes send the number of each variant to the leader: add new ones at the end. A variant and the
/// structs in it cannot grow, because other values follow them, unless they are `Framed<…>`.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum Op {
    /// Begins a session, and ends the one that it replaces.
    BeginSession(Box<BeginSession>),
    /// Changes the value of a live session.
    EditSession(EditSession),
    /// Extends the deadlines of these sessions. Ended sessions are ignored.
    TouchSessions(Vec<Key>),
    /// Ends these sessions because their user signed out. Tombstones protect their keys until the
    /// sessions' absolute deadlines.
    EndSessions(Vec<Key>),
    /// Ends all sessions of a user.
    EndUserSessions(EndUserSessions),
    /// Counts one attempt against each of these budgets, or against none if one of them refuses.
    ConsumeAttempts(Vec<AttemptBudget>),
    /// Takes back counted attempts.
    RefundAttempts(RefundAttempts),
    /// Changes users and ends sessions, both or neither.
    ChangeUser {
        change: UserChange,
        end: Option<EndUserSessions>,
    },
    /// Stores a cluster-wide setting. With `only_if_absent`, an existing value is kept.
    PutSetting {
        name: String,
        value: Bytes,
        only_if_absent: bool,
    },
    /// Replaces the value of a key if it is the expected one; otherwise `Gone`.
    CompareAndSet(CompareAndSet),
    /// Allows a number of uses for a limited time.
    GrantUses { key: Key, uses: u32, ttl_ms: i64 },
    /// Takes one use; `Gone` if none is left.
    ConsumeUse(Key),
    /// Runs an app's Redis commands.
    RunCommands(Box<Commands>),
    /// Removes those of these keys that have expired, and notifies subscribers.
    ExpireKeys(Vec<Key>),
    /// Like [`Op::EndSessions`], but someone other than the session itself ends them: subscribers
    /// see `Revoked` instead of `SignOut`.
    RevokeSessions(Vec<Key>),
    /// Moves one use from `from` to `to`, unless `to` has one already; `Gone` if `from` has none
    /// left.
    TransferUse { from: Key, to: Key },
    /// Runs `op` only if the session that requests it is live; otherwise `Gone`.
    IfSessionLive {
        session: Key,
        #[serde(deserialize_with = "codec::deserialize_nested")]
        op: Box<Op>,
    },
    /// Runs `op` only if all conditions hold; otherwise `Gone`. If `op` has an effect, `change` is
    /// applied with it, and each condition records its use. If `op` is refused, nothing changes.
    When {
        conditions: Vec<Condition>,
        #[serde(deserialize_with = "codec::deserialize_nested")]
        op: Box<Op>,
        change: Option<UserChange>,
    },
    /// Like [`Op::BeginSession`], and records how the user proved who they are.
    BeginProvedSession(Box<Framed<ProvedSession>>),
    /// Records a re-authentication in a live session, and replaces its account cookie. The
    /// session's key and value stay. `Gone` if an app signed the user in.
    RenewAuthentication {
        session: Key,
        authentication: Authentication,
        account_cookie_digest: [u8; 16],
    },
    /// Adds a mail to those that wait to be sent; `Full` if too many wait.
    QueueMail(Box<Framed<QueuedMail>>),
    /// Replaces a mail that waits, and keeps its deadline. `None` removes it, because it was sent
    /// or given up. `Gone` if it does not wait.
    UpdateMail { id: String, mail: Option<Vec<u8>> },
    /// Adds, replaces or removes a grant (`None`) if its value is the expected one; otherwise
    /// `Gone`. A new value ends after `ttl_ms`. `Full` if there are too many grants.
    PutGrant {
        id: String,
        expected: Option<Bytes>,
        value: Option<Bytes>,
        ttl_ms: i64,
    },
    /// Postpones everything about these sessions, because cluster time is about to jump.
    PostponeSessions(Framed<Postponement>),
    /// Replaces the values of several keys if all are the expected ones; otherwise `Gone`.
    CompareAndSetAll(Vec<CompareAndSet>),
    /// Runs `op`. If it has an effect, the same log entry adds the event to the audit log.
    Recorded {
        event: Box<Framed<ActivityEvent>>,
        #[serde(deserialize_with = "codec::deserialize_nested")]
        op: Box<Op>,
    },
    /// Corrects the verdicts of the session rules on these keys, and returns how many it has got to. Without keys,
    /// it waits until all earlier decisions are applied.
    JudgeSessions(Vec<Key>),
    /// Changes nothing, and returns the leader's time once the caller's node has applied all earlier decisions. No
    /// key with a deadline up to that time can be renewed any more.
    SettleTime {
        /// The app whose read waits for it.
        app: String,
    },
    /// Like [`Op::RunCommands`], for a client behind a connector; `Gone` if the client has moved to another node.
    RunInLane(Box<Commands>, Box<Framed<LaneStep>>),
    /// Like [`Op::RevokeSessions`], for sessions that look like those of visitors. Their browsers can store a
    /// visitor's session again after a short wait.
    RevokeVisitorSessions(Vec<Key>),
    /// Stores or removes an app's scripts.
    ChangeScripts { app: String, change: ScriptChange },
    /// Keeps a session after its idle timeout, because it gets a grant; `Gone` unless it is live.
    KeepForGrants(Key),
}

impl Op {
    /// The Redis commands that it runs.
    pub fn commands(&self) -> Option<&Commands> {
        match self {
            Self::RunCommands(commands) | Self::RunInLane(commands, _) => Some(commands),
            _ => None,
        }
    }

    pub fn approx_bytes(&self) -> usize {
        const ITEM_BYTES: usize = 256;
        ITEM_BYTES
            + match self {
                Self::BeginSession(begin) => begin.value.len(),
                Self::EditSession(edit) => edit.merge.len(),
                Self::RunCommands(commands) | Self::RunInLane(commands, _) => {
                    commands.approx_bytes()
                }
                Self::IfSessionLive { op, .. } | Self::When { op, .. } => op.approx_bytes(),
                Self::Recorded { event, op } => event.approx_bytes() + op.approx_bytes(),
                Self::BeginProvedSession(proved) => proved.begin.value.len(),
                Self::QueueMail(queued) => queued.mail.len(),
                Self::UpdateMail { mail, .. } => mail.as_ref().map_or(0, Vec::len),
                Self::CompareAndSet(CompareAndSet { value, .. }) | Self::PutGrant { value, .. } => {
                    value.as_ref().map_or(0, |value| value.len())
                }
                Self::CompareAndSetAll(swaps) => {
                    let values = swaps.iter().flat_map(|swap| [&swap.expected, &swap.value]);
                    values.flatten().map(Bytes::len).sum()
                }
                Self::TouchSessions(keys)
                | Self::EndSessions(keys)
                | Self::RevokeSessions(keys)
                | Self::RevokeVisitorSessions(keys)
                | Self::JudgeSessions(keys)
                | Self::ExpireKeys(keys) => keys.len() * ITEM_BYTES,
                Self::PostponeSessions(postponed) => postponed.keys.len() * ITEM_BYTES,
                Self::ChangeScripts { change, .. } => change.texts().iter().map(Bytes::len).sum(),
                _ => 0,
            }
    }
}

/// Sessions to postpone.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Postponement {
    pub keys: Vec<Key>,
    /// The start of each session. One with another start is left alone, so that a repetition
    /// changes nothing.
    pub starts: Vec<Millis>,
    pub by_ms: i64,
}

/// Replaces a value without a deadline. `None` means that the key does not exist.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct CompareAndSet {
    pub key: Key,
    pub expected: Option<Bytes>,
    pub value: Option<Bytes>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct BeginSession {
    /// The session's key. Refused if it exists or has a tombstone.
    pub key: Key,
    /// The session's value: JSON as express-session writes it.
    pub value: Bytes,
    /// The user who signs in; `None` for an anonymous session.
    pub signed_in: Option<SignedIn>,
    pub idle_timeout_ms: i64,
    pub lifetime_ms: i64,
    /// Whether the cookie survives closing the browser.
    pub remember: bool,
    pub address: String,
    /// Short name of the browser or client.
    pub client_label: String,
    /// The previous session of the same browser, which ends.
    pub replaces: Option<Key>,
    /// The most live sessions of a user; the oldest ones end.
    pub sessions_per_user_max: u32,
    /// Budgets against which this counts as an attempt. Empty for a sign-in, which was counted
    /// before.
    pub attempt_budgets: Vec<AttemptBudget>,
    pub refund: RefundAttempts,
}

/// A new session, and how its user proved who they are.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct ProvedSession {
    pub begin: BeginSession,
    pub authentication: Authentication,
}

/// What must hold when the leader decides an [`Op::When`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Condition {
    /// The token or code with this key ([`Key::used`]) was not used before. The use is remembered
    /// for `ttl_ms`, which must reach to the end of the token's validity.
    Unused { key: Key, ttl_ms: i64 },
    /// The user has this session epoch: since it was read, no credential has changed.
    Epoch { user: String, epoch: u64 },
}

/// A mail to be sent. Only `identity` reads its content.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct QueuedMail {
    /// Unique, never reused.
    pub id: String,
    #[serde(with = "serde_bytes")]
    pub mail: Vec<u8>,
    /// After this time, the mail is dropped.
    pub ttl_ms: i64,
    /// Budgets against which the mail counts as an attempt.
    pub budgets: Vec<AttemptBudget>,
}

/// Attempts that succeeded and so do not count.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RefundAttempts {
    pub reset: Vec<Key>,
    pub decrement: Vec<Key>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct EditSession {
    pub key: Key,
    /// A JSON object that is merged into the value (RFC 7396).
    pub merge: String,
    /// Numbers to add to members. Missing members and those without an integer count as 0.
    pub increments: Vec<(String, i64)>,
    /// The largest size of the new value, in bytes.
    pub value_bytes_max: u64,
}

/// Ends all sessions of a user, except the one in `keep`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EndUserSessions {
    pub user: String,
    /// The user's own session, which continues under the new epoch. If it is not live, nothing
    /// changes, and the outcome is `Gone`.
    pub keep: Option<Key>,
}

/// A number of free attempts, then a waiting time that doubles.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AttemptBudget {
    pub key: Key,
    /// Attempts without a waiting time.
    pub free_attempts: u32,
    /// The first waiting time, in milliseconds. It doubles with each further attempt.
    pub backoff_ms: i64,
    /// The longest waiting time, in milliseconds.
    pub backoff_max_ms: i64,
    /// How long attempts are remembered after the last one, in milliseconds.
    pub forget_after_ms: i64,
}

/// The outcome of an `Op`. A refusal is an outcome, not an error.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum Outcome {
    /// Done.
    Done,
    /// The session as it is after it began or was changed.
    Session(Entry),
    /// The number of sessions that ended.
    Ended(u64),
    /// The session, value or use that the `Op` requires does not exist.
    Gone,
    /// The key exists, or has a tombstone.
    Taken,
    /// The user's epoch has changed since the sign-in read it: all their sessions were ended
    /// meanwhile.
    StaleEpoch,
    /// The new value would be too large, or is no JSON object.
    InvalidValue,
    /// `memory_max` is reached for this kind of write.
    Full,
    /// Too many attempts; the next one is possible after this time.
    RateLimited { wait_ms: i64 },
    /// The current value of the setting.
    Setting(Bytes),
    /// SQLite's answer to a change of users.
    User(UserOutcome),
    /// One reply for each Redis command.
    Replies(Vec<Reply>),
    /// A watched key has changed, so nothing was done (`WATCH`).
    Aborted,
    /// The client's sessions have reached their memory limit.
    ClientQuotaExceeded,
    /// Another node could not read the change, because the cluster is not upgraded yet.
    NeedsUpgrade,
    /// A Redis transaction has met a limit, so nothing was done.
    Refused(Refusal),
    /// The cluster time of the decision.
    Time(Millis),
}

impl Outcome {
    /// The outcome for the caller, once SQLite has answered the user change of the same `Op`.
    ///
    /// The answer replaces the outcome, but `Done` does not replace a session, which the caller
    /// needs. After any other answer, the session has begun nevertheless: effects on entries never
    /// depend on SQLite.
    #[must_use]
    pub fn with_user_answer(self, answer: Option<UserOutcome>) -> Self {
        match (self, answer) {
            (outcome, None | Some(UserOutcome::Recorded))
            | (outcome @ Self::Session(_), Some(UserOutcome::Done)) => outcome,
            (_, Some(answer)) => Self::User(answer),
        }
    }
}

impl fmt::Debug for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::BeginSession(_) => "BeginSession",
            Self::EditSession(_) => "EditSession",
            Self::TouchSessions(_) => "TouchSessions",
            Self::EndSessions(_) => "EndSessions",
            Self::EndUserSessions(_) => "EndUserSessions",
            Self::ConsumeAttempts(_) => "ConsumeAttempts",
            Self::RefundAttempts(_) => "RefundAttempts",
            Self::ChangeUser { .. } => "ChangeUser",
            Self::PutSetting { .. } => "PutSetting",
            Self::CompareAndSet(_) => "CompareAndSet",
            Self::GrantUses { .. } => "GrantUses",
            Self::ConsumeUse(_) => "ConsumeUse",
            Self::RunCommands(_) => "RunCommands",
            Self::ExpireKeys(_) => "ExpireKeys",
            Self::RevokeSessions(_) => "RevokeSessions",
            Self::TransferUse { .. } => "TransferUse",
            Self::IfSessionLive { .. } => "IfSessionLive",
            Self::When { .. } => "When",
            Self::BeginProvedSession(_) => "BeginProvedSession",
            Self::RenewAuthentication { .. } => "RenewProof",
            Self::QueueMail(_) => "QueueMail",
            Self::UpdateMail { .. } => "UpdateMail",
            Self::PutGrant { .. } => "PutGrant",
            Self::PostponeSessions(_) => "PostponeSessions",
            Self::CompareAndSetAll(_) => "CompareAndSetAll",
            Self::Recorded { .. } => "Recorded",
            Self::JudgeSessions(_) => "JudgeSessions",
            Self::SettleTime { .. } => "SettleTime",
            Self::RunInLane(..) => "RunInLane",
            Self::RevokeVisitorSessions(_) => "RevokeVisitorSessions",
            Self::ChangeScripts { .. } => "ChangeScripts",
            Self::KeepForGrants(_) => "KeepForGrants",
        })
    }
}

/// Leaves out values: a setting can be the secret that signs cookies.
impl fmt::Debug for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("Done"),
            Self::Session(entry) => f.debug_tuple("Session").field(entry).finish(),
            Self::Ended(count) => f.debug_tuple("Ended").field(count).finish(),
            Self::Gone => f.write_str("Gone"),
            Self::Taken => f.write_str("Taken"),
            Self::StaleEpoch => f.write_str("StaleEpoch"),
            Self::InvalidValue => f.write_str("InvalidValue"),
            Self::Full => f.write_str("Full"),
            Self::RateLimited { wait_ms } => write!(f, "RateLimited({wait_ms} ms)"),
            Self::Setting(value) => write!(f, "Setting({} bytes)", value.len()),
            Self::User(outcome) => f.debug_tuple("User").field(outcome).finish(),
            Self::Replies(replies) => write!(f, "Replies({})", replies.len()),
            Self::Aborted => f.write_str("Aborted"),
            Self::ClientQuotaExceeded => f.write_str("ClientQuotaExceeded"),
            Self::NeedsUpgrade => f.write_str("NeedsUpgrade"),
            Self::Refused(refusal) => refusal.fmt(f),
            Self::Time(time) => f.debug_tuple("Time").field(time).finish(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{Change, Effect, Record};

    #[test]
    fn refused_user_change_replaces_session() {
        let session = || Outcome::Session(Entry::new_tombstone(1, 1));
        assert_eq!(session().with_user_answer(None), session());
        assert_eq!(
            session().with_user_answer(Some(UserOutcome::Done)),
            session()
        );
        let conflict = Outcome::User(UserOutcome::Conflict);
        assert_eq!(
            session().with_user_answer(Some(UserOutcome::Conflict)),
            conflict
        );
        assert_eq!(
            Outcome::Ended(1).with_user_answer(Some(UserOutcome::Done)),
            Outcome::User(UserOutcome::Done)
        );
    }

    #[test]
    fn nested_ops_are_limited() {
        let nest = |levels: usize| {
            let guard = |op: Op| Op::IfSessionLive {
                session: Key::new("a"),
                op: Box::new(op),
            };
            (0..levels).fold(Op::EndSessions(Vec::new()), |op, _| guard(op))
        };
        assert!(codec::decode::<Op>(&codec::encode(&nest(3))).is_ok());
        assert!(codec::decode::<Op>(&codec::encode(&nest(100))).is_err());
    }

    #[test]
    fn debug_output_contains_no_secret() {
        let change = UserChange::SetPassword {
            user: "u".into(),
            hash: "$argon2id$secret".into(),
            only_if: None,
        };
        let op = Op::PutSetting {
            name: "cookie_secret".into(),
            value: "secret".into(),
            only_if_absent: true,
        };
        let change = Change {
            effects: vec![Effect::Remove(Key::new("sess:secret"))],
            user_change: Some(change),
        };
        let outcome = Outcome::Setting("secret".into());
        let printed = format!(
            "{op:?} {outcome:?} {:?}",
            Record {
                stamp: 1,
                changes: vec![change]
            }
        );
        assert!(
            printed.contains("SetPassword") && !printed.contains("secret"),
            "{printed}"
        );
    }
}
