//! Tests of the data key: all nodes have the same, and it survives restarts, rotations of the
//! secret, and restores.

use std::path::Path;

use futures_util::future::join_all;

use super::*;
use crate::secret::rotation::current_rotation;
use crate::snapshot::restore::restore;

const OTHER_SECRET: &str = "another secret of thirty-two bytes";

impl RaftTestNode {
    async fn data_key(&self) -> [u8; 32] {
        self.log.data_key().await.expect("get the data key")
    }

    /// Stops the node and opens it again with the secret that it has stored.
    async fn restart(self) -> Self {
        let secret = self.log.context.cluster_secret.current();
        self.log.shutdown().await;
        let Self {
            dir, log, state, ..
        } = self;
        drop((log, state));
        let restarted = Self::open(dir, &secret, None).await;
        while restarted.log.refresh().await.is_err() {}
        restarted
    }
}

/// Whether a snapshot of the node in `dir` contains these bytes.
fn is_in_snapshots(dir: &Path, bytes: &[u8]) -> bool {
    let files = std::fs::read_dir(dir.join("snapshots")).expect("list the snapshots");
    // a file that was removed meanwhile reads as an empty one
    let mut contents =
        files.map(|file| std::fs::read(file.expect("read an entry").path()).unwrap_or_default());
    contents.any(|content| content.windows(bytes.len()).any(|window| window == bytes))
}

#[tokio::test(flavor = "multi_thread")]
async fn all_nodes_get_same_data_key() {
    let nodes = three_nodes().await;
    let keys = join_all(nodes.iter().map(RaftTestNode::data_key)).await;
    assert!(keys[0] != [0; 32] && keys.iter().all(|key| *key == keys[0]));
    let [one, _two, _three] = nodes;
    assert_eq!(one.restart().await.data_key().await, keys[0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn data_key_survives_rotation_of_secret() {
    let [one, two, three] = three_nodes().await;
    let data_key = one.data_key().await;
    let stored = |node: &RaftTestNode| {
        let entry = node
            .state
            .live_entry(&Key::setting("data_key"), NOW)
            .expect("find the data key");
        entry.value().to_vec()
    };
    let before = stored(&one);
    one.log.rotate_secret().await.expect("rotate the secret");
    for node in [&one, &two, &three] {
        node.log.refresh().await.expect("refresh the node");
        assert_ne!(node.log.context.cluster_secret.current(), SECRET);
        assert_eq!(node.data_key().await, data_key);
        assert!(
            stored(node) != before && stored(node).len() == before.len(),
            "it is encrypted for one secret"
        );
    }
    assert_eq!(two.restart().await.data_key().await, data_key);
}

#[tokio::test(flavor = "multi_thread")]
async fn data_key_created_during_rotation_survives_it() {
    let mut nodes = three_nodes_leader_first().await;
    let stopped = nodes.pop().expect("take the third node");
    stopped.log.shutdown().await;
    let RaftTestNode {
        dir, log, state, ..
    } = stopped;
    drop((log, state));
    // the rotation waits for the stopped node
    let create_key_and_restart = async {
        let is_rotating = |node: &RaftTestNode| current_rotation(&node.state).is_some();
        nodes[1]
            .wait_until("the rotation has begun", is_rotating)
            .await;
        (
            nodes[1].data_key().await,
            RaftTestNode::open(dir, SECRET, None).await,
        )
    };
    let (_, (data_key, restarted)) =
        tokio::join!(nodes[0].log.rotate_secret(), create_key_and_restart);
    nodes.push(restarted);
    for node in &nodes {
        let has_rotated = |node: &RaftTestNode| {
            node.log.context.cluster_secret.current() != SECRET
                && current_rotation(&node.state).is_none()
        };
        node.wait_until("the secret is rotated", has_rotated).await;
        assert_eq!(node.data_key().await, data_key);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_node_encrypts_data_key_again() {
    let one = RaftTestNode::found_cluster().await;
    let data_key = one.data_key().await;
    let backup = one.dir.path().join("backup");
    let restored = directory();
    one.log.backup(&backup, None).await.expect("write a backup");
    assert!(!is_in_snapshots(one.dir.path(), &data_key));
    let target = restored.path().to_owned();
    let restoring = tokio::task::spawn_blocking(move || restore(&backup, &target, |_| Ok(())));
    restoring
        .await
        .expect("join the task")
        .expect("restore the backup");
    assert!(
        is_in_snapshots(restored.path(), &data_key),
        "the new cluster has no secret yet"
    );
    let restored = RaftTestNode::open(restored, OTHER_SECRET, None).await;
    assert_eq!(restored.data_key().await, data_key);
    let is_encrypted = |node: &RaftTestNode| !is_in_snapshots(node.dir.path(), &data_key);
    restored
        .wait_until("the data key is encrypted", is_encrypted)
        .await;
    assert_eq!(restored.restart().await.data_key().await, data_key);
}

#[tokio::test(flavor = "multi_thread")]
async fn rotation_replaces_data_key_of_lost_secret() {
    let one = RaftTestNode::found_cluster().await;
    let lost = one.data_key().await;
    one.log.shutdown().await;
    let RaftTestNode {
        dir, log, state, ..
    } = one;
    drop((log, state));
    let one = RaftTestNode::open(dir, OTHER_SECRET, None).await;
    let error = one
        .log
        .data_key()
        .await
        .expect_err("decrypt the data key")
        .to_string();
    assert!(
        error.contains("another cluster secret") && error.contains("hint: "),
        "{error}"
    );
    one.log.rotate_secret().await.expect("rotate the secret");
    assert_ne!(one.data_key().await, lost);
}
