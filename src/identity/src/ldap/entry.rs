//! Entry: which entries of a directory are users, and what their attributes say.

use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, LdapKind};
use sojourn_base::hex;
use uuid::Uuid;

use super::server_text::shorten;
use super::skip::Reason;
use crate::users::email_address::normalize_email;
use crate::users::person_name;
use crate::{Profile, User};

const GUID: &str = "objectGUID";
const ENTRY_UUID: &str = "entryUUID";
const ACCOUNT_CONTROL: &str = "userAccountControl";
const ACCOUNT_EXPIRES: &str = "accountExpires";
/// `ACCOUNTDISABLE` in `userAccountControl`.
const DISABLED_FLAG: i64 = 2;
/// From 1601, where Windows begins to count, to 1970.
const WINDOWS_EPOCH_MS: Millis = 11_644_473_600_000;
/// Begins an ID that is written in hexadecimal.
const HEX_MARK: char = '#';
const ID_BYTES_MAX: usize = 256;

/// An entry as the server has sent it.
pub(super) struct Entry {
    pub dn: String,
    pub attributes: Vec<(String, Vec<Vec<u8>>)>,
}

/// The first data format whose nodes find a fact in the directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Since {
    #[default]
    Format10,
    Format11,
}

/// A user in the directory.
#[derive(Debug, Clone, Default)]
pub(super) struct Person {
    pub dn: String,
    /// The stable ID for a new link, after its [`id_prefix`].
    pub id: String,
    /// The entry's other stable IDs. A link may have any of them.
    pub other_ids: Vec<String>,
    /// From when the entry can get an account. One without `mail` may have an older link.
    pub since: Since,
    /// Whether the entry is disabled or has expired. A lockout after wrong passwords is neither.
    pub disabled: Option<Since>,
    /// Those that are valid, normalised.
    pub emails: Vec<String>,
    /// As the directory writes it; may be empty.
    pub username: String,
    pub profile: Profile,
    pub password_stamp: String,
    pub stamp_since: Since,
}

impl Person {
    /// All stable IDs, the one for a new link first.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        let ids = std::iter::once(&self.id).chain(&self.other_ids);
        ids.map(String::as_str)
    }

    /// A missing or older stamp is no change: a server may hide it, or lag behind the others.
    ///
    /// Stamps of equal length sort by time. Active Directory writes `0` after a reset, which is a change.
    pub fn has_new_password(&self, user: &User) -> bool {
        let new = &self.password_stamp;
        let known = &user.password_stamp;
        !new.is_empty() && (new.len() != known.len() || new > known)
    }
}

/// The filter that finds all users.
pub(super) fn user_filter(directory: &LdapConfig) -> String {
    let of_kind = match directory.kind {
        // the matching rule is a bitwise AND
        LdapKind::ActiveDirectory => {
            "(objectCategory=person)(objectClass=user)(!(userAccountControl:1.2.840.113556.1.4.803:=2))"
        }
        LdapKind::Standard => "(|(objectClass=inetOrgPerson)(objectClass=person))",
    };
    format!("(&{of_kind}{})", directory.user_filter)
}

/// Begins each ID that is not a server's own UUID, such as `uid=ada`. So the value of one attribute never
/// matches a link that was made with another.
fn id_prefix(attribute: &str) -> String {
    if attribute.eq_ignore_ascii_case(GUID) || attribute.eq_ignore_ascii_case(ENTRY_UUID) {
        return String::new();
    }
    format!("{}=", attribute.to_ascii_lowercase())
}

/// The filter that finds the user with this stable ID.
pub(super) fn filter_for_id(directory: &LdapConfig, id: &str) -> String {
    let attribute = &directory.id_attribute;
    let id = id.strip_prefix(id_prefix(attribute).as_str()).unwrap_or(id);
    let digits = match (id.strip_prefix(HEX_MARK), Uuid::try_parse(id)) {
        (Some(digits), _) => digits.to_owned(),
        (None, Ok(guid)) if attribute.eq_ignore_ascii_case(GUID) => {
            hex::encode(&guid.to_bytes_le())
        }
        (None, _) => hex::encode(id.as_bytes()),
    };
    let pairs = digits.as_bytes().chunks(2).map(String::from_utf8_lossy);
    let escaped: String = pairs.map(|pair| format!("\\{pair}")).collect();
    format!("(&({attribute}={escaped}){})", user_filter(directory))
}

/// The attributes that [`Entry::to_person`] reads.
pub(super) fn user_attributes(directory: &LdapConfig) -> Vec<&str> {
    let mut names = vec![
        directory.id_attribute.as_str(),
        directory.username_attribute.as_str(),
        stamp_attribute(directory.kind),
        "mail",
        "givenName",
        "sn",
    ];
    if directory.kind == LdapKind::ActiveDirectory {
        names.extend([ACCOUNT_CONTROL, ACCOUNT_EXPIRES]);
    }
    names
}

fn stamp_attribute(kind: LdapKind) -> &'static str {
    match kind {
        LdapKind::ActiveDirectory => "pwdLastSet",
        LdapKind::Standard => "pwdChangedTime",
    }
}

impl Entry {
    fn values(&self, name: &str) -> &[Vec<u8>] {
        let mut attributes = self.attributes.iter();
        let found = attributes.find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map_or(&[], |(_, values)| values)
    }

    /// The first value; empty if there is none.
    pub fn text(&self, name: &str) -> &str {
        let first = self.values(name).first();
        first.and_then(|it| str::from_utf8(it).ok()).unwrap_or("")
    }

    /// The user of this entry at the date `now`.
    pub fn to_person(&self, directory: &LdapConfig, now: Millis) -> Result<Person, Reason> {
        if directory.kind == LdapKind::ActiveDirectory {
            self.check_is_active(now)?;
        }
        let name = |attribute| person_name::normalize("", self.text(attribute)).unwrap_or_default();
        let emails = self.values("mail").iter();
        let emails = emails.filter_map(|it| normalize_email(str::from_utf8(it).ok()?).ok());
        Ok(Person {
            dn: self.dn.clone(),
            id: self.read_id(&directory.id_attribute).ok_or(Reason::NoId)?,
            emails: emails.collect(),
            username: shorten(self.text(&directory.username_attribute)),
            profile: Profile::with_names(name("givenName"), name("sn")),
            password_stamp: shorten(self.text(stamp_attribute(directory.kind))),
            ..Person::default()
        })
    }

    /// The filter leaves out disabled users only if `bind_dn` may read the flag.
    fn check_is_active(&self, now: Millis) -> Result<(), Reason> {
        let number = |attribute| self.text(attribute).parse::<i64>().ok();
        let flags = number(ACCOUNT_CONTROL).ok_or(Reason::UnknownState)?;
        // in units of 100 ns; 0 means never
        let expiry = number(ACCOUNT_EXPIRES).filter(|ticks| *ticks > 0);
        let has_expired = expiry.is_some_and(|ticks| ticks / 10_000 - WINDOWS_EPOCH_MS <= now);
        if flags & DISABLED_FLAG != 0 || has_expired {
            return Err(Reason::Inactive);
        }
        Ok(())
    }

    /// A GUID is written as Windows shows it, and as an import of an LDAP export stores it.
    fn read_id(&self, attribute: &str) -> Option<String> {
        let [bytes] = self.values(attribute) else {
            return None;
        };
        if attribute.eq_ignore_ascii_case(GUID) {
            return Some(Uuid::from_slice_le(bytes).ok()?.to_string());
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
