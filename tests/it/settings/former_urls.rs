//! Former URLs: neither the record of a dropped app nor a move lets anybody in.

use super::restored::{SITE, admitted, app, start};
use super::*;

const REPORTS: &str = "a.org/reports";
const RECORD: &str = "because the service of the app reports may still be running";

fn portal(groups: &[&str]) -> String {
    app("portal", "a.org", groups)
}

async fn replace(node: &TestNode, file: &str) -> String {
    node.write_file("sojourn.toml", file);
    warnings_of(node, "settings apply sojourn.toml --replace").await
}

/// A portal for `hr` and `staff`, from which `--replace` has dropped the reports for `staff`.
async fn drop_reports() -> TestNode {
    let page =
        "[[access]]\nhost = 'a.org'\npath = '/reports/edit'\ngroups = ['staff']\nfactor = 2\n";
    let portal = portal(&["hr", "staff"]);
    let node = start(&format!(
        "{portal}{}{page}",
        app("reports", REPORTS, &["staff"])
    ))
    .await;
    assert_has(&replace(&node, &portal).await, &[RECORD]);
    assert_eq!(admitted(&node, REPORTS).await, ["staff"]);
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn revocation_by_any_way_reaches_the_record() {
    for way in ["replace", "restart", "command"] {
        let mut node = drop_reports().await;
        match way {
            "replace" => assert_has(&replace(&node, &portal(&["hr"])).await, &[REPORTS]),
            "restart" => restart_with(&mut node, &portal(&["hr"])).await,
            _ => assert_has(
                &warnings_of(&node, "group disallow staff portal").await,
                &[REPORTS],
            ),
        }
        assert!(admitted(&node, REPORTS).await.is_empty(), "{way}");
        let page = value(&node, "access.a.org/reports/edit").await;
        assert!(!page.to_string().contains("staff"), "{way}: {page}");

        // an undo takes both back, and the record still follows afterwards
        run(&node, "settings undo").await;
        assert_eq!(admitted(&node, REPORTS).await, ["staff"], "{way}");
        run(&node, "app set portal --allow hr").await;
        assert!(admitted(&node, REPORTS).await.is_empty(), "{way}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn undone_edit_of_the_record_narrows_again() {
    let node = drop_reports().await;
    run(&node, "settings allow a.org/reports --groups hr,staff").await;
    run(&node, "settings undo").await;
    run(&node, "app set portal --allow hr").await;
    assert!(admitted(&node, REPORTS).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_and_list_show_the_record() {
    let node = drop_reports().await;
    for command in ["settings diff sojourn.toml", "app list"] {
        let said = warnings_of(&node, command).await;
        assert_has(
            &said,
            &["a.org/reports stays limited to members of staff", RECORD],
        );
    }
    run(&node, "settings unset access.a.org/reports").await;
    assert_eq!(warnings_of(&node, "app list").await, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_app_and_explicit_rule_stay() {
    let node = start(&(portal(&["hr", "staff"]) + &app("reports", REPORTS, &["staff"]))).await;
    for command in [
        "app remove reports",
        "settings keep",
        "group disallow staff portal",
    ] {
        run(&node, command).await;
    }
    assert_eq!(admitted(&node, REPORTS).await, ["staff"]);

    replace(&node, &portal(&["hr"])).await;
    assert!(admitted(&node, REPORTS).await.is_empty());
    run(&node, "settings allow a.org/reports --groups staff").await;
    run(&node, "settings set sessions.idle=2h").await;
    assert_eq!(admitted(&node, REPORTS).await, ["staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn closed_record_spares_inner_apps_and_needs_groups() {
    let file = portal(&["hr"]) + &app("charts", "a.org/reports/charts", &["hr"]);
    let node = start(&(file.clone() + &app("reports", REPORTS, &["staff"]))).await;
    for _ in 0..2 {
        assert_has(
            &replace(&node, &file).await,
            &["a.org/reports stays closed to everyone"],
        );
        assert!(admitted(&node, REPORTS).await.is_empty());
        assert_eq!(admitted(&node, "a.org/reports/charts").await, ["hr"]);
    }
    let add = ["app", "add", "reports", "--url", "https://a.org/reports"];
    assert_has(&node.refused(&add).await, &["the app reports needs groups"]);
    node.done(&[&add[..], &["--allow", "staff"]].concat()).await;
    assert_eq!(admitted(&node, REPORTS).await, ["staff"]);
}

/// A service for `hr` and `staff` with the section `/payroll`, which is an app with these further lines.
async fn start_erp(payroll: &str) -> TestNode {
    let erp = app("erp", "old.org", &["hr", "staff"]) + "upstream = 'http://127.0.0.1:1'\n";
    start(&format!(
        "{erp}[apps.payroll]\nurl = 'https://old.org/payroll'\n{payroll}"
    ))
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn move_opens_no_inner_app_of_the_service() {
    for payroll in [
        "groups = ['hr']\n",
        "factor = 2\n",
        "groups = ['hr']\nupstream = 'http://127.0.0.1:1'\n",
    ] {
        let node = start_erp(payroll).await;
        for flags in [
            "--url https://new.org",
            "--url https://new.org --allow hr,staff",
            "--url https://old.org/erp",
        ] {
            let command = format!("app set erp {flags}");
            let refusal = node.refused(&command.split(' ').collect::<Vec<_>>()).await;
            assert_has(&refusal, &["/payroll", "move the app payroll first"]);
        }
        run(&node, "app set payroll --url https://new.org/payroll").await;
        run(&node, "app set erp --url https://new.org").await;
        let check = [
            "settings",
            "check",
            "new.org/payroll",
            "--user",
            "staff@example.com",
        ];
        let rules = json_of(&node, &check).await["rules"].to_string();
        assert!(
            !rules.contains("staff") || rules.contains("second_factor"),
            "{rules}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn inner_app_with_another_upstream_stays_behind() {
    let node = start_erp("groups = ['hr']\nupstream = 'http://127.0.0.1:2'\n").await;
    run(&node, "app set erp --url https://new.org").await;
    assert_eq!(admitted(&node, "old.org/payroll").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_behind_an_external_proxy_names_the_page() {
    let node = start(&(portal(&["hr", "staff"]) + &app("reports", REPORTS, &["hr"]))).await;
    let said = warnings_of(&node, "app set portal --url https://new.org").await;
    assert_has(&said, &["new.org/reports is now open to"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_move_holds_back_no_revocation() {
    let file = |tools: &str, wiki: &[&str], shop: &[&str]| {
        let tools = format!("[apps.tools]\nurl = 'https://{tools}'\n");
        [
            SITE,
            &tools,
            &app("wiki", "wiki.org", wiki),
            &app("shop", "shop.org", shop),
        ]
        .concat()
    };
    let mut node = start(&file("tools.org", &["hr", "ops", "staff"], &["hr"])).await;
    let edited = |tools, wiki| {
        format!(
            "users.signup = 'closed'\n{}",
            file(tools, wiki, &["hr", "staff"])
        )
    };
    restart_with(&mut node, &edited("a.org/tools", &["hr", "ops"])).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert_eq!(value(&node, "users.signup").await, "closed");
    assert_eq!(admitted(&node, "shop.org").await, ["hr"]);
    wait_for_status(&node, "the cluster has refused them").await;

    // a further edit of the same value is no conflict, and the others follow once the file is corrected
    restart_with(&mut node, &edited("a.org/tools", &["ops"])).await;
    assert!(admitted(&node, "wiki.org").await.is_empty());
    restart_with(&mut node, &edited("tools.org", &["ops"])).await;
    assert_eq!(admitted(&node, "shop.org").await, ["hr", "staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn former_public_url_leads_to_the_new_one() {
    let node = start("public_url = 'http://old.example.com'\n").await;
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

#[tokio::test(flavor = "multi_thread")]
async fn renamed_app_is_judged_like_a_moved_one() {
    let payroll = app("payroll", "old.org/payroll", &["hr"]);
    let node = start_erp("groups = ['hr']\n").await;
    let renamed = app("suite", "new.org", &["hr", "staff"]) + "upstream = 'http://127.0.0.1:1'\n";
    node.write_file("sojourn.toml", renamed + &payroll);
    let refusal = node
        .refused(&["settings", "apply", "sojourn.toml", "--replace"])
        .await;
    assert_has(&refusal, &["new.org/payroll", "move the app payroll first"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn record_beside_a_client_opens_no_host() {
    let chat = "[apps.chat]\ncallbacks = ['https://a.org/cb', 'https://b.org/cb']\nnative = true\ngroups = ['hr']\n";
    let closed = "[[access]]\nhost = 'b.org'\npath = '/admin'\ngroups = ['hr']\n";
    for rule in ["", closed] {
        let file = format!("{chat}{rule}");
        let new = start(&file).await;
        let node = start(&app("reports", REPORTS, &["staff"])).await;
        replace(&node, &file).await;
        for url in ["a.org", "a.org/x", "b.org", "b.org/admin"] {
            let allowed = admitted(&new, url).await;
            assert_eq!(admitted(&node, url).await, allowed, "{url} with {rule}");
        }
        assert!(admitted(&node, REPORTS).await.is_empty());

        for _ in 0..2 {
            replace(&node, &app("wiki", "wiki.org", &["hr"])).await;
            assert_eq!(admitted(&node, "a.org").await, ["hr"]);
            assert!(admitted(&node, REPORTS).await.is_empty());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_rule_above_the_record_narrows_too() {
    let reading = |host: &str, group: &str| {
        format!("[[access]]\nhost = '{host}'\nmethods = ['GET']\ngroups = ['{group}']\n")
    };
    let reports = app("reports", "a.x.org/reports", &["hr", "staff"]);
    let node = start(&(reports + &reading("a.x.org", "staff"))).await;
    replace(&node, &reading("*.x.org", "hr")).await;
    assert!(admitted(&node, "a.x.org").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn move_back_keeps_an_inner_app_closed() {
    let node = start(&(portal(&["hr"]) + "[apps.reports]\nurl = 'https://a.org/reports'\n")).await;
    run(&node, "app set portal --url https://b.org").await;
    run(&node, "app set portal --allow hr,staff").await;
    run(&node, "app set portal --url https://a.org").await;
    assert_eq!(admitted(&node, "a.org").await, ["hr", "staff"]);
    assert_eq!(admitted(&node, REPORTS).await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_url_does_not_fail_the_status() {
    let page = "[[access]]\nhost = 'pay.org'\npath = '/slips'\ngroups = ['hr']\nfactor = 2\n";
    let mut node = start(&(portal(&["staff"]) + &app("pay", "pay.org", &["hr"]) + page)).await;
    replace(&node, &portal(&["staff"])).await;
    // a deletion that the cluster does not take shows that the node has compared its file
    restart_with(&mut node, &app("wiki", "wiki.org", &["hr"])).await;
    wait_for_status(&node, "apps.portal").await;
    let said = status(&node).await;
    assert!(!said.contains("pay.org"), "{said}");
    assert_eq!(admitted(&node, "pay.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn app_at_path_moves_by_the_hints() {
    for flag in ["", " --strip-path"] {
        let node = start("").await;
        let add = "app add lms --url https://a.org/lms --upstream http://127.0.0.1:1 --allow staff";
        run(&node, &format!("{add}{flag}")).await;
        run(&node, "group allow hr a.org/lms/admin").await;
        let command = ["app", "set", "lms", "--url", "https://lms.org"];
        let hint = "settings allow 'lms.org/admin' --groups hr";
        assert_has(&node.refused(&command).await, &[hint]);
        run(&node, &hint.replace('\'', "")).await;
        if flag.is_empty() {
            // the upstream may still have its pages below /lms
            let closing = r#"access.lms.org/lms/admin={"clients_only":true}"#;
            assert_has(&node.refused(&command).await, &[closing]);
            node.done(&["settings", "set", closing]).await;
        }
        node.done(&command).await;
        assert_eq!(admitted(&node, "lms.org").await, ["staff"]);
        assert_eq!(admitted(&node, "lms.org/admin").await, ["hr"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn callback_exempts_no_move_from_the_check() {
    for (old_flag, place) in [
        ("--upstream http://127.0.0.1:1", "lms.org/lms"),
        ("", "a.org/kb"),
    ] {
        let node = start(&app("lib", "a.org/lib", &["staff"])).await;
        let at = |place| format!("--url https://{place} --callback https://{place}/cb");
        let add = format!("app add lms {} --allow staff {old_flag}", at("a.org/lms"));
        run(&node, add.trim_end()).await;
        run(&node, "settings allow a.org/lms/admin --groups hr").await;
        let command = format!("app set lms {} --upstream=", at(place));
        let refusal = node.refused(&command.split(' ').collect::<Vec<_>>()).await;
        assert_has(&refusal, &[&format!("'{place}/admin' --groups hr")]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn move_below_the_old_url_needs_one_hint() {
    let node = start("").await;
    let add = "app add git --url https://g.org --callback https://g.org/cb --allow staff,hr";
    run(&node, add).await;
    run(&node, "settings allow g.org/admin --groups hr").await;
    let command = ["app", "set", "git", "--url", "https://g.org/v2"];
    let closing = r#"access.g.org/v2/admin={"clients_only":true}"#;
    assert_has(&node.refused(&command).await, &[closing]);
    node.done(&["settings", "set", closing]).await;
    node.done(&command).await;
    assert_eq!(admitted(&node, "g.org/admin").await, ["hr"]);
    assert!(admitted(&node, "g.org/v2/admin").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn client_that_drops_its_url_has_not_moved() {
    let node = start(&app("portal", "a.org", &["hr", "staff"])).await;
    let add = "app add git --url https://a.org/git --callback https://a.org/git/cb";
    run(&node, add).await;
    run(&node, "settings allow a.org/git/admin --groups hr").await;
    node.done(&["app", "set", "git", "--url", ""]).await;
    assert_eq!(admitted(&node, "a.org/git/admin").await, ["hr"]);
}
