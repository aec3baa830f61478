//! The forms of the account pages: names, password and sessions.

use reqwest::{Method, StatusCode};

use super::{ADA, MISSING, look, send};
use crate::harness::{PASSWORD, TestBrowser, TestNode};

#[tokio::test]
async fn account_page_saves_names() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let done = send(
        &mut ada,
        "/account/profile",
        &[("first_name", " Ada "), ("last_name", "Porter")],
    )
    .await;
    assert_eq!(done.leads_to(), "/account?did=names");
    look(&mut ada, "/account?did=names")
        .await
        .says(200, &["Your name is saved.", "value=\"Porter\""]);
    assert_eq!(look(&mut ada, "/home").await.element("name"), "Ada Porter");
    let long = "x".repeat(101);
    let refused = send(
        &mut ada,
        "/account/profile",
        &[("first_name", &long), ("last_name", "Porter")],
    )
    .await;
    refused.says(422, &["aria-invalid=\"true\"", &long]);
    assert_eq!(look(&mut ada, "/home").await.element("name"), "Ada Porter");
}

#[tokio::test]
async fn new_password_needs_old_one_and_ends_sessions() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut other = node.visitor();
    other.sign_in(ADA, PASSWORD).await;
    let new = "another horse battery";
    let cases = [
        (
            ["wrong horse battery", new],
            403,
            "This is not your current password.",
        ),
        (["", new], 400, MISSING),
        ([PASSWORD, ""], 400, MISSING),
        ([PASSWORD, "short"], 422, "at least 8 characters"),
        ([PASSWORD, ADA], 422, "made of your email address"),
    ];
    for ([current, new], status, message) in cases {
        let page = send(
            &mut ada,
            "/account/password",
            &[("current", current), ("new", new)],
        )
        .await;
        page.says(status, &[message]);
    }
    assert!(other.is_signed_in().await);
    let done = send(
        &mut ada,
        "/account/password",
        &[("current", PASSWORD), ("new", new)],
    )
    .await;
    assert_eq!(done.leads_to(), "/account/security?did=password");
    look(&mut ada, "/account/security?did=password")
        .await
        .says(200, &["Your password has been changed"]);
    assert!(!other.is_signed_in().await);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        node.visitor().sign_in(ADA, new).await.status(),
        StatusCode::OK
    );
}

/// The session handles on the page with the sessions, in the order of the page.
async fn session_handles(visitor: &mut TestBrowser) -> Vec<String> {
    let page = look(visitor, "/account/sessions").await;
    let rows = page.text.split("data-handle=\"").skip(1);
    rows.map(|row| {
        row.split('"')
            .next()
            .expect("read the session's handle")
            .to_owned()
    })
    .collect()
}

#[tokio::test]
async fn current_session_is_listed_first() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut others = Vec::new();
    for agent in [
        "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0",
        "curl/8.5.0",
    ] {
        let mut other = node.visitor();
        let request = other
            .request(Method::POST, "/login")
            .header("user-agent", agent);
        let response = other
            .send(request.form(&[("email", ADA), ("password", PASSWORD)]))
            .await;
        assert_eq!(response.status(), StatusCode::SEE_OTHER);
        others.push(other);
    }
    let page = look(&mut ada, "/account/sessions").await;
    page.says(
        200,
        &["Firefox on Linux", "curl 8.5", "127.0.0.1", "This one"],
    );
    let listed = session_handles(&mut ada).await;
    let other_handle = look(&mut others[0], "/")
        .await
        .element("session")
        .to_owned();
    assert_eq!(
        (listed.len(), &listed[0]),
        (3, &look(&mut ada, "/").await.element("session").to_owned())
    );

    let end = format!("/account/sessions/{other_handle}/end");
    assert_eq!(
        send(&mut ada, &end, &[]).await.leads_to(),
        "/account/sessions?did=end"
    );
    assert!(!others[0].is_signed_in().await && others[1].is_signed_in().await);
    assert_eq!(
        send(&mut ada, &end, &[]).await.leads_to(),
        "/account/sessions?did=gone"
    );
    let ended = send(&mut ada, "/account/sessions/end-others", &[]).await;
    assert_eq!(ended.leads_to(), "/account/sessions?did=others");
    assert!(!others[1].is_signed_in().await && ada.is_signed_in().await);
    assert_eq!(session_handles(&mut ada).await.len(), 1);
}

#[tokio::test]
async fn users_cannot_end_sessions_of_others() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut eve = node.person("eve@example.com").await;
    let handle = look(&mut ada, "/").await.element("session").to_owned();
    let ended = send(&mut eve, &format!("/account/sessions/{handle}/end"), &[]).await;
    assert_eq!(
        ended.leads_to(),
        "/account/sessions?did=gone",
        "the response is that for an unknown session"
    );
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn ending_current_session_signs_out() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let handle = look(&mut ada, "/").await.element("session").to_owned();
    assert_eq!(
        send(&mut ada, &format!("/account/sessions/{handle}/end"), &[])
            .await
            .leads_to(),
        "/"
    );
    assert!(ada.is_signed_out() && !ada.is_signed_in().await);
}

#[tokio::test]
async fn account_page_needs_account_cookie() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    ada.cookies.retain(|(name, _)| name == "sojourn");
    look(&mut ada, "/home").await.says(200, &[]);
    assert_eq!(
        look(&mut ada, "/account").await.leads_to(),
        "/login?next=%2Faccount"
    );
    look(&mut ada, "/login?next=%2Faccount")
        .await
        .says(200, &["Password"]);
    let fields = [("current", PASSWORD), ("new", "another horse battery")];
    let refused = send(&mut ada, "/account/password", &fields).await;
    assert_eq!(refused.leads_to(), "/login?next=%2Faccount%2Fsecurity");
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK,
        "the password is unchanged"
    );
}
