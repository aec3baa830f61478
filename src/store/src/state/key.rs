//! Key: the name under which an entry is stored.
//!
//! Keys are arbitrary bytes. Those that begin with a NUL byte are internal: no client can name one,
//! so apps can neither read nor overwrite session epochs, attempt counters and settings. The
//! exception are apps' keys in databases other than 0, or with a leading NUL, which are stored
//! behind `DATABASE_PREFIX`, and those in a namespace, which are stored behind `NAMESPACE_PREFIX`.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smallvec::SmallVec;

pub(super) const EPOCH_PREFIX: &str = "\0epoch:";

/// Prefix of the keys of apps' credentials.
pub(super) const APP_PREFIX: &str = "\0app:";

/// Prefix of the keys of mails that wait to be sent.
pub(super) const MAIL_PREFIX: &str = "\0mail:";

/// Prefix of the keys of grants.
pub(super) const GRANT_PREFIX: &str = "\0grant:";

/// Prefix of the keys that record which imported keys an app has deleted.
const ENDED_IMPORT_PREFIX: &str = "\0ended-import:";

/// Prefix of the keys of bars. The key of the revoked session follows.
const BAR_PREFIX: &str = "\0bar:";

/// Prefix of the records of connectors' lanes. The lane's ID follows, then the name of the app.
const LANE_PREFIX: &str = "\0lane:";

/// Prefix of the keys of stored scripts and their lists. The name of the app follows, then a NUL byte.
pub(super) const SCRIPT_PREFIX: &str = "\0script:";

/// Prefix of the keys of script bundles.
const SCRIPTS_KEY: &str = "\0setting:scripts";

const CACHE_RULES_KEY: &str = "\0setting:cache_rules";

/// Prefix of the markers of imports to whose keys no app has written. The namespace follows, then a colon, then the
/// prefix of these keys.
pub(super) const UNTOUCHED_IMPORT_PREFIX: &str = "\0setting:untouched-import:";

/// Prefix of the parts of [deferred changes](super::deferred). The encoded keys of the app follow, then the number of the
/// part.
pub(super) const DEFERRED_PREFIX: &str = "\0setting:deferred:";

/// Prefix of apps' keys that are in another database than 0 or begin with a NUL byte. The number of
/// the database follows in one byte.
const DATABASE_PREFIX: &[u8] = b"\0db:";

/// Prefix of the keys in namespaces. The name follows, then a NUL byte, then the number of the
/// database in one byte.
const NAMESPACE_PREFIX: &[u8] = b"\0ns:";

/// The random ID of a connector's lane.
pub type LaneId = [u8; 16];

/// A database of the Redis port. Each namespace has its own sixteen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Database<'a> {
    /// The name of the app that owns it; `None` in the unnamed keyspace, which apps with prefixes
    /// share with Sojourn's own sessions.
    pub namespace: Option<&'a str>,
    pub number: u8,
}

impl Database<'static> {
    /// Where Sojourn keeps its own sessions.
    pub const DEFAULT: Self = Self::unnamed(0);

    pub const fn unnamed(number: u8) -> Self {
        Self {
            namespace: None,
            number,
        }
    }
}

impl Database<'_> {
    /// Whether the key that an app calls `raw` is stored under just these bytes.
    pub(crate) fn stores_unchanged(self, raw: &[u8]) -> bool {
        self == Database::DEFAULT && raw.first() != Some(&0)
    }
}

/// An entry's key. Cheap to clone.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Key(Arc<[u8]>);

impl Key {
    pub fn new(bytes: impl AsRef<[u8]>) -> Self {
        Self(Arc::from(bytes.as_ref()))
    }

    /// The key of the session `sid` under `prefix`.
    pub fn session(prefix: &str, sid: &str) -> Self {
        Self::with_prefix(prefix, sid)
    }

    pub fn epoch(user: &str) -> Self {
        Self::with_prefix(EPOCH_PREFIX, user)
    }

    /// The user whose session epoch this key stores; `None` for other keys.
    pub fn epoch_user(&self) -> Option<&str> {
        std::str::from_utf8(self.0.strip_prefix(EPOCH_PREFIX.as_bytes())?).ok()
    }

    pub fn setting(name: &str) -> Self {
        Self::with_prefix("\0setting:", name)
    }

    /// The key of the setting with the [`SessionRules`](super::SessionRules).
    pub fn session_rules() -> Self {
        Self::setting("session_rules")
    }

    /// The key of the setting that says by which revision of these rules all entries have been judged.
    pub fn judged_revision() -> Self {
        Self::setting("judged_revision")
    }

    /// The key of the setting with each app's [`CacheRule`](super::CacheRule).
    pub fn cache_rules() -> Self {
        Self::new(CACHE_RULES_KEY)
    }

    pub fn is_cache_rules(&self) -> bool {
        *self.0 == *CACHE_RULES_KEY.as_bytes()
    }

    /// The key of the setting that says which node makes backups, and what became of the last one.
    pub fn backup_duty() -> Self {
        Self::setting("backup")
    }

    /// The key under which a backup has the last start of the node that made it. No running cluster uses it.
    pub fn last_start() -> Self {
        Self::setting("last_start")
    }

    /// The key of the setting that says which problems the admins were told about.
    pub fn alerts() -> Self {
        Self::setting("alerts")
    }

    /// The key of one of an app's stored scripts, or of a list of them.
    pub fn script(app: &str, name: &[u8]) -> Self {
        let parts = [SCRIPT_PREFIX.as_bytes(), app.as_bytes(), b"\0", name];
        Self::new(SmallVec::<u8, 128>::from_iter(
            parts.into_iter().flatten().copied(),
        ))
    }

    /// The key that locks all scripts of an app, and has its [bundle](crate::migrate::script_bundle) if there is one.
    /// `""` stands for clients without an app, which see all keys.
    pub fn scripts(app: &str) -> Self {
        if app.is_empty() {
            Self::new(SCRIPTS_KEY)
        } else {
            Self::with_prefix(SCRIPTS_KEY, format!(":{app}"))
        }
    }

    /// The app whose scripts this key stores; `None` for other keys.
    pub fn scripts_app(&self) -> Option<&str> {
        let rest = self.0.strip_prefix(SCRIPTS_KEY.as_bytes())?;
        std::str::from_utf8(rest.trim_prefix(b":")).ok()
    }

    /// The key of an attempt counter: `kind` is `account`, `address`, …; `id` says which one.
    pub fn attempts(kind: &str, id: &str) -> Self {
        Self::with_prefix(&format!("\0tries:{kind}:"), id)
    }

    /// Whether this is the attempt counter of a browser that signed in to the account before.
    pub(crate) fn is_for_known_browser(&self) -> bool {
        self.0.starts_with(b"\0tries:device:")
    }

    /// The key that records the use of a token or a code, which is identified by its digest.
    pub fn used(digest: &[u8; 32]) -> Self {
        Self::with_prefix("\0used:", digest)
    }

    /// The key of a mail that waits to be sent.
    pub fn mail(id: &str) -> Self {
        Self::with_prefix(MAIL_PREFIX, id)
    }

    /// The id in the key of a mail; `None` for other keys.
    pub fn mail_id(&self) -> Option<&str> {
        std::str::from_utf8(self.0.strip_prefix(MAIL_PREFIX.as_bytes())?).ok()
    }

    /// The key of a grant: what an app may do for a user who signed in there.
    pub fn grant(id: &str) -> Self {
        Self::with_prefix(GRANT_PREFIX, id)
    }

    /// The id in the key of a grant; `None` for other keys.
    pub fn grant_id(&self) -> Option<&str> {
        std::str::from_utf8(self.0.strip_prefix(GRANT_PREFIX.as_bytes())?).ok()
    }

    /// The key that stores how many uses a join token has left. `key` is the token's public key.
    pub fn join_token(key: &[u8; 32]) -> Self {
        Self::with_prefix("\0join:", key)
    }

    /// The key of the record of what an app last wrote in a connector's lane.
    pub fn lane(id: &LaneId, app: &str) -> Self {
        Self::with_prefix(LANE_PREFIX, [id, app.as_bytes()].concat())
    }

    pub fn is_lane(&self) -> bool {
        lane_app(&self.0).is_some()
    }

    /// The key that records that an app has deleted the imported entry with this key.
    pub fn ended_import(imported: &Self) -> Self {
        Self::with_prefix(ENDED_IMPORT_PREFIX, imported.as_bytes())
    }

    /// The key of the bar that the revocation of the session with this key has left.
    pub fn bar(session: &Self) -> Self {
        Self::with_prefix(BAR_PREFIX, session.as_bytes())
    }

    /// The key of an app's count of [`DroppedSignIns`](super::DroppedSignIns). Clients without an app have the name `""`.
    pub fn dropped_sign_ins(app: &str) -> Self {
        Self::with_prefix("\0dropped-sign-ins:", app)
    }

    /// The key that exists while the app with this namespace and prefix may have sessions in its SQL database.
    pub(crate) fn sessions_in_sql(namespace: Option<&str>, prefix: &[u8]) -> Self {
        let start = format!("\0sql-sessions:{}:", namespace.unwrap_or_default());
        Self::with_prefix(&start, prefix)
    }

    /// The name of the setting whose stamp says when a revocation has last left unreadable sessions in an app.
    pub fn name_unread_revocation(app: &str) -> String {
        format!("unread-revocation:{app}")
    }

    /// The key of the setting that says from which servers keys were imported into a namespace.
    pub fn import_sources(namespace: Option<&str>) -> Self {
        Self::setting(&format!("imports:{}", namespace.unwrap_or_default()))
    }

    /// The key of the setting that says which moves into a namespace are finished.
    pub fn finished_imports(namespace: Option<&str>) -> Self {
        let namespace = namespace.unwrap_or_default();
        Self::setting(&format!("finished-imports:{namespace}"))
    }

    /// The marker that exists from the start of an import until an app writes a key with this prefix.
    pub fn untouched_import(namespace: Option<&str>, prefix: &str) -> Self {
        let namespace = namespace.unwrap_or_default();
        Self::new(format!("{UNTOUCHED_IMPORT_PREFIX}{namespace}:{prefix}"))
    }

    /// The key of a part of a deferred change.
    pub(super) fn deferred(encoded_app_keys: &[u8], number: u32) -> Self {
        let rest = [encoded_app_keys, &number.to_be_bytes()].concat();
        Self::with_prefix(DEFERRED_PREFIX, rest)
    }

    pub(super) fn is_deferred(&self) -> bool {
        self.0.starts_with(DEFERRED_PREFIX.as_bytes())
    }

    /// The key that an app calls `raw` in database `db`.
    pub fn in_database(db: Database<'_>, raw: &[u8]) -> Self {
        if db.stores_unchanged(raw) {
            return Self::new(raw);
        }
        let mut bytes = SmallVec::<u8, 128>::new();
        match db.namespace {
            Some(name) => {
                bytes.extend_from_slice_copy(NAMESPACE_PREFIX);
                bytes.extend_from_slice_copy(name.as_bytes());
                bytes.push(0);
            }
            None => bytes.extend_from_slice_copy(DATABASE_PREFIX),
        }
        bytes.push(db.number);
        bytes.extend_from_slice_copy(raw);
        Self(Arc::from(&*bytes))
    }

    /// The key of an app's credentials.
    pub fn app(name: &str) -> Self {
        Self::with_prefix(APP_PREFIX, name)
    }

    fn with_prefix(prefix: &str, rest: impl AsRef<[u8]>) -> Self {
        let mut bytes = SmallVec::<u8, 128>::from(prefix.as_bytes());
        bytes.extend_from_slice_copy(rest.as_ref());
        Self(Arc::from(&*bytes))
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Whether this key is internal. Clients cannot name internal keys.
    pub fn is_internal(&self) -> bool {
        is_internal(&self.0)
    }
}

/// Whether the key with these bytes is internal.
pub(super) fn is_internal(key: &[u8]) -> bool {
    key.first() == Some(&0)
        && !key.starts_with(DATABASE_PREFIX)
        && !key.starts_with(NAMESPACE_PREFIX)
}

/// The key whose deletion this key records ([`Key::ended_import`]); `None` for other keys.
pub fn ended_import(key: &[u8]) -> Option<&[u8]> {
    key.strip_prefix(ENDED_IMPORT_PREFIX.as_bytes())
}

/// The key that a bar or the record of an import is about; any other key itself.
pub(super) fn subject_of(key: &[u8]) -> &[u8] {
    let barred = || key.strip_prefix(BAR_PREFIX.as_bytes());
    ended_import(key).or_else(barred).unwrap_or(key)
}

/// The app in the key of a lane's record ([`Key::lane`]); `None` for other keys.
pub(super) fn lane_app(key: &[u8]) -> Option<&[u8]> {
    let rest = key.strip_prefix(LANE_PREFIX.as_bytes())?;
    rest.get(size_of::<LaneId>()..)
}

/// The database of an app's key, and the app's own name for it; `None` for internal keys.
pub fn split_database(key: &[u8]) -> Option<(Database<'_>, &[u8])> {
    if key.first() != Some(&0) {
        return Some((Database::DEFAULT, key));
    }
    let (namespace, rest) = match key.strip_prefix(NAMESPACE_PREFIX) {
        Some(rest) => {
            let end = rest.iter().position(|byte| *byte == 0)?;
            (Some(str::from_utf8(&rest[..end]).ok()?), &rest[end + 1..])
        }
        None => (None, key.strip_prefix(DATABASE_PREFIX)?),
    };
    let (&number, raw) = rest.split_first()?;
    Some((Database { namespace, number }, raw))
}

/// Lets maps find a `Key` by its bytes.
impl std::borrow::Borrow<[u8]> for Key {
    fn borrow(&self) -> &[u8] {
        &self.0
    }
}

/// Prints only the length: the keys of sessions are secrets.
impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Key({} bytes)", self.0.len())
    }
}

impl Serialize for Key {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serde_bytes::serialize(&*self.0, serializer)
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes: Cow<'de, [u8]> = serde_bytes::deserialize(deserializer)?;
        Ok(Self(Arc::from(&*bytes)))
    }
}
