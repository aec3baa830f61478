//! Factor rows: how factors are stored in SQLite.
//!
//! They are read only when a user signs in with one or manages them, so there is no cache of them.
//! Each check of a token may ask whether its owner has one; `Users` remembers that.

use std::io;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension as _, params};

use super::frame_rows::FrameRow;
use super::user_rows::is_enabled_user;
use crate::state::{Factor, UserOutcome, codec};

impl FrameRow for Factor {
    const TABLE: &'static str = "factors";

    const SCHEMA: &'static str = "
        CREATE TABLE factors (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, id TEXT PRIMARY KEY, user TEXT NOT NULL,
            credential_id BLOB UNIQUE, created_at INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX factors_user ON factors (user);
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
            self.credential_id().map_or(ValueRef::Null, ValueRef::Blob),
            ValueRef::Integer(self.created_at),
        ]
    }
}

/// The factors of a user, the oldest first.
pub fn list_of_user(c: &Connection, user: &str) -> rusqlite::Result<Vec<Factor>> {
    let mut rows =
        c.prepare_cached("SELECT * FROM factors WHERE user = ?1 ORDER BY created_at, id")?;
    rows.query_map([user], Factor::read)?.collect()
}

/// Whether the user has a confirmed factor other than recovery codes, which only replace another
/// one.
pub fn has_second_factor(c: &Connection, user: &str) -> rusqlite::Result<bool> {
    Ok(list_of_user(c, user)?
        .iter()
        .any(|factor| factor.confirmed && !factor.is_recovery_codes()))
}

/// The passkey with this credential id, whose user may be disabled.
pub fn find_by_credential(
    c: &Connection,
    credential_id: &[u8],
) -> rusqlite::Result<Option<Factor>> {
    const SQL: &str = "SELECT * FROM factors WHERE credential_id = ?1";
    c.prepare_cached(SQL)?
        .query_row([credential_id], Factor::read)
        .optional()
}

/// Adds a factor, unless its user has `max` already. Recovery codes do not count, because they come
/// with other factors.
pub fn add(c: &Connection, new: &Factor, max: u32) -> rusqlite::Result<UserOutcome> {
    if !is_enabled_user(c, &new.user)? {
        return Ok(UserOutcome::NotFound);
    }
    let (replaced, kept): (Vec<Factor>, Vec<Factor>) = list_of_user(c, &new.user)?
        .into_iter()
        .partition(|old| new.replaces(old));
    let count = kept
        .iter()
        .filter(|factor| !factor.is_recovery_codes())
        .count();
    if !new.is_recovery_codes() && count >= max as usize {
        return Ok(UserOutcome::TooManyFactors);
    }
    // before the others are removed: a refusal must change nothing
    if !new.write(c, "INSERT OR IGNORE")? {
        return Ok(UserOutcome::Conflict);
    }
    replaced
        .iter()
        .try_for_each(|old| remove(c, &old.user, Some(&old.id)).map(|_| ()))?;
    Ok(UserOutcome::Done)
}

/// Removes one factor of a user, or all. Returns `NotFound` if the user does not have this factor.
pub fn remove(c: &Connection, user: &str, id: Option<&str>) -> rusqlite::Result<UserOutcome> {
    const SQL: &str = "DELETE FROM factors WHERE user = ?1 AND (?2 IS NULL OR id = ?2)";
    let count = c.prepare_cached(SQL)?.execute(params![user, id])?;
    Ok(if id.is_some() && count == 0 {
        UserOutcome::NotFound
    } else {
        UserOutcome::Done
    })
}

/// Confirms all factors of a user; returns `false` if the user has none.
pub fn confirm_all_of_user(c: &Connection, user: &str) -> rusqlite::Result<bool> {
    let factors = list_of_user(c, user)?;
    let has_factors = !factors.is_empty();
    for factor in factors.into_iter().filter(|factor| !factor.confirmed) {
        Factor {
            confirmed: true,
            ..factor
        }
        .write(c, "INSERT OR REPLACE")?;
    }
    Ok(has_factors)
}

/// Removes the factors of a user that are not confirmed.
pub fn remove_unconfirmed(c: &Connection, user: &str) -> rusqlite::Result<UserOutcome> {
    for factor in list_of_user(c, user)? {
        if !factor.confirmed {
            remove(c, user, Some(&factor.id))?;
        }
    }
    Ok(UserOutcome::Done)
}

/// Makes the confirmed passkeys of a user compulsory, or optional.
pub fn demand_second_step(
    c: &Connection,
    user: &str,
    is_demanded: bool,
) -> rusqlite::Result<UserOutcome> {
    for mut factor in list_of_user(c, user)? {
        if factor.confirmed && factor.credential_id().is_some() {
            factor.is_optional = !is_demanded;
            factor.write(c, "INSERT OR REPLACE")?;
        }
    }
    Ok(UserOutcome::Done)
}

/// Modifies a factor with `alter`, which returns `false` to refuse. Returns `NotFound` if the user
/// has no such factor, and `Conflict` after a refusal.
pub fn update(
    c: &Connection,
    user: &str,
    id: &str,
    alter: impl FnOnce(&mut Factor) -> bool,
) -> rusqlite::Result<UserOutcome> {
    const SQL: &str = "SELECT * FROM factors WHERE id = ?1 AND user = ?2";
    let row = c
        .prepare_cached(SQL)?
        .query_row([id, user], Factor::read)
        .optional()?;
    let Some(mut factor) = row else {
        return Ok(UserOutcome::NotFound);
    };
    if !alter(&mut factor) {
        return Ok(UserOutcome::Conflict);
    }
    factor.write(c, "INSERT OR REPLACE")?;
    Ok(UserOutcome::Done)
}

#[cfg(test)]
mod tests {
    use sojourn_base::hex;

    use super::super::{user_changes, user_tables};
    use super::*;
    use crate::state::codec::Framed;
    use crate::state::tests::{new_user, set_password};
    use crate::state::{FactorKind, UserChange};

    fn database() -> Connection {
        let c = Connection::open_in_memory().expect("open the database");
        user_tables::open(&c).expect("create the tables");
        for id in ["ada", "bob"] {
            assert_eq!(apply(&c, UserChange::Add(new_user(id))), UserOutcome::Done);
        }
        c
    }

    fn apply(c: &Connection, change: UserChange) -> UserOutcome {
        user_changes::apply(c, &change).expect("apply the change")
    }

    fn factor(id: &str, user: &str, kind: FactorKind) -> Factor {
        Factor {
            id: id.into(),
            user: user.into(),
            name: "phone".into(),
            created_at: 1_000,
            last_used: None,
            confirmed: true,
            kind,
            is_optional: false,
            recovery_codes_id: String::new(),
        }
    }

    fn totp(id: &str, user: &str) -> Factor {
        factor(
            id,
            user,
            FactorKind::Totp {
                sealed_seed: vec![1, 2],
            },
        )
    }

    fn passkey(id: &str, user: &str, credential_id: u8) -> Factor {
        let credential_id = vec![credential_id; 3];
        factor(
            id,
            user,
            FactorKind::Passkey {
                credential_id,
                algorithm: -7,
                public_key: vec![4],
                counter: 5,
            },
        )
    }

    fn recovery_codes(id: &str, user: &str, digests: &[u8]) -> Factor {
        factor(
            id,
            user,
            FactorKind::RecoveryCodes {
                digests: digests.iter().map(|n| [*n; 32]).collect(),
            },
        )
    }

    fn add(c: &Connection, factor: Factor) -> UserOutcome {
        apply(
            c,
            UserChange::AddFactor {
                factor: Framed(factor),
                max: 2,
            },
        )
    }

    fn ids(c: &Connection, user: &str) -> Vec<String> {
        list_of_user(c, user)
            .expect("read the factors")
            .into_iter()
            .map(|factor| factor.id)
            .collect()
    }

    fn use_factor(id: &str, day: i64, counter: u32, recovery_digest: Option<u8>) -> UserChange {
        let recovery_digest = recovery_digest.map(|n| [n; 32]);
        UserChange::UseFactor {
            user: "ada".into(),
            id: id.into(),
            day,
            counter,
            recovery_digest,
        }
    }

    #[test]
    fn stored_frames_are_stable() {
        let start = |id: &[u8]| {
            format!(
                "0102{}0361646105{}fbd0070001",
                hex::encode(id),
                hex::encode(b"phone")
            )
        };
        assert_eq!(
            hex::encode(&totp("t1", "ada").encode()),
            start(b"t1") + "00020102" + "0000"
        );
        assert_eq!(
            hex::encode(&passkey("p1", "ada", 9).encode()),
            start(b"p1") + "01030909090d010405" + "0000"
        );
        let codes = recovery_codes("r1", "ada", &[7]).encode();
        assert_eq!(
            hex::encode(&codes),
            start(b"r1") + "0201" + &"07".repeat(32) + "0000"
        );
    }

    #[test]
    fn passkeys_of_older_versions_are_compulsory() {
        let old = passkey("p1", "ada", 9);
        let frame = old.encode();
        let read = Factor::decode(&frame[..frame.len() - 2]).expect("read the older frame");
        assert!(read == old && !read.is_optional);
    }

    #[test]
    fn factors_are_added_up_to_the_limit() {
        let c = database();
        let codes = |id: &str| recovery_codes(id, "ada", &[1, 2]);
        assert_eq!(
            [totp("t1", "ada"), codes("r1")].map(|f| add(&c, f)),
            [UserOutcome::Done, UserOutcome::Done]
        );
        assert_eq!(add(&c, passkey("p1", "ada", 1)), UserOutcome::Done);
        assert_eq!(
            add(&c, passkey("p2", "ada", 2)),
            UserOutcome::TooManyFactors
        );
        assert_eq!(
            add(&c, codes("r2")),
            UserOutcome::Done,
            "recovery codes do not count, and replace older ones"
        );
        assert_eq!(ids(&c, "ada"), ["p1", "r2", "t1"]);
        assert_eq!(
            add(&c, passkey("p3", "bob", 1)),
            UserOutcome::Conflict,
            "the passkey is registered already"
        );
        assert_eq!(
            add(&c, totp("t1", "bob")),
            UserOutcome::Conflict,
            "the id is taken"
        );
        assert_eq!(add(&c, totp("t2", "eve")), UserOutcome::NotFound);
        let found = |id: u8| find_by_credential(&c, &[id; 3]).expect("read the factors");
        assert_eq!((found(1), found(2)), (Some(passkey("p1", "ada", 1)), None));
        assert!(user_tables::open(&c).is_ok());
    }

    #[test]
    fn one_unconfirmed_app_waits_for_confirmation() {
        let c = database();
        let unconfirmed = |id: &str| Factor {
            confirmed: false,
            ..totp(id, "ada")
        };
        let confirm = || UserChange::ConfirmFactors { user: "ada".into() };
        assert_eq!(apply(&c, confirm()), UserOutcome::NotFound);
        for id in ["t1", "t2"] {
            assert_eq!(add(&c, unconfirmed(id)), UserOutcome::Done);
            assert_eq!(ids(&c, "ada"), [id]);
        }
        assert_eq!(apply(&c, confirm()), UserOutcome::Done);
        assert_eq!(add(&c, unconfirmed("t3")), UserOutcome::Done);
        assert_eq!(
            ids(&c, "ada"),
            ["t2", "t3"],
            "a confirmed factor is not replaced"
        );
    }

    #[test]
    fn recovery_code_is_removed_once() {
        let c = database();
        add(&c, recovery_codes("r1", "ada", &[1, 2]));
        assert_eq!(
            apply(&c, use_factor("r1", 5, 0, Some(1))),
            UserOutcome::Done
        );
        for unknown in [Some(1), Some(9), None] {
            assert_eq!(
                apply(&c, use_factor("r1", 6, 0, unknown)),
                UserOutcome::Conflict
            );
        }
        let left = Factor {
            last_used: Some(5),
            ..recovery_codes("r1", "ada", &[2])
        };
        assert_eq!(list_of_user(&c, "ada").expect("read the factors"), [left]);
    }

    #[test]
    fn last_use_and_counter_never_decrease() {
        let c = database();
        add(&c, passkey("p1", "ada", 1));
        for (day, counter, expected) in [(10, 3, (10, 5)), (5, 7, (10, 7)), (20, 0, (20, 7))] {
            assert_eq!(
                apply(&c, use_factor("p1", day, counter, None)),
                UserOutcome::Done
            );
            let used = list_of_user(&c, "ada").expect("read the factors").remove(0);
            let FactorKind::Passkey { counter, .. } = used.kind else {
                panic!("{used:?}")
            };
            assert_eq!((used.last_used, counter), (Some(expected.0), expected.1));
        }
        assert_eq!(
            apply(&c, use_factor("p2", 1, 0, None)),
            UserOutcome::NotFound
        );
    }

    #[test]
    fn factors_end_with_their_user() {
        let left_after = |change: UserChange| {
            let c = database();
            for factor in [
                totp("t1", "ada"),
                passkey("p1", "ada", 1),
                totp("t2", "bob"),
            ] {
                assert_eq!(add(&c, factor), UserOutcome::Done);
            }
            (
                apply(&c, change),
                ids(&c, "ada").len(),
                ids(&c, "bob").len(),
            )
        };
        let remove = |user: &str, id: Option<&str>| UserChange::RemoveFactors {
            user: user.into(),
            id: id.map(Into::into),
        };
        assert_eq!(
            left_after(UserChange::Delete { user: "ada".into() }),
            (UserOutcome::Done, 0, 1)
        );
        assert_eq!(left_after(remove("ada", None)), (UserOutcome::Done, 0, 1));
        assert_eq!(
            left_after(remove("eve", None)),
            (UserOutcome::Done, 2, 1),
            "there is nothing to remove"
        );
        assert_eq!(
            left_after(remove("ada", Some("t1"))),
            (UserOutcome::Done, 1, 1)
        );
        assert_eq!(
            left_after(remove("ada", Some("t2"))),
            (UserOutcome::NotFound, 2, 1),
            "it is another user's"
        );
        assert_eq!(
            left_after(set_password(None)),
            (UserOutcome::Done, 2, 1),
            "a new password keeps them"
        );
    }

    #[test]
    fn changed_columns_of_factors_are_detected() {
        let changes = "id = 'p2'; user = 'bob'; credential_id = NULL; created_at = 1; crc = crc + 1; \
                       frame = zeroblob(60)";
        for change in changes.split("; ") {
            let c = database();
            add(&c, passkey("p1", "ada", 1));
            assert_eq!(
                c.execute(&format!("UPDATE factors SET {change}"), []),
                Ok(1),
                "{change}"
            );
            assert!(user_tables::open(&c).is_err(), "{change}");
        }
    }

    #[test]
    fn rebuilt_table_contains_all_factors() {
        let c = database();
        add(&c, passkey("p1", "ada", 1));
        c.execute_batch("ALTER TABLE factors ADD COLUMN device TEXT")
            .expect("change the table");
        user_tables::open(&c).expect("rebuild the tables");
        assert_eq!(
            list_of_user(&c, "ada").expect("read the factors"),
            [passkey("p1", "ada", 1)]
        );
    }
}
