//! Apps: the list of apps, and the page that adds one. `app` has the page of a single app.

use serde::Serialize;
use sojourn_access::entries::parse_page;
use sojourn_access::impact::ACCEPT_GAINS_FIELD;
use sojourn_base::config::{Member, Target};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_identity::settings::{AppChange, AppSelection, ChangedApp};
use sojourn_identity::{Actor, AppDetails};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::app::{APPS_PATH, AppKind, AppSummary, show_changed};
use super::consent::Asking;
use super::settings_frame::{SettingsFrame, refuse};
use super::value_fields::ValueFields;
use super::who_may_open::{Chosen, GroupChoice};
use crate::admin::Admin;

pub(super) const NEW_APP_PATH: &str = "/admin/apps/new";

/// `GET /admin/apps`. Query: `q`, a part of a name, a host or a group.
pub async fn show_apps(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let frame = SettingsFrame::load(context, admin)?;
    let part = admin.request.parse_query()?.text("q")?.trim().to_owned();
    let settings = &context.identity.settings;
    let all = settings.show_apps(&AppSelection::AllWithoutRules).await?;
    let user_counts = settings.count_users_by_groups().await?;
    let apps = all
        .iter()
        .map(|app| AppSummary::new(app, &context.settings));
    let mut apps: Vec<AppSummary> = apps.filter(|app| app.matches(&part)).collect();
    apps.sort_by_cached_key(|app| app.title.to_lowercase());
    let mut store_apps = context.identity.apps.list_apps().await?;
    store_apps.retain(AppDetails::uses_redis);
    let census = context.identity.census.recent().await?;
    let row = |app: AppSummary| AppRow {
        sessions: census
            .as_ref()
            .map(|census| census.counts_of(&app.name).sessions),
        used_bytes: store_apps
            .iter()
            .find(|details| details.name == app.name)
            .map(|details| details.used_bytes),
        people: app
            .groups
            .as_deref()
            .map(|groups| user_counts.count_in(groups)),
        app,
    };
    admin.show(&AppsPage {
        frame,
        part,
        total: all.len(),
        apps: apps.into_iter().map(row).collect(),
    })
}

/// `GET /admin/apps/new`. Query: `kind`, which is `redis`, `proxy`, `openid`, `device` or `machine`.
pub async fn show_new_app(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let kind = AppKind::parse(admin.request.parse_query()?.text("kind")?);
    let kind = kind.unwrap_or(AppKind::Redis);
    admin.show(&NewAppPage::load(context, admin, kind, "", Chosen::default()).await?)
}

/// `POST /admin/apps/new`. Fields: members of the app's table, those of [`Chosen`], its `kind`, and its
/// `name`, which otherwise follows from the title.
pub async fn add_app(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let name = match form.text("name")?.trim() {
        "" => derive_name(form.text("title")?),
        name => name.to_owned(),
    };
    let mut asking = Asking::new(admin, Some(&name))?;
    asking.add_new_pages(context, &list_pages(&form));
    let mut added = add(context, asking.actor(), &name, &form, false).await;
    if matches!(
        added,
        Err(Error::Invalid {
            field: ACCEPT_GAINS_FIELD,
            ..
        })
    ) {
        // it opens more than its form says, so the admin must see and accept all gains
        asking = Asking::new(admin, None)?;
        added = add(context, asking.actor(), &name, &form, true).await;
    }
    if let Some(question) = asking.question(context, APPS_PATH).await? {
        return Ok(question);
    }
    let error = match added {
        Ok(added) => return show_changed(context, admin, added).await,
        Err(error) => error,
    };
    let kind = read_kind(&form)?;
    let mut page = NewAppPage::load(context, admin, kind, &name, Chosen::read(&form)?).await?;
    page.fields.refill(&form)?;
    form.text("name")?.clone_into(&mut page.name);
    let fields = [page.fields.names(), vec!["name", "groups"]].concat();
    let load = async |form_error| Ok(NewAppPage { form_error, ..page });
    refuse(admin, error, &fields, load).await
}

/// The URL that the form names. An OIDC client has the hosts of that URL and of its callbacks.
fn list_pages(form: &Form) -> Vec<Target> {
    let url = parse_page(form.raw(Member::AppUrl.name()).trim());
    let callbacks = form.raw(Member::AppCallbacks.name()).split_whitespace();
    let pages = callbacks.filter_map(parse_page).chain(url.clone());
    pages
        .map(|page| Target::from(page.scope))
        .chain(url)
        .collect()
}

/// Without the field `kind`, the other fields say it.
fn read_kind(form: &Form) -> Result<AppKind> {
    let implied = AppKind::of(|member| !form.raw(member.name()).trim().is_empty());
    Ok(AppKind::parse(form.text("kind")?).unwrap_or(implied))
}

/// "Team Wiki" becomes `team-wiki`.
fn derive_name(title: &str) -> String {
    let words = title.split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let mut name = words.join("-").to_ascii_lowercase();
    name.truncate(limits::APP_NAME_BYTES_MAX);
    name
}

fn new_fields(name: &str) -> ValueFields {
    let members = [
        Member::AppTitle,
        Member::AppDescription,
        Member::AppUrl,
        Member::AppUpstream,
        Member::AppVia,
        Member::AppCallbacks,
        Member::AppLogoutUrl,
        Member::AppPrefixes,
    ];
    ValueFields::new(members.iter().map(|member| member.of(name)), |key| {
        key.show(None)
    })
}

async fn add(
    context: &WebContext,
    actor: Actor<'_>,
    name: &str,
    form: &Form,
    accepts_gains: bool,
) -> Result<ChangedApp> {
    let kind = read_kind(form)?;
    let needed = match kind {
        AppKind::Proxy => Some((
            Member::AppUrl,
            "Enter the URL at which people open the app.",
        )),
        AppKind::Openid => Some((
            Member::AppCallbacks,
            "Enter the URL to which people return after signing in.",
        )),
        AppKind::Device | AppKind::Machine | AppKind::Redis => None,
    };
    let missing = if name.is_empty() {
        Some((
            "title",
            "Enter a name with Latin letters or digits, or else an ID below.",
        ))
    } else {
        let needed = needed.map(|(member, message)| (member.name(), message));
        needed.filter(|(field, _)| form.raw(field).trim().is_empty())
    };
    if let Some((field, message)) = missing {
        let message = message.into();
        return Err(Error::Invalid { field, message });
    }
    // the page hides the fields of the other kinds, but the browser sends them
    let is_hidden = |member: Member| {
        let is_of_other_kind = match member {
            Member::AppCallbacks | Member::AppLogoutUrl => kind != AppKind::Openid,
            Member::AppPrefixes => kind != AppKind::Redis,
            Member::AppUpstream | Member::AppVia => kind != AppKind::Proxy,
            _ => false,
        };
        is_of_other_kind && form.has_field("kind")
    };
    let mut values = new_fields(name).read(form)?;
    let flags: &[Member] = match kind {
        AppKind::Device => &[Member::AppDevice, Member::AppNative],
        AppKind::Machine => &[Member::AppMachine],
        AppKind::Redis if form.raw(Member::AppPrefixes.name()).trim().is_empty() => {
            &[Member::AppRedis]
        }
        AppKind::Proxy | AppKind::Openid | AppKind::Redis => &[],
    };
    for flag in flags {
        values.insert(flag.of(name), true);
    }
    let has_url = values.sets(&Member::AppUrl.of(name));
    // the page hides the choice: no person opens a machine, and an app at the Redis port decides itself
    let groups = match kind {
        AppKind::Machine | AppKind::Redis => has_url.then(Vec::new),
        AppKind::Proxy | AppKind::Openid | AppKind::Device => {
            Some(Chosen::read(form)?.to_groups()?)
        }
    };
    let change = AppChange {
        name: name.to_owned(),
        is_new: Some(true),
        values: values.select(|key| !key.member().is_some_and(is_hidden)),
        groups,
        accepts_gains,
        ..AppChange::default()
    };
    context.identity.settings.change_app(actor, change).await
}

#[derive(Debug, Clone, Serialize)]
struct AppsPage {
    frame: SettingsFrame,
    part: String,
    total: usize,
    apps: Vec<AppRow>,
}

#[derive(Debug, Clone, Serialize)]
struct AppRow {
    #[serde(flatten)]
    app: AppSummary,
    /// How many people may open it, if its groups say that.
    people: Option<u64>,
    /// `None` before the node's first count.
    sessions: Option<u64>,
    /// `None` unless it uses the Redis port.
    used_bytes: Option<u64>,
}

#[derive(Debug, Clone, Serialize)]
struct NewAppPage {
    frame: SettingsFrame,
    kind: AppKind,
    name: String,
    fields: ValueFields,
    choice: GroupChoice,
    form_error: Option<FormError>,
}

impl NewAppPage {
    async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        kind: AppKind,
        name: &str,
        chosen: Chosen,
    ) -> Result<Self> {
        Ok(Self {
            frame: SettingsFrame::load(context, admin)?,
            kind,
            name: String::new(),
            fields: new_fields(name),
            choice: GroupChoice::load(context, admin, chosen).await?,
            form_error: None,
        })
    }
}

impl Page for AppsPage {
    const TEMPLATE: &'static str = "app-list.html";
}

impl Page for NewAppPage {
    const TEMPLATE: &'static str = "app-new.html";
}
