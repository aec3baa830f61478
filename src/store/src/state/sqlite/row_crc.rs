//! Row CRC: the checksum of rows whose fields are columns, and the error for damaged rows.

use rusqlite::types::FromSqlError;

#[derive(Debug, thiserror::Error)]
#[error("a row of the table {0} is damaged")]
struct DamagedRow(&'static str);

pub fn check_row(is_intact: bool, table: &'static str) -> rusqlite::Result<()> {
    if is_intact {
        Ok(())
    } else {
        Err(FromSqlError::other(DamagedRow(table)).into())
    }
}

/// A checksum over fields. Texts are preceded by their lengths, so that bytes cannot move from one
/// field to the next.
#[derive(Default)]
pub struct RowCrc(crc32fast::Hasher);

impl RowCrc {
    pub fn add_bytes(&mut self, bytes: &[u8]) {
        self.add_number(bytes.len() as i64);
        self.0.update(bytes);
    }

    pub fn add_number(&mut self, number: i64) {
        self.0.update(&number.to_le_bytes());
    }

    pub fn finish(self) -> i64 {
        i64::from(self.0.finalize())
    }
}
