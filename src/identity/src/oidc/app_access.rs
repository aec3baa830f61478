//! App access: whether a user may enter an app, by the rules that also apply to services behind a
//! proxy.
//!
//! `sojourn_access::clients` says which rules decide.

use std::collections::BTreeSet;

use sojourn_access::clients::AppAccess;
use sojourn_access::{AccessDecision, OidcClient, Subject, is_on_device, split_web_uri};
use sojourn_base::config::{Demand, web_origin};
use sojourn_base::error::Result;

use super::OAuth;
use super::client::OauthApp;
use crate::User;
use crate::local::live_config::LiveConfig;

impl OAuth {
    /// The origins of the web apps that the user may enter, sorted. An app with several callbacks
    /// has the origin of the first one that is not on the user's own machine, if there is any.
    pub fn list_app_origins(&self, user: &User) -> Vec<String> {
        let records = self.state.current().entries.apps();
        let apps = records.into_iter().filter_map(OauthApp::new);
        let origins = apps.filter(|app| !app.client.is_native).filter_map(|app| {
            let uris = app.client.redirect_uris.iter();
            let web_uris = uris.filter(|uri| web_origin(uri).is_some());
            let uri = web_uris.min_by_key(|uri| is_on_device(uri))?;
            let is_allowed = self.decide_app_access(Subject::assumed(Some(user)), &app, uri)
                == AppAccess::Allowed;
            web_origin(uri).filter(|_| is_allowed).map(str::to_owned)
        });
        origins.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// The address at which people open a web app: the origin of this callback, or else as in
    /// [`OAuth::list_app_origins`]. Only registered origins are returned.
    ///
    /// # Errors
    /// Those of [`crate::Apps::find_oauth_app`].
    pub async fn find_app_origin(&self, client_id: &str, callback: &str) -> Result<Option<String>> {
        let app = self
            .apps
            .find_oauth_app(client_id)
            .await?
            .and_then(OauthApp::new);
        let Some(app) = app.filter(|app| !app.client.is_native) else {
            return Ok(None);
        };
        let wanted = web_origin(callback);
        let uris = app.client.redirect_uris.iter();
        let origins = uris.filter_map(|uri| web_origin(uri));
        let origin = origins.min_by_key(|origin| (Some(*origin) != wanted, is_on_device(origin)));
        Ok(origin.map(str::to_owned))
    }

    pub(super) fn decide_app_access(
        &self,
        subject: Subject<'_>,
        app: &OauthApp,
        redirect_uri: &str,
    ) -> AppAccess {
        to_app_access(decide_sign_in(&self.config, subject, app, redirect_uri))
    }

    /// Whether the rules cannot judge the path of a redirect URI, so that nobody could enter.
    pub(super) fn is_ambiguous_callback(&self, app: &OauthApp, redirect_uri: &str) -> bool {
        matches!(
            decide_sign_in(&self.config, Subject::assumed(None), app, redirect_uri),
            (AccessDecision::Ambiguous(_), _)
        )
    }
}

/// With `StepUpRequired`, it also returns what the rules demand.
fn decide_sign_in(
    config: &LiveConfig,
    subject: Subject<'_>,
    app: &OauthApp,
    redirect_uri: &str,
) -> (AccessDecision, Demand) {
    let settings = config.load();
    let described = settings.apps.iter().find(|it| it.name == app.name);
    let client = OidcClient {
        name: &app.name,
        url: described.map_or("", |it| &it.url),
        callbacks: &app.client.redirect_uris,
    };
    let ruling = settings.access_rules.rule_on_sign_in(client, redirect_uri);
    let decision = ruling.decide(&subject);
    if decision != AccessDecision::StepUpRequired {
        return (decision, Demand::default());
    }
    (decision, ruling.demand())
}

pub(super) fn to_app_access(decided: (AccessDecision, Demand)) -> AppAccess {
    match decided {
        (AccessDecision::Pass, _) => AppAccess::Allowed,
        (AccessDecision::Waits, _) => AppAccess::Waiting,
        (AccessDecision::StepUpRequired, demand) => AppAccess::StepUpRequired(demand),
        (AccessDecision::OutsideNetworks, _) => AppAccess::OutsideNetworks,
        (
            AccessDecision::PassAnonymous
            | AccessDecision::SignInRequired
            | AccessDecision::Forbidden
            | AccessDecision::NotCovered
            | AccessDecision::Ambiguous(_),
            _,
        ) => AppAccess::Forbidden,
    }
}

/// What people recognize a redirect URI by: its host, or the scheme of a native app.
pub(super) fn redirect_host(uri: &str) -> &str {
    split_web_uri(uri).map_or_else(|| uri.split(':').next().unwrap_or(uri), |(host, _)| host)
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::{AccessRule, Policy, RuleScope};
    use sojourn_store::state::OauthClient;

    use super::*;
    use crate::wiring::Identity;

    fn app(redirect_uris: &[&str]) -> OauthApp {
        let redirect_uris = redirect_uris.iter().map(|uri| (*uri).to_owned()).collect();
        let client = OauthClient {
            redirect_uris,
            ..OauthClient::default()
        };
        OauthApp {
            name: "wiki".into(),
            created_at: 1,
            client,
        }
    }

    #[tokio::test]
    async fn only_approved_users_may_enter() {
        let (identity, _) = Identity::with_in_memory_log();
        let ada = User::for_tests();
        for uri in [
            "https://wiki.example.com/callback",
            "https://wiki.example.com",
            "com.example.notes:/signed-in",
        ] {
            let app = app(&[uri]);
            assert_eq!(
                identity
                    .oauth
                    .decide_app_access(Subject::assumed(Some(&ada)), &app, uri),
                AppAccess::Allowed,
                "{uri}"
            );
            let unapproved = User {
                approved: false,
                ..ada.clone()
            };
            assert_eq!(
                identity
                    .oauth
                    .decide_app_access(Subject::assumed(Some(&unapproved)), &app, uri),
                AppAccess::Waiting,
                "{uri}"
            );
            let disabled = User {
                disabled: true,
                ..ada.clone()
            };
            assert_ne!(
                identity
                    .oauth
                    .decide_app_access(Subject::assumed(Some(&disabled)), &app, uri),
                AppAccess::Allowed,
                "{uri}"
            );
        }
        let ambiguous = "https://wiki.example.com/a/%2e%2e/b";
        assert_eq!(
            identity.oauth.decide_app_access(
                Subject::assumed(Some(&ada)),
                &app(&[ambiguous]),
                ambiguous
            ),
            AppAccess::Forbidden
        );
    }

    #[tokio::test]
    async fn callback_on_device_bypasses_no_rule() {
        let (identity, _) = Identity::with_in_memory_log();
        let groups = vec!["staff".to_owned()];
        let rule = AccessRule {
            target: RuleScope::Host("wiki.example.com".into()).into(),
            policy: Policy::for_groups(&groups),
        };
        identity.edit_config(|config| config.access = vec![rule]);
        let staff = User {
            groups,
            ..User::for_tests()
        };
        let guest = User::for_tests();
        let app = app(&[
            "https://wiki.example.com/callback",
            "https://test.example.com/callback",
        ]);
        for (uri, expected) in [
            ("https://wiki.example.com/callback", AppAccess::Forbidden),
            ("http://localhost:3000/callback", AppAccess::Forbidden),
            ("http://127.0.0.1:4711/callback", AppAccess::Forbidden),
            ("http://[::1]/callback", AppAccess::Forbidden),
            ("com.example.wiki:/callback", AppAccess::Forbidden),
            ("https://former.example.com/callback", AppAccess::Forbidden),
            ("https://test.example.com/callback", AppAccess::Allowed),
        ] {
            assert_eq!(
                identity
                    .oauth
                    .decide_app_access(Subject::assumed(Some(&guest)), &app, uri),
                expected,
                "{uri}"
            );
            assert_eq!(
                identity
                    .oauth
                    .decide_app_access(Subject::assumed(Some(&staff)), &app, uri),
                AppAccess::Allowed,
                "{uri}"
            );
        }
    }

    #[test]
    fn redirect_uris_are_split_like_urls() {
        assert_eq!(
            split_web_uri("https://a.example:8443/x/y?z=/"),
            Some(("a.example:8443", "/x/y"))
        );
        assert_eq!(split_web_uri("http://[::1]:80?x"), Some(("[::1]:80", "/")));
        assert_eq!(split_web_uri("com.example.notes:/x"), None);
        assert_eq!(redirect_host("com.example.notes:/x"), "com.example.notes");
        assert_eq!(redirect_host("https://a.example/x"), "a.example");
    }
}
