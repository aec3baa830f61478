//! Enclosing rules: a rule for `/api` can restrict the proxied app at `/api/users`, but never opens it.
//!
//! For each method, the app gets the rule that would decide without it, limited to the app's groups. A row cannot
//! demand two memberships, so only the groups that both name pass. If there are none, admins are told what to write.

use sojourn_base::config::{
    Policy, RuleOptions, SettingValues, SettingsProblem, Site, Target, Value, ValueKey,
};

use super::rows::{list_covering, list_within, people_of, policy_for, resolve};
use super::tenants::Tenant;

/// The rules above the path of a proxied app.
pub(super) struct Enclosing<'a> {
    route: &'a Target,
    /// None is public, and those whose groups yield to the app admit everyone.
    rows: SettingValues,
}

impl<'a> Enclosing<'a> {
    pub fn new(
        route: &'a Target,
        complete: &SettingValues,
        inheriting: &[(&Target, &Policy)],
    ) -> Self {
        let applies = |page: &Target, rule: &Policy| {
            page.path.len() < route.path.len() && (page.is_whole_site() || !rule.is_public())
        };
        let mut rows = SettingValues::default();
        // pages inherit from this row if no rule covers them
        if let Some(widest) = route.site.with_wildcards().last() {
            rows.insert_rule(widest.into(), Policy::everyone());
        }
        for (page, rule) in complete.rules().filter(|it| applies(it.0, it.1)) {
            let permits = binding_people(page, rule).with_options(&rule.options());
            rows.insert_rule(page.clone(), rule.clone().with_permits_of(permits));
        }
        for (page, rule) in inheriting.iter().filter(|it| applies(it.0, it.1)) {
            let people = people_of(rule).map(|it| binding_people(page, &it));
            resolve(page, rule, people, &mut rows);
        }
        Self { route, rows }
    }

    /// Replaces all rows above the route by ones that admit at most these people.
    ///
    /// The `view` has a row for the whole host, so no row of a wildcard decides in it.
    pub fn confine(&self, people: &Policy, view: &mut SettingValues) {
        let whole = Target::from(self.route.site.clone());
        let fallback = admit_only(people.clone(), &policy_for(&whole, view));
        for row in view.rules_of(std::iter::once(whole.site.clone())) {
            if row.target.path.len() < self.route.path.len() {
                view.set(&ValueKey::Rule(row.target), Value::UNSET);
            }
        }
        let (path, _) = self.route.path.rsplit_once('/').unwrap_or_default();
        let parent = Target {
            path: path.to_owned(),
            ..whole.clone()
        };
        view.insert_rule(whole, fallback);
        for (page, row) in list_within(&parent, &self.rows) {
            let reaches_app = list_covering(&page, &self.rows)
                .first()
                .is_some_and(|(rule, _)| {
                    !rule.is_whole_site() && (rule.site == page.site || row.restricts())
                });
            if reaches_app {
                view.insert_rule(page, admit_only(common_people(people, &row.people()), &row));
            }
        }
    }
}

/// The people to whom a rule limits the apps below it. The groups of a whole site are a default, and those of a
/// host's path are about another service.
pub(super) fn binding_people(page: &Target, rule: &Policy) -> Policy {
    let is_service = matches!(page.site, Site::Host(_)) && page.methods.is_empty();
    if page.is_whole_site() || is_service && !rule.is_clients_only() {
        Policy::everyone()
    } else {
        rule.people()
    }
}

pub(super) fn common_people(one: &Policy, other: &Policy) -> Policy {
    if !one.restricts() {
        return other.clone();
    }
    let mut common = one.clone();
    common
        .permits
        .retain(|own| other.permits.iter().any(|it| own.implies(it)));
    common
}

/// The row for these people, without its machines, public networks and exemptions.
fn admit_only(people: Policy, row: &Policy) -> Policy {
    let options = RuleOptions {
        public_networks: Vec::new(),
        clients: Vec::new(),
        ..row.options()
    };
    row.plain().with_permits_of(people.with_options(&options))
}

/// Where the `rows` close a proxied app because a `written` rule above it names none of its groups.
pub(super) fn list_conflicts(
    app: &Tenant,
    rows: &SettingValues,
    written: &SettingValues,
) -> Vec<SettingsProblem> {
    if app.is_remnant || !app.claim.is_routed_by_path || app.claim.access.people().is_none() {
        return Vec::new();
    }
    let closed = list_within(&app.url, rows)
        .into_iter()
        .filter(|it| it.1.is_clients_only());
    closed
        .filter_map(|it| describe_conflict(app, &it.0, written))
        .collect()
}

fn describe_conflict(
    app: &Tenant,
    page: &Target,
    written: &SettingValues,
) -> Option<SettingsProblem> {
    let (rule, policy) = list_covering(page, written)
        .into_iter()
        .find(|it| !it.1.is_public() && people_of(it.1).is_some())?;
    let names_groups = binding_people(rule, policy).groups().next().is_some();
    if !names_groups || rule.path.len() >= app.url.path.len() {
        return None;
    }
    let (purpose, target) = if rule.methods.is_empty() {
        let at_host = Target {
            site: page.site.clone(),
            ..rule.clone()
        };
        (
            "to let the app's groups win, repeat that rule for the host",
            at_host,
        )
    } else {
        (
            "to admit the rule's groups, repeat it for the app",
            page.clone(),
        )
    };
    let value = format!("access.{target}={}", policy.to_json()).replace('\'', r"'\''");
    Some(SettingsProblem::new(
        format!(
            "{page} is closed, because the app {} and the rule {rule} have no group in common",
            app.name
        ),
        format!("name a group in both; or, {purpose}: `sojourn settings set '{value}'`"),
    ))
}
