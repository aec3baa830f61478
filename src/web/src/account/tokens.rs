//! Tokens: lists personal access tokens, keys and guest links. A new one is shown at the top of a
//! [`secret_page`].

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{
    AccessTokenRequest, GuestLinkDetails, IssuedToken, TokenDetails, TokenKind, permitted_scopes,
};

use super::paths::TOKENS_PATH;
use super::redirect_with_notice;
use crate::layout::time_format::DisplayTime;
use crate::layout::{FormError, ReturnTo};
use crate::server::form::Form;
use crate::server::secret_page;
use crate::{HttpResponse, Owner, Page, WebContext};

/// The notice that `?did=…` shows after an action.
fn find_notice(did: &str) -> Option<Text> {
    match did {
        "token" => Some(text!("account-did-end-token")),
        "key" => Some(text!("account-did-end-key")),
        "guest_link" => Some(text!("account-did-end-guest-link")),
        secret_page::SHOWN => Some(text!("account-did-shown")),
        _ => None,
    }
}

/// The checkboxes of the form, and their scopes.
const SCOPE_FIELDS: [(&str, &str); 5] = [
    ("scope_profile", "profile"),
    ("scope_sessions", "sessions"),
    ("scope_admin", "admin"),
    ("scope_settings", "settings"),
    ("scope_activity", "activity"),
];

/// Lifetimes of a token in days, by form value. `never`, which is not listed, means no end.
const LIFETIMES: [(&str, i64); 3] = [("30", 30), ("90", 90), ("365", 365)];

const DAY_MS: i64 = 86_400_000;

/// `GET /account/tokens`. Query: `did` (a notice), `name` (entered before a new sign-in).
pub async fn show_tokens(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let mut page = TokensPage::load(context, owner).await?;
    let query = owner.request.parse_query()?;
    let did = query.text("did")?;
    page.notice = find_notice(did);
    page.is_warning = did == secret_page::SHOWN;
    page.form.name = query.text("name")?.to_owned();
    owner.show(&page)
}

/// `POST /account/tokens`
pub async fn create_token(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = TokenForm::read(&owner.request.parse_form()?)?;
    let created = match form.to_request() {
        Ok(token_request) => {
            context
                .identity
                .tokens
                .add_token(owner, token_request, &owner.client)
                .await
        }
        Err(error) => Err(error),
    };
    match created {
        Ok(issued) => show_issued(context, owner, issued).await,
        Err(error) => {
            owner
                .refuse(error, &["name"], async |form_error| {
                    Ok(TokensPage {
                        form,
                        form_error,
                        ..TokensPage::load(context, owner).await?
                    })
                })
                .await
        }
    }
}

/// Shows the page with a new token, key or guest link at its top.
pub(super) async fn show_issued(
    context: &WebContext,
    owner: &Owner<'_>,
    issued: IssuedToken,
) -> Result<HttpResponse> {
    let page = TokensPage {
        fresh_kind: Some(issued.token.kind()),
        fresh: Some(issued.secret),
        ..TokensPage::load(context, owner).await?
    };
    let response = owner.show_as(StatusCode::CREATED, &page)?;
    Ok(secret_page::mark(response, TOKENS_PATH))
}

/// The milliseconds for a value of [`LIFETIMES`]; `None` for `never`.
pub(super) fn parse_lifetime(value: &str) -> Result<Option<i64>> {
    let known = LIFETIMES.iter().find(|(name, _)| *name == value);
    if known.is_none() && !matches!(value, "" | "never") {
        return Err(Error::BadRequest(text!("account-wrong-lifetime")));
    }
    Ok(known.map(|(_, days)| days * DAY_MS))
}

/// The form for a new token, as it was entered.
#[derive(Debug, Clone, Serialize)]
pub struct TokenForm {
    name: String,
    /// A value of [`LIFETIMES`], or `never`.
    expires: String,
    scopes: Vec<String>,
}

impl Default for TokenForm {
    fn default() -> Self {
        Self {
            name: String::new(),
            expires: "90".to_owned(),
            scopes: vec!["profile".to_owned()],
        }
    }
}

impl TokenForm {
    fn read(form: &Form) -> Result<Self> {
        let scopes = SCOPE_FIELDS
            .iter()
            .filter(|(name, _)| form.is_checked(name))
            .map(|(_, scope)| (*scope).to_owned());
        Ok(Self {
            name: form.text("name")?.to_owned(),
            expires: form.text("expires")?.to_owned(),
            scopes: scopes.collect(),
        })
    }

    fn to_request(&self) -> Result<AccessTokenRequest> {
        Ok(AccessTokenRequest {
            name: self.name.clone(),
            scopes: self.scopes.clone(),
            lifetime_ms: parse_lifetime(&self.expires)?,
        })
    }
}

/// `POST /account/tokens/{id}/end`. The field `kind` chooses the notice.
pub async fn end_token(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let kind = Some(form.raw("kind")).filter(|kind| find_notice(kind).is_some());
    match context
        .identity
        .tokens
        .end_own_token(owner, owner.request.param("id"))
        .await
    {
        // the button was pressed twice, or the token expired meanwhile: the result is what the
        // person wanted
        Ok(()) | Err(Error::NotFound(_)) => {
            redirect_with_notice(TOKENS_PATH, kind.unwrap_or("token"))
        }
        Err(error) => Err(error),
    }
}

/// What the page shows besides the viewer. It may contain a token, so it has no `Debug`.
#[derive(Clone, Default, Serialize)]
pub struct TokensPage {
    pub notice: Option<Text>,
    /// Whether the notice reports a loss, and not a success.
    pub is_warning: bool,
    pub rows: Vec<TokenRow>,
    /// A new token, shown only once.
    pub fresh: Option<String>,
    pub fresh_kind: Option<TokenKind>,
    pub offers_keys: bool,
    pub offers_guest_links: bool,
    pub form: TokenForm,
    pub form_error: Option<FormError>,
    /// The names of the scopes that the owner's tokens can have.
    pub permitted: Vec<&'static str>,
}

/// One token in the list.
#[derive(Debug, Clone, Serialize)]
pub struct TokenRow {
    id: String,
    name: String,
    kind: TokenKind,
    scopes: String,
    /// What a key or a guest link opens.
    opens: String,
    guest_link: Option<GuestLinkDetails>,
    created: DisplayTime,
    used: Option<DisplayTime>,
    ends: Option<DisplayTime>,
}

impl TokenRow {
    pub fn of(token: TokenDetails) -> Self {
        let kind = token.kind();
        // all guests may read, so only other methods are worth a word
        let is_guest_link = kind == TokenKind::GuestLink;
        let opens = token.only.iter().map(|target| {
            let place = target.strip_prefix("GET ").filter(|_| is_guest_link);
            place.unwrap_or(target)
        });
        Self {
            kind,
            opens: opens.collect::<Vec<_>>().join(", "),
            guest_link: token.guest_link,
            scopes: token.scopes.join(", "),
            id: token.id,
            name: token.name,
            created: DisplayTime::date(token.created_at),
            used: token.last_used.map(DisplayTime::utc_day),
            ends: token.expires_at.map(DisplayTime::date),
        }
    }
}

impl TokensPage {
    /// The tokens of a visitor, without notices and errors.
    async fn load(context: &WebContext, owner: &Owner<'_>) -> Result<Self> {
        let rows = context
            .identity
            .tokens
            .list_own_tokens(owner)
            .await?
            .into_iter()
            .map(TokenRow::of)
            .collect();
        Ok(Self {
            rows,
            offers_keys: context.identity.keys.offers_keys(),
            offers_guest_links: context.identity.keys.offers_guest_links(),
            permitted: permitted_scopes(&owner.user).names().collect(),
            ..Self::default()
        })
    }
}

impl Page for TokensPage {
    const TEMPLATE: &'static str = "tokens.html";

    fn return_to(&self) -> ReturnTo {
        match self.fresh {
            Some(_) => ReturnTo::Nowhere,
            None => ReturnTo::Request,
        }
    }
}
