//! Arrival: continues the connection of a client that a connector has brought from another node.
//!
//! The node restores the connection by the commands of its setup, and queues an open transaction again.
//! If the first unanswered command has already run, the client gets the recorded replies. A subscriber
//! first gets the messages that it has missed.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use sojourn_base::error::Error;
use sojourn_base::logging::LogLimit;
use sojourn_connector::frames::{Checkpoint, Open, Past};

use super::client_session::{ClientSession, is_potential_write};
use super::connection::RespConnection;
use super::connection_state::{Origin, Topics, decode_resolved_ids};
use super::decode::Decoder;
use super::lane_stream::LaneStream;
use crate::keyspace::lane::{FirstCommand, Lane, complete_replies};
use crate::keyspace::{Call, Reply, UnreadReplies, WatchedKey};

impl RespConnection<LaneStream> {
    /// Brings the session to where the client stands.
    ///
    /// # Errors
    /// The client must try another node, or its connection closes.
    pub(super) async fn resume(
        &mut self,
        session: &mut ClientSession,
        lane: &Lane,
        open: &Open,
    ) -> io::Result<()> {
        let topics = self.restore(session, lane, &open.checkpoint).await?;
        if !session.is_authenticated() {
            // such a client can have neither written nor begun a transaction
            return Ok(());
        }
        let context = session.context.clone();
        let keyspace = &context.keyspace;
        let found = match open.past {
            Past::Recorded => {
                lane.take_over(keyspace, &session.scope, open.checkpoint.time)
                    .await
            }
            // so that the client sees its own writes, also in a reply from memory
            _ => keyspace.ensure_fresh().await.map(|()| FirstCommand::NotRun),
        };
        let first = match found {
            Ok(first) => first,
            Err(Error::Full) => FirstCommand::Unknown,
            Err(_) => return Err(self.stream.hand_on()),
        };
        let is_unknown = open.past == Past::Unrecorded || matches!(first, FirstCommand::Unknown);
        if is_unknown {
            self.read_commands(session, 1).await?;
            if self.calls.front().is_some_and(is_potential_write) {
                warn_of_closing(session, "the outcome of its write is unknown after a move");
                return Err(io::Error::other("the outcome of a write is unknown"));
            }
        }
        // only now has this node applied all that the old one had
        if let Some(sent) = open.checkpoint.messages_sent
            && !self.resubscribe(session, topics, sent).await?
        {
            warn_of_closing(session, "it would miss messages after a move");
            return Err(io::Error::other("the subscription cannot continue"));
        }
        if !is_unknown && let FirstCommand::Ran(replies) = first {
            self.answer_from_record(session, lane, replies).await?;
        }
        // what has been read would otherwise wait for the client's next bytes
        self.run_received_commands(session, &context).await
    }

    /// Runs the setup and the commands of an open transaction, whose replies the client has. Returns the
    /// subscriptions, which it does not make.
    async fn restore(
        &mut self,
        session: &mut ClientSession,
        lane: &Lane,
        checkpoint: &Checkpoint,
    ) -> io::Result<Vec<Topics>> {
        let mut subscriptions = Vec::new();
        let mut setup = BytesMut::from(checkpoint.setup.as_deref().unwrap_or_default());
        let mut decoder = Decoder::default();
        while let Ok(Some(words)) = decoder.decode(&mut setup, session.request_limits()) {
            if let Some(topics) = Topics::decode(&words) {
                subscriptions.push(topics);
                continue;
            }
            if let Some(resolved) = decode_resolved_ids(&words) {
                *lane.resolved_ids.lock() = Some(resolved);
                continue;
            }
            if let Some(origin) = Origin::decode(&words) {
                let own_id = session.lane.as_ref().map(|lane| lane.cluster_id.as_bytes());
                if own_id != Some(origin.cluster_id) {
                    warn_of_closing(session, "the cluster was restored since its last command");
                    return Err(io::Error::other("the client comes from another cluster"));
                }
                *lane.sent_scripts.lock() = origin.sent_scripts;
                continue;
            }
            match run_again(session, Call::from_client(words)).await? {
                Reply::NotDone(_) => return Err(self.stream.hand_on()),
                // the app's password was replaced
                reply if reply.is_error() => return Err(io::Error::other("the setup was refused")),
                _ => {}
            }
        }
        if let Some(lane) = &mut session.lane {
            lane.is_arriving = false;
        }
        if checkpoint.is_watching {
            let mut watched = WatchedKey {
                db: 0,
                raw: Bytes::new(),
                index: 0,
            };
            watched.mark_as_changed();
            session.watched_keys.push(watched);
        }
        while session.is_authenticated() && self.stream.answered() < checkpoint.answered {
            self.read_commands(session, 1).await?;
            if let Some(call) = self.calls.pop_front() {
                run_again(session, call).await?;
            }
            self.stream.mark_answered(self.calls.len());
        }
        Ok(subscriptions)
    }

    /// Answers the first commands with the replies that the leader has recorded for them.
    async fn answer_from_record(
        &mut self,
        session: &mut ClientSession,
        lane: &Lane,
        mut replies: Vec<Reply>,
    ) -> io::Result<()> {
        if let (Some(queue), Some(lane)) = (&session.queue, &mut session.lane) {
            if queue.is_aborted {
                return Err(io::Error::other(
                    "this node refuses a transaction that has run",
                ));
            }
            // `EXEC` also has commands that run on this node
            lane.recorded_transaction = Some(replies);
            self.stream.forbid_refusal();
            return self.read_commands(session, 1).await;
        }
        self.read_commands(session, 1).await?;
        // a pop that is refused at once has been part of a pipeline
        let keyspace = &session.context.keyspace;
        if self
            .calls
            .front()
            .is_some_and(|call| keyspace.blocking_call(&session.scope, call).is_some())
        {
            // a pop that has only found its key expired waits on
            let popped = replies
                .pop()
                .filter(|reply| !matches!(reply, Reply::Null | Reply::NullArray));
            replies = Vec::from_iter(popped);
        }
        // all at once, because the record has only the position of the first
        self.read_commands(session, replies.len()).await?;
        let calls: Vec<Call> = self.calls.drain(..replies.len()).collect();
        complete_replies(
            &session.context.keyspace,
            &session.scope,
            lane,
            &calls,
            &mut replies,
        )
        .await;
        replies
            .into_iter()
            .for_each(|reply| self.replies.push(reply));
        self.send_replies(session, 0).await
    }

    /// Reads until this many commands are decoded.
    async fn read_commands(&mut self, session: &mut ClientSession, count: usize) -> io::Result<()> {
        loop {
            let is_decoded = self.decode_commands(session, count).is_ok();
            if self.calls.len() >= count {
                return Ok(());
            }
            let may_read = is_decoded && session.may_buffer(self.unfinished_bytes());
            if !may_read || self.read().await? == 0 {
                return Err(io::Error::other("a repeated command cannot be read"));
            }
        }
    }
}

/// Logs why the connection of a client behind a connector cannot continue.
pub(super) fn warn_of_closing(session: &ClientSession, why: &str) {
    static LIMIT: LogLimit = LogLimit::new(Duration::from_secs(10));
    if let Some(left_out) = LIMIT.allow() {
        tracing::warn!(
            address = %session.client_info.address,
            left_out,
            "closing a client's connection, because {why}"
        );
    }
}

/// Runs a command that only changes the connection.
async fn run_again(session: &mut ClientSession, call: Call) -> io::Result<Reply> {
    let mut replies = UnreadReplies::default();
    session
        .run_pipeline(&mut VecDeque::from([call]), &mut replies)
        .await;
    let reply = replies.take().pop().filter(|_| !session.is_closing);
    reply.ok_or_else(|| io::Error::other("the connection cannot be restored"))
}
