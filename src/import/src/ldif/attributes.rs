//! The LDAP attributes that are imported, and the field that each one fills.

use sojourn_identity::ldap::dialects::{ENTRY_UUID, GUID, IPA_UNIQUE_ID, NS_UNIQUE_ID};

use crate::column_names::Field;

pub const NAMES: &[(&str, Field)] = &[
    (ENTRY_UUID, Field::Id),
    (GUID, Field::Id),
    (IPA_UNIQUE_ID, Field::Id),
    (NS_UNIQUE_ID, Field::Id),
    ("mail", Field::Email),
    ("sAMAccountName", Field::Username),
    ("uid", Field::Username),
    ("givenName", Field::FirstName),
    ("sn", Field::LastName),
    ("displayName", Field::Name),
    ("cn", Field::Name),
    ("userPassword", Field::PasswordHash),
    ("createTimestamp", Field::CreatedAt),
    ("whenCreated", Field::CreatedAt),
    ("memberOf", Field::Groups),
    ("preferredLanguage", Field::Language),
];
