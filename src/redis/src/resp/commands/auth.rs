//! Auth: `AUTH` and `HELLO`, which authenticate a client and choose the protocol version.
//!
//! The user `default` with `redis.password` sees the unnamed keyspace. An app sees its own keys. Its password
//! is enough, because many libraries send no name, or `default`. Behind a connector, there are only apps.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use sojourn_base::limits::REDIS_APP_CONNECTIONS_MAX;
use sojourn_base::logging::LogLimit;
use sojourn_identity::Event;
use sojourn_identity::apps::{self, AppPasswordDigest, AppScope};
use subtle::ConstantTimeEq as _;

use super::client::parse_client_name;
use crate::keyspace::{Reply, error_reply, errors, parse_int};
use crate::resp::VERSION;
use crate::resp::client_session::{ClientSession, Credentials, Principal};
use crate::resp::encode::Proto;
use crate::resp::observed_replies::record_refusal_of;
use crate::resp::password_use::PasswordUse;
use crate::resp::refusals::RefusalReason;

/// The user of `redis.password`.
const DEFAULT_USER: &[u8] = b"default";

/// Limits the lines about clients without credentials: each of their commands could cause one.
static MISSING_CREDENTIALS: LogLimit = LogLimit::new(Duration::from_secs(60));
static FULL_APPS: LogLimit = LogLimit::new(Duration::from_secs(10));

impl ClientSession {
    /// Refuses a command, because the client has not authenticated. If it could do without before
    /// there were apps, its operator may not know why it fails.
    pub(crate) fn refuse_unauthenticated(&self) -> Reply {
        if self.lane.is_none()
            && self.context.settings().is_auth_optional
            && let Some(left_out) = MISSING_CREDENTIALS.allow()
        {
            let address = self.client_info.address;
            tracing::warn!(
                %address,
                left_out,
                "an app without a password was refused at the Redis port, because other apps have or had one; hint: \
                 `sojourn app add` registers the app and prints its password; once all apps are removed, `sojourn \
                 settings unset redis.password` opens the port again"
            );
        }
        Reply::err("NOAUTH Authentication required.")
    }

    /// `AUTH [username] password`.
    pub(crate) async fn auth(&mut self, args: &[Bytes]) -> Reply {
        let (name, password) = match args {
            [_] if self.lane.is_none()
                && self.context.settings().password.is_none()
                && !self.may_be_app().await =>
            {
                // a client that needs no credentials keeps its permissions
                if !matches!(self.principal, Principal::AuthOptional) {
                    self.deauthenticate();
                }
                return Reply::err(
                    "ERR AUTH <password> called without any password configured for the default user. Are you sure \
                     your configuration is correct?",
                );
            }
            [password] => (DEFAULT_USER, password),
            [name, password] => (&name[..], password),
            _ => return errors::syntax(),
        };
        match self.authenticate(name, password).await {
            Ok(()) => Reply::OK,
            Err(error) => error,
        }
    }

    /// Whether there has been any app. Asks the leader before it says no, because the first one may just have
    /// been added on another node.
    async fn may_be_app(&self) -> bool {
        let identity = &self.context.identity;
        identity.apps.has_had_apps()
            || self.context.keyspace.ensure_fresh().await.is_ok() && identity.apps.has_had_apps()
    }

    /// A failed attempt also withdraws the permissions that the client had.
    async fn authenticate(&mut self, name: &[u8], password: &[u8]) -> Result<(), Reply> {
        let result = self.check_credentials(name, password).await;
        if result.is_err() {
            self.deauthenticate();
        } else if let Some(lane) = &mut self.lane {
            lane.credentials = Some(Credentials {
                name: name.to_vec(),
                password: password.to_vec(),
            });
        }
        result
    }

    async fn check_credentials(&mut self, name: &[u8], password: &[u8]) -> Result<(), Reply> {
        let identity = self.context.identity.clone();
        let digest = apps::digest_password(password);
        let app = if name == DEFAULT_USER {
            // the password of an app never waits, and is no guess
            if self.lane.is_none()
                && identity.apps.app_by_digest_alone(&digest).is_none()
                && let Some(principal) = self.check_default_user(&digest).await?
            {
                self.become_default_user(principal);
                return Ok(());
            }
            identity.apps.find_app_by_digest_alone(&digest).await
        } else {
            match std::str::from_utf8(name) {
                Ok(name) => identity.apps.find_app_by_password(name, password).await,
                Err(_) => Ok(None),
            }
        };
        let Some(app) = app.map_err(|error| error_reply(&error))? else {
            return Err(self.reject_password(name));
        };
        let is_automatic_port = self.lane.is_none() && self.context.settings().is_automatic;
        if is_automatic_port && app.keys.namespace().is_none() {
            return Err(Reply::err(
                "ERR this port accepts only apps with a namespace; for an app with prefixes, set redis.listen",
            ));
        }
        self.become_app(app, Principal::App { digest })
    }

    /// The principal of the user `default`; `None` if the password is not that user's.
    async fn check_default_user(
        &self,
        digest: &AppPasswordDigest,
    ) -> Result<Option<Principal>, Reply> {
        let password = self.context.settings().password;
        let Some(expected) = password else {
            let is_open = self.context.settings().is_auth_optional && !self.may_be_app().await;
            let principal = self.initial_principal();
            return Ok(
                (is_open && matches!(principal, Principal::AuthOptional)).then_some(principal)
            );
        };
        let address = self.client_info.address.ip();
        let throttle = &self.context.password_throttle;
        if throttle.is_known_as_wrong(address, digest) {
            return Ok(None);
        }
        self.wait_for_password_turn().await?;
        if digest.ct_eq(&expected).into() {
            return Ok(Some(Principal::DefaultUser { digest: expected }));
        }
        // before anything is awaited, so that guesses in parallel cannot outrun the count
        throttle.record_failure(address, digest);
        Ok(None)
    }

    fn become_default_user(&mut self, principal: Principal) {
        self.principal = principal;
        if self.scope.app.take().is_some() {
            self.subscriber = None;
        }
        self.app_connection = None;
        log_authenticated(self);
    }

    fn become_app(&mut self, app: AppScope, principal: Principal) -> Result<(), Reply> {
        self.scope.app = Some(app);
        self.subscriber = None;
        self.app_connection = None;
        let app_connection = self.context.app_connections.get(&self.scope);
        // the map of all apps holds one reference, too
        let is_full = Arc::strong_count(&app_connection) > REDIS_APP_CONNECTIONS_MAX + 1;
        // the clients of a failed node need room at the others
        let has_moved = self.lane.as_ref().is_some_and(|lane| lane.is_arriving);
        if is_full && !has_moved {
            self.context.metrics.limit_violations.increment(1);
            if let Some(left_out) = FULL_APPS.allow() {
                tracing::warn!(
                    app = self.scope.app_name(),
                    address = %self.client_info.address,
                    left_out,
                    "refusing a Redis client, because its app has {REDIS_APP_CONNECTIONS_MAX} connections at this node; \
                     hint: make the app's connection pools smaller"
                );
            }
            return Err(Reply::err("ERR max number of clients of this app reached"));
        }
        self.principal = principal;
        self.app_connection = Some(app_connection);
        self.password_use = PasswordUse::due_now();
        log_authenticated(self);
        Ok(())
    }

    /// Waits until the client's address may try another password.
    async fn wait_for_password_turn(&self) -> Result<(), Reply> {
        let address = self.client_info.address;
        let throttle = &self.context.password_throttle;
        if throttle.wait_for_turn(address.ip()).await {
            return Ok(());
        }
        Event::RedisThrottled(address)
            .log_limited(self.context.log_limits.throttled_passwords.allow());
        Err(Reply::err(
            "ERR too many wrong passwords from this address, try again later",
        ))
    }

    fn reject_password(&self, name: &[u8]) -> Reply {
        let config = self.context.identity.config.snapshot();
        // a name that no app has may be a password
        if let Some(app) = config.apps.iter().find(|app| app.name.as_bytes() == name) {
            let detail = format!(
                "a client at {} sends a wrong password",
                self.client_info.address.ip()
            );
            record_refusal_of(
                &self.context,
                &app.name,
                RefusalReason::WrongPassword,
                None,
                &detail,
            );
        }
        let address = self.client_info.address;
        self.context.metrics.wrong_passwords.increment(1);
        Event::RedisPasswordRefused(address)
            .log_limited(self.context.log_limits.wrong_passwords.allow());
        Reply::err("WRONGPASS invalid username-password pair or user is disabled.")
    }

    /// `HELLO [protover [AUTH username password] [SETNAME clientname]]`.
    pub(crate) async fn hello(&mut self, args: &[Bytes]) -> Reply {
        let mut proto = self.proto;
        if let Some(version) = args.first() {
            let Some(version) = parse_int(version) else {
                return Reply::err("ERR Protocol version is not an integer or out of range");
            };
            proto = match version {
                2 => Proto::Resp2,
                3 => Proto::Resp3,
                _ => return Reply::err("NOPROTO unsupported protocol version"),
            };
        }
        let mut credentials = None;
        let mut name = None;
        let mut rest = args.get(1..).unwrap_or_default();
        while let [option, more @ ..] = rest {
            rest = match more {
                [user, password, more @ ..] if option.eq_ignore_ascii_case(b"AUTH") => {
                    credentials = Some((user.clone(), password.clone()));
                    more
                }
                [client_name, more @ ..] if option.eq_ignore_ascii_case(b"SETNAME") => {
                    match parse_client_name(client_name) {
                        Ok(valid_name) => name = Some(valid_name),
                        Err(error) => return error,
                    }
                    more
                }
                _ => {
                    let option = String::from_utf8_lossy(option);
                    return Reply::err(format!("ERR Syntax error in HELLO option '{option}'"));
                }
            };
        }
        if let Some((user, password)) = credentials
            && let Err(error) = self.authenticate(&user, &password).await
        {
            return error;
        }
        if !self.is_authenticated() {
            self.refuse_unauthenticated();
            return Reply::err(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> \
                 <pass> option can be used to authenticate the client and select the RESP protocol version at the same \
                 time",
            );
        }
        if let Some(name) = name {
            self.client_info.update_status(|status| status.name = name);
        }
        self.proto = proto;
        self.hello_reply()
    }

    fn hello_reply(&self) -> Reply {
        let id = i64::try_from(self.client_info.id).unwrap_or(i64::MAX);
        let pairs = [
            ("server", Reply::bulk("redis")),
            ("version", Reply::bulk(VERSION)),
            ("proto", Reply::Int(self.proto.number())),
            ("id", Reply::Int(id)),
            ("mode", Reply::bulk("standalone")),
            ("role", Reply::bulk("master")),
            ("modules", Reply::Array(Vec::new())),
        ];
        Reply::Map(
            pairs
                .into_iter()
                .map(|(name, value)| (Reply::bulk(name), value))
                .collect(),
        )
    }
}

/// Logs the first authentication of this app from this IP address within an hour.
fn log_authenticated(session: &ClientSession) {
    let limits = &session.context.log_limits;
    let address = session.client_info.address;
    let name = session.scope.app_name();
    if !limits
        .known_clients
        .contains(name, address.ip(), session.context.identity.now())
        && let Some(left_out) = limits.authenticated.allow()
    {
        limits.known_clients.insert(name, address.ip());
        let app = session.scope.app.as_ref().map(|app| &*app.name);
        Event::RedisAuthenticated(app, address).log_limited(Some(left_out));
    }
}
