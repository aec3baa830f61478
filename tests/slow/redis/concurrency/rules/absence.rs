//! Absence: a key that a command has missed is absent until a command creates it.
//!
//! This relies on the default of `redis.reads`, with which reads are up to date on every node.

use super::Finding;
use crate::redis::concurrency::command::{Command, LONG_LIFETIME_MS, Reply};
use crate::redis::concurrency::history::{Exchange, History};

pub fn check(history: &History) -> Finding {
    let mut finding = Finding::default();
    for exchanges in history.exchanges_by_key().values() {
        let select = |is_match: fn(&Exchange) -> bool| -> Vec<&Exchange> {
            exchanges
                .iter()
                .copied()
                .filter(|exchange| is_match(exchange))
                .collect()
        };
        let creations = select(Exchange::has_created_key);
        let hits = select(is_hit);
        for miss in select(is_miss) {
            if let Some(hit) = find_impossible_hit(miss, &hits, &creations) {
                finding.violations.push(format!("{miss}, and then {hit}"));
            }
        }
        let reads = select(|exchange| matches!(exchange.command, Command::Get { .. }));
        for renewal in select(is_last_moment_renewal) {
            finding.cases += usize::from(reads.iter().any(|read| read.overlaps(renewal)));
        }
    }
    finding
}

/// Finds a hit after the miss, although the key cannot have been created between the two.
fn find_impossible_hit<'a>(
    miss: &Exchange,
    hits: &[&'a Exchange],
    creations: &[&Exchange],
) -> Option<&'a Exchange> {
    let possibly_later: Vec<_> = creations
        .iter()
        .filter(|creation| !creation.precedes(miss))
        .collect();
    hits.iter()
        .copied()
        .filter(|hit| miss.precedes(hit))
        .find(|hit| {
            !possibly_later
                .iter()
                .any(|creation| explains(creation, hit))
        })
}

/// Whether the hit may have found the key of this creation.
fn explains(creation: &Exchange, hit: &Exchange) -> bool {
    let is_other_holder = match (&creation.command, &hit.reply) {
        (Command::Acquire { holder, .. }, Reply::Text(found)) => holder != found,
        _ => false,
    };
    !is_other_holder && !hit.precedes(creation)
}

fn is_last_moment_renewal(exchange: &Exchange) -> bool {
    matches!(
        (&exchange.command, &exchange.reply),
        (
            Command::Renew {
                lifetime_ms: LONG_LIFETIME_MS,
                ..
            },
            Reply::Integer(1)
        )
    )
}

fn is_hit(exchange: &Exchange) -> bool {
    matches!(
        (&exchange.command, &exchange.reply),
        (Command::Get { .. }, Reply::Text(_))
            | (Command::Acquire { .. }, Reply::Null)
            | (
                Command::Renew { .. } | Command::Delete { .. },
                Reply::Integer(1)
            )
    )
}

fn is_miss(exchange: &Exchange) -> bool {
    matches!(
        (&exchange.command, &exchange.reply),
        (Command::Get { .. }, Reply::Null)
            | (
                Command::Renew { .. } | Command::Delete { .. },
                Reply::Integer(0)
            )
    )
}
