//! Tests of data that outlives its node: a restored cluster beside the old one, and a start after a
//! power cut.

use std::fs;
use std::path::Path;

use super::*;
use crate::restore;
use crate::types::LogId;

/// Copies the files of a running node as a power cut leaves them: SQLite does not sync its latest
/// writes.
fn copy_as_after_power_cut(from: &Path, to: &Path) {
    for item in fs::read_dir(from).expect("list the directory") {
        let path = item.expect("read an entry").path();
        let target = to.join(path.file_name().expect("find the name"));
        let name = target.to_string_lossy().into_owned();
        if path.is_dir() {
            fs::create_dir(&target).expect("create a directory");
            copy_as_after_power_cut(&path, &target);
        } else if !name.ends_with("-wal") && !name.ends_with("-shm") {
            fs::copy(&path, &target).expect("copy a file");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn power_cut_after_a_purge_loses_nothing() {
    let node = RaftTestNode::found_cluster().await;
    let add = Op::ChangeUser {
        change: UserChange::Add(user("u1", "a@example.com")),
        end: None,
    };
    node.log.submit(add).await.expect("add a user");
    node.begin_many_sessions().await;
    node.purge_log().await;
    let add = Op::ChangeUser {
        change: UserChange::Add(user("u2", "b@example.com")),
        end: None,
    };
    node.log
        .submit(add)
        .await
        .expect("add a user after the snapshot");
    let dir = directory();
    copy_as_after_power_cut(node.dir.path(), dir.path());
    node.log.shutdown().await;

    let node = RaftTestNode::open(dir, SECRET, None).await;
    assert!((0..2_000).all(|n| node.is_live(&format!("sid{n}"))));
    assert_eq!(
        node.state
            .generation()
            .users
            .count()
            .expect("count the users"),
        2
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_cluster_refuses_nodes_of_the_old_one() {
    let old = RaftTestNode::found_cluster().await;
    old.log
        .submit(begin("kept", "ada", 0))
        .await
        .expect("begin a session");
    let file = old.dir.path().join("backup");
    old.log.backup(&file, None).await.expect("write a backup");
    let dir = directory();
    let target = dir.path().to_owned();
    let restored = tokio::task::spawn_blocking(move || restore(&file, &target, |_| Ok(())));
    restored
        .await
        .expect("join the task")
        .expect("restore the backup");
    let new = RaftTestNode::open(dir, SECRET, None).await;
    assert!(new.is_live("kept"));

    let term = |last: Option<LogId>| last.map(|id| id.committed_leader_id().term);
    let (before_new, _) = new.log.store.purged_and_last();
    let (_, last_of_old) = old.log.store.purged_and_last();
    assert!(
        term(before_new) > term(last_of_old),
        "the old log could replace the new one"
    );
    assert_ne!(new.log.node_id(), old.log.node_id());
    let member_of_new = new.join().await;
    let ask = async |from: &RaftTestNode, to: &RaftTestNode| {
        let member = &to.log.membership.own_member;
        let connection =
            from.log
                .context
                .connections
                .connection_to(to.log.node_id(), member, Priority::Urgent);
        connection.call::<_, PeerStatus>(routes::STATUS, &()).await
    };
    ask(&member_of_new, &new)
        .await
        .expect("ask a node of the same cluster");
    for (from, to) in [(&old, &new), (&new, &old)] {
        assert!(
            ask(from, to).await.is_err(),
            "a node answers another cluster"
        );
    }
}
