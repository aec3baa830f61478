//! Session events: apps receive sign-ins and ends of sessions from every node, in the same order.
//!
//! An app that reconnects continues after the last event it has seen, on any node.

use std::time::Duration;

use reqwest::header::{CONTENT_TYPE, WWW_AUTHENTICATE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_base::limits::EVENT_LISTENERS_PER_APP_MAX;

use crate::harness::{TestBrowser, TestCluster, TestNode, body, eventually};

/// How long an event may take on a busy machine.
const EVENT_TIMEOUT: Duration = Duration::from_secs(20);

/// An app's event stream, with the received text that is not parsed yet.
struct EventStreamClient {
    response: Response,
    text: String,
}

#[derive(Debug, PartialEq)]
struct ReceivedEvent {
    id: String,
    event: String,
    data: Value,
}

fn request(node: &TestNode, password: &str) -> RequestBuilder {
    let http = reqwest::Client::builder()
        .build()
        .expect("build the HTTP client");
    http.get(format!("{}/api/v1/events", node.url))
        .basic_auth("chat", Some(password))
}

impl EventStreamClient {
    async fn connect(node: &TestNode, password: &str) -> Self {
        Self::open(request(node, password)).await
    }

    async fn resume(node: &TestNode, password: &str, last_event_id: &str) -> Self {
        Self::open(request(node, password).header("last-event-id", last_event_id)).await
    }

    async fn open(request: RequestBuilder) -> Self {
        let response = request.send().await.expect("send the request");
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(response.headers()[CONTENT_TYPE], "text/event-stream");
        Self {
            response,
            text: String::new(),
        }
    }

    /// Waits for the next event; returns `None` when the node ends the stream.
    async fn next(&mut self) -> Option<ReceivedEvent> {
        loop {
            if let Some((frame, rest)) = self
                .text
                .split_once("\n\n")
                .map(|(f, r)| (f.to_owned(), r.to_owned()))
            {
                self.text = rest;
                let field = |name: &str| {
                    let line = frame.lines().find_map(|line| line.strip_prefix(name));
                    line.unwrap_or_default()
                        .trim_start_matches(':')
                        .trim()
                        .to_owned()
                };
                if field("event").is_empty() {
                    continue;
                }
                let data = serde_json::from_str(&field("data")).expect("parse the JSON");
                return Some(ReceivedEvent {
                    id: field("id"),
                    event: field("event"),
                    data,
                });
            }
            let chunk = tokio::time::timeout(EVENT_TIMEOUT, self.response.chunk())
                .await
                .expect("wait for an event");
            self.text += std::str::from_utf8(&chunk.ok()??).expect("read the text");
        }
    }

    /// Waits for the id that the node sends first, from which a client without events can resume.
    async fn first_id(&mut self) -> String {
        while !self.text.contains("\n\n") {
            let chunk = tokio::time::timeout(EVENT_TIMEOUT, self.response.chunk())
                .await
                .expect("wait for the first id");
            self.text += std::str::from_utf8(
                &chunk
                    .expect("receive the first id")
                    .expect("read an open stream"),
            )
            .expect("read the text");
        }
        self.text
            .trim()
            .strip_prefix("id:")
            .expect("read the event id")
            .trim()
            .to_owned()
    }

    async fn next_event(&mut self) -> ReceivedEvent {
        self.next().await.expect("read the next event")
    }
}

async fn session_handle(browser: &mut TestBrowser) -> String {
    browser.session().await.expect("find the session")["id"]
        .as_str()
        .expect("read the session's handle")
        .to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn event_streams_match_and_resume_on_every_node() {
    let cluster = TestCluster::start(3).await;
    let password = cluster.nodes[0].app("chat", "chat:").await;
    let [mut first, mut second] = [
        EventStreamClient::connect(&cluster.nodes[1], &password).await,
        EventStreamClient::connect(&cluster.nodes[2], &password).await,
    ];
    let mut ada = cluster.nodes[0].person("ada@example.com").await;
    let session = session_handle(&mut ada).await;
    let began = first.next_event().await;
    assert_eq!(
        (began.event.as_str(), began.data["session"].as_str()),
        ("signin", Some(session.as_str()))
    );
    assert_eq!(second.next_event().await, began);
    ada.post("/api/v1/signout", &json!({})).await;
    let ended = first.next_event().await;
    assert_eq!(
        (ended.event.as_str(), &ended.data["session"]),
        ("signout", &began.data["session"])
    );
    assert_eq!(ended.data["user"], began.data["user"]);
    assert_eq!(second.next_event().await, ended);
    let mut resumed = EventStreamClient::resume(&cluster.nodes[0], &password, &began.id).await;
    assert_eq!(
        resumed.next_event().await,
        ended,
        "missed events are sent first"
    );
    let mut unknown = EventStreamClient::resume(&cluster.nodes[0], &password, "1000000-0").await;
    assert_eq!(
        unknown.next_event().await.event,
        "lost",
        "no event has this id yet"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_app_leaves_event_streams_for_others() {
    let node = TestNode::start().await;
    let chat = node.app("chat", "chat:").await;
    let shop = node.app("shop", "shop:").await;
    let mut open = Vec::new();
    for _ in 0..EVENT_LISTENERS_PER_APP_MAX {
        open.push(EventStreamClient::connect(&node, &chat).await);
    }
    let refused = request(&node, &chat)
        .send()
        .await
        .expect("send the request");
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    let http = reqwest::Client::new();
    EventStreamClient::open(
        http.get(format!("{}/api/v1/events", node.url))
            .basic_auth("shop", Some(shop)),
    )
    .await;
    drop(open);
    let is_accepted = async || {
        request(&node, &chat)
            .send()
            .await
            .expect("send the request")
            .status()
            == StatusCode::OK
    };
    eventually("the node accepts another stream", is_accepted).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_without_events_resumes_on_another_node() {
    let cluster = TestCluster::start(2).await;
    let password = cluster.nodes[0].app("chat", "chat:").await;
    let first_id = EventStreamClient::connect(&cluster.nodes[0], &password)
        .await
        .first_id()
        .await;
    cluster.nodes[0].person("ada@example.com").await;
    let mut resumed = EventStreamClient::resume(&cluster.nodes[1], &password, &first_id).await;
    assert_eq!(resumed.next_event().await.event, "signin");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revoked_and_expired_sessions_cause_events() {
    let mut node = TestNode::start().await;
    let password = node.app("chat", "chat:").await;
    let mut stream = EventStreamClient::connect(&node, &password).await;
    node.person("ada@example.com").await;
    assert_eq!(stream.next_event().await.event, "signin");
    node.ask(sojourn_control::SessionRequest::RevokeUser {
        email: "ada@example.com".into(),
    })
    .await
    .expect("revoke the sessions");
    assert_eq!(stream.next_event().await.event, "revoked");
    let mut eve = node.person("eve@example.com").await;
    assert_eq!(stream.next_event().await.event, "signin");
    let created = eve
        .post(
            "/api/v1/tokens",
            &json!({"name": "a", "scopes": ["sessions"]}),
        )
        .await;
    let token = body(created).await["token"]
        .as_str()
        .expect("read the token")
        .to_owned();
    let path = format!("/api/v1/sessions/{}", session_handle(&mut eve).await);
    let ended = node
        .visitor()
        .request(Method::DELETE, &path)
        .bearer_auth(token)
        .send()
        .await
        .expect("send the request");
    assert!(ended.status().is_success());
    assert_eq!(
        stream.next_event().await.event,
        "revoked",
        "a session ended by a token counts as revoked"
    );
    node.person("bob@example.com").await;
    let began = stream.next_event().await;
    node.pass(3_600 + 61);
    let expired = stream.next_event().await;
    assert_eq!(
        (expired.event.as_str(), &expired.data["session"]),
        ("expired", &began.data["session"])
    );
    node.stop().await;
    assert_eq!(stream.next().await, None, "a stopping node ends the stream");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_need_credentials_of_app_or_admin() {
    let node = TestNode::start().await;
    let password = node.app("chat", "chat:").await;
    let status =
        async |request: RequestBuilder| request.send().await.expect("send the request").status();
    let bare = || reqwest::Client::new().get(format!("{}/api/v1/events", node.url));
    let wrong = [
        bare(),
        bare().basic_auth("chat", Some("wrong")),
        bare().bearer_auth("sjt_wrong"),
    ];
    for request in wrong {
        let response = request.send().await.expect("send the request");
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
        let challenges = response.headers().get_all(WWW_AUTHENTICATE).iter();
        let challenges = challenges.map(|challenge| challenge.to_str().expect("read the header"));
        let schemes: Vec<&str> = challenges
            .filter_map(|challenge| challenge.split(' ').next())
            .collect();
        assert_eq!(schemes, ["Bearer", "Basic"]);
    }
    let ada = node.person("ada@example.com").await;
    assert_eq!(
        status(ada.request(Method::GET, "/api/v1/events")).await,
        StatusCode::UNAUTHORIZED
    );
    let invalid = request(&node, &password).header("last-event-id", "nonsense");
    assert_eq!(status(invalid).await, StatusCode::BAD_REQUEST);
}
