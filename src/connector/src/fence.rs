//! Fence: keeps a failed node from running the write of a client that is gone.
//!
//! A client that times out takes its write for over, and may make a newer one on its next connection. So its
//! lane moves once more, without any command. The next node raises the lane's generation as in every move,
//! and from then on the leader refuses the old write.

use std::future::poll_fn;
use std::time::Duration;

use sojourn_base::limits::connector::LEASE_MS;
use tokio::time::{sleep, timeout};

use crate::frames::{Frame, Open};
use crate::link::Ending;
use crate::nodes::Nodes;

const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Returns once neither the generation of `open` nor an earlier one can write.
pub async fn fence_lane(nodes: &Nodes, mut open: Open) {
    // an open transaction is not sent again either, and nobody would read messages
    open.checkpoint.restart = open.checkpoint.answered;
    open.checkpoint.messages_sent = None;
    let attempts = async {
        loop {
            nodes.wait_until_any_serves().await;
            if let Some(node) = nodes.chosen() {
                open.generation += 1;
                open.time = node.pong().time;
                let channel = node.open_channel(open.clone());
                channel.send(&Frame::End);
                let ending = poll_fn(|context| channel.poll_inbox(context, |inbox| inbox.ending));
                if ending.await == Ending::Closed {
                    return;
                }
            }
            sleep(RETRY_DELAY).await;
        }
    };
    // by then, the leader refuses the write for its deadline
    let _ = timeout(Duration::from_millis(LEASE_MS.unsigned_abs()), attempts).await;
}
