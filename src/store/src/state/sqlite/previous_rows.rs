//! Previous rows: the users' database of cluster format 1, in which each field has a column.
//!
//! Files in this layout are converted when they are opened. Snapshots contain it until the cluster
//! writes `format::FRAMED_USERS`, because the first version of this program reads no other. It also
//! compares the text of the schema, with all its spaces.

use std::path::Path;
use std::sync::Arc;

use rusqlite::{Connection, OpenFlags, Row, params};

use super::frame_rows::FrameRow as _;
use super::row_crc::{RowCrc, check_row};
use super::user_rows::LinkRow;
use super::{connection, user_meta};
use crate::state::{LinkUse, PersonalAccessToken, Profile, Scopes, User, UserRow};

/// Creates all tables except `meta`, which has not changed.
pub const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS users (
        id TEXT PRIMARY KEY, email TEXT NOT NULL UNIQUE, first_name TEXT NOT NULL, last_name TEXT NOT NULL,
        password_hash TEXT NOT NULL, groups TEXT NOT NULL, created_at INTEGER NOT NULL, admin INTEGER NOT NULL,
        approved INTEGER NOT NULL, verified INTEGER NOT NULL, disabled INTEGER NOT NULL, crc INTEGER NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX IF NOT EXISTS users_admin ON users (admin) WHERE admin = 1;
    CREATE TABLE IF NOT EXISTS links (
        digest BLOB PRIMARY KEY, user TEXT, expires_at INTEGER NOT NULL, crc INTEGER NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS tokens (
        id TEXT PRIMARY KEY, user TEXT NOT NULL, name TEXT NOT NULL, digest BLOB NOT NULL UNIQUE,
        scopes INTEGER NOT NULL, created_at INTEGER NOT NULL, last_used INTEGER, expires_at INTEGER,
        crc INTEGER NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX IF NOT EXISTS tokens_user ON tokens (user);
";

/// Copies a users' database to the new file `target`, in this layout.
pub fn write_copy(c: &Connection, target: &Path) -> rusqlite::Result<()> {
    let copy = connection::open(target, OpenFlags::default())?;
    // so that all reads see the same state
    let _reads = c.unchecked_transaction()?;
    let writes = copy.unchecked_transaction()?;
    [user_meta::SCHEMA, SCHEMA]
        .into_iter()
        .try_for_each(|sql| copy.execute_batch(sql))?;
    user_meta::write(&copy, "applied", user_meta::read_applied(c)?)?;
    user_meta::write(&copy, "format", 1)?;
    UserRow::read_all(c, |row| write_user(&copy, &row))?;
    LinkRow::read_all(c, |row| write_link(&copy, &row))?;
    PersonalAccessToken::read_all(c, |row| write_token(&copy, &row))?;
    writes.commit()
}

/// Reads a user from a row with all columns.
pub fn read_user(row: &Row<'_>) -> rusqlite::Result<UserRow> {
    let groups: String = row.get(5)?;
    let user = User {
        id: row.get(0)?,
        email: row.get(1)?,
        profile: Profile::with_names(row.get::<_, String>(2)?, row.get::<_, String>(3)?),
        groups: groups
            .split(',')
            .filter(|g| !g.is_empty())
            .map(str::to_owned)
            .collect(),
        created_at: row.get(6)?,
        admin: row.get(7)?,
        approved: row.get(8)?,
        verified: row.get(9)?,
        disabled: row.get(10)?,
        ..User::default()
    };
    let user_row = UserRow {
        user: Arc::new(user),
        password_hash: row.get(4)?,
    };
    check_row(user_crc(&user_row) == row.get::<_, i64>(11)?, "users")?;
    Ok(user_row)
}

fn write_user(c: &Connection, row: &UserRow) -> rusqlite::Result<()> {
    const SQL: &str =
        "INSERT INTO users VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)";
    let UserRow {
        user,
        password_hash,
    } = row;
    let values = params![
        user.id,
        user.email,
        user.profile.first_name,
        user.profile.last_name,
        password_hash,
        user.groups.join(","),
        user.created_at,
        user.admin,
        user.approved,
        user.verified,
        user.disabled,
        user_crc(row)
    ];
    c.prepare_cached(SQL)?.execute(values).map(|_| ())
}

fn user_crc(row: &UserRow) -> i64 {
    let user = &row.user;
    let texts = [
        &user.id,
        &user.email,
        &user.profile.first_name,
        &user.profile.last_name,
        &row.password_hash,
    ];
    let mut crc = RowCrc::default();
    texts
        .into_iter()
        .chain(&user.groups)
        .for_each(|text| crc.add_bytes(text.as_bytes()));
    crc.add_number(user.created_at);
    let flags = [user.admin, user.approved, user.verified, user.disabled];
    flags
        .into_iter()
        .for_each(|flag| crc.add_number(i64::from(flag)));
    crc.finish()
}

/// Reads a link from a row with all columns.
pub fn read_link(row: &Row<'_>) -> rusqlite::Result<LinkRow> {
    let usage = row
        .get::<_, Option<String>>(1)?
        .map_or(LinkUse::FirstAdmin, LinkUse::SetPassword);
    let link = LinkRow {
        digest: row.get(0)?,
        usage,
        expires_at: row.get(2)?,
    };
    check_row(link_crc(&link) == row.get::<_, i64>(3)?, "links")?;
    Ok(link)
}

fn write_link(c: &Connection, row: &LinkRow) -> rusqlite::Result<()> {
    let values = params![row.digest, row.user(), row.expires_at, link_crc(row)];
    c.prepare_cached("INSERT INTO links VALUES (?1, ?2, ?3, ?4)")?
        .execute(values)
        .map(|_| ())
}

fn link_crc(row: &LinkRow) -> i64 {
    let mut crc = RowCrc::default();
    crc.add_bytes(&row.digest);
    crc.add_number(i64::from(row.user().is_some()));
    crc.add_bytes(row.user().unwrap_or_default().as_bytes());
    crc.add_number(row.expires_at);
    crc.finish()
}

/// Reads a token from a row with all columns.
pub fn read_token(row: &Row<'_>) -> rusqlite::Result<PersonalAccessToken> {
    let token = PersonalAccessToken {
        id: row.get(0)?,
        user: row.get(1)?,
        name: row.get(2)?,
        digest: row.get(3)?,
        scopes: Scopes::from_bits(row.get(4)?),
        created_at: row.get(5)?,
        last_used: row.get(6)?,
        expires_at: row.get(7)?,
        ..PersonalAccessToken::default()
    };
    check_row(token_crc(&token) == row.get::<_, i64>(8)?, "tokens")?;
    Ok(token)
}

fn write_token(c: &Connection, row: &PersonalAccessToken) -> rusqlite::Result<()> {
    const SQL: &str = "INSERT INTO tokens VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)";
    let values = params![
        row.id,
        row.user,
        row.name,
        row.digest,
        row.scopes.bits(),
        row.created_at,
        row.last_used,
        row.expires_at,
        token_crc(row)
    ];
    c.prepare_cached(SQL)?.execute(values).map(|_| ())
}

fn token_crc(row: &PersonalAccessToken) -> i64 {
    let mut crc = RowCrc::default();
    [&row.id, &row.user, &row.name]
        .into_iter()
        .for_each(|text| crc.add_bytes(text.as_bytes()));
    crc.add_bytes(&row.digest);
    crc.add_number(i64::from(row.scopes.bits()));
    crc.add_number(row.created_at);
    for moment in [row.last_used, row.expires_at] {
        crc.add_number(i64::from(moment.is_some()));
        crc.add_number(moment.unwrap_or(0));
    }
    crc.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::sqlite::user_tables;
    use crate::state::sqlite::user_tables::tests::{database, is_complete};

    /// The checksums of the rows in `user_tables::tests::database`, as the first version of this
    /// program writes them.
    const CHECKSUMS: [i64; 6] = [
        658_652_610,
        3_193_170_884,
        88_230_019,
        1_619_225_295,
        2_156_421_283,
        2_343_901_641,
    ];

    /// The checksums of all rows. They cover all columns.
    fn checksums(c: &Connection) -> Vec<i64> {
        let read = |table: &str| -> rusqlite::Result<Vec<i64>> {
            let mut rows = c.prepare(&format!("SELECT crc FROM {table}"))?;
            rows.query_map([], |row| row.get(0))?.collect()
        };
        ["users", "links", "tokens", "meta"]
            .map(|table| read(table).expect("read the checksums"))
            .concat()
    }

    #[test]
    fn previous_layout_is_converted_and_back() {
        let dir = tempfile::tempdir().expect("create a directory");
        let mut source = database();
        for name in ["first", "second"] {
            let path = dir.path().join(name);
            write_copy(&source, &path).expect("write the copy");
            source = Connection::open(&path).expect("open the copy");
            assert_eq!(checksums(&source), CHECKSUMS, "{name}");
            assert_eq!(user_tables::open(&source), Ok(9), "{name}");
            assert!(is_complete(&source), "{name}");
        }
    }

    #[test]
    fn damaged_rows_are_not_converted() {
        for change in [
            "users SET first_name = 'Adb'",
            "links SET expires_at = 6",
            "tokens SET scopes = 5",
        ] {
            let dir = tempfile::tempdir().expect("create a directory");
            let path = dir.path().join("copy");
            write_copy(&database(), &path).expect("write the copy");
            let c = Connection::open(&path).expect("open the copy");
            c.execute(&format!("UPDATE {change}"), [])
                .expect("damage the rows");
            assert!(user_tables::open(&c).is_err(), "{change}");
        }
    }
}
