//! Round: runs all clients side by side, on keys of their own, and collects the history.
//!
//! The waiter and the subscribers move to the next node in each round, so that they use both the
//! leader and the followers.

use std::cell::Cell;
use std::collections::BTreeSet;

use super::command::{Command, LONG_LIFETIME_MS};
use super::connection::Server;
use super::history::{Exchange, History};
use super::subscribers::{EventSubscriber, subscribe_repeatedly};
use super::{load, renewals, waiter};
use crate::fixtures::seeded_rng::SeededRng;

#[derive(Clone, Copy)]
pub struct Round<'a> {
    pub server: &'a Server,
    pub number: usize,
}

impl Round<'_> {
    pub async fn run(self, rng: &mut SeededRng) -> History {
        let subscriber = EventSubscriber::subscribe(self).await;
        let clients = async {
            let mut history = self.run_clients(rng).await;
            let deletions = self.delete_keys(&history).await;
            history.exchanges.extend(deletions);
            EventSubscriber::publish_end(self).await;
            history
        };
        let (history, events) = tokio::join!(clients, subscriber.read_until_end());
        History { events, ..history }
    }

    /// The key with this name in this round.
    pub fn key(self, name: &str) -> String {
        format!("{}:{name}", self.number)
    }

    /// The node that is this many places after the one with the waiter and the subscribers.
    pub fn node(self, offset: usize) -> usize {
        self.server.node_at(self.number + offset)
    }

    async fn run_clients(self, rng: &mut SeededRng) -> History {
        let load_rng = rng.split();
        let renewals_rng = rng.split();
        let waiter_rng = rng.split();
        let has_load_ended = Cell::new(false);
        let load = async {
            let exchanges = load::run(self, load_rng).await;
            has_load_ended.set(true);
            exchanges
        };
        let (mut exchanges, renewals, waits, (publications, subscriptions)) = tokio::join!(
            load,
            renewals::renew_repeatedly(self, renewals_rng, &has_load_ended),
            waiter::wait_repeatedly(self, waiter_rng, &has_load_ended),
            subscribe_repeatedly(self, &has_load_ended),
        );
        exchanges.extend(renewals);
        exchanges.extend(waits);
        exchanges.extend(publications);
        History {
            exchanges,
            events: Vec::new(),
            subscriptions,
        }
    }

    /// Deletes each key that was created, so that no `del` or `expired` event is still to come.
    ///
    /// The event of a key that has just expired may wait for the sweep, but it must come before the
    /// key's next creation. So each key is created and deleted once more.
    async fn delete_keys(self, history: &History) -> Vec<Exchange> {
        let keys: BTreeSet<&str> = history
            .exchanges
            .iter()
            .filter(|exchange| exchange.has_created_key())
            .filter_map(|exchange| exchange.command.key())
            .collect();
        let mut connection = self.server.connect(self.node(1)).await;
        let mut commands = Vec::new();
        for key in keys.into_iter().map(str::to_owned) {
            commands.extend([
                Command::Delete { key: key.clone() },
                Command::Acquire {
                    key: key.clone(),
                    holder: connection.unique_name(),
                    lifetime_ms: LONG_LIFETIME_MS,
                },
                Command::Delete { key },
            ]);
        }
        connection.pipeline(commands).await;
        connection.into_exchanges()
    }
}
