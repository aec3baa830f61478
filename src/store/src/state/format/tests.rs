//! Tests of the format, and the pinned encodings of what the log contains.

use serde::de::DeserializeOwned;
use sojourn_base::hex;

use super::*;
use crate::state::{
    Change, Effect, Entries, Entry, EntryKind, Key, LinkUse, NEVER, Notification, Record,
    SessionEvent, UserChange, codec,
};

#[test]
fn entries_name_the_format() {
    let entries = Entries::new();
    assert_eq!(
        entries.format(),
        ClusterFormat {
            number: 1,
            version: String::new()
        }
    );
    let value = codec::encode(&ClusterFormat {
        number: 3,
        version: "0.3.0".into(),
    });
    assert_eq!(hex::encode(&value), "010305302e332e30");
    entries.put(&Key::setting("format"), &Entry::plain(&value, NEVER, 1), 1);
    assert_eq!(entries.format().number, 3);
}

#[test]
fn refusal_names_the_missing_version() {
    assert!(
        [OLDEST, NEWEST]
            .iter()
            .all(|number| check_readable(*number, "0.1.0", NEWEST).is_ok())
    );
    let error = check_readable(NEWEST + 1, "7.8.9", NEWEST).expect_err("refuse a newer format");
    assert_eq!(error.kind(), io::ErrorKind::Unsupported);
    assert!(
        error
            .to_string()
            .ends_with("hint: start version 7.8.9 or newer"),
        "{error}"
    );
}

/// The values of all variants of an enum whose fields are zero, `None` and empty, in the order of
/// their numbers.
fn zero_variants<T: DeserializeOwned>() -> Vec<T> {
    (0..u8::MAX)
        .map_while(|number| codec::decode(&[codec::FORMAT, number]).ok())
        .collect()
}

/// The encoding of each of these variants. It changes if the variant or a struct in it gets a
/// field.
fn encodings<T: Serialize>(variants: &[T]) -> Vec<String> {
    variants
        .iter()
        .map(|variant| hex::encode(&codec::encode(variant)[1..]))
        .collect()
}

/// Stored log entries must keep their meaning.
#[test]
fn stored_variants_keep_their_encodings() {
    let changes: Vec<UserChange> = zero_variants();
    let digest = "00".repeat(32);
    let expected = [
        "00000000000000000000".into(),
        "0100".into(),
        "02000000".into(),
        "03000000".into(),
        "040000".into(),
        "0500".into(),
        "0600".into(),
        format!("07{digest}000000"),
        format!("08{digest}000000"),
        format!("09{digest}00000000000000000000"),
        format!("0a000000{digest}0000000000"),
        "0b0000".into(),
        "0c00".into(),
        "0d0000".into(),
    ];
    assert_eq!(encodings(&changes[..expected.len()]), expected);
    assert_eq!(encodings(&zero_variants::<LinkUse>()), ["00", "0100"]);
    assert_eq!(
        encodings(&zero_variants::<SessionEvent>()),
        ["00", "01", "02", "03"]
    );
    assert_eq!(
        encodings(&zero_variants::<Notification>()),
        ["000000", "01000000", "020000", "0300", "040000"]
    );
    assert_eq!(
        codec::encode(&Record {
            stamp: 0,
            changes: vec![Change::default()]
        }),
        [1, 0, 1, 0, 0]
    );
    // the others are `Put`, which begins with a key, `Notify`, and `Edit`
    assert_eq!(
        codec::encode(&Effect::Remove(Key::new("a"))),
        [1, 1, 1, b'a']
    );
    assert!(
        codec::decode::<Effect>(&[codec::FORMAT, 4])
            .is_err_and(|e| e.to_string().contains("variant")),
        "a new effect needs a format"
    );
    assert_eq!(
        [EntryKind::List as u8, EntryKind::Stream as u8],
        [6, 7],
        "a new kind of entry needs a format"
    );
}

/// The last release reads no more than this. A new variant of `UserChange` waits for the upgrade.
#[test]
fn user_changes_are_those_that_the_last_release_reads() {
    assert_eq!(zero_variants::<UserChange>().len(), 52);
}
