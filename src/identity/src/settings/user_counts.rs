//! User counts: how many of today's users an access rule lets in, and how many a change adds or removes.
//!
//! Users with the same groups pass the same rules. So each distinct set of groups is counted once, and
//! a question costs as much for 100,000 users as for the few hundred sets that they have.

use std::collections::HashMap;

use sojourn_access::AudienceView;
use sojourn_access::impact::AccessChange;
use sojourn_base::error::Result;

use super::Settings;
use crate::users::index::People;
use crate::users::index::people::Headcount;

/// The number of active users (approved and not disabled) for each combination of groups.
#[derive(Debug)]
pub struct UserCounts {
    /// For each distinct set of groups, how many users have it.
    users: Vec<u64>,
    /// For each group, the positions in `users` of the sets that contain it.
    sets_by_group: HashMap<String, Vec<usize>>,
}

impl Settings {
    /// Counts the active users for each combination of groups.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn count_users_by_groups(&self) -> Result<UserCounts> {
        let index = &self.administration.user_index;
        index
            .read(|people| UserCounts::take(people, |headcount| headcount.active))
            .await
    }

    /// Like [`Settings::count_users_by_groups`], but only for users who have a confirmed second factor.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn count_users_with_factor(&self) -> Result<UserCounts> {
        let index = &self.administration.user_index;
        index
            .read(|people| UserCounts::take(people, |headcount| headcount.active_with_factor))
            .await
    }
}

impl UserCounts {
    fn take(people: &People, counted: fn(&Headcount) -> u64) -> Self {
        let mut users = Vec::new();
        let mut sets_by_group: HashMap<&String, Vec<usize>> = HashMap::new();
        for (position, (groups, headcount)) in people.group_sets().iter().enumerate() {
            users.push(counted(headcount));
            for group in groups {
                sets_by_group.entry(group).or_default().push(position);
            }
        }
        let owned = sets_by_group
            .into_iter()
            .map(|(group, sets)| (group.clone(), sets));
        Self {
            users,
            sets_by_group: owned.collect(),
        }
    }

    /// Counts the users who are in at least one of `groups`, or all users if `groups` is empty.
    pub fn count_in(&self, groups: &[String]) -> u64 {
        if groups.is_empty() {
            return self.users.iter().sum();
        }
        self.sum(&self.mark_members(groups))
    }

    /// Counts the users who gain access to at least one target through these changes.
    pub fn count_gains(&self, changes: &[AccessChange]) -> u64 {
        self.count_only_in_first(changes.iter().map(|it| (&it.after, &it.before)))
    }

    /// Counts the users who lose access to at least one target through these changes.
    pub fn count_losses(&self, changes: &[AccessChange]) -> u64 {
        self.count_only_in_first(changes.iter().map(|it| (&it.before, &it.after)))
    }

    fn count_only_in_first<'a>(
        &self,
        pairs: impl Iterator<Item = (&'a AudienceView, &'a AudienceView)>,
    ) -> u64 {
        let mut marks = vec![false; self.users.len()];
        for (first, second) in pairs {
            let (first, second) = (self.mark_admitted(first), self.mark_admitted(second));
            for (position, mark) in marks.iter_mut().enumerate() {
                *mark |= first[position] && !second[position];
            }
        }
        self.sum(&marks)
    }

    /// For each set of groups in `self.users`, whether `audience` admits a user with exactly these groups.
    fn mark_admitted(&self, audience: &AudienceView) -> Vec<bool> {
        let mut marks = vec![true; self.users.len()];
        for groups in &audience.groups {
            for (mark, is_member) in marks.iter_mut().zip(self.mark_members(groups)) {
                *mark &= is_member;
            }
        }
        marks
    }

    /// For each set of groups in `self.users`, whether the set contains at least one of `groups`.
    fn mark_members(&self, groups: &[String]) -> Vec<bool> {
        let mut marks = vec![false; self.users.len()];
        let sets = groups.iter().filter_map(|it| self.sets_by_group.get(it));
        for position in sets.flatten() {
            marks[*position] = true;
        }
        marks
    }

    fn sum(&self, marks: &[bool]) -> u64 {
        let marked = self.users.iter().zip(marks).filter(|it| *it.1);
        marked.map(|it| it.0).sum()
    }
}
