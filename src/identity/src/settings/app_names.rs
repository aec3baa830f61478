//! App names: in every command and form, the name of an app stands for its URL, as in `wiki` or `wiki/hr`.

use sojourn_access::AccessEntries;
use sojourn_access::entries::{list_web_pages, target_of_url};
use sojourn_base::config::{AppConfig, RuleScope, Target};

/// The app whose name is the host of `target`. `None` if an entry or an app really has that host.
pub(super) fn find_named_app<'e>(
    entries: &'e AccessEntries,
    target: &Target,
) -> Option<&'e AppConfig> {
    let RuleScope::Host(host) = &target.scope else {
        return None;
    };
    let mut apps = entries.apps.iter();
    let app = apps.find(|app| app.name.eq_ignore_ascii_case(host))?;
    let mut at_host = entries.rules.entries_for(host);
    let is_host = at_host.any(|entry| entry.target().scope == target.scope)
        || app.scopes().contains(&target.scope);
    (!is_host).then_some(app)
}

/// Replaces the name of an app by its URL: `wiki/hr` becomes `wiki.example.com/hr`. Other targets stay as they are.
///
/// The bare name of an OIDC client without an upstream becomes its sign-in, `app:NAME`.
pub fn resolve_app_name(entries: &AccessEntries, target: Target) -> Target {
    let Some(app) = find_named_app(entries, &target) else {
        return target;
    };
    if app.is_client() && app.route.is_none() && target.is_whole_scope() {
        return RuleScope::App(app.name.clone()).into();
    }
    let callback = list_web_pages(app).into_iter().next();
    let host_of_callback = callback.map(|page| Target::from(page.scope));
    let Some(url) = target_of_url(app).or(host_of_callback) else {
        return target;
    };
    Target {
        scope: url.scope,
        path: format!("{}{}", url.path, target.path),
        methods: target.methods,
    }
}
