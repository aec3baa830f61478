//! Upgrade: keeps the step to format 11 from giving or taking access.
//!
//! From that format, a sync finds more users, groups, marks of disabling and password stamps. Those of the
//! first such sync are recorded, and wait for a confirmation. Later ones apply at once. The record has at
//! most four findings for each user and two for each group. Only namesakes outlast the confirmation.

use std::collections::{BTreeSet, HashSet};

use serde::{Deserialize, Serialize};
use sojourn_store::state::format;

use super::Ldap;
use super::accounts::Account;
use super::entry::{Person, Since};
use super::read::Listing;
use super::record::{Fingerprint, Record};
use super::skip::{Reason, Skip};
use crate::Profile;

pub(super) const UPGRADE_RECORD: &str = "ldap_upgrade";

/// The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum UpgradeFinding {
    User(Fingerprint),
    Mark(Fingerprint),
    Username(Fingerprint),
    /// With its value, so that the next change of the password applies at once.
    Stamp(Fingerprint, Fingerprint),
    /// By its name, which access rules use.
    Group(Fingerprint),
    /// A newer group with the name of an older one; see [`leave_out_same_name_groups`].
    SameName(Fingerprint),
}

impl UpgradeFinding {
    /// Once the older group is gone, its namesake waits for a confirmation like any finding.
    pub fn is_lasting(self, older_groups: &BTreeSet<Fingerprint>) -> bool {
        matches!(self, Self::SameName(name) if older_groups.contains(&name))
    }
}

pub(super) type UpgradeFindings = BTreeSet<UpgradeFinding>;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Upgrade {
    /// The cluster writes format 10.
    Incomplete,
    BeforeFirstSync,
    /// With what still waits.
    Recorded(UpgradeFindings),
}

impl Upgrade {
    pub fn of(record: &Record, cluster_format: u32) -> Self {
        if cluster_format < format::LDAP_DIALECTS {
            return Self::Incomplete;
        }
        record
            .decode()
            .map_or(Self::BeforeFirstSync, Self::Recorded)
    }

    /// What waits after this read; `None` while nothing can be recorded.
    pub fn findings_after(&self, listing: &Listing) -> Option<UpgradeFindings> {
        match self {
            Self::Incomplete => None,
            Self::BeforeFirstSync => Some(list_findings(listing)),
            Self::Recorded(findings) => {
                // a missing entry keeps its findings, because the read may be partial
                let mut findings = findings.clone();
                let active = listing.people.iter().filter(|it| it.disabled.is_none());
                for id in active.flat_map(Person::ids) {
                    findings.remove(&UpgradeFinding::Mark(Fingerprint::of(id)));
                }
                Some(findings)
            }
        }
    }

    /// Removes all that waits from the listing.
    pub fn withhold(&self, listing: &mut Listing, accounts: &[Account]) {
        let enabled = accounts.iter().filter(|it| !it.row.user.disabled);
        let links = enabled.filter_map(|account| account.link.as_ref());
        let subjects: HashSet<&str> = links.map(|link| &*link.subject).collect();
        listing.people.retain_mut(|person| {
            let has_access = person.ids().any(|id| subjects.contains(id));
            if has_access || *self == Self::Incomplete {
                self.withhold_mark(person);
            }
            self.withhold_stamp(person);
            if *self == Self::Incomplete && person.profile_since == Since::Format11 {
                person.profile = Profile::default();
            }
            if self.waits_for(person, UpgradeFinding::Username) {
                person.newer_username = None;
            }
            if person.since == Since::Format10 || !self.waits_for(person, UpgradeFinding::User) {
                return true;
            }
            // an account with an older link stays, and keeps its email address
            person.has_substitute_email = true;
            if !has_access {
                listing
                    .skipped
                    .push(Skip::new(&person.dn, "", Reason::WaitsForUpgrade));
            }
            has_access
        });
        for group in &mut listing.groups {
            let name = Fingerprint::of(&group.name);
            let is_newer = group.is_selected && group.since == Since::Format11;
            if self.waits(UpgradeFinding::Group(name))
                || is_newer && self.waits(UpgradeFinding::SameName(name))
            {
                group.newer_members.clear();
                if is_newer {
                    group.is_selected = false;
                    listing
                        .skipped
                        .push(Skip::new(&group.dn, "", Reason::WaitsForUpgrade));
                }
            }
        }
    }

    fn withhold_mark(&self, person: &mut Person) {
        if person.disabled == Some(Since::Format11) && self.waits_for(person, UpgradeFinding::Mark)
        {
            person.disabled = None;
        }
    }

    fn withhold_stamp(&self, person: &mut Person) {
        let stamp = Fingerprint::of(&person.password_stamp);
        if person.stamp_since == Since::Format11
            && self.waits_for(person, |id| UpgradeFinding::Stamp(id, stamp))
        {
            person.password_stamp.clear();
        }
    }

    fn waits_for(&self, person: &Person, finding: impl Fn(Fingerprint) -> UpgradeFinding) -> bool {
        person
            .ids()
            .any(|id| self.waits(finding(Fingerprint::of(id))))
    }

    fn waits(&self, finding: UpgradeFinding) -> bool {
        match self {
            Self::Incomplete | Self::BeforeFirstSync => true,
            Self::Recorded(findings) => findings.contains(&finding),
        }
    }
}

/// The names of the selected groups that format 10 finds.
pub(super) fn list_older_groups(listing: &Listing) -> BTreeSet<Fingerprint> {
    let older = listing
        .groups
        .iter()
        .filter(|it| it.is_selected && it.since == Since::Format10);
    older.map(|it| Fingerprint::of(&it.name)).collect()
}

/// Lets a group keep its name against one that the upgrade has found, such as a POSIX copy of it.
///
/// Otherwise nobody could join it any more, and a stale copy would keep those in it who have left.
pub(super) fn leave_out_same_name_groups(listing: &mut Listing, findings: &UpgradeFindings) {
    let older = list_older_groups(listing);
    for group in listing
        .groups
        .iter_mut()
        .filter(|it| it.since == Since::Format11)
    {
        let name = Fingerprint::of(&group.name);
        if older.contains(&name) && findings.contains(&UpgradeFinding::SameName(name)) {
            group.is_selected = false;
        }
    }
}

fn list_findings(listing: &Listing) -> UpgradeFindings {
    let mut findings = UpgradeFindings::new();
    for person in &listing.people {
        let id = Fingerprint::of(&person.id);
        if person.since == Since::Format11 {
            findings.insert(UpgradeFinding::User(id));
        }
        if person.disabled == Some(Since::Format11) {
            findings.insert(UpgradeFinding::Mark(id));
        }
        if person.newer_username.is_some() {
            findings.insert(UpgradeFinding::Username(id));
        }
        if person.stamp_since == Since::Format11 {
            findings.insert(UpgradeFinding::Stamp(
                id,
                Fingerprint::of(&person.password_stamp),
            ));
        }
    }
    let older = list_older_groups(listing);
    for group in &listing.groups {
        let name = Fingerprint::of(&group.name);
        if group.since == Since::Format11 || !group.newer_members.is_empty() {
            findings.insert(UpgradeFinding::Group(name));
        }
        if group.since == Since::Format11 && older.contains(&name) {
            findings.insert(UpgradeFinding::SameName(name));
        }
    }
    findings
}

impl Ldap {
    /// The person without what waits; `None` if their entry is disabled.
    ///
    /// A user who waits as a whole has no enabled account that is linked, and so cannot sign in.
    pub(super) fn in_effect(&self, mut person: Person) -> Option<Person> {
        let record = Record::load(&self.state, UPGRADE_RECORD);
        let upgrade = Upgrade::of(&record, self.log.format());
        upgrade.withhold_mark(&mut person);
        upgrade.withhold_stamp(&mut person);
        person.disabled.is_none().then_some(person)
    }
}
