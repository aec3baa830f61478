//! SQLite: users with their links, tokens, factors and accounts at providers, in a database that only
//! the log changes.
//!
//! The index of the last applied log entry is written in the same transaction as its changes, so a
//! replay skips what is applied already. Writes are not fsynced (WAL, `synchronous=NORMAL`): the
//! log is the journal, and it is purged only after [`Users::checkpoint`]. One connection writes,
//! two read, and one makes copies.
//!
//! `user_changes` applies the changes of a batch, and `user_tables` creates and rebuilds the tables. Each
//! `*_rows` file has one kind of row. The same transaction writes the audit log ([`activity`]) and queues
//! webhooks ([`deliveries`]).

pub mod activity;
mod connection;
pub mod deliveries;
mod factor_rows;
mod frame_rows;
pub(super) mod history;
mod provider_rows;
pub(crate) mod row_crc;
mod token_rows;
pub(crate) mod user_changes;
pub(crate) mod user_meta;
pub(crate) mod user_rows;
pub(super) mod user_summaries;
mod user_tables;
mod username_rows;

use std::collections::HashSet;
use std::error::Error as _;
use std::hash::Hash;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard};
use rusqlite::{Connection, ErrorCode, OpenFlags, OptionalExtension, params};
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};

use super::files::damaged_file;
use super::sharded::ShardedMap;
use super::{
    Factor, History, LinkUse, PersonalAccessToken, ProviderAccount, UserChange, UserOutcome,
    UserRow,
};
use crate::migrate::password_changes;
use deliveries::{Backlog, Delivery};
use frame_rows::FrameRow as _;
use user_summaries::{ChangedUsers, UserSummary};

const READERS: usize = 2;
/// Approximate size of each cache: a user needs about 800 bytes, a token 300.
const CACHED_ROWS_MAX: usize = 100_000;

pub struct Users {
    path: PathBuf,
    writer: Mutex<Connection>,
    readers: [Mutex<Connection>; READERS],
    /// Copies the whole database for snapshots, without blocking readers.
    copier: Mutex<Connection>,
    /// Recently used rows by user id, so that checking a session needs no database.
    user_cache: ShardedMap<String, Arc<UserRow>>,
    token_cache: token_rows::TokenCache,
    /// Users who have a second factor, so that checking a token needs no database.
    second_factor_cache: ShardedMap<String, Arc<()>>,
    /// Number of writes. A row that was read before a write must not be cached after it.
    version: Mutex<u64>,
    applied: AtomicU64,
    changed_users: Mutex<ChangedUsers>,
}

impl Users {
    /// Opens the database at `path`, or creates it. Tables that another version wrote are rebuilt.
    ///
    /// # Errors
    /// `InvalidData` if the file is damaged or not a users' database: it must be rebuilt.
    /// `Unsupported` if it contains data that only a newer version can read. Any other kind if it
    /// cannot be opened or read.
    pub fn open(path: &Path) -> io::Result<Self> {
        let opened = open_writer(path).and_then(|writer| Ok((user_tables::open(&writer)?, writer)));
        let (applied, writer) = opened.map_err(|e| open_error(path, &e))?;
        let readers = [open_reader(path)?, open_reader(path)?].map(Mutex::new);
        let copier = Mutex::new(open_reader(path)?);
        let applied = AtomicU64::new(applied);
        Ok(Self {
            path: path.to_owned(),
            writer: Mutex::new(writer),
            readers,
            copier,
            user_cache: ShardedMap::default(),
            token_cache: token_rows::TokenCache::default(),
            second_factor_cache: ShardedMap::default(),
            version: Mutex::new(0),
            applied,
            changed_users: Mutex::default(),
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The size of the database without its newest changes; 0 if it is unknown.
    pub fn file_bytes(&self) -> u64 {
        self.path.metadata().map_or(0, |file| file.len())
    }

    /// The log index up to which all changes are applied.
    pub fn applied(&self) -> u64 {
        self.applied.load(Ordering::Acquire)
    }

    /// Applies the changes of several log entries in one transaction.
    ///
    /// Each comes with the index and the stamp of its entry. Changes that are applied
    /// already are skipped and answered `Done`: no caller waits for a replay. `migrate` applies those
    /// before the entry `old_entries_end`.
    ///
    /// # Errors
    /// When the disk or the database fails. Nothing of the batch is applied then, and the node must
    /// stop.
    pub fn apply(
        &self,
        batch: &[(u64, Millis, &UserChange)],
        old_entries_end: u64,
    ) -> io::Result<Vec<UserOutcome>> {
        let Some(last) = batch.iter().map(|(index, ..)| *index).max() else {
            return Ok(Vec::new());
        };
        let mut writer = self.writer.lock();
        let outcomes = self
            .apply_batch(&mut writer, batch, old_entries_end)
            .map_err(|e| database_error(&self.path, &e))?;
        let mut version = self.version.lock();
        *version += 1;
        // many people sign in at the same time of day, which must not empty the caches
        let mut changes = batch
            .iter()
            .map(|(.., change)| *change)
            .filter(|change| !change.is_bookkeeping());
        match (changes.next(), changes.next()) {
            (None, _) => {}
            (Some(change), None) => {
                for id in user_changes::affected_users(change) {
                    self.user_cache.remove(id);
                    self.second_factor_cache.remove(id);
                }
                self.token_cache.invalidate(change);
            }
            (Some(_), Some(_)) => {
                self.user_cache.retain(|_| false);
                self.second_factor_cache.retain(|_| false);
                self.token_cache.retain(|_| false);
            }
        }
        let mut changed_users = self.changed_users.lock();
        for (.., change) in batch {
            changed_users.note(change);
        }
        self.applied.fetch_max(last, Ordering::Release);
        Ok(outcomes)
    }

    fn apply_batch(
        &self,
        writer: &mut Connection,
        batch: &[(u64, Millis, &UserChange)],
        old_entries_end: u64,
    ) -> rusqlite::Result<Vec<UserOutcome>> {
        let applied = if fault_injection::is_injected(Fault::ForgetApplied) {
            0
        } else {
            self.applied()
        };
        let transaction = writer.transaction()?;
        let mut outcomes = Vec::with_capacity(batch.len());
        for (index, stamp, change) in batch {
            outcomes.push(match *index {
                index if index <= applied => UserOutcome::Done,
                index if index < old_entries_end => password_changes::apply(&transaction, change)?,
                index => {
                    let affected = user_changes::affected_users(change);
                    let apply = || user_changes::apply(&transaction, change);
                    deliveries::with_deliveries(&transaction, index, *stamp, &affected, apply)?
                }
            });
        }
        user_meta::write_applied(
            &transaction,
            batch.iter().map(|(index, ..)| *index).max().unwrap_or(0),
        )?;
        transaction.commit()?;
        Ok(outcomes)
    }

    /// Marks all log entries up to `index` as applied, because those since the last write did not
    /// change users.
    pub fn mark_applied(&self, index: u64) -> io::Result<()> {
        user_meta::write_applied(&self.writer.lock(), index)
            .map_err(|e| database_error(&self.path, &e))?;
        self.applied.fetch_max(index, Ordering::Release);
        Ok(())
    }

    /// The user with this id, if the row is cached.
    pub fn cached_user(&self, id: &str) -> Option<Arc<UserRow>> {
        self.user_cache.get(id)
    }

    pub fn by_id(&self, id: &str) -> io::Result<Option<Arc<UserRow>>> {
        self.read_cached(&self.user_cache, id, |c| find_user_by(c, "id", id))
    }

    /// Like [`by_id`](Self::by_id), but leaves the cache as it is: a long list would otherwise
    /// replace the rows of active users.
    pub fn peek(&self, id: &str) -> io::Result<Option<Arc<UserRow>>> {
        match self.cached_user(id) {
            Some(row) => Ok(Some(row)),
            None => Ok(self.read(|c| find_user_by(c, "id", id))?.map(Arc::new)),
        }
    }

    /// The e-mail address of a user. Leaves the cache as it is.
    pub fn email_of(&self, id: &str) -> io::Result<Option<String>> {
        Ok(self.peek(id)?.map(|row| row.user.email.clone()))
    }

    /// The user with this normalised e-mail address.
    pub fn by_email(&self, email: &str) -> io::Result<Option<Arc<UserRow>>> {
        self.read(|c| find_user_by(c, "email", email))
            .map(|row| row.map(Arc::new))
    }

    /// The user with this normalised user name.
    pub fn by_username(&self, name: &str) -> io::Result<Option<Arc<UserRow>>> {
        self.read(|c| username_rows::find_user(c, name))
            .map(|row| row.map(Arc::new))
    }

    /// Whether the user with this id can have this user name. The user need not exist yet.
    pub fn is_username_free_for(&self, name: &str, user: &str) -> io::Result<bool> {
        self.read(|c| username_rows::is_free_in_any_case(c, name, user))
    }

    /// Whether a new user cannot have this id, because it is or was the user name of another.
    pub fn is_id_a_username(&self, id: &str) -> io::Result<bool> {
        self.read(|c| username_rows::is_name_of_other(c, id))
    }

    /// The id of the user for whom this user name is reserved. The user may be deleted.
    pub fn username_owner(&self, name: &str) -> io::Result<Option<String>> {
        self.read(|c| username_rows::find_owner(c, name))
    }

    /// Whether any user has, or had, a user name.
    pub fn has_usernames(&self) -> io::Result<bool> {
        self.read(username_rows::has_any)
    }

    /// Users whose addresses are after `after`, sorted by address, at most `limit`.
    pub fn list(&self, after: &str, limit: u32) -> io::Result<Vec<UserRow>> {
        self.read(|c| {
            let mut rows =
                c.prepare_cached("SELECT * FROM users WHERE email > ?1 ORDER BY email LIMIT ?2")?;
            rows.query_map(params![after, limit], UserRow::read)?
                .collect()
        })
    }

    /// Like [`list`](Self::list), but only users whose address, or present or former user name,
    /// contains `part`.
    pub fn search(&self, part: &str, after: &str, limit: u32) -> io::Result<Vec<UserRow>> {
        const SQL: &str = "
            SELECT * FROM users WHERE email > ?1
            AND (instr(email, ?2) > 0 OR +id IN (SELECT user FROM usernames WHERE instr(name, ?2) > 0))
            ORDER BY email LIMIT ?3
        ";
        self.read(|c| {
            c.prepare_cached(SQL)?
                .query_map(params![after, part, limit], UserRow::read)?
                .collect()
        })
    }

    /// Up to `limit` users with how and when they sign in, sorted by id, from the id `first` on.
    pub fn list_summaries(&self, first: &str, limit: u32) -> io::Result<Vec<UserSummary>> {
        self.read(|c| user_summaries::list(c, first, limit))
    }

    pub fn summary_of(&self, id: &str) -> io::Result<Option<UserSummary>> {
        Ok(self
            .list_summaries(id, 1)?
            .pop()
            .filter(|it| it.row.user.id == id))
    }

    /// Up to `limit` present and former user names after `after`, each with the id of its user.
    pub fn list_usernames(&self, after: &str, limit: u32) -> io::Result<Vec<(String, String)>> {
        self.read(|c| user_summaries::list_usernames(c, after, limit))
    }

    /// The ids of the users whose summaries may have changed since the last call. `None` at the first
    /// call, and if they are very many.
    pub fn take_changed_users(&self) -> Option<HashSet<String>> {
        self.changed_users.lock().take()
    }

    /// The users who wait for approval, the longest waiting first, at most `limit`; and their total
    /// number.
    pub fn list_unapproved(&self, limit: u32) -> io::Result<(Vec<UserRow>, u64)> {
        const COUNT: &str = "SELECT count(*) FROM users WHERE approved = 0 AND disabled = 0";
        const SQL: &str = "SELECT * FROM users WHERE approved = 0 AND disabled = 0 ORDER BY created_at, id LIMIT ?1";
        self.read(|c| {
            let rows: Vec<UserRow> = c
                .prepare_cached(SQL)?
                .query_map([limit], UserRow::read)?
                .collect::<rusqlite::Result<_>>()?;
            if rows.len() < limit as usize {
                // these are all, and to count them would read the whole table again
                let count = rows.len() as u64;
                return Ok((rows, count));
            }
            let count: i64 = c.prepare_cached(COUNT)?.query_row([], |row| row.get(0))?;
            Ok((rows, count.unsigned_abs()))
        })
    }

    pub fn count(&self) -> io::Result<u64> {
        self.read(|c| c.query_row("SELECT count(*) FROM users", [], |row| row.get::<_, i64>(0)))
            .map(|n| n as u64)
    }

    pub fn has_admin(&self) -> io::Result<bool> {
        self.read(user_changes::has_admin)
    }

    /// Whether an admin exists who is not disabled.
    pub fn has_active_admin(&self) -> io::Result<bool> {
        const SQL: &str = "SELECT EXISTS (SELECT 1 FROM users WHERE admin = 1 AND disabled = 0)";
        self.read(|c| c.query_row(SQL, [], |row| row.get(0)))
    }

    /// The admins who are not disabled.
    pub fn list_active_admins(&self) -> io::Result<Vec<UserRow>> {
        const SQL: &str = "SELECT * FROM users WHERE admin = 1 AND disabled = 0";
        self.read(|c| {
            c.prepare_cached(SQL)?
                .query_map([], UserRow::read)?
                .collect()
        })
    }

    /// Up to `limit` enabled users whose expiry date is `now` or earlier.
    pub fn list_expired(&self, now: Millis, limit: u32) -> io::Result<Vec<UserRow>> {
        const SQL: &str = "SELECT * FROM users WHERE expires_at <= ?1 AND disabled = 0 LIMIT ?2";
        self.read(|c| {
            c.prepare_cached(SQL)?
                .query_map(params![now, limit], UserRow::read)?
                .collect()
        })
    }

    /// The purpose of the link with this digest; `None` if it is unknown, used or expired at `now`.
    pub fn find_link(&self, digest: &[u8; 32], now: Millis) -> io::Result<Option<LinkUse>> {
        self.read(|c| user_changes::find_link(c, digest, now))
    }

    /// The token with this digest, if it is cached.
    pub fn cached_token(&self, digest: &[u8; 32]) -> Option<Arc<PersonalAccessToken>> {
        self.token_cache.get(digest)
    }

    /// The token with this digest, even if it has expired.
    pub fn token(&self, digest: &[u8; 32]) -> io::Result<Option<Arc<PersonalAccessToken>>> {
        self.read_cached(&self.token_cache, digest, |c| {
            token_rows::find_by_digest(c, digest)
        })
    }

    /// The tokens of a user, the oldest first.
    pub fn tokens_of(&self, user: &str) -> io::Result<Vec<PersonalAccessToken>> {
        self.read(|c| token_rows::list_of_user(c, user))
    }

    /// Up to `limit` tokens that are valid at `now`, sorted by id, starting after `after`. Each comes
    /// with the email address of its owner.
    pub fn list_tokens(
        &self,
        after: &str,
        limit: u32,
        now: Millis,
    ) -> io::Result<Vec<(String, PersonalAccessToken)>> {
        let mut owned = Vec::new();
        for token in self.read(|c| token_rows::list_valid(c, after, limit, now))? {
            let owner = self.by_id(&token.user)?;
            let email = owner.map(|row| row.user.email.clone());
            owned.push((email.unwrap_or_default(), token));
        }
        Ok(owned)
    }

    /// The factors of a user, the oldest first.
    pub fn factors_of(&self, user: &str) -> io::Result<Vec<Factor>> {
        self.read(|c| factor_rows::list_of_user(c, user))
    }

    /// The last sign-in of a user, and what admins and operators last changed.
    pub fn history_of(&self, user: &str) -> io::Result<History> {
        self.read(|c| history::find(c, user))
    }

    /// Whether the user is known to have a second factor, without a look into the database.
    pub fn has_cached_second_factor(&self, user: &str) -> bool {
        self.second_factor_cache.get(user).is_some()
    }

    /// Whether the user has a confirmed passkey or authenticator app.
    pub fn has_second_factor(&self, user: &str) -> io::Result<bool> {
        let find = |c: &Connection| Ok(factor_rows::has_second_factor(c, user)?.then_some(()));
        self.read_cached(&self.second_factor_cache, user, find)
            .map(|found| found.is_some())
    }

    /// The passkey with this credential id. Its user may be disabled.
    pub fn factor_by_credential(&self, credential_id: &[u8]) -> io::Result<Option<Factor>> {
        self.read(|c| factor_rows::find_by_credential(c, credential_id))
    }

    /// The account with this subject at this issuer, if it is linked. Its user may be disabled.
    pub fn provider_account(
        &self,
        issuer: &str,
        subject: &str,
    ) -> io::Result<Option<ProviderAccount>> {
        self.read(|c| provider_rows::find(c, issuer, subject))
    }

    /// The accounts of a user at providers, the first linked one first.
    pub fn provider_accounts_of(&self, user: &str) -> io::Result<Vec<ProviderAccount>> {
        self.read(|c| provider_rows::list_of_user(c, user))
    }

    /// The accounts at all providers whose issuers begin with this scheme and a colon.
    pub fn provider_accounts_at(&self, scheme: &str) -> io::Result<Vec<ProviderAccount>> {
        self.read(|c| provider_rows::list_of_scheme(c, scheme))
    }

    /// The events that an app gets next: the oldest first, and those that have failed last.
    pub fn next_deliveries(&self, app: &str, limit: u32) -> io::Result<Vec<Delivery>> {
        self.read(|c| deliveries::list_next(c, app, limit))
    }

    /// The apps that have a webhook, sorted by name.
    pub fn backlogs(&self) -> io::Result<Vec<Backlog>> {
        self.read(deliveries::list_backlogs)
    }

    /// Deletes all tokens without the log. Only for a state that no log feeds yet, such as a
    /// restored one.
    pub fn remove_tokens(&self) -> io::Result<()> {
        let result = self
            .writer
            .lock()
            .execute("DELETE FROM tokens", [])
            .map(|_| ());
        self.token_cache.retain(|_| false);
        result.map_err(|e| database_error(&self.path, &e))
    }

    /// Deletes all one-time links. Only for a restore, because it bypasses the log.
    pub fn remove_links(&self) -> io::Result<()> {
        let result = self.writer.lock().execute("DELETE FROM links", []);
        result.map(drop).map_err(|e| database_error(&self.path, &e))
    }

    /// Writes a consistent copy to `target`, which must not exist. Neither readers nor writers wait
    /// for it.
    pub fn copy_to(&self, target: &Path) -> io::Result<()> {
        let name = target.to_str().ok_or_else(|| {
            io::Error::other(format!("{}: the path is not UTF-8", target.display()))
        })?;
        self.copier
            .lock()
            .execute("VACUUM INTO ?1", [name])
            .map(|_| ())
            .map_err(|e| database_error(&self.path, &e))
    }

    /// Makes all applied changes durable in the database file. Required before the log is purged.
    ///
    /// # Errors
    /// When the disk fails, or a reader blocked the checkpoint. The log must not be purged then.
    pub fn checkpoint(&self) -> io::Result<()> {
        let writer = self.writer.lock();
        let _reader_guards: Vec<_> = self
            .readers
            .iter()
            .chain([&self.copier])
            .map(Mutex::lock)
            .collect();
        let busy: i64 = writer
            .query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get(0))
            .map_err(|e| database_error(&self.path, &e))?;
        if busy != 0 {
            return Err(io::Error::other(format!(
                "{}: a reader blocked the checkpoint",
                self.path.display()
            )));
        }
        Ok(())
    }

    /// Reads a row from a cache, or from the database. It is cached unless users have changed
    /// meanwhile.
    fn read_cached<Q, V>(
        &self,
        cache: &ShardedMap<Q::Owned, Arc<V>>,
        key: &Q,
        query: impl FnOnce(&Connection) -> rusqlite::Result<Option<V>>,
    ) -> io::Result<Option<Arc<V>>>
    where
        Q: ToOwned + Hash + Eq + ?Sized,
        Q::Owned: Hash + Eq,
    {
        if let Some(row) = cache.get(key) {
            return Ok(Some(row));
        }
        let before = *self.version.lock();
        let Some(row) = self.read(query)?.map(Arc::new) else {
            return Ok(None);
        };
        let version = self.version.lock();
        if *version == before {
            cache.insert_bounded(key.to_owned(), row.clone(), CACHED_ROWS_MAX);
        }
        Ok(Some(row))
    }

    pub(super) fn read<T>(
        &self,
        query: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> io::Result<T> {
        let reader = self
            .readers
            .iter()
            .find_map(Mutex::try_lock)
            .unwrap_or_else(|| self.readers[0].lock());
        let result = query(&reader);
        // otherwise `try_lock` could overtake a waiting thread again and again
        MutexGuard::unlock_fair(reader);
        result.map_err(|e| database_error(&self.path, &e))
    }
}

fn open_reader(path: &Path) -> io::Result<Connection> {
    connection::open(
        path,
        OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX,
    )
    .and_then(|c| c.pragma_update(None, "cache_size", -512).map(|()| c))
    .map_err(|e| database_error(path, &e))
}

fn open_writer(path: &Path) -> rusqlite::Result<Connection> {
    connection::open(path, OpenFlags::default()).and_then(|c| {
        c.pragma_update(None, "journal_mode", "WAL")?;
        c.pragma_update(None, "synchronous", "NORMAL")?;
        c.pragma_update(None, "wal_autocheckpoint", 4_000)?;
        c.pragma_update(None, "cache_size", -2_000)?;
        c.pragma_update(None, "trusted_schema", false)?;
        Ok(c)
    })
}

fn find_user_by(c: &Connection, column: &str, value: &str) -> rusqlite::Result<Option<UserRow>> {
    c.prepare_cached(&format!("SELECT * FROM users WHERE {column} = ?1"))?
        .query_row([value], UserRow::read)
        .optional()
}

/// Adds the path to an error, and keeps the kind of a full disk. An error that the disk has not
/// caused gets its own hint, because the node would otherwise say to check the disk.
fn database_error(path: &Path, cause: &rusqlite::Error) -> io::Error {
    let kind = if cause.sqlite_error_code() == Some(ErrorCode::DiskFull) {
        io::ErrorKind::StorageFull
    } else {
        io::ErrorKind::Other
    };
    let why = format!("{}: {}", path.display(), with_extended_code(cause));
    let hint = match cause.sqlite_error_code() {
        Some(ErrorCode::OutOfMemory) => "give the node more memory",
        Some(ErrorCode::DatabaseBusy) => "close other programs that have opened this file",
        Some(ErrorCode::CannotOpen | ErrorCode::PermissionDenied | ErrorCode::ReadOnly) => {
            "check that this user can create and write files in the data directory"
        }
        _ => return io::Error::new(kind, why),
    };
    io::Error::new(kind, format!("{why}\nhint: {hint}"))
}

/// SQLite has one message for dozens of causes, such as "disk I/O error". The extended code tells
/// them apart: <https://sqlite.org/rescode.html>.
fn with_extended_code(error: &rusqlite::Error) -> String {
    match error.sqlite_extended_error_code() {
        Some(code) => format!("{error} (SQLite extended code {code})"),
        None => error.to_string(),
    }
}

/// Distinguishes a failure of the machine and the file of a newer version from a damaged file.
fn open_error(path: &Path, e: &rusqlite::Error) -> io::Error {
    use ErrorCode::{
        CannotOpen, DatabaseBusy, DatabaseLocked, DiskFull, OutOfMemory, PermissionDenied, ReadOnly,
    };
    let cause = e
        .source()
        .and_then(|cause| cause.downcast_ref::<io::Error>());
    if cause.is_some_and(|cause| cause.kind() == io::ErrorKind::Unsupported) {
        let why = format!(
            "{}: {e}\nhint: start the newer version again",
            path.display()
        );
        return io::Error::new(io::ErrorKind::Unsupported, why);
    }
    match e.sqlite_error_code() {
        Some(ErrorCode::SystemIoFailure | CannotOpen | DatabaseBusy | DatabaseLocked) => {
            database_error(path, e)
        }
        Some(DiskFull | OutOfMemory | PermissionDenied | ReadOnly) => database_error(path, e),
        _ => damaged_file(path, &with_extended_code(e)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::FactorKind;
    use crate::state::codec::Framed;

    #[test]
    fn full_database_is_reported_as_full_disk() {
        let connection = Connection::open_in_memory().expect("open a database");
        let full = connection.execute_batch("PRAGMA max_page_count = 1; CREATE TABLE t (a)");
        let error = open_error(Path::new("users.db"), &full.expect_err("exceed the limit"));
        assert_eq!(error.kind(), io::ErrorKind::StorageFull, "{error}");
    }

    #[test]
    fn errors_have_extended_code_and_fitting_hint() {
        let message_of = |code| {
            let cause = rusqlite::ffi::Error::new(code);
            let cause = rusqlite::Error::SqliteFailure(cause, Some("it failed".into()));
            open_error(Path::new("users.db"), &cause).to_string()
        };
        assert_eq!(
            message_of(rusqlite::ffi::SQLITE_IOERR_FSYNC),
            "users.db: it failed (SQLite extended code 1034)"
        );
        assert_eq!(
            message_of(rusqlite::ffi::SQLITE_CORRUPT_INDEX),
            "users.db is damaged: it failed (SQLite extended code 779)"
        );
        assert_eq!(
            message_of(rusqlite::ffi::SQLITE_NOMEM),
            "users.db: it failed (SQLite extended code 7)\nhint: give the node more memory"
        );
    }

    #[test]
    fn copy_does_not_wait_for_readers() {
        let dir = tempfile::tempdir().expect("create a directory");
        let users = Users::open(&dir.path().join("users.db")).expect("open the database");
        users.mark_applied(7).expect("store the applied index");
        let reader_guards: Vec<_> = users.readers.iter().map(Mutex::lock).collect();
        let copy = dir.path().join("copy.db");
        let (sender, result) = std::sync::mpsc::channel();
        std::thread::scope(|threads| {
            threads.spawn(|| sender.send(users.copy_to(&copy)).expect("send the result"));
            let result = result.recv_timeout(std::time::Duration::from_secs(30));
            drop(reader_guards);
            result
                .expect("copy while the readers are locked")
                .expect("copy the database");
        });
        assert_eq!(Users::open(&copy).expect("open the copy").applied(), 7);
    }

    #[test]
    fn known_second_factor_ends_with_the_factor() {
        let dir = tempfile::tempdir().expect("create a directory");
        let users = Users::open(&dir.path().join("users.db")).expect("open the database");
        let user = || "ada".to_owned();
        let app = Factor {
            id: "t1".into(),
            user: user(),
            name: "phone".into(),
            created_at: 1_000,
            last_used: None,
            confirmed: false,
            is_optional: false,
            recovery_codes_id: String::new(),
            kind: FactorKind::Totp {
                sealed_seed: vec![1],
            },
        };
        let remove = || UserChange::RemoveFactors {
            user: user(),
            id: None,
        };
        let steps = [
            (UserChange::Add(crate::state::tests::new_user("ada")), false),
            (
                UserChange::AddFactor {
                    factor: Framed(app.clone()),
                    max: 2,
                },
                false,
            ),
            (UserChange::ConfirmFactors { user: user() }, true),
            (remove(), false),
            (
                UserChange::AddFactor {
                    factor: Framed(Factor {
                        confirmed: true,
                        ..app
                    }),
                    max: 2,
                },
                true,
            ),
            (UserChange::Together(vec![remove()]), false),
        ];
        for (index, (change, expected)) in (1..).zip(&steps) {
            users
                .apply(&[(index, 0, change)], 0)
                .expect("apply the change");
            assert!(!users.has_cached_second_factor("ada"), "{change:?}");
            assert_eq!(
                users.has_second_factor("ada").expect("read the factors"),
                *expected,
                "{change:?}"
            );
            assert_eq!(
                users.has_cached_second_factor("ada"),
                *expected,
                "{change:?}"
            );
        }
    }

    #[test]
    fn flipped_bits_in_tables_and_indexes_are_detected() {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("users.db");
        let users = Users::open(&path).expect("open the database");
        users
            .apply(
                &[(1, 0, &UserChange::Add(crate::state::tests::new_user("ada")))],
                0,
            )
            .expect("add the user");
        users.checkpoint().expect("write the checkpoint");
        drop(users);
        let intact = std::fs::read(&path).expect("read the database file");
        let address = b"ada@example.com";
        let offsets: Vec<usize> = (0..intact.len())
            .filter(|at| intact[*at..].starts_with(address))
            .collect();
        assert_eq!(
            offsets.len(),
            3,
            "the frame, its column and the index contain it"
        );
        for offset in offsets {
            let mut damaged = intact.clone();
            damaged[offset] ^= 2;
            std::fs::write(&path, damaged).expect("write the damaged file");
            let error = Users::open(&path).err().expect("reject the damaged file");
            assert_eq!(
                error.kind(),
                io::ErrorKind::InvalidData,
                "{offset}: {error}"
            );
        }
    }

    #[test]
    fn data_of_newer_version_is_not_taken_for_damage() {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("users.db");
        drop(Users::open(&path).expect("create the database"));
        let c = Connection::open(&path).expect("open the file");
        c.execute_batch("CREATE TABLE passkeys (id TEXT); INSERT INTO passkeys VALUES ('a')")
            .expect("add a table");
        drop(c);
        let error = Users::open(&path).err().expect("refuse the file");
        assert_eq!(error.kind(), io::ErrorKind::Unsupported, "{error}");
        assert!(
            error
                .to_string()
                .contains("the table passkeys is from a newer version\nhint: "),
            "{error}"
        );
    }
}
