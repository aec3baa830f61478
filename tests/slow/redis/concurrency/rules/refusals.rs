//! Refusals: no reply is `TRYAGAIN`, or any other error.

use super::Finding;
use crate::redis::concurrency::command::Reply;
use crate::redis::concurrency::history::History;

pub fn check(history: &History) -> Finding {
    let errors = history
        .exchanges
        .iter()
        .filter(|exchange| matches!(exchange.reply, Reply::Error(_)));
    Finding {
        cases: history.exchanges.len(),
        violations: errors.map(ToString::to_string).collect(),
    }
}
