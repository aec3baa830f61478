//! App: the page of one app, in tabs. A new secret is shown on a [`secret_page`].

use hyper::{StatusCode, Uri};
use serde::Serialize;
use sojourn_base::config::{Collection, HIDDEN_VALUE, Member, web_origin};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::Actor;
use sojourn_identity::settings::{
    AppChange, AppView, ChangedApp, Enforcer, RuleView, SecretRotation, WebhookView,
};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::server::secret_page;
use sojourn_web::{HttpResponse, Page, WebContext, WebSettings};

use super::app_entry::{AppEntry, ENTRY_FIELDS, read_entry};
use super::app_sessions::AppSessions;
use super::app_try::{self, app_href, connect_href};
use super::connection_help::ConnectionHelp;
use super::consent::Asking;
use super::entry_notes::find_release_command;
use super::logo_form::LogoField;
use super::settings_frame::{
    RuleRow, SettingsFrame, read_revision, redirect_after, redirect_with_notice, refuse, with_query,
};
use super::value_fields::ValueFields;
use crate::admin::Admin;
use crate::cluster_overview::try_upstreams;

pub(super) const APPS_PATH: &str = "/admin/apps";

/// How an app is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AppKind {
    Proxy,
    Openid,
    /// It signs people in only by the device flow.
    Device,
    Machine,
    Redis,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AppTab {
    Connect,
    Sessions,
    Access,
    Profile,
    Connection,
}

impl AppKind {
    pub fn of(has: impl Fn(Member) -> bool) -> Self {
        if has(Member::AppCallbacks) {
            Self::Openid
        } else if has(Member::AppDevice) {
            Self::Device
        } else if has(Member::AppMachine) {
            Self::Machine
        } else if has(Member::AppRedis) || has(Member::AppPrefixes) {
            Self::Redis
        } else {
            Self::Proxy
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "proxy" => Some(Self::Proxy),
            "openid" => Some(Self::Openid),
            "device" => Some(Self::Device),
            "machine" => Some(Self::Machine),
            "redis" => Some(Self::Redis),
            _ => None,
        }
    }
}

impl AppTab {
    /// The tab with this name, or with the form for this action.
    fn of(name: &str) -> Self {
        match name {
            "sessions" => Self::Sessions,
            "access" | "close" | "open" => Self::Access,
            "profile" => Self::Profile,
            "connection"
            | "rotate"
            | "finish-rotation"
            | "rotate-webhook"
            | "finish-webhook-rotation" => Self::Connection,
            _ => Self::Connect,
        }
    }

    pub fn href(self, app: &str) -> String {
        match self {
            Self::Connect => connect_href(app),
            Self::Sessions => with_query(&app_href(app), "tab", "sessions"),
            Self::Access => with_query(&app_href(app), "tab", "access"),
            Self::Profile => with_query(&app_href(app), "tab", "profile"),
            Self::Connection => with_query(&app_href(app), "tab", "connection"),
        }
    }

    fn has(self, member: Member) -> bool {
        let is_profile = matches!(member, Member::AppTitle | Member::AppDescription);
        match self {
            Self::Connect | Self::Sessions | Self::Access => false,
            Self::Profile => is_profile,
            Self::Connection => !is_profile && member != Member::AppWebhookSecret,
        }
    }
}

/// `GET /admin/app`. Query: `name`, `tab`, `did`. Without a tab, an app that has keys opens at its sessions.
pub async fn show_app(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let name = query.text("name")?;
    let tab = match query.text("tab")? {
        "" if has_keys(context, name).await? => AppTab::Sessions,
        tab => AppTab::of(tab),
    };
    let mut page = AppPage::load(context, admin, name, tab, None).await?;
    page.is_secret_gone = query.raw("did") == secret_page::SHOWN;
    if tab == AppTab::Profile {
        page.frame.require_step_up_to_edit(context, admin);
    }
    if tab == AppTab::Access {
        return admin.show_with_sign_outs(context, name, &page).await;
    }
    admin.show(&page)
}

async fn has_keys(context: &WebContext, name: &str) -> Result<bool> {
    let apps = context.identity.apps.list_apps().await?;
    let app = apps.iter().find(|app| app.name == name);
    Ok(app.is_some_and(|app| app.uses_redis() && app.used_bytes > 0))
}

/// `GET /admin/app/try`. Query: `name`. Leads to the app, and notes how far the sign-in gets.
pub async fn try_app(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let app = context
        .identity
        .settings
        .show_app(query.text("name")?)
        .await?;
    let summary = AppSummary::new(&app, &context.settings);
    let url = summary.url.ok_or(Error::NotFound(ObjectKind::Page))?;
    app_try::start(
        context,
        admin,
        &app.name,
        &url,
        summary.kind == AppKind::Proxy,
    )
}

/// `POST /admin/app/{action}`. Fields: `name`; for `profile` and `connection` members of its table, for
/// `access` those of [`read_entry`]. The steps of rotations, `close`, `open`, `remove` and `sign-out` need no others.
pub async fn submit(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let action = admin.request.param("action");
    let name = form.text("name")?;
    if action == "sign-out" {
        let lost_access = &context.identity.lost_access;
        lost_access.confirm(admin.into(), name).await?;
        return redirect_with_notice(&AppTab::Access.href(name), "sign-out");
    }
    let settings = &context.identity.settings;
    let asking = Asking::new(admin, None)?;
    let tab = AppTab::of(action);
    if matches!(action, "remove" | "close" | "open") {
        let (changed, next) = if action == "remove" {
            (
                settings.delete_app(asking.actor(), name).await,
                APPS_PATH.to_owned(),
            )
        } else {
            let closed = settings.set_app_closed(asking.actor(), name, action == "close");
            (closed.await, tab.href(name))
        };
        return match asking.question(context, &tab.href(name)).await? {
            Some(question) => Ok(question),
            None => redirect_after(&changed?, &next),
        };
    }
    let app = settings.show_app(name).await?;
    let changed = change(context, asking.actor(), &app, action, &form).await;
    if let Some(question) = asking.question(context, &tab.href(name)).await? {
        return Ok(question);
    }
    let error = match changed {
        Ok(changed) if changed.secret.is_some() || changed.webhook_secret.is_some() => {
            return show_changed(context, admin, changed).await;
        }
        Ok(mut changed) => {
            // the first tab says why an upstream fails
            let failing = try_upstreams(context, &mut changed.change).await?;
            let next = if failing.is_some() {
                AppTab::Connect
            } else {
                tab
            };
            return redirect_after(&changed.change, &next.href(name));
        }
        Err(error) => error,
    };
    let mut page = AppPage::load(context, admin, name, tab, None).await?;
    page.fields.refill(&form)?;
    let mut fields = page.fields.names();
    if page.entry.is_some() {
        page.entry = AppEntry::load(context, admin, name, Some(&form)).await?;
        fields.extend(ENTRY_FIELDS);
    }
    let load = async |form_error| Ok(AppPage { form_error, ..page });
    refuse(admin, error, &fields, load).await
}

async fn change(
    context: &WebContext,
    actor: Actor<'_>,
    app: &AppView,
    action: &str,
    form: &Form,
) -> Result<ChangedApp> {
    let settings = &context.identity.settings;
    let rotate = |step| settings.rotate_app_secret(actor, &app.name, step);
    let rotate_webhook = |step| settings.rotate_webhook_secret(actor, &app.name, step);
    let mut change = AppChange {
        name: app.name.clone(),
        is_new: Some(false),
        revision: read_revision(form),
        // the consent page shows them
        accepts_gains: true,
        ..AppChange::default()
    };
    match action {
        "rotate" => return rotate(SecretRotation::Begin).await,
        "finish-rotation" => return rotate(SecretRotation::Finish).await,
        "rotate-webhook" => return rotate_webhook(SecretRotation::Begin).await,
        "finish-webhook-rotation" => return rotate_webhook(SecretRotation::Finish).await,
        "profile" | "connection" => change.values = list_fields(app, |_| true).read(form)?,
        "access" => read_entry(context, form, &mut change)?,
        _ => return Err(Error::NotFound(ObjectKind::Action)),
    }
    settings.change_app(actor, change).await
}

/// Shows the secrets that the app has got, if any.
pub(super) async fn show_changed(
    context: &WebContext,
    admin: &Admin<'_>,
    changed: ChangedApp,
) -> Result<HttpResponse> {
    let name = &changed.app.name;
    let secret = changed.secret.as_deref();
    let tab = match (secret, &changed.webhook_secret) {
        (Some(_), _) => AppTab::Connect,
        (None, Some(_)) => AppTab::Connection,
        (None, None) => return redirect_after(&changed.change, &app_href(name)),
    };
    let mut page = AppPage::load(context, admin, name, tab, secret).await?;
    page.new_webhook_secret = changed.webhook_secret;
    let mut response = admin.show_after_change(context, &page).await?;
    *response.status_mut() = StatusCode::CREATED;
    Ok(secret_page::mark(response, &AppTab::Connection.href(name)))
}

fn list_fields(app: &AppView, is_wanted: impl Fn(Member) -> bool) -> ValueFields {
    let table = Collection::Apps.of(&app.name);
    let keys = table
        .members()
        .filter(|key| !key.is_own_access() && key.member().is_some_and(&is_wanted));
    ValueFields::new(keys, |key| {
        app.settings.get(key.field()).cloned().unwrap_or_default()
    })
}

/// An app in a list, or at the top of its page.
#[derive(Debug, Clone, Serialize)]
pub(super) struct AppSummary {
    pub name: String,
    href: String,
    pub title: String,
    /// Its URL, or else the site of its first callback.
    url: Option<String>,
    host: String,
    /// Of its URL; empty for the root.
    path: String,
    logo: Option<String>,
    kind: AppKind,
    uses_redis: bool,
    /// Empty unless it is behind the built-in proxy.
    upstream: String,
    /// Whether access rules apply to it.
    has_entry: bool,
    enforced_by: Option<Enforcer>,
    /// As in [`AppView`].
    pub groups: Option<Vec<String>>,
    is_public: bool,
    is_closed: bool,
    /// Its conditions and other options in parentheses; may be empty.
    options: String,
}

impl AppSummary {
    pub fn new(app: &AppView, settings: &WebSettings) -> Self {
        let tile = settings.apps.iter().find(|tile| tile.name == app.name);
        let text = |member| Some(app.text(member)).filter(|text| !text.is_empty());
        let callbacks = app.settings.get(Member::AppCallbacks.name());
        let site = callbacks
            .and_then(|it| web_origin(it[0].as_str()?))
            .filter(|_| !app.is_on(Member::AppNative));
        let url: Option<Uri> = app.text(Member::AppUrl).parse().ok();
        let path = url.as_ref().map_or("", Uri::path);
        Self {
            name: app.name.clone(),
            href: app_href(&app.name),
            title: text(Member::AppTitle).unwrap_or(&app.name).to_owned(),
            url: text(Member::AppUrl).or(site).map(str::to_owned),
            host: app.hosts.first().cloned().unwrap_or_default(),
            path: path.trim_end_matches('/').to_owned(),
            logo: tile.and_then(|tile| Some(tile.logo.as_ref()?.app_logo_href())),
            kind: AppKind::of(|member| app.has_any(member) || app.is_on(member)),
            uses_redis: app.is_on(Member::AppRedis) || app.has_any(Member::AppPrefixes),
            upstream: app.describe_upstreams(),
            has_entry: app.has_entry(),
            enforced_by: app.enforced_by,
            groups: app.groups.clone(),
            is_public: app.is_public,
            is_closed: app.closed,
            options: app.options.suffix(),
        }
    }

    pub fn matches(&self, part: &str) -> bool {
        let part = part.to_lowercase();
        let names = [&self.name, &self.title, &self.host].into_iter();
        let mut known = names.chain(self.groups.iter().flatten());
        known.any(|text| text.to_lowercase().contains(&part))
    }
}

/// It may contain a secret, so it has no `Debug`.
#[derive(Clone, Serialize)]
pub(super) struct AppPage {
    frame: SettingsFrame,
    app: AppSummary,
    tab: AppTab,
    /// Only on the first tab.
    help: Option<ConnectionHelp>,
    sessions: Option<AppSessions>,
    /// Only on the tabs Connect and Access, and if access rules apply.
    entry: Option<AppEntry>,
    /// The rules for its hosts, other than those that `entry` shows.
    other_rules: Vec<RuleRow>,
    /// The rules that name it in `clients`.
    machine_rules: Vec<RuleRow>,
    pub fields: ValueFields,
    /// The values of this tab that only its file can change.
    file_fields: ValueFields,
    /// If a file owns the app, the command that hands it to the console.
    release: Option<String>,
    pub logos: Vec<LogoField>,
    has_secret: bool,
    is_rotating: bool,
    webhook: Option<WebhookView>,
    new_webhook_secret: Option<String>,
    /// Whether this page replaces one that has shown a new secret.
    is_secret_gone: bool,
    pub form_error: Option<FormError>,
}

impl AppPage {
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        name: &str,
        tab: AppTab,
        new_secret: Option<&str>,
    ) -> Result<Self> {
        let frame = SettingsFrame::load(context, admin)?;
        let app = context.identity.settings.show_app(name).await?;
        let summary = AppSummary::new(&app, &context.settings);
        let mut help = None;
        let mut entry = None;
        if tab == AppTab::Connect {
            help = Some(ConnectionHelp::load(context, admin, &app, new_secret).await?);
        }
        if matches!(tab, AppTab::Connect | AppTab::Access) {
            entry = AppEntry::load(context, admin, name, None).await?;
        }
        let mut sessions = None;
        if tab == AppTab::Sessions {
            sessions = Some(AppSessions::load(context, admin, &app, &tab.href(name)).await?);
        }
        let rules = app.rules.iter();
        let config = context.identity.config.snapshot();
        let machine_rules = config
            .access
            .iter()
            .filter(|rule| rule.policy.clients().any(|it| it == name));
        let other_rules = rules.filter(|rule| rule.app.as_deref() != Some(name));
        let release = find_release_command(context, &Collection::Apps.of(name));
        let is_of_file = |member: Member| release.is_some() && member.of(name).entry().is_some();
        Ok(Self {
            frame,
            tab,
            help,
            sessions,
            entry,
            other_rules: other_rules.cloned().map(RuleRow::of).collect(),
            machine_rules: machine_rules.map(RuleView::of).map(RuleRow::of).collect(),
            fields: list_fields(&app, |member| tab.has(member) && !is_of_file(member)),
            file_fields: list_fields(&app, |member| tab.has(member) && is_of_file(member)),
            release,
            logos: vec![LogoField::new(
                Member::AppLogo.of(name),
                summary.logo.clone(),
            )],
            has_secret: app.text(Member::AppSecret) == HIDDEN_VALUE,
            is_rotating: app.rotating,
            webhook: app.webhook.clone(),
            new_webhook_secret: None,
            is_secret_gone: false,
            form_error: None,
            app: summary,
        })
    }
}

impl Page for AppPage {
    const TEMPLATE: &'static str = "app-page.html";
}
