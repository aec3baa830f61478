//! User columns: the users' database of format 1, in which each field has a column.
//!
//! Such a file is recognised by the text of its schema, with all its spaces, and converted when it is opened.

use std::sync::Arc;

use rusqlite::{Connection, Row};

use crate::state::sqlite::row_crc::{RowCrc, check_row};
use crate::state::sqlite::user_meta;
use crate::state::sqlite::user_rows::LinkRow;
use crate::state::{LinkUse, PersonalAccessToken, Profile, Scopes, User, UserRow};

/// The statements that have created such a database.
pub const SCHEMA: &[&str] = &[user_meta::SCHEMA, TABLES];

const TABLES: &str = "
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

/// Removes the row of `meta` that today's layout does not have.
pub fn remove_format_row(c: &Connection) -> rusqlite::Result<()> {
    c.execute_batch("DELETE FROM meta WHERE name = 'format'")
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
    use std::io;
    use std::path::Path;

    use super::*;
    use crate::state::Users;

    /// With the checksums that version 0.1.0 gives them.
    const ROWS: &str = "
        INSERT INTO users VALUES
            ('u1', 'ada@example.com', 'Ada', '', 'hash', 'staff,ops', 1790000000000, 1, 1, 0, 0, 658652610);
        INSERT INTO links VALUES
            (x'0707070707070707070707070707070707070707070707070707070707070707', 'u1', 5, 3193170884),
            (x'0808080808080808080808080808080808080808080808080808080808080808', NULL, 5, 88230019);
        INSERT INTO tokens VALUES
            ('t1', 'u1', 'laptop', x'0909090909090909090909090909090909090909090909090909090909090909',
             1, 1790000000000, NULL, 1790000000005, 1619225295);
        INSERT INTO meta VALUES ('applied', 9, 2156421283), ('format', 1, 2343901641);
    ";

    /// Writes a database with [`ROWS`], runs `change` on it, and opens it.
    fn open_after(dir: &Path, change: &str) -> io::Result<Users> {
        let path = dir.join("users.db");
        let c = Connection::open(&path).expect("create the database");
        for sql in SCHEMA.iter().chain(&[ROWS, change]) {
            c.execute_batch(sql).expect("write the database");
        }
        drop(c);
        Users::open(&path)
    }

    #[test]
    fn columns_are_converted() {
        let dir = tempfile::tempdir().expect("create a directory");
        let users = open_after(dir.path(), "").expect("convert the database");
        assert_eq!(users.applied(), 9);
        let row = users.by_id("u1").expect("read the user");
        let row = row.expect("find the user");
        assert_eq!(row.password_hash, "hash");
        assert_eq!(row.user.groups, ["staff", "ops"]);
        let find_link = |byte| users.find_link(&[byte; 32], 0).expect("read the link");
        assert_eq!(find_link(7), Some(LinkUse::SetPassword("u1".into())));
        assert_eq!(find_link(8), Some(LinkUse::FirstAdmin));
        let token = users.token(&[9; 32]).expect("read the token");
        assert_eq!(token.expect("find the token").scopes, Scopes::PROFILE);
    }

    #[test]
    fn damaged_rows_are_not_converted() {
        for change in [
            "UPDATE users SET first_name = 'Adb'",
            "UPDATE links SET expires_at = 6",
            "UPDATE tokens SET scopes = 5",
        ] {
            let dir = tempfile::tempdir().expect("create a directory");
            assert!(open_after(dir.path(), change).is_err(), "{change}");
        }
    }
}
