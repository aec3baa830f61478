//! Services: everything that people can open, each with those whom the access rules let in.

use serde::Serialize;
use sojourn_base::config::{AccessRule, Site};
use sojourn_base::error::Result;

use super::Settings;
use crate::access::impact::rule_on_app;
use crate::access::{AccessRules, AccessTarget, Audience, AudienceView};

/// An app, or the target of a rule that decides for no app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ServiceView {
    /// The name of the app, if it is one.
    pub app: Option<String>,
    pub title: String,
    /// The targets of the rules that decide.
    pub doors: Vec<String>,
    pub audience: AudienceView,
}

impl ServiceView {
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
        let values = self.load_shown_values().await?;
        let all_rules = values.to_rules();
        let rules = AccessRules::new(&all_rules);
        let mut services = Vec::new();
        let mut of_apps = std::collections::BTreeSet::new();
        for app in values.to_apps() {
            let Some(ruling) = rule_on_app(&rules, &app) else {
                continue;
            };
            of_apps.extend(ruling.rules().map(|rule| &rule.target));
            services.push(ServiceView {
                title: if app.title.is_empty() {
                    app.name.clone()
                } else {
                    app.title
                },
                app: Some(app.name),
                doors: ruling.rules().map(|rule| rule.target.to_string()).collect(),
                audience: ruling.audience().to_view(),
            });
        }
        services.sort_by_cached_key(|service| service.title.to_lowercase());
        for rule in &all_rules {
            if !rule.policy.is_public() && !of_apps.contains(&rule.target) {
                services.push(ServiceView {
                    app: None,
                    title: rule.target.to_string(),
                    doors: vec![rule.target.to_string()],
                    audience: find_audience(&rules, rule).to_view(),
                });
            }
        }
        Ok(services)
    }
}

/// Who passes a request for the target of this rule. Other rules may restrict it further.
fn find_audience(rules: &AccessRules, rule: &AccessRule) -> Audience {
    let method = rule.target.methods.first().map_or("GET", String::as_str);
    match &rule.target.site {
        Site::Host(host) => {
            let request = AccessTarget::probe(host, &rule.target.path, method);
            rules.rule_on(&request).audience()
        }
        Site::Subdomains(_) | Site::App(_) => Audience::from(&rule.policy),
    }
}
