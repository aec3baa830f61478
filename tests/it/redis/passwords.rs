//! Passwords: an app needs no name, has two passwords during a rotation, and only guesses at
//! `redis.password` delay others.

use std::process::Command;

use futures_util::future::join_all;
use serde_json::Value;
use sojourn_base::limits::{REDIS_PASSWORD_ATTEMPTS_FREE, REDIS_PASSWORD_ATTEMPTS_WAITING_MAX};
use sojourn_control::{AppRequest, ControlResponse};

use super::{PASSWORD, start_node_with_password, start_three_nodes};
use crate::fixtures::redis::{
    add_namespace, connect, connect_at, connect_new_app, connect_to, split_url, start_open_node,
};
use crate::harness::{TestCluster, TestNode, eventually};
use crate::people::groups::run_in;

const WRONGPASS: &str = "-WRONGPASS invalid username-password pair or user is disabled.";

/// Sends this password on more connections at once than may wait. Returns the replies.
async fn log_in_at_once(node: &TestNode, password: &str) -> Vec<String> {
    let log_in = |_| async { connect(node).await.run(&["AUTH", password]).await };
    join_all((0..3 * REDIS_PASSWORD_ATTEMPTS_WAITING_MAX).map(log_in)).await
}

#[tokio::test]
async fn app_password_works_without_its_name() {
    for node in [start_open_node().await, start_node_with_password().await] {
        node.app("blog", "blog:").await;
        let password = node.app("shop", "shop:").await;
        let mut client = connect(&node).await;
        for login in ["AUTH", "AUTH default", "HELLO 2 AUTH default"] {
            assert_eq!(client.run_line(&format!("{login} wrong")).await, WRONGPASS);
            let reply = client.run_line(&format!("{login} {password}")).await;
            assert!(!reply.starts_with('-'), "{login}: {reply}");
            assert_eq!(client.run_line("ACL WHOAMI").await, "$shop");
            assert!(client.run_line("GET blog:1").await.starts_with("-NOPERM"));
        }
        let mut other = connect(&node).await;
        assert_eq!(other.run(&["AUTH", "blog", &password]).await, WRONGPASS);
        let name = "shop".to_owned();
        node.ask(AppRequest::Rotate { name }).await.unwrap();
        assert_eq!(client.read_until_closed().await, "");
        assert_eq!(other.run(&["AUTH", &password]).await, WRONGPASS);
    }
}

#[tokio::test]
async fn subscriber_gets_nothing_after_password_is_revoked() {
    let node = start_open_node().await;
    // the periodic check of all connections may come first by chance, but not every time
    for name in ["blog", "shop", "wiki"] {
        let (_, mut subscriber) = connect_new_app(&node, name).await;
        let subscribed = subscriber.run_line("SUBSCRIBE news").await;
        assert_eq!(subscribed, "[$subscribe, $news, :1]");
        let rotate = AppRequest::Rotate { name: name.into() };
        let Ok(ControlResponse::AppSecret(added)) = node.ask(rotate).await else {
            panic!("the password was not replaced");
        };
        let login = format!("AUTH {name} {}", added.password.0);
        let mut publisher = connect(&node).await;
        let replies = publisher.pipeline(&[&login, "PUBLISH news secret"]).await;
        assert!(replies[1].starts_with(':'), "{replies:?}");
        assert_eq!(subscriber.read_until_closed().await, "");
    }
}

#[tokio::test]
async fn first_app_logs_in_everywhere_at_once() {
    let cluster = start_three_nodes().await;
    let password = cluster.nodes[0].app("shop", "shop:").await;
    for node in cluster.nodes.iter().rev() {
        let commands = [&format!("AUTH {password}"), "ACL WHOAMI"];
        let replies = connect(node).await.pipeline(&commands).await;
        assert_eq!(replies, ["+OK", "$shop"]);
    }
}

#[tokio::test]
async fn outdated_passwords_delay_nobody() {
    let node = start_node_with_password().await;
    let mut outdated = connect(&node).await;
    for n in 0..2 * REDIS_PASSWORD_ATTEMPTS_FREE {
        let of_an_app = format!("AUTH removed-app password-{n}");
        let replies = outdated.pipeline(&["AUTH old", &of_an_app]).await;
        assert_eq!(replies, [WRONGPASS; 2]);
    }
    let replies = log_in_at_once(&node, PASSWORD).await;
    assert!(replies.iter().all(|reply| reply == "+OK"), "{replies:?}");
}

#[tokio::test]
async fn guesses_delay_only_the_default_user() {
    let node = start_node_with_password().await;
    let password = node.app("shop", "shop:").await;
    let mut guesser = connect(&node).await;
    for n in 0..REDIS_PASSWORD_ATTEMPTS_FREE {
        assert_eq!(
            guesser.run_line(&format!("AUTH guess-{n}")).await,
            WRONGPASS
        );
    }
    for (password, expected) in [(password.as_str(), "+OK"), ("guess-0", WRONGPASS)] {
        let replies = log_in_at_once(&node, password).await;
        assert!(replies.iter().all(|reply| reply == expected), "{replies:?}");
    }
    let started = std::time::Instant::now();
    assert_eq!(guesser.run(&["AUTH", PASSWORD]).await, "+OK");
    assert!(started.elapsed() >= sojourn_base::limits::REDIS_PASSWORD_ATTEMPT_DELAY);
}

/// Runs `app rotate shop` with these flags. Returns what it prints.
async fn rotate(node: &TestNode, flags: &[&str]) -> String {
    let command = [&["app", "rotate", "shop"], flags].concat();
    node.done(&command).await.trim_end().to_owned()
}

async fn accepts(node: &TestNode, password: &str) -> bool {
    connect(node).await.run(&["AUTH", password]).await == "+OK"
}

async fn list_first_app(node: &TestNode) -> Value {
    let listed = node.done(&["app", "list", "--json"]).await;
    serde_json::from_str::<Value>(&listed).expect("parse the list")[0].take()
}

#[tokio::test]
async fn both_passwords_work_until_the_rotation_finishes() {
    let cluster = start_three_nodes().await;
    let (operated, used) = (&cluster.nodes[0], &cluster.nodes[1]);
    let old_url = add_namespace(operated, "shop").await;
    let mut old_instance = connect_at(used.redis(), &old_url).await;
    let new_url = rotate(operated, &["--overlap"]).await;
    let mut new_instance = connect_at(used.redis(), &new_url).await;
    assert_eq!(old_instance.run_line("SET basket full").await, "+OK");
    assert_eq!(new_instance.run_line("GET basket").await, "$full");

    // it has sent no AUTH since the rotation began
    eventually("the use of the old password shows", async || {
        list_first_app(operated).await["previous_secret_used_at"].is_string()
    })
    .await;
    assert!(
        operated
            .done(&["app", "list"])
            .await
            .contains("has two passwords")
    );
    let third = operated
        .refused(&["app", "rotate", "shop", "--overlap"])
        .await;
    assert!(third.contains("--finish"), "{third}");

    let finished = operated
        .run_with(&["app", "rotate", "shop", "--finish"], "")
        .await;
    assert!(finished.err.contains("was last used"), "{}", finished.err);
    assert_eq!(old_instance.read_until_closed().await, "");
    assert!(!accepts(used, split_url(&old_url).1).await);
    assert_eq!(new_instance.run_line("GET basket").await, "$full");
}

#[tokio::test]
async fn overlap_outlasts_other_changes_until_it_is_undone() {
    let mut node = start_open_node().await;
    let old = node.app("shop", "shop:").await;
    let refusal = node.refused(&["app", "rotate", "shop", "--finish"]).await;
    assert!(refusal.contains("--overlap"), "{refusal}");
    let new = rotate(&node, &["--overlap"]).await;
    node.done(&["app", "set", "shop", "--share", "80"]).await;
    node.restart().await;
    assert!(accepts(&node, &old).await && accepts(&node, &new).await);
    rotate(&node, &["--undo"]).await;
    assert!(accepts(&node, &old).await && !accepts(&node, &new).await);
}

#[tokio::test]
async fn rotation_without_overlap_revokes_both_passwords() {
    let node = start_open_node().await;
    let first = node.app("shop", "shop:").await;
    let second = rotate(&node, &["--overlap"]).await;
    let third = rotate(&node, &[]).await;
    assert!(!accepts(&node, &first).await && !accepts(&node, &second).await);
    assert!(accepts(&node, &third).await);
    assert_eq!(list_first_app(&node).await["rotating"], false);
}

#[tokio::test]
async fn chosen_password_is_long_unique_and_escaped() {
    let shared = "the-password-of-all-other-clients";
    let node = TestNode::with(&[("redis.listen", "127.0.0.1:0"), ("redis.password", shared)]).await;
    let of_blog = node.app("blog", "blog:").await;
    let old_url = add_namespace(&node, "shop").await;
    let command = ["app", "rotate", "shop", "--overlap", "--secret-stdin"];
    for (unfit, why) in [
        ("short", "ASCII characters"),
        (&of_blog, "the same secret"),
        (shared, "redis.password"),
        (split_url(&old_url).1, "already"),
    ] {
        let refused = node.run_with(&command, unfit).await;
        assert!(
            refused.status != 0 && refused.err.contains(why),
            "{}",
            refused.err
        );
    }
    let chosen = "0123456789/ab+cd@ef=";
    let url = node.run_with(&command, chosen).await.out;
    assert_eq!(split_url(url.trim_end()).1, "0123456789%2Fab%2Bcd%40ef%3D");
    assert!(accepts(&node, chosen).await);
    connect_to(&old_url).await;
}

#[tokio::test]
async fn hint_for_a_lost_url_keeps_the_password() {
    let node = TestNode::start().await;
    for name in ["shop", "blog"] {
        let add = ["app", "add", name, "--redis"];
        let added = node.run_with(&add, "").await;
        let hints = match name {
            "shop" => added.err,
            _ => node.run_with(&add, "").await.err.replace("NAME", name),
        };
        let mut commands = hints
            .split('`')
            .filter_map(|part| part.strip_prefix("sojourn "));
        let advice = commands.find(|command| command.starts_with("app rotate"));
        let advice = Vec::from_iter(advice.expect("find the hint").split(' '));
        let second = node.done(&advice).await;
        for url in [added.out.trim(), second.trim()] {
            assert_eq!(connect_to(url).await.run_line("PING").await, "+PONG");
        }
    }
    let shown = node.done(&["app", "show", "shop"]).await;
    assert!(
        shown.contains(&node.automatic_redis().to_string()),
        "{shown}"
    );
}

#[tokio::test]
#[ignore = "needs `script` of util-linux (.ci/run)"]
async fn terminal_is_asked_before_a_used_password_goes() {
    let cluster = TestCluster::start(2).await;
    let [node, other] = &cluster.nodes[..] else {
        panic!("two nodes were started");
    };
    add_namespace(node, "unused").await;
    let url = add_namespace(other, "shop").await;
    connect_to(&url).await;
    for (arguments, answer, is_asked, succeeds) in [
        ("unused", "", false, true),
        ("shop", "\n", true, false),
        ("shop", "y\n", true, true),
        ("shop --yes", "", false, true),
        ("shop < /dev/null", "", false, true),
        ("shop --overlap", "", false, true),
    ] {
        let line = format!("sojourn --data \"$PWD\" app rotate {arguments}");
        let mut terminal = Command::new("/usr/bin/script");
        terminal
            .args(["-qec", &line, "/dev/null"])
            .current_dir(node.data());
        let (has_succeeded, shown) = run_in(terminal, answer).await;
        assert_eq!(has_succeeded, succeeds, "{arguments}: {shown}");
        assert_eq!(shown.contains("[y/N]"), is_asked, "{arguments}: {shown}");
        if !succeeds {
            assert_eq!(connect_to(&url).await.run_line("PING").await, "+PONG");
        }
    }
}
