//! Memberships: who is in which group, according to the group entries of an LDIF file.
//!
//! A group may come after its members, so a pass of its own collects them. Each membership takes 16
//! bytes: a keyed hash of 64 bits stands for the member's name. Two of a million names have the
//! same hash in one of 37 million imports. The pass also finds the owners of FreeIPA's OTP tokens.

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};

use sojourn_identity::ldap::dialects::is_private_group;
use sojourn_identity::ldap::distinguished_name::{first_value, normalize};

use super::entries::{self, Entry, Member};
use crate::FileError;
use crate::text::Text;

/// The attribute with which an OTP token of FreeIPA names its user.
pub const TOKEN_OWNER: &str = "ipatokenOwner";

#[derive(Default)]
pub struct Memberships {
    hasher: RandomState,
    /// The distinguished names of the groups.
    group_names: Vec<String>,
    /// The hash of a member and the index of its group, sorted.
    pairs: Vec<(u64, usize)>,
    /// The hashes of those who own an OTP token.
    token_owners: HashSet<u64>,
    /// Some entry lists members, or the groups that it is in.
    pub has_groups: bool,
    /// A group is a member of a group.
    pub has_nested_groups: bool,
}

impl Memberships {
    pub fn collect(text: &mut Text) -> Result<Self, FileError> {
        let mut all = Self::default();
        let mut groups = Vec::new();
        while let Some(entry) = entries::read(text, &mut |member| {
            all.pairs.push((all.hash(member), all.group_names.len()))
        })? {
            for owner in entry.texts(TOKEN_OWNER) {
                all.token_owners.insert(all.hash(Member::Name(owner)));
            }
            let mut classes = entry.texts("objectClass");
            let is_posix_group =
                classes.any(|class| class.eq_ignore_ascii_case("posixGroup")) && !entry.has("uid");
            let gid = entry.texts("gidNumber").next().filter(|_| is_posix_group);
            if let Some(gid) = gid {
                all.pairs
                    .push((all.hash(Member::Gid(gid)), all.group_names.len()));
            }
            let is_group = entry.has_members || gid.is_some();
            all.has_groups |= is_group || entry.has("memberOf");
            if is_group {
                all.group_names.push(entry.name.clone());
                groups.push(all.hash(Member::Name(&entry.name)));
            }
        }
        all.pairs.sort_unstable();
        all.has_nested_groups = groups
            .into_iter()
            .any(|group| all.groups_of_member(group).next().is_some());
        Ok(all)
    }

    /// The distinguished names of the groups that the person's entry names, and those that name the person.
    pub fn groups_of(&self, person: &Entry) -> Vec<String> {
        let members =
            std::iter::once(Member::Name(&person.name)).chain(person.texts("uid").map(Member::Uid));
        let listing = members.flat_map(|member| self.groups_of_member(self.hash(member)));
        let primary = person
            .texts("gidNumber")
            .flat_map(|gid| self.groups_of_member(self.hash(Member::Gid(gid))))
            .filter(|group| !is_private_group(&first_value(group), person.texts("uid")));
        person
            .texts("memberOf")
            .map(str::to_owned)
            .chain(listing.chain(primary).cloned())
            .collect()
    }

    pub fn owns_token(&self, person: &Entry) -> bool {
        let hash = self.hash(Member::Name(&person.name));
        self.token_owners.contains(&hash)
    }

    fn groups_of_member(&self, hash: u64) -> impl Iterator<Item = &String> {
        let start = self.pairs.partition_point(|(member, _)| *member < hash);
        let pairs = self.pairs[start..]
            .iter()
            .take_while(move |(member, _)| *member == hash);
        pairs.map(|(_, group)| &self.group_names[*group])
    }

    fn hash(&self, member: Member) -> u64 {
        match member {
            Member::Name(name) => self.hasher.hash_one(("dn", normalize(name))),
            // unlike most attributes, `memberUid` tells capitals from small letters
            Member::Uid(uid) => self.hasher.hash_one(("uid", uid)),
            Member::Gid(gid) => self.hasher.hash_one(("gid", gid)),
        }
    }
}
