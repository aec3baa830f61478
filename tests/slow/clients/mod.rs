//! Clients: unmodified session stores of Node, Python, PHP, Ruby and Go use the Redis port.
//!
//! Each script in `tests/support/clients` acts as an app: it begins a session through one node,
//! reads and changes it through another, checks its deadline, signs in and out. Each must also pass
//! with a real redis-server, which proves that it expects nothing that Redis does not do.
//!
//! `wire` replays the commands of clients that cannot be installed here. `tools` covers redis-cli,
//! redis-benchmark and the Rust client, `late` a save after the end of a session, `cookies` the
//! signatures of Express, and `examples` the programs in `cluster/examples`.
//!
//! `.ci/run` installs what these tests need into `target/clients`.

mod cookies;
pub mod examples;
mod late;
mod own_app;
mod tools;
mod wire;

use std::process::{Command, Stdio};
use std::time::Instant;

use crate::fixtures::clients::{installed, scripts};
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::together;
use crate::kit::redis_server::RedisServer;

/// The password of the Redis user `default`.
const PASSWORD: &str = "correct-horse-battery";

/// express-session, Passport, koa-session, Fastify and hapi: script, version of connect-redis,
/// client library.
const NODE: &[&str] = &[
    "express.cjs 8 ioredis6",
    "express.cjs 10 redis6",
    "express.cjs 10 redis6resp2",
    "express.cjs 11 redis5",
    "express.cjs 11 redis6",
    "express.cjs 11 redis6resp2",
    "fastify.cjs 10 redis6",
    "fastify.cjs 11 redis6",
    "koa.cjs",
    "hapi.cjs",
];

/// The test suite of connect-redis, with its load test of a thousand sessions.
const SUITE: &[&str] = &[
    "store_suite.cjs 8 ioredis6",
    "store_suite.cjs 10 redis6",
    "store_suite.cjs 11 redis6",
];

/// Flask, Django, Starlette, aiohttp, Litestar and Pyramid, on redis-py 8 where they allow it. The first word
/// names the virtual environment.
const PYTHON: &[&str] = &[
    "venv flask_session_store.py default",
    "venv flask_session_store.py 2",
    "venv django_sessions.py cache",
    "venv django_sessions.py cached_db",
    "venv django_sessions.py django_redis",
    "venv django_sessions.py django_redis_db",
    "venv starsessions_store.py",
    "venv aiohttp_session_store.py",
    "venv litestar_store.py",
    "venv-5 django_sessions.py redis_sessions",
    "venv-5 pyramid_store.py",
];

/// Earlier versions of the libraries above.
const EARLIER: &[&str] = &[
    "express.cjs 3 redis2",
    "express.cjs 5 redis3",
    "express.cjs 6 redis3",
    "express.cjs 6 redis4legacy",
    "express.cjs 6 redis5legacy",
    "express.cjs 6 ioredis4",
    "express.cjs 6 ioredis5",
    "express.cjs 7 redis4",
    "express.cjs 7 redis5",
    "express.cjs 7 ioredis4",
    "express.cjs 8 redis4",
    "express.cjs 8 redis5",
    "express.cjs 8 ioredis5",
    "express.cjs 9 redis5",
    "express.cjs 9 redis5named",
    "express.cjs 9 redis5resp3",
    "fastify.cjs 7 ioredis5",
    "store_suite.cjs 5 redis3",
    "store_suite.cjs 6 ioredis4",
    "store_suite.cjs 7 redis4",
    "store_suite.cjs 9 redis5",
    "venv-5 flask_session_store.py default",
    "venv-5 flask_session_store.py 3",
    "venv-5 flask_session_store.py named",
    "venv-5 django_sessions.py cache",
    "venv-5 django_sessions.py django_redis_db",
    "venv-5 starsessions_store.py",
    "venv-4 flask_session_store.py default",
    "venv-4 django_sessions.py cached_db",
    "venv-4 django_sessions.py django_redis",
];

/// phpredis, Predis, Symfony, Laravel; redis-rack; redigo under gorilla's sessions and scs.
const OTHERS: &[&str] = &[
    "php phpredis.php plain",
    "php phpredis.php locking",
    "php phpredis.php persistent",
    "php php_frameworks.php symfony-phpredis",
    "php php_frameworks.php symfony-predis",
    "php php_frameworks.php predis",
    "php php_frameworks.php laravel-phpredis",
    "php php_frameworks.php laravel-predis",
    "ruby rack.rb",
    "go redigo.go",
];

/// A Redis server or cluster under test, its addresses and credentials.
struct RedisEndpoint {
    /// One for each node.
    addresses: Vec<String>,
    /// User and password.
    credentials: Option<(String, String)>,
    servers: RunningServers,
}

/// The processes behind the addresses. They end with the test.
enum RunningServers {
    Redis {
        _server: Box<RedisServer>,
    },
    Nodes {
        _setups: Vec<NodeSetup>,
        processes: Vec<NodeProcess>,
    },
}

impl RedisEndpoint {
    /// A real redis-server with a password.
    fn redis() -> Self {
        let server = RedisServer::start(&["--requirepass", PASSWORD]);
        Self {
            addresses: vec![server.address.to_string()],
            credentials: Some(("default".to_owned(), PASSWORD.to_owned())),
            servers: RunningServers::Redis {
                _server: Box::new(server),
            },
        }
    }

    /// One node without a password.
    fn one() -> Self {
        let address = free_address();
        let setup = place().with("SOJOURN_REDIS_LISTEN", &address);
        let process = setup.start();
        let servers = RunningServers::Nodes {
            _setups: vec![setup],
            processes: vec![process],
        };
        Self {
            addresses: vec![address],
            credentials: None,
            servers,
        }
    }

    /// Three nodes with a password.
    fn three() -> Self {
        Self::three_with(&[])
    }

    fn three_with(settings: &[(&'static str, &str)]) -> Self {
        let addresses = [free_address(), free_address(), free_address()];
        let setup = |address: &String| {
            let setup = place()
                .with("SOJOURN_REDIS_LISTEN", address)
                .with("SOJOURN_REDIS_PASSWORD", PASSWORD);
            settings.iter().fold(setup, |setup, (variable, value)| {
                setup.with(variable, value)
            })
        };
        let setups = addresses.each_ref().map(setup);
        let processes = together(&setups);
        let credentials = Some(("default".to_owned(), PASSWORD.to_owned()));
        Self {
            addresses: addresses.into(),
            credentials,
            servers: RunningServers::Nodes {
                _setups: setups.into(),
                processes,
            },
        }
    }

    fn nodes(&self) -> &[NodeProcess] {
        match &self.servers {
            RunningServers::Nodes { processes, .. } => processes,
            RunningServers::Redis { .. } => panic!("redis-server has no nodes"),
        }
    }

    /// The arguments of a script: host, port, port of another node or `-`, user and password.
    fn args(&self) -> Vec<String> {
        let port = |at: usize| {
            self.addresses
                .get(at)
                .and_then(|address| address.rsplit_once(':'))
                .map(|(_, port)| port)
        };
        let mut args = vec![
            "127.0.0.1".to_owned(),
            port(0).expect("read the first port").to_owned(),
        ];
        // the first node leads, so the second one forwards its commands
        args.push(port(1).unwrap_or("-").to_owned());
        args.extend(
            self.credentials
                .iter()
                .flat_map(|(user, password)| [user.clone(), password.clone()]),
        );
        args
    }

    /// Runs a client to its end. Returns its output, or how it failed.
    fn run(&self, client: &str) -> Result<String, String> {
        let mut command = command(client);
        command
            .args(self.args())
            .current_dir(scripts())
            .stdin(Stdio::null());
        let output = command
            .output()
            .map_err(|e| format!("{client}: {e}\nhint: tests/all installs what it needs"))?;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let out = text(&output.stdout);
        let err = text(&output.stderr);
        if output.status.success() && out.trim_end().ends_with("ok") {
            return Ok(out);
        }
        Err(format!("{client}: {}\n{out}{err}", output.status))
    }

    /// Runs all clients, one after the other. Panics at the end if any failed.
    fn run_all(&self, clients: &[&str]) {
        let mut failures = Vec::new();
        for client in clients {
            let begun = Instant::now();
            let result = self.run(client);
            println!(
                "{client}: {} in {:?}",
                if result.is_ok() { "ok" } else { "FAILED" },
                begun.elapsed()
            );
            failures.extend(result.err());
        }
        assert!(
            failures.is_empty(),
            "{} of {} failed:\n{}",
            failures.len(),
            clients.len(),
            failures.join("\n")
        );
    }
}

/// The command that runs a client: by Node.js, unless the first word names another program.
pub fn command(client: &str) -> Command {
    let words: Vec<&str> = client.split(' ').collect();
    let (mut command, rest) = match words[0] {
        venv if venv.starts_with("venv") => (
            Command::new(installed().join(venv).join("bin/python")),
            &words[1..],
        ),
        program @ ("php" | "ruby") => (Command::new(program), &words[1..]),
        "go" => (Command::new(installed().join("redigo")), &words[2..]),
        _ => (Command::new("node"), &words[..]),
    };
    command
        .args(rest)
        .env("NODE_PATH", installed().join("node_modules"));
    // no `__pycache__` beside the scripts
    command.env("PYTHONDONTWRITEBYTECODE", "1");
    command
}

/// Three tests for each group of clients.
macro_rules! clients {
    ($($group:ident: $clients:expr;)*) => { $(
        mod $group {
            use super::*;

            #[test]
            #[ignore = "needs real clients (tests/all)"]
            fn pass_with_a_real_redis() {
                    RedisEndpoint::redis().run_all($clients);
            }

            #[test]
            #[ignore = "needs real clients (tests/all)"]
            fn pass_with_one_node() {
                    RedisEndpoint::one().run_all($clients);
            }

            #[test]
            #[ignore = "needs real clients (.ci/run)"]
            fn pass_with_three_nodes() {
                    RedisEndpoint::three().run_all($clients);
            }
        }
    )* };
}

clients! {
    node_stores: NODE;
    store_suites: SUITE;
    python_stores: PYTHON;
    php_ruby_and_go_stores: OTHERS;
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn earlier_libraries_pass_with_redis_and_with_nodes() {
    RedisEndpoint::redis().run_all(EARLIER);
    RedisEndpoint::one().run_all(EARLIER);
    RedisEndpoint::three().run_all(EARLIER);
}
