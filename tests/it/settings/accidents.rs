//! Accidents: changes that could let more people in than their author meant, or give a secret away.

use serde_json::json;

use super::*;
use crate::fixtures::http_wire::EchoService;
use crate::fixtures::settings::{WIKI, json_of, may_enter, value, wiki_rule};

#[tokio::test(flavor = "multi_thread")]
async fn rule_changes_only_as_a_whole() {
    let node = TestNode::with_file(&wiki_rule("staff"), &[]).await;
    let member = r#"access."wiki.example.com".send_groups"#;
    let message = node.refused(&["settings", "unset", member]).await;
    assert!(message.contains("only as a whole"), "{message}");
    admin(&node).await;
    let token = run(
        &node,
        &format!("token add {ADMIN} --name ci --scope settings"),
    )
    .await;
    let values = json!({"access.wiki.example.com": {"path": "/health", "public": true}});
    let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
    let request = request.bearer_auth(token.trim());
    let response = request.json(&json!({"values": values})).send().await;
    assert_eq!(response.expect("send the request").status(), 422);
    let rule = value(&node, "access.wiki.example.com").await;
    assert_eq!(rule, json!({"groups": ["staff"]}));
}

#[tokio::test(flavor = "multi_thread")]
async fn new_rule_keeps_restrictions_of_a_wildcard() {
    let node = TestNode::with(&[PROXY]).await;
    let staff = member(&node, "staff").await;
    run(&node, "settings allow *.example.com/admin --groups admins").await;
    run(&node, "app add a --url https://a.example.com --allow staff").await;
    run(&node, "group allow staff b.example.com").await;
    for host in ["a.example.com", "b.example.com"] {
        assert!(may_enter(&staff, &node, host).await, "{host}");
        assert!(!may_enter(&staff, &node, &format!("{host}/admin")).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn app_on_a_device_follows_rules_of_its_url() {
    let node = TestNode::start().await;
    let add = "app add wiki --callback http://localhost:8080/cb --url https://wiki.example.com --allow staff";
    run(&node, add).await;
    let path = "/oauth/authorize?client_id=wiki&response_type=code&scope=openid\
                &redirect_uri=http://localhost:8080/cb";
    for (group, status) in [("guests", 403), ("staff", 303)] {
        let response = member(&node, group).await.get(path).await;
        assert_eq!(response.status(), status, "{group}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_edit_never_returns() {
    let mut node = TestNode::start().await;
    run(&node, "settings set sessions.lifetime=2h").await;
    let edit = "sessions.idle = '5h'\nusers.signup_username = 'required'\n";
    restart_with(&mut node, edit).await;
    wait_for_status(&node, "has refused them").await;
    run(&node, "settings keep").await;
    run(&node, "settings unset sessions.lifetime").await;
    restart_with(&mut node, &format!("{edit}branding.name = 'Acme'")).await;
    assert_eq!(value(&node, "users.signup_username").await, "off");
    assert_eq!(value(&node, "branding.name").await, "Acme");
}

#[tokio::test(flavor = "multi_thread")]
async fn listed_member_leaves_under_a_new_address() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    node.add_account("bob@example.com").await;
    run(&node, "settings set groups.staff.members=bob@example.com").await;
    let members = async || json_of(&node, &["group", "show", "staff"]).await["people"].clone();
    eventually("the account joins", async || members().await != json!([])).await;
    let id = node.account("bob@example.com").await["id"].clone();
    let id = id.as_str().expect("read the id");
    let address = [("id", id), ("email", "robert@example.com")];
    save(&mut admin, "/admin/users/email", &address).await;
    assert_eq!(members().await, json!(["robert@example.com"]));
    run(&node, "settings unset groups.staff.members").await;
    eventually("the account leaves", async || members().await == json!([])).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn earlier_secret_never_reaches_a_later_server() {
    let server = EchoService::start().await;
    let url = &server.url;
    let file =
        format!("[providers.corp]\nissuer = '{url}'\nclient_id = 'a'\nclient_secret = 'real'\n");
    let node = TestNode::with_file(&file, &[]).await;
    let set = [
        "settings",
        "set",
        "--json",
        "--stdin",
        "providers.corp.client_secret",
    ];
    let replaced = node.run_with(&set, "junk").await.out;
    let replaced: Value = serde_json::from_str(&replaced).expect("parse the change");
    let other = format!("providers.corp.issuer={url}/other");
    let moved = [&set[..], &[other.as_str()]];
    assert_eq!(node.run_with(&moved.concat(), "junk").await.status, 0);
    let revision = replaced["revision"].to_string();
    let message = node.refused(&["settings", "undo", &revision]).await;
    assert!(message.contains("client_secret"), "{message}");

    run(&node, "settings apply sojourn.toml").await;
    let issuer = value(&node, "providers.corp.issuer").await;
    assert_eq!(issuer, *url);
}

#[tokio::test(flavor = "multi_thread")]
async fn form_changes_only_what_was_edited() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let page = admin.page("/admin/settings/users").await.1;
    assert!(page.contains(r#"name="was-users.signup" value="open""#));
    let revision = json_of(&node, &["settings", "show"]).await["revision"].to_string();
    run(&node, "settings set users.signup=closed").await;
    let form = [
        ("revision", revision.as_str()),
        ("was-users.signup", "open"),
        ("users.signup", "open"),
        ("was-users.password_min", "8"),
        ("users.password_min", "12"),
    ];
    save(&mut admin, "/admin/settings/users", &form).await;
    assert_eq!(value(&node, "users.signup").await, "closed");
    assert_eq!(value(&node, "users.password_min").await, 12);
}

#[tokio::test(flavor = "multi_thread")]
async fn applied_file_counts_as_the_last_start() {
    let mut node = TestNode::with_file(&wiki_rule("staff"), &[PROXY]).await;
    let guests = member(&node, "guests").await;
    let edited = format!("users.signup = 'invite'\n{}", wiki_rule("guests"));
    node.write_file("sojourn.toml", edited);
    run(&node, "settings apply sojourn.toml").await;
    assert!(may_enter(&guests, &node, WIKI).await);
    restart_with(&mut node, &wiki_rule("staff")).await;
    assert!(!may_enter(&guests, &node, WIKI).await);
    assert_eq!(value(&node, "users.signup").await, "open");

    // the node's own file does not take back what another file has changed since
    node.write_file("other.toml", wiki_rule("guests"));
    run(&node, "settings apply other.toml").await;
    node.restart().await;
    assert!(may_enter(&guests, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn second_app_leaves_the_rule_of_its_host() {
    let node = TestNode::with_file(&wiki_rule("staff"), &[]).await;
    let add = [
        "app",
        "add",
        "blog",
        "--url",
        "https://wiki.example.com/blog",
    ];
    node.done(&[&add[..], &["--allow", "guests"]].concat())
        .await;
    assert_eq!(
        value(&node, "access.wiki.example.com/blog").await,
        json!({"groups": ["guests"]})
    );
    let rule = value(&node, "access.wiki.example.com").await;
    assert_eq!(rule, json!({"groups": ["staff"]}));
}

#[tokio::test(flavor = "multi_thread")]
async fn misspelled_group_is_pointed_out() {
    let node = TestNode::start().await;
    member(&node, "staff").await;
    let allow = ["settings", "allow", WIKI, "--groups", "staff,Staf"];
    assert_eq!(
        json_of(&node, &allow).await["empty_groups"],
        json!(["Staf"])
    );
    let fields = [("door", WIKI), ("place", WIKI), ("groups", "stuff")];
    let page = save(&mut admin(&node).await, "/admin/access/rule", &fields).await;
    assert!(page.contains("has no members yet"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn unlisting_an_earlier_member_warns() {
    let node = TestNode::with_file("", &[]).await;
    run(&node, "user add bob@example.com --group staff").await;
    run(&node, "user add eve@example.com").await;
    run(
        &node,
        "settings set groups.staff.members=bob@example.com,eve@example.com",
    )
    .await;
    eventually("the listed account joins", async || {
        json_of(&node, &["group", "show", "staff"]).await["people"][1].is_string()
    })
    .await;
    let said = warnings_of(&node, "settings unset groups.staff.members").await;
    assert_has(&said, &["`sojourn group leave staff bob@example.com`"]);
    assert!(!said.contains("eve@example.com stays"), "{said}");
}
