//! Auth0: its export of users, its export of password hashes, and its format for imports.
//!
//! The id is the one that apps know, such as `auth0|65ba3640`. The export of hashes has only the
//! part after the bar, so the prefix is added: both exports then name the same accounts.

use serde_json::Value as Json;
use sojourn_passwords::ExportedHash;

use crate::column_names::Field;
use crate::json::members;
use crate::json::objects::Members;
use crate::record::{Value, Values};

pub const NAMES: &[(&str, Field)] = &[
    ("user_id", Field::Id),
    ("id", Field::Id),
    ("email", Field::Email),
    ("email_verified", Field::Verified),
    ("username", Field::Username),
    ("given_name", Field::FirstName),
    ("first_name", Field::FirstName),
    ("family_name", Field::LastName),
    ("last_name", Field::LastName),
    ("name", Field::Name),
    ("custom_password_hash", Field::PasswordHash),
    ("password_hash", Field::PasswordHash),
    ("created_at", Field::CreatedAt),
    ("blocked", Field::Disabled),
    ("groups", Field::Groups),
];

pub const SECOND_FACTOR_GAP: &str = "Auth0's export of password hashes does not name those";

/// Whether the text is a provider and an id with a bar between them.
pub fn is_user_id(text: &str) -> bool {
    let provider = text
        .trim_start_matches('\'')
        .split_once('|')
        .map(|(provider, _)| provider);
    matches!(
        provider,
        Some(
            "auth0"
                | "google-oauth2"
                | "github"
                | "facebook"
                | "apple"
                | "windowslive"
                | "waad"
                | "samlp"
                | "email"
                | "sms"
        )
    )
}

pub fn is_user(user: &Members) -> bool {
    let own = [
        "custom_password_hash",
        "app_metadata",
        "user_metadata",
        "identities",
        "password_set_date",
    ];
    let id = user
        .get("user_id")
        .or(user.get("Id"))
        .and_then(Json::as_str);
    own.iter().any(|name| user.contains_key(*name))
        || id.is_some_and(is_user_id)
        || is_hash_export(user)
}

pub fn is_hash_export(user: &Members) -> bool {
    user.contains_key("_id") && user.contains_key("tenant")
}

pub fn values(mut user: Members) -> Values {
    if is_hash_export(&user) {
        complete_hash_export(&mut user);
    }
    members::default_to_false(&mut user, "email_verified");
    let hash = user
        .remove("custom_password_hash")
        .filter(|hash| !hash.is_null());
    let mut values = members::flatten(user);
    if let Some(hash) = hash {
        let hash = ExportedHash::Auth0(hash.to_string());
        values.push(("custom_password_hash".to_owned(), Value::Hash(hash)));
    }
    values
}

/// Adds the members that the other exports have.
fn complete_hash_export(user: &mut Members) {
    let ids = [user.remove("alt_id"), user.remove("_id")];
    if let Some(id) = ids
        .iter()
        .flatten()
        .map(members::value)
        .find(|id| !id.text().is_empty())
    {
        user.insert("user_id".to_owned(), format!("auth0|{}", id.text()).into());
    }
    let Some(Json::Array(identifiers)) = user.remove("identifiers") else {
        return;
    };
    for identifier in identifiers {
        if identifier["type"] == "email" {
            user.entry("email").or_insert(identifier["value"].clone());
            user.entry("email_verified")
                .or_insert(identifier["verified"].clone());
        } else if identifier["type"] == "username" {
            user.entry("username")
                .or_insert(identifier["value"].clone());
        }
    }
}
