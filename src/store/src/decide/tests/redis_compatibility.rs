//! Redis compatibility: replies and keyspace events must be those of Redis 7.0.15.
//!
//! `redis-7.0.txt` contains commands, and below each one the reply of a real server. This command
//! records them again; it needs `redis-server` in the path:
//! `cargo test --lib record_redis_replies -- --ignored`
//!
//! - A line that begins with `#` starts a section with an empty database.
//! - `?` before a command: the order of the reply's items does not matter.
//! - `!` before a command: our reply differs on purpose, and recording keeps it.

use std::fmt::Write as _;
use std::io::{BufRead, BufReader, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::*;
use crate::decide::notify;
use crate::decide::redis::format_double;
use crate::state::Notification;

const CASES: &str = include_str!("redis-7.0.txt");

/// A reply in the file's notation.
fn format_reply(reply: &Reply, is_unordered: bool) -> String {
    let all = |items: &[Reply], is_unordered| {
        let mut items: Vec<String> = items
            .iter()
            .map(|item| format_reply(item, is_unordered))
            .collect();
        if is_unordered {
            items.sort();
        }
        items.join(" ")
    };
    let pair =
        |(a, b): &(Reply, Reply)| format!("{} {}", format_reply(a, false), format_reply(b, false));
    match reply {
        Reply::Status(text) => format!("+{text}"),
        Reply::Error(text) | Reply::NotDone(text) | Reply::OutcomeUnknown(text) => {
            format!("-{text}")
        }
        Reply::Int(n) => format!(":{n}"),
        Reply::Bool(value) => format!("#{}", if *value { "t" } else { "f" }),
        Reply::Double(n) => format!(",{}", format_double(*n)),
        Reply::Bulk(bytes) => quote(bytes),
        Reply::RawStatus(bytes) => format!("+{}", String::from_utf8_lossy(bytes)),
        Reply::RawError(bytes) => format!("-{}", String::from_utf8_lossy(bytes)),
        Reply::Value(entry) => quote(entry.value()),
        Reply::Verbatim(text) => format!("={}", quote(text.as_bytes())),
        Reply::Null | Reply::NullArray => "_".into(),
        Reply::Array(items) | Reply::Push(items) => format!("[{}]", all(items, is_unordered)),
        Reply::Set(items) => format!("~[{}]", all(items, true)),
        Reply::Map(pairs) | Reply::NestedMap(pairs) => format!(
            "{{{}}}",
            pairs.iter().map(pair).collect::<Vec<_>>().join(" ")
        ),
        Reply::Pairs(pairs) => {
            let pairs: Vec<String> = pairs
                .iter()
                .map(|both| format!("[{}]", pair(both)))
                .collect();
            format!("[{}]", pairs.join(" "))
        }
    }
}

fn quote(bytes: &[u8]) -> String {
    format!("\"{}\"", bytes.escape_ascii())
}

/// Splits a line into arguments: plain, in `"` with C's escapes, or in `'` without escapes.
fn parse_args(line: &str) -> Vec<Vec<u8>> {
    let mut rest = line.trim().as_bytes().iter().copied().peekable();
    let mut args = Vec::new();
    while let Some(first) = rest.next() {
        let mut arg = Vec::new();
        match first {
            b' ' => continue,
            b'\'' => arg.extend(rest.by_ref().take_while(|byte| *byte != b'\'')),
            b'"' => {
                while let Some(byte) = rest.next().filter(|byte| *byte != b'"') {
                    arg.push(match (byte, rest.peek()) {
                        (b'\\', Some(_)) => match rest.next() {
                            Some(b'n') => b'\n',
                            Some(b'r') => b'\r',
                            Some(b'0') => 0,
                            Some(b'f') => 0xff,
                            other => other.expect("read the escaped byte"),
                        },
                        _ => byte,
                    });
                }
            }
            _ => {
                arg.push(first);
                arg.extend(rest.by_ref().take_while(|byte| *byte != b' '));
            }
        }
        args.push(arg);
    }
    args
}

/// A command of the file, and the lines below it.
struct Case<'a> {
    line: &'a str,
    args: Vec<Vec<u8>>,
    is_unordered: bool,
    /// Our reply differs on purpose.
    differs: bool,
    answers: Vec<&'a str>,
}

/// The sections of the file: titles and cases.
fn sections() -> Vec<(&'static str, Vec<Case<'static>>)> {
    let mut sections: Vec<(&str, Vec<Case<'_>>)> = Vec::new();
    for line in CASES.lines() {
        if line.starts_with('#') {
            sections.push((line, Vec::new()));
            continue;
        }
        let Some((_, cases)) = sections.last_mut() else {
            continue;
        };
        match (line.strip_prefix("    "), cases.last_mut()) {
            (Some(answer), Some(case)) => case.answers.push(answer),
            _ if line.is_empty() => {}
            _ => {
                let bare = line.trim_start_matches(['?', '!']);
                let marks = &line[..line.len() - bare.len()];
                let is_unordered = marks.contains('?');
                let differs = marks.contains('!');
                cases.push(Case {
                    line,
                    args: parse_args(bare),
                    is_unordered,
                    differs,
                    answers: Vec::new(),
                });
            }
        }
    }
    sections
}

/// The reply, followed by the published events.
fn run_case(world: &World, scope: &Scope, case: &Case<'_>) -> Vec<String> {
    let (change, outcome) = world.decide(&transaction(scope.clone(), vec![Call::new(&case.args)]));
    world.apply(&change);
    let mut lines = vec![format_reply(&replies(outcome)[0], case.is_unordered)];
    for effect in &change.effects {
        if let Effect::Notify(Notification::Message { channel, payload }) = effect
            && let (_, channel) = notify::split_app_channel(channel)
            && channel.starts_with(b"__keyevent@")
        {
            lines.push(format_event(channel, payload));
        }
    }
    lines
}

fn format_event(channel: &[u8], payload: &[u8]) -> String {
    let channel = String::from_utf8_lossy(channel);
    let event = channel.trim_prefix("__keyevent@0__:").to_owned();
    format!("* {event} {}", String::from_utf8_lossy(payload))
}

#[test]
fn replies_match_redis() {
    compare(&Scope::of_admin(), (notify::KEYSPACE_EVENTS_SETTING, "EA"));
}

#[test]
fn replies_in_a_namespace_match_redis() {
    let events = (notify::APP_KEYSPACE_EVENTS_SETTING, "EA \0shop");
    compare(&Scope::of_namespace("shop"), events);
}

fn compare(scope: &Scope, (setting, events): (&str, &'static str)) {
    let mut differences = Vec::new();
    let mut count = 0;
    for (title, cases) in sections() {
        let world = World::new();
        world.put_setting(setting, events);
        for case in cases {
            let lines = run_case(&world, scope, &case);
            count += 1;
            if lines != case.answers {
                differences.push(format!(
                    "{title}\n{}\n  we:    {lines:?}\n  Redis: {:?}",
                    case.line, case.answers
                ));
            }
        }
    }
    assert!(count > 100, "redis-7.0.txt is incomplete");
    assert!(
        differences.is_empty(),
        "{} of {count}\n{}",
        differences.len(),
        differences.join("\n")
    );
}

/// A real Redis server, which stops when dropped, with a client and a subscriber.
struct RealRedis {
    server: Child,
    client: RealRedisClient,
    subscriber: RealRedisClient,
}

impl Drop for RealRedis {
    fn drop(&mut self) {
        self.server
            .kill()
            .and_then(|()| self.server.wait())
            .expect("stop redis-server");
    }
}

struct RealRedisClient {
    reader: BufReader<UnixStream>,
    writer: UnixStream,
}

impl RealRedisClient {
    fn open(socket: &Path) -> Self {
        let started = Instant::now();
        let writer = loop {
            match UnixStream::connect(socket) {
                Ok(stream) => break stream,
                Err(e) if started.elapsed() > Duration::from_secs(10) => {
                    panic!("connect to redis-server: {e}")
                }
                Err(_) => std::thread::yield_now(),
            }
        };
        let mut connection = Self {
            reader: BufReader::new(writer.try_clone().expect("clone the socket")),
            writer,
        };
        connection.send(&["HELLO", "3"]);
        connection.read(false);
        connection
    }

    fn send<W: AsRef<[u8]>>(&mut self, args: &[W]) {
        let mut bytes = format!("*{}\r\n", args.len()).into_bytes();
        for arg in args.iter().map(AsRef::as_ref) {
            bytes.extend_from_slice(format!("${}\r\n", arg.len()).as_bytes());
            bytes.extend_from_slice(arg);
            bytes.extend_from_slice(b"\r\n");
        }
        self.writer.write_all(&bytes).expect("send the command");
    }

    fn line(&mut self) -> String {
        let mut line = Vec::new();
        self.reader
            .read_until(b'\n', &mut line)
            .expect("read the reply");
        String::from_utf8_lossy(&line)
            .trim_end_matches("\r\n")
            .to_owned()
    }

    /// Reads one reply.
    fn read(&mut self, is_unordered: bool) -> String {
        let line = self.line();
        let (kind, rest) = line.split_at(1);
        let length = || rest.parse::<usize>().expect("parse the length");
        match kind {
            "$" | "=" => {
                let mut bytes = vec![0; length() + 2];
                self.reader.read_exact(&mut bytes).expect("read the reply");
                bytes.truncate(length());
                quote(&bytes)
            }
            "*" | "~" | ">" | "%" => {
                let count = length() * if kind == "%" { 2 } else { 1 };
                let mut items: Vec<String> = (0..count).map(|_| self.read(is_unordered)).collect();
                if is_unordered && kind == "*" || kind == "~" {
                    items.sort();
                }
                let items = items.join(" ");
                match kind {
                    "*" => format!("[{items}]"),
                    "~" => format!("~[{items}]"),
                    "%" => format!("{{{items}}}"),
                    _ => items,
                }
            }
            _ => line,
        }
    }
}

impl RealRedis {
    fn start(dir: &Path) -> Self {
        let socket = dir.join("redis.sock");
        let mut command = Command::new("redis-server");
        command
            .args(["--port", "0", "--save", "", "--unixsocket"])
            .arg(&socket)
            .current_dir(dir);
        command.args(["--notify-keyspace-events", "EA"]);
        let server = command
            .stdout(Stdio::null())
            .spawn()
            .expect("start redis-server");
        let client = RealRedisClient::open(&socket);
        let mut subscriber = RealRedisClient::open(&socket);
        for pattern in ["__keyevent@0__:*", "end"] {
            subscriber.send(&["PSUBSCRIBE", pattern]);
            subscriber.read(false);
        }
        Self {
            server,
            client,
            subscriber,
        }
    }

    /// The reply, followed by the published events.
    fn run<W: AsRef<[u8]>>(&mut self, command: &[W], is_unordered: bool) -> Vec<String> {
        self.client.send(command);
        let mut lines = vec![self.client.read(is_unordered)];
        self.client.send(&["PUBLISH", "end", "of it"]);
        self.client.read(false);
        loop {
            let push = self.subscriber.read(false);
            let parts = parse_args(&push);
            let [_, _, channel, payload] = parts.as_slice() else {
                panic!("no event: {push}")
            };
            if channel == b"end" {
                return lines;
            }
            lines.push(format_event(channel, payload));
        }
    }
}

#[test]
#[ignore = "records the replies of a real Redis server (not a test)"]
fn record_redis_replies() {
    let dir = tempfile::tempdir().expect("create a directory");
    let mut redis = RealRedis::start(dir.path());
    let mut file = String::new();
    for (title, cases) in sections() {
        redis.run(&["FLUSHALL"], false);
        writeln!(file, "{}{title}", if file.is_empty() { "" } else { "\n" })
            .expect("write to a string");
        for case in cases {
            let recorded = redis.run(&case.args, case.is_unordered);
            let answers = if case.differs {
                case.answers.iter().map(|&s| s.to_owned()).collect()
            } else {
                recorded
            };
            writeln!(file, "{}", case.line).expect("write to a string");
            answers
                .iter()
                .for_each(|answer| writeln!(file, "    {answer}").expect("write to a string"));
        }
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/decide/tests/redis-7.0.txt");
    std::fs::write(path, file).expect("write the file");
}
