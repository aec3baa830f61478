//! Confirmation: keeps an upgrade from granting or revoking access by itself.
//!
//! A release may find more in a directory than the one that has synced it, such as POSIX groups or
//! `nsAccountLock`. Until an operator confirms one sync, syncs then grant nothing, and the marks of disabling
//! in question are ignored, also at a sign-in. Other leavers and new passwords take effect as always.
//!
//! Syncs and sign-ins go by the stored record alone, so they need no migration to have run.

use std::collections::{BTreeSet, HashSet};

use serde::{Deserialize, Serialize};

use super::accounts::Account;
use super::entry::{DisabledBy, Person};
use super::plan::Plan;
use super::read::Listing;
use super::record::{Fingerprint, Record};
use super::rules::Rules;
use super::skip::Reason;

pub(super) const CONFIRMATION_RECORD: &str = "ldap_upgrade";

/// Something that a sync has newly found after an upgrade.
///
/// Users are identified by stable ID, and groups by name. The log stores the number of each variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Finding {
    User(Fingerprint),
    Mark(Fingerprint),
    Username(Fingerprint),
    /// It holds nothing, because a first password stamp needs no confirmation.
    Stamp(Fingerprint, Fingerprint),
    Group(Fingerprint),
    /// A POSIX copy of a group that was synced before. Only this finding outlasts the confirmation.
    SameName(Fingerprint),
}

pub(super) type Findings = BTreeSet<Finding>;

/// What no operator has confirmed.
#[derive(Debug)]
pub(super) enum Unconfirmed {
    /// The directory has no record, so it is unknown what its last sync has missed.
    Everything,
    /// Usually none.
    Only(Findings),
}

impl Unconfirmed {
    pub fn nothing() -> Self {
        Self::Only(Findings::new())
    }

    pub fn of(record: &Record) -> Self {
        record.decode().map_or(Self::Everything, Self::Only)
    }

    fn includes(&self, finding: Finding) -> bool {
        match self {
            Self::Everything => true,
            Self::Only(findings) => findings.contains(&finding),
        }
    }

    /// Whether syncs must wait for a confirmation, whatever the directory has.
    pub fn holds_all_syncs(&self) -> bool {
        match self {
            Self::Everything => true,
            Self::Only(findings) => findings.iter().any(|finding| match finding {
                Finding::User(_) | Finding::Mark(_) | Finding::Username(_) | Finding::Group(_) => {
                    true
                }
                Finding::Stamp(..) | Finding::SameName(_) => false,
            }),
        }
    }

    /// Whether this sync must wait. Call it after [`Self::leave_out_copies`].
    ///
    /// It also must if a POSIX copy would replace its original: a stale copy would let former members back in.
    pub fn holds_sync(&self, listing: &Listing) -> bool {
        let mut groups = listing.groups.iter();
        self.holds_all_syncs()
            || groups.any(|group| {
                let copy = Finding::SameName(Fingerprint::of(&group.name));
                group.is_posix && group.is_selected && self.includes(copy)
            })
    }

    /// Ignores the POSIX copies of groups that were synced before. Returns the findings that keep it so.
    ///
    /// Otherwise the name would be ambiguous, and nobody could join the group any more.
    pub fn leave_out_copies(&self, listing: &mut Listing) -> Findings {
        let selected = listing.groups.iter().filter(|group| group.is_selected);
        let originals: Findings = selected
            .filter(|group| !group.is_posix)
            .map(|group| Finding::SameName(Fingerprint::of(&group.name)))
            .collect();
        let mut lasting = match self {
            Self::Everything => Findings::new(),
            Self::Only(findings) => findings & &originals,
        };
        for group in listing.groups.iter_mut().filter(|group| group.is_posix) {
            let copy = Finding::SameName(Fingerprint::of(&group.name));
            if originals.contains(&copy) && self.includes(copy) {
                group.is_selected = false;
                lasting.insert(copy);
            }
        }
        lasting
    }

    /// Treats the entry as active if its mark of disabling is unconfirmed. Active Directory's marks never are.
    pub fn ignore_mark(&self, person: &mut Person) {
        let is_unconfirmed = |id: &str| self.includes(Finding::Mark(Fingerprint::of(id)));
        if person.disabled == Some(DisabledBy::OtherMark) && person.ids().any(is_unconfirmed) {
            person.disabled = None;
        }
    }

    /// Ignores the unconfirmed marks of those entries that have an enabled account.
    pub fn ignore_marks(&self, listing: &mut Listing, accounts: &[Account]) {
        let enabled = accounts.iter().filter(|account| !account.row.user.disabled);
        let links = enabled.filter_map(|account| account.link.as_ref());
        let subjects: HashSet<&str> = links.map(|link| &*link.subject).collect();
        for person in &mut listing.people {
            if person.ids().any(|id| subjects.contains(id)) {
                self.ignore_mark(person);
            }
        }
    }
}

/// Keeps users in their groups if a newly found group may be why they would leave one.
///
/// Such a group can make a name ambiguous, or displace another for a user who is in too many.
pub(super) fn keep_displaced_groups(plan: &mut Plan, rules: &Rules) {
    let mut reasons = plan.skipped.iter().map(|skip| skip.reason);
    if !reasons.any(|reason| matches!(reason, Reason::GroupSameName | Reason::TooManyGroups)) {
        return;
    }
    for step in &mut plan.steps {
        let lost = step.lost_groups(&rules.directory);
        if !lost.is_empty() {
            step.keep_groups(lost);
        }
    }
    plan.steps.retain(|step| step.is_needed(&rules.directory));
}
