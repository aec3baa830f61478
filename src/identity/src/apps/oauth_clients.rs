//! OAuth clients: apps that sign people in through OpenID Connect, and machines. The client id is the
//! name of the app.
//!
//! `credentials` checks their secrets. A public app has none, because everyone who has the app
//! could read it: a program in the browser, or on the user's device (`native`).
//! `identity::oauth` answers their requests.

use std::future::ready;

use serde::{Deserialize, Serialize};
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::config::{check_redirect_uri, has_own_scheme};
use sojourn_base::config::{start_pages, web_origin};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::state::{AppRecord, Key, OauthClient};

use super::Apps;
use super::prefixes::check_prefixes;

/// What an app may do through OpenID Connect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OauthDetails {
    /// Where browsers return after the sign-in. Empty for an app of the Redis port that may read
    /// tokens of providers.
    pub callbacks: Vec<String>,
    /// Where Sojourn reports sessions that have ended (OpenID Connect Back-Channel Logout); may be
    /// empty.
    pub logout_url: String,
    /// Where browsers may return after the app has signed them out.
    pub post_logout_urls: Vec<String>,
    /// Whether the app cannot keep a secret.
    pub public: bool,
    /// Whether the app runs on the user's device. It is then public, too.
    pub native: bool,
    /// Whether the app may read the access tokens of the user's sign-in provider.
    pub may_read_tokens: bool,
    /// Whether `preferred_username` is the user name, for people who have one. Otherwise it is the
    /// e-mail address.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub gets_usernames: bool,
    /// Whether the app receives the groups also without the scope `groups`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub always_gets_groups: bool,
    /// Whether the app gets tokens for itself (client credentials).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub machine: bool,
    /// Whether people can sign in to the app by the device flow.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub device: bool,
    #[serde(skip_serializing_if = "BackendRights::is_empty")]
    pub backend: BackendRights,
}

impl Apps {
    /// The app with this client id, if it can get tokens. Asks the leader before it reports an
    /// app as unknown.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_oauth_app(&self, client_id: &str) -> Result<Option<AppRecord>> {
        if client_id.len() > limits::APP_NAME_BYTES_MAX {
            return Ok(None);
        }
        self.log
            .read_fresh(|| ready(Ok(self.oauth_app(client_id))))
            .await
    }

    /// The app with this client id in the state of this node.
    pub(crate) fn oauth_app(&self, client_id: &str) -> Option<AppRecord> {
        let entry = self
            .state
            .live_entry(&Key::app(client_id), self.log.now())?;
        let app = AppRecord::decode(entry.value())?;
        let gets_tokens = app.oauth.as_deref().is_some_and(OauthClient::gets_tokens);
        gets_tokens.then_some(app)
    }
}

impl OauthDetails {
    pub(super) fn of(client: &OauthClient, has_redis_access: bool) -> Self {
        Self {
            callbacks: client.redirect_uris.clone(),
            logout_url: client.logout_uri.clone(),
            post_logout_urls: client.post_logout_uris.clone(),
            public: !has_redis_access && client.secrets.is_empty(),
            native: client.is_native,
            may_read_tokens: client.may_read_tokens,
            gets_usernames: client.gets_usernames,
            always_gets_groups: client.always_gets_groups,
            machine: client.is_machine,
            device: client.allows_device,
            backend: client.backend.0.clone(),
        }
    }

    pub fn signs_people_in(&self) -> bool {
        !self.callbacks.is_empty() || self.device
    }

    /// Whether it gets tokens, for people or for itself.
    pub fn gets_tokens(&self) -> bool {
        self.signs_people_in() || self.machine
    }

    /// The start pages of the sites that have a callback. Browsers return there after a sign-out,
    /// unless the operator names other URLs.
    pub fn start_pages(&self) -> Vec<String> {
        if self.native {
            return Vec::new();
        }
        start_pages(&self.callbacks)
    }

    /// Checks it for an app with these `prefixes`, one on each line.
    pub(super) fn check(
        &self,
        prefixes: &str,
        may_sign_in: bool,
        is_http_allowed: bool,
    ) -> Result<()> {
        let refuse = |field, message: &str| {
            Err(Error::Invalid {
                field,
                message: message.to_owned().into(),
            })
        };
        if self.may_read_tokens && (self.public || self.native) {
            return refuse(
                "may_read_tokens",
                "a public app cannot read tokens of providers, because it has no secret",
            );
        }
        let is_public = self.public || self.native;
        if self.machine && is_public {
            return refuse(
                "machine",
                "a public or native app cannot be a service account, because it has no secret",
            );
        }
        let has_logout_urls = !self.logout_url.is_empty() || !self.post_logout_urls.is_empty();
        if self.callbacks.is_empty() && (has_logout_urls || is_public && !self.device) {
            return refuse(
                "redirect_uris",
                "an app that signs people in needs a callback URL",
            );
        }
        let uses_redis = !prefixes.is_empty() || may_sign_in;
        if !self.gets_tokens() && (uses_redis || self.backend.is_empty()) {
            return check_prefixes(prefixes);
        }
        if uses_redis {
            return refuse(
                "prefix",
                "an app with a callback URL, machine or device has no access to the Redis port by a prefix\nhint: give it a \
                 namespace instead, with --redis or redis = true",
            );
        }
        if self.callbacks.is_empty() {
            return Ok(());
        }
        self.check_urls(is_http_allowed)
    }

    fn check_urls(&self, is_http_allowed: bool) -> Result<()> {
        let refuse = |field, url: &str, why: &str| {
            Err(Error::Invalid {
                field,
                message: format!("{url}: {why}").into(),
            })
        };
        // a server with a secret may also serve its own phone app, which passes the code on to it
        let is_server = !self.public && self.callbacks.iter().any(|url| web_origin(url).is_some());
        for (field, urls) in [
            ("redirect_uris", &self.callbacks),
            ("post_logout_uris", &self.post_logout_urls),
        ] {
            if urls.len() > limits::APP_URLS_MAX {
                let message = format!(
                    "an app has at most {} URLs of each kind",
                    limits::APP_URLS_MAX
                );
                return Err(Error::Invalid {
                    field,
                    message: message.into(),
                });
            }
            for url in urls {
                let checked = if !has_own_scheme(url) {
                    check_redirect_uri(url, is_http_allowed)
                } else if self.native || is_server {
                    Ok(())
                } else {
                    Err("begin with https://, or use --native for an app on people's devices")
                };
                if let Err(why) = checked {
                    return refuse(field, url, why);
                }
            }
        }
        // only Sojourn's nodes use this URL, often on an internal network; the tokens that they
        // send are not secret
        match check_redirect_uri(&self.logout_url, true) {
            Err(why) if !self.logout_url.is_empty() => refuse("logout_uri", &self.logout_url, why),
            _ => Ok(()),
        }
    }
}
