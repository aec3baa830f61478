//! Entry: which entries of a directory are users, and what their attributes say.

use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, LdapKind};
use sojourn_base::hex;
use uuid::Uuid;

use super::dialects::{
    ACCOUNT_CONTROL, ACCOUNT_EXPIRES, ENTRY_UUID, GUID, IPA_UNIQUE_ID, MARKS, NS_UNIQUE_ID, ROLES,
    Standing, format_guid, has_computed_lock, parse_generalized,
};
use super::distinguished_name::first_value;
use super::password_stamp::{PasswordValue, ShownPassword};
use super::server_text::shorten;
use super::skip::Reason;
use crate::Profile;
use crate::users::email_address::normalize_email;
use crate::users::full_name::split_full_name;
use crate::users::person_name;

pub(super) const USER_PASSWORD: &str = "userPassword";
const KERBEROS_CHANGE_TIME: &str = "krbLastPwdChange";
const PRINCIPAL_NAME: &str = "userPrincipalName";
/// The attribute with the date before which an entry is locked (slapo-ppolicy(5)).
///
/// `user import` ignores it, because nothing would enable the imported account on that date.
const START_TIME: &str = "pwdStartTime";
/// Marks a stable ID that is stored in hexadecimal because it is not plain text, as in `#00ff`.
const HEX_MARK: char = '#';
const ID_BYTES_MAX: usize = 256;

/// An LDAP entry as the server has sent it: the DN, and each attribute's name and raw values.
pub(super) struct Entry {
    pub dn: String,
    pub attributes: Vec<(String, Vec<Vec<u8>>)>,
}

/// What marks an entry as disabled or expired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DisabledBy {
    /// Its `userAccountControl` or `accountExpires`.
    ActiveDirectory,
    /// Another attribute, such as `nsAccountLock`, or a value that is not understood.
    OtherMark,
}

/// A user in the directory.
#[derive(Debug, Clone, Default)]
pub(super) struct Person {
    pub dn: String,
    /// The stable ID that a new link to this entry stores, such as the `entryUUID`.
    /// Includes its [`id_prefix`].
    pub id: String,
    /// Whether the entry shows no usable `id_attribute`, so that `id` is its `ipaUniqueID` or `nsUniqueId`.
    pub has_substitute_id: bool,
    /// The entry's other stable IDs. A link may have any of them.
    pub other_ids: Vec<String>,
    /// `Some` if the entry is disabled or has expired.
    ///
    /// A lockout after wrong passwords does not disable an entry.
    pub disabled: Option<DisabledBy>,
    /// Whether reports omit this disabled entry. Active Directory often keeps thousands of disabled users.
    pub is_unreported: bool,
    /// The entry's valid email addresses, normalised.
    pub emails: Vec<String>,
    /// Whether `emails` has the `userPrincipalName` because `mail` is missing.
    ///
    /// A linked account then keeps the email address that it has.
    pub has_substitute_email: bool,
    /// The first value of `username_attribute`, not yet normalised; may be empty.
    pub username: String,
    /// The username in the DN, if a rename has left the old one as the attribute's first value.
    ///
    /// It replaces `username`; see [`Entry::newer_name`].
    pub newer_username: Option<String>,
    pub profile: Profile,
    /// For an entry with `sn` but no `givenName`: the rest of its full name.
    pub implied_first_name: Option<String>,
    pub password: ShownPassword,
}

impl Person {
    /// All stable IDs of the entry: first `id`, which a new link would store, then `other_ids`.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        let ids = std::iter::once(&self.id).chain(&self.other_ids);
        ids.map(String::as_str)
    }
}

/// The LDAP filter for all users that the setting `user_filter` selects, including disabled ones.
pub(super) fn user_filter(directory: &LdapConfig) -> String {
    let of_kind = match directory.kind {
        LdapKind::ActiveDirectory => "(objectCategory=person)(objectClass=user)",
        LdapKind::Standard => {
            "(|(objectClass=inetOrgPerson)(objectClass=person)(objectClass=nsPerson))"
        }
    };
    format!("(&{of_kind}{})", directory.user_filter)
}

/// The prefix of stable IDs from this attribute: `uid=` for `uid`, but none for `entryUUID` and `objectGUID`.
///
/// With the prefix, the value of one attribute never matches a link that was made with another.
fn id_prefix(attribute: &str) -> String {
    if attribute.eq_ignore_ascii_case(GUID) || attribute.eq_ignore_ascii_case(ENTRY_UUID) {
        return String::new();
    }
    format!("{}=", attribute.to_ascii_lowercase())
}

/// The attributes with a stable ID, the best first.
///
/// FreeIPA hides `entryUUID`, and 389 Directory Server gives none to entries that it imports from a file.
fn id_attributes(directory: &LdapConfig) -> Vec<&str> {
    let mut names = vec![directory.id_attribute.as_str()];
    if directory.id_attribute.eq_ignore_ascii_case(ENTRY_UUID) {
        names.extend([IPA_UNIQUE_ID, NS_UNIQUE_ID]);
    }
    names
}

/// The filter that finds the user with this stable ID.
pub(super) fn filter_for_id(directory: &LdapConfig, id: &str) -> String {
    let mut attributes = id_attributes(directory).into_iter();
    let attribute = attributes.rfind(|name| id.starts_with(id_prefix(name).as_str()));
    let attribute = attribute.unwrap_or(&directory.id_attribute);
    let id = id.trim_prefix(id_prefix(attribute).as_str());
    let digits = match (id.strip_prefix(HEX_MARK), Uuid::try_parse(id)) {
        (Some(digits), _) => digits.to_owned(),
        (None, Ok(guid)) if attribute.eq_ignore_ascii_case(GUID) => {
            hex::encode(&guid.to_bytes_le())
        }
        (None, _) => hex::encode(id.as_bytes()),
    };
    format!(
        "(&({attribute}={}){})",
        escape(&digits),
        user_filter(directory)
    )
}

/// The filter that finds a user by email address, user name, principal name or `CORP\ada`.
///
/// The domain before a backslash is ignored, because a directory has only one.
pub(super) fn filter_for_login(directory: &LdapConfig, typed: &str) -> String {
    let typed = typed.trim();
    let username = directory.username_attribute.as_str();
    let (attributes, name) = match (directory.kind, typed.split_once('\\')) {
        (LdapKind::ActiveDirectory, Some((_, name))) => (vec!["sAMAccountName"], name),
        (LdapKind::ActiveDirectory, None) => (vec![PRINCIPAL_NAME, "mail", username], typed),
        (LdapKind::Standard, _) => (vec!["mail", username], typed),
    };
    let value = escape(&hex::encode(name.as_bytes()));
    let terms: String = attributes
        .iter()
        .map(|it| format!("({it}={value})"))
        .collect();
    format!("(&(|{terms}){})", user_filter(directory))
}

/// Escapes hexadecimal digits as a value in an LDAP filter: `6162` becomes `\61\62` (RFC 4515, section 3).
fn escape(digits: &str) -> String {
    let pairs = digits.as_bytes().chunks(2).map(String::from_utf8_lossy);
    pairs.map(|pair| format!("\\{pair}")).collect()
}

/// The attributes that a search requests for each user.
pub(super) fn user_attributes(directory: &LdapConfig) -> Vec<&str> {
    let mut names = id_attributes(directory);
    names.push(&directory.username_attribute);
    names.extend(["mail", "givenName", "sn", "displayName", "cn"]);
    for (name, _) in MARKS {
        names.push(name);
    }
    names.extend(change_time_attributes(directory.kind));
    match directory.kind {
        LdapKind::ActiveDirectory => names.push(PRINCIPAL_NAME),
        LdapKind::Standard => names.extend(["uid", "gidNumber", ROLES, START_TIME, USER_PASSWORD]),
    }
    names.sort_unstable();
    names.dedup();
    names
}

/// Whether the attribute holds a name, an email address or a password, such as `mail` or `cn;lang-de`.
///
/// An oversized value of these is read as empty instead of failing the search: it would be invalid anyway.
pub(super) fn tolerates_oversize(attribute: &str) -> bool {
    let name = attribute.split(';').next().unwrap_or_default();
    [
        "givenName",
        "sn",
        "displayName",
        "cn",
        "uid",
        "mail",
        USER_PASSWORD,
    ]
    .iter()
    .any(|it| it.eq_ignore_ascii_case(name))
}

/// The attributes with the time of the last password change. The first one that an entry has applies.
fn change_time_attributes(kind: LdapKind) -> &'static [&'static str] {
    match kind {
        LdapKind::ActiveDirectory => &["pwdLastSet"],
        LdapKind::Standard => &["pwdChangedTime", KERBEROS_CHANGE_TIME, "pwdUpdateTime"],
    }
}

impl Entry {
    fn values(&self, name: &str) -> &[Vec<u8>] {
        let mut attributes = self.attributes.iter();
        let found = attributes.find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map_or(&[], |(_, values)| values)
    }

    /// The first value of the attribute `name`; empty if there is none, or if the value is not UTF-8.
    pub fn text(&self, name: &str) -> &str {
        let first = self.values(name).first();
        first.and_then(|it| str::from_utf8(it).ok()).unwrap_or("")
    }

    pub fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        self.values(name)
            .iter()
            .filter_map(|it| str::from_utf8(it).ok())
    }

    /// The value of `attribute` that the DN uses, if that is not the attribute's first value.
    ///
    /// A rename may keep the old value: the entry `cn=team` with the `cn` values `staff` and `team` gives
    /// `team`.
    pub fn newer_name(&self, attribute: &str) -> Option<String> {
        let own = first_value(&self.dn).to_lowercase();
        let mut later = self.texts(attribute).skip(1);
        later.find(|it| it.to_lowercase() == own).map(shorten)
    }

    /// Interprets this entry as a user, or says why the sync must skip it.
    ///
    /// `now` is compared with expiry dates such as `accountExpires`.
    pub fn to_person(&self, directory: &LdapConfig, now: Millis) -> Result<Person, Reason> {
        let is_windows = directory.kind == LdapKind::ActiveDirectory;
        if is_windows && self.text(ACCOUNT_CONTROL).parse::<i64>().is_err() {
            return Err(Reason::UnknownState);
        }
        let disabled = self.find_mark(is_windows, now);
        let mut ids = id_attributes(directory)
            .into_iter()
            .filter_map(|name| self.read_id(name));
        let id = ids.next().ok_or(match disabled {
            Some(DisabledBy::ActiveDirectory) => Reason::Inactive,
            Some(DisabledBy::OtherMark) | None => Reason::NoId,
        })?;
        let emails = self.texts("mail").filter_map(|it| normalize_email(it).ok());
        let profile = self.read_profile();
        let mut person = Person {
            dn: self.dn.clone(),
            id,
            has_substitute_id: self.read_id(&directory.id_attribute).is_none(),
            other_ids: ids.collect(),
            disabled,
            emails: emails.collect(),
            username: shorten(self.text(&directory.username_attribute)),
            newer_username: self.newer_name(&directory.username_attribute),
            implied_first_name: self.find_first_name(&profile),
            profile,
            password: self.read_password(directory.kind),
            ..Person::default()
        };
        if person.emails.is_empty()
            && let Ok(principal) = normalize_email(self.text(PRINCIPAL_NAME))
        {
            person.emails.push(principal);
            person.has_substitute_email = true;
        }
        Ok(person)
    }

    /// `Some` if anything marks the entry as disabled or expired, such as `nsAccountLock: TRUE`.
    ///
    /// `is_windows` means Active Directory.
    fn find_mark(&self, is_windows: bool, now: Millis) -> Option<DisabledBy> {
        let starts_later = self
            .texts(START_TIME)
            .any(|text| parse_generalized(text).is_none_or(|start| start > now));
        let is_locked = starts_later || has_computed_lock(&self.dn, self.texts(ROLES));
        let mut found = is_locked.then_some(DisabledBy::OtherMark);
        for (name, mark) in MARKS {
            for text in self.texts(name).map(str::trim).filter(|it| !it.is_empty()) {
                match mark.read(text, now) {
                    Some(Standing::Active | Standing::LockedOut) => {}
                    Some(Standing::Disabled)
                        if is_windows && matches!(name, ACCOUNT_CONTROL | ACCOUNT_EXPIRES) =>
                    {
                        return Some(DisabledBy::ActiveDirectory);
                    }
                    Some(Standing::Disabled) | None => found = Some(DisabledBy::OtherMark),
                }
            }
        }
        found
    }

    /// The user's first and last name.
    ///
    /// Without `givenName` and `sn`, as in an `nsPerson`, `displayName` or `cn` is split.
    fn read_profile(&self) -> Profile {
        let name = |attribute| person_name::normalize("", self.text(attribute)).unwrap_or_default();
        let first = name("givenName");
        let last = name("sn");
        let mut full_names = ["displayName", "cn"].into_iter().map(name);
        let (first, last) = match full_names.find(|name| !name.is_empty() && !name.contains('@')) {
            Some(full_name) if first.is_empty() && last.is_empty() => split_full_name(&full_name),
            Some(_) | None => (first, last),
        };
        Profile::with_names(first, last)
    }

    /// Finds `Ada` for an entry with only `cn: Ada Lovelace` and `sn: Lovelace`.
    fn find_first_name(&self, profile: &Profile) -> Option<String> {
        if !profile.first_name.is_empty() || profile.last_name.is_empty() {
            return None;
        }
        ["displayName", "cn"].into_iter().find_map(|attribute| {
            let full_name = person_name::normalize("", self.text(attribute)).ok()?;
            let before_last = full_name.strip_suffix(&format!(" {}", profile.last_name));
            let after_last = full_name.strip_prefix(&format!("{}, ", profile.last_name));
            before_last.or(after_last).map(str::to_owned)
        })
    }

    fn read_password(&self, kind: LdapKind) -> ShownPassword {
        let mut attributes = change_time_attributes(kind).iter().copied();
        let attribute = attributes.find(|name| !self.text(name).is_empty());
        let value = match PasswordValue::of(self.values(USER_PASSWORD)) {
            // that time belongs to the password in Kerberos
            PasswordValue::Delegated(hash) if attribute == Some(KERBEROS_CHANGE_TIME) => {
                PasswordValue::Read(hash)
            }
            value => value,
        };
        let time = attribute.map(|name| shorten(self.text(name)));
        ShownPassword {
            time: time.unwrap_or_default(),
            // Active Directory and Kerberos always write their times, but only for their own users
            may_be_leftover: kind == LdapKind::Standard
                && attribute.is_some_and(|name| name != KERBEROS_CHANGE_TIME),
            value,
        }
    }

    fn read_id(&self, attribute: &str) -> Option<String> {
        let [bytes] = self.values(attribute) else {
            return None;
        };
        if attribute.eq_ignore_ascii_case(GUID) {
            return format_guid(bytes);
        }
        let is_plain = |text: &&str| !text.starts_with(HEX_MARK) && person_name::is_one_line(text);
        let id = match str::from_utf8(bytes).ok().filter(is_plain) {
            Some(text) => text.to_owned(),
            None => format!("{HEX_MARK}{}", hex::encode(bytes)),
        };
        let id = id_prefix(attribute) + &id;
        (1..=ID_BYTES_MAX).contains(&bytes.len()).then_some(id)
    }
}
