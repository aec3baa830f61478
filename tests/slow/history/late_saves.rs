//! Late saves: an app saves a session that has ended during one of its requests. Whatever has ended
//! the session, it must not come back.
//!
//! These sessions have short time limits: those of `cluster`'s settings, from which only "remember
//! me" is exempt.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use reqwest::header::COOKIE;
use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_control::SessionRequest;
use tokio::time::{Instant, sleep, sleep_until};

use super::client::{HistoryClient, HistorySession, SignInForm, common_result, send};
use super::cluster::{IDLE_TIMEOUT, SESSION_LIFETIME};
use super::credentials::{Credential, run_as_shop};
use super::record::{ActionResult, ClientAction};
use super::workload::WorkloadState;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::PASSWORD;

/// How long before its deadline a session is signed out, and how long after that a request may
/// still save it.
const BEFORE_DEADLINE: Duration = Duration::from_secs(1);
/// How often a node is asked whether a session has reached its end.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long after its end a session may seem to live on a node whose clock is slightly late.
const CLOCK_SKEW: Duration = Duration::from_millis(500);

/// What ends a session.
#[derive(Debug, Clone, Copy)]
pub enum SessionEnd {
    /// Its user signs out, shortly before the deadline.
    SignOut,
    /// An operator ends all sessions of the user.
    Revocation,
    /// The user sets a new password in another session.
    NewPassword,
    /// Nobody uses it.
    IdleTimeout,
    /// It is used until its absolute deadline.
    Deadline,
}

impl SessionEnd {
    pub const ALL: [Self; 5] = [
        Self::SignOut,
        Self::Revocation,
        Self::NewPassword,
        Self::IdleTimeout,
        Self::Deadline,
    ];

    /// Whether the session needs the short time limits.
    fn is_timed(self) -> bool {
        !matches!(self, Self::Revocation | Self::NewPassword)
    }
}

/// A session that will end, and what its user knows.
struct EndingSession {
    client: HistoryClient,
    email: String,
    session: HistorySession,
    began: Instant,
    /// When its time may run out at the earliest: without a leader, no use is recorded.
    earliest_end_us: i64,
}

impl WorkloadState {
    /// Until the run is over: begins a session, ends it in this way, saves it as an app does whose
    /// request has taken longer, and asks for it everywhere.
    pub async fn save_late(self: Arc<Self>, end: SessionEnd, mut rng: SeededRng) {
        while !self.is_over.load(Ordering::SeqCst) {
            sleep(Duration::from_millis(20)).await;
            let Some(ending) = self.begin_session(end, &mut rng).await else {
                continue;
            };
            let EndingSession {
                client, session, ..
            } = &ending;
            // the app reads the session at the beginning of its request
            let slot = self.pick_node(&mut rng).await;
            let read = run_as_shop(
                &client.nodes[slot],
                &client.apps,
                &["get", &session.held.redis_key()],
            )
            .await;
            let Some(value) = read
                .as_deref()
                .ok()
                .and_then(|reply| reply.strip_prefix('$'))
            else {
                continue;
            };
            if !self.end_session(end, &ending, &mut rng).await {
                continue;
            }
            for _ in 0..2 {
                client
                    .save(self.pick_node(&mut rng).await, session, value)
                    .await;
                sleep(Duration::from_millis(rng.below(500))).await;
            }
            self.ask_for_a_while(client, std::slice::from_ref(session), &mut rng)
                .await;
        }
    }

    /// Signs up a new user, and signs in.
    async fn begin_session(&self, end: SessionEnd, rng: &mut SeededRng) -> Option<EndingSession> {
        let client = self.new_client();
        let email = format!("late{}@example.com", client.user);
        if client.sign_up(self.pick_node(rng).await, &email).await != ActionResult::Done {
            return None;
        }
        let began = Instant::now();
        let idle_us = i64::try_from(IDLE_TIMEOUT.as_micros()).expect("convert the timeout");
        let earliest_end_us = self.history.now_us() + idle_us / 2;
        let form = SignInForm {
            email: &email,
            password: PASSWORD,
            remember: !end.is_timed(),
        };
        let session = self.sign_in_with(&client, form, rng).await?;
        if end.is_timed() {
            client.record_expiry(&session, earliest_end_us, ActionResult::Unknown);
        }
        Some(EndingSession {
            client,
            email,
            session,
            began,
            earliest_end_us,
        })
    }

    /// Ends a session. `false` if it may live on.
    async fn end_session(
        &self,
        end: SessionEnd,
        ending: &EndingSession,
        rng: &mut SeededRng,
    ) -> bool {
        let EndingSession {
            client,
            email,
            session,
            began,
            ..
        } = ending;
        match end {
            SessionEnd::SignOut => {
                self.use_until(
                    *began + SESSION_LIFETIME - BEFORE_DEADLINE,
                    client,
                    session,
                    rng,
                )
                .await;
                let result = client
                    .act(self.pick_node(rng).await, session, ClientAction::End)
                    .await;
                sleep(2 * BEFORE_DEADLINE).await;
                result == ActionResult::Done
            }
            SessionEnd::Revocation => {
                client
                    .revoke_sessions(self.pick_node(rng).await, self, email, session)
                    .await
            }
            SessionEnd::NewPassword => self.change_password(client, email, session, rng).await,
            SessionEnd::IdleTimeout => {
                sleep_until(*began + IDLE_TIMEOUT).await;
                self.wait_for_deadline(ending, Credential::RedisKey, rng)
                    .await
            }
            SessionEnd::Deadline => {
                self.wait_for_deadline(ending, Credential::Cookie, rng)
                    .await
            }
        }
    }

    /// Uses a session again and again.
    async fn use_until(
        &self,
        end: Instant,
        client: &HistoryClient,
        session: &HistorySession,
        rng: &mut SeededRng,
    ) {
        while Instant::now() < end {
            client
                .act(
                    self.pick_node(rng).await,
                    session,
                    ClientAction::Ask(Credential::Cookie),
                )
                .await;
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Asks until the time of the session has run out. With the cookie, that also counts as use.
    /// `false` if the run is over before.
    async fn wait_for_deadline(
        &self,
        ending: &EndingSession,
        credential: Credential,
        rng: &mut SeededRng,
    ) -> bool {
        let EndingSession {
            client,
            session,
            earliest_end_us,
            ..
        } = ending;
        while !self.is_over.load(Ordering::SeqCst) {
            let answer = client
                .act(
                    self.pick_node(rng).await,
                    session,
                    ClientAction::Ask(credential),
                )
                .await;
            if answer == ActionResult::Gone {
                client.record_expiry(session, *earliest_end_us, ActionResult::Done);
                sleep(CLOCK_SKEW).await;
                return true;
            }
            sleep(CHECK_INTERVAL).await;
        }
        false
    }

    /// Sets a new password in another session of the same user, which ends this one.
    async fn change_password(
        &self,
        client: &HistoryClient,
        email: &str,
        session: &HistorySession,
        rng: &mut SeededRng,
    ) -> bool {
        let form = SignInForm {
            email,
            password: PASSWORD,
            remember: true,
        };
        let Some(other) = self.sign_in_with(client, form, rng).await else {
            return false;
        };
        client
            .change_password(self.pick_node(rng).await, &other, session)
            .await
            == ActionResult::Done
    }
}

impl HistoryClient {
    /// Saves the old value of a session, as an app does at the end of a request.
    async fn save(&self, slot: usize, session: &HistorySession, value: &str) {
        let start = self.start(slot);
        let words = ["set", &session.held.redis_key(), value, "ex", "3600"];
        let result = match run_as_shop(&self.nodes[slot], &self.apps, &words).await {
            Ok(_) => ActionResult::Done,
            Err(result) => result,
        };
        self.record(start, Some(session.number), ClientAction::Save, result);
    }

    /// Ends all sessions of the user by an operator's command. Returns whether it was acknowledged.
    async fn revoke_sessions(
        &self,
        slot: usize,
        state: &WorkloadState,
        email: &str,
        session: &HistorySession,
    ) -> bool {
        let start = self.start(slot);
        let command = SessionRequest::RevokeUser {
            email: email.to_owned(),
        };
        let is_done = state.cluster.send_command(slot, command).await.is_ok();
        // the command may have been carried out although it reports an error
        let result = if is_done {
            ActionResult::Done
        } else {
            ActionResult::Unknown
        };
        self.record(
            start,
            Some(session.number),
            ClientAction::EndByOther,
            result,
        );
        is_done
    }

    /// Sets a new password in the session `by`, which ends the session `ended`.
    async fn change_password(
        &self,
        slot: usize,
        by: &HistorySession,
        ended: &HistorySession,
    ) -> ActionResult {
        let request = self
            .request(Method::POST, slot, "/api/v1/password")
            .header(COOKIE, by.held.cookie_header());
        let passwords =
            json!({"current_password": PASSWORD, "new_password": "another horse battery"});
        let start = self.start(slot);
        let result = match send(request.json(&passwords)).await {
            Ok((StatusCode::NO_CONTENT, ..)) => ActionResult::Done,
            other => common_result(other),
        };
        self.record(
            start,
            Some(ended.number),
            ClientAction::EndByOther,
            result.clone(),
        );
        result
    }

    /// Records that the time of a session has run out at some moment since `earliest_us`, or may
    /// run out.
    fn record_expiry(&self, session: &HistorySession, earliest_us: i64, result: ActionResult) {
        let mut start = self.start(0);
        start.began_us = earliest_us;
        self.record(start, Some(session.number), ClientAction::Expire, result);
    }
}
