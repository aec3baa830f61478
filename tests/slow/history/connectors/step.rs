//! Step: one command or transaction in a pipeline of the app `queue`, and the meaning of its reply.

use crate::fixtures::redis::wire::encode_command;

pub const APP: &str = "queue";
pub const PREFIX: &str = "queue:";
/// The list that all producers and workers share.
const JOBS: &str = "queue:jobs";
/// Long enough that a `BRPOP` still waits at its old node after the connector has moved.
const POP_TIMEOUT_SECS: &str = "2";
/// Like the scripts of job queues, it declares only some of its keys.
const SCRIPT: &str = "redis.call('LPUSH', KEYS[1], ARGV[1]) return redis.call('INCR', ARGV[2])";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Authenticate,
    /// `GET` of the connection's counter.
    Read,
    Increment,
    /// `SET` of the counter to its next value. If this runs late, the counter goes back.
    Set,
    /// `LPUSH` of a job.
    Push,
    /// Pushes a job and increments the counter, with `EVAL`.
    Script,
    /// The same with `MULTI`.
    Transaction,
    /// `BRPOP` of a job.
    Pop,
}

/// Names a step, and the job that it pushes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepId {
    pub connection: usize,
    /// How many steps the connection has sent before.
    pub position: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    Done,
    /// The value of the counter.
    Count(u64),
    Popped(StepId),
    /// `BRPOP` has found no job.
    TimedOut,
    /// An error, a reply of the wrong kind, or the reason why there is none.
    Failed(String),
}

impl Step {
    pub fn raises_count(self) -> bool {
        match self {
            Self::Increment | Self::Set | Self::Script | Self::Transaction => true,
            Self::Authenticate | Self::Read | Self::Push | Self::Pop => false,
        }
    }

    pub fn pushes_job(self) -> bool {
        match self {
            Self::Push | Self::Script | Self::Transaction => true,
            Self::Authenticate | Self::Read | Self::Increment | Self::Set | Self::Pop => false,
        }
    }

    /// Its commands. `count` is the value of the counter after it.
    pub fn encode(self, id: StepId, count: u64, password: &str) -> Vec<u8> {
        let counter = counter_key(id.connection);
        let job = format!("{}.{}", id.connection, id.position);
        match self {
            Self::Authenticate => encode(&["AUTH", APP, password]),
            Self::Read => encode(&["GET", &counter]),
            Self::Increment => encode(&["INCR", &counter]),
            Self::Set => encode(&["SET", &counter, &count.to_string()]),
            Self::Push => encode(&["LPUSH", JOBS, &job]),
            Self::Script => encode(&["EVAL", SCRIPT, "1", JOBS, &job, &counter]),
            Self::Transaction => [
                encode(&["MULTI"]),
                encode(&["LPUSH", JOBS, &job]),
                encode(&["INCR", &counter]),
                encode(&["EXEC"]),
            ]
            .concat(),
            Self::Pop => encode(&["BRPOP", JOBS, POP_TIMEOUT_SECS]),
        }
    }

    /// How many replies its commands get.
    pub fn replies(self) -> usize {
        if self == Self::Transaction { 4 } else { 1 }
    }

    /// The meaning of its last reply; `None` if the step cannot have this reply.
    pub fn parse(self, reply: &str) -> Option<Outcome> {
        match self {
            Self::Authenticate | Self::Set => (reply == "+OK").then_some(Outcome::Done),
            Self::Push => reply.starts_with(':').then_some(Outcome::Done),
            Self::Read | Self::Increment | Self::Script => parse_count(reply).map(Outcome::Count),
            Self::Transaction => parse_count(items(reply).nth(1)?).map(Outcome::Count),
            Self::Pop if reply == "_" => Some(Outcome::TimedOut),
            Self::Pop => {
                let job = items(reply).nth(1)?.strip_prefix('$')?;
                let (connection, position) = job.split_once('.')?;
                Some(Outcome::Popped(StepId {
                    connection: connection.parse().ok()?,
                    position: position.parse().ok()?,
                }))
            }
        }
    }
}

pub fn counter_key(connection: usize) -> String {
    format!("{PREFIX}count:{connection}")
}

/// The items of a reply that is a flat array.
pub fn items(reply: &str) -> impl Iterator<Item = &str> {
    reply.trim_matches(['[', ']']).split(", ")
}

/// The value of a counter in a reply. A missing key is zero.
pub fn parse_count(reply: &str) -> Option<u64> {
    if reply == "_" {
        return Some(0);
    }
    reply.strip_prefix([':', '$'])?.parse().ok()
}

fn encode(words: &[&str]) -> Vec<u8> {
    encode_command(&words.iter().map(|word| word.as_bytes()).collect::<Vec<_>>())
}
