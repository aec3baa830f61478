//! Formats: the leader writes only what the last release can read, until the upgrade is complete.

use super::*;
use crate::state::codec;

#[test]
fn new_op_waits_for_the_upgrade() {
    let keep = Op::KeepForGrants(key("a"));
    let guarded = Op::IfSessionLive {
        session: key("a"),
        op: Box::new(keep.clone()),
    };
    for op in [keep.clone(), guarded, once(1, keep)] {
        let mut world = World::new();
        world.begin("a", "ada");
        assert_eq!(world.decide(&op).1, Outcome::Done, "{op:?}");
        world.is_upgraded = false;
        assert_eq!(
            world.decide(&op),
            (Change::default(), Outcome::NeedsUpgrade),
            "{op:?}"
        );
    }
}

/// These variants are not framed, so a leader of the last release could not read a new field in one of them.
#[test]
fn unframed_ops_get_no_fields() {
    // fields that are left out are read as zero, `None` and empty
    let length_of = |number: u8| {
        let op: Op = codec::decode(&[codec::FORMAT, number]).expect("decode the variant");
        codec::encode(&op).len() - 1
    };
    assert_eq!(
        Vec::from_iter((0..15).map(length_of)),
        [14, 5, 2, 2, 3, 2, 3, 12, 4, 4, 4, 2, 8, 2, 2]
    );
}
