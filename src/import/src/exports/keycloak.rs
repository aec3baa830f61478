//! Keycloak: the users in the files of `kc.sh export`.
//!
//! The group `/staff/dev` becomes `staff/dev`: its last part alone could be the name of another
//! group, with other rights. Roles are left out.

use serde_json::Value as Json;
use sojourn_passwords::ExportedHash;

use crate::column_names::Field;
use crate::json::members;
use crate::json::objects::Members;
use crate::record::{Value, Values};

pub const NAMES: &[(&str, Field)] = &[
    ("id", Field::Id),
    ("email", Field::Email),
    ("emailVerified", Field::Verified),
    ("username", Field::Username),
    ("firstName", Field::FirstName),
    ("lastName", Field::LastName),
    ("credentials", Field::PasswordHash),
    ("createdTimestamp", Field::CreatedAt),
    ("enabled", Field::Enabled),
    ("groups", Field::Groups),
    ("attributes.locale", Field::Language),
];

pub fn is_user(user: &Members) -> bool {
    let own = [
        "createdTimestamp",
        "credentials",
        "realmRoles",
        "requiredActions",
        "serviceAccountClientId",
    ];
    own.iter().any(|name| user.contains_key(*name))
}

pub fn is_service_account(user: &Members) -> bool {
    user.get("serviceAccountClientId")
        .is_some_and(Json::is_string)
}

/// Whether this column has a second factor. Extensions add credentials with names of their own.
pub fn is_second_factor(column: &str) -> bool {
    const OTHERS: [&str; 3] = ["password-history", "webauthn-passwordless", "kerberos"];
    let kind = column.strip_prefix("credentials.");
    kind.is_some_and(|kind| !OTHERS.contains(&kind))
}

pub fn values(mut user: Members) -> Values {
    members::default_to_false(&mut user, "enabled");
    members::default_to_false(&mut user, "emailVerified");
    let credentials = user.remove("credentials");
    let mut values = members::flatten(user);
    if let Some((_, Value::List(groups))) = values.iter_mut().find(|(name, _)| name == "groups") {
        for group in groups {
            *group = group.trim_start_matches('/').to_owned();
        }
    }
    for credential in credentials.iter().filter_map(Json::as_array).flatten() {
        if credential["temporary"] == true {
            values.push(("credentials.temporary".to_owned(), Value::Boolean(true)));
        }
        values.push(match credential["type"].as_str().unwrap_or_default() {
            "password" => ("credentials".to_owned(), password(credential)),
            kind => (
                format!("credentials.{kind}"),
                Value::Unusable("is no password"),
            ),
        });
    }
    values
}

fn password(credential: &Json) -> Value {
    match (
        credential["secretData"].as_str(),
        credential["credentialData"].as_str(),
    ) {
        (Some(secret_data), Some(credential_data)) => Value::Hash(ExportedHash::Keycloak {
            secret_data: secret_data.to_owned(),
            credential_data: credential_data.to_owned(),
        }),
        _ => Value::Unusable(
            "has a password without `secretData`; hint: export with kc.sh export, or leave out the column `credentials`",
        ),
    }
}
