//! Edits sessions: merges data of browsers and apps into the session's value, and returns what each
//! may read.

use serde_json::{Map, Value};
use sojourn_base::error::{Error, Result};
use sojourn_base::{limits, random};
use sojourn_store::decide::redis::AppScope;
use sojourn_store::decide::{EditSession, Op, Outcome, apply_merge_patch};
use sojourn_store::session_formats::{USER_ID_MEMBERS, raw_members};
use sojourn_store::state::Database;

use super::{NewSession, SessionGrant, Sessions};
use crate::visitor::RESERVED_MEMBERS;
use crate::{Browser, Client, DeviceCookie, Session, Visitor};

/// The member that browsers may write. Apps must not trust it.
const CLIENT_MEMBER: &str = "client";

/// Members that browsers may read: their own, and those of the demo.
const BROWSER_READABLE_MEMBERS: [&str; 3] = [CLIENT_MEMBER, "beer", "beers"];

impl Sessions {
    /// Merges `patch` (RFC 7396) into the member [`CLIENT_MEMBER`], the only one that a browser may
    /// write, because apps trust the others. Begins an anonymous session if there is none. If an
    /// app stored something other than an object under that name, it is replaced, as RFC 7396
    /// requires.
    ///
    /// # Errors
    /// `Invalid` if the value would become too large, or there is nothing to begin a session with;
    /// `NotSignedIn` if the visitor's session has ended; `Full`; `ClientQuotaExceeded`;
    /// `RateLimited`.
    pub async fn patch_session(
        &self,
        visitor: &Visitor,
        patch: Map<String, Value>,
        client: &Client,
    ) -> Result<SessionGrant> {
        let patch = Map::from_iter([(CLIENT_MEMBER.to_owned(), Value::Object(patch))]);
        self.edit_session(visitor, patch, Vec::new(), client).await
    }

    /// Merges `patch` (RFC 7396) into all members, for an app. The app's prefix must cover all
    /// sessions, so that it could write the same through Redis.
    ///
    /// # Errors
    /// As for [`Sessions::patch_session`]; `Forbidden` for other apps; `Invalid` if the patch
    /// contains `cookie`, `passport` or a member in which other session stores keep the user's id.
    pub async fn patch_session_as_app(
        &self,
        app: &AppScope,
        visitor: &Visitor,
        patch: Map<String, Value>,
        client: &Client,
    ) -> Result<SessionGrant> {
        self.check_session_access(app)?;
        // if the app saved the session again, these members would attribute it to that user
        let mut reserved = RESERVED_MEMBERS.iter().chain(&USER_ID_MEMBERS);
        if let Some(name) = reserved.find(|name| patch.contains_key(**name)) {
            return Err(invalid_data(format!("The member `{name}` is reserved.")));
        }
        self.edit_session(visitor, patch, Vec::new(), client).await
    }

    /// The members of the session's value that the caller may read. Apps keep codes and tokens in
    /// sessions, which scripts on a page must not read. So a browser gets only
    /// [`BROWSER_READABLE_MEMBERS`], and an app all but `cookie` and `passport`. The result is the
    /// text of a JSON object.
    ///
    /// # Errors
    /// `Forbidden` for an app whose prefix does not cover all sessions.
    pub fn readable_data(&self, session: &Session, app: Option<&AppScope>) -> Result<String> {
        if let Some(app) = app {
            self.check_session_access(app)?;
        }
        let members = raw_members::select(session.entry.value(), |name| match app {
            Some(_) => !name.is_one_of(&RESERVED_MEMBERS),
            None => name.is_one_of(&BROWSER_READABLE_MEMBERS),
        });
        // empty if an app stored something other than an object
        Ok(members.unwrap_or_else(|| "{}".to_owned()))
    }

    /// Refuses an app that could not access all sessions through Redis either.
    fn check_session_access(&self, app: &AppScope) -> Result<()> {
        let prefix = &self.config.load().sessions.prefix;
        if app.keys.covers(Database::DEFAULT, prefix.as_bytes()) {
            return Ok(());
        }
        let why = format!(
            "An app has access to sessions if its prefix covers their keys, which begin with `{prefix}`."
        );
        Err(Error::Forbidden(why.into()))
    }

    /// Adds one beer: stores its name in `beer` and increments `beers`. Begins an anonymous session
    /// if there is none.
    ///
    /// # Errors
    /// As for [`Sessions::patch_session`].
    pub async fn pour_beer(&self, visitor: &Visitor, client: &Client) -> Result<SessionGrant> {
        let patch = Map::from_iter([("beer".to_owned(), Value::from(random_beer()))]);
        self.edit_session(visitor, patch, vec![("beers".to_owned(), 1)], client)
            .await
    }

    async fn edit_session(
        &self,
        visitor: &Visitor,
        patch: Map<String, Value>,
        increments: Vec<(String, i64)>,
        client: &Client,
    ) -> Result<SessionGrant> {
        let merge = serde_json::to_string(&patch)
            .map_err(|e| Error::internal("cannot encode a patch", e))?;
        let Some(session) = &visitor.session else {
            // the cookies of an anonymous session could replace the new ones of the user
            if visitor.is_session_replaced {
                return Err(Error::NotSignedIn);
            }
            return self
                .begin_anonymous_session(patch, increments, client)
                .await;
        };
        let edit = EditSession {
            key: session.key.clone(),
            merge,
            increments: increments.clone(),
            value_bytes_max: limits::SESSION_VALUE_BYTES_MAX as u64,
        };
        match self.log.submit(Op::EditSession(edit)).await? {
            Outcome::Session(entry) => {
                let session = Session { entry, ..session.clone() };
                let cookie = if visitor.is_cookie_outdated { self.config.load().signer.sign(&session.sid) } else { String::new() };
                let max_age_secs = session.meta().remember().then(|| session.expires_in_secs(self.log.now()));
                Ok(SessionGrant {
                    session,
                    session_cookie: cookie,
                    account_cookie: String::new(),
                    max_age_secs,
                    device_cookie: DeviceCookie::default(),
                })
            }
            // data meant for a signed-in user's session must not end up in another one
            Outcome::Gone if session.entry.is_signed_in() || self.was_just_replaced(&session.key) => {
                Err(Error::NotSignedIn)
            }
            Outcome::Gone => self.begin_anonymous_session(patch, increments, client).await,
            Outcome::Full => Err(Error::Full),
            Outcome::ClientQuotaExceeded => Err(Error::ClientQuotaExceeded),
            Outcome::InvalidValue if apply_merge_patch(session.entry.value(), "{}", &[]).is_none() => {
                Err(invalid_data(
                    "An app stored a value in this session that is no JSON object, so nothing can be merged into it."
                        .into(),
                ))
            }
            Outcome::InvalidValue => Err(too_large_error()),
            other => Err(Error::Internal(format!("unexpected outcome of a session write: {other:?}"))),
        }
    }

    /// Begins a session without a user, if there is something to store.
    async fn begin_anonymous_session(
        &self,
        patch: Map<String, Value>,
        increments: Vec<(String, i64)>,
        client: &Client,
    ) -> Result<SessionGrant> {
        let data = initial_session_data(patch, &increments)?;
        if data.is_empty() {
            return Err(invalid_data(
                "There is nothing to store, so no session was created.".into(),
            ));
        }
        if Value::Object(data.clone()).to_string().len() > limits::SESSION_VALUE_BYTES_MAX {
            return Err(too_large_error());
        }
        let new_session = NewSession {
            data,
            ..NewSession::default()
        };
        self.begin_session(
            new_session,
            Browser {
                visitor: &Visitor::default(),
                client,
            },
        )
        .await
    }
}

/// The data of a new session: merges like later writes do, but into an empty object.
fn initial_session_data(
    patch: Map<String, Value>,
    increments: &[(String, i64)],
) -> Result<Map<String, Value>> {
    let merged = apply_merge_patch(b"{}", &Value::Object(patch).to_string(), increments);
    let merged = merged.ok_or_else(|| Error::Internal("merging a JSON object failed".into()))?;
    let mut data: Map<String, Value> =
        serde_json::from_str(&merged).map_err(|e| Error::internal("a merged object", e))?;
    data.retain(|name, value| {
        name != CLIENT_MEMBER || value.as_object().is_none_or(|members| !members.is_empty())
    });
    Ok(data)
}

/// A random name for the demo panel.
fn random_beer() -> &'static str {
    const NAMES: &str = include_str!("../../../../data/beers.txt");
    let at = u32::from_le_bytes(random::bytes()) as usize % NAMES.lines().count().max(1);
    NAMES.lines().nth(at).unwrap_or("House Lager")
}

fn invalid_data(message: String) -> Error {
    Error::Invalid {
        field: "data",
        message: message.into(),
    }
}

fn too_large_error() -> Error {
    invalid_data(format!(
        "A session holds at most {} bytes of JSON.",
        limits::SESSION_VALUE_BYTES_MAX
    ))
}
