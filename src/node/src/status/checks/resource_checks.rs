//! Resource checks: what runs out or fails without anybody's doing: disks, memory, certificates,
//! upstreams, mails and backups.
//!
//! Nothing else tells operators of these problems, so `watch` also logs them.

use sojourn_control::protocol::{CertificateValidity, ClusterNodeDetails};

use super::certificate_checks::{
    check_missing_certificates, check_revocations, check_unrenewed_certificates,
};
use super::connector_checks::{check_missing_links, check_refused_connectors};
use super::https_checks::check_uncovered_hosts;
use super::job_checks::{JOB_STUCK, check_failing_jobs, check_stuck_jobs};
use super::ldap_checks::{
    check_failed_sync, check_held_sync, check_missing_groups, check_unlinked_leavers,
    check_unseen_passwords,
};
use super::redis_checks::{check_full_shares, check_refused_commands, check_stopped_scripts};
use super::redis_port_checks::{check_moved_ports, check_taken_ports};
use super::request_checks::{PROVIDER_FAILS, check_failing_providers};
use super::revocation_checks::{check_locked_out_browsers, check_unread_sessions};
use super::sign_out_checks::check_held_sign_outs;
use super::surroundings_checks::{
    DATA_TEMPORARY, FOUNDED_ALONE, check_crashes, check_expected_nodes, check_unconfirmed_founders,
    check_volumes,
};
use super::upstream_checks::{UPSTREAM_UNREACHABLE, check_upstreams};
use super::webhook_checks::check_failing_webhooks;
use crate::backups::{duty, unrestored};
use crate::status::ClusterFacts;
use crate::status::finding::{Check, DAY_MS, HOUR_MS, StatusFinding, describe_time};
use crate::status::problem::Subject;

const MIB: u64 = 1 << 20;

/// A disk is low if less than this part of it is free, and less than these bytes. A node needs room
/// for a snapshot of all its data, and for the log that it writes meanwhile.
const DISK_FREE_PART: u64 = 10;
const DISK_FREE_BYTES: u64 = 1 << 30;
/// How long one write of the log may take. A busy disk needs a second or two at worst.
const DISK_WAIT_SECS_MAX: u64 = 10;
/// How much of its memory a node may use, in percent.
const MEMORY_USED_MAX: u64 = 90;
/// How much of `sessions.memory_max` may be used, in percent. From then on, visitors and accounts
/// that wait for approval get no new sessions.
const ENTRIES_USED_MAX: u64 = 75;
/// A certificate should be renewed before the last fifth of its time, at least two weeks before its
/// end. Certificates of 6 and of 90 days are renewed in time by the usual programs.
const RENEWAL_PART: i64 = 5;
const RENEWAL_MS_MAX: i64 = 14 * DAY_MS;
/// How long mails may fail. Some servers accept mails of unknown senders only after half an hour.
const MAILS_FAIL_MS_MAX: i64 = HOUR_MS;
/// How late a backup may be. A node that was restarted, or takes over, makes it within minutes.
const BACKUP_LATE_MS_MAX: i64 = HOUR_MS;
/// How old the last backup may be. There is at least one a day, so two were missed by then.
const BACKUP_AGE_MS_MAX: i64 = 2 * DAY_MS;

pub const RESOURCE_CHECKS: [Check; 39] = [
    ("disk_hangs", check_hanging_disks),
    ("disk_low", check_disks),
    ("memory_low", check_memory),
    ("store_full", check_entries),
    ("share_full", check_full_shares),
    ("redis_port_taken", check_taken_ports),
    ("redis_port_moved", check_moved_ports),
    ("connector_refused", check_refused_connectors),
    ("connector_link_missing", check_missing_links),
    ("certificate_lacks_host", check_uncovered_hosts),
    ("certificate_ends", check_certificates),
    ("certificate_not_renewed", check_unrenewed_certificates),
    ("certificate_missing", check_missing_certificates),
    ("certificate_not_revoked", check_revocations),
    (UPSTREAM_UNREACHABLE, check_upstreams),
    ("backup_failed", check_failed_backup),
    ("backup_missing", check_missing_backup),
    ("backup_old", check_backup_age),
    ("backup_not_copied", check_backup_copies),
    ("backup_not_restored", check_unrestored_backups),
    ("mails_fail", check_mails),
    ("ldap_sync_failed", check_failed_sync),
    ("ldap_sync_held", check_held_sync),
    ("ldap_unlinked_leavers", check_unlinked_leavers),
    ("ldap_passwords_unseen", check_unseen_passwords),
    ("ldap_group_missing", check_missing_groups),
    ("sign_outs_held", check_held_sign_outs),
    ("revocation_incomplete", check_unread_sessions),
    ("browser_locked_out", check_locked_out_browsers),
    ("webhook_fails", check_failing_webhooks),
    ("job_failing", check_failing_jobs),
    (JOB_STUCK, check_stuck_jobs),
    ("commands_refused", check_refused_commands),
    ("scripts_stopped", check_stopped_scripts),
    (PROVIDER_FAILS, check_failing_providers),
    ("node_crashes", check_crashes),
    ("node_expected", check_expected_nodes),
    (FOUNDED_ALONE, check_unconfirmed_founders),
    (DATA_TEMPORARY, check_volumes),
];

/// Reports each node for which `describe` has a message.
fn check_nodes(
    facts: &ClusterFacts,
    hint: &'static str,
    describe: impl Fn(&ClusterNodeDetails) -> Option<String>,
) -> Vec<StatusFinding> {
    let finding = |node: &ClusterNodeDetails| {
        Some(StatusFinding::new(describe(node)?, hint).about(Subject::Node(node.id)))
    };
    facts.nodes.iter().filter_map(finding).collect()
}

/// For how many seconds the node's disk has hung; `None` if it works.
pub fn find_disk_hang(node: &ClusterNodeDetails) -> Option<u64> {
    let waited = node.resources.disk_wait_secs;
    waited.filter(|secs| *secs >= DISK_WAIT_SECS_MAX)
}

fn check_hanging_disks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "stop no other voter, because this node cannot store entries; check its disk or volume, and the \
                kernel's log";
    check_nodes(facts, hint, |node| {
        let secs = find_disk_hang(node)?;
        Some(format!(
            "the disk of {} hangs: a write has waited for {secs} s",
            facts.call(node.id)
        ))
    })
}

fn check_disks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "free some space, or enlarge the disk; a node with a full disk stops until there is space again";
    check_nodes(facts, hint, |node| {
        let free = node.resources.disk_free;
        let is_low = free < DISK_FREE_BYTES && free < node.resources.disk_size / DISK_FREE_PART;
        is_low.then(|| {
            format!(
                "the disk of {} has only {} MiB left",
                facts.call(node.id),
                free / MIB
            )
        })
    })
}

/// The part that is used, in percent; `None` if it is below `max`, or unknown.
fn find_overuse(used: u64, limit: u64, max: u64) -> Option<u64> {
    let percent = used.saturating_mul(100).checked_div(limit)?;
    (percent >= max).then_some(percent)
}

fn check_memory(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "raise the memory limit of its container or service, or lower sessions.memory_max; Linux \
                kills a node that needs more";
    check_nodes(facts, hint, |node| {
        let resources = &node.resources;
        let percent = find_overuse(
            resources.memory_used,
            resources.memory_limit,
            MEMORY_USED_MAX,
        )?;
        Some(format!(
            "{} uses {percent} % of the {} MiB of memory that it may use",
            facts.call(node.id),
            resources.memory_limit / MIB
        ))
    })
}

/// All nodes have the same entries.
fn check_entries(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let resources = facts.nodes.iter().map(|node| &node.resources);
    // caches make room for sessions
    let cached: u64 = facts.app_memory.iter().map(|app| app.cached_bytes).sum();
    let used = resources.filter_map(|node| {
        let kept = node.entries_used.saturating_sub(cached);
        find_overuse(kept, node.entries_limit, ENTRIES_USED_MAX)
    });
    let Some(percent) = used.max() else {
        return Vec::new();
    };
    let message = format!(
        "{percent} % of sessions.memory_max are used; visitors get no new sessions, and soon nobody can sign in"
    );
    vec![StatusFinding::new(
        message,
        "raise sessions.memory_max, or shorten the sessions of the app that stores most; the keys of a removed app stay \
         until `sojourn app remove NAME --delete-keys`",
    )]
}

fn check_certificates(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "renew the certificate; the node reloads its files within seconds. If renewal is automated, check why \
                it failed";
    let findings = check_nodes(facts, hint, |node| {
        let CertificateValidity {
            begins_at,
            expires_at,
        } = node.resources.certificate?;
        let renewal = ((expires_at - begins_at) / RENEWAL_PART).min(RENEWAL_MS_MAX);
        let left = expires_at - facts.now;
        let name = facts.call(node.id);
        if left <= 0 {
            return Some(format!(
                "a certificate of {name} has expired, so browsers and apps refuse to connect"
            ));
        }
        (left < renewal)
            .then(|| format!("a certificate of {name} expires in {}", describe_time(left)))
    });
    findings.into_iter().map(StatusFinding::urgent).collect()
}

fn check_failed_backup(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let failure = facts.backup.as_ref().and_then(|backup| {
        let reason = &backup.failure.as_ref()?.reason;
        Some(format!(
            "{} could not make the backup: {reason}",
            facts.call(backup.node)
        ))
    });
    let hint = "the node retries every 15 minutes; once the cause is fixed, run `sojourn backup --now` on that node";
    failure
        .into_iter()
        .map(|message| StatusFinding::new(message, hint))
        .collect()
}

fn check_missing_backup(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let Some(backup) = &facts.backup else {
        return Vec::new();
    };
    if facts.nodes.len() >= facts.node_count && duty::has_no_folder(&facts.nodes) {
        let message = "backups have stopped, because no node has backup.folder any more";
        let hint = "set backup.folder on a node and restart it; if this is intended, run `sojourn backup --acknowledge`";
        return vec![StatusFinding::new(message.into(), hint)];
    }
    let late = facts.now - backup.next_at;
    if backup.failure.is_some() || late < BACKUP_LATE_MS_MAX {
        return Vec::new();
    }
    let message = format!(
        "the backup of {} is {} late",
        facts.call(backup.node),
        describe_time(late)
    );
    let hint = "start that node, or set backup.folder on another one";
    vec![StatusFinding::new(message, hint)]
}

fn check_backup_age(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let last = facts
        .backup
        .as_ref()
        .and_then(|backup| backup.last.as_ref());
    let age = last.map(|last| facts.now - last.begun_at);
    let Some(age) = age.filter(|age| *age > BACKUP_AGE_MS_MAX) else {
        return Vec::new();
    };
    let message = format!("the last backup is {} old", describe_time(age));
    let hint = "run `sojourn backup --now` on a node with backup.folder; it says why if it fails";
    vec![StatusFinding::new(message, hint)]
}

fn check_backup_copies(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let backup = facts.backup.as_ref();
    let Some(backup) = backup.filter(|it| duty::have_copies_stopped(it, &facts.nodes)) else {
        return Vec::new();
    };
    let message = format!(
        "backups are no longer copied: {} makes them now, and has no backup.command",
        facts.call(backup.node)
    );
    let hint = "set backup.command there and restart the node, or run `sojourn backup --now` on a node that has one; if \
                this is intended, run `sojourn backup --acknowledge`";
    vec![StatusFinding::new(message, hint)]
}

fn check_unrestored_backups(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let found = facts.backup.iter().filter(|it| it.has_unrestored);
    found
        .map(|_| StatusFinding::new(unrestored::MESSAGE.into(), unrestored::HINT))
        .collect()
}

/// A note: a cluster that never made backups may be saved in another way.
pub fn check_backups_are_configured(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if facts.backup.is_some() || !duty::has_no_folder(&facts.nodes) {
        return Vec::new();
    }
    let hint =
        "set backup.folder and restart the node, unless you run `sojourn backup FILE` yourself";
    vec![StatusFinding::new("no backups are scheduled".into(), hint)]
}

/// A note: some nodes would copy backups, and others would not. It becomes a problem when one of
/// these takes over.
pub fn check_backup_commands(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut resources = facts.nodes.iter().map(|node| &node.resources);
    let is_used = resources.any(|it| it.has_backup_command == Some(true));
    let lacking = facts.nodes.iter().filter(|node| duty::lacks_command(node));
    let lacking: Vec<u64> = lacking.map(|node| node.id).collect();
    if !is_used || lacking.is_empty() {
        return Vec::new();
    }
    let message = format!(
        "backups that are made on {} are not copied",
        facts.call_all(&lacking)
    );
    vec![StatusFinding::new(
        message,
        "set backup.command on every node that has backup.folder",
    )]
}

pub fn check_dropped_mails(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if !facts.mails.has_dropped_mails {
        return Vec::new();
    }
    let message = "emails to addresses without an account have reached their limit within the last hour, and some sign-ups got none";
    let hint = "if these sign-ups are real, raise users.stranger_emails_per_hour, and check that emails leave the queue";
    vec![StatusFinding::new(message.to_owned(), hint)]
}

fn check_mails(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if let Some(reason) = &facts.mails.outage {
        let message = format!("the mail server accepts no email: {reason}");
        let hint = "check mail.smtp, mail.from and the account at the mail server; the problem clears when the server \
                    accepts an email; wait for the retry, or write to another user with `sojourn user link EMAIL --mail`";
        return vec![StatusFinding::new(message, hint)];
    }
    let failing = facts.mails.stalled_since.map(|since| facts.now - since);
    let Some(time) = failing.filter(|time| *time > MAILS_FAIL_MS_MAX) else {
        return Vec::new();
    };
    let message = format!("sending email has been failing for {}", describe_time(time));
    vec![StatusFinding::new(
        message,
        "/admin shows the mail server's reply; `sojourn user link EMAIL --mail` sends a test email",
    )]
}

#[cfg(test)]
mod tests {
    use sojourn_control::protocol::{BackupFailure, BackupStatus, NodeResources};

    use super::*;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::facts;

    /// The kinds and messages of all problems after a change of the facts.
    fn problems_after(change: impl FnOnce(&mut ClusterFacts)) -> Vec<(String, String)> {
        let mut facts = facts();
        facts.now = 1_000 * DAY_MS;
        change(&mut facts);
        let problems = run_all(&facts).0.into_iter();
        problems
            .map(|problem| (problem.kind, problem.message))
            .collect()
    }

    fn resources(change: impl FnOnce(&mut NodeResources)) -> Vec<(String, String)> {
        problems_after(|facts| change(&mut facts.nodes[1].resources))
    }

    fn problem(kind: &str, message: &str) -> Vec<(String, String)> {
        vec![(kind.to_owned(), message.to_owned())]
    }

    #[test]
    fn full_disks_and_memory_are_problems() {
        let disk = |free, size| {
            resources(|it| {
                it.disk_free = free;
                it.disk_size = size;
            })
        };
        assert_eq!(disk(2 << 30, 1 << 40), []);
        assert_eq!(disk(500 * MIB, 2 << 30), [], "a quarter of a small disk");
        assert_eq!(
            disk(100 * MIB, 2 << 30),
            problem("disk_low", "the disk of two has only 100 MiB left")
        );
        let memory = resources(|it| {
            it.memory_used = 950 * MIB;
            it.memory_limit = 1_000 * MIB;
            it.entries_used = 74;
            it.entries_limit = 100;
        });
        assert_eq!(
            memory,
            problem(
                "memory_low",
                "two uses 95 % of the 1000 MiB of memory that it may use"
            )
        );
        let entries = resources(|it| {
            it.entries_used = 75;
            it.entries_limit = 100;
        });
        assert_eq!(entries[0].0, "store_full");
    }

    #[test]
    fn certificates_are_renewed_before_their_last_fifth() {
        let certificate = |days: i64, left: i64| {
            problems_after(|facts| {
                let expires_at = facts.now + left;
                facts.nodes[2].resources.certificate = Some(CertificateValidity {
                    begins_at: expires_at - days * DAY_MS,
                    expires_at,
                });
            })
        };
        assert_eq!(certificate(90, 15 * DAY_MS), []);
        assert_eq!(certificate(6, 2 * DAY_MS), []);
        assert_eq!(
            certificate(6, DAY_MS),
            problem(
                "certificate_ends",
                "a certificate of three expires in 1 day"
            )
        );
        assert_eq!(
            certificate(365, 13 * DAY_MS),
            problem(
                "certificate_ends",
                "a certificate of three expires in 13 days"
            )
        );
        assert!(certificate(90, -1)[0].1.contains("has expired"));
    }

    #[test]
    fn late_and_failed_backups_are_problems() {
        let backup = |late: i64, failure: Option<&str>| {
            problems_after(|facts| {
                facts.backup = Some(BackupStatus {
                    node: 2,
                    last: None,
                    failure: failure.map(|reason| BackupFailure {
                        failed_at: facts.now,
                        reason: reason.into(),
                    }),
                    next_at: facts.now - late,
                    ..BackupStatus::default()
                });
            })
        };
        assert_eq!(backup(HOUR_MS - 1, None), []);
        assert_eq!(
            backup(3 * HOUR_MS, None),
            problem("backup_missing", "the backup of two is 3 hours late")
        );
        assert_eq!(
            backup(3 * HOUR_MS, Some("the disk is full")),
            problem(
                "backup_failed",
                "two could not make the backup: the disk is full"
            )
        );
    }

    #[test]
    fn backups_that_never_existed_are_only_notes() {
        let mut facts = facts();
        facts.nodes[0].resources.has_backup_command = Some(true);
        facts.nodes[1].resources.has_backup_command = Some(false);
        let (problems, notes) = run_all(&facts);
        assert_eq!(
            (problems.len(), notes[0].kind.as_str()),
            (0, "backup_command_missing")
        );
        for node in &mut facts.nodes {
            node.resources = NodeResources::default();
        }
        let (problems, notes) = run_all(&facts);
        assert_eq!((problems.len(), notes[0].kind.as_str()), (0, "no_backups"));
    }

    #[test]
    fn mails_may_fail_for_a_while() {
        let mails =
            |time: i64| problems_after(|facts| facts.mails.stalled_since = Some(facts.now - time));
        assert_eq!(mails(HOUR_MS), []);
        assert_eq!(
            mails(2 * HOUR_MS),
            problem("mails_fail", "sending email has been failing for 2 hours")
        );
    }
}
