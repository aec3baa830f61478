//! Large collections: what they cost in work and in the log, and that every node has the same ones.
//!
//! `tests/it/redis/large_collections.rs` compares their replies with those of Redis.

use std::collections::BTreeSet;
use std::ops::Range;

use super::*;
use crate::decide::redis::{CommandReader, WorkLimit};
use crate::state::varint::write_string;
use crate::state::{EditBase, EntryKind, Record, State, codec, snapshot};

/// The commands that add a member, each with a key of its type.
const ADD_COMMANDS: [[&str; 2]; 4] = [["SADD", "s"], ["HSET", "h"], ["ZADD", "z"], ["RPUSH", "l"]];

fn name(number: usize) -> String {
    format!("member:{number:013}")
}

/// The call that adds the members with these numbers.
fn add_call([command, raw]: [&str; 2], numbers: Range<usize>) -> Call {
    let words = numbers.flat_map(|number| match command {
        "HSET" => vec![name(number), format!("{number:0100}")],
        "ZADD" => vec![number.to_string(), name(number)],
        _ => vec![name(number)],
    });
    Call::new(
        [command.to_owned(), raw.to_owned()]
            .into_iter()
            .chain(words),
    )
}

fn add_op(command: [&str; 2], numbers: Range<usize>) -> Op {
    transaction(Scope::of_admin(), vec![add_call(command, numbers)])
}

fn admin(calls: &[&[&str]]) -> Op {
    commands(Scope::of_admin(), calls)
}

impl World {
    /// A world with a collection of each type.
    fn with_collections(members: usize) -> Self {
        let world = Self::new();
        for command in ADD_COMMANDS {
            assert!(!replies(world.run(&add_op(command, 0..members)))[0].is_error());
        }
        world
    }

    fn is_large(&self, raw: &str) -> bool {
        let entry = self.entries.get(&Key::new(raw));
        entry.is_some_and(|entry| entry.large().is_some())
    }

    /// One page of an `SSCAN`: the next cursor and the members.
    fn scan(&self, cursor: &str, count: &str) -> (String, Vec<String>) {
        let reply = self.command(&["SSCAN", "s", cursor, "COUNT", count]);
        let Reply::Array(page) = &reply else {
            panic!("{reply:?}")
        };
        let [next, Reply::Array(members)] = page.as_slice() else {
            panic!("{reply:?}")
        };
        (text(next), members.iter().map(text).collect())
    }
}

#[test]
fn log_carries_only_what_changes() {
    let world = World::with_collections(5_000);
    let first = name(0);
    for call in [
        &["SADD", "s", "new"][..],
        &["SPOP", "s"],
        &["HSET", "h", &first, "v"],
        &["ZINCRBY", "z", "9", &first],
        &["ZREMRANGEBYSCORE", "z", "10", "12"],
        &["LPUSH", "l", "new"],
        &["LTRIM", "l", "1000", "-1000"],
        &["EXPIRE", "l", "100"],
        &["RENAME", "h", "other"],
    ] {
        let (change, _) = world.decide(&admin(&[call]));
        let bytes = codec::encode(&change).len();
        assert!((30..200).contains(&bytes), "{call:?}: {bytes}");
    }
}

#[test]
fn reading_few_members_needs_little_work() {
    let world = World::with_collections(5_000);
    let scope = Scope::of_admin();
    let reader = CommandReader::new(&world.entries, &scope, NOW * 1_000);
    let read = |call: &[&str]| reader.run(&Call::new(call).0, &WorkLimit::new(2_000));
    let member = name(4_000);
    for call in [
        &["SISMEMBER", "s", &member][..],
        &["SCARD", "s"],
        &["SRANDMEMBER", "s", "3"],
        &["SSCAN", "s", "123456789"],
        &["HGET", "h", &member],
        &["ZRANK", "z", &member],
        &["ZCOUNT", "z", "-inf", "+inf"],
        &["ZREVRANGEBYSCORE", "z", "+inf", "5", "LIMIT", "3000", "5"],
        &["LRANGE", "l", "3000", "3005"],
        &["OBJECT", "ENCODING", "s"],
    ] {
        assert!(!read(call).is_error(), "{call:?}");
    }
    for call in [
        &["SMEMBERS", "s"][..],
        &["SUNION", "s"],
        &["SRANDMEMBER", "s", "4000"],
        &["SSCAN", "s", "0", "COUNT", "4000"],
        &["HGETALL", "h"],
        &["ZRANGE", "z", "0", "-1"],
        &["LRANGE", "l", "0", "-1"],
        &["LPOS", "l", "absent"],
    ] {
        assert!(text(&read(call)).contains("too much work"), "{call:?}");
    }
}

#[test]
fn scan_returns_each_lasting_member_once() {
    let world = World::with_collections(3_000);
    let mut cursor = "0".to_owned();
    let mut seen = Vec::new();
    for round in 0.. {
        let (next, page) = world.scan(&cursor, "100");
        assert!(page.len() <= 100);
        // as Symfony empties a tag, while new members arrive
        let remove = ["SREM", "s"]
            .into_iter()
            .chain(page.iter().map(String::as_str));
        world.command(&remove.collect::<Vec<_>>());
        world.command(&["SADD", "s", &format!("new:{round}")]);
        seen.extend(page.into_iter().filter(|name| name.starts_with("member")));
        cursor = next;
        if cursor == "0" {
            break;
        }
    }
    seen.sort();
    assert_eq!(seen, (0..3_000).map(name).collect::<Vec<_>>());
}

#[test]
fn members_with_equal_hashes_share_a_page() {
    let world = World::with_collections(200);
    assert_eq!(crc32fast::hash(b"plumless"), crc32fast::hash(b"buckeroo"));
    assert_eq!(
        world.command(&["SADD", "s", "plumless", "buckeroo"]),
        Reply::Int(2)
    );
    let cursor = crc32fast::hash(b"plumless").to_string();
    assert_eq!(world.scan(&cursor, "1").1, ["buckeroo", "plumless"]);
    assert_eq!(
        world.command(&["SREM", "s", "plumless", "plumless"]),
        Reply::Int(1)
    );
    assert_eq!(
        world.command(&["SISMEMBER", "s", "buckeroo"]),
        Reply::Int(1)
    );
}

#[test]
fn stored_packed_set_becomes_large_during_a_scan() {
    let world = World::new();
    let mut packed = Vec::new();
    for number in 0..2_500 {
        write_string(&mut packed, name(number).as_bytes());
    }
    let set = Entry::collection(EntryKind::Set, &packed, NEVER, NOW);
    world.entries.put(&Key::new("s"), &set, 1);
    let (cursor, first_page) = world.scan("0", "1000");
    world.run(&add_op(["SADD", "s"], 2_500..2_501));
    assert!(world.is_large("s"));
    let rest = world.scan(&cursor, "5000").1;
    let all: BTreeSet<_> = first_page.iter().chain(&rest).collect();
    assert!(first_page.len() == 1_000 && (0..2_500).all(|number| all.contains(&name(number))));
}

#[test]
fn shrunken_collection_is_packed_again() {
    let world = World::with_collections(200);
    assert!(ADD_COMMANDS.iter().all(|[_, raw]| world.is_large(raw)));
    world.command(&["EXPIRE", "z", "100"]);
    world.command(&["ZPOPMIN", "z", "80"]);
    assert!(
        world.is_large("z"),
        "not at the first member below the limit"
    );
    world.command(&["ZPOPMIN", "z", "80"]);
    world.command(&["SPOP", "s", "160"]);
    world.command(&["LPOP", "l", "160"]);
    assert!(!["s", "z", "l"].iter().any(|raw| world.is_large(raw)));
    assert_eq!(world.command(&["TTL", "z"]), Reply::Int(100));
}

#[test]
fn members_count_as_memory_until_removed() {
    let world = World::with_collections(5_000);
    let used = world.entries.used_bytes();
    assert!((1_200_000..2_000_000).contains(&used), "{used}");
    world.command(&["RENAME", "s", "t"]);
    world.command(&["EXPIRE", "t", "100"]);
    assert_eq!(world.entries.used_bytes(), used);
    world.command(&["DEL", "t", "h", "z", "l"]);
    assert_eq!(
        world.entries.used_bytes(),
        World::new().entries.used_bytes()
    );
    assert!(world.entries.large_collections().is_empty());
}

#[test]
fn full_collection_refuses_only_growth() {
    let world = World::new();
    let element = "x".repeat((1 << 20) - 3);
    for _ in 0..256 {
        assert!(!world.command(&["RPUSH", "l", &element]).is_error());
    }
    world.command(&["RPUSH", "from", "x"]);
    for call in [
        &["RPUSH", "l", "x"][..],
        &["RPOPLPUSH", "from", "l"],
        &["COPY", "l", "copy"],
    ] {
        let (change, outcome) = world.decide(&admin(&[call]));
        assert!(change.is_empty() && text(&replies(outcome)[0]).contains("exceeds maximum"));
    }
    let (change, outcome) = world.decide(&admin(&[&["LPOP", "l", "17"]]));
    assert!(change.is_empty() && text(&replies(outcome)[0]).contains("reply would be too large"));
    assert_eq!(world.command(&["RENAME", "l", "m"]), Reply::OK);
    assert_eq!(text(&world.command(&["LPOP", "m"])), element);
}

#[test]
fn long_members_cost_work_where_they_are_read() {
    let world = World::new();
    let long = |number: usize| number.to_string().repeat(1_000_000);
    for number in 0..7 {
        world.command(&["SADD", "s", &long(number)]);
    }
    let intersect = [&["SINTERSTORE", "result"][..], &["s"; 3_000]].concat();
    assert!(text(&world.command(&intersect)).contains("too much work"));
    for field in 0..70 {
        world.command(&["HSET", "h", &name(field), &long(0)]);
    }
    assert!(world.command(&["HVALS", "h"]).is_error());
    assert_eq!(world.command(&["HKEYS", "h"]).item_count(), 70);
}

#[test]
fn changes_beyond_the_work_limit_rebuild_the_collection() {
    let world = World::new();
    let is_rewrite = |op: &Op| {
        let (change, outcome) = world.decide(op);
        assert!(!replies(outcome)[0].is_error());
        world.apply(&change);
        matches!(&change.effects[0], Effect::Edit(_, edit) if edit.base == EditBase::Empty)
    };
    world.run(&add_op(["ZADD", "z"], 0..200));
    assert!(!is_rewrite(&add_op(["ZADD", "z"], 200..2_000)));
    assert!(is_rewrite(&add_op(["ZADD", "z"], 2_000..45_000)));
    assert!(is_rewrite(&admin(&[&[
        "ZREMRANGEBYRANK",
        "z",
        "100",
        "-101"
    ]])));
    assert_eq!(
        world.command(&["ZRANK", "z", &name(44_999)]),
        Reply::Int(199)
    );
}

#[test]
fn difference_with_small_sets_reads_the_first_once() {
    let world = World::with_collections(5_000);
    world.command(&["SADD", "small", &name(0)]);
    let subtract = [&["SDIFFSTORE", "result", "s"][..], &["small"; 5_000]].concat();
    assert_eq!(world.command(&subtract), Reply::Int(4_999));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn stopped_script_leaves_no_edit() {
    let world = World::with_collections(200);
    let script = "redis.call('SADD', 's', 'b') redis.call('RENAME', 's', 't') \
                  redis.call('DEL', 'l') while true do end";
    let calls = vec![
        Call::new(["SADD", "s", "a"]),
        Call::new(["COPY", "z", "l", "REPLACE"]),
        Call::new(["EVAL", script, "0"]),
        Call::new(["SADD", "s", "c"]),
    ];
    let (change, _) = world.decide(&transaction(Scope::of_admin(), calls.clone()));
    assert!(change.is_empty());
    // the stopped script begins the next step
    assert_eq!(replies(world.run(&pipeline(calls.clone()))).len(), 2);
    let rest = replies(world.run(&pipeline(calls[2..].to_vec())));
    assert!(rest[0].is_error() && rest[1] == Reply::Int(1));
    let found = world.command(&["SMISMEMBER", "s", "a", "b", "c"]);
    assert_eq!(found, Reply::Array([1, 0, 1].map(Reply::Int).into()));
    assert_eq!(world.command(&["EXISTS", "t"]), Reply::Int(0));
    assert_eq!(world.command(&["ZCARD", "l"]), Reply::Int(200));
}

#[test]
fn renaming_keeps_the_effect_that_it_builds_on() {
    let world = World::new();
    let calls = vec![
        add_call(["SADD", "s"], 0..300),
        Call::new(["DEL", "s"]),
        add_call(["SADD", "s"], 0..2_000),
        Call::new(["RENAME", "s", "t"]),
        Call::new(["SET", "s", "text"]),
    ];
    let (change, _) = world.decide(&transaction(Scope::of_admin(), calls));
    let is_whole =
        |effect: &&Effect| matches!(effect, Effect::Edit(_, edit) if edit.base == EditBase::Empty);
    assert_eq!(change.effects.iter().filter(is_whole).count(), 1);
    world.apply(&change);
    assert_eq!(world.command(&["SCARD", "t"]), Reply::Int(2_000));
    assert_eq!(text(&world.command(&["GET", "s"])), "text");
}

/// A state that decides Ops and keeps their records.
pub(super) struct Leader {
    pub state: State,
    records: Vec<Record>,
    dir: tempfile::TempDir,
}

impl Leader {
    pub fn new() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let state = State::open(dir.path()).expect("open the state");
        store_session_rules(&state.generation().entries);
        Self {
            state,
            records: Vec::new(),
            dir,
        }
    }

    pub fn run(&mut self, stamp: Millis, op: &Op) {
        let generation = self.state.generation();
        let (change, _) = decide(&mut Overlay::new(&generation.entries, stamp), op);
        let changes = vec![change];
        let encoded = codec::encode(&Record { stamp, changes });
        self.apply(codec::decode(&encoded).expect("decode the record"));
    }

    fn apply(&mut self, record: Record) {
        let index = self.records.len() as u64 + 1;
        self.state
            .apply(&[(index, &record)])
            .expect("apply the record");
        self.records.push(record);
    }

    /// The entries of apps, in the order of their keys.
    fn entries(&self) -> Vec<(Key, Entry)> {
        let mut all: Vec<_> = self.state.generation().entries.iter().collect();
        all.retain(|(key, _)| !key.is_internal());
        all.sort_by(|(a, _), (b, _)| a.cmp(b));
        all
    }

    /// Asserts that a follower gets the same entries from a snapshot that began at `index`, and the
    /// later records.
    pub fn assert_replay_after_snapshot(&self, index: usize, large: &[Entry]) {
        let (before, after) = self.records.split_at(index);
        let head = snapshot::SnapshotHead {
            index: index as u64,
            stamp: before[index - 1].stamp,
            label: Vec::new(),
        };
        let path = self.dir.path().join("snapshot");
        snapshot::write_while_applying(&self.state.generation(), &head, large, &path)
            .expect("write the snapshot");
        let mut follower = Self::new();
        follower.state.install(&path).expect("install the snapshot");
        follower.records = before.to_vec();
        for record in after {
            follower.apply(record.clone());
        }
        assert_eq!(follower.entries(), self.entries());
    }
}

#[test]
fn replay_after_a_fuzzy_snapshot_repeats_no_edit() {
    let mut leader = Leader::new();
    leader.run(NOW, &add_op(["RPUSH", "long"], 0..60_000));
    ADD_COMMANDS
        .into_iter()
        .for_each(|command| leader.run(NOW, &add_op(command, 0..300)));
    leader.run(NOW, &add_op(["SADD", "grows"], 0..5));
    let index = leader.records.len();
    let large = leader.state.generation().entries.large_collections();

    leader.run(
        NOW,
        &admin(&[&["LPUSH", "long", "a"], &["LPOP", "l", "290"]]),
    );
    leader.run(NOW, &admin(&[&["RENAME", "s", "t"], &["SET", "s", "text"]]));
    leader.run(NOW, &admin(&[&["ZPOPMIN", "z"], &["RENAME", "h", "moved"]]));
    leader.run(NOW, &add_op(["SADD", "grows"], 5..300));
    leader.run(NOW, &admin(&[&["SPOP", "grows"]]));
    leader.assert_replay_after_snapshot(index, &large);
}

#[test]
fn snapshot_keeps_collections_for_overtaken_edits() {
    let mut leader = Leader::new();
    leader.run(NOW, &add_op(["SADD", "s"], 0..300));
    leader.run(NOW, &admin(&[&["PEXPIRE", "s", "5"]]));
    leader.run(NOW + 10, &admin(&[]));
    let large = leader.state.generation().entries.large_collections();
    leader.run(NOW, &admin(&[&["PERSIST", "s"]]));
    leader.assert_replay_after_snapshot(3, &large);
}

#[test]
fn stamps_in_the_log_remove_expired_collections() {
    let mut leader = Leader::new();
    ADD_COMMANDS
        .into_iter()
        .for_each(|command| leader.run(NOW, &add_op(command, 0..300)));
    leader.run(
        NOW,
        &admin(&[&["EXPIRE", "s", "60"], &["EXPIRE", "h", "60"]]),
    );
    leader.run(NOW, &admin(&[&["PERSIST", "h"]]));
    leader.run(NOW + 2 * MINUTE, &admin(&[]));
    assert_eq!(leader.entries().len(), 4, "kept for the notification");
    leader.run(NOW + 2 * MINUTE + 1, &admin(&[]));
    let keys: Vec<_> = leader.entries().into_iter().map(|(key, _)| key).collect();
    assert_eq!(keys, ["h", "l", "z"].map(Key::new));
}
