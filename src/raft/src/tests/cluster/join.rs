//! Tests of joining a cluster with a token.

use sojourn_base::clock::tick_timer::TickTimer;

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn token_works_once_and_directory_joins_one_cluster() {
    let one = RaftTestNode::found_cluster().await;
    let token = one
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let same_token: JoinToken = token.encode().parse().expect("parse the token");
    let dir = directory();
    let secret = prepare_join(dir.path(), &token)
        .await
        .expect("prepare to join");
    let _two = RaftTestNode::open(dir, &secret, Some(token)).await;
    assert!(
        prepare_join(directory().path(), &same_token).await.is_err(),
        "the token was used"
    );
    let other_cluster = RaftTestNode::found_cluster().await;
    let dir = directory();
    let tokens =
        [&one, &other_cluster].map(|node| node.log.create_join_token(1, Duration::from_secs(60)));
    let [token, other_token] = futures_util::future::join_all(tokens)
        .await
        .try_into()
        .expect("create two tokens");
    prepare_join(dir.path(), &token.expect("create a token"))
        .await
        .expect("prepare to join");
    let refused = prepare_join(dir.path(), &other_token.expect("create a token")).await;
    assert!(
        matches!(refused, Err(Error::Conflict(_))),
        "the directory was made to join the first cluster"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn join_token_gives_secret_to_first_node_only() {
    let [one, two, three] = three_nodes().await;
    let token = one
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let first = directory();
    let second = directory();
    let secret = prepare_join(first.path(), &token)
        .await
        .expect("prepare to join");
    // a second node with the same token tries every node, under another leader
    one.hand_over_to(two.log.node_id()).await;
    for node in [&one, &two, &three] {
        let mut copied_token: JoinToken = token.encode().parse().expect("parse the token");
        copied_token.addresses = vec![node.log.membership.own_member.address.clone()];
        node.log.refresh().await.expect("refresh the node");
        assert!(
            prepare_join(second.path(), &copied_token).await.is_err(),
            "the token is bound to the first node"
        );
        // the first node continues after a crash
        assert_eq!(
            prepare_join(first.path(), &copied_token)
                .await
                .expect("prepare to join"),
            secret
        );
    }
    let four = RaftTestNode::join_with(first, &secret, token).await;
    // a removed node cannot join again with its token
    let id = four.log.node_id();
    let key = PrivateKey::from_seed(&four.log.store.identity().seed).public_key();
    assert!(!one.may_join(&key), "the token was used");
    // as if the node that admitted it had stopped before it recorded the use
    let token = Key::join_token(&node_digest(
        &one.log.context.cluster_secret.authority(),
        &key,
    ));
    one.log
        .submit(Op::GrantUses {
            key: token,
            uses: 1,
            ttl_ms: 60_000,
        })
        .await
        .expect("grant a use");
    one.log
        .change_membership(MembershipRequest::Remove { id })
        .await
        .expect("remove the node");
    one.wait_until("the node is removed", |one| {
        !one.log.context.members.contains(id)
    })
    .await;
    one.log.refresh().await.expect("refresh the node");
    assert!(!one.may_join(&key));
}

#[tokio::test(flavor = "multi_thread")]
async fn join_cannot_take_id_or_key_of_member() {
    let nodes = three_nodes_leader_first().await;
    let leader = &nodes[0];
    let other = &nodes[1];
    let token = other
        .log
        .create_join_token(9, Duration::from_secs(60))
        .await
        .expect("create a token");
    let before = nodes[0].log.context.members.all();
    let authority = other.log.context.cluster_secret.authority();
    let join = async |own: &PrivateKey, id, key: &[u8]| {
        let member = Member {
            address: "127.0.0.1:1".into(),
            public_key: key.to_vec(),
            is_permanent_learner: false,
        };
        request_membership(
            &token,
            own,
            &JoinRequest {
                id,
                member,
                authority,
            },
        )
        .await
    };
    let id = leader.log.node_id();
    let key = leader.log.membership.own_member.public_key.clone();
    let own = PrivateKey::from_seed(&[7; 32]);
    let leader_key = PrivateKey::from_seed(&leader.log.store.identity().seed);
    let started = TickTimer::start();
    for (id, key) in [
        (id, &own.public_key()[..]),
        (77, &key[..]),
        (77, &own.public_key()[..31]),
    ] {
        let error = join(&own, id, key)
            .await
            .expect_err("join with a wrong id or key")
            .to_string();
        assert!(
            error.contains("refused") && error.contains("key"),
            "{error}"
        );
    }
    assert!(
        started.elapsed() < Duration::from_secs(9),
        "a refusal is not retried"
    );
    join(&leader_key, id, &key)
        .await
        .expect("ask as the leader itself");
    let member = Member {
        address: "127.0.0.1:1".into(),
        ..leader.log.membership.own_member.clone()
    };
    let connection = other.log.context.connections.connection_to(
        id,
        &leader.log.membership.own_member,
        Priority::Log,
    );
    let moved = connection
        .call::<_, ()>(
            routes::MEMBERSHIP,
            &MembershipRequest::Update { id, member },
        )
        .await;
    assert!(matches!(moved, Err(CallError::Refused { .. })), "{moved:?}");
    assert_eq!(leader.log.context.members.all(), before);
    other
        .log
        .submit(begin("after", "ada", 0))
        .await
        .expect("write after the attempts");
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_join_continues_without_known_members() {
    let one = RaftTestNode::found_cluster().await;
    let token = one
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let dir = directory();
    let secret = prepare_join(dir.path(), &token)
        .await
        .expect("prepare to join");
    let mut store = LogStore::open(dir.path().join("log.redb")).expect("open the log");
    store
        .save_vote(&Vote::new_committed(1, one.log.node_id()))
        .await
        .expect("save the vote");
    store.close().await.expect("close the log");
    let two = RaftTestNode::join_with(dir, &secret, token).await;
    two.log
        .submit(begin("after", "ada", 0))
        .await
        .expect("write on the new node");
}

#[tokio::test(flavor = "multi_thread")]
async fn joining_node_asks_unknown_peers_to_retry() {
    let one = RaftTestNode::found_cluster().await;
    let two = one.join().await;
    one.log.shutdown().await;
    two.wait_until("the node is out of touch", |node| {
        node.log.context.members.is_out_of_touch()
    })
    .await;
    // the state of a joining node, which lasts until a leader answers
    two.log.context.members.allow_unverified();
    let connection = two.connection_as(77);
    let answer = connection.call::<_, ()>(routes::TRUST_STATUS, &()).await;
    assert!(
        matches!(answer, Err(CallError::Unavailable(_))),
        "{answer:?}"
    );
}
