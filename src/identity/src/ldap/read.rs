//! Read: gets all users and groups from one server, or nothing.
//!
//! `group_filter` selects groups in a search of its own. Membership also passes through the others.

use std::collections::HashSet;

use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, LdapKind};
use sojourn_base::limits::ldap::MEMBERSHIPS_MAX;

use super::connection::{Connection, Search};
use super::entry::{Entry, Person, Since, user_attributes, user_filter};
use super::server_text::shorten;
use super::skip::Skip;
use super::status::LdapProblem;

/// Requests no attribute (RFC 4511, section 4.5.1.8).
const NO_ATTRIBUTES: &str = "1.1";
/// Active Directory sends the members of a large group in parts, such as `member;range=0-1499`.
const RANGE_PREFIX: &str = "member;range=";

/// A whole directory.
#[derive(Debug, Clone, Default)]
pub(super) struct Listing {
    pub people: Vec<Person>,
    pub groups: Vec<Group>,
    /// Entries that match the filter for users, but cannot sign in.
    pub skipped: Vec<Skip>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Group {
    pub dn: String,
    pub name: String,
    /// Whether `group_filter` selects it.
    pub is_selected: bool,
    /// The DNs of users and groups.
    pub members: Vec<String>,
    /// From when its members get it. Nested membership passes through it in any format.
    pub since: Since,
    /// The DNs of the members that only [`Since::Format11`] finds.
    pub newer_members: Vec<String>,
}

/// A search for entries below `base_dn`.
pub(super) fn below_base<'a>(
    directory: &'a LdapConfig,
    filter: &'a str,
    attributes: &'a [&'a str],
) -> Search<'a> {
    Search {
        base: &directory.base_dn,
        is_subtree: true,
        filter,
        attributes,
    }
}

/// Reads the directory as it is at the date `now`.
pub(super) async fn read_all(
    mut connection: Connection,
    directory: &LdapConfig,
    now: Millis,
) -> Result<Listing, LdapProblem> {
    let mut listing = Listing::default();
    let filter = user_filter(directory);
    let attributes = user_attributes(directory);
    let mut take = |entry: Entry| {
        match entry.to_person(directory, now) {
            Ok(person) => listing.people.push(person),
            Err(reason) => listing.skipped.push(Skip::new(&entry.dn, "", reason)),
        }
        Ok(())
    };
    let search = below_base(directory, &filter, &attributes);
    connection.search(search, &mut take).await?;
    listing.groups = read_groups(&mut connection, directory).await?;
    Ok(listing)
}

async fn read_groups(
    connection: &mut Connection,
    directory: &LdapConfig,
) -> Result<Vec<Group>, LdapProblem> {
    let (filter, attributes): (&str, &[&str]) = match directory.kind {
        LdapKind::ActiveDirectory => ("(objectClass=group)", &["cn", "member"]),
        LdapKind::Standard => (
            "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames))",
            &["cn", "member", "uniqueMember"],
        ),
    };
    let mut room = MEMBERSHIPS_MAX;
    let mut parts = Vec::new();
    let mut take = |entry: Entry| {
        let mut group = Group {
            dn: entry.dn.clone(),
            name: shorten(entry.text("cn")),
            is_selected: true,
            ..Group::default()
        };
        let next = group.add_members(entry, &mut room)?;
        parts.push((group, next));
        Ok(())
    };
    let search = below_base(directory, filter, attributes);
    connection.search(search, &mut take).await?;
    let mut groups = Vec::new();
    for (mut group, mut next) in parts {
        while let Some(first) = next {
            next = read_more_members(connection, &mut group, first, &mut room).await?;
        }
        groups.push(group);
    }
    if !directory.group_filter.is_empty() {
        let filter = format!("(&{filter}{})", directory.group_filter);
        let mut selected = HashSet::new();
        let mut take = |entry: Entry| {
            selected.insert(entry.dn);
            Ok(())
        };
        let search = below_base(directory, &filter, &[NO_ATTRIBUTES]);
        connection.search(search, &mut take).await?;
        for group in &mut groups {
            group.is_selected = selected.contains(&group.dn);
        }
    }
    Ok(groups)
}

/// Adds the members from the position `first` on. Returns where the next part begins, if there is one.
async fn read_more_members(
    connection: &mut Connection,
    group: &mut Group,
    first: usize,
    room: &mut usize,
) -> Result<Option<usize>, LdapProblem> {
    let attribute = format!("{RANGE_PREFIX}{first}-*");
    let search = Search {
        base: &group.dn,
        is_subtree: false,
        filter: "(objectClass=*)",
        attributes: &[&attribute],
    };
    let mut found = None;
    let mut take = |entry: Entry| {
        found = Some(entry);
        Ok(())
    };
    connection.search(search, &mut take).await?;
    let count = group.members.len();
    let next = match found {
        Some(entry) => group.add_members(entry, room)?,
        None => None,
    };
    if group.members.len() == count {
        return Err(group.incomplete());
    }
    Ok(next)
}

impl Group {
    /// Returns where the next part of the members begins, if the entry has only some.
    fn add_members(
        &mut self,
        entry: Entry,
        room: &mut usize,
    ) -> Result<Option<usize>, LdapProblem> {
        let mut next = None;
        for (name, values) in entry.attributes {
            let name = name.to_ascii_lowercase();
            match name.strip_prefix(RANGE_PREFIX) {
                Some(range) if range.ends_with("-*") => {}
                Some(range) => {
                    let last = range.rsplit('-').next();
                    let last = last.and_then(|last| last.parse::<u32>().ok());
                    next = Some(last.ok_or_else(|| self.incomplete())? as usize + 1);
                }
                None if name == "member" || name == "uniquemember" => {}
                None => continue,
            }
            *room = room.checked_sub(values.len()).ok_or_else(|| {
                let message = format!("the groups have more than {MEMBERSHIPS_MAX} members in all");
                LdapProblem::failed(message, "narrow base_dn")
            })?;
            let members = values.into_iter().map(String::from_utf8);
            self.members.extend(members.filter_map(Result::ok));
        }
        Ok(next)
    }

    fn incomplete(&self) -> LdapProblem {
        let message = format!("the server sent only some members of {}", shorten(&self.dn));
        LdapProblem::failed(message, "the group may have changed meanwhile; try again")
    }
}
