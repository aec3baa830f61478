//! App keys: which keys an app may access. It has either prefixes or a namespace.
//!
//! Both are stored and sent as one string of bytes: a prefix on each line, or a NUL byte and the name of
//! the namespace. So the structs that contain them need not grow.

use std::sync::Arc;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::key::Database;

/// No prefix contains it.
const SEPARATOR: u8 = b'\n';
/// No prefix begins with it.
pub(crate) const NAMESPACE_MARK: u8 = 0;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum AppKeys {
    /// The keys of the unnamed keyspace that begin with one of these.
    Prefixes(KeyPrefixes),
    /// All keys in the namespace with this name.
    Namespace(Arc<str>),
}

/// One or more prefixes. The default is the empty prefix, which covers all keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyPrefixes(Vec<u8>);

/// What a client without an app may access: the whole unnamed keyspace.
pub static ALL_UNNAMED_KEYS: AppKeys = AppKeys::Prefixes(KeyPrefixes(Vec::new()));
static EMPTY_PREFIX: KeyPrefixes = KeyPrefixes(Vec::new());

impl AppKeys {
    pub fn namespace(&self) -> Option<&str> {
        match self {
            Self::Prefixes(_) => None,
            Self::Namespace(name) => Some(name),
        }
    }

    /// The prefixes within the app's own databases; in a namespace, that is the empty prefix.
    pub fn prefixes(&self) -> &KeyPrefixes {
        match self {
            Self::Prefixes(prefixes) => prefixes,
            Self::Namespace(_) => &EMPTY_PREFIX,
        }
    }

    /// Whether the key `raw` in this database is one of them.
    pub fn covers(&self, db: Database<'_>, raw: &[u8]) -> bool {
        db.namespace == self.namespace() && self.prefixes().covers(raw)
    }

    /// Whether any key is one of both.
    pub fn overlaps(&self, other: &Self) -> bool {
        let covers_any = |one: &Self, other: &Self| {
            let mut prefixes = other.prefixes().iter();
            prefixes.any(|prefix| one.prefixes().covers(prefix))
        };
        self.namespace() == other.namespace()
            && (covers_any(self, other) || covers_any(other, self))
    }

    /// The length of the longest prefix that the key `raw` in this database has; `None` if it is not one of them.
    pub fn prefix_len_of(&self, db: Database<'_>, raw: &[u8]) -> Option<usize> {
        let prefixes = self.prefixes().iter();
        let found =
            prefixes.filter(|prefix| db.namespace == self.namespace() && raw.starts_with(prefix));
        found.map(<[u8]>::len).max()
    }

    /// The lines of the stored form: each prefix, or one line for the namespace.
    pub(crate) fn to_lines(&self) -> Vec<Vec<u8>> {
        match self {
            Self::Prefixes(prefixes) => prefixes.iter().map(<[u8]>::to_vec).collect(),
            Self::Namespace(name) => vec![[&[NAMESPACE_MARK], name.as_bytes()].concat()],
        }
    }
}

impl KeyPrefixes {
    /// Whether this is the empty prefix.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The prefixes, in the order in which the operator named them. There is at least one.
    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        self.0.split(|byte| *byte == SEPARATOR)
    }

    /// Whether a key begins with one of the prefixes.
    pub fn covers(&self, raw: &[u8]) -> bool {
        self.iter().any(|prefix| raw.starts_with(prefix))
    }

    pub fn contains(&self, prefix: &[u8]) -> bool {
        self.iter().any(|own| own == prefix)
    }
}

/// Reads a prefix from each line.
impl From<&str> for KeyPrefixes {
    fn from(lines: &str) -> Self {
        Self(lines.into())
    }
}

/// Reads a prefix from each line.
impl From<&str> for AppKeys {
    fn from(lines: &str) -> Self {
        Self::Prefixes(lines.into())
    }
}

impl Serialize for AppKeys {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Prefixes(prefixes) => serializer.serialize_bytes(&prefixes.0),
            Self::Namespace(_) => serializer.serialize_bytes(&self.to_lines()[0]),
        }
    }
}

impl<'de> Deserialize<'de> for AppKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes: Vec<u8> = serde_bytes::deserialize(deserializer)?;
        let Some(name) = bytes.strip_prefix(&[NAMESPACE_MARK]) else {
            return Ok(Self::Prefixes(KeyPrefixes(bytes)));
        };
        let name = str::from_utf8(name).map_err(D::Error::custom)?;
        Ok(Self::Namespace(name.into()))
    }
}
