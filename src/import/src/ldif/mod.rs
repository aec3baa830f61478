//! LDIF: reads the people of OpenLDAP, 389 Directory Server and Active Directory.
//!
//! Entries that are no people are skipped and counted. Of an attribute with several values, such as
//! `mail`, the first one is imported. The sync shares the rules in `ldap::dialects`.

pub mod attributes;
pub mod csvde;
mod entries;
mod memberships;

use super::column_names::{Naming, has_word, quote};
use super::import::Import;
use super::record::{Record, Step, Value, Values, texts};
use super::tally::Tally;
use super::text::TextFile;
use attributes::NAMES;
use entries::Entry;
use memberships::{Memberships, TOKEN_OWNER};
use sojourn_identity::ldap::dialects::{
    ROLES, has_computed_lock, is_freeipa_group, is_freeipa_user,
};

/// Classes of people, beside those whose names end in `person`.
const PERSON_CLASSES: &str = "user posixaccount account";
/// Active Directory derives these from `person`.
const OTHER_CLASSES: &str = "computer contact";
/// Entries of these classes can have `uid` and `mail`, but are people only with a class of people.
const SERVICE_CLASSES: &str = "device mailalias nismailalias simplesecurityobject";

pub fn read(file: &mut TextFile, import: &mut Import) -> Step {
    let memberships = Memberships::collect(&mut file.text()?)?;
    if memberships.has_nested_groups {
        import.note(
            "some groups contain groups; people join only the groups that list them directly"
                .to_owned(),
        );
    }
    import.run("LDIF", Naming::Export(NAMES), &mut |each, tally| {
        let mut text = file.text()?;
        while let Some(entry) = entries::read(&mut text, &mut |_| {})? {
            let line = entry.line;
            if let Some(why) = why_skipped(&entry) {
                tally.add(format!("skipped: {why}"), line);
                continue;
            }
            let values = Ok(values(entry, &memberships, tally));
            each(Record { line, values })?;
        }
        Ok(())
    })
}

/// Why the entry is no person, or `None` if it is one.
fn why_skipped(entry: &Entry) -> Option<String> {
    if entry.is_change {
        return Some("a change that concerns no person or group".to_owned());
    }
    if entry.has("objectClass") {
        return find_other_class(&entry.attributes);
    }
    // a search for some attributes has no classes
    let is_named = ["mail", "uid", "sAMAccountName"]
        .iter()
        .any(|name| entry.has(name));
    (entry.has_members || !is_named).then(|| "not a person".to_owned())
}

/// Names the class of an entry that has classes, but is no person.
fn find_other_class(values: &Values) -> Option<String> {
    let classes = texts(values, "objectClass").flat_map(|text| text.split([';', '|']));
    let classes: Vec<&str> = classes.map(str::trim).filter(|it| *it != "top").collect();
    let has_class = |test: fn(&str) -> bool| classes.iter().any(|it| test(&it.to_lowercase()));
    let has = |name| texts(values, name).next().is_some();
    // OpenLDAP does not list the classes from which a company's own class is derived
    let is_service = has_class(|class| class.contains("group") || has_word(SERVICE_CLASSES, class));
    let is_like_person = has("mail") && has("uid") && !is_service;
    let is_person = is_like_person
        || has_class(|class| class.ends_with("person") || has_word(PERSON_CLASSES, class));
    if is_person && !has_class(|class| has_word(OTHER_CLASSES, class)) {
        return None;
    }
    let class = quote(classes.last().unwrap_or(&"top"));
    Some(format!("not a person, but of the class {class}"))
}

fn values(entry: Entry, memberships: &Memberships, tally: &mut Tally) -> Values {
    let mut groups = memberships.groups_of(&entry);
    if is_freeipa_user(&entry.name) {
        let count = groups.len();
        groups.retain(|group| is_freeipa_group(group));
        if groups.len() < count {
            let remark = "with roles or rules of FreeIPA, which do not become groups";
            tally.add(remark.to_owned(), entry.line);
        }
    }
    let is_locked = has_computed_lock(&entry.name, entry.texts(ROLES));
    let owns_token = memberships.owns_token(&entry);
    let mut values = entry.attributes;
    if owns_token {
        values.push((TOKEN_OWNER.to_owned(), Value::Boolean(true)));
    }
    values.retain(|(name, _)| !has_word("memberof objectclass", &name.to_ascii_lowercase()));
    if memberships.has_groups {
        values.push(("memberOf".to_owned(), Value::List(groups)));
    }
    if is_locked {
        values.retain(|(name, _)| !name.eq_ignore_ascii_case("nsAccountLock"));
        values.push(("nsAccountLock".to_owned(), Value::Boolean(true)));
    }
    values
}
