//! Step limits: the steps, time, memory, writes and replies that a script or any other step may
//! use.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::*;
use crate::decide::redis::errors;

#[test]
#[ignore = "is slow (.ci/run)"]
fn endless_scripts_are_stopped() {
    let world = World::new();
    for script in [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "while true do xpcall(function() while true do end end, function() while true do end end) end",
        "while true do redis.call('PING') end",
        "while true do redis.pcall('SET', KEYS[1], 'v') end",
        "repeat redis.pcall('nosuch') until false",
        "setmetatable({}, {__index = function(t, k) return t[k] end}) for i = 1, 1e12 do end",
        "return string.find(string.rep('a', 10000), string.rep('a-', 50) .. 'b')",
        "return string.find(string.rep('a', 100000), '.-.-.-b')",
        "return string.gsub(string.rep('a', 2000000), '.', function(c) return c end)",
        "while true do redis.call('KEYS', '*') end",
        "local t = {} for i = 1, 9 do t[i] = t end cmsgpack.pack(t)",
    ] {
        let started = Instant::now();
        let keys: &[&str] = if script.contains("'KEYS'") {
            &[]
        } else {
            &["k"]
        };
        let reply = text(&world.eval(script, keys, &[]));
        assert!(
            reply.contains("ran for too long and was stopped"),
            "{script}: {reply}"
        );
        // generous, for debug builds on busy machines; without a limit, these scripts run for hours
        assert!(
            started.elapsed() < Duration::from_secs(60),
            "{script}: {:?}",
            started.elapsed()
        );
    }
}

#[test]
fn multiplied_strings_are_refused_and_change_nothing() {
    let world = World::new();
    let eval = |item: &str, count: &str, last: &str| {
        let script = format!(
            "redis.call('SET', KEYS[1], ARGV[1]) local s, copies = string.rep('x', 1e6), {{}} \
             for i = 1, tonumber(ARGV[1]) do copies[i] = {item} end return {last}"
        );
        text(&world.eval(&script, &["count", "list"], &[count]))
    };
    let push = "redis.pcall('RPUSH', KEYS[2], unpack(copies))";
    let stored_count = || {
        world.eval(
            "return tonumber(redis.call('GET', KEYS[1]))",
            &["count"],
            &[],
        )
    };
    eval("s", "2", push);
    assert_eq!(stored_count(), Reply::Int(2));
    for (item, last, reason) in [
        ("s", push, "command has at most 9 MiB"),
        ("s", "copies", "result is too large"),
        ("{ok = s}", "copies", "result is too large"),
        ("{err = s}", "copies", "result is too large"),
        (
            "string.rep('\\1', 1e6)",
            "cjson.encode(copies)",
            "not enough memory",
        ),
    ] {
        let reply = eval(item, "20", last);
        assert!(reply.contains(reason), "{item}, {last}: {reply:.200}");
        assert_eq!(stored_count(), Reply::Int(2), "{item}, {last}");
    }
}

/// Decides an `Op` while each reading of the clock takes a millisecond. Returns the replies and the
/// number of readings.
fn decide_timed(world: &World, op: &Op) -> (Vec<Reply>, u64) {
    let clock_reads = Arc::new(AtomicU64::new(0));
    let clock = Arc::clone(&clock_reads);
    let stopwatch = Arc::new(move || Duration::from_millis(clock.fetch_add(1, Ordering::Relaxed)));
    let (_, outcome) = decide(
        &mut Overlay::new(&world.entries, NOW).with_stopwatch(stopwatch),
        op,
    );
    (replies(outcome), clock_reads.load(Ordering::Relaxed))
}

fn eval_timed(world: &World, script: &str, args: &[&str]) -> String {
    text(
        &decide_timed(
            world,
            &commands(
                Scope::of_admin(),
                &[&[&["EVAL", script, "0"], args].concat()],
            ),
        )
        .0[0],
    )
}

#[test]
fn new_sandbox_takes_no_time_from_its_script() {
    let count_clock_reads = || {
        let script = commands(Scope::of_admin(), &[&["EVAL", "return 1", "0"]]);
        decide_timed(&World::new(), &script).1
    };
    // a new thread has no sandbox yet; its second script finds that of the first
    let counted = std::thread::spawn(move || [count_clock_reads(), count_clock_reads()]);
    let [first, second] = counted.join().expect("run the scripts");
    assert_eq!(first, second);
}

#[test]
fn scripts_stop_at_their_time_limit() {
    let endless = ["EVAL", "local n = 0 while true do n = n + 1 end", "1", "k"];
    let (replies, clock_reads) =
        decide_timed(&World::new(), &commands(Scope::of_admin(), &[&endless]));
    assert!(text(&replies[0]).contains("ran for too long"));
    assert!((100..200).contains(&clock_reads));
}

#[test]
fn instructions_and_arguments_of_scripts_cost_steps() {
    let eval = |script: &str, args: &[&str]| eval_timed(&World::new(), script, args);
    let long = format!("local s, x = '1' {}", "x = s + 1 ".repeat(5_000));
    assert!(
        eval(&long, &[]).contains("ran for too long"),
        "instructions between calls count"
    );
    assert!(eval("return 1", &["x"; 5_000]).contains("ran for too long"));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn excessive_scripts_fail_with_a_reason() {
    let world = World::new();
    let nested = |end: &str| format!("local t = {{}} for i = 1, 200 do t = {{t}} end {end}");
    let read_often =
        |call: &str| format!("local s = string.rep(' ', 2 ^ 20) for i = 1, 100 do {call} end");
    let each_calls_each = "local each, rows = table.foreach, {} for i = 1, 20 do rows[i] = {} end for _ = 1, 5 do \
                           local next_rows = {} for i = 1, #rows do local row = {} for j = 1, #rows do \
                           row[rows[j]] = each end next_rows[i] = row end rows = next_rows end each(rows[1], each)";
    let deep_text = format!(
        "return {}KEYS{}",
        "(".repeat(40),
        format!("{})", ".b".repeat(400)).repeat(40)
    );
    for (script, reason) in [
        (
            format!("return 1 --{}", "x".repeat(64 << 10)),
            "64 KiB of text",
        ),
        (
            "return #string.rep('x', 33 * 2 ^ 20)".into(),
            "not enough memory",
        ),
        (nested("return cjson.encode(t)"), "excessive depth"),
        (nested("return t"), "reached lua stack limit"),
        (
            "return cjson.decode(string.rep('[', 2000))".into(),
            "too many nested",
        ),
        (
            "return {unpack({1, 2, 3}, 0, 2147483647)}".into(),
            "too many results to unpack",
        ),
        (read_often("redis.sha1hex(s)"), "ran for too long"),
        (read_often("pcall(cjson.decode, s)"), "ran for too long"),
        (read_often("cjson.encode(s)"), "ran for too long"),
        (each_calls_each.into(), "ran for too long"),
        (
            "local t = {} for i = 1, 300000 do t[i] = i end table.sort(t, rawequal)".into(),
            "ran for too long",
        ),
        // with a stack that is too small for the text, this crashes the process
        (deep_text, "attempt to index nil"),
    ] {
        let got = text(&world.eval(&script, &["k"], &[]));
        assert!(got.contains(reason), "{script:.80}: {got}");
    }
    let garbage = "for i = 1, 60 do local _ = string.rep('x', 2 ^ 20) .. i end return 'done'";
    assert_eq!(
        text(&world.eval(garbage, &["k"], &[])),
        "done",
        "unused memory is freed in time"
    );
    assert_eq!(
        world.eval("table.insert({}, -2147483647, 1)", &["k"], &[]),
        Reply::Null,
        "it ends at once"
    );
}

/// Chosen names can collide in the compiler's hash tables, which makes it slow.
#[test]
fn names_and_constants_of_a_script_are_bounded() {
    let world = World::new();
    let eval = |count: usize, value: fn(usize) -> String| {
        let values: Vec<String> = (0..count).map(value).collect();
        text(&world.eval(
            &format!("local _ = {{{}}} return 'done'", values.join(",")),
            &["k"],
            &[],
        ))
    };
    let number = |n: usize| format!("{}.{}", n / 50, n % 50);
    assert!(eval(2_100, |n| format!("a{n}")).contains("different names"));
    assert!(eval(2_100, |n| format!("'{}'", "!".repeat(n % 9))).contains("different names"));
    assert!(eval(2_100, number).contains("different names"));
    assert_eq!(eval(1_900, number), "done");
}

/// Inlining would make Luau compile this text to 40 MB.
#[test]
fn called_functions_are_not_compiled_into_callers() {
    let level = |name: &str, calls: &str| {
        format!(
            "local function {name}(x) {} return x end\n",
            calls.repeat(6)
        )
    };
    let levels = [
        level("a", "x = x + 1 "),
        level("b", "a(x) "),
        level("c", "b(x) "),
        level("d", "c(x) "),
    ]
    .concat();
    let script = format!(
        "--!optimize 2\n{levels} if KEYS[2] then {} end return 'done'",
        "d(1) ".repeat(5_000)
    );
    assert_eq!(text(&World::new().eval(&script, &["k"], &[])), "done");
}

/// Rehashing a large table with chosen keys takes long, and cannot be interrupted.
#[test]
fn named_members_of_a_table_are_bounded() {
    let world = World::new();
    let fill = |n: u32| {
        world.eval(
            &format!("local t = {{}} for i = 1, {n} do t['k' .. i] = i end"),
            &["k"],
            &[],
        )
    };
    assert_eq!(fill(16_384), Reply::Null);
    assert!(text(&fill(16_385)).contains("ran for too long"));
    let list = "local t = {} for i = 1, 100000 do t[i] = i end return #t";
    assert_eq!(
        world.eval(list, &["k"], &[]),
        Reply::Int(100_000),
        "lists may be longer than 16,384 items"
    );
}

/// Luau's string hash has no seed, so colliding members are slow to convert.
#[test]
fn members_that_scripts_read_cost_steps() {
    let world = World::new();
    world.add_set("k", 5_000);
    assert!(
        eval_timed(&world, "return #redis.call('SMEMBERS', 'k')", &[]).contains("ran for too long")
    );
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn scripts_fail_at_their_memory_limit() {
    let world = World::new();
    for script in [
        "return string.rep('x', 1e9)",
        "local t = {} for i = 1, 1e9 do t[i] = i end",
        "local s = 'x' while true do s = s .. s end",
        "local t = {} for i = 1, 1e6 do t[i] = string.rep('x', 1000) .. i end",
        "local t = {} t[1] = t return t",
        "local t = {} for i = 1, 40 do t = {t, t} end return t",
        "local t = {} for i = 1, 40 do t = {t, t} end return cjson.encode(t)",
        "return string.gsub(string.rep('a', 1000), '.*', string.rep('%0', 100000))",
        "return string.find(string.rep('a', 1000000), string.rep('a', 500000) .. 'b', 1, true)",
        "return ({string.gsub(string.rep('a', 100), 'a', string.rep('x', 1e6))})[2]",
        "local t = {} for i = 1, 9000 do t[i] = 1 end return {unpack(t)}",
        "return table.concat({}, 'x', 1, 1e9)",
        "local function f() return f() end return f()",
    ] {
        let reply = world.eval(script, &["k"], &[]);
        assert!(reply.is_error(), "{script}: {reply:?}");
    }
}

#[test]
fn script_writes_are_limited_to_one_record() {
    let world = World::new();
    let script = "for i = 1, 100 do redis.call('SET', 'k' .. i, string.rep('x', 1000000)) end";
    let (change, outcome) = world.decide(&commands(Scope::of_admin(), &[&["EVAL", script, "0"]]));
    assert!(text(&replies(outcome)[0]).starts_with("ERR too much is written in one step"));
    assert!(change.is_empty());
    let script =
        "for i = 1, 20 do redis.call('SET', KEYS[1], string.rep('x', 1000000) .. i) end return 1";
    let (change, outcome) =
        world.decide(&commands(Scope::of_admin(), &[&["EVAL", script, "1", "k"]]));
    assert_eq!(
        (replies(outcome), change.effects.len()),
        (vec![Reply::Int(1)], 1),
        "only the last value counts"
    );
}

#[test]
fn large_steps_are_split_or_refused() {
    let world = World::new();
    let value = "x".repeat(1_000_000);
    let sets: Vec<Call> = (0..20)
        .map(|n| Call::new(["SET", &format!("k{n}"), &value]))
        .collect();
    let (change, outcome) = world.decide(&pipeline(sets.clone()));
    assert_eq!(
        (replies(outcome), change.effects.len()),
        (vec![Reply::OK; 5], 5),
        "the rest is left for the next step"
    );
    world.apply(&change);
    let (change, outcome) = world.decide(&transaction(Scope::of_admin(), sets));
    assert!(change.is_empty());
    assert_eq!(replies(outcome), [errors::too_much_written()]);
    let gets: Vec<Call> = (0..20).map(|_| Call::new(["GET", "k1"])).collect();
    let (_, outcome) = world.decide(&pipeline(gets));
    assert_eq!(replies(outcome).len(), 9, "replies are limited, too");
}

#[test]
fn slow_steps_are_split() {
    let calls = (0..1_000).map(|_| Call::new(["INCR", "n"])).collect();
    assert!((50..=101).contains(&decide_timed(&World::new(), &pipeline(calls)).0.len()));
}

#[test]
fn transaction_refuses_reply_before_copying_it() {
    let world = World::new();
    let value = "x".repeat(1_000_000);
    world.command(&["SET", "k", &value]);
    world.command(&["HSET", "h", "f", &value]);
    // its result is small, so only a check before the copy can refuse it
    let script = "return #redis.call('HMGET', KEYS[1], 'f', 'f', 'f')";
    for (copies, is_refused) in [(60, false), (66, true)] {
        let mget = [vec!["MGET"], vec!["k"; copies]].concat();
        let op = commands(Scope::of_admin(), &[&mget, &["EVAL", script, "1", "h"]]);
        let last_reply = match world.run(&op) {
            Outcome::Refused(refusal) => refusal.error,
            outcome => replies(outcome).remove(1),
        };
        if is_refused {
            assert!(text(&last_reply).contains("reply would be too large"));
        } else {
            assert_eq!(last_reply, Reply::Int(3));
        }
    }
}

#[test]
fn large_replies_are_refused() {
    let world = World::new();
    let value = "x".repeat(1_000_000);
    world.run(&commands(
        Scope::of_admin(),
        &[&["HSET", "h", "f", &value], &["SADD", "s", &value]],
    ));
    world.command(&["SET", "k", &value]);
    let fields = [&["HMGET", "h"][..], &["f"; 100]].concat();
    let keys = [&["MGET"][..], &["k"; 100]].concat();
    for args in [
        &fields[..],
        &keys[..],
        &["SRANDMEMBER", "s", "-60000"],
        &["HRANDFIELD", "h", "-60000", "WITHVALUES"],
    ] {
        let reply = world.command(args);
        assert!(
            text(&reply).starts_with("ERR the reply would be too large"),
            "{}",
            args[0]
        );
    }
    let long = "k".repeat(70_000);
    assert!(text(&world.command(&["SET", &long, "v"])).starts_with("ERR key is too long"));
}

#[test]
fn long_keys_do_not_keep_users_signed_in() {
    let world = World::new();
    let key = |n: usize| format!("sess:{n}:{}", "k".repeat(60_000));
    for n in 0..150 {
        world.call(&["SET", &key(n), r#"{"user_id":"ada"}"#]);
    }
    let (change, _) = world.decide(&end_user("ada", None));
    assert!(
        change.effects.len() < 100,
        "the record would be too large: {}",
        change.effects.len()
    );
    world.apply(&change);
    assert!((0..150).all(|n| world.call(&["EXISTS", &key(n)]) == Reply::Int(0)));
}

/// The cache rebuilds its table during some lookup, whichever app makes it.
#[test]
fn only_slow_lookups_are_taken_for_upkeep() {
    const STALL: Duration = Duration::from_millis(40);
    let world = World::new();
    let upkeep_time = |tick: Duration, words: &[&str]| {
        let readings = AtomicU64::new(0);
        let stopwatch = Arc::new(move || tick * readings.fetch_add(1, Ordering::Relaxed) as u32);
        let mut view = Overlay::new(&world.entries, NOW).with_stopwatch(stopwatch);
        let op = Op::RunCommands(Box::new(Commands {
            scope: Scope::of_admin(),
            calls: vec![Call::new(words)],
            watched: Vec::new(),
            is_atomic: false,
        }));
        decide(&mut view, &op);
        view.take_upkeep_time()
    };
    assert!(upkeep_time(STALL, &["SET", "key", "value"]) >= STALL);
    assert!(upkeep_time(STALL / 100, &["SET", "key", "value"]).is_zero());
    assert!(upkeep_time(STALL, &["EVAL_RO", "while true do end", "0"]).is_zero());
}
