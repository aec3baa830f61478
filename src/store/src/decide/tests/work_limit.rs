//! Work limit: how much work commands may do, counted in steps.

use sojourn_base::limits::{PIPELINE_YIELD_WORK, READ_YIELD_WORK, STEP_WORK_MAX};

use super::*;
use crate::decide::decide_briefly;
use crate::decide::redis::{CommandReader, WorkLimit};

impl World {
    /// The replies to commands that are sent together: as one step, or as a pipeline that may be
    /// split.
    fn send(&self, calls: Vec<Call>, is_atomic: bool) -> Vec<Reply> {
        let commands = Commands {
            scope: Scope::of_admin(),
            calls,
            watched: Vec::new(),
            is_atomic,
        };
        replies(self.run(&Op::RunCommands(Box::new(commands))))
    }

    /// Adds a set with this number of members.
    pub(super) fn add_set(&self, name: &str, members: usize) {
        let members = (0..members).map(|n| n.to_string());
        let args = ["SADD".to_owned(), name.to_owned()]
            .into_iter()
            .chain(members);
        assert!(!self.send(vec![Call::new(args)], true)[0].is_error());
    }

    /// The reply to a command that is run locally, and the work that it took.
    fn read(&self, args: &[&[u8]], limit: usize) -> (Reply, usize) {
        let work = WorkLimit::new(limit);
        let reply = CommandReader::new(&self.entries, &Scope::of_admin(), self.now * 1_000)
            .run(&Call::new(args).0, &work);
        (reply, work.done())
    }
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn set_operations_are_limited() {
    let world = World::new();
    world.add_set("k", 10_000);
    let others = (10_000..20_000).map(|n| n.to_string());
    let others = ["SADD".to_owned(), "other".to_owned()]
        .into_iter()
        .chain(others);
    world.send(vec![Call::new(others)], true);
    for (command, first) in [("SINTER", "k"), ("SUNION", "k"), ("SDIFF", "other")] {
        let joined = |times| world.command(&[&[command, first][..], &vec!["k"; times]].concat());
        assert!(!joined(5).is_error());
        assert!(
            text(&joined(1_000)).contains("too much work for one step"),
            "{command}"
        );
    }
}

#[test]
fn work_grows_with_members_read() {
    let world = World::new();
    world.add_set("small", 10);
    world.add_set("packed", 400);
    world.add_set("large", 10_000);
    let steps = |args: &[&[u8]]| world.read(args, STEP_WORK_MAX).1;
    assert!(steps(&[b"SISMEMBER", b"small", b"1"]) < 200);
    assert!(steps(&[b"SISMEMBER", b"packed", b"1"]) >= 400);
    assert!(steps(&[b"SMEMBERS", b"large"]) >= 100_000);
    let lookups = |key: &[u8], count| {
        steps(&[&[&b"SMISMEMBER"[..], key][..], &vec![&b"1"[..]; count]].concat())
    };
    assert!(
        lookups(b"packed", 9) >= 6_400,
        "nine arguments build an index of all members"
    );
    assert!(
        lookups(b"packed", 7) >= 2_800,
        "fewer arguments search all members, one by one"
    );
    assert!(lookups(b"large", 500) >= 50_000);
    assert!(steps(&[b"GET", b"nothing"]) < 200);
}

#[test]
fn long_pipelines_are_split() {
    let world = World::new();
    world.add_set("k", 10_000);
    let calls = vec![Call::new(["SMEMBERS", "k"]); 100];
    let answered = world.send(calls.clone(), false).len();
    assert!(
        answered > 1 && answered <= PIPELINE_YIELD_WORK / 100_000,
        "{answered}"
    );
    // a transaction is one step, so it is refused whole
    let replies = world.send(calls, true);
    assert!(replies.len() == 1 && text(&replies[0]).contains("too much work"));
}

#[test]
fn small_sets_are_combined_with_large_ones_by_lookups() {
    let world = World::new();
    world.add_set("large", 20_000);
    world.add_set("few", 10);
    world.command(&["SADD", "few", "new"]);
    for (line, expected) in [
        ("ZINTERSTORE result 2 large few", 10),
        ("SINTERCARD 2 large large LIMIT 3", 3),
        ("SINTERCARD 2 large few LIMIT 50", 10),
        ("SUNIONSTORE large few large", 20_001),
        ("SDIFFSTORE large large few", 19_990),
    ] {
        world.command(&["EXPIRE", "large", "100"]);
        let op = transaction(Scope::of_admin(), vec![Call::new(line.split(' '))]);
        let mut view = Overlay::new(&world.entries, world.now);
        let (change, outcome) = decide_briefly(&mut view, &op).expect("decide with little work");
        assert_eq!(replies(outcome), [Reply::Int(expected)], "{line}");
        world.apply(&change);
    }
    assert_eq!(world.command(&["TTL", "large"]), Reply::Int(-1));
}

#[test]
fn steps_with_many_writes_are_refused() {
    let world = World::new();
    let pairs = (0..50_000).map(|n| n.to_string());
    let replies = world.send(
        vec![Call::new(std::iter::once("MSET".to_owned()).chain(pairs))],
        true,
    );
    assert!(text(&replies[0]).contains("too much work"), "{replies:?}");
    assert_eq!(world.command(&["DBSIZE"]), Reply::Int(0));
}

#[test]
fn keys_error_suggests_scan() {
    let world = World::new();
    (0..100).for_each(|n| drop(world.send(vec![Call::new(["SET", &n.to_string(), "x"])], true)));
    assert!(!world.read(&[b"KEYS", b"*"], STEP_WORK_MAX).0.is_error());
    let (reply, _) = world.read(&[b"KEYS", b"*"], 1_000);
    assert!(text(&reply).contains("SCAN"), "{reply:?}");
}

#[test]
fn scans_with_costly_patterns_end_pages_early() {
    let world = World::new();
    let names: Vec<Vec<u8>> = (0..5)
        .map(|n| [vec![b'a'; 60_000], vec![b'0' + n]].concat())
        .collect();
    for name in &names {
        world.send(vec![Call::new([b"SET".as_slice(), name, b"x"])], true);
    }
    let pattern = [b"*".as_slice(), &[b'a'; 900], b"[0-9]"].concat();
    let mut cursor = b"0".to_vec();
    let mut pages = 0;
    let mut found = Vec::new();
    while pages == 0 || cursor != b"0" {
        let args: [&[u8]; 6] = [b"SCAN", &cursor, b"MATCH", &pattern, b"COUNT", b"1000"];
        let Reply::Array(page) = world.read(&args, sojourn_base::limits::SCAN_PAGE_WORK).0 else {
            panic!("the reply is no page")
        };
        let [Reply::Bulk(next), Reply::Array(keys)] = page.as_slice() else {
            panic!("the reply is no page: {page:?}")
        };
        found.extend(keys.iter().map(|key| {
            if let Reply::Bulk(key) = key {
                key.to_vec()
            } else {
                panic!("{key:?}")
            }
        }));
        (cursor, pages) = (next.to_vec(), pages + 1);
    }
    found.sort();
    assert_eq!(found, names);
    assert!(pages > 1);
}

/// `SCAN` orders keys by a hash without a seed. Eight suffix bytes, which an app can look up, give
/// all keys the same hash.
#[test]
fn colliding_keys_do_not_fill_a_page() {
    let world = World::new();
    let names = (0..2_000).map(|n| {
        [
            format!("key{n:05}").as_bytes(),
            &0x3f84_d5b5_b547_0917_u64.to_le_bytes(),
        ]
        .concat()
    });
    let pairs = names.flat_map(|name| [name, b"v".to_vec()]);
    world.send(
        vec![Call::new(std::iter::once(b"MSET".to_vec()).chain(pairs))],
        true,
    );
    let Reply::Array(page) = world.send(vec![Call::new(["SCAN", "0"])], true).remove(0) else {
        panic!("the reply is no page")
    };
    let [next, Reply::Array(keys)] = page.as_slice() else {
        panic!("the reply is no page: {page:?}")
    };
    assert_eq!(
        (next, keys.len()),
        (&Reply::bulk("0"), 16),
        "all keys have the same hash"
    );
}

#[test]
fn long_key_names_cost_work() {
    let world = World::new();
    for n in 0..20 {
        world.send(
            vec![Call::new([
                b"SET".as_slice(),
                &[vec![b'a'; 60_000], vec![n]].concat(),
                b"x",
            ])],
            true,
        );
    }
    assert!(world.read(&[b"DBSIZE"], STEP_WORK_MAX).1 >= 20 * 60_000 / 16);
    assert!(world.read(&[b"DBSIZE"], 50_000).0.is_error());
}

#[test]
fn long_patterns_are_refused() {
    let world = World::new();
    world.add_set("s", 1);
    let long = vec![b'*'; 2_000];
    let calls: [&[&[u8]]; 3] = [
        &[b"KEYS", &long],
        &[b"SCAN", b"0", b"MATCH", &long],
        &[b"SSCAN", b"s", b"0", b"MATCH", &long],
    ];
    for args in calls {
        let (reply, _) = world.read(args, STEP_WORK_MAX);
        assert!(text(&reply).contains("at most 1024 bytes"), "{reply:?}");
    }
}

#[test]
fn repeated_members_in_replies_cost_work() {
    let world = World::new();
    let long = "x".repeat(900);
    world.send(
        vec![
            Call::new(["HSET", "h", "f", &long]),
            Call::new(["SADD", "s", &long]),
        ],
        true,
    );
    let fields = [&[&b"HMGET"[..], b"h"][..], &[&b"f"[..]; 10_000]].concat();
    for args in [
        &[&b"HRANDFIELD"[..], b"h", b"-65536", b"WITHVALUES"][..],
        &[b"SRANDMEMBER", b"s", b"-65536"],
        &fields,
    ] {
        let (reply, _) = world.read(args, READ_YIELD_WORK);
        assert!(
            reply.is_error(),
            "{:?} must not run locally",
            args[0].escape_ascii()
        );
    }
}

#[test]
fn scan_reads_only_its_last_pattern() {
    let world = World::new();
    world.add_set("s", 3);
    let too_long = "x".repeat(2_000);
    let call = Call::new(["SSCAN", "s", "0", "MATCH", &too_long, "MATCH", "*"]);
    assert!(!world.send(vec![call], true)[0].is_error());
    let call = Call::new(["SCAN", "0", "MATCH", &too_long, "MATCH", "*"]);
    assert!(!world.send(vec![call], true)[0].is_error());
}

#[test]
fn listings_cost_the_same_beside_other_databases() {
    let world = World::new();
    world.command(&["MSET", "a", "1", "b", "2"]);
    let calls: [&[&[u8]]; 4] = [
        &[b"DBSIZE"],
        &[b"KEYS", b"*"],
        &[b"SCAN", b"0"],
        &[b"RANDOMKEY"],
    ];
    let measure = || calls.map(|args| world.read(args, STEP_WORK_MAX).1);
    let alone = measure();
    let other_database = Scope {
        db: 1,
        ..Scope::of_admin()
    };
    for scope in [Scope::of_namespace("shop"), other_database] {
        for n in 0..1_000 {
            let key = scope.key(n.to_string().as_bytes());
            world.entries.put(&key, &Entry::plain(b"x", NEVER, NOW), 1);
        }
    }
    assert_eq!(measure(), alone);
}
