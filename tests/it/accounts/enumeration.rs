//! Account enumeration: sign-in, sign-up and recovery must not reveal whether an address has an
//! account.
//!
//! All responses are equal byte by byte, and unknown addresses have the same limits as known ones.
//! They also cost the same work: log entries, hashes and mails.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::time::Duration;

use reqwest::{Response, StatusCode};
use sojourn_control::UserRequest;
use sojourn_control::protocol::UserAddRequest;

use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode, eventually};

/// All addresses have the same length, so that pages that repeat them have the same length too.
const KNOWN: &str = "known@example.com";
const UNKNOWN: &str = "wonky@example.com";
const DISABLED: &str = "ended@example.com";
const WITHOUT_PASSWORD: &str = "empty@example.com";
/// Not an address.
const INVALID: &str = "nobody at example";

/// What the client sees: status, headers without the date, and body without the address.
async fn visible_parts(
    response: Response,
    email: &str,
) -> (StatusCode, BTreeMap<String, String>, String) {
    let status = response.status();
    let text = |value: &reqwest::header::HeaderValue| {
        String::from_utf8_lossy(value.as_bytes()).into_owned()
    };
    let headers = response
        .headers()
        .iter()
        .filter(|(name, _)| *name != "date");
    let headers = headers
        .map(|(name, value)| (name.to_string(), text(value)))
        .collect();
    let body = response
        .text()
        .await
        .expect("read the body")
        .replace(email, "(the address)");
    (status, headers, body)
}

async fn node() -> TestNode {
    let node = TestNode::start().await;
    node.visitor().sign_up(KNOWN).await;
    node.visitor().sign_up(DISABLED).await;
    assert!(
        node.ask(UserRequest::Disable {
            email: DISABLED.into()
        })
        .await
        .is_ok()
    );
    let account = UserAddRequest {
        email: WITHOUT_PASSWORD.into(),
        admin: false,
        password: None,
        ..UserAddRequest::default()
    };
    assert!(node.ask(UserRequest::Add(account)).await.is_ok());
    node
}

async fn by_json(visitor: &mut TestBrowser, email: &str, password: &str) -> Response {
    visitor.sign_in(email, password).await
}

async fn by_form(visitor: &mut TestBrowser, email: &str, password: &str) -> Response {
    visitor
        .form(
            "/api/v1/signin",
            &[("email", email), ("password", password)],
        )
        .await
}

async fn by_page(visitor: &mut TestBrowser, email: &str, password: &str) -> Response {
    visitor
        .form("/login", &[("email", email), ("password", password)])
        .await
}

#[tokio::test]
async fn all_refused_sign_ins_look_the_same() {
    let node = node().await;
    let pairs = [
        (KNOWN, "wrong horse battery"),
        (UNKNOWN, PASSWORD),
        (DISABLED, PASSWORD),
        (DISABLED, "wrong horse battery"),
        (WITHOUT_PASSWORD, PASSWORD),
        (INVALID, PASSWORD),
    ];
    let mut responses: [Vec<_>; 3] = Default::default();
    for (email, password) in pairs {
        let mut visitor = node.visitor();
        responses[0].push(visible_parts(by_json(&mut visitor, email, password).await, email).await);
        responses[1].push(visible_parts(by_form(&mut visitor, email, password).await, email).await);
        responses[2].push(visible_parts(by_page(&mut visitor, email, password).await, email).await);
        assert!(visitor.cookies.is_empty());
    }
    let statuses = [
        StatusCode::UNAUTHORIZED,
        StatusCode::SEE_OTHER,
        StatusCode::UNAUTHORIZED,
    ];
    for (responses, status) in responses.iter().zip(statuses) {
        assert_eq!(responses[0].0, status);
        for (response, pair) in responses.iter().zip(pairs) {
            assert_eq!(response, &responses[0], "{pair:?}");
        }
    }
    assert!(
        responses[0][0].2.contains("Invalid credentials.")
            && responses[2][0].2.contains("Invalid credentials.")
    );
    assert_eq!(responses[1][0].1["location"], "/login?failed");
}

#[tokio::test]
async fn unknown_addresses_are_throttled_like_known_ones() {
    let node = node().await;
    let mut refusals = Vec::new();
    for email in [KNOWN, UNKNOWN, DISABLED, WITHOUT_PASSWORD, INVALID] {
        let mut visitor = node.visitor();
        let before = node.status().await.applied;
        for attempt in 1..=10 {
            let response = by_json(&mut visitor, email, "wrong horse battery").await;
            assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
            // Clients can see the log index, in the cookie that lets them read their writes. Without
            // the wait, the audit log's write could share its log entry with the next attempt.
            let what = format!("{email}: each attempt is one write, and the audit log adds one");
            eventually(&what, async || {
                node.status().await.applied - before == attempt + 1
            })
            .await;
        }
        refusals.push(
            visible_parts(
                by_json(&mut visitor, email, "wrong horse battery").await,
                email,
            )
            .await,
        );
    }
    assert_eq!(refusals[0].0, StatusCode::TOO_MANY_REQUESTS);
    assert!(
        refusals.iter().all(|refusal| refusal == &refusals[0]),
        "{refusals:#?}"
    );
}

/// Requests for mails, and their statuses. The last one exceeds the limit of an address.
const MAIL_REQUESTS: [(&str, u16); 9] = [
    ("/signup", 200),
    ("/verify-email", 200),
    ("/api/v1/signup", 202),
    ("/recover", 200),
    ("/recover", 200),
    ("/recover", 200),
    ("/recover", 200),
    ("/recover", 200),
    ("/recover", 429),
];

#[tokio::test]
async fn mail_requests_look_and_cost_the_same() {
    let mailbox = TestMailbox::start().await;
    let mut node = node().await;
    // a mail server that never answers: meanwhile, only the requests write to the log
    let silent_server = TcpListener::bind("127.0.0.1:0").expect("bind an address");
    let address = silent_server.local_addr().expect("read the address");
    node.set("mail.smtp", &format!("smtp://{address}"));
    node.set("mail.from", "id@example.com");
    // the log would also get the new address of this port
    node.set("cluster.listen", "");
    node.restart().await;
    let emails = [KNOWN, UNKNOWN, DISABLED, WITHOUT_PASSWORD];
    let mut first = Vec::new();
    for email in emails {
        let mut responses = Vec::new();
        for (path, status) in MAIL_REQUESTS {
            let before = node.status().await.applied;
            let response = node.visitor().form(path, &[("email", email)]).await;
            assert_eq!(response.status(), status, "{email} {path}");
            assert_eq!(
                node.status().await.applied - before,
                u64::from(status != 429),
                "{email} {path}"
            );
            responses.push(visible_parts(response, email).await);
        }
        if first.is_empty() {
            first = responses;
        } else {
            assert_eq!(responses, first, "{email}");
        }
    }
    node.set("mail.smtp", &mailbox.url);
    node.restart().await;
    for email in emails {
        for _ in 1..MAIL_REQUESTS.len() {
            mailbox.receive(email, "").await;
        }
    }
    assert_eq!(
        mailbox.count(),
        0,
        "an address gets more mails than the others"
    );
}

/// The time that the threads for passwords of this process have worked.
fn read_hash_time(node: &NodeProcess) -> Duration {
    let threads = fs::read_dir(format!("/proc/{}/task", node.id())).expect("list the threads");
    let times = threads.map(|thread| {
        let path = thread.expect("read a directory entry").path();
        // a thread may have ended meanwhile
        let read = |name: &str| fs::read_to_string(path.join(name)).unwrap_or_default();
        let nanos = read("schedstat")
            .split(' ')
            .next()
            .and_then(|nanos| nanos.parse().ok())
            .unwrap_or_default();
        if read("comm").starts_with("password-") {
            Duration::from_nanos(nanos)
        } else {
            Duration::ZERO
        }
    });
    times.sum()
}

#[tokio::test]
async fn unknown_addresses_cost_the_same_hashes() {
    let mailbox = TestMailbox::start().await;
    let setup = NodeSetup::new();
    let node = setup.start();
    node.visitor().sign_up(KNOWN).await;
    assert_eq!(node.stop(), Some(0));
    let setup = setup
        .with("SOJOURN_MAIL_SMTP", &mailbox.url)
        .with("SOJOURN_MAIL_FROM", "id@example.com");
    let node = setup.start();
    let measure = async |path: &str, email: &str| {
        let before = read_hash_time(&node);
        for _ in 0..4 {
            node.visitor()
                .form(
                    path,
                    &[("email", email), ("password", "wrong horse battery")],
                )
                .await;
        }
        read_hash_time(&node) - before
    };
    // the first hash allocates memory
    measure("/login", "first@example.com").await;
    let known = measure("/login", KNOWN).await;
    let unknown = measure("/login", UNKNOWN).await;
    assert!(
        known < 2 * unknown && unknown < 2 * known,
        "{known:?} {unknown:?}"
    );
    for path in ["/signup", "/recover"] {
        for email in [KNOWN, UNKNOWN] {
            let time = measure(path, email).await;
            assert!(
                time < known / 20,
                "{path} {email}: {time:?}, four hashes take {known:?}"
            );
        }
    }
}
