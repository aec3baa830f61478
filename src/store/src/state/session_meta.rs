//! Session metadata: stored beside a session's value, where clients of the Redis port cannot write
//! it.
//!
//! Each request with a session reads it, and a node holds millions of sessions, so it is packed by
//! hand. Deadline, user and epoch are read in place, without an allocation. UUIDs and IP addresses
//! are stored in binary, any other text as it is; both forms are read back unchanged.
//!
//! Layout: flags u8 · start · absolute deadline − start · idle timeout · [epoch · digest 16 · user]
//! · address · client label · [methods u8 · time of authentication − start] · [length of the prefix · [reading ·
//! [subject of the ID token]]]. Numbers and texts have a variable length (`varint`). A session that Sojourn created
//! has no prefix; the number 1 in its place says that it has grants.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use uuid::Uuid;

use super::authentication::{AuthMethods, Authentication};
use super::session_reading::SessionReading;
use super::varint::{
    read_bytes, read_number, read_string, unzigzag, write_number, write_string, zigzag,
};

/// Hash of an approved account or of an address. Two clients with the same hash share one memory
/// limit.
pub type ClientHash = u64;

/// In place of the length of a prefix.
const HAS_GRANTS: u64 = 1;

const SIGNED_IN: u8 = 1;
const REMEMBER: u8 = 1 << 1;
/// The user id is a UUID, in 16 bytes.
const UUID: u8 = 1 << 2;
/// The address is IPv4 or IPv6, in 4 or 16 bytes. Without either flag, it is text.
const V4: u8 = 1 << 3;
const V6: u8 = 1 << 4;
/// Position of the [`AuthMethod`] in the flags.
const AUTH_METHOD_SHIFT: u32 = 5;

/// How the user of a session was authenticated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AuthMethod {
    Password,
    /// By signing up in this session.
    SignUp,
    Link,
    /// By an app that may sign users in.
    TrustedApp,
    /// An app without that right names the user. The session is listed for the user and ends with
    /// theirs, but does not sign anyone in.
    UntrustedApp,
    /// By one of the first three methods, while the account was not approved: the session's memory
    /// counts for its address.
    Unapproved,
}

impl AuthMethod {
    /// Whether the sign-in is only an app's claim.
    pub fn is_claimed_by_app(self) -> bool {
        matches!(self, Self::TrustedApp | Self::UntrustedApp)
    }
}

/// The signed-in user. Set by `identity`, and by the leader when an app stores a session that names
/// a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedIn {
    pub user: String,
    /// The user's session epoch at sign-in. The session ends when the user's epoch is raised.
    pub epoch: u64,
    pub auth_method: AuthMethod,
    /// Digest of the account cookie, which `/account` and `/admin` require.
    pub account_cookie_digest: [u8; 16],
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionMeta {
    /// `None` in an anonymous session.
    pub signed_in: Option<SignedIn>,
    pub started_at: Millis,
    /// When the session ends even if it is used, in cluster time.
    pub absolute_deadline: Millis,
    /// Idle timeout in milliseconds; 0 if an app created the session.
    pub idle_timeout_ms: i64,
    /// Whether the cookie survives closing the browser.
    pub remember: bool,
    pub address: String,
    /// A short name of the browser or client.
    pub client_label: String,
    /// How the user last proved who they are, if that was recorded. Readers use
    /// [`SessionMetaRef::authentication`].
    pub authentication: Option<Authentication>,
    /// How much of the key is the prefix of its app. `None` if Sojourn created the session, or if an app wrote it
    /// before the cluster had [`SessionRules`](super::SessionRules): then it may be no session at all.
    pub prefix_len: Option<usize>,
    /// It is stored only with `prefix_len`.
    pub reading: Option<SessionReading>,
    /// See [`Verdict::token_subject`](super::session_rules::Verdict::token_subject). It is stored only with `reading`.
    pub token_subject: Option<String>,
    /// Whether its user has signed in to an OIDC app with it; see [`Entry::is_idle`](super::Entry::is_idle).
    pub has_grants: bool,
}

impl SessionMeta {
    /// Whether an app created the session. The app then sets its deadline, and there is no idle
    /// timeout.
    pub fn is_created_by_app(&self) -> bool {
        self.idle_timeout_ms == 0
    }

    /// The new deadline when the session is used at `now`, including the slack.
    pub fn extended_deadline(&self, now: Millis) -> Millis {
        extended_deadline(now, self.idle_timeout_ms, self.absolute_deadline)
    }

    pub(super) fn pack(&self, out: &mut Vec<u8>) {
        let at = out.len();
        out.push(if self.remember { REMEMBER } else { 0 });
        write_times(
            out,
            self.started_at,
            self.absolute_deadline,
            self.idle_timeout_ms,
        );
        if let Some(signed_in) = &self.signed_in {
            out[at] |= SIGNED_IN | (signed_in.auth_method as u8) << AUTH_METHOD_SHIFT;
            write_number(out, signed_in.epoch);
            out.extend_from_slice(&signed_in.account_cookie_digest);
            match Uuid::try_parse(&signed_in.user)
                .ok()
                .filter(|id| id.to_string() == signed_in.user)
            {
                Some(id) => {
                    out[at] |= UUID;
                    out.extend_from_slice(id.as_bytes());
                }
                None => write_string(out, signed_in.user.as_bytes()),
            }
        }
        match self
            .address
            .parse()
            .ok()
            .filter(|address: &IpAddr| address.to_string() == self.address)
        {
            Some(IpAddr::V4(v4)) => {
                out[at] |= V4;
                out.extend_from_slice(&v4.octets());
            }
            Some(IpAddr::V6(v6)) => {
                out[at] |= V6;
                out.extend_from_slice(&v6.octets());
            }
            None => write_string(out, self.address.as_bytes()),
        }
        write_string(out, self.client_label.as_bytes());
        if let Some(authentication) = self.authentication {
            out.push(authentication.methods.bits());
            write_number(out, zigzag(authentication.at.wrapping_sub(self.started_at)));
        }
        if let Some(prefix_len) = self.prefix_len {
            if self.authentication.is_none() {
                out.push(0);
            }
            write_number(out, prefix_len as u64);
            if let Some(reading) = self.reading {
                reading.pack(out);
                if let Some(token_subject) = &self.token_subject {
                    write_string(out, token_subject.as_bytes());
                }
            }
        } else if self.has_grants {
            if self.authentication.is_none() {
                out.push(0);
            }
            write_number(out, HAS_GRANTS);
        }
        // new metadata goes here, where older versions ignore it; it needs a new cluster format,
        // because an older leader drops it when it rewrites a session. Before it, an authentication
        // without methods stands for a missing one
    }
}

fn write_times(out: &mut Vec<u8>, started_at: Millis, absolute_deadline: Millis, idle_ms: i64) {
    let lifetime_ms = absolute_deadline.wrapping_sub(started_at);
    for number in [started_at, lifetime_ms, idle_ms] {
        write_number(out, zigzag(number));
    }
}

fn extended_deadline(now: Millis, idle_ms: i64, absolute_deadline: Millis) -> Millis {
    now.saturating_add(idle_ms)
        .saturating_add(slack_ms(idle_ms))
        .min(absolute_deadline)
}

/// How much later than the idle timeout a deadline is set, so that most requests need no commit: a
/// tenth of the timeout, at most a minute.
fn slack_ms(idle_ms: i64) -> i64 {
    (idle_ms / 10).min(60_000)
}

/// Packed session metadata, read in place.
#[derive(Clone, Copy)]
pub struct SessionMetaRef<'a> {
    flags: u8,
    pub started_at: Millis,
    pub absolute_deadline: Millis,
    pub idle_timeout_ms: i64,
    epoch: u64,
    cookie_digest: &'a [u8],
    user: &'a [u8],
    /// Address, client label, authentication, and what a newer version added.
    rest: &'a [u8],
}

/// The last parts of packed metadata, which few callers need.
struct LastParts<'a> {
    /// 4 or 16 bytes, or text without the flags `V4` and `V6`.
    address: &'a [u8],
    client_label: &'a [u8],
    authentication: Option<Authentication>,
    prefix_len: Option<usize>,
    reading: Option<SessionReading>,
    token_subject: Option<&'a [u8]>,
    has_grants: bool,
}

impl<'a> SessionMetaRef<'a> {
    /// Reads all but the [`LastParts`]; `None` if the bytes are damaged.
    pub(super) fn parse(packed: &'a [u8]) -> Option<Self> {
        let (&flags, mut rest) = packed.split_first()?;
        let started_at = unzigzag(read_number(&mut rest)?);
        let absolute_deadline = started_at.wrapping_add(unzigzag(read_number(&mut rest)?));
        let idle_timeout_ms = unzigzag(read_number(&mut rest)?);
        let mut epoch = 0;
        let mut cookie_digest: &[u8] = &[];
        let mut user: &[u8] = &[];
        if flags & SIGNED_IN != 0 {
            epoch = read_number(&mut rest)?;
            cookie_digest = read_bytes(&mut rest, 16)?;
            user = if flags & UUID != 0 {
                read_bytes(&mut rest, 16)?
            } else {
                read_string(&mut rest)?
            };
        }
        Some(Self {
            flags,
            started_at,
            absolute_deadline,
            idle_timeout_ms,
            epoch,
            cookie_digest,
            user,
            rest,
        })
    }

    /// Reverses [`parse`](Self::parse). The user and the IP address are copied in their packed form.
    pub(super) fn pack(&self, out: &mut Vec<u8>) {
        out.push(self.flags);
        write_times(
            out,
            self.started_at,
            self.absolute_deadline,
            self.idle_timeout_ms,
        );
        if self.flags & SIGNED_IN != 0 {
            write_number(out, self.epoch);
            out.extend_from_slice(self.cookie_digest);
            if self.flags & UUID != 0 {
                out.extend_from_slice(self.user);
            } else {
                write_string(out, self.user);
            }
        }
        out.extend_from_slice(self.rest);
    }

    /// For entries without metadata: anonymous, and expired.
    pub const EMPTY: SessionMetaRef<'static> = SessionMetaRef {
        flags: 0,
        started_at: 0,
        absolute_deadline: 0,
        idle_timeout_ms: 0,
        epoch: 0,
        cookie_digest: &[],
        user: &[],
        rest: &[],
    };

    /// See [`SessionMeta::extended_deadline`].
    pub(crate) fn extended_deadline(&self, now: Millis) -> Millis {
        extended_deadline(now, self.idle_timeout_ms, self.absolute_deadline)
    }

    /// The slack that an extended deadline includes.
    pub fn slack_ms(&self) -> i64 {
        slack_ms(self.idle_timeout_ms)
    }

    /// Whether the cookie survives closing the browser.
    pub fn remember(&self) -> bool {
        self.flags & REMEMBER != 0
    }

    /// The user's session epoch at sign-in; `None` in an anonymous session.
    pub fn epoch(&self) -> Option<u64> {
        (self.flags & SIGNED_IN != 0).then_some(self.epoch)
    }

    /// Digest of the account cookie; empty in an anonymous session.
    pub fn account_cookie_digest(&self) -> &'a [u8] {
        self.cookie_digest
    }

    pub fn auth_method(&self) -> AuthMethod {
        match self.flags >> AUTH_METHOD_SHIFT {
            0 => AuthMethod::Password,
            1 => AuthMethod::SignUp,
            2 => AuthMethod::Link,
            3 => AuthMethod::TrustedApp,
            5 => AuthMethod::Unapproved,
            _ => AuthMethod::UntrustedApp,
        }
    }

    /// Whether an app created the session. The app then sets its deadline, and there is no idle
    /// timeout.
    pub fn is_created_by_app(&self) -> bool {
        self.idle_timeout_ms == 0
    }

    /// The name of the app that created the session, which is its client label.
    pub(crate) fn creating_app(&self) -> Option<&'a [u8]> {
        self.is_created_by_app()
            .then(|| self.last_parts())?
            .map(|parts| parts.client_label)
    }

    /// See [`SessionMeta::prefix_len`].
    pub fn prefix_len(&self) -> Option<usize> {
        self.last_parts()?.prefix_len
    }

    pub fn reading(&self) -> Option<SessionReading> {
        self.last_parts()?.reading
    }

    /// See [`SessionMeta::token_subject`].
    pub fn token_subject(&self) -> Option<&'a str> {
        str::from_utf8(self.last_parts()?.token_subject?).ok()
    }

    /// See [`SessionMeta::has_grants`].
    pub fn has_grants(&self) -> bool {
        self.flags & SIGNED_IN != 0 && self.last_parts().is_some_and(|parts| parts.has_grants)
    }

    fn last_parts(&self) -> Option<LastParts<'a>> {
        let mut rest = self.rest;
        let address = match self.flags & (V4 | V6) {
            V4 => read_bytes(&mut rest, 4)?,
            V6 => read_bytes(&mut rest, 16)?,
            _ => read_string(&mut rest)?,
        };
        let client_label = read_string(&mut rest)?;
        let authentication = match rest.split_off_first() {
            None | Some(0) => None,
            Some(&methods) => {
                let at = self
                    .started_at
                    .wrapping_add(unzigzag(read_number(&mut rest)?));
                Some(Authentication {
                    methods: AuthMethods::from_bits(methods),
                    at,
                })
            }
        };
        let number = read_number(&mut rest);
        let prefix_len = number.filter(|_| self.is_created_by_app());
        let reading = prefix_len.and_then(|_| SessionReading::read(&mut rest));
        Some(LastParts {
            address,
            client_label,
            authentication,
            prefix_len: prefix_len.and_then(|length| usize::try_from(length).ok()),
            reading,
            token_subject: reading.and_then(|_| read_string(&mut rest)),
            has_grants: !self.is_created_by_app() && number == Some(HAS_GRANTS),
        })
    }

    /// How the user last proved who they are. If that was not recorded, it is derived from the
    /// sign-in. Empty in anonymous sessions, and if an app signed the user in.
    pub fn authentication(&self) -> Authentication {
        let auth_method = self.auth_method();
        if self.flags & SIGNED_IN == 0 || auth_method.is_claimed_by_app() {
            return Authentication::default();
        }
        let methods = if auth_method == AuthMethod::Link {
            AuthMethods::LINK
        } else {
            AuthMethods::PASSWORD
        };
        let recorded = self.last_parts().and_then(|parts| parts.authentication);
        recorded.unwrap_or(Authentication {
            methods,
            at: self.started_at,
        })
    }

    /// Whether this is a session of an approved account, which Sojourn created.
    pub(crate) fn is_approved(&self) -> bool {
        self.flags & SIGNED_IN != 0
            && matches!(
                self.auth_method(),
                AuthMethod::Password | AuthMethod::SignUp | AuthMethod::Link
            )
    }

    /// The client for which the session's memory counts: the account if it is approved, otherwise
    /// the address (IPv6: its /48 network). `None` if an app created the session.
    pub(super) fn client(&self) -> Option<ClientHash> {
        if self.is_created_by_app() {
            return None;
        }
        let id = match self.last_parts()?.address {
            _ if self.is_approved() => self.user,
            address if self.flags & V6 != 0 => address.get(..6)?,
            address => address,
        };
        Some(BuildHasherDefault::<DefaultHasher>::default().hash_one((self.is_approved(), id)))
    }

    pub fn user(&self) -> Option<UserId<'a>> {
        if self.flags & SIGNED_IN == 0 {
            return None;
        }
        if self.flags & UUID == 0 {
            return std::str::from_utf8(self.user).ok().map(UserId::Text);
        }
        let mut ascii = [0; 36];
        Uuid::from_slice(self.user)
            .ok()?
            .as_hyphenated()
            .encode_lower(&mut ascii);
        Some(UserId::Uuid(ascii))
    }

    /// Whether use at `now` requires a new deadline, because the slack is used up.
    pub fn needs_touch(&self, deadline: Millis, now: Millis) -> bool {
        deadline < self.absolute_deadline && now.saturating_add(self.idle_timeout_ms) > deadline
    }

    /// Unpacks everything; `None` if the bytes are damaged.
    pub(super) fn to_session_meta(self) -> Option<SessionMeta> {
        let owned = |text: &[u8]| String::from_utf8(text.to_vec()).ok();
        let LastParts {
            address,
            client_label,
            authentication,
            prefix_len,
            reading,
            token_subject,
            has_grants,
        } = self.last_parts()?;
        let address = match self.flags & (V4 | V6) {
            V4 => Ipv4Addr::from(<[u8; 4]>::try_from(address).ok()?).to_string(),
            V6 => Ipv6Addr::from(<[u8; 16]>::try_from(address).ok()?).to_string(),
            _ => owned(address)?,
        };
        let signed_in = match self.user() {
            Some(user) => Some(SignedIn {
                user: user.to_string(),
                epoch: self.epoch,
                auth_method: self.auth_method(),
                account_cookie_digest: self.cookie_digest.try_into().ok()?,
            }),
            None => None,
        };
        Some(SessionMeta {
            signed_in,
            started_at: self.started_at,
            absolute_deadline: self.absolute_deadline,
            idle_timeout_ms: self.idle_timeout_ms,
            remember: self.remember(),
            address,
            client_label: owned(client_label)?,
            authentication,
            prefix_len,
            reading,
            token_subject: token_subject.and_then(owned),
            has_grants,
        })
    }
}

/// A user id, read in place.
#[derive(Clone, Copy)]
pub enum UserId<'a> {
    /// A UUID, in ASCII.
    Uuid([u8; 36]),
    Text(&'a str),
}

impl std::ops::Deref for UserId<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        match self {
            Self::Uuid(ascii) => std::str::from_utf8(ascii).unwrap_or_default(),
            Self::Text(text) => text,
        }
    }
}

#[cfg(test)]
mod tests;
