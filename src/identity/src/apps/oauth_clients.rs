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
use sojourn_base::{limits, random};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppRecord, Key, OauthClient, format};

use super::{
    AppDetails, AppRegistration, Apps, check_prefixes, concurrent_change_error, digest_password,
};
use crate::actor::Actor;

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

/// A change of [`OauthDetails`]. `None` keeps a member as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OauthChange {
    pub callbacks: Option<Vec<String>>,
    pub logout_url: Option<String>,
    pub post_logout_urls: Option<Vec<String>>,
    pub gets_usernames: Option<bool>,
    pub always_gets_groups: Option<bool>,
}

impl Apps {
    /// Adds an app that uses OpenID Connect and returns its client secret, which is not stored. The
    /// secret is empty for public apps, and random unless the operator has chosen one.
    ///
    /// # Errors
    /// `Invalid`; `Conflict` if the name is taken; `Unavailable` until the whole cluster runs this
    /// version.
    pub(super) async fn add_oauth_app(
        &self,
        actor: Actor<'_>,
        new: AppRegistration,
        oauth: OauthDetails,
        chosen_secret: Option<String>,
    ) -> Result<(AppDetails, String)> {
        if oauth.machine || oauth.device || !oauth.backend.is_empty() {
            return Err(Error::Conflict(
                "machine, device, users and own_form need a change of the settings".into(),
            ));
        }
        oauth.check(&new, !self.config.load().public_url.is_https())?;
        self.log.needs(format::OPENID)?;
        if oauth.always_gets_groups {
            self.log.needs(format::USERNAMES)?;
        }
        let uses_redis = !new.prefix.is_empty();
        let is_public = oauth.public || oauth.native;
        let secret = if is_public {
            String::new()
        } else {
            chosen_secret.unwrap_or_else(random::token::<32>)
        };
        let digest = digest_password(secret.as_bytes());
        let client = OauthClient {
            redirect_uris: oauth.callbacks,
            secrets: if is_public || uses_redis {
                Vec::new()
            } else {
                vec![digest]
            },
            logout_uri: oauth.logout_url,
            post_logout_uris: oauth.post_logout_urls,
            is_native: oauth.native,
            may_read_tokens: oauth.may_read_tokens,
            gets_usernames: oauth.gets_usernames && self.log.format() >= format::USERNAMES,
            always_gets_groups: oauth.always_gets_groups,
            is_machine: false,
            allows_device: false,
            backend: Framed::default(),
        };
        let view = self
            .insert_app(
                actor,
                new,
                if uses_redis { digest } else { [0; 32] },
                Some(client),
            )
            .await?;
        Ok((view, secret))
    }

    /// Changes the URLs of an app, or what it receives. Its secrets and its grants stay valid.
    ///
    /// # Errors
    /// `NotFound`; `Invalid`; `Conflict` if the app does not use OpenID Connect, or was changed
    /// meanwhile; `Unavailable` until the cluster was upgraded.
    pub async fn change_oauth_app(&self, name: &str, change: OauthChange) -> Result<()> {
        let (mut record, current) = self.load_app(name).await?;
        let client = record.oauth.take().map(|Framed(client)| client);
        let Some(client) = client.filter(|client| !client.redirect_uris.is_empty()) else {
            let why = "this app does not use OpenID Connect\nhint: for services behind a proxy, set web.remote_user";
            return Err(Error::Conflict(why.into()));
        };
        let changed = OauthDetails::of(&client, false).with_change(change);
        changed.check_urls(!self.config.load().public_url.is_https())?;
        if changed.gets_usernames || changed.always_gets_groups {
            self.log.needs(format::USERNAMES)?;
        }
        record.oauth = Some(Framed(OauthClient {
            redirect_uris: changed.callbacks,
            logout_uri: changed.logout_url,
            post_logout_uris: changed.post_logout_urls,
            gets_usernames: changed.gets_usernames,
            always_gets_groups: changed.always_gets_groups,
            ..client
        }));
        let is_set = self.compare_and_set_app(Actor::Operator, name, Some(current), Some(&record));
        is_set.await?.ok_or_else(concurrent_change_error)
    }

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

    fn with_change(mut self, change: OauthChange) -> Self {
        let returns_to_start = self.post_logout_urls == self.start_pages();
        self.callbacks = change.callbacks.unwrap_or(self.callbacks);
        if returns_to_start {
            self.post_logout_urls = self.start_pages();
        }
        Self {
            logout_url: change.logout_url.unwrap_or(self.logout_url),
            post_logout_urls: change.post_logout_urls.unwrap_or(self.post_logout_urls),
            gets_usernames: change.gets_usernames.unwrap_or(self.gets_usernames),
            always_gets_groups: change.always_gets_groups.unwrap_or(self.always_gets_groups),
            ..self
        }
    }

    pub(super) fn check(&self, new: &AppRegistration, is_http_allowed: bool) -> Result<()> {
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
            return Err(no_callback_error());
        }
        let uses_redis = !new.prefix.is_empty() || new.may_sign_in;
        if !self.gets_tokens() && (uses_redis || self.backend.is_empty()) {
            return check_prefixes(&new.prefix);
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
        if self.callbacks.is_empty() {
            return Err(no_callback_error());
        }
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

fn no_callback_error() -> Error {
    Error::Invalid {
        field: "redirect_uris",
        message: "an app that signs people in needs a callback URL".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::apps::{KeptSecret, PreviousPassword};
    use crate::test_log::client;
    use crate::wiring::Identity;

    const CALLBACK: &str = "https://wiki.example.com/callback";

    fn new(name: &str, prefix: &str) -> AppRegistration {
        AppRegistration {
            name: name.into(),
            prefix: prefix.into(),
            may_sign_in: false,
            share: 50,
            oauth: None,
        }
    }

    fn with_callback() -> OauthDetails {
        OauthDetails {
            callbacks: vec![CALLBACK.into()],
            ..OauthDetails::default()
        }
    }

    #[tokio::test]
    async fn both_secrets_are_valid_during_a_rotation() {
        let (identity, _) = Identity::with_in_memory_log();
        let (_, first) = identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(with_callback()),
                ..new("wiki", "")
            })
            .await
            .expect("add the app");
        let are_valid = async |secrets: [&str; 2]| {
            let mut valid = [false; 2];
            for (secret, valid) in secrets.iter().zip(&mut valid) {
                *valid = identity
                    .apps
                    .authenticate_client("wiki", secret, &client())
                    .await
                    .is_ok();
            }
            valid
        };
        assert!(matches!(
            identity
                .apps
                .end_secret_rotation("wiki", KeptSecret::New)
                .await,
            Err(Error::Conflict(_))
        ));
        let (_, lost) = identity
            .apps
            .rotate_secret("wiki", None, PreviousPassword::Revoked)
            .await
            .expect("begin a rotation");
        assert_eq!(are_valid([&first, &lost]).await, [true, true]);
        let again = identity
            .apps
            .rotate_secret("wiki", None, PreviousPassword::Revoked)
            .await
            .expect_err("begin a second rotation")
            .to_string();
        assert!(
            again.contains("--finish") && again.contains("--undo"),
            "{again}"
        );
        identity
            .apps
            .end_secret_rotation("wiki", KeptSecret::Previous)
            .await
            .expect("undo the rotation");
        assert_eq!(are_valid([&first, &lost]).await, [true, false]);
        let (_, second) = identity
            .apps
            .rotate_secret("wiki", None, PreviousPassword::Revoked)
            .await
            .expect("begin a rotation");
        identity
            .apps
            .end_secret_rotation("wiki", KeptSecret::New)
            .await
            .expect("finish the rotation");
        assert_eq!(are_valid([&first, &second]).await, [false, true]);
    }

    #[tokio::test]
    async fn app_with_callback_cannot_use_redis() {
        let (identity, _) = Identity::with_in_memory_log();
        let (view, secret) = identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(with_callback()),
                ..new("wiki", "")
            })
            .await
            .expect("add the app");
        assert!(!view.sees_sessions && !identity.apps.has_apps());
        assert!(
            identity
                .apps
                .app_by_password("wiki", secret.as_bytes())
                .is_none()
        );
        let refused = identity
            .apps
            .authenticate_app("wiki", &secret, &client())
            .await;
        assert!(matches!(refused, Err(Error::Forbidden(_))));
        identity
            .apps
            .add_app(new("shop", "shop:"))
            .await
            .expect("add an app with a prefix");
        assert!(identity.apps.has_apps());
        let found = async |name: &str| {
            identity
                .apps
                .find_oauth_app(name)
                .await
                .expect("look up the app")
                .is_some()
        };
        assert!(found("wiki").await && !found("shop").await && !found("other").await);
    }

    #[tokio::test]
    async fn public_apps_have_no_credentials() {
        let (identity, _) = Identity::with_in_memory_log();
        let oauth = OauthDetails {
            native: true,
            ..with_callback()
        };
        let (_, secret) = identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(oauth),
                ..new("phone", "")
            })
            .await
            .expect("add the app");
        assert_eq!(secret, "");
        let refused = identity
            .apps
            .authenticate_client("phone", "", &client())
            .await;
        assert!(matches!(refused, Err(Error::InvalidCredentials)));
        assert!(matches!(
            identity
                .apps
                .rotate_secret("phone", None, PreviousPassword::Revoked)
                .await,
            Err(Error::Conflict(_))
        ));
    }

    #[tokio::test]
    async fn app_with_prefix_may_read_tokens() {
        let (identity, _) = Identity::with_in_memory_log();
        let oauth = || OauthDetails {
            may_read_tokens: true,
            ..OauthDetails::default()
        };
        identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(oauth()),
                ..new("mail", "sess:")
            })
            .await
            .expect("add the app");
        let (_, password) = identity
            .apps
            .rotate_secret("mail", None, PreviousPassword::Revoked)
            .await
            .expect("rotate the password");
        let app = identity
            .apps
            .authenticate_client("mail", &password, &client())
            .await
            .expect("authenticate the app");
        assert!(app.oauth.is_some_and(|oauth| oauth.may_read_tokens));
        assert!(
            identity
                .apps
                .app_by_password("mail", password.as_bytes())
                .is_some()
        );
        assert!(
            identity
                .apps
                .find_oauth_app("mail")
                .await
                .expect("look up the app")
                .is_none()
        );
    }

    #[tokio::test]
    async fn contradictory_registrations_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        let none = OauthDetails::default;
        let plain_http = vec!["http://wiki.example.com/callback".to_owned()];
        for (prefix, oauth, expected) in [
            ("", none(), "prefix"),
            ("sess:", with_callback(), "prefix"),
            (
                "sess:",
                OauthDetails {
                    public: true,
                    ..none()
                },
                "redirect_uris",
            ),
            (
                "sess:",
                OauthDetails {
                    logout_url: CALLBACK.into(),
                    ..none()
                },
                "redirect_uris",
            ),
            (
                "",
                OauthDetails {
                    public: true,
                    may_read_tokens: true,
                    ..with_callback()
                },
                "may_read_tokens",
            ),
            (
                "",
                OauthDetails {
                    callbacks: vec!["com.example.app:/x".into()],
                    ..none()
                },
                "redirect_uris",
            ),
            (
                "",
                OauthDetails {
                    logout_url: "/logout".into(),
                    ..with_callback()
                },
                "logout_uri",
            ),
            (
                "",
                OauthDetails {
                    post_logout_urls: vec!["*".into()],
                    ..with_callback()
                },
                "post_logout_uris",
            ),
            (
                "",
                OauthDetails {
                    callbacks: vec![CALLBACK.into(); 21],
                    ..none()
                },
                "redirect_uris",
            ),
        ] {
            match identity
                .apps
                .add_app(AppRegistration {
                    oauth: Some(oauth),
                    ..new("wiki", prefix)
                })
                .await
            {
                Err(Error::Invalid { field, .. }) => assert_eq!(field, expected),
                other => panic!("{expected}: {other:?}"),
            }
        }
        // the tests' public_url is on http, where nothing is secret
        let oauth = OauthDetails {
            callbacks: plain_http,
            ..none()
        };
        identity
            .apps
            .add_app(AppRegistration {
                oauth: Some(oauth),
                ..new("wiki", "")
            })
            .await
            .expect("add an app without TLS");
    }
}
