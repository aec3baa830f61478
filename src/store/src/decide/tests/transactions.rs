//! Transactions: whichever limit strikes, and wherever, all commands take effect or none.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use proptest::prelude::*;

use super::ops::set_memory_max;
use super::*;
use crate::decide::redis::{NAME_ORIGIN, errors};
use crate::decide::{LongStep, RunMode, decide_briefly};

/// Commands that free no memory. Some fail by themselves.
const COMMANDS: &[&str] = &[
    "INCR n",
    "APPEND text more",
    "RPUSH list a b",
    "LMOVE list other LEFT RIGHT",
    "SADD set a",
    "RENAME set moved",
    "PEXPIRE n 5000",
    "SADD n wrong-type",
    "INCR text",
    "PUBLISH channel message",
];

/// Decides an `Op` as the leader does. Each reading of the stopwatch takes `tick`.
pub(super) fn decide_as_leader(world: &World, op: &Op, tick: Duration) -> (Change, Outcome) {
    let mut run_mode = RunMode::Shared;
    loop {
        let readings = AtomicU64::new(0);
        let stopwatch = Arc::new(move || tick * readings.fetch_add(1, Ordering::Relaxed) as u32);
        let mut view = Overlay::new(&world.entries, world.now)
            .with_stopwatch(stopwatch)
            .with_upgrade(world.is_upgraded);
        view.set_run_mode(run_mode);
        if run_mode == RunMode::Long {
            let confirmed = LongStep::run(view, op).confirm(&Overlay::new(&world.entries, NOW));
            return confirmed.expect("confirm the step");
        }
        let (change, outcome) =
            decide_briefly(&mut view, op).unwrap_or_else(|| decide(&mut view, op));
        if change.is_empty() {
            assert_eq!(view.grown(), 0, "later Ops see no trace of it");
        }
        match view.take_next_run_mode() {
            Some(next) => run_mode = next,
            None => return (change, outcome),
        }
    }
}

/// The keys of apps, with their values and deadlines.
fn contents(world: &World) -> Vec<(Vec<u8>, Vec<u8>, Millis)> {
    let keys = ["n", "text", "list", "other", "set", "moved", "filler"];
    let entries = keys
        .iter()
        .filter_map(|raw| world.entries.get(&Key::new(raw)));
    entries
        .map(|entry| (entry.key().into(), entry.value().into(), entry.deadline()))
        .collect()
}

fn any_calls() -> impl Strategy<Value = Vec<Call>> {
    let call = prop::sample::select(COMMANDS).prop_map(|line| Call::new(line.split(' ')));
    prop::collection::vec(call, 1..8)
}

/// Commands that meet a limit in a world with the key `large`.
fn excessive_calls() -> Vec<Vec<Call>> {
    let repeated = |first: &[&str], word: &str, count| {
        Call::new(first.iter().chain(std::iter::repeat_n(&word, count)))
    };
    vec![
        vec![repeated(&["MGET"], "large", 70)],
        vec![Call::new(["GET", "large"]); 70],
        vec![Call::new(["SETRANGE", "large", "9000000", "x"])],
        vec![Call::new(["SET", &"k".repeat(70_000), "v"])],
        vec![Call::new(["EVAL", "string.rep('x', 33 * 2 ^ 20)", "0"])],
    ]
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 16,
        ..ProptestConfig::default()
    })]

    #[test]
    fn limits_of_size_undo_everything(calls in any_calls()) {
        let world = World::new();
        world.command(&["SET", "large", &"x".repeat(1_000_000)]);
        for excess in excessive_calls() {
            for at in 0..=calls.len() {
                let calls = [&calls[..at], &excess, &calls[at..]].concat();
                let op = transaction(Scope::of_admin(), calls);
                let (change, outcome) = decide_as_leader(&world, &op, Duration::ZERO);
                prop_assert!(change.is_empty());
                prop_assert!(matches!(outcome, Outcome::Refused(refusal) if refusal.at >= at));
            }
        }
    }

    #[test]
    fn time_runs_out_for_all_commands_or_for_none(calls in any_calls()) {
        let one_by_one = World::new();
        let run = |call: &Call| replies(one_by_one.run(&pipeline(vec![call.clone()])));
        let expected: Vec<_> = calls.iter().flat_map(run).collect();
        let op = transaction(Scope::of_admin(), calls.clone());
        let mut refused_at = Vec::new();
        // the time of each mode runs out after every number of commands
        let ticks = std::iter::successors(Some(1e-3), |tick| Some(tick * 1.1)).take(110);
        for tick in ticks.map(Duration::from_secs_f64) {
            let world = World::new();
            let (change, outcome) = decide_as_leader(&world, &op, tick);
            world.apply(&change);
            if let Outcome::Refused(refusal) = outcome {
                prop_assert!(change.is_empty() && refusal.error == errors::too_much_time());
                prop_assert!(tick * calls.len() as u32 > RunMode::Long.time_max());
                refused_at.insert(0, refusal.at);
            } else {
                prop_assert_eq!(&replies(outcome), &expected);
                prop_assert_eq!(contents(&world), contents(&one_by_one));
            }
        }
        refused_at.dedup();
        prop_assert_eq!(refused_at, (1..calls.len()).collect::<Vec<_>>());
    }

    #[test]
    fn full_memory_undoes_everything(calls in any_calls()) {
        let world = World::new();
        set_memory_max(&world, 100_000);
        let fill = [
            Call::new(["SET", "filler", &"x".repeat(100_000)]),
            Call::new(["SET", "more", "x"]),
        ];
        for at in 0..=calls.len() {
            let op = transaction(Scope::of_admin(), [&calls[..at], &fill, &calls[at..]].concat());
            let (change, outcome) = decide_as_leader(&world, &op, Duration::ZERO);
            prop_assert!(change.is_empty());
            prop_assert_eq!(replies(outcome), [errors::out_of_memory()]);
        }
    }
}

#[test]
fn naming_the_origin_refuses_no_large_write() {
    let value = "x".repeat(2_000_000);
    let pairs = ["a", "b", "c", "d", "e"].map(|raw| [raw, &value]);
    let calls = vec![
        Call::new(["MSET"].into_iter().chain(pairs.concat())),
        Call::new([NAME_ORIGIN.name.as_bytes(), &7_u64.to_le_bytes()]),
    ];
    let outcome = World::new().run(&transaction(Scope::of_admin(), calls));
    assert_eq!(replies(outcome)[0], Reply::OK);
}
