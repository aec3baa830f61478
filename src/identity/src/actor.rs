//! Actor: who makes a change, and whether they may.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::state::User;
use sojourn_store::state::sqlite::activity::Way;

use crate::permission::{Permission, not_admin_error};
use crate::settings_store::consent::Consent;
use crate::visitor::Visitor;

#[derive(Debug, Clone, Copy)]
pub enum Actor<'a> {
    /// A person who changes their own account.
    User(&'a Arc<User>),
    /// A visitor of the admin pages. A change of the settings lets more people in only with their
    /// consent.
    Admin(&'a Visitor, Option<&'a Consent>),
    /// The owner of an access token whose scope the caller has checked.
    Token(&'a Arc<User>),
    /// The backend of an app, with the rights that it had when its request arrived.
    App(&'a Backend),
    /// A command at the control socket.
    Operator,
    /// This node, which has started with an edited configuration file.
    File,
    /// The cluster itself, for what is due.
    System,
    /// The author of an earlier change, which the leader now completes. They had the permission then.
    Earlier(&'a Author),
}

/// The server of an app, which has sent the app's secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backend {
    pub name: String,
    pub created_at: Millis,
    pub rights: BackendRights,
}

impl Backend {
    /// Identifies it in the accounts that it disables. A later app with the same name has another mark.
    pub(crate) fn mark(&self) -> String {
        format!("{}@{}", self.name, self.created_at)
    }
}

/// Which accounts an actor may change, if they have the permission for the change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach<'a> {
    All,
    WithoutRole,
    Plain(&'a Backend),
}

/// An actor as the cluster remembers them. It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    pub(crate) way: Way,
    /// The id of the admin, or empty.
    pub(crate) admin: String,
}

impl<'a> Actor<'a> {
    /// The account that acts, if any.
    pub fn user(self) -> Option<&'a Arc<User>> {
        match self {
            Self::User(user) | Self::Token(user) => Some(user),
            Self::Admin(visitor, _) => visitor.user.as_ref(),
            Self::App(_) | Self::Operator | Self::File | Self::System | Self::Earlier(_) => None,
        }
    }

    /// The account that acts with its permissions, on a page or by a token.
    pub fn admin(self) -> Option<&'a Arc<User>> {
        match self {
            Self::Admin(..) | Self::Token(_) => self.user(),
            Self::User(_)
            | Self::App(_)
            | Self::Operator
            | Self::File
            | Self::System
            | Self::Earlier(_) => None,
        }
    }

    /// The app that acts, if any.
    pub fn backend(self) -> Option<&'a Backend> {
        match self.reach() {
            Reach::Plain(backend) => Some(backend),
            Reach::All | Reach::WithoutRole => None,
        }
    }

    /// The name of the app that the logs name, or empty.
    pub(crate) fn app_name(self) -> &'a str {
        self.backend().map_or("", |backend| &backend.name)
    }

    /// The id of the admin whom the logs name, if any.
    pub(crate) fn admin_id(self) -> Option<&'a str> {
        match self {
            Self::Earlier(author) => Some(&*author.admin).filter(|id| !id.is_empty()),
            _ => self.admin().map(|admin| &*admin.id),
        }
    }

    pub(crate) fn way(self) -> Way {
        match self {
            Self::User(_) => Way::Own,
            Self::Admin(..) => Way::Page,
            Self::Token(_) | Self::App(_) => Way::Api,
            Self::Operator => Way::Command,
            Self::File => Way::File,
            Self::System => Way::System,
            Self::Earlier(author) => author.way,
        }
    }

    pub(crate) fn to_author(self) -> Author {
        Author {
            way: self.way(),
            admin: self.admin_id().unwrap_or_default().to_owned(),
        }
    }

    pub(crate) fn reach(self) -> Reach<'a> {
        match self {
            Self::User(_) | Self::Admin(..) | Self::Token(_) => match self.user() {
                Some(user) if Permission::Manage.is_held_by(user) => Reach::All,
                Some(_) | None => Reach::WithoutRole,
            },
            Self::App(backend) => Reach::Plain(backend),
            Self::Operator | Self::File | Self::System | Self::Earlier(_) => Reach::All,
        }
    }

    /// Checks a permission when a request arrives. The leader checks again, see
    /// [`crate::Admins`].
    ///
    /// # Errors
    /// `Forbidden`. For a visitor also as for [`Visitor::require_account_cookie`] and
    /// [`Visitor::require_recent_authentication`].
    pub fn require(self, permission: Permission, now: Millis) -> Result<()> {
        match self {
            Self::User(_) => Err(not_admin_error()),
            Self::Admin(visitor, _) => {
                permission.check(visitor.require_account_cookie()?.0)?;
                if permission.needs_recent_authentication() {
                    visitor.require_recent_authentication(now)?;
                }
                Ok(())
            }
            Self::Token(owner) => permission.check(owner),
            Self::App(backend) => permission.check_app(backend.rights.users),
            // whoever can reach the socket or the file can also read the data directory
            Self::Operator | Self::File | Self::System | Self::Earlier(_) => Ok(()),
        }
    }
}

impl<'a> From<&'a Visitor> for Actor<'a> {
    fn from(visitor: &'a Visitor) -> Self {
        Self::Admin(visitor, None)
    }
}
