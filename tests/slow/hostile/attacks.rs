//! Attacks: commands that an app with its own password and prefix can send to exhaust a node.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::seeded_rng::SeededRng;

/// The running attacks, by the number of their attacker.
pub type RunningAttacks = Arc<Mutex<BTreeMap<usize, &'static str>>>;

/// How long an attacker waits for a reply before it connects again.
const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

type AttackCommand = Vec<Vec<u8>>;

fn words(line: &str) -> AttackCommand {
    line.split(' ')
        .map(|word| word.as_bytes().to_vec())
        .collect()
}

/// A script without keys, and its arguments.
fn eval(script: &str, args: impl IntoIterator<Item = Vec<u8>>) -> AttackCommand {
    [b"EVAL".to_vec(), script.into(), b"0".to_vec()]
        .into_iter()
        .chain(args)
        .collect()
}

/// Strings with the same hash in Lua, which reads only every other byte of long ones.
fn colliding(count: usize) -> impl Iterator<Item = Vec<u8>> {
    (0..count).map(|n| {
        let mut text = vec![b'a'; 32];
        (0..8).for_each(|digit| text[2 * digit] = b'a' + (n >> (3 * digit) & 7) as u8);
        text
    })
}

fn members(count: usize) -> impl Iterator<Item = Vec<u8>> {
    (0..count).map(|n| format!("member:{n}").into_bytes())
}

/// Scripts that need more memory or time than any node can give.
const SCRIPTS: &[(&str, &str)] = &[
    ("unpack", "return {unpack({1,2,3}, 0, 2147483647)}"),
    ("table.insert", "return table.insert({}, -2147483647, 1)"),
    ("endless loop", "while true do end"),
    (
        "endless pcall",
        "while true do pcall(function() while true do end end) end",
    ),
    (
        "recursion",
        "local function f(n) return pcall(f, n + 1) end return f(1)",
    ),
    (
        "string.find",
        "return string.find(string.rep('a', 60000), string.rep('a?', 3000) .. string.rep('a', 3000) .. 'b')",
    ),
    (
        "plain find",
        "return string.find(string.rep('a', 4e6), string.rep('a', 2e6) .. 'b', 1, true)",
    ),
    (
        "string.rep",
        "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e6) .. i end",
    ),
    ("gsub", "return #(('x'):rep(1e6)):gsub('x', ('y'):rep(100))"),
    (
        "sort",
        "local t, s = {}, ('a'):rep(1e5) for i = 1, 100 do t[i] = s .. i end \
         for _ = 1, 1e6 do table.sort(t, function(a, b) return a > b end) end",
    ),
    (
        "concat",
        "local t = {} for i = 1, 1e5 do t[i] = ('a'):rep(50) end while true do table.concat(t) end",
    ),
    (
        "calls",
        "while true do redis.call('SET', 'hostile:x', 'y') end",
    ),
    (
        "large reply",
        "local t = {} for i = 1, 1e6 do t[i] = i end return t",
    ),
    ("json", "return cjson.decode(('['):rep(1e5))"),
    (
        "long script that writes",
        "for i = 1, 45000 do redis.call('SET', 'hostile:' .. i, 'x') end",
    ),
    (
        "long script that deletes",
        "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end",
    ),
    ("struct", "return struct.pack(('x'):rep(1e6))"),
    ("script without keys, which runs alone", "return 1"),
];

/// A random attack: its name, and the commands that are sent at once.
fn pick_attack(rng: &mut SeededRng) -> (&'static str, Vec<AttackCommand>) {
    let pattern = |length: usize| [b"*".to_vec(), vec![b'a'; length], b"b".to_vec()].concat();
    let many = |line: &str, count: usize| vec![words(line); count];
    let over = |line: &str, args: Vec<Vec<u8>>| [words(line), args].concat();
    match rng.below(36) {
        0..8 => {
            let (name, script) = SCRIPTS[rng.below(SCRIPTS.len() as u64) as usize];
            (name, vec![eval(script, [])])
        }
        8 => (
            "colliding arguments",
            vec![eval("return #ARGV", colliding(30_000))],
        ),
        9 => (
            "KEYS",
            vec![
                vec![b"KEYS".to_vec(), pattern(30_000)],
                vec![b"KEYS".to_vec(), pattern(1_000)],
            ],
        ),
        10 => (
            "SCAN",
            vec![[words("SCAN 0 COUNT 1000000 MATCH"), vec![pattern(1_000)]].concat()],
        ),
        11 => (
            "PSUBSCRIBE",
            vec![over(
                "PSUBSCRIBE",
                (0..100).map(|n| pattern(400 + n)).collect(),
            )],
        ),
        12 => (
            "PUBLISH",
            vec![vec![b"PUBLISH".to_vec(), vec![b'a'; 1_000], b"x".to_vec()]; 200],
        ),
        13 => {
            let set = vec![
                b"SET".to_vec(),
                [&b"hostile:"[..], &[b'a'; 950]].concat(),
                b"x".to_vec(),
            ];
            (
                "keyspace events",
                [
                    vec![words("CONFIG SET notify-keyspace-events KEA")],
                    vec![set; 100],
                ]
                .concat(),
            )
        }
        14 => (
            "SINTER",
            vec![over("SINTER", vec![b"hostile:set".to_vec(); 50_000])],
        ),
        15 => (
            "HMGET",
            vec![over("HMGET hostile:hash", members(50_000).collect())],
        ),
        16 => (
            "SMISMEMBER",
            vec![over("SMISMEMBER hostile:set", members(50_000).collect())],
        ),
        17 => (
            "ZADD",
            vec![over(
                "ZADD hostile:zset",
                members(5_000).flat_map(|m| [b"1".to_vec(), m]).collect(),
            )],
        ),
        18 => {
            let large = [
                words("MULTI"),
                words("SUNIONSTORE hostile:copy hostile:set hostile:set"),
            ];
            (
                "MULTI",
                [
                    large.to_vec(),
                    many("SUNIONSTORE hostile:copy hostile:set hostile:copy", 2_000),
                    many("EXEC", 1),
                ]
                .concat(),
            )
        }
        19 => (
            "DEL",
            vec![over(
                "DEL",
                members(90_000)
                    .map(|m| [&b"hostile:"[..], &m].concat())
                    .collect(),
            )],
        ),
        20 => ("RANDOMKEY", many("RANDOMKEY", 1_000)),
        21 => (
            "FLUSHDB",
            [many("FLUSHDB", 20), many("DBSIZE", 100)].concat(),
        ),
        22 => (
            "large values",
            vec![[words("SET hostile:large"), vec![vec![b'x'; 1 << 20]]].concat(); 8],
        ),
        23 => ("large replies", many("GETRANGE hostile:large 0 -1", 128)),
        24 => (
            "SCRIPT LOAD",
            (0..50)
                .map(|n| words(&format!("SCRIPT LOAD return({n})")))
                .collect(),
        ),
        25 => (
            "SCRIPT EXISTS",
            vec![over("SCRIPT EXISTS", members(9_000).collect())],
        ),
        26 => (
            "PUBSUB CHANNELS",
            vec![
                words("HELLO 3"),
                over("SUBSCRIBE", members(9_000).collect()),
                over("PUBSUB CHANNELS", vec![pattern(1_000)]),
            ],
        ),
        27 => {
            let keys = members(250).map(|m| [&b"hostile:"[..], &m].concat());
            let wait = over("BLPOP", keys.chain([b"0.01".to_vec()]).collect());
            ("BLPOP of many keys", vec![wait; 20])
        }
        // the attacker gives up and leaves, while others add elements
        28 => ("BLPOP without a limit", many("BLPOP hostile:queue 0", 100)),
        29 => (
            "elements for waiters",
            [
                many("RPUSH hostile:queue x", 50),
                many("BRPOPLPUSH hostile:queue hostile:queue 0.01", 50),
            ]
            .concat(),
        ),
        30 => (
            "long list",
            [
                vec![over("RPUSH hostile:list", vec![Vec::new(); 90_000])],
                many("LMOVE hostile:list hostile:list LEFT RIGHT", 100),
            ]
            .concat(),
        ),
        31 => {
            let script = "return(redis.call('INCR','hostile:undeclared'))";
            let eval = format!("EVAL {script} 1 hostile:x");
            ("undeclared keys", many(&eval, 100))
        }
        32 => {
            let first = rng.below(2_000_000);
            let scored = (first..first + 10_000).flat_map(|n| words(&format!("{n} member:{n}")));
            (
                "growing sorted set",
                vec![over("ZADD hostile:ranks", scored.collect())],
            )
        }
        33 => {
            let reads = [
                "ZRANGE hostile:ranks 0 -1",
                "LPOS hostile:list x COUNT 0",
                "ZSCAN hostile:ranks 0 COUNT 1000000",
            ];
            ("reads of large collections", reads.map(words).into())
        }
        34 => {
            let writes = [
                "ZPOPMAX hostile:ranks 9000",
                "LREM hostile:list 0 x",
                "COPY hostile:ranks hostile:ranks2 REPLACE",
            ];
            ("writes of large collections", writes.map(words).into())
        }
        _ => ("SETRANGE", many("SETRANGE hostile:range 1048575 x", 200)),
    }
}

/// The running attackers. They have a thread of their own, so that their work does not delay the
/// measured clients.
pub struct Attackers {
    thread: std::thread::JoinHandle<BTreeMap<&'static str, usize>>,
    running: RunningAttacks,
}

impl Attackers {
    /// Starts attackers that authenticate as the app `hostile`.
    pub fn start(
        nodes: &[SocketAddr],
        per_node: usize,
        password: &str,
        rng: &mut SeededRng,
        is_over: &Arc<AtomicBool>,
    ) -> Self {
        let running = RunningAttacks::default();
        let mut attackers = Vec::new();
        for (number, address) in nodes
            .iter()
            .flat_map(|address| vec![*address; per_node])
            .enumerate()
        {
            let attacker = Attacker {
                number,
                address,
                password: password.to_owned(),
                rng: rng.split(),
            };
            attackers.push(attacker.run(running.clone(), is_over.clone()));
        }
        let thread = std::thread::spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build();
            runtime.expect("start a runtime").block_on(async {
                let mut tasks: JoinSet<_> = attackers.into_iter().collect();
                let mut total: BTreeMap<&str, usize> = BTreeMap::new();
                while let Some(ended) = tasks.join_next().await {
                    let counts = ended.expect("join an attacker");
                    counts
                        .into_iter()
                        .for_each(|(name, count)| *total.entry(name).or_default() += count);
                }
                total
            })
        });
        Self { thread, running }
    }

    pub fn running(&self) -> RunningAttacks {
        self.running.clone()
    }

    /// Waits until all attackers have stopped. Returns how often each attack ran.
    pub fn finish(self) -> String {
        format!(
            "attacks: {:?}",
            self.thread
                .join()
                .expect("join the thread of the attackers")
        )
    }
}

struct Attacker {
    number: usize,
    address: SocketAddr,
    password: String,
    rng: SeededRng,
}

impl Attacker {
    async fn connect(&self) -> Option<RespClient> {
        let mut wire = RespClient::connect(self.address).await;
        let auth = encode_command(&[b"AUTH", b"hostile", self.password.as_bytes()]);
        wire.send_bytes(&auth).await;
        let reply = timeout(REPLY_TIMEOUT, wire.try_read_raw_reply())
            .await
            .ok()??;
        reply.starts_with(b"+OK").then_some(wire)
    }

    async fn run(
        mut self,
        running: RunningAttacks,
        is_over: Arc<AtomicBool>,
    ) -> BTreeMap<&'static str, usize> {
        let mut counts = BTreeMap::new();
        let mut connection = None;
        while !is_over.load(Ordering::Relaxed) {
            let Some(mut wire) = (match connection.take() {
                Some(wire) => Some(wire),
                None => self.connect().await,
            }) else {
                continue;
            };
            let (name, commands) = pick_attack(&mut self.rng);
            running.lock().insert(self.number, name);
            if attack(&mut wire, &commands).await {
                connection = Some(wire);
            }
            running.lock().remove(&self.number);
            *counts.entry(name).or_default() += 1;
        }
        counts
    }
}

/// Sends all commands at once and reads the replies. Returns whether the connection can be used
/// again.
async fn attack(wire: &mut RespClient, commands: &[AttackCommand]) -> bool {
    let bytes: Vec<u8> = commands
        .iter()
        .flat_map(|words| encode_command(&words.iter().map(Vec::as_slice).collect::<Vec<_>>()))
        .collect();
    let sent = timeout(REPLY_TIMEOUT, wire.send_bytes(&bytes)).await;
    for _ in commands {
        if sent.is_err()
            || !matches!(
                timeout(REPLY_TIMEOUT, wire.try_read_raw_reply()).await,
                Ok(Some(_))
            )
        {
            return false;
        }
    }
    true
}
