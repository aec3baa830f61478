//! Services: lists the apps and other protected targets, each with the users whom the access rules admit.

use std::collections::BTreeSet;

use serde::Serialize;
use sojourn_access::{AccessDecision, AccessEntries, AudienceView, Enforcer, Ruling, Subject};
use sojourn_base::error::Result;

use super::explain::{best_session, find_reason};
use super::explain_conditions::Circumstances;
use super::{AccessReason, Settings};

/// Something that people can open: an app, or the target of an access rule that belongs to no app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ServiceView {
    /// The name of the app; `None` for a rule's target.
    pub app: Option<String>,
    pub title: String,
    /// The targets of the rules that decide who may open the service, such as `wiki.example.com`.
    pub doors: Vec<String>,
    pub audience: AudienceView,
    /// Conditions such as MFA, as text in parentheses to show after the title; empty if there are none.
    pub conditions: String,
    /// Whether the app signs users in by itself, so that the rules apply only if a proxy uses forward auth.
    pub app_decides: bool,
}

impl ServiceView {
    fn new(app: Option<String>, title: String, targets: Vec<String>, ruling: &Ruling<'_>) -> Self {
        let audience = ruling.audience().to_view();
        Self {
            app,
            title,
            doors: targets,
            app_decides: false,
            conditions: audience.options.conditions().suffix(),
            audience,
        }
    }

    pub fn names_group(&self, group: &str) -> bool {
        self.audience.groups.iter().flatten().any(|it| it == group)
    }
}

impl Settings {
    /// The apps that people can enter, sorted by title; then the other targets that need a sign-in.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn list_services(&self) -> Result<Vec<ServiceView>> {
        let (_, entries) = self.load_shown().await?;
        let services = list_with_rulings(&entries).into_iter();
        Ok(services.map(|(service, _)| service).collect())
    }

    /// Like [`Settings::list_services`], with the reason why the user `login` may or may not open each
    /// service.
    /// Assumes that the user has just signed in, from an allowed network.
    ///
    /// # Errors
    /// `NotFound` for an unknown user; `Unavailable` if the leader cannot be reached.
    pub async fn check_services(&self, login: &str) -> Result<Vec<(ServiceView, AccessReason)>> {
        let (_, entries) = self.load_shown().await?;
        let user = self.users.require_account(login).await?.user.clone();
        let can_sign_in = !user.disabled && !self.lacks_factor(&user).await?;
        let signed_in = can_sign_in.then_some(&*user);
        let known = Circumstances {
            from: None,
            has_second_factor: Some(self.users.has_confirmed_device(&user.id).await?),
        };
        let session = best_session(signed_in, known, self.log.now());
        let decide = |ruling: &Ruling<'_>| match ruling.decide(&Subject::assumed(signed_in)) {
            AccessDecision::Pass if !session.meets(ruling.demand()) => {
                AccessDecision::StepUpRequired
            }
            decision => decision,
        };
        let services = list_with_rulings(&entries).into_iter();
        let with_reason = services.map(|(service, ruling)| {
            let reason = find_reason(decide(&ruling), &ruling, Some(&user), None);
            (service, reason)
        });
        Ok(with_reason.collect())
    }
}

fn list_with_rulings(entries: &AccessEntries) -> Vec<(ServiceView, Ruling<'_>)> {
    let mut services = Vec::new();
    let mut listed = BTreeSet::new();
    for app in &entries.apps {
        let Some(ruling) = entries.rule_on_app(&app.name) else {
            continue;
        };
        listed.extend(ruling.rules().map(|rule| &rule.target));
        let title = if app.title.is_empty() {
            &app.name
        } else {
            &app.title
        };
        let targets = ruling.rules().map(|rule| rule.target.to_string()).collect();
        let service = ServiceView {
            app_decides: Enforcer::of_app(app) == Enforcer::App,
            ..ServiceView::new(Some(app.name.clone()), title.clone(), targets, &ruling)
        };
        services.push((service, ruling));
    }
    services.sort_by_cached_key(|(service, _)| service.title.to_lowercase());
    for entry in entries.list() {
        let is_open_rule = entry.app.is_none() && !entry.policy().is_closed();
        if is_open_rule && !entry.policy().is_public() && !listed.contains(entry.target()) {
            let ruling = entries.rule_on_target(entry.target());
            let target = entry.target().to_string();
            let service = ServiceView::new(None, target.clone(), vec![target], &ruling);
            services.push((service, ruling));
        }
    }
    services
}
