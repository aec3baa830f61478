//! Lookup: finds the session and the user behind a request's cookies.
//!
//! Checks, in order: signature, entry, deadline, epoch, user, and finally whether this node is
//! fresh enough to trust what it read. A correctly signed cookie counts as unknown only after the
//! leader was asked. Nothing is created here.
//!
//! If the policy `users.mfa` demands a second factor that the session has not proved, the visitor
//! counts as not signed in. Only the pages that add or prove a factor know the user; see
//! [`Visitor::for_adding_factor`].

use std::sync::Arc;

use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::IMPORT_APP_NAME;
use sojourn_store::state::{
    AppRecord, AuthMethod, Database, Entry, Generation, Key, User, UserRow,
};
use subtle::ConstantTimeEq as _;

use super::Sessions;
use super::liveness::SessionTime;
use crate::local::cookie;
use crate::local::cookie::VerifiedCookie;
use crate::permission::is_privileged;
use crate::visitor::{Cookies, Session, Visitor, digest_account_cookie, read_account_cookie};

/// Session cookies that are read per request. Browsers send one, and a few more if other hosts of
/// the domain set some. Each costs a signature check and perhaps a question to the leader.
const SESSION_COOKIES_MAX: usize = 8;

/// How long the cookies of a session that has replaced another one may be on their way to the
/// browser.
const COOKIE_DELIVERY_MS: i64 = 10_000;

/// A live session, and its user's row if it has a user.
type FoundVisitor = (Session, Option<Arc<UserRow>>);

/// A live session that was found in memory.
enum FoundSession {
    Complete(FoundVisitor),
    /// The session, and the id of its user, who is not cached.
    UserNotCached(Session, String),
}

/// Whether a lookup extends the session.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Renewal {
    IfDue,
    Never,
}

impl Sessions {
    /// Finds the session and the user behind a request's cookies. May extend the session; creates
    /// nothing.
    ///
    /// Every host of a domain can set our session cookie for all of them, so a browser may send
    /// several. Cookies that we did not sign and ended sessions are ignored. Of several live
    /// sessions, the one that matches the account cookie counts, because no other host can set that
    /// cookie. Without a match the visitor is not signed in: anything entered in an attacker's
    /// session would belong to the attacker.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub fn identify_visitor(&self, cookies: &Cookies<'_>) -> impl Future<Output = Result<Visitor>> {
        self.find_visitor(cookies, Renewal::IfDue)
    }

    /// Like [`identify_visitor`](Self::identify_visitor), but does not count as use of the session.
    ///
    /// # Errors
    /// The same.
    pub async fn peek_visitor(&self, cookies: &Cookies<'_>) -> Result<Visitor> {
        self.find_visitor(cookies, Renewal::Never).await
    }

    async fn find_visitor(&self, cookies: &Cookies<'_>, renewal: Renewal) -> Result<Visitor> {
        let confirmed = self.log.last_confirmation();
        let mut signed: SmallVec<VerifiedCookie, 1> = SmallVec::new();
        let mut has_forged_cookie = false;
        for raw in cookies.session.iter().take(SESSION_COOKIES_MAX) {
            match self.config.load().signer.verify(raw) {
                Some(cookie) if signed.iter().all(|other| other.sid != cookie.sid) => {
                    signed.push(cookie)
                }
                Some(_) => {}
                None => has_forged_cookie |= cookie::has_signature(raw),
            }
        }
        let mut visitor = match signed.len() {
            0 | 1 => match signed.pop() {
                Some(cookie) => self.identify_by_cookie(cookie, cookies, renewal).await?,
                None => Visitor::default(),
            },
            // boxed because requests rarely carry several
            _ => Box::pin(self.identify_by_cookies(signed, cookies, renewal)).await?,
        };
        // a node that has caught up meanwhile may have learnt that a secret was removed
        if self.log.last_confirmation() != confirmed
            && let Some(session) = &visitor.session
            && !self.has_signed_cookie(cookies, &session.sid)
        {
            return Ok(Visitor {
                has_forged_cookie: true,
                ..Visitor::default()
            });
        }
        if !visitor.has_account_cookie
            && !cookies.account.is_empty()
            && visitor.idle_session.is_none()
        {
            visitor.idle_session = self.find_idle_session(&cookies.account);
        }
        Ok(Visitor {
            has_forged_cookie,
            ..visitor
        })
    }

    /// The idle session of an account cookie. A visitor's session may have replaced its session cookie.
    #[cold]
    fn find_idle_session(&self, account_cookies: &[&str]) -> Option<Key> {
        let generation = self.state.current();
        let sessions = generation.entries.sessions();
        let now = self.log.now();
        for cookie in account_cookies.iter().take(SESSION_COOKIES_MAX) {
            let Some(user) = read_account_cookie(cookie) else {
                continue;
            };
            for session in sessions.idle_of_user(&user, now) {
                let meta = session.session_meta_or_empty();
                if has_matching_cookie(meta.account_cookie_digest(), &[*cookie]) {
                    return Some(Key::new(session.key()));
                }
            }
        }
        None
    }

    /// Whether one of the present secrets has signed a cookie for this session.
    #[cold]
    fn has_signed_cookie(&self, cookies: &Cookies<'_>, sid: &str) -> bool {
        let settings = self.config.load();
        let sent = cookies.session.iter().take(SESSION_COOKIES_MAX);
        sent.filter_map(|raw| settings.signer.verify(raw))
            .any(|cookie| cookie.sid == sid)
    }

    async fn identify_by_cookies(
        &self,
        signed: SmallVec<VerifiedCookie, 1>,
        cookies: &Cookies<'_>,
        renewal: Renewal,
    ) -> Result<Visitor> {
        let mut live_visitors = Vec::new();
        let mut idle_visitors = Vec::new();
        let mut unconfirmed = None;
        for cookie in signed {
            match self.identify_by_cookie(cookie, cookies, renewal).await {
                Err(error @ Error::Unavailable(_)) if self.log.last_contact().is_some() => {
                    unconfirmed = Some(error)
                }
                Ok(visitor) if visitor.idle_session.is_some() => idle_visitors.push(visitor),
                visitor => live_visitors.extend(Some(visitor?).filter(|it| it.session.is_some())),
            }
        }
        if let Some(owner) = find_only(&live_visitors, |visitor| visitor.has_account_cookie) {
            return Ok(owner.clone());
        }
        // a session that this node does not know may be live, too
        if let Some(error) = unconfirmed {
            return Err(error);
        }
        Ok(find_only(&live_visitors, |_| true)
            .or(idle_visitors.first())
            .cloned()
            .unwrap_or_default())
    }

    /// Finds the session and the user behind one verified cookie.
    async fn identify_by_cookie(
        &self,
        cookie: VerifiedCookie,
        cookies: &Cookies<'_>,
        renewal: Renewal,
    ) -> Result<Visitor> {
        let VerifiedCookie { sid, is_outdated } = cookie;
        let now = self.log.now();
        let Some((session, row)) = self
            .log
            .read_fresh_or_stale(|| self.find_session(&sid))
            .await?
        else {
            let key = self.config.session_key(&sid);
            return Ok(Visitor {
                is_session_replaced: self.was_just_replaced(&key),
                idle_session: self.is_idle(&key).then_some(key),
                ..Visitor::default()
            });
        };
        let meta = session.meta();
        let auth_method = meta.epoch().map(|_| meta.auth_method());
        let row =
            row.filter(|row| !row.user.disabled && !self.users.has_expired_in_outage(&row.user));
        if auth_method.is_some_and(|method| !is_claimed_by_app(method)) && row.is_none() {
            return Ok(Visitor::default());
        }
        if renewal == Renewal::IfDue && meta.needs_touch(session.entry.deadline(), now) {
            self.touch_queue.push_session(&session.key);
        }
        let user = row.map(|row| row.user.clone());
        let (user, claimed_user) = match auth_method {
            Some(AuthMethod::TrustedApp) => (None, user.filter(|user| !is_privileged(user))),
            Some(AuthMethod::UntrustedApp) => (None, None),
            _ => (user, None),
        };
        let has_account_cookie =
            user.is_some() && has_matching_cookie(meta.account_cookie_digest(), &cookies.account);
        let lacks_factor = |user: &Arc<User>| {
            self.config.demands_second_factor(user) && !meta.authentication().has_two_factors()
        };
        let (limited_user, user) = match user {
            Some(user) if lacks_factor(&user) => (Some(user), None),
            user => (None, user),
        };
        Ok(Visitor {
            has_account_cookie,
            user,
            // an app cannot vouch for a second factor
            claimed_user: claimed_user.filter(|user| !lacks_factor(user)),
            must_add_factor: limited_user.is_some(),
            limited_user,
            session: Some(session),
            idle_session: None,
            is_cookie_outdated: is_outdated,
            is_session_replaced: false,
            has_forged_cookie: false,
            address: None,
            address_for_rules: None,
        })
    }

    fn is_idle(&self, session: &Key) -> bool {
        let generation = self.state.current();
        let entries = &generation.entries;
        let entry = entries.get(session);
        entry.is_some_and(|entry| entries.sessions().is_idle(&entry, self.log.now()))
    }

    /// Whether another session of the same browser has replaced this one so recently that the
    /// browser may not have the new cookies yet.
    pub(super) fn was_just_replaced(&self, session: &Key) -> bool {
        let tombstone = self
            .state
            .current()
            .entries
            .get(session)
            .filter(Entry::is_replaced_session);
        tombstone.is_some_and(|tombstone| self.log.now() - tombstone.stamp() < COOKIE_DELIVERY_MS)
    }

    /// The live session with this id, and the row of its user.
    async fn find_session(&self, sid: &str) -> Result<Option<FoundVisitor>> {
        let mut found = self.look_up_session(sid, self.session_time());
        if found.is_none() {
            found = Box::pin(self.look_up_idle_session(sid)).await?;
        }
        match found {
            Some(FoundSession::Complete(found)) => Ok(Some(found)),
            // boxed because it is rare
            Some(FoundSession::UserNotCached(session, user)) => Ok(Some((
                session,
                Box::pin(self.users.find_by_id(user)).await?,
            ))),
            None => Ok(None),
        }
    }

    /// Looks again for a session whose renewal may be under way, or impossible during an outage.
    async fn look_up_idle_session(&self, sid: &str) -> Result<Option<FoundSession>> {
        let key = self.config.session_key(sid);
        let time = self.time_after_renewal(&key).await?;
        Ok(self.look_up_session(sid, time))
    }

    /// Looks a session up in memory. Session, epoch and user come from the same generation.
    fn look_up_session(&self, sid: &str, time: SessionTime) -> Option<FoundSession> {
        let key = self.config.session_key(sid);
        let generation = self.state.current();
        let entry = generation
            .entries
            .get(&key)
            .filter(|entry| entry.is_string() && time.is_live(entry))?;
        let session = Session {
            sid: sid.to_owned(),
            key,
            entry: entry.clone(),
        };
        let Some(meta) = entry.session_meta_ref() else {
            return entry
                .may_be_foreign_session()
                .then_some(FoundSession::Complete((session, None)));
        };
        let Some((user, epoch)) = meta.user().zip(meta.epoch()) else {
            return Some(FoundSession::Complete((session, None)));
        };
        let user = &*user;
        if generation.entries.epoch(user) != epoch {
            return None;
        }
        if meta.auth_method() == AuthMethod::TrustedApp
            && !is_app_sign_in_allowed(&generation, &entry, time.now)
        {
            return Some(FoundSession::Complete((session, None)));
        }
        Some(match generation.users.cached_user(user) {
            Some(row) => FoundSession::Complete((session, Some(row))),
            None => FoundSession::UserNotCached(session, user.to_owned()),
        })
    }
}

/// Whether the sign-in is only an app's claim.
fn is_claimed_by_app(method: AuthMethod) -> bool {
    matches!(method, AuthMethod::TrustedApp | AuthMethod::UntrustedApp)
}

/// Whether the app that signed this session in may still do so. Always true for imported sessions
/// that an operator vouched for, and for sessions that began on our own pages, where the app is
/// unknown.
fn is_app_sign_in_allowed(generation: &Generation, session: &Entry, now: Millis) -> bool {
    let Some(meta) = session.session_meta() else {
        return false;
    };
    if !meta.is_created_by_app() || meta.client_label == IMPORT_APP_NAME {
        return true;
    }
    let entry = generation
        .entries
        .get(&Key::app(&meta.client_label))
        .filter(|entry| entry.is_live(now));
    let app = entry.and_then(|entry| AppRecord::decode(entry.value()));
    app.is_some_and(|app| app.may_sign_in && app.keys.covers(Database::DEFAULT, session.key()))
}

/// The visitor that matches, if exactly one does.
fn find_only(visitors: &[Visitor], is_match: impl Fn(&Visitor) -> bool) -> Option<&Visitor> {
    let mut matching = visitors.iter().filter(|visitor| is_match(visitor));
    let first = matching.next()?;
    matching.next().is_none().then_some(first)
}

fn has_matching_cookie(digest: &[u8], cookies: &[&str]) -> bool {
    cookies
        .iter()
        .any(|cookie| digest_account_cookie(cookie).ct_eq(digest).into())
}
