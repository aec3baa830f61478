//! Load: eight connections that send random pipelines about keys that expire all the time.

use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::sleep;

use super::command::Command;
use super::connection::Connection;
use super::history::Exchange;
use super::round::Round;
use crate::fixtures::seeded_rng::SeededRng;

const CONNECTIONS: usize = 8;
const STEPS_PER_CONNECTION: usize = 10;
const PIPELINE_COMMANDS_MAX: u64 = 50;
const LIFETIME_MS_MAX: u64 = 50;

/// Leases and counters that all connections write. They are few, so that a write often meets a key
/// that has just expired.
const BUSY_KEYS: u64 = 4;
/// Counters that are rarely written twice, so that the server has to expire them by itself.
const QUIET_KEYS: u64 = 100;

pub async fn run(round: Round<'_>, mut rng: SeededRng) -> Vec<Exchange> {
    let mut clients = Vec::new();
    for number in 0..CONNECTIONS {
        clients.push(Client {
            round,
            connection: round.server.connect(round.node(number)).await,
            rng: rng.split(),
        });
    }
    let exchanges = join_all(clients.into_iter().map(Client::run)).await;
    exchanges.into_iter().flatten().collect()
}

/// Draws a lifetime of 1 to 50 ms.
pub fn draw_lifetime_ms(rng: &mut SeededRng) -> u64 {
    1 + rng.below(LIFETIME_MS_MAX)
}

struct Client<'a> {
    round: Round<'a>,
    connection: Connection,
    rng: SeededRng,
}

impl Client<'_> {
    async fn run(mut self) -> Vec<Exchange> {
        for _ in 0..STEPS_PER_CONNECTION {
            match self.rng.below(4) {
                0 => sleep(Duration::from_millis(draw_lifetime_ms(&mut self.rng))).await,
                1 | 2 => self.send_pipeline(Self::draw_command).await,
                // a node answers these itself, while the leader runs the reads between writes
                _ => self.send_pipeline(Self::draw_read).await,
            }
        }
        self.connection.into_exchanges()
    }

    async fn send_pipeline(&mut self, draw: fn(&mut Self) -> Command) {
        let length = 1 + self.rng.below(PIPELINE_COMMANDS_MAX);
        let commands = (0..length).map(|_| draw(self)).collect();
        self.connection.pipeline(commands).await;
    }

    fn draw_command(&mut self) -> Command {
        let lifetime_ms = draw_lifetime_ms(&mut self.rng);
        match self.rng.below(16) {
            0..=2 => Command::Acquire {
                key: self.draw_key("lease", BUSY_KEYS),
                holder: self.connection.unique_name(),
                lifetime_ms,
            },
            3..=4 => Command::Renew {
                key: self.draw_key("lease", BUSY_KEYS),
                lifetime_ms,
            },
            5 => Command::Delete {
                key: self.draw_key("lease", BUSY_KEYS),
            },
            6..=7 => Command::Count {
                key: self.draw_key("busy", BUSY_KEYS),
                lifetime_ms,
            },
            8 => Command::Count {
                key: self.draw_key("quiet", QUIET_KEYS),
                lifetime_ms,
            },
            9..=10 => Command::Sample,
            11 => Command::Publish {
                message: self.connection.unique_name(),
            },
            _ => self.draw_read(),
        }
    }

    fn draw_read(&mut self) -> Command {
        let key = self.draw_key("lease", BUSY_KEYS);
        Command::Get { key }
    }

    fn draw_key(&mut self, kind: &str, count: u64) -> String {
        self.round.key(&format!("{kind}:{}", self.rng.below(count)))
    }
}
