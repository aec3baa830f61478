//! Upstreams: how operators and admins put an app behind the built-in proxy, and what they are told.

use std::net::TcpListener;

use super::*;
use crate::fixtures::settings::{WIKI, json_of, value};
use crate::harness::free_address;

const NETWORKS: (&str, &str) = ("proxy.networks", "127.0.0.1");

/// A port that accepts connections, and its URL.
fn service() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind a port");
    let address = listener.local_addr().expect("read the address");
    (listener, format!("http://{address}"))
}

fn add_wiki(upstream: &str) -> String {
    format!("app add wiki --url https://{WIKI} --upstream {upstream} --allow staff")
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_set_show_and_remove_an_upstream() {
    let node = TestNode::with(&[NETWORKS]).await;
    let (_service, upstream) = service();
    let said = warnings_of(&node, &add_wiki(&upstream)).await;
    assert_has(&said, &["point the DNS records of wiki.example.com"]);
    assert!(
        !said.contains("doctor") && !said.contains("unreachable"),
        "{said}"
    );
    assert_eq!(
        json_of(&node, &["app", "list"]).await[0]["upstream"],
        upstream
    );
    for command in ["app list", "app show wiki", "settings show"] {
        assert_has(&run(&node, command).await, &[&upstream]);
    }
    assert_has(&run(&node, "status").await, &["all is well"]);

    let path = [
        "app",
        "set",
        "wiki",
        "--url",
        "https://wiki.example.com/a?b",
    ];
    assert_has(&node.refused(&path).await, &["a plain path"]);
    let networks = ["settings", "set", "proxy.networks=10.0.0.0/8"];
    assert_has(&node.refused(&networks).await, &["proxy.networks"]);
    node.done(&["app", "set", "wiki", "--upstream", ""]).await;
    assert!(json_of(&node, &["app", "list"]).await[0]["upstream"].is_null());
}

#[tokio::test(flavor = "multi_thread")]
async fn unreachable_upstream_warns_and_is_a_problem() {
    let node = TestNode::with(&[NETWORKS]).await;
    let down = format!("http://{}", free_address());
    let message = format!("the upstream {down} of the app wiki is unreachable from");
    assert_has(&warnings_of(&node, &add_wiki(&down)).await, &[&message]);
    let report = json_of(&node, &["status"]).await;
    assert_eq!(report["problems"][0]["kind"], "upstream_unreachable");
    assert_eq!(run(&node, "healthcheck").await, "ready\n");

    let outside = "settings set apps.wiki.upstream=http://127.0.0.2:8080";
    let said = warnings_of(&node, outside).await;
    assert_has(&said, &["127.0.0.2 is not in proxy.networks"]);
    let (_service, upstream) = service();
    let deploy = warnings_of(&node, &format!("app set wiki --upstream {upstream}")).await;
    assert!(!deploy.contains("warning"), "{deploy}");
    assert_has(&run(&node, "status").await, &["all is well"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn deploy_by_file_has_no_warning() {
    let file = |upstream: &str| {
        format!(
            "[apps.wiki]\nurl = 'https://{WIKI}'\nupstream = '{upstream}'\ngroups = ['staff']\n\
             [[access]]\nhost = '{WIKI}'\npath = '/health'\npublic = true\n"
        )
    };
    let (_old, old) = service();
    let (_new, new) = service();
    let node = TestNode::with_file(&file(&old), &[NETWORKS]).await;
    for (upstream, flags) in [(&new, ""), (&old, " --replace")] {
        node.write_file("next.toml", file(upstream));
        let said = warnings_of(&node, &format!("settings apply next.toml{flags}")).await;
        assert!(!said.contains("warning"), "{said}");
        assert_eq!(value(&node, "apps.wiki.upstream").await, *upstream);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn command_warns_for_another_node() {
    let mut cluster = TestCluster::with(2, &[NETWORKS]).await;
    cluster.nodes[1].unset(NETWORKS.0);
    cluster.nodes[1].set("cluster.name", "edge");
    cluster.nodes[1].restart().await;
    let node = &cluster.nodes[0];
    wait_for_status(node, "all is well").await;
    let (_service, upstream) = service();
    let said = warnings_of(node, &add_wiki(&upstream)).await;
    assert_has(&said, &["the built-in proxy is off on edge\n"]);
    assert_has(
        &run(node, "status").await,
        &["note: the app wiki has an upstream"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn console_shows_the_dns_step_without_asking() {
    const NEW: &str = "/admin/apps/new";
    let node = TestNode::with(&[NETWORKS]).await;
    let mut admin = admin(&node).await;
    let (_service, upstream) = service();
    let form = |upstream| {
        [
            ("kind", "proxy"),
            ("title", "Wiki"),
            ("url", "https://wiki.example.com"),
            ("upstream", upstream),
            ("groups", "staff"),
        ]
    };
    let page = refused(&mut admin, NEW, &form("10.0.0.5/a")).await;
    assert_has(
        &page,
        &[r#"id="app-upstream-error""#, r#"value="10.0.0.5/a""#],
    );
    let added = admin.form(NEW, &form(&upstream)).await;
    assert_eq!(added.status(), StatusCode::SEE_OTHER);
    let page = read(&mut admin, "/admin/app?name=wiki").await;
    let reached = format!("Sojourn can connect to {upstream}.");
    assert_has(
        &page,
        &[&reached, "Give wiki.example.com the same DNS records"],
    );
    assert!(!page.contains("nginx"), "{page}");

    let down = format!("http://{}", free_address());
    let change = [("name", "wiki"), ("upstream", &down)];
    save(&mut admin, "/admin/app/connection", &change).await;
    for path in ["/admin/app?name=wiki", "/admin/system"] {
        assert_has(&read(&mut admin, path).await, &[&down, "is unreachable"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn auditor_only_reads_upstreams_and_certificates() {
    let node = TestNode::with(&[NETWORKS]).await;
    let (_service, upstream) = service();
    run(&node, &add_wiki(&upstream)).await;
    node.add_account("eve@example.com").await;
    run(&node, "user role eve@example.com auditor").await;
    let mut auditor = node.person_again("eve@example.com").await;
    let page = read(&mut auditor, "/admin/app?name=wiki&tab=connection").await;
    assert_has(&page, &[&upstream]);
    let fields = [("name", "wiki"), ("upstream", ""), ("host", WIKI)];
    for path in ["/admin/app/connection", "/admin/system/renew"] {
        assert_eq!(auditor.form(path, &fields).await.status(), 403, "{path}");
    }
    assert_eq!(value(&node, "apps.wiki.upstream").await, upstream);
}

#[tokio::test(flavor = "multi_thread")]
async fn api_reports_gains_and_warns() {
    let node = TestNode::start().await;
    admin(&node).await;
    let token = run(
        &node,
        &format!("token add {ADMIN} --name ci --scope settings"),
    )
    .await;
    let (_service, upstream) = service();
    let body = json!({"settings": {"url": "https://wiki.example.com", "upstream": upstream, "strip_path": true}});
    let request = node.visitor().request(Method::PATCH, "/api/v1/apps/wiki");
    let response = request.bearer_auth(token.trim()).json(&body).send().await;
    let changed = response.expect("send the change").json::<Value>().await;
    let changed = changed.expect("read the answer");
    assert_eq!(
        changed["app"]["settings"]["upstream"], upstream,
        "{changed}"
    );
    assert_eq!(changed["app"]["settings"]["strip_path"], true);
    let change = &changed["change"];
    assert_has(
        &change["access"].to_string(),
        &[&format!("upstream:{upstream}")],
    );
    assert_has(&change["warnings"].to_string(), &["proxy is off"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_commands_explain_that_acme_is_off() {
    let node = TestNode::start().await;
    assert_eq!(json_of(&node, &["certificate", "list"]).await, json!([]));
    assert_has(&warnings_of(&node, "certificate list").await, &["web.acme"]);
    let refusal = node.refused(&["certificate", "renew", WIKI]).await;
    assert_has(&refusal, &["no running node has web.acme"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_and_console_set_several_upstreams() {
    let node = TestNode::start().await;
    let (_first, first) = service();
    let (_second, second) = service();
    let second = second.replace("http:", "https:");
    let flags = format!(
        "--upstream {second} --health /healthz --upstream-cert {}",
        ["AB"; 32].join(":")
    );
    run(&node, &format!("{} {flags}", add_wiki(&first))).await;
    assert_eq!(
        json_of(&node, &["app", "list"]).await[0]["upstream"],
        json!([first, second])
    );
    let both = format!("{first}, {second}");
    let pinned = format!("sha256:{}", "ab".repeat(32));
    assert_has(&run(&node, "app list").await, &[&both]);
    let mut admin = admin(&node).await;
    let page = read(&mut admin, "/admin/app?name=wiki&tab=connection").await;
    assert_has(&page, &["Health check path", "Pinned certificates"]);
    assert_eq!(
        value(&node, "apps.wiki.upstream_cert").await,
        json!([pinned])
    );

    let change = [("name", "wiki"), ("upstream_cert", "AB:CD")];
    let page = refused(&mut admin, "/admin/app/connection", &change).await;
    assert_has(&page, &[r#"id="connection-upstream_cert-error""#]);
    let only_second = format!("{second},");
    let change = [
        ("name", "wiki"),
        ("upstream", &only_second),
        ("health", "/ready"),
        ("strip_path", "true"),
    ];
    save(&mut admin, "/admin/app/connection", &change).await;
    assert_eq!(value(&node, "apps.wiki.upstream").await, second);
    assert_eq!(value(&node, "apps.wiki.health").await, "/ready");
    assert_eq!(value(&node, "apps.wiki.strip_path").await, true);
}

#[tokio::test(flavor = "multi_thread")]
async fn console_sets_and_commands_show_via() {
    let node = TestNode::with(&[NETWORKS, ("cluster.name", "shop")]).await;
    let (_service, upstream) = service();
    run(&node, &add_wiki(&upstream)).await;
    let mut admin = admin(&node).await;
    for wrong in ["depot", "a b"] {
        let change = [("name", "wiki"), ("via", wrong)];
        let page = refused(&mut admin, "/admin/app/connection", &change).await;
        assert_has(&page, &[r#"id="connection-via-error""#]);
    }
    let change = [("name", "wiki"), ("via", "shop")];
    save(&mut admin, "/admin/app/connection", &change).await;
    assert_eq!(json_of(&node, &["app", "list"]).await[0]["via"], "shop");
    assert_has(
        &run(&node, "app show wiki").await,
        &["via shop is up on shop"],
    );
    let twin = format!(
        "app add twin --url https://twin.example.com --upstream {upstream} --allow interns"
    );
    let refusal = node.refused(&Vec::from_iter(twin.split(' '))).await;
    assert_has(&refusal, &["the app wiki is now open", "--accept-gains"]);
    assert_has(
        &warnings_of(&node, &format!("{twin} --accept-gains")).await,
        &["the app wiki is now open"],
    );
    let opened = format!("the upstream {upstream} is now open");
    assert_has(
        &warnings_of(&node, "app set wiki --via= --accept-gains").await,
        &[&opened],
    );
}
