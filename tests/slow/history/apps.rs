//! Apps: three apps that use a cluster. `wiki` signs people in through OpenID Connect, and hears of
//! each ended session by a logout token. `shop` reads and saves sessions through the Redis port.
//! `bank` runs transactions there; it is an app of its own, because long ones pause an app's writes.

use std::sync::Arc;
use std::time::Instant;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use parking_lot::Mutex;
use serde_json::Value;
use sojourn_control::protocol::{AppRegistration, OauthDetails};
use sojourn_control::{AppRequest, ControlResponse};

use crate::fixtures::openid::server::start_server;
use crate::harness::register_for_everyone;

/// Where `wiki` receives authorization codes.
pub const CALLBACK: &str = "https://wiki.example.com/callback";
const SESSION_PREFIX: &str = "sess:";

/// The apps, with what they know.
pub struct HistoryApps {
    pub wiki_secret: String,
    pub shop_password: String,
    pub bank_password: String,
    logout_tokens: Arc<Mutex<Vec<LogoutToken>>>,
}

/// A logout token that `wiki` has received.
#[derive(Debug, Clone)]
pub struct LogoutToken {
    /// The public handle of the session that has ended.
    pub session: String,
    pub received: Instant,
}

impl HistoryApps {
    /// Adds the apps by commands to a node.
    pub async fn add(
        send_command: impl AsyncFn(AppRequest) -> Result<ControlResponse, String>,
    ) -> Self {
        let logout_tokens = Arc::<Mutex<Vec<LogoutToken>>>::default();
        let received = logout_tokens.clone();
        let url = start_server(move |request| {
            let session = claim(&request.fields["logout_token"], "sid");
            received.lock().push(LogoutToken {
                session,
                received: Instant::now(),
            });
            (200, Value::Null)
        });
        let add = async |name: &str, prefix: &str, oauth: Option<OauthDetails>| {
            let app = AppRegistration {
                name: name.to_owned(),
                prefix: prefix.to_owned(),
                may_sign_in: prefix == SESSION_PREFIX,
                share: 50,
                oauth,
            };
            match send_command(register_for_everyone(app)).await {
                Ok(ControlResponse::AppChanged(added)) => added.secret.unwrap_or_default(),
                other => panic!("the app was not added: {other:?}"),
            }
        };
        let wiki = OauthDetails {
            callbacks: vec![CALLBACK.to_owned()],
            logout_url: format!("{}/logout", url.await),
            ..OauthDetails::default()
        };
        Self {
            wiki_secret: add("wiki", "", Some(wiki)).await,
            shop_password: add("shop", SESSION_PREFIX, None).await,
            bank_password: add("bank", "bank:", None).await,
            logout_tokens,
        }
    }

    /// All logout tokens so far.
    pub fn logout_tokens(&self) -> Vec<LogoutToken> {
        self.logout_tokens.lock().clone()
    }
}

/// A text among the claims of a token.
pub fn claim(token: &str, name: &str) -> String {
    let claims = token
        .split('.')
        .nth(1)
        .expect("find the claims of the token");
    let claims = BASE64_URL_SAFE_NO_PAD
        .decode(claims)
        .expect("decode the claims");
    let claims: Value = serde_json::from_slice(&claims).expect("parse the claims");
    claims[name]
        .as_str()
        .unwrap_or_else(|| panic!("the token has no {name}: {claims}"))
        .to_owned()
}
