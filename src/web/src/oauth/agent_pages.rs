//! Agent pages: asks a user about an AI agent, or says why it gets no access.
//!
//! An agent chooses its own name. So the question first shows what Sojourn knows: the service, and
//! where the code goes.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_access::AppAccess;
use sojourn_base::config::Setting;
use sojourn_base::error::Result;
use sojourn_base::text::{Text, text};
use sojourn_identity::{AgentPrompt, AgentRefusal, Permission, User};

use super::MessagePage;
use crate::signin::redirect::next_query;
use crate::signin::waiting::WaitingPage;
use crate::{HttpResponse, Page, Viewer, WebContext};

#[derive(Clone, Serialize)]
pub(super) struct AgentConsentPage {
    service: String,
    resource: String,
    destination: String,
    is_on_device: bool,
    name: Text,
    /// Hidden fields of both forms.
    fields: Vec<(String, String)>,
    /// The page that leads to another account.
    other_account: String,
}

impl AgentConsentPage {
    pub fn new(prompt: AgentPrompt) -> Self {
        let mut fields = prompt.fields;
        fields.push(("consent".to_owned(), prompt.token));
        Self {
            service: prompt.resource.host(),
            resource: prompt.resource.url().to_owned(),
            destination: prompt.destination,
            is_on_device: prompt.is_on_device,
            name: name_agent(prompt.name),
            fields,
            other_account: format!("/logout{}", next_query(&prompt.next)),
        }
    }
}

impl Page for AgentConsentPage {
    const TEMPLATE: &'static str = "agent-consent.html";
}

pub(crate) fn name_agent(name: String) -> Text {
    if name.is_empty() {
        text!("agent-unnamed")
    } else {
        name.into()
    }
}

/// Shows a refusal. `next` repeats the request.
pub(super) fn show_refusal(
    context: &WebContext,
    viewer: &Viewer<'_>,
    refusal: AgentRefusal,
    next: &str,
) -> Result<HttpResponse> {
    let (status, text, hint) = match refusal {
        AgentRefusal::Request(reason) => (
            StatusCode::BAD_REQUEST,
            text!("agent-refused-request"),
            reason,
        ),
        AgentRefusal::Callback {
            callback,
            mut listed,
        } => {
            let text = text!("agent-refused-callback", callback = &callback);
            // the list may name internal hosts
            let may_read = |user: &User| Permission::ReadAll.is_held_by(user);
            if !listed.is_empty() && !viewer.user.as_deref().is_some_and(may_read) {
                listed = vec!["…".to_owned()];
            }
            listed.push(callback);
            // a well-formed callback contains no quote
            let command = format!(
                "sojourn settings set '{}={}'",
                Setting::AgentsCallbacks,
                listed.join(",")
            );
            (StatusCode::FORBIDDEN, text, command)
        }
        AgentRefusal::MaxAge { service } => {
            let text = text!("agent-refused-max-age", service = service);
            (StatusCode::FORBIDDEN, text, String::new())
        }
        AgentRefusal::Denied {
            service,
            access: AppAccess::Waiting,
        } => {
            let page = WaitingPage::new(next, Some(service), context.identity.outbox.is_enabled());
            return viewer.show_as(StatusCode::FORBIDDEN, &page);
        }
        AgentRefusal::Denied { service, access } => {
            let page = MessagePage::denial(&service, access == AppAccess::OutsideNetworks, next);
            return viewer.show_as(StatusCode::FORBIDDEN, &page);
        }
    };
    let page = MessagePage {
        title: text!("agent-refused-title"),
        text,
        hint: hint.into(),
        ..MessagePage::default()
    };
    viewer.show_as(status, &page)
}
