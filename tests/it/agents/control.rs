//! Control: users, admins and operators see agents and revoke them.

use sojourn_store::jobs::Job;

use super::*;
use crate::fixtures::agents::{revocation_paths, submit};
use crate::fixtures::openid::client::{hidden_fields, unescape};
use crate::harness::{PASSWORD, TestCluster, eventually};

async fn with_role(node: &TestNode, role: &str) -> TestBrowser {
    let email = format!("{role}@example.com");
    node.add_account(&email).await;
    node.done(&["user", "role", &email, role]).await;
    node.person_again(&email).await
}

async fn events(node: &TestNode, action: &str) -> Vec<Value> {
    let args = ["activity", "--json", "--after", "0", "--action", action];
    serde_json::from_str(&node.done(&args).await).expect("parse the events")
}

#[tokio::test(flavor = "multi_thread")]
async fn revocation_reaches_all_nodes_within_a_second() {
    let cluster = TestCluster::with(3, &SETTINGS).await;
    let node = &cluster.nodes[0];
    node.done(&["settings", "allow", MCP, "--everyone", "--agents"])
        .await;
    let mut ada = node.approved(ADA).await;
    let agent = TestAgent::register(node, LOOPBACK).await;
    let revoked = agent.connect(&mut ada).await;
    let path = revocation_paths(&mut ada).await.remove(0);
    let kept = agent.connect(&mut ada).await;
    node.approved("eve@example.com")
        .await
        .form(&path, &[])
        .await;
    for node in &cluster.nodes {
        assert_eq!(status_with(node, &revoked, MCP).await, 200);
    }
    for _ in 0..2 {
        assert_eq!(ada.form(&path, &[]).await.status(), StatusCode::SEE_OTHER);
    }
    cluster.pass(1_000);
    for node in &cluster.nodes {
        assert_eq!(status_with(node, &revoked, MCP).await, 401);
        assert_eq!(status_with(node, &kept, MCP).await, 200);
    }
    assert_eq!(agent.refresh(&revoked).await.1["error"], "invalid_grant");
    assert_eq!(events(node, "account.agent_revoked").await.len(), 1);
}

#[tokio::test]
async fn support_revokes_agents_and_auditors_see_it() {
    let (node, mut ada) = site().await;
    let tokens = TestAgent::register(&node, HOSTED)
        .await
        .connect(&mut ada)
        .await;
    let path = revocation_paths(&mut ada).await.remove(0);
    let handle = path.split('/').nth(3).expect("find the handle");
    let id = node.account(ADA).await["id"].clone();
    let revoke = async |browser: &mut TestBrowser| {
        let fields = [("id", text(&id)), ("agent", handle)];
        browser.form("/admin/users/revoke-agent", &fields).await;
        status_with(&node, &tokens, MCP).await
    };
    let mut auditor = with_role(&node, "auditor").await;
    let (_, page) = auditor
        .page(&format!("/admin/users?id={}", text(&id)))
        .await;
    assert!(
        unescape(&page).contains(&format!("Can use {RESOURCE}")),
        "{page}"
    );
    assert!(!page.contains("revoke-agent"));
    assert_eq!(revoke(&mut auditor).await, 200);
    assert_eq!(revoke(&mut ada).await, 200);
    let mut support = with_role(&node, "support").await;
    assert_eq!(revoke(&mut support).await, 401);

    let is_recorded = async || events(&node, "agent.used").await.len() == 1;
    eventually("the use is recorded", is_recorded).await;
    let (_, page) = auditor.page("/admin/activity").await;
    for words in [
        "allowed the agent",
        "The agent",
        "revoked the agent",
        "Helper &lt;b&gt;",
    ] {
        assert!(page.contains(words), "{words}: {page}");
    }
    let all = node.done(&["activity", "--json"]).await;
    assert!(
        all.contains(HOSTED) && !all.contains("sjg_") && !all.contains("sjr_"),
        "{all}"
    );

    node.done(&["user", "role", ADA, "auditor"]).await;
    let tokens = TestAgent::register(&node, HOSTED)
        .await
        .connect(&mut ada)
        .await;
    let path = revocation_paths(&mut ada).await.remove(0);
    let fields = [
        ("id", text(&id)),
        ("agent", path.split('/').nth(3).expect("find the handle")),
    ];
    assert_eq!(
        support
            .form("/admin/users/revoke-agent", &fields)
            .await
            .status(),
        403
    );
    assert_eq!(
        status_with(&node, &tokens, MCP).await,
        200,
        "Ada has a role"
    );
}

#[tokio::test]
async fn new_password_revokes_agents_but_sign_out_not() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let of_old_session = agent.connect(&mut ada).await;
    ada.form("/logout", &[]).await;
    assert!(!ada.is_signed_in().await);
    assert_eq!(status_with(&node, &of_old_session, MCP).await, 200);

    let mut ada = node.person_again(ADA).await;
    let of_this_session = agent.connect(&mut ada).await;
    let change = [("current", PASSWORD), ("new", "another long password")];
    ada.form("/account/password", &change).await;
    assert!(ada.is_signed_in().await);
    for tokens in [of_old_session, of_this_session] {
        assert_eq!(status_with(&node, &tokens, MCP).await, 401);
        assert_eq!(agent.refresh(&tokens).await.1["error"], "invalid_grant");
    }
    assert!(revocation_paths(&mut ada).await.is_empty());
}

#[tokio::test]
async fn operators_and_agents_revoke_tokens() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    for kind in ["access_token", "refresh_token"] {
        let tokens = agent.connect(&mut ada).await;
        let fields = [
            ("client_id", agent.id.as_str()),
            ("token", text(&tokens[kind])),
        ];
        assert_eq!(
            node.visitor().form("/oauth/revoke", &fields).await.status(),
            200
        );
        assert_eq!(status_with(&node, &tokens, MCP).await, 401, "{kind}");
    }
    let own = events(&node, "account.agent_revoked").await;
    assert_eq!(own.iter().filter(|it| it["way"] == "self").count(), 2);
    assert!(events(&node, "agent.revoked").await.is_empty());
    for command in [
        &["session", "revoke", "--user", ADA][..],
        &["user", "disable", ADA],
    ] {
        let tokens = agent.connect(&mut node.person_again(ADA).await).await;
        node.done(command).await;
        assert_eq!(status_with(&node, &tokens, MCP).await, 401, "{command:?}");
    }
}

#[tokio::test]
async fn removed_callback_revokes_its_agents_for_good() {
    let (node, mut ada) = site().await;
    let hosted = TestAgent::register(&node, HOSTED).await;
    let tokens = hosted.connect(&mut ada).await;
    let local = TestAgent::register(&node, LOOPBACK)
        .await
        .connect(&mut ada)
        .await;
    let code = hosted.ask_for_code(&mut ada).await;
    node.done(&[
        "settings",
        "set",
        "agents.callbacks=https://other.example/cb",
    ])
    .await;
    assert_eq!(status_with(&node, &tokens, MCP).await, 401);
    assert_eq!(hosted.redeem(&code).await.1["error"], "invalid_grant");
    // only a grant that still exists belongs to "another app"
    let stranger = TestAgent::register(&node, LOOPBACK).await.id;
    let fields = [
        ("client_id", stranger.as_str()),
        ("token", text(&tokens["access_token"])),
    ];
    node.run_job(Job::Logouts).await;
    let revoked = node.visitor().form("/oauth/revoke", &fields).await;
    assert_eq!(revoked.status(), 200, "the leader has deleted the grant");
    node.done(&["settings", "undo"]).await;
    assert_eq!(status_with(&node, &tokens, MCP).await, 401);
    assert_eq!(status_with(&node, &local, MCP).await, 200);
    hosted.connect(&mut ada).await;
}

#[tokio::test]
async fn agents_and_new_callbacks_are_gains() {
    let (node, _) = site().await;
    node.release("access.tools.example.com/mcp/people").await;
    let allow = [
        "settings",
        "allow",
        "tools.example.com/mcp/people",
        "--groups",
        "staff",
        "--agents",
    ];
    let warning = node.run_with(&allow, "").await.err;
    assert!(
        warning.contains("is now open to members of staff (also with AI agents)"),
        "{warning}"
    );
    let warning = node
        .run_with(&["settings", "set", "agents.callbacks=a.b:/cb"], "")
        .await
        .err;
    for line in [
        "a.b:/cb can now ask people",
        "agent.example/callback lose their access",
    ] {
        assert!(warning.contains(line), "{warning}");
    }
    let refusal = node
        .refused(&["settings", "set", "agents.callbacks=https://*"])
        .await;
    assert!(refusal.contains("a star can only be"), "{refusal}");

    node.done(&["user", "admin", ADA]).await;
    let mut admin = node.person_again(ADA).await;
    let action = "/admin/settings/agents";
    let fields = hidden_fields(&admin.page(action).await.1, action);
    let changes = [("agents.callbacks", HOSTED), ("agents.documents", "true")];
    let question = submit(&mut admin, action, &fields, &changes).await;
    let question = unescape(&question.text().await.expect("read the page"));
    assert!(question.contains("May ask people for access"), "{question}");
    let agent = TestAgent::register(&node, HOSTED).await;
    assert_eq!(admin.page(&agent.path(&[])).await.0, StatusCode::FORBIDDEN);
    submit(&mut admin, action, &hidden_fields(&question, action), &[]).await;
    agent.connect(&mut admin).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn user_has_at_most_fifty_agents() {
    let (node, mut ada) = site().await;
    let mut all = Vec::new();
    for number in 0..51 {
        let agent = TestAgent::register(&node, &format!("{LOOPBACK}/{number}")).await;
        all.push(agent.connect(&mut ada).await);
        node.pass(1);
    }
    assert_eq!(revocation_paths(&mut ada).await.len(), 50);
    assert_eq!(status_with(&node, &all[0], MCP).await, 401);
    assert_eq!(status_with(&node, &all[1], MCP).await, 200);
    let events = node.done(&["activity", "--json"]).await;
    assert_eq!(
        events.matches("\"account.agent_revoked\"").count(),
        1,
        "{events}"
    );
    assert!(!events.contains("\"agent.revoked\""), "{events}");

    // so that one user cannot push all others out of the audit log
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let mut statuses = Vec::new();
    for _ in 51..102 {
        statuses.push(
            agent
                .redeem(&agent.ask_for_code(&mut ada).await)
                .await
                .0
                .as_u16(),
        );
    }
    assert_eq!((statuses[0], statuses[50]), (200, 429));
}
