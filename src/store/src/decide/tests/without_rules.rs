//! Without rules: what the leader of a new cluster decides until a job has stored the first session rules.

use super::apps::express_value;
use super::*;

fn exists(world: &World, key: &str) -> bool {
    world.command(&["EXISTS", key]) == Reply::Int(1)
}

#[test]
fn revocation_of_an_account_finds_its_sessions() {
    let world = World::without_rules();
    world.command(&["SET", "shop:a", &express_value(Some("ada"), "")]);
    world.run(&end_user("ada", None));
    assert!(!exists(&world, "shop:a"));
}

#[test]
fn delete_guard_covers_express_sessions() {
    let world = World::without_rules();
    let key = "sess:AbCdEfGhIjKlMnOpQrStUvWxYz012345";
    let session = express_value(None, "");
    world.call(&["SET", key, &session]);
    world.call(&["DEL", key]);
    world.call(&["SET", key, &session]);
    assert!(!exists(&world, key));
}

#[test]
fn revocation_by_an_app_is_to_be_repeated() {
    let world = World::without_rules();
    world.call(&["SET", "sess:a", &express_value(Some("ada"), "")]);
    let reply = text(&world.call(&["SOJOURN.REVOKE", "ada"]));
    assert!(reply.starts_with("TRYAGAIN"), "{reply}");
    assert!(exists(&world, "sess:a"));
}
