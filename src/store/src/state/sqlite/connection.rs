//! Connection: opens SQLite so that it writes no file outside the directory of the database.
//!
//! By default, SQLite moves large savepoints, sorts and subqueries to files in `/var/tmp` or `/tmp`.
//! With a read-only root file system, one log entry would then stop every node, also at each restart.
//! We keep them in memory instead, so no statement may need temporary space for a whole table:
//! sort by an index or with a `LIMIT`, create indexes before their rows, limit what one savepoint
//! changes, and use `VACUUM` only with `INTO`.

use std::path::Path;

use rusqlite::{Connection, OpenFlags};

/// Opens a database. All connections come from here, which `tests/architecture.rs` checks.
pub fn open(path: &Path, flags: OpenFlags) -> rusqlite::Result<Connection> {
    let connection = Connection::open_with_flags(path, flags)?;
    connection.pragma_update(None, "temp_store", "MEMORY")?;
    Ok(connection)
}
