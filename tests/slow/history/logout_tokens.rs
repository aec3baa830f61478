//! Logout tokens: an app hears of the end of a session, and never of one that lives.

use std::collections::{BTreeMap, BTreeSet};

use super::record::{ActionResult, AppSession, RecordedAction, RunHistory};

/// All violations of these rules.
pub fn violations(history: &RunHistory, actions: &[RecordedAction]) -> Vec<String> {
    let app_sessions = history.app_sessions.lock().clone();
    let tokens = history.logout_tokens.lock().clone();
    let ends = find_ends(actions);
    let mut violations = Vec::new();
    for (handle, received_us) in &tokens {
        // the response with which the app learned of the session may have been lost
        let Some(entered) = app_sessions
            .iter()
            .find(|entered| entered.handle == *handle)
        else {
            continue;
        };
        let has_ended = ends
            .get(&entered.session)
            .is_some_and(|end| end.began_us <= *received_us);
        if !has_ended {
            let session = entered.session;
            violations.push(format!(
                "an app was told at {received_us} µs that session {session} has ended, which lives"
            ));
        }
    }
    let missing = missing_sessions(history, actions);
    violations.extend(
        missing
            .iter()
            .map(|session| format!("no app was told that session {session} has ended")),
    );
    violations
}

/// The sessions whose end was acknowledged, and of whose end the app has not heard.
pub fn missing_sessions(history: &RunHistory, actions: &[RecordedAction]) -> BTreeSet<usize> {
    let app_sessions = history.app_sessions.lock();
    let tokens = history.logout_tokens.lock();
    let ends = find_ends(actions);
    let is_missing = |entered: &&AppSession| {
        let has_ended =
            |end: &&ObservedEnd| end.is_acknowledged && entered.entered_us < end.began_us;
        ends.get(&entered.session).filter(has_ended).is_some()
            && !tokens.iter().any(|(handle, _)| *handle == entered.handle)
    };
    app_sessions
        .iter()
        .filter(is_missing)
        .map(|entered| entered.session)
        .collect()
}

/// The earliest request that may have ended a session, and whether one of them was acknowledged.
struct ObservedEnd {
    began_us: i64,
    is_acknowledged: bool,
}

fn find_ends(actions: &[RecordedAction]) -> BTreeMap<usize, ObservedEnd> {
    let mut ends = BTreeMap::new();
    let may_have_ended = |recorded: &&RecordedAction| {
        recorded.action.is_end()
            && !matches!(recorded.result, ActionResult::Refused | ActionResult::Gone)
    };
    for recorded in actions.iter().filter(may_have_ended) {
        let Some(session) = recorded.session else {
            continue;
        };
        let end = ends.entry(session).or_insert(ObservedEnd {
            began_us: i64::MAX,
            is_acknowledged: false,
        });
        end.began_us = end.began_us.min(recorded.began_us);
        end.is_acknowledged |= recorded.result == ActionResult::Done;
    }
    ends
}

#[cfg(test)]
mod tests {
    use super::super::record::ClientAction;
    use super::*;

    /// The violations if the session was signed out at 10 µs, or not at all, and its logout tokens
    /// came at these times.
    fn violations_with(is_signed_out: bool, tokens: &[i64]) -> Vec<String> {
        let history = RunHistory::new();
        history.app_sessions.lock().push(AppSession {
            session: 0,
            handle: "a".into(),
            entered_us: 5,
        });
        *history.logout_tokens.lock() = tokens.iter().map(|at| ("a".to_owned(), *at)).collect();
        let end = RecordedAction {
            session: Some(0),
            slot: 0,
            action: ClientAction::End,
            index: 0,
            result: if is_signed_out {
                ActionResult::Done
            } else {
                ActionResult::Refused
            },
            began_us: 10,
            ended_us: 20,
            is_steady: true,
        };
        violations(&history, &[end])
    }

    #[test]
    fn apps_hear_of_each_end_and_no_live_session() {
        assert!(
            violations_with(true, &[15]).is_empty() && violations_with(true, &[30, 40]).is_empty()
        );
        assert!(violations_with(false, &[]).is_empty());
        assert!(violations_with(true, &[])[0].contains("no app was told"));
        for (is_signed_out, tokens) in [(true, &[9, 30][..]), (false, &[30])] {
            let violations = violations_with(is_signed_out, tokens);
            assert!(
                violations.len() == 1 && violations[0].contains("which lives"),
                "{violations:?}"
            );
        }
    }
}
