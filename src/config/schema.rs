//! Schema: the table of all settings, with default, kind and meaning.
//!
//! It is the only source for reading values, for rejecting unknown keys, and for `config print`. A
//! test fails if a setting of the table is never read.

pub use super::kind::SettingKind;
use crate::limits;

#[derive(Debug)]
pub struct Setting {
    /// Name with the section: `sessions.idle`.
    pub key: &'static str,
    /// Default, as TOML.
    pub default: &'static str,
    pub kind: SettingKind,
    /// One line for operators.
    pub meaning: &'static str,
}

const SECOND: u64 = 1_000;
const LIFETIME_MAX: u64 = limits::SESSION_LIFETIME_MAX.as_secs() * SECOND;

/// All settings, in the order of `config print`. The settings of a section must be adjacent.
pub static SETTINGS: &[Setting] = &[
    Setting {
        key: "data",
        default: r#""data/node""#,
        kind: SettingKind::Path,
        meaning: "directory for all data of this node",
    },
    Setting {
        key: "secret",
        default: r#""""#,
        kind: SettingKind::Secret,
        meaning: "secret of the cluster; empty: generated at the first start and stored in the data directory",
    },
    Setting {
        key: "public_url",
        default: r#""http://localhost:3000""#,
        kind: SettingKind::Origin,
        meaning: "URL at which browsers reach the cluster; if it is not set, it follows web.listen",
    },
    Setting {
        key: "access",
        default: "[]",
        kind: SettingKind::AccessRules,
        meaning: "access rules for forward-auth: [[access]] with host, path, methods, groups, public, send_groups; \
                  the most specific rule applies; if a rule names a host, requests that match no rule are denied; on other \
                  hosts, every approved user may pass",
    },
    Setting {
        key: "providers",
        default: "{}",
        kind: SettingKind::Providers,
        meaning: "accounts elsewhere with which people can sign in: [providers.NAME] with kind (google, microsoft, \
                  gitlab, keycloak, github or oidc), issuer, client_id, client_secret, scopes, label, \
                  allowed_domains, groups_claim, trust_email, keep_tokens",
    },
    Setting {
        key: "attributes",
        default: "{}",
        kind: SettingKind::Attributes,
        meaning: "further fields of accounts, such as a department: [attributes.NAME] with label, claim, header, \
                  editable",
    },
    Setting {
        key: "groups",
        default: "{}",
        kind: SettingKind::Groups,
        meaning: "groups of people: [groups.NAME] with description, members",
    },
    Setting {
        key: "apps",
        default: "{}",
        kind: SettingKind::Apps,
        meaning: "apps: [apps.NAME] with title, description, url, logo, and groups for who may enter; for OpenID \
                  Connect: callbacks, logout_url, post_logout_urls, public, native, preferred_username, groups_claim, \
                  may_read_tokens; for the Redis port: prefixes, may_sign_in, share; for both: secret or secret_file",
    },
    Setting {
        key: "web.listen",
        default: r#""127.0.0.1:3000""#,
        kind: SettingKind::Address,
        meaning: "address of the HTTP port; port 0 selects a free one",
    },
    Setting {
        key: "web.trusted_proxies",
        default: "[]",
        kind: SettingKind::Networks,
        meaning: "networks of proxies whose X-Forwarded-* headers are trusted; all others are ignored",
    },
    Setting {
        key: "web.redirect_domains",
        default: "[]",
        kind: SettingKind::Hosts,
        meaning: "hosts to which rd and next may redirect besides public_url and apps, with a port if it is not 443; \
                  \".example.com\" allows all subdomains",
    },
    Setting {
        key: "web.tls_cert",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "PEM file with the certificate chain; together with tls_key, it enables TLS on the HTTP port",
    },
    Setting {
        key: "web.tls_key",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "PEM file with the private key of the certificate",
    },
    Setting {
        key: "web.demo",
        default: r#""auto""#,
        kind: SettingKind::BooleanOrAuto,
        meaning: "where people can try a session; auto: at / and /demo if public_url is on localhost; true: on other \
                  hosts at /demo, too; false: nowhere",
    },
    Setting {
        key: "web.remote_user",
        default: r#""id""#,
        kind: SettingKind::Choice(&["id", "username"]),
        meaning: "how the header Remote-User names people to services behind a proxy; username: by their id only if \
                  they have no user name",
    },
    Setting {
        key: "cluster.listen",
        default: r#""127.0.0.1:3001""#,
        kind: SettingKind::AddressOrOff,
        meaning: "address of the cluster port, for other nodes; empty: off, for a single node",
    },
    Setting {
        key: "cluster.advertise",
        default: r#""""#,
        kind: SettingKind::HostPortOrNone,
        meaning: "host:port at which other nodes reach this one; empty: the address of cluster.listen",
    },
    Setting {
        key: "cluster.name",
        default: r#""""#,
        kind: SettingKind::NodeNameOrNone,
        meaning: "name of this node, for operators; empty: the host of cluster.advertise, or the name of this machine",
    },
    Setting {
        key: "cluster.max_staleness",
        default: r#""1s""#,
        kind: SettingKind::Duration(100, 60 * SECOND),
        meaning: "how long any node may still accept a session after it was revoked",
    },
    Setting {
        key: "cluster.stale_reads",
        default: r#""0s""#,
        kind: SettingKind::Duration(0, limits::STALE_READS_MAX.as_secs() * SECOND),
        meaning: "how much longer a node accepts sessions while no leader answers, including revoked ones",
    },
    Setting {
        key: "redis.listen",
        default: r#""""#,
        kind: SettingKind::AddressOrSocketOrOff,
        meaning: "address or Unix socket of the Redis port, where apps store their sessions; empty: off",
    },
    Setting {
        key: "redis.sentinel_listen",
        default: r#""""#,
        kind: SettingKind::AddressOrOff,
        meaning: "address of the Sentinel port, which tells apps which node to use; empty: off",
    },
    Setting {
        key: "redis.advertise",
        default: r#""""#,
        kind: SettingKind::HostPortOrNone,
        meaning: "host:port that Sentinel ports name for this node; empty: redis.listen, or the host of the cluster port",
    },
    Setting {
        key: "redis.trusted_proxies",
        default: "[]",
        kind: SettingKind::Networks,
        meaning: "networks of balancers, to which the limits of connections from one address do not apply",
    },
    Setting {
        key: "redis.password",
        default: r#""""#,
        kind: SettingKind::Password,
        meaning: "password of the Redis user \"default\", which can access all keys; empty: if the port accepts only \
                  clients on this machine, they need no password until the first app is added",
    },
    Setting {
        key: "redis.delete_guard",
        default: r#""10s""#,
        kind: SettingKind::Duration(0, 3_600 * SECOND),
        meaning: "how long a late write cannot restore an Express session that an app deleted; 0s: off",
    },
    Setting {
        key: "redis.reads",
        default: r#""fresh""#,
        kind: SettingKind::Choice(&["fresh", "local"]),
        meaning: "fresh: a read sees every write that any node acknowledged before; local: a read uses only the data \
                  of this node, which may be cluster.max_staleness old",
    },
    Setting {
        key: "redis.tls_cert",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "PEM file with the certificate chain; together with tls_key, it enables TLS on the Redis port",
    },
    Setting {
        key: "redis.tls_key",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "PEM file with the private key of the certificate",
    },
    Setting {
        key: "sessions.cookie",
        default: r#""auto""#,
        kind: SettingKind::CookieName,
        meaning: "name of the session cookie; auto: __Host-sojourn with https, __Secure-sojourn with https and a \
                  domain, otherwise sojourn",
    },
    Setting {
        key: "sessions.domain",
        default: r#""""#,
        kind: SettingKind::DomainOrNone,
        meaning: "domain whose hosts all receive the session cookie; empty: only the host of public_url",
    },
    Setting {
        key: "sessions.secrets",
        default: "[]",
        kind: SettingKind::Secrets,
        meaning: "cookie secrets: the first signs, all verify; empty: one is generated at the first start",
    },
    Setting {
        key: "sessions.idle",
        default: r#""1h""#,
        kind: SettingKind::Duration(SECOND, LIFETIME_MAX),
        meaning: "idle timeout: an unused session ends after this time, or up to a tenth of it (at most a minute) \
                  later; sessions with \"remember me\" have none",
    },
    Setting {
        key: "sessions.lifetime",
        default: r#""24h""#,
        kind: SettingKind::Duration(SECOND, LIFETIME_MAX),
        meaning: "maximum lifetime of a session, even if it is in use",
    },
    Setting {
        key: "sessions.remember",
        default: r#""30d""#,
        kind: SettingKind::Duration(SECOND, LIFETIME_MAX),
        meaning: r#"maximum lifetime of a session with "remember me", even if it is in use"#,
    },
    Setting {
        key: "sessions.prefix",
        default: r#""sess:""#,
        kind: SettingKind::Prefix,
        meaning: "prefix of the keys of sessions, as apps see them",
    },
    Setting {
        key: "sessions.per_user_max",
        default: "100",
        kind: SettingKind::Number(1, 10_000),
        meaning: "maximum number of live sessions of a user; a new one ends the oldest",
    },
    Setting {
        key: "sessions.memory_max",
        default: r#""512MiB""#,
        kind: SettingKind::Size(1 << 20, 1 << 40),
        meaning: "memory for sessions and other entries; when it is full, new ones are refused and live ones are kept",
    },
    Setting {
        key: "users.signup",
        default: r#""open""#,
        kind: SettingKind::Choice(&["open", "invite", "closed"]),
        meaning: "who can create an account: everyone (open), or people with an invitation (invite, closed); with \
                  closed, errors do not mention invitations",
    },
    Setting {
        key: "users.password_min",
        default: "8",
        kind: SettingKind::Number(limits::PASSWORD_MIN_FLOOR, 64),
        meaning: "minimum number of characters in a password",
    },
    Setting {
        key: "users.auto_approve",
        default: "false",
        kind: SettingKind::Boolean,
        meaning: "whether users who sign up can enter services and apps before an admin approves them",
    },
    Setting {
        key: "users.mfa",
        default: r#""optional""#,
        kind: SettingKind::Choice(&["optional", "admins", "required"]),
        meaning: "whether users need a second factor, an authenticator app or a passkey; admins: only admins need one, \
                  required: all users; until they add one, they can do nothing else",
    },
    Setting {
        key: "users.signup_username",
        default: r#""off""#,
        kind: SettingKind::Choice(&["off", "optional", "required"]),
        meaning: "whether people choose a user name when they sign up or accept an invitation; admins can always give \
                  one",
    },
    Setting {
        key: "mail.smtp",
        default: r#""""#,
        kind: SettingKind::SmtpUrl,
        meaning: "server that sends mails to users: smtps://USER:PASSWORD@HOST, or smtp://… with ?tls=required; \
                  empty: off",
    },
    Setting {
        key: "mail.from",
        default: r#""""#,
        kind: SettingKind::SenderOrNone,
        meaning: "sender of these mails",
    },
    Setting {
        key: "outbound.ca_file",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "PEM file with further certificate authorities, for connections to the mail server and other servers",
    },
    Setting {
        key: "branding.name",
        default: r#""Sojourn""#,
        kind: SettingKind::BrandName,
        meaning: "name of the operator, on all pages and in mails",
    },
    Setting {
        key: "branding.logo",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "logo that replaces the name on pages: an SVG, PNG, WebP or JPEG file",
    },
    Setting {
        key: "branding.logo_dark",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "logo for dark pages; empty: branding.logo on a white background",
    },
    Setting {
        key: "branding.accent",
        default: r#""""#,
        kind: SettingKind::ColorOrNone,
        meaning: "colour of buttons and links; where it is hard to read, pages use the nearest shade that is not",
    },
    Setting {
        key: "branding.support",
        default: r#""""#,
        kind: SettingKind::ContactOrNone,
        meaning: "where people get help, at the bottom of all pages",
    },
    Setting {
        key: "branding.privacy",
        default: r#""""#,
        kind: SettingKind::UrlOrNone,
        meaning: "privacy policy, at the bottom of all pages",
    },
    Setting {
        key: "branding.terms",
        default: r#""""#,
        kind: SettingKind::UrlOrNone,
        meaning: "terms of service, at the bottom of all pages",
    },
    Setting {
        key: "backup.folder",
        default: r#""""#,
        kind: SettingKind::Path,
        meaning: "folder for backups by schedule, which one node of the cluster makes; empty: this node makes none",
    },
    Setting {
        key: "backup.at",
        default: r#"["03:00"]"#,
        kind: SettingKind::TimesOfDay,
        meaning: "when backups are made, in UTC",
    },
    Setting {
        key: "backup.keep",
        default: "14",
        kind: SettingKind::Number(1, 100_000),
        meaning: "how many backups stay in the folder; older ones are deleted",
    },
    Setting {
        key: "backup.recipients",
        default: "[]",
        kind: SettingKind::Recipients,
        meaning: "public keys of age for which backups are encrypted; empty: everyone who can read the files has all \
                  secrets of the cluster",
    },
    Setting {
        key: "backup.command",
        default: r#""""#,
        kind: SettingKind::Text,
        meaning: "command for the shell that copies a new backup to another place; \"$1\" is its path",
    },
    Setting {
        key: "metrics.listen",
        default: r#""127.0.0.1:3002""#,
        kind: SettingKind::AddressOrOff,
        meaning: "address of the Prometheus endpoint; empty: off",
    },
];

/// The settings and sections that concern all nodes, and so live in the cluster. All others belong to
/// one machine. None of these may start a program or name a file; logos are stored by their content.
const SHARED: [&str; 18] = [
    "public_url",
    "access",
    "providers",
    "attributes",
    "groups",
    "apps",
    "web.redirect_domains",
    "web.demo",
    "web.remote_user",
    "cluster.max_staleness",
    "cluster.stale_reads",
    "redis.password",
    "redis.delete_guard",
    "redis.reads",
    "sessions",
    "users",
    "mail",
    "branding",
];

/// The settings and sections with which the first release of 0.2 does not start.
const SINCE_FIRST_RELEASE: [&str; 10] = [
    "attributes",
    "groups",
    "apps",
    "web.remote_user",
    "cluster.name",
    "redis.sentinel_listen",
    "redis.advertise",
    "redis.trusted_proxies",
    "users.signup_username",
    "backup",
];

impl Setting {
    /// Whether it lives in the cluster.
    pub fn is_shared(&self) -> bool {
        self.is_among(&SHARED)
    }

    /// Whether the first release of 0.2 does not know it.
    pub fn is_new(&self) -> bool {
        self.is_among(&SINCE_FIRST_RELEASE)
    }

    fn is_among(&self, names: &[&str]) -> bool {
        let section = self.key.split('.').next().unwrap_or(self.key);
        names.contains(&self.key) || names.contains(&section)
    }
}

/// Prefix of the environment variables.
pub const VARIABLE_PREFIX: &str = "SOJOURN_";

pub fn find_setting(key: &str) -> Option<&'static Setting> {
    SETTINGS.iter().find(|s| s.key == key)
}

/// The environment variable of a setting, such as `SOJOURN_SESSIONS_IDLE`.
pub fn variable_name(setting: &Setting) -> String {
    format!(
        "{VARIABLE_PREFIX}{}",
        setting.key.replace('.', "_").to_ascii_uppercase()
    )
}

/// Whether a section of this name exists.
pub fn is_section(name: &str) -> bool {
    SETTINGS.iter().any(|s| {
        s.key
            .split_once('.')
            .is_some_and(|(section, _)| section == name)
    })
}

/// Words that people use for a setting, and the last part of its name. They are too different for
/// [`closest_match`].
const SYNONYMS: [(&str, &str); 3] = [
    ("color", "accent"),
    ("colour", "accent"),
    ("sender", "from"),
];

/// The name of a setting or variable, with our word in place of a synonym at its end.
pub fn replace_synonym(name: &str) -> String {
    for (synonym, word) in SYNONYMS {
        if let Some(start) = name.strip_suffix(synonym) {
            return format!("{start}{word}");
        }
        if let Some(start) = name.strip_suffix(synonym.to_ascii_uppercase().as_str()) {
            return format!("{start}{}", word.to_ascii_uppercase());
        }
    }
    name.to_owned()
}

/// The most similar word in `known`, if one is similar enough to be meant.
pub fn closest_match<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let scored = known.map(|k| (strsim::damerau_levenshtein(word, k), k));
    let (distance, best) = scored.min_by_key(|(distance, _)| *distance)?;
    (distance <= word.chars().count().max(6) / 2).then_some(best)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_of_a_section_stand_together() {
        let mut sections: Vec<&str> = SETTINGS
            .iter()
            .map(|s| s.key.split_once('.').map_or("", |(s, _)| s))
            .collect();
        sections.dedup();
        let mut unique = sections.clone();
        unique.sort_unstable();
        unique.dedup();
        assert_eq!(unique.len(), sections.len(), "{sections:?}");
    }

    #[test]
    fn each_setting_has_its_own_variable() {
        for s in SETTINGS {
            let same = SETTINGS
                .iter()
                .filter(|t| variable_name(t) == variable_name(s))
                .count();
            let file = SETTINGS
                .iter()
                .filter(|t| variable_name(t) == variable_name(s) + "_FILE")
                .count();
            assert_eq!((same, file), (1, 0), "{}", s.key);
        }
    }

    #[test]
    fn closest_match_finds_typos_only() {
        let keys = || SETTINGS.iter().map(|s| s.key);
        assert_eq!(closest_match("session.idle", keys()), Some("sessions.idle"));
        assert_eq!(
            closest_match("sessions.idel", keys()),
            Some("sessions.idle")
        );
        assert_eq!(closest_match("xq", keys()), None);
    }
}
