//! Connected apps: shows users where they signed in, and ends that.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};

use super::grant::{Grant, GrantEnd, StoredGrant};
use super::{OAuth, OauthScopes};
use crate::audit::security_log::event::Event;
use crate::{Session, Visitor};

/// An app in which a user is signed in.
#[derive(Debug, Clone)]
pub struct ConnectedApp {
    /// The id that [`OAuth::disconnect_app`] takes.
    pub id: String,
    pub app: String,
    /// What the app knows about the user; see `scopes`.
    pub scopes: Vec<&'static str>,
    /// The hosts that its devices may call as the user.
    pub hosts: BTreeSet<String>,
    /// The latest sign-in to the app.
    pub connected_at: Millis,
    /// Whether the app keeps its access after the user has signed out.
    pub is_offline: bool,
    /// Whether the user signed in from the session of the request.
    pub is_current: bool,
}

impl ConnectedApp {
    fn new(app: String, given: OauthScopes, grants: &[Grant], current: &Session) -> Self {
        let scopes = grants
            .iter()
            .fold(given, |all, grant| all.with(grant.scopes));
        Self {
            id: app.clone(),
            app,
            scopes: scopes.names(),
            hosts: grants.iter().filter_map(|it| it.host.clone()).collect(),
            connected_at: grants
                .iter()
                .map(|grant| grant.created_at)
                .max()
                .unwrap_or_default(),
            is_offline: scopes.contains(OauthScopes::OFFLINE_ACCESS),
            is_current: grants.iter().any(|grant| grant.is_of_session(&current.key)),
        }
    }
}

impl OAuth {
    /// The apps in which the visitor is signed in, in any session, sorted by name.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Unavailable` if the leader cannot be reached.
    pub async fn list_connected_apps(&self, visitor: &Visitor) -> Result<Vec<ConnectedApp>> {
        let (user, session) = visitor.require_account_cookie()?;
        let mut by_app: BTreeMap<String, Vec<Grant>> = BTreeMap::new();
        for StoredGrant { grant, .. } in self.load_live_grants(&user.id).await? {
            by_app.entry(grant.app.clone()).or_default().push(grant);
        }
        let connected = by_app.into_iter().map(|(app, grants)| {
            let client = self.apps.oauth_app(&app).and_then(|record| record.oauth);
            let given = client.map(|client| OauthScopes::default().given_to(&client));
            ConnectedApp::new(app, given.unwrap_or_default(), &grants, session)
        });
        Ok(connected.collect())
    }

    /// Ends an app's access to the visitor's account, in all sessions. The app is notified, to sign
    /// the user out.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `NotFound` if the user is not signed in there.
    pub async fn disconnect_app(&self, visitor: &Visitor, id: &str) -> Result<()> {
        let (user, _) = visitor.require_account_cookie()?;
        let mut grants = self.load_live_grants(&user.id).await?;
        grants.retain(|stored| stored.grant.app == id);
        if grants.is_empty() {
            return Err(Error::NotFound(ObjectKind::App));
        }
        for stored in grants {
            self.end_grant(stored, GrantEnd::Disconnected).await?;
        }
        let event = Event::AppDisconnected {
            user: &user.id,
            app: id,
        };
        self.security_log.report(event);
        Ok(())
    }

    /// The grants of a user for operators' apps whose tokens may be valid.
    async fn load_live_grants(&self, user: &str) -> Result<Vec<StoredGrant>> {
        self.log.refresh().await?;
        let generation = self.state.generation();
        let now = self.log.now();
        let entries = &generation.entries;
        let mut grants = self.grants_of(user);
        grants.retain(|StoredGrant { grant, .. }| {
            let is_valid =
                grant.find_session(entries, now).is_some() || grant.is_valid_offline(entries);
            grant.end == GrantEnd::No && is_valid && !grant.is_of_agent()
        });
        Ok(grants)
    }
}
