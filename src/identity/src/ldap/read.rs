//! Read: gets all users and groups from one server, or nothing.
//!
//! All groups are read, because nested membership also passes through those that `group_filter` leaves out. A
//! second search finds out which groups the filter selects.
//!
//! Active Directory's disabled users, and the POSIX groups of other servers, often outnumber the rest. So a
//! separate, last search reads them, and may exceed a limit without failing the whole read.

use std::collections::HashSet;

use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, LdapKind, encode_group_name};
use sojourn_base::limits::ldap::MEMBERSHIPS_MAX;

use super::connection::{Connection, Search};
use super::dialects::ACCOUNT_EXPIRES;
use super::distinguished_name::{is_below, normalize};
use super::entry::{Entry, Person, USER_PASSWORD, filter_for_id, user_attributes, user_filter};
use super::password_stamp::PasswordValue;
use super::posix::PosixUsers;
use super::primary_server::Trust;
use super::server_text::shorten;
use super::skip::{Reason, Skip};
use super::status::{LdapProblem, LdapProblemKind};

/// Finds Active Directory's disabled users. The matching rule is a bitwise AND.
const DISABLED_FILTER: &str = "(userAccountControl:1.2.840.113556.1.4.803:=2)";
/// Finds the groups that list their members by DN.
const GROUP_FILTER: &str = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames))";
const GROUP_ATTRIBUTES: &[&str] = &["cn", "member", "uniqueMember", "memberUid", "gidNumber"];
/// The attribute name with which a search asks for DNs only (RFC 4511, section 4.5.1.8).
const NO_ATTRIBUTES: &str = "1.1";
/// Active Directory sends the members of a large group in parts, such as `member;range=0-1499`.
const RANGE_PREFIX: &str = "member;range=";
/// A member of a POSIX group counts towards `MEMBERSHIPS_MAX` once for each this many bytes of its DN.
///
/// That bounds the memory, because each group gets a copy of each member's DN.
const MEMBER_BYTES: usize = 100;
/// How many stable IDs go into one filter, when a sync checks whether missing entries are disabled.
const IDS_PER_SEARCH: usize = 50;

/// The parts of Active Directory's tree that have no users, and to which it refers every search of a domain.
const SYSTEM_PARTITIONS: [&str; 3] = [
    "/dc=domaindnszones,",
    "/dc=forestdnszones,",
    "/cn=configuration,",
];

/// All users and groups that a sync has read from one server.
#[derive(Debug, Clone, Default)]
pub(super) struct Listing {
    pub people: Vec<Person>,
    pub groups: Vec<Group>,
    /// Entries that match the filter for users, but cannot be read in full.
    pub skipped: Vec<Skip>,
    /// The IDs of linked entries that are disabled, and that `user_filter` leaves out.
    pub hidden_leavers: Vec<String>,
    /// How far the server that sent this listing is trusted: may it grant access, or only take access away?
    pub trust: Trust,
}

impl Listing {
    fn find_missing(&self, ids: &[String]) -> Vec<String> {
        let found: HashSet<&str> = self.people.iter().flat_map(Person::ids).collect();
        ids.iter()
            .filter(|id| !found.contains(id.as_str()))
            .cloned()
            .collect()
    }

    /// Whether the server shows the time of any password change.
    pub fn shows_change_times(&self, directory: &LdapConfig) -> bool {
        self.others_than_reader(directory)
            .any(|person| !person.password.time.is_empty())
    }

    /// All users except `bind_dn`, which may read more of its own entry than of others.
    pub fn others_than_reader(&self, directory: &LdapConfig) -> impl Iterator<Item = &Person> {
        let reader = normalize(&directory.bind_dn);
        self.people
            .iter()
            .filter(move |person| normalize(&person.dn) != reader)
    }

    pub fn lacks_posix_groups(&self) -> bool {
        self.skipped
            .iter()
            .any(|it| it.reason == Reason::PosixGroupsUnread)
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Group {
    pub dn: String,
    /// The group's `cn`, in Punycode if it is not ASCII; see [`encode_group_name`].
    pub name: String,
    /// Whether `group_filter` selects this group. Other groups only pass on nested membership.
    pub is_selected: bool,
    /// The DNs of the direct members, which can be users or other groups.
    pub members: Vec<String>,
    /// Whether only the search for POSIX groups finds it.
    pub is_posix: bool,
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

/// Reads all users and groups from one server. `now` decides which entries have expired.
///
/// `linked_ids` are the stable IDs of the enabled accounts. If `user_filter` hides one of these entries, a
/// further search checks whether that entry is disabled.
pub(super) async fn read_all(
    mut connection: Connection,
    directory: &LdapConfig,
    linked_ids: &[String],
    now: Millis,
) -> Result<Listing, LdapProblem> {
    let mut listing = Listing::default();
    let filter = match directory.kind {
        LdapKind::ActiveDirectory => format!("(&{}(!{DISABLED_FILTER}))", user_filter(directory)),
        LdapKind::Standard => user_filter(directory),
    };
    let attributes = user_attributes(directory);
    let mut posix_users = PosixUsers::default();
    let mut without_expiry = None;
    let mut take = |entry: Entry| {
        match entry.to_person(directory, now) {
            Ok(person) => listing.people.push(person),
            Err(reason) => listing.skipped.push(Skip::new(&entry.dn, "", reason)),
        }
        match directory.kind {
            LdapKind::Standard => posix_users.add(&entry),
            // every user has it, but not in the global catalog
            LdapKind::ActiveDirectory if entry.text(ACCOUNT_EXPIRES).is_empty() => {
                without_expiry = Some(Skip::new(&entry.dn, "", Reason::UnknownExpiry));
            }
            LdapKind::ActiveDirectory => {}
        }
        Ok(())
    };
    let search = below_base(directory, &filter, &attributes);
    connection.search(search, &mut take).await?;
    listing.skipped.extend(without_expiry);
    let referrals = connection
        .referrals
        .iter()
        .filter(|url| may_have_users(url));
    listing
        .skipped
        .extend(referrals.map(|url| Skip::new(url, "", Reason::Referral)));
    mark_absent_passwords(&mut connection, directory, &mut listing).await?;
    if !directory.user_filter.is_empty() {
        let missing = listing.find_missing(linked_ids);
        listing.hidden_leavers =
            read_hidden_leavers(&mut connection, directory, &missing, now).await?;
    }
    let mut reader = GroupReader {
        directory,
        posix_users,
        room: MEMBERSHIPS_MAX,
        posix_room: MEMBERSHIPS_MAX,
    };
    listing.groups = read_groups(&mut connection, &mut reader).await?;
    match directory.kind {
        LdapKind::ActiveDirectory => {
            listing
                .people
                .extend(read_disabled(connection, directory, now).await?);
        }
        LdapKind::Standard => match read_posix_groups(connection, &mut reader).await {
            Ok(groups) => listing.groups.extend(groups),
            Err(problem) if problem.kind == LdapProblemKind::Failed => {
                let skip = Skip::new(&directory.base_dn, "", Reason::PosixGroupsUnread);
                listing.skipped.push(skip.with_detail(&problem.message));
            }
            Err(problem) => return Err(problem),
        },
    }
    Ok(listing)
}

fn may_have_users(referral: &str) -> bool {
    let url = referral.to_ascii_lowercase();
    !url.is_empty() && !SYSTEM_PARTITIONS.iter().any(|part| url.contains(part))
}

/// If the server shows `userPassword` of only some users, asks it which of the others have none.
///
/// A filter with an attribute that `bind_dn` may not search matches no entry, even if it is negated (RFC 4511,
/// section 4.5.1.7). So a removed password can be told from a hidden one.
async fn mark_absent_passwords(
    connection: &mut Connection,
    directory: &LdapConfig,
    listing: &mut Listing,
) -> Result<(), LdapProblem> {
    let is_hidden = |person: &Person| person.password.value == PasswordValue::Hidden;
    // a server that has no such attribute, like lldap, may find it absent in every entry
    let shows_none = listing.others_than_reader(directory).all(is_hidden);
    if shows_none || !listing.people.iter().any(is_hidden) {
        return Ok(());
    }
    let filter = format!("(&{}(!({USER_PASSWORD}=*)))", user_filter(directory));
    let mut absent = HashSet::new();
    let mut take = |entry: Entry| {
        absent.insert(entry.dn);
        Ok(())
    };
    let search = below_base(directory, &filter, &[NO_ATTRIBUTES]);
    connection.search(search, &mut take).await?;
    for person in &mut listing.people {
        if is_hidden(person) && absent.contains(&person.dn) {
            person.password.value = PasswordValue::none();
        }
    }
    Ok(())
}

/// Looks up these stable IDs without `user_filter`, and returns the IDs of the entries that are disabled.
async fn read_hidden_leavers(
    connection: &mut Connection,
    directory: &LdapConfig,
    ids: &[String],
    now: Millis,
) -> Result<Vec<String>, LdapProblem> {
    let unfiltered = LdapConfig {
        user_filter: String::new(),
        ..directory.clone()
    };
    let attributes = user_attributes(directory);
    let mut leavers = Vec::new();
    let mut take = |entry: Entry| {
        if let Ok(person) = entry.to_person(directory, now)
            && person.disabled.is_some()
        {
            leavers.extend(person.ids().map(str::to_owned));
        }
        Ok(())
    };
    for batch in ids.chunks(IDS_PER_SEARCH) {
        let terms: String = batch
            .iter()
            .map(|id| filter_for_id(&unfiltered, id))
            .collect();
        let filter = format!("(|{terms})");
        let search = below_base(directory, &filter, &attributes);
        connection.search(search, &mut take).await?;
    }
    Ok(leavers)
}

/// Reads Active Directory's disabled users, and accepts a partial result if the search hits a limit.
///
/// The entries beyond the limit count as missing, which also disables their accounts.
async fn read_disabled(
    mut connection: Connection,
    directory: &LdapConfig,
    now: Millis,
) -> Result<Vec<Person>, LdapProblem> {
    let filter = format!("(&{}{DISABLED_FILTER})", user_filter(directory));
    let attributes = user_attributes(directory);
    let mut people = Vec::new();
    let mut take = |entry: Entry| {
        let person = entry.to_person(directory, now).ok();
        let disabled = person.filter(|it| it.disabled.is_some());
        people.extend(disabled.map(|it| Person {
            is_unreported: true,
            ..it
        }));
        Ok(())
    };
    let search = below_base(directory, &filter, &attributes);
    let result = connection.search(search, &mut take).await;
    match result {
        Err(problem) if problem.kind != LdapProblemKind::Failed => Err(problem),
        Ok(()) | Err(_) => Ok(people),
    }
}

struct GroupReader<'a> {
    directory: &'a LdapConfig,
    posix_users: PosixUsers,
    /// How many more members the reader accepts from `member` and `uniqueMember`, over all groups.
    room: usize,
    /// How many more members the reader accepts by `memberUid` or `gidNumber`, over all groups.
    posix_room: usize,
}

impl GroupReader<'_> {
    async fn search(
        &mut self,
        connection: &mut Connection,
        filter: &str,
        attributes: &[&str],
    ) -> Result<Vec<Group>, LdapProblem> {
        let search = below_base(self.directory, filter, attributes);
        let mut parts = Vec::new();
        let mut take = |entry: Entry| {
            let mut group = Group {
                dn: entry.dn.clone(),
                is_selected: true,
                ..Group::default()
            };
            if let Some(name) = entry.newer_name("cn") {
                // rules may have either name, so the group becomes a member of one with the newer name
                let mut renamed = group.clone();
                renamed.set_name(&name);
                renamed.members.push(entry.dn.clone());
                parts.push((renamed, None));
            }
            group.set_name(&shorten(entry.text("cn")));
            let (members, owners) = self.posix_users.members_of(&entry);
            take_room(&mut self.posix_room, owners)?;
            for member in members {
                take_room(&mut self.posix_room, member.len().div_ceil(MEMBER_BYTES))?;
                group.members.push(member.to_owned());
            }
            let next = group.add_members(entry, &mut self.room)?;
            parts.push((group, next));
            Ok(())
        };
        connection.search(search, &mut take).await?;
        let mut groups = Vec::new();
        for (mut group, mut next) in parts {
            while let Some(first) = next {
                next = read_more_members(connection, &mut group, first, &mut self.room).await?;
            }
            groups.push(group);
        }
        Ok(groups)
    }
}

/// Reads the `posixGroup` entries that `group_filter` selects, except those that [`read_groups`] has found.
async fn read_posix_groups(
    mut connection: Connection,
    reader: &mut GroupReader<'_>,
) -> Result<Vec<Group>, LdapProblem> {
    let filter = format!(
        "(&(objectClass=posixGroup)(!{GROUP_FILTER}){})",
        reader.directory.group_filter
    );
    let mut groups = reader
        .search(&mut connection, &filter, GROUP_ATTRIBUTES)
        .await?;
    // FreeIPA repeats its groups there for old clients
    groups.retain(|it| !is_below(&it.dn, "cn=groups,cn=compat"));
    for group in &mut groups {
        group.is_posix = true;
    }
    Ok(groups)
}

async fn read_groups(
    connection: &mut Connection,
    reader: &mut GroupReader<'_>,
) -> Result<Vec<Group>, LdapProblem> {
    let directory = reader.directory;
    let (filter, attributes): (&str, &[&str]) = match directory.kind {
        LdapKind::ActiveDirectory => ("(objectClass=group)", &["cn", "member"]),
        LdapKind::Standard => (GROUP_FILTER, GROUP_ATTRIBUTES),
    };
    let mut groups = reader.search(connection, filter, attributes).await?;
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

/// Requests the next part of a large Active Directory group, from member number `first` on, and adds it.
///
/// Returns the number at which the following part begins; `None` after the last part.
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

fn take_room(room: &mut usize, members: usize) -> Result<(), LdapProblem> {
    *room = room.checked_sub(members).ok_or_else(|| {
        let message = format!("the groups have more than {MEMBERSHIPS_MAX} members in all");
        LdapProblem::failed(message, "narrow base_dn")
    })?;
    Ok(())
}

impl Group {
    fn set_name(&mut self, name: &str) {
        if name.is_ascii() {
            name.clone_into(&mut self.name);
        } else {
            self.name = encode_group_name(name).unwrap_or_default();
        }
    }

    /// Adds the member DNs in `entry` to the group, and subtracts their number from `room`.
    ///
    /// If Active Directory has sent only a part, such as `member;range=0-1499`, returns where the next
    /// begins: 1500.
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
            take_room(room, values.len())?;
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
