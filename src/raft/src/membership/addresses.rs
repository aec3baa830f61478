//! Addresses: how nodes find each other after they have moved.
//!
//! The leader still dials the old address of a node that has moved, so that node takes the first
//! step. It tells every member where it is, and asks them where the leader is. If it reaches none
//! of them, the operator's `cluster.peers` says where to look. An address is only a hint: pinned
//! keys decide who is there.

use futures_util::future::join_all;

use super::LocalMembership;
use super::requests::MembershipRequest;
use crate::context::RaftContext;
use crate::rpc::routes;
use crate::transport::pool::Priority;
use crate::types::{Member, NodeId};

/// The leader and where this node reaches it.
pub fn locate_leader(context: &RaftContext) -> Option<(NodeId, Member)> {
    let id = context.current_leader()?;
    Some((id, context.members.at_current_address(id)?))
}

impl LocalMembership {
    /// Has this node's address and key corrected in the membership. Call it once a second.
    ///
    /// Until a leader has confirmed this node's log, the cluster may have another address than that
    /// log: for example, a wrong one from the last start, at which nothing arrived.
    pub async fn announce(&self, is_log_confirmed: bool) {
        let context = &*self.controller.context;
        let Some(known) = context.members.get(context.id) else {
            return;
        };
        let member = Member {
            is_permanent_learner: known.is_permanent_learner,
            ..self.own_member.clone()
        };
        let is_current = known == member && is_log_confirmed;
        if !is_current || context.members.is_out_of_touch() {
            join_all(self.peers.iter().map(|it| note_member_at(context, it))).await;
        }
        if is_current || member.address.is_empty() {
            return;
        }
        let has_changed = known != member;
        let request = MembershipRequest::Update {
            id: context.id,
            member,
        };
        let members = context.direct_members().into_iter();
        let accepted = join_all(members.map(|(id, ..)| self.announce_to(id, &request))).await;
        if has_changed && accepted.contains(&true) {
            tracing::info!(
                address = self.own_member.address,
                "this node's new address or key is in the membership"
            );
        }
    }

    /// Tells a member, and the leader that it follows. Returns whether one of them has accepted the
    /// request. A member that does not lead refuses it, but uses the address, so that voters that
    /// have moved can elect a leader.
    async fn announce_to(&self, id: NodeId, request: &MembershipRequest) -> bool {
        let context = &self.controller.context;
        if id == context.id {
            return self.controller.execute(request.clone()).await.is_ok();
        }
        if context.ask(id, routes::MEMBERSHIP, request).await == Some(()) {
            return true;
        }
        let located: Option<(NodeId, Member)> =
            context.ask(id, routes::LEADER, &()).await.flatten();
        let Some((leader, member)) = located.filter(|(leader, _)| *leader != id) else {
            return false;
        };
        if context.members.contains(leader) {
            // for the next round; the other member may know less than this node
            if context.connections.is_unreachable(leader) {
                context.members.note_address(leader, &member.address);
            }
            return false;
        }
        // the leader has joined while this node was away
        let connection = context
            .connections
            .connection_to(leader, &member, Priority::Urgent);
        connection
            .ask::<_, ()>(routes::MEMBERSHIP, request)
            .await
            .is_ok()
    }
}

async fn note_member_at(context: &RaftContext, address: &str) {
    let key = context.connections.find_key_at(address).await;
    if let Some(id) = key.and_then(|key| context.members.id_by_key(&key)) {
        context.members.note_address(id, address);
    }
}
