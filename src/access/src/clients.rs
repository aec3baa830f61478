//! Clients: which rules decide who may sign in to an OIDC client.
//!
//! A client with a rule of its own, `app:NAME`, is judged by it alone. Otherwise its callback stands for
//! it, and the rules for that host and path apply. A callback on the user's own device says nothing about
//! the app, and a program there can use the tokens at the app's other hosts. So for it, the rules for all
//! URLs of the app apply. The device flow has no callback, and is judged in the same way.

use sojourn_base::config::{AccessRule, AppConfig, Demand, is_local_url};

use super::ruling::{RuleMatch, Ruling};
use super::scope_rules::{PathMatch, ScopeRules};
use super::{AccessRules, AccessTarget, path_variants};

/// Stands for the callback in a sign-in by the device flow. Grants store it.
pub const DEVICE_CALLBACK: &str = "urn:sojourn:device";

/// What the rules need to know of a client.
#[derive(Debug, Clone, Copy)]
pub struct OidcClient<'a> {
    pub name: &'a str,
    /// Where people open it; may be empty.
    pub url: &'a str,
    pub callbacks: &'a [String],
}

/// Whether a user may sign in to an OIDC client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppAccess {
    Allowed,
    /// Only after an admin approved the account.
    Waiting,
    /// Only after the user has authenticated like this.
    StepUpRequired(Demand),
    /// Not from the client's IP address.
    OutsideNetworks,
    Forbidden,
}

impl<'a> From<&'a AppConfig> for OidcClient<'a> {
    fn from(app: &'a AppConfig) -> Self {
        Self {
            name: &app.name,
            url: &app.url,
            callbacks: &app.connection.callbacks,
        }
    }
}

impl AccessRules {
    /// The rules for a sign-in that returns to `callback`, and for the tokens that it gave. If the client
    /// no longer has this callback, those for all its present ones apply.
    pub fn rule_on_sign_in(&self, client: OidcClient<'_>, callback: &str) -> Ruling<'_> {
        if let Some(own) = self.by_app.get(client.name) {
            return Ruling([RuleMatch::Rule(own)].into());
        }
        let callbacks = client.callbacks.iter().map(String::as_str);
        if is_on_device(callback) {
            let urls = callbacks.chain(Some(client.url).filter(|url| !url.is_empty()));
            let has_no_url = client.callbacks.is_empty() && client.url.is_empty();
            let urls = urls.chain(has_no_url.then_some(callback));
            return urls.map(|url| self.rule_on_callback(url)).collect();
        }
        if callbacks
            .clone()
            .any(|uri| split_web_uri(uri) == split_web_uri(callback))
        {
            return self.rule_on_callback(callback);
        }
        callbacks
            .map(|uri| self.rule_on_sign_in(client, uri))
            .collect()
    }

    /// A public rule lets the callback through a proxy, but says nothing about who may sign in. The next
    /// rule that covers it decides in its place. `public_networks`, `keys` and `passes` do not apply either.
    fn rule_on_callback(&self, url: &str) -> Ruling<'_> {
        if split_web_uri(url).is_none() {
            return Ruling([RuleMatch::NoRuleForHost].into());
        }
        let target = match AccessTarget::of_url(url) {
            Ok(target) => target,
            Err(ambiguity) => return ambiguity.into(),
        };
        let mut matches = self.rule_on(&target).0;
        let is_public =
            |found: &RuleMatch<'_>| found.rule().is_some_and(|rule| rule.policy.is_public());
        if matches.iter().any(is_public) {
            matches.retain(|found| !is_public(found));
            matches.extend(self.match_without_public(&target));
        }
        Ruling(matches).for_people()
    }

    /// The first rule for a `GET` that covers the path and is not public, and the variants before it.
    fn match_without_public(&self, target: &AccessTarget<'_>) -> Vec<RuleMatch<'_>> {
        let path = target.path().unwrap_or("/");
        let folded = path_variants::fold_unicode(path);
        let applies = |rule: &AccessRule| {
            let methods = &rule.target.methods;
            !rule.policy.is_public()
                && (methods.is_empty() || methods.iter().any(|method| method == "GET"))
        };
        let mut matches = vec![RuleMatch::NoRuleForHost];
        let lists = self.lists_for(target.host());
        let matching = lists.flat_map(|rules| ScopeRules::matching(rules, path, &folded));
        for (rule, fit) in matching.filter(|(rule, _)| applies(rule)) {
            matches.push(RuleMatch::Rule(rule));
            if fit == PathMatch::Covered {
                break;
            }
        }
        matches
    }
}

/// Whether a redirect URI leads to a program on the user's own device.
pub fn is_on_device(uri: &str) -> bool {
    split_web_uri(uri).is_none() || uri.parse().is_ok_and(|uri| is_local_url(&uri))
}

/// Host, port and path of an http or https URI.
pub fn split_web_uri(uri: &str) -> Option<(&str, &str)> {
    let rest = uri
        .strip_prefix("https://")
        .or_else(|| uri.strip_prefix("http://"))?;
    let rest = &rest[..rest.find(['?', '#']).unwrap_or(rest.len())];
    let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    Some((host, if path.is_empty() { "/" } else { path }))
}
