//! Limiters: `TIME` and `math.random`, by which the scripts of rate limiters tell attempts apart.

use std::collections::HashSet;

use super::*;

const MICROSECOND: &str = "local time = redis.call('TIME') return time[1] * 1000000 + time[2]";

/// The numbers that a script returns when one transaction runs it this often.
fn run_repeatedly(world: &World, scope: Scope, script: &str, count: usize) -> Vec<i64> {
    let calls = vec![Call::new(["EVAL", script, "0"]); count];
    let to_number = |reply| match reply {
        Reply::Int(number) => number,
        other => panic!("the script returned {other:?}"),
    };
    let replies = replies(world.run(&transaction(scope, calls)));
    replies.into_iter().map(to_number).collect()
}

#[test]
fn each_script_sees_a_later_time() {
    let mut world = World::new();
    let times =
        |world: &World, app| run_repeatedly(world, Scope::of_namespace(app), MICROSECOND, 2);
    let start = NOW * 1_000;
    assert_eq!(times(&world, "shop"), [start, start + 1]);
    assert_eq!(times(&world, "shop"), [start + 2, start + 3]);
    assert_eq!(times(&world, "blog"), [start, start + 1]);
    world.now += 1;
    assert_eq!(times(&world, "shop"), [start + 1_000, start + 1_001]);
}

#[test]
fn time_follows_a_corrected_clock() {
    let mut world = World::new();
    world.now = NOW + LIFETIME;
    run_repeatedly(&world, Scope::of_admin(), MICROSECOND, 1);
    world.now = NOW;
    let times = run_repeatedly(&world, Scope::of_admin(), MICROSECOND, 1);
    assert_eq!(times, [NOW * 1_000]);
}

#[test]
fn only_a_seed_repeats_random_numbers() {
    let world = World::new();
    let count_distinct = |script| {
        let numbers = run_repeatedly(&world, Scope::of_admin(), script, 20);
        numbers.into_iter().collect::<HashSet<_>>().len()
    };
    // together, two draws show the whole state of the generator
    let draw = "return math.random(2^24) * 2^24 + math.random(2^24)";
    let seed_first = format!("math.randomseed(7) {draw}");
    let seed_last = "local number = math.random(2^24) * 2^24 + math.random(2^24) math.randomseed(7) return number";
    assert_eq!(count_distinct(draw), 20);
    assert_eq!(count_distinct(&seed_first), 1);
    assert_eq!(count_distinct(seed_last), 20);
}
