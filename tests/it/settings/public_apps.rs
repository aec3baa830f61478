//! Public apps: no app becomes public unless someone says so, and an app that its neighbours close says why.

use super::*;

const SITE: &str = "[[access]]\nhost = 'a.org'\npublic = true\n\
    [apps.site]\nurl = 'https://a.org'\n[apps.reports]\nurl = 'https://a.org/api/reports'\n";
const API: &str = "[apps.api]\nurl = 'https://a.org/api'\ngroups = ['admins']\n";

async fn is_public(node: &TestNode, url: &str) -> bool {
    json_of(node, &["settings", "check", url]).await["allowed"] == true
}

#[tokio::test(flavor = "multi_thread")]
async fn everyone_approved_needs_a_sign_in() {
    let node = TestNode::with_file(&format!("{SITE}{API}"), &[PROXY]).await;
    let mut admin = admin(&node).await;
    for (name, path, groups) in [
        ("team", "/team", json!([])),
        ("keys", "/api/keys", json!(["admins"])),
    ] {
        let url = format!("https://a.org{path}");
        let form = [
            ("kind", "proxy"),
            ("title", name),
            ("url", url.as_str()),
            ("who", "everyone"),
        ];
        save(&mut admin, "/admin/apps/new", &form).await;
        assert!(!is_public(&node, &url).await, "{name}");
        let app = json_of(&node, &["app", "show", name]).await;
        assert_eq!(app["groups"], groups, "{name}");
    }
    assert!(is_public(&node, "a.org/").await);
    assert_eq!(run(&node, "app list").await.matches("public").count(), 1);
    assert_has(
        &read(&mut admin, "/admin/apps").await,
        &["Public, without sign-in", "a.org/api/keys"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_and_command_open_no_inner_app() {
    let node = TestNode::with_file(SITE, &[PROXY]).await;
    run(&node, "app add api --url https://a.org/api --allow admins").await;
    let refusal = node
        .refused(&["settings", "unset", "apps.api.groups"])
        .await;
    assert_has(&refusal, &["app set reports --allow"]);
    // the first undo drops the app, and the second brings it back
    for _ in 0..2 {
        run(&node, "settings undo").await;
        assert!(!is_public(&node, "a.org/api/reports").await);
    }
    run(&node, "app set reports --allow admins").await;
    run(&node, "settings unset apps.api.groups").await;
    assert!(is_public(&node, "a.org/api").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn console_shows_the_hint_of_a_refused_undo() {
    let node = TestNode::with_file(SITE, &[PROXY]).await;
    let mut admin = admin(&node).await;
    run(&node, "app set reports --allow admins").await;
    let revision = json_of(&node, &["settings", "history"]).await[0]["revision"].to_string();
    run(&node, "settings set branding.name=Example").await;
    let page = refused(&mut admin, "/admin/changes/undo", &[("change", &revision)]).await;
    assert_has(
        &page,
        &["<code>sojourn app set reports --allow GROUPS</code>"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn everyone_approved_is_stored_beside_a_neighbour() {
    let node = TestNode::with(&[PROXY]).await;
    let mut admin = admin(&node).await;
    let add = "app add wiki --url https://a.org/wiki --allow admins";
    run(&node, add).await;
    let form = [
        ("kind", "proxy"),
        ("title", "team"),
        ("url", "https://a.org/team"),
        ("who", "everyone"),
    ];
    save(&mut admin, "/admin/apps/new", &form).await;
    run(&node, "settings allow a.org --public").await;
    assert!(!is_public(&node, "a.org/team").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn access_tab_stores_everyone_approved() {
    let file =
        format!("{SITE}[apps.wiki]\nurl = 'https://a.org/wiki'\nfactor = 2\nwhole_host = false\n");
    let node = TestNode::with_file(&file, &[PROXY]).await;
    let mut admin = admin(&node).await;
    let without_mfa = [("name", "wiki"), ("options", "yes"), ("who", "everyone")];
    save(&mut admin, "/admin/app/access", &without_mfa).await;
    assert!(!is_public(&node, "a.org/wiki").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_neighbour_opens_no_covered_host() {
    let wiki = "[[access]]\nhost = '*.a.org'\npublic = true\n\
        [apps.wiki]\nurl = 'https://tools.a.org/ui'\nfactor = 2\n";
    let node = TestNode::with_file(wiki, &[PROXY]).await;
    let file = format!("{wiki}[apps.ci]\nurl = 'https://tools.a.org/ci'\nfactor = 2\n");
    let file = node.write_file("next.toml", file);
    let refusal = node.refused(&["settings", "apply", &file]).await;
    assert_has(&refusal, &["make the app wiki public"]);
    assert!(!is_public(&node, "tools.a.org/data").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_of_earlier_change_opens_no_neighbour() {
    let node = TestNode::with(&[PROXY]).await;
    for command in [
        "app add wiki --url https://a.org/wiki --allow admins",
        "app add team --url https://a.org/team",
        "app set wiki --allow staff",
    ] {
        run(&node, command).await;
    }
    let revision = json_of(&node, &["settings", "show"]).await["revision"].to_string();
    run(&node, "settings allow a.org --public").await;
    let refusal = node.refused(&["settings", "undo", &revision]).await;
    assert_has(&refusal, &["app set team --allow"]);
    assert!(!is_public(&node, "a.org/team").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn former_url_of_an_app_stays_closed() {
    let node = TestNode::with_file(SITE, &[PROXY]).await;
    run(&node, "app add wiki --url https://a.org/wiki --allow staff").await;
    let warnings = warnings_of(&node, "settings undo").await;
    assert_has(&warnings, &["the app wiki may still be running"]);
    assert!(!is_public(&node, "a.org/wiki").await);

    let replace = "settings apply sojourn.toml --replace";
    run(&node, replace).await;
    assert!(!is_public(&node, "a.org/wiki").await);

    run(&node, "settings unset access.a.org/wiki").await;
    run(&node, replace).await;
    assert!(is_public(&node, "a.org/wiki").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_inner_app_gets_no_groups_from_outside() {
    let site = "[apps.site]\nurl = 'https://a.org'\ngroups = ['hr', 'staff']\n";
    let node = TestNode::with_file(site, &[PROXY]).await;
    let staff = member(&node, "staff").await;
    run(&node, "app add pay --url https://a.org/pay --allow staff").await;
    run(&node, "app add adm --url https://a.org/pay/adm --allow hr").await;
    run(&node, "settings apply sojourn.toml --replace").await;
    assert!(may_enter(&staff, &node, "a.org/pay").await);
    assert!(!may_enter(&staff, &node, "a.org/pay/adm").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_app_keeps_its_stricter_pages() {
    let node = TestNode::with_file(SITE, &[PROXY]).await;
    let staff = member(&node, "staff").await;
    run(
        &node,
        "app add pay --url https://a.org/pay --allow hr,staff",
    )
    .await;
    run(&node, "settings allow a.org/pay/admin --groups hr").await;
    run(&node, "settings allow a.org/pay/slips --everyone").await;
    run(&node, "settings apply sojourn.toml --replace").await;
    run(&node, "settings diff sojourn.toml").await;
    assert!(may_enter(&staff, &node, "a.org/pay").await);
    assert!(!may_enter(&staff, &node, "a.org/pay/admin").await);
    let guests = member(&node, "guests").await;
    assert!(!may_enter(&guests, &node, "a.org/pay/slips").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_app_keeps_its_groups_and_conditions() {
    let office = "[[access]]\nhost = 'b.org'\npublic_networks = ['127.0.0.0/8']\n\
        [apps.inner]\nurl = 'https://b.org/api/inner'\n";
    let node = TestNode::with_file(office, &[PROXY]).await;
    let [hr, staff] = [member(&node, "hr").await, member(&node, "staff").await];
    for drop in ["settings undo", "settings apply sojourn.toml --replace"] {
        for (place, flags) in [
            ("pay.org/start", ""),
            ("b.org/api", ""),
            ("proxied.org", " --upstream http://127.0.0.1:1"),
        ] {
            let add = format!("app add pay --url https://{place} --allow hr --max-age 1h{flags}");
            run(&node, &add).await;
            assert_has(
                &warnings_of(&node, drop).await,
                &["stays limited to members of hr"],
            );
            assert!(may_enter(&hr, &node, place).await, "{drop} {place}");
            assert!(!may_enter(&staff, &node, place).await, "{drop} {place}");
            // a record is no drift
            run(&node, "settings diff sojourn.toml").await;
        }
        for page in ["pay.org/other", "b.org/api/inner"] {
            assert!(!may_enter(&staff, &node, page).await, "{drop} {page}");
        }
        assert_eq!(value(&node, "access.pay.org").await["max_age"], "1h");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_is_public_only_by_its_rule() {
    let mut node = TestNode::with_file(SITE, &[PROXY]).await;
    let checked = run(&node, "config check").await;
    assert_has(&checked, &["the app reports is public", "groups = []"]);
    assert!(!checked.contains("the app site"), "{checked}");
    assert!(is_public(&node, "a.org/api/reports").await);

    let add = ["app", "add", "stats", "--url", "https://a.org/stats"];
    let ways = ["--allow GROUPS", "settings allow 'a.org/stats' --public"];
    assert_has(&node.refused(&add).await, &ways);
    run(&node, "app add cart --redis").await;
    let set = ["app", "set", "cart", "--url", "https://a.org/cart"];
    assert_has(&node.refused(&set).await, &["the app cart would be public"]);

    let file = format!("{SITE}[apps.stats]\nurl = 'https://a.org/stats'\n");
    let path = node.write_file("next.toml", &file);
    for flags in [&[][..], &["--replace"]] {
        let apply = [&["settings", "apply", &path], flags].concat();
        let ways = [
            "add groups to [apps.stats]",
            "public = true for a.org/stats",
        ];
        assert_has(&node.refused(&apply).await, &ways);
    }
    // a start leaves the app out, and applies the other edits
    let pay = "[apps.pay]\nurl = 'https://a.org/pay'\ngroups = ['hr']\n[apps.old]\nurl = 'https://b.org/*'\n";
    restart_with(&mut node, &format!("{file}{pay}")).await;
    wait_for_status(&node, "apps.stats is {} there").await;
    assert!(!is_public(&node, "a.org/pay").await);

    run(&node, "settings allow a.org/stats --public").await;
    node.done(&add).await;
    assert!(is_public(&node, "a.org/stats").await);
    let warnings = warnings_of(&node, "settings unset access.a.org/stats").await;
    assert_has(&warnings, &["the app stats is public"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn public_host_opens_no_app_inside_it() {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, "app add site --url https://a.org").await;
    run(&node, "app add team --url https://a.org/team").await;
    let open = ["settings", "allow", "a.org", "--public"];
    assert_has(&node.refused(&open).await, &["make the app team public"]);
    node.done(&["settings", "allow", "OPTIONS a.org", "--public"])
        .await;
    run(&node, "app set team --allow-everyone").await;
    node.done(&open).await;
    assert!(is_public(&node, "a.org").await && !is_public(&node, "a.org/team").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn url_that_is_no_folder_is_reported() {
    let star = "[apps.old]\nurl = 'https://b.org/admin/*'\n";
    let node = TestNode::with_file(&format!("{SITE}{star}"), &[PROXY]).await;
    assert_has(&run(&node, "config check").await, &["remove the star"]);
    for (path, hint) in [
        ("/admin/*", "remove the star"),
        ("/admin;a", "remove ?, #, ;"),
    ] {
        let url = format!("https://a.org{path}");
        let add = ["app", "add", "admin", "--url", &url, "--allow", "hr"];
        assert_has(&node.refused(&add).await, &[hint]);
    }
    let page = "app add db --url https://a.org/db/index.php --allow hr";
    assert_has(&warnings_of(&node, page).await, &["its folder, a.org/db/"]);
    let folder = warnings_of(&node, "app add v1 --url https://a.org/v1.2 --allow hr").await;
    assert!(!folder.contains("single page"), "{folder}");
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_opens_inner_app_only_by_its_rule() {
    let node = TestNode::with_file(&format!("{SITE}{API}"), &[PROXY]).await;
    let open_api = "[[access]]\nhost = 'a.org'\npath = '/api'\npublic = true\n";
    let file = node.write_file("next.toml", format!("{open_api}{SITE}"));
    let replace = ["settings", "apply", &file, "--replace"];
    assert_has(
        &node.refused(&replace).await,
        &["add groups to [apps.reports]"],
    );

    let renamed = SITE.replace("apps.reports", "apps.stats");
    for toml in [SITE, renamed.as_str()] {
        node.write_file("next.toml", toml);
        node.done(&replace).await;
        assert!(!is_public(&node, "a.org/api/reports").await);
    }

    let rule = "[[access]]\nhost = 'a.org'\npath = '/api/reports'\npublic = true\n";
    node.write_file("next.toml", format!("{rule}{SITE}"));
    node.done(&replace).await;
    assert!(is_public(&node, "a.org/api/reports").await);
    assert!(!is_public(&node, "a.org/api").await);

    let refusal = node
        .refused(&["settings", "set", "apps.site.public=true"])
        .await;
    assert_has(&refusal, &["settings allow a.org --public"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn closed_front_end_names_its_cause() {
    let file = "[apps.site]\nurl = 'https://a.org'\n\
        [apps.users]\nurl = 'https://a.org/users'\ngroups = ['staff']\n\
        [apps.billing]\nurl = 'https://a.org/billing'\ngroups = ['admins']\n\
        [apps.shop]\nurl = 'https://b.org'\n\
        [[access]]\nhost = 'b.org'\npath = '/admin'\ngroups = ['admins']\n";
    let node = TestNode::with_file(file, &[PROXY]).await;
    let staff = member(&node, "staff").await;
    let of_file = node.run_with(&["config", "check"], "").await.out;
    for (app, host, cause) in [
        ("site", "a.org", "billing and users"),
        ("shop", "b.org", "the rule for b.org/admin"),
    ] {
        let line = format!("groups = [] to [apps.{app}]");
        let check = ["settings", "check", host, "--user", "staff@example.com"];
        let checked = node.run_with(&check, "").await.out;
        let shown = run(&node, &format!("app show {app}")).await;
        for said in [&of_file, &checked, &shown] {
            assert_has(said, &[cause, &line]);
        }
        run(&node, &format!("app set {app} --allow-everyone")).await;
        assert!(may_enter(&staff, &node, host).await, "{host}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disallow_finds_an_app_by_its_url() {
    let node = TestNode::with(&[PROXY]).await;
    let add = "app add wiki --url https://a.org/wiki --allow staff --allow support";
    run(&node, add).await;
    run(&node, "group disallow support https://a.org/wiki").await;
    let wiki = json_of(&node, &["app", "show", "wiki"]).await;
    assert_eq!(wiki["groups"], json!(["staff"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn start_holds_a_public_rule_with_its_app() {
    let mut node = TestNode::with_file(SITE, &[PROXY]).await;
    let blog =
        "[[access]]\nhost = 'b.org'\npublic = true\n[apps.blog]\nurl = 'https://b.org/blog'\n";
    let pay = "[apps.pay]\nurl = 'https://a.org/pay'\ngroups = ['hr']\n";
    restart_with(&mut node, &format!("{SITE}{blog}{pay}")).await;
    wait_for_status(&node, "apps.blog is {} there").await;
    assert!(!is_public(&node, "a.org/pay").await);
    assert!(!is_public(&node, "b.org/blog").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn held_app_loses_its_callbacks_later() {
    let client = "[apps.charts]\nnative = true\ncallbacks = ['https://a.org/charts/cb']\n";
    let mut node = TestNode::with_file(&format!("{SITE}{client}"), &[PROXY]).await;
    let file = format!("{SITE}[apps.charts]\nurl = 'https://a.org/charts'\n");
    restart_with(&mut node, &file).await;
    restart_with(&mut node, &format!("{file}groups = ['hr']\n")).await;
    assert!(!is_public(&node, "a.org/charts").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_beside_a_client_closes_only_its_app() {
    let chat = "[apps.chat]\nnative = true\ncallbacks = ['https://b.org/chat/cb']\n";
    let node = TestNode::with_file(chat, &[]).await;
    run(&node, "user add kim@example.com").await;
    run(&node, "app add pay --url https://b.org --allow hr").await;
    run(&node, "settings undo").await;
    for (place, is_allowed) in [("b.org", false), ("chat", true)] {
        let check = ["settings", "check", place, "--user", "kim@example.com"];
        assert_eq!(
            json_of(&node, &check).await["allowed"],
            is_allowed,
            "{place}"
        );
    }
}
