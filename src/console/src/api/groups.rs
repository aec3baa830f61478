//! Groups: programs of admins list, describe and remove groups.
//!
//! People join and leave by `PATCH /api/v1/users/{id}`; what a group opens is an access rule in the
//! settings.

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::settings::{GroupChange, GroupView};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use super::settings::{actor, authenticate};

/// Lists all groups: those defined in the settings, with members, or used in an access rule or an
/// open invitation.
#[utoipa::path(get, path = "/api/v1/groups", tag = "settings", operation_id = "listGroups", security(("token" = ["settings"])),
    responses(
        (status = 200, description = "all groups, by name", body = GroupListBody),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    let groups = context.identity.settings.show_groups().await?;
    response::json(StatusCode::OK, &GroupListBody { groups })
}

/// Shows a group with a page of its members.
#[utoipa::path(get, path = "/api/v1/groups/{name}", tag = "settings", operation_id = "getGroup", security(("token" = ["settings"])),
    params(
        ("name" = String, Path, description = "the name of the group"),
        ("after" = Option<String>, Query, description = "`next` of the page before"),
    ),
    responses(
        (status = 200, description = "the group", body = GroupBody),
        (status = 404, description = "there is no such group"),
    ))]
pub async fn show(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    respond_with_group(
        context,
        request.param("name"),
        request.parse_query()?.text("after")?,
    )
    .await
}

/// Adds a group, or changes its description.
#[utoipa::path(patch, path = "/api/v1/groups/{name}", tag = "settings", operation_id = "describeGroup", security(("token" = ["settings"])),
    params(("name" = String, Path, description = "the name of the group")),
    request_body = GroupEditBody,
    responses(
        (status = 200, description = "the group as it is now", body = GroupBody),
        (status = 409, description = "the nodes still use their local configuration"),
        (status = 422, description = "the name or the description breaks a rule"),
    ))]
pub async fn describe(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let GroupEditBody { description } = request.parse_body()?;
    let name = request.param("name");
    let change = GroupChange::Describe(description);
    context
        .identity
        .settings
        .change_group(actor(&admin), name, change)
        .await?;
    respond_with_group(context, name, "").await
}

/// Removes a group.
#[utoipa::path(delete, path = "/api/v1/groups/{name}", tag = "settings", operation_id = "removeGroup", security(("token" = ["settings"])),
    params(("name" = String, Path, description = "the name of the group")),
    responses(
        (status = 204, description = "it is gone"),
        (status = 404, description = "there is no such group"),
        (status = 409, description = "it has members, or a rule or an open invitation names it"),
        (status = 422, description = "the group name is invalid"),
    ))]
pub async fn remove(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let name = request.param("name");
    context
        .identity
        .settings
        .change_group(actor(&admin), name, GroupChange::Remove)
        .await?;
    Ok(response::no_content())
}

async fn respond_with_group(context: &WebContext, name: &str, after: &str) -> Result<HttpResponse> {
    let identity = &context.identity;
    let group = identity.settings.show_group(name).await?;
    let page = identity
        .settings
        .list_members(name, after, limits::API_PAGE_ACCOUNTS)
        .await?;
    let body = GroupBody {
        group,
        people: page
            .users
            .into_iter()
            .map(|account| account.email)
            .collect(),
        next: page.next_after,
    };
    response::json(StatusCode::OK, &body)
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GroupEditBody {
    pub description: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub struct GroupListBody {
    pub groups: Vec<GroupView>,
}

/// A group with a page of its members.
#[derive(Serialize, ToSchema)]
pub struct GroupBody {
    #[serde(flatten)]
    pub group: GroupView,
    /// Their addresses, sorted.
    pub people: Vec<String>,
    /// The parameter `after` for the next page, if there is one.
    #[schema(required = true)]
    pub next: Option<String>,
}
