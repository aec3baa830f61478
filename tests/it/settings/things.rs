//! Things: groups and apps, from a file and from the command line.

use serde_json::json;

use super::*;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::settings::{WIKI, json_of, may_enter};

const SECRET: &str = "Vq3kT9xLm2Rw7ZpB5nYc";

async fn is_password(node: &TestNode, app: &str, password: &str) -> bool {
    let mut client = RespClient::connect(node.redis()).await;
    client.run(&["AUTH", app, password]).await == "+OK"
}

async fn groups_of(node: &TestNode, email: &str) -> Value {
    node.account(email).await["groups"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn installation_starts_from_one_file() {
    let mut node = TestNode::unopened("");
    node.token = None;
    let secret = node.write_file("secret", format!("\u{feff}{SECRET}\r\n"));
    let other = node.write_file("other", SECRET.to_lowercase());
    let toml = |members: &str| {
        format!(
            "web.trusted_proxies = ['127.0.0.0/8']\nweb.demo = false\nredis.listen = '127.0.0.1:0'\n\
             [groups.staff]\ndescription = 'All of us'\nmembers = [{members}]\n\
             [apps.wiki]\ntitle = 'Our wiki'\ncallbacks = ['https://{WIKI}/callback']\nsecret_file = '{other}'\n\
             groups = ['staff']\n\
             [apps.shop]\ntitle = 'Our shop'\nurl = 'https://shop.example.com'\nprefixes = ['shop:']\n\
             groups = []\nsecret_file = '{secret}'\n"
        )
    };
    restart_with(&mut node, &toml("'Ada@example.com', 'eve@example.com'")).await;
    assert!(is_password(&node, "shop", SECRET).await);
    let apps = json_of(&node, &["app", "list"]).await;
    assert_eq!(
        apps[1]["oauth"]["post_logout_urls"],
        json!(["https://wiki.example.com/"])
    );

    // anyone can sign up with an address, so it counts only once it is verified
    node.person("eve@example.com").await;
    let mut ada = node.approved("ada@example.com").await;
    eventually("the account joins", async || {
        may_enter(&ada, &node, WIKI).await
    })
    .await;
    assert_eq!(groups_of(&node, "eve@example.com").await, json!([]));
    let group = json_of(&node, &["group", "show", "staff"]).await;
    assert_eq!(group["people"], json!(["ada@example.com"]));
    let start = ada.page("/").await.1;
    assert!(
        start.contains("Our wiki") && start.contains("Our shop"),
        "{start}"
    );
    assert_eq!(start.matches("class=\"app\"").count(), 2);
    let start = node.approved("bob@example.com").await.page("/").await.1;
    assert!(
        !start.contains("wiki") && start.contains("Our shop"),
        "{start}"
    );

    node.write_file("secret", SECRET.to_uppercase());
    restart_with(&mut node, &toml("'eve@example.com'")).await;
    assert!(!is_password(&node, "shop", SECRET).await);
    assert!(is_password(&node, "shop", &SECRET.to_uppercase()).await);
    let has_left = async || groups_of(&node, "ada@example.com").await == json!([]);
    eventually("the account leaves", has_left).await;
    assert_eq!(
        json_of(&node, &["group", "show", "staff"]).await["awaited"],
        json!(["eve@example.com"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn check_names_what_is_wrong_with_an_app() {
    let node = TestNode::unopened("");
    for (table, why) in [
        ("prefixes = ['a:']", "needs a secret"),
        ("prefixes = ['a:']\nsecret = 'short'", "at least 16"),
        (
            "prefixes = ['a:']\nsecret_file = 'missing'",
            "apps.a.secret_file: cannot read",
        ),
        ("callbacks = ['ftp://a']\npublic = true", "ftp://a"),
        ("groups = ['staff']", "set url"),
        ("titel = 'A'", "did you mean title?"),
        ("may_sign_in = true", "no effect"),
    ] {
        node.write_file("sojourn.toml", format!("[apps.a]\n{table}"));
        let message = node.refused(&["config", "check"]).await;
        assert!(message.contains(why), "{table}: {message}");
    }
    node.write_file(
        "sojourn.toml",
        format!("[apps.a]\nprefixes = ['a:']\nsecret = '{SECRET}'\n[groups.'a b']"),
    );
    node.done(&["config", "check"]).await;
    for print in [&["config", "print"][..], &["config", "print", "--json"]] {
        assert!(!node.done(print).await.contains(SECRET));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_for_apps_are_changes_too() {
    let toml = |secret| format!("[apps.shop]\nprefixes = ['shop:']\nsecret = '{secret}'");
    let mut node = TestNode::with_file(&toml(SECRET), &[("redis.listen", "127.0.0.1:0")]).await;
    let rotated = node.done(&["app", "rotate", "shop"]).await;
    node.restart().await;
    assert!(is_password(&node, "shop", rotated.trim()).await);
    node.done(&["settings", "release", "apps.shop"]).await;
    node.done(&["app", "remove", "shop"]).await;
    node.restart().await;
    assert_eq!(json_of(&node, &["app", "list"]).await, json!([]));
    node.done(&["settings", "undo"]).await;
    assert!(is_password(&node, "shop", rotated.trim()).await);
    let overlapping = [
        "app",
        "add",
        "cart",
        "--prefix",
        "shop:cart:",
        "--title",
        "Cart",
    ];
    assert!(node.refused(&overlapping).await.contains("partly overlaps"));
}

#[tokio::test(flavor = "multi_thread")]
async fn app_takes_its_groups_to_another_host() {
    let node = TestNode::with(&[PROXY]).await;
    let guests = member(&node, "guests").await;
    let add = [
        "app",
        "add",
        "wiki",
        "--callback",
        "https://a.example.com/cb",
        "--allow",
        "staff",
    ];
    let added = json_of(&node, &add).await;
    assert!(added["client_secret"].is_string(), "{added}");
    assert!(node.refused(&add).await.contains("exists already"));
    node.done(&[
        "app",
        "set",
        "wiki",
        "--callback",
        "https://b.example.com/cb",
    ])
    .await;
    node.done(&["app", "set", "wiki", "--url", "https://c.example.com"])
        .await;
    node.done(&["app", "remove", "wiki"]).await;
    for host in ["a.example.com", "b.example.com", "c.example.com"] {
        assert!(!may_enter(&guests, &node, host).await, "{host}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn group_commands_never_open_a_door() {
    let node = TestNode::with(&[PROXY]).await;
    let ada = node.approved("ada@example.com").await;
    let join = ["group", "join", "staff", "ada@example.com"];
    assert!(node.refused(&join).await.contains("sojourn group add"));
    node.done(&["group", "add", "staff", "--description", "All of us"])
        .await;
    node.done(&["group", "allow", "staff", WIKI]).await;
    assert!(!may_enter(&ada, &node, WIKI).await);
    node.done(&join).await;
    assert!(may_enter(&ada, &node, WIKI).await);
    assert!(
        node.done(&["group", "list"])
            .await
            .contains("staff  1        wiki.example.com  All of us")
    );
    assert!(
        node.refused(&["group", "disallow", "staff", WIKI])
            .await
            .contains("last group")
    );
    assert!(
        node.refused(&["group", "remove", "staff"])
            .await
            .contains("has a member")
    );
    node.done(&["group", "leave", "staff", "ada@example.com"])
        .await;
    assert!(
        node.refused(&["group", "remove", "staff"])
            .await
            .contains("names this group")
    );
    node.done(&["group", "allow", "guests", WIKI]).await;
    node.done(&["group", "disallow", "staff", WIKI]).await;
    node.done(&["group", "remove", "staff"]).await;
    assert_eq!(
        json_of(&node, &["group", "list"]).await[0]["name"],
        "guests"
    );
}
