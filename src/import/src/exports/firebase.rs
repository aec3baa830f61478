//! Firebase: the JSON and the CSV of `firebase auth:export`.
//!
//! The CSV has no header. Its last cell is JSON without quotes around it, so a row may seem to have
//! more cells than there are columns.

use sojourn_passwords::ExportedHash;

use crate::ReadOptions;
use crate::column_names::Field;
use crate::json::members;
use crate::json::objects::Members;
use crate::record::{Value, Values};

pub const NAMES: &[(&str, Field)] = &[
    ("localId", Field::Id),
    ("email", Field::Email),
    ("emailVerified", Field::Verified),
    ("passwordHash", Field::PasswordHash),
    ("displayName", Field::Name),
    ("createdAt", Field::CreatedAt),
    ("disabled", Field::Disabled),
];

/// The JSON has had `mfaInfo` only since 2026, and only for users with a second factor.
pub const SECOND_FACTOR_GAP: &str = "Firebase names those only in the JSON of its newer tools";

/// The positions of the cells in the CSV. Those between are for Google and other providers.
const CELLS: &[(usize, &str)] = &[
    (0, "localId"),
    (1, "email"),
    (2, "emailVerified"),
    (3, "passwordHash"),
    (4, "salt"),
    (5, "displayName"),
    (6, "photoUrl"),
    (23, "createdAt"),
    (24, "lastSignedInAt"),
    (25, "phoneNumber"),
    (26, "disabled"),
    (27, "customAttributes"),
];

pub fn is_user(user: &Members) -> bool {
    user.contains_key("localId")
}

pub fn is_row(cells: &[Value]) -> bool {
    let is_boolean = |cell: &Value| {
        ["true", "false"]
            .iter()
            .any(|word| cell.text().eq_ignore_ascii_case(word))
    };
    cells.len() >= 26
        && is_boolean(&cells[2])
        && cells[23].text().bytes().all(|byte| byte.is_ascii_digit())
}

pub fn values(mut user: Members, options: &ReadOptions) -> Values {
    members::default_to_false(&mut user, "emailVerified");
    join_hash_and_salt(members::flatten(user), options)
}

pub fn from_row(cells: Vec<Value>, options: &ReadOptions) -> Result<Values, String> {
    if !is_row(&cells) {
        return Err(
            "the row does not have the columns of Firebase's export; hint: export as JSON"
                .to_owned(),
        );
    }
    let values = CELLS
        .iter()
        .filter_map(|(at, name)| Some(((*name).to_owned(), cells.get(*at)?.clone())));
    Ok(join_hash_and_salt(values.collect(), options))
}

fn join_hash_and_salt(mut values: Values, options: &ReadOptions) -> Values {
    let salt = values
        .iter()
        .position(|(name, _)| name == "salt")
        .map(|at| values.remove(at).1);
    if let Some((_, hash)) = values
        .iter_mut()
        .find(|(name, hash)| name == "passwordHash" && !hash.is_empty())
    {
        *hash = Value::Hash(ExportedHash::Firebase {
            hash: hash.text().to_owned(),
            salt: salt.as_ref().map_or("", Value::text).to_owned(),
            parameters: options.firebase_parameters.clone(),
        });
    }
    values
}
