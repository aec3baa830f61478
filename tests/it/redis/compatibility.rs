//! Redis compatibility: sends random commands to a node and to redis-server and compares the
//! replies byte for byte.
//!
//! Covers RESP2 and RESP3. Replies
//! without a defined order (`KEYS`, `SMEMBERS`) are sorted first. Commands that Sojourn does not
//! support are skipped.

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect, connect_to, start_open_node};
use crate::fixtures::seeded_rng::SeededRng;
use crate::kit::redis_server::RedisServer;
use crate::redis::random_commands::{CommandGenerator, SHAPES, has_no_order, run_raw, sorted};

/// Commands that each comparison sends.
const COMMANDS_PER_RUN: usize = 4_000;

/// The shapes of the commands that Sojourn has.
pub async fn supported_shapes(node_client: &mut RespClient) -> Vec<&'static str> {
    let mut shapes = Vec::new();
    for shape in SHAPES {
        let name = shape.split(' ').next().expect("find the command name");
        if name == "NOSUCH" || node_client.run(&["COMMAND", "INFO", name]).await != "[_]" {
            shapes.push(*shape);
        }
    }
    shapes
}

async fn compare(mut node_client: RespClient, server: &RedisServer, (hello, seed): (&str, u64)) {
    let mut redis_client = RespClient::connect(server.address).await;
    for client in [&mut node_client, &mut redis_client] {
        client.run_line(hello).await;
        client.run_line("FLUSHALL").await;
    }
    let shapes = supported_shapes(&mut node_client).await;
    let mut generator = CommandGenerator {
        rng: SeededRng::of(seed),
        shapes,
    };
    let mut sent: Vec<String> = Vec::new();
    for _ in 0..COMMANDS_PER_RUN {
        let call = generator.next();
        sent.push(
            call.iter()
                .map(|word| String::from_utf8_lossy(word).escape_debug().to_string())
                .collect::<Vec<_>>()
                .join(" "),
        );
        let reply = run_raw(&mut node_client, &call).await;
        let expected = run_raw(&mut redis_client, &call).await;
        let is_same =
            reply == expected || has_no_order(&call) && sorted(&reply) == sorted(&expected);
        assert!(
            is_same,
            "{hello}, seed {seed}, after {:#?}\nSojourn {:?}\nRedis   {:?}",
            &sent[sent.len().saturating_sub(12)..],
            String::from_utf8_lossy(&reply),
            String::from_utf8_lossy(&expected)
        );
    }
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn replies_match_redis() {
    let node = start_open_node().await;
    let server = RedisServer::start(&[]);
    let (_, first_seed) = SeededRng::seeded();
    for seed in (0..4).map(|n| first_seed.wrapping_add(n)) {
        eprintln!("TEST_SEED={seed}");
        compare(connect(&node).await, &server, ("HELLO 2", seed)).await;
        compare(
            connect(&node).await,
            &server,
            ("HELLO 3", seed.wrapping_add(1)),
        )
        .await;
    }
}

#[tokio::test]
#[ignore = "is slow and needs redis-server (tests/all)"]
async fn replies_in_a_namespace_match_redis() {
    let node = start_open_node().await;
    let url = add_namespace(&node, "shop").await;
    let server = RedisServer::start(&[]);
    let (_, seed) = SeededRng::seeded();
    compare(connect_to(&url).await, &server, ("HELLO 2", seed)).await;
    compare(
        connect_to(&url).await,
        &server,
        ("HELLO 3", seed.wrapping_add(1)),
    )
    .await;
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn script_libraries_match_redis() {
    const BITS: &str = "local a, b = tonumber(ARGV[1]), tonumber(ARGV[2]) \
        return {bit.tobit(a), bit.bnot(a), bit.bswap(a), bit.band(a, b), bit.bor(a, b), bit.bxor(a, b, 5), \
        bit.lshift(a, b), bit.rshift(a, b), bit.arshift(a, b), bit.rol(a, b), bit.ror(a, b), bit.tohex(a, b % 19 - 9), \
        cmsgpack.pack(a, {b})}";
    // the members of a map have another order, so only the length of a table is compared
    const REPACK: &str = "local is_done, offset, value = pcall(cmsgpack.unpack_one, ARGV[1]) \
        if not is_done then return 'refused' end \
        local packed = cmsgpack.pack(value) \
        return {offset, (type(value) == 'table' or value ~= value) and #packed or packed}";
    let node = start_open_node().await;
    let server = RedisServer::start(&[]);
    let mut node_client = connect(&node).await;
    let mut redis_client = RespClient::connect(server.address).await;
    let (mut rng, seed) = SeededRng::seeded();
    for _ in 0..300 {
        let numbers = vec![random_number(&mut rng), random_number(&mut rng)];
        for (script, args) in [
            (BITS, numbers),
            (REPACK, vec![random_message_pack(&mut rng)]),
        ] {
            let call = [vec!["EVAL".into(), script.into(), "0".into()], args].concat();
            let reply = run_raw(&mut node_client, &call).await;
            let expected = run_raw(&mut redis_client, &call).await;
            assert!(
                reply == expected && !reply.starts_with(b"-"),
                "seed {seed}, {:?}\nSojourn {}\nRedis   {}",
                &call[3..],
                reply.escape_ascii(),
                expected.escape_ascii()
            );
        }
    }
}

/// Of any size and sign, and sometimes with a half.
fn random_number(rng: &mut SeededRng) -> Vec<u8> {
    let sign = if rng.below(2) == 0 { "" } else { "-" };
    let fraction = if rng.below(4) == 0 { ".5" } else { "" };
    let bits = rng.below(63);
    format!("{sign}{}{fraction}", rng.below(1 << bits)).into_bytes()
}

/// Short lengths and the first bytes of all types are likelier than by chance.
fn random_message_pack(rng: &mut SeededRng) -> Vec<u8> {
    const RANGES: [(u64, u64); 5] = [(0, 4), (0x80, 3), (0x90, 3), (0xc0, 32), (0, 256)];
    let random_byte = |_| {
        let (first, count) = RANGES[rng.below(5) as usize];
        (first + rng.below(count)) as u8
    };
    (0..12).map(random_byte).collect()
}
