//! User tables: opens the users' database, and rebuilds its tables if another version wrote them.
//!
//! SQLite detects broken pages, but not a flipped bit inside a name or a password hash. Each row is
//! therefore checked when it is read. At start, all rows, the indexes and the schema are checked;
//! if anything is damaged, the database is rebuilt from the snapshot and the log.

use std::io;
use std::path::Path;

use rusqlite::types::FromSqlError;
use rusqlite::{Connection, OpenFlags, Row};

use super::activity::ActivityEvent;
use super::deliveries::{Delivery, Receiver};
use super::frame_rows::FrameRow;
use super::user_rows::LinkRow;
use super::username_rows::UsernameRow;
use super::{connection, user_meta};
use crate::migrate::user_columns;
use crate::state::{Factor, History, PersonalAccessToken, ProviderAccount, UserRow};

const SCHEMA: &[&str] = &[
    user_meta::SCHEMA,
    UserRow::SCHEMA,
    LinkRow::SCHEMA,
    PersonalAccessToken::SCHEMA,
    Factor::SCHEMA,
    ProviderAccount::SCHEMA,
    UsernameRow::SCHEMA,
    History::SCHEMA,
    ActivityEvent::SCHEMA,
    Receiver::SCHEMA,
    Delivery::SCHEMA,
];
const FRAME_TABLES: [&str; 10] = [
    UserRow::TABLE,
    LinkRow::TABLE,
    PersonalAccessToken::TABLE,
    Factor::TABLE,
    ProviderAccount::TABLE,
    UsernameRow::TABLE,
    History::TABLE,
    ActivityEvent::TABLE,
    Receiver::TABLE,
    Delivery::TABLE,
];

/// Creates the tables of a new database, or checks those of an existing one. If another version
/// wrote them, they are rebuilt. Returns the log index up to which all changes are applied.
///
/// # Errors
/// Names what is damaged. The cause is an `io::Error` of the kind `Unsupported` if a newer version
/// added data.
pub fn open(c: &Connection) -> rusqlite::Result<u64> {
    // `PRAGMA quick_check` would take half the time, but would miss an address that is missing from
    // its index
    let result: String = c.query_row("PRAGMA integrity_check(1)", [], |row| row.get(0))?;
    if result != "ok" {
        return Err(error(io::ErrorKind::InvalidData, result));
    }
    let expected = schema_after(SCHEMA)?;
    if read_schema(c)? != expected {
        rebuild(c)?;
    }
    if read_schema(c)? != expected {
        return Err(error(
            io::ErrorKind::InvalidData,
            "its tables do not match the schema".into(),
        ));
    }
    UserRow::read_all(c, |_| Ok(()))?;
    LinkRow::read_all(c, |_| Ok(()))?;
    PersonalAccessToken::read_all(c, |_| Ok(()))?;
    Factor::read_all(c, |_| Ok(()))?;
    ProviderAccount::read_all(c, |_| Ok(()))?;
    UsernameRow::read_all(c, |_| Ok(()))?;
    History::read_all(c, |_| Ok(()))?;
    ActivityEvent::read_all(c, |_| Ok(()))?;
    Receiver::read_all(c, |_| Ok(()))?;
    Delivery::read_all(c, |_| Ok(()))?;
    user_meta::read_applied(c)
}

/// Creates all tables again and fills them from the old ones, in one transaction.
fn rebuild(c: &Connection) -> rusqlite::Result<()> {
    let transaction = c.unchecked_transaction()?;
    let old_schema = read_schema(c)?;
    set_tables_aside(c)?;
    SCHEMA.iter().try_for_each(|sql| c.execute_batch(sql))?;
    if old_schema.is_empty() {
        user_meta::write(c, "applied", 0)?;
    } else if old_schema == schema_after(user_columns::SCHEMA)? {
        tracing::info!("converting the users' database to the layout of this version");
        fill(c, user_columns::read_user)?;
        fill(c, user_columns::read_link)?;
        fill(c, user_columns::read_token)?;
        user_columns::remove_format_row(c)?;
    } else {
        tracing::info!("rebuilding the tables of the users' database, which another version wrote");
        fill(c, UserRow::read_frame)?;
        fill(c, LinkRow::read_frame)?;
        fill(c, PersonalAccessToken::read_frame)?;
        fill(c, Factor::read_frame)?;
        fill(c, ProviderAccount::read_frame)?;
        fill(c, UsernameRow::read_frame)?;
        fill(c, History::read_frame)?;
        fill(c, ActivityEvent::read_frame)?;
        fill(c, Receiver::read_frame)?;
        fill(c, Delivery::read_frame)?;
    }
    transaction.commit()
}

/// Renames the tables with frames, and drops all other tables except `meta`.
fn set_tables_aside(c: &Connection) -> rusqlite::Result<()> {
    // indexes come first: dropping a table would drop its indexes, too
    const SQL: &str = "SELECT type, name FROM sqlite_schema WHERE sql IS NOT NULL AND name <> 'meta' ORDER BY type";
    let objects: rusqlite::Result<Vec<(String, String)>> = c
        .prepare(SQL)?
        .query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
        .collect();
    for (kind, name) in objects? {
        let quoted = format!("\"{}\"", name.replace('"', "\"\""));
        let has_rows = format!("SELECT EXISTS (SELECT 1 FROM {quoted})");
        let sql = match kind.as_str() {
            "index" => format!("DROP INDEX {quoted}"),
            "table" if FRAME_TABLES.contains(&name.as_str()) => {
                format!("ALTER TABLE {name} RENAME TO old_{name}")
            }
            "table" if c.query_row(&has_rows, [], |row| row.get(0))? => {
                return Err(error(
                    io::ErrorKind::Unsupported,
                    format!("the table {name} is from a newer version"),
                ));
            }
            "table" => format!("DROP TABLE {quoted}"),
            other => {
                return Err(error(
                    io::ErrorKind::InvalidData,
                    format!("it contains a {other}"),
                ));
            }
        };
        c.execute_batch(&sql)?;
    }
    Ok(())
}

/// Fills a table from the one that was set aside, if there was one.
fn fill<R: FrameRow>(
    c: &Connection,
    read: fn(&Row<'_>) -> rusqlite::Result<R>,
) -> rusqlite::Result<()> {
    let old = format!("old_{}", R::TABLE);
    if !c.table_exists(None, old.as_str())? {
        return Ok(());
    }
    let mut rows = c.prepare(&format!("SELECT * FROM {old}"))?;
    rows.query_map([], read)?
        .try_for_each(|row| row?.write(c, "INSERT").map(|_| ()))?;
    drop(rows);
    c.execute_batch(&format!("DROP TABLE {old}"))
}

/// The schema of a new database after these statements.
fn schema_after(statements: &[&str]) -> rusqlite::Result<Vec<String>> {
    let fresh = connection::open(Path::new(":memory:"), OpenFlags::default())?;
    statements
        .iter()
        .try_for_each(|sql| fresh.execute_batch(sql))?;
    read_schema(&fresh)
}

fn read_schema(c: &Connection) -> rusqlite::Result<Vec<String>> {
    let mut rows =
        c.prepare("SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY name")?;
    rows.query_map([], |row| row.get(0))?.collect()
}

fn error(kind: io::ErrorKind, why: String) -> rusqlite::Error {
    FromSqlError::other(io::Error::new(kind, why)).into()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sojourn_base::hex;

    use super::*;
    use crate::state::sqlite::user_rows::update_user;
    use crate::state::{LinkUse, Profile, Scopes, User};

    const NOW: i64 = 1_790_000_000_000;

    fn user() -> UserRow {
        let user = User {
            id: "u1".into(),
            email: "ada@example.com".into(),
            profile: Profile::with_names("Ada", ""),
            groups: vec!["staff".into(), "ops".into()],
            created_at: NOW,
            admin: true,
            approved: true,
            verified: false,
            disabled: false,
            ..User::default()
        };
        UserRow {
            user: Arc::new(user),
            password_hash: "hash".into(),
        }
    }

    fn links() -> [LinkRow; 2] {
        let link = |digest, usage| LinkRow {
            digest: [digest; 32],
            usage,
            expires_at: 5,
        };
        [
            link(7, LinkUse::SetPassword("u1".into())),
            link(8, LinkUse::FirstAdmin),
        ]
    }

    fn token() -> PersonalAccessToken {
        PersonalAccessToken {
            id: "t1".into(),
            user: "u1".into(),
            name: "laptop".into(),
            digest: [9; 32],
            scopes: Scopes::PROFILE,
            created_at: NOW,
            expires_at: Some(NOW + 5),
            ..PersonalAccessToken::default()
        }
    }

    /// A database with rows in all tables. It has applied log entry 9.
    fn database() -> Connection {
        let c = Connection::open_in_memory().expect("open the database");
        assert_eq!(open(&c), Ok(0));
        assert_eq!(user().write(&c, "INSERT"), Ok(true));
        assert!(
            links()
                .iter()
                .all(|link| link.write(&c, "INSERT") == Ok(true))
        );
        assert_eq!(token().write(&c, "INSERT"), Ok(true));
        user_meta::write_applied(&c, 9).expect("store the applied index");
        c
    }

    fn read_rows<R: FrameRow>(c: &Connection) -> Vec<R> {
        let mut rows = Vec::new();
        let read = R::read_all(c, |row| {
            rows.push(row);
            Ok(())
        });
        read.expect("read the table");
        rows
    }

    /// Whether a database has exactly the rows of [`database`].
    fn is_complete(c: &Connection) -> bool {
        let users = read_rows::<UserRow>(c);
        let tokens = read_rows::<PersonalAccessToken>(c);
        users == [user()] && read_rows::<LinkRow>(c) == links() && tokens == [token()]
    }

    #[test]
    fn stored_frames_are_stable() {
        let fields = "0275310f616461406578616d706c652e636f6d034164610002057374616666036f7073fd00d8a0884103000001010000";
        // older programs skip the zeros of fields that they do not know
        assert_eq!(
            hex::encode(&user().encode()),
            format!("013b{fields}00000000000000000000000468617368")
        );
        let named = User {
            username: "ada".into(),
            attributes: [("a".into(), "b".into())].into(),
            ..User::clone(&user().user)
        };
        let named = UserRow {
            user: Arc::new(named),
            ..user()
        };
        assert_eq!(
            hex::encode(&named.encode()),
            format!("0142{fields}0361646101016101620000000000000000000468617368")
        );
        assert_eq!(
            hex::encode(&links()[0].encode()),
            format!("01{}010275310a", "07".repeat(32))
        );
        assert_eq!(
            hex::encode(&token().encode()),
            format!(
                "01027431027531066c6170746f70{}01fd00d8a088410300000001fd0ad8a08841030000000000",
                "09".repeat(32)
            )
        );
    }

    #[test]
    fn rows_match_their_frames_after_updates() {
        let c = database();
        assert_eq!(open(&c), Ok(9));
        let is_found = update_user(&c, "u1", |user, hash| {
            (user.disabled, *hash) = (true, "other".into())
        });
        assert_eq!(
            (is_found, update_user(&c, "u2", |_, _| ())),
            (Ok(true), Ok(false))
        );
        let row = read_rows::<UserRow>(&c).remove(0);
        assert_eq!(
            (
                row.user.disabled,
                row.user.admin,
                row.password_hash.as_str()
            ),
            (true, true, "other")
        );
        assert_eq!(row.user.groups, ["staff", "ops"]);
        user_meta::write_applied(&c, 3).expect("store the applied index");
        assert_eq!(open(&c), Ok(9), "the applied index must not decrease");
    }

    #[test]
    fn changed_columns_of_any_table_are_detected() {
        let users = "id = 'u2'; email = 'bda@example.com'; created_at = created_at + 1; admin = 0; approved = 0; \
                     disabled = 1; crc = crc + 1; frame = zeroblob(9)";
        let links = "user = 'u2' WHERE user = 'u1'; user = '' WHERE user IS NULL; user = NULL; expires_at = 6; \
                     digest = zeroblob(32) WHERE user = 'u1'; crc = 0; frame = zeroblob(40)";
        let meta = "value = 8; name = 'applies'; crc = 0";
        for (table, changes) in [("users", users), ("links", links), ("meta", meta)] {
            for change in changes.split("; ") {
                let c = database();
                let changed = c
                    .execute(&format!("UPDATE {table} SET {change}"), [])
                    .expect("damage the row");
                assert!(changed > 0 && open(&c).is_err(), "{table}: {change}");
            }
        }
    }

    #[test]
    fn tables_of_other_versions_are_rebuilt() {
        for change in [
            "ALTER TABLE users ADD COLUMN nickname TEXT; CREATE INDEX users_nickname ON users (nickname)",
            "CREATE TABLE passkeys (id TEXT PRIMARY KEY); CREATE INDEX passkeys_id ON passkeys (id)",
            "DROP INDEX users_admin; UPDATE users SET approved = 0",
        ] {
            let c = database();
            c.execute_batch(change).expect("change the tables");
            assert_eq!(open(&c), Ok(9), "{change}");
            assert!(is_complete(&c), "{change}");
            assert_eq!(read_schema(&c), schema_after(SCHEMA), "{change}");
        }
    }

    #[test]
    fn unusable_tables_are_refused_and_kept() {
        for (change, expected) in [
            (
                "CREATE TABLE passkeys (id TEXT); INSERT INTO passkeys VALUES ('a')",
                "from a newer version",
            ),
            (
                "CREATE VIEW admins AS SELECT id FROM users WHERE admin = 1",
                "it contains a view",
            ),
            (
                "DROP INDEX users_admin; UPDATE users SET crc = 0",
                "a row of the table users is damaged",
            ),
            ("DELETE FROM meta", "no rows"),
        ] {
            let c = database();
            c.execute_batch(change).expect("change the tables");
            let error = open(&c).expect_err("refuse the tables").to_string();
            assert!(error.contains(expected), "{change}: {error}");
            let users: i64 = c
                .query_row("SELECT count(*) FROM users", [], |row| row.get(0))
                .expect("count the users");
            assert_eq!(users, 1, "{change}");
        }
    }
}
