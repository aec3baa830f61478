//! Account page: one account as admins see it, with the ways to sign in, the sessions, and what
//! admins can do.
//!
//! The id is in the query, because an imported id may not fit into a path.

use serde::Serialize;

use super::actions::find_notice;
use super::{ADMIN_PATH, AccountRow, LinkBox};
use crate::clock::Millis;
use crate::error::{Error, Result};
use crate::identity::{AccountOverview, FactorType, FactorView, LiveSession, OneTimeLink, Profile};
use crate::web::account::providers::ProviderRow;
use crate::web::layout::FormError;
use crate::web::layout::attribute_fields::AttributeField;
use crate::web::layout::time_format::DisplayTime;
use crate::web::server::response;
use crate::web::{HttpResponse, Owner, Page, WebContext};

/// `GET /admin/users?id=…`. `did` shows a notice.
pub async fn show_account(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let queries = admin.request.parse_query()?;
    match AccountPage::load(context, admin, queries.text("id")?).await {
        Ok(page) => admin.show(&AccountPage {
            notice: find_notice(queries.text("did")?),
            ..page
        }),
        Err(Error::NotFound(_)) => response::redirect(&format!("{ADMIN_PATH}?did=gone")),
        Err(error) => Err(error),
    }
}

/// What the page shows besides the viewer.
#[derive(Clone, Serialize)]
pub struct AccountPage {
    pub notice: Option<&'static str>,
    /// A new link to set the password, shown only once.
    pub link: Option<LinkBox>,
    pub account: AccountRow,
    pub details: DetailsForm,
    /// The groups in the form, separated by commas.
    pub groups: String,
    pub groups_error: Option<FormError>,
    pub has_password: bool,
    factors: Vec<AccountFactorRow>,
    providers: Vec<ProviderRow>,
    sessions: Vec<AccountSessionRow>,
}

/// The form with the names, the user name and the attributes.
#[derive(Clone, Serialize)]
pub struct DetailsForm {
    #[serde(flatten)]
    pub profile: Profile,
    pub username: String,
    pub attributes: Vec<AttributeField>,
    pub form_error: Option<FormError>,
}

/// A passkey, the authenticator app, or the set of recovery codes.
#[derive(Clone, Serialize)]
struct AccountFactorRow {
    title: String,
    created: DisplayTime,
    used: Option<DisplayTime>,
    is_confirmed: bool,
}

#[derive(Clone, Serialize)]
struct AccountSessionRow {
    handle: String,
    agent: String,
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
        let title = match kind {
            FactorType::Passkey => format!("Passkey: {name}"),
            FactorType::Totp => "Authenticator app".to_owned(),
            FactorType::RecoveryCodes => format!("Recovery codes: {left} left"),
            FactorType::Provider => name,
        };
        let created = DisplayTime::date(created_at);
        let used = last_used.map(DisplayTime::date);
        Self {
            title,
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
            agent,
            address,
            begun,
            ends,
        }
    }
}

impl AccountPage {
    /// The page for the admin with the id `me`.
    pub fn new(overview: AccountOverview, me: &str, now: Millis) -> Self {
        Self {
            notice: None,
            link: None,
            details: DetailsForm {
                profile: overview.account.profile.clone(),
                username: overview.account.username.clone(),
                attributes: Vec::new(),
                form_error: None,
            },
            groups: overview.account.groups.join(", "),
            groups_error: None,
            has_password: !overview.account.password_scheme.is_empty(),
            account: AccountRow::new(overview.account, me),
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
            sessions: overview
                .sessions
                .into_iter()
                .map(|session| AccountSessionRow::of(session, now))
                .collect(),
        }
    }

    pub(super) async fn load(context: &WebContext, admin: &Owner<'_>, id: &str) -> Result<Self> {
        let identity = &context.identity;
        let overview = identity.show_account(admin, id).await?;
        let attributes =
            AttributeField::list(&context.settings.attributes, &overview.account.attributes);
        let mut page = Self::new(overview, &admin.user.id, identity.to_date(identity.now()));
        page.details.attributes = attributes;
        Ok(page)
    }

    pub fn with_link(self, link: OneTimeLink) -> Self {
        Self {
            link: Some(LinkBox::of(link)),
            ..self
        }
    }
}

impl Page for AccountPage {
    const TEMPLATE: &'static str = "admin-account.html";
}
