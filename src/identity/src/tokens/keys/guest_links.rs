//! Guest links: keys that browsers without an account exchange for a cookie at their host.
//!
//! Opening a link changes nothing, because mail scanners and chat previews do that too. The button
//! on its page gives a ticket, and the use is taken when that arrives at the host: only there is it
//! known whether the browser was admitted before, and from which IP address the service sees it.
//! The leader counts the uses, so the last one admits one browser, whichever nodes are asked. The
//! cookie only names the link: each request looks it up again.

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use sojourn_access::{
    AccessDecision, AccessTarget, Ambiguity, Credential, Subject, encode_typed_url,
};
use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::config::Target;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{GuestLink, Key, PersonalAccessToken, TokenKind};

use super::{Keys, Maker, ValidKey, add_key_change, obstacle_error, targets, typed_targets};
use crate::audit::security_log::event::Event;
use crate::sessions::tickets::{Admission, NewGuestCookie};
use crate::tokens::access_tokens::{IssuedToken, TokenDetails, invalid_field};

/// The path of a guest link, before its secret.
const GUEST_LINK_PATH: &str = "/pass/";

/// A guest link without a name gets this many characters of its host and path.
const DEFAULT_NAME_CHARS: usize = 60;

/// Enough for all methods of HTTP and WebDAV.
const METHODS_MAX: usize = 16;

/// A request for a guest link, not yet validated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestLinkRequest {
    /// May be empty.
    pub name: String,
    /// The page to which it leads. It opens this path and all below it.
    pub url: String,
    /// Further paths on the same host.
    pub also: Vec<String>,
    /// The methods that it allows besides `GET`.
    pub methods: Vec<String>,
    pub lifetime_ms: i64,
    pub uses: u32,
}

/// What a browser gets that brings the ticket of a guest link to its host.
pub enum GuestArrival {
    Admitted(NewGuestCookie),
    /// The link is revoked, or the rules refuse this browser. No use was taken.
    Refused,
    UsedUp,
}

impl Keys {
    /// Creates a guest link. The secret of the result is the whole link.
    ///
    /// # Errors
    /// As for [`Keys::add_key`].
    pub async fn add_guest_link(
        &self,
        maker: Maker<'_>,
        request: GuestLinkRequest,
    ) -> Result<IssuedToken> {
        let (user, has_two_factors) = self.identify_maker(maker).await?;
        request.check_limits()?;
        let url = encode_typed_url(&request.url);
        let malformed = || invalid_field("url", text!("refusal-guest-link-url"));
        let page = AccessTarget::of_url(&url);
        if page == Err(Ambiguity::Host) {
            return Err(malformed());
        }
        let first = typed_targets::parse(&url).map_err(|why| invalid_field("url", why))?;
        let page = page.map_err(|_| malformed())?;
        let targets = request.list_targets(&first)?;
        let active = self.config.active.load_full();
        let credential = Credential::GuestPass { has_two_factors };
        let obstacle = targets::find_obstacle(&active.access_rules, &page, &user, credential);
        if let Some(obstacle) = obstacle {
            return Err(obstacle_error("url", obstacle, maker, TokenKind::GuestLink));
        }
        let name = match request.name.trim() {
            "" => first.to_string().chars().take(DEFAULT_NAME_CHARS).collect(),
            name => name.to_owned(),
        };
        let lifetime_ms = Some(request.lifetime_ms);
        let (secret, draft) = self
            .tokens
            .draft(TokenKind::GuestLink, &user, &name, lifetime_ms)?;
        let link = PersonalAccessToken {
            targets,
            has_two_factors,
            guest_link: Some(Framed(GuestLink {
                url,
                uses: request.uses,
            })),
            ..draft
        };
        let op = Op::When {
            conditions: Vec::new(),
            op: Box::new(Op::GrantUses {
                key: Key::used(&link.digest),
                uses: request.uses,
                ttl_ms: request.lifetime_ms,
            }),
            change: Some(add_key_change(&link)),
        };
        let token = self
            .tokens
            .submit_new(maker.actor(&user), &user, maker.visitor(), link, op)
            .await?;
        let secret = format!("{}{GUEST_LINK_PATH}{secret}", active.config.public_url);
        Ok(IssuedToken { token, secret })
    }

    /// The guest link with this secret, also if it has no uses left. `None` if it is unknown,
    /// revoked or expired, or if the rules no longer let it open its page.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_guest_link(&self, secret: &str) -> Result<Option<ValidKey>> {
        let found = self
            .tokens
            .find_by_secret(secret, TokenKind::GuestLink)
            .await?;
        let link = self.prepare(found).await?;
        let Some(link) = link.filter(|link| self.opens_its_page(link)) else {
            return Ok(None);
        };
        // a node stores a new link just before its uses, and must not call it used up in between
        let details = self.describe(&link).guest_link;
        if details.is_some_and(|it| it.uses_left == 0) {
            self.log.refresh().await?;
        }
        Ok(Some(link))
    }

    fn opens_its_page(&self, link: &ValidKey) -> bool {
        let rules = &self.config.load().access_rules;
        find_page(link).is_some_and(|page| {
            targets::find_obstacle(rules, &page, &link.maker, link.credential).is_none()
        })
    }

    pub fn describe(&self, link: &ValidKey) -> TokenDetails {
        self.tokens
            .describe_token(PersonalAccessToken::clone(&link.token))
    }

    /// The ticket with which a browser asks the link's host for admission; `None` if no use is left.
    ///
    /// # Errors
    /// `RateLimited`.
    pub fn issue_guest_ticket(&self, link: &ValidKey) -> Result<Option<String>> {
        let token = &link.token;
        let details = self.describe(link).guest_link;
        let Some(details) = details.filter(|it| it.uses_left > 0) else {
            return Ok(None);
        };
        // all guests may come in the same minute
        let max = limits::TICKETS_PER_MINUTE_MAX + details.uses;
        self.tickets.count_ticket(&token.id, max)?;
        let admission = Admission::GuestLink(token.digest);
        Ok(Some(self.tickets.issue(link.host(), admission)))
    }

    /// Admits the browser that has brought a ticket for the link with this digest. That takes a use,
    /// unless one of its guest `cookies` is for this link already.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn admit_guest(
        &self,
        digest: [u8; 32],
        cookies: &[&str],
        address: IpAddr,
        address_for_rules: Option<IpAddr>,
    ) -> Result<GuestArrival> {
        let link = self.find_guest_link_by_digest(digest).await?;
        let Some(link) = link.filter(|link| self.opens_its_page_from(link, address_for_rules))
        else {
            return Ok(GuestArrival::Refused);
        };
        let host = link.host();
        let is_of_link =
            |cookie: &&str| self.tickets.open_guest_cookie(cookie, host) == Some(digest);
        if !cookies.iter().any(is_of_link) && !self.take_use(&link, address).await? {
            return Ok(GuestArrival::UsedUp);
        }
        let expires_at = link.token.expires_at.unwrap_or_default();
        let cookie = self.tickets.seal_guest_cookie(
            host.to_owned(),
            link.token.id.clone(),
            digest,
            expires_at,
        );
        Ok(GuestArrival::Admitted(cookie))
    }

    fn opens_its_page_from(&self, link: &ValidKey, address: Option<IpAddr>) -> bool {
        let guest = Subject {
            user: Some(&link.maker),
            credential: link.credential,
            authentication: None,
            address,
            now: self.log.now(),
        };
        let rules = &self.config.load().access_rules;
        let decision = find_page(link).map(|page| rules.decide(&page.into(), &guest.into()));
        decision == Some(AccessDecision::PassAnonymous)
    }

    /// Returns whether a use was left.
    async fn take_use(&self, link: &ValidKey, address: IpAddr) -> Result<bool> {
        let event = Event::GuestLinkUsed {
            link: &link.token,
            host: link.host(),
            address,
        };
        let op = Op::ConsumeUse(Key::used(&link.token.digest));
        let op = self
            .recorder
            .with_event_at(op, event, find_page(link).as_ref());
        match self.log.submit(op).await? {
            Outcome::Done => {
                event.log();
                self.tokens.record_token_use(&link.token);
                Ok(true)
            }
            Outcome::Gone => Ok(false),
            other => Err(Error::Internal(format!(
                "unexpected outcome of using a guest link: {other:?}"
            ))),
        }
    }

    /// The link that a guest's cookie names; `None` if either is invalid at this host.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_guest(&self, cookie: &str, host: &str) -> Result<Option<ValidKey>> {
        let Some(digest) = self.tickets.open_guest_cookie(cookie, host) else {
            return Ok(None);
        };
        let link = self.find_guest_link_by_digest(digest).await?;
        // this node may have caught up with a theft, which withdraws the cookie's key but not the link
        Ok(link.filter(|_| self.tickets.open_guest_cookie(cookie, host).is_some()))
    }

    async fn find_guest_link_by_digest(&self, digest: [u8; 32]) -> Result<Option<ValidKey>> {
        let found = self
            .tokens
            .find_by_digest(digest, TokenKind::GuestLink)
            .await?;
        self.prepare(found).await
    }
}

impl GuestLinkRequest {
    fn check_limits(&self) -> Result<()> {
        let max = limits::GUEST_LINK_LIFETIME_MAX.as_millis();
        let max = Millis::try_from(max).unwrap_or(Millis::MAX);
        if !(1..=max).contains(&self.lifetime_ms) {
            let message = text!("refusal-guest-link-lifetime", count = max / DAY_MS);
            return Err(invalid_field("expires", message));
        }
        if !(1..=limits::GUEST_LINK_USES_MAX).contains(&self.uses) {
            let message = text!(
                "refusal-guest-link-uses",
                count = limits::GUEST_LINK_USES_MAX
            );
            return Err(invalid_field("uses", message));
        }
        Ok(())
    }

    /// The targets as they are stored: the page and the paths in `also`, each with all methods.
    fn list_targets(&self, page: &Target) -> Result<Vec<String>> {
        let mut methods = BTreeSet::from(["GET".to_owned()]);
        methods.extend(self.methods.iter().map(|it| it.trim().to_ascii_uppercase()));
        methods.remove("HEAD");
        let methods = Vec::from_iter(methods);
        if methods.len() > METHODS_MAX || !methods.iter().all(|it| is_method(it)) {
            return Err(invalid_field(
                "methods",
                text!("refusal-guest-link-methods"),
            ));
        }
        let mut places = vec![page.to_string()];
        for path in &self.also {
            if !path.starts_with('/') {
                return Err(invalid_field("also", text!("refusal-guest-link-also")));
            }
            places.push(format!("https://{}{path}", page.scope));
        }
        let with_methods = |target| Target {
            methods: methods.clone(),
            ..target
        };
        let targets = typed_targets::parse_all("also", &places)?.into_iter();
        Ok(targets.map(|it| with_methods(it).to_string()).collect())
    }
}

/// The request for the page to which a link leads.
fn find_page(link: &ValidKey) -> Option<AccessTarget<'_>> {
    AccessTarget::of_url(&link.token.guest_link.as_ref()?.url).ok()
}

fn is_method(text: &str) -> bool {
    AccessTarget::probe("", "", "").with_method(text).is_ok()
}
