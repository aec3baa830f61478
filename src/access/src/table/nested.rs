//! Nested rules: finds the hosts that the inner one of two wildcard rules does not restrict.
//!
//! Of `/admin` and `/admin/keys`, only the outer rule reaches an app with groups. Existing files must keep their
//! meaning, so the table leaves that gap. Commands cannot widen it, and admins are told how to close it.

use std::collections::BTreeSet;

use sojourn_base::config::{OwnAccess, Policy, SettingValues, SettingsProblem, Site, Target};

use super::rows::{list_covering, tighten, with_conditions_of};
use crate::Audience;

/// Gaps that one report names.
pub const GAPS_MAX: usize = 10;

/// A page that is more open than the wildcard's rule for it.
pub struct Gap {
    pub page: Target,
    pub rule: Target,
    /// The rule for the page that closes the gap.
    remedy: Policy,
}

impl Gap {
    pub fn command(&self) -> String {
        let value = format!("access.{}={}", self.page, self.remedy.to_json());
        format!("sojourn settings set '{}'", value.replace('\'', r"'\''"))
    }

    pub fn to_warning(&self) -> SettingsProblem {
        SettingsProblem::new(
            format!(
                "{} is more open than the nested rule {}",
                self.page, self.rule
            ),
            format!(
                "repeat that rule for {} in the file, or run `{}`",
                self.page.site,
                self.command()
            ),
        )
    }
}

/// The gaps in the `rows` of a table. A complete rule that somebody has `written` for a host is meant to outrank
/// its wildcards.
pub fn list_gaps(rows: &SettingValues, written: &SettingValues) -> Vec<Gap> {
    let mut nested = rows
        .rules()
        .filter(|(rule, _)| is_nested(rule, rows))
        .peekable();
    if nested.peek().is_none() {
        return Vec::new();
    }
    let sites: BTreeSet<&Site> = rows.rules().map(|(row, _)| &row.site).collect();
    let sites: Vec<(&Site, Vec<Site>)> = sites
        .into_iter()
        .map(|site| (site, site.wildcards().collect()))
        .collect();
    let mut gaps = Vec::new();
    for (rule, _) in nested {
        let below = sites
            .iter()
            .filter(|(_, wildcards)| wildcards.contains(&rule.site));
        gaps.extend(below.filter_map(|(site, _)| find_gap(rule, site, rows, written)));
    }
    gaps
}

fn is_nested(rule: &Target, rows: &SettingValues) -> bool {
    matches!(rule.site, Site::Subdomains(_))
        && list_covering(rule, rows).into_iter().any(|outer| {
            outer.target != rule && !outer.target.is_whole_site() && outer.policy.restricts()
        })
}

fn find_gap(
    rule: &Target,
    site: &Site,
    rows: &SettingValues,
    written: &SettingValues,
) -> Option<Gap> {
    let page = Target {
        site: site.clone(),
        ..rule.clone()
    };
    let (own, inherited): (Vec<_>, Vec<_>) = list_covering(&page, rows)
        .into_iter()
        .partition(|row| row.target.site == *site);
    let row = own.first()?.policy;
    let inner = inherited.first().filter(|row| row.target == rule)?.policy;
    let mut outranking = own.iter().filter_map(|row| written.policy_at(row.target));
    if written.policy_at(&page).is_some() || outranking.any(|policy| !policy.inherits) {
        return None;
    }
    let is_wider = Audience::from(&row.people()).exceeds(&Audience::from(&inner.people()));
    if !is_wider && tighten(row, &OwnAccess::of(inner)) == *row {
        return None;
    }
    let people = if is_wider { inner } else { row }.people();
    Some(Gap {
        page,
        rule: rule.clone(),
        remedy: people.with_options(&with_conditions_of(inner.options(), &row.options())),
    })
}
