//! Codes: digits in a mail, with which the browser that asked for it goes on without the link.
//!
//! The browser gets a sealed *ticket* that names its request. The code is a MAC of that request and
//! of the account that the link names, so nobody stores it, and it is worthless in another browser, for
//! another purpose, or after the account's credentials have changed. A right code is exchanged for
//! a link. Both links share one use.
//!
//! The log records each request while its code counts. So a form that arrives twice, on any nodes,
//! sends one mail, and both answers have the same ticket.
//!
//! Anyone can ask for a code for any address, and guess. So wrong codes are also counted for the
//! address and for the client, a new password needs a longer code, and admins get none. Neither
//! does a request by user name, which would double the guesses at its account.

use std::time::Duration;

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::{hex, limits, random};
use sojourn_store::decide::{AttemptBudget, Condition, Op, RefundAttempts};
use sojourn_store::state::{Key, codec};
use subtle::ConstantTimeEq as _;
use unicode_normalization::UnicodeNormalization as _;

use super::{MailKind, MailRequester, Outbox, OutgoingMail, ResolvedMail, is_username};
use crate::Client;
use crate::audit::security_log::event::Event;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::{RequestId, shared_use_key};
use crate::local::sealed::Purpose;
use crate::permission::is_privileged;
use crate::users::rate_limit::{address_budgets, budget};

/// Purpose from which the log derives the key.
const KEY_PURPOSE: &str = "mail codes";

/// A browser that asks for a mail on a page.
#[derive(Debug, Clone, Copy, Default)]
pub struct MailAsker<'a> {
    /// A secret of the form, the same each time that it is sent. If it is empty, each form counts.
    pub once: &'a str,
    /// Where the person continues after the link. The caller validates it again then.
    pub next: &'a str,
    /// The app that the email names; empty for none.
    pub app_title: &'a str,
    /// Whether the page is an app's own form, which takes no code.
    pub is_own_form: bool,
}

/// What the browser keeps to enter the code of the mail that it asked for.
#[derive(Clone, PartialEq, Eq)]
pub struct MailTicket(pub String);

/// Never prints the ticket.
impl std::fmt::Debug for MailTicket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "MailTicket({} bytes)", self.0.len())
    }
}

/// A mail that a browser asked for. It is the same for addresses with and without an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AskedMail {
    pub purpose: MailLinkPurpose,
    /// The address or the user name that was entered.
    pub email: String,
    /// Whether the code still counts.
    pub has_code: bool,
    /// Whether its link or its code has done its work, in any browser.
    pub is_done: bool,
}

impl AskedMail {
    /// Whether it was asked for by a user name. The browser must not learn the address then.
    pub fn is_by_username(&self) -> bool {
        is_username(&self.email)
    }
}

/// Why a code does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CodeRefusal {
    /// It has other characters than digits, or not enough of them. This costs no try.
    Malformed,
    Wrong,
    /// It is too old, or this browser did not ask for it.
    Expired,
    /// It was tried too often. A new mail has a new code.
    UsedUp,
    /// Too many codes for this address or from this client were wrong. Links still work.
    LinksOnly,
}

/// The content of a ticket. It is sealed as a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct TicketContent {
    kind: MailKind,
    to: String,
    user: Option<String>,
    request: Option<RecordedRequest>,
}

impl TicketContent {
    /// The request, if its mail has a code that is still valid.
    fn request_with_code(&self, now: Millis) -> Option<RecordedRequest> {
        self.request
            .filter(|it| now < it.code_ends_at && !is_username(&self.to))
    }
}

/// A request for a mail, as the log has recorded it.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct RecordedRequest {
    pub id: RequestId,
    code_ends_at: Millis,
}

impl MailLinkPurpose {
    /// The length of the code beside such a link.
    pub fn code_digits(self) -> u32 {
        match self {
            Self::Recover | Self::Welcome => limits::RECOVERY_MAIL_CODE_DIGITS,
            Self::SignUp
            | Self::VerifyEmail
            | Self::Invite
            | Self::ChangeEmail
            | Self::ConfirmFactor => limits::MAIL_CODE_DIGITS,
        }
    }
}

impl Outbox {
    /// Queues a mail with a link. If a browser asks, the mail also has a code and the way back.
    pub(super) async fn submit_asked_mail(
        &self,
        mut mail: OutgoingMail,
        budgets: Vec<AttemptBudget>,
        requester: MailRequester<'_>,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        if let Some(asker) = asker {
            mail.set_destination(asker.app_title, asker.next);
        }
        let Some(asker) = asker.filter(|asker| !asker.is_own_form) else {
            self.submit_mail(mail, budgets, requester).await?;
            return Ok(None);
        };
        mail.form = Some(self.identify_form(&mail, asker));
        self.submit_mail(mail.clone(), budgets, requester).await?;
        let content = TicketContent {
            request: self.find_request(&mail),
            kind: mail.kind,
            to: mail.to,
            user: mail.user,
        };
        let token = self
            .sealer
            .seal(Purpose::MailTicket, limits::MAIL_TICKET_LIFETIME, &content);
        Ok(Some(MailTicket(token)))
    }

    fn identify_form(&self, mail: &OutgoingMail, asker: MailAsker<'_>) -> [u8; 32] {
        if asker.once.is_empty() {
            return random::bytes();
        }
        self.sign(&("form", asker.once, mail.kind, &mail.to, &mail.user))
    }

    /// The request for this mail; `None` if no browser asked for it, or its code has expired.
    pub(super) fn find_request(&self, mail: &OutgoingMail) -> Option<RecordedRequest> {
        let form = mail.form?;
        let now = self.log.now();
        let asked_at = self.state.live_entry(&Key::used(&form), now)?.stamp();
        let request = RecordedRequest {
            id: *self.sign(&("request", form, asked_at)).first_chunk()?,
            code_ends_at: asked_at.saturating_add(code_lifetime_ms()),
        };
        (now < request.code_ends_at).then_some(request)
    }

    /// The code beside the link of a mail; `None` if only the link counts.
    pub(super) fn make_code(&self, mail: &ResolvedMail, request: RequestId) -> Option<String> {
        let purpose = mail
            .kind
            .link_purpose()
            .filter(|_| mail.kind != MailKind::Invite)?;
        let link = mail.link_content(Some(request));
        let signed = (
            "code", request, mail.kind, link.email, link.user, link.epoch,
        );
        let mac = self.sign(&signed);
        let digits = purpose.code_digits();
        // 64 bits leave no bias that could be measured
        let number = u64::from_le_bytes(*mac.first_chunk()?) % 10_u64.pow(digits);
        let has_role = mail
            .account
            .as_ref()
            .is_some_and(|(user, _)| is_privileged(user));
        (!has_role).then(|| format!("{number:0width$}", width = digits as usize))
    }

    fn sign(&self, content: &impl Serialize) -> [u8; 32] {
        let key = self.log.derived_key(KEY_PURPOSE);
        let mac = Hmac::<Sha256>::new_from_slice(&key).expect("HMAC takes keys of any length");
        let mac = mac.chain_update(codec::encode(content));
        mac.finalize().into_bytes().into()
    }

    /// The mail that the browser with this ticket asked for; `None` if the ticket is invalid.
    pub fn read_mail_ticket(&self, ticket: &str) -> Option<AskedMail> {
        let ticket = self.unseal_ticket(ticket)?;
        let now = self.log.now();
        let is_used = |request: RecordedRequest| {
            let key = shared_use_key(request.id);
            self.state.live_entry(&key, now).is_some()
        };
        Some(AskedMail {
            purpose: ticket.kind.link_purpose()?,
            has_code: ticket.request_with_code(now).is_some(),
            email: ticket.to,
            is_done: ticket.request.is_some_and(is_used),
        })
    }

    fn unseal_ticket(&self, ticket: &str) -> Option<TicketContent> {
        let unsealed = self.sealer.unseal(Purpose::MailTicket, ticket).ok()?;
        Some(unsealed.content)
    }

    /// Exchanges a code for the token of a link that does what the mailed one does. The answer to a
    /// wrong code does not tell whether the mail had one.
    ///
    /// # Errors
    /// `Full`, `Unavailable`, `OutcomeUnknown`.
    pub async fn exchange_mail_code(
        &self,
        ticket: &str,
        code: &str,
        client: &Client,
    ) -> Result<Result<String, CodeRefusal>> {
        let Some(ticket) = self.unseal_ticket(ticket) else {
            return Ok(Err(CodeRefusal::Expired));
        };
        let request = ticket.request_with_code(self.log.now());
        let (Some(request), Some(purpose)) = (request, ticket.kind.link_purpose()) else {
            return Ok(Err(CodeRefusal::Expired));
        };
        let Some(code) = read_digits(code, purpose.code_digits()) else {
            return Ok(Err(CodeRefusal::Malformed));
        };
        let of_mail = code_budgets(request.id, &ticket.to);
        let of_client = address_budgets(
            limits::CLIENT_MAIL_CODE_ATTEMPTS,
            "mail-code-client",
            client,
        );
        // a right code for the client's own address must not clear its guesses at others
        let refund = RefundAttempts {
            reset: of_mail.iter().map(|it| it.key.clone()).collect(),
            decrement: of_client.iter().map(|it| it.key.clone()).collect(),
        };
        let budgets = [of_mail, of_client].concat();
        match self
            .rate_limits
            .consume_attempts("mailed code", client, budgets)
            .await
        {
            Err(Error::RateLimited { retry_after_secs }) => {
                return Ok(Err(explain_wait(Duration::from_secs(retry_after_secs))));
            }
            consumed => consumed?,
        }
        let mail = OutgoingMail::new(ticket.kind, &ticket.to, ticket.user.as_deref());
        let is_right = |mail: &ResolvedMail| {
            let expected = self.make_code(mail, request.id);
            expected.is_some_and(|expected| expected.as_bytes().ct_eq(code.as_bytes()).into())
        };
        let Some(mail) = self.resolve_mail(&mail).await?.filter(is_right) else {
            Event::MailedCodeRefused(purpose, client.address)
                .log_limited(self.security_log.allow("wrong mailed code"));
            return Ok(Err(CodeRefusal::Wrong));
        };
        self.rate_limits.refund_attempts(refund).await;
        let content = mail.link_content(Some(request.id));
        Ok(Ok(self.mail_links.seal_link_token(
            purpose,
            limits::LINK_LIFETIME,
            &content,
        )))
    }
}

/// `op`, refused if this form has sent its mail before.
pub(super) fn once_for(form: Option<[u8; 32]>, op: Op) -> Op {
    let Some(form) = form else {
        return op;
    };
    let unused = Condition::Unused {
        key: Key::used(&form),
        ttl_ms: code_lifetime_ms(),
    };
    Op::When {
        conditions: vec![unused],
        op: Box::new(op),
        change: None,
    }
}

fn code_lifetime_ms() -> Millis {
    i64::try_from(limits::MAIL_CODE_LIFETIME.as_millis()).unwrap_or(i64::MAX)
}

fn code_budgets(request: RequestId, email: &str) -> Vec<AttemptBudget> {
    let of_code = Key::attempts("mail-code", &hex::encode(&request));
    let of_address = Key::attempts("mail-codes", email);
    vec![
        budget(limits::MAIL_CODE_ATTEMPTS, of_code),
        budget(limits::ADDRESS_MAIL_CODE_ATTEMPTS, of_address),
    ]
}

/// A single code is refused only until it expires. A longer wait is that of the address or the
/// client.
fn explain_wait(wait: Duration) -> CodeRefusal {
    if wait > limits::MAIL_CODE_LIFETIME {
        CodeRefusal::LinksOnly
    } else {
        CodeRefusal::UsedUp
    }
}

/// The digits of a code as people type or paste it: in groups, or in full width.
fn read_digits(text: &str, count: u32) -> Option<String> {
    let is_separator = |c: &char| c.is_whitespace() || matches!(c, '-' | '\u{200b}'..='\u{200f}');
    let characters = text.chars().filter(|c| !is_separator(c));
    let digits: String = characters.take(count as usize + 1).nfkc().collect();
    let is_code = digits.len() == count as usize && digits.bytes().all(|b| b.is_ascii_digit());
    is_code.then_some(digits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_read_as_people_type_them() {
        for typed in [
            "012345",
            " 012 345\n",
            "012-345",
            "０１２３４５",
            "\u{200e}012\u{a0}345",
        ] {
            assert_eq!(read_digits(typed, 6).as_deref(), Some("012345"), "{typed}");
        }
        for wrong in ["", "01234", "0123456", "01234x", &"1".repeat(100_000)] {
            assert_eq!(read_digits(wrong, 6), None);
        }
    }
}
