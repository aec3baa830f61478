//! Epochs: sessions that were written at the same time as the end of all sessions of their user.

use super::apps::scope;
use super::*;
use crate::decide::{Locks, required_locks};
use crate::state::NEVER;

impl World {
    /// Ends all sessions of a user, except those that are written at the same moment.
    fn raise_epoch(&self, user: &str) {
        let epoch = self.epoch(user) + 1;
        self.entries.put(
            &Key::epoch(user),
            &Entry::plain(&epoch.to_le_bytes(), NEVER, self.now),
            1,
        );
    }
}

#[test]
fn session_of_an_old_epoch_has_ended_for_apps() {
    let world = World::new();
    let value = r#"{"cookie":{"path":"/"},"passport":{"user":"ada"}}"#;
    world.begin("own", "ada");
    world.call_as(&scope(true), &["SET", "sess:app", value, "EX", "600"]);
    assert!(["own", "app"].iter().all(|name| world.is_live(name)));
    world.raise_epoch("ada");
    for name in ["own", "app"] {
        let raw = format!("sess:{name}");
        assert_eq!(world.call(&["GET", &raw]), Reply::Null, "{name}");
        for command in [
            &["SET", &raw, value, "EX", "600"][..],
            &["EXPIRE", &raw, "600"],
            &["PERSIST", &raw],
        ] {
            world.call_as(&scope(true), command);
            assert!(
                !world.is_live(name),
                "{command:?} has signed the user in again"
            );
            assert_eq!(world.call(&["GET", &raw]), Reply::Null, "{command:?}");
        }
    }
}

/// Both lock the epoch. So a sign-in is decided either before the end, and ends with it, or by the
/// new epoch.
#[test]
fn sign_in_waits_for_the_end_of_all_sessions() {
    let world = World::new();
    let proved = Op::When {
        conditions: Vec::new(),
        op: Box::new(op(begin("a", "ada"))),
        change: None,
    };
    for op in [op(begin("a", "ada")), proved, end_user("ada", None)] {
        let Locks::Keys(keys) = required_locks(&op, &Overlay::new(&world.entries, NOW)) else {
            panic!("{op:?} locks all keys")
        };
        assert!(keys.contains(&Key::epoch("ada")), "{op:?}");
    }
}
