//! Tests: the table against what real libraries have written, and the readers against damaged input.

mod hashes;

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::ZlibEncoder;
use proptest::prelude::*;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::document::Value;
use super::frameworks::FRAMEWORKS;
use super::{
    KeyRules, Recognised, SEVERAL_KINDS, check_path, formats, is_readable, recognise,
    to_indented_text,
};

/// A key and its value from `tests/data/sessions`.
struct Sample {
    folder: String,
    name: String,
    key: Vec<u8>,
    value: Vec<u8>,
}

fn list_folder(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("list the samples");
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

fn read_samples() -> Vec<Sample> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/sessions");
    let name_of = |path: &Path| path.file_stem().unwrap().to_string_lossy().into_owned();
    let folders = list_folder(&root).into_iter().filter(|path| path.is_dir());
    let files = folders.flat_map(|folder| list_folder(&folder));
    let values = files.filter(|path| {
        path.extension()
            .is_some_and(|extension| extension == "value")
    });
    values
        .map(|path| Sample {
            folder: name_of(path.parent().unwrap()),
            name: name_of(&path),
            key: fs::read(path.with_extension("key")).expect("read the key"),
            value: fs::read(&path).expect("read the value"),
        })
        .collect()
}

fn user_of(recognised: Option<Recognised<'_>>) -> Option<String> {
    Some(recognised?.user?.id)
}

fn find_user(value: impl AsRef<[u8]>) -> Option<String> {
    user_of(recognise(
        b"PHPREDIS_SESSION:a",
        value.as_ref(),
        &KeyRules::default(),
    ))
}

#[test]
fn real_sessions_have_their_framework_and_user() {
    for sample in read_samples()
        .iter()
        .filter(|sample| !matches!(sample.folder.as_str(), "other" | "spring"))
    {
        let label = format!("{}/{}", sample.folder, sample.name);
        let rules = KeyRules {
            has_sojourn_users: sample.name.contains("oidc"),
            ..KeyRules::default()
        };
        let found = recognise(&sample.key, &sample.value, &rules)
            .unwrap_or_else(|| panic!("{label} is no session"));
        // @fastify/session writes what express-session does
        let folder = sample.folder.replace("fastify", "express");
        assert_eq!(found.framework.name.to_lowercase(), folder, "{label}");
        assert_eq!(found.is_readable, sample.name != "encrypted", "{label}");
        let expected = match sample.name.as_str() {
            // the session is that of the admin who impersonates user 17
            "signed-in-switch-user" | "signed-in-impersonated" => Some("99"),
            name if name.starts_with("signed-in-hijack") => Some("99"),
            "signed-in-mozilla-oidc" => Some("5"),
            "signed-in-uuid" => Some("01890a5d-ac96-774b-bcce-b30209900017"),
            name => name.starts_with("signed-in").then_some("17"),
        };
        assert_eq!(user_of(Some(found)).as_deref(), expected, "{label}");
    }
}

/// The members are those that `rcube_session_redis::save` writes in Roundcube 1.7.7.
#[test]
fn roundcube_session_with_expiry_has_its_user() {
    let value = br#"a:3:{s:10:"expires_at";i:1798975818;s:2:"ip";s:9:"127.0.0.1";s:4:"vars";s:13:"user_id|i:17;";}"#;
    let found = recognise(b"id", value, &KeyRules::default()).expect("recognise the session");
    assert_eq!(found.framework.name, "Roundcube");
    assert_eq!(user_of(Some(found)).as_deref(), Some("17"));
}

#[test]
fn record_of_tower_sessions_needs_its_own_key() {
    let mut samples = read_samples();
    samples.retain(|sample| sample.folder == "tower-sessions");
    let is_session = |key: &[u8]| recognise(key, &samples[0].value, &KeyRules::default()).is_some();
    assert!(is_session(&[b"shop:", samples[0].key.as_slice()].concat()));
    assert!(!is_session(&samples[1].key));
}

#[test]
fn every_row_has_a_sample_and_its_own_number() {
    let samples = read_samples();
    for row in FRAMEWORKS {
        let is_its = |sample: &Sample| {
            sample.folder == row.name.to_lowercase() && sample.name.starts_with("signed-in")
        };
        assert!(
            samples.iter().any(is_its),
            "tests/data/sessions has no signed-in value of {}",
            row.name
        );
        let same_number = FRAMEWORKS.iter().filter(|other| other.number == row.number);
        assert!(row.number != 0 && same_number.count() == 1, "{}", row.name);
        row.user_paths()
            .for_each(|path| assert_eq!(check_path(path), Ok(()), "{path}"));
    }
}

#[test]
fn caches_and_jobs_are_no_sessions() {
    for sample in read_samples()
        .iter()
        .filter(|sample| sample.folder == "other")
    {
        let found = recognise(&sample.key, &sample.value, &KeyRules::default());
        assert!(found.is_none(), "{}", sample.name);
    }
    for value in [
        r#"{"cookie":{}}"#,
        r#"{"passport":{"user":17}}"#,
        r#"{"created":1,"session":{"user_id":17},"url":"/"}"#,
    ] {
        assert!(
            recognise(b"booking:1", value.as_bytes(), &KeyRules::default()).is_none(),
            "{value}"
        );
    }
}

#[test]
fn laravels_cache_has_no_user_under_a_prefix() {
    let rules = KeyRules {
        has_session_prefix: true,
        ..KeyRules::default()
    };
    for sample in read_samples()
        .iter()
        .filter(|sample| sample.name.starts_with("laravel-") && sample.name != "laravel-job")
    {
        assert_eq!(
            user_of(recognise(&sample.key, &sample.value, &rules)),
            None,
            "{}",
            sample.name
        );
    }
}

#[test]
fn serialized_array_needs_a_path_and_a_session_id() {
    let rules = KeyRules {
        has_session_prefix: true,
        user_paths: &["user_id".to_owned()],
        ..KeyRules::default()
    };
    let find = |key: &str| {
        user_of(recognise(
            key.as_bytes(),
            br#"a:1:{s:7:"user_id";i:17;}"#,
            &rules,
        ))
    };
    assert_eq!(
        find("shop:tn70qv769meg40i0n081c9uol6").as_deref(),
        Some("17")
    );
    assert_eq!(find("shop:cart:5"), None);
}

#[test]
fn other_members_never_hide_the_user() {
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let long = format!("[{}0]", "0,".repeat(REDIS_VALUE_BYTES_MAX));
    for other in [
        "NaN",
        "-Infinity",
        r#""\ud83d""#,
        r#"{"\ud83d":"\\"}"#,
        &deep,
        &long,
    ] {
        let value = format!(
            r#"{{"cookie":{{"originalMaxAge":null}},"a":{other},"passport":"X123","user_id":17}}"#
        );
        assert_eq!(find_user(&value).as_deref(), Some("17"), "{other:.20}");
    }
    let with_long_name = format!("{}|i:1;user_id|i:17;", "n".repeat(1_000));
    assert_eq!(find_user(with_long_name).as_deref(), Some("17"));
}

#[test]
fn operators_paths_replace_those_of_the_framework() {
    let value = br#"user_id|i:1;auth|s:20:"{"account":{"id":7}}";"#;
    for (path, user) in [
        ("auth/account", Some("7")),
        ("a*/account/id", Some("7")),
        ("auth/nobody", None),
    ] {
        let rules = KeyRules {
            user_paths: &[path.to_owned()],
            ..KeyRules::default()
        };
        assert_eq!(
            user_of(recognise(b"a", value, &rules)).as_deref(),
            user,
            "{path}"
        );
    }
    for path in ["", "a//b", "/a", "*/*"] {
        assert!(check_path(path).is_err(), "{path}");
    }
}

#[test]
fn star_tells_kinds_of_user_apart() {
    let find = |members: &str| {
        let value = format!(r#"{{"_csrf_token":"a",{members}}}"#);
        let user = recognise(b"a", value.as_bytes(), &KeyRules::default())
            .unwrap()
            .user
            .unwrap();
        (user.kind, user.exact_path())
    };
    let [admin, user] =
        ["admin", "user"].map(|scope| format!(r#""warden.user.{scope}.key":[[17],"salt"]"#));
    assert_eq!(find(&admin).1, "warden.user.admin.key/0/0");
    assert_ne!(find(&admin).0, find(&user).0);
    assert_eq!(find(&format!("{admin},{user}")).0, SEVERAL_KINDS);
}

#[test]
fn only_passports_own_id_can_sign_in() {
    for (passport, can_sign_in) in [
        (r#"{"user":17}"#, true),
        (r#"{"user":{"id":17}}"#, false),
        ("17", false),
        (r#""{\"user\":17}""#, false),
    ] {
        let value = format!(r#"{{"cookie":{{"originalMaxAge":null}},"passport":{passport}}}"#);
        let user = recognise(b"a", value.as_bytes(), &KeyRules::default())
            .unwrap()
            .user
            .unwrap();
        assert_eq!(
            (&*user.id, user.is_passport_id),
            ("17", can_sign_in),
            "{passport}"
        );
    }
}

#[test]
fn marshal_follows_links_and_large_numbers() {
    // `s = "17"; Marshal.dump({a: Time.at(0).utc, b: s, user_id: s})`
    let linked = b"\x04\x08{\x08:\x06aIu:\x09Time\x0d \x80\x11\xc0\0\0\0\0\x06:\x09zoneI\"\x08UTC\x06:\x06EF\
        :\x06bI\"\x0717\x06;\x08T:\x0cuser_id@\x08";
    assert_eq!(find_user(linked).as_deref(), Some("17"));
    let numbers: [(&[u8], &str); 4] = [
        (b"i\x01\xc8", "200"),
        (b"i\x03\x40\x42\x0f", "1000000"),
        (b"i\xfe\xd4\xfe", "-300"),
        (b"l+\x08\0\0\0\0\x01\0", "4294967296"),
    ];
    for (number, user) in numbers {
        let value = [b"\x04\x08{\x06:\x0cuser_id", number].concat();
        assert_eq!(find_user(value).as_deref(), Some(user));
    }
}

/// By Python 3.11, with protocols 2 and 5: 12 members of many types. `_auth_user_id` refers to the key "2" of
/// the member `cart`, `n` is -300, and `inner` has a `user_id`.
const PICKLES: [&str; 2] = [
    "gAJ9cQAoWAQAAABjYXJ0cQF9cQJYAQAAADJxA0sBc1gCAAAAYXRxBGNkYXRldGltZQpkYXRldGltZQpxBWNfY29kZWNzCmVuY29k\
        ZQpxBlgLAAAAB8OrAQIAAAAAAABxB1gGAAAAbGF0aW4xcQiGcQlScQqFcQtScQxYBAAAAHRhZ3NxDWNfX2J1aWx0aW5fXwpzZXQK\
        cQ5dcQ9LAWGFcRBScRFYAwAAAHN1bXESY2RlY2ltYWwKRGVjaW1hbApxE1gDAAAAMS41cRSFcRVScRZYAwAAAGJpZ3EXigkAAAAA\
        AAAAAEBYAQAAAGZxGEc/4AAAAAAAAFgBAAAAYnEZaAZYAQAAAHhxGmgIhnEbUnEcWAEAAAB0cR0oSwFLAksDSwR0cR5YAQAAAGxx\
        H11xIChOiGVYBQAAAGlubmVycSF9cSJYBwAAAHVzZXJfaWRxI1gBAAAAOXEkc1gNAAAAX2F1dGhfdXNlcl9pZHElaANYAQAAAG5x\
        JkrU/v//dS4=",
    "gAWV6QAAAAAAAAB9lCiMBGNhcnSUfZSMATKUSwFzjAJhdJSMCGRhdGV0aW1llIwIZGF0ZXRpbWWUk5RDCgfrAQIAAAAAAACUhZRS\
        lIwEdGFnc5SPlChLAZCMA3N1bZSMB2RlY2ltYWyUjAdEZWNpbWFslJOUjAMxLjWUhZRSlIwDYmlnlIoJAAAAAAAAAABAjAFmlEc/\
        4AAAAAAAAIwBYpRDAXiUjAF0lChLAUsCSwNLBHSUjAFslF2UKE6IZYwFaW5uZXKUfZSMB3VzZXJfaWSUjAE5lHOMDV9hdXRoX3Vz\
        ZXJfaWSUaAOMAW6UStT+//91Lg==",
];

#[test]
fn pickle_follows_its_memo() {
    for encoded in PICKLES {
        let pickle = BASE64_STANDARD.decode(encoded).unwrap();
        let parsed = formats::parse(&pickle).expect("read the pickle");
        let get = |name| parsed.document.get(parsed.root, name);
        assert_eq!(parsed.document.len(parsed.root), Some(12));
        assert_eq!(get("_auth_user_id"), Some(Value::Text(b"2")));
        assert_eq!(get("n"), Some(Value::Integer(-300)));
        assert_eq!(get("user_id"), None);
    }
}

#[test]
fn value_that_contains_itself_has_a_short_text() {
    // `d = {}; d["a"] = d; d["b"] = d`
    let lines = to_indented_text(b"\x80\x04}\x94(\x8c\x01ah\0\x8c\x01bh\0u.", 100)
        .expect("read the pickle");
    assert!(lines.concat().len() < 200, "{lines:?}");
}

#[test]
fn igbinary_and_encrypted_sessions_are_unreadable() {
    for value in [
        &b"\0\0\0\x02\x14\x01\x11\x07user_id\x06\x11"[..],
        br#"s:8:"eyJpdiI6";"#,
    ] {
        let found = recognise(b"PHPREDIS_SESSION:a", value, &KeyRules::default())
            .expect("find the session");
        assert!(!found.is_readable && found.user.is_none());
    }
}

#[test]
fn damaged_values_cause_no_panic() {
    let samples = read_samples();
    let edits = prop::collection::vec(
        (any::<prop::sample::Index>(), any::<u8>(), 0..3_usize),
        1..4,
    );
    let config = ProptestConfig::with_cases(20 * ProptestConfig::default().cases);
    proptest!(config, |(which in 0..samples.len(), edits in edits)| {
        let mut value = samples[which].value.clone();
        for (at, byte, removed) in edits {
            let at = at.index(value.len() + 1);
            value.splice(at..value.len().min(at + removed), [byte]);
        }
        for value in [&value[..], &value[..value.len() / 2]] {
            find_user(value);
            super::claimed_user(value);
            to_indented_text(value, 1_000);
        }
    });
}

#[test]
fn marks_are_found_behind_many_rows() {
    let rows = [r#"{"created":1,"tags":["session"]}"#; 300].join(",");
    let find_user_in = |start: &str, end: &str| {
        let value = format!(r#"{start}"rows":[{rows}]{end}"#);
        user_of(recognise(b"key", value.as_bytes(), &KeyRules::default()))
    };
    for (start, end) in [
        ("{", r#","cookie":{},"passport":{"user":17}}"#),
        (r#"{ "session":{"#, r#","user_id":17},"created":1}"#),
        (r#"{"\u0063reated":1,"session":{"#, r#","user_id":17}}"#),
    ] {
        assert_eq!(find_user_in(start, end).as_deref(), Some("17"), "{start}");
    }
    let with_third_member = r#","created":1,"session":{"user_id":17}}"#;
    assert_eq!(find_user_in("{", with_third_member), None);
}

#[test]
fn signed_integers_of_message_pack_are_users() {
    for (number, user) in [
        (&b"\xd0\x11"[..], "17"),
        (b"\xd1\xff\x00", "-256"),
        (b"\xd3\0\0\0\0\0\0\x01\0", "256"),
    ] {
        let value = [&b"\x81\xa7user_id"[..], number].concat();
        assert_eq!(find_user(value).as_deref(), Some(user));
    }
}

fn deflate(content: &[u8]) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(content).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn session_inflates_up_to_its_limit() {
    let mut session = br#"{"user_id":17}"#.to_vec();
    session.resize(REDIS_VALUE_BYTES_MAX, b' ');
    assert_eq!(find_user(deflate(&session)).as_deref(), Some("17"));
    session.push(b' ');
    assert!(!is_readable(&deflate(&session)));
    assert!(!is_readable(&deflate(b"")));
}

#[test]
fn readers_give_up_only_beyond_a_session() {
    // a beginning, a part that can be repeated, and an end
    let nested: [(&[u8], &[u8], &[u8]); 3] = [
        (b"\x80\x04}\x8c\x01aN", b"\x85", b"s."),
        (b"\x81\xa1a", b"\x91", b"\xc0"),
        (b"{", b"0:0,", b"}"),
    ];
    for (start, part, end) in nested {
        let with_parts = |count: usize| [start, &part.repeat(count), end].concat();
        let fitting = (REDIS_VALUE_BYTES_MAX - start.len() - end.len()) / part.len();
        assert!(is_readable(&with_parts(fitting)), "{start:?}");
        assert!(
            !is_readable(&with_parts(REDIS_VALUE_BYTES_MAX + 20)),
            "{start:?}"
        );
    }
}

#[test]
fn laravels_user_needs_the_digest_of_a_guard() {
    let find = |members: &str| find_user(format!(r#"{{"_token":"t","_flash":[],{members}}}"#));
    let guard = format!(r#""login_web_{}":17"#, "a".repeat(40));
    assert_eq!(find(r#""login_failed_attempts":3"#), None);
    assert_eq!(find(&guard).as_deref(), Some("17"));
    let impersonated = format!(r#"{guard},"impersonated_by":99"#);
    assert_eq!(find(&impersonated).as_deref(), Some("99"));
}

#[test]
fn reference_behind_an_opaque_object_names_nobody() {
    // the object's content has used up number 2, which is not the value of `b`
    let value = br#"a|C:1:"A":5:{i:17;}b|i:99;user_id|R:2;"#;
    assert_eq!(find_user(value), None);
}

#[test]
fn first_element_is_an_id_only_for_symfony() {
    // an `ArrayObject` begins with its flags
    assert_eq!(find_user(br#"user|O:11:"ArrayObject":1:{i:0;i:2;}"#), None);
}
