//! App access: whether a user may enter an app, by the rules that also apply to services behind a
//! proxy.
//!
//! `sojourn_access::clients` says which rules decide.

use std::collections::BTreeSet;

use sojourn_access::clients::AppAccess;
use sojourn_access::{AccessDecision, AccessTarget, Subject, is_on_device, split_web_uri};
use sojourn_base::config::{Demand, web_origin};
use sojourn_base::error::Result;

use super::OAuth;
use super::client::OauthApp;
use crate::User;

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
            let is_allowed =
                self.decide_app_access(Subject::assumed(Some(user)), &app) == AppAccess::Allowed;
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

    pub(super) fn decide_app_access(&self, subject: Subject<'_>, app: &OauthApp) -> AppAccess {
        let settings = self.config.load();
        let ruling = settings.access_rules.rule_on_sign_in(&app.name);
        to_app_access((ruling.decide(&subject), ruling.demand()))
    }

    /// Whether the conditions at a redirect URI depend on how its path is read.
    pub(super) fn is_ambiguous_callback(&self, redirect_uri: &str) -> bool {
        let rules = &self.config.load().access_rules;
        let is_ambiguous = |target: AccessTarget<'_>| {
            let decision = rules.rule_on(&target).decide(&Subject::assumed(None));
            target.path().is_none() && matches!(decision, AccessDecision::Ambiguous(_))
        };
        split_web_uri(redirect_uri).is_some()
            && AccessTarget::of_url(redirect_uri).map_or(true, is_ambiguous)
    }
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
    use super::*;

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
