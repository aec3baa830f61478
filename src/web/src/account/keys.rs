//! Keys: the forms for a new key and a new guest link. The page of the tokens shows the result.

use serde::Serialize;
use sojourn_base::clock::DAY_MS;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_identity::keys::{GuestLinkRequest, KeyRequest, Maker};

use super::tokens::{parse_lifetime, show_issued};
use crate::authz::guests::check_destination;
use crate::layout::FormError;
use crate::server::form::Form;
use crate::{HttpResponse, Owner, Page, WebContext};

/// The lifetimes of a guest link that the form offers, in days.
const GUEST_LINK_DAYS: [i64; 5] = [1, 3, 7, 30, 90];

/// The form for a new key, as it was entered.
#[derive(Debug, Clone, Serialize)]
pub struct KeyPage {
    name: String,
    only: String,
    expires: String,
    form_error: Option<FormError>,
}

impl Page for KeyPage {
    const TEMPLATE: &'static str = "new-key.html";
}

/// `GET /account/tokens/key`. Query: `name` (entered before a new sign-in).
pub async fn show_key_form(_: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    owner.show(&KeyPage {
        name: owner.request.parse_query()?.text("name")?.to_owned(),
        only: String::new(),
        expires: "365".to_owned(),
        form_error: None,
    })
}

/// `POST /account/tokens/key`
pub async fn create_key(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let page = KeyPage {
        name: form.text("name")?.to_owned(),
        only: form.text("only")?.to_owned(),
        expires: form.text("expires")?.to_owned(),
        form_error: None,
    };
    let request = KeyRequest {
        name: page.name.clone(),
        only: split_targets(&page.only),
        lifetime_ms: parse_lifetime(&page.expires)?,
    };
    let maker = Maker::Owner(owner, &owner.client);
    match context.identity.keys.add_key(maker, request).await {
        Ok(issued) => show_issued(context, owner, issued).await,
        Err(error) => {
            let refill = async |form_error| Ok(KeyPage { form_error, ..page });
            owner.refuse(error, &["name", "only"], refill).await
        }
    }
}

/// The form for a new guest link, as it was entered.
#[derive(Debug, Clone, Serialize)]
pub struct GuestLinkPage {
    name: String,
    url: String,
    also: String,
    days: i64,
    uses: String,
    offered_days: &'static [i64],
    form_error: Option<FormError>,
}

impl Page for GuestLinkPage {
    const TEMPLATE: &'static str = "new-guest-link.html";
}

impl GuestLinkPage {
    fn read(form: &Form) -> Result<Self> {
        let days = form.text("days")?.parse();
        Ok(Self {
            name: form.text("name")?.to_owned(),
            url: form.text("url")?.to_owned(),
            also: form.text("also")?.to_owned(),
            days: days.map_err(|_| Error::BadRequest(text!("account-wrong-lifetime")))?,
            uses: form.text("uses")?.to_owned(),
            offered_days: &GUEST_LINK_DAYS,
            form_error: None,
        })
    }

    fn to_request(&self) -> GuestLinkRequest {
        GuestLinkRequest {
            name: self.name.clone(),
            url: self.url.clone(),
            also: split_targets(&self.also),
            methods: Vec::new(),
            lifetime_ms: self.days.saturating_mul(DAY_MS),
            // 0 is refused with a message that names the range
            uses: self.uses.trim().parse().unwrap_or(0),
        }
    }
}

/// `GET /account/tokens/guest-link`. Query: `name` (entered before a new sign-in).
pub async fn show_guest_link_form(_: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    owner.show(&GuestLinkPage {
        name: owner.request.parse_query()?.text("name")?.to_owned(),
        url: String::new(),
        also: String::new(),
        days: 7,
        uses: "10".to_owned(),
        offered_days: &GUEST_LINK_DAYS,
        form_error: None,
    })
}

/// `POST /account/tokens/guest-link`
pub async fn create_guest_link(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let page = GuestLinkPage::read(&owner.request.parse_form()?)?;
    let maker = Maker::Owner(owner, &owner.client);
    let keys = &context.identity.keys;
    let created = match check_destination(&context.settings, &page.url, true) {
        Ok(()) => keys.add_guest_link(maker, page.to_request()).await,
        Err(error) => Err(error),
    };
    match created {
        Ok(issued) => show_issued(context, owner, issued).await,
        Err(error) => {
            let refill = async |form_error| Ok(GuestLinkPage { form_error, ..page });
            owner
                .refuse(error, &["name", "url", "also", "uses"], refill)
                .await
        }
    }
}

/// Splits at the blanks between targets, and keeps those in a path: `/Summer 2026 /assets` are two.
fn split_targets(text: &str) -> Vec<String> {
    let mut targets: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let before_slash = word.split_once('/').map(|(start, _)| start);
        let begins_target = before_slash.is_some_and(|it| it.is_empty() || it.contains(['.', ':']));
        match targets.last_mut() {
            Some(last) if !begins_target && last.replace("://", "").contains('/') => {
                last.push(' ');
                last.push_str(word);
            }
            _ => targets.push(word.to_owned()),
        }
    }
    targets
}
