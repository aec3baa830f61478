//! Redis checks: the apps whose commands keep being refused, and those that fill their share of the memory.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_base::limits::CACHE_FILL_PERCENT;
use sojourn_identity::PrefixUsage;
use sojourn_redis::resp::{Harm, RedisContext, RefusalReason, RepeatedRefusal};

use crate::status::ClusterFacts;
use crate::status::app_memory::{AppMemory, SHARE_FILLING_PERCENT, StreamUsage};
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// From how much of its share on an app has a problem.
const SHARE_FULL_PERCENT: u64 = 90;
const SET_PREFIXES_SHOWN_MAX: usize = 3;

const ENDLESS_HINT: &str = "give the app's sessions a lifetime, such as `expire_after` in Rails. Those that it has \
    stored so far stay until it saves them again, or `sojourn session revoke --app NAME --all` signs everybody out. In \
    a cache that --cache or --cache-db names, those of visitors are evicted";

const STREAMS_HINT: &str = "let the app keep fewer entries: in BullMQ, lower the option `streams.events.maxLen` of the \
    queue, or let jobs return smaller results. `XTRIM KEY MAXLEN COUNT` frees memory at once. Otherwise raise its memory \
    limit with `sojourn app set NAME --share PERCENT`, or raise sessions.memory_max";

/// What a node reports about its Redis clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusalsNote {
    /// The last error, by app.
    stopped_scripts: BTreeMap<String, String>,
    /// The limit of bulk work that each app has met last. Nodes of the last release do not know that reason.
    #[serde(default)]
    bulk_limits: BTreeMap<String, String>,
    /// Those with other reasons.
    #[serde(default)]
    refusals: Vec<RepeatedRefusal>,
}

impl RefusalsNote {
    /// `None` if there is nothing to report.
    pub fn of(redis: &RedisContext) -> Option<Self> {
        let mut refusals = redis.report_refusals();
        if refusals.is_empty() {
            return None;
        }
        Some(Self {
            stopped_scripts: extract_details(&mut refusals, RefusalReason::StoppedScript),
            bulk_limits: extract_details(&mut refusals, RefusalReason::BulkLimit),
            refusals,
        })
    }
}

/// Removes the refusals with this reason, and returns their details by app.
fn extract_details(
    refusals: &mut Vec<RepeatedRefusal>,
    reason: RefusalReason,
) -> BTreeMap<String, String> {
    refusals
        .extract_if(.., |refusal| refusal.reason == reason)
        .map(|refusal| (refusal.app, refusal.detail))
        .collect()
}

/// Keys expire all the time, so a share that refuses writes is often below its limit.
fn is_share_full(memory: &AppMemory, facts: &ClusterFacts) -> bool {
    let percent = memory.kept_percent();
    let is_refused = find_refusals(facts, RefusalReason::OutOfMemory).contains_key(&memory.app);
    percent >= SHARE_FULL_PERCENT || (is_refused && percent >= SHARE_FILLING_PERCENT)
}

fn describe_share(memory: &AppMemory, consequence: &str) -> StatusFinding {
    let mut message = format!(
        "the app {} uses {} % of its share of sessions.memory_max for keys that cannot be evicted; {consequence}",
        memory.app,
        memory.kept_percent()
    );
    if memory.has_cache {
        message += &format!(
            ". Above {CACHE_FILL_PERCENT} %, writes to its cache are refused, also those of locks"
        );
    }
    let sets = memory.prefixes_of_sets.iter().take(SET_PREFIXES_SHOWN_MAX);
    let sets: Vec<String> = sets.map(describe_usage).collect();
    let hint = if let Some(streams) = &memory.streams {
        message += &format!(". {}", describe_streams(streams));
        STREAMS_HINT
    } else if !sets.is_empty() {
        message += &format!(
            ". Sets and sorted sets in its cache use {}",
            sets.join(", ")
        );
        "they are never evicted. If they are the tags of a cache, let the app prune them, as Laravel does with \
         `php artisan cache:prune-stale-tags`; otherwise raise its memory limit with `sojourn app set NAME --share PERCENT`"
    } else if memory.endless_sessions.bytes >= memory.share_bytes / 4 {
        message += &format!(". It has {}", describe_endless_sessions(memory));
        ENDLESS_HINT
    } else if memory.has_cache && memory.cached_bytes == 0 {
        "no key is in its cache now; the app's page in the console shows which prefixes use the memory. Look for a \
         queue without a worker, and for a cache that --cache or --cache-db misses; otherwise raise its memory limit with \
         `sojourn app set NAME --share PERCENT`, or raise sessions.memory_max"
    } else {
        RefusalReason::OutOfMemory.hint()
    };
    StatusFinding::new(message, hint).about(Subject::App(memory.app.clone()))
}

fn describe_streams(streams: &StreamUsage) -> String {
    format!(
        "Its streams use {} KiB; the largest is {} in database {}, with {} KiB",
        streams.total_bytes.div_ceil(1 << 10),
        streams.largest_name,
        streams.largest_database,
        streams.largest_bytes.div_ceil(1 << 10)
    )
}

fn describe_endless_sessions(memory: &AppMemory) -> String {
    let endless = memory.endless_sessions;
    let kib = endless.bytes.div_ceil(1 << 10);
    format!(
        "sessions without a lifetime ({}, with {kib} KiB)",
        endless.count
    )
}

fn describe_usage(usage: &PrefixUsage) -> String {
    let place = match usage.prefix.as_str() {
        "" => "without a prefix".to_owned(),
        prefix => format!("under {prefix}"),
    };
    let kib = usage.bytes.div_ceil(1 << 10);
    format!("{kib} KiB {place} in database {}", usage.database)
}

pub fn check_full_shares(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let consequence =
        "its new sessions are refused when that is full, so users cannot sign in there";
    let apps = facts.app_memory.iter();
    apps.filter(|memory| is_share_full(memory, facts))
        .map(|memory| describe_share(memory, consequence))
        .collect()
}

pub fn check_filling_shares(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let apps = facts.app_memory.iter();
    apps.filter(|memory| memory.kept_percent() >= SHARE_FILLING_PERCENT)
        .filter(|memory| !is_share_full(memory, facts))
        .map(|memory| describe_share(memory, "at 100 %, it can store no new sessions"))
        .collect()
}

/// Only a note, because `share_full` reports the harm.
pub fn check_endless_sessions(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let apps = facts.app_memory.iter();
    let with_endless = apps.filter(|memory| memory.endless_sessions.count > 0);
    let findings = with_endless.map(|memory| {
        let message = format!(
            "the app {} has {}; once they fill its memory limit, nobody can sign in there",
            memory.app,
            describe_endless_sessions(memory)
        );
        StatusFinding::new(message, ENDLESS_HINT).about(Subject::App(memory.app.clone()))
    });
    findings.collect()
}

/// Refusals that no working app meets. `store_full` and `share_full` report those for lack of memory.
pub fn check_refused_commands(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut findings = report_refusals(facts, RefusalReason::ForeignKey);
    findings.extend(report_refusals(facts, RefusalReason::LargeValue));
    findings.extend(report_bulk_limits(facts));
    findings.extend(report_harm(facts, Harm::OldValue));
    findings.extend(report_harm(facts, Harm::BrokenFeature));
    findings
}

/// Only a note, because some libraries probe for a command on each new connection.
pub fn check_unknown_commands(facts: &ClusterFacts) -> Vec<StatusFinding> {
    report_refusals(facts, RefusalReason::UnknownCommand)
}

/// Only a note, because anybody who reaches the port can cause it.
pub fn check_wrong_passwords(facts: &ClusterFacts) -> Vec<StatusFinding> {
    report_refusals(facts, RefusalReason::WrongPassword)
}

pub fn check_stopped_scripts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let notes = facts.refusal_notes.iter();
    let by_app: BTreeMap<_, _> = notes.flat_map(|(_, note)| &note.stopped_scripts).collect();
    let findings = by_app.into_iter().map(|(app, error)| {
        let message = format!("a Lua script of the Redis user {app} has hit a limit: {error}");
        StatusFinding::new(message, RefusalReason::StoppedScript.hint())
            .about(Subject::App(app.clone()))
    });
    findings.collect()
}

fn report_bulk_limits(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let notes = facts.refusal_notes.iter();
    let by_app: BTreeMap<_, _> = notes.flat_map(|(_, note)| &note.bulk_limits).collect();
    let findings = by_app.into_iter().map(|(app, limit)| {
        let message = format!("bulk work of the Redis user {app} was refused: {limit}");
        StatusFinding::new(message, RefusalReason::BulkLimit.hint())
            .about(Subject::App(app.clone()))
    });
    findings.collect()
}

fn report_refusals(facts: &ClusterFacts, reason: RefusalReason) -> Vec<StatusFinding> {
    let findings = find_refusals(facts, reason)
        .into_iter()
        .map(|(app, detail)| {
            let message = format!("commands of the Redis user {app} keep being refused: {detail}");
            StatusFinding::new(message, reason.hint()).about(Subject::App(app.clone()))
        });
    findings.collect()
}

fn report_harm(facts: &ClusterFacts, harm: Harm) -> Vec<StatusFinding> {
    let notes = facts.refusal_notes.iter();
    let by_app: BTreeMap<_, _> = notes
        .flat_map(|(_, note)| &note.refusals)
        .filter(|refusal| refusal.harm == Some(harm))
        .map(|refusal| (&refusal.app, &refusal.detail))
        .collect();
    let findings = by_app.into_iter().map(|(app, detail)| {
        let message = match harm {
            Harm::OldValue => format!(
                "the Redis user {app} may read an old value, because a write was refused: {detail}"
            ),
            Harm::BrokenFeature => {
                format!("commands of the Redis user {app} keep being refused: {detail}")
            }
        };
        StatusFinding::new(message, harm.hint()).about(Subject::App(app.clone()))
    });
    findings.collect()
}

/// The apps that any node keeps refusing for this reason without a known harm, each with one detail.
fn find_refusals(facts: &ClusterFacts, reason: RefusalReason) -> BTreeMap<&String, &String> {
    let notes = facts.refusal_notes.iter();
    notes
        .flat_map(|(_, note)| &note.refusals)
        .filter(|refusal| refusal.reason == reason && refusal.harm.is_none())
        .map(|refusal| (&refusal.app, &refusal.detail))
        .collect()
}
