//! Channel: one client's bytes on a link, with a window in each direction.

use std::sync::Arc;
use std::task::{Context, Poll};

use parking_lot::{Mutex, MutexGuard};
use sojourn_base::limits::connector::WINDOW_BYTES;

use crate::frames::{Ack, ChannelId, Frame, PAYLOAD_BYTES_MAX};
use crate::link::{Inbox, Link};

/// One end of a channel. Only one task may wait for it.
pub struct Channel {
    link: Arc<Link>,
    id: ChannelId,
    inbox: Arc<Mutex<Inbox>>,
    /// All bytes of data that this side has sent.
    sent: u64,
    /// The last one that this side has sent.
    ack: Ack,
}

impl Channel {
    /// `None` if the ID is in use. `answered` is where the client stands, as both sides know.
    pub fn new(link: &Arc<Link>, id: ChannelId, answered: u64) -> Option<Self> {
        let ack = Ack {
            consumed: 0,
            answered,
        };
        let inbox = link.add_inbox(id)?;
        inbox.lock().ack = ack;
        Some(Self {
            link: link.clone(),
            id,
            inbox,
            sent: 0,
            ack,
        })
    }

    pub fn inbox(&self) -> MutexGuard<'_, Inbox> {
        self.inbox.lock()
    }

    /// Ready when `select` finds something in the inbox.
    pub fn poll_inbox<T>(
        &self,
        context: &Context<'_>,
        select: impl FnOnce(&mut Inbox) -> Option<T>,
    ) -> Poll<T> {
        let mut inbox = self.inbox.lock();
        let Some(found) = select(&mut inbox) else {
            inbox.waker = Some(context.waker().clone());
            return Poll::Pending;
        };
        Poll::Ready(found)
    }

    /// The bytes that this side may send after the peer's `ack`.
    pub fn room_after(&self, ack: Ack) -> usize {
        // a peer cannot have consumed what was not sent
        let in_transit = self.sent.wrapping_sub(ack.consumed);
        WINDOW_BYTES.saturating_sub(usize::try_from(in_transit).unwrap_or(usize::MAX))
    }

    /// Sends as many bytes as the window allows, and returns their number.
    pub fn send_data(&mut self, bytes: &[u8]) -> usize {
        let ack = self.inbox().ack;
        let length = bytes.len().min(self.room_after(ack));
        for chunk in bytes[..length].chunks(PAYLOAD_BYTES_MAX) {
            self.send(&Frame::Data(chunk));
        }
        self.sent += length as u64;
        length
    }

    pub fn send(&self, frame: &Frame<'_>) {
        self.link.send_on(self.id, frame);
    }

    /// Reopens the window once half of it is used, or with any acknowledgement of `answered`.
    ///
    /// `waiting_bytes` of what has been taken from the inbox still take up the window.
    pub fn acknowledge(&mut self, waiting_bytes: usize, answered: Option<u64>) {
        let mut inbox = self.inbox.lock();
        let unconsumed = inbox.data.len() + waiting_bytes;
        let consumed = inbox.received.saturating_sub(unconsumed as u64);
        let ack = Ack {
            consumed: consumed.max(self.ack.consumed),
            answered: answered.unwrap_or(self.ack.answered),
        };
        let is_due = ack.consumed - self.ack.consumed >= WINDOW_BYTES as u64 / 2;
        if is_due || ack.answered != self.ack.answered {
            inbox.acknowledged = ack.consumed;
            drop(inbox);
            self.ack = ack;
            self.send(&Frame::Ack(ack));
        }
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        self.link.remove_inbox(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::link::Side;

    #[test]
    fn only_listeners_stay_at_a_paused_node() {
        let link = Link::new(Side::Connector);
        let [listener, other] = [1, 2].map(|id| Channel::new(&link, id, 0).unwrap());
        assert!(!link.keep_only_listeners() && !other.inbox().is_cut);
        listener.inbox().is_listening = true;
        assert!(link.keep_only_listeners());
        assert!(other.inbox().is_cut && !listener.inbox().is_cut);
    }

    #[tokio::test]
    async fn peer_that_ignores_the_window_loses_its_link() {
        let (near, far) = tokio::io::duplex(1 << 16);
        let connector = Link::new(Side::Connector);
        let node = Link::new(Side::Node);
        let mut sender = Channel::new(&connector, 1, 0).unwrap();
        let receiver = Channel::new(&node, 1, 0).unwrap();
        assert_eq!(sender.send_data(&vec![0; WINDOW_BYTES + 1]), WINDOW_BYTES);
        sender.send(&Frame::Data(b"x"));
        let mut ignore_near = |_, _: Frame<'_>| Ok(());
        let mut ignore_far = ignore_near;
        let ended = tokio::select! {
            ended = connector.run(Box::new(near), &mut ignore_near) => ended,
            ended = node.run(Box::new(far), &mut ignore_far) => ended,
        };
        assert!(ended.unwrap_err().to_string().contains("window"));
        assert_eq!(receiver.inbox().data.len(), WINDOW_BYTES);
    }
}
