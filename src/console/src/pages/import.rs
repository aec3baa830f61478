//! Import: shows what a file of accounts would change, and imports it after a confirmation.
//!
//! The preview is the dry run of `sojourn user import`. An import can be repeated, so one that runs out
//! of time shows the preview of the rest.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_identity::{
    AccountImportReport, Actor, EarlierRows, ImportOptions, ImportedAccount, Interface, Invite,
    Permission, RejectedRow, RowResult,
};
use sojourn_import::FileRecord;
use sojourn_web::layout::FormError;
use sojourn_web::server::response;
use sojourn_web::{CONFIRM_PATH, HttpResponse, Page, WebContext, next_query};
use tokio::time::Instant;

use super::group_choices::{GroupChoice, GroupChoices, check_groups_exist};
use super::import_form::{ImportForm, ROWS_MAX, file_error, list_fields};
use super::open_apps;
use crate::admin::Admin;

pub(super) const IMPORT_PATH: &str = "/admin/import";
/// Rows in one log entry. Each may need a password hash, so they are fewer than a command sends.
const CHUNK_ROWS: usize = 50;
/// The time after which no further chunk begins, well within `REQUEST_TIMEOUT`.
const TIME_MAX: Duration = Duration::from_secs(15);
/// Rows of each kind that the page lists.
const SHOWN_MAX: usize = 200;

/// `GET /admin/import`. It asks for re-authentication now, because an upload cannot continue after one.
pub async fn show_form(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    Actor::from(admin).require(Permission::Manage, context.identity.now())?;
    admin.show(&ImportPage::load(context, ImportForm::default()).await?)
}

/// `POST /admin/import`, with an [`ImportForm`].
pub async fn submit(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = ImportForm::parse(admin.request).await.unwrap_or_default();
    let mut page = ImportPage::load(context, form).await?;
    match page.run(context, admin).await {
        Ok(()) => admin.show_after_change(context, &page).await,
        Err(Error::StepUpRequired) => {
            response::redirect(&format!("{CONFIRM_PATH}{}", next_query(IMPORT_PATH)))
        }
        Err(error) => {
            let load = async |form_error| Ok(ImportPage { form_error, ..page });
            admin.refuse(error, &[], load).await
        }
    }
}

#[derive(Clone, Serialize)]
struct ImportPage {
    form: ImportForm,
    form_error: Option<FormError>,
    groups: Vec<GroupChoice>,
    /// What a column can fill: names and labels.
    fields: Vec<(String, String)>,
    sends_mail: bool,
    kibibytes_max: usize,
    rows_max: usize,
    /// How the file was read.
    notes: Vec<String>,
    /// What was imported.
    done: Option<ImportSummary>,
    /// The titles of the apps in which the users that it has disabled may stay signed in.
    open_apps: Vec<String>,
    /// What a confirmation would import.
    preview: Option<ImportSummary>,
}

impl ImportPage {
    async fn load(context: &WebContext, form: ImportForm) -> Result<Self> {
        Ok(Self {
            form,
            form_error: None,
            groups: GroupChoices::load(context).await?.groups,
            fields: list_fields(&context.settings),
            sends_mail: context.identity.outbox.is_enabled(),
            kibibytes_max: limits::IMPORT_UPLOAD_BYTES_MAX >> 10,
            rows_max: ROWS_MAX,
            notes: Vec::new(),
            done: None,
            open_apps: Vec::new(),
            preview: None,
        })
    }

    async fn run(&mut self, context: &WebContext, admin: &Admin<'_>) -> Result<()> {
        let records;
        (records, self.notes) = self.form.read_file(&context.settings).await?;
        check_groups_exist(context, &self.form.groups).await?;
        let invites = self.form.invites && self.sends_mail;
        let invited_max = limits::IMPORT_MAILS_WAITING_MAX;
        if invites && records.len() > invited_max {
            return Err(file_error(format!(
                "This page invites at most {invited_max} people at a time. Split the file, or import it without invitations."
            )));
        }
        let mut options = ImportOptions {
            add_groups: self.form.groups.clone(),
            invite: if invites {
                Invite::Once
            } else {
                Invite::Nobody
            },
            interface: Interface::Console,
            ..ImportOptions::default()
        };
        if self.form.is_confirmed {
            let (report, is_complete) = import(context, admin, &records, &options).await?;
            let apps = context.identity.open_apps.find_for_import(&report).await;
            self.open_apps = open_apps::to_titles(context, apps);
            self.done = Some(ImportSummary::new(report, &self.groups));
            if is_complete {
                return Ok(());
            }
        }
        options.is_dry_run = true;
        let (report, _) = import(context, admin, &records, &options).await?;
        self.preview = Some(ImportSummary::new(report, &self.groups));
        Ok(())
    }
}

/// Also returns whether the time sufficed for all records. A dry run always completes.
async fn import(
    context: &WebContext,
    admin: &Admin<'_>,
    records: &[FileRecord],
    options: &ImportOptions,
) -> Result<(AccountImportReport, bool)> {
    let deadline = Instant::now() + TIME_MAX;
    let mut report = AccountImportReport::default();
    let mut earlier = EarlierRows::default();
    for chunk in records.chunks(CHUNK_ROWS) {
        if !options.is_dry_run && Instant::now() > deadline {
            return Ok((report, false));
        }
        let mut rows = Vec::new();
        for record in chunk.iter().cloned() {
            match record {
                FileRecord::Account(row) => rows.push(*row),
                FileRecord::Rejected(row) => report.refused.push(row),
            }
        }
        let importer = &context.identity.import;
        let part = importer
            .import_accounts_as(admin.into(), rows, options, &mut earlier)
            .await;
        let has_written = !options.is_dry_run && !report.accounts.is_empty();
        let part = part.map_err(|error| {
            if has_written {
                error.after_earlier_write()
            } else {
                error
            }
        })?;
        report.accounts.extend(part.accounts);
        report.refused.extend(part.refused);
    }
    Ok((report, true))
}

#[derive(Clone, Default, Serialize)]
struct ImportSummary {
    added: Listed<ImportedAccount>,
    changed: Listed<ImportedAccount>,
    /// Accounts that stay as they are, although they differ from their rows.
    left_alone: Listed<ImportedAccount>,
    refused: Listed<RefusedLine>,
    unchanged: u64,
    mailed: u64,
    /// People who cannot sign in, and get no invitation.
    locked_out: u64,
    /// Groups that only the file knows, and that may be misspelt.
    new_groups: BTreeSet<String>,
}

#[derive(Clone, Serialize)]
struct RefusedLine {
    line: u64,
    why: String,
    email: String,
}

/// The number of rows of one kind, and the first of them.
#[derive(Clone, Serialize)]
struct Listed<T> {
    count: u64,
    rows: Vec<T>,
}

impl<T> Default for Listed<T> {
    fn default() -> Self {
        Self {
            count: 0,
            rows: Vec::new(),
        }
    }
}

impl<T> Listed<T> {
    fn push(&mut self, row: T) {
        self.count += 1;
        if self.rows.len() < SHOWN_MAX {
            self.rows.push(row);
        }
    }
}

impl ImportSummary {
    fn new(mut report: AccountImportReport, known: &[GroupChoice]) -> Self {
        let mut summary = Self::default();
        for row in report.accounts {
            summary.mailed += u64::from(row.mailed);
            summary.locked_out += u64::from(row.locked_out && !row.mailed && !row.account.disabled);
            summary.unchanged += u64::from(row.result == RowResult::Unchanged);
            summary
                .new_groups
                .extend(row.account.groups.iter().cloned());
            match row.result {
                RowResult::Added => summary.added.push(row),
                RowResult::Changed => summary.changed.push(row),
                RowResult::Unchanged if row.left_alone.is_empty() => {}
                RowResult::Unchanged => summary.left_alone.push(row),
            }
        }
        for group in known {
            summary.new_groups.remove(&group.name);
        }
        report.refused.sort_by_key(|row| row.line);
        for RejectedRow { line, why, email } in report.refused {
            summary.refused.push(RefusedLine { line, why, email });
        }
        summary
    }
}

impl Page for ImportPage {
    const TEMPLATE: &'static str = "import.html";
}
