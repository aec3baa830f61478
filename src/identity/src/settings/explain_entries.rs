//! The steps of an access check that are about the entries themselves: one is missing, closed, or adds a condition.

use sojourn_access::entries::target_of_url;
use sojourn_access::{AccessEntries, Entry, Ruling};
use sojourn_base::config::{Aspect, Config, RuleScope};
use sojourn_base::error::shell_word::quote;
use sojourn_base::limits;

use super::access_check::AccessReason;
use super::access_step::AccessStep;
use super::views::name_entry;

/// The host that an access check asks about.
pub(super) struct AskedHost {
    /// In lower case, and without the port.
    pub name: String,
    /// The scheme, the host and the port.
    pub origin: String,
}

impl AskedHost {
    fn list_entries<'e>(&self, entries: &'e AccessEntries) -> Vec<&'e Entry> {
        let scope = RuleScope::Host(self.name.clone());
        let with_wildcards = entries.rules.entries_for(&self.name);
        with_wildcards
            .filter(|entry| entry.target().scope == scope)
            .collect()
    }

    /// The command that adds an app here, without its groups.
    fn suggest_app(&self) -> String {
        let is_valid = RuleScope::of_app(&self.name).is_some();
        let name = if is_valid && self.name.len() <= limits::APP_NAME_BYTES_MAX {
            self.name.as_str()
        } else {
            "NAME"
        };
        format!("sojourn app add {name} --url {}", self.origin)
    }

    fn is_return_host(&self, config: &Config) -> bool {
        let covers = |domain: &String| {
            let without_port = domain.split(':').next().unwrap_or_default();
            let domain = without_port.trim_prefix('*');
            let is_below = domain.starts_with('.') && self.name.ends_with(domain);
            is_below || domain == self.name
        };
        config.public_url.host() == self.name || config.web.redirect_domains.iter().any(covers)
    }
}

/// What to do about a denial that no user can overcome. `host` is `None` if the question names an app.
pub(super) fn explain_denial(
    reason: AccessReason,
    ruling: &Ruling<'_>,
    host: Option<&AskedHost>,
    entries: &AccessEntries,
) -> Option<AccessStep> {
    if reason == AccessReason::Closed {
        let closed = ruling.entries().find(|entry| entry.policy().is_closed())?;
        return Some(explain_closed(closed, entries));
    }
    let host = host?;
    let is_uncovered = matches!(
        reason,
        AccessReason::NoRuleForHost | AccessReason::NoRuleForPath
    );
    is_uncovered.then(|| explain_uncovered(ruling, &host.name, host.origin.clone(), entries))
}

/// What opens a page that no entry covers. `origin` has the scheme, the `host` and the port.
pub fn explain_uncovered(
    ruling: &Ruling<'_>,
    host: &str,
    origin: String,
    entries: &AccessEntries,
) -> AccessStep {
    let name = host.to_owned();
    let host = AskedHost { name, origin };
    if !ruling.lacks_rule_for_host() {
        return explain_uncovered_path(&host, entries);
    }
    let command = host.suggest_app();
    let detail = format!("`{command} --allow-everyone` opens it to every approved user");
    AccessStep::new(false, format!("no app is at {}", host.name), detail)
}

fn explain_closed(entry: &Entry, entries: &AccessEntries) -> AccessStep {
    let owners = entries.owners(entry.target()).into_iter();
    let mut apps = owners.filter_map(|name| entries.app(name));
    if let Some(app) = apps.find(|app| app.is_closed) {
        let name = &app.name;
        let detail = format!("`sojourn app open {name}` opens it again");
        return AccessStep::new(false, format!("the app {name} is closed"), detail);
    }
    if let Some(name) = &entry.app {
        let detail = format!("`sojourn app set {name} --allow GROUPS` opens it");
        return AccessStep::new(false, format!("the app {name} has no groups"), detail);
    }
    let target = entry.target();
    let key = quote(&format!("access.{target}"));
    let detail = format!("`sojourn settings unset {key}` ends it, as does a new app or rule there");
    AccessStep::new(false, format!("the rule for {target} is closed"), detail)
}

fn explain_uncovered_path(host: &AskedHost, entries: &AccessEntries) -> AccessStep {
    let at_host = host.list_entries(entries).into_iter();
    let apps = at_host.filter_map(|entry| entries.app(entry.app.as_deref()?));
    // an OIDC client never has the whole host
    let app = apps
        .filter(|app| !app.is_client())
        .min_by_key(|app| &app.name);
    let by_rule = format!("`sojourn settings allow {} --groups GROUPS`", host.name);
    match app.and_then(|app| Some((&app.name, target_of_url(app)?))) {
        Some((name, url)) => AccessStep::new(
            false,
            format!("the app {name} covers only {url}"),
            format!(
                "`sojourn app set {name} --whole-host` (whole_host = true) gives it the rest of its host, and \
                 {by_rule} gives that to others"
            ),
        ),
        None => AccessStep::new(
            false,
            format!("no rule covers all of {}", host.name),
            format!("{by_rule} adds one"),
        ),
    }
}

/// Names the entry that each wanted inherited condition comes from.
pub(super) fn list_inherited_steps(
    ruling: &Ruling<'_>,
    is_wanted: impl Fn(Aspect) -> bool,
) -> Vec<AccessStep> {
    let mut steps = Vec::new();
    for inherited in ruling.inherited_conditions() {
        if !is_wanted(inherited.condition.aspect()) {
            continue;
        }
        let aspect = inherited.condition.aspect().name();
        let source = name_entry(inherited.entry);
        let summary = format!("the condition {aspect} comes from {source}");
        let detail = format!("conditions add up; exempt = [\"{aspect}\"] drops this one");
        let step = AccessStep::new(true, summary, detail);
        if !steps.contains(&step) {
            steps.push(step);
        }
    }
    steps
}

/// Says so if a host has rules but no app, or if users cannot return there after signing in.
///
/// Neither a rule nor an OIDC client's callback makes a host a return URL. A rule's host may also be misspelled.
pub(super) fn describe_host(
    host: &AskedHost,
    ruling: &Ruling<'_>,
    entries: &AccessEntries,
    config: &Config,
) -> Option<AccessStep> {
    let name = &host.name;
    let at_host = host.list_entries(entries);
    let has_app = at_host.iter().any(|entry| entry.app.is_some());
    let audience = ruling.audience().to_view();
    let is_covered = ruling.entries().next().is_some();
    let needs_sign_in = is_covered && !audience.public && !audience.has_no_people();
    if !needs_sign_in || host.is_return_host(config) {
        let has_only_rules = !at_host.is_empty() && !has_app;
        return has_only_rules.then(|| AccessStep::new(true, format!("no app is at {name}"), ""));
    }
    let remedy = "add the host to web.redirect_domains";
    if has_app {
        let summary = format!("with forward auth, users cannot return to {name} after signing in");
        return Some(AccessStep::new(true, summary, remedy));
    }
    let summary = format!("no app is at {name}, so users cannot return there after signing in");
    let detail = format!("{remedy}, or run `{}`", host.suggest_app());
    Some(AccessStep::new(true, summary, detail))
}
