//! Run modes: scripts that need more keys or more time are dropped whole, and decided again.

use super::*;
use crate::decide::{LongStep, RunMode};
use crate::state::DeferredChanges;

/// How WordPress empties its object cache.
const FLUSH: &str = "
    local cursor, deleted = '0', 0
    repeat
        local page = redis.call('SCAN', cursor, 'MATCH', 'wp:*')
        cursor = page[1]
        for _, key in ipairs(page[2]) do deleted = deleted + redis.call('DEL', key) end
    until cursor == '0'
    return deleted";

fn eval(script: &str) -> Op {
    commands(Scope::of_admin(), &[&["EVAL", script, "1", "k"]])
}

fn view(world: &World, mode: RunMode) -> Overlay<'_> {
    let mut view = Overlay::new(&world.entries, world.now);
    view.set_run_mode(mode);
    view
}

/// Checks that `op` is dropped without a trace in the overlay. Returns its next mode.
fn next_mode(world: &World, mode: RunMode, op: &Op) -> Option<RunMode> {
    let mut view = view(world, mode);
    let (change, _) = decide(&mut view, op);
    assert!(change.is_empty());
    assert_eq!(view.grown(), 0);
    assert_eq!(view.get(&Key::new("k")), world.entries.get(&Key::new("k")));
    view.take_next_run_mode()
}

fn run_long(world: &World, op: &Op) -> LongStep {
    LongStep::run(view(world, RunMode::Long), op)
}

#[test]
fn script_with_undeclared_key_runs_again_alone() {
    let world = World::new();
    world.command(&["SET", "k", "old"]);
    for call in ["'GET', 'other'", "'MGET', 'k', 'other'", "'KEYS', '*'"] {
        let script = format!(
            "redis.call('SET', 'k', 'newer') redis.call('PUBLISH', 'c', 'm') pcall(redis.call, {call}) return 1"
        );
        let next = next_mode(&world, RunMode::Shared, &eval(&script));
        assert_eq!(next, Some(RunMode::Alone));
        let (change, outcome) = decide(&mut view(&world, RunMode::Alone), &eval(&script));
        assert_eq!(replies(outcome), [Reply::Int(1)]);
        assert_eq!(change.effects.len(), 2);
    }
}

#[test]
fn script_names_any_key_while_none_is_locked() {
    let world = World::new();
    let mut view = view(&world, RunMode::Shared);
    for (call, next, is_used) in [
        ("'INCR', 'k'", None, false),
        ("'INCR', 'other'", None, true),
        ("'KEYS', '*'", Some(RunMode::Alone), false),
    ] {
        view.allow_undeclared_keys(true);
        decide(&mut view, &eval(&format!("return redis.call({call})")));
        assert_eq!(view.take_next_run_mode(), next, "{call}");
        assert_eq!(view.has_used_undeclared_keys(), is_used, "{call}");
    }
}

#[test]
fn transaction_is_dropped_whole_and_pipeline_is_split() {
    let world = World::new();
    let script = "redis.call('INCR', 'k') redis.call('GET', 'other')";
    let mut op = commands(
        Scope::of_admin(),
        &[&["INCR", "k"], &["EVAL", script, "1", "k"], &["INCR", "k"]],
    );
    assert_eq!(
        next_mode(&world, RunMode::Shared, &op),
        Some(RunMode::Alone)
    );
    if let Op::RunCommands(commands) = &mut op {
        commands.is_atomic = false;
    }
    let mut view = view(&world, RunMode::Shared);
    let (change, outcome) = decide(&mut view, &op);
    assert_eq!(view.take_next_run_mode(), None);
    assert_eq!(replies(outcome), [Reply::Int(1)]);
    world.apply(&change);
    assert_eq!(text(&world.command(&["GET", "k"])), "1");
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn script_beyond_a_limit_changes_nothing() {
    let world = World::new();
    for excess in [
        "while true do end",
        "string.rep('x', 33 * 2 ^ 20)",
        "for i = 1, 12 do pcall(redis.call, 'SET', i, string.rep('x', 1e6)) end",
    ] {
        let script = format!("redis.call('DEL', 'k') redis.call('SET', 'new', 1) {excess}");
        let calls = vec![
            Call::new(["SET", "k", "v"]),
            Call::new(["EVAL", &script, "0"]),
        ];
        let (change, outcome) = world.decide(&transaction(Scope::of_admin(), calls.clone()));
        assert!(change.is_empty(), "{excess}");
        assert!(matches!(outcome, Outcome::Refused(refusal) if refusal.at == 1));
        // the stopped script begins the next step
        assert_eq!(replies(world.run(&pipeline(calls.clone()))), [Reply::OK]);
        assert!(
            replies(world.run(&pipeline(calls[1..].to_vec())))[0].is_error(),
            "{excess}"
        );
        let keys = world.command(&["KEYS", "*"]);
        assert_eq!(keys, Reply::Array(vec![Reply::bulk("k")]), "{excess}");
        assert_eq!(text(&world.command(&["GET", "k"])), "v");
    }
}

#[test]
fn script_that_only_computes_gets_no_long_step() {
    let endless = eval("redis.call('SET', 'k', 'v') while true do end");
    assert_eq!(next_mode(&World::new(), RunMode::Shared, &endless), None);
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn script_that_walks_many_keys_finishes_as_long_step() {
    let world = World::new();
    let value = Entry::plain(b"x", crate::state::NEVER, NOW);
    (0..20_000).for_each(|n| world.entries.put(&Key::new(format!("wp:{n}")), &value, 1));
    let flush = eval(FLUSH);
    assert_eq!(
        next_mode(&world, RunMode::Alone, &flush),
        Some(RunMode::Long)
    );
    let step = run_long(&world, &flush);
    world.command(&["SET", "unrelated", "v"]);
    let confirmed = step.confirm(&view(&world, RunMode::Alone));
    let (change, outcome) = confirmed.expect("confirm the step");
    assert_eq!(replies(outcome), [Reply::Int(20_000)]);
    world.apply(&change);
    DeferredChanges::find(&world.entries)
        .complete(&world.entries, 1)
        .expect("apply the parts");
    assert_eq!(world.command(&["DBSIZE"]), Reply::Int(1));
}

#[test]
fn long_step_is_refused_after_its_keys_change() {
    let save = eval("redis.call('GET', 'absent') redis.call('SET', 'sess:a', '{}')");
    let holds_after = |meanwhile: fn(&mut World)| {
        let mut world = World::new();
        world.begin("a", "ada");
        let step = run_long(&world, &save);
        meanwhile(&mut world);
        step.confirm(&view(&world, RunMode::Alone)).is_some()
    };
    assert!(holds_after(|world| world.now += MINUTE));
    assert!(!holds_after(|world| world.now += 2 * IDLE));
    assert!(!holds_after(|world| {
        world.run(&Op::EndSessions(vec![key("a")]));
    }));
    assert!(!holds_after(|world| {
        world.command(&["SET", "absent", "v"]);
    }));
}

#[test]
fn long_step_deletes_a_session_that_has_expired() {
    let mut world = World::new();
    world.begin("a", "ada");
    world.now += IDLE - 1;
    let step = run_long(&world, &eval("return redis.call('DEL', 'sess:a')"));
    world.now += 2;
    let confirmed = step.confirm(&view(&world, RunMode::Alone));
    let (_, outcome) = confirmed.expect("confirm the step");
    assert_eq!(replies(outcome), [Reply::Int(1)]);
}

#[test]
fn long_step_cannot_renew_a_key_that_has_expired() {
    let holds_after = |script: &str, elapsed_ms| {
        let mut world = World::new();
        world.command(&["SET", "k", "1", "PX", "50"]);
        let step = run_long(&world, &eval(script));
        world.now += elapsed_ms;
        step.confirm(&view(&world, RunMode::Alone)).is_some()
    };
    let renew = "redis.call('INCR', 'k') redis.call('EXPIRE', 'k', 60)";
    assert!(holds_after(renew, 49));
    assert!(!holds_after(renew, 50));
    let replace = "redis.call('SET', 'k', 'v', 'PX', 1) redis.call('EXPIRE', 'k', 60)";
    assert!(holds_after(replace, 50));
}
