//! Binary formats: `BITFIELD` and the library `cmsgpack` with random input. `redis_compatibility` has examples.

use proptest::prelude::*;

use super::*;

const WORDS: &[&str] = &[
    "GET",
    "SET",
    "INCRBY",
    "OVERFLOW",
    "SAT",
    "FAIL",
    "u1",
    "u63",
    "i1",
    "i64",
    "i",
    "",
    "0",
    "7",
    "-1",
    "#1",
    "#",
    "4294967295",
    "#9223372036854775807",
    "9223372036854775807",
    "-9223372036854775808",
];

/// Unpacks its argument. What it packs of that can be unpacked again.
const REPACK: &str = "
    local is_done, value = pcall(function() return (cmsgpack.unpack(ARGV[1])) end)
    if not is_done then return value end
    local packed = cmsgpack.pack(value)
    return #cmsgpack.pack(cmsgpack.unpack(packed)) <= #packed and 'repacked'";

fn any_message_pack() -> impl Strategy<Value = Vec<u8>> {
    // short lengths and the first bytes of all types are likelier than by chance
    let byte = prop_oneof![
        0_u8..4,
        0x80_u8..0x83,
        0x90_u8..0x93,
        0xc0_u8..0xe0,
        any::<u8>()
    ];
    prop::collection::vec(byte, 0..24)
}

proptest! {
    #[test]
    fn refused_bitfield_changes_nothing(words in prop::collection::vec(prop::sample::select(WORDS), 0..9)) {
        let call = Call::new(["BITFIELD", "k"].into_iter().chain(words));
        let (change, outcome) = World::new().decide(&pipeline(vec![call]));
        let reply = replies(outcome).remove(0);
        prop_assert!(matches!(reply, Reply::Array(_)) || reply.is_error() && change.is_empty());
    }

    #[test]
    fn bitfield_changes_only_its_field(bits in 1_u32..=64, offset in 0_u32..40, number: i64) {
        let world = World::new();
        let old = *b"0123456789abcdef";
        world.run(&pipeline(vec![Call::new([&b"SET"[..], b"k", &old])]));
        let field = ["SET".to_owned(), format!("i{bits}"), offset.to_string(), number.to_string()];
        world.command(&["BITFIELD", "k", &field[0], &field[1], &field[2], &field[3]]);

        let shift = 128 - offset - bits;
        let mask = ((1_u128 << bits) - 1) << shift;
        let written = (u128::from(number.cast_unsigned()) << shift) & mask;
        let expected = (u128::from_be_bytes(old) & !mask) | written;
        let Reply::Value(entry) = world.command(&["GET", "k"]) else {
            panic!("the string is missing");
        };
        prop_assert_eq!(entry.value(), expected.to_be_bytes());
    }

    #[test]
    fn cmsgpack_reads_any_bytes_or_says_why_not(bytes in any_message_pack()) {
        let call = Call::new([&b"EVAL"[..], REPACK.as_bytes(), b"1", b"k", &bytes]);
        let reply = text(&replies(World::new().run(&pipeline(vec![call])))[0]);
        let results = ["repacked", "Missing bytes", "Bad data format", "index is nil", "index is NaN"];
        prop_assert!(results.iter().any(|result| reply.contains(result)), "{}", reply);
    }
}
