//! Reverse: a learner opens the connections on which a voter calls it, so that it needs no open port.
//!
//! It offers an ALPN name, and sends the number of a priority and its process. Then the roles swap: the
//! voter runs the HTTP/2 client, and the learner the server. TLS and pinned keys are as on any other
//! connection.
//!
//! A router can forget connections without telling either side. Silence alone does not show that,
//! because a full link is silent for seconds, too. So the learner gives its connections up early only
//! if a new handshake overtakes an overdue ping.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use sojourn_base::listen::wait_for_stop;
use sojourn_base::random;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::listener::{PeerServer, PeerSession};
use super::opener::{Opener, SUSPECT_SILENCE};
use super::original_voters::OriginalVoter;
use super::pool::{ConnectionPool, Priority, endpoint_of};
use super::process::CLONE_REFUSAL;
use super::silence::{SILENCE_MAX, TICK};
use super::tls::REVERSED_PROTOCOL;
use crate::types::{Member, NodeId};

/// The shortest time between two attempts to connect. Jitter adds up to half of it.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The reversed connections of this learner to one voter.
pub struct ReversedLink {
    voter: NodeId,
    opener: Arc<Opener>,
    pool: Arc<ConnectionPool>,
    server: Arc<PeerServer>,
    /// Whether the urgent connection is open. The others wait for it, so that an outage costs little.
    is_up: watch::Sender<bool>,
    /// See [`OriginalVoter::has_failed`].
    has_failed: watch::Sender<bool>,
}

impl ReversedLink {
    pub fn new(
        voter: NodeId,
        member: &Member,
        pool: Arc<ConnectionPool>,
        server: Arc<PeerServer>,
    ) -> Self {
        Self {
            voter,
            opener: Arc::new(pool.new_opener(endpoint_of(member))),
            pool,
            server,
            is_up: watch::Sender::new(false),
            has_failed: watch::Sender::new(false),
        }
    }

    pub fn original_voter(&self) -> OriginalVoter {
        OriginalVoter {
            key: self.opener.endpoint.key,
            has_failed: self.has_failed.subscribe(),
        }
    }

    /// Keeps a connection of each priority open until the sender of `stop` is dropped.
    pub async fn run(self, stop: watch::Receiver<bool>) {
        let mut connections = Vec::new();
        for priority in Priority::ALL {
            connections.push(self.keep_open(*priority, stop.clone()));
        }
        join_all(connections).await;
    }

    async fn keep_open(&self, priority: Priority, stop: watch::Receiver<bool>) {
        let mut next_attempt = Instant::now();
        loop {
            let session = tokio::select! {
                biased;
                () = wait_for_stop(stop.clone()) => return,
                session = self.connect(priority, &mut next_attempt) => session,
            };
            if let Err(error) = self.serve(session, priority, stop.clone()).await {
                tracing::debug!(node = self.voter, %error, "a reversed connection has ended");
            }
        }
    }

    async fn connect(&self, priority: Priority, next_attempt: &mut Instant) -> PeerSession {
        loop {
            sleep_until(*next_attempt).await;
            if priority != Priority::Urgent {
                wait_until(&self.is_up, true).await;
            }
            let jitter = Duration::from_millis(random::bytes::<1>()[0].into());
            *next_attempt = Instant::now() + RETRY_INTERVAL + jitter;
            let attempt = self.attempt(priority).await;
            if priority == Priority::Urgent {
                self.has_failed.send_replace(attempt.is_err());
            }
            match attempt {
                Ok(session) => return session,
                Err(error) => {
                    tracing::debug!(node = self.voter, %error, "cannot connect to a voter");
                    *next_attempt += self.opener.next_backoff();
                }
            }
        }
    }

    async fn attempt(&self, priority: Priority) -> io::Result<PeerSession> {
        let trust_changes = self.server.trust_changes();
        let stream = self.opener.dial(&[REVERSED_PROTOCOL]).await?;
        let mut session = self.server.authorize(stream, trust_changes).await?;
        session.carries_streams = priority == Priority::Streams;
        let mut offer = vec![priority as u8];
        offer.extend(self.pool.own_process.to_bytes());
        session.stream.write_all(&offer).await?;
        session.stream.flush().await?;
        match session.stream.fill_buf().await?.first().copied() {
            None => Err(io::ErrorKind::UnexpectedEof.into()),
            Some(CLONE_REFUSAL) => {
                self.pool.refused_as_clone.notify_one();
                Err(io::ErrorKind::ConnectionRefused.into())
            }
            // the preface of HTTP/2
            Some(_) => {
                self.pool.own_process.note_acceptance();
                Ok(session)
            }
        }
    }

    async fn serve(
        &self,
        mut session: PeerSession,
        priority: Priority,
        stop: watch::Receiver<bool>,
    ) -> io::Result<()> {
        let is_overdue = watch::Sender::new(false);
        let report = is_overdue.clone();
        let mut is_lost = self.opener.loss_rule();
        session.stream.get_mut().0.set_limit(move |silence| {
            report.send_replace(silence >= SUSPECT_SILENCE);
            is_lost(silence) || silence >= SILENCE_MAX
        });
        let serving = self.server.serve_session(session, stop);
        if priority != Priority::Urgent {
            return serving.await;
        }
        self.is_up.send_replace(true);
        let ended = tokio::select! {
            ended = serving => ended,
            () = self.wait_until_forgotten(&is_overdue) => Err(io::ErrorKind::TimedOut.into()),
        };
        self.is_up.send_replace(false);
        if ended.is_err() {
            self.opener.note_loss();
            self.pool.note_loss(self.voter);
        }
        ended
    }

    /// Returns when the voter answers on a new connection, while its ping on the old one is overdue.
    async fn wait_until_forgotten(&self, is_overdue: &watch::Sender<bool>) {
        loop {
            wait_until(is_overdue, true).await;
            let probe = async {
                while self.opener.dial(&[]).await.is_err() {
                    self.has_failed.send_replace(true);
                    sleep(RETRY_INTERVAL).await;
                }
                // a ping that has just arrived is reported with the next tick
                sleep(TICK * 6 / 5).await;
            };
            tokio::select! {
                biased;
                () = wait_until(is_overdue, false) => {}
                () = probe => return,
            }
            // the old connection works again, whatever the probe has found
            self.has_failed.send_replace(false);
        }
    }
}

async fn wait_until(flag: &watch::Sender<bool>, expected: bool) {
    // cannot fail while the sender is borrowed
    let _ = flag.subscribe().wait_for(|it| *it == expected).await;
}
