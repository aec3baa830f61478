//! Scope: what one client sees of the keyspace: its database, and the keys of its app.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::number::parse_int;
use super::reply::{Reply, errors};
use crate::state::app_keys::ALL_UNNAMED_KEYS;
use crate::state::{AppKeys, Database, Key};

pub const DATABASES: u8 = sojourn_base::limits::REDIS_DATABASES;

/// Most bytes of a key that an error repeats.
const SHOWN_KEY_BYTES_MAX: usize = 128;

/// The client's view: its database, its app and the settings for sessions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    /// The number of the selected database. Only [`Scope::database`] says whose it is.
    pub db: u8,
    /// The client's app; `None` for clients with the password that opens the unnamed keyspace.
    pub app: Option<AppScope>,
    /// Shared, because each write copies the scope.
    pub session_prefix: Arc<str>,
    /// How long a tombstone stays after an app's own `DEL` of an Express session, milliseconds.
    pub delete_guard_ms: i64,
}

impl Scope {
    /// The keys that the client may access.
    pub fn keys(&self) -> &AppKeys {
        self.app.as_ref().map_or(&ALL_UNNAMED_KEYS, |app| &app.keys)
    }

    pub fn namespace(&self) -> Option<&str> {
        self.keys().namespace()
    }

    /// The selected database.
    pub fn database(&self) -> Database<'_> {
        self.database_at(self.db)
    }

    /// The client's database with this number.
    pub fn database_at(&self, number: u8) -> Database<'_> {
        Database {
            namespace: self.namespace(),
            number,
        }
    }

    /// The internal key for the key `raw` of the selected database.
    pub fn key(&self, raw: &[u8]) -> Key {
        Key::in_database(self.database(), raw)
    }

    /// Name of the client's app; `""` if it has none.
    pub fn app_name(&self) -> &str {
        self.app.as_ref().map_or("", |app| &app.name)
    }

    /// Whether this is the Redis import.
    pub fn is_import(&self) -> bool {
        is_import_name(self.app_name().as_bytes())
    }

    /// Whether the client may name this key in its own databases.
    pub fn may_access(&self, raw: &[u8]) -> bool {
        self.keys().prefixes().covers(raw)
    }

    /// Checks that the client may access all these keys.
    ///
    /// # Errors
    /// `NOPERM` as in Redis, followed by the first refused key and the prefixes of the app. Libraries
    /// add prefixes of their own, so developers often do not know the key.
    pub fn check_access(&self, keys: &[impl AsRef<[u8]>]) -> Result<(), Reply> {
        let mut keys = keys.iter().map(AsRef::as_ref);
        let Some(refused) = keys.find(|raw| !self.may_access(raw)) else {
            return Ok(());
        };
        let shown = refused[..refused.len().min(SHOWN_KEY_BYTES_MAX)].escape_ascii();
        let quote = |prefix: &[u8]| format!("'{}'", prefix.escape_ascii());
        let prefixes: Vec<String> = self.keys().prefixes().iter().map(quote).collect();
        Err(Reply::err(format!(
            "NOPERM this user has no permissions to access one of the keys used as arguments: '{shown}' does not begin \
             with {}",
            prefixes.join(" or ")
        )))
    }
}

/// App name under which the Redis import writes if an operator vouches for its users. No real app
/// can have it.
pub const IMPORT_APP_NAME: &str = "import";
/// App name under which it writes otherwise. The space keeps it from real apps.
const UNTRUSTED_IMPORT_NAME: &str = "an import";

pub(crate) fn is_import_name(app: &[u8]) -> bool {
    app == IMPORT_APP_NAME.as_bytes() || app == UNTRUSTED_IMPORT_NAME.as_bytes()
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppScope {
    pub name: String,
    pub keys: AppKeys,
    /// Whether forward-auth and profiles accept the user that the app writes into a session.
    pub may_sign_in: bool,
    /// Percent of `memory_max` that the app's entries may use.
    pub share: u8,
}

impl AppScope {
    /// The Redis import, into the unnamed keyspace. Its name marks what it writes, so that another
    /// import does not undo what apps have done since.
    pub fn of_import(may_sign_in: bool) -> Self {
        let name = if may_sign_in {
            IMPORT_APP_NAME
        } else {
            UNTRUSTED_IMPORT_NAME
        };
        Self {
            name: name.to_owned(),
            keys: ALL_UNNAMED_KEYS.clone(),
            may_sign_in,
            share: 100,
        }
    }
}

/// The database that a `SELECT` names; `None` for any other command.
pub fn parse_select(call: &[Bytes]) -> Option<Result<u8, Reply>> {
    let [name, index] = call else { return None };
    if !name.eq_ignore_ascii_case(b"select") {
        return None;
    }
    let Some(index) = parse_int(index) else {
        return Some(Err(errors::not_an_integer()));
    };
    if i32::try_from(index).is_err() {
        return Some(Err(Reply::err(
            "ERR value is out of range, value must between -2147483648 and 2147483647",
        )));
    }
    let db = u8::try_from(index).ok().filter(|db| *db < DATABASES);
    Some(db.ok_or_else(|| Reply::err("ERR DB index is out of range")))
}

#[cfg(any(test, feature = "test-helpers"))]
impl Scope {
    /// The scope of a client with access to all keys.
    pub fn of_admin() -> Self {
        Self {
            db: 0,
            app: None,
            session_prefix: "sess:".into(),
            delete_guard_ms: 0,
        }
    }

    pub fn of_app(name: &str, prefix: &str) -> Self {
        Self::with_keys(name, prefix.into())
    }

    pub fn of_namespace(name: &str) -> Self {
        Self::with_keys(name, AppKeys::Namespace(name.into()))
    }

    fn with_keys(name: &str, keys: AppKeys) -> Self {
        let app = AppScope {
            name: name.into(),
            keys,
            may_sign_in: false,
            share: 50,
        };
        Self {
            app: Some(app),
            ..Self::of_admin()
        }
    }
}
