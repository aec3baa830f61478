//! Members: the cluster's nodes according to the log, in memory for every handshake and call.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use openraft::async_runtime::WatchReceiver as _;
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;

use crate::Raft;
use crate::transport::keys::Ed25519PublicKey;
use crate::types::{Member, NodeId, StoredMembership};

/// How long a member's own report of its address is used. The member repeats it once a second until
/// the log has the new address, and may also return to the old one.
const ADDRESS_NOTE_LIFETIME: Duration = Duration::from_secs(10);

/// One version of the membership, indexed for lookups.
#[derive(Debug, Default)]
struct MembershipView {
    members: HashMap<NodeId, Member>,
    ids_by_key: HashMap<Ed25519PublicKey, NodeId>,
    voters: Vec<NodeId>,
    /// See [`ClusterMembers::is_joining`].
    joining: Vec<NodeId>,
}

/// The membership as this node knows it, and how far it can rely on that.
pub struct ClusterMembers {
    view: ArcSwap<MembershipView>,
    /// See [`ClusterMembers::note_address`].
    noted_addresses: Mutex<HashMap<NodeId, (String, Instant)>>,
    /// Whether no leader has answered lately. This node may then not know the newest members.
    is_out_of_touch: AtomicBool,
    changes: watch::Sender<()>,
    /// See [`ClusterMembers::allow_unverified`].
    is_unverified_allowed: AtomicBool,
    /// Held during every change of the membership or the leader, and while none may happen.
    pub change_lock: tokio::sync::Mutex<()>,
    /// How many checks in a row have found an unfinished change of the membership.
    pub joint_config_checks: AtomicU32,
    /// The sources of the notes in this node's status.
    note_sources: RwLock<Vec<OperatorNotes>>,
}

/// Returns notes for operators that a node adds to its status, a line of JSON each.
pub type OperatorNotes = Box<dyn Fn() -> Vec<String> + Send + Sync>;

impl ClusterMembers {
    /// An empty membership, until the log is read.
    pub fn empty() -> Self {
        Self {
            view: ArcSwap::default(),
            noted_addresses: Mutex::default(),
            is_out_of_touch: AtomicBool::new(true),
            changes: watch::Sender::new(()),
            is_unverified_allowed: AtomicBool::new(false),
            change_lock: tokio::sync::Mutex::default(),
            joint_config_checks: AtomicU32::new(0),
            note_sources: RwLock::default(),
        }
    }

    /// The task that follows the membership in the log of `raft` until that stops.
    pub fn follow(self: &Arc<Self>, raft: &Raft) -> impl Future<Output = ()> + use<> {
        let mut metrics = raft.server_metrics();
        let members = self.clone();
        async move {
            let mut last = None;
            while metrics.changed().await.is_ok() {
                let current = metrics.borrow_watched().membership_config.clone();
                if last.as_ref() != Some(&current) {
                    members.update(&current);
                    last = Some(current);
                }
            }
        }
    }

    /// Replaces the membership by the one from the log.
    pub fn update(&self, stored: &StoredMembership) {
        let members: HashMap<NodeId, Member> = stored
            .nodes()
            .map(|(id, member)| (*id, member.clone()))
            .collect();
        let key = |(id, member): (&NodeId, &Member)| {
            member
                .public_key
                .as_slice()
                .try_into()
                .ok()
                .map(|key| (key, *id))
        };
        let ids_by_key = members.iter().filter_map(key).collect();
        self.noted_addresses.lock().retain(|id, (address, _)| {
            members
                .get(id)
                .is_some_and(|member| member.address != *address)
        });
        // during a change, the first set has the earlier voters, whose majority is still needed
        let earlier_voters = stored.membership().get_joint_config().first();
        let was_voter = |id| earlier_voters.is_some_and(|voters| voters.contains(id));
        let joining = stored
            .nodes()
            .filter(|(id, member)| !member.is_permanent_learner && !was_voter(*id))
            .map(|(id, _)| *id)
            .collect();
        self.view.store(Arc::new(MembershipView {
            ids_by_key,
            voters: stored.voter_ids().collect(),
            joining,
            members,
        }));
        self.changes.send_replace(());
    }

    /// Adds a source of notes for this node's status.
    pub fn add_operator_notes(&self, notes: OperatorNotes) {
        self.note_sources.write().push(notes);
    }

    /// The notes for operators that this node adds to its status.
    pub fn operator_notes(&self) -> Vec<String> {
        self.note_sources
            .read()
            .iter()
            .flat_map(|notes| notes())
            .collect()
    }

    /// Notifies the receiver of every change.
    pub fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// A member, with its address according to the log.
    pub fn get(&self, id: NodeId) -> Option<Member> {
        self.view.load().members.get(&id).cloned()
    }

    /// A member, with the address that it has reported lately, if any.
    pub fn at_current_address(&self, id: NodeId) -> Option<Member> {
        let member = self.get(id)?;
        let noted = self
            .noted_addresses
            .lock()
            .get(&id)
            .filter(|(_, at)| at.elapsed() < ADDRESS_NOTE_LIFETIME)
            .map(|(address, _)| address.clone());
        Some(Member {
            address: noted.unwrap_or_else(|| member.address.clone()),
            ..member
        })
    }

    /// Notes that a member has reported a new address, and uses it until the log has it.
    ///
    /// The change in the log may itself need this member's vote. Its key proves its identity at the
    /// new address.
    pub fn note_address(&self, id: NodeId, address: &str) {
        let mut noted = self.noted_addresses.lock();
        if self.get(id).is_some_and(|member| member.address != address) {
            noted.insert(id, (address.to_owned(), Instant::now()));
        } else {
            noted.remove(&id);
        }
    }

    /// The member with this public key.
    pub fn id_by_key(&self, key: &Ed25519PublicKey) -> Option<NodeId> {
        self.view.load().ids_by_key.get(key).copied()
    }

    /// Accepts every peer whose certificate the cluster's authority has signed, until a leader
    /// answers.
    ///
    /// For a node that joins: its log may not contain the members yet.
    pub fn allow_unverified(&self) {
        self.is_unverified_allowed.store(true, Ordering::Relaxed);
    }

    /// See [`ClusterMembers::allow_unverified`].
    pub fn is_unverified_allowed(&self) -> bool {
        self.is_unverified_allowed.load(Ordering::Relaxed)
    }

    /// Whether no leader answers node `own`, and the log has no key of another member that it could
    /// ask.
    ///
    /// That happens in a restored cluster, whose founder publishes its key when it first leads.
    pub fn has_no_peer_to_ask(&self, own: NodeId) -> bool {
        let view = self.view.load();
        let mut others = view
            .members
            .iter()
            .filter(|(id, _)| **id != own)
            .map(|(_, member)| member)
            .peekable();
        self.is_out_of_touch()
            && others.peek().is_some()
            && others.all(|member| member.public_key.is_empty())
    }

    /// Whether no leader has answered this node lately.
    pub fn is_out_of_touch(&self) -> bool {
        self.is_out_of_touch.load(Ordering::Relaxed)
    }

    /// Sets whether no leader has answered this node lately.
    pub fn set_out_of_touch(&self, is_out_of_touch: bool) {
        self.is_out_of_touch
            .store(is_out_of_touch, Ordering::Relaxed);
    }

    /// Ends [`ClusterMembers::allow_unverified`], because a leader has answered.
    pub fn forbid_unverified(&self) {
        self.is_unverified_allowed.store(false, Ordering::Relaxed);
    }

    /// Whether the node with this id is a member.
    pub fn contains(&self, id: NodeId) -> bool {
        self.view.load().members.contains_key(&id)
    }

    /// Whether the node with this id is a member that is not to become a voter.
    pub fn is_permanent_learner(&self, id: NodeId) -> bool {
        let view = self.view.load();
        view.members
            .get(&id)
            .is_some_and(|it| it.is_permanent_learner)
            && !view.voters.contains(&id)
    }

    /// Whether these are two permanent learners. They need not reach each other.
    pub fn are_separate_sites(&self, one: NodeId, other: NodeId) -> bool {
        one != other && self.is_permanent_learner(one) && self.is_permanent_learner(other)
    }

    /// The number of members.
    pub fn count(&self) -> usize {
        self.view.load().members.len()
    }

    /// All members in the order of their ids, and whether each is a voter.
    pub fn all(&self) -> Vec<(NodeId, Member, bool)> {
        let view = self.view.load();
        let mut all: Vec<_> = view
            .members
            .iter()
            .map(|(id, member)| (*id, member.clone(), view.voters.contains(id)))
            .collect();
        all.sort_by_key(|(id, ..)| *id);
        all
    }

    /// The ids of the voters.
    pub fn voters(&self) -> Vec<NodeId> {
        self.view.load().voters.clone()
    }

    /// Whether this member is to become a voter, and the change is not complete yet.
    pub fn is_joining(&self, id: NodeId) -> bool {
        self.view.load().joining.contains(&id)
    }
}
