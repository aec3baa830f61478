//! Clients: users who work with a node until it is killed, and then check what it has kept.
//!
//! Each user sends one request at a time, so the outcome of at most one request is unknown after a
//! kill. Acknowledged changes must exist, and changes of unknown outcome must be complete or
//! absent.

use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::{TestBrowser, body};

/// Number of live sessions of a user. Beyond it, the user signs out of the oldest one.
const SESSIONS_MAX: usize = 6;
/// Number of ended sessions that a user continues to check.
const DEAD_MAX: usize = 24;

/// The node did not answer, so the outcome of the last request is unknown.
pub struct NodeGone;

/// What is known about a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SessionFate {
    Live,
    Dead,
    /// The node was killed while it ended the session, or while it replaced its cookies.
    Unknown,
}

/// A session, and what its user knows about it.
struct TrackedSession {
    visitor: TestBrowser,
    fate: SessionFate,
    /// The last acknowledged value of the counter.
    count: u64,
    /// The last value that the user sent.
    tried: u64,
}

/// The request whose outcome is unknown, unless it concerns only one session.
enum PendingChange {
    SignUp,
    /// The new password, and the cookie of the session that changes it.
    Password(String, String),
    /// The cookie of the session that ends the others.
    EndOthers(String),
}

/// A user who remembers what the node acknowledged.
pub struct TrackedUser {
    email: String,
    /// Client address. It differs for each user and after each restart, so that rate limits do not
    /// apply.
    address: String,
    password: String,
    /// The previous password, until a check has shown that it is rejected.
    old_password: Option<String>,
    /// The number of password changes.
    passwords: u64,
    pending: Option<PendingChange>,
    sessions: Vec<TrackedSession>,
    /// A browser without cookies.
    browser: TestBrowser,
}

impl TrackedUser {
    /// Creates a user who signs up first.
    pub fn new(worker: u8, number: u8) -> Self {
        Self {
            email: format!("person-{worker}-{number}@example.com"),
            address: String::new(),
            password: "correct horse battery 0".into(),
            old_password: None,
            passwords: 0,
            pending: Some(PendingChange::SignUp),
            sessions: Vec::new(),
            browser: TestBrowser::at(""),
        }
    }

    /// Sets the URL of the restarted node, and the client address.
    pub fn moved_to(&mut self, url: &str, address: String) {
        self.browser = self.browser.at_url(url);
        self.address = address;
        for tracked in &mut self.sessions {
            tracked.visitor = tracked.visitor.at_url(url);
        }
    }

    /// Sends a random request, and returns the number of acknowledged changes.
    pub async fn act(&mut self, rng: &mut SeededRng) -> Result<u64, NodeGone> {
        if let Some(PendingChange::SignUp) = self.pending {
            return self.sign_up().await;
        }
        let live: Vec<usize> = (0..self.sessions.len())
            .filter(|at| self.sessions[*at].fate == SessionFate::Live)
            .collect();
        if live.is_empty() {
            return self.sign_in(None).await;
        }
        let at = live[rng.below(live.len() as u64) as usize];
        match rng.below(1_000) {
            0..860 => self.count(at).await,
            860..900 if live.len() >= SESSIONS_MAX => self.sign_out(live[0]).await,
            860..900 => self.sign_in(None).await,
            900..925 => self.sign_in(Some(at)).await,
            925..955 => self.sign_out(at).await,
            955..970 => self.end_others(at).await,
            _ => self.change_password(at).await,
        }
    }

    async fn send(&self, request: RequestBuilder) -> Result<Response, NodeGone> {
        let request = request
            .header("x-forwarded-for", &self.address)
            .timeout(crate::harness::program::PATIENCE);
        request.send().await.map_err(|_| NodeGone)
    }

    async fn sign_up(&mut self) -> Result<u64, NodeGone> {
        self.pending = Some(PendingChange::SignUp);
        let body = json!({"email": self.email, "password": self.password});
        let request = self
            .browser
            .request(Method::POST, "/api/v1/signup")
            .json(&body);
        expect_status(self.send(request).await?, StatusCode::CREATED).await?;
        self.pending = None;
        Ok(1)
    }

    /// Signs in with a new browser, or with the browser of session `instead_of`, which ends and
    /// passes its counter on.
    async fn sign_in(&mut self, instead_of: Option<usize>) -> Result<u64, NodeGone> {
        let mut visitor = match instead_of {
            None => self.browser.clone(),
            Some(at) => {
                self.sessions[at].fate = SessionFate::Unknown;
                self.sessions[at].visitor.clone()
            }
        };
        let response = self.try_password(&visitor, &self.password).await?;
        let response = expect_status(response, StatusCode::OK).await?;
        visitor.keep(response.headers());
        if let Some(at) = instead_of {
            self.sessions[at].fate = SessionFate::Dead;
        }
        let count = instead_of.map_or(0, |at| self.sessions[at].count);
        self.sessions.push(TrackedSession {
            visitor,
            fate: SessionFate::Live,
            count,
            tried: count,
        });
        self.forget_old();
        Ok(1)
    }

    async fn try_password(
        &self,
        visitor: &TestBrowser,
        password: &str,
    ) -> Result<Response, NodeGone> {
        let body = json!({"email": self.email, "password": password});
        self.send(visitor.request(Method::POST, "/api/v1/signin").json(&body))
            .await
    }

    async fn count(&mut self, at: usize) -> Result<u64, NodeGone> {
        let tracked = &mut self.sessions[at];
        tracked.tried += 1;
        let tried = tracked.tried;
        let request = tracked
            .visitor
            .request(Method::PATCH, "/api/v1/session")
            .json(&json!({"count": tried}));
        expect_status(self.send(request).await?, StatusCode::OK).await?;
        self.sessions[at].count = tried;
        Ok(1)
    }

    async fn sign_out(&mut self, at: usize) -> Result<u64, NodeGone> {
        self.sessions[at].fate = SessionFate::Unknown;
        let request = self.sessions[at]
            .visitor
            .request(Method::POST, "/api/v1/signout")
            .json(&json!({}));
        expect_status(self.send(request).await?, StatusCode::NO_CONTENT).await?;
        self.sessions[at].fate = SessionFate::Dead;
        self.forget_old();
        Ok(1)
    }

    async fn end_others(&mut self, at: usize) -> Result<u64, NodeGone> {
        let cookie = self.sessions[at].visitor.cookie_header();
        self.pending = Some(PendingChange::EndOthers(cookie));
        self.sessions[at].fate = SessionFate::Unknown;
        let request = self.sessions[at]
            .visitor
            .request(Method::DELETE, "/api/v1/sessions?others=true");
        let response = expect_status(self.send(request).await?, StatusCode::OK).await?;
        self.pending = None;
        let cookie = self.take_new_cookies(at, &response);
        self.mark_others_dead(&cookie);
        Ok(1)
    }

    async fn change_password(&mut self, at: usize) -> Result<u64, NodeGone> {
        self.passwords += 1;
        let new = format!("correct horse battery {}", self.passwords);
        let cookie = self.sessions[at].visitor.cookie_header();
        self.pending = Some(PendingChange::Password(new.clone(), cookie));
        self.sessions[at].fate = SessionFate::Unknown;
        let body = json!({"current_password": self.password, "new_password": new});
        let request = self.sessions[at]
            .visitor
            .request(Method::POST, "/api/v1/password")
            .json(&body);
        let response = expect_status(self.send(request).await?, StatusCode::NO_CONTENT).await?;
        self.pending = None;
        let cookie = self.take_new_cookies(at, &response);
        self.set_password(new, &cookie);
        Ok(1)
    }

    /// The session continues with the cookies of this response. Returns them.
    fn take_new_cookies(&mut self, at: usize, response: &Response) -> String {
        let tracked = &mut self.sessions[at];
        tracked.visitor.keep(response.headers());
        tracked.fate = SessionFate::Live;
        tracked.visitor.cookie_header()
    }

    fn set_password(&mut self, new: String, cookie: &str) {
        self.old_password = Some(std::mem::replace(&mut self.password, new));
        self.mark_others_dead(cookie);
    }

    fn mark_others_dead(&mut self, cookie: &str) {
        for tracked in self
            .sessions
            .iter_mut()
            .filter(|tracked| tracked.visitor.cookie_header() != cookie)
        {
            tracked.fate = SessionFate::Dead;
        }
        self.forget_old();
    }

    fn forget_old(&mut self) {
        let dead = self
            .sessions
            .iter()
            .filter(|tracked| tracked.fate == SessionFate::Dead)
            .count();
        let mut extra = dead.saturating_sub(DEAD_MAX);
        self.sessions.retain(|tracked| {
            let forget = extra > 0 && tracked.fate == SessionFate::Dead;
            extra -= usize::from(forget);
            !forget
        });
    }

    /// Checks that the node has kept everything that it acknowledged. Returns the number of checked
    /// sessions.
    ///
    /// # Panics
    /// If a change is lost, or an ended session or old password is accepted.
    pub async fn look(&mut self, thorough: bool) -> Result<u64, NodeGone> {
        match self.pending.take() {
            Some(PendingChange::SignUp) => self.check_sign_up().await?,
            Some(PendingChange::Password(new, cookie)) => {
                if self.accepts_password(&new).await? {
                    self.set_password(new, &cookie);
                } else {
                    assert!(
                        self.accepts_password(&self.password).await?,
                        "{}: both passwords are rejected",
                        self.email
                    );
                }
            }
            Some(PendingChange::EndOthers(cookie)) => {
                let other = self
                    .sessions
                    .iter()
                    .find(|h| h.fate == SessionFate::Live && h.visitor.cookie_header() != cookie);
                if let Some(other) = other
                    && self.session_counter(other).await?.is_none()
                {
                    self.mark_others_dead(&cookie);
                }
            }
            None => {}
        }
        if let Some(old) = self.old_password.take() {
            assert!(
                !self.accepts_password(&old).await?,
                "{}: an old password is accepted again",
                self.email
            );
            assert!(
                self.accepts_password(&self.password).await?,
                "{}: the new password is lost",
                self.email
            );
        } else if thorough && self.pending.is_none() {
            assert!(
                self.accepts_password(&self.password).await?,
                "{}: the account or its password is lost",
                self.email
            );
        }
        self.check_sessions().await
    }

    /// Checks whether the interrupted sign-up succeeded. If not, the user signs up again with
    /// another e-mail address: each check is a failed sign-in, and after ten of them an address is
    /// blocked.
    async fn check_sign_up(&mut self) -> Result<(), NodeGone> {
        if !self.accepts_password(&self.password).await? {
            self.pending = Some(PendingChange::SignUp);
            self.email.insert(0, 'x');
        }
        Ok(())
    }

    async fn accepts_password(&self, password: &str) -> Result<bool, NodeGone> {
        let response = self.try_password(&self.browser, password).await?;
        match response.status() {
            StatusCode::OK => Ok(true),
            StatusCode::UNAUTHORIZED => Ok(false),
            _ => Err(unexpected(response).await),
        }
    }

    async fn check_sessions(&mut self) -> Result<u64, NodeGone> {
        for at in 0..self.sessions.len() {
            let found = self.session_counter(&self.sessions[at]).await?;
            let email = &self.email;
            let tracked = &mut self.sessions[at];
            match (tracked.fate, found) {
                (SessionFate::Live, None) => {
                    panic!("{email}: a session with counter {} is lost", tracked.count)
                }
                (SessionFate::Dead, Some(count)) => {
                    panic!("{email}: an ended session with counter {count} is accepted again")
                }
                (SessionFate::Dead, None) => {}
                (SessionFate::Unknown, None) => tracked.fate = SessionFate::Dead,
                (SessionFate::Live | SessionFate::Unknown, Some(count)) => {
                    let from = tracked.count;
                    let to = tracked.tried;
                    assert!(
                        (from..=to).contains(&count),
                        "{email}: counter {count}, acknowledged {from}, sent {to}"
                    );
                    (tracked.fate, tracked.count) = (SessionFate::Live, count);
                }
            }
        }
        Ok(self.sessions.len() as u64)
    }

    /// Returns the counter of a session, or `None` if the node rejects it.
    async fn session_counter(&self, tracked: &TrackedSession) -> Result<Option<u64>, NodeGone> {
        let response = self
            .send(tracked.visitor.request(Method::GET, "/api/v1/session"))
            .await?;
        match response.status() {
            StatusCode::UNAUTHORIZED => Ok(None),
            StatusCode::OK => {
                let session: Value = body(response).await;
                assert_eq!(
                    session["user"]["unverified_email"],
                    self.email.as_str(),
                    "{session}"
                );
                Ok(Some(
                    session["data"]["client"]["count"].as_u64().unwrap_or(0),
                ))
            }
            _ => Err(unexpected(response).await),
        }
    }
}

/// Returns the response if it has this status.
async fn expect_status(response: Response, status: StatusCode) -> Result<Response, NodeGone> {
    if response.status() == status {
        Ok(response)
    } else {
        Err(unexpected(response).await)
    }
}

/// Panics: a killed node sends no response, so any other response is a fault.
async fn unexpected(response: Response) -> NodeGone {
    let status = response.status();
    let text = response.text().await.unwrap_or_default();
    panic!("unexpected response: {status} {text}");
}
