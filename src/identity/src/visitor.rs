//! Visitor: the session and the user behind a request's cookies, as `sessions/lookup` finds them.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};
use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_base::{limits, random};
pub use sojourn_store::decide::RESERVED_MEMBERS;
use sojourn_store::session_formats::raw_members;
use sojourn_store::state::{AuthMethods, Entry, Key, SessionMetaRef};

use crate::User;

/// A request's cookies that concern us: values as sent, still encoded, in the order sent.
#[derive(Default, Clone)]
pub struct Cookies<'a> {
    /// Values of the session cookie.
    pub session: SmallVec<&'a str, 2>,
    /// Values of the account cookie, which browsers send to this host only.
    pub account: SmallVec<&'a str, 2>,
}

/// Prints only the counts: the values would sign in anyone who reads them.
impl fmt::Debug for Cookies<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Cookies({} session, {} account)",
            self.session.len(),
            self.account.len()
        )
    }
}

/// The session and the user that a request's cookies prove.
#[derive(Debug, Clone, Default)]
pub struct Visitor {
    /// The live session, if the request has one.
    pub session: Option<Session>,
    /// The key of this browser's session that [is idle](Entry::is_idle). Signing out or in again revokes it.
    /// There is a live one too if that has replaced its session cookie.
    pub idle_session: Option<Key>,
    /// The signed-in user.
    pub user: Option<Arc<User>>,
    /// The user named by an app with `--may-sign-in`. Counts for other services, never for our own
    /// pages, and is never an admin.
    pub claimed_user: Option<Arc<User>>,
    /// Whether the policy `users.mfa` demands a second factor that this session has not proved.
    /// `user` is `None` then.
    pub must_add_factor: bool,
    /// The user, if `must_add_factor` is set.
    pub limited_user: Option<Arc<User>>,
    /// Whether the session's account cookie came too; see [`Visitor::require_account_cookie`].
    pub has_account_cookie: bool,
    /// Whether an older secret signed the session cookie. The next write sets the cookie again.
    pub is_cookie_outdated: bool,
    /// Whether another session of this browser has just replaced that of the cookie. The new
    /// cookies are on their way, so the answer to this request must not set any.
    pub is_session_replaced: bool,
    /// Whether a session cookie had a signature that none of our secrets made.
    pub has_forged_cookie: bool,
    /// The client's IP address, for the audit log.
    pub address: Option<IpAddr>,
    /// The same for access rules: `None` if only the address of a proxy is known.
    pub address_for_rules: Option<IpAddr>,
}

impl Visitor {
    /// The key of the session that a new one replaces: a live one, or else an idle one.
    pub fn revocable_session(&self) -> Option<&Key> {
        let live = self.session.as_ref().map(|session| &session.key);
        live.or(self.idle_session.as_ref())
    }

    /// The user for other services: signed in here, or named by an app with `--may-sign-in`.
    pub fn effective_user(&self) -> Option<&Arc<User>> {
        self.user.as_ref().or(self.claimed_user.as_ref())
    }

    /// The signed-in user and their session.
    ///
    /// # Errors
    /// `NotSignedIn`.
    pub fn require_signed_in(&self) -> Result<(&Arc<User>, &Session)> {
        self.user
            .as_ref()
            .zip(self.session.as_ref())
            .ok_or(Error::NotSignedIn)
    }

    /// The signed-in user and their session, if the account cookie came too.
    ///
    /// Required for everything that concerns the whole account: its password, names, tokens and
    /// list of sessions. Apps on the same domain receive the session cookie and may act in that
    /// session, but not beyond it.
    ///
    /// # Errors
    /// `NotSignedIn`; `Forbidden` without the account cookie.
    pub fn require_account_cookie(&self) -> Result<(&Arc<User>, &Session)> {
        let signed_in = self.require_signed_in()?;
        if self.has_account_cookie {
            return Ok(signed_in);
        }
        let why = text!("refusal-account-cookie");
        Err(Error::Forbidden(why))
    }

    /// The signed-in user and their session, if the account cookie came too and the user proved
    /// less than ten minutes ago who they are.
    ///
    /// Required for changes to credentials and accounts. So a browser that was left open, or stolen
    /// cookies, are not enough to take over an account. Neither is an unconfirmed passkey.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `StepUpRequired`.
    pub fn require_recent_authentication(&self, now: Millis) -> Result<(&Arc<User>, &Session)> {
        let (user, session) = self.require_account_cookie()?;
        let lifetime_ms = i64::try_from(limits::STEP_UP_AFTER.as_millis()).unwrap_or(i64::MAX);
        let authentication = session.meta().authentication();
        let is_recent = now.saturating_sub(authentication.at) < lifetime_ms;
        if is_recent && authentication.methods != AuthMethods::UNCONFIRMED_PASSKEY {
            Ok((user, session))
        } else {
            Err(Error::StepUpRequired)
        }
    }

    /// This visitor as signed in, even if a second factor is missing. Only for the pages and API
    /// calls that add or prove a factor, and for signing out.
    #[must_use]
    pub fn for_adding_factor(self) -> Self {
        Self {
            user: self.user.or_else(|| self.limited_user.clone()),
            ..self
        }
    }
}

/// A live session. Lists also have idle ones.
#[derive(Clone)]
pub struct Session {
    /// The session id.
    pub sid: String,
    /// Its key in the store.
    pub key: Key,
    /// The entry as read.
    pub entry: Entry,
}

/// Prints only the public handle.
impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Session({})", self.handle())
    }
}

impl Session {
    /// A public name for the session that does not reveal its id: 22 characters of base64url.
    pub fn handle(&self) -> String {
        session_handle(&self.key)
    }

    /// The session metadata, read in place.
    pub fn meta(&self) -> SessionMetaRef<'_> {
        self.entry.session_meta_or_empty()
    }

    /// When the session ends unless it is used, in cluster time: the idle timeout or the absolute
    /// deadline, whichever comes first. Does not include the slack that the stored deadline
    /// contains.
    pub fn expires_at(&self) -> Millis {
        let deadline = self.entry.deadline();
        match self.entry.session_meta_ref() {
            Some(meta) if meta.is_created_by_app() => deadline,
            Some(meta) if deadline >= meta.absolute_deadline => meta.absolute_deadline,
            Some(meta) => deadline.saturating_sub(meta.slack_ms()),
            // an app's own session
            None => deadline,
        }
    }

    /// Seconds until [`Session::expires_at`], rounded down. At most the longest lifetime, also for
    /// a session without an end.
    pub fn expires_in_secs(&self, now: Millis) -> i64 {
        let longest = i64::try_from(limits::SESSION_LIFETIME_MAX.as_secs()).unwrap_or(i64::MAX);
        (self.expires_at().max(now) - now)
            .div_euclid(1_000)
            .min(longest)
    }

    /// The app's members of the value: all but `cookie` and `passport`.
    pub fn data(&self) -> Map<String, Value> {
        decode_app_members(self.entry.value())
    }
}

/// The app's members of a value: all but `cookie` and `passport`. Empty if the value is no JSON
/// object. It leaves out members that a `Value` cannot hold, such as half an emoji.
pub fn decode_app_members(value: &[u8]) -> Map<String, Value> {
    let members = raw_members::list(value).unwrap_or_default();
    members
        .iter()
        .filter(|member| !member.name.is_one_of(&RESERVED_MEMBERS))
        .filter_map(|member| {
            let name = serde_json::from_str(member.name.text).ok()?;
            Some((name, serde_json::from_str(member.value).ok()?))
        })
        .collect()
}

/// The public handle of the session under `key`.
pub fn session_handle(key: &Key) -> String {
    let digest = Sha256::new()
        .chain_update(b"session handle\0")
        .chain_update(key.as_bytes())
        .finalize();
    URL_SAFE_NO_PAD.encode(&digest[..16])
}

/// A new account cookie. It names its user, so that it finds an idle session whose own cookie was replaced.
pub(crate) fn new_account_cookie(user: &str) -> String {
    let secret = random::token::<32>();
    format!("{secret}.{}", URL_SAFE_NO_PAD.encode(user))
}

/// The ID of the user whom an account cookie names. Only its digest in a session proves anything.
pub(crate) fn read_account_cookie(account_cookie: &str) -> Option<String> {
    let (_, user) = account_cookie.split_once('.')?;
    String::from_utf8(URL_SAFE_NO_PAD.decode(user).ok()?).ok()
}

/// The digest of the account cookie that the session metadata keeps.
pub fn digest_account_cookie(account_cookie: &str) -> [u8; 16] {
    let digest = Sha256::digest(account_cookie);
    let mut half = [0; 16];
    half.copy_from_slice(&digest[..16]);
    half
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DeviceCookie, SessionGrant};

    #[test]
    fn debug_output_reveals_no_secrets() {
        let key = Key::session("sess:", "TheSessionId");
        let entry = Entry::plain(br#"{"mine":"TheValue"}"#, Millis::MAX, 0);
        let session = Session {
            sid: "TheSessionId".to_owned(),
            key,
            entry,
        };
        let cookies = Cookies {
            session: SmallVec::from(["s%3ATheSessionId.x"]),
            account: SmallVec::new(),
        };
        let grant = SessionGrant {
            session: session.clone(),
            session_cookie: "s%3ATheSessionId.x".to_owned(),
            account_cookie: "TheOwnCookie".to_owned(),
            max_age_secs: None,
            device_cookie: DeviceCookie("TheDeviceCookie".to_owned()),
        };
        let visitor = Visitor {
            session: Some(session),
            ..Visitor::default()
        };
        let printed = format!("{cookies:?} {grant:?} {visitor:#?}");
        assert!(
            printed.contains(&session_handle(&Key::session("sess:", "TheSessionId"))),
            "{printed}"
        );
        assert!(
            !printed.contains("TheSessionId") && !printed.contains("TheOwnCookie"),
            "{printed}"
        );
        assert!(
            !printed.contains("TheValue") && !printed.contains("TheDeviceCookie"),
            "{printed}"
        );
    }
}
