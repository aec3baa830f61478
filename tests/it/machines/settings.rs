//! Settings: commands, files and the console name machines in rules, report that, and record what they do.

use super::*;
use crate::activity::wait_for_events;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::settings::value;
use crate::harness::TestBrowser;
use crate::settings::find_consent;

const RULE: &str = "access.api.example.com";

async fn output(node: &TestNode, command: &str) -> String {
    let output = node.run_with(&Vec::from_iter(command.split(' ')), "").await;
    output.out + &output.err
}

async fn admin(node: &TestNode) -> TestBrowser {
    node.add_account("root@example.com").await;
    run(node, "user admin root@example.com").await;
    node.person_again("root@example.com").await
}

#[tokio::test]
async fn changes_report_and_keep_machines() {
    let (node, _) = site().await;
    Machine::add(&node, "shop").await;
    for (command, expected) in [
        (
            "settings allow api.example.com --groups staff --clients billing,shop",
            "now open to members of staff (machines: billing and shop)",
        ),
        (
            "settings allow api.example.com --clients-only",
            "now limited to no person (machines: billing and shop)",
        ),
        (
            "group allow ops api.example.com",
            "now open to members of ops (machines: billing and shop)",
        ),
        // a new rule names no machine by itself
        (
            "group allow hr api.example.com/hr",
            "now open to members of hr or ops (before",
        ),
        ("settings undo", "machines: billing and shop"),
    ] {
        let printed = output(&node, command).await;
        assert!(printed.contains(expected), "{command}: {printed}");
    }
    let rule = json!({"groups": ["ops"], "clients": ["billing", "shop"], "sign": true});
    assert_eq!(value(&node, RULE).await, rule);
}

#[tokio::test]
async fn rules_name_only_machines_that_exist() {
    let (node, _) = site().await;
    run(
        &node,
        "app add wiki --callback https://wiki.example.com/back",
    )
    .await;
    run(&node, "app add cli --native --device").await;
    for (command, expected) in [
        ("app remove billing", "take billing out of the rule first"),
        (
            "app set billing --machine=false",
            "take billing out of the rule first",
        ),
        (
            "settings allow a.example.com --everyone --clients wiki",
            "no such service account",
        ),
        (
            "settings allow a.example.com --everyone --clients a/b",
            "not a list of names",
        ),
        (
            "settings allow a.example.com --public --clients billing",
            "contradict",
        ),
        (
            "settings allow a.example.com --clients-only --clients billing --factor 2",
            "factor has no effect",
        ),
        (
            "settings allow a.example.com --clients-only --networks 10.0.0.0/8",
            "networks has no effect",
        ),
        (
            "settings allow app:wiki --everyone --clients billing",
            "service accounts do not sign in",
        ),
        (
            "settings allow wiki --clients-only",
            "service accounts do not sign in",
        ),
        ("app set cli --machine", "cannot be a service account"),
        (
            "app set billing --prefix shop:",
            "no access to the Redis port",
        ),
    ] {
        let message = refused(&node, command).await;
        assert!(message.contains(expected), "{command}: {message}");
    }
    let report = node
        .import("id,email\nclient:billing,eve@example.com\n", &[])
        .await;
    assert!(
        report["refused"]
            .to_string()
            .contains("by which services know service accounts"),
        "{report}"
    );
    run(
        &node,
        "settings allow api.example.com --clients-only --clients=",
    )
    .await;
    assert_eq!(
        value(&node, RULE).await,
        json!({"clients_only": true, "sign": true})
    );
    run(&node, "app remove billing").await;
}

#[tokio::test]
async fn file_describes_a_machine_and_its_rule() {
    let secret = "a secret that is long enough".replace(' ', "-");
    let file = format!(
        "access = [{{ host = '{API}', clients = ['billing'], clients_only = true }}]\n\
         [apps.billing]\nmachine = true\nsecret = '{secret}'"
    );
    let node = TestNode::with_file(&file, &SETTINGS).await;
    let billing = Machine(TestApp {
        id: "billing".into(),
        secret,
        url: node.url.clone(),
    });
    assert_eq!(
        status(&node, &billing.token(&node, API).await, API).await,
        200
    );
    let ada = node.approved("ada@example.com").await;
    assert!(!crate::fixtures::settings::may_enter(&ada, &node, API).await);
}

#[tokio::test]
async fn check_explains_the_answer_for_a_machine() {
    let (node, _) = site().await;
    node.allow_everyone("other.example.com").await;
    node.add_account("ada@example.com").await;
    run(
        &node,
        "settings allow api.example.com/vault --everyone --factor 2 --clients billing",
    )
    .await;
    run(&node, "settings allow api.example.com/office --clients-only --clients billing --networks 10.0.0.0/8").await;
    for (question, expected) in [
        (
            "api.example.com --client billing",
            "allowed: it is open to the service account billing",
        ),
        (
            "api.example.com/vault --client billing",
            "factor and max_age apply only to people",
        ),
        (
            "api.example.com/office --client billing --from 10.1.2.3",
            "allowed",
        ),
        (
            "api.example.com/office --client billing --from 192.0.2.1",
            "this address is outside",
        ),
        (
            "api.example.com/office --user ada@example.com",
            "denied: it is open to no person",
        ),
        (
            "other.example.com --client billing",
            "denied: a service account passes only where",
        ),
        (
            "api.example.com --client nobody",
            "service account not found",
        ),
    ] {
        let printed = output(&node, &format!("settings check {question}")).await;
        assert!(printed.contains(expected), "{question}: {printed}");
    }
}

#[tokio::test]
async fn console_adds_a_machine_and_asks_before_access() {
    let node = TestNode::with(&SETTINGS).await;
    let mut admin = admin(&node).await;
    let added = admin
        .form(
            "/admin/apps/new",
            &[("title", "Billing"), ("kind", "machine")],
        )
        .await;
    let page = added.text().await.expect("read the page");
    assert!(
        page.contains("grant_type=client_credentials") && page.contains("No rule names it yet"),
        "{page}"
    );
    let (_, secret) = page
        .split_once("id=\"new-secret\">")
        .expect("find the secret");
    let secret = secret
        .split('<')
        .next()
        .expect("read the secret")
        .to_owned();
    let billing = Machine(TestApp {
        id: "billing".into(),
        secret,
        url: node.url.clone(),
    });

    let path = "/admin/access/rule";
    let rule = [("place", API), ("who", "machines"), ("clients", "billing")];
    let question = admin
        .form(path, &rule)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(
        question.contains("No person (machines: billing)"),
        "{question}"
    );
    assert_eq!(billing.ask(&node, &[]).await.1["error"], "invalid_target");
    let consent = find_consent(&question).expect("find the consent");
    admin
        .form(path, &[&rule[..], &[("consent", consent)]].concat())
        .await;
    assert_eq!(
        status(&node, &billing.token(&node, API).await, API).await,
        200
    );
    for (path, expected) in [
        (
            "/admin/access?person=client:billing&url=api.example.com",
            "names the service account billing",
        ),
        (
            "/admin/access/rule?door=api.example.com",
            "value=\"machines\" checked",
        ),
        ("/admin/app?name=billing", "What it may call"),
        ("/admin/changes", "lets in no person (machines: billing)"),
    ] {
        let (_, page) = admin.page(path).await;
        assert!(page.contains(expected), "{path}: {page}");
    }

    let (_, page) = admin.page(path).await;
    assert!(
        page.contains(r#"type="checkbox" value="billing""#),
        "{page}"
    );
    let mut boxes = vec![
        ("door", API),
        ("place", API),
        ("who", "machines"),
        ("clients[]", "billing"),
    ];
    for is_ticked in [true, false] {
        let mut saved = admin.form(path, &boxes).await;
        if !is_ticked {
            // the machine loses access
            let question = saved.text().await.expect("read the page");
            let consent = find_consent(&question).expect("find the consent");
            let fields = [&boxes[..], &[("consent", consent)]].concat();
            saved = admin.form(path, &fields).await;
        }
        assert!(saved.status().is_redirection(), "ticked: {is_ticked}");
        let (_, page) = admin.page(&format!("{path}?door={API}")).await;
        assert_eq!(page.contains(r#"value="billing" checked"#), is_ticked);
        boxes.pop();
    }
}

#[tokio::test]
async fn audit_log_has_first_token_and_refusals() {
    let (node, billing) = site().await;
    let mut admin = admin(&node).await;
    run(&node, "settings allow api.example.com/admin --everyone").await;
    let mut token = String::new();
    for _ in 0..3 {
        node.pass(60);
        token = billing.token(&node, API).await;
    }
    assert_eq!(status(&node, &token, "api.example.com/admin").await, 403);
    billing
        .ask(&node, &[("audience", "other.example.com")])
        .await;
    let refusals = wait_for_events(&node, &["--action", "refused"], 2).await;
    let issued = wait_for_events(&node, &["--action", "machine.token_issued"], 1).await;
    for (event, host) in [
        (&issued[0], API),
        (&refusals[0], API),
        (&refusals[1], "other.example.com"),
    ] {
        assert_eq!(event["app"], host);
        assert_eq!(event["details"][0]["after"], "billing");
    }
    let (_, page) = admin.page("/admin/activity?app=api.example.com").await;
    assert!(
        page.contains("got a token for") && page.contains("was refused at"),
        "{page}"
    );
}

#[tokio::test]
async fn config_check_warns_of_a_machine_outside_the_file() {
    let node = TestNode::unopened("");
    let path = node.data().with_file_name("checked.toml");
    let command = [
        "config",
        "check",
        "--config",
        path.to_str().expect("read the path"),
    ];
    let rule = format!("access = [{{ host = '{API}', clients = ['billing'] }}]");
    std::fs::write(&path, rule).expect("write the file");
    let printed = node.done(&command).await;
    assert!(
        printed.contains("warning: a rule names billing in clients"),
        "{printed}"
    );
}

#[tokio::test]
async fn hint_for_unknown_machine_names_the_apps() {
    let node = TestNode::start().await;
    let url = "https://wiki.example.com";
    let error = node
        .refused(&["settings", "check", url, "--client", "billing"])
        .await;
    assert!(error.contains("service account not found"), "{error}");
    assert!(error.contains("hint: `sojourn app list"), "{error}");
}

#[tokio::test]
async fn changes_that_stop_a_machine_warn() {
    let (node, billing) = site().await;
    for (target, warns) in [
        ("api.example.com/internal", false),
        ("second.example.com", true),
        ("third.example.com", false),
    ] {
        let command = format!("settings allow {target} --clients-only --clients billing");
        let printed = output(&node, &command).await;
        assert_eq!(
            printed.contains("resource=https://api.example.com"),
            warns,
            "{printed}"
        );
    }
    for (end, warns) in [("--undo", false), ("--finish", true)] {
        run(&node, "app rotate billing").await;
        billing.token(&node, API).await;
        let listed = run(&node, "app list --json").await;
        assert!(listed.contains("previous_secret_used_at"), "{listed}");
        let printed = output(&node, &format!("app rotate billing {end}")).await;
        assert_eq!(printed.contains("was last used"), warns, "{printed}");
    }
}
