//! Message queue: messages on their way to a subscriber, limited in bytes per subscriber and per
//! app.
//!
//! As in Redis, a subscriber has a hard limit, and a soft one that it may exceed for a minute. Both
//! are checked when a message arrives.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use sojourn_base::limits::{
    REDIS_APP_SUBSCRIBER_QUEUE_BYTES_MAX, REDIS_APP_SUBSCRIBER_RESERVE_BYTES,
    REDIS_SUBSCRIBER_QUEUE_BYTES_MAX, REDIS_SUBSCRIBER_SOFT_BYTES_MAX, REDIS_SUBSCRIBER_SOFT_TIME,
};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Message;

/// Bytes in all queues of one app.
pub type AppQueuedBytes = Arc<AtomicUsize>;

pub struct MessageQueue {
    /// `None` after the queue was full or closed.
    sender: Mutex<Option<MessageSender>>,
    queued_bytes: Arc<AtomicUsize>,
    app_bytes: AppQueuedBytes,
}

struct MessageSender {
    /// Bounded by the bytes that [`MessageQueue::push`] counts.
    channel: mpsc::UnboundedSender<Message>,
    /// Since when each new message has found the queue above the soft limit.
    slow_since: Option<Instant>,
}

pub struct MessageReader {
    receiver: mpsc::UnboundedReceiver<Message>,
    queued_bytes: Arc<AtomicUsize>,
    app_bytes: AppQueuedBytes,
}

/// Creates a queue whose bytes count towards its app's limit.
pub fn message_queue(app_bytes: &AppQueuedBytes) -> (MessageQueue, MessageReader) {
    let (channel, receiver) = mpsc::unbounded_channel();
    let sender = MessageSender {
        channel,
        slow_since: None,
    };
    let queued_bytes = Arc::<AtomicUsize>::default();
    let queue = MessageQueue {
        sender: Some(sender).into(),
        queued_bytes: queued_bytes.clone(),
        app_bytes: app_bytes.clone(),
    };
    (
        queue,
        MessageReader {
            receiver,
            queued_bytes,
            app_bytes: app_bytes.clone(),
        },
    )
}

impl MessageQueue {
    /// Adds a message; ignored if the queue is closed.
    ///
    /// # Errors
    /// `Overflow` if a limit is reached. Then the queue is closed, and its reader gets the
    /// remaining messages first.
    pub fn push(&self, message: &Message) -> Result<(), Overflow> {
        let mut sender = self.sender.lock();
        let Some(open) = &mut *sender else {
            return Ok(());
        };
        let bytes = message_bytes(message);
        let backlog = self.queued_bytes.fetch_add(bytes, Ordering::Relaxed);
        let app_bytes = self.app_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        let fits = if backlog <= REDIS_SUBSCRIBER_SOFT_BYTES_MAX {
            open.slow_since = None;
            app_bytes <= REDIS_APP_SUBSCRIBER_QUEUE_BYTES_MAX
        } else {
            let slow_since = open.slow_since.get_or_insert_with(Instant::now);
            slow_since.elapsed() <= REDIS_SUBSCRIBER_SOFT_TIME
                && backlog + bytes <= REDIS_SUBSCRIBER_QUEUE_BYTES_MAX
                && app_bytes + REDIS_APP_SUBSCRIBER_RESERVE_BYTES
                    <= REDIS_APP_SUBSCRIBER_QUEUE_BYTES_MAX
        };
        if fits && open.channel.send(message.clone()).is_ok() {
            return Ok(());
        }
        subtract_bytes(&self.queued_bytes, &self.app_bytes, bytes);
        *sender = None;
        Err(Overflow)
    }

    pub fn is_open(&self) -> bool {
        self.sender.lock().is_some()
    }

    /// Closes the queue. Its reader gets the remaining messages first.
    pub fn close(&self) {
        *self.sender.lock() = None;
    }
}

/// The queue was full and has been closed.
#[derive(Debug, PartialEq, Eq)]
pub struct Overflow;

impl MessageReader {
    /// Waits for the next message; `None` after the queue was closed.
    pub async fn next(&mut self) -> Option<Message> {
        let message = self.receiver.recv().await?;
        subtract_bytes(&self.queued_bytes, &self.app_bytes, message_bytes(&message));
        Some(message)
    }

    /// The number of queued messages.
    pub fn count(&self) -> usize {
        self.receiver.len()
    }

    /// Returns a queued message, if there is one.
    pub fn try_next(&mut self) -> Option<Message> {
        let message = self.receiver.try_recv().ok()?;
        subtract_bytes(&self.queued_bytes, &self.app_bytes, message_bytes(&message));
        Some(message)
    }
}

impl Drop for MessageReader {
    fn drop(&mut self) {
        self.receiver.close();
        while self.try_next().is_some() {}
    }
}

fn subtract_bytes(queued_bytes: &AtomicUsize, app_bytes: &AtomicUsize, bytes: usize) {
    queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
    app_bytes.fetch_sub(bytes, Ordering::Relaxed);
}

pub fn message_bytes(message: &Message) -> usize {
    message.channel.len() + message.payload.len() + size_of::<Message>()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use sojourn_connector::frames::MessagePosition;

    use super::*;

    /// A message that counts as this many bytes.
    fn message(bytes: usize) -> Message {
        Message {
            pattern: None,
            is_sharded: false,
            position: MessagePosition::default(),
            channel: Bytes::new(),
            payload: vec![0; bytes - size_of::<Message>()].into(),
        }
    }

    /// Pushes a message up to `count` times. Returns how often the queue took it.
    fn push_many(queue: &MessageQueue, message: &Message, count: usize) -> usize {
        let accepted = (0..count).take_while(|_| queue.push(message).is_ok());
        accepted.count()
    }

    #[test]
    fn only_bytes_limit_a_burst() {
        for bytes in [512, 1 << 20] {
            let (queue, _reader) = message_queue(&AppQueuedBytes::default());
            let count = push_many(&queue, &message(bytes), usize::MAX);
            assert_eq!(count * bytes, REDIS_SUBSCRIBER_QUEUE_BYTES_MAX);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn soft_limit_applies_after_a_minute() {
        let (queue, mut reader) = message_queue(&AppQueuedBytes::default());
        let message = message(1 << 20);
        assert_eq!(push_many(&queue, &message, 10), 10);
        tokio::time::advance(REDIS_SUBSCRIBER_SOFT_TIME).await;
        assert_eq!(queue.push(&message), Ok(()));
        // a subscriber that has caught up gets another minute
        while reader.try_next().is_some() {}
        tokio::time::advance(REDIS_SUBSCRIBER_SOFT_TIME).await;
        assert_eq!(push_many(&queue, &message, 10), 10);
        tokio::time::advance(2 * REDIS_SUBSCRIBER_SOFT_TIME).await;
        assert_eq!(queue.push(&message), Err(Overflow));
    }

    #[test]
    fn stalled_subscribers_leave_room_for_others() {
        let app_bytes = AppQueuedBytes::default();
        let message = message(1 << 20);
        let stalled = [(); 10].map(|()| message_queue(&app_bytes));
        for (queue, _) in &stalled {
            push_many(queue, &message, usize::MAX);
        }
        let (healthy, _reader) = message_queue(&app_bytes);
        assert_eq!(push_many(&healthy, &message, 8), 8);
    }
}
