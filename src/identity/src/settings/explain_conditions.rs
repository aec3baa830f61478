//! The steps of an access check that are about the conditions of the rules.

use std::net::IpAddr;

use sojourn_access::{OptionsView, Ruling};
use sojourn_base::config::RuleOptions;

use super::access_step::AccessStep;

/// The facts that an access check compares with conditions such as `networks` and `factor`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Circumstances {
    pub from: Option<IpAddr>,
    /// Whether the account has a passkey or an authenticator app; `None` without an account.
    pub has_second_factor: Option<bool>,
}

/// Explains whether each condition in `options` is met: one step each for `networks`, `factor`, `max_age`.
pub(super) fn list_condition_steps(options: &RuleOptions, known: Circumstances) -> Vec<AccessStep> {
    let view = OptionsView::from(options);
    let mut steps = Vec::new();
    if !view.networks.is_empty() {
        let is_inside = |from| options.networks.iter().any(|it| it.contains(from));
        let detail = match known.from {
            None => "name an IP address to check this".to_owned(),
            Some(from) if is_inside(from) => format!("the request comes from {from}"),
            Some(from) => format!("the request comes from {from}, which is outside"),
        };
        let summary = format!("it is open only from {}", view.networks.join(" or "));
        steps.push(AccessStep::new(
            known.from.is_some_and(is_inside),
            summary,
            detail,
        ));
    }
    if view.second_factor {
        let detail = match known.has_second_factor {
            None => "",
            Some(true) => "the account has one, and a session that has not used it is asked for it",
            Some(false) => {
                "the account has none yet, and is asked to add a passkey or an authenticator app"
            }
        };
        let passed = known.has_second_factor == Some(true);
        steps.push(AccessStep::new(
            passed,
            "it asks for a second factor",
            detail,
        ));
    }
    if let Some(age) = view.max_age {
        let summary = format!("it asks for an authentication within {age}");
        let detail = "an older session is asked to authenticate again";
        steps.push(AccessStep::new(
            known.has_second_factor.is_some(),
            summary,
            detail,
        ));
    }
    steps
}

/// Explains that the checked IP address is in `web.trusted_proxies`, and so matches no rule's networks.
/// `None` if none of the deciding rules depends on the IP address.
pub(super) fn describe_proxy_address(ruling: &Ruling<'_>, proxy: IpAddr) -> Option<AccessStep> {
    let inherited = ruling
        .inherited_conditions()
        .map(|inherited| inherited.entry);
    let mut entries = ruling.entries().chain(inherited);
    entries
        .any(|entry| !entry.policy().networks().is_empty())
        .then(|| {
            let summary = format!("{proxy} is in web.trusted_proxies, so it is in no network");
            AccessStep::new(false, summary, "list only proxies in that setting")
        })
}
