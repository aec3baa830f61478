//! Transfers: the app `bank` moves amounts between two keys with `MULTI`, and reads both on any node.
//!
//! A transfer first appends its number to a ledger. Then it debits one unit after the other, and
//! credits as many. Long ones keep the leader busy, so that some pauses begin in the middle of its
//! decision. These are within the limits, so `EXECABORT` is a violation. Others exceed a limit after
//! their debits, and must be discarded. `check` compares the balances and the ledger with the replies.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use sojourn_base::limits::REDIS_KEY_BYTES_MAX;
use tokio::time::sleep;

use super::client::HistoryClient;
use super::credentials::run_as_app;
use super::record::{ActionResult, Balances, ClientAction, Ledger, Transfer};
use super::workload::WorkloadState;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;

/// The most debits of a long transfer.
const LONG_AMOUNT_MAX: u64 = 400;
const SHORT_AMOUNT_MAX: u64 = 5;
/// The longest pause between two requests; leaves the processor to the other clients.
const PAUSE_MAX_MS: u64 = 80;
/// Entries of the ledger that one command reads.
const PAGE_ENTRIES: usize = 5_000;

const DISCARDED: &str = "-EXECABORT Transaction discarded because of: key is too long";

const PAYER: &str = "bank:payer";
const PAYEE: &str = "bank:payee";
const LEDGER: &str = "bank:ledger";

impl WorkloadState {
    /// Sends transfers until the run is over.
    pub async fn send_transfers(self: Arc<Self>, mut rng: SeededRng) {
        let client = self.new_client();
        while !self.is_over.load(Ordering::SeqCst) {
            let amount_max = if rng.below(3) == 0 {
                SHORT_AMOUNT_MAX
            } else {
                LONG_AMOUNT_MAX
            };
            let transfer = Transfer {
                number: self.next_value(),
                amount: 1 + i64::try_from(rng.below(amount_max)).expect("convert a small number"),
            };
            let slot = self.pick_node(&mut rng).await;
            let exceeds_limit = rng.below(8) == 0;
            client.transfer(slot, transfer, exceeds_limit).await;
            sleep(Duration::from_millis(rng.below(PAUSE_MAX_MS))).await;
        }
    }

    /// Reads both balances at once until the run is over, with `MGET` or in a transaction.
    pub async fn read_balances(self: Arc<Self>, mut rng: SeededRng) {
        let client = self.new_client();
        let reads: [&[&[&str]]; 2] = [
            &[&["MGET", PAYER, PAYEE]],
            &[&["MULTI"], &["GET", PAYER], &["GET", PAYEE], &["EXEC"]],
        ];
        while !self.is_over.load(Ordering::SeqCst) {
            let commands = reads[usize::from(rng.below(2) == 0)];
            let slot = self.pick_node(&mut rng).await;
            client.read_balances(slot, commands).await;
            sleep(Duration::from_millis(rng.below(PAUSE_MAX_MS))).await;
        }
    }
}

impl HistoryClient {
    async fn transfer(&self, slot: usize, transfer: Transfer, exceeds_limit: bool) {
        let number = transfer.number.to_string();
        let entry = ["RPUSH", LEDGER, &number];
        let mut commands: Vec<&[&str]> = vec![&["MULTI"], &entry];
        let long_key = PAYER.to_owned() + &"x".repeat(REDIS_KEY_BYTES_MAX);
        let excess = ["INCR", &long_key];
        commands.extend((0..transfer.amount).map(|_| ["DECR", PAYER].as_slice()));
        if exceeds_limit {
            commands.push(&excess);
        }
        commands.extend((0..transfer.amount).map(|_| ["INCR", PAYEE].as_slice()));
        commands.push(&["EXEC"]);
        let start = self.start(slot);
        let result = match self.read_numbers(slot, &commands).await {
            Err(ActionResult::Unexpected(reply)) if exceeds_limit && reply == DISCARDED => {
                ActionResult::Refused
            }
            Ok(replies) if !exceeds_limit && replies.len() == commands.len() - 2 => {
                ActionResult::Done
            }
            Ok(replies) => ActionResult::Unexpected(format!("{} replies", replies.len())),
            Err(result) => result,
        };
        self.record(start, None, ClientAction::Transfer(transfer), result);
    }

    async fn read_balances(&self, slot: usize, commands: &[&[&str]]) {
        let start = self.start(slot);
        let result = match self.read_numbers(slot, commands).await.as_deref() {
            Ok(&[payer, payee]) => ActionResult::Balances(Balances { payer, payee }),
            Ok(replies) => ActionResult::Unexpected(format!("{replies:?}")),
            Err(result) => result.clone(),
        };
        self.record(start, None, ClientAction::ReadBalances, result);
    }

    /// Reads the balances on a node, and the entries that the ledger had at that moment. A transfer
    /// with an unknown outcome may still arrive meanwhile.
    pub async fn read_ledger(&self, slot: usize) -> Ledger {
        let state: [&[&str]; 4] = [
            &["MULTI"],
            &["MGET", PAYER, PAYEE],
            &["LLEN", LEDGER],
            &["EXEC"],
        ];
        let [payer, payee, length] = self.insist(slot, &state).await[..] else {
            panic!("node {slot} does not return two balances and a length")
        };
        let length = usize::try_from(length).expect("convert the length");
        let mut numbers = Vec::new();
        for first in (0..length).step_by(PAGE_ENTRIES) {
            let last = (first + PAGE_ENTRIES).min(length) - 1;
            let page = ["LRANGE", LEDGER, &first.to_string(), &last.to_string()];
            numbers.extend(self.insist(slot, &[&page]).await);
        }
        Ledger {
            slot,
            balances: Balances { payer, payee },
            numbers,
        }
    }

    /// Repeats a read until the node answers it.
    async fn insist(&self, slot: usize, commands: &[&[&str]]) -> Vec<i64> {
        let mut numbers = None;
        eventually(&format!("node {slot} answers {commands:?}"), async || {
            numbers = self.read_numbers(slot, commands).await.ok();
            numbers.is_some()
        })
        .await;
        numbers.expect("read the reply")
    }

    /// Runs commands, and returns the numbers in the last reply. A missing key is zero.
    async fn read_numbers(
        &self,
        slot: usize,
        commands: &[&[&str]],
    ) -> Result<Vec<i64>, ActionResult> {
        let login = ("bank", self.apps.bank_password.as_str());
        let reply = run_as_app(&self.nodes[slot], login, commands).await?;
        let items = reply.split(", ").map(|item| item.trim_matches(['[', ']']));
        let parse = |(at, item): (usize, &str)| match item {
            "_" => Ok(0),
            _ => item
                .trim_start_matches([':', '$'])
                .parse()
                .map_err(|_| ActionResult::Unexpected(format!("{item} as reply {}", at + 1))),
        };
        items.enumerate().map(parse).collect()
    }
}
