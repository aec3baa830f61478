//! Digests: how nodes compare their files until the settings live in the cluster.
//!
//! Nodes compare digests, because settings contain secrets. Values that mean the same have the same
//! digest, however the operator wrote them. Settings that belong to one machine are left out:
//! addresses, paths, certificates and proxies.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};

use super::access::AccessRule;
use super::access::target::Target;
use super::parse::secret::Secret;
use super::schema::{Member, Setting};
use super::sections::backup::BackupConfig;
use super::sections::branding::BrandingConfig;
use super::sections::mail::MailConfig;
use super::sections::providers::ProviderConfig;
use super::typed::{AccountConfig, ClusterConfig, Config, RedisConfig, SessionConfig, WebConfig};
use super::values::SettingValues;

/// A setting and the digest of its value. The digest needs no less protection than the
/// value.
pub type SettingDigest = (Setting, [u8; 32]);

impl Config {
    /// The digests of all settings that must be equal on all nodes.
    ///
    /// Each struct is taken apart without `..`. A new setting therefore does not compile until it
    /// stands here: with a digest, or as `_` if it belongs to one machine.
    pub fn digest_shared_settings(&self) -> Vec<SettingDigest> {
        let Self {
            data: _,
            // a node with another one cannot connect
            secret: _,
            public_url,
            access,
            providers,
            // they wait for the cluster
            apps: _,
            web,
            cluster,
            redis,
            sessions,
            users,
            mail,
            outbound_ca: _,
            outbound_proxy: _,
            calls_only_loopback: _,
            branding,
            backup,
            metrics: _,
            development: _,
            // it has no effect while nodes use their own files
            is_locked: _,
            // older programs would not know their digests
            activity: _,
            alerts: _,
            languages: _,
            // agents are refused until the cluster has settings
            agents: _,
            // the directory, certificates and upstreams wait for a later format
            ldap: _,
            acme: _,
            proxy: _,
            is_public_url_derived,
            sources: _,
        } = self;
        let public_url = if *is_public_url_derived {
            String::new()
        } else {
            public_url.to_string()
        };
        let mut digests = vec![
            (Setting::PublicUrl, digest([public_url])),
            (
                Setting::Access,
                digest_set(access.iter().map(describe_rule)),
            ),
            (
                Setting::Providers,
                digest_set(providers.iter().map(describe_provider)),
            ),
        ];
        digests.extend(digest_web(web));
        digests.extend(digest_cluster(cluster));
        digests.extend(digest_redis(redis));
        digests.extend(digest_sessions(sessions, self.cookie_name()));
        digests.extend(digest_users(users));
        digests.extend(digest_mail(mail.as_ref()));
        digests.extend(digest_branding(branding));
        digests.extend(digest_backup(backup));
        digests
    }

    /// The digests of the settings that the cluster would take from this node. They are stricter than
    /// [`Config::digest_shared_settings`], which lets nodes differ where that does no harm.
    pub fn digest_offered_settings(&self, own: &SettingValues) -> Vec<SettingDigest> {
        let of_values = |setting: Setting| {
            let values = own.of_setting(setting);
            // the digest of `access` covers the groups of apps
            let values = values.filter(|(key, _)| key.member() != Some(Member::AppGroups));
            let values = values.filter(|(key, value)| !key.is_default(value));
            digest(values.map(|(key, value)| format!("{key} {}", value.to_json())))
        };
        let of_time = |time: std::time::Duration| digest([format!("{time:?}")]);
        let mut digests: BTreeMap<_, _> = self.digest_shared_settings().into_iter().collect();
        digests.retain(|setting, _| setting.is_shared());
        let written = [
            Setting::Groups,
            Setting::Apps,
            Setting::RedisPassword,
            Setting::RedisReads,
            Setting::MailSmtp,
            Setting::BrandingLogo,
            Setting::BrandingLogoDark,
        ];
        digests.extend(written.map(|setting| (setting, of_values(setting))));
        digests.insert(Setting::RedisDeleteGuard, of_time(self.redis.delete_guard));
        digests.insert(
            Setting::ClusterStaleReads,
            of_time(self.cluster.stale_reads),
        );
        digests.into_iter().collect()
    }
}

/// The digest of a list of texts. Each is preceded by its length, so that no two lists look the
/// same.
fn digest(texts: impl IntoIterator<Item = impl AsRef<str>>) -> [u8; 32] {
    let mut hash = Sha256::new();
    for text in texts {
        let text = text.as_ref();
        hash.update((text.len() as u64).to_le_bytes());
        hash.update(text);
    }
    hash.finalize().into()
}

/// The digest of a list whose order does not matter.
fn digest_set(items: impl IntoIterator<Item = String>) -> [u8; 32] {
    digest(sorted(items))
}

fn sorted(items: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut items: Vec<String> = items.into_iter().collect();
    items.sort_unstable();
    items.dedup();
    items
}

fn describe_rule(AccessRule { target, policy }: &AccessRule) -> String {
    let Target {
        scope,
        path,
        methods,
    } = target;
    let groups: Vec<&str> = policy.groups().collect();
    // empty without their keys, so that nodes of versions that lack it have the same digest
    let sent = policy.send_groups.as_ref();
    let sent = sent.map_or_else(String::new, |names| format!(" {names:?}"));
    let options = policy.options().to_table().into_iter();
    let options: String = options
        .map(|(key, value)| format!(" {key}={value}"))
        .collect();
    let signs = if policy.signs { " sign" } else { "" };
    let closed = if policy.is_clients_only() {
        " clients_only"
    } else {
        ""
    };
    format!(
        "{scope} {path:?} {methods:?} {groups:?} {}{sent}{options}{signs}{closed}",
        policy.is_public()
    )
}

fn describe_provider(provider: &ProviderConfig) -> String {
    let ProviderConfig {
        name,
        kind,
        issuer,
        client_id,
        client_secret,
        scopes,
        label,
        allowed_domains,
        groups_claim,
        trust_email,
        keep_tokens,
    } = provider;
    let texts: [&str; 6] = [
        name,
        issuer,
        client_id,
        client_secret.expose(),
        label,
        groups_claim,
    ];
    let lists = [sorted(scopes.clone()), sorted(allowed_domains.clone())];
    format!("{texts:?} {kind:?} {lists:?} {trust_email} {keep_tokens}")
}

fn digest_web(web: &WebConfig) -> [SettingDigest; 3] {
    let WebConfig {
        listen: _,
        trusted_proxies: _,
        redirect_domains,
        tls: _,
        acme: _,
        redirect_listen: _,
        demo,
        remote_user,
    } = web;
    [
        (
            Setting::WebRedirectDomains,
            digest_set(redirect_domains.clone()),
        ),
        (Setting::WebDemo, digest([format!("{demo:?}")])),
        (Setting::WebRemoteUser, digest([format!("{remote_user:?}")])),
    ]
}

fn digest_cluster(cluster: &ClusterConfig) -> [SettingDigest; 1] {
    // a far node may accept older sessions than the others
    let ClusterConfig {
        peers: _,
        accepts_on_https: _,
        uses_outbound_proxy: _,
        round_trip: _,
        listen: _,
        advertise: _,
        name: _,
        is_name_explicit: _,
        max_staleness,
        stale_reads: _,
        edge_stale_reads: _,
        remove_after: _,
    } = cluster;
    [(
        Setting::ClusterMaxStaleness,
        digest([format!("{max_staleness:?}")]),
    )]
}

/// Nothing on a node without a Redis port: other nodes may have one.
fn digest_redis(redis: &RedisConfig) -> Vec<SettingDigest> {
    // `reads` says how old the data may be that this node answers with
    let RedisConfig {
        listen,
        automatic: _,
        sentinel_listen: _,
        advertise: _,
        trusted_proxies: _,
        password,
        delete_guard,
        // older programs would not know its digest
        session_prefixes: _,
        reads: _,
        tls: _,
    } = redis;
    if listen.is_none() {
        return Vec::new();
    }
    let password = password.as_ref().map(Secret::expose);
    vec![
        (Setting::RedisPassword, digest(password)),
        (
            Setting::RedisDeleteGuard,
            digest([format!("{delete_guard:?}")]),
        ),
    ]
}

fn digest_sessions(sessions: &SessionConfig, cookie_name: &str) -> [SettingDigest; 9] {
    let SessionConfig {
        // `auto` stands for a name
        cookie: _,
        domain,
        secrets,
        idle,
        lifetime,
        remember,
        // older programs would not know its digest
        remember_by_default: _,
        remember_here: _,
        prefix,
        per_user_max,
        memory_max,
    } = sessions;
    [
        (Setting::SessionsCookie, digest([cookie_name])),
        (Setting::SessionsDomain, digest(domain)),
        // the first one signs, so the order matters
        (
            Setting::SessionsSecrets,
            digest(secrets.iter().map(Secret::expose)),
        ),
        (Setting::SessionsIdle, digest([format!("{idle:?}")])),
        (Setting::SessionsLifetime, digest([format!("{lifetime:?}")])),
        (Setting::SessionsRemember, digest([format!("{remember:?}")])),
        (Setting::SessionsPrefix, digest([prefix])),
        (
            Setting::SessionsPerUserMax,
            digest([per_user_max.to_string()]),
        ),
        (Setting::SessionsMemoryMax, digest([memory_max.to_string()])),
    ]
}

fn digest_users(users: &AccountConfig) -> [SettingDigest; 6] {
    let AccountConfig {
        signup,
        password_min,
        auto_approve,
        mfa,
        signup_username,
        // older programs would not know its digest
        stranger_emails_per_hour: _,
        attributes,
    } = users;
    // without the default type, so that nodes of versions that lack types have the same digest
    let attributes = format!("{attributes:?}").replace(", claim_type: Text", "");
    [
        (Setting::UsersSignup, digest([format!("{signup:?}")])),
        (
            Setting::UsersPasswordMin,
            digest([password_min.to_string()]),
        ),
        (
            Setting::UsersAutoApprove,
            digest([auto_approve.to_string()]),
        ),
        (Setting::UsersMfa, digest([format!("{mfa:?}")])),
        (
            Setting::UsersSignupUsername,
            digest([format!("{signup_username:?}")]),
        ),
        (Setting::Attributes, digest([attributes])),
    ]
}

/// Each node may have a mail server near it. But if only some have one, links arrive only
/// sometimes.
fn digest_mail(mail: Option<&MailConfig>) -> [SettingDigest; 2] {
    let from = mail.map(|mail| {
        let MailConfig { smtp: _, from } = mail;
        from
    });
    [
        (Setting::MailSmtp, digest([mail.is_some().to_string()])),
        (Setting::MailFrom, digest(from)),
    ]
}

fn digest_branding(branding: &BrandingConfig) -> [SettingDigest; 5] {
    let BrandingConfig {
        name,
        logo: _,
        logo_dark: _,
        accent,
        support,
        privacy,
        terms,
    } = branding;
    [
        (Setting::BrandingName, digest([name])),
        (
            Setting::BrandingAccent,
            digest(accent.map(|accent| accent.to_string())),
        ),
        (Setting::BrandingSupport, digest(support)),
        (Setting::BrandingPrivacy, digest(privacy)),
        (Setting::BrandingTerms, digest(terms)),
    ]
}

/// Nothing on a node that makes no backups. Another one may take over at any time, and must write
/// files that the same people can read.
fn digest_backup(backup: &BackupConfig) -> Vec<SettingDigest> {
    // folders and commands may fit one machine
    let BackupConfig {
        folder,
        schedule,
        keep: _,
        recipients,
        command: _,
    } = backup;
    if folder.is_none() {
        return Vec::new();
    }
    let recipients = recipients.iter().map(ToString::to_string);
    vec![
        (Setting::BackupAt, digest([schedule.to_string()])),
        (Setting::BackupRecipients, digest_set(recipients)),
    ]
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::config::{SettingsFile, SettingsSources};

    fn load(toml: &str) -> Config {
        let dir = tempfile::tempdir().expect("create a directory");
        let file = dir.path().join("sojourn.toml");
        std::fs::write(&file, toml).expect("write the settings");
        let sources = SettingsSources {
            file: SettingsFile::Required(file),
            environment: Vec::new(),
            flags: Vec::new(),
        };
        Config::load(&sources).unwrap_or_else(|problems| panic!("{problems}"))
    }

    /// The settings that differ between two files, and those that only one of them has.
    fn differing(one: &str, other: &str) -> Vec<&'static str> {
        let [one, other] = [one, other].map(|toml| load(toml).digest_shared_settings());
        let other: BTreeMap<_, _> = other.into_iter().collect();
        one.into_iter()
            .filter(|(key, digest)| other.get(key) != Some(digest))
            .map(|(key, _)| key.name())
            .collect()
    }

    #[test]
    fn each_setting_has_one_digest() {
        let digests = load("redis.listen = '127.0.0.1:6379'").digest_shared_settings();
        let keys: BTreeMap<_, _> = digests.iter().copied().collect();
        assert_eq!(keys.len(), digests.len());
    }

    #[test]
    fn values_that_mean_the_same_have_equal_digests() {
        let one = "
            access = [{ host = 'a.example.com', groups = ['staff', 'ops'] }, { host = 'b.example.com', public = true }]
            sessions = { idle = '60m', memory_max = '1GiB', cookie = 'auto' }";
        let other = "
            data = 'elsewhere'
            web = { listen = '127.0.0.1:4000', trusted_proxies = ['10.0.0.0/8'] }
            cluster = { listen = '', name = 'b', stale_reads = '5s' }
            metrics.listen = ''
            [sessions]
            cookie = 'sojourn'
            memory_max = '1024MiB'
            idle = '1h'
            [[access]]
            public = true
            host = 'B.example.com'
            [[access]]
            groups = ['ops', 'staff']
            host = 'a.example.com'";
        assert_eq!(differing(one, other), [""; 0]);
    }

    #[test]
    fn other_values_have_other_digests() {
        let rule = "[[access]]\nhost = 'a.example.com'\n";
        let provider = "[providers.google]\nkind = 'google'\nclient_id = 'a'\nclient_secret = ";
        let redis = "redis.listen = '127.0.0.1:6379'\nredis.password = ";
        for (one, other, expected) in [
            ("", rule.to_owned(), "access"),
            (rule, format!("{rule}groups = ['staff']"), "access"),
            (rule, format!("{rule}methods = ['GET']"), "access"),
            (
                format!("{provider}'one secret'").as_str(),
                format!("{provider}'another secret'"),
                "providers",
            ),
            (
                "",
                "public_url = 'http://localhost:3000'".to_owned(),
                "public_url",
            ),
            ("", "users.mfa = 'admins'".to_owned(), "users.mfa"),
            ("", "sessions.idle = '2h'".to_owned(), "sessions.idle"),
            (
                "",
                "mail = { smtp = 'smtp://localhost', from = 'id@example.com' }".to_owned(),
                "mail.smtp",
            ),
            (
                format!("{redis}'vK3mQ8xT5rW2nZ7c'").as_str(),
                format!("{redis}'vK3mQ8xT5rW2nZ7d'"),
                "redis.password",
            ),
        ] {
            assert_eq!(
                differing(one, &other).first(),
                Some(&expected),
                "{one}\n{other}"
            );
        }
    }
}
