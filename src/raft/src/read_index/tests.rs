//! Tests of the read index: for which moment the leader's answer counts, and for which entries.

use std::pin::pin;

use futures_util::poll;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::UserChange;

use super::*;
use crate::tests::cluster::three_nodes;
use crate::tests::user;

/// How long a request is watched that must wait.
const WATCH_TIME: Duration = Duration::from_millis(300);

/// The node was paused after it had sent the request, or has to apply many entries first.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn late_answer_counts_for_the_moment_of_its_request() {
    let nodes = three_nodes().await;
    let follower = nodes
        .iter()
        .find(|node| !node.log.is_leader())
        .expect("find a follower");
    let apply_guard = follower.state.read_guard();
    let add = Op::ChangeUser {
        change: UserChange::Add(user("u1", "a@example.com")),
        end: None,
    };
    let leader = nodes
        .iter()
        .find(|node| node.log.is_leader())
        .expect("find the leader");
    leader.log.submit(add).await.expect("add a user");

    let (_leading_term, leading_term) = watch::channel(None);
    let client = ReadIndexClient::new(follower.log.context.clone(), leading_term);
    let asked_at = follower.clock.boot_us();
    let mut request = pin!(client.confirm(None, REFRESH_TIMEOUT, REFRESH_TIMEOUT));
    assert!(poll!(request.as_mut()).is_pending());
    follower.clock.advance(10_000);
    let early = timeout(WATCH_TIME, request.as_mut()).await;
    assert!(
        early.is_err(),
        "the follower has not applied an acknowledged entry"
    );
    drop(apply_guard);
    let confirmed = request.await.expect("get the leader's answer");
    assert_eq!(confirmed.boot_us, asked_at);
}
