//! SMTP: delivers one mail to the operator's mail server.
//!
//! Each step has a time limit. The password or the token for the server never crosses a network
//! without TLS, whatever the settings say.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use hyper::Uri;
use lettre::Message;
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Data, Mail, Rcpt, Starttls};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use lettre::transport::smtp::{Error as SmtpError, SMTP_PORT, SUBMISSION_PORT, SUBMISSIONS_PORT};
use percent_encoding::percent_decode_str;
use sojourn_base::config::{Secret, SmtpOptions, StartTls};
use sojourn_base::error::{Error, Result};
use sojourn_base::outbound::{dns, tcp, tls, tls_failure};
use sojourn_identity::{Identity, MailFailure, MailFailureCause};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

use super::limited_stream::LimitedStream;
use super::login::{Authentication, Login};
use super::refusal::{Step, find_cause};

/// Time to connect to the server.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// Time to find the server, connect, encrypt and sign in. Some servers look the client up, or let it
/// wait on purpose, before they greet.
const GREETING_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for the server to accept a mail (RFC 5321, section 4.5.3.2.6). Many check the content first,
/// and deliver it also if the client has left: then the next attempt makes a copy.
const SEND_TIMEOUT: Duration = Duration::from_secs(600);
/// Time to end the connection.
const QUIT_TIMEOUT: Duration = Duration::from_secs(2);

type ConnectError = Box<dyn std::error::Error + Send + Sync>;

/// When the connection is encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Encryption {
    /// From the beginning.
    Immediate,
    /// After `STARTTLS`, which the server must offer.
    Required,
    /// After `STARTTLS`, if the server offers it.
    Opportunistic,
    /// Only if there is a password to protect.
    Off,
}

/// The stages of a delivery, in their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MailStage {
    /// Includes TLS, and the request for a token.
    Connect,
    SignIn,
    Send,
}

pub(super) struct SmtpServer {
    host: String,
    port: u16,
    encryption: Encryption,
    login: Option<Login>,
    /// The name with which this node greets.
    client_name: ClientId,
    tls: TlsConnector,
}

impl SmtpServer {
    /// Reads a URL that `config` has checked. `public_host` is that of `public_url`. `ca_file`
    /// contains further certificate authorities.
    ///
    /// # Errors
    /// `Internal` if the URL is invalid.
    pub fn new(url: &str, public_host: &str, ca_file: Option<&Path>) -> Result<Self> {
        let uri: Uri = url
            .parse()
            .map_err(|e| Error::internal("cannot read mail.smtp", e))?;
        let authority = uri
            .authority()
            .ok_or_else(|| Error::Internal("mail.smtp names no host".into()))?;
        let options = SmtpOptions::parse(&uri).map_err(Error::Internal)?;
        let encryption = match (uri.scheme_str(), options.starttls) {
            (Some("smtps"), _) => Encryption::Immediate,
            (_, Some(StartTls::Required)) => Encryption::Required,
            (_, Some(StartTls::Opportunistic)) => Encryption::Opportunistic,
            (_, None) => Encryption::Off,
        };
        let port = authority.port_u16().unwrap_or(match encryption {
            Encryption::Immediate => SUBMISSIONS_PORT,
            Encryption::Required | Encryption::Opportunistic => SUBMISSION_PORT,
            Encryption::Off => SMTP_PORT,
        });
        let host = authority.host().trim_matches(['[', ']']).to_owned();
        let login = authority.as_str().rsplit_once('@').map(|(user, _)| {
            let (user, password) = user.split_once(':').unwrap_or((user, ""));
            let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
            Login::new(decode(user), Secret::new(decode(password)), options.oauth)
        });
        Ok(Self {
            host,
            port,
            encryption,
            login,
            client_name: choose_client_name(&ClientId::default().to_string(), public_host),
            tls: tls::client_config(ca_file).into(),
        })
    }

    /// Delivers a mail over a new connection. `identity` gets the token, if the server needs one.
    pub async fn send(&self, message: &Message, identity: &Identity) -> Result<(), MailFailure> {
        let mut stage = MailStage::Connect;
        let Err(mut failure) = self.send_in_stages(message, identity, &mut stage).await else {
            return Ok(());
        };
        if matches!(
            failure.cause,
            MailFailureCause::SenderRefused | MailFailureCause::ServerUnusable
        ) {
            failure.reason = self.server_failure(&failure.reason);
        }
        Err(failure)
    }

    /// As [`send`](Self::send), but a failure has only the server's answer. `stage` follows the progress.
    pub async fn send_in_stages(
        &self,
        message: &Message,
        identity: &Identity,
        stage: &mut MailStage,
    ) -> Result<(), MailFailure> {
        let authentication = match &self.login {
            Some(login) => Some(login.prepare(identity).await.map_err(unusable)?),
            None => None,
        };
        let mut delivered = self.deliver(message, authentication.as_ref(), stage).await;
        if let (Err(failure), Some(authentication)) = (&mut delivered, &authentication) {
            failure.reason = authentication.hide_in(&failure.reason);
        }
        delivered
    }

    async fn deliver(
        &self,
        message: &Message,
        authentication: Option<&Authentication>,
        stage: &mut MailStage,
    ) -> Result<(), MailFailure> {
        let connected = timeout(GREETING_TIMEOUT, self.connect(authentication, stage)).await;
        let connected =
            connected.map_err(|_| unusable("the server does not answer in time".into()))?;
        let mut connection = connected.map_err(|e| match e.downcast_ref::<SmtpError>() {
            Some(refusal) if refusal.is_permanent() => failure_at(Step::Sender, refusal, ""),
            _ => unusable(e.to_string()),
        })?;
        *stage = MailStage::Send;
        let sent = timeout(SEND_TIMEOUT, transfer(&mut connection, message)).await;
        let sent =
            sent.map_err(|_| temporary("the server did not accept the mail in time".into()))?;
        // the server has answered: whatever happens now changes nothing
        let _ = timeout(QUIT_TIMEOUT, connection.quit()).await;
        sent
    }

    /// The reason if the server cannot be used, with its address and the usual cause.
    fn server_failure(&self, why: &str) -> String {
        if let Some(login) = &self.login {
            login.forget_token();
        }
        let hint = match &self.login {
            Some(_) if self.port == SMTP_PORT => {
                "; hint: many networks block this port; with ?tls=required, mail.smtp uses port 587"
            }
            Some(login) if login.uses_password() && self.host.ends_with(".office365.com") => {
                "; hint: Microsoft 365 turns off passwords; add client_id and token_url to mail.smtp"
            }
            _ => "",
        };
        format!("{}, port {}: {why}{hint}", self.host, self.port)
    }

    async fn connect(
        &self,
        authentication: Option<&Authentication>,
        stage: &mut MailStage,
    ) -> Result<AsyncSmtpConnection, ConnectError> {
        let addresses: Vec<SocketAddr> = dns::resolve((self.host.as_str(), self.port))
            .await?
            .collect();
        let is_local = addresses.iter().all(|address| address.ip().is_loopback());
        let connected = timeout(CONNECT_TIMEOUT, tcp::connect_to_any(&addresses)).await;
        let connected = connected.unwrap_or_else(|_| Err(io::Error::other("connection timed out")));
        let socket = connected?.into_std()?;
        // a duplicate, because lettre does not give its stream back for `STARTTLS`
        let stream = TcpStream::from_std(socket.try_clone()?)?;
        let stream = if self.encryption == Encryption::Immediate {
            LimitedStream::new(self.encrypt(stream).await?)
        } else {
            LimitedStream::new(stream)
        };
        let mut connection = self.greet(stream).await?;
        let must_encrypt = match self.encryption {
            Encryption::Immediate => false,
            Encryption::Required => true,
            Encryption::Opportunistic if connection.can_starttls() => true,
            Encryption::Opportunistic | Encryption::Off => authentication.is_some() && !is_local,
        };
        if must_encrypt {
            if !connection.can_starttls() {
                return Err("STARTTLS is not supported on this server".into());
            }
            connection.command(Starttls).await?;
            // with all that it has read unencrypted (RFC 3207, section 4.2)
            drop(connection);
            let stream = self.encrypt(TcpStream::from_std(socket)?).await?;
            connection = self.greet(LimitedStream::after_starttls(stream)).await?;
        }
        if let Some(authentication) = authentication {
            *stage = MailStage::SignIn;
            let mechanism = connection
                .server_info()
                .get_auth_mechanism(authentication.mechanisms);
            if mechanism.is_none() && !must_encrypt && connection.can_starttls() {
                return Err(
                    "the server offers no sign-in before STARTTLS; add ?tls=required to mail.smtp"
                        .into(),
                );
            }
            connection
                .auth(authentication.mechanisms, &authentication.credentials)
                .await?;
        }
        Ok(connection)
    }

    async fn encrypt(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
        let handshake = self.tls.connect(name, stream).await;
        handshake.map_err(|error| {
            let mut reason = tls_failure::explain(&error);
            if self.encryption == Encryption::Immediate && self.port != SUBMISSIONS_PORT {
                reason += "; a port with STARTTLS needs smtp:// and ?tls=required";
            }
            io::Error::other(reason)
        })
    }

    /// Reads the greeting, and sends `EHLO`.
    async fn greet(&self, stream: LimitedStream) -> Result<AsyncSmtpConnection, ConnectError> {
        let greeting =
            AsyncSmtpConnection::connect_with_transport(Box::new(stream), &self.client_name);
        Ok(greeting.await?)
    }
}

/// Sends a mail command by command. lettre's own `send` does not tell which one was refused.
async fn transfer(
    connection: &mut AsyncSmtpConnection,
    message: &Message,
) -> Result<(), MailFailure> {
    let envelope = message.envelope();
    let content = message.formatted();
    let mut addresses = envelope.from().into_iter().chain(envelope.to());
    let needs_utf8 = addresses.any(|address| !address.to_string().is_ascii());
    let eight_bit = MailParameter::Body(MailBodyParameter::EightBitMime);
    let mut parameters = Vec::new();
    for (is_needed, extension, parameter) in [
        (
            needs_utf8,
            Extension::SmtpUtfEight,
            MailParameter::SmtpUtfEight,
        ),
        (!content.is_ascii(), Extension::EightBitMime, eight_bit),
    ] {
        if !is_needed {
            continue;
        }
        if !connection.server_info().supports_feature(extension) {
            return Err(temporary(format!(
                "the mail needs {extension}, which the server does not offer"
            )));
        }
        parameters.push(parameter);
    }
    let to = envelope
        .to()
        .first()
        .map(ToString::to_string)
        .unwrap_or_default();
    let answer = connection
        .command(Mail::new(envelope.from().cloned(), parameters))
        .await;
    answer.map_err(|e| failure_at(Step::Sender, &e, &to))?;
    for recipient in envelope.to() {
        let answer = connection
            .command(Rcpt::new(recipient.clone(), Vec::new()))
            .await;
        answer.map_err(|e| failure_at(Step::Recipient, &e, &to))?;
    }
    let answer = connection.command(Data).await;
    answer.map_err(|e| failure_at(Step::Content, &e, &to))?;
    let answer = connection.message(&content).await;
    answer
        .map(drop)
        .map_err(|e| failure_at(Step::Content, &e, &to))
}

/// The failure of a step in the mail to this email address.
fn failure_at(step: Step, error: &SmtpError, to: &str) -> MailFailure {
    let reason = error.to_string();
    let Some(code) = error.status() else {
        return temporary(reason);
    };
    let cause = find_cause(step, code.into(), &reason.replace(to, ""));
    MailFailure { reason, cause }
}

fn temporary(reason: String) -> MailFailure {
    MailFailure {
        reason,
        cause: MailFailureCause::Temporary,
    }
}

fn unusable(reason: String) -> MailFailure {
    MailFailure {
        reason,
        cause: MailFailureCause::ServerUnusable,
    }
}

/// The name for `EHLO`: a full host name, or else an address (RFC 5321, section 4.1.4). Many servers
/// refuse a short name, such as that of a container.
fn choose_client_name(machine: &str, public_host: &str) -> ClientId {
    let is_full_name = |name: &&str| {
        let is_allowed = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'.';
        let has_top_level = name.rsplit_once('.').is_some_and(|(_, last)| {
            last.starts_with(|c: char| c.is_ascii_alphabetic())
                && !["local", "localdomain", "localhost"].contains(&last)
        });
        has_top_level && name.bytes().all(is_allowed)
    };
    if let Some(name) = [machine, public_host].into_iter().find(is_full_name) {
        return ClientId::Domain(name.to_owned());
    }
    match public_host.trim_matches(['[', ']']).parse() {
        Ok(IpAddr::V4(address)) => ClientId::Ipv4(address),
        Ok(IpAddr::V6(address)) => ClientId::Ipv6(address),
        Err(_) => ClientId::Ipv4(Ipv4Addr::LOCALHOST),
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD as BASE64;

    use super::super::test_server::{TestServer, start_token_endpoint};
    use super::*;

    fn server_at(url: &str) -> SmtpServer {
        SmtpServer::new(url, "id.example.com", None).expect(url)
    }

    async fn send(server: &SmtpServer, to: &str) -> Result<(), MailFailure> {
        let (identity, _) = Identity::with_in_memory_log();
        server.send(&message(to), &identity).await
    }

    fn message(to: &str) -> Message {
        let from = "id@example.com".parse().expect("parse the sender");
        let builder = Message::builder()
            .from(from)
            .to(to.parse().expect("parse the recipient"));
        builder
            .body("Hello.\n.\n".to_owned())
            .expect("build a mail")
    }

    #[test]
    fn url_determines_port_and_encryption() {
        for (url, host, port, encryption) in [
            (
                "smtps://mail.example.com",
                "mail.example.com",
                465,
                Encryption::Immediate,
            ),
            (
                "smtp://mail.example.com?tls=required",
                "mail.example.com",
                587,
                Encryption::Required,
            ),
            (
                "smtp://mail.example.com:2525?tls=opportunistic",
                "mail.example.com",
                2525,
                Encryption::Opportunistic,
            ),
            ("smtp://[::1]", "::1", 25, Encryption::Off),
        ] {
            let server = server_at(url);
            assert_eq!(
                (server.host.as_str(), server.port, server.encryption),
                (host, port, encryption),
                "{url}"
            );
            assert!(server.login.is_none());
        }
    }

    #[test]
    fn greeting_has_a_full_name_or_an_address() {
        for (machine, public_host, expected) in [
            ("web1.example.net", "id.example.com", "web1.example.net"),
            ("3f2a9c1d", "id.example.com", "id.example.com"),
            ("localhost.localdomain", "id.example.com", "id.example.com"),
            ("web1", "192.0.2.7", "[192.0.2.7]"),
            ("web1", "[2001:db8::7]", "[IPv6:2001:db8::7]"),
            ("web1", "localhost", "[127.0.0.1]"),
        ] {
            assert_eq!(
                choose_client_name(machine, public_host).to_string(),
                expected
            );
        }
    }

    #[tokio::test]
    async fn token_is_kept_until_the_server_fails() {
        let mut server = TestServer::start(&["AUTH PLAIN XOAUTH2"]).await;
        let token_url = start_token_endpoint().await;
        let with_secret = |secret: &str| {
            let address = server.address;
            server_at(&format!(
                "smtp://id%40example.com:{secret}@{address}?client_id=app&token_url={token_url}"
            ))
        };
        let refused = send(&with_secret("outdated"), "bob@example.com").await;
        assert!(
            matches!(&refused, Err(failure) if failure.cause.concerns_all_mails() && failure.reason.contains("invalid_client")),
            "{refused:?}"
        );
        let smtp = with_secret("s3cret");
        for (to, token) in [("bob", 1), ("closed", 1), ("bob", 2)] {
            let sent = send(&smtp, &format!("{to}@example.com")).await;
            assert_eq!(sent.is_ok(), to == "bob", "{sent:?}");
            let expected = BASE64.encode(format!(
                "user=id@example.com\x01auth=Bearer token-{token}\x01\x01"
            ));
            let conversation = server.next_conversation().await;
            assert!(
                conversation.contains(&format!("AUTH XOAUTH2 {expected}\n")),
                "{conversation}"
            );
        }
    }

    #[tokio::test]
    async fn slow_server_has_minutes_to_accept() {
        let server = TestServer::start(&[]).await;
        let smtp = server_at(&format!("smtp://{}", server.address));
        send(&smtp, "slow@example.com").await.expect("send a mail");
    }

    #[tokio::test]
    async fn errors_of_the_server_hide_the_password() {
        let (identity, _) = Identity::with_in_memory_log();
        let login = server_at("smtps://ada:open%20sesame@mail.example.com").login;
        let authentication = login.expect("find the login").prepare(&identity).await;
        let authentication = authentication.expect("prepare the login");
        // `\0ada\0open sesame` and `open sesame`
        for repeated in [
            "AGFkYQBvcGVuIHNlc2FtZQ==",
            "b3BlbiBzZXNhbWU=",
            "open sesame",
        ] {
            let shown = authentication.hide_in(&format!("unknown command: AUTH PLAIN {repeated}"));
            assert_eq!(shown, "unknown command: AUTH PLAIN (hidden)");
        }
        assert_eq!(
            authentication.hide_in("535 wrong password"),
            "535 wrong password"
        );
    }

    #[tokio::test]
    async fn password_is_sent_to_loopback_only() {
        let mut server = TestServer::start(&["AUTH PLAIN"]).await;
        let local = format!("smtp://ada:secret@{}", server.address);
        let smtp = server_at(&local);
        send(&smtp, "bob@example.com").await.expect("send a mail");
        let conversation = server.next_conversation().await;
        assert!(
            conversation.contains("AUTH PLAIN") && conversation.contains("\nHello.\n..\n"),
            "{conversation}"
        );

        let smtp = server_at(&format!("{local}?tls=required"));
        let refused = send(&smtp, "bob@example.com").await;
        assert!(
            matches!(&refused, Err(failure) if failure.cause == MailFailureCause::ServerUnusable),
            "{refused:?}"
        );
        let conversation = server.next_conversation().await;
        assert!(
            !conversation.contains("AUTH") && !conversation.contains("MAIL"),
            "{conversation}"
        );
    }

    #[tokio::test]
    async fn refused_recipient_is_a_permanent_failure() {
        let server = TestServer::start(&[]).await;
        let smtp = server_at(&format!("smtp://{}", server.address));
        match send(&smtp, "unknown@example.com").await {
            Err(failure) => {
                assert!(
                    failure.cause == MailFailureCause::UnknownRecipient
                        && failure.reason.contains("no such user"),
                    "{failure:?}"
                );
            }
            other => panic!("unexpected result: {other:?}"),
        }
        let unreachable = server_at("smtp://127.0.0.1:1");
        assert!(matches!(
            send(&unreachable, "bob@example.com").await,
            Err(failure) if failure.reason.starts_with("127.0.0.1, port 1: ")
        ));
    }
}
