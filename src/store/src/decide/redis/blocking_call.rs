//! Blocking call: what the client's node must know of a command such as `BLPOP` to wait for it.

use std::time::Duration;

use bytes::Bytes;

use super::blocking::split_timeout;
use super::command_table::RESOLVE_IDS;
use super::list::ListEnd;
use super::sorted_set::PopEnd;
use super::stream_read::ReadRequest;
use super::{Call, Reply, format_double};
use crate::state::EntryKind;

/// What a blocking command does with the element or the entries.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Action {
    PopElement(ListEnd),
    PopMember(PopEnd),
    /// Moves it to another list.
    Move,
    /// Lists the new entries of streams. The command ends with this many keys, and as many IDs.
    Read {
        stream_count: usize,
    },
}

impl Action {
    fn of(name: &str) -> Option<Self> {
        match name {
            "blpop" => Some(Self::PopElement(ListEnd::Left)),
            "brpop" => Some(Self::PopElement(ListEnd::Right)),
            "bzpopmin" => Some(Self::PopMember(PopEnd::Min)),
            "bzpopmax" => Some(Self::PopMember(PopEnd::Max)),
            "blmove" | "brpoplpush" => Some(Self::Move),
            _ => None,
        }
    }
}

/// Whether the command with this name waits for an element.
pub(super) fn is_blocking(name: &str) -> bool {
    Action::of(name).is_some()
}

/// Whether this is an `XREAD` with `BLOCK`.
pub(super) fn is_blocking_read(call: &Call) -> bool {
    parse_read(call).is_some_and(|request| request.block.is_some())
}

/// `None` unless this is an `XREAD` with valid options.
fn parse_read(call: &Call) -> Option<ReadRequest<'_>> {
    call.spec().filter(|spec| spec.name == "xread")?;
    ReadRequest::parse(&call.0[1..]).ok()
}

/// A valid call of a blocking command.
pub struct BlockingCall {
    call: Call,
    action: Action,
    /// `None`: the client waits without a limit.
    pub timeout: Option<Duration>,
}

impl BlockingCall {
    /// `None` for other commands, and for calls that get an error without waiting.
    pub fn parse(call: &Call) -> Option<Self> {
        if let Some(request) = parse_read(call) {
            let block = request.block?;
            let stream_count = request.keys.len();
            return Some(Self {
                call: call.clone(),
                action: Action::Read { stream_count },
                timeout: (!block.is_zero()).then_some(block),
            });
        }
        let spec = call.spec()?;
        let action = Action::of(spec.name).filter(|_| spec.accepts_arity(call.0.len()))?;
        let (args, timeout) = split_timeout(&call.0[1..]).ok()?;
        if action == Action::Move && args[2..].iter().any(|end| ListEnd::parse(end).is_err()) {
            return None;
        }
        Some(Self {
            call: call.clone(),
            action,
            timeout,
        })
    }

    pub fn call(&self) -> &Call {
        &self.call
    }

    /// Whether it only reads, so that one entry serves all clients that wait for it.
    pub fn is_read(&self) -> bool {
        matches!(self.action, Action::Read { .. })
    }

    /// The command that lists what the IDs of this `XREAD` stand for now. `None` unless one is `$` or `+`.
    pub fn resolving_call(&self) -> Option<Call> {
        parse_read(&self.call).filter(ReadRequest::has_relative_id)?;
        let mut words = self.call.0.clone();
        words[0] = Bytes::from_static(RESOLVE_IDS.name.as_bytes());
        Some(Call::from(words))
    }

    /// Replaces the IDs of this `XREAD` by those that the [`resolving_call`](Self::resolving_call) has listed.
    pub fn set_ids(&mut self, ids: &[Bytes]) {
        let first = self.call.0.len() - self.keys().len();
        for (word, id) in self.call.0[first..].iter_mut().zip(ids) {
            word.clone_from(id);
        }
    }

    /// The keys for which it waits, the preferred one first.
    pub fn keys(&self) -> &[Bytes] {
        let words = &self.call.0;
        match self.action {
            Action::PopElement(_) | Action::PopMember(_) => &words[1..words.len() - 1],
            Action::Move => &words[1..2],
            Action::Read { stream_count } => {
                &words[words.len() - 2 * stream_count..][..stream_count]
            }
        }
    }

    /// The type of entry that it waits for.
    pub fn kind(&self) -> EntryKind {
        match self.action {
            Action::PopElement(_) | Action::Move => EntryKind::List,
            Action::PopMember(_) => EntryKind::SortedSet,
            Action::Read { .. } => EntryKind::Stream,
        }
    }

    /// The same command, which takes its element only from this key.
    pub fn narrowed_to(&self, raw: &[u8]) -> Call {
        match self.action {
            Action::PopElement(_) | Action::PopMember(_) => {
                Call::new([&*self.call.0[0], raw, b"0"])
            }
            Action::Move | Action::Read { .. } => self.call.clone(),
        }
    }

    /// The command that returns the element in `reply` to its place. `None` if the reply has none,
    /// or if the element is safe in another list.
    pub fn put_back(&self, reply: &Reply) -> Option<Call> {
        let Reply::Array(items) = reply else {
            return None;
        };
        match (self.action, items.as_slice()) {
            (Action::PopElement(end), [Reply::Bulk(raw), Reply::Bulk(element)]) => {
                Some(Call::new([end.push_name().as_bytes(), raw, element]))
            }
            (Action::PopMember(_), [Reply::Bulk(raw), Reply::Bulk(name), Reply::Double(score)]) => {
                let score = format_double(*score);
                Some(Call::new([
                    &b"zadd"[..],
                    raw,
                    b"nx",
                    score.as_bytes(),
                    name,
                ]))
            }
            _ => None,
        }
    }
}
