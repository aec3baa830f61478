//! Lists: where they differ from those of Redis. `redis-7.0.txt` has the commands themselves.

use super::*;
use crate::state::format::LISTS;

#[test]
fn no_list_is_written_before_the_upgrade() {
    let world = World::new();
    let script = "return redis.call('RPUSH', 'k', 'v')";
    for call in [&["RPUSH", "k", "v"][..], &["EVAL", script, "0"]] {
        let op = commands(Scope::of_admin(), &[call]);
        let decide_in = |format| {
            decide(
                &mut Overlay::new(&world.entries, NOW).with_format(format),
                &op,
            )
        };
        let (change, outcome) = decide_in(LISTS - 1);
        assert!(change.is_empty());
        assert!(text(&replies(outcome)[0]).contains("until every node runs the new version"));
        assert_eq!(replies(decide_in(LISTS).1), [Reply::Int(1)]);
    }
}

#[test]
fn list_does_not_replace_a_tombstone() {
    let world = World::new();
    world.begin("a", "ada");
    world.run(&Op::EndSessions(vec![key("a")]));
    let (change, _) = world.decide(&commands(Scope::of_admin(), &[&["LPUSH", "sess:a", "v"]]));
    assert!(change.is_empty());
}

#[test]
fn commands_reach_only_keys_of_their_app() {
    let world = World::new();
    world.command(&["RPUSH", "blog:list", "v"]);
    for call in [
        &["BLPOP", "blog:none", "shop:list", "1"][..],
        &["BLMOVE", "blog:list", "shop:list", "LEFT", "LEFT", "1"],
        &["ZINTERSTORE", "shop:set", "1", "blog:set"],
        &["ZUNIONSTORE", "blog:set", "2", "blog:set", "shop:set"],
    ] {
        let reply = world.call_as(&Scope::of_app("blog", "blog:"), call);
        assert!(text(&reply).starts_with("NOPERM"), "{call:?}");
    }
}
