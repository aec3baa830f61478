//! Apps: the apps that know who the user is, their AI agents, and the revocation of both.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{AllowedAgent, ConnectedApp};

use super::paths::APPS_PATH;
use super::redirect_with_notice;
use crate::layout::time_format::DisplayTime;
use crate::oauth::agent_pages::name_agent;
use crate::oauth::authorize::describe_scopes;
use crate::start::titles::title_of_app;
use crate::{HttpResponse, Owner, Page, WebContext, WebSettings};

/// The notice that `?did=…` shows after an action.
fn find_notice(did: &str) -> Option<Text> {
    match did {
        "end" => Some(text!("account-did-end-app")),
        "revoke" => Some(text!("agent-revoked")),
        _ => None,
    }
}

/// `GET /account/apps`
pub async fn show_apps(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let apps = context.identity.oauth.list_connected_apps(owner).await?;
    let agents = context.identity.agents.list_own(owner).await?;
    let page = AppsPage::new(
        find_notice(owner.request.parse_query()?.text("did")?),
        apps,
        agents,
        &context.settings,
    );
    owner.show(&page)
}

/// `POST /account/apps/{id}/end`
pub async fn end_access(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    match context
        .identity
        .oauth
        .disconnect_app(owner, owner.request.param("id"))
        .await
    {
        // the button was pressed twice, or the session of the app ended meanwhile: the result is
        // what the person wanted
        Ok(()) | Err(Error::NotFound(_)) => redirect_with_notice(APPS_PATH, "end"),
        Err(error) => Err(error),
    }
}

/// `POST /account/agents/{handle}/revoke`
pub async fn revoke_agent(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let handle = owner.request.param("handle");
    context.identity.agents.revoke_own(owner, handle).await?;
    redirect_with_notice(APPS_PATH, "revoke")
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct AppsPage {
    notice: Option<Text>,
    apps: Vec<ConnectedAppRow>,
    agents: Vec<AgentRow>,
}

/// An AI agent, as its user and admins see it.
#[derive(Debug, Clone, Serialize)]
pub struct AgentRow {
    handle: String,
    name: Text,
    resource: String,
    /// `None` for a program on the user's device.
    host: Option<String>,
    allowed: DisplayTime,
}

impl AgentRow {
    pub fn of(agent: AllowedAgent) -> Self {
        Self {
            handle: agent.handle,
            name: name_agent(agent.name),
            resource: agent.resource,
            host: agent.host,
            allowed: DisplayTime::date_and_time(agent.allowed_at),
        }
    }
}

/// The access of one app.
#[derive(Debug, Clone, Serialize)]
struct ConnectedAppRow {
    id: String,
    name: String,
    /// What it receives, in words.
    scopes: Vec<Text>,
    hosts: Vec<String>,
    connected: DisplayTime,
    /// Whether its access continues after the user signs out.
    is_offline: bool,
    is_current: bool,
}

impl AppsPage {
    pub fn new(
        notice: Option<Text>,
        apps: Vec<ConnectedApp>,
        agents: Vec<AllowedAgent>,
        settings: &WebSettings,
    ) -> Self {
        let row = |app: ConnectedApp| ConnectedAppRow {
            scopes: describe_scopes(&app.scopes, settings),
            connected: DisplayTime::date_and_time(app.connected_at),
            hosts: Vec::from_iter(app.hosts),
            id: app.id,
            name: title_of_app(&settings.apps, &app.app),
            is_offline: app.is_offline,
            is_current: app.is_current,
        };
        Self {
            notice,
            apps: apps.into_iter().map(row).collect(),
            agents: agents.into_iter().map(AgentRow::of).collect(),
        }
    }
}

impl Page for AppsPage {
    const TEMPLATE: &'static str = "apps.html";
}
