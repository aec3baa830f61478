//! Routes: the paths of the requests between nodes.
//!
//! All are `POST` requests on the cluster port. The last four are for nodes that join, all others
//! for members. A stream has no path: it is a `CONNECT`.

/// Opens a channel, which carries other requests (`transport::channel`).
pub const CHANNEL: &str = "/channel";
/// Appends log entries, or is a heartbeat without any: openraft's `AppendEntries`.
pub const APPEND: &str = "/append";
/// The same request, sent before the previous one was answered.
pub const APPEND_NEXT: &str = "/append?next";
/// The query of [`APPEND_NEXT`].
pub const FOLLOWS_UNANSWERED: &str = "next";
/// The same request. The last release adds its hint to a conflict only with this query.
pub const APPEND_WITH_HINT: &str = "/append?hint";
/// Lets a follower commit an entry by itself (`lease::early_commit`).
pub const PERMIT: &str = "/permit";
/// Tells that follower how far the sender knows the log.
pub const WITNESS: &str = "/witness";
/// Tells a follower that it lacks entries it once acknowledged.
pub const LOST_ENTRIES: &str = "/had";
/// Asks a member for a summary of its log.
pub const HISTORY: &str = "/history";
/// Tells a member that the leader's log contradicts its summary.
pub const DIVERGED: &str = "/diverged";
/// Asks for a vote.
pub const VOTE: &str = "/vote";
/// Asks whether the node would grant a vote, without changing its term.
pub const PRE_VOTE: &str = "/pre-vote";
/// Hands leadership over.
pub const TRANSFER: &str = "/transfer";
/// Sends a complete snapshot.
pub const SNAPSHOT: &str = "/snapshot";
/// Asks the leader for a read index. `read_quorum` adds a query.
pub const READ_INDEX: &str = "/read";
/// Asks a follower for its term.
pub const TERM: &str = "/term";
/// Forwards Ops to the leader.
pub const FORWARD: &str = "/ops";
/// Asks for the node's wall clock, and for cluster time if the node knows it.
pub const CLOCK: &str = "/clock";
/// Asks the leader to change the membership.
pub const MEMBERSHIP: &str = "/wish";
/// Tells a node that it was removed from the cluster.
pub const REMOVED: &str = "/removed";
/// Asks for the node's status.
pub const STATUS: &str = "/status";
/// Asks what keeps the node from being part of a quorum.
pub const OBSTACLES: &str = "/obstacles";
/// Asks who leads, and at which address.
pub const LEADER: &str = "/leader";
/// Asks for the voters and their addresses.
pub const VOTERS: &str = "/voters";
/// Has the node ask a learner for a report.
pub const RELAY: &str = "/relay";
/// Asks which member has a public key, if any.
pub const FIND_KEY: &str = "/knows";
/// Asks which certificate authorities the node trusts.
pub const TRUST_STATUS: &str = "/keys";
/// Asks which formats the node can read, and how long it has run.
pub const FORMAT: &str = "/format";
/// Carries a question of the modules above the log, for example about subscribers.
pub const QUESTION: &str = "/question";
/// Returns the cluster's id to the holder of a join token.
pub const CLUSTER_ID: &str = "/cluster-id";
/// Binds one use of a join token to the key of the joining node.
pub const BIND_TOKEN: &str = "/bind";
/// Returns the cluster's secret and id to a node that a join token is bound to.
pub const JOIN_INFO: &str = "/welcome";
/// Adds a node to the membership that a join token is bound to.
pub const JOIN: &str = "/join";

/// Whether a node that cannot verify its members yet must refuse this request. It needs the other
/// requests, which bring it up to date and elect a leader.
pub fn requires_member(route: &str) -> bool {
    matches!(
        route,
        READ_INDEX
            | FORWARD
            | PERMIT
            | WITNESS
            | MEMBERSHIP
            | REMOVED
            | TRUST_STATUS
            | FIND_KEY
            | LEADER
            | RELAY
            | LOST_ENTRIES
            | QUESTION
    )
}

/// Whether reads or writes wait for this request, so that it is worth a channel.
pub fn is_frequent(route_with_query: &str) -> bool {
    let route = route_with_query.split('?').next();
    matches!(
        route,
        Some(APPEND | FORWARD | READ_INDEX | TERM | PERMIT | WITNESS)
    )
}

/// Whether a voter can make a learner follow it with this request. It announces its address, or
/// compares histories, without which it sends no entries.
pub fn claims_learner(route: &str) -> bool {
    matches!(route, HISTORY | MEMBERSHIP)
}

/// Whether this request only asks how a node is, so that every version may send and answer it.
pub fn is_report(route: &str) -> bool {
    matches!(route, FORMAT | STATUS)
}

/// Whether a node sends this request to join.
pub fn is_joining(route: &str) -> bool {
    matches!(route, CLUSTER_ID | BIND_TOKEN | JOIN_INFO | JOIN)
}
