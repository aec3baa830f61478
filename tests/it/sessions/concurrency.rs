//! Concurrency: a session that has ended stays ended, whatever other requests run at the same time.

use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::future::join_all;
use reqwest::StatusCode;
use serde_json::json;
use sojourn_control::{ControlResponse, SessionRequest, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestNode, tuning};

const ADA: &str = "ada@example.com";
const ROUNDS: usize = 30;

async fn signed_in(node: &TestNode) -> TestBrowser {
    let mut visitor = node.visitor();
    assert_eq!(
        visitor.sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
    visitor
}

/// Six clients read and write one session until it has ended, and send three more requests then.
async fn use_session(session: &TestBrowser, is_ended: &AtomicBool) {
    let writers = (0..6).map(|n| async move {
        let mut remaining = 3;
        for write in n.. {
            // a new copy for each request, so that no cookie of a new session replaces the ended
            // one
            let mut visitor = session.clone();
            let status = match write % 3 {
                0 => visitor
                    .patch(&json!({format!("m{n}"): write}))
                    .await
                    .status(),
                1 => visitor.form("/pour", &[]).await.status(),
                _ => visitor.get("/profile").await.status(),
            };
            assert!(!status.is_server_error(), "{status}");
            remaining -= i32::from(is_ended.load(Ordering::Relaxed));
            if remaining == 0 {
                break;
            }
        }
    });
    join_all(writers).await;
}

#[tokio::test]
async fn sign_out_wins_over_concurrent_writes() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    for round in 0..ROUNDS {
        let session = signed_in(&node).await;
        // long enough after the last use that every read extends the session
        node.pass(61);
        let mut browser = session.clone();
        let is_ended = AtomicBool::new(false);
        let sign_out = async {
            assert!(browser.is_signed_in().await);
            assert_eq!(
                browser.post("/api/v1/signout", &json!({})).await.status(),
                StatusCode::NO_CONTENT
            );
            is_ended.store(true, Ordering::Relaxed);
            // after the response, no request may find the session
            assert!(!session.clone().is_signed_in().await, "round {round}");
        };
        tokio::join!(use_session(&session, &is_ended), sign_out);
        assert!(
            !session.clone().is_signed_in().await && session.clone().session().await.is_none(),
            "round {round}"
        );
    }
    // by now the leader has decided on the queued extensions too
    node.pass(1);
    assert_eq!(session_count(&node).await, 0);
}

#[tokio::test]
async fn revocation_wins_over_concurrent_writes() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    for round in 0..ROUNDS / 3 {
        let mut session = signed_in(&node).await;
        node.pass(61);
        let handle = session.session().await.expect("find the session")["id"]
            .as_str()
            .expect("read the session's handle")
            .to_owned();
        let is_ended = AtomicBool::new(false);
        let end = async {
            let request = match round % 2 {
                0 => SessionRequest::Revoke { id: handle },
                _ => SessionRequest::RevokeUser { email: ADA.into() },
            };
            assert!(node.ask(request).await.is_ok());
            is_ended.store(true, Ordering::Relaxed);
            assert!(!session.clone().is_signed_in().await, "round {round}");
        };
        tokio::join!(use_session(&session, &is_ended), end);
        assert!(!session.clone().is_signed_in().await, "round {round}");
    }
    assert_eq!(session_count(&node).await, 0);
}

#[tokio::test]
async fn password_change_ends_concurrent_sign_ins() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    node.visitor().sign_up(ADA).await;
    let mut current = PASSWORD.to_owned();
    for round in 0..ROUNDS / 3 {
        let mut owner = node.visitor();
        assert_eq!(owner.sign_in(ADA, &current).await.status(), StatusCode::OK);
        let next = format!("a new password of round {round}");
        let change = json!({"current_password": current, "new_password": next});
        let change = async { owner.post("/api/v1/password", &change).await.status() };
        // attackers with the old password sign in until it is refused
        let thieves = join_all((0..3).map(|_| {
            let node = &node;
            let stolen = current.clone();
            async move {
                let mut thieves = Vec::new();
                loop {
                    let mut thief = node.visitor();
                    if thief.sign_in(ADA, &stolen).await.status() != StatusCode::OK {
                        return thieves;
                    }
                    thieves.push(thief);
                }
            }
        }));
        let (changed, thieves) = tokio::join!(change, thieves);
        assert_eq!(changed, StatusCode::NO_CONTENT);
        for mut thief in thieves.into_iter().flatten() {
            assert!(
                !thief.is_signed_in().await,
                "round {round}: a session of the old password survived"
            );
        }
        assert!(owner.is_signed_in().await);
        current = next;
        // let the limit on wrong passwords expire
        node.pass(3_600);
    }
}

#[tokio::test]
async fn disabling_account_ends_concurrent_sign_ins() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    node.visitor().sign_up(ADA).await;
    for round in 0..ROUNDS / 3 {
        let disable = async {
            assert!(
                node.ask(UserRequest::Disable { email: ADA.into() })
                    .await
                    .is_ok()
            )
        };
        let attempts = join_all((0..4).map(|_| {
            let mut visitor = node.visitor();
            async move {
                visitor.sign_in(ADA, PASSWORD).await;
                visitor
            }
        }));
        let ((), visitors) = tokio::join!(disable, attempts);
        assert!(
            node.ask(UserRequest::Enable { email: ADA.into() })
                .await
                .is_ok()
        );
        for mut visitor in visitors {
            assert!(
                !visitor.is_signed_in().await,
                "round {round}: a session from before the account was disabled"
            );
        }
        node.pass(3_600);
    }
    signed_in(&node).await;
}

#[tokio::test]
async fn only_one_of_two_password_changes_succeeds() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    node.visitor().sign_up(ADA).await;
    let changes = join_all((0..2).map(|n| {
        let mut visitor = node.visitor();
        async move {
            visitor.sign_in(ADA, PASSWORD).await;
            let new = format!("the password of number {n}");
            let change = json!({"current_password": PASSWORD, "new_password": new});
            (
                visitor.post("/api/v1/password", &change).await.status(),
                new,
            )
        }
    }));
    let results = changes.await;
    let succeeded: Vec<_> = results
        .iter()
        .filter(|(status, _)| *status == StatusCode::NO_CONTENT)
        .collect();
    assert_eq!(succeeded.len(), 1, "{results:?}");
    assert_eq!(
        node.visitor().sign_in(ADA, &succeeded[0].1).await.status(),
        StatusCode::OK
    );
}

/// How many sessions of the account an operator sees.
async fn session_count(node: &TestNode) -> usize {
    let list = node
        .ask(SessionRequest::List {
            user: Some(ADA.into()),
            after: None,
        })
        .await;
    match list {
        Ok(ControlResponse::Sessions { sessions, .. }) => sessions.len(),
        other => panic!("{other:?}"),
    }
}
