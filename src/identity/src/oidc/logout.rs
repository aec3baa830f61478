//! Logout: an app sends the browser here to end the session everywhere (OpenID Connect RP-Initiated
//! Logout).
//!
//! Any page can do that. So the user is asked, unless the app sends the ID token that it got for
//! this user. The browser returns only to URLs that the operator has registered. A wrong one never
//! keeps the session: people believe that they have signed out, and leave the computer.

use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::decide::Op;
use sojourn_store::state::{Key, State};

use super::client::OauthApp;
use super::grant::StoredGrant;
use super::id_token::{IdTokenHint, read_unverified_audience};
use super::redirect_uri::find_match;
use super::request::append_query;
use super::{Fields, OAuth, find_field};
use crate::Visitor;
use crate::visitor::session_handle;

/// The parameters that the page with the question keeps.
const PARAMETERS: [&str; 4] = [
    "client_id",
    "id_token_hint",
    "post_logout_redirect_uri",
    "state",
];

/// The next step of a sign-out.
#[derive(Debug, PartialEq, Eq)]
pub enum LogoutStep {
    /// Ask the user, and come back with these fields.
    Confirm {
        app: Option<String>,
        fields: Vec<(String, String)>,
    },
    /// End the visitor's session.
    SignOut(WayBack),
}

/// Where the browser continues after a sign-out.
#[derive(Debug, PartialEq, Eq)]
pub enum WayBack {
    /// The app has named no URL.
    None,
    Url(String),
    /// The browser must not return. The text tells the app's developer why.
    Refused(String),
}

impl OAuth {
    /// Decides whether the visitor may be signed out at once, and where the browser continues.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn check_logout(
        &self,
        fields: &Fields,
        visitor: &Visitor,
        is_confirmed: bool,
    ) -> Result<LogoutStep> {
        let hint = self.read_hint(fields).await?;
        // the app only has the return URLs, so a token whose key a restore has replaced may name it too
        let audience = read_unverified_audience(find_field(fields, "id_token_hint"));
        let name = match find_field(fields, "client_id") {
            "" => audience.as_deref().unwrap_or_default(),
            name => name,
        };
        let app = match name {
            "" => None,
            name => self
                .apps
                .find_oauth_app(name)
                .await?
                .and_then(OauthApp::new),
        };
        let is_proof = |hint: &IdTokenHint| {
            let idle = find_idle_session(&self.state, hint, self.log.now());
            is_for(hint, visitor) || idle.is_some() && idle == visitor.idle_session
        };
        if is_confirmed
            || visitor.revocable_session().is_none()
            || hint.as_ref().is_some_and(is_proof)
        {
            return Ok(LogoutStep::SignOut(find_way_back(app.as_ref(), fields)));
        }
        let sent = PARAMETERS
            .iter()
            .map(|name| ((*name).to_owned(), find_field(fields, name).to_owned()));
        let fields = sent.filter(|(_, value)| !value.is_empty()).collect();
        Ok(LogoutStep::Confirm {
            app: app.map(|app| app.name),
            fields,
        })
    }

    /// Signs the visitor out after [`LogoutStep::SignOut`]. That includes the idle session that the ID token names,
    /// because a browser that was closed may have lost our cookies and kept those of the app. Returns whether there
    /// was a session.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn sign_out(&self, fields: &Fields, visitor: &Visitor) -> Result<bool> {
        self.sessions.sign_out(visitor).await?;
        let hint = self.read_hint(fields).await?;
        if let Some(idle) =
            hint.and_then(|hint| find_idle_session(&self.state, &hint, self.log.now()))
        {
            self.log.submit(Op::EndSessions(vec![idle])).await?;
            return Ok(true);
        }
        Ok(visitor.revocable_session().is_some())
    }

    async fn read_hint(&self, fields: &Fields) -> Result<Option<IdTokenHint>> {
        let hint = self
            .read_id_token(find_field(fields, "id_token_hint"))
            .await?;
        let name = find_field(fields, "client_id");
        // a token of another app proves nothing
        Ok(hint.filter(|hint| name.is_empty() || hint.aud == name))
    }
}

/// The session for which the app got an ID token, or the one that continues it, if that is idle.
fn find_idle_session(state: &State, hint: &IdTokenHint, now: Millis) -> Option<Key> {
    let generation = state.generation();
    let grants = StoredGrant::all_of(state, &hint.sub, now).into_iter();
    grants
        .filter(|stored| session_handle(&stored.grant.session) == hint.sid)
        .filter_map(|stored| stored.grant.find_session(&generation.entries, now))
        .find(|session| session.is_idle(now))
        .map(|session| Key::new(session.key()))
}

fn find_way_back(app: Option<&OauthApp>, fields: &Fields) -> WayBack {
    let uri = find_field(fields, "post_logout_redirect_uri");
    if uri.is_empty() {
        return WayBack::None;
    }
    let Some(app) = app else {
        let why = "A post_logout_redirect_uri also needs the id_token_hint of the sign-in, or the client_id.";
        return WayBack::Refused(why.to_owned());
    };
    if find_match(&app.client.post_logout_uris, uri, &app.client).is_none() {
        return WayBack::Refused(format!(
            "The post_logout_redirect_uri is not registered. Register it with `sojourn app set {} --post-logout-url`. \
             The app sent {uri}",
            app.name
        ));
    }
    let state = [("state", find_field(fields, "state"))];
    WayBack::Url(append_query(uri.to_owned(), state.into_iter()))
}

/// Whether the app got the ID token for the visitor's session or user.
fn is_for(hint: &IdTokenHint, visitor: &Visitor) -> bool {
    let is_session = visitor
        .session
        .as_ref()
        .is_some_and(|session| session.handle() == hint.sid);
    is_session
        || visitor
            .user
            .as_ref()
            .is_some_and(|user| user.id == hint.sub)
}
