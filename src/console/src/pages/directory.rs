//! Directory: the page that connects LDAP or Active Directory, tests its settings, and shows the last sync.

use serde::Serialize;
use sojourn_base::config::{Collection, SettingValues, Value, ValueKind};
use sojourn_base::error::{Error, Result};
use sojourn_identity::Consequences;
use sojourn_identity::ldap::{DoubtfulPlan, LdapProblem, LdapProblemKind, LdapReport, LdapStatus};
use sojourn_identity::settings::{SettingsChange, SettingsEdit, SettingsFinding};
use sojourn_web::layout::FormError;
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::consent::Asking;
use super::open_apps;
use super::section::{Section, Tab};
use super::settings_frame::{
    SettingsFrame, actor, prove_and_repeat, read_revision, redirect_after, refuse,
};
use super::value_fields::ValueFields;
use crate::admin::Admin;

pub(super) const DIRECTORY_PATH: &str = "/admin/directory";

/// Changes, and skipped entries, that the page lists.
const ROWS_MAX: usize = 100;

/// `GET /admin/directory`
pub async fn show(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let mut page = DirectoryPage::load(context, admin).await?;
    page.frame.require_step_up_to_edit(context, admin);
    admin.show(&page)
}

/// `POST /admin/directory`. Fields: one for each value, `revision`, `consent`, `new_name` for a new
/// directory, and `test` to save nothing.
///
/// The form itself asks for consent: the usual page would have to carry the password.
pub async fn submit(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let mut page = DirectoryPage::load(context, admin).await?;
    page.fields.refill(&form)?;
    form.text("new_name")?.clone_into(&mut page.new_name);
    page.has_lost_password = !form.raw("bind_password").is_empty();
    match page.test_or_save(context, admin, &form).await {
        Ok(Some(change)) => redirect_after(&change, DIRECTORY_PATH),
        Ok(None) => admin.show(&page),
        Err(error) => page.refuse(admin, error).await,
    }
}

/// `POST /admin/directory/sync`. A sync that is held needs an operator, who also sees all of its changes.
pub async fn sync(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let synced = context
        .identity
        .ldap_sync
        .sync(actor(admin), DoubtfulPlan::Hold)
        .await;
    let mut page = DirectoryPage::load(context, admin).await?;
    match synced {
        Ok(report) => {
            let apps = context.identity.open_apps.find_for_sync(&report).await;
            page.report = Some(ReportBox {
                is_written: true,
                open_apps: open_apps::to_titles(context, apps),
                ..ReportBox::of(report)
            });
            admin.show_after_change(context, &page).await
        }
        Err(error) => page.refuse(admin, error).await,
    }
}

#[derive(Debug, Clone, Serialize)]
struct DirectoryPage {
    frame: SettingsFrame,
    tabs: Vec<Tab>,
    /// Empty until there is a directory.
    name: String,
    new_name: String,
    fields: ValueFields,
    /// Whether a password was entered and not saved. It is never sent back to the browser.
    has_lost_password: bool,
    /// What the users of the entered directory can open, and its digest, which the form sends back.
    places: Vec<String>,
    consent: String,
    findings: Vec<SettingsFinding>,
    is_on_trial: bool,
    last_sync: Option<SyncBox>,
    report: Option<ReportBox>,
    form_error: Option<FormError>,
}

#[derive(Debug, Clone, Serialize)]
struct SyncBox {
    attempted: DisplayTime,
    completed: Option<DisplayTime>,
    users: u64,
    conflicts: u64,
    /// The cause and the remedy.
    problem: Option<String>,
    is_held: bool,
    is_confirmable: bool,
    /// What the directory does not show or have, each with its remedy.
    gaps: Vec<String>,
}

#[derive(Debug, Clone, Serialize)]
struct ReportBox {
    /// With the first rows of its lists.
    shown: LdapReport,
    /// Whether the changes that are not held were made.
    is_written: bool,
    /// The titles of the apps in which the users that it has locked out may stay signed in.
    open_apps: Vec<String>,
    changes: usize,
    held: usize,
    local_accounts: usize,
    skipped: usize,
}

impl DirectoryPage {
    async fn load(context: &WebContext, admin: &Admin<'_>) -> Result<Self> {
        let identity = &context.identity;
        let frame = SettingsFrame::load(context, admin)?;
        let settings = identity.settings.show_settings().await?;
        let directory = identity.ldap.directory();
        let name = directory.map(|it| it.name).unwrap_or_default();
        let members = Collection::Providers
            .members()
            .filter(|it| it.is_for_ldap());
        let mut keys: Vec<_> = members.map(|member| member.of(&name)).collect();
        keys.sort_by_key(|key| key.kind() == ValueKind::Boolean);
        Ok(Self {
            frame,
            tabs: Section::Providers.tabs(&identity.config.snapshot()),
            fields: ValueFields::new(keys.into_iter(), |key| settings.value_of(key))
                .with_kinds(true),
            name,
            new_name: String::new(),
            has_lost_password: false,
            places: Vec::new(),
            consent: String::new(),
            findings: Vec::new(),
            is_on_trial: identity.ldap_sync.is_on_trial(),
            last_sync: identity.ldap.status().map(|it| SyncBox::of(it, context)),
            report: None,
            form_error: None,
        })
    }

    /// `None` if nothing was saved: then the page shows what saving would do.
    async fn test_or_save(
        &mut self,
        context: &WebContext,
        admin: &Admin<'_>,
        form: &Form,
    ) -> Result<Option<SettingsChange>> {
        let settings = &context.identity.settings;
        let edit = SettingsEdit {
            revision: read_revision(form),
            ..self.read_values(context, form)?.into()
        };
        let dry_run = SettingsEdit {
            is_dry_run: true,
            ..edit.clone()
        };
        let planned = settings.change_settings(actor(admin), dry_run).await?;
        let consequences = Consequences {
            access: planned.access,
            findings: planned.findings,
        };
        let gains = consequences.access.iter().filter(|change| change.opens);
        let places = gains.filter_map(|change| {
            Some(format!(
                "{} (open to {})",
                change.directory()?.1?,
                change.after
            ))
        });
        self.places = places.collect();
        self.consent = consequences.digest();
        let lacks_consent = consequences.need_consent() && form.text("consent")? != self.consent;
        self.findings = consequences.findings;
        if form.has_field("test") || lacks_consent {
            let report = settings.preview_sync(actor(admin), &edit.values).await?;
            self.report = Some(ReportBox::of(report));
            return Ok(None);
        }
        let asking = Asking::new(admin, None)?;
        settings
            .change_settings(asking.actor(), edit)
            .await
            .map(Some)
    }

    fn read_values(&self, context: &WebContext, form: &Form) -> Result<SettingValues> {
        if !self.name.is_empty() {
            return self.fields.read(form);
        }
        let name = self.new_name.trim();
        let config = context.identity.config.snapshot();
        if name.is_empty() || config.providers.iter().any(|it| it.name == name) {
            return Err(Error::Invalid {
                field: "new_name",
                message: "Enter a name that is not in use yet.".into(),
            });
        }
        let table = Collection::Providers.of(name);
        let mut values = ValueFields::new(table.members(), |key| key.show(None)).read(form)?;
        values.insert(table, Value::table());
        Ok(values)
    }

    async fn refuse(self, admin: &Admin<'_>, error: Error) -> Result<HttpResponse> {
        if matches!(error, Error::StepUpRequired) {
            return prove_and_repeat(DIRECTORY_PATH);
        }
        let fields = [self.fields.names(), vec!["new_name"]].concat();
        let load = async |form_error| Ok(Self { form_error, ..self });
        refuse(admin, error, &fields, load).await
    }
}

impl SyncBox {
    fn of(status: LdapStatus, context: &WebContext) -> Self {
        let time = |at| DisplayTime::date_and_time(context.identity.to_date(at));
        let problem = status.problem.as_deref();
        Self {
            attempted: time(status.attempted_at),
            completed: status.completed_at.map(time),
            users: status.users,
            conflicts: status.conflicts,
            problem: problem.map(|it| format!("{}; {}", it.message, it.hint)),
            is_held: problem.is_some_and(|it| it.kind == LdapProblemKind::Held),
            is_confirmable: problem.is_some_and(LdapProblem::is_confirmable),
            gaps: status
                .gaps
                .iter()
                .map(|gap| format!("{}; {}", gap.message, gap.hint))
                .collect(),
        }
    }
}

impl ReportBox {
    fn of(mut report: LdapReport) -> Self {
        let changes = report.changes.len();
        let skipped = report.skipped.len();
        let held = report.changes.iter().filter(|it| it.is_held).count();
        let local_accounts = report.local_accounts.len();
        report.local_accounts.truncate(ROWS_MAX);
        report.changes.truncate(ROWS_MAX);
        report.skipped.truncate(ROWS_MAX);
        Self {
            shown: report,
            is_written: false,
            open_apps: Vec::new(),
            changes,
            held,
            local_accounts,
            skipped,
        }
    }
}

impl Page for DirectoryPage {
    const TEMPLATE: &'static str = "directory.html";
}
