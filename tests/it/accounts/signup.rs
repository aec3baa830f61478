//! Sign-up: which emails, passwords and names are accepted, and what a new account may do.

use futures_util::future::join_all;
use reqwest::header::{ACCEPT, LOCATION, SET_COOKIE};
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::{ControlResponse as Answer, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestNode, body, tuning};

async fn sign_up(visitor: &mut TestBrowser, email: &str, password: &str) -> Response {
    visitor
        .post(
            "/api/v1/signup",
            &json!({"email": email, "password": password}),
        )
        .await
}

/// The status, the field and the detail of an error response.
async fn error_of(response: Response) -> (u16, Value, String) {
    let status = response.status().as_u16();
    assert_eq!(
        response.headers()["content-type"],
        "application/problem+json"
    );
    let problem = body(response).await;
    assert_eq!(problem["status"], status);
    (
        status,
        problem["field"].clone(),
        problem["detail"]
            .as_str()
            .expect("read the detail")
            .to_owned(),
    )
}

#[tokio::test]
async fn api_signup_returns_account_without_session() {
    let node = TestNode::start().await;
    let account = json!({"email": " Ada@Example.com", "password": PASSWORD, "first_name": " Ada ", "last_name": "Stout"});
    let response = node.visitor().post("/api/v1/signup", &account).await;
    assert_eq!(response.status(), StatusCode::CREATED);
    assert!(!response.headers().contains_key(SET_COOKIE));
    let created = body(response).await;
    let user = created["user"].as_object().expect("read the JSON object");
    assert_eq!(created["message"], "new user created!");
    let members: Vec<&str> = user.keys().map(String::as_str).collect();
    assert_eq!(
        members,
        ["created_at", "email", "first_name", "id", "last_name"]
    );
    assert_eq!(
        (&user["email"], &user["first_name"]),
        (&json!("ada@example.com"), &json!("Ada"))
    );
    assert_eq!(user["created_at"], "2026-09-21T14:13:20.000Z");
    assert_eq!(user["id"].as_str().map(str::len), Some(36));
}

#[tokio::test]
async fn api_signup_accepts_forms() {
    let node = TestNode::start().await;
    let fields = [
        ("email", "ada@example.com"),
        ("password", PASSWORD),
        ("first_name", "Ada"),
        ("last_name", "Stout"),
    ];
    let response = node.visitor().form("/api/v1/signup", &fields).await;
    assert_eq!(response.status(), StatusCode::CREATED);
    assert_eq!(body(response).await["user"]["last_name"], "Stout");
    assert_eq!(
        node.visitor()
            .sign_in("ada@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn signup_page_signs_in() {
    let node = TestNode::start().await;
    for (path, email) in [
        ("/signup", "ada@example.com"),
        ("/register", "bob@example.com"),
    ] {
        let mut visitor = node.visitor();
        let fields = [
            ("email", email),
            ("password", PASSWORD),
            ("first_name", "A"),
            ("last_name", "B"),
        ];
        let response = visitor.form(path, &fields).await;
        assert_eq!(
            (response.status(), &response.headers()[LOCATION]),
            (StatusCode::SEE_OTHER, &"/home".parse().unwrap())
        );
        assert_eq!(
            body(visitor.get("/profile").await).await["unverified_email"],
            email
        );
        assert_eq!(
            visitor.get("/account").await.status(),
            StatusCode::OK,
            "the account cookie is set, too"
        );
    }
}

#[tokio::test]
async fn last_name_is_optional() {
    let node = TestNode::start().await;
    let mut sukarno = node.visitor();
    let fields = [
        ("email", "s@example.com"),
        ("password", PASSWORD),
        ("first_name", "Sukarno"),
        ("last_name", ""),
    ];
    assert_eq!(
        sukarno.form("/signup", &fields).await.status(),
        StatusCode::SEE_OTHER
    );
    let profile = body(sukarno.get("/profile").await).await;
    assert_eq!(
        (&profile["first_name"], &profile["last_name"]),
        (&json!("Sukarno"), &json!(""))
    );
    let (_, page) = node.visitor().page("/signup").await;
    let (_, field) = page
        .split_once("id=\"signup-last_name\"")
        .expect("find the field");
    let (field, _) = field.split_once('>').expect("find the end of the element");
    assert!(
        !field.contains("required"),
        "browsers would not submit the form: {field}"
    );
}

#[tokio::test]
async fn missing_fields_are_reported() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    for account in [
        json!({}),
        json!({"email": "ada@example.com"}),
        json!({"email": "ada@example.com", "password": ""}),
        json!({"email": "ada@example.com", "password": null}),
        json!({"password": PASSWORD}),
        json!({"email": " \t", "password": PASSWORD}),
    ] {
        let error = error_of(visitor.post("/api/v1/signup", &account).await).await;
        assert_eq!(
            error,
            (
                400,
                Value::Null,
                "Please fill in all the fields.".to_owned()
            ),
            "{account}"
        );
    }
    for fields in [
        vec![
            ("email", "ada@example.com"),
            ("password", PASSWORD),
            ("first_name", " "),
            ("last_name", "B"),
        ],
        vec![
            ("email", ""),
            ("password", PASSWORD),
            ("first_name", "A"),
            ("last_name", "B"),
        ],
        vec![
            ("email", "ada@example.com"),
            ("password", ""),
            ("first_name", "A"),
            ("last_name", "B"),
        ],
    ] {
        let response = visitor.form("/signup", &fields).await;
        assert_eq!(response.status(), StatusCode::BAD_REQUEST, "{fields:?}");
        assert!(
            response
                .text()
                .await
                .expect("read the page")
                .contains("Please fill in all the fields.")
        );
    }
    assert_eq!(node.status().await.users, 0);
}

#[tokio::test]
async fn email_spellings_name_one_account() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    assert_eq!(
        sign_up(&mut visitor, "ada@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::CREATED
    );
    for spelling in [
        "ada@example.com",
        "Ada@EXAMPLE.com ",
        "\u{3000}ADA@example.COM\n",
        "ａｄａ@ｅｘａｍｐｌｅ．ｃｏｍ",
    ] {
        let error = error_of(sign_up(&mut visitor, spelling, PASSWORD).await).await;
        assert_eq!((error.0, error.1), (409, Value::Null), "{spelling:?}");
        assert_eq!(
            node.visitor().sign_in(spelling, PASSWORD).await.status(),
            StatusCode::OK,
            "{spelling:?}"
        );
    }
    assert_eq!(node.status().await.users, 1);
}

#[tokio::test]
async fn lookalike_emails_are_rejected() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    assert_eq!(
        sign_up(&mut visitor, "mike@github.com", PASSWORD)
            .await
            .status(),
        StatusCode::CREATED
    );
    for spelling in [
        "mıke@github.com",
        "mi\u{212a}e@github.com",
        "mike＠github.com",
        "mike@evil.com＠github.com",
        "mike@evil@github.com",
        "mi\u{200b}ke@github.com",
        "m\u{456}ke@github.com",
        "mike@github.com\0",
        "mike@github.com\r\nbcc: x@evil.com",
    ] {
        let response = sign_up(&mut visitor, spelling, PASSWORD).await;
        assert!(
            matches!(response.status().as_u16(), 400 | 422),
            "{spelling:?}: {}",
            response.status()
        );
        let response = node.visitor().sign_in(spelling, PASSWORD).await;
        assert!(
            matches!(response.status().as_u16(), 400 | 401),
            "{spelling:?}: {}",
            response.status()
        );
    }
    assert_eq!(node.status().await.users, 1);
    // this domain exists beside the other one, and everyone sees its ASCII form
    sign_up(&mut node.visitor(), "mike@gıthub.com", PASSWORD).await;
    let other = node.account("mike@gıthub.com").await;
    assert_eq!(other["email"], "mike@xn--gthub-n4a.com");
}

#[tokio::test]
async fn error_names_the_invalid_field() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let valid = json!({"email": "ada@example.com", "password": PASSWORD, "first_name": "Ada", "last_name": "Stout"});
    for (field, value) in [
        ("email", "nobody"),
        ("password", "seven 7"),
        ("first_name", "a\u{202e}b"),
        ("last_name", "two\r\nlines"),
        ("last_name", &"x".repeat(101)),
    ] {
        let mut account = valid.clone();
        account[field] = json!(value);
        let error = error_of(visitor.post("/api/v1/signup", &account).await).await;
        assert_eq!(
            (error.0, &error.1),
            (422, &json!(field)),
            "{value:?}: {}",
            error.2
        );
    }
    assert_eq!(node.status().await.users, 0);
}

#[tokio::test]
async fn every_character_of_long_passwords_counts() {
    let node = TestNode::start().await;
    for length in [64, 128, 1_024] {
        let email = format!("long{length}@example.com");
        let password: String = "Pour another one! "
            .chars()
            .cycle()
            .take(length - 1)
            .chain(['z'])
            .collect();
        assert_eq!(
            sign_up(&mut node.visitor(), &email, &password)
                .await
                .status(),
            StatusCode::CREATED,
            "{length}"
        );
        let prefix = &password[..password.len() - 1];
        let others = [
            prefix.to_owned(),
            format!("{prefix}Z"),
            format!("{password} "),
            format!(" {password}"),
            password[..72.min(length - 1)].to_owned(),
        ];
        for other in others {
            let response = node.visitor().sign_in(&email, &other).await;
            assert_eq!(
                response.status(),
                StatusCode::UNAUTHORIZED,
                "{length}: {other:?}"
            );
        }
        assert_eq!(
            node.visitor().sign_in(&email, &password).await.status(),
            StatusCode::OK,
            "{length}"
        );
    }
}

#[tokio::test]
async fn password_length_counts_code_points() {
    let node = TestNode::start().await;
    let error =
        error_of(sign_up(&mut node.visitor(), "seven@example.com", "🍺🍻🍷🍸🍹🍾🥂").await).await;
    assert_eq!(
        (error.0, error.1),
        (422, json!("password")),
        "28 bytes, 14 UTF-16 units, 7 code points"
    );
    let response = sign_up(&mut node.visitor(), "eight@example.com", "🍺🍻🍷🍸🍹🍾🥂🥃").await;
    assert_eq!(response.status(), StatusCode::CREATED);
}

#[tokio::test]
async fn passwords_may_contain_any_characters() {
    let node = TestNode::start().await;
    let passwords = [
        "aaaa bbbb cccc dd",
        "27182818284590452353",
        "только буквы",
        "        x",
        "zero\u{0}width",
        "'; drop table users; --",
    ];
    for (n, password) in passwords.into_iter().enumerate() {
        let email = format!("p{n}@example.com");
        assert_eq!(
            sign_up(&mut node.visitor(), &email, password)
                .await
                .status(),
            StatusCode::CREATED,
            "{password:?}"
        );
        assert_eq!(
            node.visitor().sign_in(&email, password).await.status(),
            StatusCode::OK,
            "{password:?}"
        );
    }
    let truncated = node.visitor().sign_in("p4@example.com", "zero").await;
    assert_eq!(
        truncated.status(),
        StatusCode::UNAUTHORIZED,
        "a NUL does not end the password"
    );
}

#[tokio::test]
async fn passwords_are_unicode_normalized() {
    let node = TestNode::start().await;
    let response = sign_up(
        &mut node.visitor(),
        "zoe@example.com",
        "caf\u{e9} cr\u{e8}me",
    )
    .await;
    assert_eq!(response.status(), StatusCode::CREATED);
    let response = node
        .visitor()
        .sign_in("zoe@example.com", "cafe\u{301} cre\u{300}me")
        .await;
    assert_eq!(response.status(), StatusCode::OK);
}

#[tokio::test]
async fn common_passwords_are_rejected() {
    let settings = [
        ("public_url", "http://login.brewery.example"),
        ("branding.name", "Malthaus"),
    ];
    let node = TestNode::with(&settings).await;
    let mut ada = node.person("ada.stout@example.com").await;
    for common in [
        "password",
        "PassWord1",
        "JENNIFER1",
        "trustno1",
        "12345678",
        "aaaaaaaa",
        "ada.stout@example.com",
        "Ada.Stout",
        "sojournsojourn",
        "MyMalthaus#77",
        "login.brewery.example",
    ] {
        let error =
            error_of(sign_up(&mut node.visitor(), "ada.stout@example.com", common).await).await;
        assert_eq!((error.0, error.1), (422, json!("password")), "{common}");
        let change = json!({"current_password": PASSWORD, "new_password": common});
        let error = error_of(ada.post("/api/v1/password", &change).await).await;
        assert_eq!((error.0, error.1), (422, json!("password")), "{common}");
    }
    assert_eq!(
        node.visitor()
            .sign_in("ada.stout@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn oversized_password_is_rejected_before_hashing() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let before = node.status().await.applied;
    let error = error_of(
        sign_up(
            &mut node.visitor(),
            "bob@example.com",
            &"x y ".repeat(15_000),
        )
        .await,
    )
    .await;
    assert_eq!((error.0, error.1), (422, json!("password")));
    let error = error_of(
        sign_up(
            &mut node.visitor(),
            "bob@example.com",
            &"x".repeat(1_000_000),
        )
        .await,
    )
    .await;
    assert_eq!(error.0, 413);
    let error = error_of(
        node.visitor()
            .sign_in("ada@example.com", &"x".repeat(1_000_000))
            .await,
    )
    .await;
    assert_eq!(error.0, 413);
    assert_eq!(
        node.status().await.applied,
        before,
        "no attempt was counted"
    );
    let error = error_of(
        node.visitor()
            .sign_in(
                "ada@example.com",
                &format!("{PASSWORD}{}", " ".repeat(1_100)),
            )
            .await,
    )
    .await;
    assert_eq!(error.0, 401);
}

#[tokio::test]
async fn closed_signup_creates_no_accounts() {
    for policy in ["closed", "invite"] {
        let node = TestNode::with(&[("users.signup", policy)]).await;
        let error = error_of(sign_up(&mut node.visitor(), "ada@example.com", PASSWORD).await).await;
        assert_eq!(error.0, 403, "{policy}");
        for path in ["/signup", "/register"] {
            let (status, page) = node.visitor().page(path).await;
            assert_eq!(status, StatusCode::FORBIDDEN);
            assert!(
                page.contains("Sign-up is closed") && !page.contains("name=\"email\""),
                "{policy}: {page}"
            );
            let fields = [
                ("email", "ada@example.com"),
                ("password", PASSWORD),
                ("first_name", "A"),
                ("last_name", "B"),
            ];
            assert_eq!(
                node.visitor().form(path, &fields).await.status(),
                StatusCode::FORBIDDEN
            );
        }
        assert_eq!(node.status().await.users, 0);
    }
}

#[tokio::test]
async fn concurrent_signups_create_one_account() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    let spellings = ["ada@example.com", "ADA@example.com", " ada@EXAMPLE.com"];
    let attempts = (0..50).map(|n| {
        let mut visitor = node.visitor();
        let password = format!("a password of attempt {n}");
        async move {
            sign_up(&mut visitor, spellings[n % 3], &password)
                .await
                .status()
                .as_u16()
        }
    });
    let statuses = join_all(attempts).await;
    assert_eq!(
        statuses.iter().filter(|s| **s == 201).count(),
        1,
        "{statuses:?}"
    );
    assert!(
        statuses.iter().all(|s| matches!(s, 201 | 409)),
        "{statuses:?}"
    );
    assert_eq!(node.status().await.users, 1);
    let winner = statuses
        .iter()
        .position(|s| *s == 201)
        .expect("find the successful sign-up");
    let response = node
        .visitor()
        .sign_in(
            "ada@example.com",
            &format!("a password of attempt {winner}"),
        )
        .await;
    assert_eq!(
        response.status(),
        StatusCode::OK,
        "the account has the password of the successful sign-up"
    );
}

#[tokio::test]
async fn names_are_escaped_on_pages() {
    let node = TestNode::start().await;
    let hostile = [
        "<img src=x onerror=alert(1)>",
        "\"><script>alert(1)</script>",
        "{{ 7 * 7 }}{% raw %}",
        "'; drop table users; --",
        "O'Brien-Ñandú 李 \u{1f37a}",
        "%s%n${x}",
    ];
    for (n, name) in hostile.into_iter().enumerate() {
        let email = format!("h{n}@example.com");
        let account =
            json!({"email": email, "password": PASSWORD, "first_name": name, "last_name": name});
        let created = body(node.visitor().post("/api/v1/signup", &account).await).await;
        assert_eq!(created["user"]["first_name"], name);
        let mut visitor = node.visitor();
        visitor.sign_in(&email, PASSWORD).await;
        assert_eq!(body(visitor.get("/profile").await).await["last_name"], name);
        for path in ["/", "/home", "/account"] {
            let (status, page) = visitor.page(path).await;
            assert_eq!(status, StatusCode::OK);
            assert!(
                !page.contains("<img src=x") && !page.contains("<script>"),
                "{path}: {page}"
            );
            assert!(
                !name.contains("7 * 7") || page.contains("{{ 7 * 7 }}"),
                "{path}: {page}"
            );
        }
    }
    assert_eq!(node.status().await.users, hostile.len() as u64);
}

#[tokio::test]
async fn rejected_form_keeps_fields_except_password() {
    let node = TestNode::start().await;
    let fields = [
        ("email", "\"><b>ada"),
        ("password", "secret-of-the-user"),
        ("first_name", "<i>A"),
        ("last_name", "B"),
    ];
    let request = node
        .visitor()
        .request(Method::POST, "/signup")
        .header(ACCEPT, "text/html")
        .form(&fields);
    let response = request.send().await.expect("send the request");
    assert_eq!(response.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let page = response.text().await.expect("read the page");
    assert!(
        page.contains("&lt;i&gt;A") && !page.contains("<i>A") && !page.contains("<b>ada"),
        "{page}"
    );
    assert!(!page.contains("secret-of-the-user"));
}

#[tokio::test]
async fn self_registered_account_awaits_approval() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let shown = node
        .ask(UserRequest::Show {
            email: "ADA@example.com".into(),
            with_open_apps: false,
        })
        .await;
    let Ok(Answer::User(account)) = shown else {
        panic!("show the account: {shown:?}")
    };
    assert!(!account.approved && !account.verified && !account.admin && !account.disabled);
    assert_eq!(account.password_scheme, "argon2id");
}

#[tokio::test]
async fn sign_up_grants_no_rights() {
    let node = TestNode::start().await;
    let account = json!({
        "email": "eve@example.com", "password": PASSWORD,
        "id": "1", "admin": true, "approved": true, "verified": true, "groups": ["admins"],
    });
    assert_eq!(
        node.visitor()
            .post("/api/v1/signup", &account)
            .await
            .status(),
        StatusCode::CREATED
    );
    let shown = node
        .ask(UserRequest::Show {
            email: "eve@example.com".into(),
            with_open_apps: false,
        })
        .await;
    let Ok(Answer::User(account)) = shown else {
        panic!("show the account: {shown:?}")
    };
    assert!(!account.approved && !account.verified && !account.admin);
    assert!(account.groups.is_empty() && account.id != "1");
}
