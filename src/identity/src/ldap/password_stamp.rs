//! Password stamp: what an account remembers of its password in the directory, to notice a new one.
//!
//! A stamp has the time of the last change as the directory writes it, such as `20240131120000Z`, and a short
//! keyed digest of `userPassword`. Either may be missing. `entryCSN` and `modifyTimestamp` are no substitute,
//! because a wrong password moves them too.
//!
//! The digest depends on the data key, which survives a new cluster secret and a restore. Whoever has that key
//! also has `bind_password`, and so could read `userPassword` itself.

use std::fmt;

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::hex;

use super::dialects::{from_windows_ticks, parse_generalized};

/// Active Directory's `pwdLastSet` after an admin has reset a password. The time of the reset is unknown.
const RESET_TIME: &str = "0";
/// Separates the time, the id of the key and the digest in `User::password_stamp`. No time contains it.
const SEPARATOR: char = '\n';
/// Enough to notice a change, and too few to find the salt of a hash.
const DIGEST_BYTES: usize = 4;
/// A value with one of these schemes names a password in another system, and stays when that one changes.
const DELEGATING_SCHEMES: [&str; 5] = ["{SASL}", "{KERBEROS}", "{K5KEY}", "{RADIUS}", "{UNIX}"];

/// What an entry shows of its password.
#[derive(Debug, Clone, Default)]
pub(super) struct ShownPassword {
    /// The time of the last change, such as `pwdChangedTime`; empty if the entry shows none.
    pub time: String,
    /// Whether only an optional feature of the server writes `time`, so that it may be left from a migration.
    pub may_be_leftover: bool,
    pub value: PasswordValue,
}

/// What an entry shows of `userPassword`.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum PasswordValue {
    /// `bind_dn` may not read it, or the entry has none.
    #[default]
    Hidden,
    /// A hash of all values. It has no key, so it must never be stored or printed.
    Read([u8; 32]),
    /// The same if another system has the password, as with `{SASL}ada@EXAMPLE.COM`.
    Delegated([u8; 32]),
}

impl fmt::Debug for PasswordValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordValue")
    }
}

impl PasswordValue {
    pub fn of(values: &[Vec<u8>]) -> Self {
        if values.is_empty() {
            return Self::Hidden;
        }
        // the values of an attribute have no order
        let mut hashes: Vec<[u8; 32]> = values
            .iter()
            .map(|value| Sha256::digest(value).into())
            .collect();
        hashes.sort_unstable();
        let hash = Sha256::digest(hashes.concat()).into();
        if values.iter().any(|value| is_delegating(value)) {
            return Self::Delegated(hash);
        }
        Self::Read(hash)
    }

    /// The value of an entry that is known to have no password.
    pub fn none() -> Self {
        Self::Read([0; 32])
    }
}

fn is_delegating(value: &[u8]) -> bool {
    DELEGATING_SCHEMES.iter().any(|scheme| {
        let start = value.get(..scheme.len()).unwrap_or_default();
        start.eq_ignore_ascii_case(scheme.as_bytes())
    })
}

#[derive(Clone, PartialEq, Eq)]
struct KeyedDigest {
    /// Digests with different keys cannot be compared, as after the loss of the data key.
    key_id: String,
    value: String,
}

impl KeyedDigest {
    /// `subject` is the entry's stable ID. With it, equal passwords have different digests.
    fn new(key: &[u8; 32], subject: &str, hash: &[u8; 32]) -> Self {
        let sign = |parts: &[&[u8]]| {
            let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
            let tag = mac.chain_update(parts.concat()).finalize().into_bytes();
            hex::encode(&tag[..DIGEST_BYTES])
        };
        Self {
            key_id: sign(&[b"ldap key id"]),
            value: sign(&[b"ldap password", hash, subject.as_bytes()]),
        }
    }
}

struct Stamp<'a> {
    time: &'a str,
    digest: Option<KeyedDigest>,
}

impl<'a> Stamp<'a> {
    fn parse(text: &'a str) -> Self {
        let (time, rest) = text.split_once(SEPARATOR).unwrap_or((text, ""));
        let digest = rest.split_once(SEPARATOR).map(|(id, value)| KeyedDigest {
            key_id: id.to_owned(),
            value: value.to_owned(),
        });
        Self { time, digest }
    }

    /// Whether both have the same digest; `None` if they have none that can be compared.
    fn has_digest_of(&self, other: &Stamp<'_>) -> Option<bool> {
        let (own, other) = self.digest.as_ref().zip(other.digest.as_ref())?;
        (own.key_id == other.key_id).then(|| own.value == other.value)
    }
}

impl fmt::Display for Stamp<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.time)?;
        match &self.digest {
            Some(KeyedDigest { key_id, value }) => {
                write!(f, "{SEPARATOR}{key_id}{SEPARATOR}{value}")
            }
            None => Ok(()),
        }
    }
}

/// Compares what entries show of their passwords with the stamps of their accounts.
#[derive(Default)]
pub(super) struct PasswordWatch {
    /// The data key; `None` until the cluster's upgrade is complete.
    pub key: Option<[u8; 32]>,
    /// The date on which the last complete sync began.
    pub synced_at: Option<Millis>,
    /// Whether the server showed no time of any password change at the last sync.
    pub lacked_times: bool,
    /// Whether the last sync knew that the server writes a time whenever a password changes.
    pub maintained_times: bool,
}

/// The result of comparing one entry with the stamp of its account.
pub(super) struct Comparison {
    /// Whether the password has changed, so that the user must be signed out.
    pub is_changed: bool,
    /// Whether the server, if it lags, may have missed the last change that the account knows of.
    pub may_be_outdated: bool,
    /// The stamp that the account should have.
    pub stamp: String,
}

impl PasswordWatch {
    /// Compares the stamp `known` with the entry that has the stable ID `subject`.
    ///
    /// What a server begins or ceases to show is no change.
    pub fn compare(&self, known: &str, shown: &ShownPassword, subject: &str) -> Comparison {
        let known = Stamp::parse(known);
        let shown = Stamp {
            time: &shown.time,
            digest: match (shown.value, &self.key) {
                (PasswordValue::Read(hash) | PasswordValue::Delegated(hash), Some(key)) => {
                    Some(KeyedDigest::new(key, subject, &hash))
                }
                (PasswordValue::Hidden, _) | (_, None) => None,
            },
        };
        let has_same_digest = shown.has_digest_of(&known);
        let is_later = match (known.time, shown.time) {
            (_, "") => false,
            ("", first) => has_same_digest != Some(true) && self.is_recent(first),
            // times of equal length sort as texts, and `RESET_TIME` has another length
            (old, new) => new.len() != old.len() || new > old,
        };
        let is_changed = is_later || has_same_digest == Some(false);
        let is_digest_in_doubt = match has_same_digest {
            Some(is_same) => !is_same,
            None => known.digest.is_some() && shown.digest.is_none() && shown.time.is_empty(),
        };
        Comparison {
            is_changed,
            may_be_outdated: may_be_older(shown.time, known.time)
                || (is_digest_in_doubt && !is_later),
            stamp: if is_changed {
                shown.to_string()
            } else {
                self.merge(known, shown).to_string()
            },
        }
    }

    /// The stamp of an unchanged password, with all that is known about it.
    fn merge<'a>(&self, known: Stamp<'a>, shown: Stamp<'a>) -> Stamp<'a> {
        // without times, only the old digest reveals a change once `userPassword` is shown again
        let kept_digest = known.digest.filter(|_| self.lacked_times);
        Stamp {
            time: if known.time.is_empty() {
                shown.time
            } else {
                known.time
            },
            digest: shown.digest.or(kept_digest),
        }
    }

    /// Whether the first time that an entry shows is that of a change since the last sync.
    ///
    /// `ppolicy` writes none before the first change. An older time was merely hidden until now.
    fn is_recent(&self, time: &str) -> bool {
        let changed_at = match time.parse::<i64>() {
            Ok(ticks) => Some(from_windows_ticks(ticks)),
            Err(_) => parse_generalized(time),
        };
        // times have whole seconds. A server that has shown some hid none, but its clock may be behind.
        let margin_ms = if self.lacked_times { 1_000 } else { DAY_MS };
        let dates = changed_at.zip(self.synced_at);
        dates.is_none_or(|(changed_at, synced_at)| changed_at >= synced_at - margin_ms)
    }

    /// Whether this entry's time is a reason to believe that the server writes one at every password change.
    ///
    /// An old time may have been copied from another server, so it only upholds what a new one has shown.
    pub fn proves_maintained_times(&self, shown: &ShownPassword, now: Millis) -> bool {
        let new_since = self.synced_at.unwrap_or(now) - DAY_MS;
        let is_new = parse_generalized(&shown.time).is_some_and(|time| time >= new_since);
        shown.may_be_leftover && (is_new || self.maintained_times)
    }

    /// Whether a sync would notice the next change of this entry's password. `known` is its account's stamp.
    ///
    /// `expects_time` says that the server shows a time from an entry's first change on.
    pub fn covers(&self, known: &str, shown: &ShownPassword, expects_time: bool) -> bool {
        match shown.value {
            PasswordValue::Delegated(_) => false,
            PasswordValue::Read(_) if self.key.is_some() => true,
            PasswordValue::Read(_) | PasswordValue::Hidden => {
                let awaits_first_change = expects_time && Stamp::parse(known).time.is_empty();
                let is_time_maintained = expects_time || !shown.may_be_leftover;
                let has_current_time = !shown.time.is_empty() && is_time_maintained;
                has_current_time || awaits_first_change
            }
        }
    }
}

/// Whether `time` differs from the `known` time of the last change, and is older, empty or of unknown order.
fn may_be_older(time: &str, known: &str) -> bool {
    let is_older = time.len() == known.len() && time < known;
    let is_order_unknown = time.is_empty() || known == RESET_TIME;
    time != known && (is_older || is_order_unknown)
}
