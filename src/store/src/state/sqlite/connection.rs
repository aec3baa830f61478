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

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use super::*;

    /// SQLite deletes its temporary files as soon as it has opened them, so only `/proc` shows them.
    fn open_temporary_files() -> Vec<PathBuf> {
        let descriptors = fs::read_dir("/proc/self/fd").expect("list the open files");
        descriptors
            .filter_map(|descriptor| fs::read_link(descriptor.ok()?.path()).ok())
            .filter(|file| file.to_string_lossy().contains("/etilqs_"))
            .collect()
    }

    #[test]
    fn large_savepoints_and_sorts_open_no_file() {
        const FILL: &str = "
            CREATE TABLE t (a);
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000)
            INSERT INTO t SELECT randomblob(1000) FROM n;
        ";
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("users.db");
        let writer = open(&path, OpenFlags::default()).expect("create the database");
        writer.execute_batch(FILL).expect("fill a table");

        let reader = open(&path, OpenFlags::SQLITE_OPEN_READ_ONLY).expect("open a reader");
        let while_sorting = reader.query_row("SELECT a FROM t ORDER BY a", [], |_| {
            Ok(open_temporary_files())
        });
        assert_eq!(while_sorting, Ok(Vec::new()));

        writer
            .execute_batch(
                "BEGIN; UPDATE t SET a = randomblob(1000); SAVEPOINT s; UPDATE t SET a = 0",
            )
            .expect("change all rows in a savepoint");
        assert_eq!(open_temporary_files(), Vec::<PathBuf>::new());
    }
}
