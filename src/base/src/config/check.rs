//! Check: finds settings that are valid on their own but contradict each other, and settings that
//! are unsafe.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use ipnet::IpNet;
use jiff::Timestamp;
use public_suffix::EffectiveTLDProvider as _;

use super::access::AccessRule;
use super::check_hosts::{check_acme, check_https_listeners, check_proxied_hosts, warn_of_hosts};
use super::coverage::warn_of_uncovered_hosts;
use super::development::check_development;
use super::parse::certificate::check_chain;
use super::parse::color::{Color, Theme};
use super::parse::network::Network;
use super::parse::pem::read_certificates;
use super::parse::secret::find_weakness;
use super::parse::text_file::BYTE_ORDER_MARK;
use super::parse::units::format_duration;
use super::problem::SettingsProblem;
use super::sections::branding::BrandingConfig;
use super::sections::mail::MailConfig;
use super::sections::providers::ProviderKind;
use super::typed::{Config, TlsFiles};

/// Finds contradictions in which a shared setting takes part.
pub(super) fn check_shared_settings(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = check_shared_except_acme(config);
    problems.extend(check_development(config));
    problems.extend(check_acme(config));
    problems
}

fn check_shared_except_acme(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = check_proxied_hosts(config);
    check_lifetimes(config, &mut problems);
    check_cookie_name(config, &mut problems);
    check_cookie_domain(config, &mut problems);
    check_secrets(config, &mut problems);
    if config.web.tls.is_some() && !config.public_url.is_https() {
        problems.push(SettingsProblem::new(
            format!(
                "public_url = \"{}\" is http, but web.tls_cert enables https",
                config.public_url
            ),
            "change public_url to https",
        ));
    }
    problems
}

/// Finds contradictions between settings.
pub(super) fn check_settings(config: &Config) -> Vec<SettingsProblem> {
    // a file without public_url may leave all shared settings to the cluster; it gets a warning
    let mut problems = if config.is_public_url_derived {
        check_shared_except_acme(config)
    } else {
        check_shared_settings(config)
    };
    problems.extend(check_https_listeners(config));
    check_cluster_listener(config, &mut problems);
    check_ways_between_nodes(config, &mut problems);
    if config
        .metrics
        .listen
        .is_some_and(|m| m == config.web.listen && m.port() != 0)
    {
        let message = format!(
            "metrics.listen and web.listen are both \"{}\"",
            config.web.listen
        );
        problems.push(SettingsProblem::new(
            message,
            "choose another address for metrics.listen, or \"\" for off",
        ));
    }
    check_redis_listeners(config, &mut problems);
    problems.extend(check_sentinel(config));
    if config.data.is_empty() {
        problems.push(SettingsProblem::new(
            "data is empty",
            "set the data directory: data = \"data/node\"",
        ));
    }
    problems
}

impl Config {
    /// Settings that are allowed but unsafe, such as ports that are open to a network without TLS,
    /// and missing files without which a node still works, such as the logo.
    pub fn warnings(&self) -> Vec<SettingsProblem> {
        let mut warnings = Vec::new();
        let is_local = |address: std::net::SocketAddr| address.ip().to_canonical().is_loopback();
        let has_proxy = self.public_url.is_https() && !self.web.trusted_proxies.is_empty();
        if !is_local(self.web.listen) && !self.web.has_tls() && !has_proxy {
            warnings.push(SettingsProblem::new(
                format!("web.listen = \"{}\" is open to other machines without TLS", self.web.listen),
                "set web.acme, or web.tls_cert and web.tls_key; behind a proxy with TLS, set public_url to its https URL and add \
                 the proxy to web.trusted_proxies",
            ));
        }
        if let Some(listen) = self
            .redis
            .listen
            .as_ref()
            .filter(|listen| !listen.is_local() && self.redis.tls.is_none())
        {
            warnings.push(SettingsProblem::new(
                format!("redis.listen = \"{listen}\" is open to other machines without TLS"),
                "set redis.tls_cert and redis.tls_key, or listen on 127.0.0.1",
            ));
        }
        for (at, secret) in self.sessions.secrets.iter().enumerate() {
            warnings.extend(find_weakness(secret.expose()).map(|why| {
                SettingsProblem::new(
                    format!(
                        "secret {} of sessions.secrets {why}; it only verifies cookies",
                        at + 1
                    ),
                    "remove it when the cookies that it signed have expired (sessions.remember)",
                )
            }));
        }
        warnings.extend(check_secret_ends(self));
        warnings.extend(self.check_public_suffix());
        if self.mail.as_ref().is_some_and(MailConfig::is_unencrypted) {
            warnings.push(SettingsProblem::new(
                "mail.smtp does not require TLS, and emails contain links that give access to accounts",
                "begin it with smtps://, or end it with ?tls=required; in the console, change Encryption",
            ));
        }
        for provider in self
            .providers
            .iter()
            .filter(|provider| provider.kind == ProviderKind::Microsoft)
        {
            if !provider.trust_email {
                let name = &provider.name;
                warnings.push(SettingsProblem::new(
                    format!("providers.{name}: Microsoft proves e-mail addresses only by the optional claim xms_edov"),
                    "add this claim and email to the tokens of the app registration; for the company's own tenant, you \
                     can set trust_email = true instead",
                ));
            }
        }
        warnings.extend(self.outbound_ca.as_deref().and_then(check_ca_file));
        warnings.extend(self.backup.folder.as_deref().and_then(check_backup_folder));
        for (name, tls) in [
            ("web.tls_cert", &self.web.tls),
            ("redis.tls_cert", &self.redis.tls),
        ] {
            warnings.extend(tls.iter().flat_map(|files| check_certificate(name, files)));
        }
        warnings.extend(check_group_names(&self.access));
        warnings.extend(check_networks(self));
        warnings.extend(warn_of_hosts(self));
        warnings.extend(warn_of_uncovered_hosts(self));
        if self.is_public_url_derived {
            warnings.extend(check_acme(self));
        }
        check_branding(&self.branding, &mut warnings);
        let logos = self.apps.iter().filter_map(|app| app.logo.as_ref());
        warnings.extend(logos.filter_map(|logo| logo.load().err()));
        warnings
    }

    /// What `sojourn config check` explains besides the warnings: the node has solved it, and
    /// nothing needs to change.
    pub fn notes(&self) -> Vec<SettingsProblem> {
        let accents = Theme::ALL
            .into_iter()
            .filter_map(|theme| check_accent(self.branding.accent?, theme));
        accents.collect()
    }
}

/// Finds networks that never match.
///
/// Each node has its own `web.trusted_proxies`, so a network inside them may match on another one.
fn check_networks(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = Vec::new();
    for (name, proxies) in [
        ("web.trusted_proxies", &config.web.trusted_proxies),
        ("redis.trusted_proxies", &config.redis.trusted_proxies),
    ] {
        let networks = proxies.iter().copied().map(Network::from);
        problems.extend(networks.filter_map(|it| it.check_not_mapped(name)));
    }
    let proxies = IpNet::aggregate(&config.web.trusted_proxies);
    let proxies: Vec<Network> = proxies.into_iter().map(Network::from).collect();
    for AccessRule { target, policy } in &config.access {
        for network in policy.networks() {
            let place = format!("the rule for {target}");
            if let Some(problem) = network.check_not_mapped(&place) {
                problems.push(problem);
            } else if network.is_within(&proxies) {
                problems.push(SettingsProblem::new(
                    format!("{network} in {place} never matches on this node, because it is inside web.trusted_proxies"),
                    "a proxy's address is in no network; list only the proxies themselves in web.trusted_proxies",
                ));
            }
        }
    }
    problems
}

/// Finds a folder in which no backup can be written. The node creates only the last part of the path.
fn check_backup_folder(folder: &Path) -> Option<SettingsProblem> {
    let parent = folder.parent().filter(|parent| !parent.is_empty());
    let is_missing = !folder.exists() && parent.is_some_and(|parent| !parent.is_dir());
    let (what, hint) = if folder.starts_with("~") {
        (
            "begins with ~, which only a shell replaces",
            "write the whole path",
        )
    } else if folder.exists() && !folder.is_dir() {
        ("is a file", "name a folder")
    } else if is_missing {
        (
            "is in a folder that does not exist",
            "create that folder, or mount its disk",
        )
    } else {
        return None;
    };
    let message = format!("backup.folder = \"{}\" {what}", folder.display());
    Some(SettingsProblem::new(message, hint))
}

fn check_ca_file(path: &Path) -> Option<SettingsProblem> {
    let SettingsProblem { message, hint } = read_certificates(path).err()?;
    Some(SettingsProblem::new(
        format!("outbound.ca_file = \"{}\" {message}", path.display()),
        hint,
    ))
}

/// Warns of secrets that contain what a shell has copied out of a file: other programs must then
/// send it, too.
fn check_secret_ends(config: &Config) -> Vec<SettingsProblem> {
    let password = config
        .redis
        .password
        .iter()
        .map(|password| ("redis.password".to_owned(), password));
    let providers = config.providers.iter();
    let providers = providers.map(|provider| {
        (
            format!("providers.{}.client_secret", provider.name),
            &provider.client_secret,
        )
    });
    let has_odd_end =
        |secret: &str| secret.starts_with(BYTE_ORDER_MARK) || secret.ends_with(['\r', '\n']);
    let odd = password
        .chain(providers)
        .filter(|(_, secret)| has_odd_end(secret.expose()));
    odd.map(|(name, _)| {
        let hint = "let a variable that ends with _FILE name the file: both are ignored there";
        SettingsProblem::new(
            format!("{name} begins with a byte-order mark or ends with a line end"),
            hint,
        )
    })
    .collect()
}

/// Warns of certificates that clients refuse. Without a readable file, the node does not start, and
/// says why.
fn check_certificate(name: &str, files: &TlsFiles) -> Vec<SettingsProblem> {
    let chain = read_certificates(&files.cert).unwrap_or_default();
    let describe = |SettingsProblem { message, hint }| {
        SettingsProblem::new(
            format!("{name} = \"{}\" {message}", files.cert.display()),
            hint,
        )
    };
    check_chain(&chain, Timestamp::now())
        .into_iter()
        .map(describe)
        .collect()
}

/// Warns of groups whose names differ only in capital letters. For a rule, these are different
/// groups.
fn check_group_names(rules: &[AccessRule]) -> Vec<SettingsProblem> {
    let mut spellings: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for group in rules.iter().flat_map(|rule| rule.policy.groups()) {
        spellings
            .entry(group.to_ascii_lowercase())
            .or_default()
            .insert(group);
    }
    let similar = spellings.into_values().filter(|names| names.len() > 1);
    let describe = |names: BTreeSet<&str>| {
        let names: Vec<String> = names
            .into_iter()
            .map(|name| format!("\"{name}\""))
            .collect();
        let message = format!(
            "access rules name the groups {}, which are different groups",
            names.join(" and ")
        );
        SettingsProblem::new(
            message,
            "group names are case-sensitive: write the name in the same way everywhere",
        )
    };
    similar.map(describe).collect()
}

fn check_branding(branding: &BrandingConfig, warnings: &mut Vec<SettingsProblem>) {
    let logos = branding.logo.iter().chain(&branding.logo_dark);
    warnings.extend(logos.filter_map(|logo| logo.load().err()));
    if branding.logo.is_none() && branding.logo_dark.is_some() {
        let message = "branding.logo_dark has no effect without branding.logo";
        warnings.push(SettingsProblem::new(
            message,
            "set the logo for light pages, too",
        ));
    }
}

fn check_accent(accent: Color, theme: Theme) -> Option<SettingsProblem> {
    let shade = accent.shades(theme).fill;
    let [card, _] = theme.backgrounds();
    let theme = theme.name();
    (shade != accent).then(|| {
        let contrast = accent.contrast(card);
        let message =
            format!("branding.accent = \"{accent}\" is hard to see on {theme} pages (contrast {contrast:.1}:1)");
        SettingsProblem::new(message, format!("{theme} pages use {shade} instead; no change is needed"))
    })
}

/// A wildcard address needs `cluster.advertise`, and the cluster port needs its own address.
fn check_cluster_listener(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let Some(listen) = config.cluster.listen else {
        return;
    };
    if listen.ip().is_unspecified() && config.cluster.advertise.is_none() {
        problems.push(SettingsProblem::new(
            format!("cluster.listen = \"{listen}\" is a wildcard address, but cluster.advertise is empty"),
            "set the address at which other nodes reach this one: cluster.advertise = \"HOST:PORT\"",
        ));
    }
    for (name, other) in [
        ("web.listen", Some(config.web.listen)),
        ("metrics.listen", config.metrics.listen),
    ] {
        if other == Some(listen) && listen.port() != 0 {
            let message = format!("cluster.listen and {name} are both \"{listen}\"");
            problems.push(SettingsProblem::new(
                message,
                "choose another address for cluster.listen, or \"\" for off",
            ));
        }
    }
}

fn check_ways_between_nodes(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let cluster = &config.cluster;
    if cluster.accepts_on_https && !config.web.has_tls() {
        problems.push(SettingsProblem::new(
            "cluster.accept_on_https is on, but web.listen has no TLS",
            "set web.acme, or web.tls_cert and web.tls_key; behind a proxy with TLS, open cluster.listen instead",
        ));
    }
    if cluster.accepts_on_https && cluster.listen.is_none() {
        problems.push(SettingsProblem::new(
            "cluster.accept_on_https is on, but cluster.listen is off",
            "set cluster.listen; an address on 127.0.0.1 is enough",
        ));
    }
    if cluster.uses_outbound_proxy && config.outbound_proxy.is_none() {
        problems.push(SettingsProblem::new(
            "cluster.use_outbound_proxy is on, but outbound.proxy is empty",
            "set outbound.proxy = \"http://HOST:PORT\"",
        ));
    }
}

/// The Redis port and the Sentinel port need their own addresses.
fn check_redis_listeners(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let mut others = vec![
        ("web.listen", Some(config.web.listen)),
        ("web.redirect_listen", config.web.redirect_listen),
        ("cluster.listen", config.cluster.listen),
        ("metrics.listen", config.metrics.listen),
    ];
    for (setting, listen) in [
        ("redis.listen", &config.redis.listen),
        ("redis.sentinel_listen", &config.redis.sentinel_listen),
    ] {
        let listen = listen.as_ref().and_then(|listen| listen.tcp());
        let Some(listen) = listen.filter(|listen| listen.port() != 0) else {
            continue;
        };
        for (name, _) in others.iter().filter(|(_, other)| *other == Some(listen)) {
            problems.push(SettingsProblem::new(
                format!("{setting} and {name} are both \"{listen}\""),
                format!("choose another address for {setting}, or \"\" for off"),
            ));
        }
        others.push((setting, Some(listen)));
    }
}

/// The Sentinel port needs a Redis port that it can name.
fn check_sentinel(config: &Config) -> Option<SettingsProblem> {
    config.redis.sentinel_listen.as_ref()?;
    let Some(listen) = config.redis.listen.as_ref().and_then(|listen| listen.tcp()) else {
        return Some(SettingsProblem::new(
            "redis.sentinel_listen is set, but redis.listen is not an address with a port",
            "set redis.listen to an address such as \"10.0.0.7:6379\"",
        ));
    };
    config.host_for_apps(listen).is_none().then(|| {
        SettingsProblem::new(
            format!("redis.listen = \"{listen}\" is a wildcard address, which the Sentinel port cannot name"),
            "set the address at which apps reach this node: redis.advertise = \"HOST:PORT\"",
        )
    })
}

fn check_lifetimes(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let s = &config.sessions;
    let pairs = [
        (("sessions.idle", s.idle), ("sessions.lifetime", s.lifetime)),
        (
            ("sessions.lifetime", s.lifetime),
            ("sessions.remember", s.remember),
        ),
    ];
    for ((short, a), (long, b)) in pairs {
        if a > b {
            let text = |d: std::time::Duration| {
                format_duration(u64::try_from(d.as_millis()).unwrap_or(u64::MAX))
            };
            let a = text(a);
            let b = text(b);
            let message = format!("{short} = \"{a}\" is longer than {long} = \"{b}\"");
            problems.push(SettingsProblem::new(
                message,
                format!("lower {short}, or raise {long} to at least \"{a}\""),
            ));
        }
    }
}

fn check_cookie_name(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let name = config.sessions.cookie.as_str();
    let lower = name.to_ascii_lowercase();
    let host = lower.starts_with("__host-");
    let secure = lower.starts_with("__secure-");
    if (host || secure) && !config.public_url.is_https() {
        problems.push(SettingsProblem::new(
            format!(
                "sessions.cookie = \"{name}\" needs https, but public_url = \"{}\" is http",
                config.public_url
            ),
            "browsers would reject the cookie: use \"auto\", or an https public_url",
        ));
    }
    if let Some(domain) = config.sessions.domain.as_ref().filter(|_| host) {
        problems.push(SettingsProblem::new(
            format!("sessions.cookie = \"{name}\" is only for one host, but sessions.domain = \"{domain}\" is set"),
            "browsers would reject the cookie: use \"auto\", or leave sessions.domain empty",
        ));
    }
}

impl Config {
    /// The problem with a `sessions.domain` that belongs to many owners, such as `co.uk` or
    /// `duckdns.org`. It only keeps browsers out, so a node starts nevertheless.
    pub fn check_public_suffix(&self) -> Option<SettingsProblem> {
        let domain = self.sessions.domain.as_deref()?;
        let host = self.public_url.host();
        let suffixes = public_suffix::DEFAULT_PROVIDER;
        // for the host itself, browsers make a cookie of that host (RFC 6265, section 5.3)
        if host == domain || domain.len() > suffixes.public_suffix(host).len() {
            return None;
        }
        let own = suffixes.effective_tld_plus_one(host).unwrap_or(host);
        Some(SettingsProblem::new(
            format!(
                "browsers refuse cookies for sessions.domain = \"{domain}\", because anyone can have a name below it"
            ),
            format!("set it to \"{own}\", and give your services names below that"),
        ))
    }
}

fn check_cookie_domain(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let Some(domain) = &config.sessions.domain else {
        return;
    };
    let host = config.public_url.host();
    let below = host
        .strip_suffix(domain.as_str())
        .is_some_and(|left| left.is_empty() || left.ends_with('.'));
    if !below {
        problems.push(SettingsProblem::new(
            format!(
                "sessions.domain = \"{domain}\" does not contain the host of public_url = \"{}\"",
                config.public_url
            ),
            format!("browsers would reject the cookie: \"{host}\" must be that domain or end in \".{domain}\""),
        ));
    }
}

fn check_secrets(config: &Config, problems: &mut Vec<SettingsProblem>) {
    let cluster = config.secret.as_ref();
    if cluster.is_some_and(|secret| config.sessions.secrets.contains(secret)) {
        problems.push(SettingsProblem::new(
            "sessions.secrets contains the secret of the cluster",
            "apps may know cookie secrets, but must not be able to join the cluster: use different secrets",
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{SettingsFile, SettingsSources};
    use super::*;

    #[test]
    fn secrets_with_odd_ends_cause_a_warning() {
        let warnings = |password: &str| {
            let environment = vec![("SOJOURN_REDIS_PASSWORD".into(), password.into())];
            let file = SettingsFile::Optional("/nonexistent".into());
            let sources = SettingsSources {
                file,
                environment,
                flags: Vec::new(),
            };
            Config::load(&sources)
                .expect("load the settings")
                .warnings()
                .len()
        };
        assert_eq!(warnings(" a long enough password "), 0);
        assert_eq!(warnings("\u{feff}a long enough password"), 1);
        assert_eq!(warnings("a long enough password\r"), 1);
    }
}
