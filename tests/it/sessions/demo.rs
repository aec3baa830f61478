//! Demo: a counter in the session. Pouring creates a session, viewing the panel does
//! not.

use reqwest::StatusCode;
use reqwest::header::{LOCATION, SET_COOKIE};
use sojourn_control::SessionRequest;

use crate::harness::{TestBrowser, TestNode};

async fn pour(visitor: &mut TestBrowser) {
    let response = visitor.form("/pour", &[]).await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (StatusCode::SEE_OTHER, &"/".parse().unwrap())
    );
}

async fn panel(visitor: &mut TestBrowser) -> String {
    let (status, page) = visitor.page("/").await;
    assert_eq!(status, StatusCode::OK);
    page
}

#[tokio::test]
async fn viewing_panel_creates_no_session() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let response = visitor.get("/").await;
    assert!(!response.headers().contains_key(SET_COOKIE));
    let page = panel(&mut visitor).await;
    assert!(
        page.contains("id=\"no-session\"") && page.contains("<span id=\"beers\">0</span>"),
        "{page}"
    );
    assert_eq!(node.status().await.sessions, 0);
}

#[tokio::test]
async fn pours_are_counted_in_one_session() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    for poured in 1..=7 {
        pour(&mut visitor).await;
        let page = panel(&mut visitor).await;
        assert!(
            page.contains(&format!("<span id=\"beers\">{poured}</span>")),
            "{page}"
        );
        assert!(page.contains("<strong id=\"beer\">"), "the beer has a name");
    }
    assert_eq!(node.status().await.sessions, 1);
    let session = visitor.session().await.expect("read the session");
    assert_eq!(
        (&session["authenticated"], &session["data"]["beers"]),
        (&false.into(), &7.into())
    );
}

#[tokio::test]
async fn panel_shows_handle_and_expiry_without_id() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    pour(&mut visitor).await;
    node.pass(10);
    let page = panel(&mut visitor).await;
    let session = visitor.session().await.expect("read the session");
    assert!(
        page.contains(session["id"].as_str().expect("read the handle")) && page.contains("3590"),
        "{page}"
    );
    assert!(!page.contains(visitor.sid()));
}

#[tokio::test]
async fn signed_in_user_pours_into_own_session() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    let before = ada.sid().to_owned();
    pour(&mut ada).await;
    assert_eq!(ada.sid(), before);
    let page = panel(&mut ada).await;
    assert!(
        page.contains("Ada Stout") && page.contains("<span id=\"beers\">1</span>"),
        "{page}"
    );
}

#[tokio::test]
async fn concurrent_pours_are_all_counted() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    pour(&mut visitor).await;
    let pours = (0..30).map(|_| {
        let mut visitor = visitor.clone();
        async move { pour(&mut visitor).await }
    });
    futures_util::future::join_all(pours).await;
    assert_eq!(
        visitor.session().await.expect("read the session")["data"]["beers"],
        31
    );
}

#[tokio::test]
async fn pour_after_revocation_begins_anonymous_session() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    pour(&mut ada).await;
    let ended = node
        .ask(SessionRequest::RevokeUser {
            email: "ada@example.com".into(),
        })
        .await;
    assert!(ended.is_ok(), "{ended:?}");
    let before = ada.sid().to_owned();
    pour(&mut ada).await;
    assert_ne!(ada.sid(), before);
    let session = ada.session().await.expect("read the session");
    assert_eq!(
        (&session["authenticated"], &session["data"]["beers"]),
        (&false.into(), &1.into())
    );
}
