//! Development: sessions that tests get from `sojourn dev` without any authentication.

use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::state::AuthMethods;

use super::{NewSession, ProvedUser, SessionGrant, Sessions};
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::{AuthMethod, Browser, Client, User, Visitor};

impl Sessions {
    /// Begins a session as if the user had entered a password, and perhaps a TOTP code.
    ///
    /// # Errors
    /// `Forbidden` on any node but a development server; `Conflict` if the account is disabled.
    pub async fn begin_development_session(
        &self,
        user: &User,
        has_two_factors: bool,
        client: &Client,
    ) -> Result<SessionGrant> {
        if self.config.load().development.is_none() {
            return Err(Error::Forbidden("not a development server".into()));
        }
        // read before the account, so that the leader notices if that is disabled meanwhile
        let epoch = self.state.epoch(&user.id, self.log.now());
        let user = self.users.load(user.id.clone()).await?;
        if user.disabled {
            return Err(Error::Conflict(text!("refusal-account-disabled")));
        }
        let mut methods = AuthMethods::PASSWORD;
        if has_two_factors {
            methods = methods.with(AuthMethods::TOTP);
        }
        let session = NewSession {
            user: Some(ProvedUser {
                user: &user,
                epoch,
                auth_method: AuthMethod::Password,
                checked: CheckedAuthentication {
                    methods,
                    conditions: Vec::new(),
                    change: None,
                },
            }),
            ..NewSession::default()
        };
        let visitor = &Visitor::default();
        self.begin_session(session, Browser { visitor, client })
            .await
    }
}
