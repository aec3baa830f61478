//! Tools: redis-cli and redis-benchmark as operators use them, and the Rust client as session
//! stores use it.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::{SystemTime, UNIX_EPOCH};

use redis::{Commands as _, Connection, ExistenceCheck, SetExpiry, SetOptions};

use super::RedisEndpoint;

impl RedisEndpoint {
    /// A command line tool of Redis, connected to node `at`, or to the last if there are fewer.
    fn tool(&self, tool: &str, at: usize, args: &[&str]) -> Command {
        let (host, port) = self
            .address(at)
            .rsplit_once(':')
            .expect("split the address");
        let mut command = Command::new(tool);
        command.args(["-h", host, "-p", port]);
        if let Some((_, password)) = &self.credentials {
            command.env("REDISCLI_AUTH", password);
        }
        command.args(args);
        command
    }

    fn address(&self, at: usize) -> &str {
        &self.addresses[at.min(self.addresses.len() - 1)]
    }

    /// `user:password@` for a URL, or nothing.
    fn url_credentials(&self) -> String {
        self.credentials
            .as_ref()
            .map(|(user, password)| format!("{user}:{password}@"))
            .unwrap_or_default()
    }

    fn cli(&self, at: usize, args: &[&str]) -> String {
        let output = self
            .tool("redis-cli", at, args)
            .stdin(Stdio::null())
            .output()
            .expect("run redis-cli");
        assert!(output.status.success(), "{args:?}: {output:?}");
        String::from_utf8(output.stdout)
            .expect("decode the output")
            .trim_end()
            .to_owned()
    }

    /// Runs redis-cli with these lines on standard input.
    fn cli_with_input(&self, args: &[&str], lines: &str) -> String {
        let mut command = self.tool("redis-cli", 0, args);
        let mut cli = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("start redis-cli");
        cli.stdin
            .take()
            .expect("take the piped input")
            .write_all(lines.as_bytes())
            .expect("write the input");
        let output = cli.wait_with_output().expect("wait for redis-cli");
        String::from_utf8(output.stdout)
            .expect("decode the output")
            .trim_end()
            .to_owned()
    }
}

/// Runs a test with a real Redis, with one node and with three.
fn with_each(test: impl Fn(&RedisEndpoint)) {
    [
        RedisEndpoint::redis(),
        RedisEndpoint::one(),
        RedisEndpoint::three(),
    ]
    .iter()
    .for_each(test);
}

#[test]
#[ignore = "needs real clients (.ci/run)"]
fn redis_cli_works() {
    with_each(|server| {
        assert_eq!(server.cli(0, &["PING"]), "PONG");
        assert_eq!(
            server.cli(0, &["set", "greeting", "hello world", "EX", "600"]),
            "OK"
        );
        assert_eq!(server.cli(1, &["get", "greeting"]), "hello world");
        assert_eq!(
            server.cli(1, &["--no-raw", "get", "greeting"]),
            "\"hello world\""
        );
        let ttl = server.cli(1, &["-3", "ttl", "greeting"]);
        assert!((540..=600).contains(&ttl.parse().unwrap_or(0)), "{ttl}");
        assert_eq!(server.cli(0, &["--no-raw", "type", "greeting"]), "string");
        assert_eq!(server.cli(0, &["incrby", "count", "41"]), "41");
        assert_eq!(
            server
                .cli_with_input(&[], "incr count\nget count\nhset h a 1 b 2\nnosuch\n")
                .lines()
                .next(),
            Some("42")
        );
        let hash = server.cli(1, &["-3", "--no-raw", "hgetall", "h"]);
        assert!(hash.contains("\"a\" => \"1\""), "{hash}");
        assert_eq!(server.cli(1, &["-n", "3", "get", "greeting"]), "");
        let mut keys: Vec<String> = server
            .cli(1, &["--scan", "--pattern", "*"])
            .lines()
            .map(str::to_owned)
            .collect();
        keys.sort();
        assert_eq!(keys, ["count", "greeting", "h"]);
        assert_eq!(server.cli(0, &["dbsize"]), "3");
        assert!(server.cli(0, &["info"]).contains("redis_version:"));
        let sets: String = (0..500).map(|n| format!("SET piped{n} {n}\r\n")).collect();
        assert!(
            server
                .cli_with_input(&["--pipe"], &sets)
                .contains("errors: 0, replies: 500")
        );
        assert_eq!(server.cli(1, &["get", "piped499"]), "499");
        let url = format!("redis://{}{}", server.url_credentials(), server.address(0));
        let output = Command::new("redis-cli")
            .args(["-u", &url, "get", "count"])
            .output()
            .expect("run redis-cli");
        assert_eq!(String::from_utf8_lossy(&output.stdout).trim_end(), "42");
        assert_eq!(server.cli(0, &["flushdb"]), "OK");
        assert_eq!(server.cli(1, &["dbsize"]), "0");
    });
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn redis_benchmark_completes() {
    with_each(|server| {
        for more in [&[][..], &["-P", "16"], &["-3"]] {
            let args = [
                &[
                    "-t",
                    "ping,set,get",
                    "-n",
                    "2000",
                    "-c",
                    "20",
                    "-d",
                    "300",
                    "-r",
                    "100",
                    "--csv",
                ],
                more,
            ];
            let mut command = server.tool("redis-benchmark", 0, &args.concat());
            if let Some((_, password)) = &server.credentials {
                command.args(["-a", password]);
            }
            let output = command
                .stdin(Stdio::null())
                .output()
                .expect("run redis-benchmark");
            let table = String::from_utf8_lossy(&output.stdout);
            assert!(
                output.status.success(),
                "{table}{}",
                String::from_utf8_lossy(&output.stderr)
            );
            for test in ["PING_INLINE", "PING_MBULK", "SET", "GET"] {
                let row = table
                    .lines()
                    .find(|line| line.starts_with(&format!("\"{test}\"")));
                let rate = row
                    .and_then(|row| row.split('"').nth(3))
                    .and_then(|rate| rate.parse::<f64>().ok());
                assert!(rate.is_some_and(|rate| rate > 0.0), "{test}: {table}");
            }
        }
        server.cli(0, &["flushdb"]);
    });
}

/// Connects as a session store does.
fn connect(server: &RedisEndpoint, at: usize, protocol: &str) -> Connection {
    let url = format!(
        "redis://{}{}/0?protocol={protocol}",
        server.url_credentials(),
        server.address(at)
    );
    redis::Client::open(url)
        .and_then(|client| client.get_connection())
        .expect("connect to the server")
}

#[test]
#[ignore = "needs real clients (.ci/run)"]
fn tower_sessions_and_actix_commands_work() {
    with_each(|server| {
        for protocol in ["resp2", "resp3"] {
            let mut one = connect(server, 0, protocol);
            let mut two = connect(server, 1, protocol);
            let now = SystemTime::now()
                .duration_since(UNIX_EPOCH)
                .expect("read the clock")
                .as_secs();
            // tower-sessions claims an id by NX, saves by XX, and sets an absolute deadline
            let set = |check, expiry| {
                SetOptions::default()
                    .conditional_set(check)
                    .with_expiration(expiry)
            };
            let claim = || set(ExistenceCheck::NX, SetExpiry::EXAT(now + 3_600));
            let save = || set(ExistenceCheck::XX, SetExpiry::EXAT(now + 3_600));
            let value = b"\x93\x00binary\xff".to_vec();
            assert!(
                one.set_options::<_, _, bool>("tower", &value, claim())
                    .expect("run the command")
            );
            assert_eq!(
                two.set_options::<_, _, Option<String>>("tower", "other", claim())
                    .expect("run the command"),
                None
            );
            assert_eq!(
                two.get::<_, Vec<u8>>("tower").expect("run the command"),
                value
            );
            assert!(
                (3_500..=3_600).contains(&two.ttl::<_, i64>("tower").expect("run the command"))
            );
            assert!(
                two.set_options::<_, _, bool>("tower", "saved", save())
                    .expect("run the command")
            );
            assert_eq!(one.del::<_, usize>("tower").expect("run the command"), 1);
            // a save after the end changes nothing
            assert_eq!(
                one.set_options::<_, _, Option<String>>("tower", "late", save())
                    .expect("run the command"),
                None
            );
            // actix creates a session by NX EX, saves it by XX EX, and extends it by EXPIRE
            let expires = set(ExistenceCheck::NX, SetExpiry::EX(3_600));
            assert!(
                one.set_options::<_, _, bool>("actix", "{}", expires)
                    .expect("run the command")
            );
            assert!(two.expire::<_, bool>("actix", 60).expect("run the command"));
            let ttl: i64 = one.ttl("actix").expect("run the command");
            assert!((1..=60).contains(&ttl), "{ttl}");
            assert_eq!(two.del::<_, usize>("actix").expect("run the command"), 1);
            assert!(
                !one.expire::<_, bool>("actix", 60).expect("run the command"),
                "EXPIRE revived a deleted session"
            );
            let both: (i64, i64) = redis::pipe()
                .atomic()
                .incr("n", 2)
                .incr("n", 3)
                .query(&mut one)
                .expect("run the command");
            assert_eq!(
                (both, two.get_del::<_, i64>("n").expect("run the command")),
                ((2, 5), 5)
            );
        }
    });
}
