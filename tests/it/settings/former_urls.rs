//! Former URLs: neither the URL that an app leaves nor a move lets anybody in.

use super::*;
use crate::fixtures::settings::may_enter;

fn app(name: &str, place: &str, group: &str) -> String {
    format!("[apps.{name}]\nurl = 'https://{place}'\ngroups = ['{group}']\n")
}

/// An app for `staff`, with a section for `hr` that is an app of its own.
async fn start_erp() -> TestNode {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, "app add erp --url https://a.org --allow staff").await;
    run(
        &node,
        "app add payroll --url https://a.org/payroll --allow hr",
    )
    .await;
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_app_leaves_its_url_closed() {
    let node = start_erp().await;
    let staff = member(&node, "staff").await;
    let hr = member(&node, "hr").await;
    run(&node, "settings allow a.org/payroll/news --public").await;
    let said = warnings_of(&node, "app remove payroll").await;
    assert_has(&said, &["a.org/payroll gets a closed rule"]);
    for browser in [&staff, &hr] {
        assert!(!may_enter(browser, &node, "a.org/payroll/news").await);
    }

    run(&node, "settings undo").await;
    assert!(may_enter(&hr, &node, "a.org/payroll").await);
    assert!(may_enter(&staff, &node, "a.org/payroll/news").await);

    // the next app there gets no public page of the earlier one
    run(&node, "app remove payroll").await;
    run(&node, "app add pay --url https://a.org/payroll --allow hr").await;
    assert!(may_enter(&hr, &node, "a.org/payroll").await);
    assert!(!may_enter(&staff, &node, "a.org/payroll/news").await);

    run(&node, "app remove pay").await;
    run(&node, "settings unset access.a.org/payroll").await;
    assert!(may_enter(&staff, &node, "a.org/payroll").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_opens_an_inner_app_only_if_accepted() {
    let node = start_erp().await;
    let staff = member(&node, "staff").await;
    let command = ["app", "set", "erp", "--url", "https://b.org"];
    assert_has(
        &node.refused(&command).await,
        &["b.org/payroll", "--accept-gains"],
    );
    assert!(!may_enter(&staff, &node, "b.org").await);

    let said = warnings_of(&node, "app set erp --url https://b.org --accept-gains").await;
    assert_has(&said, &["b.org/payroll is now open to members of staff"]);
    assert!(may_enter(&staff, &node, "b.org/payroll").await);
    assert!(!may_enter(&staff, &node, "a.org").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_of_commands_follow_the_app_of_a_file() {
    let mut node = TestNode::with_file(&app("wiki", "a.org", "staff"), &[PROXY]).await;
    let staff = member(&node, "staff").await;
    let hr = member(&node, "hr").await;
    run(&node, "settings allow a.org/admin --groups hr").await;
    restart_with(&mut node, &app("wiki", "b.org/wiki", "staff")).await;
    assert!(may_enter(&staff, &node, "b.org/wiki").await);
    assert!(may_enter(&hr, &node, "b.org/wiki/admin").await);
    assert!(!may_enter(&staff, &node, "b.org/wiki/admin").await);
    assert!(!may_enter(&hr, &node, "a.org/admin").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn revocation_offers_the_command_for_a_rule_that_keeps_the_group() {
    let node = TestNode::with(&[PROXY]).await;
    let temps = member(&node, "temps").await;
    run(
        &node,
        "app add wiki --url https://a.org --allow staff,temps",
    )
    .await;
    run(&node, "settings allow a.org/drafts --groups staff,temps").await;
    let command = "group disallow temps a.org/drafts";
    assert_has(
        &warnings_of(&node, "app set wiki --allow staff").await,
        &[command],
    );
    assert!(may_enter(&temps, &node, "a.org/drafts").await);
    run(&node, command).await;
    assert!(!may_enter(&temps, &node, "a.org/drafts").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn former_public_url_leads_to_the_new_one() {
    let node = TestNode::with_file("public_url = 'http://old.example.com'\n", &[]).await;
    let client = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
    let client = client.no_proxy().build().expect("build a client");
    let ask = async |host: &str, query: &str| {
        let request = client
            .get(format!("http://{}/login{query}", node.running().web))
            .header("host", host);
        let response = request.send().await.expect("ask the node");
        let location = response.headers().get(LOCATION);
        location.map(|url| url.to_str().expect("read the location").to_owned())
    };
    assert_eq!(ask("old.example.com", "").await, None);
    run(&node, "settings set public_url=http://new.example.com").await;
    let moved = "http://new.example.com/login?moved&next=/account";
    assert_eq!(
        ask("old.example.com", "?next=/account").await.as_deref(),
        Some(moved)
    );
    for (host, query) in [
        ("old.example.com", "?moved"),
        ("new.example.com", ""),
        ("other.example.com", ""),
    ] {
        assert_eq!(ask(host, query).await, None, "{host}{query}");
    }
}
