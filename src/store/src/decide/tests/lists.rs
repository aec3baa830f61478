//! Lists: where they differ from those of Redis. `redis-7.0.txt` has the commands themselves.

use super::*;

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
