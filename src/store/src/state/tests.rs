//! State tests: stored formats, byte by byte. If one of these tests fails because of an intended
//! change, raise the version of the format and keep reading the old one. Otherwise, existing data
//! is lost.

use std::fs;

use sojourn_base::hex;

use super::*;

const NOW: Millis = 1_800_000_000_000;
const IDLE: i64 = 3_600_000;
const LIFETIME: i64 = 24 * IDLE;

fn key(name: &str) -> Key {
    Key::session("sess:", name)
}

fn unhex(text: &str) -> Vec<u8> {
    let digits: Vec<u8> = text.bytes().filter(u8::is_ascii_hexdigit).collect();
    let byte = |pair: &[u8]| {
        u8::from_str_radix(std::str::from_utf8(pair).expect("read hex digits"), 16)
            .expect("parse a hex digit pair")
    };
    digits.chunks(2).map(byte).collect()
}

/// An approved user with a verified address.
pub fn new_user(id: &str) -> NewUser {
    NewUser {
        id: id.into(),
        email: format!("{id}@example.com"),
        profile: Profile::default(),
        password_hash: "hash".into(),
        created_at: 1_000,
        admin: false,
        approved: true,
        verified: true,
    }
}

/// The new password of "ada": set by an operator, or by herself if the old hash is known.
pub fn set_password(only_if: Option<&str>) -> UserChange {
    UserChange::SetPassword {
        user: "ada".into(),
        hash: "new".into(),
        only_if: only_if.map(str::to_owned),
    }
}

fn meta() -> SessionMeta {
    SessionMeta {
        signed_in: Some(SignedIn {
            user: "u-1".into(),
            epoch: 3,
            auth_method: AuthMethod::Link,
            account_cookie_digest: [0xab; 16],
        }),
        started_at: NOW,
        absolute_deadline: NOW + LIFETIME,
        idle_timeout_ms: IDLE,
        remember: true,
        address: "2001:db8::1".into(),
        client_label: "Firefox".into(),
        authentication: None,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: false,
    }
}

fn session() -> Entry {
    Entry::session(&meta(), br#"{"cookie":{}}"#, NOW + IDLE, NOW).with_key(&key("a"), 258)
}

fn record() -> Record {
    let user = NewUser {
        email: "a@b.c".into(),
        profile: Profile::with_names("Ada", ""),
        password_hash: "$x$".into(),
        created_at: NOW,
        admin: true,
        approved: false,
        ..new_user("u-1")
    };
    let effects = vec![
        Effect::Put(key("a"), Entry::new_tombstone(NOW + 5, NOW)),
        Effect::Remove(Key::attempts("account", "x")),
        Effect::Put(
            Key::epoch("u-1"),
            Entry::plain(&3u64.to_le_bytes(), NEVER, NOW),
        ),
    ];
    let first = Change {
        effects,
        user_change: None,
    };
    Record {
        stamp: NOW,
        changes: vec![
            first,
            Change {
                effects: Vec::new(),
                user_change: Some(UserChange::Add(user)),
            },
        ],
    }
}

const META: &str = "\
    5380c0e285e36880f0b25280bab70303abababababababababababababababab03752d3120010db800000000000000000000\
    00010746697265666f78";
const SESSION: &str = "\
    803e9318a301000000505c18a30100000201000000000000013c005380c0e285e36880f0b25280bab70303ababababababab\
    ababababababababab03752d3120010db80000000000000000000000010746697265666f787b22636f6f6b6965223a7b7d7d";
const RECORD: &str = "\
    01fd00a0b8304603000002030006736573733a611b05505c18a301000000505c18a301000000000000000000000200000110\
    0074726965733a6163636f756e743a78000a0065706f63683a752d3123ffffffffffffff7f00505c18a30100000000000000\
    00000000000003000000000000000000010003752d31056140622e63034164610003247824fd00a0b83046030000010001";
const SNAPSHOT: &str = "\
    534f4a4f55524e0101110000001f1e1dff01fb2c01fd00a0b83046030000030102030272000000c5148d2e06000000640000\
    00736573733a61803e9318a301000000505c18a30100000201000000000000013c005380c0e285e36880f0b25280bab70303\
    abababababababababababababababab03752d3120010db80000000000000000000000010746697265666f787b22636f6f6b\
    6965223a7b7d7d05080000009c56bbee0200000000000000";

#[test]
fn session_metadata_format_is_stable() {
    let mut packed = Vec::new();
    meta().pack(&mut packed);
    assert_eq!(hex::encode(&packed), META);
    assert_eq!(
        SessionMetaRef::parse(&unhex(META)).and_then(|meta| meta.to_session_meta()),
        Some(meta())
    );
    let methods = AuthMethods::PASSWORD.with(AuthMethods::TOTP);
    let proved = SessionMeta {
        authentication: Some(Authentication {
            methods,
            at: NOW + 5_000,
        }),
        ..meta()
    };
    packed.clear();
    proved.pack(&mut packed);
    assert_eq!(
        hex::encode(&packed),
        format!("{META}03904e"),
        "a proof follows the older metadata"
    );
}

#[test]
fn entry_format_is_stable() {
    let session = session();
    let (header, rest) = session.packed();
    assert_eq!(hex::encode(header) + &hex::encode(rest), SESSION);
    let read = Entry::unpack(key("a").as_bytes(), &unhex(SESSION)).expect("unpack the entry");
    assert_eq!(read, session);
    assert_eq!(
        (read.deadline(), read.stamp(), read.index()),
        (NOW + IDLE, NOW, 258)
    );
    assert!(read.is_of_user("u-1") && read.session_meta() == Some(meta()));
    assert_eq!(read.value(), br#"{"cookie":{}}"#);
}

#[test]
fn log_record_format_is_stable() {
    assert_eq!(hex::encode(&codec::encode(&record())), RECORD);
    assert_eq!(
        codec::decode::<Record>(&unhex(RECORD)).expect("decode the record"),
        record()
    );
}

/// The position of a variant is its number: new ones go to the end.
#[test]
fn numbers_of_user_changes_are_stable() {
    let user = || "u".to_owned();
    let account = codec::Framed(ProviderAccount {
        provider: "p".into(),
        issuer: "i".into(),
        subject: "s".into(),
        user: user(),
        email: "e".into(),
        linked_at: 1,
        last_used: None,
    });
    let numbered = [
        UserChange::Import(Vec::new()),
        UserChange::SetPassword {
            user: user(),
            hash: "h".into(),
            only_if: None,
        },
        UserChange::SetNames {
            user: user(),
            profile: Profile::with_names("f", "l"),
        },
        UserChange::SetDisabled {
            user: user(),
            disabled: true,
        },
        UserChange::Approve { user: user() },
        UserChange::Delete { user: user() },
        UserChange::SetGroups {
            user: user(),
            groups: vec!["g".into()],
        },
        UserChange::SetStatus {
            user: user(),
            status: AccountStatus {
                admin: Some(true),
                ..AccountStatus::default()
            },
        },
        UserChange::RemoveFactors {
            user: user(),
            id: None,
        },
        UserChange::ConfirmFactors { user: user() },
        UserChange::UseFactor {
            user: user(),
            id: "i".into(),
            day: 1,
            counter: 2,
            recovery_digest: None,
        },
        UserChange::SetEmail {
            user: user(),
            email: "e".into(),
        },
        UserChange::Together(vec![UserChange::Approve { user: user() }]),
        UserChange::LinkProvider {
            account: account.clone(),
            max: 2,
        },
        UserChange::UnlinkProvider {
            user: user(),
            issuer: "i".into(),
            subject: "s".into(),
        },
        UserChange::TouchProvider {
            issuer: "i".into(),
            subject: "s".into(),
            day: 1,
            email: "e".into(),
        },
        UserChange::SetProviderGroups {
            user: user(),
            provider: "p".into(),
            groups: vec!["g".into()],
            max: 2,
        },
        UserChange::AddLinkedUser {
            user: codec::Framed(new_user("u")),
            account,
        },
        UserChange::UnlinkAllProviders { user: user() },
        UserChange::ConfirmFactor {
            user: user(),
            id: "i".into(),
        },
        UserChange::RemoveUnconfirmedFactors { user: user() },
        UserChange::DemandSecondStep {
            user: user(),
            is_demanded: true,
        },
        UserChange::ReserveId { user: user() },
    ];
    let bytes: Vec<String> = numbered
        .iter()
        .map(|change| hex::encode(&codec::encode(change)))
        .collect();
    assert_eq!(
        bytes,
        [
            "010100",
            "01020175016800",
            "010301750166016c",
            "0104017501",
            "01050175",
            "01060175",
            "010d0175010167",
            "010e017501010000",
            "0111017500",
            "01120175",
            "011301750169020200",
            "011401750165",
            "011501050175",
            "01160c01700169017301750165020002",
            "0117017501690173",
            "011801690173020165",
            "01190175017001016702",
            "011a1d01750d75406578616d706c652e636f6d00000468617368fbd0070001010c017001690173017501650200",
            "011b0175",
            "012101750169",
            "01220175",
            "0123017501",
            "01240175"
        ]
    );
}

/// The head, a block of entries and the end. The users' block between them is an SQLite database.
#[test]
fn snapshot_format_is_stable() {
    let dir = tempfile::tempdir().expect("create a directory");
    let state = super::State::open(dir.path()).expect("open the state");
    state.generation().entries.put(&key("a"), &session(), 258);
    let head = snapshot::SnapshotHead {
        index: 300,
        stamp: NOW,
        label: vec![1, 2, 3],
    };
    let file = dir.path().join("written");
    snapshot::write(&state.generation(), &head, &file).expect("write the snapshot");
    let written = hex::encode(&fs::read(&file).expect("read the snapshot"));
    let header = [&b"SOJOURN"[..], &[format::PREVIOUS as u8], b"\x050.6.0"].concat();
    let written = written.strip_prefix(&hex::encode(&header));
    let written = written.expect("find the header");
    // the header of the given file has no version
    let blocks = &SNAPSHOT[2 * 8..];
    let (before_end, end) = blocks.split_at(blocks.len() - 2 * 17);
    assert_eq!(written[..before_end.len()], *before_end);
    assert!(
        written[before_end.len()..].starts_with("03"),
        "the users' database follows"
    );
    assert!(end.starts_with("0508000000"), "an end counts the blocks");

    let file = dir.path().join("given");
    fs::write(&file, unhex(SNAPSHOT)).expect("write the snapshot");
    let entries = Entries::new();
    assert_eq!(
        snapshot::read(&file, &entries, None).expect("load the snapshot"),
        head
    );
    assert_eq!(entries.get(&key("a")), Some(session()));
}

/// Otherwise, a node that has just started would take a late save for a new session.
#[test]
fn snapshot_keeps_sessions_until_late_saves_are_over() {
    let dir = tempfile::tempdir().expect("create a directory");
    let state = super::State::open(dir.path()).expect("open the state");
    state.generation().entries.put(&key("a"), &session(), 1);
    state
        .generation()
        .entries
        .put(&key("lock"), &Entry::plain(b"1", NOW + IDLE, NOW), 2);
    for (stamp, is_kept) in [
        (NOW + IDLE + LATE_SAVE_MS - 1, true),
        (NOW + IDLE + LATE_SAVE_MS, false),
    ] {
        let file = dir.path().join("written");
        let entries = Entries::new();
        let head = snapshot::SnapshotHead {
            index: 3,
            stamp,
            label: Vec::new(),
        };
        snapshot::write(&state.generation(), &head, &file).expect("write the snapshot");
        snapshot::read(&file, &entries, None).expect("load the snapshot");
        assert_eq!(
            (entries.get(&key("a")).is_some(), entries.get(&key("lock"))),
            (is_kept, None)
        );
    }
}

#[test]
fn damaged_and_truncated_snapshots_are_rejected() {
    let dir = tempfile::tempdir().expect("create a directory");
    let file = dir.path().join("damaged");
    let intact = unhex(SNAPSHOT);
    let is_rejected = |bytes: &[u8]| {
        fs::write(&file, bytes).expect("write the snapshot");
        snapshot::read(&file, &Entries::new(), None).is_err()
    };
    assert!(!is_rejected(&intact));
    for at in 0..intact.len() {
        let mut damaged = intact.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(is_rejected(&damaged), "a bit of byte {at}");
        assert!(is_rejected(&intact[..at]), "cut at {at}");
    }
}

#[test]
fn frames_of_another_format_are_rejected() {
    let mut frame = unhex(RECORD);
    frame[0] = 2;
    let error = codec::decode::<Record>(&frame)
        .expect_err("reject another format")
        .to_string();
    assert!(
        error.contains("format 2") && error.contains("format 1"),
        "{error}"
    );
}

fn open_state(dir: &Path, name: &str) -> State {
    let dir = dir.join(name);
    files::create_directories(&dir)
        .and_then(|()| State::open(&dir))
        .expect("open the state")
}

/// Returns the snapshot of a cluster that has one user and writes this format. It is also in the
/// file `written`.
fn write_snapshot(dir: &Path, number: u32) -> Vec<u8> {
    let state = open_state(dir, &number.to_string());
    let add_user = Change {
        effects: Vec::new(),
        user_change: Some(UserChange::Add(new_user("ada"))),
    };
    state
        .apply(&[(
            1,
            &Record {
                stamp: NOW,
                changes: vec![add_user],
            },
        )])
        .expect("add the user");
    let format = codec::encode(&ClusterFormat {
        number,
        version: "0.1.0".into(),
    });
    state.generation().entries.put(
        &Key::setting("format"),
        &Entry::plain(&format, NEVER, NOW),
        2,
    );
    let head = snapshot::SnapshotHead {
        index: 2,
        stamp: NOW,
        label: Vec::new(),
    };
    let file = dir.join("written");
    snapshot::write(&state.generation(), &head, &file).expect("write the snapshot");
    fs::read(&file).expect("read the snapshot")
}

#[test]
fn snapshot_names_at_least_the_previous_format() {
    let dir = tempfile::tempdir().expect("create a directory");
    let state = open_state(dir.path(), "new");
    for (number, named) in [
        (format::OLDEST, format::PREVIOUS),
        (format::PREVIOUS, format::PREVIOUS),
        (format::NEWEST, format::NEWEST),
    ] {
        let written = write_snapshot(dir.path(), number);
        assert_eq!(u32::from(written[7]), named);
        state
            .install(&dir.path().join("written"))
            .expect("install the snapshot");
        assert_eq!(state.format().number, number);
        let user = state.generation().users.by_id("ada");
        assert!(user.expect("read the user").is_some(), "format {number}");
    }
}

#[test]
fn snapshot_of_newer_version_is_refused_by_name() {
    let dir = tempfile::tempdir().expect("create a directory");
    let mut newer = write_snapshot(dir.path(), format::NEWEST);
    newer[7] = format::NEWEST as u8 + 1;
    newer[9..14].copy_from_slice(b"7.8.9");
    let file = dir.path().join("newer");
    fs::write(&file, newer).expect("write the snapshot");
    let state = open_state(dir.path(), &format::NEWEST.to_string());
    for refused in [snapshot::verify(&file), state.install(&file).map(|_| ())] {
        let error = refused.expect_err("refuse the snapshot");
        assert_eq!(error.kind(), io::ErrorKind::Unsupported);
        assert!(
            error.to_string().contains("which Sojourn 7.8.9 introduced"),
            "{error}"
        );
    }
    assert!(
        state
            .generation()
            .users
            .by_id("ada")
            .expect("read the user")
            .is_some(),
        "the old state is kept"
    );
}

/// A replay of log entries that name no format must keep the tokens that they have kept.
#[test]
fn new_password_ends_tokens_once_cluster_is_upgraded() {
    let dir = tempfile::tempdir().expect("create a directory");
    let state = open_state(dir.path(), "state");
    let change_user = |change| Record {
        stamp: NOW,
        changes: vec![Change {
            effects: Vec::new(),
            user_change: Some(change),
        }],
    };
    let token = PersonalAccessToken {
        id: "t".into(),
        user: "ada".into(),
        name: "laptop".into(),
        digest: [1; 32],
        scopes: Scopes::PROFILE,
        created_at: NOW,
        ..PersonalAccessToken::default()
    };
    let has_token = || {
        state
            .generation()
            .users
            .token(&[1; 32])
            .expect("read the token")
            .is_some()
    };
    let add_token = UserChange::AddToken {
        token: Box::new(token),
        max: 9,
    };
    let records = [
        UserChange::Add(new_user("ada")),
        add_token,
        set_password(None),
    ]
    .map(change_user);
    state
        .apply(&[(1, &records[0]), (2, &records[1]), (3, &records[2])])
        .expect("apply the changes");
    assert!(has_token());

    let format = codec::encode(&ClusterFormat {
        number: format::NEWEST,
        version: String::new(),
    });
    let effects = vec![Effect::Put(
        Key::setting("format"),
        Entry::plain(&format, NEVER, NOW),
    )];
    let upgrade = Record {
        stamp: NOW,
        changes: vec![Change {
            effects,
            user_change: None,
        }],
    };
    state
        .apply(&[(4, &upgrade), (5, &records[2])])
        .expect("apply the changes");
    assert!(!has_token());
}
