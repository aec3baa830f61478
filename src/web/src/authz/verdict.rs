//! Verdict: puts a request and its sender to the access decision, and records what came of it.

use sojourn_access::{AccessDecision, Caller, Subject};
use sojourn_base::error::Result;
use sojourn_identity::{Event, MachineCall};

use super::check::Check;
use super::credentials::Sender;
use super::dialect::ProxyDialect;
use super::{allowed_users, guest_cookies};

pub(super) struct Verdict {
    pub sender: Sender,
    pub decision: AccessDecision,
}

impl Verdict {
    /// Decides about the sender. A person who is refused may still pass as a guest.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn reach(check: &Check<'_>, sender: Sender) -> Result<Self> {
        let verdict = Self::decide(check, sender);
        if verdict.passes() || !matches!(verdict.sender, Sender::Person(_)) {
            return Ok(verdict);
        }
        let as_guest = Box::pin(Self::find_for_guest(check)).await?;
        Ok(as_guest.unwrap_or(verdict))
    }

    fn decide(check: &Check<'_>, sender: Sender) -> Self {
        let identity = &check.context.identity;
        let asked = &check.original.asked;
        let user = sender.user().map(|user| &**user);
        let caller = Caller {
            subject: Subject {
                user,
                credential: sender.credential(),
                authentication: sender.authentication(),
                address: check.address_for_rules(),
                now: check.asked_at(),
            },
            fit: sender.fit(asked),
            is_excluded: check.dialect == ProxyDialect::OAuth2
                && is_excluded(&check.request.query, &sender),
        };
        let decision = identity.access.decide(asked, &caller);
        Self { sender, decision }
    }

    /// The verdict for the first of the browser's guest links that lets the request pass.
    async fn find_for_guest(check: &Check<'_>) -> Result<Option<Self>> {
        let keys = &check.context.identity.keys;
        // during an outage, an expired link must not hide a valid one
        let mut otherwise = Ok(None);
        for cookie in guest_cookies::list(check.request, &check.context.settings) {
            let link = match keys.find_guest(cookie, check.host()).await {
                Err(error) if check.context.identity.replica.is_due_to_outage(&error) => {
                    otherwise = Err(error);
                    continue;
                }
                link => link?,
            };
            let verdict = link.map(|link| Self::decide(check, Sender::Guest(Box::new(link))));
            if let Some(verdict) = verdict.filter(Self::passes) {
                return Ok(Some(verdict));
            }
        }
        otherwise
    }

    pub fn passes(&self) -> bool {
        self.decision <= AccessDecision::PassAnonymous
    }

    /// Notes the use of the credential, or reports its refusal.
    pub fn record(&self, check: &Check<'_>) {
        match (self.decision, &self.sender) {
            (AccessDecision::Pass, _) | (AccessDecision::PassAnonymous, Sender::Guest(_)) => {
                self.note_use(check);
            }
            (AccessDecision::Ambiguous(_), _) => {
                check.context.doctor_log.record_refused(check.request);
            }
            // these are asked for a credential, or need none
            (
                AccessDecision::PassAnonymous
                | AccessDecision::SignInRequired
                | AccessDecision::StepUpRequired,
                _,
            )
            | (
                AccessDecision::NotCovered,
                Sender::Key(None) | Sender::Agent(_) | Sender::Device(_) | Sender::Machine(None),
            ) => {}
            (
                AccessDecision::Waits
                | AccessDecision::OutsideNetworks
                | AccessDecision::Forbidden
                | AccessDecision::NotCovered,
                _,
            ) => self.report_refusal(check),
        }
    }

    fn note_use(&self, check: &Check<'_>) {
        let identity = &check.context.identity;
        let (page, address) = (check.original.target(), check.request.client_address);
        match (&self.sender, self.sender.user()) {
            (Sender::Person(_) | Sender::Device(_), Some(user)) => {
                let recorder = &identity.recorder;
                recorder.note_visit_at(&user.id, page, address);
            }
            (Sender::Key(Some(key)) | Sender::Guest(key), _) => {
                identity.keys.note_use(key, page, address)
            }
            (Sender::Agent(Some(agent)), _) => identity.agents.note_use(agent, page, address),
            // the audit log has the token of a machine
            (
                Sender::Person(_)
                | Sender::Key(None)
                | Sender::Agent(None)
                | Sender::Device(_)
                | Sender::Machine(_),
                _,
            ) => {}
        }
    }

    fn report_refusal(&self, check: &Check<'_>) {
        let security_log = &check.context.identity.security_log;
        let page = check.original.target();
        let token = match &self.sender {
            Sender::Machine(Some(machine)) => {
                let call = MachineCall {
                    client_id: machine.name(),
                    host: check.host(),
                    address: check.request.client_address,
                };
                return security_log
                    .report_refusal_at(Event::MachineDenied(call, self.decision), page);
            }
            Sender::Key(Some(key)) | Sender::Guest(key) => Some(key.id()),
            Sender::Agent(Some(agent)) => Some(agent.handle.as_str()),
            Sender::Person(_)
            | Sender::Key(None)
            | Sender::Agent(None)
            | Sender::Device(_)
            | Sender::Machine(None) => None,
        };
        let event = Event::ForwardAuthDenied {
            user: self.sender.user().map(|user| user.id.as_str()),
            host: check.host(),
            verdict: self.decision,
            address: check.request.client_address,
            token,
        };
        security_log.report_refusal_at(event, page);
    }
}

/// Whether the query of a request to `/oauth2/auth` refuses the sender.
fn is_excluded(query: &str, sender: &Sender) -> bool {
    match sender.user() {
        Some(user) => !allowed_users::allows(query, user),
        None => sender.machine().is_some() && !allowed_users::allows_machines(query),
    }
}
