//! Tickets: carry a sign-in to a host that does not receive the session cookie.
//!
//! A ticket is a sealed token for one host, one minute and one use. Forward auth exchanges it for a
//! cookie of that host. The ticket for a session is also bound to a browser: otherwise anyone could
//! sign a victim in to their own account, or use a ticket that they found in a log.
//!
//! Only the use of a ticket is stored. The host cookie contains the encrypted session cookie, so every
//! request checks the session itself, and a service cannot use what it receives anywhere else.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::Key;

use super::local_tickets::LocalTickets;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::{Purpose, Sealer, TokenCache, Unsealed};
use crate::visitor::Visitor;

/// Enough for one redirect on a slow network.
const TICKET_LIFETIME: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
pub(crate) struct Ticket {
    /// As [`sojourn_access::AccessTarget::host`] returns it.
    host: String,
    admission: Admission,
}

/// What a ticket admits. Nodes read each other's tickets: add new variants at the end.
#[derive(Serialize, Deserialize)]
pub(crate) enum Admission {
    Session {
        session_cookie: String,
        /// `None` if the session's cookies end with the browser.
        max_age_secs: Option<i64>,
        browser: BindDigest,
    },
    /// Never issued. It keeps the number of the next variant.
    Unused,
    /// The digest of a guest link. The ticket is bound to no browser, because it signs nobody in.
    GuestLink([u8; 32]),
}

/// The digest of the bind cookie, a random value that identifies a browser at one host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BindDigest([u8; 32]);

impl BindDigest {
    pub fn of_cookie(value: &str) -> Self {
        Self(Sha256::digest(value).into())
    }

    /// Reverses [`BindDigest::encode`].
    pub fn parse(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        bytes.try_into().ok().map(Self)
    }

    /// As text for a URL.
    pub fn encode(self) -> String {
        URL_SAFE_NO_PAD.encode(self.0)
    }
}

/// What a browser gets for a ticket. It may contain a credential, so it has no `Debug`.
pub enum Arrival {
    /// The value and the lifetime of the host cookie.
    Session {
        host_cookie: String,
        max_age_secs: Option<i64>,
    },
    /// The digest of a guest link, for [`crate::keys::Keys::admit_guest`].
    GuestLink([u8; 32]),
    /// The ticket needs a bind cookie, and the browser sent none.
    CookiesMissing,
    /// The ticket was made for another host or browser.
    Misdirected,
    /// The ticket is malformed, has expired, or was used before.
    Invalid,
}

/// The cookie for one guest link.
pub struct NewGuestCookie {
    pub link_id: String,
    pub value: String,
    pub max_age_secs: i64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct HostCookie {
    host: String,
    session_cookie: String,
}

#[derive(Serialize, Deserialize)]
struct GuestCookie {
    host: String,
    digest: [u8; 32],
}

/// Issues and redeems tickets, and reads the cookies that they were exchanged for.
pub struct Tickets {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) sealer: Arc<Sealer>,
    /// The present minute, and how many tickets each user and each guest link has got in it from this node.
    pub(crate) issued: Mutex<(Millis, HashMap<String, u32>)>,
    pub(crate) local: LocalTickets<Ticket>,
    pub(crate) host_cookies: TokenCache<HostCookie>,
}

impl Tickets {
    /// A ticket that extends the visitor's session to `host`, in one browser.
    ///
    /// # Errors
    /// Those of [`Visitor::require_account_cookie`]: a service that receives the session cookie must
    /// not reach other domains with it. `RateLimited`.
    pub fn issue_for_session(
        &self,
        visitor: &Visitor,
        host: &str,
        browser: BindDigest,
    ) -> Result<String> {
        let (user, session) = visitor.require_account_cookie()?;
        self.count_ticket(&user.id, limits::TICKETS_PER_MINUTE_MAX)?;
        let is_remembered = session.meta().remember();
        let admission = Admission::Session {
            session_cookie: self.config.load().signer.sign(&session.sid),
            max_age_secs: is_remembered.then(|| session.expires_in_secs(self.log.now())),
            browser,
        };
        if self.log.is_cut_off() {
            let host = host.to_owned();
            let ticket = Ticket { host, admission };
            let lifetime_ms = TICKET_LIFETIME.as_millis() as i64;
            return self.local.issue(ticket, self.log.now(), lifetime_ms);
        }
        Ok(self.issue(host, admission))
    }

    pub(crate) fn issue(&self, host: &str, admission: Admission) -> String {
        let host = host.to_owned();
        let ticket = Ticket { host, admission };
        self.sealer.seal(Purpose::Ticket, TICKET_LIFETIME, &ticket)
    }

    /// Uses up a ticket that arrived at `host` with these bind cookies.
    ///
    /// A ticket that does not fit is used up, too. An attacker can make a victim's browser fetch a
    /// ticket for the attacker's bind cookie, and might then find it in a log.
    ///
    /// # Errors
    /// `Unavailable` or `OutcomeUnknown` if its use cannot be stored.
    pub async fn redeem(&self, ticket: &str, host: &str, binds: &[BindDigest]) -> Result<Arrival> {
        let Some(ticket) = self.take(ticket).await? else {
            return Ok(Arrival::Invalid);
        };
        if ticket.host != host {
            return Ok(Arrival::Misdirected);
        }
        Ok(match ticket.admission {
            Admission::Session { .. } if binds.is_empty() => Arrival::CookiesMissing,
            Admission::Session { browser, .. } if !binds.contains(&browser) => Arrival::Misdirected,
            Admission::Session {
                session_cookie,
                max_age_secs,
                ..
            } => Arrival::Session {
                host_cookie: self.seal_host_cookie(ticket.host, session_cookie),
                max_age_secs,
            },
            Admission::Unused => Arrival::Invalid,
            Admission::GuestLink(digest) => Arrival::GuestLink(digest),
        })
    }

    /// Each ticket causes a write, and its use is remembered. So nobody gets any number of them.
    pub(crate) fn count_ticket(&self, holder: &str, per_minute_max: u32) -> Result<()> {
        let minute = self.log.now() / 60_000;
        let mut issued = self.issued.lock();
        if issued.0 != minute {
            *issued = (minute, HashMap::new());
        }
        let count = issued.1.entry(holder.to_owned()).or_default();
        if *count >= per_minute_max && self.config.load().limits_attempts() {
            return Err(Error::RateLimited {
                retry_after_secs: 60,
            });
        }
        *count += 1;
        Ok(())
    }

    /// The content of a valid ticket, at its first use.
    async fn take(&self, ticket: &str) -> Result<Option<Ticket>> {
        let Ok(unsealed) = self.sealer.unseal::<Ticket>(Purpose::Ticket, ticket) else {
            return Ok(self.local.take(ticket, self.log.now()));
        };
        let is_first_use = self.record_use(&unsealed).await?;
        // read again, because the key may have been withdrawn meanwhile
        let content = self.sealer.read::<Ticket>(Purpose::Ticket, ticket);
        Ok(content.filter(|_| is_first_use))
    }

    /// Returns whether this is the first use.
    async fn record_use(&self, ticket: &Unsealed<Ticket>) -> Result<bool> {
        // a condition records its use only if the `Op` has an effect, and then replaces this entry
        let effect = Op::GrantUses {
            key: Key::used(ticket.digest()),
            uses: 0,
            ttl_ms: ticket.expires_at.saturating_sub(self.log.now()).max(1),
        };
        let op = Op::When {
            conditions: vec![ticket.unused(self.log.now())],
            op: Box::new(effect),
            change: None,
        };
        match self.log.submit(op).await? {
            Outcome::Done => Ok(true),
            Outcome::Gone => Ok(false),
            Outcome::Full => Err(Error::Unavailable(
                "there is no memory left to record the use of a ticket".into(),
            )),
            other => Err(Error::Internal(format!(
                "unexpected outcome of using a ticket: {other:?}"
            ))),
        }
    }

    /// The value of the cookie that carries a session at another host.
    pub fn seal_host_cookie(&self, host: String, session_cookie: String) -> String {
        let cookie = HostCookie {
            host,
            session_cookie,
        };
        // the session's own deadlines apply
        let lifetime = limits::SESSION_LIFETIME_MAX;
        self.sealer.seal(Purpose::HostCookie, lifetime, &cookie)
    }

    pub(crate) fn seal_guest_cookie(
        &self,
        host: String,
        link_id: String,
        digest: [u8; 32],
        expires_at: Millis,
    ) -> NewGuestCookie {
        // the link's own deadline applies
        let lifetime = limits::GUEST_LINK_LIFETIME_MAX;
        let cookie = GuestCookie { host, digest };
        NewGuestCookie {
            link_id,
            value: self.sealer.seal(Purpose::GuestCookie, lifetime, &cookie),
            max_age_secs: expires_at.saturating_sub(self.log.now()).max(0) / 1_000,
        }
    }

    /// The digest of the guest link in a cookie; `None` if that is forged or belongs to another host.
    pub(crate) fn open_guest_cookie(&self, value: &str, host: &str) -> Option<[u8; 32]> {
        let unsealed = self
            .sealer
            .unseal::<GuestCookie>(Purpose::GuestCookie, value);
        let cookie = unsealed.ok()?.content;
        (cookie.host == host).then_some(cookie.digest)
    }

    /// The session cookie inside a host cookie; `None` if that is forged or belongs to another host.
    pub fn open_host_cookie(&self, value: &str, host: &str) -> Option<String> {
        let cookie = self.sealer.read_cached(&self.host_cookies, value)?;
        (cookie.host == host).then_some(cookie.session_cookie)
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::limits;

    use crate::wiring::Identity;

    /// A browser cannot show this, because its session never outlives the cookie.
    #[tokio::test]
    async fn remembered_host_cookie_fails_after_its_deadline() {
        const HOST: &str = "shop.example.org";
        let (identity, log) = Identity::with_in_memory_log();
        let tickets = &identity.tickets;
        let cookie = tickets.seal_host_cookie(HOST.to_owned(), "session".to_owned());
        log.advance(limits::SESSION_LIFETIME_MAX.as_millis() as i64 - 1);
        let opened = tickets.open_host_cookie(&cookie, HOST);
        assert_eq!(opened.as_deref(), Some("session"));
        log.advance(1);
        assert_eq!(tickets.open_host_cookie(&cookie, HOST), None);
    }
}
