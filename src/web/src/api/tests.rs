//! Tests of the JSON of accounts and factors: programs rely on each member.

use serde::Serialize;
use serde_json::{Value, json};
use sojourn_identity::{FactorType, FactorView, Profile, User};

use super::factors::FactorBody;
use super::profile::ProfileBody;
use super::signin::UserBody;

/// 2023-11-14T22:13:20Z.
const CREATED_AT: i64 = 1_700_000_000_000;

fn ada() -> User {
    User {
        profile: Profile::with_names("Ada", "Lovelace"),
        groups: vec!["staff".to_owned()],
        created_at: CREATED_AT,
        ..User::for_tests()
    }
}

fn factor(kind: FactorType) -> FactorView {
    FactorView {
        id: "f1".to_owned(),
        kind,
        name: "phone".to_owned(),
        created_at: CREATED_AT,
        last_used: Some(CREATED_AT),
        confirmed: true,
        left: 7,
    }
}

#[track_caller]
fn assert_json(body: &impl Serialize, expected: Value) {
    assert_eq!(serde_json::to_value(body).expect("encode"), expected);
}

#[test]
fn own_account_has_its_published_members() {
    assert_json(
        &ProfileBody::of(&ada(), &[]),
        json!({
            "id": "u1", "email": "ada@example.com", "email_verified": true, "approved": true,
            "first_name": "Ada", "last_name": "Lovelace", "groups": ["staff"],
            "created_at": "2023-11-14T22:13:20.000Z",
        }),
    );
    assert_json(
        &UserBody::of(&ada()),
        json!({
            "id": "u1", "email": "ada@example.com", "first_name": "Ada", "last_name": "Lovelace",
            "created_at": "2023-11-14T22:13:20.000Z",
        }),
    );
}

#[test]
fn recovery_codes_tell_how_many_are_left() {
    assert_json(
        &FactorBody::of(&factor(FactorType::RecoveryCodes)),
        json!({
            "id": "f1", "kind": "recovery_codes", "name": "phone",
            "created_at": "2023-11-14T22:13:20.000Z", "last_used": "2023-11-14", "confirmed": true,
            "codes_left": 7,
        }),
    );
}
