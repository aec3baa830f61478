//! Link: one end of the connection between a connector and a node.
//!
//! One task reads and writes for all channels. It never waits for a channel, because each has a window:
//! a client that does not read its replies holds up nobody else.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Waker;

use bytes::{Buf as _, BytesMut};
use parking_lot::Mutex;
use sojourn_base::limits::connector::WINDOW_BYTES;
use sojourn_base::listen::Duplex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::Notify;

use crate::frames::{Ack, ChannelId, Checkpoint, Frame, RawFrame, invalid};

/// Free space in the read buffer before a read.
const READ_BYTES: usize = 32 << 10;
/// Largest write buffer that is kept for the next frames.
const KEPT_BUFFER_BYTES: usize = 256 << 10;
/// A node stops reading while this much waits for its connector. No window opens then, and a connector that
/// reads nothing is soon taken for silent.
const NODE_OUTBOX_BYTES_MAX: usize = 2 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Connector,
    Node,
}

/// Why no more data arrives on a channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// The client's connection is over.
    Closed,
    /// The client continues in another channel: the node has said so, or the link ends.
    Moved,
}

/// What has arrived for a channel.
#[derive(Default)]
pub struct Inbox {
    pub data: BytesMut,
    /// The last checkpoint, and the length of `data` when it arrived.
    pub checkpoint: Option<(Checkpoint, usize)>,
    pub ack: Ack,
    pub ending: Option<Ending>,
    /// Whether nothing more arrives, not even an acknowledgement.
    pub is_cut: bool,
    /// Whether the client only listens, and would lose its connection by a move.
    pub(crate) is_listening: bool,
    /// All bytes of data so far, and how many of them this side has acknowledged.
    pub(crate) received: u64,
    pub(crate) acknowledged: u64,
    pub(crate) waker: Option<Waker>,
}

pub struct Link {
    side: Side,
    outbox: Mutex<BytesMut>,
    has_output: Notify,
    has_written: Notify,
    is_closing: AtomicBool,
    has_heard: AtomicBool,
    /// `None` once all channels have ended.
    inboxes: Mutex<Option<HashMap<ChannelId, Arc<Mutex<Inbox>>>>>,
}

impl Link {
    pub fn new(side: Side) -> Arc<Self> {
        Arc::new(Self {
            side,
            outbox: Mutex::default(),
            has_output: Notify::new(),
            has_written: Notify::new(),
            is_closing: AtomicBool::new(false),
            has_heard: AtomicBool::new(false),
            inboxes: Mutex::new(Some(HashMap::new())),
        })
    }

    /// Queues a frame about the link itself.
    pub fn send(&self, frame: &Frame<'_>) {
        self.send_on(0, frame);
    }

    pub fn send_on(&self, channel: ChannelId, frame: &Frame<'_>) {
        frame.encode(channel, &mut self.outbox.lock());
        self.has_output.notify_one();
    }

    /// Whether any byte has arrived since the last call. On a thin link, heartbeats wait behind data.
    pub fn take_has_heard(&self) -> bool {
        self.has_heard.swap(false, Ordering::Relaxed)
    }

    pub fn has_channels(&self) -> bool {
        let inboxes = self.inboxes.lock();
        inboxes.as_ref().is_some_and(|all| !all.is_empty())
    }

    /// Makes the channels move whose clients do not only listen, if there are any that do. Returns whether there are.
    pub(crate) fn keep_only_listeners(&self) -> bool {
        let mut inboxes = self.inboxes.lock();
        let has_listener = |all: &&mut HashMap<_, Arc<Mutex<Inbox>>>| {
            all.values().any(|inbox| inbox.lock().is_listening)
        };
        let Some(all) = inboxes.as_mut().filter(has_listener) else {
            return false;
        };
        for (channel, inbox) in all.extract_if(|_, inbox| !inbox.lock().is_listening) {
            self.send_on(channel, &Frame::Move);
            inbox.lock().cut();
        }
        true
    }

    /// Makes all channels move, also those that are opened later. They can still send.
    pub fn end_channels(&self) {
        let inboxes = self.inboxes.lock().take();
        for inbox in inboxes.unwrap_or_default().values() {
            inbox.lock().cut();
        }
    }

    /// Makes [`run`](Self::run) return once the queued frames are sent.
    pub fn close(&self) {
        self.is_closing.store(true, Ordering::Release);
        self.has_output.notify_one();
    }

    /// `None` if the ID is in use.
    pub(crate) fn add_inbox(&self, channel: ChannelId) -> Option<Arc<Mutex<Inbox>>> {
        let inbox = Arc::<Mutex<Inbox>>::default();
        match &mut *self.inboxes.lock() {
            Some(all) if all.contains_key(&channel) => return None,
            Some(all) => drop(all.insert(channel, inbox.clone())),
            None => inbox.lock().cut(),
        }
        Some(inbox)
    }

    pub(crate) fn remove_inbox(&self, channel: ChannelId) {
        if let Some(all) = &mut *self.inboxes.lock() {
            all.remove(&channel);
        }
    }

    /// Carries frames in both directions. `handle` gets those that belong to no open channel.
    ///
    /// # Errors
    /// The connection has failed or ended, or the peer has broken the protocol.
    pub async fn run(
        &self,
        stream: Box<dyn Duplex>,
        handle: &mut (dyn FnMut(ChannelId, Frame<'_>) -> io::Result<()> + Send),
    ) -> io::Result<()> {
        let (reader, writer) = tokio::io::split(stream);
        tokio::select! {
            biased;
            result = self.write_frames(writer) => result,
            result = self.read_frames(reader, handle) => result,
        }
    }

    async fn write_frames(&self, mut writer: impl AsyncWrite + Unpin) -> io::Result<()> {
        let mut sending = BytesMut::new();
        loop {
            self.has_output.notified().await;
            let is_last = self.is_closing.load(Ordering::Acquire);
            std::mem::swap(&mut sending, &mut self.outbox.lock());
            self.has_written.notify_one();
            writer.write_all(&sending).await?;
            if is_last {
                return writer.shutdown().await;
            }
            writer.flush().await?;
            sending.clear();
            if sending.capacity() > KEPT_BUFFER_BYTES {
                sending = BytesMut::new();
            }
        }
    }

    async fn read_frames(
        &self,
        mut reader: impl AsyncRead + Unpin,
        handle: &mut (dyn FnMut(ChannelId, Frame<'_>) -> io::Result<()> + Send),
    ) -> io::Result<()> {
        let mut buffer = BytesMut::new();
        loop {
            // only one side may wait for the other
            while self.side == Side::Node && self.outbox.lock().len() > NODE_OUTBOX_BYTES_MAX {
                self.has_written.notified().await;
            }
            buffer.reserve(READ_BYTES);
            match reader.read_buf(&mut buffer).await {
                Ok(1..) => {}
                Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error),
                _ => return Err(io::Error::other("the connection was closed")),
            }
            self.has_heard.store(true, Ordering::Relaxed);
            let mut rest = &buffer[..];
            while let Some(raw) = RawFrame::split_from(&mut rest)? {
                match raw.decode()? {
                    Some(frame) if frame.is_for_channel() => self.deliver(raw.channel, frame)?,
                    Some(frame) => handle(raw.channel, frame)?,
                    None => {}
                }
            }
            buffer.advance(buffer.len() - rest.len());
        }
    }

    fn deliver(&self, channel: ChannelId, frame: Frame<'_>) -> io::Result<()> {
        let inboxes = self.inboxes.lock();
        // this side may have ended the channel while the frame was on its way
        let Some(inbox) = inboxes.as_ref().and_then(|all| all.get(&channel)) else {
            return Ok(());
        };
        let mut inbox = inbox.lock();
        inbox.add(frame)?;
        inbox.wake();
        Ok(())
    }
}

impl Frame<'_> {
    fn is_for_channel(&self) -> bool {
        match self {
            Self::Data(_) | Self::Ack(_) | Self::Checkpoint(_) | Self::End | Self::Move => true,
            Self::Hello(_) | Self::Members(_) | Self::Ping(_) | Self::Pong(_) | Self::Open(_) => {
                false
            }
        }
    }
}

impl Inbox {
    fn add(&mut self, frame: Frame<'_>) -> io::Result<()> {
        match frame {
            Frame::Data(bytes) => {
                self.received += bytes.len() as u64;
                if self.received.saturating_sub(self.acknowledged) > WINDOW_BYTES as u64 {
                    return Err(invalid("a channel has exceeded its window"));
                }
                self.data.extend_from_slice(bytes);
            }
            Frame::Ack(ack) => self.ack = ack,
            Frame::Checkpoint(later) => {
                let (checkpoint, length) = self.checkpoint.get_or_insert_default();
                checkpoint.advance(later);
                *length = self.data.len();
            }
            Frame::End => self.ending = Some(Ending::Closed),
            _ => self.cut(),
        }
        Ok(())
    }

    fn cut(&mut self) {
        self.is_cut = true;
        self.ending.get_or_insert(Ending::Moved);
        self.wake();
    }

    fn wake(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}
