//! Streams: their IDs, their limits, what they cost, and that every node has the same ones.
//!
//! `redis-7.0.txt` has the replies that they share with Redis.

use sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX;

use super::large_collections::Leader;
use super::ops::set_memory_max;
use super::*;
use crate::decide::redis::{
    CommandReader, IMPORT_STREAM, StreamId, WorkLimit, errors, pack_stream_entry,
};
use crate::state::codec;

/// A transaction with the commands in these lines.
fn to_op(lines: &[&str]) -> Op {
    let calls = lines.iter().map(|line| Call::new(line.split(' ')));
    transaction(Scope::of_admin(), calls.collect())
}

fn run(world: &World, line: &str) -> Reply {
    replies(world.run(&to_op(&[line]))).remove(0)
}

/// The IDs in the reply to `XRANGE`, or to `XREAD`.
fn ids(reply: &Reply) -> Vec<String> {
    match reply {
        Reply::NestedMap(streams) => streams.iter().flat_map(|(_, list)| ids(list)).collect(),
        Reply::Array(entries) => entries.iter().map(id_of).collect(),
        other => panic!("no entries: {other:?}"),
    }
}

fn id_of(entry: &Reply) -> String {
    let Reply::Array(parts) = entry else {
        panic!("no entry: {entry:?}")
    };
    text(&parts[0])
}

/// A world whose stream `s` has entries with the IDs from `1-0` to `len-0`.
fn with_stream(len: usize) -> World {
    let mut packed = Vec::new();
    for ms in 1..=len {
        let id = StreamId::parse(ms.to_string().as_bytes()).expect("parse the ID");
        pack_stream_entry(
            &mut packed,
            id,
            ["event", "added"].map(str::as_bytes).into_iter(),
        );
    }
    let words: [&[u8]; 4] = [IMPORT_STREAM.name.as_bytes(), b"s", b"0", &packed];
    let world = World::new();
    let outcome = world.run(&transaction(Scope::of_admin(), vec![Call::new(words)]));
    assert_eq!(replies(outcome), [Reply::OK]);
    world
}

#[test]
fn generated_ids_never_go_back() {
    let mut world = World::new();
    let add = |world: &World| text(&run(world, "XADD s MAXLEN 0 * f v"));
    assert_eq!(add(&world), format!("{NOW}-0"));
    assert_eq!(add(&world), format!("{NOW}-1"));
    world.now -= MINUTE;
    assert_eq!(add(&world), format!("{NOW}-2"));
    world.now = NOW + 1;
    assert_eq!(add(&world), format!("{}-0", NOW + 1));
}

#[test]
fn deleted_id_is_never_used_again() {
    let world = with_stream(5);
    run(&world, "XDEL s 5-0");
    assert!(run(&world, "XSETID s 4-0").is_error());
    assert_eq!(run(&world, "XSETID s 5-0"), Reply::OK);
    assert!(run(&world, "XADD s 5-0 f v").is_error());
}

#[test]
fn expired_stream_begins_anew() {
    let mut world = with_stream(5);
    run(&world, "EXPIRE s 60");
    world.now += MINUTE;
    assert_eq!(run(&world, "XREAD STREAMS s 0"), Reply::NullArray);
    assert_eq!(text(&run(&world, "XADD s 1-* f v")), "1-0");
    assert_eq!(ids(&run(&world, "XRANGE s - +")), ["1-0"]);
    assert_eq!(run(&world, "TTL s"), Reply::Int(-1));
}

#[test]
fn approximate_trim_is_exact_up_to_its_limit() {
    let world = with_stream(10);
    assert_eq!(run(&world, "XTRIM s MAXLEN ~ 9"), Reply::Int(1));
    assert_eq!(run(&world, "XTRIM s MINID ~ 9 LIMIT 3"), Reply::Int(3));
    run(&world, "XADD s MAXLEN ~ 2 11 f v");
    assert_eq!(ids(&run(&world, "XRANGE s - +")), ["10-0", "11-0"]);
}

#[test]
fn plus_reads_the_newest_remaining_entry() {
    let world = with_stream(3);
    run(&world, "XDEL s 3");
    assert_eq!(ids(&run(&world, "XREAD STREAMS s +")), ["2-0"]);
    run(&world, "XTRIM s MAXLEN 0");
    assert_eq!(run(&world, "XREAD STREAMS s none + +"), Reply::NullArray);
}

#[test]
fn log_carries_only_the_entry_and_the_trim() {
    let world = with_stream(20_000);
    for line in [
        "XADD s MAXLEN ~ 10000 * f v",
        "XTRIM s MINID 15000",
        "XDEL s 700",
        "EXPIRE s 100",
        "RENAME s t",
    ] {
        let (change, _) = world.decide(&to_op(&[line]));
        let bytes = codec::encode(&change).len();
        assert!((30..150).contains(&bytes), "{line}: {bytes}");
    }
}

#[test]
fn reading_few_entries_needs_little_work() {
    let world = with_stream(20_000);
    let scope = Scope::of_admin();
    let reader = CommandReader::new(&world.entries, &scope, NOW * 1_000);
    let read = |line: &str| reader.run(&Call::new(line.split(' ')).0, &WorkLimit::new(1_000));
    assert_eq!(read("XLEN s"), Reply::Int(20_000));
    assert_eq!(ids(&read("XREAD STREAMS s 19999")), ["20000-0"]);
    assert_eq!(ids(&read("XRANGE s (9000-0 + COUNT 1")), ["9001-0"]);
    assert_eq!(
        ids(&read("XREVRANGE s 9000 - COUNT 2")),
        ["9000-0", "8999-0"]
    );
    for line in ["XRANGE s - +", "XREAD STREAMS s 0"] {
        assert_eq!(read(line), errors::too_much_work(), "{line}");
    }
}

#[test]
fn blocking_read_returns_large_entries_in_parts() {
    let world = World::new();
    let largest = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX);
    let add = |id: &str, other: &str| world.command(&["XADD", "s", id, "a", &largest, "b", other]);
    assert_eq!(text(&add("1", "short")), "1-0");
    assert_eq!(text(&add("2", "short")), "2-0");
    assert_eq!(
        add("3", &largest[..100_000]),
        errors::collection_too_large()
    );

    assert_eq!(ids(&run(&world, "XREAD BLOCK 0 STREAMS s 0")), ["1-0"]);
    assert_eq!(ids(&run(&world, "XREAD BLOCK 0 STREAMS s 1")), ["2-0"]);
    assert_eq!(ids(&run(&world, "XREAD STREAMS s 0")), ["1-0", "2-0"]);
    let repeated = run(&world, "XREAD STREAMS s s s s s 0 0 0 0 0");
    assert_eq!(repeated, errors::reply_too_large());
}

#[test]
fn full_store_refuses_entries_until_a_trim() {
    let world = with_stream(20_000);
    set_memory_max(&world, 100_000);
    assert_eq!(run(&world, "XADD s * f v"), errors::out_of_memory());
    assert_eq!(run(&world, "XLEN s"), Reply::Int(20_000));
    assert_eq!(run(&world, "XTRIM s MAXLEN 10"), Reply::Int(19_990));
    assert!(!run(&world, "XADD s * f v").is_error());
}

#[test]
fn no_stream_is_created_before_the_upgrade() {
    let mut world = World::new();
    world.is_upgraded = false;
    let script = "redis.call('SET', 'job', 1) return redis.pcall('XADD', 's', '*', 'f', 'v')";
    let in_script = commands(Scope::of_admin(), &[&["EVAL", script, "2", "job", "s"]]);
    for op in [to_op(&["SET job 1", "XADD s * f v"]), in_script] {
        let (change, outcome) = world.decide(&op);
        assert!(change.is_empty());
        let refusal = text(&replies(outcome)[0]);
        assert!(refusal.contains("cluster upgrade"), "{refusal}");
    }
    assert_eq!(run(&world, "XREAD STREAMS s 0"), Reply::NullArray);
}

#[test]
fn stream_does_not_replace_a_tombstone() {
    let world = World::new();
    world.begin("a", "ada");
    world.run(&Op::EndSessions(vec![key("a")]));
    let (change, _) = world.decide(&to_op(&["XADD sess:a * f v"]));
    assert!(change.is_empty());
}

#[test]
fn xread_reaches_only_keys_of_its_app() {
    let world = with_stream(1);
    let call = ["XREAD", "COUNT", "1", "STREAMS", "blog:s", "s", "0", "0"];
    let reply = world.call_as(&Scope::of_app("blog", "blog:"), &call);
    assert!(text(&reply).starts_with("NOPERM"), "{reply:?}");
}

#[test]
fn snapshot_keeps_empty_streams_and_repeats_no_entry() {
    let mut leader = Leader::new();
    let before = [
        "XADD empty MAXLEN 0 7-7 f v",
        "XADD refilled MAXLEN 0 7-7 f v",
        "XADD s 1 f v",
        "XADD s 2 f v",
    ];
    leader.run(NOW, &to_op(&before));
    let large = leader.state.generation().entries.large_collections();
    leader.run(NOW, &to_op(&["XADD refilled 7-* f v", "XADD new 1 f v"]));
    leader.run(NOW, &to_op(&["XADD s MAXLEN 2 3 f v", "RENAME s t"]));
    leader.assert_replay_after_snapshot(1, &large);
}
