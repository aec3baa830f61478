//! Late: a slow request saves its session after another request has ended it (connect-redis, issue
//! 328).
//!
//! express-session saves a changed session at the end of each request. On Redis, this write
//! restores a session that was signed out in the meantime. On Sojourn, it changes nothing.

use super::RedisEndpoint;
use crate::harness::PASSWORD;

const STORES: [&str; 3] = ["6 redis3", "8 ioredis5", "11 redis6"];

/// Whether the late save revived the session, for each store and for each way to end a session.
fn outcomes(server: &RedisEndpoint) -> Vec<String> {
    let outcome = |end: &str, store: &str| {
        let output = server
            .run(&format!("late_save.cjs {end} {store}"))
            .unwrap_or_else(|why| panic!("{why}"));
        output.lines().next().unwrap_or_default().to_owned()
    };
    STORES
        .iter()
        .flat_map(|store| ["destroy", "logout"].map(|end| outcome(end, store)))
        .collect()
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn late_save_revives_sessions_on_redis_only() {
    // if this fails, Redis or the store has changed, and the test no longer shows anything
    assert_eq!(
        outcomes(&RedisEndpoint::redis()),
        vec!["revived"; 2 * STORES.len()]
    );
    for server in [RedisEndpoint::one(), RedisEndpoint::three()] {
        assert_eq!(outcomes(&server), vec!["dead"; 2 * STORES.len()]);
    }
    // without `redis.delete_guard`, Sojourn behaves like Redis
    let unguarded = RedisEndpoint::three_with(&[("SOJOURN_REDIS_DELETE_GUARD", "0s")]);
    assert_eq!(outcomes(&unguarded), vec!["revived"; 2 * STORES.len()]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs real clients (.ci/run)"]
async fn late_save_does_not_undo_sign_out() {
    let secret = "a secret that the app and its nodes share";
    let settings = [
        ("SOJOURN_SESSIONS_SECRETS", secret),
        ("SOJOURN_USERS_AUTO_APPROVE", "true"),
    ];
    let server = RedisEndpoint::three_with(&settings);
    let nodes = server.nodes();
    let mut ada = nodes[0].visitor();
    ada.sign_up("ada@example.com").await;
    for node in [&nodes[2], &nodes[0]] {
        ada.sign_in("ada@example.com", PASSWORD).await;
        let mut command = super::command(&format!(
            "late_save.cjs {}/api/v1/signout 11 redis6",
            node.url
        ));
        command
            .args(server.args())
            .current_dir(crate::fixtures::clients::scripts());
        command.envs([
            ("COOKIE", "sojourn"),
            ("SECRET", secret),
            ("SIGNED", ada.session_cookie()),
        ]);
        let output = tokio::task::spawn_blocking(move || command.output())
            .await
            .expect("join the task");
        let output = output.expect("run the script");
        let outcome = String::from_utf8_lossy(&output.stdout);
        assert!(
            outcome.starts_with("dead\n"),
            "{outcome}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        assert!(!ada.a_while_later().is_signed_in().await);
        ada = nodes[0].visitor();
    }
}
