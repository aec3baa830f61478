//! Client: sends the requests of one user and records each with its result.
//!
//! A failed connection, 503 and 429 are refusals: the request was certainly not carried out. After
//! 504, a missing response or a broken connection, the outcome is unknown. Any other response that
//! the API does not allow counts as a violation.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use reqwest::header::{COOKIE, SET_COOKIE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};

use super::apps::HistoryApps;
use super::cluster::FaultyCluster;
use super::credentials::{Credential, HeldCredentials, NodeAddress};
use super::network::SLOTS;
use super::record::{
    ActionResult, AppSession, ClientAction, RecordedAction, RunHistory, SessionData,
};
use crate::harness::PASSWORD;

/// How long a client waits for a response.
pub const TIMEOUT: Duration = Duration::from_secs(4);
/// The cookie that marks a recent write. Without a log index, it makes every node ask the leader
/// before it answers.
const RECENT_WRITE: &str = "sojourn-fresh=1";
/// The name of that cookie before a log index.
const INDEX_PREFIX: &str = "sojourn-fresh-";

/// The HTTP client of one user, with an IP address of its own.
#[derive(Clone)]
pub struct HistoryClient {
    /// The number of the user.
    pub user: u32,
    pub nodes: Arc<Vec<NodeAddress>>,
    pub apps: Arc<HistoryApps>,
    http: reqwest::Client,
    pauses: Arc<[AtomicU64; SLOTS]>,
    history: Arc<RunHistory>,
}

/// When a request began, and the pauses of its node until then.
#[derive(Clone, Copy)]
pub struct RequestStart {
    slot: usize,
    pub began_us: i64,
    pauses: u64,
    /// See [`RecordedAction::index`].
    index: u64,
}

/// What a user enters to sign in.
#[derive(Clone, Copy)]
pub struct SignInForm<'a> {
    pub email: &'a str,
    pub password: &'a str,
    /// Whether the session has no idle timeout.
    pub remember: bool,
}

/// A session, or a personal access token: its number in the record, and what proves it.
#[derive(Debug, Clone)]
pub struct HistorySession {
    pub number: usize,
    pub held: HeldCredentials,
    /// The highest log index that the response to a write has set.
    written_index: Arc<AtomicU64>,
}

/// Status, cookies and body of a response, or the result if none arrived.
pub type ClientResponse = Result<(StatusCode, Vec<(String, String)>, Value), ActionResult>;

impl HistoryClient {
    pub fn new(
        user: u32,
        cluster: &FaultyCluster,
        apps: &Arc<HistoryApps>,
        history: &Arc<RunHistory>,
    ) -> Self {
        let [_, a, b, c] = user.to_be_bytes();
        let address = Ipv4Addr::new(127, a.wrapping_add(16), b, c.max(2));
        let builder = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(TIMEOUT);
        let http = builder
            .local_address(std::net::IpAddr::from(address))
            .pool_max_idle_per_host(2)
            .build();
        Self {
            user,
            nodes: cluster.nodes.clone(),
            apps: apps.clone(),
            http: http.expect("build an HTTP client"),
            pauses: cluster.pauses.clone(),
            history: history.clone(),
        }
    }

    pub async fn sign_up(&self, slot: usize, email: &str) -> ActionResult {
        let body = json!({"email": email, "password": PASSWORD, "first_name": "Ada", "last_name": "Stout"});
        let request = self
            .request(Method::POST, slot, "/api/v1/signup")
            .json(&body);
        let start = self.start(slot);
        let result = match send(request).await {
            Ok((StatusCode::CREATED, ..)) => ActionResult::Done,
            Ok((StatusCode::CONFLICT, ..)) => ActionResult::Taken,
            other => common_result(other),
        };
        self.record(
            start,
            None,
            ClientAction::SignUp(email.into()),
            result.clone(),
        );
        result
    }

    /// Signs in with the marker of a recent write, because the account may have just been created
    /// on another node.
    pub async fn sign_in(
        &self,
        slot: usize,
        form: SignInForm<'_>,
        number: usize,
    ) -> Option<HistorySession> {
        let SignInForm {
            email,
            password,
            remember,
        } = form;
        let request = self
            .request(Method::POST, slot, "/api/v1/signin")
            .header(COOKIE, RECENT_WRITE);
        let request =
            request.json(&json!({"email": email, "password": password, "remember": remember}));
        let start = self.start(slot);
        let (result, session) = match send(request).await {
            Ok((StatusCode::OK, cookies, _)) => (
                ActionResult::Done,
                Some(HistorySession::new(number, cookies)),
            ),
            Ok((StatusCode::UNAUTHORIZED, ..)) => (ActionResult::Gone, None),
            other => (common_result(other), None),
        };
        self.record(
            start,
            Some(number),
            ClientAction::SignIn(email.into()),
            result,
        );
        session
    }

    /// Signs the user of a session in to `wiki`, which hears of its end from then on.
    pub async fn enter_wiki(&self, slot: usize, session: &mut HistorySession) {
        let start = self.start(slot);
        let result = match session
            .held
            .enter_wiki(&self.http, &self.nodes[slot], &self.apps)
            .await
        {
            Ok(handle) => {
                let entered_us = self.history.now_us();
                self.history.app_sessions.lock().push(AppSession {
                    session: session.number,
                    handle,
                    entered_us,
                });
                ActionResult::Done
            }
            Err(result) => result,
        };
        self.record(start, Some(session.number), ClientAction::EnterApp, result);
    }

    /// Creates a personal access token, and returns it with its id.
    pub async fn create_token(
        &self,
        slot: usize,
        session: &HistorySession,
        number: usize,
    ) -> Option<(HistorySession, String)> {
        let request = self
            .request(Method::POST, slot, "/api/v1/tokens")
            .header(COOKIE, session.held.cookie_header());
        let Ok((StatusCode::CREATED, _, body)) =
            send(request.json(&json!({"name": "laptop"}))).await
        else {
            return None;
        };
        let text = |name: &str| body[name].as_str().expect("read the token").to_owned();
        let held = HeldCredentials {
            personal_token: text("token"),
            ..HeldCredentials::default()
        };
        Some((
            HistorySession {
                number,
                held,
                written_index: Arc::default(),
            },
            text("id"),
        ))
    }

    /// Ends a personal access token in the session `by`.
    pub async fn end_token(
        &self,
        slot: usize,
        by: &HistorySession,
        token: &HistorySession,
        id: &str,
    ) {
        let path = format!("/api/v1/tokens/{id}");
        let request = self
            .request(Method::DELETE, slot, &path)
            .header(COOKIE, by.held.cookie_header());
        let start = self.start(slot);
        let result = match send(request).await {
            Ok((StatusCode::NO_CONTENT, ..)) => ActionResult::Done,
            other => common_result(other),
        };
        self.record(start, Some(token.number), ClientAction::End, result);
    }

    async fn ask(
        &self,
        slot: usize,
        session: &HistorySession,
        credential: Credential,
    ) -> ActionResult {
        let start = self.start(slot);
        let result = session
            .held
            .ask(&self.http, &self.nodes[slot], &self.apps, credential)
            .await;
        self.record(
            start,
            Some(session.number),
            ClientAction::Ask(credential),
            result.clone(),
        );
        result
    }

    /// Carries out an action on a session.
    pub async fn act(
        &self,
        slot: usize,
        session: &HistorySession,
        action: ClientAction,
    ) -> ActionResult {
        let request = match &action {
            ClientAction::Ask(credential) => return self.ask(slot, session, *credential).await,
            ClientAction::Add => self.request(Method::POST, slot, "/pour").form(&[("", "")]),
            ClientAction::Write(n) => self
                .request(Method::PATCH, slot, "/api/v1/session")
                .json(&json!({"n": n})),
            ClientAction::Read | ClientAction::OwnRead | ClientAction::StaleRead => {
                self.request(Method::GET, slot, "/api/v1/session")
            }
            ClientAction::End => self.request(Method::POST, slot, "/api/v1/signout"),
            ClientAction::SignUp(_)
            | ClientAction::SignIn(_)
            | ClientAction::EnterApp
            | ClientAction::EndByOther
            | ClientAction::Expire
            | ClientAction::Save
            | ClientAction::Transfer(_)
            | ClientAction::ReadBalances => unreachable!("these have methods of their own"),
        };
        let mut start = self.start(slot);
        start.index = session.written_index.load(Ordering::SeqCst);
        let request = request.header(COOKIE, session.cookie_header(&action, start.index));
        let response = send(request).await;
        if action != ClientAction::OwnRead {
            start.index = response
                .as_ref()
                .map_or(0, |(_, cookies, _)| find_index(cookies));
            session
                .written_index
                .fetch_max(start.index, Ordering::SeqCst);
        }
        let result = match response {
            Ok((StatusCode::NO_CONTENT, ..)) if action == ClientAction::End => ActionResult::Done,
            Ok((StatusCode::UNAUTHORIZED, ..)) => ActionResult::Gone,
            // a new session cookie: the server has begun another session, because this one is gone
            Ok((_, cookies, _)) if cookies.iter().any(|(name, _)| is_session_cookie(name)) => {
                ActionResult::Gone
            }
            Ok((StatusCode::SEE_OTHER, ..)) if action == ClientAction::Add => ActionResult::Done,
            Ok((StatusCode::OK, _, body)) => ActionResult::Data(session_data(&body["data"])),
            other => common_result(other),
        };
        self.record(start, Some(session.number), action, result.clone());
        result
    }

    /// Ends the session `ended` from the session `by` of the same user.
    pub async fn end_by(
        &self,
        slot: usize,
        by: &HistorySession,
        ended: &HistorySession,
    ) -> ActionResult {
        let request = self.request(Method::DELETE, slot, "/api/v1/sessions?others=true");
        let request = request.header(COOKIE, by.cookie_header(&ClientAction::EndByOther, 0));
        let start = self.start(slot);
        let result = match send(request).await {
            Ok((StatusCode::OK, ..)) => ActionResult::Done,
            Ok((StatusCode::UNAUTHORIZED, ..)) => {
                self.record(
                    start,
                    Some(by.number),
                    ClientAction::Read,
                    ActionResult::Gone,
                );
                ActionResult::Refused
            }
            other => common_result(other),
        };
        self.record(
            start,
            Some(ended.number),
            ClientAction::EndByOther,
            result.clone(),
        );
        result
    }

    pub fn request(&self, method: Method, slot: usize, path: &str) -> RequestBuilder {
        self.http
            .request(method, format!("{}{path}", self.nodes[slot].url))
    }

    pub fn start(&self, slot: usize) -> RequestStart {
        let pauses = self.pauses[slot].load(Ordering::SeqCst);
        RequestStart {
            slot,
            began_us: self.history.now_us(),
            pauses,
            index: 0,
        }
    }

    pub fn record(
        &self,
        start: RequestStart,
        session: Option<usize>,
        action: ClientAction,
        result: ActionResult,
    ) {
        let ended_us = self.history.now_us();
        let RequestStart {
            slot,
            began_us,
            pauses,
            index,
        } = start;
        let is_steady = pauses % 2 == 0 && pauses == self.pauses[slot].load(Ordering::SeqCst);
        let recorded = RecordedAction {
            session,
            slot,
            action,
            index,
            result,
            began_us,
            ended_us,
            is_steady,
        };
        self.history.actions.lock().push(recorded);
    }
}

impl HistorySession {
    fn new(number: usize, mut cookies: Vec<(String, String)>) -> Self {
        let written_index = Arc::new(AtomicU64::new(find_index(&cookies)));
        cookies.retain(|(name, _)| !is_recent_write_cookie(name));
        Self {
            number,
            held: HeldCredentials {
                cookies,
                ..HeldCredentials::default()
            },
            written_index,
        }
    }

    /// The cookies for a request. All but stale reads carry the marker of a recent write, and own
    /// reads with its `index`.
    fn cookie_header(&self, action: &ClientAction, index: u64) -> String {
        let cookies = self.held.cookie_header();
        match action {
            ClientAction::StaleRead => cookies,
            ClientAction::OwnRead => format!("{cookies}; {INDEX_PREFIX}{index}=1"),
            _ => format!("{cookies}; {RECENT_WRITE}"),
        }
    }
}

pub async fn send(request: RequestBuilder) -> ClientResponse {
    let response = request.send().await.map_err(|e| {
        if e.is_connect() {
            ActionResult::Refused
        } else {
            ActionResult::Unknown
        }
    })?;
    let status = response.status();
    let cookies = set_cookies(&response);
    let text = response.text().await.map_err(|_| ActionResult::Unknown)?;
    Ok((
        status,
        cookies,
        serde_json::from_str(&text).unwrap_or(Value::String(text)),
    ))
}

/// The result of a response that means the same for every request.
pub fn common_result(response: ClientResponse) -> ActionResult {
    match response {
        Err(result) => result,
        Ok((StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS, ..)) => {
            ActionResult::Refused
        }
        Ok((StatusCode::GATEWAY_TIMEOUT, ..)) => ActionResult::Unknown,
        Ok((status, _, body)) => ActionResult::Unexpected(format!("{status}: {body}")),
    }
}

fn session_data(data: &Value) -> SessionData {
    let number = |value: &Value| value.as_i64().unwrap_or_default();
    SessionData {
        beers: number(&data["beers"]),
        n: number(&data["client"]["n"]),
    }
}

/// The cookies that a response sets.
fn set_cookies(response: &Response) -> Vec<(String, String)> {
    let texts = response
        .headers()
        .get_all(SET_COOKIE)
        .iter()
        .filter_map(|header| header.to_str().ok());
    let set = texts.filter(|text| !text.contains("Max-Age=0"));
    let pairs = set.filter_map(|text| text.split(';').next()?.split_once('='));
    pairs
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}

fn is_recent_write_cookie(name: &str) -> bool {
    name.contains("sojourn-fresh")
}

/// The log index of a write, if these cookies contain it; otherwise 0.
fn find_index(cookies: &[(String, String)]) -> u64 {
    cookies
        .iter()
        .find_map(|(name, _)| name.strip_prefix(INDEX_PREFIX)?.parse().ok())
        .unwrap_or_default()
}

fn is_session_cookie(name: &str) -> bool {
    name.ends_with("sojourn")
}
