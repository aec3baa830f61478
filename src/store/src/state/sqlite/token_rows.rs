//! Token rows: how personal access tokens are stored in SQLite, and a cache of recently used ones.
//!
//! With the cache, checking a token needs no database. Unknown tokens are not cached. When a change
//! that modifies or ends a token is applied, every node removes the token from its cache.

use std::io;
use std::sync::Arc;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension as _, params};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow;
use super::user_rows::is_enabled_user;
use crate::state::sharded::ShardedMap;
use crate::state::{PersonalAccessToken, UserChange, UserOutcome, codec};

impl FrameRow for PersonalAccessToken {
    const TABLE: &'static str = "tokens";

    const SCHEMA: &'static str = "
        CREATE TABLE tokens (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, id TEXT PRIMARY KEY, user TEXT NOT NULL,
            digest BLOB NOT NULL UNIQUE, created_at INTEGER NOT NULL, expires_at INTEGER
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX tokens_user ON tokens (user);
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            self.id.as_str().into(),
            self.user.as_str().into(),
            ValueRef::Blob(&self.digest),
            ValueRef::Integer(self.created_at),
            self.expires_at.map_or(ValueRef::Null, ValueRef::Integer),
        ]
    }
}

/// The token with this digest, if it exists.
pub fn find_by_digest(
    c: &Connection,
    digest: &[u8; 32],
) -> rusqlite::Result<Option<PersonalAccessToken>> {
    const SQL: &str = "SELECT * FROM tokens WHERE digest = ?1";
    c.prepare_cached(SQL)?
        .query_row([digest], PersonalAccessToken::read)
        .optional()
}

pub fn find_by_id(c: &Connection, id: &str) -> rusqlite::Result<Option<PersonalAccessToken>> {
    c.prepare_cached("SELECT * FROM tokens WHERE id = ?1")?
        .query_row([id], PersonalAccessToken::read)
        .optional()
}

/// The tokens of a user, the oldest first.
pub fn list_of_user(c: &Connection, user: &str) -> rusqlite::Result<Vec<PersonalAccessToken>> {
    let mut rows =
        c.prepare_cached("SELECT * FROM tokens WHERE user = ?1 ORDER BY created_at, id")?;
    rows.query_map([user], PersonalAccessToken::read)?.collect()
}

/// Up to `limit` tokens of all users that are valid at `now`, sorted by id, starting after `after`.
pub fn list_valid(
    c: &Connection,
    after: &str,
    limit: u32,
    now: Millis,
) -> rusqlite::Result<Vec<PersonalAccessToken>> {
    const SQL: &str = "SELECT * FROM tokens WHERE id > ?1 AND (expires_at IS NULL OR expires_at > ?3) ORDER BY id LIMIT ?2";
    c.prepare_cached(SQL)?
        .query_map(params![after, limit, now], PersonalAccessToken::read)?
        .collect()
}

/// Adds a token, unless its user has `max` tokens already. Deletes the user's expired tokens first,
/// so that they do not count.
pub fn add(c: &Connection, new: &PersonalAccessToken, max: u32) -> rusqlite::Result<UserOutcome> {
    if !is_enabled_user(c, &new.user)? {
        return Ok(UserOutcome::NotFound);
    }
    c.execute(
        "DELETE FROM tokens WHERE user = ?1 AND expires_at <= ?2",
        params![new.user, new.created_at],
    )?;
    let count: u32 = c.query_row(
        "SELECT count(*) FROM tokens WHERE user = ?1",
        [&new.user],
        |row| row.get(0),
    )?;
    if count >= max {
        return Ok(UserOutcome::TooManyTokens);
    }
    Ok(if new.write(c, "INSERT OR IGNORE")? {
        UserOutcome::Done
    } else {
        UserOutcome::Conflict
    })
}

/// Deletes a token; with `user`, only if it is theirs. Returns `false` if there is none.
pub fn delete(c: &Connection, id: &str, user: Option<&str>) -> rusqlite::Result<bool> {
    const SQL: &str = "DELETE FROM tokens WHERE id = ?1 AND (?2 IS NULL OR user = ?2)";
    Ok(c.prepare_cached(SQL)?.execute(params![id, user])? == 1)
}

pub fn delete_all_of_user(c: &Connection, user: &str) -> rusqlite::Result<()> {
    c.prepare_cached("DELETE FROM tokens WHERE user = ?1")?
        .execute([user])
        .map(|_| ())
}

/// Records the day on which a token was used, unless a later one is stored.
pub fn touch(c: &Connection, id: &str, day: Millis) -> rusqlite::Result<()> {
    match find_by_id(c, id)? {
        Some(row) if row.last_used.is_none_or(|last| last < day) => PersonalAccessToken {
            last_used: Some(day),
            ..row
        }
        .write(c, "INSERT OR REPLACE")
        .map(|_| ()),
        _ => Ok(()),
    }
}

/// Recently used tokens, by digest.
pub type TokenCache = ShardedMap<[u8; 32], Arc<PersonalAccessToken>>;

impl TokenCache {
    /// Removes the tokens that a change may have modified or ended. Such changes are rare, so each
    /// one scans the whole cache.
    pub fn invalidate(&self, change: &UserChange) {
        match change {
            UserChange::DeleteToken { id, .. } => self.remove_if(|token| token.id == *id),
            UserChange::TouchTokens(used) => {
                self.remove_if(|token| used.iter().any(|(id, _)| *id == token.id))
            }
            UserChange::SetDisabled { user, .. }
            | UserChange::Delete { user }
            | UserChange::SetPassword {
                user,
                only_if: None,
                ..
            }
            | UserChange::SpendLink { user, .. } => self.remove_if(|token| token.user == *user),
            UserChange::Together(changes) | UserChange::Each(changes) => {
                changes.iter().for_each(|change| self.invalidate(change))
            }
            UserChange::Record {
                change: Some(change),
                ..
            } => self.invalidate(change),
            _ => {}
        }
    }

    fn remove_if(&self, matches: impl Fn(&PersonalAccessToken) -> bool) {
        self.retain(|token| !matches(token));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{user_changes, user_tables};
    use super::*;
    use crate::state::Scopes;
    use crate::state::tests::{new_user, set_password};

    const NOW: Millis = 1_000;

    fn database(users: &[&str]) -> Connection {
        let c = Connection::open_in_memory().expect("open the database");
        user_tables::open(&c).expect("create the tables");
        for id in users {
            assert_eq!(
                user_changes::apply(&c, &UserChange::Add(new_user(id))),
                Ok(UserOutcome::Done)
            );
        }
        c
    }

    fn token_of(user: &str, n: u8) -> PersonalAccessToken {
        PersonalAccessToken {
            id: format!("t{n}"),
            user: user.into(),
            name: "laptop".into(),
            digest: [n; 32],
            scopes: Scopes::PROFILE,
            created_at: NOW,
            ..PersonalAccessToken::default()
        }
    }

    fn apply(c: &Connection, change: UserChange) -> UserOutcome {
        user_changes::apply(c, &change).expect("apply the change")
    }

    fn add(c: &Connection, token: PersonalAccessToken) -> UserOutcome {
        apply(
            c,
            UserChange::AddToken {
                token: Box::new(token),
                max: 2,
            },
        )
    }

    #[test]
    fn tokens_are_found_by_digest() {
        let c = database(&["ada"]);
        let token = PersonalAccessToken {
            expires_at: Some(NOW + 5),
            last_used: Some(3),
            ..token_of("ada", 1)
        };
        assert_eq!(add(&c, token.clone()), UserOutcome::Done);
        assert_eq!(
            find_by_digest(&c, &[1; 32]).expect("read the tokens"),
            Some(token)
        );
        assert_eq!(find_by_digest(&c, &[2; 32]).expect("read the tokens"), None);
        assert!(user_tables::open(&c).is_ok());
    }

    #[test]
    fn expired_tokens_do_not_count_towards_limit() {
        let c = database(&["ada", "bob"]);
        assert_eq!(
            add(
                &c,
                PersonalAccessToken {
                    expires_at: Some(NOW),
                    ..token_of("ada", 1)
                }
            ),
            UserOutcome::Done
        );
        assert_eq!(add(&c, token_of("ada", 2)), UserOutcome::Done);
        assert_eq!(
            add(&c, token_of("ada", 3)),
            UserOutcome::Done,
            "the first one had expired"
        );
        assert_eq!(add(&c, token_of("ada", 4)), UserOutcome::TooManyTokens);
        assert_eq!(
            add(&c, token_of("bob", 3)),
            UserOutcome::Conflict,
            "the id is taken"
        );
        assert_eq!(add(&c, token_of("bob", 5)), UserOutcome::Done);
        assert_eq!(add(&c, token_of("eve", 6)), UserOutcome::NotFound);
        let ids = |user| {
            list_of_user(&c, user)
                .expect("read the tokens")
                .into_iter()
                .map(|t| t.id)
                .collect::<Vec<_>>()
        };
        assert_eq!(
            (ids("ada"), ids("bob")),
            (vec!["t2".into(), "t3".into()], vec!["t5".to_owned()])
        );
    }

    #[test]
    fn tokens_end_by_id_and_with_their_owner() {
        let remaining_after = |change: UserChange| {
            let c = database(&["ada", "bob"]);
            assert_eq!(add(&c, token_of("ada", 1)), UserOutcome::Done);
            assert_eq!(add(&c, token_of("bob", 2)), UserOutcome::Done);
            let outcome = apply(&c, change);
            (
                outcome,
                [1, 2].map(|n| {
                    find_by_digest(&c, &[n; 32])
                        .expect("read the tokens")
                        .is_some()
                }),
            )
        };
        let delete_token = |user: Option<&str>| UserChange::DeleteToken {
            id: "t1".into(),
            user: user.map(str::to_owned),
        };
        let set_disabled = |disabled| UserChange::SetDisabled {
            user: "ada".into(),
            disabled,
        };
        let delete = UserChange::Delete { user: "ada".into() };
        for change in [
            set_password(None),
            delete_token(None),
            delete_token(Some("ada")),
            set_disabled(true),
            delete,
        ] {
            assert_eq!(
                remaining_after(change.clone()),
                (UserOutcome::Done, [false, true]),
                "{change:?}"
            );
        }
        let both = [true, true];
        assert_eq!(
            remaining_after(set_password(Some("hash"))),
            (UserOutcome::Done, both),
            "its owner changed it"
        );
        assert_eq!(
            remaining_after(delete_token(Some("bob"))),
            (UserOutcome::NotFound, both)
        );
        assert_eq!(
            remaining_after(set_disabled(false)),
            (UserOutcome::Done, both)
        );
    }

    #[test]
    fn last_use_never_decreases() {
        let c = database(&["ada"]);
        add(&c, token_of("ada", 1));
        for (day, expected) in [(10, 10), (5, 10), (20, 20)] {
            apply(
                &c,
                UserChange::TouchTokens(vec![("t1".into(), day), ("t9".into(), day)]),
            );
            let token = find_by_digest(&c, &[1; 32])
                .expect("read the tokens")
                .expect("find the token");
            assert_eq!(token.last_used, Some(expected));
        }
        assert!(user_tables::open(&c).is_ok());
    }

    #[test]
    fn changed_columns_of_tokens_are_detected() {
        let changes = "id = 't2'; user = 'bob'; digest = zeroblob(32); created_at = 1; expires_at = 0; \
                       crc = crc + 1; frame = zeroblob(60)";
        for change in changes.split("; ") {
            let c = database(&["ada"]);
            add(&c, token_of("ada", 1));
            assert_eq!(
                c.execute(&format!("UPDATE tokens SET {change}"), []),
                Ok(1),
                "{change}"
            );
            assert!(user_tables::open(&c).is_err(), "{change}");
        }
    }

    #[test]
    fn changed_tokens_are_removed_from_cache() {
        let cached_after = |change: UserChange| {
            let cache = TokenCache::default();
            [token_of("ada", 1), token_of("ada", 2), token_of("bob", 3)]
                .into_iter()
                .for_each(|token| cache.insert(token.digest, Arc::new(token)));
            cache.invalidate(&change);
            [1, 2, 3].map(|n| cache.get(&[n; 32]).is_some())
        };
        let ada = || "ada".to_owned();
        assert_eq!(
            cached_after(UserChange::DeleteToken {
                id: "t1".into(),
                user: None
            }),
            [false, true, true]
        );
        assert_eq!(
            cached_after(UserChange::TouchTokens(vec![("t3".into(), 1)])),
            [true, true, false]
        );
        assert_eq!(
            cached_after(UserChange::SetDisabled {
                user: ada(),
                disabled: true
            }),
            [false, false, true]
        );
        assert_eq!(
            cached_after(UserChange::Delete { user: ada() }),
            [false, false, true]
        );
        assert_eq!(
            cached_after(set_password(None)),
            [false, false, true],
            "an operator set it"
        );
        assert_eq!(
            cached_after(set_password(Some("old"))),
            [true, true, true],
            "its owner changed it"
        );
        let by_link = UserChange::SpendLink {
            digest: [0; 32],
            user: ada(),
            hash: "new".into(),
            now: NOW,
        };
        assert_eq!(cached_after(by_link), [false, false, true]);
        let approve = UserChange::Approve { user: ada() };
        assert_eq!(cached_after(approve.clone()), [true, true, true]);
        assert_eq!(
            cached_after(UserChange::Together(vec![approve, set_password(None)])),
            [false, false, true]
        );
    }
}
