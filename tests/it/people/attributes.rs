//! Attributes: who changes them, and who learns them.

use reqwest::StatusCode;
use serde_json::{Value, json};

use super::{ADA, admin, claims, node, proxy_headers};
use crate::fixtures::openid::client::TestApp;
use crate::harness::{TestBrowser, TestNode, body, free_address};

/// A browser of Ada, who has all attributes.
async fn ada(node: &TestNode) -> TestBrowser {
    let browser = node.approved(ADA).await;
    let file =
        format!("email,Department,Employee number,Phone at work\n{ADA},Büro,007,+49 30 12\n");
    assert_eq!(node.import(file, &[]).await["changed"], 1);
    browser
}

#[tokio::test]
async fn services_learn_what_the_settings_say() {
    let node = node().await;
    let mut ada = ada(&node).await;
    let all = json!({"department": "Büro", "employee_number": "007", "phone": "+49 30 12"});
    assert_eq!(body(ada.get("/profile").await).await["attributes"], all);
    assert_eq!(
        body(ada.get("/api/v1/account").await).await["attributes"],
        all
    );

    let headers = proxy_headers(&ada, "/api/authz/auth-request").await;
    assert_eq!(headers["remote-department"], "B%C3%BCro");
    assert_eq!(
        headers
            .keys()
            .filter(|name| name.as_str().starts_with("remote-"))
            .count(),
        6
    );
    // a proxy overwrites what the client has sent only with a header that is present
    let bob = node.approved("bob@example.com").await;
    assert_eq!(
        proxy_headers(&bob, "/api/authz/auth-request").await["remote-department"],
        ""
    );

    let app = TestApp::add(&node, "wiki").await;
    assert_eq!(
        claims(&app, &mut ada, "openid email")
            .await
            .get("department"),
        None
    );
    let claims = claims(&app, &mut ada, "openid profile").await;
    assert_eq!(claims["department"], "Büro");
    assert!(!claims.to_string().contains("\"007\""), "{claims}");
    assert!(ada.page("/account/apps").await.1.contains("Department"));
}

#[tokio::test]
async fn claims_have_the_type_of_their_attribute() {
    let node = node().await;
    let mut ada = ada(&node).await;
    let app = TestApp::add(&node, "wiki").await;
    for (kind, text, claim, wrong) in [
        ("list", "admin, editor", json!(["admin", "editor"]), "[1]"),
        ("number", "5", json!(5), "five"),
        ("boolean", "No", json!(false), "never"),
        ("list", r#"["a,b"]"#, json!(["a,b"]), "[a"),
        ("json", r#"{"a": [1]}"#, json!({"a": [1]}), "{a}"),
    ] {
        let (kind, text) = (
            format!("attributes.department.type={kind}"),
            format!("department={text}"),
        );
        node.done(&["settings", "set", &kind]).await;
        node.done(&["user", "set", ADA, "--attribute", &text]).await;
        let wrong = format!("department={wrong}");
        let message = node
            .refused(&["user", "set", ADA, "--attribute", &wrong])
            .await;
        assert!(message.contains("department must be"), "{message}");
        assert_eq!(
            claims(&app, &mut ada, "openid profile").await["department"],
            claim
        );
    }
    node.done(&["settings", "set", "attributes.department.type=number"])
        .await;
    assert_eq!(
        claims(&app, &mut ada, "openid profile")
            .await
            .get("department"),
        None
    );
}

#[tokio::test]
async fn cached_answers_follow_changed_settings() {
    let node = node().await;
    let set = async |setting| node.done(&["settings", "set", setting]).await;
    set("attributes.phone.header=Remote-Phone").await;
    let mut ada = ada(&node).await;
    node.done(&["user", "set", ADA, "--username", "ada"]).await;
    proxy_headers(&ada, "/api/authz/auth-request").await;
    ada.get("/profile").await;

    node.done(&["settings", "unset", "attributes.department"])
        .await;
    set("web.remote_user=username").await;
    let headers = proxy_headers(&ada, "/api/authz/auth-request").await;
    assert_eq!(headers["remote-phone"], "+49 30 12");
    assert_eq!(headers["remote-user"], "ada");
    assert_eq!(
        body(ada.get("/profile").await).await["attributes"],
        json!({"employee_number": "007", "phone": "+49 30 12"})
    );
}

#[tokio::test]
async fn people_change_only_editable_attributes() {
    let node = node().await;
    let mut ada = ada(&node).await;
    let page = ada.page("/account").await.1;
    assert!(
        page.contains("Büro")
            && page.contains("attribute_phone")
            && !page.contains("attribute_department")
    );
    for (field, text, status) in [
        ("attribute_department", "Board", StatusCode::FORBIDDEN),
        (
            "attribute_phone",
            &"1".repeat(201),
            StatusCode::UNPROCESSABLE_ENTITY,
        ),
        (
            "attribute_phone",
            "1\u{202e}2",
            StatusCode::UNPROCESSABLE_ENTITY,
        ),
        ("attribute_phone", " 34 ", StatusCode::SEE_OTHER),
    ] {
        assert_eq!(
            ada.form("/account/attributes", &[(field, text)])
                .await
                .status(),
            status,
            "{text}"
        );
    }
    let expected = json!({"department": "Büro", "employee_number": "007", "phone": "34"});
    assert_eq!(node.account(ADA).await["attributes"], expected);

    let form = json!({"email": "eve@example.com", "password": "a long password of Eve", "attributes": {"department": "Board"}});
    assert_eq!(
        node.visitor().post("/api/v1/signup", &form).await.status(),
        StatusCode::CREATED
    );
    assert_eq!(
        node.account("eve@example.com").await["attributes"],
        json!({})
    );
}

#[tokio::test]
async fn admins_and_operators_change_all_attributes() {
    let node = node().await;
    let ada = ada(&node).await;
    let mut root = admin(&node).await;
    let id = node.account(ADA).await["id"]
        .as_str()
        .expect("read the id")
        .to_owned();
    let form = [
        ("id", &*id),
        ("attribute_department", "Sales"),
        ("attribute_phone", ""),
    ];
    root.form("/admin/users/details", &form).await;
    assert_eq!(
        proxy_headers(&ada, "/api/authz/auth-request").await["remote-department"],
        "Sales"
    );
    node.done(&["user", "set", ADA, "--attribute", "employee_number=8"])
        .await;
    assert_eq!(
        node.account(ADA).await["attributes"],
        json!({"department": "Sales", "employee_number": "8"})
    );
    let message = node
        .refused(&["user", "set", ADA, "--attribute", "floor=3"])
        .await;
    assert!(
        message.contains("define no attribute \"floor\""),
        "{message}"
    );
}

#[tokio::test]
async fn attribute_without_its_table_reaches_no_service() {
    let mut node = node().await;
    let ada = ada(&node).await;
    std::fs::write(
        node.data().with_file_name("sojourn.toml"),
        "[attributes.phone]",
    )
    .expect("write the settings");
    node.restart().await;
    let profile = body(ada.moved_to(&node).get("/profile").await).await;
    assert_eq!(profile["attributes"], json!({"phone": "+49 30 12"}));
    node.done(&["user", "set", ADA, "--attribute", "department="])
        .await;
    assert_eq!(
        node.account(ADA).await["attributes"],
        json!({"employee_number": "007", "phone": "+49 30 12"})
    );
}

#[tokio::test]
async fn doctor_forges_the_headers_of_attributes() {
    let node = node().await;
    node.allow_everyone("127.0.0.1").await;
    // without a proxy in front of the stand-in, every header gets through
    let upstream = free_address().to_string();
    let url = format!("http://{upstream}");
    let doctor = ["doctor", &url, "--upstream", &upstream, "--json"];
    let output = node.run_with(&doctor, "").await;
    let findings: Vec<Value> = serde_json::from_str(&output.out).expect("parse the findings");
    let forged = findings.iter().find(|it| it["what"] == "remote-department");
    assert_eq!(forged.expect("find the header")["outcome"], "got_through");
}
