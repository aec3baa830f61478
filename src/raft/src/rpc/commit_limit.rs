//! Commit limit: tells openraft of a commit only as far as this node gets those entries.
//!
//! openraft remembers the leader's commit even from a request that it refuses. That is right as long as every later
//! leader has the entry. After disks were put back, the next leader may lack it, and this node would then take
//! other entries for committed, or one that it never had.

use parking_lot::Mutex;

use super::raft_messages::AppendRequest;
use crate::types::{LogId, Vote};

#[derive(Default)]
pub struct CommitLimit {
    /// The vote of the last leader, and the newest of its entries that openraft has or is about to get.
    shared: Mutex<Option<(Vote, Option<LogId>)>>,
}

impl CommitLimit {
    /// Lowers the commit of a request that openraft gets next. `own_vote` and `own_last` are those of the log.
    pub fn apply(
        &self,
        request: &mut AppendRequest,
        own_vote: Option<Vote>,
        own_last: Option<LogId>,
    ) {
        let is_current = own_vote <= Some(request.vote);
        if !is_current {
            request.leader_commit = None;
            return;
        }
        let previous = request.prev_log_id;
        let term_of = |id: Option<LogId>| id.map(|id| id.leader_id);
        let is_in_log = term_of(previous) == term_of(own_last) && previous <= own_last;
        let mut shared = self.extend(request.vote, None);
        if is_in_log || previous <= shared {
            shared = self.extend(request.vote, request.last_log_id());
        }
        request.leader_commit = request.leader_commit.min(shared);
    }

    /// Notes that this node has the log of the leader with `vote` up to `last`. Returns how far it has that in all.
    pub fn extend(&self, vote: Vote, last: Option<LogId>) -> Option<LogId> {
        let mut shared = self.shared.lock();
        let known = shared.filter(|(leader, _)| *leader == vote);
        let newest = known.and_then(|(_, newest)| newest).max(last);
        *shared = Some((vote, newest));
        newest
    }
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;

    use super::*;
    use crate::types::LogEntry;

    /// The commit that openraft gets from a request of term 1 with the entries after `previous` up to `last`. This
    /// node's log ends at 21, and the leader has committed 27.
    fn pass(limit: &CommitLimit, own_term: u64, previous: u64, last: u64) -> Option<u64> {
        let id = |index| LogId::new_term_index(1, index);
        let entries = (previous + 1..=last).map(|index| LogEntry {
            log_id: id(index),
            payload: EntryPayload::Blank,
        });
        let mut request = AppendRequest {
            vote: Vote::new_committed(1, 7),
            prev_log_id: Some(id(previous)),
            entries: entries.collect(),
            leader_commit: Some(id(27)),
        };
        limit.apply(&mut request, Some(Vote::new(own_term, 7)), Some(id(21)));
        request.leader_commit.map(|id| id.index)
    }

    #[test]
    fn commit_follows_the_entries_that_arrive() {
        let limit = CommitLimit::default();
        assert_eq!(pass(&limit, 1, 27, 27), None, "the disk is older");
        assert_eq!(pass(&limit, 2, 21, 27), None, "the leader is deposed");
        assert_eq!(pass(&limit, 1, 21, 23), Some(23));
        assert_eq!(pass(&limit, 1, 25, 27), Some(23), "a request was lost");
        assert_eq!(pass(&limit, 1, 23, 25), Some(25), "before the log has 23");
        assert_eq!(pass(&limit, 1, 21, 21), Some(25), "a heartbeat");
        assert_eq!(pass(&limit, 1, 25, 30), Some(27));
    }
}
