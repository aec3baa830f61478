//! Redis client: a blocking RESP2 connection to the server that `sojourn import` reads.
//!
//! The codec of the Redis port is the other half of the protocol: it reads commands and writes
//! replies. As there, nothing is allocated for an announced length.

use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::mem::take;
use std::net::TcpStream;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::outbound::tcp;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, StreamOwned};

use super::redis_url::{RedisAddress, RedisUrl};

/// How long the server may take to accept a connection, and to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest status or error, with its line break.
const LINE_BYTES_MAX: u64 = 64 << 10;
/// Most arrays within each other. The reply to `XRANGE` has three.
const NESTING_MAX: usize = 8;
/// Most bytes of the replies to one pipeline. Every value that can be imported fits.
const REPLIES_BYTES_MAX: usize = 64 << 20;
/// What each reply and each element of an array adds to these bytes, for its place in memory.
const REPLY_OVERHEAD_BYTES: usize = 64;
/// How the errors begin with which a server refuses all commands for a while.
const PASSING_ERRORS: [&str; 6] = [
    "LOADING",
    "BUSY",
    "MASTERDOWN",
    "TRYAGAIN",
    "CLUSTERDOWN",
    "ERR max number of clients",
];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum RedisReply {
    Status(String),
    Error(String),
    Int(i64),
    Bulk(Vec<u8>),
    Array(Vec<RedisReply>),
    Null,
}

impl RedisReply {
    /// Turns an error of the server into a refusal.
    pub(super) fn into_result(self) -> Result<Self, RedisError> {
        match self {
            Self::Error(text) => Err(RedisError::Refused(text)),
            reply => Ok(reply),
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum RedisError {
    /// The connection cannot be used any more.
    #[error(transparent)]
    Connection(#[from] io::Error),
    /// The server's own text may repeat the arguments of the command.
    #[error("{0}")]
    Refused(String),
    /// The rest is unread, so the connection cannot be used any more.
    #[error("the response is larger than {} MiB", REPLIES_BYTES_MAX >> 20)]
    TooLarge,
}

impl RedisError {
    /// The error for a reply that Redis never gives.
    pub(super) fn invalid_reply() -> Self {
        let cause = "the response is not that of a Redis server";
        io::Error::new(io::ErrorKind::InvalidData, cause).into()
    }

    /// Whether it is a refusal that says nothing about the command or the user's rights.
    pub(super) fn is_passing(&self) -> bool {
        matches!(self, Self::Refused(text) if PASSING_ERRORS.iter().any(|start| text.starts_with(start)))
    }

    pub(super) fn is_wrong_type(&self) -> bool {
        matches!(self, Self::Refused(text) if text.starts_with("WRONGTYPE"))
    }
}

/// The bytes that further replies may take.
struct Budget(usize);

impl Budget {
    fn spend(&mut self, bytes: usize) -> Result<(), RedisError> {
        self.0 = self.0.checked_sub(bytes).ok_or(RedisError::TooLarge)?;
        Ok(())
    }
}

/// Encoded commands, which are sent together.
#[derive(Default)]
pub(super) struct Pipeline {
    bytes: Vec<u8>,
    commands: usize,
}

impl Pipeline {
    pub(crate) fn push(&mut self, command: &[&[u8]]) {
        self.bytes.extend(format!("*{}\r\n", command.len()).bytes());
        for word in command {
            self.bytes.extend(format!("${}\r\n", word.len()).bytes());
            self.bytes.extend_from_slice(word);
            self.bytes.extend_from_slice(b"\r\n");
        }
        self.commands += 1;
    }
}

trait Socket: Read + Write + Send {
    fn limit_reads(&self, time: Duration) -> io::Result<()>;
}

impl Socket for UnixStream {
    fn limit_reads(&self, time: Duration) -> io::Result<()> {
        self.set_read_timeout(Some(time))
    }
}

impl Socket for TcpStream {
    fn limit_reads(&self, time: Duration) -> io::Result<()> {
        self.set_read_timeout(Some(time))
    }
}

impl Socket for StreamOwned<ClientConnection, TcpStream> {
    fn limit_reads(&self, time: Duration) -> io::Result<()> {
        self.sock.limit_reads(time)
    }
}

fn open_socket(
    address: &RedisAddress,
    tls: Option<&Arc<ClientConfig>>,
) -> io::Result<Box<dyn Socket>> {
    match address {
        RedisAddress::Unix(path) => {
            let stream = UnixStream::connect(path)?;
            stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
            stream.set_write_timeout(Some(RESPONSE_TIMEOUT))?;
            Ok(Box::new(stream))
        }
        RedisAddress::Tcp { host, port } => {
            let stream = tcp::connect_blocking((host.as_str(), *port), RESPONSE_TIMEOUT)?;
            stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
            stream.set_write_timeout(Some(RESPONSE_TIMEOUT))?;
            let Some(tls) = tls else {
                return Ok(Box::new(stream));
            };
            let name = ServerName::try_from(host.clone()).map_err(io::Error::other)?;
            let connection = ClientConnection::new(tls.clone(), name).map_err(io::Error::other)?;
            // the first command completes the handshake before it is sent
            Ok(Box::new(StreamOwned::new(connection, stream)))
        }
    }
}

pub(super) struct RedisClient(BufReader<Box<dyn Socket>>);

impl RedisClient {
    /// Connects, authenticates and selects the database.
    pub(crate) fn connect(
        url: &RedisUrl,
        tls: Option<&Arc<ClientConfig>>,
    ) -> Result<Self, RedisError> {
        let mut client = Self(BufReader::new(open_socket(&url.address, tls)?));
        match &url.password {
            Some(password) => client.authenticate(url.user.as_deref(), password)?,
            None => client.check_admission()?,
        }
        if let Some(db) = url.db.filter(|db| *db != 0) {
            client.select(db)?;
        }
        Ok(client)
    }

    fn authenticate(&mut self, user: Option<&str>, password: &str) -> Result<(), RedisError> {
        let result = match user {
            Some(user) => self.call(&[b"AUTH", user.as_bytes(), password.as_bytes()]),
            None => self.call(&[b"AUTH", password.as_bytes()]),
        };
        match result {
            // before version 6, Redis has no users
            Err(RedisError::Refused(text))
                if user.is_some() && text.contains("wrong number of arguments") =>
            {
                self.authenticate(None, password)
            }
            Err(error) if error.is_passing() => Err(error),
            // without the server's text, which may contain the password
            Err(RedisError::Refused(_)) => {
                Err(RedisError::Refused("password authentication failed".into()))
            }
            result => result.map(|_| ()),
        }
    }

    /// Fails if the server is no Redis server, or turns this connection away.
    fn check_admission(&mut self) -> Result<(), RedisError> {
        let closing_errors = ["DENIED", "ERR max number of clients"];
        match self.call(&[b"PING"]) {
            // the user need not be allowed to run `PING`
            Err(RedisError::Refused(text))
                if !closing_errors.iter().any(|start| text.starts_with(start)) =>
            {
                Ok(())
            }
            result => result.map(|_| ()),
        }
    }

    fn select(&mut self, db: i64) -> Result<(), RedisError> {
        match self.call(&[b"SELECT", db.to_string().as_bytes()]) {
            Err(error) if error.is_passing() => Err(error),
            Err(RedisError::Refused(text)) => Err(RedisError::Refused(format!(
                "the server refused to switch the database: {text}"
            ))),
            result => result.map(|_| ()),
        }
    }

    pub(crate) fn call(&mut self, command: &[&[u8]]) -> Result<RedisReply, RedisError> {
        let mut pipeline = Pipeline::default();
        pipeline.push(command);
        let reply = self.run(&pipeline)?.pop();
        reply.ok_or_else(RedisError::invalid_reply)
    }

    /// `None` if the server lacks the command, or the user may not run it.
    pub(crate) fn call_if_allowed(
        &mut self,
        command: &[&[u8]],
    ) -> Result<Option<RedisReply>, RedisError> {
        match self.call(command) {
            Err(error) if error.is_passing() => Err(error),
            Err(RedisError::Refused(text)) if !text.starts_with("NOAUTH") => Ok(None),
            result => result.map(Some),
        }
    }

    /// The replies to all commands, or the first refusal. The connection stays usable after that.
    pub(crate) fn run(&mut self, pipeline: &Pipeline) -> Result<Vec<RedisReply>, RedisError> {
        let replies = self.run_unchecked(pipeline)?.into_iter();
        replies.map(RedisReply::into_result).collect()
    }

    /// The replies to all commands, including the server's errors.
    pub(crate) fn run_unchecked(
        &mut self,
        pipeline: &Pipeline,
    ) -> Result<Vec<RedisReply>, RedisError> {
        let socket = self.0.get_mut();
        socket.write_all(&pipeline.bytes).map_err(name_cause)?;
        let mut replies = Vec::new();
        let mut budget = Budget(REPLIES_BYTES_MAX);
        for _ in 0..pipeline.commands {
            replies.push(read_reply(&mut self.0, NESTING_MAX, &mut budget)?);
        }
        Ok(replies)
    }

    /// Subscribes to the channels that match the pattern.
    pub(crate) fn subscribe(mut self, pattern: &str) -> Result<Subscription, RedisError> {
        self.call(&[b"PSUBSCRIBE", pattern.as_bytes()])?;
        Ok(Subscription(self.0))
    }
}

pub(super) struct Subscription(BufReader<Box<dyn Socket>>);

impl Subscription {
    /// Whether a message, or the end of the connection, arrives within this time.
    pub(super) fn wait(&mut self, time: Duration) -> Result<bool, RedisError> {
        if !self.0.buffer().is_empty() {
            return Ok(true);
        }
        self.0.get_ref().limit_reads(time)?;
        let filled = self.0.fill_buf().map(drop);
        self.0.get_ref().limit_reads(RESPONSE_TIMEOUT)?;
        match filled {
            Ok(()) => Ok(true),
            Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// The server sends this text back, behind all messages that it has published until then.
    pub(super) fn ping(&mut self, text: &[u8]) -> Result<(), RedisError> {
        let mut pipeline = Pipeline::default();
        pipeline.push(&[b"PING", text]);
        Ok(self.0.get_mut().write_all(&pipeline.bytes)?)
    }

    pub(super) fn next_message(&mut self) -> Result<Message, RedisError> {
        let mut budget = Budget(REPLIES_BYTES_MAX);
        let RedisReply::Array(mut parts) = read_reply(&mut self.0, NESTING_MAX, &mut budget)?
        else {
            return Ok(Message::Other);
        };
        Ok(match parts.as_mut_slice() {
            // after `pmessage` and the pattern
            [_, _, RedisReply::Bulk(channel), RedisReply::Bulk(text)] => Message::Published {
                channel: take(channel),
                text: take(text),
            },
            [_, RedisReply::Bulk(text)] => Message::Pong(take(text)),
            _ => Message::Other,
        })
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Message {
    Published { channel: Vec<u8>, text: Vec<u8> },
    Pong(Vec<u8>),
    Other,
}

fn read_reply(
    input: &mut impl BufRead,
    nesting_left: usize,
    budget: &mut Budget,
) -> Result<RedisReply, RedisError> {
    let line = read_line(input)?;
    budget.spend(line.len() + REPLY_OVERHEAD_BYTES)?;
    match line.split_at_checked(1) {
        Some(("+", text)) => Ok(RedisReply::Status(text.to_owned())),
        Some(("-", text)) => Ok(RedisReply::Error(text.to_owned())),
        Some((":", number)) => Ok(RedisReply::Int(parse_number(number)?)),
        Some(("$" | "*", "-1")) => Ok(RedisReply::Null),
        Some(("$", length)) => {
            read_bulk(input, parse_number(length)?, budget).map(RedisReply::Bulk)
        }
        Some(("*", count)) if nesting_left > 0 => {
            let mut items = Vec::new();
            for _ in 0..parse_number::<u64>(count)? {
                items.push(read_reply(input, nesting_left - 1, budget)?);
            }
            Ok(RedisReply::Array(items))
        }
        _ => Err(RedisError::invalid_reply()),
    }
}

/// The next line, without its line break.
fn read_line(input: &mut impl BufRead) -> Result<String, RedisError> {
    let mut line = Vec::new();
    let mut limited = input.take(LINE_BYTES_MAX);
    limited.read_until(b'\n', &mut line).map_err(name_cause)?;
    match line.strip_suffix(b"\r\n") {
        Some(text) => Ok(String::from_utf8_lossy(text).into_owned()),
        None if line.ends_with(b"\n") || limited.limit() == 0 => Err(RedisError::invalid_reply()),
        None => Err(io::Error::other("the server closed the connection").into()),
    }
}

fn read_bulk(
    input: &mut impl BufRead,
    length: u64,
    budget: &mut Budget,
) -> Result<Vec<u8>, RedisError> {
    let mut bytes = Vec::new();
    let mut limited = input.take(length.min(budget.0 as u64 + 1));
    limited.read_to_end(&mut bytes).map_err(name_cause)?;
    budget.spend(bytes.len())?;
    // this also fails if the connection has ended within the value
    if read_line(input)?.is_empty() {
        Ok(bytes)
    } else {
        Err(RedisError::invalid_reply())
    }
}

fn parse_number<T: std::str::FromStr>(digits: &str) -> Result<T, RedisError> {
    digits.parse().map_err(|_| RedisError::invalid_reply())
}

/// Linux reports the timeout of a socket as "Resource temporarily unavailable", and rustls its end with a link.
fn name_cause(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::WouldBlock => {
            let secs = RESPONSE_TIMEOUT.as_secs();
            io::Error::other(format!("no response within {secs} seconds"))
        }
        io::ErrorKind::UnexpectedEof => io::Error::other("the server closed the connection"),
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use std::net::Shutdown;
    use std::os::unix::net::UnixListener;

    use super::RedisReply::{Array, Bulk, Int, Null, Status};
    use super::*;

    /// Connects to a server that gives these replies. Returns the outcome of `talk`, and the words
    /// that the server has received.
    fn converse<T>(
        query: &str,
        replies: &'static str,
        talk: impl FnOnce(RedisClient) -> Result<T, RedisError>,
    ) -> (Result<T, String>, String) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("redis.sock");
        let listener = UnixListener::bind(&path).unwrap();
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.write_all(replies.as_bytes()).unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
            io::read_to_string(stream).unwrap()
        });
        let url = RedisUrl::parse(&format!("unix://{}?{query}", path.display())).unwrap();
        let outcome = RedisClient::connect(&url, None).and_then(talk);
        let received = server.join().unwrap();
        let is_word = |line: &&str| !line.starts_with(['*', '$']);
        let words: Vec<&str> = received.lines().filter(is_word).collect();
        (outcome.map_err(|e| e.to_string()), words.join(" "))
    }

    fn read(input: &str) -> Result<RedisReply, String> {
        read_reply(&mut input.as_bytes(), NESTING_MAX, &mut Budget(1_000))
            .map_err(|e| e.to_string())
    }

    #[test]
    fn replies_of_each_type_are_read() {
        let input = "*6\r\n+OK\r\n:-2\r\n$4\r\na\r\nb\r\n$0\r\n\r\n$-1\r\n*1\r\n*0\r\n";
        let items = vec![
            Status("OK".into()),
            Int(-2),
            Bulk(b"a\r\nb".into()),
            Bulk(Vec::new()),
            Null,
            Array(vec![Array(Vec::new())]),
        ];
        assert_eq!(read(input), Ok(Array(items)));
        for end in 0..input.len() {
            assert!(read(&input[..end]).unwrap_err().contains("closed"), "{end}");
        }
    }

    #[test]
    fn invalid_replies_are_refused() {
        for input in [
            "HTTP/1.1 400 Bad Request\r\n",
            "\r\n",
            "ä\r\n",
            "+OK\n",
            ":x\r\n",
            "$-2\r\n",
            "$1\r\nab\r\n",
            &"*1\r\n".repeat(100_000),
            &"+".repeat(100_000),
        ] {
            assert!(read(input).unwrap_err().contains("not that of a Redis"));
        }
    }

    #[test]
    fn empty_elements_use_up_the_budget() {
        let input = format!("*20\r\n{}", "*0\r\n".repeat(20));
        assert!(read(&input).unwrap_err().contains("is larger than"));
    }

    #[test]
    fn announced_lengths_allocate_nothing() {
        for input in ["$9000000000000000000\r\n", "*9000000000000000000\r\n"] {
            assert!(read(input).unwrap_err().contains("closed"));
        }
    }

    #[test]
    fn old_server_gets_the_password_without_user() {
        let replies = "-ERR wrong number of arguments for 'auth' command\r\n+OK\r\n+OK\r\n";
        let (outcome, received) = converse("user=shop&pass=sesame&db=3", replies, |_| Ok(()));
        assert_eq!(outcome, Ok(()));
        assert_eq!(received, "AUTH shop sesame AUTH sesame SELECT 3");
    }

    #[test]
    fn refused_connection_names_the_cause() {
        for (query, replies, cause) in [
            (
                "pass=sesame",
                "-ERR unknown command 'AUTH' 'sesame'\r\n",
                "password authentication failed",
            ),
            (
                "db=3",
                "-NOPERM\r\n-ERR out of range\r\n",
                "the server refused to switch the database: ERR out of range",
            ),
            ("", "-DENIED protected mode\r\n", "DENIED protected mode"),
        ] {
            let (outcome, _) = converse(query, replies, |_| Ok(()));
            assert_eq!(outcome, Err(cause.to_owned()));
        }
    }

    #[test]
    fn connection_survives_a_refusal_in_a_pipeline() {
        let replies = "+PONG\r\n-WRONGTYPE\r\n:1\r\n:2\r\n";
        let (outcome, _) = converse("", replies, |mut client| {
            let mut pipeline = Pipeline::default();
            pipeline.push(&[b"GET", b"key"]);
            pipeline.push(&[b"PTTL", b"key"]);
            assert!(client.run(&pipeline).unwrap_err().is_wrong_type());
            client.call(&[b"DBSIZE"])
        });
        assert_eq!(outcome, Ok(Int(2)));
    }

    #[test]
    fn subscription_yields_the_channels_of_messages() {
        let replies = "+PONG\r\n*3\r\n$10\r\npsubscribe\r\n$2\r\na*\r\n:1\r\n\
                       *4\r\n$8\r\npmessage\r\n$2\r\na*\r\n$2\r\nab\r\n$3\r\nset\r\n";
        let (outcome, received) =
            converse("", replies, |client| client.subscribe("a*")?.next_message());
        let message = Message::Published {
            channel: b"ab".into(),
            text: b"set".into(),
        };
        assert_eq!(outcome, Ok(message));
        assert_eq!(received, "PING PSUBSCRIBE a*");
    }
}
