//! Upgrade trigger: who asks for a newer format, and what can hold it.

/// Returns whether the leader may raise the format without an operator.
pub type UpgradeGuard = Box<dyn Fn() -> bool + Send + Sync>;

/// Who wants to raise the format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpgradeTrigger {
    /// The leader by itself. It waits for the uptime of all nodes, and for its [`UpgradeGuard`].
    Automatic,
    /// An operator, or the founder of an empty cluster.
    Explicit,
}
