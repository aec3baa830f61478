//! Last release: a node answers the requests that only the command line of 0.6.0 sends.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;

use serde_json::{Value, json};
use sojourn_control::SOCKET_NAME;

use crate::harness::program::NodeSetup;

/// Sends one request, and returns the node's result.
fn ask(setup: &NodeSetup, request: &Value) -> Value {
    let mut socket = UnixStream::connect(setup.data().join(SOCKET_NAME)).expect("connect");
    writeln!(socket, "{request}").expect("send the request");
    let mut lines = BufReader::new(socket).lines().map(|line| {
        serde_json::from_str::<Value>(&line.expect("read a line")).expect("parse the line")
    });
    let mut answer = lines.find(Value::is_object).expect("read the answer");
    assert!(answer.get("done").is_some(), "{request}: {answer}");
    answer["done"].take()
}

#[test]
fn former_app_requests_change_the_settings() {
    const SECRET: &str = "a-secret-of-the-operator";
    const CALLBACK: &str = "https://wiki.example.com/callback";
    let setup = NodeSetup::new();
    let node = setup.start();
    let shop = json!({"ask": "app_add", "name": "shop", "prefix": "a:\nb:", "may_sign_in": false, "share": 10, "oauth": null});
    let added = ask(&setup, &shop)["app_secret"].take();
    assert_eq!(added["app"]["prefixes"], json!(["a:", "b:"]));
    assert_eq!(added["password"].as_str().map(str::len), Some(43));
    let wiki = json!({"name": "wiki", "prefix": "", "may_sign_in": false, "share": 50, "oauth": {"callbacks": [CALLBACK]}});
    let added = ask(
        &setup,
        &json!({"ask": "app_add_with_secret", "app": wiki, "secret": SECRET}),
    );
    assert_eq!(added["app_secret"]["password"], SECRET);

    let change = json!({"callbacks": null, "gets_usernames": true, "always_gets_groups": true});
    for request in [
        json!({"ask": "app_set", "name": "wiki", "change": change}),
        json!({"ask": "app_set_prefixes", "name": "shop", "prefixes": ["c:"]}),
    ] {
        assert_eq!(ask(&setup, &request), "done");
    }
    let apps = setup.json(&["app", "list"]);
    assert_eq!(apps[0]["prefixes"], json!(["c:"]));
    assert_eq!(apps[1]["settings"]["callbacks"], json!([CALLBACK]));
    assert_eq!(apps[1]["settings"]["preferred_username"], "username");
    assert_eq!(apps[1]["settings"]["groups_claim"], "always");

    assert_eq!(
        ask(&setup, &json!({"ask": "app_remove", "name": "shop"})),
        "done"
    );
    assert_eq!(setup.json(&["app", "list"])[0]["name"], "wiki");
    setup.done(&["settings", "undo"]);
    assert_eq!(setup.json(&["app", "list"])[0]["name"], "shop");
    node.stop();
}

#[test]
fn former_user_requests_keep_their_meaning() {
    const DATE_MS: i64 = 4_000_000_000_000;
    let setup = NodeSetup::new();
    let node = setup.start();
    let ada = json!({"ask": "user_add", "email": "ada@example.com", "first_name": "Ada", "last_name": "", "admin": true, "password": null});
    assert_eq!(ask(&setup, &ada)["user_added"]["user"]["admin"], true);
    let listed = ask(&setup, &json!({"ask": "user_list", "after": null}));
    assert_eq!(listed["users"]["users"][0]["email"], "ada@example.com");

    let email = "bob@example.com";
    // each invitation keeps the terms that it does not name
    for request in [
        json!({"ask": "user_invite_until", "email": email, "expiry": {"at": DATE_MS}}),
        json!({"ask": "user_invite_in_language", "email": email, "admin": false, "expiry": "never", "language": "de"}),
    ] {
        ask(&setup, &request);
    }
    let again = json!({"ask": "user_invite", "email": email, "admin": false});
    let invited = ask(&setup, &again)["invited"].take();
    assert_eq!(invited["account_expires_at"], DATE_MS);
    assert_eq!(invited["language"], "de");
    node.stop();
}
