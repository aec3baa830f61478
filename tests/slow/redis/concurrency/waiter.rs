//! Waiter: a client that blocks on an empty list, and another that pushes a short-lived element.
//!
//! Each wait has a new key, and only one client waits at a time. So if the waiter's node reports a
//! blocked client, that is the waiter.

use std::cell::Cell;

use super::command::Command;
use super::connection::Connection;
use super::history::Exchange;
use super::load::draw_lifetime_ms;
use super::round::Round;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;

pub async fn wait_repeatedly(
    round: Round<'_>,
    mut rng: SeededRng,
    has_load_ended: &Cell<bool>,
) -> Vec<Exchange> {
    let mut waiter = round.server.connect(round.node(0)).await;
    let mut observer = round.server.connect(round.node(0)).await;
    let mut sender = round.server.connect(round.node(1)).await;
    while !has_load_ended.get() {
        eventually("the last wait has ended", async || {
            !is_blocked(&mut observer).await
        })
        .await;
        let key = round.key(&format!("signal:{}", waiter.unique_name()));
        let has_wait_ended = Cell::new(false);
        let wait = async {
            waiter.run(Command::Wait { key: key.clone() }).await;
            has_wait_ended.set(true);
        };
        let wake = async {
            while !has_wait_ended.get() && !is_blocked(&mut observer).await {}
            signal(&mut sender, &key, &mut rng).await;
        };
        tokio::join!(wait, wake);
    }
    [waiter, observer, sender]
        .into_iter()
        .flat_map(Connection::into_exchanges)
        .collect()
}

async fn is_blocked(observer: &mut Connection) -> bool {
    let info = observer.run(Command::ClientInfo).await;
    info.shows_blocked_client()
}

/// Pushes an element. Sometimes it then reads the list, or competes for the element.
async fn signal(sender: &mut Connection, key: &str, rng: &mut SeededRng) {
    let key = key.to_owned();
    // prefers lifetimes that can end before the waiter's node has reacted
    let lifetime_ms = draw_lifetime_ms(rng).min(draw_lifetime_ms(rng));
    let signal = Command::Signal {
        key: key.clone(),
        lifetime_ms,
    };
    // the samples show how long the push took by the server's clock
    sender
        .pipeline(vec![Command::Sample, signal, Command::Sample])
        .await;
    let next = match rng.below(8) {
        0 => Command::Pop { key },
        1 => Command::Length { key },
        _ => return,
    };
    sender.run(next).await;
}
