//! Restored: a node that starts from a backup serves nothing that the backup or its own file closes.

use super::*;

const SITE: &str =
    "[[access]]\nhost = 'a.org'\npublic = true\n[apps.site]\nurl = 'https://a.org'\n";

fn app(name: &str, place: &str, groups: &[&str]) -> String {
    format!("[apps.{name}]\nurl = 'https://{place}'\ngroups = {groups:?}\n")
}

/// Restores a backup of `old` on a new node, and starts that with `file`.
async fn restore(old: &TestNode, file: &str) -> TestNode {
    let backup = old.data().with_file_name("monday.backup");
    let backup = backup.to_str().expect("read the path");
    old.done(&["backup", backup]).await;
    let mut node = TestNode::unopened("");
    node.token = None;
    node.done(&["restore", backup]).await;
    restart_with(&mut node, file).await;
    node
}

async fn start(file: &str) -> TestNode {
    let node = TestNode::with_file(file, &[]).await;
    for group in ["hr", "staff"] {
        run(
            &node,
            &format!("user add {group}@example.com --group {group}"),
        )
        .await;
    }
    node
}

/// Which of a visitor and the members of `hr` and `staff` may open a URL.
async fn admitted(node: &TestNode, url: &str) -> Vec<&'static str> {
    let mut names = Vec::new();
    for (name, flags) in [
        ("visitor", &[][..]),
        ("hr", &["--user", "hr@example.com"]),
        ("staff", &["--user", "staff@example.com"]),
    ] {
        let check = [&["settings", "check", url], flags].concat();
        if json_of(node, &check).await["allowed"] == true {
            names.push(name);
        }
    }
    names
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_adds_what_closes_and_nothing_else() {
    let old = start(&format!("{SITE}{}", app("pay", "pay.org", &["hr"]))).await;
    let file = [
        SITE,
        &app("pay", "pay.org", &["hr", "staff"]),
        &app("reports", "a.org/reports", &["hr"]),
        "[apps.charts]\nurl = 'https://a.org/reports/charts'\n",
        "[apps.stats]\nurl = 'https://a.org/stats'\nupstream = 'http://127.0.0.1:1'\n",
        "[[access]]\nhost = 'a.org'\npath = '/drafts'\ngroups = ['staff']\n",
        "[[access]]\nhost = 'pay.org'\npath = '/help'\npublic = true\n",
        &app("slips", "pay.org/slips", &["staff"]),
    ];
    let mut node = restore(&old, &file.concat()).await;
    for (url, expected) in [
        ("a.org", &["visitor", "hr", "staff"][..]),
        ("a.org/reports", &["hr"]),
        ("a.org/reports/charts", &["hr"]),
        ("a.org/drafts", &["staff"]),
        ("pay.org", &["hr"]),
        ("pay.org/help", &["hr"]),
        // the backup says hr, and the file staff
        ("pay.org/slips", &[]),
    ] {
        assert_eq!(admitted(&node, url).await, expected, "{url}");
    }
    let apps = json_of(&node, &["app", "list"]).await;
    let names: Vec<_> = apps
        .as_array()
        .into_iter()
        .flatten()
        .map(|app| app["name"].clone())
        .collect();
    assert_eq!(names, ["charts", "pay", "reports", "site"]);
    assert_has(&run(&node, "settings history").await, &["apps.reports"]);

    // only the first start does that
    run(&node, "app set reports --allow staff").await;
    node.restart().await;
    assert_eq!(admitted(&node, "a.org/reports").await, ["staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_narrows_what_the_file_has_narrowed() {
    let posts = "[[access]]\nhost = 'b.org'\n[[access]]\nhost = 'b.org'\nmethods = ['POST']\ngroups = ['hr']\n";
    let monday = [
        SITE,
        posts,
        "[apps.blog]\nurl = 'https://a.org/blog'\n",
        "[apps.docs]\nurl = 'https://docs.org'\n[[access]]\nhost = 'docs.org'\npublic = true\n",
        &app("wiki", "wiki.org", &["hr", "staff"]),
        "[[access]]\nhost = 'wiki.org'\npath = '/export'\npublic = true\n",
        &app("moved", "a.org/old", &["staff"]),
    ];
    let old = start(&monday.concat()).await;
    let friday = [
        SITE,
        posts,
        &app("blog", "a.org/blog", &["hr"]),
        "[apps.docs]\nurl = 'https://docs.org'\n",
        &app("wiki", "wiki.org", &["hr"]),
        &app("moved", "b.org/new", &["staff"]),
    ];
    let node = restore(&old, &friday.concat()).await;
    for (url, expected) in [
        ("a.org/blog", &["hr"][..]),
        ("docs.org", &["hr", "staff"]),
        ("wiki.org", &["hr"]),
        ("wiki.org/export", &["hr"]),
        ("a.org/old", &["staff"]),
        ("b.org/new", &["staff"]),
    ] {
        assert_eq!(admitted(&node, url).await, expected, "{url}");
    }
    // the page follows its app, and has no copy of its groups
    assert_eq!(value(&node, "access.wiki.org/export").await, json!(null));
    let post = "settings check b.org/new --method POST --user staff@example.com";
    let post: Vec<&str> = post.split(' ').collect();
    assert_eq!(json_of(&node, &post).await["allowed"], false);
}

#[tokio::test(flavor = "multi_thread")]
async fn client_with_other_groups_admits_nobody() {
    let chat = |group: &str| {
        format!(
            "[apps.chat]\ncallbacks = ['https://chat.org/cb']\nnative = true\ngroups = ['{group}']\n"
        )
    };
    let old = start(&chat("staff")).await;
    let node = restore(&old, &chat("hr")).await;
    for place in ["chat", "chat.org"] {
        assert!(admitted(&node, place).await.is_empty(), "{place}");
    }
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(admitted(&node, "chat").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn unchanged_file_leaves_the_backup_as_it_is() {
    let agency = "[apps.agency]\nprefixes = ['a:']\nsecret = 'Vq3kT9xLm2Rw7ZpB5nYc'\n";
    let file = format!("{SITE}{agency}{}", app("wiki", "wiki.org", &["staff"]));
    let old = start(&file).await;
    for command in [
        "app remove agency",
        "app set wiki --keys",
        "settings allow wiki.org/jobs --groups hr",
        "app add pay --url https://wiki.org/pay --allow hr",
    ] {
        run(&old, command).await;
    }
    let node = restore(&old, &file).await;
    let show = ["settings", "show"];
    assert_eq!(
        json_of(&node, &show).await["revision"],
        json_of(&old, &show).await["revision"]
    );
}
