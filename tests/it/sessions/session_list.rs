//! Session list: users and operators list and end sessions.

use reqwest::StatusCode;
use reqwest::header::SET_COOKIE;
use serde_json::{Value, json};
use sojourn_control::protocol::{LiveSession, Password};
use sojourn_control::{ControlClient, ControlResponse, SessionRequest, UserRequest};

use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const ADA: &str = "ada@example.com";
const OTHER: &str = "another horse battery";

async fn list_sessions(visitor: &mut TestBrowser) -> Vec<Value> {
    let response = visitor.get("/api/v1/sessions").await;
    assert_eq!(response.status(), StatusCode::OK);
    body(response)
        .await
        .as_array()
        .expect("read the list")
        .clone()
}

/// Signs Ada in with `N` browsers, one second apart.
async fn sign_in_browsers<const N: usize>(node: &TestNode) -> [TestBrowser; N] {
    node.visitor().sign_up(ADA).await;
    let mut browsers = Vec::new();
    for _ in 0..N {
        node.pass(1);
        let mut browser = node.visitor();
        assert_eq!(
            browser.sign_in(ADA, PASSWORD).await.status(),
            StatusCode::OK
        );
        browsers.push(browser);
    }
    browsers
        .try_into()
        .unwrap_or_else(|_| unreachable!("the vector has N browsers"))
}

async fn signed_in(browsers: &mut [TestBrowser]) -> Vec<bool> {
    let mut states = Vec::new();
    for browser in browsers {
        states.push(browser.is_signed_in().await);
    }
    states
}

#[tokio::test]
async fn own_sessions_are_listed_newest_first() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<3>(&node).await;
    node.person("bob@example.com").await;
    let list = list_sessions(&mut browsers[1]).await;
    let current: Vec<bool> = list
        .iter()
        .map(|s| s["current"].as_bool().expect("read the flag"))
        .collect();
    assert_eq!(current, [false, true, false]);
    let begin_times: Vec<&str> = list
        .iter()
        .map(|s| s["begun"].as_str().expect("read the time"))
        .collect();
    assert_eq!(
        begin_times,
        [
            "2026-09-21T14:13:23.000Z",
            "2026-09-21T14:13:22.000Z",
            "2026-09-21T14:13:21.000Z"
        ]
    );
    assert_eq!(
        list[1]["handle"],
        browsers[1].session().await.expect("read the session")["id"]
    );
    assert_eq!(
        (&list[0]["expires"], &list[0]["address"]),
        (&json!("2026-09-21T15:13:23.000Z"), &json!("127.0.0.1"))
    );
    for session in &list {
        let members: Vec<&str> = session
            .as_object()
            .expect("read the JSON object")
            .keys()
            .map(String::as_str)
            .collect();
        assert_eq!(
            members,
            ["address", "agent", "begun", "current", "expires", "handle"]
        );
    }
    assert_eq!(
        node.visitor().get("/api/v1/sessions").await.status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn session_is_ended_by_handle() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<3>(&node).await;
    let handle = browsers[0].session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let path = format!("/api/v1/sessions/{handle}");
    assert_eq!(
        browsers[2].delete(&path).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(signed_in(&mut browsers).await, [false, true, true]);
    assert_eq!(
        browsers[2].delete(&path).await.status(),
        StatusCode::NOT_FOUND,
        "the session has ended"
    );
    assert_eq!(list_sessions(&mut browsers[1]).await.len(), 2);
    // ending the current session also removes its cookies
    let own = browsers[2].session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let before = browsers[2].clone();
    assert_eq!(
        browsers[2]
            .delete(&format!("/api/v1/sessions/{own}"))
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    assert!(browsers[2].is_signed_out());
    assert!(!before.clone().is_signed_in().await);
}

#[tokio::test]
async fn users_cannot_end_sessions_of_others() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut bob = node.person("bob@example.com").await;
    let mut anonymous_visitor = node.visitor();
    anonymous_visitor.patch(&json!({"a": 1})).await;
    let handle = ada.session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let anonymous = anonymous_visitor.session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    for id in [
        handle.as_str(),
        &anonymous,
        ada.sid(),
        "nonsense",
        "%00",
        "..%2f",
        &"x".repeat(4_000),
    ] {
        let status = bob.delete(&format!("/api/v1/sessions/{id}")).await.status();
        assert_eq!(status, StatusCode::NOT_FOUND, "{id}");
    }
    for mut visitor in [node.visitor(), anonymous_visitor.clone()] {
        assert_eq!(
            visitor
                .delete(&format!("/api/v1/sessions/{handle}"))
                .await
                .status(),
            StatusCode::UNAUTHORIZED
        );
        assert_eq!(
            visitor
                .delete("/api/v1/sessions?others=true")
                .await
                .status(),
            StatusCode::UNAUTHORIZED
        );
    }
    assert!(ada.is_signed_in().await && anonymous_visitor.session().await.is_some());
}

/// Browsers send the session cookie to apps on the same domain, but not the account cookie.
#[tokio::test]
async fn session_cookie_alone_cannot_manage_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    let handle = browsers[0].session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let mut app = browsers[1].clone();
    app.cookies.retain(|(name, _)| name == "sojourn");
    let mut mixed = browsers[1].clone();
    mixed.cookies[1] = browsers[0].cookies[1].clone();
    for visitor in [&mut app, &mut mixed] {
        assert!(visitor.is_signed_in().await && visitor.session().await.is_some());
        assert_eq!(
            visitor.patch(&json!({"cart": 1})).await.status(),
            StatusCode::OK
        );
        assert_eq!(
            visitor.get("/api/v1/sessions").await.status(),
            StatusCode::FORBIDDEN
        );
        assert_eq!(
            visitor
                .delete(&format!("/api/v1/sessions/{handle}"))
                .await
                .status(),
            StatusCode::FORBIDDEN
        );
        assert_eq!(
            visitor
                .delete("/api/v1/sessions?others=true")
                .await
                .status(),
            StatusCode::FORBIDDEN
        );
        let change = json!({"current_password": PASSWORD, "new_password": OTHER});
        let response = visitor.post("/api/v1/password", &change).await;
        assert_eq!(response.status(), StatusCode::FORBIDDEN);
        assert!(
            body(response).await["detail"]
                .as_str()
                .is_some_and(|why| why.contains("account cookie"))
        );
    }
    assert_eq!(signed_in(&mut browsers).await, [true, true]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK,
        "the password is unchanged"
    );
    assert_eq!(list_sessions(&mut browsers[1]).await.len(), 3);
    app.post("/api/v1/signout", &json!({})).await;
    assert_eq!(
        signed_in(&mut browsers).await,
        [true, false],
        "it may end its own session"
    );
}

#[tokio::test]
async fn ending_other_sessions_keeps_current_one() {
    let mut node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<4>(&node).await;
    let mut bob = node.person("bob@example.com").await;
    browsers[1].patch(&json!({"cart": 1})).await;
    for refused in [
        "/api/v1/sessions",
        "/api/v1/sessions?others=false",
        "/api/v1/sessions?others=",
        "/api/v1/sessions?other=true",
    ] {
        assert_eq!(
            browsers[1].delete(refused).await.status(),
            StatusCode::BAD_REQUEST,
            "{refused}"
        );
    }
    assert_eq!(signed_in(&mut browsers).await, [true; 4]);
    let response = browsers[1].delete("/api/v1/sessions?others=true").await;
    assert_eq!(
        (response.status(), body(response).await),
        (StatusCode::OK, json!({"ended": 3}))
    );
    assert_eq!(signed_in(&mut browsers).await, [false, true, false, false]);
    assert!(bob.is_signed_in().await);
    assert_eq!(
        browsers[1].session().await.expect("read the session")["data"],
        json!({"client": {"cart": 1}})
    );
    assert_eq!(
        browsers[1].get("/account").await.status(),
        StatusCode::OK,
        "the account cookie is still valid"
    );
    let again = browsers[1].delete("/api/v1/sessions?others=true").await;
    assert_eq!(body(again).await, json!({"ended": 0}));
    node.restart().await;
    let moved: Vec<TestBrowser> = browsers.iter().map(|v| v.moved_to(&node)).collect();
    assert_eq!(signed_in(&mut { moved }).await, [false, true, false, false]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK,
        "the user can sign in again"
    );
}

/// Changes that end the user's other sessions, and the status of their response.
async fn change_account(ada: &mut TestBrowser, change: &str) {
    let passwords = json!({"current_password": PASSWORD, "new_password": OTHER});
    let fields = [("current", PASSWORD), ("new", OTHER)];
    let (response, expected) = match change {
        "password by API" => (
            ada.post("/api/v1/password", &passwords).await,
            StatusCode::NO_CONTENT,
        ),
        "password by page" => (
            ada.form("/account/password", &fields).await,
            StatusCode::SEE_OTHER,
        ),
        "others by API" => (
            ada.delete("/api/v1/sessions?others=true").await,
            StatusCode::OK,
        ),
        "others by page" => (
            ada.form("/account/sessions/end-others", &[]).await,
            StatusCode::SEE_OTHER,
        ),
        "address by API" => (
            ada.post("/api/v1/email", &json!({"email": "new@example.com"}))
                .await,
            StatusCode::NO_CONTENT,
        ),
        _ => (
            ada.form("/account/email", &[("email", "new@example.com")])
                .await,
            StatusCode::SEE_OTHER,
        ),
    };
    assert_eq!(response.status(), expected, "{change}");
}

#[tokio::test]
async fn copied_cookies_end_with_other_sessions() {
    for change in [
        "password by API",
        "password by page",
        "others by API",
        "others by page",
        "address by API",
        "address by page",
    ] {
        let node = TestNode::start().await;
        let mut ada = node.person(ADA).await;
        ada.patch(&json!({"cart": 1})).await;
        let before = list_sessions(&mut ada).await.remove(0);
        node.pass(60);
        let mut copy = ada.clone();
        change_account(&mut ada, change).await;
        assert!(
            !copy.is_signed_in().await,
            "{change}: the copy is still signed in"
        );
        assert_eq!(
            copy.get("/api/v1/tokens").await.status(),
            StatusCode::UNAUTHORIZED,
            "{change}"
        );
        // for the owner, the session goes on
        let after = list_sessions(&mut ada).await;
        assert_eq!(
            (after.len(), &after[0]["begun"]),
            (1, &before["begun"]),
            "{change}"
        );
        let session = ada.session().await.expect("read the session");
        assert_eq!(session["data"], json!({"client": {"cart": 1}}), "{change}");
        assert_eq!(
            ada.get("/account").await.status(),
            StatusCode::OK,
            "{change}"
        );
    }
}

#[tokio::test]
async fn new_cookies_do_not_prolong_remembered_session() {
    const DAY: i64 = 86_400;
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut ada = node.visitor();
    ada.post(
        "/api/v1/signin",
        &json!({"email": ADA, "password": PASSWORD, "remember": true}),
    )
    .await;
    node.pass(10 * DAY);
    let response = ada.delete("/api/v1/sessions?others=true").await;
    let cookies: Vec<_> = response.headers().get_all(SET_COOKIE).iter().collect();
    let max_age = format!("Max-Age={}", 20 * DAY);
    let own = cookies
        .iter()
        .filter(|cookie| cookie.to_str().is_ok_and(|text| text.contains(&max_age)));
    assert_eq!(own.count(), 2, "{cookies:?}");
    node.pass(20 * DAY - 1);
    assert!(ada.is_signed_in().await);
    node.pass(1);
    assert!(!ada.is_signed_in().await, "the session outlives its end");
}

#[tokio::test]
async fn password_change_ends_all_other_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<3>(&node).await;
    let change = json!({"current_password": PASSWORD, "new_password": OTHER});
    assert_eq!(
        browsers[0].post("/api/v1/password", &change).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(signed_in(&mut browsers).await, [true, false, false]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        node.visitor().sign_in(ADA, OTHER).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn password_change_requires_current_password() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    for (current, new, status) in [
        ("wrong horse battery", OTHER, 403),
        ("", OTHER, 400),
        (PASSWORD, "", 400),
        (PASSWORD, "short", 422),
        (PASSWORD, "password1", 422),
    ] {
        let change = json!({"current_password": current, "new_password": new});
        assert_eq!(
            browsers[0].post("/api/v1/password", &change).await.status(),
            status,
            "{current:?} {new:?}"
        );
    }
    let change = json!({"current_password": PASSWORD, "new_password": OTHER});
    assert_eq!(
        node.visitor()
            .post("/api/v1/password", &change)
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(signed_in(&mut browsers).await, [true, true]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn wrong_current_passwords_are_throttled() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let change = json!({"current_password": "wrong horse battery", "new_password": OTHER});
    for _ in 0..10 {
        assert_eq!(
            ada.post("/api/v1/password", &change).await.status(),
            StatusCode::FORBIDDEN
        );
    }
    assert_eq!(
        ada.post("/api/v1/password", &change).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
    let right = json!({"current_password": PASSWORD, "new_password": OTHER});
    assert_eq!(
        ada.post("/api/v1/password", &right).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
}

#[tokio::test]
async fn disabling_an_account_ends_its_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    let mut bob = node.person("bob@example.com").await;
    let email = || ADA.to_owned();
    let shown = node.ask(UserRequest::Disable { email: email() }).await;
    assert!(
        matches!(&shown, Ok(ControlResponse::User(user)) if user.disabled),
        "{shown:?}"
    );
    assert_eq!(signed_in(&mut browsers).await, [false, false]);
    assert!(browsers[0].session().await.is_none());
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    let shown = node.ask(UserRequest::Enable { email: email() }).await;
    assert!(
        matches!(&shown, Ok(ControlResponse::User(user)) if !user.disabled),
        "{shown:?}"
    );
    assert_eq!(
        signed_in(&mut browsers).await,
        [false, false],
        "the old sessions stay ended"
    );
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
    assert!(bob.is_signed_in().await);
}

#[tokio::test]
async fn deleting_an_account_ends_its_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    assert!(
        node.ask(UserRequest::Delete { email: ADA.into() })
            .await
            .is_ok()
    );
    assert_eq!(signed_in(&mut browsers).await, [false, false]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    node.visitor().sign_up(ADA).await;
    assert_eq!(
        signed_in(&mut browsers).await,
        [false, false],
        "a new account with this address gets no old session"
    );
    assert_eq!(node.status().await.users, 1);
}

#[tokio::test]
async fn operator_password_reset_ends_all_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    let password = Password(OTHER.into());
    assert!(
        node.ask(UserRequest::SetPassword {
            email: ADA.into(),
            password
        })
        .await
        .is_ok()
    );
    assert_eq!(signed_in(&mut browsers).await, [false, false]);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        node.visitor().sign_in(ADA, OTHER).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn operator_lists_and_ends_sessions() {
    let node = TestNode::start().await;
    let mut browsers = sign_in_browsers::<2>(&node).await;
    let mut anonymous_visitor = node.visitor();
    anonymous_visitor.patch(&json!({"cart": 7})).await;
    let list = node
        .ask(SessionRequest::List {
            user: None,
            after: None,
        })
        .await;
    let Ok(ControlResponse::Sessions {
        sessions,
        next: None,
    }) = list
    else {
        panic!("{list:?}")
    };
    assert_eq!(sessions.len(), 3);
    let of_ada = node
        .ask(SessionRequest::List {
            user: Some("ADA@example.com".into()),
            after: None,
        })
        .await;
    let Ok(ControlResponse::Sessions {
        sessions: of_ada, ..
    }) = of_ada
    else {
        panic!("{of_ada:?}")
    };
    assert!(
        of_ada.len() == 2 && of_ada.iter().all(|s| s.email == ADA),
        "{of_ada:?}"
    );

    let handle = anonymous_visitor.session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let shown = node.ask(SessionRequest::Show { id: handle.clone() }).await;
    let data = Some(json!({"client": {"cart": 7}}));
    assert!(
        matches!(&shown, Ok(ControlResponse::Session(s)) if s.data == data && s.handle == handle)
    );
    assert!(
        node.ask(SessionRequest::Revoke { id: handle.clone() })
            .await
            .is_ok()
    );
    assert!(anonymous_visitor.session().await.is_none());
    assert!(
        node.ask(SessionRequest::Revoke { id: handle })
            .await
            .is_err(),
        "the session has ended"
    );
    let ended = node
        .ask(SessionRequest::RevokeUser { email: ADA.into() })
        .await;
    assert_eq!(
        ended,
        Ok(ControlResponse::Ended {
            sessions: 2,
            cached_from_sql: false,
            unreadable: None,
            finds_no_users: false,
        })
    );
    assert_eq!(signed_in(&mut browsers).await, [false, false]);
    assert_eq!(node.status().await.sessions, 0);
}

/// A command that reads the list of all sessions on one connection, as `sojourn session list` does.
struct ListReader {
    client: ControlClient,
    /// The cursor of the next page; `None` before the first page and after the last one.
    next: Option<String>,
}

impl ListReader {
    async fn connect(node: &TestNode) -> Self {
        let data = node.data();
        let connect = move || ControlClient::connect(&data).expect("connect to the node");
        let client = tokio::task::spawn_blocking(connect);
        Self {
            client: client.await.expect("join the thread of the client"),
            next: None,
        }
    }

    /// Reads the next page, and returns the handles in it.
    async fn read_page(self) -> (Self, Vec<String>) {
        let Self { mut client, next } = self;
        let request = SessionRequest::List {
            user: None,
            after: next,
        };
        let read = move || {
            let (sessions, next): (Vec<LiveSession>, _) =
                client.call(request).expect("read a page of the list");
            let handles = sessions.into_iter().map(|session| session.handle).collect();
            (Self { client, next }, handles)
        };
        tokio::task::spawn_blocking(read)
            .await
            .expect("join the thread of the client")
    }

    /// Reads all pages that are left.
    async fn read_rest(self) -> Vec<String> {
        let (mut reader, mut handles) = self.read_page().await;
        while reader.next.is_some() {
            let (after, page) = reader.read_page().await;
            reader = after;
            handles.extend(page);
        }
        handles
    }
}

#[tokio::test]
async fn long_list_has_each_live_session_once() {
    let node = TestNode::with(&[("redis.listen", "127.0.0.1:0")]).await;
    let mut app = RespClient::connect(node.redis()).await;
    let sessions: Vec<String> = (0..2_500)
        .map(|number| format!("SETEX sess:{number} 3600 {{}}"))
        .collect();
    app.pipeline(&sessions.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    let all = ListReader::connect(&node).await.read_rest().await;
    assert_eq!(all.len(), 2_500);
    assert!(all.is_sorted_by(|a, b| a < b), "sorted, and each once");

    let (reader, first_page) = ListReader::connect(&node).await.read_page().await;
    assert_eq!(first_page, all[..1_000]);
    let reconnected = ListReader {
        next: reader.next.clone(),
        ..ListReader::connect(&node).await
    };
    assert_eq!(reconnected.read_rest().await, all[1_000..]);
    for ended in [&all[0], &all[1_500]] {
        let revoke = SessionRequest::Revoke { id: ended.clone() };
        assert!(node.ask(revoke).await.is_ok());
    }
    app.run_line("SETEX sess:new 3600 {}").await;
    let rest = reader.read_rest().await;
    assert_eq!(rest, [&all[1_000..1_500], &all[1_501..]].concat());
    assert_eq!(node.status().await.sessions, 2_499);
}
