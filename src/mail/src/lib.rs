//! Mail: sends what `identity` has queued, through the operator's mail server.
//!
//! No other crate speaks SMTP.
//!
//! Every node runs this crate, but `identity` hands out emails only on the leader. For each email:
//!
//! 1. `identity::outbox` decides what to write, and makes the link.
//! 2. `message` renders the texts that `wording` names, as plain text and as HTML.
//! 3. `smtp` delivers it, and `login` authenticates to the server. `refusal` interprets its errors,
//!    and `limited_stream` limits its replies. `sojourn dev` has an `inbox` instead.
//! 4. `identity` records the result in the log: the email is removed, or retried later.
//!
//! # Decisions
//!
//! - **At least once.** An email whose delivery could not be recorded may be sent again, by another
//!   leader. All copies have the same Message-ID.
//! - **One email at a time, each over its own connection.** This limits the load on the mail server
//!   and keeps the code simple. The cost: a few emails a second at most.
//! - **The outbox is polled.** This needs no channel from the log to this crate, and costs one
//!   look at an empty list twice a second.

mod alert;
mod inbox;
mod limited_stream;
mod login;
mod message;
mod refusal;
mod smtp;
#[cfg(test)]
mod test_server;
mod wording;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::config::{Config, MailConfig};
use sojourn_base::error::{Error, Result};
use sojourn_base::logging::LogLimit;
use sojourn_identity::{
    BoxFuture, Identity, MailFailure, MailFailureCause, RenderableMail, Worker,
};
use tokio::sync::watch;
use tokio::time::Instant;

pub use alert::AlertMailer;
pub use inbox::{Inbox, ReceivedEmail};
pub use message::AlertEmail;
use message::Sender;
pub use smtp::MailStage;
use smtp::SmtpServer;

/// Pause after a failure that concerns all mails.
const SERVER_PAUSE: Duration = Duration::from_secs(15);
/// Age up to which prepared mails are sent. Later, their links have lost time, and another node may
/// lead and have sent them.
const BATCH_AGE_MAX: Duration = Duration::from_secs(10);
/// How often an unreachable server is logged.
const SERVER_LOG_INTERVAL: Duration = Duration::from_secs(300);

/// Time for a test email. The admin's request must be answered within `limits::REQUEST_TIMEOUT`.
const TEST_TIMEOUT: Duration = Duration::from_secs(20);

/// How mails are sent.
pub struct MailSettings {
    transport: Transport,
    sender: Sender,
}

enum Transport {
    Smtp(Box<SmtpServer>),
    Inbox(Inbox),
}

impl MailSettings {
    /// The settings, or `None` if no mail server is configured.
    ///
    /// # Errors
    /// `Internal` if they cannot be used.
    pub fn new(config: &Config) -> Result<Option<Self>> {
        let mail = config.mail.as_ref();
        mail.map(|mail| Self::with_server(mail, config)).transpose()
    }

    /// Settings with which every email goes to this inbox.
    ///
    /// # Errors
    /// As for [`MailSettings::new`].
    pub fn with_inbox(inbox: Inbox, config: &Config) -> Result<Self> {
        let mail = MailConfig {
            smtp: String::new(),
            from: "dev@example.com".to_owned(),
        };
        Ok(Self {
            transport: Transport::Inbox(inbox),
            sender: Sender::new(&mail, &config.branding, &config.languages)?,
        })
    }

    fn with_server(mail: &MailConfig, config: &Config) -> Result<Self> {
        Ok(Self {
            transport: Transport::Smtp(Box::new(smtp_server(mail, config)?)),
            sender: Sender::new(mail, &config.branding, &config.languages)?,
        })
    }
}

fn smtp_server(mail: &MailConfig, config: &Config) -> Result<SmtpServer> {
    let ca_file = config.outbound_ca.as_deref();
    SmtpServer::new(&mail.smtp, config.public_url.host(), ca_file)
}

/// Where a test email failed, and what the server answered. The answer contains no secret.
#[derive(Debug)]
pub struct TestFailure {
    pub stage: MailStage,
    pub answer: String,
}

/// Sends a test email at once, from this node and without the outbox. `mail` need not be saved.
///
/// # Errors
/// Where and why it failed.
pub async fn send_test(
    identity: &Identity,
    mail: &MailConfig,
    to: &str,
) -> Result<(), TestFailure> {
    let config = identity.config.snapshot();
    let mut stage = MailStage::Connect;
    let sending = async {
        let server = smtp_server(mail, &config).map_err(|e| e.to_string())?;
        let sender = Sender::new(mail, &config.branding, &config.languages);
        let message = sender.and_then(|it| it.build_test(to, &config.public_url.to_string()));
        let message = message.map_err(|e| e.to_string())?;
        let sent = server.send_in_stages(&message, identity, &mut stage);
        sent.await.map_err(|failure| failure.reason)
    };
    let sent = tokio::time::timeout(TEST_TIMEOUT, sending).await;
    let sent = sent.unwrap_or_else(|_| Err("the server does not answer in time".to_owned()));
    sent.map_err(|answer| TestFailure { stage, answer })
}

/// The settings as they change; `None` while no mail server is configured.
pub type CurrentSettings = watch::Receiver<Option<Arc<MailSettings>>>;

/// Sends the queued emails. One that is being sent when the node stops may be sent again after the
/// next start.
pub struct Mailer {
    identity: Arc<Identity>,
    settings: CurrentSettings,
    /// Results that the log has not accepted yet, by the ids of the mails. These mails must not be
    /// sent again.
    unreported: HashMap<String, Result<(), MailFailure>>,
    server_log_limit: LogLimit,
    /// The end of the pause after a failure of the mail server.
    paused_until: Instant,
}

impl Worker for Mailer {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.send_due_mails())
    }

    /// Another server need not wait for the pause of this one.
    fn is_urgent(&self) -> bool {
        self.settings.has_changed().unwrap_or(false)
    }
}

impl Mailer {
    pub fn new(identity: Arc<Identity>, settings: CurrentSettings) -> Self {
        Self {
            identity,
            settings,
            unreported: HashMap::new(),
            server_log_limit: LogLimit::new(SERVER_LOG_INTERVAL),
            paused_until: Instant::now(),
        }
    }

    /// A failure of the mail server is no error of the job, because the outbox records it.
    async fn send_due_mails(&mut self) -> Result<()> {
        if Instant::now() < self.paused_until && !self.is_urgent() {
            return Ok(());
        }
        self.paused_until = Instant::now();
        let mut reported = self.report_results().await;
        let Some(settings) = self.settings.borrow_and_update().clone() else {
            return reported.and(self.identity.outbox.end_mail_outage().await);
        };
        let (mails, prepared) = self.identity.outbox.prepare_due_mails().await;
        let prepared_at = Instant::now();
        for mail in mails {
            if prepared_at.elapsed() > BATCH_AGE_MAX {
                break;
            }
            if self.unreported.contains_key(&mail.id) {
                continue;
            }
            let result = self.send(&mail, &settings).await;
            let must_pause = result
                .as_ref()
                .is_err_and(|failure| failure.cause.concerns_all_mails());
            self.unreported.insert(mail.id, result);
            reported = self.report_results().await;
            if must_pause {
                self.paused_until = Instant::now() + SERVER_PAUSE;
                break;
            }
        }
        prepared.and(reported)
    }

    async fn send(
        &self,
        mail: &RenderableMail,
        settings: &MailSettings,
    ) -> Result<(), MailFailure> {
        let unusable = |e: Error| MailFailure {
            reason: e.to_string(),
            // the address is the only part that differs between mails
            cause: MailFailureCause::UnknownRecipient,
        };
        let server = match &settings.transport {
            Transport::Smtp(server) => server,
            Transport::Inbox(inbox) => {
                inbox.receive(mail, settings.sender.render_mail(mail).map_err(unusable)?);
                return Ok(());
            }
        };
        let message = settings.sender.build_message(mail).map_err(unusable)?;
        let id = &mail.id;
        let kind = mail.kind;
        let Err(failure) = server.send(&message, &self.identity).await else {
            tracing::info!(id, ?kind, "a mail was sent");
            return Ok(());
        };
        // servers repeat the address, which the log must not contain
        let reason = failure.reason.replace(&mail.to, "the recipient");
        if !failure.cause.concerns_all_mails() {
            tracing::warn!(id, ?kind, reason, "a mail could not be sent");
        } else if let Some(left_out) = self.server_log_limit.allow() {
            tracing::warn!(
                reason,
                left_out,
                "the mail server cannot be used; mails wait"
            );
        }
        Err(failure)
    }

    /// Reports results to the log. Those that it does not accept now are reported again later.
    async fn report_results(&mut self) -> Result<()> {
        let mut reported = Ok(());
        for (id, result) in std::mem::take(&mut self.unreported) {
            if let Err(error) = self.identity.outbox.report_mail(&id, result.clone()).await {
                self.unreported.insert(id, result);
                reported = Err(error);
            }
        }
        reported
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::{Setting, SettingsFile, SettingsSources};
    use sojourn_identity::{Client, DeviceCookie, MailKind, MailLinkPurpose};
    use sojourn_store::decide::Op;

    use super::test_server::TestServer;
    use super::*;

    fn settings(server: &TestServer) -> CurrentSettings {
        let smtp = format!("smtp://{}", server.address);
        let flags = vec![
            (Setting::MailSmtp, smtp, "--smtp"),
            (
                Setting::MailFrom,
                "Example <id@example.com>".to_owned(),
                "--from",
            ),
        ];
        let file = SettingsFile::Optional("/nonexistent".into());
        let sources = SettingsSources {
            file,
            environment: Vec::new(),
            flags,
        };
        let config = Config::load(&sources).expect("load the settings");
        let settings = MailSettings::new(&config).expect("use the settings");
        watch::channel(settings.map(Arc::new)).1
    }

    #[tokio::test]
    async fn queued_mail_arrives_with_working_link() {
        let mut server = TestServer::start(&[]).await;
        let (identity, _) = Identity::with_in_memory_log();
        identity.enable_mail();
        let identity = Arc::new(identity);
        let mut mailer = Mailer::new(identity.clone(), settings(&server));
        let address = [192, 0, 2, 7].into();
        let client = Client {
            language: None,
            remember: None,
            address,
            user_agent: String::new(),
            device_cookie: DeviceCookie::default(),
        };
        identity
            .accounts
            .request_sign_up("Ada@example.org", &client, None)
            .await
            .expect("ask for a link");
        mailer.run().await.expect("send the email");

        let mail = server.next_conversation().await;
        assert!(mail.contains("RCPT TO:<ada@example.org>"), "{mail}");
        let (_, token) = mail.split_once("/verify/").expect("find the link");
        let token = token.lines().next().expect("read the link");
        let link = identity
            .accounts
            .read_mail_link(token)
            .await
            .expect("open the link");
        assert_eq!(
            (link.purpose, link.email.as_str()),
            (MailLinkPurpose::SignUp, "ada@example.org")
        );
    }

    #[tokio::test]
    async fn mail_is_not_repeated_before_its_result_is_recorded() {
        let mut server = TestServer::start(&[]).await;
        let (identity, log) = Identity::with_in_memory_log();
        identity.enable_mail();
        let identity = Arc::new(identity);
        identity
            .outbox
            .queue_mail(MailKind::Approved, "ada@example.org", None)
            .await
            .expect("queue a mail");
        let mut mailer = Mailer::new(identity, settings(&server));
        log.refuse_ops(|op| matches!(op, Op::UpdateMail { .. }));
        for _ in 0..3 {
            assert!(mailer.run().await.is_err(), "the result is not recorded");
        }
        log.refuse_ops(|_| false);
        mailer.run().await.expect("record the result");
        assert!(
            mailer.unreported.is_empty() && mailer.identity.outbox.due_mails().await.is_empty()
        );
        assert!(
            server
                .next_conversation()
                .await
                .contains("Subject: Your account at Sojourn was approved")
        );
        let another =
            tokio::time::timeout(Duration::from_millis(100), server.next_conversation()).await;
        assert!(another.is_err(), "the mail was sent twice");
    }
}
