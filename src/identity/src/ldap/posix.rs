//! POSIX groups: their members are named by `uid`, or have the group's `gidNumber` (RFC 2307).

use std::collections::HashMap;

use super::dialects::is_private_group;
use super::distinguished_name::first_value;
use super::entry::Entry;

/// An index of the directory's users by `uid` and `gidNumber`, for finding the members of POSIX groups.
#[derive(Default)]
pub(super) struct PosixUsers {
    /// For each user, the DN and the sorted values of `uid`.
    users: Vec<(String, Vec<String>)>,
    /// The position in `users` for each `uid`.
    ///
    /// `None` if several users have the `uid`, so that nobody gets the groups of a user with the same name.
    by_uid: HashMap<String, Option<usize>>,
    by_gid: HashMap<String, Vec<usize>>,
}

impl PosixUsers {
    pub fn add(&mut self, user: &Entry) {
        let at = self.users.len();
        let mut uids: Vec<String> = user.texts("uid").map(str::to_owned).collect();
        uids.sort_unstable();
        for uid in &uids {
            let known = self.by_uid.entry(uid.clone());
            known.and_modify(|it| *it = None).or_insert(Some(at));
        }
        if let Some(gid) = user.texts("gidNumber").next() {
            self.by_gid.entry(gid.to_owned()).or_default().push(at);
        }
        self.users.push((user.dn.clone(), uids));
    }

    /// The DNs of a POSIX group's members: the users in `memberUid` (case-sensitive) or with its `gidNumber`.
    ///
    /// The user `ada` does not join her private group `cn=ada` by `gidNumber`. The second value counts such
    /// users, so that the caller can limit the work.
    pub fn members_of(&self, group: &Entry) -> (Vec<&str>, usize) {
        let name = first_value(&group.dn);
        let mut owners = 0;
        let listed = group
            .texts("memberUid")
            .filter_map(|uid| *self.by_uid.get(uid)?);
        let mut members: Vec<&str> = listed.map(|at| self.users[at].0.as_str()).collect();
        for &at in self
            .by_gid
            .get(group.text("gidNumber"))
            .into_iter()
            .flatten()
        {
            let (dn, uids) = &self.users[at];
            let nearest = uids.get(uids.partition_point(|uid| *uid < name));
            if is_private_group(&name, nearest.into_iter().map(String::as_str)) {
                owners += 1;
            } else {
                members.push(dn);
            }
        }
        (members, owners)
    }
}
