//! Codec: encodes values for the log, for snapshots, for rows in SQLite and for other nodes.
//!
//! The only module that uses bincode, so that it can be replaced. Each frame begins with a format
//! version; other versions are rejected with a clear error instead of being misread. The decoded
//! size is limited, because a damaged length must not allocate gigabytes.
//!
//! A struct grows at its end: what an older version did not write is read as zeros.

use std::borrow::Cow;
use std::cell::Cell;
use std::io;
use std::ops::Deref;

use bincode::de::read::Reader;
use bincode::error::DecodeError;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The first byte of every frame. Raise it when the meaning of the following bytes changes.
pub const FORMAT: u8 = 1;

/// The largest size of a decoded frame, in bytes. The longest is a log entry with an app's bulk work.
pub const FRAME_MAX: usize = 256 << 20;

/// Few frames are longer, so that few have to be copied while they grow.
const FRAME_BYTES_USUAL: usize = 512;

/// The most zeros that are read behind the end of a frame. Without a limit, a short frame could
/// claim millions of empty values.
const ZEROS_MAX: usize = 1_024;

/// How deep values can contain others of their own type. This program writes only a few levels.
const NESTED_MAX: usize = 16;

const NEWER_VERSION: &str = "the frame was written by a newer version";

/// Encodes a value: the version byte, then bincode with variable-length integers.
///
/// # Panics
/// Never for this crate's types: all of them can be serialised.
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let mut out = Vec::with_capacity(FRAME_BYTES_USUAL);
    out.push(FORMAT);
    encode_body(value, &mut out);
    out
}

/// Decodes a frame.
///
/// Values that are missing at its end read as `None`, `false`, 0, empty, or the first variant of an
/// enum. This does not work for `i8`, `f32`, `f64` and `char`. Extra zeros at the end are skipped.
///
/// # Errors
/// `Unsupported` if a newer version added a value that is not zero. `InvalidData` if the frame is
/// empty, has another format, or cannot be decoded.
pub fn decode<T: DeserializeOwned>(frame: &[u8]) -> io::Result<T> {
    let (&version, body) = frame
        .split_first()
        .ok_or_else(|| invalid("empty frame".into()))?;
    if version != FORMAT {
        return Err(invalid(format!(
            "frame of format {version}, but this program reads format {FORMAT}"
        )));
    }
    decode_body(body)
}

/// A struct inside another struct. It is a frame of its own, without a version byte, so that it can
/// grow.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Framed<T>(pub T);

impl<T> Deref for Framed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Serialize> Serialize for Framed<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut body = Vec::new();
        encode_body(&self.0, &mut body);
        // then the length is 0, too, and an older version can skip it
        if body.iter().all(|byte| *byte == 0) {
            body.clear();
        }
        serializer.serialize_bytes(&body)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Framed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let body: Cow<'de, [u8]> = serde_bytes::deserialize(deserializer)?;
        decode_body(&body).map(Self).map_err(D::Error::custom)
    }
}

thread_local! {
    /// How many levels of [`deserialize_nested`] this thread is in.
    static NESTED: Cell<usize> = const { Cell::new(0) };
}

/// Reads a field that can contain a value of the type that it belongs to (`deserialize_with`). Each
/// level takes few bytes in a frame, so that without a limit, a frame could exhaust the stack.
pub fn deserialize_nested<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    let level = NESTED.get();
    if level == NESTED_MAX {
        return Err(D::Error::custom("too many levels of values"));
    }
    NESTED.set(level + 1);
    let value = T::deserialize(deserializer);
    NESTED.set(level);
    value
}

fn encode_body<T: Serialize>(value: &T, out: &mut Vec<u8>) {
    bincode::serde::encode_into_std_write(value, out, bincode::config::standard())
        .expect("serialise a type of this crate");
}

fn decode_body<T: DeserializeOwned>(body: &[u8]) -> io::Result<T> {
    let limited = bincode::config::standard().with_limit::<FRAME_MAX>();
    match bincode::serde::decode_from_slice(body, limited) {
        Ok((value, used)) if body[used..].iter().all(|byte| *byte == 0) => Ok(value),
        Ok(_) => Err(newer_version()),
        // a second attempt, so that frames of this version need no slower reader
        Err(DecodeError::UnexpectedEnd { .. }) => {
            let reader = ZeroExtended {
                rest: body,
                zeros: &[0; ZEROS_MAX],
            };
            bincode::serde::decode_from_reader(reader, limited).map_err(decode_error)
        }
        Err(e) => Err(decode_error(e)),
    }
}

fn decode_error(e: DecodeError) -> io::Error {
    match e {
        // from a frame inside this one
        DecodeError::OtherString(why) if why == NEWER_VERSION => newer_version(),
        e => invalid(format!("frame does not decode: {e}")),
    }
}

fn newer_version() -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, NEWER_VERSION)
}

fn invalid(why: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

/// Reads a frame's body, and zeros instead of whole values that are missing behind its end.
struct ZeroExtended<'a> {
    rest: &'a [u8],
    zeros: &'a [u8],
}

impl Reader for ZeroExtended<'_> {
    /// bincode peeks at the beginning of each value first. What it reads without that belongs to a
    /// string or a number that has begun, and must exist.
    fn read(&mut self, bytes: &mut [u8]) -> Result<(), DecodeError> {
        let Some((read, rest)) = self.rest.split_at_checked(bytes.len()) else {
            return Err(DecodeError::UnexpectedEnd {
                additional: bytes.len() - self.rest.len(),
            });
        };
        bytes.copy_from_slice(read);
        self.rest = rest;
        Ok(())
    }

    fn peek_read(&mut self, length: usize) -> Option<&[u8]> {
        if self.rest.is_empty() {
            self.zeros.get(..length)
        } else {
            self.rest.get(..length)
        }
    }

    fn consume(&mut self, length: usize) {
        let source = if self.rest.is_empty() {
            &mut self.zeros
        } else {
            &mut self.rest
        };
        *source = source.get(length..).unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::SessionEvent;

    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    struct Older {
        name: String,
        size: u64,
    }

    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    struct Newer {
        name: String,
        size: u64,
        flag: bool,
        day: i64,
        note: Option<String>,
        tags: Vec<String>,
        digest: [u8; 32],
        event: SessionEvent,
        inner: Framed<Older>,
    }

    fn older() -> Older {
        Older {
            name: "ada".into(),
            size: 300,
        }
    }

    fn newer() -> Newer {
        Newer {
            name: "ada".into(),
            size: 300,
            flag: false,
            day: 0,
            note: None,
            tags: Vec::new(),
            digest: [0; 32],
            event: SessionEvent::SignIn,
            inner: Framed(Older {
                name: String::new(),
                size: 0,
            }),
        }
    }

    #[test]
    fn missing_fields_read_as_zeros() {
        assert_eq!(
            decode::<Newer>(&encode(&older())).expect("decode an older frame"),
            newer()
        );
    }

    #[test]
    fn added_fields_are_skipped_only_if_zero() {
        assert_eq!(
            decode::<Older>(&encode(&newer())).expect("decode a newer frame"),
            older()
        );
        for changed in [
            Newer {
                flag: true,
                ..newer()
            },
            Newer {
                digest: [1; 32],
                ..newer()
            },
        ] {
            let error = decode::<Older>(&encode(&changed)).expect_err("reject an unknown value");
            assert_eq!(
                (error.kind(), error.to_string().as_str()),
                (io::ErrorKind::Unsupported, NEWER_VERSION)
            );
        }
    }

    #[test]
    fn values_that_end_early_are_rejected() {
        // version · length, "ada" · marker, 300
        let frame = encode(&older());
        assert_eq!(frame.len(), 1 + 4 + 3);
        let readable = (0..=frame.len()).filter(|end| decode::<Older>(&frame[..*end]).is_ok());
        assert_eq!(
            readable.collect::<Vec<_>>(),
            [1, 5, 8],
            "only whole values may be missing"
        );
    }

    #[test]
    fn inner_frames_grow_at_their_own_end() {
        let outer = (Framed(older()), 7_u8);
        let read: (Framed<Newer>, u8) =
            decode(&encode(&outer)).expect("decode an older inner frame");
        assert_eq!(read, (Framed(newer()), 7));
        assert_eq!(
            decode::<(Framed<Older>, u8)>(&encode(&read)).expect("decode a newer inner frame"),
            outer
        );
        let changed = (Framed(Newer { day: -1, ..newer() }), 7_u8);
        let error =
            decode::<(Framed<Older>, u8)>(&encode(&changed)).expect_err("reject an unknown value");
        assert_eq!(error.kind(), io::ErrorKind::Unsupported);
    }

    #[derive(Debug, Deserialize)]
    enum Nested {
        End,
        Level(#[serde(deserialize_with = "deserialize_nested")] Box<Nested>),
    }

    #[test]
    fn levels_of_values_are_limited() {
        let decode_levels = |count: usize| {
            decode::<Nested>(&[&[FORMAT][..], vec![1; count].as_slice(), &[0]].concat())
        };
        for _ in 0..2 {
            let mut value = decode_levels(NESTED_MAX).expect("decode all permitted levels");
            while let Nested::Level(inner) = value {
                value = *inner;
            }
            let error = decode_levels(1_000_000).expect_err("reject more levels");
            assert_eq!(error.kind(), io::ErrorKind::InvalidData, "{error}");
        }
    }

    #[test]
    fn short_frames_cannot_claim_many_values() {
        let claim = |count: u64| decode::<Vec<Option<u64>>>(&encode(&count));
        assert_eq!(claim(9).expect("decode a short list"), [None; 9]);
        assert!(claim(1 << 20).is_err());
    }
}
