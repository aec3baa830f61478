//! Partial edits: a command that names only conditions admits no other users, and one that names only a group lifts no
//! condition.
//!
//! Either could, because it makes the table copy a wildcard's rule for `/admin` to a host. There, the copy outranks the
//! rules for the whole host.

use sojourn_base::config::{
    Demand, Member, Policy, RuleOptions, SettingValues, SettingsProblem, Target, ValueKey,
};
use sojourn_base::error::Result;

use super::AccessChange;
use crate::edit::{EditKind, Intent};
use crate::table::Table;
use crate::table::rows::policy_for;
use crate::{Audience, invalid_setting};

/// The only part of access that a command names.
#[derive(Clone, Copy)]
pub(super) enum PartialEdit {
    /// New conditions of apps, such as MFA. They may relax inherited ones.
    Conditions,
    /// Who is admitted, as with `sojourn group allow`.
    Groups,
}

impl PartialEdit {
    /// `asked` are the values after the change, before `edit` completes them.
    pub fn find(
        old_values: &SettingValues,
        asked: &SettingValues,
        intent: &Intent,
    ) -> Option<Self> {
        // a restored node closes by itself what its rules would open
        if intent.kind != EditKind::Command || intent.is_startup {
            return None;
        }
        let changed = old_values.differences(asked);
        let adds_condition = |key| !old_values.contains(key) && sets_condition(key, asked);
        if intent.names_only_groups {
            Some(Self::Groups)
        } else if !changed.is_empty() && changed.iter().all(adds_condition) {
            Some(Self::Conditions)
        } else {
            None
        }
    }

    /// Refuses the `changes` from the first of the `tables` to the second if they open a page by the other part.
    pub fn check(self, changes: &[AccessChange], tables: [&Table; 2]) -> Result<()> {
        for change in changes.iter().filter(|change| change.opens) {
            let Ok(page) = Target::parse(&change.target) else {
                continue;
            };
            let [before, after] = tables.map(|table| self.find_unnamed_part(&page, table));
            if after.exceeds(&before) {
                let problem = SettingsProblem::new(
                    format!(
                        "this change would also open {page} to {} (before: {})",
                        change.after, change.before
                    ),
                    "first give that page a rule of its own with `sojourn settings allow`",
                );
                return Err(invalid_setting("", problem));
            }
        }
        Ok(())
    }

    /// Those whom `page` would admit if the named part kept nobody out.
    fn find_unnamed_part(self, page: &Target, table: &Table) -> Audience {
        let policy = policy_for(page, &table.rows);
        let options = policy.options();
        let unnamed = match self {
            Self::Conditions => policy.with_options(&RuleOptions {
                demand: Demand::default(),
                networks: Vec::new(),
                ..options
            }),
            Self::Groups => Policy::everyone().with_options(&RuleOptions {
                demand: options.demand,
                networks: options.networks,
                ..RuleOptions::default()
            }),
        };
        Audience::from(&unnamed)
    }
}

/// Whether `key` is a condition of an app, and keeps somebody out with these `values`.
fn sets_condition(key: &ValueKey, values: &SettingValues) -> bool {
    let Some(aspect) = key.member().and_then(Member::aspect) else {
        return false;
    };
    let app = values.read_app(key.name()).ok().flatten();
    app.is_some_and(|app| app.access.conditions().restricting().has(aspect))
}
