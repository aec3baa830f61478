//! Membership: which nodes belong to the cluster, and how they join, change their address,
//! leave and are replaced.

pub(crate) mod addresses;
pub(crate) mod copied_disk;
pub(crate) mod join;
pub(crate) mod members;
pub(crate) mod peer_lookup;
pub(crate) mod quorum;
pub(crate) mod rejoin;
pub(crate) mod removal;
pub(crate) mod requests;
pub(crate) mod seats;
pub(crate) mod silence;
mod token_use;
pub(crate) mod uplinks;

use std::sync::Arc;

use super::types::Member;
use removal::RemovalNotice;
use requests::MembershipController;

/// This node's part in the membership.
pub struct LocalMembership {
    pub controller: MembershipController,
    /// This node as the membership should describe it.
    pub own_member: Member,
    /// Further addresses at which members may be.
    pub peers: Vec<String>,
    /// Whether this node joined the cluster, with a token, since it was opened.
    pub has_just_joined: bool,
    pub removal_notice: Arc<RemovalNotice>,
}
