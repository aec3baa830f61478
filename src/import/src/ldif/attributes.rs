//! The LDAP attributes that are imported, and the field that each one fills.

use crate::column_names::Field;

pub const NAMES: &[(&str, Field)] = &[
    ("entryUUID", Field::Id),
    ("objectGUID", Field::Id),
    ("ipaUniqueID", Field::Id),
    ("nsUniqueId", Field::Id),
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
