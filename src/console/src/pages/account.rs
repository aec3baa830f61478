//! Account page: one account as admins see it, with what it can open, its ways to sign in, its
//! sessions and its history.
//!
//! The id is in the query, because an imported id may not fit into a path.

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::Text;
use sojourn_identity::activity::ActivityQuery;
use sojourn_identity::{FactorType, FactorView, LiveSession, OneTimeLink};
use sojourn_web::layout::FormError;
use sojourn_web::layout::attribute_fields::AttributeField;
use sojourn_web::layout::device::DisplayDevice;
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::server::form::Form;
use sojourn_web::server::{response, secret_page};
use sojourn_web::{AgentRow, HttpResponse, Page, ProviderRow, TokenRow, WebContext};

use super::account_access::AccessRow;
use super::action_names::{GONE, find_notice, warns_of_open_apps};
use super::activity::{find_first_change, find_sign_in, load_newest};
use super::event_rows::EventRow;
use super::group_choices::{GroupChoice, GroupChoices};
use super::history::ChangeRow;
use super::people_query::PeopleQuery;
use super::{AccountRow, LinkBox, PEOPLE_PATH, open_apps};
use crate::admin::Admin;

const NEW_GROUP_WARNING: &str =
    "You have typed a new group, which opens nothing yet. Check its spelling.";
const LINK_GONE_WARNING: &str =
    "A password link is shown for five minutes only. If you did not hand it over, make a new one.";

const EVENTS_SHOWN: u32 = 8;
/// The history notes a change a moment earlier than the audit log, which shows it already.
const CLOCK_MARGIN_MS: i64 = 10_000;

/// `GET /admin/users?id=…`. `did` shows a notice, and `list` is the query of the list to return to.
pub async fn show_account(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let warning = if query.raw("did") == secret_page::SHOWN {
        Some(LINK_GONE_WARNING)
    } else {
        query.has_field("new-group").then_some(NEW_GROUP_WARNING)
    };
    let page = AccountPage::load(context, admin, &query).await;
    redirect_if_gone(page.and_then(|page| {
        admin.show(&AccountPage {
            notice: find_notice(query.text("did")?),
            warning,
            ..page
        })
    }))
}

pub(super) fn redirect_if_gone(shown: Result<HttpResponse>) -> Result<HttpResponse> {
    match shown {
        Err(Error::NotFound(ObjectKind::User)) => {
            response::redirect(&format!("{PEOPLE_PATH}?did={GONE}"))
        }
        other => other,
    }
}

/// What the page shows besides the viewer.
#[derive(Clone, Serialize)]
pub struct AccountPage {
    notice: Option<Text>,
    warning: Option<&'static str>,
    open_apps: Vec<String>,
    form_error: Option<FormError>,
    /// A new link to set the password, shown only once.
    link: Option<LinkBox>,
    account: AccountRow,
    /// The query string and the URL of the list from which the admin came.
    list: String,
    list_href: String,
    attributes: Vec<AttributeField>,
    /// All groups, not only those of the account.
    groups: Vec<GroupChoice>,
    access: Vec<AccessRow>,
    sends_mail: bool,
    has_password: bool,
    is_in_directory: bool,
    /// An admin can still disable it, so that no sync and no app enables it.
    is_provisionally_disabled: bool,
    factors: Vec<AccountFactorRow>,
    providers: Vec<ProviderRow>,
    sessions: Vec<AccountSessionRow>,
    /// Personal access tokens, keys and guest links.
    tokens: Vec<TokenRow>,
    agents: Vec<AgentRow>,
    last_sign_in: Option<DisplayTime>,
    changes: Vec<ChangeRow>,
    events: Vec<EventRow>,
}

/// A passkey, the authenticator app, or the set of recovery codes.
#[derive(Clone, Serialize)]
struct AccountFactorRow {
    title: String,
    icon: &'static str,
    created: DisplayTime,
    used: Option<DisplayTime>,
    is_confirmed: bool,
}

#[derive(Clone, Serialize)]
struct AccountSessionRow {
    handle: String,
    /// The app that has created it. Such a session has no device.
    app: Option<String>,
    device: DisplayDevice,
    address: String,
    begun: DisplayTime,
    ends: DisplayTime,
}

impl AccountFactorRow {
    fn of(factor: FactorView) -> Self {
        let FactorView {
            kind,
            name,
            created_at,
            last_used,
            confirmed,
            left,
            ..
        } = factor;
        let (title, icon) = match kind {
            FactorType::Passkey => (format!("Passkey: {name}"), "passkey"),
            FactorType::Totp => ("Authenticator app".to_owned(), "authenticator"),
            FactorType::RecoveryCodes => (format!("Recovery codes: {left} left"), "codes"),
            FactorType::Provider => (name, "provider"),
        };
        let created = DisplayTime::date(created_at);
        let used = last_used.map(DisplayTime::utc_day);
        Self {
            title,
            icon,
            created,
            used,
            is_confirmed: confirmed,
        }
    }
}

impl AccountSessionRow {
    fn of(session: LiveSession, now: Millis) -> Self {
        let LiveSession {
            handle,
            created_by_app,
            agent,
            address,
            begun,
            expires,
            ..
        } = session;
        let begun = DisplayTime::date_and_time(begun);
        let ends = DisplayTime::relative(expires, now);
        Self {
            handle,
            device: DisplayDevice::of(&agent),
            app: created_by_app.then_some(agent),
            address,
            begun,
            ends,
        }
    }
}

impl AccountPage {
    /// `fields` has the `id` of the account, `list` and `did`.
    pub(super) async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        fields: &Form,
    ) -> Result<Self> {
        let identity = &context.identity;
        let overview = identity
            .administration
            .show_account(admin, fields.text("id")?)
            .await?;
        let account = overview.account;
        let groups = GroupChoices::load(context).await?.groups;
        let services = identity.settings.check_services(&account.email).await?;
        let list = PeopleQuery::of_origin(fields)?;
        let now = identity.to_date(identity.now());
        let sessions = overview.sessions.into_iter();
        let newest = ActivityQuery {
            user: account.id.clone(),
            limit: Some(EVENTS_SHOWN),
            ..ActivityQuery::default()
        };
        let events = load_newest(context, admin, newest).await?;
        let last_sign_in = match overview.history.last_sign_in {
            Some(day) => Some(find_sign_in(context, admin, &account.id, day).await?),
            None => None,
        };
        let logged_since = find_first_change(context).await? - CLOCK_MARGIN_MS;
        let changes = overview.history.changes.into_iter();
        let older_changes = changes.filter(|it| it.at < logged_since);
        let tokens = identity
            .administration
            .list_tokens(admin.into(), &account.id)
            .await?;
        let agents = identity.agents.list_as_admin(admin.into(), &account.id)?;
        let open_apps = if account.disabled || warns_of_open_apps(fields.raw("did")) {
            open_apps::load_titles(context, std::slice::from_ref(&account.id)).await
        } else {
            Vec::new()
        };
        Ok(Self {
            notice: None,
            open_apps,
            warning: None,
            form_error: None,
            link: None,
            list: list.encode(),
            list_href: list.href(),
            attributes: AttributeField::list(&context.settings.attributes, &account.attributes),
            groups,
            access: services
                .into_iter()
                .map(|(service, reason)| AccessRow::new(service, reason, &account.groups))
                .collect(),
            sends_mail: identity.outbox.is_enabled(),
            has_password: !account.password_scheme.is_empty(),
            is_in_directory: identity.ldap.manages(&account.id).await?,
            is_provisionally_disabled: overview.is_provisionally_disabled,
            factors: overview
                .factors
                .into_iter()
                .map(AccountFactorRow::of)
                .collect(),
            providers: overview
                .providers
                .into_iter()
                .map(ProviderRow::of)
                .collect(),
            sessions: sessions.map(|it| AccountSessionRow::of(it, now)).collect(),
            tokens: tokens.into_iter().map(TokenRow::of).collect(),
            agents: agents.into_iter().map(AgentRow::of).collect(),
            events,
            last_sign_in,
            changes: older_changes.map(ChangeRow::of).collect(),
            account: AccountRow::new(account, &admin.user.id),
        })
    }

    pub fn with_error(self, form_error: Option<FormError>) -> Self {
        Self { form_error, ..self }
    }

    pub fn with_link(self, link: OneTimeLink) -> Self {
        Self {
            link: Some(LinkBox::of(link)),
            ..self
        }
    }
}

impl Page for AccountPage {
    const TEMPLATE: &'static str = "person.html";
}
