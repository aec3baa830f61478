//! Samples: each script sees a later `TIME` than those before it, and other random numbers.

use std::collections::HashSet;

use super::Finding;
use crate::redis::concurrency::command::Command;
use crate::redis::concurrency::history::History;

pub fn check(history: &History) -> Finding {
    let samples: Vec<_> = history
        .exchanges
        .iter()
        .filter(|exchange| matches!(exchange.command, Command::Sample))
        .filter_map(|script| Some((script, script.reply.as_sample()?)))
        .collect();
    let mut times = HashSet::new();
    let mut random_numbers = HashSet::new();
    let mut violations = Vec::new();
    for (script, sample) in &samples {
        let ahead = samples.iter().find(|(other, other_sample)| {
            other_sample.time > sample.time && other.precedes(script)
        });
        if let Some((earlier, _)) = ahead {
            violations.push(format!("{earlier}, and then {script}"));
        }
        if !times.insert(sample.time) {
            violations.push(format!("{script} repeats a time"));
        }
        if !random_numbers.insert(sample.random_numbers) {
            violations.push(format!("{script} repeats random numbers"));
        }
    }
    Finding {
        cases: samples.len(),
        violations,
    }
}
