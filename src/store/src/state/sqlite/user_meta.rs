//! User meta: the table `meta` of the users' database, with numbers about the database itself.
//!
//! `applied` is the log index up to which all changes are applied.

use rusqlite::{Connection, params};

use super::row_crc::{RowCrc, check_row};

/// Creates the table. It is the same in all versions.
pub const SCHEMA: &str = "
    CREATE TABLE IF NOT EXISTS meta (
        name TEXT PRIMARY KEY, value INTEGER NOT NULL, crc INTEGER NOT NULL
    ) STRICT, WITHOUT ROWID;
";

/// The log index up to which all changes are applied.
pub fn read_applied(c: &Connection) -> rusqlite::Result<u64> {
    let mut row = c.prepare_cached("SELECT value, crc FROM meta WHERE name = 'applied'")?;
    let (value, crc): (i64, i64) = row.query_row([], |row| Ok((row.get(0)?, row.get(1)?)))?;
    check_row(crc_of("applied", value) == crc, "meta")?;
    Ok(value.cast_unsigned())
}

/// Stores the log index up to which all changes are applied, unless a later one is stored.
pub fn write_applied(c: &Connection, applied: u64) -> rusqlite::Result<()> {
    write(c, "applied", applied.max(read_applied(c)?))
}

/// Writes a value of the table `meta`.
pub fn write(c: &Connection, name: &str, value: u64) -> rusqlite::Result<()> {
    let value = value.cast_signed();
    let values = params![name, value, crc_of(name, value)];
    c.prepare_cached("INSERT OR REPLACE INTO meta VALUES (?1, ?2, ?3)")?
        .execute(values)
        .map(|_| ())
}

fn crc_of(name: &str, value: i64) -> i64 {
    let mut crc = RowCrc::default();
    crc.add_bytes(name.as_bytes());
    crc.add_number(value);
    crc.finish()
}
