//! Encode: writes replies in RESP2 or RESP3.
//!
//! Values are copied directly from the entry into the write buffer.

use std::fmt::NumBuffer;

use bytes::{BufMut as _, BytesMut};

use crate::keyspace::{Reply, format_double};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proto {
    Resp2,
    Resp3,
}

impl Proto {
    pub fn number(self) -> i64 {
        match self {
            Self::Resp2 => 2,
            Self::Resp3 => 3,
        }
    }
}

/// Encodes a reply in parts, so that a large one needs only a small buffer. Encoded parts are
/// freed.
pub struct ReplyEncoder {
    reply: Option<Reply>,
    /// The remaining items of each open list, the outermost first.
    open_lists: Vec<std::vec::IntoIter<Reply>>,
    proto: Proto,
}

impl ReplyEncoder {
    pub fn new(reply: Reply, proto: Proto) -> Self {
        Self {
            reply: Some(reply),
            open_lists: Vec::new(),
            proto,
        }
    }

    /// Encodes until the buffer contains `most` bytes. Returns true if more follows: then the
    /// caller sends the buffer and calls again.
    pub fn encode(&mut self, out: &mut BytesMut, most: usize) -> bool {
        while out.len() < most {
            let Some(reply) = self.next_reply() else {
                return false;
            };
            self.write_reply(out, reply);
        }
        true
    }

    fn next_reply(&mut self) -> Option<Reply> {
        while self.reply.is_none() {
            self.reply = self.open_lists.last_mut()?.next();
            if self.reply.is_none() {
                self.open_lists.pop();
            }
        }
        self.reply.take()
    }

    /// Writes a reply; of a list only the header.
    fn write_reply(&mut self, out: &mut BytesMut, reply: Reply) {
        let is_resp3 = self.proto == Proto::Resp3;
        let (marker, items) = match reply {
            Reply::Array(items) => (b'*', items),
            Reply::Set(items) => (if is_resp3 { b'~' } else { b'*' }, items),
            Reply::Push(items) => (if is_resp3 { b'>' } else { b'*' }, items),
            Reply::Pairs(pairs) if is_resp3 => (b'*', nest(pairs)),
            Reply::NestedMap(pairs) if !is_resp3 => (b'*', nest(pairs)),
            Reply::Map(pairs) | Reply::Pairs(pairs) | Reply::NestedMap(pairs) => {
                let (marker, count) = if is_resp3 {
                    (b'%', pairs.len())
                } else {
                    (b'*', pairs.len() * 2)
                };
                write_header(out, marker, to_i64(count));
                let items: Vec<Reply> = pairs
                    .into_iter()
                    .flat_map(|(name, value)| [name, value])
                    .collect();
                return self.open_lists.push(items.into_iter());
            }
            single => return write_scalar(out, &single, self.proto),
        };
        write_header(out, marker, to_i64(items.len()));
        self.open_lists.push(items.into_iter());
    }
}

/// An array of two items for each pair.
fn nest(pairs: Vec<(Reply, Reply)>) -> Vec<Reply> {
    let pairs = pairs.into_iter();
    pairs
        .map(|(name, value)| Reply::Array(vec![name, value]))
        .collect()
}

/// Writes a reply that is not a list.
fn write_scalar(out: &mut BytesMut, reply: &Reply, proto: Proto) {
    match reply {
        Reply::Status(status) => write_line(out, b'+', status.as_bytes()),
        Reply::RawStatus(status) => write_line(out, b'+', status),
        Reply::RawError(error) => write_line(out, b'-', error),
        Reply::Error(error) | Reply::NotDone(error) | Reply::OutcomeUnknown(error) => {
            if error.contains(['\r', '\n']) {
                write_line(out, b'-', error.replace(['\r', '\n'], " ").as_bytes());
            } else {
                write_line(out, b'-', error.as_bytes());
            }
        }
        Reply::Int(n) => write_header(out, b':', *n),
        Reply::Bool(value) if proto == Proto::Resp3 => {
            write_line(out, b'#', if *value { b"t" } else { b"f" })
        }
        Reply::Bool(value) => write_header(out, b':', i64::from(*value)),
        Reply::Bulk(bytes) => write_bulk(out, b'$', bytes),
        Reply::Value(entry) => write_bulk(out, b'$', entry.value()),
        Reply::Double(n) if proto == Proto::Resp3 => {
            write_line(out, b',', format_double(*n).as_bytes())
        }
        Reply::Double(n) => write_bulk(out, b'$', format_double(*n).as_bytes()),
        Reply::Verbatim(words) if proto == Proto::Resp3 => {
            write_header(out, b'=', to_i64(words.len() + 4));
            out.extend_from_slice(b"txt:");
            out.extend_from_slice(words.as_bytes());
            out.extend_from_slice(b"\r\n");
        }
        Reply::Verbatim(words) => write_bulk(out, b'$', words.as_bytes()),
        Reply::Null | Reply::NullArray if proto == Proto::Resp3 => out.extend_from_slice(b"_\r\n"),
        Reply::Null => out.extend_from_slice(b"$-1\r\n"),
        Reply::NullArray => out.extend_from_slice(b"*-1\r\n"),
        Reply::Array(_)
        | Reply::Set(_)
        | Reply::Push(_)
        | Reply::Map(_)
        | Reply::Pairs(_)
        | Reply::NestedMap(_) => {}
    }
}

fn to_i64(n: usize) -> i64 {
    i64::try_from(n).unwrap_or(i64::MAX)
}

fn write_line(out: &mut BytesMut, marker: u8, text: &[u8]) {
    out.reserve(text.len() + 3);
    out.put_u8(marker);
    out.extend_from_slice(text);
    out.extend_from_slice(b"\r\n");
}

fn write_bulk(out: &mut BytesMut, marker: u8, bytes: &[u8]) {
    out.reserve(bytes.len() + 24);
    write_header(out, marker, to_i64(bytes.len()));
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

fn write_header(out: &mut BytesMut, marker: u8, n: i64) {
    write_line(out, marker, n.format_into(&mut NumBuffer::new()).as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode_all(reply: &Reply, proto: Proto) -> String {
        let mut out = BytesMut::new();
        assert!(!ReplyEncoder::new(reply.clone(), proto).encode(&mut out, usize::MAX));
        String::from_utf8(out.to_vec()).unwrap()
    }

    #[test]
    fn replies_are_encoded_in_both_versions() {
        for (reply, two, three) in [
            (Reply::OK, "+OK\r\n", "+OK\r\n"),
            (Reply::err("ERR no"), "-ERR no\r\n", "-ERR no\r\n"),
            (
                Reply::Int(i64::MIN),
                ":-9223372036854775808\r\n",
                ":-9223372036854775808\r\n",
            ),
            (Reply::Int(0), ":0\r\n", ":0\r\n"),
            (
                Reply::bulk("a\r\nb"),
                "$4\r\na\r\nb\r\n",
                "$4\r\na\r\nb\r\n",
            ),
            (Reply::Null, "$-1\r\n", "_\r\n"),
            (Reply::Bool(true), ":1\r\n", "#t\r\n"),
            (Reply::Bool(false), ":0\r\n", "#f\r\n"),
            (Reply::NullArray, "*-1\r\n", "_\r\n"),
            (Reply::Double(1.5), "$3\r\n1.5\r\n", ",1.5\r\n"),
            (
                Reply::Verbatim("x".into()),
                "$1\r\nx\r\n",
                "=5\r\ntxt:x\r\n",
            ),
            (
                Reply::Array(vec![Reply::Int(1)]),
                "*1\r\n:1\r\n",
                "*1\r\n:1\r\n",
            ),
            (
                Reply::Set(vec![Reply::Int(1)]),
                "*1\r\n:1\r\n",
                "~1\r\n:1\r\n",
            ),
            (
                Reply::Push(vec![Reply::Int(1)]),
                "*1\r\n:1\r\n",
                ">1\r\n:1\r\n",
            ),
            (
                Reply::Map(vec![(Reply::Int(1), Reply::Null)]),
                "*2\r\n:1\r\n$-1\r\n",
                "%1\r\n:1\r\n_\r\n",
            ),
            (
                Reply::NestedMap(vec![(Reply::Int(1), Reply::Int(2))]),
                "*1\r\n*2\r\n:1\r\n:2\r\n",
                "%1\r\n:1\r\n:2\r\n",
            ),
        ] {
            assert_eq!(
                [Proto::Resp2, Proto::Resp3].map(|proto| encode_all(&reply, proto)),
                [two, three]
            );
        }
    }

    #[test]
    fn large_reply_is_encoded_in_parts() {
        let value = vec![b'x'; 1 << 10];
        let most = 10 << 10;
        let inner = Reply::Array(vec![Reply::Bulk(value.into()); 40]);
        let reply = Reply::Map(vec![
            (Reply::Int(1), inner.clone()),
            (inner, Reply::Array(Vec::new())),
        ]);
        let mut encoder = ReplyEncoder::new(reply.clone(), Proto::Resp3);
        let mut out = BytesMut::new();
        let mut encoded = Vec::new();
        let mut parts = 0;
        while encoder.encode(&mut out, most) {
            assert!(out.len() < most + 2_000, "{}", out.len());
            encoded.extend_from_slice(&out);
            out.clear();
            parts += 1;
        }
        encoded.extend_from_slice(&out);
        assert!(encoded == encode_all(&reply, Proto::Resp3).into_bytes());
        assert!(parts >= 80 / 11, "{parts}");
    }
}
