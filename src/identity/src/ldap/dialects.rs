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
/// The attribute that lists a user's roles in 389 Directory Server.
pub const ROLES: &str = "nsRoleDN";

/// The bit `ACCOUNTDISABLE` in `userAccountControl`, by which Active Directory disables a user.
const DISABLED_FLAG: i64 = 2;
/// The milliseconds from 1601, where Windows timestamps begin, to the Unix epoch in 1970.
const WINDOWS_EPOCH_MS: Millis = 11_644_473_600_000;

/// The attributes that can disable an entry, each with the way to interpret its value.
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
    /// The attribute is a boolean, and `TRUE` disables the entry, as in `nsAccountLock: TRUE`.
    Disabled,
    /// The attribute is a status word, such as `active` or `inactive` in `inetUserStatus`.
    Status,
    /// The attribute has flags: a number in Active Directory, or letters in Samba (`D` means disabled).
    AccountFlags,
    /// The attribute has the time when a lockout began.
    /// The year 0 means a lock by an admin (slapo-ppolicy(5)).
    LockedAt,
    Expiry(Unit),
}

/// How an expiry date is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// An LDAP generalized time, such as `20240131120000Z`; see [`parse_generalized`].
    Time,
    Days,
    Seconds,
    WindowsTicks,
}

/// Whether an entry is active, temporarily locked or disabled, according to one of the attributes in `MARKS`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    Active,
    /// The entry is locked for a while, as after wrong passwords.
    /// Anybody can cause that, so a sync ignores it.
    LockedOut,
    Disabled,
}

impl Mark {
    /// Whether the attribute value `text` makes its entry active, locked out or disabled at the date `now`.
    ///
    /// `None` if the value is not understood. Callers must not treat that as active.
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
    /// Parses an expiry date in this unit into Unix milliseconds.
    /// A value that means "never" gives `Millis::MAX`.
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

/// Converts a Windows timestamp, which counts units of 100 ns since 1601, into Unix milliseconds.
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

/// Formats the 16 bytes of an `objectGUID` as the UUID that Windows shows. `None` for any other length.
pub fn format_guid(bytes: &[u8]) -> Option<String> {
    Some(Uuid::from_slice_le(bytes).ok()?.to_string())
}

/// Whether the user is disabled by their place or role, even if the entry stores no `nsAccountLock`.
///
/// That applies to FreeIPA's staged and preserved users, and to 389 Directory Server's
/// `nsManagedDisabledRole`.
pub fn has_computed_lock<'a>(dn: &str, mut roles: impl Iterator<Item = &'a str>) -> bool {
    is_below(dn, "cn=accounts,cn=provisioning")
        || roles.any(|role| role.to_lowercase().contains("disabledrole"))
}

/// Whether the DN is that of a FreeIPA user. FreeIPA also lists users as members of roles and permissions.
pub fn is_freeipa_user(dn: &str) -> bool {
    is_below(dn, "cn=users,cn=accounts")
}

/// Whether the DN is that of a FreeIPA user group, and not of a role, a permission or a host group.
pub fn is_freeipa_group(dn: &str) -> bool {
    is_below(dn, "cn=groups,cn=accounts")
}

/// Whether a user's primary POSIX group is named after them, like `cn=ada` for `uid=ada`.
///
/// Many systems create such a private group for each user. In Sojourn, the user does not join it. `name` is
/// the first value of the group's DN, and `uids` are the user's.
pub fn is_private_group<'a>(name: &str, mut uids: impl Iterator<Item = &'a str>) -> bool {
    uids.any(|uid| uid == name)
}
