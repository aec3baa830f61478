//! Moving subscriber: gives a subscriber behind a connector each message once, whichever node sends it.
//!
//! The invariant: at a checkpoint, the subscriber has been sent all its messages up to the checkpoint's position,
//! and no later one. Its subscriptions have last changed before that position. The connector holds back what
//! follows, so the next node can continue from there with the same subscriptions.

use std::io;

use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::REDIS_SUBSCRIBER_SOFT_TIME;
use sojourn_connector::frames::MessagePosition;

use super::client_session::ClientSession;
use super::connection::RespConnection;
use super::connection_state::Topics;
use super::lane_stream::{LaneStream, Transport};
use crate::keyspace::pubsub::message_queue::message_bytes;

/// Bytes of messages after which a checkpoint lets the connector deliver them.
const CHECKPOINT_BYTES: usize = 64 << 10;

impl<S: Transport> RespConnection<S> {
    /// Encodes the messages up to where this node stands, and returns that position.
    ///
    /// Closes the connection if the subscriber has missed one.
    pub(super) async fn encode_due_messages(
        &mut self,
        session: &mut ClientSession,
    ) -> io::Result<Option<MessagePosition>> {
        let Some(subscriber) = &session.subscriber else {
            return Ok(None);
        };
        let end = subscriber.queued_position().await;
        match end {
            Some(end) => self.encode_messages_until(session, end).await?,
            None => session.is_closing = true,
        }
        Ok(end)
    }

    async fn encode_messages_until(
        &mut self,
        session: &mut ClientSession,
        end: MessagePosition,
    ) -> io::Result<()> {
        // a queued message may be older than a new subscription
        let may_pause = self
            .stream
            .lane()
            .is_some_and(|lane| !lane.may_have_changed());
        let mut sent = None;
        let mut bytes = 0;
        while !session.is_closing {
            let subscriber = session.subscriber.as_mut();
            let Some(message) = subscriber.and_then(|subscriber| subscriber.try_next_until(end))
            else {
                break;
            };
            let is_first_copy = sent != Some(message.position);
            if may_pause && is_first_copy && bytes > CHECKPOINT_BYTES {
                self.send_checkpoint_at(session, sent).await?;
                bytes = 0;
                // the thread is shared with other clients
                tokio::task::yield_now().await;
            }
            sent = Some(message.position);
            bytes += message_bytes(&message);
            self.encode_message(session, message).await?;
        }
        Ok(())
    }
}

impl RespConnection<LaneStream> {
    /// Subscribes a client that has moved here, and sends it the messages after `sent`. Returns `false` if this
    /// node does not have them all, or has no room for the subscriptions.
    ///
    /// # Errors
    /// The client must try another node, or its connection closes.
    pub(super) async fn resubscribe(
        &mut self,
        session: &mut ClientSession,
        subscriptions: Vec<Topics>,
        mut sent: MessagePosition,
    ) -> io::Result<bool> {
        let broker = session.context.keyspace.broker();
        let mut subscriber = broker.add_subscriber(session.scope.app.clone());
        subscriber.mark_as_movable(&session.scope);
        for Topics { kind, names } in subscriptions {
            for name in &names {
                if subscriber.subscribe(kind, name).is_err() {
                    return Ok(false);
                }
            }
        }
        let Some(end) = subscriber.queued_position().await else {
            return Ok(false);
        };
        // these came while only some of the subscriptions existed; the history has them, too
        while subscriber.try_next_until(end).is_some() {}
        if fault_injection::is_injected(Fault::SkipMissedMessages) {
            sent = end;
        }
        session.subscriber = Some(subscriber);
        session.update_client_info("subscribe");
        self.stream.may_wait = true;
        self.stream.is_replaying = true;
        self.sending.timeout = REDIS_SUBSCRIBER_SOFT_TIME;
        loop {
            self.send_checkpoint_at(session, Some(sent)).await?;
            if session.is_closing {
                return Err(io::Error::other("the client's credentials were revoked"));
            }
            if sent == end {
                self.stream.is_replaying = false;
                return Ok(true);
            }
            let both = session.subscriber.as_mut().zip(session.scope.app.as_ref());
            let reached =
                both.and_then(|(subscriber, app)| subscriber.queue_missed(app, sent, end));
            let Some(reached) = reached else {
                return Ok(false);
            };
            self.encode_messages_until(session, reached).await?;
            sent = reached;
            tokio::task::yield_now().await;
        }
    }
}
