//! Approval: the user types the code of a device, and allows or refuses its sign-in.
//!
//! The right code yields a ticket, which stands for it on the further pages. A ticket works only for the user
//! who typed the code, so nobody can send a victim a link that skips the typing.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use sojourn_access::clients::AppAccess;
use sojourn_access::{Credential, Subject};
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::openid::{DEVICE_CODE_ATTEMPTS, DEVICE_CODE_LIFETIME};
use sojourn_base::text::text;
use sojourn_store::decide::{Op, RefundAttempts};
use sojourn_store::state::Key;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::sqlite::activity::Way;

use super::DeviceFlow;
use super::access::decide_host_access;
use super::codes::UserCode;
use super::request::{DeviceAnswer, DeviceRequest, StoredRequest};
use crate::audit::security_log::event::Event;
use crate::local::sealed::Purpose;
use crate::oidc::client::OauthApp;
use crate::users::rate_limit::budget;
use crate::{Browser, Visitor};

/// What the browser must do next.
#[derive(Debug)]
pub enum DeviceStep {
    /// Ask the user.
    Ask(DevicePrompt),
    /// Authenticate as an access rule or the app demands, and then return with the same ticket.
    MeetRule(Demand),
    /// Authenticate again, and then return with the same ticket.
    ProveAgain,
    /// Tell the user that they may not enter the app, or the host that it wants to call.
    Denied { app: String, access: AppAccess },
    /// Tell the user that they may enter the app, but not from the network of the device.
    DeviceOutsideNetworks { app: String },
    /// The user has answered.
    Answered { app: String, is_allowed: bool },
}

/// The question whether a device may sign in as the user.
#[derive(Debug)]
pub struct DevicePrompt {
    pub app: String,
    /// What the app wants to know; see `scopes`.
    pub scopes: Vec<&'static str>,
    /// From where the device asked.
    pub address: IpAddr,
    /// The host that it wants to call as the user.
    pub host: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Ticket {
    user: String,
    code: String,
    /// A later request may get the same code.
    digest: [u8; 32],
}

impl DeviceFlow {
    /// The ticket for a code that the user has typed.
    ///
    /// # Errors
    /// `Invalid` for `code`; `RateLimited` after too many wrong ones; those of
    /// [`Visitor::require_account_cookie`].
    pub async fn enter_user_code(&self, typed: &str, browser: Browser<'_>) -> Result<String> {
        let (user, _) = browser.visitor.require_account_cookie()?;
        let code = UserCode::parse(typed).ok_or_else(wrong_code_error)?;
        let attempts = Key::attempts("user-code", &user.id);
        let budgets = vec![budget(DEVICE_CODE_ATTEMPTS, attempts.clone())];
        self.rate_limits
            .consume_attempts("device code", browser.client, budgets)
            .await?;
        let stored = self.find_device_request(&code).await?;
        let stored = stored
            .filter(|it| it.request.answer.is_none())
            .ok_or_else(wrong_code_error)?;
        // no reset, because anybody can get a right code
        let refund = RefundAttempts {
            reset: Vec::new(),
            decrement: vec![attempts],
        };
        self.rate_limits.refund_attempts(refund).await;
        let ticket = Ticket {
            user: user.id.clone(),
            code: code.as_str().to_owned(),
            digest: stored.request.digest,
        };
        Ok(self
            .sealer
            .seal(Purpose::DeviceApproval, DEVICE_CODE_LIFETIME, &ticket))
    }

    /// Decides the next step of a browser with a ticket. `is_allowed` is the user's answer, if they gave one.
    ///
    /// # Errors
    /// `Invalid` for `code` if the request is gone, or the ticket is another user's; those of
    /// [`Visitor::require_account_cookie`].
    pub async fn approve_device(
        &self,
        ticket: &str,
        is_allowed: Option<bool>,
        browser: Browser<'_>,
    ) -> Result<DeviceStep> {
        let (stored, app) = self.open_ticket(ticket, browser.visitor).await?;
        let request = &stored.request;
        if let Some(step) = answered_step(request) {
            return Ok(step);
        }
        // a user without access can still end the request
        if is_allowed != Some(false)
            && let Some(step) = self.find_obstacle(&stored, &app, browser.visitor)?
        {
            return Ok(step);
        }
        let Some(is_allowed) = is_allowed else {
            return Ok(DeviceStep::Ask(DevicePrompt {
                scopes: request.scopes.given_to(&app.client).names(),
                address: request.address,
                host: request.host.clone(),
                app: app.name,
            }));
        };
        if self.store_answer(&stored, is_allowed, browser).await? {
            return Ok(DeviceStep::Answered {
                app: app.name,
                is_allowed,
            });
        }
        // another answer came first, as after a double click
        self.log.refresh().await?;
        let (stored, _) = self.open_ticket(ticket, browser.visitor).await?;
        answered_step(&stored.request).ok_or(Error::NotSignedIn)
    }

    async fn open_ticket(
        &self,
        ticket: &str,
        visitor: &Visitor,
    ) -> Result<(StoredRequest, OauthApp)> {
        let (user, _) = visitor.require_account_cookie()?;
        let ticket = self
            .sealer
            .unseal::<Ticket>(Purpose::DeviceApproval, ticket)
            .ok();
        let ticket = ticket.map(|it| it.content).filter(|it| it.user == user.id);
        let ticket = ticket.ok_or_else(wrong_code_error)?;
        let code = UserCode::parse(&ticket.code).ok_or_else(wrong_code_error)?;
        let stored = self
            .find_device_request(&code)
            .await?
            .ok_or_else(wrong_code_error)?;
        let request = &stored.request;
        let is_own = request.digest == ticket.digest
            && request.answer.as_ref().is_none_or(|it| it.user == user.id);
        let app = self.apps.oauth_app(&request.app).and_then(OauthApp::new);
        let app = app.filter(|app| is_own && request.is_of_app(app));
        Ok((stored, app.ok_or_else(wrong_code_error)?))
    }

    /// The step of a user who cannot allow the device, or not yet.
    fn find_obstacle(
        &self,
        stored: &StoredRequest,
        app: &OauthApp,
        visitor: &Visitor,
    ) -> Result<Option<DeviceStep>> {
        let (_, session) = visitor.require_account_cookie()?;
        let request = &stored.request;
        let meta = session.meta();
        let started_at = Some(stored.started_at());
        if request
            .wanted
            .needs_reauthentication(&meta, started_at, self.log.now())
        {
            return Ok(Some(DeviceStep::ProveAgain));
        }
        let oauth = &self.oauth;
        let at_app = |subject: Subject<'_>| oauth.decide_app_access(subject, app);
        let mut step = self.refuse_device(request, &app.name, at_app, visitor)?;
        if step.is_none()
            && let Some(host) = &request.host
        {
            let at_host = |subject: Subject<'_>| decide_host_access(&self.config, subject, host);
            step = self.refuse_device(request, host, at_host, visitor)?;
        }
        let missing = request.wanted.find_missing_factor(meta.authentication());
        Ok(step.or(missing.map(DeviceStep::MeetRule)))
    }

    /// The step of a user whom the rules of an app or a host refuse. Both the browser and the device must be in
    /// the networks of the rules.
    fn refuse_device(
        &self,
        request: &DeviceRequest,
        service: &str,
        decide: impl Fn(Subject<'_>) -> AppAccess,
        visitor: &Visitor,
    ) -> Result<Option<DeviceStep>> {
        let (user, session) = visitor.require_account_cookie()?;
        let decide_from = |address| {
            let subject = Subject {
                user: Some(user),
                credential: Credential::Session,
                authentication: Some(session.meta().authentication()),
                address,
                now: self.log.now(),
            };
            decide(subject)
        };
        let name = service.to_owned();
        let (step, access, address) = match (
            decide_from(visitor.address_for_rules),
            decide_from(request.address_for_rules),
        ) {
            (AppAccess::Allowed, AppAccess::Allowed) => return Ok(None),
            (
                access @ (AppAccess::Waiting | AppAccess::OutsideNetworks | AppAccess::Forbidden),
                _,
            ) => (
                DeviceStep::Denied { app: name, access },
                access,
                visitor.address,
            ),
            (
                _,
                access @ (AppAccess::Waiting | AppAccess::OutsideNetworks | AppAccess::Forbidden),
            ) => (
                DeviceStep::DeviceOutsideNetworks { app: name },
                access,
                Some(request.address),
            ),
            (AppAccess::StepUpRequired(demand), _) | (_, AppAccess::StepUpRequired(demand)) => {
                return Ok(Some(DeviceStep::MeetRule(demand)));
            }
        };
        let event = Event::AppDenied {
            user: &user.id,
            app: service,
            access,
            address,
        };
        self.security_log.report_limited(event, "app access");
        Ok(Some(step))
    }

    /// `false` if the request has changed since it was read, or the session has ended.
    async fn store_answer(
        &self,
        stored: &StoredRequest,
        is_allowed: bool,
        browser: Browser<'_>,
    ) -> Result<bool> {
        let (user, session) = browser.visitor.require_account_cookie()?;
        let answer = DeviceAnswer {
            is_allowed,
            user: user.id.clone(),
            session: session.key.clone(),
            epoch: session.meta().epoch().unwrap_or_default(),
        };
        let answered = DeviceRequest {
            answer: Some(Framed(answer)),
            ..stored.request.clone()
        };
        let op = Op::IfSessionLive {
            session: session.key.clone(),
            op: Box::new(stored.replacement_op(Some(&answered), self.log.now())),
        };
        let event = Event::DeviceAnswered {
            user: &user.id,
            app: &answered.app,
            is_allowed,
            address: browser.client.address,
            device_address: answered.address,
            host: answered.host.as_deref(),
        };
        if !self
            .oauth
            .submit_grant(self.recorder.with_event(op, event))
            .await?
        {
            return Ok(false);
        }
        event.log();
        if is_allowed {
            self.recorder
                .note_visit(&user.id, &answered.app, Way::Oidc, Some(answered.address));
        }
        Ok(true)
    }
}

fn answered_step(request: &DeviceRequest) -> Option<DeviceStep> {
    request.answer.as_ref().map(|answer| DeviceStep::Answered {
        app: request.app.clone(),
        is_allowed: answer.is_allowed,
    })
}

fn wrong_code_error() -> Error {
    Error::Invalid {
        field: "code",
        message: text!("device-flow-wrong-code"),
    }
}
