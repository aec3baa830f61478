//! Audit: the security log records commands of operators and rejected requests.

use reqwest::{Method, StatusCode};
use serde_json::Value;

use crate::fixtures::processes::free_address;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::PASSWORD;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::wait::until;

const ADA: &str = "ada@example.com";

/// Returns the lines of the security log with this message.
fn lines(node: &NodeProcess, message: &str) -> Vec<Value> {
    let log = node.log();
    let all = log
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok());
    all.filter(|line| line["target"] == "sojourn::security" && line["message"] == message)
        .collect()
}

/// Waits until the security log has a line with this message that matches.
fn wait_for_line(node: &NodeProcess, message: &str, matches: impl Fn(&Value) -> bool) {
    until(message, || lines(node, message).iter().any(&matches));
}

#[test]
fn security_log_names_operators_and_accounts() {
    let setup = NodeSetup::new();
    let node = setup.start();
    setup.done(&["user", "add", ADA, "--admin"]);
    let id = setup.json(&["user", "show", ADA])["id"].clone();
    let uid = rustix::process::geteuid().as_raw();
    for command in ["approve", "disable", "enable", "link"] {
        setup.done(&["user", command, ADA]);
    }
    setup.done(&["user", "groups", ADA, "staff"]);
    assert_eq!(
        setup
            .run_with(
                &["user", "set-password", ADA, "--password-stdin"],
                PASSWORD.as_bytes()
            )
            .status,
        0
    );
    setup.done(&["token", "add", ADA, "--name", "ci"]);
    setup.done(&["app", "add", "blog", "--prefix", "blog:"]);
    setup.done(&["app", "remove", "blog"]);
    setup.done(&["user", "invite", "eve@example.com"]);
    let invitation = setup.json(&["user", "invitations"])[0]["id"].clone();
    let name = invitation.as_str().expect("read the id of the invitation");
    setup.done(&["user", "invite", "--withdraw", name]);
    setup.done(&["user", "delete", ADA]);
    assert_ne!(
        setup.run(&["user", "disable", "nobody@example.com"]).status,
        0
    );
    for (command, user, name) in [
        ("user add --admin", &id, &Value::Null),
        ("user approve", &id, &Value::Null),
        ("user disable", &id, &Value::Null),
        ("user enable", &id, &Value::Null),
        ("user link", &id, &Value::Null),
        ("user groups", &id, &Value::Null),
        ("user set-password", &id, &Value::Null),
        ("token add", &id, &Value::Null),
        ("app add", &Value::Null, &"blog".into()),
        ("app remove", &Value::Null, &"blog".into()),
        ("user invite", &Value::Null, &invitation),
        ("user invite --withdraw", &Value::Null, &invitation),
        ("user delete", &id, &Value::Null),
    ] {
        wait_for_line(&node, "an operator gave a command", |line| {
            line["command"] == command
                && line["uid"] == uid
                && (&line["user"], &line["name"]) == (user, name)
        });
    }
    assert_eq!(
        lines(&node, "an operator gave a command").len(),
        13,
        "{}",
        node.log()
    );
    assert!(
        !node.log().contains("@example.com"),
        "the log contains an e-mail address"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeated_attacks_cause_few_security_log_lines() {
    let setup = NodeSetup::new();
    let node = setup.start();
    setup.done(&["app", "add", "blog", "--prefix", "sess:"]);
    let mut eve = node.visitor();
    eve.sign_up(ADA).await;
    eve.sign_in(ADA, PASSWORD).await;
    // an app's wrong passwords are throttled after thirty tries
    for _ in 0..60 {
        assert_eq!(eve.get("/admin").await.status(), StatusCode::FORBIDDEN);
        let foreign = eve
            .request(Method::POST, "/pour")
            .header("origin", "https://evil.example");
        assert_eq!(
            foreign.send().await.expect("send the request").status(),
            StatusCode::FORBIDDEN
        );
        let app = eve
            .request(Method::GET, "/api/v1/session")
            .basic_auth("blog", Some("wrong"));
        assert!(matches!(
            app.send()
                .await
                .expect("send the request")
                .status()
                .as_u16(),
            401 | 429
        ));
    }
    for message in [
        "a request was forbidden",
        "a cross-site request was refused",
        "an app's credentials were refused",
        "too many tries",
    ] {
        wait_for_line(&node, message, |line| {
            line["left_out"] == 0 && line["address"] == "127.0.0.1"
        });
        until(message, || lines(&node, message).len() >= 20);
        assert_eq!(lines(&node, message).len(), 20, "{message}: {}", node.log());
    }
    wait_for_line(&node, "an app's credentials were refused", |line| {
        line["app"] == "blog"
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn security_log_names_addresses_users_and_apps() {
    let redis = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &redis);
    let node = setup.start();
    let mut eve = node.visitor();
    eve.sign_up(ADA).await;
    eve.sign_in(ADA, PASSWORD).await;
    assert_eq!(eve.get("/admin").await.status(), StatusCode::FORBIDDEN);
    let id = setup.json(&["user", "show", ADA])["id"].clone();
    wait_for_line(&node, "a request was forbidden", |line| {
        line["route"] == "/admin" && line["user"] == id
    });
    // an attacker can send any number of forged cookies
    let forged = format!("sojourn={}", eve.session_cookie().replace("s%3A", "s%3Ax"));
    for _ in 0..50 {
        let request = node
            .visitor()
            .request(Method::GET, "/profile")
            .header("cookie", &forged);
        assert_eq!(
            request.send().await.expect("send the request").status(),
            StatusCode::UNAUTHORIZED
        );
    }
    let forgery = "a session cookie has a wrong signature";
    wait_for_line(&node, forgery, |line| line["address"] == "127.0.0.1");
    assert!(lines(&node, forgery).len() < 5, "{}", node.log());

    let password = setup.done(&["app", "add", "blog", "--prefix", "blog:"]);
    let mut client = RespClient::connect(redis.parse().expect("parse the address")).await;
    for _ in 0..3 {
        assert_eq!(client.run(&["AUTH", "blog", password.trim()]).await, "+OK");
    }
    let authenticated = "a client authenticated at the Redis port";
    wait_for_line(&node, authenticated, |line| line["app"] == "blog");
    assert_eq!(
        lines(&node, authenticated).len(),
        1,
        "more than one line for one connection"
    );
    for _ in 0..50 {
        assert!(
            client
                .run_line("AUTH blog wrong")
                .await
                .starts_with("-WRONGPASS")
        );
    }
    let wrong = "wrong password on the Redis port";
    wait_for_line(&node, wrong, |line| line["left_out"] == 0);
    assert_eq!(lines(&node, wrong).len(), 20, "{}", node.log());

    let session = setup.json(&["session", "list", "--user", ADA])[0]["handle"].clone();
    setup.done(&[
        "session",
        "revoke",
        session.as_str().expect("read the handle"),
    ]);
    wait_for_line(&node, "an operator gave a command", |line| {
        line["command"] == "session revoke" && line["user"] == id && line["name"] == session
    });
}
