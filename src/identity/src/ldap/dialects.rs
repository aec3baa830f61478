//! Dialects: what an entry means in OpenLDAP, Active Directory, 389 Directory Server and others.
//!
//! The sync and `user import` both read entries by these tables and rules, so that an entry means the same
//! on a server and in an LDIF file.

use jiff::Timestamp;
use sojourn_base::clock::{DAY_MS, Millis};
use uuid::Uuid;

use super::distinguished_name::is_below;

pub const GUID: &str = "objectGUID";
pub const ENTRY_UUID: &str = "entryUUID";
pub const IPA_UNIQUE_ID: &str = "ipaUniqueID";
pub const NS_UNIQUE_ID: &str = "nsUniqueId";
pub(super) const ACCOUNT_CONTROL: &str = "userAccountControl";
pub(super) const ACCOUNT_EXPIRES: &str = "accountExpires";
/// The roles of a user in 389 Directory Server.
pub const ROLES: &str = "nsRoleDN";

/// `ACCOUNTDISABLE` in `userAccountControl`.
const DISABLED_FLAG: i64 = 2;
/// From 1601, where Windows begins to count, to 1970.
const WINDOWS_EPOCH_MS: Millis = 11_644_473_600_000;

/// The attributes that can disable an entry.
pub const MARKS: [(&str, Mark); 15] = [
    (ACCOUNT_CONTROL, Mark::AccountFlags),
    (ACCOUNT_EXPIRES, Mark::Expiry(Unit::WindowsTicks)),
    ("nsAccountLock", Mark::Disabled),
    ("pwdAccountLockedTime", Mark::LockedAt),
    ("pwdEndTime", Mark::Expiry(Unit::Time)),
    ("shadowExpire", Mark::Expiry(Unit::Days)),
    ("krbPrincipalExpiration", Mark::Expiry(Unit::Time)),
    ("sambaAcctFlags", Mark::AccountFlags),
    ("sambaKickoffTime", Mark::Expiry(Unit::Seconds)),
    ("loginDisabled", Mark::Disabled),
    ("loginExpirationTime", Mark::Expiry(Unit::Time)),
    ("ds-pwp-account-disabled", Mark::Disabled),
    ("ds-pwp-account-expiration-time", Mark::Expiry(Unit::Time)),
    ("inetUserStatus", Mark::Status),
    ("zimbraAccountStatus", Mark::Status),
];

/// How an attribute says that its entry is disabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// `TRUE` or `FALSE`.
    Disabled,
    /// A word such as `active`.
    Status,
    /// The bits of Active Directory, or Samba's letters, such as `[UD]`.
    AccountFlags,
    /// When a lockout began. An admin's lock has the year 0 (slapo-ppolicy(5)).
    LockedAt,
    Expiry(Unit),
}

/// How an expiry date is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// See [`parse_generalized`].
    Time,
    Days,
    Seconds,
    WindowsTicks,
}

/// What a mark says about its entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    Active,
    /// For a while, as after wrong passwords. Anybody can cause that, so a sync revokes nothing.
    LockedOut,
    Disabled,
}

impl Mark {
    /// What a value says at the date `now`. `None` if it is not understood, which never means "active".
    pub fn read(self, text: &str, now: Millis) -> Option<Standing> {
        let is_any = |words: &[&str]| words.iter().any(|word| text.eq_ignore_ascii_case(word));
        let has_letters = text.starts_with('[');
        let is_disabled = match self {
            Self::Disabled => !is_any(&["false", "no", "off", "0"]),
            Self::Status if is_any(&["lockout", "maintenance"]) => {
                return Some(Standing::LockedOut);
            }
            Self::Status => !is_any(&["active"]),
            Self::AccountFlags if has_letters && text.contains('D') => true,
            Self::AccountFlags if has_letters && text.contains('L') => {
                return Some(Standing::LockedOut);
            }
            Self::AccountFlags => !has_letters && text.parse::<i64>().ok()? & DISABLED_FLAG != 0,
            Self::LockedAt if text.starts_with("0000") => true,
            Self::LockedAt => return Some(Standing::LockedOut),
            Self::Expiry(unit) => unit.read(text)? <= now,
        };
        Some(if is_disabled {
            Standing::Disabled
        } else {
            Standing::Active
        })
    }
}

impl Unit {
    /// "Never" is the largest date.
    fn read(self, text: &str) -> Option<Millis> {
        match (self, text.parse::<i64>().ok()) {
            (Self::Time, _) if text.starts_with("9999") => Some(Millis::MAX),
            (Self::Time, _) => parse_generalized(text),
            // some systems take day 0 for "never", but others refuse the user
            (Self::Days, Some(..0)) | (Self::Seconds | Self::WindowsTicks, Some(..=0)) => {
                Some(Millis::MAX)
            }
            (Self::Days, days) => Some(days?.saturating_mul(DAY_MS)),
            (Self::Seconds, seconds) => Some(seconds?.saturating_mul(1_000)),
            (Self::WindowsTicks, ticks) => ticks.map(from_windows_ticks),
        }
    }
}

/// The date of a time that Windows counts in units of 100 ns.
pub fn from_windows_ticks(ticks: i64) -> Millis {
    ticks / 10_000 - WINDOWS_EPOCH_MS
}

/// Reads a generalized time, such as `20240131120000.0Z` (RFC 4517, section 3.3.13).
pub fn parse_generalized(text: &str) -> Option<Millis> {
    let (date, time) = text.split_at_checked(8)?;
    let has_time = time.len() >= 4 || time.ends_with('Z');
    if !has_time || !date.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let with_zone = format!("{date}T{time}").parse::<Timestamp>();
    let time = with_zone.or_else(|_| format!("{date}T{time}Z").parse());
    time.ok().map(Timestamp::as_millisecond)
}

/// An `objectGUID` as Windows shows it.
pub fn format_guid(bytes: &[u8]) -> Option<String> {
    Some(Uuid::from_slice_le(bytes).ok()?.to_string())
}

/// Whether the server computes `nsAccountLock`: for FreeIPA's staged and preserved users, and for a role.
pub fn has_computed_lock<'a>(dn: &str, mut roles: impl Iterator<Item = &'a str>) -> bool {
    is_below(dn, "cn=accounts,cn=provisioning")
        || roles.any(|role| role.to_lowercase().contains("disabledrole"))
}

/// Whether this is a user of FreeIPA, who is also a member of roles, permissions and rules.
pub fn is_freeipa_user(dn: &str) -> bool {
    is_below(dn, "cn=users,cn=accounts")
}

/// Whether this is one of FreeIPA's groups of users.
pub fn is_freeipa_group(dn: &str) -> bool {
    is_below(dn, "cn=groups,cn=accounts")
}

/// Whether a primary POSIX group is the one that many systems create for each user. Nobody joins it.
///
/// `name` is the first value of its DN.
pub fn is_private_group<'a>(name: &str, mut uids: impl Iterator<Item = &'a str>) -> bool {
    uids.any(|uid| uid == name)
}
