//! LDIF: reads the people of OpenLDAP, 389 Directory Server and Active Directory.
//!
//! Entries that are no people are passed over. Of an attribute with several values, such as `mail`,
//! the first one counts. A group has the name that its distinguished name begins with.

pub mod distinguished_name;
mod entries;
mod memberships;

use super::column_names::{Field, has_word};
use super::import::Import;
use super::record::{Naming, Record, Step, Value, Values};
use super::text::TextFile;
use entries::Entry;
use memberships::Memberships;

const NAMES: &[(&str, Field)] = &[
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
    ("userAccountControl", Field::Disabled),
    ("pwdAccountLockedTime", Field::Disabled),
    ("nsAccountLock", Field::Disabled),
];

const PERSON_CLASSES: &str =
    "person organizationalperson inetorgperson user posixaccount account nsperson";
/// Active Directory derives these from `person`.
const OTHER_CLASSES: &str = "computer contact";
/// The bit ACCOUNTDISABLE of `userAccountControl`.
const ACCOUNT_DISABLED: i64 = 2;

pub fn read(file: &mut TextFile, import: &mut Import) -> Step {
    let memberships = Memberships::collect(&mut file.text()?)?;
    if memberships.has_nested_groups {
        import.note(
            "some groups contain groups; people join only the groups that list them directly"
                .to_owned(),
        );
    }
    import.run("LDIF", Naming::Export(NAMES), &mut |each| {
        let mut text = file.text()?;
        while let Some(entry) = entries::read(&mut text, &mut |_| {})? {
            if is_person(&entry) {
                each(Record {
                    line: entry.line,
                    values: Ok(values(entry, &memberships)),
                })?;
            }
        }
        Ok(())
    })
}

fn is_person(entry: &Entry) -> bool {
    let has_class = |classes| {
        entry
            .texts("objectClass")
            .any(|class| has_word(classes, &class.to_ascii_lowercase()))
    };
    if entry.has("objectClass") {
        return has_class(PERSON_CLASSES) && !has_class(OTHER_CLASSES);
    }
    // a search for some attributes has no classes
    !entry.has_members
        && ["mail", "uid", "sAMAccountName"]
            .iter()
            .any(|name| entry.has(name))
}

fn values(entry: Entry, memberships: &Memberships) -> Values {
    let mut values = Values::with_capacity(entry.attributes.len());
    if memberships.has_groups {
        values.push((
            "memberOf".to_owned(),
            Value::List(memberships.groups_of(&entry)),
        ));
    }
    for (name, value) in entry.attributes {
        let value = match name.to_ascii_lowercase().as_str() {
            "memberof" | "objectclass" => continue,
            "pwdaccountlockedtime" => Value::Boolean(true),
            "useraccountcontrol" => match value.text().parse::<i64>() {
                Ok(flags) => Value::Boolean(flags & ACCOUNT_DISABLED != 0),
                Err(_) => Value::Unusable("is no number"),
            },
            _ => value,
        };
        values.push((name, value));
    }
    values
}
