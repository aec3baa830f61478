//! Password changes: their effect in log entries of format 1.
//!
//! There, every new password revokes the user's links, and none revokes their tokens. A node that replays such an
//! entry must get the same result, or it would refuse a token that the other nodes accept.

use rusqlite::Connection;

use crate::state::sqlite::user_changes::{self, delete_links, find_link, set_password};
use crate::state::{Effect, Entries, Key, LinkUse, Record, UserChange, UserOutcome};

/// The log index from which on `records` have today's effect; `u64::MAX` if none has. A log of format 1 names no
/// format.
pub fn find_end(entries: &Entries, records: &[(u64, &Record)]) -> u64 {
    let key = Key::setting("format");
    if let Some(format) = entries.get(&key) {
        return format.index();
    }
    let raises = |record: &Record| {
        let mut effects = record.changes.iter().flat_map(|change| &change.effects);
        effects.any(|effect| matches!(effect, Effect::Put(changed, _) if *changed == key))
    };
    records
        .iter()
        .find(|(_, record)| raises(record))
        .map_or(u64::MAX, |(index, _)| *index)
}

/// Applies a change from before [`find_end`].
pub fn apply(c: &Connection, change: &UserChange) -> rusqlite::Result<UserOutcome> {
    match change {
        UserChange::SetPassword {
            user,
            hash,
            only_if,
        } => {
            let outcome = set_password(c, user, hash, only_if.as_deref())?;
            if outcome == UserOutcome::Done {
                delete_links(c, user)?;
            }
            Ok(outcome)
        }
        UserChange::SpendLink {
            digest,
            user,
            hash,
            now,
        } => match find_link(c, digest, *now)? {
            Some(LinkUse::SetPassword(owner)) if owner == *user => {
                delete_links(c, user)?;
                set_password(c, user, hash, None)
            }
            _ => Ok(UserOutcome::InvalidLink),
        },
        _ => user_changes::apply(c, change),
    }
}

#[cfg(test)]
mod tests {
    use crate::state::tests::{new_user, set_password};
    use crate::state::{LinkUse, PersonalAccessToken, UserChange, UserOutcome, Users};

    #[test]
    fn new_password_revokes_links_but_no_tokens() {
        let add_user = UserChange::Add(new_user("ada"));
        let add_link = UserChange::AddLink {
            digest: [0; 32],
            usage: LinkUse::SetPassword("ada".into()),
            expires_at: 2,
            now: 1,
        };
        let add_token = UserChange::AddToken {
            token: Box::new(PersonalAccessToken {
                id: "t".into(),
                user: "ada".into(),
                digest: [1; 32],
                ..PersonalAccessToken::default()
            }),
            max: 9,
        };
        let spend_link = UserChange::SpendLink {
            digest: [0; 32],
            user: "ada".into(),
            hash: "new".into(),
            now: 1,
        };
        for change in [set_password(None), set_password(Some("hash")), spend_link] {
            let dir = tempfile::tempdir().expect("create a directory");
            let users = Users::open(&dir.path().join("users.db")).expect("open the database");
            let batch = [
                (1, 0, &add_user),
                (2, 0, &add_link),
                (3, 0, &add_token),
                (4, 0, &change),
            ];
            let outcomes = users.apply(&batch, u64::MAX).expect("apply the changes");
            assert!(
                outcomes.iter().all(|outcome| *outcome == UserOutcome::Done),
                "{change:?}"
            );
            let token = users.token(&[1; 32]).expect("read the token");
            let link = users.find_link(&[0; 32], 1).expect("read the link");
            assert!(token.is_some() && link.is_none(), "{change:?}");
        }
    }
}
