//! Path rules: the `groups` of an app in a file decide at its path.

use super::*;

const FILES: &str = "tools.example.com/files";

/// A file with the app `files` at this place, and its neighbour `notes`. Both have these groups.
fn file(place: &str, groups: &[&str]) -> String {
    format!(
        "[apps.files]\nurl = 'https://{place}'\ngroups = {groups:?}\n\
         [apps.notes]\nurl = 'https://tools.example.com/notes'\ngroups = {groups:?}\n"
    )
}

/// A node on which `files` has a rule for its path, for staff and ops.
async fn node_with_path_rule() -> TestNode {
    let node = TestNode::with_file(&file(FILES, &["staff", "ops"]), &[PROXY]).await;
    run(&node, "app set files --factor 2").await;
    node
}

async fn assert_groups(node: &TestNode, place: &str, groups: &[&str]) {
    let rule = value(node, &format!("access.{place}")).await;
    assert_eq!(rule, json!({"groups": groups, "factor": 2}));
}

/// Checks that `files` has not moved, because that would open its page `/admin`.
async fn assert_move_is_refused(node: &TestNode, place: &str) {
    let url = value(node, "apps.files.url").await;
    assert_eq!(url, format!("https://{FILES}"));
    let status = node.run_with(&["status"], "").await.out;
    assert_has(&status, &["refused", &format!("{place}/admin")]);
    // no hint may suggest removing a rule that the file never had
    assert!(!status.contains("settings unset"), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_in_file_reach_app_with_mfa() {
    let mut node = node_with_path_rule().await;
    restart_with(&mut node, &file(FILES, &["ops", "guests"])).await;
    assert_groups(&node, FILES, &["guests", "ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_that_differs_from_host_loses_groups_too() {
    let mut node = node_with_path_rule().await;
    run(&node, "group allow guests files").await;
    restart_with(&mut node, &file(FILES, &["staff", "ops", "hr"])).await;
    assert_groups(&node, FILES, &["guests", "ops", "staff"]).await;
    restart_with(&mut node, &file(FILES, &["ops", "hr"])).await;
    assert_groups(&node, FILES, &["hr", "ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn resolved_conflict_narrows_rule_for_path() {
    let mut node = node_with_path_rule().await;
    run(&node, "group allow hr files").await;
    restart_with(&mut node, &file(FILES, &["ops"])).await;
    assert_groups(&node, FILES, &["hr", "ops", "staff"]).await;
    run(&node, "settings apply --conflicts").await;
    assert_groups(&node, FILES, &["ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_group_does_not_move_with_the_app() {
    let mut node = node_with_path_rule().await;
    let place = "files.example.com/files";
    restart_with(&mut node, &file(place, &["ops"])).await;
    assert_groups(&node, "files.example.com", &["ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_at_the_new_path_loses_groups_too() {
    let mut node = node_with_path_rule().await;
    let place = "tools.example.com/new";
    run(
        &node,
        &format!("settings allow {place} --groups staff,ops --factor 2"),
    )
    .await;
    restart_with(&mut node, &file(place, &["ops"])).await;
    assert_groups(&node, place, &["ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn narrower_groups_do_not_excuse_a_move() {
    // the rule at the new place is that of the app itself, or that of its neighbour
    for (rule, place) in [
        ("tools.example.com/new", "tools.example.com/new"),
        ("tools.example.com/notes", "tools.example.com/notes/files"),
    ] {
        let mut node = TestNode::with_file(&file(FILES, &["staff", "ops"]), &[PROXY]).await;
        run(
            &node,
            &format!("settings allow {FILES}/admin --groups admins"),
        )
        .await;
        run(
            &node,
            &format!("settings allow {rule} --groups staff,ops --factor 2"),
        )
        .await;
        restart_with(&mut node, &file(place, &["staff"])).await;
        assert_move_is_refused(&node, place).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn narrower_copy_does_not_excuse_a_move() {
    let with_wildcard = |place, groups: &[&str]| {
        let wiki = format!("[apps.wiki]\nurl = 'https://{WIKI}'\ngroups = ['staff', 'ops']\n");
        let rule =
            format!("[[access]]\nhost = '*.example.com'\npath = '/int'\ngroups = {groups:?}\n");
        file(place, &["staff", "ops"]) + &wiki + &rule
    };
    let admin =
        "[[access]]\nhost = 'tools.example.com'\npath = '/files/admin'\ngroups = ['admins']\n";
    let first = with_wildcard(FILES, &["staff", "ops"]) + admin;
    let mut node = TestNode::with_file(&first, &[PROXY]).await;
    let place = "wiki.example.com/int/files";
    let moved = with_wildcard(place, &["staff"]) + admin;
    node.write_file("new.toml", &moved);
    for flags in [&[][..], &["--replace"]] {
        let apply = [&["settings", "apply", "new.toml"], flags].concat();
        assert_has(&node.refused(&apply).await, &[&format!("{place}/admin")]);
    }
    restart_with(&mut node, &moved).await;
    assert_move_is_refused(&node, place).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_for_the_path_loses_groups_too() {
    let rule = "[[access]]\nhost = '*.example.com'\npath = '/files'\nfactor = 2\n";
    for command in [
        "settings apply new.toml",
        "settings apply new.toml --replace",
    ] {
        let node = TestNode::with_file(&(file(FILES, &["staff", "ops"]) + rule), &[PROXY]).await;
        assert_groups(&node, FILES, &["ops", "staff"]).await;
        node.write_file("new.toml", &(file(FILES, &["ops"]) + rule));
        run(&node, command).await;
        assert_groups(&node, FILES, &["ops"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_reach_app_that_a_command_moved() {
    let mut node = node_with_path_rule().await;
    let place = "tools.example.com/new";
    run(
        &node,
        &format!("settings allow {place} --groups staff,ops --factor 2"),
    )
    .await;
    run(&node, &format!("app set files --url https://{place}")).await;
    restart_with(&mut node, &file(FILES, &["ops"])).await;
    assert_groups(&node, place, &["ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_in_file_outrank_a_shorter_path() {
    let place = "tools.example.com/old/files";
    let node = TestNode::with_file(&file(place, &["staff", "ops"]), &[PROXY]).await;
    run(&node, "settings allow tools.example.com/old --groups staff").await;
    node.write_file("new.toml", file(place, &["ops"]));
    assert_has(
        &warnings_of(&node, "settings apply new.toml").await,
        &["the app files is now limited to members of ops"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn other_groups_in_file_replace_all_earlier_ones() {
    let mut node = node_with_path_rule().await;
    restart_with(&mut node, &file(FILES, &["hr"])).await;
    assert_groups(&node, FILES, &["hr"]).await;
    let status = run(&node, "status").await;
    assert!(!status.contains("apps.files.groups"), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_in_file_leave_its_own_path_rule_alone() {
    let rule = "[[access]]\nhost = 'tools.example.com'\npath = '/files'\ngroups = ['staff', 'ops']\nfactor = 2\n";
    let mut node = TestNode::with_file(&(file(FILES, &["staff", "ops"]) + rule), &[PROXY]).await;
    restart_with(&mut node, &(file(FILES, &["ops"]) + rule)).await;
    let host = value(&node, "access.tools.example.com").await;
    assert_eq!(host["groups"], json!(["ops"]));
    assert_groups(&node, FILES, &["ops", "staff"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn status_names_groups_of_a_wildcard_path() {
    let place = "tools.example.com/old/files";
    let mut node = TestNode::with_file(&file(place, &["staff", "ops"]), &[PROXY]).await;
    run(
        &node,
        "settings allow *.example.com/old/files --groups staff",
    )
    .await;
    restart_with(&mut node, &file(place, &["ops"])).await;
    let note = r#"apps.files.groups is ["ops"] there, and ["staff"] in the cluster"#;
    assert_has(&run(&node, "status").await, &[note]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_groups_narrow_an_open_path_rule() {
    let mut node = TestNode::with_file(&file(FILES, &[]), &[PROXY]).await;
    let place = "tools.example.com/new";
    run(
        &node,
        &format!("settings allow {place} --everyone --factor 2"),
    )
    .await;
    restart_with(&mut node, &file(place, &["ops"])).await;
    assert_groups(&node, place, &["ops"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn app_keeps_mfa_when_a_file_renames_it() {
    let named = |name: &str| format!("[apps.{name}]\nurl = 'https://{FILES}'\ngroups = ['ops']\n");
    for command in [
        "settings apply new.toml",
        "settings apply new.toml --replace",
    ] {
        let node = TestNode::with_file(&named("files"), &[PROXY]).await;
        run(&node, "app set files --factor 2").await;
        node.write_file("new.toml", named("docs"));
        run(&node, command).await;
        let docs = json_of(&node, &["app", "show", "docs"]).await;
        assert_eq!(docs["options"]["second_factor"], true, "{command}");
    }
}
