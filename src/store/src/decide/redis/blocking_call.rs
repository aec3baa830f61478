//! Blocking call: what the client's node must know of a command such as `BLPOP` to wait for it.

use std::time::Duration;

use bytes::Bytes;

use super::blocking::split_timeout;
use super::list::ListEnd;
use super::sorted_set::PopEnd;
use super::stream_read::ReadRequest;
use super::{Call, Reply, format_double};
use crate::state::EntryKind;

/// What a blocking command does with the element.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Action {
    PopElement(ListEnd),
    PopMember(PopEnd),
    /// Moves it to another list.
    Move,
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

    /// The keys from which it takes an element, the preferred one first.
    pub fn keys(&self) -> &[Bytes] {
        let words = &self.call.0;
        match self.action {
            Action::PopElement(_) | Action::PopMember(_) => &words[1..words.len() - 1],
            Action::Move => &words[1..2],
        }
    }

    /// The type of entry that it waits for.
    pub fn kind(&self) -> EntryKind {
        match self.action {
            Action::PopElement(_) | Action::Move => EntryKind::List,
            Action::PopMember(_) => EntryKind::SortedSet,
        }
    }

    /// The same command for only one of its keys.
    pub fn narrowed_to(&self, raw: &[u8]) -> Call {
        match self.action {
            Action::PopElement(_) | Action::PopMember(_) => {
                Call::new([&*self.call.0[0], raw, b"0"])
            }
            Action::Move => self.call.clone(),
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
