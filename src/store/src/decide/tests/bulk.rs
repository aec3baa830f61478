//! Bulk: what exceeds an ordinary step runs as a long step, up to the limits of bulk work and of the memory.

use std::time::Duration;

use sojourn_base::limits::{BULK_KEYS_MAX, FLUSHED_KEYS_MAX};

use super::ops::set_memory_max;
use super::transactions::decide_as_leader;
use super::*;
use crate::decide::redis::errors;
use crate::decide::{LongStep, RunMode};
use crate::state::DeferredChanges;

const MEGABYTE: usize = 1_000_000;

/// Decides and applies an `Op` as the leader does. Returns the number of effects, and the last reply.
fn run(world: &World, op: &Op) -> (usize, Reply) {
    let (change, outcome) = decide_as_leader(world, op, Duration::ZERO);
    let reply = replies(outcome).pop().expect("find a reply");
    world.apply(&change);
    let deferred = DeferredChanges::find(&world.entries);
    let mut count = change.effects.len();
    for part in deferred.iter().flat_map(|change| &change.parts) {
        // without the effects that store and remove the part
        count += part.to_effects().expect("decode a part").len() - 2;
    }
    deferred
        .complete(&world.entries, 1)
        .expect("apply the parts");
    (count, reply)
}

fn world_with_large_value() -> World {
    let world = World::new();
    world.command(&["SET", "large", &"x".repeat(MEGABYTE)]);
    world
}

/// A transaction that writes so many megabytes.
fn copies(name: &str, count: usize) -> Op {
    let copy = |n| Call::new(["COPY", "large", &format!("{name}{n}")]);
    transaction(Scope::of_admin(), (0..count).map(copy).collect())
}

/// One command with the numbers up to `count` as its last arguments.
fn with_numbers(first: &[&str], count: usize) -> Op {
    let first = first.iter().map(|word| (*word).to_owned());
    let numbers = (0..count).map(|n| n.to_string());
    pipeline(vec![Call::new(first.chain(numbers))])
}

#[test]
fn large_write_waits_for_the_upgrade() {
    let mut world = world_with_large_value();
    world.is_upgraded = false;
    assert_eq!(
        run(&world, &copies("a", 20)),
        (0, errors::too_much_written())
    );
    world.is_upgraded = true;
    assert_eq!(run(&world, &copies("a", 20)), (20, Reply::Int(1)));
    assert_eq!(
        run(&world, &copies("b", 105)),
        (0, errors::too_much_written_in_bulk())
    );
}

#[test]
fn script_writes_more_than_an_ordinary_step() {
    let script = "for i = 1, 20 do redis.call('COPY', 'large', 'copy' .. i) end return 1";
    let op = pipeline(vec![Call::new(["EVAL", script, "0"])]);
    assert_eq!(run(&world_with_large_value(), &op), (20, Reply::Int(1)));
}

#[test]
fn one_command_cannot_overfill_the_memory() {
    let value = "x".repeat(4 * MEGABYTE);
    let pairs = ["a", "b", "c", "d"].map(|raw| [raw, &value]);
    let mset = vec![Call::new(["MSET"].into_iter().chain(pairs.concat()))];
    let half_of_the_store = Scope::of_namespace("shop");
    for (scope, memory_max, fits) in [
        (Scope::of_admin(), 18_000_000, false),
        (Scope::of_admin(), 30_000_000, true),
        (half_of_the_store.clone(), 30_000_000, false),
        (half_of_the_store, 40_000_000, true),
    ] {
        let world = World::new();
        set_memory_max(&world, memory_max);
        let op = transaction(scope, mset.clone());
        let step = LongStep::run(Overlay::new(&world.entries, NOW), &op);
        let confirmed = step.confirm(&Overlay::new(&world.entries, NOW));
        let (change, outcome) = confirmed.expect("confirm the step");
        assert_eq!(change.is_empty(), !fits, "{memory_max}");
        assert_eq!(replies(outcome) == [errors::out_of_memory()], !fits);
    }
}

#[test]
fn two_long_steps_cannot_take_the_same_memory() {
    let world = world_with_large_value();
    set_memory_max(&world, 40_000_000);
    let view = || Overlay::new(&world.entries, NOW);
    let [first, second] = ["a", "b"].map(|name| LongStep::run(view(), &copies(name, 20)));
    let (change, _) = first.confirm(&view()).expect("confirm the first step");
    world.apply(&change);
    assert!(second.confirm(&view()).is_none());
}

#[test]
fn transaction_flushes_many_keys() {
    let world = World::new();
    let count = FLUSHED_KEYS_MAX + 1;
    assert_eq!(
        run(&world, &with_numbers(&["MSET"], 2 * count)),
        (count, Reply::OK)
    );
    let flush = commands(Scope::of_admin(), &[&["FLUSHDB"]]);
    assert_eq!(run(&world, &flush), (count, Reply::OK));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn single_commands_change_many_keys_and_members() {
    let world = World::new();
    assert_eq!(
        run(&world, &with_numbers(&["MSET"], 60_000)),
        (30_000, Reply::OK)
    );
    assert_eq!(
        run(&world, &with_numbers(&["DEL"], 60_000)),
        (30_000, Reply::Int(30_000))
    );
    run(&world, &with_numbers(&["SADD", "set"], 1_000));
    let (_, added) = run(&world, &with_numbers(&["SADD", "set"], 100_000));
    assert_eq!(added, Reply::Int(99_000));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn missing_keys_do_not_count() {
    let world = World::new();
    world.command(&["SET", "59999", "v"]);
    let script =
        "local n = 0 for _, key in ipairs(ARGV) do n = n + redis.call('DEL', key) end return n";
    let op = with_numbers(&["EVAL", script, "0"], 60_000);
    assert_eq!(run(&world, &op), (1, Reply::Int(1)));
}

#[test]
#[ignore = "takes a minute (tests/all)"]
fn one_key_too_many_changes_nothing() {
    let world = World::new();
    let mset = |count: usize| {
        let mut view = Overlay::new(&world.entries, NOW);
        view.set_run_mode(RunMode::Long);
        let (change, outcome) = decide(&mut view, &with_numbers(&["MSET"], 2 * count));
        (change.effects.len(), replies(outcome))
    };
    assert_eq!(mset(BULK_KEYS_MAX), (BULK_KEYS_MAX, vec![Reply::OK]));
    assert_eq!(
        mset(BULK_KEYS_MAX + 1),
        (0, vec![errors::too_many_changed_keys()])
    );
}
