//! Before session rules: what the leader decides until a cluster of format 12 is upgraded.
//!
//! Each test also shows what the same commands do with rules. Other tests have rules by default.

use super::apps::express_value;
use super::*;
use crate::state::LATE_SAVE_MS;

/// Names a user, and has no mark of a session.
const BASKET: &str = r#"{"user_id":"ada","items":["stout"]}"#;

/// A world without rules and one with them, and whether each is upgraded.
fn worlds() -> [(World, bool); 2] {
    [(World::before_session_rules(), false), (World::new(), true)]
}

fn exists(world: &World, key: &str) -> bool {
    world.command(&["EXISTS", key]) == Reply::Int(1)
}

#[test]
fn any_value_with_a_user_is_revoked() {
    for (world, is_upgraded) in worlds() {
        let session = express_value(Some("ada"), "");
        world.command(&["MSET", "shop:session", &session, "shop:basket", BASKET]);
        world.run(&end_user("ada", None));
        assert!(!exists(&world, "shop:session"));
        assert_eq!(exists(&world, "shop:basket"), is_upgraded);
    }
}

#[test]
fn tombstone_swallows_any_value_until_its_deadline() {
    for (mut world, is_upgraded) in worlds() {
        let session = express_value(Some("ada"), "");
        world.command(&["SET", "shop:a", &session, "EX", "3600"]);
        world.run(&end_user("ada", None));
        world.now += LATE_SAVE_MS;
        world.command(&["SET", "shop:a", &session]);
        assert!(!exists(&world, "shop:a"));
        world.command(&["SET", "shop:a", "no session"]);
        assert_eq!(exists(&world, "shop:a"), is_upgraded);
    }
}

#[test]
fn delete_guard_covers_only_default_express_ids() {
    for (world, is_upgraded) in worlds() {
        let session = express_value(None, "");
        for (key, is_guarded) in [
            ("sess:AbCdEfGhIjKlMnOpQrStUvWxYz012345", true),
            ("sess:3b241101-e2bb-4255-8caf-4136c566a962", is_upgraded),
        ] {
            world.call(&["SET", key, &session]);
            world.call(&["DEL", key]);
            world.call(&["SET", key, &session]);
            assert_eq!(exists(&world, key), !is_guarded, "{key}");
        }
    }
}

#[test]
fn revocation_by_an_app_waits_for_the_upgrade() {
    for (world, is_upgraded) in worlds() {
        world.call(&["SET", "sess:a", &express_value(Some("ada"), "")]);
        let reply = text(&world.call(&["SOJOURN.REVOKE", "ada"]));
        assert_eq!(reply.contains("cluster upgrade"), !is_upgraded, "{reply}");
        assert_eq!(exists(&world, "sess:a"), !is_upgraded);
    }
}
