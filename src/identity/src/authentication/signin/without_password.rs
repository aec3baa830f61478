//! Sign-in without a password: after a sign-up, a one-time link or a recovery.
//!
//! A link replaces the password, but never a second factor. Its user signs in as usual then.

use sojourn_base::error::{Error, Result};
use sojourn_store::state::{AuthMethods, Authentication};

use super::SignIn;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::local::metrics::count_sign_in;
use crate::sessions::{NewSession, ProvedUser};
use crate::users::rate_limit::{DeviceAccount, DeviceTrust};
use crate::{AuthMethod, Browser, SessionGrant, User};

impl SignIn {
    /// Signs in a user who has just signed up or used a link. The browser's previous session ends.
    /// `None` if no session can begin now, or if the account has a second factor: the sign-up or
    /// the link still succeeded, and must not be reported as a failure.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn without_password(
        &self,
        user: &User,
        auth_method: AuthMethod,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let methods = if auth_method == AuthMethod::Link {
            AuthMethods::LINK
        } else {
            AuthMethods::PASSWORD
        };
        self.begin_session_if_possible(user, auth_method, methods, browser)
            .await
    }

    /// Signs in a user who has just recovered their account. `methods` contains the link and the
    /// second factor that was verified, if the account has one. `None` as for
    /// [`SignIn::without_password`].
    ///
    /// # Errors
    /// `Internal`.
    pub(crate) async fn begin_session_after_recovery(
        &self,
        user: &User,
        methods: AuthMethods,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        self.begin_session_if_possible(user, AuthMethod::Link, methods, browser)
            .await
    }

    async fn begin_session_if_possible(
        &self,
        user: &User,
        auth_method: AuthMethod,
        methods: AuthMethods,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let (row, epoch) = self.find_admitted_user(user.id.clone()).await?;
        let Some(row) = row else {
            return Ok(None);
        };
        let has_two_factors = Authentication { methods, at: 0 }.has_two_factors();
        // read after the epoch, so that a factor that is added from now on ends this sign-in
        if !has_two_factors && self.find_second_factors(&user.id).await?.is_some() {
            return Ok(None);
        }
        let checked = CheckedAuthentication {
            methods,
            conditions: Vec::new(),
            change: None,
        };
        let user = Some(ProvedUser {
            user,
            epoch,
            auth_method,
            checked,
        });
        match self
            .renewal
            .begin_signed_in_session(
                NewSession {
                    user,
                    ..NewSession::default()
                },
                browser,
            )
            .await
        {
            Ok(grant) => {
                count_sign_in(methods);
                let trust = if has_two_factors {
                    DeviceTrust::TwoFactors
                } else {
                    DeviceTrust::Password
                };
                let cookie = &browser.client.device_cookie;
                let device_cookie = self.rate_limits.issue_trusted_device_cookie(
                    cookie,
                    DeviceAccount::of(&row),
                    trust,
                );
                Ok(Some(SessionGrant {
                    device_cookie,
                    ..grant
                }))
            }
            Err(
                Error::Full
                | Error::ClientQuotaExceeded
                | Error::Unavailable(_)
                | Error::OutcomeUnknown
                | Error::InvalidCredentials,
            ) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
