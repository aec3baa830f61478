//! Waits: no waiter times out if an element arrived while it waited, and nobody took it.

use std::time::Duration;

use super::Finding;
use crate::redis::concurrency::command::{Command, Reply, WAIT_TIMEOUT};
use crate::redis::concurrency::history::{Exchange, History};

/// Servers round deadlines and timeouts to milliseconds.
const ROUNDING: Duration = Duration::from_millis(2);

pub fn check(history: &History) -> Finding {
    let mut finding = Finding::default();
    for exchanges in history.exchanges_by_key().values() {
        let find = |is_match: fn(&Exchange) -> bool| {
            exchanges
                .iter()
                .copied()
                .find(|exchange| is_match(exchange))
        };
        let wait = find(|exchange| matches!(exchange.command, Command::Wait { .. }));
        let signal = find(|exchange| matches!(exchange.command, Command::Signal { .. }));
        let (Some(wait), Some(signal)) = (wait, signal) else {
            continue;
        };
        let is_judged = signal.has_created_key()
            && has_arrived_during(wait, signal, history)
            && has_outlived_its_push(signal, history)
            && find(has_taken_element).is_none();
        if !is_judged {
            continue;
        }
        finding.cases += 1;
        if wait.reply == Reply::Null {
            let commands: Vec<String> = exchanges.iter().map(ToString::to_string).collect();
            finding.violations.push(commands.join("; "));
        }
    }
    finding
}

/// Whether the waiter was blocked before the push began, and the push ended before the timeout.
fn has_arrived_during(wait: &Exchange, signal: &Exchange, history: &History) -> bool {
    let was_blocked = history.exchanges.iter().any(|info| {
        wait.span.sent < info.span.sent
            && info.precedes(signal)
            && info.reply.shows_blocked_client()
    });
    was_blocked && signal.span.replied + ROUNDING < wait.span.sent + WAIT_TIMEOUT
}

/// Whether the list was still alive when the server ran the sender's next command.
///
/// Redis serves a waiter between these two commands. If it loses the processor there for longer
/// than the list lives, it loses the element too.
fn has_outlived_its_push(signal: &Exchange, history: &History) -> bool {
    let Command::Signal { lifetime_ms, .. } = signal.command else {
        return false;
    };
    let time_at = |position: usize| {
        let sample = history.exchanges.iter().find(|exchange| {
            exchange.connection == signal.connection && exchange.position == position
        })?;
        Some(sample.reply.as_sample()?.time)
    };
    let times = time_at(signal.position - 1).zip(time_at(signal.position + 1));
    times.is_some_and(|(before, after)| {
        after + ROUNDING < before + Duration::from_millis(lifetime_ms)
    })
}

fn has_taken_element(exchange: &Exchange) -> bool {
    matches!(
        (&exchange.command, &exchange.reply),
        (Command::Pop { .. }, Reply::Text(_))
    )
}
