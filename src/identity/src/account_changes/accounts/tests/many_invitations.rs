//! An import that invites more people than the mail server takes at once.

use sojourn_base::limits::{IMPORT_MAILS_WAITING_MAX, IMPORT_OP_USERS_MAX};

use super::*;
use crate::{EarlierRows, ImportOptions, ImportRow, Invite};

async fn invite_chunk(identity: &Identity, chunk: usize) -> Result<()> {
    let row = |n| ImportRow {
        email: format!("person{chunk}.{n}@example.com"),
        ..ImportRow::default()
    };
    let rows = (0..IMPORT_OP_USERS_MAX).map(row).collect();
    let options = ImportOptions {
        invite: Invite::Once,
        ..ImportOptions::default()
    };
    let mut earlier = EarlierRows::default();
    identity
        .import
        .import_accounts(rows, &options, &mut earlier)
        .await
        .map(|_| ())
}

#[tokio::test(start_paused = true)]
async fn import_waits_for_the_outbox_and_goes_last() {
    let (identity, _) = with_ada().await;
    let chunks = IMPORT_MAILS_WAITING_MAX / IMPORT_OP_USERS_MAX;
    for chunk in 0..chunks {
        invite_chunk(&identity, chunk).await.expect("invite people");
    }
    let accounts = identity
        .administration
        .count_accounts()
        .await
        .expect("count the accounts");
    let stopped = invite_chunk(&identity, chunks).await;
    assert!(matches!(stopped, Err(Error::Conflict(_))), "{stopped:?}");
    assert_eq!(
        identity
            .administration
            .count_accounts()
            .await
            .expect("count the accounts"),
        accounts
    );

    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask for a link");
    let send_some = async {
        let mails = identity.outbox.due_mails().await;
        assert_eq!(mails[0].kind, MailKind::Recover);
        for mail in mails {
            identity
                .outbox
                .report_mail(&mail.id, Ok(()))
                .await
                .expect("report the mail");
        }
    };
    let (continued, ()) = tokio::join!(invite_chunk(&identity, chunks), send_some);
    continued.expect("invite the rest");
}
