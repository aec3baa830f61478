//! Activity: what the audit log records, and how commands and the API read it.
//!
//! `limits` and `floods` have its bounds, `apps` says which app an event names, `pages`, `overview` and
//! `invited` check the admin console, and `process/activity` what happens when nodes are killed.

mod apps;
mod floods;
mod invited;
mod limits;
mod overview;
mod pages;

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::accounts::PUBLIC_URL;
use crate::fixtures::devices::Passkey;
use crate::fixtures::settings::may_enter;
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually};

const ADMIN: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const SUPPORT: &str = "sam@example.com";
const WIKI: &str = "wiki.example.com";
const BEHIND_PROXY: (&str, &str) = ("web.trusted_proxies", "127.0.0.0/8");

async fn admin(node: &TestNode) -> TestBrowser {
    node.add_account(ADMIN).await;
    node.done(&["user", "admin", ADMIN]).await;
    node.person_again(ADMIN).await
}

async fn support(node: &TestNode) -> TestBrowser {
    node.add_account(SUPPORT).await;
    node.done(&["user", "role", SUPPORT, "support"]).await;
    node.person_again(SUPPORT).await
}

/// The events that match these flags, the oldest first.
async fn events(node: &TestNode, flags: &[&str]) -> Vec<Value> {
    let args = [&["activity", "--json", "--after", "0"], flags].concat();
    serde_json::from_str(&node.done(&args).await).expect("parse the events")
}

pub async fn wait_for_events(node: &TestNode, flags: &[&str], count: usize) -> Vec<Value> {
    let what = format!("{flags:?} finds {count} events");
    eventually(&what, async || events(node, flags).await.len() == count).await;
    events(node, flags).await
}

fn actions(events: &[Value]) -> Vec<&str> {
    events
        .iter()
        .filter_map(|it| it["action"].as_str())
        .collect()
}

async fn id_of(node: &TestNode, email: &str) -> String {
    let id = node.account(email).await["id"].as_str().map(str::to_owned);
    id.expect("read the id")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn every_node_answers_after_deletions_and_failover() {
    let mut cluster = TestCluster::with(3, &[BEHIND_PROXY]).await;
    let first = &cluster.nodes[0];
    first.allow_everyone(WIKI).await;
    let mut ada = admin(first).await;
    let bob = first.approved(BOB).await;
    let id = id_of(first, BOB).await;
    ada.form("/admin/users/groups", &[("id", &id), ("groups", "finance")])
        .await;
    let visits = ["--app", WIKI, "--since", "1d", "--action", "visits"];
    assert!(may_enter(&bob, first, WIKI).await);
    for node in &cluster.nodes {
        wait_for_events(node, &visits, 1).await;
        assert!(may_enter(&bob, node, WIKI).await);
    }
    for email in [ADMIN, BOB] {
        first.done(&["user", "delete", email]).await;
    }
    let leader = cluster.leader().await;
    cluster.nodes.remove(leader).stop().await;
    cluster.leader().await;
    for node in &cluster.nodes {
        let visits = events(node, &visits).await;
        assert_eq!(actions(&visits), ["entered"], "one for all nodes");
        assert_eq!(visits[0]["user"]["name"], BOB);
        let change = &events(node, &["--user", BOB, "--actor", ADMIN]).await[0];
        assert_eq!(change["actor"]["name"], ADMIN);
        assert_eq!([&change["way"], &change["address"]], ["page", "127.0.0.1"]);
        let groups = json!([{"key": "groups", "before": "", "after": "finance"}]);
        assert_eq!(change["details"], groups);
    }
}

#[tokio::test]
async fn each_command_leaves_its_event_and_no_secret() {
    let node = TestNode::start().await;
    node.add_account(BOB).await;
    let backup = node.write_file("backup", "") + ".copy";
    let smtp = "smtp://mailer:smtp-password@127.0.0.1:9";
    let mut secrets = vec![PASSWORD.to_owned(), "smtp-password".into(), "argon2".into()];
    for (command, action) in [
        (
            &["user", "set", BOB, "--first-name", "Robert"][..],
            "user.changed",
        ),
        (&["user", "role", BOB, "support"], "user.changed"),
        (&["user", "disable", BOB], "user.disabled"),
        (&["user", "enable", BOB], "user.enabled"),
        (&["user", "reset-factors", BOB], "user.factors_reset"),
        (&["user", "link", BOB], "user.link_made"),
        (
            &["session", "revoke", "--user", BOB],
            "user.sessions_revoked",
        ),
        (&["token", "add", BOB, "--name", "ci"], "token.added"),
        (&["user", "invite", "eve@example.com"], "invitation.made"),
        (
            &["user", "invite", "eve@example.com", "--withdraw"],
            "invitation.withdrawn",
        ),
        (
            &["app", "add", "shop", "--prefix", "shop:"],
            "settings.changed",
        ),
        (
            &[
                "settings",
                "set",
                "mail.from=id@example.com",
                "--stdin",
                "mail.smtp",
            ],
            "settings.changed",
        ),
        (&["cluster", "token"], "command.run"),
        (&["backup", &backup], "backup.made"),
        (&["user", "delete", BOB], "user.deleted"),
    ] {
        let before = events(&node, &[]).await.len();
        let output = node.run_with(command, smtp).await;
        assert_eq!(output.status, 0, "{}", output.err);
        let after = events(&node, &[]).await;
        assert_eq!(actions(&after[before..]), [action], "{command:?}");
        assert_eq!(after[before]["way"], "command");
        let words = output.out.split(|c: char| !c.is_ascii_alphanumeric());
        secrets.extend(words.filter(|word| word.len() > 20).map(str::to_owned));
    }
    assert!(secrets.len() > 5, "the output has links and tokens");
    let everything = node.done(&["activity", "--csv"]).await;
    assert!(everything.contains("mail.smtp: changed"), "{everything}");
    for secret in secrets {
        assert!(!everything.contains(&secret), "{secret}: {everything}");
    }
}

#[tokio::test]
async fn refusals_name_accounts_and_nothing_that_was_typed() {
    let node = TestNode::with(&[BEHIND_PROXY]).await;
    let bob = node.approved(BOB).await;
    node.done(&["settings", "allow", WIKI, "--groups", "staff"])
        .await;
    node.visitor().sign_in("my-password@example.com", BOB).await;
    node.visitor().sign_in(BOB, "a wrong password").await;
    for _ in 0..4 {
        assert!(!may_enter(&bob, &node, WIKI).await);
    }
    wait_for_events(&node, &["--action", "refused"], 2).await;
    node.pass(61);
    let refusals = wait_for_events(&node, &["--action", "refused"], 3).await;
    let summary = refusals
        .iter()
        .map(|it| json!([it["user"]["name"], it["app"], it["count"]]));
    let expected = json!([[BOB, "", 1], [BOB, WIKI, 1], [BOB, WIKI, 3]]);
    assert_eq!(summary.collect::<Value>(), expected);
    let everything = node.done(&["activity", "--csv"]).await;
    assert!(!everything.contains("my-password") && !everything.contains("a wrong"));
}

#[tokio::test]
async fn visit_is_recorded_once_a_day_across_restarts() {
    let mut node = TestNode::with(&[BEHIND_PROXY]).await;
    node.allow_everyone(WIKI).await;
    node.approved(BOB).await;
    for (days_later, count) in [(0, 1), (0, 1), (1, 2)] {
        node.pass(days_later * 86_400);
        let bob = node.person_again(BOB).await;
        assert!(may_enter(&bob, &node, WIKI).await);
        // a node that stops writes what waits
        node.restart().await;
        assert_eq!(events(&node, &["--action", "visits"]).await.len(), count);
    }
}

#[tokio::test]
async fn sign_in_names_its_method_and_needs_no_further_commit() {
    let mut commits = Vec::new();
    for keep in ["0s", "365d"] {
        let node = TestNode::with(&[("activity.keep", keep)]).await;
        node.add_account(BOB).await;
        let before = node.status().await.applied;
        node.person_again(BOB).await;
        commits.push(node.status().await.applied - before);
        let found = events(&node, &["--action", "signed_in"]).await;
        let methods = found.iter().map(|event| &event["details"][0]["after"]);
        assert!(
            methods.eq(if keep == "0s" { &[][..] } else { &["password"] }),
            "{found:?}"
        );
    }
    assert_eq!(commits[0], commits[1]);
}

#[tokio::test]
async fn reused_id_keeps_two_people_apart() {
    let node = TestNode::start().await;
    node.import("id,email,groups\n7,bob@example.com,staff\n", &[])
        .await;
    node.import("id,email,groups\n7,bob@example.com,finance\n", &[])
        .await;
    node.done(&["user", "delete", BOB]).await;
    node.import("id,email\n7,eve@example.com\n", &[]).await;
    node.done(&["user", "disable", "eve@example.com"]).await;
    assert_eq!(
        actions(&events(&node, &["--user", "7"]).await),
        ["user.disabled"]
    );
    let of_bob = events(&node, &["--user", BOB]).await;
    assert_eq!(actions(&of_bob), ["user.changed", "user.deleted"]);
    assert!(of_bob.iter().all(|event| event["user"]["name"] == BOB));
    assert_eq!(events(&node, &["--action", "user.imported"]).await.len(), 2);
}

#[tokio::test]
async fn forgotten_person_keeps_only_an_id() {
    let node = TestNode::start().await;
    node.person(BOB).await;
    let id = id_of(&node, BOB).await;
    let error = node.refused(&["activity", "forget", BOB]).await;
    assert!(error.contains("still exists"), "{error}");
    node.done(&["user", "delete", BOB]).await;
    node.done(&["activity", "forget", BOB]).await;
    let left = events(&node, &["--user", &id]).await;
    assert_eq!(
        actions(&left),
        [
            "signed_up",
            "signed_in",
            "user.deleted",
            "activity.forgotten"
        ]
    );
    let everything = node.done(&["activity", "--csv"]).await;
    assert!(
        !everything.contains(BOB) && !everything.contains("127.0.0.1"),
        "{everything}"
    );
}

#[tokio::test]
async fn waiting_refusals_respect_an_erasure() {
    let mut node = TestNode::start().await;
    node.add_account(BOB).await;
    for _ in 0..3 {
        node.visitor().sign_in(BOB, "a wrong password").await;
    }
    wait_for_events(&node, &["--action", "refused"], 1).await;
    node.done(&["user", "delete", BOB]).await;
    node.done(&["activity", "forget", BOB]).await;
    node.pass(61);
    node.restart().await;
    let refusals = events(&node, &["--action", "refused"]).await;
    assert_eq!(refusals.len(), 2);
    assert!(
        refusals.iter().all(|it| it["address"] == ""),
        "{refusals:?}"
    );
}

#[tokio::test]
async fn refused_passkey_is_charged_to_its_sender() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    let (passkey, _) = Passkey::add(&mut node.person(BOB).await).await;
    let mut visitor = node.visitor();
    let [first, _] = passkey.answer_sign_in_page(&mut visitor).await;
    let [_, second] = passkey.answer_sign_in_page(&mut visitor).await;
    // the answer is for another challenge
    let fields = [(first.0, &*first.1), (second.0, &*second.1)];
    visitor.form("/login/passkey", &fields).await;
    for refusal in wait_for_events(&node, &["--action", "refused"], 2).await {
        assert_eq!(refusal["address"], "127.0.0.1", "{refusal}");
    }
}

#[tokio::test]
async fn member_list_names_the_admin_who_changed_it() {
    let node = TestNode::start().await;
    admin(&node).await;
    node.add_account(BOB).await;
    let token = node
        .done(&["token", "add", ADMIN, "--name", "ci", "--scope", "settings"])
        .await;
    for (members, count) in [(json!([BOB]), 1), (json!([]), 2)] {
        let change = json!({"values": {"groups.finance.members": members}});
        let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
        let response = request.bearer_auth(token.trim()).json(&change).send().await;
        assert_eq!(response.expect("send the change").status(), StatusCode::OK);
        let filter = ["--user", BOB, "--action", "user.changed"];
        let last = &wait_for_events(&node, &filter, count).await[count - 1];
        assert_eq!([&last["actor"]["name"], &last["way"]], [ADMIN, "api"]);
    }
}

#[tokio::test]
async fn rejoining_by_list_is_nobodys_admin_change() {
    let node = TestNode::start().await;
    node.add_account(BOB).await;
    let list = format!("groups.finance.members={BOB}");
    node.done(&["settings", "set", &list]).await;
    let by_author = ["--action", "user.changed"];
    wait_for_events(&node, &by_author, 1).await;
    for count in 1..=2 {
        node.done(&["user", "delete", BOB]).await;
        node.add_account(BOB).await;
        let rejoins = wait_for_events(&node, &["--action", "account.changed"], count).await;
        assert_eq!(rejoins[count - 1]["way"], "system");
        assert_eq!(node.account(BOB).await["groups"], json!(["finance"]));
    }
    assert_eq!(events(&node, &by_author).await.len(), 1);
}

#[tokio::test]
async fn api_pages_both_ways_and_exports_text() {
    let node = TestNode::start().await;
    admin(&node).await;
    node.add_account("=1+1@example.com").await;
    let token = async |scope| {
        let token = node
            .done(&["token", "add", ADMIN, "--name", scope, "--scope", scope])
            .await;
        token.trim().to_owned()
    };
    let get = async |token: &str, query: &str| {
        let request = node
            .visitor()
            .request(Method::GET, &format!("/api/v1/activity?{query}"));
        request
            .bearer_auth(token)
            .send()
            .await
            .expect("send the request")
    };
    assert_eq!(
        get(&token("admin").await, "").await.status(),
        StatusCode::FORBIDDEN
    );
    let token = token("activity").await;
    let all = events(&node, &[]).await;
    for (cursor, mut next) in [("after", json!(0)), ("before", json!(i64::MAX))] {
        let mut paged = Vec::new();
        while !next.is_null() {
            let mut page = body(get(&token, &format!("limit=2&{cursor}={next}")).await).await;
            paged.append(page["events"].as_array_mut().expect("read the events"));
            next = page["next"].take();
        }
        if cursor == "before" {
            paged.reverse();
        }
        assert_eq!(paged, all, "{cursor}");
    }
    assert_eq!(
        body(get(&token, "export=json&after=0").await).await,
        json!(all)
    );
    let csv = get(&token, "export=csv")
        .await
        .text()
        .await
        .expect("read the export");
    assert!(
        csv.contains(",'=1+1@example.com,") && !csv.contains(",=1"),
        "{csv}"
    );
    for query in [
        "since=tuesday",
        "user=nobody@example.com",
        "action=x",
        "before=x",
        "since=1d&until=2d",
        "export=xls",
    ] {
        assert_eq!(
            get(&token, query).await.status(),
            StatusCode::UNPROCESSABLE_ENTITY,
            "{query}"
        );
    }
}
