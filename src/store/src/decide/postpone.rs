//! Postponement: gives sessions back the time by which cluster time is about to jump.
//!
//! The leader requests this for sessions that began while cluster time was in doubt (`raft`). By
//! the time that is right afterwards, they would end too early.

use super::{Outcome, Overlay, Postponement};
use crate::state::{Effect, Entry};

pub(super) fn postpone_sessions(
    view: &Overlay<'_>,
    postponed: &Postponement,
    effects: &mut Vec<Effect>,
) -> Outcome {
    for (key, start) in postponed.keys.iter().zip(&postponed.starts) {
        let Some((entry, mut meta)) = view
            .session(key)
            .filter(|(_, meta)| meta.started_at == *start)
        else {
            continue;
        };
        meta.started_at = meta.started_at.saturating_add(postponed.by_ms);
        meta.absolute_deadline = meta.absolute_deadline.saturating_add(postponed.by_ms);
        // 0 stands for an unknown time
        if let Some(auth) = meta.authentication.as_mut().filter(|auth| auth.at != 0) {
            auth.at = auth.at.saturating_add(postponed.by_ms);
        }
        let deadline = entry.deadline().saturating_add(postponed.by_ms);
        effects.push(Effect::Put(
            key.clone(),
            Entry::session(&meta, entry.value(), deadline, view.now),
        ));
    }
    Outcome::Done
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{AuthMethods, Authentication, Entries, Key, SessionMeta};

    const HOUR_MS: i64 = 3_600_000;

    #[test]
    fn repeated_postponement_changes_nothing() {
        let entries = Entries::new();
        let key = Key::session("sess:", "a");
        let unknown = Authentication {
            methods: AuthMethods::PROVIDER,
            at: 0,
        };
        let meta = SessionMeta {
            signed_in: None,
            started_at: 5_000,
            absolute_deadline: 5_000 + 2 * HOUR_MS,
            idle_timeout_ms: HOUR_MS,
            remember: false,
            address: String::new(),
            client_label: String::new(),
            authentication: Some(unknown),
            prefix_len: None,
            reading: None,
            token_subject: None,
            has_grants: false,
        };
        entries.put(
            &key,
            &Entry::session(&meta, b"{}", 5_000 + HOUR_MS, 5_000),
            1,
        );
        let postponement = Postponement {
            keys: vec![key.clone()],
            starts: vec![5_000],
            by_ms: 8 * HOUR_MS,
        };
        for is_first in [true, false] {
            let mut effects = Vec::new();
            postpone_sessions(&Overlay::new(&entries, 6_000), &postponement, &mut effects);
            assert_eq!(effects.len(), usize::from(is_first));
            for effect in effects {
                let Effect::Put(key, entry) = effect else {
                    panic!("the session was not written")
                };
                entries.put(&key, &entry, 2);
            }
        }
        let entry = entries.get(&key).expect("find the session");
        let meta = entry.session_meta().expect("read the metadata");
        assert_eq!(
            (meta.started_at, entry.deadline()),
            (5_000 + 8 * HOUR_MS, 5_000 + 9 * HOUR_MS)
        );
        assert_eq!(meta.authentication, Some(unknown));
    }
}
