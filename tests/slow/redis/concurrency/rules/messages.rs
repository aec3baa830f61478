//! Messages: a subscriber gets those that began after its `SUBSCRIBE` and ended before its
//! `UNSUBSCRIBE`, and none that ended before its `SUBSCRIBE`.

use super::Finding;
use crate::redis::concurrency::command::{Command, Reply};
use crate::redis::concurrency::history::History;

pub fn check(history: &History) -> Finding {
    let mut finding = Finding::default();
    for publish in &history.exchanges {
        let (Command::Publish { message }, Reply::Integer(_)) = (&publish.command, &publish.reply)
        else {
            continue;
        };
        for subscription in &history.subscriptions {
            let node = subscription.node;
            let count = subscription
                .messages
                .iter()
                .filter(|received| *received == message)
                .count();
            let is_earlier = publish.span.precedes(subscription.subscribe);
            let is_within = subscription.subscribe.precedes(publish.span)
                && publish.span.precedes(subscription.unsubscribe);
            finding.cases += usize::from(is_within);
            if is_earlier && count != 0 {
                finding.violations.push(format!(
                    "{publish} reached a later subscriber on node {node}"
                ));
            }
            if is_within && count != 1 {
                finding.violations.push(format!(
                    "{publish} reached a subscriber on node {node} {count} times"
                ));
            }
        }
    }
    finding
}
