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
    let wiki = app("wiki", "wiki.org", &["staff"]) + "upstream = 'http://127.0.0.1:1'\n";
    let file = format!("proxy.networks = ['127.0.0.1']\n{SITE}{agency}{wiki}");
    let old = start(&file).await;
    for command in [
        "app remove agency",
        "app set wiki --keys",
        "app add office --url https://office.org --upstream http://127.0.0.1:1 --allow hr",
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

/// Each case has the backup's file, the node's file, a URL or an app, and whom that admits after the restore.
async fn check_restores(cases: &[(String, String, &str, &[&str])]) {
    for (monday, friday, url, expected) in cases {
        let node = restore(&start(monday).await, friday).await;
        assert_eq!(admitted(&node, url).await, *expected, "{monday}\n{friday}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_the_file_has_deleted_opens_nothing() {
    let inner =
        "[apps.docs]\nurl = 'https://a.org/docs'\n[apps.wiki]\nurl = 'https://a.org/wiki'\n";
    let outer = app("site", "a.org", &["hr"]);
    let page = |methods: &str| {
        format!(
            "{outer}[[access]]\nhost = 'a.org'\npath = '/x'\npublic = true\nmethods = {methods}\n"
        )
    };
    let proxied = format!("{SITE}{}", app("charts", "a.org/charts", &["hr"]));
    let client = format!("{proxied}native = true\ncallbacks = ['https://a.org/charts/cb']\n");
    let public = format!("[[access]]\nhost = 'a.org'\npublic = true\n{inner}");
    let with_groups = format!("{outer}{}", app("docs", "a.org/docs", &["hr", "staff"]));
    check_restores(&[
        (public, inner.into(), "a.org/docs", &["hr", "staff"]),
        (
            page("['GET', 'POST']"),
            page("['POST']"),
            "a.org/x",
            &["hr"],
        ),
        (client, proxied, "a.org/charts", &["hr"]),
        (
            with_groups,
            format!("{outer}{inner}"),
            "a.org/docs",
            &["hr"],
        ),
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn moved_or_renamed_app_is_narrowed_in_place() {
    let upstream = "upstream = 'http://127.0.0.1:1'\n";
    let wiki = app("wiki", "old.org", &["hr", "staff"]) + upstream;
    let client = |host: &str| {
        format!(
            "[apps.chat]\nurl = 'https://{host}'\nnative = true\ncallbacks = ['https://{host}/cb']\n{upstream}"
        )
    };
    let moved = |name: &str| app(name, "new.org", &["hr"]) + upstream;
    check_restores(&[
        (wiki.clone(), moved("wiki"), "old.org", &["hr"]),
        (wiki.clone(), moved("notes"), "old.org", &["hr"]),
        (wiki, app("notes", "old.org", &["hr"]), "old.org", &["hr"]),
        (
            client("old.org"),
            client("new.org") + "groups = ['hr']\n",
            "chat",
            &["hr"],
        ),
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn narrowed_app_follows_later_edits_of_the_file() {
    let old = start(&format!("{SITE}[apps.wiki]\nurl = 'https://a.org/wiki'\n")).await;
    let file = |groups| format!("{SITE}{}", app("wiki", "a.org/wiki", groups));
    let mut node = restore(&old, &file(&["hr", "staff"])).await;
    assert_eq!(admitted(&node, "a.org/wiki").await, ["hr", "staff"]);
    restart_with(&mut node, &file(&["hr"])).await;
    assert_eq!(admitted(&node, "a.org/wiki").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn public_site_of_an_admin_stays_public() {
    let reports = app("reports", "a.org/reports", &["hr"]);
    let node = restore(&start(&format!("{SITE}{reports}")).await, &reports).await;
    assert_eq!(admitted(&node, "a.org").await, ["visitor", "hr", "staff"]);
    assert_eq!(admitted(&node, "a.org/reports").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_rule_closes_only_its_own_url() {
    let old = start(&format!(
        "{SITE}{}",
        app("wiki", "wiki.org", &["hr", "staff"])
    ))
    .await;
    let hooks =
        "[[access]]\nhost = 'a.org'\npath = '/hooks'\ngroups = ['hr']\nclients = ['unknown']\n";
    let node = restore(
        &old,
        &format!("{SITE}{hooks}{}", app("wiki", "wiki.org", &["hr"])),
    )
    .await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert!(!admitted(&node, "a.org/hooks").await.contains(&"visitor"));
}
