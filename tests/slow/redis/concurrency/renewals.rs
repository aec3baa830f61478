//! Renewals: a client renews its lease at the last moment, while another one reads the lease.
//!
//! On a busy machine, a write takes longer than 50 ms, and every renewal of such a lease would be
//! late. So leases and their margins grow with the time that the last write took.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::command::{Command, LONG_LIFETIME_MS};
use super::connection::Connection;
use super::history::Exchange;
use super::load::draw_lifetime_ms;
use super::round::Round;
use crate::fixtures::seeded_rng::SeededRng;

/// In each round, even if the load ends earlier.
const LEASES_MIN: usize = 4;
/// A renewal is sent less than this, plus the time of a write, before the lease expires.
const MARGIN_MS: u64 = 5;

pub async fn renew_repeatedly(
    round: Round<'_>,
    rng: SeededRng,
    has_load_ended: &Cell<bool>,
) -> Vec<Exchange> {
    let mut clients = Clients {
        round,
        holder: round.server.connect(round.node(1)).await,
        reader: round.server.connect(round.node(0)).await,
        rng,
        write_time: Duration::ZERO,
    };
    let mut leases = 0;
    while leases < LEASES_MIN || !has_load_ended.get() {
        clients.renew_at_last_moment().await;
        leases += 1;
    }
    [clients.holder, clients.reader]
        .into_iter()
        .flat_map(Connection::into_exchanges)
        .collect()
}

struct Clients<'a> {
    round: Round<'a>,
    holder: Connection,
    reader: Connection,
    rng: SeededRng,
    /// How long the last lease took to acquire.
    write_time: Duration,
}

impl Clients<'_> {
    async fn renew_at_last_moment(&mut self) {
        let holder = self.holder.unique_name();
        let key = self.round.key(&format!("renewed:{holder}"));
        let write_ms = u64::try_from(self.write_time.as_millis()).expect("convert the time");
        let lifetime_ms = draw_lifetime_ms(&mut self.rng) + 2 * write_ms;
        let delay_ms = lifetime_ms.saturating_sub(self.rng.below(MARGIN_MS + write_ms));
        let started = Instant::now();
        self.holder
            .run(Command::Acquire {
                key: key.clone(),
                holder,
                lifetime_ms,
            })
            .await;
        self.write_time = started.elapsed();
        sleep_until(started + Duration::from_millis(delay_ms)).await;

        let has_renewal_ended = Cell::new(false);
        let renew = async {
            let renewal = Command::Renew {
                key: key.clone(),
                lifetime_ms: LONG_LIFETIME_MS,
            };
            self.holder.run(renewal).await;
            has_renewal_ended.set(true);
        };
        let read = async {
            while !has_renewal_ended.get() {
                self.reader.run(Command::Get { key: key.clone() }).await;
            }
        };
        tokio::join!(renew, read);
        self.reader.run(Command::Get { key }).await;
    }
}
