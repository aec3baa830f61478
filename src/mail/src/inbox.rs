//! Inbox: the emails of `sojourn dev`, which stay in memory instead of going to an SMTP server.

use std::collections::VecDeque;

use serde::Serialize;
use sojourn_base::limits::DEV_EMAILS_MAX;
use sojourn_identity::RenderableMail;
use tokio::sync::watch;

use super::message::RenderedMail;

#[derive(Clone, Serialize)]
pub struct ReceivedEmail {
    /// Rises from 1 after each start.
    pub id: u64,
    pub to: String,
    pub subject: String,
    pub text: String,
    pub link: String,
    pub code: Option<String>,
}

/// The newest emails. Its clones share them.
#[derive(Clone, Default)]
pub struct Inbox(watch::Sender<VecDeque<ReceivedEmail>>);

impl Inbox {
    pub(super) fn receive(&self, mail: &RenderableMail, rendered: RenderedMail) {
        self.0.send_modify(|emails| {
            let id = emails.back().map_or(0, |last| last.id) + 1;
            if emails.len() == DEV_EMAILS_MAX {
                emails.pop_front();
            }
            emails.push_back(ReceivedEmail {
                id,
                to: mail.to.clone(),
                subject: rendered.subject,
                text: rendered.plain,
                link: mail.link.clone(),
                code: mail.code.clone(),
            });
        });
    }

    /// Waits for an email with a higher id than `after`, and returns all of those, the oldest first.
    pub async fn wait_for(&self, to: Option<&str>, after: u64) -> Vec<ReceivedEmail> {
        let is_wanted = |it: &ReceivedEmail| it.id > after && to.is_none_or(|to| it.to == to);
        let mut receiver = self.0.subscribe();
        let emails = receiver.wait_for(|all| all.iter().any(is_wanted)).await;
        let emails = emails.expect("the inbox holds the sender");
        emails.iter().filter(|it| is_wanted(it)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use sojourn_identity::MailKind;

    use super::*;

    #[tokio::test]
    async fn inbox_keeps_only_the_newest_emails() {
        let inbox = Inbox::default();
        let mail = RenderableMail {
            id: String::new(),
            to: "ada@example.com".into(),
            kind: MailKind::Approved,
            link: String::new(),
            lifetime: None,
            code: None,
            factor: None,
            details: Vec::new(),
            app_title: String::new(),
            language: String::new(),
        };
        for _ in 0..=DEV_EMAILS_MAX {
            inbox.receive(&mail, RenderedMail::default());
        }
        let emails = inbox.wait_for(Some("ada@example.com"), 0).await;
        assert_eq!(emails.len(), DEV_EMAILS_MAX);
        assert_eq!(emails[0].id, 2);
        let newest = emails[DEV_EMAILS_MAX - 1].id;
        assert!(inbox.wait_for(None, newest).now_or_never().is_none());
        let of_bob = inbox.wait_for(Some("bob@example.com"), 0);
        assert!(of_bob.now_or_never().is_none());
    }
}
