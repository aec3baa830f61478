//! Tests of a change of the leader: what happens to the writes that it interrupts, and what the
//! next leader may decide.

use openraft::EntryPayload;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::AppendEntriesRequest;
use sojourn_store::decide::EndUserSessions;
use sojourn_store::state::Record;

use super::*;
use crate::types::{LogEntry, LogId};

/// How long a request is watched that must wait for something else.
const WATCH_TIME: Duration = Duration::from_millis(500);
/// Less than callers wait for an outcome in all.
const PROMPT: Duration = Duration::from_secs(4);

fn last_entry(node: &RaftTestNode) -> LogId {
    node.log
        .store
        .purged_and_last()
        .1
        .expect("find the last entry")
}

/// Lets `node` receive an entry from another leader, which has committed the log up to `commit`.
async fn append_as(
    node: &RaftTestNode,
    vote: Vote,
    previous: LogId,
    entry: LogEntry,
    commit: Option<LogId>,
) {
    let request = AppendEntriesRequest {
        vote,
        prev_log_id: Some(previous),
        entries: vec![entry],
        leader_commit: commit,
    };
    let appended = node.log.context.raft.append_entries(request).await;
    appended.expect("reach the log").expect("append the entry");
}

/// With five voters, another node can still have such an entry, and lead later.
#[tokio::test(flavor = "multi_thread")]
async fn discarded_write_succeeds_if_committed_later() {
    let nodes = three_nodes_leader_first().await;
    let leader = &nodes[0];
    leader
        .wait_until("no change is in progress", RaftTestNode::is_settled)
        .await;
    // the leader soon appends nothing without a majority, so do not wait for the followers' files
    for follower in &nodes[1..] {
        let stopped = follower.log.context.raft.shutdown().await;
        stopped.expect("stop the follower");
    }
    let before = last_entry(leader);
    let log = leader.log.clone();
    let write = tokio::spawn(async move { log.submit(begin("interrupted", "ada", 0)).await });
    leader
        .wait_until("the write is in the log", |node| last_entry(node) > before)
        .await;

    let mut appended = leader
        .log
        .store
        .iter_entries(before.index + 1..=before.index + 1);
    let discarded = appended
        .next()
        .expect("find the entry")
        .expect("read the entry");

    // the next leader has another entry at this index
    let term = before.committed_leader_id().term + 10;
    let entry = LogEntry {
        log_id: LogId::new_term_index(term, before.index + 1),
        payload: EntryPayload::Blank,
    };
    let vote = Vote::new_committed(term, nodes[1].log.node_id());
    append_as(leader, vote, before, entry, None).await;
    let vote = Vote::new_committed(term + 1, nodes[2].log.node_id());
    let restored = discarded.log_id;
    append_as(leader, vote, before, discarded, None).await;
    let entry = LogEntry {
        log_id: LogId::new_term_index(term + 1, before.index + 2),
        payload: EntryPayload::Blank,
    };
    let commit = Some(entry.log_id);
    append_as(leader, vote, restored, entry, commit).await;
    let outcome = write.await.expect("join the task");
    assert!(matches!(outcome, Ok(Outcome::Session(_))), "{outcome:?}");

    // a write that comes too late is not appended at all
    let last = last_entry(leader);
    let late = leader
        .log
        .context
        .raft
        .client_write(
            Record {
                stamp: 0,
                changes: Vec::new(),
            }
            .into(),
        )
        .await;
    assert!(
        matches!(
            late,
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))
        ),
        "{late:?}"
    );
    assert_eq!(last_entry(leader), last);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn new_leader_decides_after_applying_earlier_entries() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let leader = &nodes[0];
    let next = &nodes[1];
    // the next leader has the entry in its log, but cannot apply it yet
    let apply_guard = next.state.read_guard();
    let disable = UserChange::SetDisabled {
        user: "ada".into(),
        disabled: true,
    };
    let end = Some(EndUserSessions {
        user: "ada".into(),
        keep: None,
    });
    leader
        .log
        .submit(Op::ChangeUser {
            change: disable,
            end,
        })
        .await
        .expect("disable the account");
    // the command would refuse a node that is behind, but an election can choose one
    let id = next.log.node_id();
    let started = leader.log.context.raft.trigger().transfer_leader(id).await;
    started.expect("transfer leadership");
    next.wait_until("it leads", |node| node.log.current_leader() == Some(id))
        .await;

    let log = next.log.clone();
    let mut sign_in = tokio::spawn(async move { log.submit(begin("late", "ada", 0)).await });
    let early = tokio::time::timeout(WATCH_TIME, &mut sign_in).await;
    assert!(
        early.is_err(),
        "the leader decides by an old state: {early:?}"
    );
    drop(apply_guard);
    let outcome = sign_in
        .await
        .expect("join the task")
        .expect("decide the sign-in");
    assert_eq!(outcome, Outcome::StaleEpoch);
}

/// A leader that was replaced without noticing may believe that there is nothing to do.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn outcome_without_change_needs_a_majority() {
    let nodes = three_tuned_nodes(LogTuning::PRODUCTION).await;
    let end_unknown = || {
        nodes[0]
            .log
            .submit(Op::EndSessions(vec![Key::session("sess:", "unknown")]))
    };
    assert_eq!(
        end_unknown()
            .await
            .expect("end a session that does not exist"),
        Outcome::Ended(0)
    );
    tokio::join!(nodes[1].log.shutdown(), nodes[2].log.shutdown());
    let outcome = end_unknown().await;
    assert!(
        matches!(outcome, Err(Error::Unavailable(_) | Error::OutcomeUnknown)),
        "{outcome:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn intact_follower_ignores_report_of_lost_entries() {
    let nodes = three_nodes_leader_first().await;
    let leader = &nodes[0].log;
    let follower = &nodes[1].log;
    let connections = &leader.context.connections;
    let connection = connections.connection_to(
        follower.node_id(),
        &follower.membership.own_member,
        Priority::Urgent,
    );
    let vote = follower.store.vote().expect("find the vote");
    let last = last_entry(&nodes[1]);
    // it has all entries, or a later leader had it truncate them
    let outdated = Vote::new_committed(vote.leader_id.term - 1, leader.node_id());
    for report in [
        (Stable(vote), last.index),
        (Stable(outdated), last.index + 100),
    ] {
        connection
            .call::<_, ()>(routes::LOST_ENTRIES, &report)
            .await
            .expect("report lost entries");
    }
    assert_eq!(*follower.store.watch_failure().borrow(), None);
    follower
        .submit(begin("after", "ada", 0))
        .await
        .expect("write through the follower");
}

/// Otherwise a majority could need the vote of a node without data.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn learner_behind_the_log_gets_no_vote() {
    let one = RaftTestNode::found_cluster().await;
    let dir = directory();
    let token = one
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let secret = prepare_join(dir.path(), &token)
        .await
        .expect("prepare to join");
    let settings = RaftSettings {
        join_token: Some(token),
        is_permanent_learner: true,
        ..RaftSettings::single_node(&secret)
    };
    let learner = RaftTestNode::open_with(dir, settings).await;
    learner
        .wait_until("the learner is in its own log", |node| {
            node.log.context.members.contains(node.log.node_id())
        })
        .await;
    let id = learner.log.node_id();
    learner.log.shutdown().await;
    one.begin_many_sessions().await;

    let member = Member {
        is_permanent_learner: false,
        ..learner.log.membership.own_member.clone()
    };
    let change = ChangeMembers::SetNodes(BTreeMap::from([(id, member)]));
    one.log
        .context
        .raft
        .change_membership(change, false)
        .await
        .expect("let the learner become a voter");
    let promotion = one.log.membership.controller.promote_caught_up_learners();
    tokio::time::timeout(PROMPT, promotion)
        .await
        .expect("the leader waits for the vote of a stopped node");
    assert_eq!(one.log.context.members.voters(), [one.log.node_id()]);
}
