//! Wire: replays the commands of clients that cannot be installed here, and compares the replies
//! with Redis's.
//!
//! The commands come from the sources of Lettuce and Spring Session, StackExchange.Redis and
//! ASP.NET, redis-rb 5, go-redis and fred. They run against a real redis-server first and then
//! against nodes. The replies must be equal, except where they describe the server.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use redis::Value;

use super::{PASSWORD, RedisEndpoint};
use crate::kit::resp::{RespConnection, encode_command};

impl RespConnection {
    /// Sends all commands at once and returns as many replies. `encode` describes the syntax.
    fn run(&mut self, commands: &[&str]) -> Vec<Value> {
        let bytes: Vec<u8> = commands
            .iter()
            .flat_map(|command| encode(command))
            .collect();
        self.write(&bytes);
        commands.iter().map(|_| self.read()).collect()
    }
}

/// Encodes a command, whose words are separated by spaces. `\x..` is a byte, `''` is an empty word,
/// and `_` inside `'…'` is a space.
fn encode(command: &str) -> Vec<u8> {
    let words: Vec<Vec<u8>> = command.split(' ').map(decode_word).collect();
    encode_command(&Vec::from_iter(words.iter().map(Vec::as_slice)))
}

fn decode_word(text: &str) -> Vec<u8> {
    if let Some(quoted) = text.strip_circumfix('\'', '\'') {
        return quoted.replace('_', " ").into_bytes();
    }
    let mut out = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find("\\x") {
        out.extend_from_slice(&rest.as_bytes()[..at]);
        out.push(u8::from_str_radix(&rest[at + 2..at + 4], 16).expect("parse two hex digits"));
        rest = &rest[at + 4..];
    }
    out.extend_from_slice(rest.as_bytes());
    out
}

/// How a reply is compared with Redis's.
#[derive(Clone, Copy)]
enum ReplyComparison {
    /// The replies are equal.
    Same,
    /// The replies have the same type; the content describes the server.
    Kind,
    /// Both are errors with the same code, or neither is an error.
    Error,
    /// The reply is `OK`, but a Redis before 7.2 does not know the subcommand.
    Newer,
}
use ReplyComparison::{Error, Kind, Newer, Same};

/// The part of a reply that must be the same on both servers.
fn comparable(comparison: ReplyComparison, reply: &Value) -> String {
    match comparison {
        Same => content(reply),
        Kind => kind(reply).to_owned(),
        Error => match reply {
            Value::ServerError(e) => format!("error {}", e.code()),
            _ => "no error".to_owned(),
        },
        Newer if content(reply).contains("unknown subcommand") => content(&Value::Okay),
        Newer => content(reply),
    }
}

fn kind(reply: &Value) -> &'static str {
    match reply {
        Value::Nil => "nil",
        Value::Int(_) => "integer",
        Value::BulkString(_) => "bulk",
        Value::Array(_) => "array",
        Value::SimpleString(_) | Value::Okay => "status",
        Value::Map(_) => "map",
        Value::Set(_) => "set",
        Value::Double(_) => "double",
        Value::Boolean(_) => "boolean",
        Value::VerbatimString { .. } => "verbatim",
        Value::Push { .. } => "push",
        Value::ServerError(_) => "error",
        _ => "other",
    }
}

/// The complete reply. Maps and sets are sorted, because their order is undefined.
fn content(reply: &Value) -> String {
    let list = |items: &[Value]| items.iter().map(content).collect::<Vec<_>>();
    match reply {
        Value::BulkString(bytes) => format!("{:?}", String::from_utf8_lossy(bytes)),
        Value::Array(items) => format!("[{}]", list(items).join(", ")),
        Value::Set(items) => {
            let mut items = list(items);
            items.sort();
            format!("set {items:?}")
        }
        Value::Map(pairs) => {
            format!(
                "map {:?}",
                pairs
                    .iter()
                    .map(|(k, v)| (content(k), content(v)))
                    .collect::<BTreeMap<_, _>>()
            )
        }
        Value::Push { kind, data } => format!("push {kind:?} [{}]", list(data).join(", ")),
        Value::ServerError(e) => format!("error {} {}", e.code(), e.details().unwrap_or_default()),
        other => format!("{other:?}"),
    }
}

/// Commands that are sent at once, and how their replies are compared.
type ComparedCommands<'a> = &'a [(ReplyComparison, &'a str)];

/// Sends the batches one after the other over one connection. Returns a line for each command and
/// its reply.
fn replay(address: &str, batches: &[ComparedCommands<'_>]) -> Vec<String> {
    let mut wire = RespConnection::to(address);
    let mut lines = Vec::new();
    for batch in batches {
        let commands: Vec<&str> = batch.iter().map(|(_, command)| *command).collect();
        let replies = wire.run(&commands);
        lines.extend(
            batch
                .iter()
                .zip(&replies)
                .map(|((comparison, command), reply)| {
                    let words: Vec<_> = command.split(' ').take(4).collect();
                    format!("{} -> {}", words.join(" "), comparable(*comparison, reply))
                }),
        );
    }
    lines
}

/// Asserts that two nodes of a cluster, the leader and a follower, reply as a real Redis does.
fn assert_same_replies(batches: &[ComparedCommands<'_>]) {
    let redis = replay(&RedisEndpoint::redis().addresses[0], batches);
    println!("{}", redis.join("\n"));
    let three = RedisEndpoint::three();
    for at in [0, 1] {
        let ours = replay(&three.addresses[at], batches);
        let different = redis
            .iter()
            .zip(&ours)
            .filter(|(theirs, ours)| theirs != ours);
        let different: Vec<_> = different
            .map(|(theirs, ours)| format!("redis {theirs}\n ours {ours}"))
            .collect();
        assert!(
            different.is_empty(),
            "through node {at}:\n{}",
            different.join("\n")
        );
    }
}

fn ms_ahead(ms: u64) -> u64 {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .expect("read the clock");
    u64::try_from(now.as_millis()).expect("convert the time") + ms
}

fn hello() -> String {
    format!("HELLO 3 AUTH default {PASSWORD}")
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn lettuce_and_spring_session_get_redis_replies() {
    let hello = format!("{} SETNAME spring", hello());
    let session = "spring:session:sessions:5f3c";
    let fill = format!(
        "HMSET {session} lastAccessedTime \\xac\\xed\\x00\\x05 maxInactiveInterval \\xac\\xed\\x00\\x07 creationTime 1"
    );
    let later = format!("PEXPIREAT {session} {}", ms_ahead(1_800_000));
    let renamed = "spring:session:sessions:77aa";
    assert_same_replies(&[
        &[
            (Kind, &hello),
            (Same, "SELECT 0"),
            (Newer, "CLIENT SETINFO lib-name Lettuce"),
        ],
        &[(
            Error,
            "CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type internal-ip",
        )],
        &[(Same, &fill), (Same, &later)],
        &[
            (Same, &format!("HGETALL {session}")),
            (Same, &format!("EXISTS {session}")),
        ],
        &[
            (Same, &format!("HMSET {session} sessionAttr:user ada")),
            (Same, &later),
        ],
        &[
            (Same, &format!("RENAME {session} {renamed}")),
            (Same, &format!("RENAME {session} {renamed}")),
        ],
        &[
            (Same, &format!("HGETALL {renamed}")),
            (Same, &format!("HGETALL {session}")),
        ],
        &[
            (Same, &format!("TYPE {renamed}")),
            (Same, &format!("GET {renamed}")),
        ],
        &[
            (Same, &format!("DEL {renamed}")),
            (Same, &format!("DEL {renamed}")),
        ],
    ]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn indexed_spring_sessions_get_redis_replies() {
    let key = "spring:session:sessions:9b";
    let index = "spring:session:index:principal:ada";
    let expires = "spring:session:sessions:expires:9b";
    let minute = "spring:session:expirations:1790000040000";
    assert_same_replies(&[
        &[
            (Kind, &hello()),
            (Kind, "CONFIG GET notify-keyspace-events"),
        ],
        &[
            (Same, "CONFIG SET notify-keyspace-events gxE"),
            (Kind, "CONFIG GET notify-keyspace-events"),
        ],
        &[
            (Same, &format!("HMSET {key} creationTime 1 sessionAttr:a x")),
            (Same, &format!("PEXPIRE {key} 2100000")),
        ],
        &[
            (Same, &format!("SADD {minute} expires:9b")),
            (Same, &format!("PEXPIRE {minute} 2100000")),
        ],
        &[
            (Same, &format!("APPEND {expires} ")),
            (Same, &format!("EXISTS {expires}")),
        ],
        &[
            (Same, &format!("STRLEN {expires}")),
            (Same, &format!("PEXPIRE {expires} 1800000")),
        ],
        &[
            (Same, &format!("SADD {index} 9b 9c")),
            (Same, &format!("SADD {index} 9b")),
        ],
        &[
            (Same, &format!("SMEMBERS {index}")),
            (Same, &format!("SMEMBERS {minute}")),
        ],
        &[
            (Same, &format!("PERSIST {key}")),
            (Same, &format!("TTL {key}")),
            (Same, &format!("PERSIST {key}")),
        ],
        &[(
            Same,
            &format!("PUBLISH spring:session:event:0:created:9b {key}"),
        )],
        &[
            (Same, &format!("SREM {index} 9b nobody")),
            (Same, &format!("SREM {index} 9c")),
        ],
        &[
            (Same, &format!("EXISTS {index}")),
            (Same, &format!("HDEL {key} sessionAttr:a nothing")),
        ],
        &[(
            Same,
            "ZADD spring:session:sessions:expirations 1790000000000 9b",
        )],
        &[(
            Same,
            "ZADD spring:session:sessions:expirations 1790000000001 9c 1790000000002 9d",
        )],
        &[(
            Same,
            "ZREVRANGEBYSCORE spring:session:sessions:expirations 1790000000001 0 LIMIT 0 100",
        )],
        &[(Same, "ZREM spring:session:sessions:expirations 9b 9c 9d")],
        &[
            (Same, "EXISTS spring:session:sessions:expirations"),
            (Same, &format!("DEL {key} {expires} {minute}")),
        ],
    ]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn stackexchange_redis_and_aspnet_get_redis_replies() {
    let echo =
        "ECHO \\x00\\x01\\xff\\x0d\\x0a\\x80\\x24\\x2a\\x00\\x01\\xfe\\x0d\\x0a\\x81\\x24\\x2b";
    let auth = format!("AUTH default {PASSWORD}");
    let handshake: ComparedCommands<'_> = &[
        (Same, &auth),
        (Kind, "HELLO 2"),
        (Same, "CLIENT SETNAME WEB01"),
        (Newer, "CLIENT SETINFO LIB-NAME SE.Redis"),
        (Newer, "CLIENT SETINFO LIB-VER 2.9.17"),
        (Kind, "CLIENT ID"),
        (Kind, "CONFIG GET timeout"),
        (Kind, "CONFIG GET replica-read-only"),
        (Kind, "CONFIG GET databases"),
        (Error, "SENTINEL MASTERS"),
        (Kind, "INFO replication"),
        (Kind, "INFO server"),
        (Error, "CLUSTER NODES"),
        (Same, "GET __Booksleeve_TieBreak"),
        (Same, echo),
    ];
    assert_same_replies(&[
        handshake,
        // ASP.NET's sessions and cache, in the current order of fields and in the one before
        &[
            (
                Same,
                "HSET aspnet:1 sldexp 12000000000 absexp -1 data \\x00\\x80\\xff",
            ),
            (Same, "EXPIRE aspnet:1 1200"),
            (Same, "HMGET aspnet:1 absexp sldexp data"),
        ],
        &[
            (Same, "HMSET aspnet:2 absexp -1 sldexp 12000000000 data x"),
            (Same, "EXPIRE aspnet:2 1200"),
        ],
        &[
            (Same, "HMGET aspnet:2 absexp sldexp"),
            (Same, "EXPIRE aspnet:2 1200"),
            (Same, "HMGET aspnet:3 absexp data"),
        ],
        &[
            (Same, "UNLINK aspnet:1 aspnet:3"),
            (Same, "DEL aspnet:2"),
            (Same, "EXPIRE aspnet:2 5"),
        ],
    ]);
    let three = RedisEndpoint::three();
    let mut wire = RespConnection::to(&three.addresses[1]);
    let info = content(&wire.run(&[&auth, "INFO"])[1]);
    for field in [
        "redis_version:7.",
        "redis_mode:standalone",
        "run_id:",
        "role:master",
        "loading:0",
    ] {
        assert!(info.contains(field), "{field} is missing in {info}");
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn scripts_of_dotnet_php_and_python_run() {
    let hset = "EVAL \
        'redis.call(\"HSET\",_KEYS[1],_\"absexp\",_ARGV[1],_\"sldexp\",_ARGV[2],_\"data\",_ARGV[4])_\
        if_ARGV[3]_~=_\"-1\"_then_redis.call(\"EXPIRE\",_KEYS[1],_ARGV[3])_end_return_1' 1 net:1 -1 600 1200 data";
    let release = "EVAL 'if_redis.call(\"get\",KEYS[1])==ARGV[1]_then_return_redis.call(\"del\",KEYS[1])_else_return_0_end' 1";
    // the provider for .NET Framework returns nested arrays, nil and false
    let nested = "EVAL 'local_s_=_redis.call(\"HGETALL\",KEYS[1])_return_{KEYS[1],_s,_false,_{1,{2}},_\"x\"}' 1 net:1";
    assert_same_replies(&[
        &[(Kind, &hello())],
        &[
            (Same, hset),
            (Same, "HMGET net:1 absexp sldexp data"),
            (Same, "PERSIST net:1"),
        ],
        &[
            (Same, nested),
            (Same, "EVALSHA 0000000000000000000000000000000000000000 0"),
        ],
        &[
            (Same, "SET lock mine NX PX 60000"),
            (Same, "SET lock yours NX PX 60000"),
        ],
        &[
            (Same, &format!("{release} lock yours")),
            (Same, &format!("{release} lock mine")),
        ],
        &[(Same, "SCRIPT LOAD 'return_KEYS[1]'")],
        &[
            (Same, "EVALSHA 4ca238f611c9d0ae4e9a75a5dbac22aedc1e44d2 1 a"),
            (Error, "EVAL 'return_redis.call(\"nope\")' 0"),
        ],
        &[
            (
                Same,
                "SCRIPT EXISTS 4ca238f611c9d0ae4e9a75a5dbac22aedc1e44d2 00",
            ),
            (Same, "DEL net:1"),
        ],
    ]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn redis_rb_go_redis_and_fred_connect() {
    let lower = format!("hello 3 auth default {PASSWORD}");
    assert_same_replies(&[
        &[
            (Kind, &hello()),
            (Same, "SELECT 1"),
            (Newer, "CLIENT SETINFO LIB-NAME redis-rb"),
            (Same, "SELECT 0"),
        ],
        &[
            (Kind, &lower),
            (Same, "select 0"),
            (Same, "client setname blog"),
            (Same, "client getname"),
            (Error, "client maint_notifications on"),
            (Newer, "client setinfo LIB-NAME go-redis"),
        ],
        &[
            (Same, "set scs:1 value ex 60"),
            (Same, "get scs:1"),
            (Kind, "scan 0 match scs:* count 10"),
        ],
        &[
            (Same, "set scs:1 value px 60000 get"),
            (Same, "del scs:1"),
            (Same, "getex scs:1 ex 5"),
        ],
        // tower-sessions claims a new id by NX and saves a session by XX
        &[(
            Same,
            &format!(
                "SET tower:1 \\x93\\x01 EXAT {} NX",
                ms_ahead(60_000) / 1_000
            ),
        )],
        &[(
            Same,
            &format!("SET tower:1 x EXAT {} NX", ms_ahead(60_000) / 1_000),
        )],
        &[
            (
                Same,
                &format!("SET tower:1 y EXAT {} XX", ms_ahead(60_000) / 1_000),
            ),
            (Same, "GET tower:1"),
        ],
        &[
            (
                Same,
                &format!("SET tower:2 y XX EXAT {}", ms_ahead(60_000) / 1_000),
            ),
            (Same, "SET tower:1 z EXAT 1 XX"),
        ],
        &[
            (Same, "GET tower:1"),
            (Same, "SET tower:1 z EX 0"),
            (Same, "SET tower:1 z EX 5 PX 5"),
            (Kind, "CLIENT ID"),
        ],
    ]);
    // fred sends HELLO as an inline command
    for server in [RedisEndpoint::redis(), RedisEndpoint::three()] {
        for address in &server.addresses {
            let mut wire = RespConnection::to(address);
            wire.write(format!("HELLO 3 AUTH default {PASSWORD}\r\n").as_bytes());
            let hello = wire.read();
            let Value::Map(fields) = &hello else {
                panic!("{hello:?}")
            };
            let field = |name: &str| {
                fields
                    .iter()
                    .find(|(k, _)| *k == Value::BulkString(name.into()))
                    .map(|(_, v)| v)
            };
            assert_eq!(field("proto"), Some(&Value::Int(3)), "{hello:?}");
            assert_eq!(
                field("mode"),
                Some(&Value::BulkString(b"standalone".to_vec())),
                "{hello:?}"
            );
            assert_eq!(
                field("role"),
                Some(&Value::BulkString(b"master".to_vec())),
                "{hello:?}"
            );
            let id = wire.run(&["SELECT 0", "CLIENT ID", "INFO server"]);
            assert!(
                matches!(
                    &id[..],
                    [Value::Okay, Value::Int(_), Value::VerbatimString { .. }]
                ),
                "{id:?}"
            );
            wire.write(b"PING\r\n  set  fred  'a b'\r\nget fred\r\nDEL fred\r\n\r\n");
            let replies: Vec<_> = (0..4).map(|_| content(&wire.read())).collect();
            assert_eq!(
                replies,
                ["simple-string(\"PONG\")", "ok", "\"a b\"", "int(1)"]
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn errors_equal_those_of_redis() {
    assert_same_replies(&[
        &[
            (Same, "GET a"),
            (Same, "HELLO 3"),
            (Same, "AUTH default wrong"),
            (Same, "AUTH nobody wrong"),
        ],
        &[
            (Same, &format!("HELLO 3 AUTH default wrong{PASSWORD}")),
            (Same, "HELLO 4"),
            (Same, "PING"),
        ],
        &[
            (Same, &format!("AUTH {PASSWORD}")),
            (Same, "PING"),
            (Same, "HELLO 4"),
            (Same, "HELLO x"),
            (Kind, "HELLO"),
        ],
        &[
            (Same, "NOSUCH a b"),
            (Same, "GET"),
            (Same, "SET a"),
            (Same, "SELECT 99"),
            (Same, "SELECT x"),
        ],
        &[
            (Same, "HSET h a 1"),
            (Same, "GET h"),
            (Same, "SADD h x"),
            (Same, "INCR h"),
            (Same, "DEL h"),
        ],
        &[
            (Same, "SET a x"),
            (Same, "INCR a"),
            (Same, "EXPIRE a x"),
            (Same, "TTL a"),
            (Same, "TTL b"),
        ],
        &[
            (Same, "EXPIRE a -1"),
            (Same, "GET a"),
            (Same, "EXPIRE a 5"),
            (Same, "PEXPIRE a 5"),
            (Same, "PTTL a"),
        ],
        &[
            (Same, "EXEC"),
            (Same, "MULTI"),
            (Same, "MULTI"),
            (Same, "SET a 1"),
            (Same, "NOSUCH"),
            (Same, "EXEC"),
        ],
        &[
            (Same, "MULTI"),
            (Same, "SET a 1"),
            (Same, "SADD a x"),
            (Same, "INCR a"),
            (Same, "GET a"),
        ],
        &[
            (Same, "DISCARD"),
            (Same, "DISCARD"),
            (Same, "GET a"),
            (Same, "RENAME a b"),
        ],
        &[
            (Same, "MULTI"),
            (Same, "SET a x"),
            (Same, "INCR a"),
            (Same, "GET a"),
            (Same, "EXEC"),
            (Same, "DEL a"),
        ],
        &[
            (Same, "MGET a b"),
            (Same, "DEL a b"),
            (Same, "EXISTS a a"),
            (Same, "SETEX a 0 x"),
            (Same, "PSETEX a x y"),
        ],
    ]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn exec_fails_if_another_client_changed_watched_key() {
    for server in [RedisEndpoint::redis(), RedisEndpoint::three()] {
        let auth = format!("AUTH default {PASSWORD}");
        let mut first = RespConnection::to(&server.addresses[0]);
        let mut second = RespConnection::to(server.addresses.last().expect("pick the last node"));
        first.run(&[&auth]);
        second.run(&[&auth]);
        assert_eq!(
            first.run(&["WATCH w", "GET w", "MULTI", "SET w 1"])[1],
            Value::Nil
        );
        second.run(&["SET w 2"]);
        assert_eq!(
            first.run(&["EXEC", "GET w"]),
            [Value::Nil, Value::BulkString(b"2".to_vec())]
        );
        let replies = first.run(&["WATCH w", "MULTI", "SETEX w 60 3", "EXEC", "DEL w"]);
        assert_eq!(
            replies[3..],
            [Value::Array(vec![Value::Okay]), Value::Int(1)]
        );
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn keyspace_events_reach_subscribers_on_other_nodes() {
    for server in [RedisEndpoint::redis(), RedisEndpoint::three()] {
        let last = server.addresses.last().expect("pick the last node");
        let mut spring = RespConnection::to(&server.addresses[0]);
        let mut lettuce = RespConnection::to(last);
        let hello = hello();
        spring.run(&[&hello, "CONFIG SET notify-keyspace-events Egx"]);
        lettuce.run(&[&hello, "CONFIG SET notify-keyspace-events Egx"]);
        let replies = spring.run(&[
            "PSUBSCRIBE spring:session:event:0:created:*",
            "SUBSCRIBE __keyevent@0__:del",
            "SUBSCRIBE __keyevent@0__:expired",
        ]);
        assert!(
            replies.iter().all(|reply| kind(reply) == "push"),
            "{replies:?}"
        );
        lettuce.run(&["APPEND spring:expires:1 ", "APPEND spring:expires:2 "]);
        lettuce.run(&[
            "PUBLISH spring:session:event:0:created:1 hello",
            "DEL spring:expires:1",
        ]);
        let mut events: Vec<String> = (0..2).map(|_| content(&spring.read())).collect();
        lettuce.run(&["PEXPIRE spring:expires:2 100"]);
        events.push(content(&spring.read()));
        let expected = ["created:1", "\"spring:expires:1\"", "\"spring:expires:2\""];
        for (event, expected) in events.iter().zip(expected) {
            assert!(event.contains(expected), "{event}");
        }
        // in RESP3, a subscriber can still run other commands
        assert_eq!(spring.run(&["PING"])[0], Value::SimpleString("PONG".into()));
    }
}
