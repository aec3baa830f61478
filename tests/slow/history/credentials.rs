//! Credentials: every way to ask a node whether somebody is signed in. Each takes its own path
//! through the program, so a fault may show in only one of them.

use reqwest::header::{COOKIE, LOCATION};
use reqwest::{RequestBuilder, StatusCode, Url};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::apps::{CALLBACK, HistoryApps, claim};
use super::client::{TIMEOUT, common_result, send};
use super::record::ActionResult;
use crate::fixtures::redis::wire::{RespClient, encode_command};

/// What is asked with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Credential {
    /// The session cookie, as a browser sends it.
    Cookie,
    /// The session cookie, which a proxy in front of a service has received.
    ForwardAuth,
    /// The session cookie, about which an app asks.
    Introspection,
    /// The key of the session, which an app reads through the Redis port.
    RedisKey,
    /// The access token that an app got through OpenID Connect.
    AccessToken,
    /// A personal access token. It belongs to no session.
    PersonalToken,
}

/// Where a node answers.
#[derive(Debug, Clone)]
pub struct NodeAddress {
    pub url: String,
    pub redis: String,
}

/// What a person holds in a session, or a program without one. Members that are absent are empty.
#[derive(Debug, Clone, Default)]
pub struct HeldCredentials {
    pub cookies: Vec<(String, String)>,
    pub access_token: String,
    pub personal_token: String,
}

impl HeldCredentials {
    /// What can be asked with.
    pub fn usable(&self) -> Vec<Credential> {
        let mut usable = Vec::new();
        if !self.cookies.is_empty() {
            use Credential::{Cookie, ForwardAuth, Introspection, RedisKey};
            usable.extend([Cookie, ForwardAuth, Introspection, RedisKey]);
        }
        if !self.access_token.is_empty() {
            usable.push(Credential::AccessToken);
        }
        if !self.personal_token.is_empty() {
            usable.push(Credential::PersonalToken);
        }
        usable
    }

    /// The value of the header `Cookie`.
    pub fn cookie_header(&self) -> String {
        self.cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("; ")
    }

    /// The value of the session cookie.
    fn session_cookie(&self) -> &str {
        let cookie = self
            .cookies
            .iter()
            .find(|(name, _)| name.ends_with("sojourn"));
        &cookie.expect("find the session cookie").1
    }

    /// The key of the session at the Redis port.
    pub fn redis_key(&self) -> String {
        let signed = self
            .session_cookie()
            .strip_prefix("s%3A")
            .expect("strip the prefix of a signed cookie");
        format!("sess:{}", signed.split('.').next().unwrap_or_default())
    }

    /// Asks a node. `Done` means that it accepts the credential, `Gone` that it does not.
    pub async fn ask(
        &self,
        http: &reqwest::Client,
        node: &NodeAddress,
        apps: &HistoryApps,
        credential: Credential,
    ) -> ActionResult {
        let get = |path: &str| http.get(format!("{}{path}", node.url));
        let with_cookies = |path: &str| get(path).header(COOKIE, self.cookie_header());
        match credential {
            Credential::Cookie => read_status(with_cookies("/profile")).await,
            Credential::ForwardAuth => {
                let request =
                    with_cookies("/api/authz/forward-auth").header("X-Forwarded-Method", "GET");
                let request = request
                    .header("X-Forwarded-Proto", "https")
                    .header("X-Forwarded-Uri", "/");
                // the app `wiki` covers the host of its callback
                read_status(request.header("X-Forwarded-Host", "wiki.example.com")).await
            }
            Credential::Introspection => {
                let request = http.post(format!("{}/oauth/introspect", node.url));
                let request = request.basic_auth("shop", Some(&apps.shop_password));
                match send(request.form(&[("token", self.session_cookie())])).await {
                    Ok((StatusCode::OK, _, body)) if body["active"] == true => ActionResult::Done,
                    Ok((StatusCode::OK, ..)) => ActionResult::Gone,
                    other => common_result(other),
                }
            }
            Credential::RedisKey => {
                match run_as_shop(node, apps, &["get", &self.redis_key()]).await {
                    Ok(reply) if reply == "_" => ActionResult::Gone,
                    Ok(_) => ActionResult::Done,
                    Err(result) => result,
                }
            }
            Credential::AccessToken => {
                read_status(get("/oauth/userinfo").bearer_auth(&self.access_token)).await
            }
            Credential::PersonalToken => {
                read_status(get("/profile").bearer_auth(&self.personal_token)).await
            }
        }
    }

    /// Signs the user in to `wiki`, which gets an access token. Returns the handle of the session
    /// that the app learns.
    pub async fn enter_wiki(
        &mut self,
        http: &reqwest::Client,
        node: &NodeAddress,
        apps: &HistoryApps,
    ) -> Result<String, ActionResult> {
        let fields = [
            ("client_id", "wiki"),
            ("redirect_uri", CALLBACK),
            ("response_type", "code"),
            ("scope", "openid"),
        ];
        let url = Url::parse_with_params(&format!("{}/oauth/authorize", node.url), fields)
            .expect("write the URL");
        let response = http
            .get(url)
            .header(COOKIE, self.cookie_header())
            .send()
            .await;
        let response = response.map_err(|_| ActionResult::Unknown)?;
        let target = response
            .headers()
            .get(LOCATION)
            .and_then(|target| target.to_str().ok())
            .unwrap_or_default();
        let target = Url::parse(target)
            .ok()
            .filter(|target| target.as_str().starts_with(CALLBACK));
        let code = target.and_then(|target| {
            Some(
                target
                    .query_pairs()
                    .find(|(name, _)| name == "code")?
                    .1
                    .into_owned(),
            )
        });
        let code = code.ok_or(ActionResult::Refused)?;
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", code.as_str()),
            ("redirect_uri", CALLBACK),
        ];
        let request = http
            .post(format!("{}/oauth/token", node.url))
            .basic_auth("wiki", Some(&apps.wiki_secret));
        match send(request.form(&fields)).await {
            Ok((StatusCode::OK, _, body)) => {
                let token = |name: &str| body[name].as_str().expect("read a token").to_owned();
                self.access_token = token("access_token");
                Ok(claim(&token("id_token"), "sid"))
            }
            other => Err(common_result(other)),
        }
    }
}

/// Runs a Redis command as `shop`, on a new connection.
pub async fn run_as_shop(
    node: &NodeAddress,
    apps: &HistoryApps,
    words: &[&str],
) -> Result<String, ActionResult> {
    run_as_app(node, ("shop", &apps.shop_password), &[words]).await
}

/// Sends Redis commands at once, on a new connection. Returns the last reply.
pub async fn run_as_app(
    node: &NodeAddress,
    (name, password): (&str, &str),
    commands: &[&[&str]],
) -> Result<String, ActionResult> {
    let run = async {
        let stream = TcpStream::connect(&node.redis)
            .await
            .map_err(|_| ActionResult::Refused)?;
        let mut client = RespClient::new(stream);
        check_reply(client.try_run(&["auth", name, password]).await)?;
        let request: Vec<u8> = commands.iter().flat_map(|words| encode(words)).collect();
        client.send_bytes(&request).await;
        let mut reply = None;
        for _ in commands {
            reply = client.try_read_reply().await;
        }
        check_reply(reply)
    };
    timeout(TIMEOUT, run)
        .await
        .unwrap_or(Err(ActionResult::Unknown))
}

fn encode(words: &[&str]) -> Vec<u8> {
    encode_command(&words.iter().map(|word| word.as_bytes()).collect::<Vec<_>>())
}

/// The reply, unless it is missing or an error.
pub fn check_reply(reply: Option<String>) -> Result<String, ActionResult> {
    let reply = reply.ok_or(ActionResult::Unknown)?;
    match reply.strip_prefix('-') {
        None => Ok(reply),
        Some(error) if error.starts_with("TRYAGAIN") || error.starts_with("LOADING") => {
            Err(ActionResult::Refused)
        }
        Some(error) if error.contains("outcome unknown") => Err(ActionResult::Unknown),
        Some(_) => Err(ActionResult::Unexpected(reply)),
    }
}

async fn read_status(request: RequestBuilder) -> ActionResult {
    match send(request).await {
        Ok((StatusCode::OK, ..)) => ActionResult::Done,
        Ok((StatusCode::UNAUTHORIZED, ..)) => ActionResult::Gone,
        other => common_result(other),
    }
}
