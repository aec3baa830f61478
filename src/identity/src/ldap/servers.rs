//! Servers: finds a server that accepts `bind_dn`, without locking that account with a stale password.
//!
//! When a server refuses `bind_password`, an attempt counter in the log starts a pause, during which no node
//! sends that password. Only the caller that starts the pause, or the first caller after it, may still try.
//!
//! A node's binds at one server wait for the answer to the first bind. So simultaneous sign-ins cause at most
//! one refusal for each node, and one at a second server. If the first bind is accepted, the others proceed
//! together: on a slow link, they would time out one behind the other.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use sojourn_base::config::LdapConfig;
use sojourn_base::hex;
use sojourn_base::limits::ldap::{
    BIND_PASSWORD_ATTEMPTS, FAILED_SERVER_TIMEOUT, READ_BYTES_MAX, READ_TIMEOUT,
    REFUSING_SERVERS_MAX, SERVER_TIMEOUT, SIGN_IN_BYTES_MAX,
};
use sojourn_store::decide::{Op, Outcome, RefundAttempts};
use sojourn_store::state::{Key, codec};
use tokio::sync::Semaphore;

use super::Ldap;
use super::connection::{Connection, ReaderBind, within};
use super::status::{LdapProblem, LdapProblemKind};
use crate::users::rate_limit::budget;

/// The label for deriving the HMAC key that hides `bind_password` in the name of its attempt counter.
const KEY_PURPOSE: &str = "sojourn ldap bind";

/// Why the directory is searched.
/// This sets the limits, and whether a refused `bind_password` is retried at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    SignIn,
    ScheduledSync,
    /// An admin or operator runs a sync, a dry run or a link.
    /// This tries even a recently refused `bind_password`.
    Command,
}

impl Occasion {
    /// The timeout for all searches at one server, and the most bytes that the server may send.
    fn limits(self) -> (Duration, usize) {
        match self {
            Self::SignIn => (SERVER_TIMEOUT, SIGN_IN_BYTES_MAX),
            Self::ScheduledSync | Self::Command => (READ_TIMEOUT, READ_BYTES_MAX),
        }
    }
}

/// The state of one search while it tries the servers in `urls`, one after another.
struct Round<'a> {
    directory: &'a LdapConfig,
    /// The key of the attempt counter that pauses binds after a server has refused `bind_password`.
    ///
    /// The counter is reset when a server accepts the password.
    pause_key: Key,
    ignores_pause: bool,
    refusals_left: usize,
}

impl Ldap {
    /// Binds as `bind_dn` and runs `search` at each server in turn.
    /// Returns the first success and that server's URL.
    ///
    /// The primary server comes first even if it was down last time, because the others may lag. Only a
    /// server that has refused `bind_dn` moves to the end, for sign-ins.
    pub(super) async fn search_any_server<T, F>(
        &self,
        directory: &LdapConfig,
        occasion: Occasion,
        search: impl Fn(Connection) -> F,
    ) -> Result<(T, String), LdapProblem>
    where
        F: Future<Output = Result<T, LdapProblem>>,
    {
        let failures = match occasion {
            Occasion::SignIn => self.last_contact.lock().failures.clone(),
            Occasion::ScheduledSync | Occasion::Command => HashMap::new(),
        };
        let mut urls: Vec<&String> = directory.urls.iter().collect();
        // a refusal at each sign-in would lock `bind_dn`
        urls.sort_by_key(|url| failures.get(*url) == Some(&LdapProblemKind::BindRefused));
        let (time, budget_bytes) = occasion.limits();
        let mut round = Round {
            directory,
            pause_key: self.pause_key(directory),
            ignores_pause: occasion == Occasion::Command,
            refusals_left: REFUSING_SERVERS_MAX,
        };
        let mut problems: Vec<LdapProblem> = Vec::new();
        for (position, url) in urls.clone().into_iter().enumerate() {
            let attempt = async {
                let connection = self.open_as_reader(url, budget_bytes, &mut round).await?;
                within(time, url, search(connection)).await
            };
            let has_substitute = urls[position..]
                .iter()
                .any(|later| !failures.contains_key(*later));
            let result = if failures.contains_key(url) && has_substitute {
                within(FAILED_SERVER_TIMEOUT, url, attempt).await
            } else {
                attempt.await
            };
            match result {
                Ok(found) => {
                    self.last_contact.lock().failures.remove(url);
                    return Ok((found, url.clone()));
                }
                Err(problem) => {
                    self.last_contact
                        .lock()
                        .failures
                        .insert(url.clone(), problem.kind);
                    problems.push(problem);
                }
            }
            if round.refusals_left == 0 {
                break;
            }
        }
        problems.sort_by_key(|it| it.kind != LdapProblemKind::BindRefused);
        let messages: Vec<&str> = problems.iter().map(|it| &*it.message).collect();
        let first = problems.first();
        let kind = first.map_or(LdapProblemKind::Unreachable, |it| it.kind);
        let hint = first.map_or("", |it| &it.hint);
        Err(LdapProblem::new(kind, messages.join("; "), hint))
    }

    async fn open_as_reader(
        &self,
        url: &str,
        budget_bytes: usize,
        round: &mut Round<'_>,
    ) -> Result<Connection, LdapProblem> {
        let open = within(SERVER_TIMEOUT, url, async {
            let connection = Connection::open(url, &self.http_client, budget_bytes).await?;
            Ok((connection, self.bind_queue(url).acquire_owned().await))
        });
        let (mut connection, turn) = open.await?;
        let was_refused = self
            .state
            .live_entry(&round.pause_key, self.log.now())
            .is_some();
        let is_retry = was_refused && !round.ignores_pause;
        if is_retry {
            self.start_pause(round).await;
            if !round.ignores_pause {
                return Err(paused_problem());
            }
        }
        // a timeout keeps the pause, because the server may only be slow to refuse
        let bind = async { Ok(connection.bind_as_reader(round.directory).await) };
        let answer = within(SERVER_TIMEOUT, url, bind).await?;
        if is_retry
            && answer
                .as_ref()
                .is_err_and(|it| it.kind == LdapProblemKind::Unreachable)
        {
            // a server that is shutting down says nothing about the password
            let refund = RefundAttempts {
                reset: Vec::new(),
                decrement: vec![round.pause_key.clone()],
            };
            self.end_pause(refund).await;
            round.ignores_pause = false;
        }
        if let ReaderBind::WrongPassword(problem) = answer? {
            round.refusals_left -= 1;
            self.start_pause(round).await;
            // the next bind in the queue must also see a pause that another node has started
            self.log.refresh().await.ok();
            return Err(problem);
        }
        if was_refused {
            let refund = RefundAttempts {
                reset: vec![round.pause_key.clone()],
                decrement: Vec::new(),
            };
            self.end_pause(refund).await;
        }
        if let Ok(turn) = turn {
            // lets all that wait go on without a turn
            turn.semaphore().close();
        }
        Ok(connection)
    }

    /// Pauses the use of `bind_password` on all nodes, except for this `round`, which may go on trying.
    ///
    /// If an earlier pause is still running and `round` has no right to ignore it, the round tries no further
    /// server.
    async fn start_pause(&self, round: &mut Round<'_>) {
        let attempt = budget(BIND_PASSWORD_ATTEMPTS, round.pause_key.clone());
        let outcome = self.log.submit(Op::ConsumeAttempts(vec![attempt])).await;
        round.ignores_pause |= matches!(outcome, Ok(Outcome::Done));
        if !round.ignores_pause {
            round.refusals_left = 0;
        }
    }

    async fn end_pause(&self, refund: RefundAttempts) {
        if let Err(error) = self.log.submit(Op::RefundAttempts(refund)).await {
            tracing::warn!(%error, "could not end the pause of bind_password; hint: run `sojourn ldap sync`");
        }
    }

    fn bind_queue(&self, url: &str) -> Arc<Semaphore> {
        let mut contact = self.last_contact.lock();
        let queues = &mut contact.bind_queues;
        queues.retain(|_, queue| Arc::strong_count(queue) > 1 && !queue.is_closed());
        let queue = queues.entry(url.to_owned());
        queue.or_insert_with(|| Arc::new(Semaphore::new(1))).clone()
    }

    /// The key of the attempt counter that pauses binds after a server has refused `bind_password`.
    ///
    /// The key depends on `urls`, `bind_dn` and the password, so corrected settings are tried at once.
    fn pause_key(&self, directory: &LdapConfig) -> Key {
        let password = directory.bind_password.expose();
        let settings = codec::encode(&(&directory.urls, &directory.bind_dn, password));
        let key = self.log.derived_key(KEY_PURPOSE);
        let mac = Hmac::<Sha256>::new_from_slice(&key).expect("HMAC takes keys of any length");
        let digest = mac.chain_update(settings).finalize().into_bytes();
        Key::attempts("ldap-bind", &hex::encode(&digest[..16]))
    }
}

fn paused_problem() -> LdapProblem {
    let message = "the directory refuses bind_dn or its password; further tries are paused, so that they do not \
                   lock that account";
    let hint = "check bind_dn and bind_password; `sojourn ldap sync` tries again at once";
    LdapProblem::new(LdapProblemKind::BindRefused, message.into(), hint)
}
