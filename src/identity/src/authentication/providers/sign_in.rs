//! Sign-in: sends the browser to a provider, and continues when it comes back.
//!
//! The sealed cookie binds the answer to this browser. So an attacker's page cannot make the
//! browser use the attacker's answer, which would sign the user in to the attacker's account, or
//! connect it with theirs.
//!
//! The user may be signed in at the provider since the morning, and then it asks nothing. So the
//! answer authenticates the user only as of the moment when they signed in there. If the provider
//! does not name it, the answer proves nothing about the present, and `accounts::step_up_email`
//! helps.
//!
//! Some services can send no mail, and Google and GitHub never name that moment. Whoever has only
//! an account there could change nothing, not even as an administrator. So there, but only as the
//! answer to "confirm that it is you", it is enough that the person has chosen the account once
//! more. A sign-in alone still proves nothing about the present.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;
use sojourn_base::text::{Text, text};
use sojourn_store::decide::{Condition, RefundAttempts};
use sojourn_store::state::AuthMethods;
use subtle::ConstantTimeEq as _;

use super::profile::ProviderProfile;
use super::provider::{Provider, ReceivedCode, SignInRequest, SignInSecrets};
use super::token_answer::TokenAnswer;
use super::{Providers, shorten_for_log};
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::local::sealed::{Purpose, Unsealed};
use crate::oidc::demanded_age_secs;
use crate::permission::is_privileged;
use crate::{Browser, Client, SignInStep, User, Visitor};

/// How far the clocks of a provider and of this cluster may differ, in milliseconds.
const CLOCK_SKEW_MS: i64 = 60_000;

/// A provider as the sign-in page offers it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProviderButton {
    pub name: String,
    pub label: String,
}

/// Where to send the browser.
pub struct ProviderRedirect {
    pub url: String,
    /// The value of a cookie for this host alone, which the callback needs.
    pub state_cookie: String,
    /// The `state` that comes back with the answer, and so can tell the cookies of several tabs
    /// apart.
    pub state: String,
}

/// Prints nothing, because the texts belong together and to one browser.
impl fmt::Debug for ProviderRedirect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProviderRedirect").finish_non_exhaustive()
    }
}

/// What the browser brings back: the cookie, and the query of the URL. A missing text is empty.
#[derive(Clone, Copy)]
pub struct ProviderCallback<'a> {
    pub state_cookie: &'a str,
    pub state: &'a str,
    pub code: &'a str,
    pub error: &'a str,
    pub iss: Option<&'a str>,
    /// The token of the invitation on whose page the sign-in began.
    pub invitation: Option<&'a str>,
}

/// What follows the answer of a provider.
#[derive(Debug)]
pub enum ProviderOutcome {
    /// The user is signed in, or must present a second factor. Then the browser continues at this
    /// page.
    SignedIn(SignInStep, String),
    /// The user must confirm that this account at the provider is theirs.
    ConfirmLink {
        token: String,
        provider: String,
        account: String,
    },
    /// The user must sign in, or sign up, in another way first. Then the account can be connected.
    LinkNeedsSignIn { email: String, token: String },
    /// The user has no account, and may not create one.
    SignUpClosed,
}

/// What the user wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Intent {
    SignIn,
    /// To connect an account.
    Link,
    /// To prove again who they are.
    Authentication,
}

/// The content of the cookie. It is sealed as a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct PendingAnswer {
    provider: String,
    secrets: SignInSecrets,
    next: String,
    intent: Intent,
    /// The signed-in user; empty for a sign-in.
    user: String,
    /// When the browser left for the provider; 0 if unknown.
    left_at: Millis,
    /// As in [`Client`].
    remember: Option<bool>,
}

/// What the browser shall do at a provider.
struct Departure<'a> {
    /// The name of the provider.
    provider: &'a str,
    next: &'a str,
    intent: Intent,
    /// The signed-in user; empty for a sign-in.
    user: String,
    /// The oldest sign-in there that counts, in seconds; `None` for any.
    max_age_secs: Option<u32>,
    remember: Option<bool>,
}

/// The verified answer to a sign-in.
pub(super) struct VerifiedAnswer<'a> {
    pub provider: &'a Provider,
    pub profile: ProviderProfile,
    pub tokens: TokenAnswer,
    /// When the user signed in at the provider, in cluster time; 0 if it does not tell.
    pub proved_at: Millis,
    /// The first use of the cookie.
    pub unused: Condition,
    pub refund: RefundAttempts,
    pub browser: Browser<'a>,
}

impl Providers {
    /// The providers, in the order of their names.
    pub fn provider_buttons(&self) -> Vec<ProviderButton> {
        self.config
            .load()
            .providers
            .iter()
            .map(ProviderButton::of)
            .collect()
    }

    /// Begins a sign-in with a provider, or connects an account there with that of `linking`.
    /// Writes nothing. `next` is sealed, so it must be short, and comes back with the outcome.
    ///
    /// # Errors
    /// `NotFound` for an unknown provider; `Unavailable` if it does not answer; with `linking` as
    /// for [`Visitor::require_recent_authentication`].
    pub async fn begin_provider_sign_in(
        &self,
        name: &str,
        next: &str,
        linking: Option<&Visitor>,
    ) -> Result<ProviderRedirect> {
        let (intent, user) = match linking {
            None => (Intent::SignIn, String::new()),
            Some(visitor) => (
                Intent::Link,
                visitor
                    .require_recent_authentication(self.log.now())?
                    .0
                    .id
                    .clone(),
            ),
        };
        self.redirect_to_provider(Departure {
            provider: name,
            next,
            intent,
            user,
            max_age_secs: None,
            remember: None,
        })
        .await
    }

    /// Begins a sign-in with a provider, after which the browser continues at `page`. If that is
    /// the request of an app that wants a new sign-in, the provider asks the user again. The
    /// outcome does not contain the page.
    ///
    /// # Errors
    /// As for [`Providers::begin_provider_sign_in`].
    pub async fn begin_provider_sign_in_for(
        &self,
        page: &str,
        name: &str,
        remember: Option<bool>,
    ) -> Result<ProviderRedirect> {
        let departure = Departure {
            provider: name,
            next: "",
            intent: Intent::SignIn,
            user: String::new(),
            max_age_secs: demanded_age_secs(page),
            remember,
        };
        self.redirect_to_provider(departure).await
    }

    /// The providers at which a user can prove who they are: those that tell when a user signed in
    /// there, or all if Sojourn can send no mail.
    pub fn proving_providers(&self) -> Vec<ProviderButton> {
        let is_proving =
            |provider: &&Provider| provider.tells_time_of_sign_in() || !self.outbox.is_enabled();
        let settings = self.config.load();
        let proving = settings.providers.iter().filter(is_proving);
        proving.map(ProviderButton::of).collect()
    }

    /// Lets a signed-in user re-authenticate by signing in at the provider. Only users without
    /// another authentication method may do so: an intruder may have connected an account.
    ///
    /// # Errors
    /// As for [`Providers::begin_provider_sign_in`] and [`Visitor::require_account_cookie`];
    /// `Forbidden` if the user has a password or a factor.
    pub async fn begin_provider_step_up(
        &self,
        name: &str,
        next: &str,
        visitor: &Visitor,
    ) -> Result<ProviderRedirect> {
        let (user, _) = visitor.require_account_cookie()?;
        if self.has_own_authentication(&user.id).await? {
            return Err(Error::Forbidden(text!("refusal-confirm-otherwise")));
        }
        let departure = Departure {
            provider: name,
            next,
            intent: Intent::Authentication,
            user: user.id.clone(),
            max_age_secs: Some(0),
            remember: None,
        };
        self.redirect_to_provider(departure).await
    }

    /// Whether the user must prove here who they are: by a password, or by a demanded factor. An
    /// optional passkey may be on another device.
    pub(crate) async fn has_own_authentication(&self, user: &str) -> Result<bool> {
        let row = self
            .users
            .find_by_id(user.to_owned())
            .await?
            .ok_or(Error::NotSignedIn)?;
        Ok(!row.password_hash.is_empty()
            || self.ldap.manages(user).await?
            || self.sign_in.find_second_factors(user).await?.is_some())
    }

    async fn redirect_to_provider(&self, departure: Departure<'_>) -> Result<ProviderRedirect> {
        let Departure {
            provider: name,
            next,
            intent,
            user,
            max_age_secs,
            remember,
        } = departure;
        let provider = &*self.find_provider(name)?;
        let metadata = provider
            .metadata()
            .await
            .map_err(|failure| provider.report_failure(failure, &self.security_log))?;
        let secrets = SignInSecrets::new();
        let request = SignInRequest {
            secrets: &secrets,
            redirect_uri: &self.redirect_uri(provider),
            max_age_secs,
            may_keep_tokens: intent != Intent::Authentication,
        };
        let url = provider.authorization_url(&metadata, &request);
        let state = secrets.state.clone();
        let pending = PendingAnswer {
            provider: name.to_owned(),
            secrets,
            next: next.to_owned(),
            intent,
            user,
            left_at: self.log.now(),
            remember,
        };
        let state_cookie = self.sealer.seal(
            Purpose::ProviderSignIn,
            limits::openid::PROVIDER_SIGN_IN_LIFETIME,
            &pending,
        );
        Ok(ProviderRedirect {
            url,
            state_cookie,
            state,
        })
    }

    fn redirect_uri(&self, provider: &Provider) -> String {
        format!(
            "{}/auth/{}/callback",
            self.config.load().public_url,
            provider.config.name
        )
    }

    /// Continues with the answer of a provider.
    ///
    /// # Errors
    /// `BadRequest` if the cookie is missing, expired, used or of another sign-in; `Forbidden` if
    /// the user cancelled, the answer is not valid, or the account may not sign in here;
    /// `Unavailable` if the provider does not answer; `RateLimited`.
    pub async fn finish_provider_sign_in(
        &self,
        name: &str,
        callback: ProviderCallback<'_>,
        browser: Browser<'_>,
    ) -> Result<ProviderOutcome> {
        let provider = &*self.find_provider(name)?;
        let pending = self.open_pending_answer(provider, &callback)?;
        if callback.code.is_empty() {
            return Err(self.report_missing_code(provider, callback.error));
        }
        let consumed = self
            .rate_limits
            .consume_provider_attempt(browser.client)
            .await?;
        let unused = pending.unused(self.log.now());
        let client = &Client {
            remember: pending.content.remember,
            ..browser.client.clone()
        };
        let browser = Browser { client, ..browser };
        let finish = async {
            let (mut profile, tokens) = self
                .identify_user(provider, &pending.content.secrets, &callback)
                .await?;
            self.switch_to_object_id(&mut profile).await?;
            let proved_at = self.time_of_sign_in(&profile, pending.content.left_at);
            let refund = consumed.refund_on_success();
            let answer = VerifiedAnswer {
                provider,
                profile,
                tokens,
                proved_at,
                unused,
                refund,
                browser,
            };
            if pending.content.intent == Intent::SignIn
                && let Some(token) = callback.invitation
            {
                self.accept_invitation_by_link(&answer, token).await?;
            }
            self.apply_answer(answer, pending.content).await
        };
        let finished = match finish.await {
            // the cookie was used before, or the account or its invitation has changed
            Err(Error::InvalidCredentials | Error::NotFound(ObjectKind::Link)) => {
                Err(expired_sign_in())
            }
            finished => finished,
        };
        self.rate_limits
            .refund_if_overloaded(finished, consumed.keys())
            .await
    }

    /// The error if a provider sends no code. Its own text is only logged, because it could come
    /// from anyone.
    fn report_missing_code(&self, provider: &Provider, error: &str) -> Error {
        let label = &provider.config.label;
        if error == "access_denied" {
            return Error::Forbidden(text!("refusal-provider-cancelled", label = label));
        }
        if let Some(left_out) = self.security_log.allow("error of a provider") {
            let provider = &provider.config.name;
            let error = shorten_for_log(error);
            tracing::warn!(
                provider,
                error,
                left_out,
                "a provider has not signed a user in"
            );
        }
        Error::Forbidden(text!("refusal-provider-failed", label = label))
    }

    fn open_pending_answer(
        &self,
        provider: &Provider,
        callback: &ProviderCallback<'_>,
    ) -> Result<Unsealed<PendingAnswer>> {
        let pending = self
            .sealer
            .unseal::<PendingAnswer>(Purpose::ProviderSignIn, callback.state_cookie)
            .ok();
        let is_own = |pending: &Unsealed<PendingAnswer>| {
            let PendingAnswer {
                provider: name,
                secrets,
                ..
            } = &pending.content;
            *name == provider.config.name
                && bool::from(secrets.state.as_bytes().ct_eq(callback.state.as_bytes()))
        };
        pending.filter(is_own).ok_or_else(expired_sign_in)
    }

    async fn identify_user(
        &self,
        provider: &Provider,
        secrets: &SignInSecrets,
        callback: &ProviderCallback<'_>,
    ) -> Result<(ProviderProfile, TokenAnswer)> {
        let code = ReceivedCode {
            code: callback.code,
            issuer: callback.iss,
            secrets,
            redirect_uri: &self.redirect_uri(provider),
            now: self.log.wall_clock(),
        };
        provider
            .identify(&code)
            .await
            .map_err(|failure| provider.report_failure(failure, &self.security_log))
    }

    /// When the user signed in at the provider, in cluster time; 0 if it does not tell. It is now
    /// if they did so after the browser had left for the provider.
    fn time_of_sign_in(&self, profile: &ProviderProfile, left_at: Millis) -> Millis {
        let Some(at_secs) = profile.authenticated_at_secs else {
            return 0;
        };
        let now = self.log.now();
        let age_ms = self
            .log
            .wall_clock()
            .saturating_sub(at_secs.saturating_mul(1_000));
        // people may stay at the provider for long, but that must not make an old authentication
        // look recent
        let trip_ms_max = i64::try_from(limits::STEP_UP_AFTER.as_millis()).unwrap_or(i64::MAX);
        let trip_ms = match left_at {
            0 => 0,
            _ => now.saturating_sub(left_at).min(trip_ms_max),
        };
        if age_ms < -CLOCK_SKEW_MS {
            // the provider does not count in seconds, or its clock is wrong
            return 0;
        }
        if age_ms <= trip_ms.saturating_add(CLOCK_SKEW_MS) {
            now
        } else {
            now.saturating_sub(age_ms).max(0)
        }
    }

    async fn apply_answer(
        &self,
        answer: VerifiedAnswer<'_>,
        pending: PendingAnswer,
    ) -> Result<ProviderOutcome> {
        if pending.intent == Intent::SignIn {
            return self.sign_in_by_answer(answer, pending.next).await;
        }
        let (user, _) = answer.browser.visitor.require_account_cookie()?;
        if user.id != pending.user {
            return Err(expired_sign_in());
        }
        if pending.intent == Intent::Link {
            return Ok(ProviderOutcome::ConfirmLink {
                token: self.offer_link(&answer, &user.id),
                provider: answer.provider.config.label.clone(),
                account: answer.profile.account,
            });
        }
        self.prove_by_answer(answer, pending.next).await
    }

    /// Re-authenticates a signed-in user, if the account at the provider is theirs.
    async fn prove_by_answer(
        &self,
        answer: VerifiedAnswer<'_>,
        next: String,
    ) -> Result<ProviderOutcome> {
        let VerifiedAnswer {
            provider,
            profile,
            proved_at,
            unused,
            browser,
            ..
        } = answer;
        let (user, _) = browser.visitor.require_account_cookie()?;
        let label = &provider.config.label;
        let linked = self.find_linked_account(&profile).await?;
        if linked.is_none_or(|account| account.user != user.id) {
            return Err(Error::Forbidden(text!(
                "refusal-provider-not-connected",
                label = label
            )));
        }
        // the browser could leave out the request to sign in again
        if proved_at == 0 && !self.accepts_untold_time(provider).await? {
            return Err(Error::Forbidden(self.untold_time_message(label, user)));
        }
        if proved_at > 0 && self.log.now().saturating_sub(proved_at) >= CLOCK_SKEW_MS {
            return Err(Error::Forbidden(text!(
                "refusal-provider-not-asked",
                label = label
            )));
        }
        if !self.ldap.admits(&user.id).await? {
            return Err(Error::InvalidCredentials);
        }
        let checked = CheckedAuthentication {
            methods: AuthMethods::PROVIDER,
            conditions: vec![unused],
            change: None,
        };
        let grant = self.renewal.renew_authentication(checked, browser).await?;
        let address = browser.client.address;
        Event::Reauthenticated(&user.id, address).log();
        Ok(ProviderOutcome::SignedIn(
            SignInStep::SignedIn(user.clone(), grant),
            next,
        ))
    }

    /// Whether the answer to a step-up request is accepted without the time of the sign-in at the
    /// provider, because there is nothing better: the provider never tells it, and Sojourn can send
    /// no mail.
    async fn accepts_untold_time(&self, provider: &Provider) -> Result<bool> {
        if self.outbox.is_enabled() {
            return Ok(false);
        }
        let metadata = provider
            .metadata()
            .await
            .map_err(|failure| provider.report_failure(failure, &self.security_log))?;
        Ok(provider.never_tells_time(&metadata))
    }

    /// What helps people whose provider does not tell when they signed in.
    fn untold_time_message(&self, label: &str, user: &User) -> Text {
        let help = if self.outbox.is_enabled() {
            text!("refusal-provider-use-mail")
        } else if is_privileged(user) {
            text!("refusal-provider-use-command", email = &user.email)
        } else {
            text!("refusal-provider-ask-admin")
        };
        text!("refusal-provider-no-time", label = label, help = help)
    }
}

impl ProviderButton {
    fn of(provider: &Provider) -> Self {
        Self {
            name: provider.config.name.clone(),
            label: provider.config.label.clone(),
        }
    }
}

fn expired_sign_in() -> Error {
    let why = text!("refusal-provider-expired");
    Error::BadRequest(why)
}
