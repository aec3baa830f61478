//! Setup: the checklist that leads from a new node to a first app and working email.
//!
//! Nothing stores its progress: each step is done when the settings or the audit log show it.

use hyper::header::{HeaderValue, SET_COOKIE};
use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::config::{Setting, SignupPolicy};
use sojourn_base::error::Result;
use sojourn_identity::activity::{ActivityKind, Totals};
use sojourn_identity::{PeopleCounts, Permission};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, WebContext};

use super::ADMIN_PATH;
use crate::admin::Admin;

/// A site is established, whatever it lacks, if it has more people and an older admin account than this.
/// People alone prove nothing, because importing them is one of the steps.
const NEW_SITE_PEOPLE_MAX: u64 = 20;
const NEW_SITE_AGE_MS_MAX: Millis = 30 * 86_400_000;
const HIDDEN_COOKIE: &str = "sojourn_setup";
const HIDE: HeaderValue = HeaderValue::from_static(
    "sojourn_setup=hidden; Path=/admin; Max-Age=31536000; HttpOnly; SameSite=Lax",
);

#[derive(Debug, Clone, Serialize)]
pub(super) struct Setup {
    first_name: String,
    public_url: String,
    /// The first app, if there is one.
    app: Option<String>,
    is_signup_open: bool,
    approves_all: bool,
    is_single_node: bool,
    /// Whether the site has so few people that the list replaces the rest of the overview.
    is_shown_alone: bool,
    /// Second factor, public URL, first app, email, branding, colleagues.
    done: [bool; 6],
}

impl Setup {
    /// `None` if all is done, if the site is established, or if this admin has hidden the list.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        people: &PeopleCounts,
        totals: &Totals,
    ) -> Result<Option<Self>> {
        let identity = &context.identity;
        let long_ago = identity.to_date(identity.now()) - NEW_SITE_AGE_MS_MAX;
        let is_small = people.all <= NEW_SITE_PEOPLE_MAX;
        let is_established = !is_small && people.oldest_admin_at.is_some_and(|at| at < long_ago);
        if is_established
            || admin.request.has_cookie(HIDDEN_COOKIE)
            || !Permission::Manage.is_held_by(&admin.user)
        {
            return Ok(None);
        }
        let config = identity.config.snapshot();
        let own = identity
            .administration
            .show_account(admin, &admin.user.id)
            .await?;
        let invitations = identity
            .invitations
            .list_invitations_as_admin(admin, "", 1)
            .await?;
        // apps at the Redis port have no visits
        let needs_no_visit = config
            .apps
            .iter()
            .any(|app| !app.connection.prefixes.is_empty())
            || !config.apps.is_empty() && !identity.recorder.is_on();
        let done = [
            own.factors.iter().any(|factor| factor.confirmed),
            !config.public_url.is_local(),
            needs_no_visit || totals.oldest[ActivityKind::Visits as usize].is_some(),
            identity.outbox.is_enabled(),
            Setting::BrandingName.default_value() != *config.branding.name
                || config.branding.logo.is_some(),
            people.all > 1 || !invitations.is_empty(),
        ];
        Ok(done.contains(&false).then(|| Self {
            first_name: admin.user.profile.first_name.clone(),
            public_url: config.public_url.to_string(),
            app: config.apps.first().map(|app| app.name.clone()),
            is_signup_open: config.users.signup == SignupPolicy::Open,
            approves_all: config.users.auto_approve,
            is_single_node: identity.replica.is_single_node(),
            is_shown_alone: is_small,
            done,
        }))
    }
}

/// `POST /admin/setup/hide`. Hides the list in this browser.
pub async fn hide(_context: &WebContext, _admin: &Admin<'_>) -> Result<HttpResponse> {
    let mut response = response::redirect(ADMIN_PATH)?;
    response.headers_mut().append(SET_COOKIE, HIDE);
    Ok(response)
}
