//! Lanes: what the leader records of a connector's writes, and which of them it refuses.

use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;
use sojourn_base::limits::connector::{APP_RECORD_BYTES_MAX, LEASE_MS, RECORD_MS};

use super::*;
use crate::decide::{LaneAction, LaneRecord, LaneStep};
use crate::state::codec::Framed;

fn step(lane: u128, generation: u64, action: LaneAction) -> LaneStep {
    LaneStep {
        lane: lane.to_be_bytes(),
        generation,
        deadline: NOW + LEASE_MS,
        action,
    }
}

fn write_at(position: u64) -> LaneAction {
    LaneAction::Write { position }
}

fn run_as(world: &World, app: &str, step: LaneStep, calls: &[&[&str]]) -> Outcome {
    let commands = Commands {
        scope: Scope::of_namespace(app),
        calls: calls.iter().map(|args| Call::new(*args)).collect(),
        watched: Vec::new(),
        is_atomic: false,
    };
    world.run(&Op::RunInLane(Box::new(commands), Box::new(Framed(step))))
}

fn record(world: &World, app: &str, lane: u128) -> Option<LaneRecord> {
    let entry = world.entries.get(&Key::lane(&lane.to_be_bytes(), app))?;
    LaneRecord::decode(&entry)
}

#[test]
fn move_keeps_the_last_write_and_refuses_older_generations() {
    let world = World::new();
    let incr: &[&[&str]] = &[&["INCR", "n"]];
    run_as(&world, "shop", step(1, 1, write_at(10)), incr);
    run_as(&world, "shop", step(1, 2, LaneAction::Move), &[]);
    for action in [write_at(20), LaneAction::Move] {
        assert_eq!(
            run_as(&world, "shop", step(1, 1, action), incr),
            Outcome::Gone
        );
    }
    let kept = record(&world, "shop", 1).expect("find the record");
    assert_eq!(
        (kept.position, kept.replies),
        (Some(10), Some(vec![Reply::Int(1)]))
    );
    let next = run_as(&world, "shop", step(1, 2, write_at(20)), incr);
    assert_eq!(replies(next), [Reply::Int(2)]);
}

#[test]
fn late_write_is_refused_after_its_record_expired() {
    let mut world = World::new();
    run_as(&world, "shop", step(1, 2, LaneAction::Move), &[]);
    world.now += RECORD_MS;
    let late = run_as(&world, "shop", step(1, 1, write_at(0)), &[&["INCR", "n"]]);
    assert_eq!(late, Outcome::Gone);
}

#[test]
fn write_without_an_effect_leaves_no_record() {
    let world = World::new();
    run_as(
        &world,
        "shop",
        step(1, 1, write_at(0)),
        &[&["DEL", "missing"]],
    );
    assert!(record(&world, "shop", 1).is_none());
}

#[test]
fn record_belongs_to_one_app() {
    let world = World::new();
    run_as(&world, "shop", step(1, 1, write_at(0)), &[&["INCR", "n"]]);
    run_as(&world, "blog", step(1, 2, LaneAction::Move), &[]);
    assert!(record(&world, "blog", 1).is_some_and(|record| record.position.is_none()));
    let next = run_as(&world, "shop", step(1, 1, write_at(9)), &[&["INCR", "n"]]);
    assert_eq!(replies(next), [Reply::Int(2)]);
}

#[test]
fn full_records_lose_replies_and_use_no_share() {
    let world = World::new();
    let large = "x".repeat(REDIS_VALUE_BYTES_MAX);
    let swap: &[&[&str]] = &[&["GETSET", "k", &large]];
    run_as(&world, "shop", step(0, 1, write_at(0)), swap);
    world.entries.run_pending_tasks();
    let used = world.entries.used_bytes();
    let last = u128::from(APP_RECORD_BYTES_MAX) / REDIS_VALUE_BYTES_MAX as u128 + 1;
    for lane in 1..=last {
        run_as(&world, "shop", step(lane, 1, write_at(5)), swap);
    }
    let has_replies = |app, lane| {
        let record = record(&world, app, lane).expect("find the record");
        assert_eq!(record.position, Some(5));
        record.replies.is_some()
    };
    assert!(has_replies("shop", 1) && !has_replies("shop", last));
    world.entries.run_pending_tasks();
    assert_eq!(world.entries.used_bytes(), used);
    run_as(&world, "blog", step(1, 1, write_at(0)), swap);
    run_as(&world, "blog", step(1, 1, write_at(5)), swap);
    assert!(has_replies("blog", 1));
}
