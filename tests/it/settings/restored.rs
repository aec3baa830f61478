//! Restored: a node that starts from a backup serves nothing that the backup closes, or that its file has
//! closed since.

use super::*;

pub(super) const SITE: &str =
    "[[access]]\nhost = 'a.org'\npublic = true\n[apps.site]\nurl = 'https://a.org'\n";

pub(super) fn app(name: &str, place: &str, groups: &[&str]) -> String {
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

pub(super) async fn start(file: &str) -> TestNode {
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
pub(super) async fn admitted(node: &TestNode, url: &str) -> Vec<&'static str> {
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
        "group allow hr wiki",
        "settings allow wiki.org/hooks --public",
    ] {
        run(&old, command).await;
    }
    let node = restore(&old, &file).await;
    let show = ["settings", "show"];
    let restored = json_of(&node, &show).await;
    let original = json_of(&old, &show).await;
    assert_eq!(restored["revision"], original["revision"]);
    assert_eq!(admitted(&node, "wiki.org").await, ["hr", "staff"]);
    assert_eq!(admitted(&node, "wiki.org/hooks").await.len(), 3);
    assert!(!status(&node).await.contains("which stay in effect"));
}

#[tokio::test(flavor = "multi_thread")]
async fn edit_takes_back_no_grant_at_another_app() {
    let shop = app("shop", "shop.org", &["staff"]);
    let old = start(&format!(
        "{shop}{}",
        app("wiki", "wiki.org", &["hr", "staff"])
    ))
    .await;
    run(&old, "group allow hr shop").await;
    let file = format!("{shop}title = 'Shop'\n{}", app("wiki", "wiki.org", &["hr"]));
    let node = restore(&old, &file).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr", "staff"]);
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_file_leaves_the_backup_as_it_is() {
    let old = start(&format!("{SITE}{}", app("pay", "a.org/pay", &["hr"]))).await;
    let node = restore(&old, "").await;
    assert_eq!(admitted(&node, "a.org").await.len(), 3);
    assert_eq!(admitted(&node, "a.org/pay").await, ["hr"]);
}

const RESTORE_STANDS: &str = "the restore has changed access";

#[tokio::test(flavor = "multi_thread")]
async fn status_fails_until_the_operator_decides() {
    let file = |groups| app("pay", "pay.org", groups) + &app("wiki", "wiki.org", groups);
    let old = start(&file(&["staff"])).await;
    for (command, expected) in [
        ("settings apply sojourn.toml --replace", &["hr"][..]),
        ("settings keep", &[]),
        ("settings undo", &["staff"]),
    ] {
        let mut node = restore(&old, &file(&["hr"])).await;
        node.restart().await;
        let said = wait_for_status(&node, RESTORE_STANDS).await;
        assert_ne!(node.run_with(&["status"], "").await.status, 0);
        let revision = json_of(&node, &["settings", "history"]).await[0]["revision"].clone();
        assert_has(
            &said,
            &["apps.pay.groups", &format!("settings undo {revision}")],
        );
        run(&node, command).await;
        for url in ["pay.org", "wiki.org"] {
            assert_eq!(admitted(&node, url).await, expected, "{command}");
        }
        eventually("the restore is settled", async || {
            !status(&node).await.contains(RESTORE_STANDS)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn status_names_what_stays_open() {
    let wiki = app("wiki", "wiki.org", &["hr"]);
    let page = "[[access]]\nhost = 'wiki.org'\npath = '/menu'\ngroups = ['staff']\n";
    let site = "[[access]]\nhost = 'b.org'\npublic = true\n";
    let old = start(&format!("{wiki}{page}{site}")).await;
    let node = restore(&old, &format!("users.signup = 'closed'\n{wiki}")).await;
    let said = wait_for_status(&node, "still in effect").await;
    assert_has(&said, &["wiki.org/menu", "b.org", "users.signup"]);
    assert_ne!(node.run_with(&["status"], "").await.status, 0);
    run(&node, "settings apply sojourn.toml --replace").await;
    eventually("the file is in effect", async || {
        !status(&node).await.contains(" in effect")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_prints_what_the_first_start_closes() {
    let old = start(&app("pay", "pay.org", &["staff"])).await;
    let backup = old.data().with_file_name("monday.backup");
    let backup = backup.to_str().expect("read the path");
    old.done(&["backup", backup]).await;
    // the flag takes the file for an app
    let dry_run = ["restore", "--dry-run", "--drop-sessions", backup];
    let said = old.done(&dry_run).await;
    assert_has(
        &said,
        &["the first start closes nothing", "with their old IDs"],
    );

    old.write_file("sojourn.toml", app("pay", "pay.org", &["hr"]));
    let said = old.done(&dry_run).await;
    assert_has(
        &said,
        &["the app pay is now closed to everyone (before: members of staff)"],
    );
    assert!(!said.contains("open to"), "{said}");
    assert_eq!(admitted(&old, "pay.org").await, ["staff"]);
    let unknown = [
        "restore",
        backup,
        "--dry-run",
        "--drop-sessions",
        "shop,blog",
    ];
    assert_has(&old.refused(&unknown).await, &["no app shop at"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn later_revocation_narrows_what_the_restore_wrote() {
    let portal = |groups| app("portal", "a.org", groups);
    let inheriting = "[apps.reports]\nurl = 'https://a.org/reports'\n";
    let monday = portal(&["hr", "staff"]) + &app("reports", "a.org/reports", &["ops", "staff"]);
    let old = start(&(monday + &app("pay", "pay.org", &["hr", "staff"]))).await;
    let file = |groups| portal(groups) + inheriting + &app("pay", "new.org", groups);
    for is_by_file in [true, false] {
        let mut node = restore(&old, &file(&["hr", "staff"])).await;
        assert_eq!(admitted(&node, "a.org/reports").await, ["staff"]);
        assert_eq!(admitted(&node, "new.org").await, ["hr", "staff"]);
        if is_by_file {
            restart_with(&mut node, &file(&["hr"])).await;
        } else {
            run(&node, "group disallow staff portal").await;
            run(&node, "group disallow staff pay").await;
        }
        assert!(admitted(&node, "a.org/reports").await.is_empty());
        assert_eq!(admitted(&node, "new.org").await, ["hr"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_accepts_a_move_that_the_backup_accepts() {
    let rule =
        |host: &str, group: &str| format!("[[access]]\nhost = '{host}'\ngroups = ['{group}']\n");
    let wiki = |host: &str| format!("[apps.wiki]\nurl = 'https://{host}'\n");
    let old = start(
        &[
            rule("*.a.org", "staff"),
            rule("*.b.org", "staff"),
            wiki("wiki.a.org"),
        ]
        .concat(),
    )
    .await;
    let file = [
        rule("*.a.org", "hr"),
        rule("*.b.org", "staff"),
        wiki("wiki.b.org"),
    ];
    let node = restore(&old, &file.concat()).await;
    assert!(admitted(&node, "wiki.a.org").await.is_empty());
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(admitted(&node, "wiki.b.org").await, ["staff"]);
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

#[tokio::test(flavor = "multi_thread")]
async fn file_from_another_path_is_remembered() {
    let shop = |groups| app("shop", "shop.org", groups);
    let mut old = start(&shop(&["staff"])).await;
    run(&old, "group allow hr shop").await;
    let copy = old.write_file("copy.toml", shop(&["hr", "staff"]));
    old.done(&["settings", "apply", &copy, "--replace"]).await;
    old.restart().await;
    let node = restore(&old, &(shop(&["staff"]) + "title = 'Shop'\n")).await;
    assert_eq!(admitted(&node, "shop.org").await, ["staff"]);

    // the node's own file may be older than the applied one, or may have taken the grant back
    let node = restore(&old, &shop(&["staff"])).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr", "staff"]);
    wait_for_status(&node, "apps.shop.groups").await;
    assert_ne!(node.run_with(&["status"], "").await.status, 0);

    // that file is no edit, so it takes back nothing of an admin's
    run(&old, "settings allow shop.org --everyone").await;
    let node = restore(&old, &shop(&["hr", "staff"])).await;
    assert_eq!(value(&node, "apps.shop.groups").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn undone_file_hides_no_revocation() {
    let shop = |groups| app("shop", "shop.org", groups);
    let old = start(&shop(&["hr", "staff"])).await;
    let copy = old.write_file("copy.toml", shop(&["hr"]));
    old.done(&["settings", "apply", &copy]).await;
    run(&old, "settings undo").await;
    run(&old, "group allow ops shop").await;
    let node = restore(&old, &shop(&["hr"])).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_keeps_an_earlier_file_in_doubt() {
    let shop = |groups| app("shop", "shop.org", groups);
    let old = start(&shop(&["hr"])).await;
    for groups in [&["hr", "staff"][..], &["hr", "ops", "staff"]] {
        let copy = old.write_file("copy.toml", shop(groups));
        old.done(&["settings", "apply", &copy]).await;
    }
    run(&old, "settings undo").await;
    let node = restore(&old, &(shop(&["hr"]) + "title = 'Shop'\n")).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn later_edit_replaces_the_remembered_file() {
    let shop = |groups| app("shop", "shop.org", groups);
    let mut old = start(&shop(&["ops"])).await;
    let copy = old.write_file("copy.toml", shop(&["hr"]));
    old.done(&["settings", "apply", &copy]).await;
    // the cluster does not take this edit, because its own value is newer
    restart_with(&mut old, &shop(&["hr", "staff"])).await;
    run(&old, "app set shop --allow hr,ops,staff").await;
    let node = restore(&old, &shop(&["hr"])).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_rule_closes_the_host_of_an_admins_app() {
    let old = start(&app("wiki", "wiki.org", &["hr"])).await;
    run(&old, "app add shop --url https://shop.org --allow hr,staff").await;
    let rule = "[[access]]\nhost = 'shop.org'\ngroups = ['hr']\n";
    let node = restore(&old, &(app("wiki", "wiki.org", &["hr"]) + rule)).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_that_is_done_again_still_narrows() {
    let portal = app("portal", "a.org", &["hr", "staff"]);
    let old = start(&(portal.clone() + &app("reports", "a.org/reports", &["ops", "staff"]))).await;
    let node = restore(
        &old,
        &(portal + "[apps.reports]\nurl = 'https://a.org/reports'\n"),
    )
    .await;
    run(&node, "settings undo").await;
    assert_eq!(
        value(&node, "apps.reports.groups").await,
        json!(["ops", "staff"])
    );
    run(&node, "settings undo").await;
    wait_for_status(&node, "brings those of the backup back").await;
    run(&node, "app set portal --allow hr").await;
    assert!(admitted(&node, "a.org/reports").await.is_empty());
    eventually("the hint has no undo that would be refused", async || {
        let said = status(&node).await;
        said.contains(RESTORE_STANDS) && !said.contains("settings undo")
    })
    .await;
    run(&node, "user groups staff@example.com closed-by-restore").await;
    assert!(admitted(&node, "a.org/reports").await.is_empty());
    let said = warnings_of(&node, "app set reports --public-networks 10.0.0.0/8").await;
    assert_has(&said, &["is now open to", "10.0.0.0/8"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn page_rule_of_admin_follows_moved_app() {
    for (old_place, new_place, is_client) in [
        ("a.org/wiki", "a.org/kb", false),
        ("wiki.org", "kb.org", false),
        ("wiki.org", "kb.org", true),
    ] {
        let wiki = |place| {
            let client = format!("callbacks = ['https://{place}/cb']\nnative = true\n");
            app("wiki", place, &["hr", "staff"]) + if is_client { &client } else { "" }
        };
        let old = start(&wiki(old_place)).await;
        run(&old, &format!("settings allow {old_place}/pay --groups hr")).await;
        let node = restore(&old, &wiki(new_place)).await;
        for place in [old_place, new_place] {
            assert_eq!(admitted(&node, place).await, ["hr", "staff"], "{place}");
            let page = format!("{place}/pay");
            assert_eq!(admitted(&node, &page).await, ["hr"], "{page}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_closes_a_wildcard_beside_a_rule_for_more_methods() {
    let old = start("").await;
    old.done(&["group", "allow", "staff", "GET,POST a.x.org"])
        .await;
    let file = "[[access]]\nhost = '*.x.org'\nmethods = ['GET']\ngroups = ['hr', 'staff']\n\
                [apps.wiki]\nurl = 'https://a.x.org/wiki'\n";
    let node = restore(&old, file).await;
    assert_eq!(admitted(&node, "a.x.org/wiki").await, ["staff"]);
    assert_eq!(admitted(&node, "b.x.org").await, ["hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_closes_a_method_beside_a_copy_of_a_wildcard() {
    let wildcard =
        "[[access]]\nhost = '*.x.org'\nmethods = ['GET', 'POST']\ngroups = ['hr', 'staff']\n";
    let monday = format!("{wildcard}{}", app("wiki", "a.x.org/wiki", &[]));
    let old = start(&monday).await;
    let gets = "[[access]]\nhost = 'a.x.org'\nmethods = ['GET']\ngroups = ['hr']\n";
    let node = restore(&old, gets).await;
    assert_eq!(admitted(&node, "a.x.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_makes_no_new_app_public_by_the_rule_of_an_admin() {
    let old = start("").await;
    run(&old, "settings allow a.org --public").await;
    let node = restore(&old, "[apps.wiki]\nurl = 'https://a.org/wiki'\n").await;
    assert_eq!(admitted(&node, "a.org/wiki").await, ["hr", "staff"]);
    assert_eq!(admitted(&node, "a.org").await, ["visitor", "hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_client_leaves_the_app_around_it_as_an_admin_has_set_it() {
    let site = "[apps.site]\nurl = 'https://a.org'\n";
    let old = start(site).await;
    run(&old, "settings allow a.org --public").await;
    let chat = "[apps.chat]\nurl = 'https://a.org/chat'\nnative = true\ncallbacks = ['https://a.org/chat/cb']\n";
    let node = restore(&old, &format!("{site}{chat}")).await;
    assert_eq!(admitted(&node, "a.org").await, ["visitor", "hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_makes_no_new_app_public_beside_one_with_its_url() {
    let site = "[apps.site]\nurl = 'https://a.org'\n";
    for name in ["admin", "tools"] {
        let old = start(site).await;
        run(&old, "settings allow a.org --public").await;
        let file = format!("{site}[apps.{name}]\nurl = 'https://a.org:8443'\n");
        let node = restore(&old, &file).await;
        assert_eq!(admitted(&node, "a.org").await, ["hr", "staff"], "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_admits_only_those_whom_the_file_admits() {
    let site = app("site", "a.org", &["staff"]);
    for (openings, url) in [
        (&["a.org/x"][..], "a.org/x"),
        (&["a.org/x/page"], "a.org/x/page"),
        (&["GET a.org"], "a.org/x"),
        (&["a.org", "GET a.org"], "a.org/x"),
    ] {
        let old = start(&site).await;
        for target in openings {
            old.done(&["settings", "allow", target, "--public"]).await;
        }
        let at_site = admitted(&old, "a.org").await;
        let file = format!("{site}[apps.admin]\nurl = 'https://a.org/x'\n");
        let node = restore(&old, &file).await;
        assert_eq!(admitted(&node, url).await, ["staff"], "{openings:?}");
        assert_eq!(admitted(&node, "a.org").await, at_site, "{openings:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn moved_app_is_not_public_by_the_rule_of_an_admin() {
    let wiki = |url: &str| format!("[apps.wiki]\nurl = 'https://{url}'\n");
    let old = start(&wiki("b.org")).await;
    run(&old, "settings allow a.org --public").await;
    let node = restore(&old, &wiki("a.org/wiki")).await;
    assert_eq!(admitted(&node, "a.org/wiki").await, ["hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_restricts_one_of_two_apps_with_the_whole_host() {
    let monday = "[apps.ci]\nurl = 'https://a.org/ci'\nwhole_host = true\npublic_networks = ['10.0.0.0/8']\n\
                  [apps.git]\nurl = 'https://a.org/git'\nwhole_host = true\n";
    let old = start(monday).await;
    let node = restore(&old, &format!("{monday}groups = ['staff']\n")).await;
    assert_eq!(admitted(&node, "a.org/git").await, ["staff"]);
    let from_office = ["settings", "check", "a.org/git", "--from", "10.0.0.1"];
    assert_eq!(json_of(&node, &from_office).await["allowed"], false);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_takes_over_no_public_page_of_an_earlier_one() {
    let old = start(&app("blog", "b.org", &[])).await;
    run(&old, "settings allow b.org/feed --public").await;
    run(&old, "app add old --url https://a.org/old --allow staff").await;
    run(&old, "settings allow a.org/old/api --public").await;
    run(&old, "app remove old").await;
    let file = app("admin", "a.org", &["staff"]) + &app("billing", "b.org", &[]);
    let node = restore(&old, &file).await;
    assert_eq!(admitted(&node, "a.org/old/api").await, ["staff"]);
    assert_eq!(admitted(&node, "b.org/feed").await, ["hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_closes_a_new_app_under_rules_for_several_methods() {
    let old = start("").await;
    for (target, who) in [
        ("POST,PUT a.x.org/admin/p", &["--groups", "hr,staff"][..]),
        ("a.x.org/admin", &["--everyone"]),
        ("POST,PUT *.x.org", &["--everyone", "--keys", "--factor=2"]),
        ("GET,POST a.x.org/admin", &["--everyone"]),
    ] {
        old.done(&[&["settings", "allow", target], who].concat())
            .await;
    }
    let node = restore(&old, &app("admin", "a.x.org/admin", &["hr"])).await;
    for url in ["a.x.org/admin", "a.x.org/admin/p"] {
        assert!(!admitted(&node, url).await.contains(&"staff"), "{url}");
    }
}
