//! Message: renders a mail, with the layout in `templates/mail`.
//!
//! A mail has two parts that say the same. The plain one has short lines, so that every mail
//! program shows it. The HTML one has a button for the link. Neither contains anything that
//! strangers typed.
//!
//! A mail has its recipient's language. An intruder could change that, so that the owner cannot
//! read the warnings. So a warning repeats its subject in the operator's default language.

use std::sync::LazyLock;
use std::time::Duration;

use lettre::address::{AddressError, Envelope};
use lettre::message::header::{
    self, ContentTransferEncoding, ContentType, HeaderName, HeaderValue,
};
use lettre::message::{Body, Mailbox, Mailboxes, MultiPart, SinglePart};
use lettre::{Address, Message};
use minijinja::value::{Serde, Value};
use minijinja::{Environment, UndefinedBehavior};
use serde::{Deserialize, Serialize};
use sojourn_base::config::{AccentShades, BrandingConfig, LanguageConfig, MailConfig, Theme};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_base::text::{Text, text};
use sojourn_identity::{MailKind, RenderableMail};
use sojourn_languages::{Language, Languages, template_functions};

use super::wording::Wording;

/// Most characters of a line, except for a longer word such as a link.
const LINE_CHARS_MAX: usize = 72;
/// Most bytes of a line that mail servers must accept (RFC 5322, section 2.1.1).
const LINE_BYTES_MAX: usize = 998;

/// Who sends mails, and on whose behalf.
pub(super) struct Sender {
    from: Mailbox,
    /// The name of the operator.
    name: String,
    /// Where people get help.
    support: Option<String>,
    /// The colours of the button, if the operator has chosen an accent.
    accent: Option<AccentShades>,
    languages: Languages,
}

/// What both templates read.
#[derive(Serialize)]
struct MailView<'a> {
    lang: &'static str,
    dir: &'static str,
    name: &'a str,
    support: Option<&'a str>,
    accent: Option<String>,
    on_accent: Option<String>,
    wording: Wording,
    link: &'a str,
    lifetime: Option<Text>,
    /// What people can type instead of opening the link.
    code: Option<&'a str>,
    /// Whether it confirms a passkey or an app. No page may have asked for its code.
    is_for_factor: bool,
}

/// An email to operators about problems of the cluster. Nodes store it as JSON until it is sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertEmail {
    /// For its Message-ID.
    pub id: String,
    pub subject: String,
    pub paragraphs: Vec<String>,
}

/// A mail in words.
#[derive(Default)]
pub(super) struct RenderedMail {
    pub subject: String,
    pub plain: String,
    html: String,
}

/// Like lettre's parser, but the domain may contain `_`, as the settings allow for a host in a local network.
fn parse_address(text: &str) -> Result<Address, AddressError> {
    text.replace('_', "-").parse::<Address>()?;
    let (user, domain) = text.rsplit_once('@').ok_or(AddressError::MissingParts)?;
    Ok(Address::new_dangerous(user, domain))
}

impl Sender {
    /// # Errors
    /// `Internal` if the address of the sender is invalid.
    pub fn new(
        config: &MailConfig,
        branding: &BrandingConfig,
        languages: &LanguageConfig,
    ) -> Result<Self> {
        let (name, address) = match config.from.trim_end_matches('>').rsplit_once('<') {
            Some((name, address)) => (name.trim().trim_matches('"'), address),
            None => ("", config.from.as_str()),
        };
        let address =
            parse_address(address).map_err(|e| Error::internal("cannot use mail.from", e))?;
        let from = Mailbox::new(
            Some(name.to_owned()).filter(|name| !name.is_empty()),
            address,
        );
        Ok(Self {
            from,
            name: branding.name.clone(),
            support: branding.support.clone(),
            accent: branding.accent.map(|accent| accent.shades(Theme::Light)),
            languages: Languages::new(languages),
        })
    }

    /// Builds a mail. Each attempt to send it has the same Message-ID, so that mail programs can
    /// drop copies.
    ///
    /// # Errors
    /// `Internal` if the template or the address of the recipient is invalid.
    pub fn build_message(&self, mail: &RenderableMail) -> Result<Message> {
        self.assemble(&mail.id, &mail.to, self.render_mail(mail)?)
    }

    /// # Errors
    /// `Internal` if the template is invalid.
    pub fn render_mail(&self, mail: &RenderableMail) -> Result<RenderedMail> {
        let default = self.languages.default_language();
        let language = self.languages.find(&mail.language).unwrap_or(default);
        let view = self.view(mail, language);
        let mut rendered = self.render(&view, language)?;
        if mail.kind.is_warning() && language.tag != default.tag {
            let repeated = self
                .languages
                .speak(default, || view.wording.subject.to_string());
            rendered.subject = format!("{} / {repeated}", rendered.subject);
        }
        Ok(rendered)
    }

    /// Builds the email with which an admin tests the settings. `link` leads to this site.
    ///
    /// # Errors
    /// As for [`Sender::build_message`].
    pub fn build_test(&self, to: &str, link: &str) -> Result<Message> {
        let language = self.languages.default_language();
        let view = self.view_of(Wording::of_test(&self.name), link, language);
        self.assemble(&random::token::<16>(), to, self.render(&view, language)?)
    }

    /// # Errors
    /// As for [`Sender::build_message`].
    pub fn build_alert(&self, alert: &AlertEmail, to: &str) -> Result<Message> {
        let html = TEMPLATES
            .get_template("alert.html")
            .and_then(|template| template.render(Value::from(Serde(alert))))
            .map_err(|e| Error::internal("cannot render an alert", e))?;
        let rendered = RenderedMail {
            subject: alert.subject.clone(),
            plain: wrap(&alert.paragraphs.join("\n\n")),
            html,
        };
        // the copies for different recipients are different messages
        let id = format!(
            "{}.{}",
            alert.id,
            to.replace(|c: char| !c.is_ascii_alphanumeric(), "-")
        );
        self.assemble(&id, to, rendered)
    }

    fn assemble(&self, id: &str, to: &str, rendered: RenderedMail) -> Result<Message> {
        let to = parse_address(to)
            .map_err(|e| Error::internal("cannot use the recipient's address", e))?;
        // RFC 3834: keeps other programs from answering
        let auto_submitted = HeaderName::new_from_ascii_str("Auto-Submitted");
        let plain = SinglePart::builder()
            .header(ContentType::TEXT_PLAIN)
            .body(encode_body(rendered.plain));
        // mail programs show the last part that they can
        let parts = MultiPart::alternative()
            .singlepart(plain)
            .singlepart(SinglePart::html(rendered.html));
        let envelope = Envelope::new(Some(self.from.email.clone()), vec![to.clone()])
            .map_err(|e| Error::internal("cannot address a mail", e))?;
        let mut message = Message::builder()
            .envelope(envelope)
            // lettre checks this header again, so it gets the real sender afterwards
            .from(Address::new_dangerous("sender", "localhost").into())
            .to(to.into())
            .subject(rendered.subject)
            .message_id(Some(format!("<{id}@{}>", self.from.email.domain())))
            .raw_header(HeaderValue::new(
                auto_submitted,
                "auto-generated".to_owned(),
            ))
            .multipart(parts)
            .map_err(|e| Error::internal("cannot build a mail", e))?;
        let from = Mailboxes::from(self.from.clone());
        message.headers_mut().set(header::From::from(from));
        Ok(message)
    }

    fn view<'a>(&'a self, mail: &'a RenderableMail, language: &Language) -> MailView<'a> {
        let wording = match mail.app_title.as_str() {
            "" => Wording::of(mail.kind, &self.name, mail.factor.as_ref()).with_details(
                mail.kind,
                &mail.details,
                &self.name,
            ),
            title => Wording::of_app(mail.kind, title),
        };
        MailView {
            lifetime: mail.lifetime.map(format_lifetime),
            code: mail.code.as_deref(),
            is_for_factor: mail.kind == MailKind::ConfirmFactor,
            ..self.view_of(wording, &mail.link, language)
        }
    }

    fn view_of<'a>(&'a self, wording: Wording, link: &'a str, language: &Language) -> MailView<'a> {
        MailView {
            lang: language.tag,
            dir: language.direction(),
            name: &self.name,
            support: self.support.as_deref(),
            accent: self.accent.as_ref().map(|shades| shades.fill.to_string()),
            on_accent: self
                .accent
                .as_ref()
                .map(|shades| shades.on_fill.to_string()),
            wording,
            link,
            lifetime: None,
            code: None,
            is_for_factor: false,
        }
    }

    fn render(&self, view: &MailView<'_>, language: &'static Language) -> Result<RenderedMail> {
        let render_part = |name| {
            TEMPLATES
                .get_template(name)
                .and_then(|template| template.render(Value::from(Serde(view))))
                .map_err(|e| Error::internal("cannot render a mail", e))
        };
        self.languages.speak(language, || {
            Ok(RenderedMail {
                subject: view.wording.subject.to_string(),
                plain: wrap(&render_part("mail.txt")?),
                html: language.finish_html(render_part("mail.html")?),
            })
        })
    }
}

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    template_functions::add_to(&mut environment);
    for (name, source) in [
        (
            "alert.html",
            include_str!("../../../templates/mail/alert.html"),
        ),
        ("mail.txt", include_str!("../../../templates/mail/mail.txt")),
        (
            "mail.html",
            include_str!("../../../templates/mail/mail.html"),
        ),
    ] {
        environment
            .add_template(name, source)
            .expect("compile a mail template");
    }
    environment
});

/// Breaks each paragraph into lines of at most [`LINE_CHARS_MAX`]. Words stay whole, so that links
/// work, and so do words that a no-break space joins.
fn wrap(text: &str) -> String {
    let wrap_paragraph = |paragraph: &str| {
        let mut lines = String::new();
        let mut column = 0;
        for word in paragraph.split_ascii_whitespace() {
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
    if text.is_ascii() && text.lines().all(|line| line.len() <= LINE_BYTES_MAX) {
        let lines = text.replace('\n', "\r\n").into_bytes();
        return Body::dangerous_pre_encoded(lines, ContentTransferEncoding::SevenBit);
    }
    Body::new(text)
}

fn format_lifetime(lifetime: Duration) -> Text {
    // an invitation of 7 days is some seconds old when its mail leaves
    match (lifetime.as_secs() + 1_800) / 3_600 {
        hours if hours > 48 => text!("time-days", count = hours / 24),
        hours => text!("time-hours", count = hours),
    }
}

#[cfg(test)]
mod tests {
    use sojourn_languages::english;

    use super::*;

    const KINDS: [MailKind; 22] = [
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
        MailKind::Welcome,
        MailKind::Moved,
        MailKind::PeopleWait,
        MailKind::PasswordInDirectory,
        MailKind::SignInAtProvider,
        MailKind::InvitedAsAdmin,
    ];

    fn sender(name: &str) -> Sender {
        let from = "\"Example, Inc.\" <id@example.com>"
            .parse()
            .expect("parse the sender");
        Sender {
            from,
            name: name.into(),
            support: Some("help@example.com".into()),
            accent: None,
            languages: Languages::default(),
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
            factor: None,
            details: Vec::new(),
            app_title: String::new(),
            language: String::new(),
        }
    }

    #[test]
    fn domains_may_contain_an_underscore() {
        let address = parse_address("id@my_host.lan").expect("parse the sender");
        let sender = Sender {
            from: Mailbox::new(Some("Brewery".into()), address),
            ..sender("Brewery")
        };
        let message = sender
            .build_test("ops@other_host.lan", "https://id.example.com")
            .expect("build the mail");
        let text = String::from_utf8_lossy_owned(message.formatted());
        assert!(
            text.contains("From: Brewery <id@my_host.lan>\r\n"),
            "{text}"
        );
        assert!(text.contains("To: ops@other_host.lan\r\n"), "{text}");
        assert!(!text.contains("localhost"), "{text}");
        assert_eq!(message.envelope().from(), Some(&sender.from.email));
        assert!(parse_address("id@my_host.lan\r\nBcc: a@example.com").is_err());
    }

    fn render_english(sender: &Sender, mail: &RenderableMail, code: Option<&str>) -> RenderedMail {
        let view = MailView {
            code,
            ..sender.view(mail, Language::english())
        };
        sender
            .render(&view, Language::english())
            .expect("render a mail")
    }

    #[test]
    fn html_has_one_button_and_loads_nothing() {
        let [_, accent] = Theme::Dark.backgrounds();
        let sender = Sender {
            accent: Some(accent.shades(Theme::Light)),
            ..sender("<img src=x> & Co")
        };
        for kind in KINDS {
            let rendered = render_english(&sender, &mail(kind), None);
            let html = rendered.html.replace("&#x2f;", "/");
            assert_eq!(html.matches("href=").count(), 1, "{kind:?}: {html}");
            let button = format!("<a href=\"{}\"", mail(kind).link);
            for part in [&button, "bgcolor=\"#272c34\"", "&lt;img src=x&gt; &amp; Co"] {
                assert!(html.contains(part), "{kind:?}: {part} is not in {html}");
            }
            assert!(!html.contains("<img") && !html.contains("url("), "{html}");
            assert!(rendered.subject.contains("<img src=x> & Co"), "{kind:?}");
        }
    }

    #[test]
    fn code_stands_in_both_parts() {
        let sender = sender("Example");
        let with_code = render_english(&sender, &mail(MailKind::SignUp), Some("012345"));
        assert!(with_code.plain.lines().any(|line| line == "Code: 012345"));
        assert!(with_code.html.contains(">012345<"));
        let without = render_english(&sender, &mail(MailKind::SignUp), None);
        assert!(!without.plain.contains("code") && !without.html.contains("code"));
    }

    #[test]
    fn very_long_link_is_encoded() {
        let mail = RenderableMail {
            link: format!("https://id.example.com/{}", "x".repeat(1_000)),
            ..mail(MailKind::SignUp)
        };
        let message = sender("Example")
            .build_message(&mail)
            .expect("build a mail")
            .formatted();
        let mut lines = message.split(|byte| *byte == b'\n');
        assert!(lines.all(|line| line.len() <= LINE_BYTES_MAX));
    }

    #[test]
    fn every_mail_has_subject_and_short_lines() {
        for kind in KINDS {
            let sender = sender("A company with a rather long name");
            let RenderedMail {
                subject,
                plain: text,
                ..
            } = render_english(&sender, &mail(kind), None);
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
            assert_eq!(english(&format_lifetime(Duration::from_secs(secs))), text);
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
            "Content-Type: multipart/alternative;",
            "Content-Type: text/plain; charset=utf-8",
            "Content-Type: text/html; charset=utf-8",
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
