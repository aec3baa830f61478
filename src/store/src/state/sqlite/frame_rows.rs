//! Frame rows: how the users' database stores values.
//!
//! Each row begins with a frame and its checksum. All other columns are derived from the frame and
//! serve queries only. A new field therefore needs no column, and `user_tables` can rebuild every
//! table from its frames.

use std::io;

use rusqlite::types::{FromSqlError, ValueRef};
use rusqlite::{Connection, Row, params_from_iter};

use super::row_crc::check_row;

/// A value that is stored in a table of its own.
pub(super) trait FrameRow: Sized {
    const TABLE: &'static str;

    /// Creates the table. Its first columns are `frame` and `crc`, in every version.
    const SCHEMA: &'static str;

    fn encode(&self) -> Vec<u8>;

    fn decode(frame: &[u8]) -> io::Result<Self>;

    /// The values of the columns after `frame` and `crc`, in the order of the schema.
    fn columns(&self) -> Vec<ValueRef<'_>>;

    /// Reads a row with all columns, and compares them with the frame. Otherwise, a flipped bit in
    /// an address could make one user another.
    fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        let value = Self::read_frame(row)?;
        for (at, column) in value.columns().into_iter().enumerate() {
            check_row(row.get_ref(at + 2)? == column, Self::TABLE)?;
        }
        Ok(value)
    }

    /// Reads a row of any version: only the frame, which is checked by its CRC.
    fn read_frame(row: &Row<'_>) -> rusqlite::Result<Self> {
        let frame = row.get_ref(0)?.as_blob()?;
        check_row(row.get::<_, i64>(1)? == frame_crc(frame), Self::TABLE)?;
        Self::decode(frame).map_err(|e| FromSqlError::other(e).into())
    }

    /// Reads and checks the whole table.
    fn read_all(
        c: &Connection,
        mut each: impl FnMut(Self) -> rusqlite::Result<()>,
    ) -> rusqlite::Result<()> {
        let mut rows = c.prepare(&format!("SELECT * FROM {}", Self::TABLE))?;
        rows.query_map([], Self::read)?
            .try_for_each(|row| each(row?))
    }

    /// Adds the row with `insert`: `INSERT`, `INSERT OR IGNORE` or `INSERT OR REPLACE`. Returns
    /// `false` if it was ignored.
    fn write(&self, c: &Connection, insert: &str) -> rusqlite::Result<bool> {
        let frame = self.encode();
        let columns = self.columns();
        let sql = format!(
            "{insert} INTO {} VALUES (?, ?{})",
            Self::TABLE,
            ", ?".repeat(columns.len())
        );
        let frame_columns = [ValueRef::Blob(&frame), ValueRef::Integer(frame_crc(&frame))];
        let values = frame_columns.into_iter().chain(columns);
        Ok(c.prepare_cached(&sql)?.execute(params_from_iter(values))? == 1)
    }
}

fn frame_crc(frame: &[u8]) -> i64 {
    i64::from(crc32fast::hash(frame))
}
