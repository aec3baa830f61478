//! Executes `sojourn session` by calling `identity`.

use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_control::{Caller, ControlResponse, SessionRequest};
use sojourn_identity::{Actor, Identity, ListedSessions, RevokedSessions};

/// Executes a request.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(
    identity: &Identity,
    request: SessionRequest,
    caller: &mut Caller,
) -> Result<ControlResponse> {
    identity.replica.catch_up().await?;
    let directory = &identity.session_directory;
    match &request {
        SessionRequest::List { user, after } => {
            let listed = user
                .as_deref()
                .map_or(ListedSessions::All, ListedSessions::OfAccount);
            list_page(identity, listed, after.as_deref(), caller).await
        }
        SessionRequest::ListOfApp { app, user, after } => {
            let user = user.as_deref();
            list_page(
                identity,
                ListedSessions::OfApp { app, user },
                after.as_deref(),
                caller,
            )
            .await
        }
        SessionRequest::Show { id } => {
            let session = directory.find(id).await?;
            directory
                .show_with_data(&session)
                .await
                .map(ControlResponse::Session)
        }
        SessionRequest::Revoke { id } => {
            let session = directory.find(id).await?;
            directory
                .revoke(Actor::Operator, &session)
                .await
                .and_then(to_response)
        }
        SessionRequest::RevokeAppUser { app, user } => directory
            .revoke_in_app(Actor::Operator, app, user)
            .await
            .and_then(to_response),
        SessionRequest::RevokeApp { app } => directory
            .revoke_all_in_app(Actor::Operator, app)
            .await
            .and_then(to_response),
        SessionRequest::RevokeUser { email } => {
            let user = identity.users.require_account(email).await?.user.clone();
            let listed = identity.sessions.list_sessions_of(&user, None);
            let cached_from_sql = listed.iter().any(|session| session.cached_from_sql);
            to_response(RevokedSessions {
                sessions: identity.sessions.revoke_sessions_of(&user).await?,
                cached_from_sql,
                is_incomplete: cached_from_sql,
                ..RevokedSessions::default()
            })
        }
    }
}

fn to_response(revoked: RevokedSessions) -> Result<ControlResponse> {
    let revoked = revoked.require_complete()?;
    Ok(ControlResponse::Ended {
        sessions: revoked.sessions,
        cached_from_sql: revoked.cached_from_sql,
        unreadable: Some(revoked.unreadable).filter(|count| *count > 0),
        finds_no_users: revoked.finds_no_users,
    })
}

/// A page of sessions. The list that the first page begins serves the others as well. Only a command
/// that continues on another connection begins a new list.
async fn list_page(
    identity: &Identity,
    listed: ListedSessions<'_>,
    after: Option<&str>,
    caller: &mut Caller,
) -> Result<ControlResponse> {
    let directory = &identity.session_directory;
    let mut list = match caller.unread_sessions.take() {
        Some((next, list)) if next == to_request(listed, after) => list,
        _ => directory.list(listed, after.unwrap_or_default()).await?,
    };
    let limit = limits::CONTROL_PAGE_ROWS as usize;
    let sessions = directory.read_list(&mut list, limit).await?;
    let last = sessions.last().filter(|_| !list.is_empty());
    let next = last.map(|last| last.handle.clone());
    if next.is_some() {
        caller.unread_sessions = Some((to_request(listed, next.as_deref()), list));
    }
    Ok(ControlResponse::Sessions { sessions, next })
}

fn to_request(listed: ListedSessions<'_>, after: Option<&str>) -> SessionRequest {
    let after = after.map(str::to_owned);
    match listed {
        ListedSessions::All => SessionRequest::List { user: None, after },
        ListedSessions::OfAccount(login) => SessionRequest::List {
            user: Some(login.to_owned()),
            after,
        },
        ListedSessions::OfApp { app, user } => SessionRequest::ListOfApp {
            app: app.to_owned(),
            user: user.map(str::to_owned),
            after,
        },
    }
}
