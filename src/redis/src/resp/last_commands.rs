//! Last commands: how connections to the Redis port end when the node stops, is cut off or has stalled.
//!
//! A client cannot know whether a command was carried out if its connection closes before the
//! reply. So a connection closes while its client is silent. A client that always has a command
//! under way is served on for a moment, and then its next commands are refused with `LOADING`, as
//! by a Redis server that starts: go-redis and redis-py repeat such a command, on a new connection.
//! redis-rb would stay on its connection and fail each command, so that closes with the refusal.
//!
//! ioredis passes `LOADING` on to the app, but repeats unanswered commands after it has reconnected.
//! So its connection closes without a refusal, once every command that ran has its reply. That must
//! not happen inside a transaction, whose rest would run without its `WATCH` or `MULTI`, nor inside a
//! pipeline, whose rest ioredis would fail. Lettuce is treated in the same way.
//!
//! If the socket outlives the node, a closed connection costs its client only a wait, whereas Django
//! and PHP answer a refusal by signing the user out. So a shorter silence is enough there.

use std::io;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use super::RedisContext;
use super::client_session::ClientSession;
use super::clients::NewClients;
use super::connection::RespConnection;
use super::lane_stream::Transport;
use super::stall_detector::Stall;

/// After this silence, no command is on its way from the client. This is more than the longest
/// round trip to a data center nearby, and than the pause of a client that is short of CPU time.
const SILENCE: Duration = Duration::from_millis(200);
/// How long commands are still carried out.
pub(super) const SERVED_ON: Duration = Duration::from_millis(500);
/// How long they are carried out for ioredis, to reach the end of a transaction or a pipeline.
const FINISHED_WITHIN: Duration = Duration::from_millis(1_500);
/// How long they are answered at all.
const ANSWERED: Duration = Duration::from_secs(2);
/// The first word is what clients look at.
const STOPPING: &str = "LOADING this node is stopping; nothing was done, send the command again";
const STALLED: &str = "LOADING this node has stood still; nothing was done, send the command again";
const CUT_OFF: &str =
    "LOADING this node has no leader; nothing was done, send the command to another node";

impl<S: Transport> RespConnection<S> {
    /// Answers commands until the client is silent, and delivers the messages that wait for it.
    pub(super) async fn serve_last_commands(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
    ) -> io::Result<()> {
        let stopped = Instant::now();
        let ending = context.clients.ending();
        // a single node accepts until then, so the time ends for all of its connections at once
        let served_since = match ending {
            Some(ending) if context.keyspace.is_single_node() => ending.since.into(),
            _ => stopped,
        };
        let can_wait = ending.is_some_and(|ending| ending.new_clients == NewClients::Wait);
        // a library that is setting up its connection would not open another
        let set_up_at = Instant::from(session.client_info.connected_at) + SILENCE;
        let mut closes_at = stopped + ANSWERED;
        // a client that has sent nothing yet may have spent the time on its TLS handshake
        let mut silent_since = if session.counts.commands == 0 {
            stopped
        } else {
            session.last_active_at()
        };
        let mut is_refused = false;
        let mut has_replied = false;
        while !is_refused {
            let must_finish =
                repeats_unanswered_commands(session) && self.is_inside_request(session);
            let (deadline, served_on) = if must_finish {
                (closes_at, FINISHED_WITHIN)
            } else if can_wait && !session.is_in_transaction() && self.unfinished_bytes() == 0 {
                let silent_until = silent_since + local_silence(served_since.elapsed());
                (closes_at.min(silent_until.max(set_up_at)), SERVED_ON)
            } else {
                (closes_at.min(silent_since + SILENCE), SERVED_ON)
            };
            // reads what has already arrived even if the client has been silent for long
            let Ok(read) = timeout_at(deadline, self.read()).await else {
                break;
            };
            if read? == 0 || !session.may_continue() {
                return Ok(());
            }
            let is_cut_off = context.is_cut_off();
            if !is_cut_off && served_since.elapsed() < served_on {
                self.run_received_commands(session, context).await?;
            } else if repeats_unanswered_commands(session) && !must_finish {
                break;
            } else {
                let why = if is_cut_off { CUT_OFF } else { STOPPING };
                self.refuse_received_commands(session, why).await?;
                // a command that has arrived in part gets its refusal, too
                is_refused = self.unfinished_bytes() == 0;
                closes_at = closes_at.min(Instant::now() + SILENCE);
            }
            if session.is_closing || !session.may_buffer(self.unfinished_bytes()) {
                return Ok(());
            }
            has_replied = true;
            silent_since = Instant::now();
        }
        while session.may_continue()
            && let Some(message) = session.try_next_message()
        {
            self.send_messages(session, message).await?;
        }
        // makes the connection linger, so that a further command cannot reset it before the last reply is read
        session.is_closing |= has_replied || repeats_unanswered_commands(session);
        Ok(())
    }

    /// Ends the connection without running its input, if the client may have given up on that.
    pub(super) async fn close_after_stall(
        &mut self,
        session: &mut ClientSession,
        stall: Stall,
    ) -> io::Result<()> {
        match stall {
            Stall::Short => {
                session.is_closing |= session.is_authenticated() && self.has_client_gone()
            }
            Stall::Long => {
                if !repeats_unanswered_commands(session) || session.is_in_transaction() {
                    self.refuse_received_commands(session, STALLED).await?;
                }
                session.is_closing = true;
            }
        }
        Ok(())
    }

    /// Whether the next input continues a pipeline or a transaction, as far as a server can tell.
    fn is_inside_request(&self, session: &ClientSession) -> bool {
        self.has_partial_input() || session.is_in_transaction()
    }
}

/// The silence after which the connection of a client on this machine closes.
///
/// It shrinks from 50 ms to nothing while commands are still carried out. So a busy client gets a
/// close between two commands before it would get a refusal.
fn local_silence(served_for: Duration) -> Duration {
    SERVED_ON.saturating_sub(served_for) / 10
}

/// Whether the client is ioredis or Lettuce. Libraries that build on them add their name: `ioredis(name)`.
pub(super) fn repeats_unanswered_commands(session: &ClientSession) -> bool {
    let library = session.client_info.status().library;
    ["ioredis", "Lettuce"]
        .iter()
        .any(|name| library.name.starts_with(name))
}

impl ClientSession {
    pub(super) fn is_in_transaction(&self) -> bool {
        self.queue.is_some() || !self.watched_keys.is_empty()
    }
}
