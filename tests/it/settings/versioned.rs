//! Versioned: a configuration file that is kept in version control, deployed, and sometimes missing.

use serde_json::json;

use super::*;
use crate::fixtures::settings::{WIKI, json_of, status, value, wiki_rule};

const STRICT: &str = "users.mfa = 'required'\nusers.signup = 'closed'\n";

#[tokio::test(flavor = "multi_thread")]
async fn start_without_the_file_changes_nothing() {
    let mut node = TestNode::with_file(STRICT, &[]).await;
    for _ in 0..2 {
        restart_with(&mut node, "# only the example of a package").await;
        assert_eq!(value(&node, "users.mfa").await, "required");
        let text = wait_for_status(&node, "started without the file").await;
        assert!(
            text.starts_with("not well") && text.contains("users.mfa; users.signup"),
            "{text}"
        );
    }
    run(&node, "settings unset users.signup").await;
    assert!(!status(&node).await.contains("users.signup"));
    run(&node, "settings keep").await;
    wait_for_status(&node, "all is well").await;
    // its return is no edit either
    restart_with(&mut node, STRICT).await;
    assert_eq!(value(&node, "users.signup").await, "open");
    let text = wait_for_status(&node, r#"users.signup is "closed" there"#).await;
    assert!(text.starts_with("all is well"), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn file_does_not_replace_a_missing_flag() {
    let mut node =
        TestNode::with_file("users.signup = 'open'", &[("users.signup", "closed")]).await;
    run(&node, "settings apply sojourn.toml").await;
    assert_eq!(value(&node, "users.signup").await, "closed");
    node.unset("users.signup");
    node.restart().await;
    wait_for_status(&node, "users.signup (from test)").await;
    run(&node, "settings apply sojourn.toml").await;
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(value(&node, "users.signup").await, "closed");
}

#[tokio::test(flavor = "multi_thread")]
async fn late_file_brings_back_nothing() {
    let app = "[apps.agency]\nprefixes = ['a:']\nsecret = 'Vq3kT9xLm2Rw7ZpB5nYc'\n";
    let mut node = TestNode::start().await;
    run(&node, &format!("settings allow {WIKI} --groups hr")).await;
    node.app("agency", "a:").await;
    run(&node, "app remove agency").await;
    node.restart().await;
    restart_with(
        &mut node,
        &format!("branding.name = 'New'\n{}{app}", wiki_rule("staff")),
    )
    .await;
    assert_eq!(
        value(&node, &format!("access.{WIKI}")).await,
        json!({"groups": ["hr"]})
    );
    assert_eq!(json_of(&node, &["app", "list"]).await, json!([]));
    assert_eq!(value(&node, "branding.name").await, "New");
    wait_for_status(&node, "apps.agency is {} there").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hint_resolves_only_the_conflicts() {
    let file = |name| format!("branding.name = '{name}'\n{}", wiki_rule("staff"));
    let mut node = TestNode::with_file(&file("Old"), &[]).await;
    node.write_file("other.toml", wiki_rule("hr"));
    run(&node, "settings apply other.toml").await;
    node.restart().await;
    run(&node, "settings set branding.name=Other").await;
    restart_with(&mut node, &file("New")).await;
    wait_for_status(&node, "`sojourn settings apply --conflicts").await;
    let changed = run(&node, "settings apply --conflicts").await;
    assert_eq!(changed, "branding.name: \"New\" (was \"Other\")\n");
    wait_for_status(&node, "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_finds_drift_and_replace_ends_it() {
    let app = |name: &str| {
        format!(
            "[apps.{name}]\ncallbacks = ['https://tools.example.com/{name}']\npublic = true\ngroups = ['{name}']\n"
        )
    };
    let file = format!(
        "{STRICT}[[access]]\nhost = '*.example.com'\npath = '/admin'\ngroups = ['admins']\n\
         [apps.wiki]\nurl = 'https://{WIKI}'\ngroups = ['staff', 'dev']\n{}",
        app("one")
    );
    let mut node = TestNode::with_file(&file, &[]).await;
    restart_with(&mut node, &format!("{file}{}", app("two"))).await;
    let diff = async || {
        node.run_with(&["settings", "diff", "sojourn.toml"], "")
            .await
    };
    let same = diff().await;
    assert_eq!(same.status, 0, "{}{}", same.out, same.err);
    assert!(!status(&node).await.contains("settings"));

    let other = format!("[apps.wiki]\nurl = 'https://{WIKI}'\ngroups = ['hr']\n");
    node.write_file("other.toml", other);
    run(&node, "settings apply other.toml").await;
    wait_for_status(
        &node,
        r#"apps.wiki.groups is ["dev","staff"] there, and ["hr"]"#,
    )
    .await;
    let drifted = diff().await;
    assert_eq!(
        (drifted.status, drifted.out.lines().count()),
        (1, 1),
        "{}",
        drifted.out
    );
    assert!(
        drifted.err.contains("open to members of dev or staff"),
        "{}",
        drifted.err
    );
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(diff().await.status, 0);

    node.write_file("empty.toml", "web.listen = '127.0.0.1:1'");
    let message = node
        .refused(&["settings", "apply", "empty.toml", "--replace"])
        .await;
    assert!(
        message.contains("names no cluster-wide setting"),
        "{message}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_removes_an_app_that_left_the_file() {
    let app = "[apps.agency]\nprefixes = ['a:']\nsecret = 'Vq3kT9xLm2Rw7ZpB5nYc'\n";
    let node = TestNode::with_file(&format!("{STRICT}{app}"), &[]).await;
    node.write_file("sojourn.toml", STRICT);
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(json_of(&node, &["app", "list"]).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn founder_does_not_start_with_an_app_without_groups() {
    let mut node = TestNode::unopened("");
    node.token = None;
    node.write_file(
        "sojourn.toml",
        "[[access]]\nhost = '*.example.com'\ngroups = ['staff']\n\
         [apps.payroll]\nurl = 'https://tools.example.com/payroll'\n\
         [apps.menu]\nurl = 'https://tools.example.com/menu'\ngroups = ['guests']\n",
    );
    assert!(node.refused(&["config", "check"]).await.contains("payroll"));
    assert!(node.try_open().await.is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn equal_value_confirms_its_trial() {
    let mut node = TestNode::with_file("branding.name = 'A'", &[]).await;
    let mut admin = admin(&node).await;
    let times = [("sessions.idle", "2h"), ("sessions.lifetime", "3h")];
    save(&mut admin, "/admin/settings/sessions", &times).await;
    run(&node, "settings set sessions.lifetime=3h").await;
    let trial = json_of(&node, &["settings", "show"]).await["trial"].clone();
    assert_eq!(trial["keys"], json!(["sessions.idle"]));
    restart_with(&mut node, "branding.name = 'A'\nsessions.idle = '2h'").await;
    assert_eq!(
        json_of(&node, &["settings", "show"]).await["trial"],
        json!(null)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn locked_settings_change_only_by_command() {
    let node = TestNode::with_file("settings.locked = true\n[groups.staff]", &[]).await;
    let mut admin = admin(&node).await;
    let page = admin.page("/admin/settings/users").await.1;
    assert!(page.contains("The settings are locked") && !page.contains("name=\"users.signup\""));
    refused(
        &mut admin,
        "/admin/settings/users",
        &[("users.signup", "closed")],
    )
    .await;
    refused(
        &mut admin,
        "/admin/groups/allow",
        &[("name", "staff"), ("door", WIKI)],
    )
    .await;
    let token = run(
        &node,
        &format!("token add {ADMIN} --name ci --scope settings"),
    )
    .await;
    let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
    let request = request
        .bearer_auth(token.trim())
        .json(&json!({"values": {"settings.locked": false}}));
    assert_eq!(
        request.send().await.expect("send the request").status(),
        409
    );
    for action in ["/admin/groups/join", "/admin/groups/leave"] {
        save(&mut admin, action, &[("name", "staff"), ("person", ADMIN)]).await;
    }
    run(&node, "settings set users.signup=closed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn logo_is_found_beside_the_file() {
    let mut node = TestNode::unopened("");
    node.token = None;
    node.write_file("logo.svg", SVG);
    restart_with(&mut node, "branding.logo = 'logo.svg'").await;
    assert_eq!(node.visitor().page("/assets/logo").await.1, SVG);
}
