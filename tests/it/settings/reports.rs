//! Reports: what commands, pages and the API say about who gains access, and who has it.

use serde_json::json;

use super::*;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::settings::{WIKI, json_of, may_enter, value, wiki_rule};

#[tokio::test(flavor = "multi_thread")]
async fn app_commands_warn_once_of_real_gains() {
    let node = TestNode::start().await;
    let add = format!("app add wiki --url https://{WIKI} --allow hr --keys");
    let added = warnings_of(&node, &add).await;
    assert!(!added.contains("is now open"), "{added}");

    let widened = warnings_of(&node, "app set wiki --allow hr,staff").await;
    assert_eq!(widened.matches("is now open").count(), 1, "{widened}");
    assert!(widened.contains("the app wiki is now open"), "{widened}");
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_warn_of_what_they_open() {
    let node = TestNode::start().await;
    let first = warnings_of(&node, &format!("group allow hr {WIKI}/admin")).await;
    assert_has(
        &first,
        &[
            "wiki.example.com/admin is now open to members of hr",
            "no app is at wiki.example.com",
        ],
    );
    let dry = json_of(
        &node,
        &[
            "settings",
            "allow",
            &format!("{WIKI}/admin"),
            "--everyone",
            "--dry-run",
        ],
    )
    .await;
    assert_eq!(
        dry["access"],
        json!([{"target": "wiki.example.com/admin", "opens": true, "closes": false,
            "before": {"public": false, "groups": [["hr"]]}, "after": {"public": false, "groups": []}}])
    );
    let undone = warnings_of(&node, "settings undo").await;
    assert_has(
        &undone,
        &["wiki.example.com/admin is now closed to everyone"],
    );

    let rule = |n| format!("[[access]]\nhost = 'h{n}.example.com'\npublic = true\n");
    node.write_file("many.toml", (0..25).map(rule).collect::<String>());
    let many = warnings_of(&node, "settings apply many.toml").await;
    assert_eq!(many.matches("without a sign-in").count(), 20);
    assert!(many.contains("5 more places, 5 of which open"), "{many}");
}

#[tokio::test(flavor = "multi_thread")]
async fn page_asks_before_it_lets_people_in() {
    const UNDO: &str = "/admin/changes/undo";
    let node = TestNode::with(&[PROXY]).await;
    let guests = member(&node, "guests").await;
    let mut admin = admin(&node).await;
    run(&node, "app add wiki --url https://wiki.example.com").await;
    run(&node, "app set wiki --allow hr").await;
    let revision = json_of(&node, &["settings", "history"]).await[0]["revision"].to_string();
    let undo = ("change", revision.as_str());
    let asked = admin
        .form(UNDO, &[undo])
        .await
        .text()
        .await
        .expect("read the page");
    assert!(
        asked.contains("Everyone approved") && asked.contains("2 more people"),
        "{asked}"
    );
    assert!(!may_enter(&guests, &node, WIKI).await);

    // consent is for what was shown
    let consent = ("consent", find_consent(&asked).expect("find the consent"));
    run(&node, "settings allow *.example.com --everyone --factor 2").await;
    assert_eq!(admin.form(UNDO, &[undo, consent]).await.status(), 200);
    run(&node, "settings undo").await;
    assert_eq!(admin.form(UNDO, &[undo, consent]).await.status(), 303);
    assert!(may_enter(&guests, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn check_names_the_rule_and_the_reason() {
    let node = TestNode::with_file(&wiki_rule("staff"), &[PROXY]).await;
    let staff = member(&node, "staff").await;
    node.person("new@example.com").await;
    run(
        &node,
        &format!("settings allow {WIKI}/admin --groups admins"),
    )
    .await;
    run(&node, "settings allow docs.example.com/open --public").await;
    for (url, user, reason) in [
        ("https://wiki.example.com/a b?c", "staff", "member"),
        ("wiki.example.com/Admin.json", "staff", "not_member"),
        ("wiki.example.com/a/%2e%2e/b", "staff", "ambiguous"),
        ("wiki.example.com", "new", "not_approved"),
        ("docs.example.com/open", "new", "public"),
        ("docs.example.com", "staff", "no_rule_for_path"),
        ("other.example.com", "staff", "no_rule_for_host"),
    ] {
        let email = format!("{user}@example.com");
        let check = json_of(&node, &["settings", "check", url, "--user", &email]).await;
        assert_eq!(check["reason"], reason, "{url}: {check}");
        if user == "staff" && !url.contains([' ', '%']) {
            assert_eq!(
                check["allowed"],
                may_enter(&staff, &node, url).await,
                "{url}"
            );
        }
    }
    let denied = node.run_with(&["settings", "check", WIKI], "").await;
    let expected = "denied: it needs a sign-in, and is open to members of staff; no app is at wiki.example.com, so \
                    users cannot return there after signing in: add the host to web.redirect_domains, or run \
                    `sojourn app add wiki.example.com --url https://wiki.example.com`\n\
                    rule: wiki.example.com: staff\n";
    assert_eq!((denied.status, denied.out.as_str()), (1, expected));

    admin(&node).await;
    let token = run(
        &node,
        &format!("token add {ADMIN} --name ci --scope settings"),
    )
    .await;
    let path = format!("/api/v1/settings/check?url={WIKI}&user=staff@example.com");
    let response = node
        .visitor()
        .request(Method::GET, &path)
        .bearer_auth(token.trim())
        .send()
        .await;
    let check: Value = response
        .expect("ask")
        .json()
        .await
        .expect("read the answer");
    assert_eq!(
        (&check["allowed"], &check["rules"][0]["door"]),
        (&json!(true), &json!(WIKI))
    );
    run(&node, "settings set users.mfa=required").await;
    let check = json_of(
        &node,
        &["settings", "check", WIKI, "--user", "staff@example.com"],
    )
    .await;
    assert_eq!(check["reason"], "second_factor_missing");
}

#[tokio::test(flavor = "multi_thread")]
async fn name_of_an_app_stands_for_its_entry() {
    let node = TestNode::start().await;
    let mut dev = member(&node, "dev").await;
    for name in ["kubectl", "notes"] {
        run(
            &node,
            &format!("app add {name} --callback http://localhost:8000/cb --allow ops"),
        )
        .await;
    }
    run(&node, "group allow dev notes").await;
    let shown = json_of(&node, &["app", "show", "notes"]).await;
    assert_eq!(
        (&shown["groups"], &shown["decided_by"]),
        (&json!(["dev", "ops"]), &json!(["app:notes"]))
    );
    for (name, status) in [("kubectl", 403), ("notes", 303)] {
        let path = format!(
            "/oauth/authorize?client_id={name}&response_type=code&scope=openid&redirect_uri=http://localhost:8000/cb"
        );
        let is_refused = dev.get(&path).await.status() == 403;
        assert_eq!(is_refused, status == 403, "{name}");
        let check = json_of(
            &node,
            &["settings", "check", name, "--user", "dev@example.com"],
        )
        .await;
        assert_eq!(check["allowed"], !is_refused);
    }
    for (name, is_misspelt) in [("kubectl", false), ("kubctl", true)] {
        let said = node.run_with(&["settings", "check", name], "").await.out;
        assert_eq!(said.contains("no app is named"), is_misspelt, "{said}");
    }
    run(&node, "settings allow kubectl --groups admins").await;
    assert!(
        node.refused(&["settings", "allow", "kubectl", "--public"])
            .await
            .contains("cannot be public")
    );
    run(&node, "app remove kubectl").await;
    assert_eq!(value(&node, "access.app:kubectl").await, json!(null));
    run(&node, "settings undo").await;
    assert_eq!(
        value(&node, "access.app:kubectl").await,
        json!({"groups": ["admins"]})
    );
    let warned = warnings_of(&node, "settings set public_url=http://id.example.com").await;
    assert!(
        warned.contains("kubectl, notes") && warned.contains("passkeys"),
        "{warned}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_port_stays_closed_after_its_last_app() {
    async fn is_open(node: &TestNode) -> bool {
        let mut client = RespClient::connect(node.redis()).await;
        client.run_line("SET a 1").await == "+OK"
    }
    let mut node = TestNode::with(&[("redis.listen", "127.0.0.1:0")]).await;
    assert!(is_open(&node).await);
    node.app("shop", "shop:").await;
    run(&node, "settings undo").await;
    assert!(!is_open(&node).await);
    node.restart().await;
    assert!(!is_open(&node).await);
    let preview = run(&node, "settings unset redis.password --dry-run").await;
    assert!(preview.contains("the Redis port opens"), "{preview}");
    assert!(!is_open(&node).await);
    let warned = warnings_of(&node, "settings unset redis.password").await;
    assert!(warned.contains("without a password"), "{warned}");
    assert!(is_open(&node).await);
    let repeated = run(&node, "settings unset redis.password").await;
    assert!(repeated.contains("nothing changes"), "{repeated}");
}

#[tokio::test(flavor = "multi_thread")]
async fn list_of_members_follows_its_accounts() {
    let node = TestNode::start().await;
    member(&node, "staff").await;
    node.add_account("bob@example.com").await;
    let people = async || json_of(&node, &["group", "show", "staff"]).await["people"].clone();
    let both = json!(["bob@example.com", "staff@example.com"]);
    run(
        &node,
        "settings set groups.staff.members=bob@example.com,staff@example.com",
    )
    .await;
    eventually("the account joins", async || people().await == both).await;
    let left = warnings_of(&node, "group leave staff bob@example.com").await;
    assert!(left.contains("still list bob@example.com"), "{left}");
    run(&node, "user delete bob@example.com").await;
    node.add_account("bob@example.com").await;
    eventually("the new account joins", async || people().await == both).await;
    run(&node, "settings unset groups.staff.members").await;
    let has_left = async || people().await == json!(["staff@example.com"]);
    eventually("only who joined by the list leaves", has_left).await;

    node.person("eve@example.com").await;
    let joined = warnings_of(&node, "group join staff eve@example.com").await;
    assert!(joined.contains("is not verified"), "{joined}");
}
