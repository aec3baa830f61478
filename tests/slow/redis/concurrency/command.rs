//! Command: what the clients send, and the replies that they get.

use std::time::Duration;

use crate::fixtures::redis::wire::encode_command;

/// The channel of [`Command::Publish`].
pub const CHANNEL: &str = "news";
/// A lifetime that outlasts a round, however busy the machine is.
pub const LONG_LIFETIME_MS: u64 = 600_000;
/// How long [`Command::Wait`] blocks.
pub const WAIT_TIMEOUT: Duration = Duration::from_millis(500);

/// A rate limiter with a fixed window.
const COUNT_SCRIPT: &str = "local count = redis.call('INCR', KEYS[1]) \
    if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end \
    return count";
/// How python-redis-lock wakes the next holder of a lock.
const SIGNAL_SCRIPT: &str = "local length = redis.call('RPUSH', KEYS[1], 'free') \
    redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
    return length";
/// Draws twice, because one number has only 31 bits, and would sometimes repeat by chance.
const SAMPLE_SCRIPT: &str = "local time = redis.call('TIME') \
    return {time[1], time[2], math.random() .. '/' .. math.random()}";

#[derive(Debug)]
pub enum Command {
    /// Creates a lease unless it exists. No two of these commands have the same `holder`.
    Acquire {
        key: String,
        holder: String,
        lifetime_ms: u64,
    },
    Renew {
        key: String,
        lifetime_ms: u64,
    },
    Get {
        key: String,
    },
    Delete {
        key: String,
    },
    /// Increments a counter, which gets its lifetime when it is created.
    Count {
        key: String,
        lifetime_ms: u64,
    },
    /// Pushes an element to a list, and sets the list's lifetime.
    Signal {
        key: String,
        lifetime_ms: u64,
    },
    Wait {
        key: String,
    },
    Pop {
        key: String,
    },
    Length {
        key: String,
    },
    /// Asks a node how many clients are blocked.
    ClientInfo,
    /// Runs a script that returns `TIME` and random numbers.
    Sample,
    /// No two of these commands have the same `message`.
    Publish {
        message: String,
    },
}

impl Command {
    /// The key that the command reads or writes.
    pub fn key(&self) -> Option<&str> {
        match self {
            Self::Acquire { key, .. }
            | Self::Renew { key, .. }
            | Self::Get { key }
            | Self::Delete { key }
            | Self::Count { key, .. }
            | Self::Signal { key, .. }
            | Self::Wait { key }
            | Self::Pop { key }
            | Self::Length { key } => Some(key),
            Self::ClientInfo | Self::Sample | Self::Publish { .. } => None,
        }
    }

    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Acquire {
                key,
                holder,
                lifetime_ms,
            } => encode(&["SET", key, holder, "NX", "PX", &lifetime_ms.to_string()]),
            Self::Renew { key, lifetime_ms } => encode(&["PEXPIRE", key, &lifetime_ms.to_string()]),
            Self::Get { key } => encode(&["GET", key]),
            Self::Delete { key } => encode(&["DEL", key]),
            Self::Count { key, lifetime_ms } => {
                encode(&["EVAL", COUNT_SCRIPT, "1", key, &lifetime_ms.to_string()])
            }
            Self::Signal { key, lifetime_ms } => {
                encode(&["EVAL", SIGNAL_SCRIPT, "1", key, &lifetime_ms.to_string()])
            }
            Self::Wait { key } => encode(&["BLPOP", key, &WAIT_TIMEOUT.as_secs_f64().to_string()]),
            Self::Pop { key } => encode(&["LPOP", key]),
            Self::Length { key } => encode(&["LLEN", key]),
            Self::ClientInfo => encode(&["INFO", "clients"]),
            // declares a key, because only such scripts share a batch with other writes
            Self::Sample => encode(&["EVAL", SAMPLE_SCRIPT, "1", "unused"]),
            Self::Publish { message } => encode(&["PUBLISH", CHANNEL, message]),
        }
    }
}

fn encode(words: &[&str]) -> Vec<u8> {
    encode_command(&words.iter().map(|word| word.as_bytes()).collect::<Vec<_>>())
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    Ok,
    Null,
    Integer(u64),
    Text(String),
    List(Vec<String>),
    Error(String),
}

/// The result of [`Command::Sample`].
pub struct Sample<'a> {
    pub time: Duration,
    pub random_numbers: &'a str,
}

impl Reply {
    /// Parses a reply in the notation of `RespClient`.
    pub fn parse(reply: &str) -> Self {
        match reply.split_at(1) {
            ("+", "OK") => Self::Ok,
            ("_", "") => Self::Null,
            (":", number) => Self::Integer(number.parse().expect("parse the integer")),
            ("$", text) => Self::Text(text.to_owned()),
            ("-", message) => Self::Error(message.to_owned()),
            ("[", items) => {
                let items = items.trim_end_matches(']').split(", ");
                Self::List(items.map(|item| item[1..].to_owned()).collect())
            }
            _ => panic!("unexpected reply {reply}"),
        }
    }

    /// Whether this reply to [`Command::ClientInfo`] reports a blocked client.
    pub fn shows_blocked_client(&self) -> bool {
        matches!(self, Self::Text(info) if info.lines().any(|line| line == "blocked_clients:1"))
    }

    /// Reads a reply to [`Command::Sample`]; `None` if it is an error.
    pub fn as_sample(&self) -> Option<Sample<'_>> {
        let Self::List(items) = self else {
            return None;
        };
        let [secs, micros, random_numbers] = items.as_slice() else {
            return None;
        };
        let secs = Duration::from_secs(secs.parse().expect("parse the seconds"));
        let micros = Duration::from_micros(micros.parse().expect("parse the microseconds"));
        Some(Sample {
            time: secs + micros,
            random_numbers,
        })
    }
}
