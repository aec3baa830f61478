//! Read leases: let a voter answer reads at the Redis port without asking the leader.
//!
//! A lease is a read index that lasts 50 ms. For that long, nothing is committed of which the *holder* does not know.
//! So it can tell by itself whether it has applied every committed write to a key. A read that it cannot vouch for
//! asks the leader, as it does without a lease.
//!
//! # Rules
//!
//! 1. **Ask** (`holder`). A voter with recent reads asks every 20 ms. A lease lasts from the *sending* of its request,
//!    within one term, and is used once its read index is applied.
//! 2. **Grant** (`leader`). The leader first records the holder, for 350 ms (`records`). Then it notes its last log
//!    index, and has a quorum confirm that it leads. Its answer *announces* that index.
//! 3. **Gate** (`leader`). openraft learns that a follower has stored entries only when every recorded holder knows of
//!    them, or its record has ended.
//! 4. **Announce.** A holder knows of an entry when it acknowledges it. If it is late, the leader announces its last
//!    index, which the holder notes without its disk.
//! 5. **Read** (`reads`). The lease must hold, the log must reach the highest announced index, and no unapplied entry
//!    may touch the keys.
//! 6. **Promise** (`promises`). Every request that can confirm the leader says how long its records still run. Until
//!    then, neither the sender nor the receiver lets an entry of a later term count towards a commit.
//!    A process that starts has forgotten its promises, and assumes one.
//! 7. **Drain.** The leader lets its records end before it changes the membership, and grants nothing until that
//!    change is committed. It does the same before a handover, whose successor would have to wait otherwise.
//!
//! # Why a read is linearizable
//!
//! Take a read that passes rule 5 with a lease of term T, and a write that was committed before. The record began
//! after the request was sent and is longer than the lease, so it has not ended.
//!
//! - **The write is from an earlier term.** The read index covers it, so it is applied.
//! - **It is from term T.** A commit needs the success of a follower. If that arrived before the record began, the
//!   entry is at most the index that the grant has announced. Otherwise it waited at the gate, so the holder has
//!   acknowledged the entry, or an announcement that covers it. In each case the holder's log has the entry. It is
//!   either applied, or the read has seen that it does not touch its keys. Indexes are enough to compare the two logs,
//!   because the read index is of term T. The answer to a snapshot passes no gate, but covers only committed entries.
//!   A follower that commits by itself waits for the holders too (`early_commit`).
//! - **It is from a later term.** By rule 7, the first such commit has the voters of the grant. Its quorum shares a
//!   node with the one that confirmed the grant. That node has promised to wait for the record, unless it is the holder
//!   itself, whose new term has ended the lease. So there is no such write.
//!
//! A read sees only committed writes. So by the same argument, every later read on any node sees them too.
//!
//! Expiry needs no entry, so a key that is within 0.5 s of its deadline is read after a read index. Each grant brings the
//! leader's time. Only a jump of cluster time can put a holder further behind, until its next grant or entry.
//!
//! # Clocks
//!
//! The argument needs the holder's clocks to advance by 50 ms while those of the others advance by 350 ms. A stopped
//! process or a suspended machine meets that, because the boot clock counts on. A hypervisor can stop all clocks of a
//! guest. After a pause of over 300 ms, a holder can then serve old values for the rest of its lease. The Redis port
//! therefore asks for leases on a virtual machine only if the operator has chosen that.

pub(crate) mod early_commit;
pub(crate) mod holder;
pub(crate) mod leader;
pub(crate) mod permits;
pub(crate) mod promises;
pub(crate) mod reads;
pub(crate) mod records;
mod timers;
