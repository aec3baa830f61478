//! Recovery of accounts that have a provider, and no password.

use super::*;

const BOB: &str = "bob@example.com";

impl Site {
    /// Sends the waiting mails, and returns their kinds and whether each has a code or a one-time link.
    async fn send_mails(&self) -> Vec<(MailKind, bool)> {
        let outbox = &self.identity.outbox;
        let mut sent = Vec::new();
        for mail in outbox.due_mails().await {
            let reported = outbox.report_mail(&mail.id, Ok(())).await;
            reported.expect("report the mail");
            sent.push((mail.kind, mail.lifetime.is_some() || mail.code.is_some()));
        }
        sent
    }

    async fn ask_for_recovery(&self) -> Vec<(MailKind, bool)> {
        let accounts = &self.identity.accounts;
        let asked = accounts.request_recovery(BOB, &client(), None).await;
        asked.expect("ask for a recovery");
        self.send_mails().await
    }
}

#[tokio::test]
async fn user_of_a_provider_gets_no_password() {
    let site = site(|_| {}).await;
    let bob = site.visit(claims("7", BOB)).await;
    site.identity.enable_mail();
    let sent = site.ask_for_recovery().await;
    assert_eq!(sent, [(MailKind::SignInAtProvider, false)]);

    let administration = &site.identity.administration;
    let by_admin = administration.send_recovery_link(Actor::Operator, &user_of(&bob).id);
    by_admin.await.expect("send a link");
    assert_eq!(site.send_mails().await, [(MailKind::Recover, true)]);

    site.identity.edit_config(|all| all.providers.clear());
    assert_eq!(site.ask_for_recovery().await, [(MailKind::Recover, true)]);
}

#[tokio::test]
async fn user_of_a_former_issuer_recovers() {
    let site = site(|_| {}).await;
    site.visit(claims("7", BOB)).await;
    site.identity.enable_mail();
    site.identity
        .edit_config(|all| all.providers[0].name = "renamed".into());
    let sent = site.ask_for_recovery().await;
    assert_eq!(sent, [(MailKind::SignInAtProvider, false)]);

    site.identity.edit_config(|all| {
        all.providers[0].name = "corp".into();
        all.providers[0].issuer = "https://new.invalid".into();
    });
    assert_eq!(site.ask_for_recovery().await, [(MailKind::Recover, true)]);
}

#[tokio::test]
async fn owner_of_an_unverified_address_still_recovers() {
    let site = site(|config| config.trust_email = true).await;
    site.visit(json!({"sub": "7", "email": BOB, "email_verified": false}))
        .await;
    site.identity.enable_mail();
    assert_eq!(site.ask_for_recovery().await, [(MailKind::Recover, true)]);
}
