//! Tests of the format, and the pinned list of what each format may contain.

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

/// An upgraded node says this to a node of format 10, which runs version 0.2.0 already.
#[test]
fn refusal_never_asks_for_the_shared_version() {
    let error = check_readable(11, "0.2.0", 10).expect_err("refuse a newer format");
    let hint = "hint: start the release that the other nodes run";
    assert!(error.to_string().ends_with(hint), "{error}");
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

/// A node of the first version stops at a record with anything else.
#[test]
fn first_format_contains_only_what_first_version_reads() {
    let mut changes: Vec<UserChange> = zero_variants();
    changes.retain(|change| change.since_format() == OLDEST);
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
    assert_eq!(encodings(&changes), expected);
    assert_eq!(encodings(&zero_variants::<LinkUse>()), ["00", "0100"]);
    assert_eq!(
        encodings(&zero_variants::<SessionEvent>()),
        ["00", "01", "02", "03"]
    );
    assert_eq!(
        encodings(&zero_variants::<Notification>()),
        // only commands of the format `LISTS` write the third and the fourth, and only evictions the last
        ["000000", "01000000", "020000", "0300", "040000"]
    );
    assert_eq!(
        codec::encode(&Record {
            stamp: 0,
            changes: vec![Change::default()]
        }),
        [1, 0, 1, 0, 0]
    );
    // the others are `Put`, which begins with a key, `Notify`, and `Edit` of `LARGE_COLLECTIONS`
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
        EntryKind::List as u8,
        6,
        "a new kind of entry needs a format"
    );
}

/// Released programs that write a format read no more than this. A new variant of `UserChange`
/// needs a new step, unless the program that introduced the newest one is not released yet.
#[test]
fn each_format_adds_a_fixed_number_of_user_changes() {
    let formats: Vec<u32> = zero_variants::<UserChange>()
        .iter()
        .map(UserChange::since_format)
        .collect();
    let expected = [
        (OLDEST, 14),
        (FRAMED_USERS, 2),
        (ACCOUNTS, 6),
        (OPENID, 6),
        (USERNAMES, 3),
        (MAIL_CODES, 5),
        (RESERVED_IDS, 1),
        (ACTIVITY, 7),
        (CONDITIONS, 1),
        (LASTING_ERASURE, 1),
        (LDAP_SOURCE, 2),
        (OWN_APP, 4),
    ];
    assert_eq!(
        formats,
        expected.map(|(format, count)| vec![format; count]).concat()
    );
}
