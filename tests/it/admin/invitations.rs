//! Invitations: admins, their programs and operators see which are open, and end them; and they end
//! with the admin.

use super::*;

const EVE: &str = "eve@example.com";

async fn list(node: &TestNode, token: &str) -> Value {
    let request = node
        .visitor()
        .request(Method::GET, "/api/v1/invitations")
        .bearer_auth(token);
    body(request.send().await.expect("send the request")).await
}

#[tokio::test]
async fn open_invitations_are_listed_and_withdrawn() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let token = token(&node, "admin").await;
    assert!(
        root.page("/admin/invitations")
            .await
            .1
            .contains("No invitation is open")
    );
    let by_command = node
        .ask(UserRequest::invite("bob@example.com".into(), false))
        .await;
    let id = match by_command {
        Ok(ControlResponse::Invited(invitation)) => invitation.id,
        other => panic!("not invited: {other:?}"),
    };
    let invited = root
        .form("/admin/invite", &[("email", EVE), ("admin", "yes")])
        .await;
    let link = link_path(&invited.text().await.expect("read the page"), "/verify/");

    let shown = node.ask(UserRequest::Invitations { after: None }).await;
    let Ok(ControlResponse::Invitations {
        invitations,
        next: None,
    }) = shown
    else {
        panic!("no list: {shown:?}")
    };
    let [bob, eve] = &invitations[..] else {
        panic!("expected two: {invitations:?}")
    };
    assert_eq!((&bob.id, bob.admin, &bob.invited_by), (&id, false, &None));
    assert_eq!(
        (eve.email.as_str(), eve.admin, eve.invited_by.as_deref()),
        (EVE, true, Some(ROOT))
    );
    let listed = list(&node, &token).await;
    assert_eq!(
        (&listed["next"], &listed["invitations"][1]["id"]),
        (&Value::Null, &json!(eve.id))
    );
    assert_eq!(
        (
            &listed["invitations"][0]["invited_by"],
            &listed["invitations"][1]["admin"]
        ),
        (&Value::Null, &json!(true))
    );
    let (_, page) = root.page("/admin/invitations").await;
    assert!(
        page.contains(&format!("name=\"email\" value=\"{EVE}\"")),
        "{page}"
    );

    for _ in 0..2 {
        let withdrawn = root.form("/admin/invite/withdraw", &[("email", EVE)]).await;
        assert_eq!(
            redirect_target(&withdrawn),
            "/admin/invitations?did=withdraw"
        );
    }
    let refused = node
        .visitor()
        .form(&link, &[("first_name", "Eve"), ("password", PASSWORD)])
        .await;
    assert_eq!(refused.status(), StatusCode::NOT_FOUND);
    for status in [204, 404] {
        let path = format!("/api/v1/invitations/{id}");
        let request = node
            .visitor()
            .request(Method::DELETE, &path)
            .bearer_auth(&token);
        assert_eq!(
            request.send().await.expect("send the request").status(),
            status
        );
    }
    assert_eq!(list(&node, &token).await["invitations"], json!([]));
}

/// The admin's page is from before Eve used the invitation.
#[tokio::test]
async fn used_invitation_is_not_reported_as_withdrawn() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let invited = root
        .form("/admin/invite", &[("email", EVE), ("admin", "yes")])
        .await;
    let link = link_path(&invited.text().await.expect("read the page"), "/verify/");
    let used = node
        .visitor()
        .form(&link, &[("first_name", "Eve"), ("password", PASSWORD)])
        .await;
    assert_eq!(used.status(), StatusCode::SEE_OTHER);
    let refused = root.form("/admin/invite/withdraw", &[("email", EVE)]).await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    let page = refused.text().await.expect("read the page");
    assert!(
        page.to_lowercase()
            .contains("there is an account with this address already"),
        "{page}"
    );
}

/// Eve invites her private address, leaves, and wants to return with it.
#[tokio::test]
async fn former_admin_cannot_return_by_own_invitation() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person(EVE).await;
    node.ask(UserRequest::Admin {
        email: EVE.into(),
        admin: true,
    })
    .await
    .expect("make an admin");
    let invited = eve
        .form(
            "/admin/invite",
            &[("email", "eve@example.net"), ("admin", "yes")],
        )
        .await;
    let invitation = link_path(&invited.text().await.expect("read the page"), "/verify/");
    let id = account_id(&mut root).await;
    let given = eve
        .form("/admin/users/recover", &[("id", &id), ("from", "account")])
        .await;
    let link = link_path(&given.text().await.expect("read the page"), "/link/");
    assert_eq!(node.visitor().page(&link).await.0, StatusCode::OK);
    let id = account_id(&mut eve).await;
    redirect_target(&root.form("/admin/users/disable", &[("id", &id)]).await);
    for path in [&invitation, &link] {
        let mut browser = node.visitor();
        assert_eq!(browser.page(path).await.0, StatusCode::NOT_FOUND, "{path}");
        let refused = browser
            .form(
                path,
                &[("first_name", "Eve"), ("password", "another horse battery")],
            )
            .await;
        assert_eq!(refused.status(), StatusCode::NOT_FOUND, "{path}");
        assert!(!browser.is_signed_in().await);
    }
    assert!(
        root.is_signed_in().await,
        "the link has ended the sessions of another admin"
    );
}
