//! Rules: asks the access rules and `users.mfa` about a user who is already signed in to an app.

use sojourn_access::clients::{AppAccess, DEVICE_CALLBACK};
use sojourn_access::{Credential, Subject};

use super::decision::Access;
use crate::User;
use crate::oidc::OAuth;
use crate::oidc::client::OauthApp;

/// For a sign-in that has returned to `callback`.
pub(super) fn judge_access(oauth: &OAuth, user: &User, app: &OauthApp, callback: &str) -> Access {
    let passes = |subject| oauth.decide_app_access(subject, app, callback) == AppAccess::Allowed;
    let meeting_all_conditions = Subject::assumed(Some(user));
    let with_one_factor = Subject {
        credential: Credential::Grant,
        ..meeting_all_conditions
    };
    if !passes(meeting_all_conditions) {
        Access::Refused
    } else if oauth.config.demands_second_factor(user) || !passes(with_one_factor) {
        Access::NeedsSecondFactor
    } else {
        Access::Allowed
    }
}

/// For the most permissive of the ways to sign in to the app.
pub(super) fn judge_best_access(oauth: &OAuth, user: &User, app: &OauthApp) -> Access {
    let callbacks = app.client.redirect_uris.iter().map(String::as_str);
    let callbacks = callbacks.chain(app.client.allows_device.then_some(DEVICE_CALLBACK));
    let judged = callbacks.map(|callback| judge_access(oauth, user, app, callback));
    judged.min().unwrap_or(Access::Allowed)
}

/// For a grant. If its callback is gone, its tokens are refused, but its user may still be able to sign in.
pub(super) fn judge_grant(oauth: &OAuth, user: &User, app: &OauthApp, callback: &str) -> Access {
    let access = judge_access(oauth, user, app, callback);
    if app.client.redirect_uris.iter().any(|uri| uri == callback) || callback == DEVICE_CALLBACK {
        access
    } else {
        access.min(judge_best_access(oauth, user, app))
    }
}
