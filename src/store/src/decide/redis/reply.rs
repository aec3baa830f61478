//! Reply: what a command returns, before `resp` encodes it for RESP2 or RESP3.
//!
//! Replies and error texts are those of Redis 7.0: client libraries compare them.

use std::borrow::Cow;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::limits::REDIS_REPLY_BYTES_MAX;

use crate::state::Entry;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum Reply {
    /// A simple string: `OK`.
    Status(Cow<'static, str>),
    /// An error: code and message.
    Error(Cow<'static, str>),
    Int(i64),
    Double(f64),
    Bulk(Bytes),
    /// The value of an entry, without a copy.
    Value(Entry),
    /// Verbatim text of the format `txt`.
    Verbatim(String),
    Null,
    NullArray,
    Array(Vec<Reply>),
    /// Pairs; a flat array in RESP2.
    Map(Vec<(Reply, Reply)>),
    /// A set; an array in RESP2.
    Set(Vec<Reply>),
    /// An out-of-band message; an array in RESP2.
    Push(Vec<Reply>),
    /// A list of pairs; a flat array in RESP2.
    Pairs(Vec<(Reply, Reply)>),
    /// A boolean; 1 or 0 in RESP2.
    Bool(bool),
    /// A script's simple string that is not UTF-8.
    RawStatus(Bytes),
    /// A script's error that is not UTF-8.
    RawError(Bytes),
    /// The error for a command that the cluster could not run just now. Only the client's own node makes it, so no
    /// script can imitate it, and no other node has to read it.
    NotDone(Cow<'static, str>),
    /// The same for a write that may have run.
    OutcomeUnknown(Cow<'static, str>),
    /// A map; an array of pairs in RESP2. Only a stream causes it, so no node sends it before the upgrade is complete.
    NestedMap(Vec<(Reply, Reply)>),
}

/// The result of a command's function. Errors are replies, too.
pub type CommandResult = Result<Reply, Reply>;

impl Reply {
    pub const OK: Self = Self::Status(Cow::Borrowed("OK"));

    pub fn err(text: impl Into<Cow<'static, str>>) -> Self {
        Self::Error(text.into())
    }

    /// A simple string of any bytes; line breaks become spaces.
    pub fn status_from_bytes(bytes: &[u8]) -> Self {
        match String::from_utf8(replace_newlines(bytes)) {
            Ok(text) => Self::Status(text.into()),
            Err(raw) => Self::RawStatus(raw.into_bytes().into()),
        }
    }

    /// An error of any bytes; line breaks become spaces.
    pub fn error_from_bytes(bytes: &[u8]) -> Self {
        match String::from_utf8(replace_newlines(bytes)) {
            Ok(text) => Self::err(text),
            Err(raw) => Self::RawError(raw.into_bytes().into()),
        }
    }

    pub fn bulk(bytes: impl AsRef<[u8]>) -> Self {
        Self::Bulk(Bytes::copy_from_slice(bytes.as_ref()))
    }

    pub fn count(n: usize) -> Self {
        Self::Int(i64::try_from(n).unwrap_or(i64::MAX))
    }

    pub fn one_or_zero(condition: bool) -> Self {
        Self::Int(i64::from(condition))
    }

    pub fn approx_bytes(&self) -> usize {
        const EACH: usize = 16;
        let all = |items: &[Self]| items.iter().map(Self::approx_bytes).sum::<usize>();
        EACH + match self {
            Self::Status(text)
            | Self::Error(text)
            | Self::NotDone(text)
            | Self::OutcomeUnknown(text) => text.len(),
            Self::Bulk(bytes) | Self::RawStatus(bytes) | Self::RawError(bytes) => bytes.len(),
            Self::Value(entry) => entry.value().len(),
            Self::Verbatim(text) => text.len(),
            Self::Array(items) | Self::Set(items) | Self::Push(items) => all(items),
            Self::Map(pairs) | Self::Pairs(pairs) | Self::NestedMap(pairs) => pairs
                .iter()
                .map(|(name, value)| name.approx_bytes() + value.approx_bytes())
                .sum(),
            Self::Int(_) | Self::Double(_) | Self::Null | Self::NullArray | Self::Bool(_) => 0,
        }
    }

    /// The same in the log, where a number or `OK` needs only a few bytes.
    pub fn approx_encoded_bytes(&self) -> usize {
        self.approx_bytes() - 12
    }

    /// This reply, or an error if it is too large. Only for commands that have changed nothing.
    #[must_use]
    pub fn within_size_limit(self) -> Self {
        if self.approx_bytes() > REDIS_REPLY_BYTES_MAX {
            errors::reply_too_large()
        } else {
            self
        }
    }

    /// Number of items of a list, set or map; otherwise 0.
    pub fn item_count(&self) -> usize {
        match self {
            Self::Array(items) | Self::Set(items) | Self::Push(items) => items.len(),
            Self::Map(pairs) | Self::Pairs(pairs) | Self::NestedMap(pairs) => pairs.len() * 2,
            _ => 0,
        }
    }

    /// The code and the message of an error; empty for other replies.
    pub fn error_text(&self) -> Cow<'_, str> {
        match self {
            Self::Error(text) | Self::NotDone(text) | Self::OutcomeUnknown(text) => {
                Cow::Borrowed(text)
            }
            Self::RawError(bytes) => String::from_utf8_lossy(bytes),
            _ => Cow::Borrowed(""),
        }
    }

    pub fn is_error(&self) -> bool {
        matches!(
            self,
            Self::Error(_) | Self::RawError(_) | Self::NotDone(_) | Self::OutcomeUnknown(_)
        )
    }
}

fn replace_newlines(bytes: &[u8]) -> Vec<u8> {
    bytes
        .iter()
        .map(|byte| {
            if matches!(byte, b'\r' | b'\n') {
                b' '
            } else {
                *byte
            }
        })
        .collect()
}

/// Hides values, which may be secrets.
impl std::fmt::Debug for Reply {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Status(text) => write!(f, "+{text}"),
            Self::Error(text) | Self::NotDone(text) | Self::OutcomeUnknown(text) => {
                write!(f, "-{text}")
            }
            Self::Int(n) => write!(f, ":{n}"),
            Self::Bool(value) => write!(f, "#{value}"),
            Self::Double(n) => write!(f, ",{n}"),
            Self::Bulk(bytes) => write!(f, "${} bytes", bytes.len()),
            Self::RawStatus(bytes) => write!(f, "+{}", bytes.escape_ascii()),
            Self::RawError(bytes) => write!(f, "-{}", bytes.escape_ascii()),
            Self::Value(entry) => write!(f, "${} bytes", entry.value().len()),
            Self::Verbatim(text) => write!(f, "={} bytes", text.len()),
            Self::Null => f.write_str("_"),
            Self::NullArray => f.write_str("*-1"),
            Self::Array(items) | Self::Set(items) | Self::Push(items) => {
                f.debug_list().entries(items).finish()
            }
            Self::Map(pairs) | Self::Pairs(pairs) | Self::NestedMap(pairs) => {
                f.debug_list().entries(pairs).finish()
            }
        }
    }
}

/// Error replies, with Redis's texts where Redis has one.
pub mod errors {
    use sojourn_base::limits::{
        ATOMIC_WRITE_BYTES_MAX, BULK_BYTES_BEFORE_UPGRADE_MAX, BULK_BYTES_MAX, BULK_KEYS_MAX,
        BULK_WRITE_BYTES_MAX, LONG_STEP_READS_MAX, LONG_STEP_TIME_MAX, REDIS_ARGS_MAX,
        REDIS_CHANNEL_BYTES_MAX, REDIS_MULTI_ARGS_MAX, REDIS_VALUE_BYTES_MAX, SCRIPT_BYTES_MAX,
    };

    use super::Reply;

    /// Defines a function for each of these texts.
    macro_rules! fixed_texts {
        ($($name:ident: $text:expr,)*) => {
            $(pub fn $name() -> Reply {
                Reply::err($text)
            })*
        };
    }

    /// Like `fixed_texts`, for the errors that [`is_from_limit`] recognizes.
    macro_rules! limit_texts {
        ($($name:ident: $text:expr,)*) => {
            fixed_texts! { $($name: $text,)* }

            /// Whether a limit has refused a command, which is not wrong in itself.
            ///
            /// Redis never meets such a limit in the middle of a transaction or a script, so no app
            /// is prepared for it. These are therefore undone.
            pub fn is_from_limit(reply: &Reply) -> bool {
                reply.is_error() && ($(*reply == $name())||*)
            }
        };
    }

    fixed_texts! {
        wrong_type: "WRONGTYPE Operation against a key holding the wrong kind of value",
        syntax: "ERR syntax error",
        not_an_integer: "ERR value is not an integer or out of range",
        not_a_float: "ERR value is not a valid float",
        no_such_key: "ERR no such key",
        overflow: "ERR increment or decrement would overflow",
        nan_or_infinity: "ERR increment would produce NaN or Infinity",
        out_of_range: "ERR value is out of range",
        not_positive: "ERR value is out of range, must be positive",
        command_too_large: format!(
            "ERR a command has at most {REDIS_ARGS_MAX} arguments and {} MiB", BULK_BYTES_MAX >> 20
        ),
        transaction_too_large: format!(
            "ERR a transaction has at most {REDIS_MULTI_ARGS_MAX} arguments and {} MiB", BULK_BYTES_MAX >> 20
        ),
        too_large_before_upgrade: format!(
            "ERR until the cluster is upgraded, a command or a transaction has at most {} MiB, including the text of \
             each call of a script", BULK_BYTES_BEFORE_UPGRADE_MAX >> 20
        ),
        script_too_large: format!("ERR a script has at most {} KiB of text", SCRIPT_BYTES_MAX >> 10),
    }

    limit_texts! {
        reply_too_large: "ERR the reply would be too large; request it in parts",
        too_much_work: "ERR too much work for one step; split the command",
        too_much_time: format!("ERR the transaction takes longer than {LONG_STEP_TIME_MAX:?}; split it"),
        too_much_written: format!(
            "ERR too much is written in one step: the limit is {} MiB until the cluster is upgraded",
            ATOMIC_WRITE_BYTES_MAX >> 20
        ),
        too_much_written_in_bulk: format!(
            "ERR too much is written in one step: the limit is {} MiB", BULK_WRITE_BYTES_MAX >> 20
        ),
        too_many_keys: "ERR too many keys to scan in one step; send this command outside transactions and scripts, or \
                        use SCAN",
        too_many_keys_to_flush: "ERR too many keys to flush in one step; send FLUSHDB by itself",
        too_many_changed_keys: format!(
            "ERR a command, a script or a transaction may change at most {BULK_KEYS_MAX} keys"
        ),
        too_many_read_keys: format!("ERR a script or a transaction may look up at most {LONG_STEP_READS_MAX} keys"),
        channel_too_long: "ERR channel name is too long",
        channel_of_app: "ERR this channel name is reserved for apps: it begins with a null byte",
        key_too_long: "ERR key is too long",
        string_too_long: "ERR string exceeds maximum allowed size (proto-max-bulk-len)",
        session_too_large: format!(
            "ERR string exceeds maximum allowed size (a session has at most {} MiB)", REDIS_VALUE_BYTES_MAX >> 20
        ),
        collection_too_large: "ERR collection exceeds maximum allowed size",
        pattern_too_long: format!("ERR a pattern may have at most {REDIS_CHANNEL_BYTES_MAX} bytes"),
        stream_before_upgrade: "ERR streams are not available until the cluster is upgraded; once every node runs the \
                                new version, run `sojourn cluster upgrade`",
        out_of_memory: "OOM command not allowed when used memory > 'maxmemory'.",
    }

    /// Whether a command was refused for the size of a value, so that its keys keep their old values.
    pub fn is_too_large(reply: &Reply) -> bool {
        find_cause(
            reply,
            &[string_too_long, session_too_large, collection_too_large],
        )
        .is_some()
    }

    /// The error of the limit of bulk work that has refused a command, if any.
    pub fn find_bulk_limit(reply: &Reply) -> Option<Reply> {
        let limits = [
            command_too_large,
            transaction_too_large,
            too_large_before_upgrade,
            too_much_time,
            too_much_written,
            too_much_written_in_bulk,
            too_many_changed_keys,
            too_many_read_keys,
        ];
        find_cause(reply, &limits)
    }

    /// Which of these errors a reply is. That includes the error of a script whose command was refused.
    fn find_cause(reply: &Reply, causes: &[fn() -> Reply]) -> Option<Reply> {
        let text = reply.error_text();
        let mut causes = causes.iter().map(|cause| cause());
        causes.find(|cause| text.starts_with(&*cause.error_text()))
    }

    pub fn wrong_arity(command: &str) -> Reply {
        Reply::err(format!(
            "ERR wrong number of arguments for '{command}' command"
        ))
    }

    pub fn invalid_expire_time(command: &str) -> Reply {
        Reply::err(format!("ERR invalid expire time in '{command}' command"))
    }
}
