//! Frames: what a connector and a node tell each other.
//!
//! A frame is a kind (one byte), a channel (eight), the length of its payload (four), and the payload.
//! Numbers are big-endian. A connector must work with the nodes of the next release, so frames only
//! grow. Both sides skip unknown kinds, flags and JSON members, and bytes after the known fields.

use std::io;

use bytes::{Buf, BufMut as _, Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

const HEADER_BYTES: usize = 13;
/// The longest payload.
pub const PAYLOAD_BYTES_MAX: usize = 64 << 10;

/// Identifies a channel on its link. Frames about the link itself have 0.
pub type ChannelId = u64;

#[derive(Clone, PartialEq, Eq)]
#[cfg_attr(test, derive(Debug))]
pub enum Frame<'a> {
    /// The connector's first frame.
    Hello(Hello),
    /// The node's first frame. It follows again after each change.
    Members(Members),
    Ping(Ping),
    Pong(Pong),
    /// The connector opens a channel.
    Open(Open),
    /// The next commands, or the next replies.
    Data(&'a [u8]),
    Ack(Ack),
    /// The node's data up to here consists of whole replies.
    Checkpoint(Checkpoint),
    /// The client has left, or the node has closed its connection.
    End,
    /// The sender neither sends nor acknowledges any more. Unless it has sent `End`, the client continues in
    /// another channel.
    Move,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Hello {
    /// Random, and new at each start.
    pub id: String,
    pub machine: String,
    pub version: String,
    /// Where its next start would look for a node. Empty with `--node`, which may name a load balancer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub token_addresses: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Members {
    /// The name of the node that sends this.
    pub name: String,
    /// The addresses of all voters.
    pub voters: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ping {
    /// That of the last [`Pong`]. The deadlines of writes count from it, so a node that wakes up with
    /// old frames cannot run them.
    pub time: Millis,
    /// Whether new clients go to this node.
    pub is_chosen: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pong {
    /// Cluster time, if the node serves; otherwise 0.
    pub time: Millis,
    /// Whether it is a voter that a leader has just confirmed.
    pub is_serving: bool,
    pub is_leader: bool,
    /// Whether it is about to stop or leave.
    pub is_draining: bool,
    /// Whether the cluster can record writes.
    pub has_records: bool,
    /// Whether it sends a subscriber the messages after its [`Checkpoint::messages_sent`].
    pub takes_subscribers: bool,
}

#[derive(Clone, Default, PartialEq, Eq)]
#[cfg_attr(test, derive(Debug))]
pub struct Open {
    pub lane: [u8; 16],
    pub generation: u64,
    /// The client's port, for `CLIENT LIST`.
    pub port: u16,
    /// As in [`Ping`].
    pub time: Millis,
    /// How often in a row a node that serves has handed the client on at once.
    pub refusals: u8,
    /// Whether the leader shall record the writes of this channel.
    pub is_recorded: bool,
    /// Whether the connector understands [`Checkpoint::messages_sent`].
    pub moves_subscribers: bool,
    pub past: Past,
    /// Where the client stands. The channel's data begins at its `restart`.
    pub checkpoint: Checkpoint,
}

/// What other nodes have got of a client.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Past {
    #[default]
    Nothing,
    /// Only commands that they have answered.
    Answered,
    /// Unanswered commands. If one has run, the lane's record has it.
    Recorded,
    /// Unanswered commands, of which there is no record.
    Unrecorded,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ack {
    /// The bytes of the channel's data that no longer take up its window.
    pub consumed: u64,
    /// From a connector: the `answered` of the last checkpoint that it has.
    pub answered: u64,
}

/// All that the next node needs to know of a client. Positions count the bytes of the lane's input.
#[derive(Clone, Default, PartialEq, Eq)]
#[cfg_attr(test, derive(Debug))]
pub struct Checkpoint {
    /// The end of the last answered command.
    pub answered: u64,
    /// Where an open transaction begins; otherwise the same as `answered`.
    pub restart: u64,
    /// No unanswered command has run before this cluster time.
    pub time: Millis,
    pub is_watching: bool,
    /// Whether the client cannot move, for example because it would miss invalidations.
    pub is_bound: bool,
    /// Commands that restore the connection, with its password. `None` if they have not changed.
    pub setup: Option<Bytes>,
    /// For a subscriber that can move: it has all its messages up to here, and no later one.
    pub messages_sent: Option<MessagePosition>,
}

/// A place in the order of all pub/sub messages, which is the same on every node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessagePosition {
    /// That of the log entry.
    pub index: u64,
    /// Counts the messages of the entry.
    pub number: u32,
}

impl MessagePosition {
    /// The place after all messages of a log entry.
    pub fn end_of(index: u64) -> Self {
        let number = u32::MAX;
        Self { index, number }
    }
}

mod kind {
    pub const HELLO: u8 = 1;
    pub const MEMBERS: u8 = 2;
    pub const PING: u8 = 3;
    pub const PONG: u8 = 4;
    pub const OPEN: u8 = 5;
    pub const DATA: u8 = 6;
    pub const ACK: u8 = 7;
    pub const CHECKPOINT: u8 = 8;
    pub const END: u8 = 9;
    pub const MOVE: u8 = 10;
}

pub fn invalid(why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

/// A frame whose payload has not been read.
pub struct RawFrame<'a> {
    kind: u8,
    pub channel: ChannelId,
    payload: &'a [u8],
}

impl<'a> RawFrame<'a> {
    /// Takes the first frame from `input`; `None` if it is incomplete.
    ///
    /// # Errors
    /// The frame announces a payload that is too long.
    pub fn split_from(input: &mut &'a [u8]) -> io::Result<Option<Self>> {
        let Some((mut header, rest)) = input.split_at_checked(HEADER_BYTES) else {
            return Ok(None);
        };
        let kind = header.get_u8();
        let channel = header.get_u64();
        let length = header.get_u32() as usize;
        if length > PAYLOAD_BYTES_MAX {
            return Err(invalid("a frame is too long"));
        }
        let Some((payload, rest)) = rest.split_at_checked(length) else {
            return Ok(None);
        };
        *input = rest;
        Ok(Some(Self {
            kind,
            channel,
            payload,
        }))
    }

    /// `None` if its kind is unknown.
    ///
    /// # Errors
    /// The payload is malformed.
    pub fn decode(&self) -> io::Result<Option<Frame<'a>>> {
        let payload = &mut { self.payload };
        Ok(Some(match self.kind {
            kind::HELLO => Frame::Hello(serde_json::from_slice(payload)?),
            kind::MEMBERS => Frame::Members(serde_json::from_slice(payload)?),
            kind::PING => Frame::Ping(Ping::read(payload)?),
            kind::PONG => Frame::Pong(Pong::read(payload)?),
            kind::OPEN => Frame::Open(Open::read(payload)?),
            kind::DATA => Frame::Data(self.payload),
            kind::ACK => Frame::Ack(Ack {
                consumed: payload.try_get_u64()?,
                answered: payload.try_get_u64()?,
            }),
            kind::CHECKPOINT => Frame::Checkpoint(Checkpoint::read(payload)?),
            kind::END => Frame::End,
            kind::MOVE => Frame::Move,
            _ => return Ok(None),
        }))
    }
}

impl Frame<'_> {
    pub fn encode(&self, channel: ChannelId, out: &mut BytesMut) {
        let start = out.len();
        out.put_bytes(0, HEADER_BYTES);
        let kind = self.write_payload(out);
        let length = out.len() - start - HEADER_BYTES;
        let mut header = &mut out[start..];
        header.put_u8(kind);
        header.put_u64(channel);
        header.put_u32(u32::try_from(length).unwrap_or(u32::MAX));
    }

    /// Returns the kind.
    fn write_payload(&self, out: &mut BytesMut) -> u8 {
        match self {
            Self::Hello(hello) => {
                out.extend(serde_json::to_vec(hello).unwrap_or_default());
                kind::HELLO
            }
            Self::Members(members) => {
                out.extend(serde_json::to_vec(members).unwrap_or_default());
                kind::MEMBERS
            }
            Self::Ping(ping) => {
                out.put_i64(ping.time);
                write_flags(out, [ping.is_chosen]);
                kind::PING
            }
            Self::Pong(pong) => {
                pong.write(out);
                kind::PONG
            }
            Self::Open(open) => {
                open.write(out);
                kind::OPEN
            }
            Self::Data(bytes) => {
                out.put_slice(bytes);
                kind::DATA
            }
            Self::Ack(ack) => {
                out.put_u64(ack.consumed);
                out.put_u64(ack.answered);
                kind::ACK
            }
            Self::Checkpoint(checkpoint) => {
                checkpoint.write(out);
                kind::CHECKPOINT
            }
            Self::End => kind::END,
            Self::Move => kind::MOVE,
        }
    }
}

impl Ping {
    fn read(payload: &mut &[u8]) -> io::Result<Self> {
        let time = payload.try_get_i64()?;
        let [is_chosen] = read_flags(payload)?;
        Ok(Self { time, is_chosen })
    }
}

impl Pong {
    fn write(&self, out: &mut BytesMut) {
        out.put_i64(self.time);
        let flags = [
            self.is_serving,
            self.is_leader,
            self.is_draining,
            self.has_records,
            self.takes_subscribers,
        ];
        write_flags(out, flags);
    }

    fn read(payload: &mut &[u8]) -> io::Result<Self> {
        let time = payload.try_get_i64()?;
        let [
            is_serving,
            is_leader,
            is_draining,
            has_records,
            takes_subscribers,
        ] = read_flags(payload)?;
        Ok(Self {
            time,
            is_serving,
            is_leader,
            is_draining,
            has_records,
            takes_subscribers,
        })
    }
}

impl Open {
    fn write(&self, out: &mut BytesMut) {
        out.put_slice(&self.lane);
        out.put_u64(self.generation);
        out.put_u16(self.port);
        out.put_i64(self.time);
        out.put_u8(self.refusals);
        out.put_u8(self.past as u8);
        write_flags(out, [self.is_recorded, self.moves_subscribers]);
        self.checkpoint.write(out);
    }

    fn read(payload: &mut &[u8]) -> io::Result<Self> {
        let lane = payload.try_get_u128()?.to_be_bytes();
        let generation = payload.try_get_u64()?;
        let port = payload.try_get_u16()?;
        let time = payload.try_get_i64()?;
        let refusals = payload.try_get_u8()?;
        let past = match payload.try_get_u8()? {
            0 => Past::Nothing,
            1 => Past::Answered,
            2 => Past::Recorded,
            _ => Past::Unrecorded,
        };
        let [is_recorded, moves_subscribers] = read_flags(payload)?;
        Ok(Self {
            lane,
            generation,
            port,
            time,
            refusals,
            is_recorded,
            moves_subscribers,
            past,
            checkpoint: Checkpoint::read(payload)?,
        })
    }
}

impl Checkpoint {
    /// Replaces this by a later checkpoint, which may leave out the setup.
    pub fn advance(&mut self, later: Self) {
        let setup = later.setup.or(self.setup.take());
        *self = Self { setup, ..later };
    }

    fn write(&self, out: &mut BytesMut) {
        out.put_u64(self.answered);
        out.put_u64(self.restart);
        out.put_i64(self.time);
        let flags = [
            self.is_watching,
            self.is_bound,
            self.setup.is_some(),
            self.messages_sent.is_some(),
        ];
        write_flags(out, flags);
        if let Some(setup) = &self.setup {
            out.put_u32(u32::try_from(setup.len()).unwrap_or(u32::MAX));
            out.put_slice(setup);
        }
        if let Some(position) = self.messages_sent {
            out.put_u64(position.index);
            out.put_u32(position.number);
        }
    }

    fn read(payload: &mut &[u8]) -> io::Result<Self> {
        let answered = payload.try_get_u64()?;
        let restart = payload.try_get_u64()?;
        let time = payload.try_get_i64()?;
        let [is_watching, is_bound, has_setup, is_subscriber] = read_flags(payload)?;
        let mut setup = None;
        if has_setup {
            let length = payload.try_get_u32()? as usize;
            let bytes = payload.split_off(..length);
            let bytes = bytes.ok_or_else(|| invalid("a checkpoint is cut off"))?;
            setup = Some(Bytes::copy_from_slice(bytes));
        }
        let mut messages_sent = None;
        if is_subscriber {
            messages_sent = Some(MessagePosition {
                index: payload.try_get_u64()?,
                number: payload.try_get_u32()?,
            });
        }
        // no lane is this long, and positions can be added without a check
        if restart > answered || answered > u64::MAX / 2 {
            return Err(invalid("a checkpoint has impossible positions"));
        }
        Ok(Self {
            answered,
            restart,
            time,
            is_watching,
            is_bound,
            setup,
            messages_sent,
        })
    }
}

fn write_flags<const N: usize>(out: &mut BytesMut, flags: [bool; N]) {
    let bits = flags.iter().enumerate();
    out.put_u8(bits.map(|(bit, is_set)| u8::from(*is_set) << bit).sum());
}

fn read_flags<const N: usize>(payload: &mut impl Buf) -> io::Result<[bool; N]> {
    let bits = payload.try_get_u8()?;
    Ok(std::array::from_fn(|bit| bits >> bit & 1 == 1))
}

#[cfg(test)]
mod tests;
