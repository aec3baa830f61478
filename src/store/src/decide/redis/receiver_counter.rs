//! Receiver counter: tells a script on the leader how many subscribers its `PUBLISH` reaches.

/// Knows the subscribers of all nodes, which are not in the log.
pub trait ReceiverCounter: Send + Sync + 'static {
    /// Number of subscriptions that receive what the app publishes in a channel, and the steps that
    /// it took to count them. Must not block.
    fn count_receivers(&self, app: &str, channel: &[u8], is_sharded: bool) -> (usize, usize);
}
