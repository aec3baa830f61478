//! LDAP: the directory whose users sign in here, such as Active Directory or OpenLDAP.
//!
//! It is a table of `[providers]`, because it gives users groups like any identity provider. A cluster
//! has at most one.

use hyper::Uri;

use super::providers::check_name;
use crate::config::kind::Collection;
use crate::config::load::read::SettingsReader;
use crate::config::load::table_reader::TableReader;
use crate::config::parse::secret::Secret;
use crate::config::problem::SettingsProblem;
use crate::config::schema::{Member, Setting};
use crate::config::values::SettingValues;

/// Most characters of a DN or a filter.
const LINE_CHARS_MAX: usize = 1_000;
/// Filters are parsed recursively.
const FILTER_DEPTH_MAX: usize = 16;
/// Each server that is down delays a sign-in.
const URLS_MAX: usize = 8;

/// Decides which entries are users, and which attributes they have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LdapKind {
    ActiveDirectory,
    /// OpenLDAP, lldap and others with the schemas of RFC 4519 and RFC 2798.
    Standard,
}

/// The directory from the settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LdapConfig {
    pub name: String,
    pub kind: LdapKind,
    /// Servers with the same data; never empty.
    pub urls: Vec<String>,
    pub bind_dn: String,
    /// Never empty.
    pub bind_password: Secret,
    pub base_dn: String,
    /// Each is one filter in parentheses, or empty.
    pub user_filter: String,
    pub group_filter: String,
    pub id_attribute: String,
    pub username_attribute: String,
    /// Whether the email addresses of entries are verified, and link existing accounts.
    pub trust_email: bool,
    /// Whether the operator accepts that the server does not show some password changes.
    pub allows_unseen_password_changes: bool,
}

impl LdapKind {
    /// The kind that this value of `kind` names; `None` for another identity provider.
    pub fn find(word: &str) -> Option<Self> {
        match word {
            "active-directory" => Some(Self::ActiveDirectory),
            "ldap" => Some(Self::Standard),
            _ => None,
        }
    }
}

impl Member {
    /// Whether only a directory has it.
    pub fn is_only_for_ldap(self) -> bool {
        matches!(
            self,
            Self::LdapUrls
                | Self::LdapBindDn
                | Self::LdapBindPassword
                | Self::LdapBaseDn
                | Self::LdapUserFilter
                | Self::LdapGroupFilter
                | Self::LdapIdAttribute
                | Self::LdapUsernameAttribute
                | Self::LdapAllowPlaintext
                | Self::LdapAllowUnseenChanges
        )
    }

    /// Whether a directory has it.
    pub fn is_for_ldap(self) -> bool {
        self.is_only_for_ldap() || matches!(self, Self::ProviderKind | Self::ProviderTrustEmail)
    }
}

impl SettingValues {
    /// The directory that these values describe, if there is one.
    ///
    /// # Errors
    /// The first of its problems.
    pub fn read_ldap(&self) -> Result<Option<LdapConfig>, SettingsProblem> {
        let mut read = SettingsReader::of_cluster(self);
        let ldap = read_ldap(&mut read);
        read.problems.into_iter().next().map_or(Ok(ldap), Err)
    }
}

/// `None` if there is no directory, or if its table has a problem.
pub(crate) fn read_ldap(read: &mut SettingsReader<'_>) -> Option<LdapConfig> {
    let values = read.values;
    let mut directories = values.names_in(Setting::Providers).filter_map(|name| {
        let kind = LdapKind::find(values.text(&Member::ProviderKind.of(name)))?;
        Some((name, kind))
    });
    let (name, kind) = directories.next()?;
    for (other, _) in directories {
        let hint = format!("keep either this one or {name}; `urls` can name several servers");
        let mut table = read.table(Collection::Providers, other);
        table.refuse(Member::ProviderKind, "names a second directory", hint);
    }
    read_table(&mut read.table(Collection::Providers, name), kind)
}

fn read_table(table: &mut TableReader<'_, '_>, kind: LdapKind) -> Option<LdapConfig> {
    let problems_before = table.settings.problems.len();
    check_name(table);
    for member in Collection::Providers.members() {
        if !member.is_for_ldap() && table.get(member).is_some() {
            table.refuse(member, "has no effect for a directory", "remove it");
        }
    }
    let (id, username) = match kind {
        LdapKind::ActiveDirectory => ("objectGUID", "sAMAccountName"),
        LdapKind::Standard => ("entryUUID", "uid"),
    };
    let account_hint = "name an account that may read all users and groups";
    let password_hint =
        "write the password of bind_dn into a file, and name it in bind_password_file";
    let base_hint = "name the entry above all users and groups: \"dc=example,dc=com\"";
    let config = LdapConfig {
        name: table.name.to_owned(),
        kind,
        urls: read_urls(table),
        bind_dn: read_required(table, Member::LdapBindDn, account_hint),
        bind_password: Secret::new(read_required(
            table,
            Member::LdapBindPassword,
            password_hint,
        )),
        base_dn: read_required(table, Member::LdapBaseDn, base_hint),
        user_filter: read_filter(table, Member::LdapUserFilter),
        group_filter: read_filter(table, Member::LdapGroupFilter),
        id_attribute: read_attribute(table, Member::LdapIdAttribute, id),
        username_attribute: read_attribute(table, Member::LdapUsernameAttribute, username),
        trust_email: table.flag(Member::ProviderTrustEmail),
        allows_unseen_password_changes: table.flag(Member::LdapAllowUnseenChanges),
    };
    (table.settings.problems.len() == problems_before).then_some(config)
}

fn read_required(table: &mut TableReader<'_, '_>, member: Member, hint: &str) -> String {
    if table.get(member).is_none_or(|value| value == "") {
        table.refuse(member, "is missing", hint);
    }
    table.line(member, LINE_CHARS_MAX)
}

fn read_urls(table: &mut TableReader<'_, '_>) -> Vec<String> {
    let allows_plaintext = table.flag(Member::LdapAllowPlaintext);
    let urls = table.texts(Member::LdapUrls);
    if !(1..=URLS_MAX).contains(&urls.len()) || !urls.iter().all(|url| is_server_url(url)) {
        let hint = format!(
            "write 1 to {URLS_MAX} URLs without a path, such as [\"ldaps://dc1.example.com\"]"
        );
        table.refuse(Member::LdapUrls, "is not a list of LDAP servers", hint);
    } else if !allows_plaintext && urls.iter().any(|url| url.starts_with("ldap://")) {
        let hint = "use ldaps://; on a network that you trust, set allow_plaintext = true";
        table.refuse(Member::LdapUrls, "would send passwords unencrypted", hint);
    }
    urls
}

fn is_server_url(text: &str) -> bool {
    let rest = text
        .strip_prefix("ldaps://")
        .or(text.strip_prefix("ldap://"));
    let (Some(rest), Ok(url)) = (rest, text.parse::<Uri>()) else {
        return false;
    };
    let host = url.host().unwrap_or_default();
    let port = url.port_u16().map(|port| format!(":{port}"));
    let authority = format!("{host}{}", port.unwrap_or_default());
    !host.is_empty() && rest.trim_suffix('/') == authority
}

fn read_filter(table: &mut TableReader<'_, '_>, member: Member) -> String {
    let filter = table.line(member, LINE_CHARS_MAX);
    if !filter.is_empty() && !is_one_filter(&filter) {
        let hint = "write one filter in parentheses, such as \"(department=Sales)\" or \"(|(ou=a)(ou=b))\"";
        table.refuse(member, "is not an LDAP filter", hint);
    }
    filter
}

/// Whether the first parenthesis closes at the end. So the text can only narrow a filter that it is
/// added to. Values contain no parentheses (RFC 4515, section 3).
fn is_one_filter(text: &str) -> bool {
    let mut depth = 0_usize;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'(' if depth < FILTER_DEPTH_MAX => depth += 1,
            b'(' => return false,
            _ if depth == 0 => return false,
            b')' if depth == 1 => return at + 1 == text.len() && text.contains('='),
            b')' => depth -= 1,
            _ => {}
        }
    }
    false
}

fn read_attribute(table: &mut TableReader<'_, '_>, member: Member, default: &str) -> String {
    let name = table.line(member, LINE_CHARS_MAX);
    if name.is_empty() {
        return default.to_owned();
    }
    // RFC 4512, section 1.4
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if !name.starts_with(|c: char| c.is_ascii_alphabetic()) || !name.chars().all(is_allowed) {
        let hint = format!("write one name, such as \"{default}\"");
        table.refuse(member, "is not the name of an attribute", hint);
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_cannot_leave_its_parentheses() {
        for valid in ["(a=b)", "(|(a=b)(!(c=\\29)))"] {
            assert!(is_one_filter(valid), "{valid}");
        }
        let deep = format!("{}(a=b){}", "(!".repeat(16), ")".repeat(16));
        for invalid in ["a=b", "(a=b", "(a=b))", "(a=b)(c=d)", ")(a=b", "()", &deep] {
            assert!(!is_one_filter(invalid), "{invalid}");
        }
    }

    #[test]
    fn url_names_only_a_server() {
        for valid in ["ldaps://dc1", "ldap://127.0.0.1:389/", "ldap://[::1]:3890"] {
            assert!(is_server_url(valid), "{valid}");
        }
        for invalid in [
            "dc1.example.com",
            "ldapi://socket",
            "ldaps://",
            "ldaps://:636",
            "ldaps://dc1:99999",
            "ldaps://ada:secret@dc1",
            "ldaps://dc1/dc=example",
        ] {
            assert!(!is_server_url(invalid), "{invalid}");
        }
    }
}
