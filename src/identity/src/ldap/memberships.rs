//! Memberships: the groups of a user, also through nested groups, which may form cycles.

use std::collections::{HashMap, HashSet};

use sojourn_base::config::{PUNYCODE_PREFIX, group_name_error};
use sojourn_store::state::codec::Framed;

use super::dialects::{is_freeipa_group, is_freeipa_user};
use super::distinguished_name::normalize;
use super::read::Listing;
use super::record::Fingerprint;
use super::rules::Rules;
use super::skip::{Reason, Skip};
use super::sync_state::{GroupSource, GroupSources};

pub(super) struct Memberships {
    /// For each member's normalised DN, the positions in `groups` of the groups that list it directly.
    parents: HashMap<String, Vec<usize>>,
    groups: Vec<KnownGroup>,
    /// Which entry each usable group comes from, by the name that members get, such as `corp:staff`.
    sources: HashMap<String, (Fingerprint, GroupSource)>,
    /// What the last sync stored about groups that this one may have missed, if reading POSIX groups failed.
    unread: GroupSources,
}

struct KnownGroup {
    /// The group's DN, normalised so that all spellings compare equal.
    dn: String,
    /// The name that members get, such as `corp:staff`.
    ///
    /// `None` if `group_filter` leaves the group out, or if its name is invalid or ambiguous.
    name: Option<String>,
    /// Whether another group has the same name, such as `cn=staff` in both `ou=berlin` and `ou=paris`.
    shares_name: bool,
    admits_freeipa_users: bool,
}

impl Memberships {
    /// Indexes the groups in `listing` by member.
    /// `earlier` says which entry each group came from at the last sync.
    ///
    /// Groups with an invalid, ambiguous or Punycode name are reported in `skipped`.
    pub fn new(
        rules: &Rules,
        listing: &Listing,
        earlier: &GroupSources,
        skipped: &mut Vec<Skip>,
    ) -> Self {
        let provider = &rules.directory.name;
        let listed = &listing.groups;
        let is_partial = listing.lacks_posix_groups();
        let mut unread = earlier.clone();
        unread.retain(|_, source| is_partial && source.is_posix);
        let mut sources = HashMap::new();
        let mut counts: HashMap<&str, usize> = HashMap::new();
        for group in listed.iter().filter(|group| group.is_selected) {
            *counts.entry(&group.name).or_default() += 1;
        }
        let mut parents: HashMap<String, Vec<usize>> = HashMap::new();
        let mut groups = Vec::new();
        for (at, group) in listed.iter().enumerate() {
            for member in &group.members {
                parents.entry(normalize(member)).or_default().push(at);
            }
            let name = format!("{provider}:{}", group.name);
            let is_valid = !group.name.is_empty() && group_name_error(&name).is_none();
            let dn = normalize(&group.dn);
            let key = Fingerprint::of(&group.name);
            let source = GroupSource {
                dn: Fingerprint::of(&dn),
                is_posix: group.is_posix,
            };
            let shares_name = counts.get(&*group.name) > Some(&1)
                || unread.get(&key).is_some_and(|it| it.dn != source.dn);
            let was_source = earlier.get(&key).is_some_and(|it| it.dn == source.dn);
            let is_used = group.is_selected && is_valid && (!shares_name || was_source);
            if is_used {
                sources.insert(name.clone(), (key, source));
            }
            let skip = if !is_valid {
                Some(Skip::new(&group.dn, "", Reason::GroupName))
            } else if shares_name {
                Some(Skip::new(&group.dn, "", Reason::GroupSameName))
            } else {
                let is_encoded = group.name.starts_with(PUNYCODE_PREFIX);
                is_encoded
                    .then(|| Skip::new(&group.dn, "", Reason::GroupEncoded).with_detail(&name))
            };
            skipped.extend(skip.filter(|_| group.is_selected));
            groups.push(KnownGroup {
                dn,
                name: is_used.then_some(name),
                shares_name,
                admits_freeipa_users: is_freeipa_group(&group.dn),
            });
        }
        Self {
            parents,
            groups,
            sources,
            unread,
        }
    }

    /// Returns which entry each group came from, to be stored for the next sync.
    ///
    /// Covers the groups in `names`, which accounts are in, and those that this sync could not read.
    pub fn into_sources(self, names: &HashSet<&String>) -> GroupSources {
        let used = self.sources.into_iter().filter(|it| names.contains(&it.0));
        let mut sources = self.unread;
        sources.extend(used.map(|(_, (key, source))| (key, Framed(source))));
        sources
    }

    /// The groups of the user with this DN, including nested ones, with names such as `corp:staff`.
    ///
    /// Nobody joins a group if another group has the same name: anyone who may create a group in some unit
    /// could otherwise join any group. Nor does anybody join a FreeIPA role. A user who already has such a
    /// group in `current` keeps it, as long as they are a member of the original entry.
    pub fn groups_of(&self, dn: &str, current: &[String]) -> Vec<&str> {
        let is_in_freeipa = is_freeipa_user(dn);
        let dn = normalize(dn);
        let mut names = Vec::new();
        let mut seen = HashSet::new();
        let mut members = vec![&dn];
        while let Some(member) = members.pop() {
            for &at in self.parents.get(member).into_iter().flatten() {
                if seen.insert(at) {
                    let group = &self.groups[at];
                    let is_open =
                        !group.shares_name && (group.admits_freeipa_users || !is_in_freeipa);
                    let name = group
                        .name
                        .as_ref()
                        .filter(|it| is_open || current.contains(it));
                    names.extend(name.map(String::as_str));
                    members.push(&group.dn);
                }
            }
        }
        names.sort_unstable();
        names.dedup();
        names
    }
}
