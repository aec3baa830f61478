//! Upgrade: keeps the cluster's upgrade to data format 11 from granting or revoking access by itself.
//!
//! From that format, a sync finds more users, groups and disabled entries. For example, it
//! reads POSIX groups. The first such sync records these *findings*, and holds their effects until an
//! operator confirms. What appears in the directory later applies at once.
//!
//! The record has at most three findings for each user and two for each group. Only `SameName` findings
//! outlast the confirmation.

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

/// A fact that the first sync after the upgrade to format 11 has newly found, held until confirmed.
///
/// Users are identified by stable ID. The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum UpgradeFinding {
    User(Fingerprint),
    Mark(Fingerprint),
    Username(Fingerprint),
    /// Only older programs store it. It holds nothing, because a first password stamp needs no confirmation.
    Stamp(Fingerprint, Fingerprint),
    /// A group that format 10 did not read, or that now has more members.
    /// Identified by name, as in access rules.
    Group(Fingerprint),
    /// A newly found group with the same name as one that format 10 read; see [`leave_out_same_name_groups`].
    SameName(Fingerprint),
}

impl UpgradeFinding {
    /// Whether this finding stays stored even after an operator has confirmed the upgrade's changes.
    ///
    /// Only `SameName` does, while the name is in `older_groups`. Once the older group is gone, the newer
    /// group waits for a confirmation like any other finding.
    pub fn is_lasting(self, older_groups: &BTreeSet<Fingerprint>) -> bool {
        matches!(self, Self::SameName(name) if older_groups.contains(&name))
    }
}

pub(super) type UpgradeFindings = BTreeSet<UpgradeFinding>;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Upgrade {
    /// The cluster still writes data format 10, so syncs ignore all that only format 11 reads.
    Incomplete,
    BeforeFirstSync,
    /// A sync has run since the upgrade to format 11. Has the findings that are still held; often none.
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

    /// The upgrade findings that still need a confirmation, given this read of the directory.
    ///
    /// `None` while the cluster writes format 10, in which findings cannot be stored.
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

    /// Removes the unconfirmed upgrade findings from `listing`, so that the plan ignores them.
    ///
    /// Example: a POSIX group that only format 11 reads gets no members until an operator confirms.
    pub fn withhold(&self, listing: &mut Listing, accounts: &[Account]) {
        let enabled = accounts.iter().filter(|it| !it.row.user.disabled);
        let links = enabled.filter_map(|account| account.link.as_ref());
        let subjects: HashSet<&str> = links.map(|link| &*link.subject).collect();
        listing.people.retain_mut(|person| {
            let has_access = person.ids().any(|id| subjects.contains(id));
            if has_access || *self == Self::Incomplete {
                self.withhold_mark(person);
            }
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

/// The names of the groups that `group_filter` selects and that syncs already read in data format 10.
pub(super) fn list_older_groups(listing: &Listing) -> BTreeSet<Fingerprint> {
    let older = listing
        .groups
        .iter()
        .filter(|it| it.is_selected && it.since == Since::Format10);
    older.map(|it| Fingerprint::of(&it.name)).collect()
}

/// Ignores each group that the upgrade has newly found if an older group has the same name.
///
/// Example: a POSIX copy of `staff`. Otherwise the name would be ambiguous, so nobody could join `staff` any
/// more, and a stale copy would keep former members in the group.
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
    /// For a sign-in: `person` without unconfirmed upgrade findings; `None` if their entry is disabled.
    ///
    /// Only a held disabled flag is removed. A user whose whole entry is held has no
    /// enabled, linked account, and so cannot sign in anyway.
    pub(super) fn in_effect(&self, mut person: Person) -> Option<Person> {
        let record = Record::load(&self.state, UPGRADE_RECORD);
        let upgrade = Upgrade::of(&record, self.log.format());
        upgrade.withhold_mark(&mut person);
        person.disabled.is_none().then_some(person)
    }
}
