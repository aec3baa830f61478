//! Session metadata tests: it is read back as it was packed, also by older and newer versions.

use proptest::prelude::*;

use super::*;

const USER: &str = "0199a1b2-c3d4-7abc-8abc-0123456789ab";

fn packed(meta: &SessionMeta) -> Vec<u8> {
    let mut out = Vec::new();
    meta.pack(&mut out);
    out
}

fn read(packed: &[u8]) -> Option<SessionMeta> {
    SessionMetaRef::parse(packed)?.to_session_meta()
}

fn any_session_meta() -> impl Strategy<Value = SessionMeta> {
    use AuthMethod::{Link, Password, SignUp, TrustedApp, Unapproved, UntrustedApp};
    let user = prop_oneof![Just(USER.to_owned()), Just(USER.to_uppercase()), ".{0,60}"];
    let auth_method = prop::sample::select(vec![
        Password,
        SignUp,
        Link,
        TrustedApp,
        UntrustedApp,
        Unapproved,
    ]);
    let signed_in = (user, any::<u64>(), auth_method, any::<[u8; 16]>()).prop_map(
        |(user, epoch, auth_method, digest)| SignedIn {
            user,
            epoch,
            auth_method,
            account_cookie_digest: digest,
        },
    );
    let address = prop_oneof![
        any::<[u8; 4]>().prop_map(|a| IpAddr::from(a).to_string()),
        any::<[u8; 16]>().prop_map(|a| IpAddr::from(a).to_string()),
        Just("::FFFF:1.2.3.4".to_owned()),
        ".{0,40}"
    ];
    let numbers = (any::<i64>(), any::<i64>(), any::<i64>());
    let authentication = (1..u8::MAX, any::<i64>()).prop_map(|(bits, at)| Authentication {
        methods: AuthMethods::from_bits(bits),
        at,
    });
    let authentication = proptest::option::of(authentication);
    (
        proptest::option::of(signed_in),
        numbers,
        any::<bool>(),
        address,
        ".{0,40}",
        authentication,
    )
        .prop_map(
            |(
                signed_in,
                (started_at, absolute_deadline, idle_timeout_ms),
                remember,
                address,
                client_label,
                authentication,
            )| {
                SessionMeta {
                    signed_in,
                    started_at,
                    absolute_deadline,
                    idle_timeout_ms,
                    remember,
                    address,
                    client_label,
                    authentication,
                    prefix_len: None,
                    reading: None,
                    token_subject: None,
                    has_grants: false,
                }
            },
        )
}

proptest! {
    #[test]
    fn packed_metadata_is_read_back_unchanged(meta in any_session_meta(), has_grants in any::<bool>()) {
        let meta = SessionMeta { has_grants: has_grants && !meta.is_created_by_app(), ..meta };
        let packed = packed(&meta);
        prop_assert_eq!(read(&packed), Some(meta.clone()));
        let parsed = SessionMetaRef::parse(&packed).expect("parse packed metadata");
        prop_assert_eq!(parsed.user().map(|u| u.to_string()), meta.signed_in.as_ref().map(|s| s.user.clone()));
        prop_assert_eq!(parsed.epoch(), meta.signed_in.as_ref().map(|s| s.epoch));
    }

    #[test]
    fn repacking_in_place_gives_the_same_bytes(meta in any_session_meta(), absolute_deadline in any::<i64>()) {
        let before = packed(&meta);
        let mut parsed = SessionMetaRef::parse(&before).expect("parse packed metadata");
        parsed.absolute_deadline = absolute_deadline;
        let mut after = Vec::new();
        parsed.pack(&mut after);
        let expected = SessionMeta { absolute_deadline, ..meta };
        prop_assert_eq!(after, packed(&expected));
    }

    #[test]
    fn truncated_metadata_is_rejected(meta in any_session_meta(), cut in 1_usize..20) {
        let packed = packed(&meta);
        let short = &packed[..packed.len().saturating_sub(cut)];
        // sessions without an authentication end earlier
        let without_authentication = SessionMeta { authentication: None, ..meta.clone() };
        prop_assert!(read(short).is_none_or(|read| meta.authentication.is_some() && read == without_authentication));
    }
}

#[test]
fn metadata_of_newer_versions_is_ignored() {
    let anonymous = SessionMeta {
        signed_in: None,
        started_at: 1,
        absolute_deadline: 2,
        idle_timeout_ms: 0,
        remember: false,
        address: String::new(),
        client_label: "shop".into(),
        authentication: Some(Authentication {
            methods: AuthMethods::PASSKEY,
            at: 7,
        }),
        prefix_len: Some(5),
        reading: SessionReading::read(&mut &[1, 1, 9][..]),
        token_subject: Some("5".into()),
        has_grants: false,
    };
    for meta in [
        SessionMeta {
            idle_timeout_ms: 3,
            address: "::1".into(),
            prefix_len: None,
            reading: None,
            token_subject: None,
            ..anonymous.clone()
        },
        anonymous,
    ] {
        let older = packed(&meta);
        let mut newer = packed(&meta);
        newer.extend_from_slice(b"more");
        assert_eq!(read(&newer), Some(meta));
        let [older, newer] =
            [&older, &newer].map(|packed| SessionMetaRef::parse(packed).expect("parse metadata"));
        assert_eq!(
            (newer.creating_app(), newer.client()),
            (older.creating_app(), older.client())
        );
        assert!(older.creating_app().is_none_or(|app| app == b"shop"));
    }
}

#[test]
fn sessions_without_proof_have_that_of_sign_in() {
    let recorded = |auth_method: Option<AuthMethod>, authentication: Option<Authentication>| {
        let signed_in = auth_method.map(|auth_method| SignedIn {
            user: USER.into(),
            epoch: 0,
            auth_method,
            account_cookie_digest: [9; 16],
        });
        let meta = SessionMeta {
            signed_in,
            started_at: 5,
            absolute_deadline: 10,
            idle_timeout_ms: 1,
            remember: false,
            address: "::1".into(),
            client_label: String::new(),
            authentication,
            prefix_len: None,
            reading: None,
            token_subject: None,
            has_grants: false,
        };
        SessionMetaRef::parse(&packed(&meta))
            .expect("parse packed metadata")
            .authentication()
    };
    let password = Authentication {
        methods: AuthMethods::PASSWORD,
        at: 5,
    };
    for method in [
        AuthMethod::Password,
        AuthMethod::SignUp,
        AuthMethod::Unapproved,
    ] {
        assert_eq!(recorded(Some(method), None), password, "{method:?}");
    }
    assert_eq!(
        recorded(Some(AuthMethod::Link), None),
        Authentication {
            methods: AuthMethods::LINK,
            at: 5
        }
    );
    let passkey = Authentication {
        methods: AuthMethods::PASSKEY,
        at: 3,
    };
    assert_eq!(recorded(Some(AuthMethod::Password), Some(passkey)), passkey);
    for method in [
        None,
        Some(AuthMethod::TrustedApp),
        Some(AuthMethod::UntrustedApp),
    ] {
        assert_eq!(
            recorded(method, Some(passkey)),
            Authentication::default(),
            "{method:?}"
        );
    }
    assert_eq!(
        SessionMetaRef::EMPTY.authentication(),
        Authentication::default()
    );
}

#[test]
fn typical_metadata_has_69_bytes() {
    let signed_in = SignedIn {
        user: USER.into(),
        epoch: 3,
        auth_method: AuthMethod::Link,
        account_cookie_digest: [9; 16],
    };
    let typical = SessionMeta {
        signed_in: Some(signed_in),
        started_at: 1_790_000_000_000,
        absolute_deadline: 1_790_000_000_000 + 86_400_000,
        idle_timeout_ms: 3_600_000,
        remember: false,
        address: "203.0.113.7".into(),
        client_label: "Firefox on Linux".into(),
        authentication: None,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: false,
    };
    assert_eq!(packed(&typical).len(), 69);
    assert_eq!(
        packed(&SessionMeta {
            signed_in: None,
            ..typical
        })
        .len(),
        36
    );
}
