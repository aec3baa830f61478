//! Settings frame: what the pages for groups, apps, access and settings share: the notice after a
//! change, the change on trial, and how a refusal is shown.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use sojourn_base::config::{Setting, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::{FindingKind, RuleView, SettingsChange};
use sojourn_identity::{Actor, Permission};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::layout::{FormError, RejectedForm};
use sojourn_web::server::form::Form;
use sojourn_web::server::request::is_at_public_url;
use sojourn_web::server::response;
use sojourn_web::{CONFIRM_PATH, HttpResponse, Page, WebContext, next_query};

use super::problem_words::{reword, reword_with_commands};
use super::setting_words::{join_words, name_key};
use crate::admin::Admin;

/// What stands above the content of these pages.
#[derive(Debug, Clone, Serialize)]
pub struct SettingsFrame {
    notice: Option<&'static str>,
    /// Whether the notice is about a change that can be undone.
    has_changed: bool,
    is_warning: bool,
    /// Forms send it back, so that they overwrite no newer value. `None` while the nodes keep to their
    /// files.
    revision: Option<u64>,
    trial: Option<TrialBox>,
    /// Whether only commands and files can change the settings.
    is_locked: bool,
    pub can_manage: bool,
    /// Whether this viewer can change the settings now. Otherwise pages show values instead of forms.
    pub can_edit: bool,
    /// Where to re-authenticate, if only that keeps this viewer from editing.
    edit_href: Option<String>,
}

/// Changes that wait for a confirmation.
#[derive(Debug, Clone, Serialize)]
struct TrialBox {
    keys: String,
    undo_at: DisplayTime,
    /// Whether this admin has signed in after them.
    can_confirm: bool,
    is_at_earlier_url: bool,
    /// Where to sign in; the change may have moved it.
    public_url: String,
}

impl SettingsFrame {
    /// Call it before the values are read: they must not be older than its revision.
    pub fn load(context: &WebContext, admin: &Admin<'_>) -> Result<Self> {
        let query = admin.request.parse_query()?;
        let did = query.text("did")?;
        let signed_in_at = admin.require_signed_in()?.1.meta().started_at;
        let trial = context
            .identity
            .settings
            .find_trial()
            .map(|trial| TrialBox {
                keys: name_keys(&trial.keys),
                undo_at: DisplayTime::date_and_time(trial.undo_at),
                can_confirm: signed_in_at > trial.changed_at,
                is_at_earlier_url: is_at_earlier_url(context, admin),
                public_url: context.settings.public_url.clone(),
            });
        let revision = context.identity.settings.settings_revision();
        let is_locked = context.identity.settings.are_settings_locked();
        let can_manage = Permission::Manage.is_held_by(&admin.user);
        Ok(Self {
            notice: find_notice(did),
            is_warning: matches!(
                did,
                "save-empty" | "save-provider-fails" | "save-lagging" | "prove"
            ),
            has_changed: did.starts_with("save"),
            revision,
            trial,
            is_locked,
            can_manage,
            can_edit: can_manage && revision.is_some() && !is_locked,
            edit_href: None,
        })
    }

    /// Shows values instead of forms until the admin has re-authenticated. A form with a secret or a
    /// file needs this, because a prompt after it was sent would lose them.
    pub fn require_step_up_to_edit(&mut self, context: &WebContext, admin: &Admin<'_>) {
        if self.can_edit
            && admin
                .require_recent_authentication(context.identity.now())
                .is_err()
        {
            let page = format!("{}?{}", admin.request.path, admin.request.query);
            let next = next_query(page.trim_end_matches('?'));
            self.edit_href = Some(format!("{CONFIRM_PATH}{next}"));
            self.can_edit = false;
        }
    }
}

/// Whether a new public URL is on trial, and this request has not shown that it leads here.
pub fn is_at_earlier_url(context: &WebContext, admin: &Admin<'_>) -> bool {
    let key = ValueKey::Setting(Setting::PublicUrl).to_string();
    let trial = context.identity.settings.find_trial();
    trial.is_some_and(|trial| trial.keys.contains(&key))
        && !is_at_public_url(admin.request, &context.settings)
}

fn name_keys(keys: &[String]) -> String {
    let keys = keys.iter().filter_map(|key| key.parse::<ValueKey>().ok());
    join_words(&keys.map(|key| name_key(&key)).collect::<Vec<_>>(), "and")
}

fn find_notice(did: &str) -> Option<&'static str> {
    Some(match did {
        "save" => "Saved for all nodes.",
        "save-empty" => {
            "Saved for all nodes. The rule names a group that has no members yet: check its spelling."
        }
        "save-provider-answers" => {
            "Saved for all nodes. The identity provider answers. Sign in with it once, to test the client ID and the secret."
        }
        "save-provider-fails" => "Saved, but the identity provider cannot be used yet.",
        "save-lagging" => {
            "Saved, but some nodes have not applied it, and may still serve the page without a sign-in. System shows them."
        }
        "nothing" => "Nothing has changed: it was so already.",
        "undo" => "The change was undone.",
        "confirm" => "The change is confirmed, and stays.",
        "renew" => "A new certificate is being ordered. Reload this page to see the result.",
        "join" => "The person is in the group now.",
        "leave" => "The person is no longer in the group.",
        "sign-out" => "The sign-outs are confirmed.",
        "prove" => "Thank you. Nothing was saved yet: please make your change again.",
        _ => return None,
    })
}

/// An access rule in a list.
#[derive(Debug, Clone, Serialize)]
pub struct RuleRow {
    #[serde(flatten)]
    rule: RuleView,
    /// Its conditions and other options in words.
    phrases: Vec<String>,
    href: String,
}

impl RuleRow {
    pub fn of(rule: RuleView) -> Self {
        Self {
            href: with_query("/admin/access/rule", "door", &rule.door),
            phrases: rule.phrases(),
            rule,
        }
    }
}

/// For changes that cannot change who has access; see `consent` for the others.
pub fn actor<'a>(admin: &'a Admin<'_>) -> Actor<'a> {
    admin.into()
}

/// The revision with which a form was shown.
pub fn read_revision(form: &Form) -> Option<u64> {
    form.raw("revision").parse().ok()
}

/// The address of a page with one more parameter.
pub fn with_query(page: &str, name: &str, value: &str) -> String {
    let separator = if page.contains('?') { '&' } else { '?' };
    let value = utf8_percent_encode(value, NON_ALPHANUMERIC);
    format!("{page}{separator}{name}={value}")
}

pub fn redirect_with_notice(page: &str, did: &str) -> Result<HttpResponse> {
    response::redirect(&with_query(page, "did", did))
}

pub fn redirect_after(change: &SettingsChange, page: &str) -> Result<HttpResponse> {
    let did = if change.values.is_empty() {
        "nothing"
    } else if change.has_finding(FindingKind::LaggingNodes) {
        "save-lagging"
    } else if change.has_finding(FindingKind::ProviderFails) {
        "save-provider-fails"
    } else if change.has_finding(FindingKind::ProviderAnswers) {
        "save-provider-answers"
    } else if change.empty_groups.is_empty() {
        "save"
    } else {
        "save-empty"
    };
    redirect_with_notice(page, did)
}

/// Asks the admin to re-authenticate, and then to send the form again. A form with a secret or a
/// file cannot continue by itself, because neither is sent back to the browser.
pub fn prove_and_repeat(page: &str) -> Result<HttpResponse> {
    let next = with_query(page, "did", "prove");
    response::redirect(&format!("{CONFIRM_PATH}{}", next_query(&next)))
}

/// Shows a refused form again. Messages about settings are written for a terminal, so they are reworded.
pub async fn refuse<P: Page>(
    admin: &Admin<'_>,
    error: Error,
    fields: &[&str],
    load: impl AsyncFnOnce(Option<FormError>) -> Result<P>,
) -> Result<HttpResponse> {
    // no field resolves a conflict with a file or an upgrade, so its commands stay
    let rewrite = if matches!(error, Error::Conflict(_)) {
        reword_with_commands
    } else {
        reword
    };
    let mut refusal = RejectedForm::from_error(error, fields)?;
    refusal.error.message = rewrite(&refusal.error.message).into();
    admin.refuse_with(refusal, load).await
}
