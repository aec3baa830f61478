//! Signed in: the accounts that have sessions in an app with `sojourn_users`, for `oidc::lost_access`.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use sojourn_base::error::Result;
use sojourn_store::decide::{Op, Overlay, Survey};
use sojourn_store::state::{AppRecord, Entry, SessionOwner, SessionPosition, User, Users};

use super::{SessionDirectory, accounts_of};
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::users::email_address::normalize_email;

pub(crate) struct AccountSessions {
    pub user: Arc<User>,
    /// The live ones. Empty if all have recently expired or been revoked.
    pub sessions: Vec<Entry>,
}

impl SessionDirectory {
    /// Whether the app has a namespace whose sessions name users of Sojourn.
    pub(crate) fn has_sojourn_users(&self, name: &str) -> bool {
        let config = self.config.load();
        let app = config.apps.iter().find(|app| app.name == name);
        app.is_some_and(|app| app.connection.has_namespace && app.connection.has_sojourn_users)
    }

    /// The accounts that an app's sessions name; none without `sojourn_users`. Reads all its sessions.
    ///
    /// An account appears twice if sessions name it in two ways: by ID, by email address, or in an ID token.
    ///
    /// # Errors
    /// `Unavailable` until the app's sessions are indexed; `Internal`.
    pub(crate) async fn list_accounts_in(&self, app: &str) -> Result<Vec<AccountSessions>> {
        if !self.has_sojourn_users(app) {
            return Ok(Vec::new());
        }
        let keys = self.indexed_keys_of_app(app).await?;
        let by_name = self.read(move |live| {
            let mut by_name: HashMap<String, Vec<Entry>> = HashMap::new();
            let owner = SessionOwner::App(&keys);
            for (_, entry) in live.stored.find(owner, None, SessionPosition::default()) {
                for name in accounts_of(&entry) {
                    let sessions = by_name.entry(name).or_default();
                    sessions.extend(live.contains(&entry).then(|| entry.clone()));
                }
            }
            by_name
        });
        let by_name = by_name.await?;
        let accounts = self.users.query(move |users| {
            let mut accounts = Vec::new();
            for (name, sessions) in by_name {
                if let Some(user) = find_named_user(users, &name)? {
                    accounts.push(AccountSessions { user, sessions });
                }
            }
            Ok(accounts)
        });
        accounts.await
    }

    /// The apps in which the revocation of an account may miss a session, which is unreadable or only in SQL. Under a
    /// prefix, any ID may be an account's.
    pub(crate) fn list_apps_with_unreadable_accounts(&self) -> Vec<String> {
        let entries = &self.state.generation().entries;
        let view = Overlay::new(entries, self.log.now());
        let has_unseen = |app: &AppRecord| {
            entries.sessions().has_unreadable(&app.keys, self.log.now())
                || Survey::finds_sessions_in_sql(&view, &app.keys)
        };
        let may_miss = |app: &AppRecord| {
            let has_accounts = app.keys.namespace().is_none() || self.has_sojourn_users(&app.name);
            has_accounts && has_unseen(app)
        };
        let apps = entries.apps().into_iter();
        apps.filter(may_miss).map(|app| app.name).collect()
    }

    /// Revokes these sessions of a user in an app, and records `event` with the first of them.
    ///
    /// # Errors
    /// Those of the log. Some sessions may be left then.
    pub(crate) async fn revoke_listed(
        &self,
        actor: Actor<'_>,
        app: &str,
        sessions: &[Entry],
        event: Event<'_>,
    ) -> Result<()> {
        let unreadable = self.list_apps_with_unreadable_accounts();
        if unreadable.iter().any(|name| name == app) {
            self.record_unread_revocation(app).await?;
        }
        self.revoke_in_batches(actor, sessions, Op::RevokeSessions, &mut Some(event))
            .await
            .map(drop)
    }
}

fn find_named_user(users: &Users, name: &str) -> io::Result<Option<Arc<User>>> {
    let mut row = users.peek(name)?;
    if row.is_none()
        && let Ok(email) = normalize_email(name)
    {
        row = users.by_email(&email)?;
    }
    Ok(row.map(|row| row.user.clone()))
}
