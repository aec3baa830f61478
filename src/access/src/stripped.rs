//! Stripped: the spellings of a path at a service that receives it without the app's prefix.
//!
//! Rules name public paths, but such a service reads the rest from its own root. Below `/users`, it may
//! serve `/users/admin` for `/users/x/index.php/admin`. One that knows its prefix may remove it again, as
//! FastAPI does with `root_path`, and serve that page for `/users/users/admin`.

use sojourn_base::config::is_at_or_below;

use super::path_variants::{find_php_script, framework_pages, lenient_path};
use super::ruling::Reading;
use super::{AccessRules, AccessTarget, OTHER_METHOD, RoutedApp, Routes, Routing, ServiceRequest};

/// The rest of a decoded path; `None` unless it is at or below the prefix.
pub(crate) fn below<'p>(path: &'p str, prefix: &str) -> Option<&'p str> {
    path.get(prefix.len()..)
        .filter(|_| is_at_or_below(path, prefix))
}

impl AccessRules {
    /// Whether a request and its `Destination` still mean what was checked once they lose the path of `app`.
    pub fn may_strip(
        &self,
        request: &ServiceRequest<'_>,
        routes: &Routes,
        app: &RoutedApp,
    ) -> bool {
        request.targets().all(|target| {
            let is_of_app =
                matches!(routes.find(target), Routing::App(owner) if owner.name == app.name);
            is_of_app && self.holds_without_prefix(target, &app.route.path)
        })
    }

    /// Whether the rules for a target include those for all pages that it may lead to without `prefix`.
    pub(crate) fn holds_without_prefix(&self, target: &AccessTarget<'_>, prefix: &str) -> bool {
        let Some(rest) = target.path().and_then(|path| below(path, prefix)) else {
            return false;
        };
        let lenient = lenient_path(rest).flatten();
        std::iter::once(rest)
            .chain(lenient.as_deref())
            .all(|received| {
                let pages = list_other_pages(received, prefix);
                pages
                    .iter()
                    .all(|page| self.covers_page(target, prefix, page))
                    && !self.widens_page(target, prefix, received)
            })
    }

    /// Whether a target admits more than the page that a service serves if it removes the prefix again.
    fn widens_page(&self, target: &AccessTarget<'_>, prefix: &str, received: &str) -> bool {
        let Some(rest) = below(received, prefix) else {
            return false;
        };
        let path = format!("{prefix}{rest}");
        let method = target.method.as_deref().unwrap_or(OTHER_METHOD);
        let page = AccessTarget::probe(target.host(), &path, method);
        let admitted = self.rule_on(&page).audience();
        self.rule_on(target).audience().exceeds(&admitted)
    }

    /// As on a whole host, only the rules for paths within the service restrict other spellings.
    fn covers_page(&self, target: &AccessTarget<'_>, prefix: &str, page: &str) -> bool {
        let path = format!("{prefix}/{}", page.trim_start_matches('/'));
        let readings = self.read_framework_paths(target.host(), &path, target.method.as_deref());
        let applied = self.rule_on(target);
        readings
            .iter()
            .flat_map(Reading::deciding)
            .map(|entry| &entry.rule)
            .filter(|rule| rule.target.path.len() > prefix.len() && !rule.policy.is_public())
            .all(|rule| applied.rules().any(|own| own.target == rule.target))
    }
}

/// What a service may serve in place of the path that it receives.
fn list_other_pages(received: &str, prefix: &str) -> Vec<String> {
    let stripped_again = below(received, prefix);
    let mut pages = Vec::from_iter(stripped_again.map(str::to_owned));
    for path in std::iter::once(received).chain(stripped_again) {
        pages.extend(framework_pages(path));
        if let Some(script) = find_php_script(path) {
            let action = &path[script.end..];
            pages.push(action.to_owned());
            pages.push(format!("{}{action}", &path[..script.start]));
        }
    }
    pages
}
