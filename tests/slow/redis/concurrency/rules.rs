//! Rules: what Redis promises to concurrent clients, as pure functions of a history.
//!
//! A rule reports a violation only if no order of the overlapping commands explains the replies. It
//! also counts the cases that it could judge, so that a run that proves nothing does not pass.

mod absence;
mod events;
mod messages;
mod refusals;
mod samples;
mod waits;

use super::history::History;

pub struct Rule {
    pub text: &'static str,
    /// What [`Finding::cases`] counts.
    pub cases: &'static str,
    pub check: fn(&History) -> Finding,
}

#[derive(Default)]
pub struct Finding {
    pub cases: usize,
    pub violations: Vec<String>,
}

pub const RULES: [Rule; 6] = [
    Rule {
        text: "a key that was missed is absent until a command creates it",
        cases: "last-moment renewals that a read overlapped",
        check: absence::check,
    },
    Rule {
        text: "each creation of a key is followed by one `del` or `expired` event",
        cases: "expired keys that were created again",
        check: events::check,
    },
    Rule {
        text: "a waiter gets an element that arrives, unless another client takes it",
        cases: "elements that arrived during a wait",
        check: waits::check,
    },
    Rule {
        text: "a subscriber gets the messages of its subscription, and no earlier ones",
        cases: "messages within a subscription",
        check: messages::check,
    },
    Rule {
        text: "a later script sees a later `TIME` and other random numbers",
        cases: "scripts",
        check: samples::check,
    },
    Rule {
        text: "no reply is `TRYAGAIN` or another error",
        cases: "replies",
        check: refusals::check,
    },
];
