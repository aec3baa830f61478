//! Check: finds violations of the promises in the record of a run.
//!
//! Simple rules come first, because their messages say what is wrong. The linearizability checker
//! comes last and finds what no simple rule does. Each violation names the session, the address or
//! the transfer.

use std::collections::{BTreeMap, BTreeSet};

use super::record::{ActionResult, ClientAction, Ledger, RecordedAction, RunHistory};
use super::{logout_tokens, session_model};

/// How long a node may accept an ended session, and how old a stale read may be: the default of
/// `cluster.max_staleness`.
const STALENESS_US: i64 = 1_000_000;
/// How long a response may take to arrive on a busy machine.
const DELIVERY_US: i64 = 700_000;

/// All violations of the promises.
pub fn violations(history: &RunHistory) -> Vec<String> {
    let actions = history.actions.lock();
    let mut violations: Vec<String> = actions.iter().filter_map(unexpected_result).collect();
    violations.extend(account_violations(&actions, &history.accounts.lock()));
    let ledgers = history.ledgers.lock();
    violations.extend(changed_sum(&actions, &ledgers));
    for ledger in ledgers.iter() {
        violations.extend(miscounted_transfers(&actions, ledger));
    }
    violations.extend(logout_tokens::violations(history, &actions));
    let mut sessions: BTreeMap<usize, Vec<&RecordedAction>> = BTreeMap::new();
    for recorded in actions.iter() {
        if let Some(session) = recorded.session {
            sessions.entry(session).or_default().push(recorded);
        }
    }
    for (session, actions) in &sessions {
        let rules = [
            lost_session,
            revived_by_save,
            accepted_after_end,
            confirmed_after_end,
            missed_own_write,
            outdated_read,
            wrong_count,
        ];
        let mut of_session: Vec<String> = rules.iter().filter_map(|rule| rule(actions)).collect();
        if of_session.is_empty() && !session_model::is_linearizable(actions) {
            of_session.push("is not linearizable".to_owned());
        }
        if !of_session.is_empty() {
            println!("session {session}:\n{}", timeline(actions));
        }
        violations.extend(
            of_session
                .into_iter()
                .map(|what| format!("session {session} {what}")),
        );
    }
    violations
}

fn unexpected_result(recorded: &RecordedAction) -> Option<String> {
    let ActionResult::Unexpected(response) = &recorded.result else {
        return None;
    };
    Some(format!(
        "node {} responded to {:?} with {response}",
        recorded.slot, recorded.action
    ))
}

/// An acknowledged sign-up must not be lost, and an address must not have two accounts.
fn account_violations(
    actions: &[RecordedAction],
    accounts: &[(usize, Vec<String>)],
) -> Vec<String> {
    let mut violations = Vec::new();
    let mut sign_ups: BTreeMap<&str, Vec<&RecordedAction>> = BTreeMap::new();
    for recorded in actions {
        if let (ClientAction::SignUp(email), ActionResult::Done) =
            (&recorded.action, &recorded.result)
        {
            sign_ups.entry(email).or_default().push(recorded);
        }
    }
    for (email, acknowledged) in &sign_ups {
        if acknowledged.len() > 1 {
            violations.push(format!(
                "{} sign-ups were acknowledged for {email}",
                acknowledged.len()
            ));
        }
        for (slot, emails) in accounts {
            match emails.iter().filter(|existing| existing == email).count() {
                0 => violations.push(format!("node {slot} has lost {email}")),
                1 => {}
                count => violations.push(format!("node {slot} has {count} accounts of {email}")),
            }
        }
    }
    let distinct: BTreeSet<BTreeSet<&String>> = accounts
        .iter()
        .map(|(_, emails)| emails.iter().collect())
        .collect();
    if distinct.len() > 1 {
        violations.push("the nodes do not have the same accounts".into());
    }
    for recorded in actions {
        if let (ClientAction::SignIn(email), ActionResult::Gone) =
            (&recorded.action, &recorded.result)
            && sign_ups
                .get(email.as_str())
                .is_some_and(|all| all.iter().any(|one| one.ended_us < recorded.began_us))
        {
            violations.push(format!(
                "node {} does not know {email}, who had signed up",
                recorded.slot
            ));
        }
    }
    violations
}

/// A node showed a part of a transfer: the two balances did not add up to zero. Reports only the
/// first such read, because a transfer that was stored in part spoils all later ones.
fn changed_sum(actions: &[RecordedAction], ledgers: &[Ledger]) -> Option<String> {
    let reads = actions.iter().filter_map(|read| match read.result {
        ActionResult::Balances(balances) => Some((read.slot, balances, Some(read.began_us))),
        _ => None,
    });
    let last_reads = ledgers.iter().map(|it| (it.slot, it.balances, None));
    let (slot, balances, began_us) = reads
        .chain(last_reads)
        .find(|(_, balances, _)| balances.payer + balances.payee != 0)?;
    let when = began_us.map_or("the end".to_owned(), |us| format!("{us} µs"));
    Some(format!(
        "the sum has changed: node {slot} returned {balances:?} at {when}"
    ))
}

/// An acknowledged transfer must have run once, a refused one never, and any other at most once.
/// The payee must have received what the transfers in the ledger have sent.
fn miscounted_transfers(actions: &[RecordedAction], ledger: &Ledger) -> Vec<String> {
    let Ledger { slot, balances, .. } = ledger;
    let mut runs: BTreeMap<i64, i64> = BTreeMap::new();
    for number in &ledger.numbers {
        *runs.entry(*number).or_default() += 1;
    }
    let mut violations = Vec::new();
    let mut sent = 0;
    for RecordedAction { action, result, .. } in actions {
        let ClientAction::Transfer(transfer) = action else {
            continue;
        };
        let count = runs.remove(&transfer.number).unwrap_or_default();
        let allowed = match result {
            ActionResult::Done => 1..=1,
            ActionResult::Refused => 0..=0,
            _ => 0..=1,
        };
        if !allowed.contains(&count) {
            violations.push(format!(
                "{transfer:?} was {result:?}, but ran {count} times on node {slot}"
            ));
        }
        sent += count * transfer.amount;
    }
    if !runs.is_empty() {
        violations.push(format!(
            "node {slot} has transfers that no client sent: {runs:?}"
        ));
    }
    if balances.payee != sent {
        violations.push(format!(
            "the transfers on node {slot} have sent {sent}, but it has {balances:?}"
        ));
    }
    violations
}

/// A node reported a session as gone before any client began to end it.
fn lost_session(actions: &[&RecordedAction]) -> Option<String> {
    let first_end = actions
        .iter()
        .filter(|recorded| recorded.action.is_end())
        .map(|recorded| recorded.began_us)
        .min();
    let gone = actions.iter().find(|recorded| {
        recorded.result == ActionResult::Gone
            && !matches!(recorded.action, ClientAction::SignIn(_))
            && first_end.is_none_or(|end| recorded.ended_us < end)
    })?;
    Some(format!(
        "was lost: node {} responded so to {:?} at {} µs",
        gone.slot, gone.action, gone.began_us
    ))
}

/// A node accepted a session that an app had saved after its end.
fn revived_by_save(actions: &[&RecordedAction]) -> Option<String> {
    let saved = actions
        .iter()
        .filter(|recorded| recorded.action == ClientAction::Save)
        .map(|save| save.began_us)
        .min()?;
    let accepted = actions
        .iter()
        .filter(is_accepted)
        .find(|recorded| recorded.began_us >= saved + STALENESS_US)?;
    Some(format!(
        "came back by a late save: node {} accepts it ({:?})",
        accepted.slot, accepted.action
    ))
}

/// A node accepted an ended session in a request that began too late.
fn accepted_after_end(actions: &[&RecordedAction]) -> Option<String> {
    if revived_by_save(actions).is_some() {
        return None;
    }
    let end = acknowledged_end(actions)?;
    let late = actions
        .iter()
        .filter(is_accepted)
        .find(|recorded| recorded.began_us >= end + STALENESS_US)?;
    let ms = (late.began_us - end) / 1_000;
    Some(format!(
        "was accepted by node {} ({:?}) {ms} ms after its end",
        late.slot, late.action
    ))
}

/// A client received too late the response that an ended session is valid, from a node that was not
/// paused.
fn confirmed_after_end(actions: &[&RecordedAction]) -> Option<String> {
    if revived_by_save(actions).is_some() {
        return None;
    }
    let end = acknowledged_end(actions)?;
    let late = actions.iter().filter(is_accepted).find(|recorded| {
        recorded.is_steady
            && !matches!(recorded.action, ClientAction::Add | ClientAction::EnterApp)
            && recorded.ended_us >= end + STALENESS_US + DELIVERY_US
    })?;
    let ms = (late.ended_us - end) / 1_000;
    Some(format!(
        "was confirmed by node {} ({:?}) {ms} ms after its end",
        late.slot, late.action
    ))
}

/// When the first end of the session was acknowledged.
fn acknowledged_end(actions: &[&RecordedAction]) -> Option<i64> {
    let ends = actions
        .iter()
        .filter(|recorded| recorded.action.is_end() && recorded.result == ActionResult::Done);
    ends.map(|recorded| recorded.ended_us).min()
}

fn is_accepted(recorded: &&&RecordedAction) -> bool {
    // a late save changes nothing, but an app learns nothing of that
    let is_question = !recorded.action.is_end() && recorded.action != ClientAction::Save;
    is_question && matches!(recorded.result, ActionResult::Done | ActionResult::Data(_))
}

/// A client named its last write, and the node did not know this write or an earlier one.
fn missed_own_write(actions: &[&RecordedAction]) -> Option<String> {
    for read in actions
        .iter()
        .filter(|recorded| recorded.action == ClientAction::OwnRead)
    {
        let ActionResult::Data(data) = read.result else {
            continue;
        };
        let is_known = |write: &&&RecordedAction| {
            let is_earlier =
                (1..=read.index).contains(&write.index) && write.ended_us < read.began_us;
            write.result == ActionResult::Done && is_earlier
        };
        let known = || actions.iter().filter(is_known);
        let added = known()
            .filter(|write| write.action == ClientAction::Add)
            .count() as i64;
        if data.beers < added || known().any(|write| write.action.is_end()) {
            let RecordedAction {
                slot,
                index,
                began_us,
                ..
            } = read;
            return Some(format!(
                "was read without own writes: node {slot}, entry {index}, {began_us} µs"
            ));
        }
    }
    None
}

/// A stale read returned data older than `STALENESS_US`, or additions that no client had sent.
fn outdated_read(actions: &[&RecordedAction]) -> Option<String> {
    let is_add = |recorded: &&&RecordedAction| {
        recorded.action == ClientAction::Add
            && !matches!(recorded.result, ActionResult::Refused | ActionResult::Gone)
    };
    for read in actions
        .iter()
        .filter(|recorded| recorded.action == ClientAction::StaleRead)
    {
        let ActionResult::Data(data) = read.result else {
            continue;
        };
        let done = actions
            .iter()
            .filter(is_add)
            .filter(|add| add.result == ActionResult::Done);
        let least = done
            .filter(|add| add.ended_us < read.began_us - STALENESS_US)
            .count() as i64;
        let most = actions
            .iter()
            .filter(is_add)
            .filter(|add| add.began_us < read.ended_us)
            .count() as i64;
        if !(least..=most).contains(&data.beers) {
            return Some(format!(
                "had {least} to {most} beers, but node {} returned {}",
                read.slot, data.beers
            ));
        }
    }
    None
}

/// The last read must count every acknowledged addition once, and those with an unknown outcome at
/// most once.
fn wrong_count(actions: &[&RecordedAction]) -> Option<String> {
    let reads = actions
        .iter()
        .filter(|recorded| recorded.action == ClientAction::Read);
    let last = reads.max_by_key(|recorded| recorded.began_us)?;
    let ActionResult::Data(data) = last.result else {
        return None;
    };
    let is_add = |recorded: &&&RecordedAction| recorded.action == ClientAction::Add;
    let is_acknowledged =
        |add: &&&RecordedAction| add.result == ActionResult::Done && add.ended_us < last.began_us;
    let is_possible = |add: &&&RecordedAction| {
        matches!(
            add.result,
            ActionResult::Done | ActionResult::Unknown | ActionResult::Unexpected(_)
        ) && add.began_us < last.ended_us
    };
    let least = actions
        .iter()
        .filter(is_add)
        .filter(is_acknowledged)
        .count() as i64;
    let most = actions.iter().filter(is_add).filter(is_possible).count() as i64;
    let is_right = (least..=most).contains(&data.beers);
    (!is_right).then(|| format!("had {least} to {most} additions, but counts {}", data.beers))
}

/// All requests on one session, in the order of their start.
fn timeline(actions: &[&RecordedAction]) -> String {
    let mut sorted = actions.to_vec();
    sorted.sort_by_key(|recorded| recorded.began_us);
    let line = |recorded: &&RecordedAction| {
        let RecordedAction {
            slot,
            action,
            result,
            began_us,
            ended_us,
            ..
        } = recorded;
        format!("  {began_us:>10} {ended_us:>10} node {slot}: {action:?} {result:?}")
    };
    sorted.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::super::credentials::Credential;
    use super::super::record::{Balances, SessionData, Transfer};
    use super::*;

    fn recorded(
        action: ClientAction,
        result: ActionResult,
        (began_us, ended_us): (i64, i64),
    ) -> RecordedAction {
        RecordedAction {
            session: Some(0),
            slot: 0,
            action,
            index: 7,
            result,
            began_us,
            ended_us,
            is_steady: true,
        }
    }

    fn violations_of(actions: Vec<RecordedAction>) -> Vec<String> {
        let history = RunHistory::new();
        *history.actions.lock() = actions;
        violations(&history)
    }

    fn beers(beers: i64) -> ActionResult {
        ActionResult::Data(SessionData { beers, n: 0 })
    }

    #[test]
    fn allowed_history_has_no_violations() {
        let allowed = vec![
            recorded(ClientAction::Add, ActionResult::Done, (0, 10)),
            recorded(ClientAction::Add, ActionResult::Unknown, (5, 20)),
            recorded(ClientAction::Add, ActionResult::Refused, (5, 20)),
            recorded(ClientAction::Read, beers(1), (30, 40)),
            recorded(ClientAction::Read, beers(2), (50, 60)),
            RecordedAction {
                index: 6,
                ..recorded(ClientAction::OwnRead, beers(0), (50, 60))
            },
            recorded(ClientAction::End, ActionResult::Done, (70, 80)),
            recorded(ClientAction::Read, ActionResult::Gone, (90, 95)),
            recorded(ClientAction::StaleRead, beers(2), (1_000_000, 1_500_000)),
            RecordedAction {
                is_steady: false,
                ..recorded(ClientAction::StaleRead, beers(2), (1_000_000, 2_000_000))
            },
            recorded(
                ClientAction::Add,
                ActionResult::Gone,
                (2_000_000, 2_000_001),
            ),
            recorded(
                ClientAction::Save,
                ActionResult::Done,
                (2_000_000, 2_000_001),
            ),
            recorded(
                ClientAction::Ask(Credential::Cookie),
                ActionResult::Gone,
                (4_000_000, 4_000_001),
            ),
        ];
        assert_eq!(violations_of(allowed), Vec::<String>::new());
    }

    #[test]
    fn each_rule_finds_its_violation() {
        let cases = [
            (
                vec![recorded(ClientAction::Read, ActionResult::Gone, (0, 1))],
                "was lost",
            ),
            (
                vec![
                    recorded(ClientAction::End, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::StaleRead, beers(0), (1_000_001, 1_000_002)),
                ],
                "was accepted",
            ),
            (
                vec![
                    recorded(ClientAction::End, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::StaleRead, beers(0), (900_000, 1_700_001)),
                ],
                "was confirmed",
            ),
            (
                vec![
                    recorded(ClientAction::Add, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::OwnRead, beers(0), (2, 3)),
                ],
                "own writes",
            ),
            (
                vec![
                    recorded(ClientAction::End, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::OwnRead, beers(0), (2, 3)),
                ],
                "own writes",
            ),
            (
                vec![
                    recorded(ClientAction::Add, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::StaleRead, beers(0), (1_000_002, 1_000_003)),
                ],
                "beers",
            ),
            (
                vec![
                    recorded(ClientAction::Add, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::Read, beers(2), (2, 3)),
                ],
                "counts 2",
            ),
            (
                vec![
                    recorded(ClientAction::End, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::Read, beers(0), (2, 3)),
                ],
                "linearizable",
            ),
            (
                vec![
                    recorded(ClientAction::Write(7), ActionResult::Done, (0, 1)),
                    recorded(ClientAction::Read, beers(0), (2, 3)),
                ],
                "linearizable",
            ),
            (
                vec![recorded(
                    ClientAction::Add,
                    ActionResult::Unexpected("500".into()),
                    (0, 1),
                )],
                "responded",
            ),
            (
                vec![
                    recorded(ClientAction::End, ActionResult::Done, (0, 1)),
                    recorded(
                        ClientAction::Ask(Credential::AccessToken),
                        ActionResult::Done,
                        (1_000_001, 1_000_002),
                    ),
                ],
                "was accepted",
            ),
            (
                vec![
                    recorded(ClientAction::Expire, ActionResult::Done, (0, 1)),
                    recorded(ClientAction::Save, ActionResult::Done, (2, 3)),
                    recorded(
                        ClientAction::Ask(Credential::Cookie),
                        ActionResult::Done,
                        (2_000_000, 2_000_001),
                    ),
                ],
                "late save",
            ),
        ];
        for (actions, expected) in cases {
            let violations = violations_of(actions);
            assert!(
                violations.len() == 1 && violations[0].contains(expected),
                "{expected}: {violations:?}"
            );
        }
    }

    /// The violations after three transfers: an acknowledged one of 1, a refused one of 20, and one
    /// of 300 with an unknown outcome. A client has read `seen`, and the node ends with `last`.
    fn transfer_violations(seen: (i64, i64), last: (i64, i64), numbers: &[i64]) -> Vec<String> {
        let balances = |(payer, payee)| Balances { payer, payee };
        let transfer = |number, amount| ClientAction::Transfer(Transfer { number, amount });
        let actions = [
            (transfer(1, 1), ActionResult::Done),
            (transfer(2, 20), ActionResult::Refused),
            (transfer(3, 300), ActionResult::Unknown),
            (
                ClientAction::ReadBalances,
                ActionResult::Balances(balances(seen)),
            ),
        ];
        let history = RunHistory::new();
        for (action, result) in actions {
            history.actions.lock().push(RecordedAction {
                session: None,
                ..recorded(action, result, (0, 1))
            });
        }
        history.ledgers.lock().push(Ledger {
            slot: 0,
            balances: balances(last),
            numbers: numbers.to_vec(),
        });
        violations(&history)
    }

    #[test]
    fn unknown_transfer_may_run_or_not() {
        for (last, numbers) in [((-1, 1), &[1][..]), ((-301, 301), &[3, 1])] {
            let violations = transfer_violations((-1, 1), last, numbers);
            assert_eq!(violations, Vec::<String>::new());
        }
    }

    #[test]
    fn split_lost_and_repeated_transfers_are_found() {
        let cases: [(_, _, &[i64], _); 8] = [
            ((-301, 9), (-301, 301), &[1, 3], "sum has changed"),
            ((0, 0), (-9, 1), &[1], "at the end"),
            ((0, 0), (0, 0), &[], "Done, but ran 0 times"),
            ((0, 0), (-2, 2), &[1, 1], "Done, but ran 2 times"),
            ((0, 0), (-21, 21), &[1, 2], "Refused, but ran 1 times"),
            ((0, 0), (-601, 601), &[1, 3, 3], "Unknown, but ran 2 times"),
            ((0, 0), (-1, 1), &[1, 3], "have sent 301"),
            ((0, 0), (-1, 1), &[1, 4], "no client sent"),
        ];
        for (seen, last, numbers, expected) in cases {
            let violations = transfer_violations(seen, last, numbers);
            assert!(
                violations.len() == 1 && violations[0].contains(expected),
                "{expected}: {violations:?}"
            );
        }
    }

    #[test]
    fn lost_and_duplicate_accounts_are_found() {
        let sign_up = |result| recorded(ClientAction::SignUp("a".into()), result, (0, 1));
        assert!(
            violations_of(vec![
                sign_up(ActionResult::Done),
                sign_up(ActionResult::Done)
            ])[0]
                .contains("2 sign-ups")
        );
        assert!(
            violations_of(vec![
                sign_up(ActionResult::Done),
                recorded(ClientAction::SignIn("a".into()), ActionResult::Gone, (2, 3))
            ])[0]
                .contains("does not know")
        );
        let history = RunHistory::new();
        *history.actions.lock() = vec![sign_up(ActionResult::Done)];
        *history.accounts.lock() = vec![
            (0, vec!["a".into()]),
            (1, Vec::new()),
            (2, vec!["a".into(), "a".into()]),
        ];
        assert_eq!(violations(&history).len(), 3);
    }
}
