//! Message: renders a mail from its template in `templates/mail`.
//!
//! The first paragraph of a template is the subject. The text is plain and in short lines, so that
//! every mail program shows it. It contains nothing that strangers typed.

use std::sync::LazyLock;
use std::time::Duration;

use lettre::message::header::{ContentTransferEncoding, ContentType, HeaderName, HeaderValue};
use lettre::message::{Body, Mailbox, SinglePart};
use lettre::{Address, Message};
use minijinja::{Environment, UndefinedBehavior, context};

use crate::config::{BrandingConfig, MailConfig};
use crate::error::{Error, Result};
use crate::identity::{MailKind, RenderableMail};

/// Most characters of a line, except for a longer word such as a link.
const LINE_CHARS_MAX: usize = 72;

/// Who sends mails, and on whose behalf.
pub(super) struct Sender {
    from: Mailbox,
    /// The name of the operator.
    name: String,
    /// Where people get help.
    support: Option<String>,
}

impl Sender {
    /// # Errors
    /// `Internal` if the address of the sender is invalid.
    pub fn new(config: &MailConfig, branding: &BrandingConfig) -> Result<Self> {
        let (name, address) = match config.from.trim_end_matches('>').rsplit_once('<') {
            Some((name, address)) => (name.trim().trim_matches('"'), address),
            None => ("", config.from.as_str()),
        };
        let address: Address = address
            .parse()
            .map_err(|e| Error::internal("cannot use mail.from", e))?;
        let from = Mailbox::new(
            Some(name.to_owned()).filter(|name| !name.is_empty()),
            address,
        );
        Ok(Self {
            from,
            name: branding.name.clone(),
            support: branding.support.clone(),
        })
    }

    /// Builds a mail. Each attempt to send it has the same Message-ID, so that mail programs can
    /// drop copies.
    ///
    /// # Errors
    /// `Internal` if the template or the address of the recipient is invalid.
    pub fn build_message(&self, mail: &RenderableMail) -> Result<Message> {
        let (subject, text) = self.render(mail)?;
        let to: Address = mail
            .to
            .parse()
            .map_err(|e| Error::internal("cannot use the recipient's address", e))?;
        // RFC 3834: keeps other programs from answering
        let header = HeaderName::new_from_ascii_str("Auto-Submitted");
        Message::builder()
            .from(self.from.clone())
            .to(to.into())
            .subject(subject)
            .message_id(Some(format!("<{}@{}>", mail.id, self.from.email.domain())))
            .raw_header(HeaderValue::new(header, "auto-generated".to_owned()))
            .singlepart(
                SinglePart::builder()
                    .header(ContentType::TEXT_PLAIN)
                    .body(encode_body(text)),
            )
            .map_err(|e| Error::internal("cannot build a mail", e))
    }

    /// The subject and the text.
    fn render(&self, mail: &RenderableMail) -> Result<(String, String)> {
        let values = context! { code => mail.code.as_deref(),
            name => self.name.as_str(),
            support => self.support.as_deref(),
            link => mail.link.as_str(),
            lifetime => mail.lifetime.map(format_lifetime),
        };
        let template = TEMPLATES.get_template(template_name(mail.kind));
        let rendered = template.and_then(|template| template.render(values));
        let rendered = rendered.map_err(|e| Error::internal("cannot render a mail", e))?;
        let (subject, text) = rendered.split_once("\n\n").unwrap_or_default();
        Ok((subject.trim().to_owned(), wrap(text)))
    }
}

fn template_name(kind: MailKind) -> &'static str {
    match kind {
        MailKind::SignUp => "sign_up.txt",
        MailKind::AddressTaken => "address_taken.txt",
        MailKind::VerifyEmail => "verify_email.txt",
        MailKind::Recover => "recover.txt",
        MailKind::NoAccount => "no_account.txt",
        MailKind::Invite => "invite.txt",
        MailKind::ChangeEmail => "change_email.txt",
        MailKind::EmailChanged => "email_changed.txt",
        MailKind::NewDevice => "new_device.txt",
        MailKind::FactorAdded => "factor_added.txt",
        MailKind::FactorRemoved => "factor_removed.txt",
        MailKind::ConfirmFactor => "confirm_factor.txt",
        MailKind::PasswordChanged => "password_changed.txt",
        MailKind::RecoveryCodeUsed => "recovery_code_used.txt",
        MailKind::Approved => "approved.txt",
        MailKind::TokenAdded => "token_added.txt",
        MailKind::Welcome => "welcome.txt",
        MailKind::Moved => "moved.txt",
    }
}

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    for (name, source) in [
        (
            "footer.txt",
            include_str!("../../templates/mail/footer.txt"),
        ),
        (
            "sign_up.txt",
            include_str!("../../templates/mail/sign_up.txt"),
        ),
        (
            "address_taken.txt",
            include_str!("../../templates/mail/address_taken.txt"),
        ),
        (
            "verify_email.txt",
            include_str!("../../templates/mail/verify_email.txt"),
        ),
        (
            "recover.txt",
            include_str!("../../templates/mail/recover.txt"),
        ),
        (
            "no_account.txt",
            include_str!("../../templates/mail/no_account.txt"),
        ),
        (
            "invite.txt",
            include_str!("../../templates/mail/invite.txt"),
        ),
        (
            "change_email.txt",
            include_str!("../../templates/mail/change_email.txt"),
        ),
        (
            "email_changed.txt",
            include_str!("../../templates/mail/email_changed.txt"),
        ),
        (
            "new_device.txt",
            include_str!("../../templates/mail/new_device.txt"),
        ),
        (
            "factor_added.txt",
            include_str!("../../templates/mail/factor_added.txt"),
        ),
        (
            "factor_removed.txt",
            include_str!("../../templates/mail/factor_removed.txt"),
        ),
        (
            "confirm_factor.txt",
            include_str!("../../templates/mail/confirm_factor.txt"),
        ),
        (
            "password_changed.txt",
            include_str!("../../templates/mail/password_changed.txt"),
        ),
        (
            "recovery_code_used.txt",
            include_str!("../../templates/mail/recovery_code_used.txt"),
        ),
        (
            "approved.txt",
            include_str!("../../templates/mail/approved.txt"),
        ),
        (
            "token_added.txt",
            include_str!("../../templates/mail/token_added.txt"),
        ),
        (
            "welcome.txt",
            include_str!("../../templates/mail/welcome.txt"),
        ),
        ("moved.txt", include_str!("../../templates/mail/moved.txt")),
    ] {
        environment
            .add_template(name, source)
            .expect("compile a mail template");
    }
    environment
});

/// Breaks each paragraph into lines of at most [`LINE_CHARS_MAX`]. Words stay whole, so that links
/// work.
fn wrap(text: &str) -> String {
    let wrap_paragraph = |paragraph: &str| {
        let mut lines = String::new();
        let mut column = 0;
        for word in paragraph.split_whitespace() {
            let length = word.chars().count();
            if column > 0 {
                let fits = column + 1 + length <= LINE_CHARS_MAX;
                lines.push(if fits { ' ' } else { '\n' });
                column = if fits { column + 1 } else { 0 };
            }
            lines.push_str(word);
            column += length;
        }
        lines
    };
    let paragraphs = text
        .split("\n\n")
        .map(wrap_paragraph)
        .filter(|paragraph| !paragraph.is_empty());
    paragraphs.collect::<Vec<_>>().join("\n\n") + "\n"
}

/// Encodes a text. ASCII stays as it is, because `lettre` would break a long link into several
/// encoded lines.
fn encode_body(text: String) -> Body {
    if text.is_ascii() {
        let lines = text.replace('\n', "\r\n").into_bytes();
        return Body::dangerous_pre_encoded(lines, ContentTransferEncoding::SevenBit);
    }
    Body::new(text)
}

fn format_lifetime(lifetime: Duration) -> String {
    // an invitation of 7 days is some seconds old when its mail leaves
    match (lifetime.as_secs() + 1_800) / 3_600 {
        1 => "1 hour".to_owned(),
        hours if hours > 48 => format!("{} days", hours / 24),
        hours => format!("{hours} hours"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KINDS: [MailKind; 16] = [
        MailKind::SignUp,
        MailKind::AddressTaken,
        MailKind::VerifyEmail,
        MailKind::Recover,
        MailKind::NoAccount,
        MailKind::Invite,
        MailKind::ChangeEmail,
        MailKind::EmailChanged,
        MailKind::NewDevice,
        MailKind::FactorAdded,
        MailKind::FactorRemoved,
        MailKind::ConfirmFactor,
        MailKind::PasswordChanged,
        MailKind::RecoveryCodeUsed,
        MailKind::Approved,
        MailKind::TokenAdded,
    ];

    fn sender(name: &str) -> Sender {
        let from = "\"Example, Inc.\" <id@example.com>"
            .parse()
            .expect("parse the sender");
        Sender {
            from,
            name: name.into(),
            support: Some("help@example.com".into()),
        }
    }

    fn mail(kind: MailKind) -> RenderableMail {
        RenderableMail {
            id: "m1".into(),
            to: "ada@example.org".into(),
            kind,
            link: format!("https://id.example.com/verify/{}", "x".repeat(300)),
            lifetime: Some(Duration::from_secs(7 * 86_400)),
            code: None,
        }
    }

    #[test]
    fn every_mail_has_subject_and_short_lines() {
        for kind in KINDS {
            let sender = sender("A company with a rather long name");
            let (subject, text) = sender.render(&mail(kind)).expect("render a mail");
            assert!(
                subject.contains("A company") && !subject.contains('\n'),
                "{kind:?}: {subject}"
            );
            let mut lines: Vec<&str> = text.lines().collect();
            assert_eq!(lines.pop(), Some("Help: help@example.com"));
            assert_eq!(
                lines
                    .iter()
                    .filter(|line| **line == mail(kind).link)
                    .count(),
                1,
                "{kind:?}: {text}"
            );
            lines.retain(|line| !line.starts_with("https://"));
            assert!(
                lines
                    .iter()
                    .all(|line| line.chars().count() <= LINE_CHARS_MAX),
                "{kind:?}: {text}"
            );
        }
    }

    #[test]
    fn lifetimes_are_rounded_to_hours() {
        const HOUR: u64 = 3_600;
        for (secs, text) in [
            (HOUR, "1 hour"),
            (24 * HOUR, "24 hours"),
            (7 * 24 * HOUR - 1, "7 days"),
            (7 * 24 * HOUR - 12 * HOUR, "6 days"),
        ] {
            assert_eq!(format_lifetime(Duration::from_secs(secs)), text);
        }
    }

    #[test]
    fn message_has_stable_id_and_readable_link() {
        let built = |name| {
            sender(name)
                .build_message(&mail(MailKind::SignUp))
                .expect("build a mail")
                .formatted()
        };
        let message = String::from_utf8(built("Example")).expect("decode the mail");
        for line in [
            "From: =?utf-8?b?RXhhbXBsZSwgSW5jLg==?= <id@example.com>",
            "To: ada@example.org",
            "Subject: Create your account at Example",
            "Message-ID: <m1@example.com>",
            "Auto-Submitted: auto-generated",
            "Content-Type: text/plain; charset=utf-8",
            &mail(MailKind::SignUp).link,
            "It works once, within 7 days.",
        ] {
            assert!(
                message.lines().any(|found| found == line),
                "{line}: {message}"
            );
        }
        let encoded = String::from_utf8(built("Käserei")).expect("decode the mail");
        assert!(
            encoded.is_ascii() && encoded.contains("Content-Transfer-Encoding: quoted-printable"),
            "{encoded}"
        );
    }
}
