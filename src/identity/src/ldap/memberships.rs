//! Memberships: the groups of a user, also through nested groups, which may form cycles.

use std::collections::{HashMap, HashSet};

use sojourn_base::config::group_name_error;

use super::distinguished_name::normalize;
use super::read::Group;
use super::skip::{Reason, Skip};

pub(super) struct Memberships {
    /// The groups that name each normalised DN as a member, by their positions.
    parents: HashMap<String, Vec<usize>>,
    /// For each group: its normalised DN, and the name that its members get, if any.
    groups: Vec<(String, Option<String>)>,
}

impl Memberships {
    /// Adds the selected groups that cannot be used to `skipped`.
    ///
    /// Namesakes are not merged: whoever may create a group in some unit could otherwise join any group.
    pub fn new(provider: &str, listed: &[Group], skipped: &mut Vec<Skip>) -> Self {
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
            let problem = if group.name.is_empty() || group_name_error(&name).is_some() {
                Some(Reason::GroupName)
            } else {
                (counts.get(&*group.name) > Some(&1)).then_some(Reason::GroupNamesake)
            };
            let problem = problem.filter(|_| group.is_selected);
            skipped.extend(problem.map(|reason| Skip::new(&group.dn, "", reason)));
            let is_used = group.is_selected && problem.is_none();
            groups.push((normalize(&group.dn), is_used.then_some(name)));
        }
        Self { parents, groups }
    }

    /// The groups of the entry with this DN, with the provider's prefix.
    pub fn groups_of(&self, dn: &str) -> Vec<&str> {
        let dn = normalize(dn);
        let mut names = Vec::new();
        let mut seen = HashSet::new();
        let mut members = vec![&dn];
        while let Some(member) = members.pop() {
            for &at in self.parents.get(member).into_iter().flatten() {
                if seen.insert(at) {
                    let (dn, name) = &self.groups[at];
                    names.extend(name.as_deref());
                    members.push(dn);
                }
            }
        }
        names
    }
}
