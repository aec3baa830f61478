//! Links: each works once, for the account as it was, and leads to us.

use futures_util::future::join_all;
use reqwest::header::HOST;
use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_control::protocol::{Invitation, Password, UserAddRequest};
use sojourn_control::{ControlResponse, UserRequest};

use super::{ADA, NEW_PASSWORD, PUBLIC_URL};
use crate::fixtures::devices::Passkey;
use crate::harness::{PASSWORD, TestCluster, TestMailbox, TestNode, body, tuning};

const BOB: &str = "bob@example.com";

/// The path of a link that a command has printed.
async fn print_link(node: &TestNode, request: UserRequest) -> String {
    match node.ask(request).await {
        Ok(ControlResponse::Link(link) | ControlResponse::Invited(Invitation { link, .. })) => {
            link.url.replace(PUBLIC_URL, "")
        }
        other => panic!("the link was not created: {other:?}"),
    }
}

/// Uses a link on all nodes at the same time, each time with another password. Returns how many
/// have accepted it.
async fn count_accepted(cluster: &TestCluster, path: &str) -> usize {
    let attempts = cluster.nodes.iter().enumerate().map(|(n, node)| {
        let mut visitor = node.visitor();
        let password = format!("the password of attempt {n}");
        async move {
            visitor
                .form(path, &[("first_name", "Zoe"), ("password", &password)])
                .await
                .status()
        }
    });
    let statuses = join_all(attempts).await;
    assert!(
        statuses.iter().all(|status| !status.is_server_error()),
        "{path}: {statuses:?}"
    );
    statuses
        .iter()
        .filter(|status| **status == StatusCode::SEE_OTHER)
        .count()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_link_works_once_on_three_nodes() {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let cluster = TestCluster::tuned(
        3,
        tuning::real_costs(),
        &[&[("public_url", PUBLIC_URL)][..], &mail].concat(),
    )
    .await;
    let [one, two, three] = &cluster.nodes[..] else {
        panic!("the cluster has three nodes")
    };

    // two links for the first admin, which two people open at the same time
    let other_link = print_link(two, UserRequest::Link { email: BOB.into() }).await;
    let fields = |email| {
        [
            ("email", email),
            ("password", PASSWORD),
            ("first_name", "A"),
            ("last_name", "B"),
        ]
    };
    let sign_up =
        async |node: &TestNode, link: &str, email| node.visitor().form(link, &fields(email)).await;
    let first_link = one.first_admin_path();
    let (first, second) = tokio::join!(
        sign_up(one, &first_link, ADA),
        sign_up(three, &other_link, BOB)
    );
    let are_admins = [first, second].map(|response| response.status() == StatusCode::SEE_OTHER);
    assert_ne!(
        are_admins[0], are_admins[1],
        "how many first admins there are"
    );

    two.visitor()
        .form("/signup", &[("email", "zoe@example.com")])
        .await;
    let sign_up = mailbox
        .receive("zoe@example.com", "Create your account")
        .await;
    assert_eq!(
        count_accepted(&cluster, sign_up.path()).await,
        1,
        "the sign-up"
    );
    let invitation = print_link(three, UserRequest::invite("eve@example.com".into(), false)).await;
    assert_eq!(
        count_accepted(&cluster, &invitation).await,
        1,
        "the invitation"
    );
    one.visitor()
        .form("/recover", &[("email", "zoe@example.com")])
        .await;
    let recovery = mailbox
        .receive("zoe@example.com", "Choose a new password")
        .await;
    assert_eq!(
        count_accepted(&cluster, recovery.path()).await,
        1,
        "the recovery"
    );
    assert_eq!(one.status().await.users, 3);
}

#[tokio::test]
async fn mailed_links_end_with_a_new_password() {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&[&[("public_url", PUBLIC_URL)][..], &mail].concat()).await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    for (to, subject) in [
        // first, while the browser is signed in by a mailed link, which this needs
        ("ada@example.net", "Confirm your new email address"),
        (ADA, "Confirm your new passkey"),
        (ADA, "Choose a new password"),
    ] {
        match subject {
            "Confirm your new passkey" => drop(Passkey::add(&mut ada).await),
            "Choose a new password" => drop(ada.form("/recover", &[("email", ADA)]).await),
            _ => drop(ada.post("/api/v1/email", &json!({"email": to})).await),
        }
        let mail = mailbox.receive(to, subject).await;
        assert_eq!(
            ada.get(mail.path()).await.status(),
            StatusCode::OK,
            "{subject}"
        );

        let password = Password(NEW_PASSWORD.to_owned());
        node.ask(UserRequest::SetPassword {
            email: ADA.into(),
            password,
        })
        .await
        .expect("set a password");
        ada = node.visitor();
        assert_eq!(
            ada.sign_in(ADA, NEW_PASSWORD).await.status(),
            StatusCode::OK
        );
        assert_eq!(
            ada.get(mail.path()).await.status(),
            StatusCode::NOT_FOUND,
            "{subject}"
        );
        let used = ada.form(mail.path(), &[("password", PASSWORD)]).await;
        assert_eq!(used.status(), StatusCode::NOT_FOUND, "{subject}");
    }
}

#[tokio::test]
async fn mailed_links_lead_to_the_public_address() {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&[&[("public_url", PUBLIC_URL)][..], &mail].concat()).await;
    let stranger = node.visitor();
    for (header, value) in [
        (HOST.as_str(), "evil.example"),
        ("x-forwarded-host", "evil.example"),
        ("forwarded", "host=evil.example"),
        ("x-original-url", "https://evil.example/"),
    ] {
        let request = stranger
            .request(Method::POST, "/signup")
            .form(&[("email", ADA)])
            .header(header, value);
        request.send().await.expect("send the request");
        let mail = mailbox.receive(ADA, "Create your account").await;
        assert!(
            mail.text.contains("http://localhost:3000/verify/"),
            "{header}: {}",
            mail.text
        );
        assert!(!mail.text.contains("evil"), "{header}: {}", mail.text);
    }
}

#[tokio::test]
async fn no_way_gives_an_address_to_two_accounts() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    node.add_account(ADA).await;
    let mut bob = node.approved(BOB).await;
    for spelling in ["ADA@example.com", " ada@Example.COM ", "ada@EXAMPLE.com"] {
        let form = json!({"email": spelling, "password": PASSWORD, "first_name": "Eve", "last_name": "Porter"});
        assert_eq!(
            node.visitor().post("/api/v1/signup", &form).await.status(),
            StatusCode::CONFLICT,
            "{spelling}"
        );
        let changed = bob.post("/api/v1/email", &json!({"email": spelling})).await;
        assert_eq!(changed.status(), StatusCode::CONFLICT, "{spelling}");
        let account = UserAddRequest {
            email: spelling.into(),
            admin: false,
            password: None,
            ..UserAddRequest::default()
        };
        let rows = json!({"id": "eve", "email": spelling}).to_string();
        assert_eq!(node.import(&rows, &[]).await["added"], 0, "{spelling}");
        for request in [
            UserRequest::Add(account),
            UserRequest::invite(spelling.into(), true),
        ] {
            let response = node.ask(request).await;
            assert!(response.is_err(), "{spelling}: {response:?}");
        }
    }
    assert_eq!(node.status().await.users, 2);
    assert_eq!(body(bob.get("/api/v1/account").await).await["email"], BOB);
}
