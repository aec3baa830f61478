//! Changes: the last changes of the settings, their undo, and the confirmation of those on trial.

use serde::Serialize;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::settings::{SettingsChange, SettingsUndo};
use sojourn_identity::{ChangeWay, Consequences};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::layout::{FormError, RejectedForm};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::app_try::connect_href;
use super::change_words::describe_changes;
use super::consent::{Asking, ConsentPage};
use super::problem_words::reword_with_commands;
use super::settings_frame::{SettingsFrame, actor, is_at_earlier_url, redirect_with_notice};
use crate::admin::Admin;
use crate::cluster_overview::try_upstreams;

pub(super) const CHANGES_PATH: &str = "/admin/changes";
/// Sentences about one change that are shown. A file may change thousands of values; a command lists all.
const SENTENCES_SHOWN_MAX: usize = 20;

/// `GET /admin/changes`
pub async fn show_changes(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    admin.show(&ChangesPage::load(context, admin, None).await?)
}

/// `GET /admin/changes/undo`. Query: `change`, its revision. Says what the undo would do, and asks.
pub async fn ask_before_undo(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let settings = &context.identity.settings;
    let revision = read_change(&admin.request.parse_query()?)?;
    let undo = match settings.preview_undo(actor(admin), revision).await {
        Ok(undo) => undo,
        Err(error) => return refuse_undo(context, admin, error).await,
    };
    let fields = vec![("change".to_owned(), revision.to_string())];
    let consequences = Consequences {
        access: undo.access,
        findings: undo.findings,
    };
    let mut page = ConsentPage::load(context, admin, &consequences, fields, CHANGES_PATH).await?;
    let changes = settings.list_settings_changes().await?;
    let undone = changes.iter().find(|change| change.revision == revision);
    page.undone = summarize(
        undone.ok_or(Error::NotFound(ObjectKind::Change))?,
        &context.identity.config.snapshot(),
    );
    admin.show(&page)
}

fn read_change(form: &Form) -> Result<u64> {
    let revision = form.text("change")?.parse();
    revision.map_err(|_| Error::NotFound(ObjectKind::Change))
}

async fn refuse_undo(
    context: &WebContext,
    admin: &Admin<'_>,
    error: Error,
) -> Result<HttpResponse> {
    let load = async |form_error| ChangesPage::load(context, admin, form_error).await;
    let mut refusal = RejectedForm::from_error(error, &[])?;
    refusal.error.message = reword_with_commands(&refusal.error.message).into();
    admin.refuse_with(refusal, load).await
}

/// `POST /admin/changes/undo`. Field: `change`, its revision.
pub async fn undo(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let revision = read_change(&admin.request.parse_form()?)?;
    let asking = Asking::new(admin, None)?;
    let undo = SettingsUndo {
        revision: Some(revision),
        // the consent page shows them
        accepts_gains: true,
    };
    let undone = context
        .identity
        .settings
        .undo_settings(asking.actor(), undo)
        .await;
    if let Some(question) = asking.question(context, CHANGES_PATH).await? {
        return Ok(question);
    }
    match undone {
        Ok(mut change) => match try_upstreams(context, &mut change).await? {
            // its page says what fails
            Some(app) => redirect_with_notice(&connect_href(&app), "undo"),
            None => redirect_with_notice(CHANGES_PATH, "undo"),
        },
        Err(error) => refuse_undo(context, admin, error).await,
    }
}

/// `POST /admin/changes/confirm`
pub async fn confirm(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    if is_at_earlier_url(context, admin) {
        let url = &context.settings.public_url;
        let why = format!(
            "To show that the new public URL works, sign in at {url} and confirm the change there."
        );
        return Err(Error::Forbidden(why.into()));
    }
    match context
        .identity
        .settings
        .confirm_settings(actor(admin))
        .await
    {
        Ok(()) => redirect_with_notice(CHANGES_PATH, "confirm"),
        // confirmed twice, or too late: the list shows which
        Err(Error::NotFound(_)) => redirect_with_notice(CHANGES_PATH, ""),
        Err(error) => Err(error),
    }
}

#[derive(Debug, Clone, Serialize)]
struct ChangesPage {
    frame: SettingsFrame,
    changes: Vec<ChangeRow>,
    form_error: Option<FormError>,
}

#[derive(Debug, Clone, Serialize)]
struct ChangeRow {
    revision: u64,
    at: DisplayTime,
    author: String,
    sentences: Vec<String>,
}

impl ChangesPage {
    async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        form_error: Option<FormError>,
    ) -> Result<Self> {
        let changes = context.identity.settings.list_settings_changes().await?;
        let config = context.identity.config.snapshot();
        Ok(Self {
            frame: SettingsFrame::load(context, admin)?,
            changes: changes
                .iter()
                .map(|change| ChangeRow::of(change, &config))
                .collect(),
            form_error,
        })
    }
}

impl ChangeRow {
    fn of(change: &SettingsChange, config: &Config) -> Self {
        let by = &change.by;
        Self {
            revision: change.revision,
            at: DisplayTime::date_and_time(change.at),
            author: match change.way {
                ChangeWay::File => format!("The configuration file of {by}"),
                ChangeWay::Command => "A command".to_owned(),
                ChangeWay::Page | ChangeWay::Api if by.is_empty() => "A former admin".to_owned(),
                ChangeWay::Page => by.clone(),
                ChangeWay::Api => format!("{by}, with a token"),
                ChangeWay::Timeout => "Undone, because nobody confirmed it".to_owned(),
            },
            sentences: summarize(change, config),
        }
    }
}

fn summarize(change: &SettingsChange, config: &Config) -> Vec<String> {
    let mut sentences = describe_changes(&change.values, config);
    let more = sentences.len().saturating_sub(SENTENCES_SHOWN_MAX);
    if more > 0 {
        sentences.truncate(SENTENCES_SHOWN_MAX);
        sentences.push(format!("And {more} more."));
    }
    sentences
}

impl Page for ChangesPage {
    const TEMPLATE: &'static str = "settings-changes.html";
}
