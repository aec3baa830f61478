//! Credentials: the passwords of apps at the Redis port, and the client secrets of apps that use
//! OpenID Connect.
//!
//! Both are random and long, which is why a fast digest is sufficient; one that the operator chooses
//! must be long, too. They are shown once. A new one is valid beside the previous one until an operator
//! ends the rotation, so that the app can change it without an interruption. A password does that only
//! on request, because scripts rely on revoking it at once after a leak.

use std::future::ready;

use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};
use sojourn_base::config::{Member, is_valid_app_secret};
use sojourn_base::error::{Error, Result};
use sojourn_base::{hex, limits, random};
use sojourn_store::state::{AppRecord, Key};
use subtle::ConstantTimeEq as _;

use super::{AppDetails, AppScope, Apps};
use crate::Client;
use crate::actor::{Actor, Backend};
use crate::audit::security_log::event::Event;

/// What is stored of an app's password or client secret.
pub type AppPasswordDigest = [u8; 32];

/// Which of the two secrets remains when a rotation ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeptSecret {
    New,
    Previous,
}

/// What a rotation does with an app's previous password. A previous client secret always stays valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PreviousPassword {
    Revoked,
    /// Until [`Apps::end_secret_rotation`].
    StaysValid,
}

/// The digest of an app's password or client secret.
pub fn digest_password(password: &[u8]) -> AppPasswordDigest {
    Sha256::digest(password).into()
}

impl Apps {
    /// The app with this name, if the password is correct. Asks the leader before it reports an app
    /// as unknown.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_app_by_password(
        &self,
        name: &str,
        password: &[u8],
    ) -> Result<Option<AppScope>> {
        if !is_plausible(name, password) {
            return Ok(None);
        }
        self.log
            .read_fresh(|| ready(Ok(self.app_by_password(name, password))))
            .await
    }

    /// The app that has this password, whatever its name. Asks the leader before it reports that there
    /// is none.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_app_by_digest_alone(
        &self,
        digest: &AppPasswordDigest,
    ) -> Result<Option<AppScope>> {
        self.log
            .read_fresh(|| ready(Ok(self.app_by_digest_alone(digest))))
            .await
    }

    /// The app that has this password in the state of this node. Passwords are random, so there is at
    /// most one.
    pub fn app_by_digest_alone(&self, digest: &AppPasswordDigest) -> Option<AppScope> {
        let apps = self.state.generation().entries.apps().into_iter();
        apps.filter(|app| has_secret(app, digest))
            .find_map(into_scope)
    }

    /// The app with this name, if the password is correct.
    pub fn app_by_password(&self, name: &str, password: &[u8]) -> Option<AppScope> {
        self.app_by_digest(name, &digest_password(password))
    }

    /// The app with this name, if the digest is that of its password. Never an app without
    /// access to the Redis port.
    pub fn app_by_digest(&self, name: &str, digest: &AppPasswordDigest) -> Option<AppScope> {
        self.app_record_by_digest(name, digest).and_then(into_scope)
    }

    /// Authenticates an app that reads sessions or their events, by its name and password.
    ///
    /// # Errors
    /// `Forbidden` if the app has no prefix; otherwise those of [`Apps::authenticate_client`].
    pub async fn authenticate_app(
        &self,
        name: &str,
        password: &str,
        client: &Client,
    ) -> Result<AppScope> {
        let app = self.authenticate_client(name, password, client).await?;
        into_scope(app)
            .filter(|app| app.keys.namespace().is_none())
            .ok_or_else(|| Error::Forbidden("This app has no access to sessions.".into()))
    }

    /// Authenticates the backend of any app. The caller checks its rights, which may be empty.
    ///
    /// # Errors
    /// Those of [`Apps::authenticate_client`].
    pub async fn authenticate_backend(
        &self,
        name: &str,
        secret: &str,
        client: &Client,
    ) -> Result<Backend> {
        let app = self.authenticate_client(name, secret, client).await?;
        Ok(Backend {
            rights: app.backend_rights(),
            created_at: app.created_at,
            name: app.name,
        })
    }

    /// Authenticates any app, by its name and its password or client secret. A public app has
    /// neither.
    ///
    /// # Errors
    /// `InvalidCredentials` if they are wrong; `RateLimited` if that happened too often;
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn authenticate_client(
        &self,
        name: &str,
        secret: &str,
        client: &Client,
    ) -> Result<AppRecord> {
        if is_plausible(name, secret.as_bytes()) {
            let digest = digest_password(secret.as_bytes());
            if let Some(app) = self
                .log
                .read_fresh(|| ready(Ok(self.app_record_by_digest(name, &digest))))
                .await?
            {
                self.note_secret_use(&app, &digest).await;
                return Ok(app);
            }
        }
        // any other name may be a secret in the wrong field
        let is_app = name.len() <= limits::APP_NAME_BYTES_MAX && self.has_app(name);
        Event::AppCredentialsRefused(is_app.then_some(name), client.address)
            .log_limited(self.security_log.allow("app credentials"));
        self.rate_limits.count_failed_app_login(client).await?;
        Err(Error::InvalidCredentials)
    }

    /// Gives an app a new password or client secret and returns it. It is random unless the operator
    /// has chosen one.
    ///
    /// # Errors
    /// `NotFound`; `Invalid` if the chosen one is too short or in use; `Conflict` if it would be the third,
    /// if the app is public, or while the cluster has no cluster-wide settings.
    pub async fn rotate_secret(
        &self,
        name: &str,
        chosen_secret: Option<String>,
        previous_password: PreviousPassword,
    ) -> Result<(AppDetails, String)> {
        let secret = chosen_secret.unwrap_or_else(random::token::<32>);
        check_chosen_secret(&secret)?;
        let digest = digest_password(secret.as_bytes());
        let changed = self.change_secrets(Actor::Operator, name, |app| {
            self.check_password_is_new(app, &digest)?;
            self.check_secret_is_unique(app, &digest)?;
            let revokes = app.has_password() && previous_password == PreviousPassword::Revoked;
            match app.secrets().as_slice() {
                _ if revokes => Ok(vec![digest]),
                [previous] => Ok(vec![digest, *previous]),
                [] => Err(Error::Conflict(
                    "the app is public, so it has no secret".into(),
                )),
                _ => Err(unfinished_rotation_error(name)),
            }
        });
        Ok((changed.await?, secret))
    }

    /// Ends a rotation: only one of the two passwords or client secrets remains valid.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if no rotation has begun, or while the cluster has no cluster-wide settings.
    pub async fn end_secret_rotation(&self, name: &str, kept: KeptSecret) -> Result<AppDetails> {
        let changed = self.change_secrets(Actor::Operator, name, |app| {
            match (app.secrets().as_slice(), kept) {
                ([new, _], KeptSecret::New) => Ok(vec![*new]),
                ([_, previous], KeptSecret::Previous) => Ok(vec![*previous]),
                _ => Err(no_rotation_error(app)),
            }
        });
        changed.await
    }

    /// Stores the digests that `choose` returns for the app, the newest first, as a change of the settings.
    async fn change_secrets(
        &self,
        actor: Actor<'_>,
        name: &str,
        choose: impl Fn(&AppRecord) -> Result<Vec<AppPasswordDigest>>,
    ) -> Result<AppDetails> {
        let written = self.settings_store.write_settings(actor, |before, draft| {
            before.check_is_in_cluster()?;
            let digests = choose(&self.read_app(name)?)?;
            let digests: Json = digests.iter().map(|digest| hex::encode(digest)).collect();
            draft.values.set(&Member::AppSecret.of(name), digests);
            Ok(())
        });
        written.await?;
        Ok(self.describe_app(self.read_app(name)?))
    }

    /// A password that a rotation has revoked must open nothing: neither the same app, nor the unnamed keyspace.
    fn check_password_is_new(&self, app: &AppRecord, digest: &AppPasswordDigest) -> Result<()> {
        let config = self.config.snapshot();
        let shared = config.redis.password.as_ref();
        let shared = shared.map(|password| digest_password(password.expose().as_bytes()));
        let why = if app.has_password() && has_secret(app, digest) {
            "the app has this password already"
        } else if app.has_redis_access() && shared == Some(*digest) {
            "redis.password has the same value"
        } else {
            return Ok(());
        };
        Err(Error::Invalid {
            field: "secret",
            message: format!("{why}\nhint: choose a new one").into(),
        })
    }

    /// Clients of the Redis port may send a password without a name, so no two apps there can share one.
    fn check_secret_is_unique(&self, app: &AppRecord, digest: &AppPasswordDigest) -> Result<()> {
        match self.app_by_digest_alone(digest) {
            Some(other) if app.has_redis_access() && other.name != app.name => {
                Err(Error::Invalid {
                    field: "secret",
                    message: format!("the app {} has the same secret", other.name).into(),
                })
            }
            _ => Ok(()),
        }
    }

    pub(super) fn app_record_by_digest(
        &self,
        name: &str,
        digest: &AppPasswordDigest,
    ) -> Option<AppRecord> {
        let entry = self.state.live_entry(&Key::app(name), self.log.now())?;
        let app = AppRecord::decode(entry.value())?;
        has_secret(&app, digest).then_some(app)
    }
}

/// Whether this is the digest of the app's password, or of one of its client secrets.
fn has_secret(app: &AppRecord, digest: &AppPasswordDigest) -> bool {
    let secrets = app.secrets();
    secrets.iter().any(|secret| secret.ct_eq(digest).into())
}

/// What the app may do at the Redis port; `None` if it has no access there.
fn into_scope(app: AppRecord) -> Option<AppScope> {
    let has_access = app.has_redis_access();
    let AppRecord {
        name,
        keys,
        may_sign_in,
        share,
        ..
    } = app;
    has_access.then_some(AppScope {
        name,
        keys,
        may_sign_in,
        share,
    })
}

/// Checks a password or client secret that the operator has chosen.
fn check_chosen_secret(secret: &str) -> Result<()> {
    let min = limits::CHOSEN_SECRET_BYTES_MIN;
    let max = limits::PASSWORD_BYTES_MAX;
    if is_valid_app_secret(secret) {
        return Ok(());
    }
    Err(Error::Invalid {
        field: "secret",
        message: format!(
            "a password or client secret has {min} to {max} ASCII characters, without blanks and %"
        )
        .into(),
    })
}

fn is_plausible(name: &str, password: &[u8]) -> bool {
    name.len() <= limits::APP_NAME_BYTES_MAX && password.len() <= limits::PASSWORD_BYTES_MAX
}

fn no_rotation_error(app: &AppRecord) -> Error {
    let name = &app.name;
    let flag = if app.has_password() { " --overlap" } else { "" };
    let why = format!(
        "the app {name} has no second secret\nhint: `sojourn app rotate {name}{flag}` creates one"
    );
    Error::Conflict(why.into())
}

fn unfinished_rotation_error(name: &str) -> Error {
    Error::Conflict(format!(
        "the app {name} has two valid secrets already\nhint: once it uses the new one, run `sojourn app rotate {name} \
         --finish`; if the new one is lost, run `sojourn app rotate {name} --undo`"
    ).into())
}
