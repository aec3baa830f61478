//! Contender: one of several HTTP servers that take turns under the same load.

use std::net::SocketAddr;

use super::figures::median;
use super::load::{HttpLoad, LoadMeasurement, LoadUser};
use super::table::{Table, thousands};

/// `ROUNDS=1` gives a quick result.
const ROUNDS: usize = 5;
pub const ROUND_MILLIS: u64 = 1_500;
pub const CONNECTIONS: usize = 32;

/// A server with its load and its results.
pub struct Contender {
    pub name: &'static str,
    run_round: Box<dyn Fn() -> LoadMeasurement>,
    rounds: Vec<LoadMeasurement>,
}

impl Contender {
    pub fn new(name: &'static str, address: SocketAddr, users: Vec<LoadUser>) -> Self {
        let load = HttpLoad {
            address,
            users,
            connections: CONNECTIONS,
            millis: ROUND_MILLIS,
        };
        Self::with_load(name, move || load.run())
    }

    pub fn with_load(
        name: &'static str,
        run_round: impl Fn() -> LoadMeasurement + 'static,
    ) -> Self {
        Self {
            name,
            run_round: Box::new(run_round),
            rounds: Vec::new(),
        }
    }

    fn row(&self) -> [String; 4] {
        let of = |value: fn(&LoadMeasurement) -> f64| median(self.rounds.iter().map(value));
        let ms = |us: f64| format!("{:.2} ms", us / 1_000.0);
        [
            self.name.to_owned(),
            thousands(of(|f| f.per_second)),
            ms(of(|f| f.p50_us)),
            ms(of(|f| f.p99_us)),
        ]
    }

    /// The median of a figure, relative to the same round of a peer.
    pub fn ratio(&self, peer: &Self, value: fn(&LoadMeasurement) -> f64) -> f64 {
        let rounds = self.rounds.iter().zip(&peer.rounds);
        median(rounds.map(|(ours, peer)| value(ours) / value(peer)))
    }
}

/// Measures all rounds, and prints a table whose first column is `what`.
pub fn compare(what: &str, contenders: &mut [Contender]) {
    let count = contenders.len();
    for round in 0..super::rounds(ROUNDS) {
        // another one begins each time, because the first run can affect the next
        for place in 0..count {
            let contender = &mut contenders[(round + place) % count];
            let measurement = (contender.run_round)();
            contender.rounds.push(measurement);
        }
    }
    let mut table = Table::new(&[what, "per second", "p50", "p99"]);
    for contender in contenders {
        table.row(contender.row());
    }
    table.print();
}
