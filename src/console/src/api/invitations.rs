//! Invitations: programs of admins invite people, list the invitations that can still be used, and
//! withdraw them.
//!
//! These routes need a token with the scope `admin`, and ignore cookies.

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::{Actor, InvitationTerms, OpenInvitation, parse_expiry, parse_language};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use super::users::{HandoverLinkBody, authenticate_admin};

/// Lists pending invitations by email address, with pagination.
#[utoipa::path(get, path = "/api/v1/invitations", tag = "admin", operation_id = "listInvitations", security(("token" = ["admin"])),
    params(("after" = Option<String>, Query, description = "`next` of the page before")),
    responses(
        (status = 200, description = "a page of invitations", body = InvitationPageBody),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    let queries = request.parse_query()?;
    let after = queries.text("after")?;
    let limit = limits::API_PAGE_ACCOUNTS as usize;
    let found = context
        .identity
        .invitations
        .list_invitations_as_admin(Actor::Token(&admin), after, limit)
        .await?;
    let next = found
        .last()
        .filter(|_| found.len() == limit)
        .map(|last| last.email.as_str());
    let invitations = found.iter().map(OpenInvitationBody::of).collect();
    response::json(StatusCode::OK, &InvitationPageBody { invitations, next })
}

/// Invites someone to create an approved account. The link is also sent by email, if a mail server
/// is configured.
///
/// A repeated invitation keeps the groups of the earlier one, and its date and language unless they
/// are given. It never keeps `admin`.
#[utoipa::path(post, path = "/api/v1/invitations", tag = "admin", operation_id = "invite", security(("token" = ["admin"])),
    request_body = NewInvitationBody,
    responses(
        (status = 201, description = "the invitation", body = InvitationBody),
        (status = 409, description = "the email address already has an account"),
        (status = 422, description = "the email address, the date or the language is invalid"),
    ))]
pub async fn invite(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    let NewInvitationBody {
        email,
        admin: makes_admin,
        account_expires_at,
        language,
    } = request.parse_body()?;
    let account_expires_at = account_expires_at.filter(|date| !date.trim().is_empty());
    let terms = InvitationTerms {
        makes_admin,
        expiry: account_expires_at
            .as_deref()
            .map(parse_expiry)
            .transpose()?,
        groups: Vec::new(),
        language: parse_language(&language.unwrap_or_default())?,
    };
    let invitation = context
        .identity
        .invitations
        .invite_on_terms(Actor::Token(&admin), &email, &terms)
        .await?;
    let link = HandoverLinkBody::of(&invitation.link);
    let body = InvitationBody {
        id: &invitation.id,
        link,
        mailed: invitation.mailed,
        admin: makes_admin,
        groups: &invitation.groups,
        account_expires_at: invitation.account_expires_at.map(format_rfc3339),
        language: &invitation.language,
    };
    response::json(StatusCode::CREATED, &body)
}

/// Withdraws an invitation, and all others for its email address.
#[utoipa::path(delete, path = "/api/v1/invitations/{id}", tag = "admin", operation_id = "withdrawInvitation", security(("token" = ["admin"])),
    params(("id" = String, Path, description = "the id or the email address")),
    responses(
        (status = 204, description = "its link does not work any more"),
        (status = 404, description = "there is no open invitation with this id"),
        (status = 409, description = "the address has an account, so the invitation may have been used"),
    ))]
pub async fn withdraw(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    context
        .identity
        .invitations
        .withdraw_invitations(Actor::Token(&admin), request.param("id"))
        .await?;
    Ok(response::no_content())
}

/// Whom to invite.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct NewInvitationBody {
    #[schema(example = "bob@example.com", required = true)]
    pub email: String,
    /// Whether the account will belong to an admin.
    pub admin: bool,
    /// When the account will be disabled: an RFC 3339 time, or a date, which means the end of that
    /// day in UTC. Not for admins. `never` removes the date of an earlier invitation.
    #[schema(example = "2030-01-31")]
    pub account_expires_at: Option<String>,
    /// The language of the invitation and of the account's emails.
    #[schema(example = "de")]
    pub language: Option<String>,
}

/// A new invitation.
#[derive(Serialize, ToSchema)]
pub struct InvitationBody<'a> {
    /// Names it in lists and in the security log.
    pub id: &'a str,
    pub link: HandoverLinkBody<'a>,
    /// Whether the link is also on its way by mail.
    pub mailed: bool,
    /// Whether the account will belong to an admin.
    pub admin: bool,
    /// The groups that the account will be in.
    pub groups: &'a [String],
    /// When the account will be disabled; `null` if it does not expire.
    #[schema(format = DateTime, required = true)]
    pub account_expires_at: Option<String>,
    /// The language of the account's emails; empty for the default.
    pub language: &'a str,
}

/// An invitation that can still be used.
#[derive(Serialize, ToSchema)]
pub struct OpenInvitationBody<'a> {
    pub id: &'a str,
    #[schema(example = "bob@example.com")]
    pub email: &'a str,
    /// Whether the account will belong to an admin.
    pub admin: bool,
    /// The address of the admin who invited; `null` if an operator did so by a command.
    #[schema(required = true)]
    pub invited_by: Option<&'a str>,
    #[schema(format = DateTime)]
    pub expires_at: String,
    /// The groups that the account will be in.
    pub groups: &'a [String],
    /// When the account will be disabled; `null` if it does not expire.
    #[schema(format = DateTime, required = true)]
    pub account_expires_at: Option<String>,
}

impl<'a> OpenInvitationBody<'a> {
    fn of(invitation: &'a OpenInvitation) -> Self {
        Self {
            id: &invitation.id,
            email: &invitation.email,
            admin: invitation.admin,
            invited_by: invitation.invited_by.as_deref(),
            expires_at: format_rfc3339(invitation.expires_at),
            groups: &invitation.groups,
            account_expires_at: invitation.account_expires_at.map(format_rfc3339),
        }
    }
}

/// A page of invitations, sorted by address.
#[derive(Serialize, ToSchema)]
pub struct InvitationPageBody<'a> {
    pub invitations: Vec<OpenInvitationBody<'a>>,
    /// The parameter `after` for the next page, if there may be one.
    #[schema(required = true)]
    pub next: Option<&'a str>,
}
