//! Conditions: commands and pages write them, keep them, explain them, and warn when one goes.

use super::*;
use crate::fixtures::settings::{WIKI, json_of, value};

const RULE: &str = "access.wiki.example.com";

#[tokio::test(flavor = "multi_thread")]
async fn commands_keep_what_they_do_not_name() {
    let node = TestNode::start().await;
    run(&node, "app add wiki --url https://wiki.example.com").await;
    let flags = "--factor 2 --max-age 900s --networks 10.0.0.0/8 --keys --sign";
    run(
        &node,
        &format!("settings allow {WIKI} --groups staff {flags}"),
    )
    .await;
    let with = |groups: &[&str]| json!({"groups": groups, "factor": 2, "max_age": "15m", "networks": ["10.0.0.0/8"], "keys": true, "sign": true});
    for (command, groups) in [
        ("group allow ops wiki.example.com", &["ops", "staff"][..]),
        ("group disallow staff wiki", &["ops"]),
        ("app set wiki --allow hr", &["hr"]),
        ("settings allow wiki --groups dev", &["dev"]),
        ("settings allow wiki.example.com --groups staff", &["staff"]),
    ] {
        run(&node, command).await;
        assert_eq!(value(&node, RULE).await, with(groups), "{command}");
    }
    run(&node, "app set wiki --url https://docs.example.com").await;
    assert_eq!(
        value(&node, "access.docs.example.com").await,
        with(&["staff"])
    );

    let drop = "settings allow docs.example.com --groups staff --factor 1 --max-age= --keys=false";
    let warning = warnings_of(&node, drop).await;
    assert!(
        warning.contains("is now open to members of staff (only from 10.0.0.0/8)"),
        "{warning}"
    );
    run(&node, "settings undo").await;
    let rule = value(&node, "access.docs.example.com").await;
    assert_eq!(rule, with(&["staff"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_options_are_refused_with_a_hint() {
    let node = TestNode::start().await;
    run(
        &node,
        "app add wiki --callback https://wiki.example.com/callback",
    )
    .await;
    for (arguments, expected) in [
        ("a.example.com --everyone --max-age 1m", "at least 5m"),
        ("a.example.com --everyone --max-age 900", "add a unit"),
        (
            "a.example.com --everyone --networks office",
            "is not a network",
        ),
        (
            "a.example.com --everyone --networks 10.1.2.3/8",
            "write 10.0.0.0/8",
        ),
        (
            "a.example.com --everyone --public-networks ::/0",
            "every address",
        ),
        (
            "a.example.com --everyone --networks ::ffff:10.0.0.0/104",
            "write 10.0.0.0/8",
        ),
        (
            "a.example.com --everyone --public-networks ::ffff:10.1.2.3",
            "write 10.1.2.3/32",
        ),
        ("a.example.com --public --factor 2", "contradict"),
        ("a.example.com/x --everyone --sign", "one whole host"),
        ("*.example.com --everyone --sign", "one whole host"),
        ("app:wiki --everyone --keys", "apply to forward auth"),
        ("wiki --public", "cannot be public"),
    ] {
        let command = format!("settings allow {arguments}");
        let message = node.refused(&command.split(' ').collect::<Vec<_>>()).await;
        assert!(message.contains(expected), "{arguments}: {message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stored_mapped_network_stays_and_blocks_nothing() {
    let mapped = "::ffff:10.0.0.0/104";
    let file = format!("[[access]]\nhost = '{WIKI}'\nnetworks = ['{mapped}']");
    let node = TestNode::with_file(&file, &[PROXY]).await;
    for command in [
        "settings release access.wiki.example.com",
        "settings allow a.example.com --everyone",
        "settings allow wiki.example.com --groups staff",
        "group allow ops wiki.example.com/admin",
        "settings allow wiki.example.com --groups staff --networks 10.0.0.0/8",
        "settings undo",
    ] {
        warnings_of(&node, command).await;
    }
    assert_eq!(value(&node, RULE).await["networks"], json!([mapped]));
}

#[tokio::test(flavor = "multi_thread")]
async fn network_inside_trusted_proxies_causes_a_warning() {
    let node = TestNode::with(&[PROXY]).await;
    let command = "settings allow a.example.com --everyone --public-networks 127.1.0.0/16";
    let warning = warnings_of(&node, command).await;
    assert!(warning.contains("inside web.trusted_proxies"), "{warning}");
}

#[tokio::test(flavor = "multi_thread")]
async fn check_says_what_is_missing() {
    let node = TestNode::start().await;
    member(&node, "staff").await;
    let flags = "--networks 10.0.0.0/8 --public-networks 192.0.2.0/24";
    run(
        &node,
        &format!("settings allow {WIKI} --groups staff {flags}"),
    )
    .await;
    run(
        &node,
        &format!("settings allow {WIKI}/admin --groups staff --factor 2"),
    )
    .await;
    let mut admin = admin(&node).await;
    for (url, from, reason, verdict) in [
        (WIKI, "10.0.0.1", "member", "Yes."),
        (
            WIKI,
            "192.0.2.1",
            "public_network",
            "Yes. From this address",
        ),
        (
            WIKI,
            "203.0.113.1",
            "outside_networks",
            "No. Nobody may open",
        ),
        (WIKI, "", "address_unknown", "Enter an IP address"),
        (
            "wiki.example.com/admin",
            "10.0.0.1",
            "rule_needs_second_factor",
            "must add a second factor",
        ),
    ] {
        let args = [
            "settings",
            "check",
            url,
            "--user",
            "staff@example.com",
            "--from",
            from,
        ];
        let check = json_of(&node, &args[..if from.is_empty() { 5 } else { 7 }]).await;
        assert_eq!(check["reason"], reason);
        let mut steps = check["steps"].as_array().into_iter().flatten();
        assert_eq!(
            check["allowed"],
            steps.all(|step| step["passed"] == true),
            "{check}"
        );
        let path = format!("/admin/access?person=staff@example.com&url={url}&from={from}");
        assert_has(
            &read(&mut admin, &path).await,
            &[verdict, "(with a second factor)"],
        );
    }
    let page = read(&mut admin, "/admin/access?url=wiki.example.com&from=office").await;
    assert_has(&page, &["is not an IP address"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn page_asks_before_it_drops_a_condition() {
    const PAGE: &str = "/admin/access/rule";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let plain = [("place", WIKI), ("groups", "staff")];
    let wrong = [&plain[..], &[("networks", "10.0.0.0/8, office")]].concat();
    let page = refused(&mut admin, PAGE, &wrong).await;
    assert_has(&page, &["rule-networks-error", "10.0.0.0/8, office"]);
    let strict = [&plain[..], &[("factor", "yes"), ("max_age", "1h")]].concat();
    save(&mut admin, PAGE, &strict).await;
    assert_eq!(
        value(&node, RULE).await,
        json!({"groups": ["staff"], "factor": 2, "max_age": "1h"})
    );
    let (_, form) = admin.page(&format!("{PAGE}?door={WIKI}")).await;
    assert_has(
        &form,
        &[
            r#"name="factor" type="checkbox" value="yes" checked"#,
            r#"value="1h""#,
        ],
    );

    let lax = [&plain[..], &[("door", WIKI)]].concat();
    let asked = admin
        .form(PAGE, &lax)
        .await
        .text()
        .await
        .expect("read the page");
    assert_has(&asked, &["drops or weakens a condition"]);
    save(&mut admin, PAGE, &lax).await;
    let sentence = "instead of members of staff (with a second factor, authenticated within 1h)";
    assert_has(&read(&mut admin, "/admin/changes").await, &[sentence]);

    // a public page that is protected again gets the conditions of its app
    let status = "api.example.com/status";
    run(
        &node,
        "app add api --url https://api.example.com --factor 2",
    )
    .await;
    run(&node, &format!("settings allow {status} --public")).await;
    save(
        &mut admin,
        PAGE,
        &[("door", status), ("place", status), ("groups", "staff")],
    )
    .await;
    let check = json_of(&node, &["settings", "check", status]).await;
    assert_eq!(check["rules"][0]["options"]["second_factor"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn moved_app_keeps_the_conditions_of_each_rule() {
    let node = TestNode::start().await;
    for command in [
        "app add wiki --url https://wiki.example.com",
        "settings allow wiki.example.com/api --groups staff --keys",
        "settings allow wiki.example.com --groups staff --factor 2",
        "app set wiki --url https://docs.example.com",
        "app set wiki --url https://new.example.com --allow ops --accept-gains",
    ] {
        run(&node, command).await;
    }
    let of_path = value(&node, "access.new.example.com/api").await;
    assert_eq!(of_path, json!({"groups": ["staff"], "keys": true}));
    let of_host = value(&node, "access.new.example.com").await;
    assert_eq!(of_host, json!({"groups": ["ops"], "factor": 2}));
}
