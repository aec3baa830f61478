//! Rules: asks the access rules and `users.mfa` about a user who is already signed in to an app.

use sojourn_access::clients::AppAccess;
use sojourn_access::{Credential, Subject};

use super::decision::Access;
use crate::User;
use crate::oidc::OAuth;
use crate::oidc::client::OauthApp;

pub(super) fn judge_access(oauth: &OAuth, user: &User, app: &OauthApp) -> Access {
    let passes = |subject| oauth.decide_app_access(subject, app) == AppAccess::Allowed;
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
