//! Setup: the checklists of a new site, one for the session store and one for sign-in.
//!
//! Nothing stores their progress: each step is done while what it promises is in effect. A cookie only remembers
//! which list the admin has chosen, or that they have hidden both.

use hyper::header::{HeaderValue, SET_COOKIE};
use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::config::{Setting, SignupPolicy, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_control::protocol::Role;
use sojourn_identity::{PeopleCounts, Permission, SecondStep};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, WebContext};

use super::ADMIN_PATH;
use super::purpose::Purpose;
use super::system::SystemReport;
use crate::admin::Admin;

/// A site is established, whatever it lacks, if it has more people and an older admin account than this.
/// People alone prove nothing, because importing them is one of the steps.
const NEW_SITE_PEOPLE_MAX: u64 = 20;
const NEW_SITE_AGE_MS_MAX: Millis = 30 * 86_400_000;
/// With fewer, none may fail.
const VOTERS_WANTED: usize = 3;
const CHOICE_COOKIE: &str = "sojourn_setup";

/// The list that an admin wants to see before any app decides that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ListChoice {
    Store,
    SignIn,
    Hidden,
}

impl ListChoice {
    fn name(self) -> &'static str {
        match self {
            Self::Store => "store",
            Self::SignIn => "sign-in",
            Self::Hidden => "hidden",
        }
    }

    /// The choice in the query `setup`, or else in the cookie.
    pub fn read(admin: &Admin<'_>) -> Result<Option<Self>> {
        let query = admin.request.parse_query()?;
        let name = match query.text("setup")? {
            "" => admin.request.cookie(CHOICE_COOKIE),
            name => Some(name),
        };
        let mut choices = [Self::Store, Self::SignIn, Self::Hidden].into_iter();
        Ok(choices.find(|choice| Some(choice.name()) == name))
    }

    /// Remembers it in this browser.
    pub fn keep(self, mut response: HttpResponse) -> Result<HttpResponse> {
        let cookie = format!(
            "{CHOICE_COOKIE}={}; Path=/admin; Max-Age=31536000; HttpOnly; SameSite=Lax",
            self.name()
        );
        let cookie = HeaderValue::try_from(cookie)
            .map_err(|error| Error::internal("writing a cookie", error))?;
        response.headers_mut().append(SET_COOKIE, cookie);
        Ok(response)
    }
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct Setup {
    first_name: String,
    /// Whether the site has so few people that the lists replace the figures about them.
    is_shown_alone: bool,
    has_no_app: bool,
    mail: MailProgress,
    /// Each list is `None` if it is done, or if the cluster is not used for that.
    pub store: Option<StoreSteps>,
    sign_in: Option<SignInSteps>,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct StoreSteps {
    app: Option<String>,
    has_backup_folder: bool,
    are_alerts_on: bool,
    has_heartbeat: bool,
    voters: usize,
    /// First app, backups, alerts, three nodes.
    done: [bool; 4],
}

#[derive(Debug, Clone, Serialize)]
struct SignInSteps {
    public_url: String,
    app: Option<String>,
    is_signup_open: bool,
    approves_all: bool,
    is_single_node: bool,
    second_step: SecondStep,
    is_url_on_trial: bool,
    has_visits: bool,
    /// Public URL, second factor, first app, email, branding, colleagues.
    done: [bool; 6],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum MailProgress {
    Off,
    Untested,
    Failing,
    Working,
}

impl MailProgress {
    async fn load(context: &WebContext, admin: &Admin<'_>) -> Result<Self> {
        let outbox = &context.identity.outbox;
        if outbox.is_known_to_fail() || !outbox.failed_mails(admin).await?.is_empty() {
            Ok(Self::Failing)
        } else if outbox.is_untested() {
            Ok(Self::Untested)
        } else if outbox.is_enabled() {
            Ok(Self::Working)
        } else {
            Ok(Self::Off)
        }
    }
}

impl Setup {
    /// `None` if all is done, or if the site is established.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        people: &PeopleCounts,
        purpose: &Purpose,
        system: &SystemReport,
    ) -> Result<Option<Self>> {
        let identity = &context.identity;
        let long_ago = identity.to_date(identity.now()) - NEW_SITE_AGE_MS_MAX;
        let is_small = people.all <= NEW_SITE_PEOPLE_MAX;
        let is_established = !is_small && people.oldest_admin_at.is_some_and(|at| at < long_ago);
        if is_established || !Permission::Manage.is_held_by(&admin.user) {
            return Ok(None);
        }
        let mail = MailProgress::load(context, admin).await?;
        let wants_sign_in =
            purpose.has_sign_in() || ListChoice::read(admin)? == Some(ListChoice::SignIn);
        let mut store = None;
        if purpose.store_app.is_some() || !wants_sign_in {
            store = StoreSteps::find(context, purpose, system, mail);
        }
        let mut sign_in = None;
        if wants_sign_in {
            sign_in = SignInSteps::find(context, admin, people, purpose, mail).await?;
        }
        let is_sign_in_ready = wants_sign_in && sign_in.is_none();
        Ok((store.is_some() || sign_in.is_some()).then(|| Self {
            first_name: admin.user.profile.first_name.clone(),
            has_no_app: purpose.store_app.is_none() && !purpose.has_sign_in(),
            is_shown_alone: is_small && !is_sign_in_ready,
            mail,
            store,
            sign_in,
        }))
    }
}

impl StoreSteps {
    /// `None` if all are done.
    fn find(
        context: &WebContext,
        purpose: &Purpose,
        system: &SystemReport,
        mail: MailProgress,
    ) -> Option<Self> {
        let config = context.identity.config.snapshot();
        let nodes = &system.nodes;
        let has_backup_folder = nodes.iter().any(|node| node.resources.has_backup_folder);
        let emails_alerts = config.alerts.is_enabled && mail == MailProgress::Working;
        let has_heartbeat = config.alerts.heartbeat_url.is_some();
        let voters = nodes
            .iter()
            .filter(|node| node.role != Role::Learner)
            .count();
        let done = [
            purpose.has_keys,
            has_backup_folder && system.has_backup(),
            emails_alerts || has_heartbeat,
            voters >= VOTERS_WANTED,
        ];
        (!is_store_ready(done, purpose.store_app.is_some())).then(|| Self {
            app: purpose.store_app.clone(),
            has_backup_folder,
            are_alerts_on: config.alerts.is_enabled,
            has_heartbeat,
            voters,
            done,
        })
    }
}

/// An app's keys come and go, so a finished list must not depend on them.
fn is_store_ready([_has_keys, others @ ..]: [bool; 4], has_app: bool) -> bool {
    has_app && !others.contains(&false)
}

impl SignInSteps {
    /// `None` if all are done.
    async fn find(
        context: &WebContext,
        admin: &Admin<'_>,
        people: &PeopleCounts,
        purpose: &Purpose,
        mail: MailProgress,
    ) -> Result<Option<Self>> {
        let identity = &context.identity;
        let config = identity.config.snapshot();
        let second_step = identity.factors.find_second_step(admin).await?;
        let invitations = identity
            .invitations
            .list_invitations_as_admin(admin, "", 1)
            .await?;
        let url_key = ValueKey::Setting(Setting::PublicUrl).to_string();
        let trial = identity.settings.find_trial();
        let is_url_on_trial = trial.is_some_and(|trial| trial.keys.contains(&url_key));
        let is_unrecorded = purpose.sign_in_app.is_some() && !identity.recorder.is_on();
        let done = [
            !config.public_url.is_local() && !is_url_on_trial,
            second_step.is_demanded(),
            purpose.has_visits || purpose.shares_sign_in || is_unrecorded,
            mail == MailProgress::Working,
            Setting::BrandingName.default_value() != *config.branding.name
                || config.branding.logo.is_some(),
            people.all > 1 || !invitations.is_empty(),
        ];
        Ok(done.contains(&false).then(|| Self {
            public_url: config.public_url.to_string(),
            app: purpose.sign_in_app.clone(),
            is_signup_open: config.users.signup == SignupPolicy::Open,
            approves_all: config.users.auto_approve,
            is_single_node: identity.replica.is_single_node(),
            second_step,
            is_url_on_trial,
            has_visits: purpose.has_visits,
            done,
        }))
    }
}

/// `POST /admin/setup/hide`. Hides the lists in this browser.
pub async fn hide(_context: &WebContext, _admin: &Admin<'_>) -> Result<HttpResponse> {
    ListChoice::Hidden.keep(response::redirect(ADMIN_PATH)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finished_list_outlasts_the_last_session() {
        assert!(is_store_ready([false, true, true, true], true));
        assert!(!is_store_ready([false, true, true, true], false));
        assert!(!is_store_ready([true, true, false, true], true));
    }
}
