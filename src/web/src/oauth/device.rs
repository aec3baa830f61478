//! Device: the pages on which people sign in to a program that has no browser.
//!
//! The first asks for the code that the program shows, and never takes it from its URL. The second says what
//! the program gets and from where it has asked.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_access::AppAccess;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{DEVICE_PATH, DevicePrompt, DeviceStep};

use super::MessagePage;
use super::authorize::describe_scopes;
use crate::account::paths::CONFIRM_PATH;
use crate::layout::FormError;
use crate::layout::viewer::Owner;
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::signin::redirect::next_query;
use crate::signin::waiting::WaitingPage;
use crate::start::titles::title_of_app;
use crate::{HttpResponse, Page, WebContext};

pub(super) const APPROVAL_PATH: &str = "/device/allow";

/// `GET /device`
pub async fn show_code_form(_context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    owner.show(&CodePage { form_error: None })
}

/// `POST /device`. Field: `code`.
pub async fn enter_code(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let flow = &context.identity.device_flow;
    match flow
        .enter_user_code(form.raw("code"), owner.browser())
        .await
    {
        Ok(ticket) => response::redirect(&approval_path(&ticket)),
        Err(error) => refuse_code(owner, error).await,
    }
}

/// `GET /device/allow`. Query: `ticket`.
pub async fn ask(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let query = owner.request.parse_query()?;
    take_step(context, owner, query.raw("ticket"), None).await
}

/// `POST /device/allow`. Fields: `ticket`, and `answer`, which is `allow` or `deny`.
pub async fn answer(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let is_allowed = form.raw("answer") == "allow";
    take_step(context, owner, form.raw("ticket"), Some(is_allowed)).await
}

async fn take_step(
    context: &WebContext,
    owner: &Owner<'_>,
    ticket: &str,
    is_allowed: Option<bool>,
) -> Result<HttpResponse> {
    let identity = &context.identity;
    let flow = &identity.device_flow;
    let step = match flow
        .approve_device(ticket, is_allowed, owner.browser())
        .await
    {
        Ok(step) => step,
        Err(error) => return refuse_code(owner, error).await,
    };
    let title = |app: &str| title_of_app(&owner.settings.apps, app);
    let device_ticket = Some(ticket.to_owned());
    match step {
        DeviceStep::Ask(prompt) => owner.show(&ApprovalPage::new(&prompt, ticket, owner)),
        DeviceStep::ProveAgain => {
            let next = next_query(&approval_path(ticket));
            response::redirect(&format!("{CONFIRM_PATH}{next}"))
        }
        DeviceStep::MeetRule(demand) => {
            response::redirect(&enter_path(&approval_path(ticket), demand))
        }
        DeviceStep::Denied {
            app,
            access: AppAccess::Waiting,
        } => {
            let mut page =
                WaitingPage::new(DEVICE_PATH, Some(title(&app)), identity.outbox.is_enabled());
            page.device_ticket = device_ticket;
            owner.show_as(StatusCode::FORBIDDEN, &page)
        }
        DeviceStep::Denied { app, access } => {
            let is_outside = access == AppAccess::OutsideNetworks;
            let page = MessagePage {
                device_ticket,
                ..MessagePage::denial(&title(&app), is_outside, DEVICE_PATH)
            };
            owner.show_as(StatusCode::FORBIDDEN, &page)
        }
        DeviceStep::DeviceOutsideNetworks { app } => {
            let page = MessagePage {
                text: text!("device-flow-outside-network", app = title(&app)),
                device_ticket,
                ..MessagePage::denial(&app, false, DEVICE_PATH)
            };
            owner.show_as(StatusCode::FORBIDDEN, &page)
        }
        DeviceStep::Answered { app, is_allowed } => {
            owner.show(&result_page(&title(&app), is_allowed))
        }
    }
}

fn approval_path(ticket: &str) -> String {
    format!("{APPROVAL_PATH}?ticket={ticket}")
}

async fn refuse_code(owner: &Owner<'_>, error: Error) -> Result<HttpResponse> {
    let load = async |form_error| Ok(CodePage { form_error });
    owner.refuse(error, &["code"], load).await
}

fn result_page(app: &str, is_allowed: bool) -> MessagePage {
    let (title, text) = if is_allowed {
        (
            text!("device-flow-allowed-title"),
            text!("device-flow-allowed-text", app = app),
        )
    } else {
        (
            text!("device-flow-denied-title"),
            text!("device-flow-denied-text", app = app),
        )
    };
    MessagePage {
        title,
        text,
        has_menu: true,
        ..MessagePage::default()
    }
}

#[derive(Debug, Clone, Serialize)]
struct CodePage {
    form_error: Option<FormError>,
}

impl Page for CodePage {
    const TEMPLATE: &'static str = "device-code.html";
}

#[derive(Clone, Serialize)]
struct ApprovalPage {
    app: String,
    /// What the app receives, in words.
    scopes: Vec<Text>,
    /// The host that the app wants to call as the user.
    host: Option<String>,
    device_address: String,
    /// `None` if it is that of the device.
    browser_address: Option<String>,
    ticket: String,
    /// The page that leads to another account.
    other_account: String,
}

impl ApprovalPage {
    fn new(prompt: &DevicePrompt, ticket: &str, owner: &Owner<'_>) -> Self {
        let own_address = Some(owner.client.address).filter(|it| *it != prompt.address);
        Self {
            app: title_of_app(&owner.settings.apps, &prompt.app),
            scopes: describe_scopes(&prompt.scopes, owner.settings),
            host: prompt.host.clone(),
            device_address: prompt.address.to_string(),
            browser_address: own_address.map(|it| it.to_string()),
            ticket: ticket.to_owned(),
            other_account: format!("/logout{}", next_query(DEVICE_PATH)),
        }
    }
}

impl Page for ApprovalPage {
    const TEMPLATE: &'static str = "device-consent.html";
}
