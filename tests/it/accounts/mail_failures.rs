//! Mail failures: what becomes of emails that the server refuses, and what `status` says about it.

use serde_json::Value;
use sojourn_store::jobs::Job;

use crate::fixtures::accounts::{fail_to_mail, node_with_mail};
use crate::harness::{TestMailbox, TestNode, eventually, tuning};

const ADA: &str = "ada@example.com";

async fn problems(node: &TestNode) -> Value {
    let status = node.run_with(&["status", "--json"], "").await.out;
    serde_json::from_str::<Value>(&status).expect("parse the status")["problems"].take()
}

#[tokio::test]
async fn refusing_every_email_is_a_problem() {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("DATA", "554 5.2.252 SendAsDenied");
    for email in [ADA, "bob@example.com", "eve@example.com"] {
        assert!(problems(&node).await[0].is_null(), "before {email}");
        fail_to_mail(&node, email).await;
    }
    // it outlasts the emails
    node.pass(10 * 86_400);
    let problem = &problems(&node).await[0];
    assert_eq!(problem["kind"], "mails_fail");
    assert!(problem.to_string().contains("SendAsDenied"), "{problem}");

    mailbox.accept_again();
    node.done(&["user", "link", ADA, "--mail"]).await;
    eventually("the problem is over", async || {
        problems(&node).await[0].is_null()
    })
    .await;
}

#[tokio::test]
async fn unknown_recipients_are_no_problem() {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("RCPT", "550 5.1.1 no such user");
    for email in [ADA, "bob@example.com", "daily@example.com"] {
        let error = fail_to_mail(&node, email).await;
        assert!(error.contains("it is not sent again"), "{error}");
    }
    node.done(&["status"]).await;
}

#[tokio::test]
async fn deferred_recipients_are_a_problem_from_three_on() {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("RCPT", "450 4.1.2 Domain not found");
    for email in [ADA, "bob@example.com", "eve@example.com"] {
        assert!(problems(&node).await[0].is_null(), "before {email}");
        fail_to_mail(&node, email).await;
        node.pass(2 * 3_600);
    }
    assert_eq!(problems(&node).await[0]["kind"], "mails_fail");
}

#[tokio::test]
async fn mistyped_domains_of_strangers_are_a_note() {
    let mailbox = TestMailbox::start().await;
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::Email);
    let settings = [
        ("mail.smtp", &*mailbox.url),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::tuned(tuning, &settings).await;
    mailbox.refuse("RCPT", "450 4.1.2 Domain not found");
    for email in ["ann@exmaple.test", "kim@exmaple.test", "zoe@exmaple.test"] {
        node.visitor().form("/recover", &[("email", email)]).await;
    }
    node.run_job(Job::Email).await;
    node.pass(2 * 3_600);
    node.run_job(Job::Email).await;
    let status = node.run_with(&["status", "--json"], "").await;
    assert_eq!(status.status, 0, "{}", status.out);
    assert!(status.out.contains("mails_delayed"), "{}", status.out);
}

#[tokio::test]
async fn server_that_defers_everything_is_a_problem() {
    for (command, answer) in [
        ("DATA", "451 4.3.0 queue file write error"),
        ("RCPT", "451 4.3.0 Temporary lookup failure"),
    ] {
        let (node, mailbox) = node_with_mail().await;
        mailbox.refuse(command, answer);
        fail_to_mail(&node, ADA).await;
        assert!(problems(&node).await[0].is_null(), "{command}");
        node.pass(2 * 3_600);
        assert_eq!(problems(&node).await[0]["kind"], "mails_fail", "{command}");
    }
}

#[tokio::test]
async fn refused_sender_is_reported_while_email_is_on() {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("MAIL", "550 5.7.1 sender not verified");
    let error = fail_to_mail(&node, ADA).await;
    assert!(error.contains("was not sent yet"), "{error}");
    assert_eq!(problems(&node).await[0]["kind"], "mails_fail");
    node.done(&["settings", "unset", "mail.smtp", "mail.from"])
        .await;
    eventually("the problem is over", async || {
        problems(&node).await[0].is_null()
    })
    .await;
}

#[tokio::test]
async fn email_waits_for_the_daily_limit() {
    let (mut node, mailbox) = node_with_mail().await;
    mailbox.refuse("DATA", "550 5.4.5 Daily user sending limit exceeded");
    fail_to_mail(&node, ADA).await;
    // a restart spares the test the pause after the failure
    node.stop().await;
    mailbox.accept_again();
    node.pass(2 * 86_400);
    node.restart().await;
    mailbox.receive(ADA, "Choose a new password").await;
}

#[tokio::test]
async fn invitation_that_was_given_up_is_sent_again() {
    const DAY_SECS: i64 = 86_400;
    for is_permanent in [true, false] {
        let mailbox = TestMailbox::start().await;
        let mut tuning = tuning::usual();
        tuning.log.unscheduled_jobs.push(Job::Email);
        let settings = [
            ("mail.smtp", &*mailbox.url),
            ("mail.from", "id@example.com"),
        ];
        let node = TestNode::tuned(tuning, &settings).await;
        let invite = async || node.import(ADA, &["--invite"]).await["invited"].take();
        if is_permanent {
            mailbox.refuse("RCPT", "550 5.1.1 no such user");
        } else {
            mailbox.refuse("RCPT", "450 4.2.0 greylisted");
        }
        assert_eq!(invite().await, 1);
        node.run_job(Job::Email).await;
        if !is_permanent {
            assert_eq!(invite().await, 0, "its email is still retried");
            node.pass(DAY_SECS + 1);
            node.run_job(Job::Email).await;
        }
        mailbox.accept_again();
        assert_eq!(invite().await, 1, "permanent: {is_permanent}");
        node.run_job(Job::Email).await;
        mailbox.receive(ADA, "Your invitation").await;
        assert_eq!(invite().await, 0, "permanent: {is_permanent}");
    }
}
