//! Assemble: builds a `Config`, from the sources of a node or from the values of its cluster.

use std::sync::Arc;

use super::read::SettingsReader;
use super::written::WrittenSettings;
use crate::config::access::{AccessRule, find_contradictions, read_rules};
use crate::config::check;
use crate::config::kind::Collection;
use crate::config::parse::listen_address::{ListenAddress, parse_address};
use crate::config::parse::outbound_proxy::read_outbound_proxy;
use crate::config::parse::{color, node_name, origin};
use crate::config::problem::SettingsProblem;
use crate::config::schema::Setting;
use crate::config::sections::acme::{AcmeConfig, read_acme};
use crate::config::sections::activity::read_activity;
use crate::config::sections::agents::AgentsConfig;
use crate::config::sections::alerts::AlertsConfig;
use crate::config::sections::alerts::read_alerts;
use crate::config::sections::apps::{AppConfig, read_app};
use crate::config::sections::attributes::read_attributes;
use crate::config::sections::backup::BackupConfig;
use crate::config::sections::branding::{self, BrandingConfig};
use crate::config::sections::groups::check_group;
use crate::config::sections::languages::read_languages;
use crate::config::sections::ldap::read_ldap;
use crate::config::sections::mail::{self, MailConfig};
use crate::config::sections::providers::read_provider;
use crate::config::sections::proxy::read_proxy;
use crate::config::typed::{
    AccountConfig, ClusterConfig, Config, DemoPolicy, MetricsConfig, MfaPolicy, RedisConfig,
    RedisReadMode, RemoteUser, SessionConfig, SignupPolicy, TlsFiles, UsernamePolicy, WebConfig,
};
use crate::config::value_key::ValueKey;
use crate::config::values::SettingValues;

impl Config {
    /// The settings that the sources of a node give, and all their problems.
    pub(crate) fn of_node(written: &Arc<WrittenSettings>) -> (Self, Vec<SettingsProblem>) {
        let mut read = SettingsReader::of_node(written);
        let mut config = Self::read(&mut read, written.clone());
        config.access = read_rules_of_file(written, &mut read.problems);
        config.derive_public_url(config.web.listen);
        if read.problems.is_empty() {
            read.problems = check::check_settings(&config);
        }
        (config, read.problems)
    }

    /// These settings with the cluster's values in the place of the shared ones.
    ///
    /// Also returns what is wrong with them on this machine. An invalid value has its default, so
    /// that the settings can be used nevertheless.
    pub fn with_shared(&self, values: &SettingValues) -> (Self, Vec<SettingsProblem>) {
        let mut read = SettingsReader::of_cluster(values);
        let shared = Self::read(&mut read, self.sources.clone());
        let mut problems = read.problems;
        problems.extend(find_contradictions(&shared.access));
        let mut config = Self {
            data: self.data.clone(),
            secret: self.secret.clone(),
            web: WebConfig {
                listen: self.web.listen,
                trusted_proxies: self.web.trusted_proxies.clone(),
                tls: self.web.tls.clone(),
                acme: self.web.acme,
                redirect_listen: self.web.redirect_listen,
                ..shared.web
            },
            acme: AcmeConfig {
                dns: self.acme.dns.clone(),
                ..shared.acme
            },
            alerts: AlertsConfig {
                requires_volume: self.alerts.requires_volume,
                ..shared.alerts
            },
            proxy: self.proxy.clone(),
            cluster: ClusterConfig {
                max_staleness: shared.cluster.max_staleness,
                stale_reads: shared.cluster.stale_reads,
                edge_stale_reads: shared.cluster.edge_stale_reads,
                remove_after: shared.cluster.remove_after,
                ..self.cluster.clone()
            },
            redis: RedisConfig {
                password: shared.redis.password,
                delete_guard: shared.redis.delete_guard,
                session_prefixes: shared.redis.session_prefixes,
                reads: shared.redis.reads,
                ..self.redis.clone()
            },
            sessions: SessionConfig {
                remember_here: self.sessions.remember_here,
                ..shared.sessions
            },
            outbound_ca: self.outbound_ca.clone(),
            outbound_proxy: self.outbound_proxy.clone(),
            calls_only_loopback: self.calls_only_loopback,
            backup: self.backup.clone(),
            metrics: self.metrics.clone(),
            development: self.development.clone(),
            ..shared
        };
        config.derive_public_url(self.web.listen);
        if problems.is_empty() {
            problems = check::check_shared_settings(&config);
        }
        (config, problems)
    }

    /// Converts the values to their types. An invalid one is a problem, and has its default.
    fn read(read: &mut SettingsReader<'_>, sources: Arc<WrittenSettings>) -> Self {
        let apps = read.tables(Collection::Apps, read_app);
        read.tables(Collection::Groups, check_group);
        let providers = read.tables(Collection::Providers, read_provider);
        Self {
            data: read.path(Setting::Data),
            secret: read.optional_secret(Setting::Secret),
            public_url: read.parsed(Setting::PublicUrl, origin::parse_origin),
            access: read.values.to_rules(),
            providers: providers.into_iter().flatten().collect(),
            ldap: read_ldap(read),
            web: read_web(read, &apps),
            apps,
            acme: read_acme(read),
            proxy: read_proxy(read),
            cluster: read_cluster(read),
            redis: read_redis(read),
            sessions: read_sessions(read),
            users: read_users(read),
            mail: read_mail(read),
            alerts: read_alerts(read),
            agents: AgentsConfig {
                callbacks: read.agent_callbacks(Setting::AgentsCallbacks),
                fetches_documents: read.flag(Setting::AgentsDocuments),
            },
            activity: read_activity(read),
            outbound_ca: read.optional_path(Setting::OutboundCaFile),
            outbound_proxy: read_outbound_proxy(read),
            calls_only_loopback: false,
            branding: read_branding(read),
            languages: read_languages(read),
            backup: read_backup(read),
            metrics: MetricsConfig {
                listen: read.optional_parsed(Setting::MetricsListen, parse_address),
            },
            is_locked: read.flag(Setting::Locked),
            development: None,
            is_public_url_derived: !read.is_set(Setting::PublicUrl),
            sources,
        }
    }
}

/// The rules of `[[access]]`.
pub(super) fn read_rules_of_file(
    written: &WrittenSettings,
    problems: &mut Vec<SettingsProblem>,
) -> Vec<AccessRule> {
    let problems_before = problems.len();
    let rows = written.values.plain(&ValueKey::Setting(Setting::Access));
    let source = written.file.display().to_string();
    let rules = rows.map_or_else(Vec::new, |rows| read_rules(rows, &source, problems));
    // otherwise their numbers would be wrong
    if problems.len() == problems_before {
        problems.extend(find_contradictions(&rules));
    }
    rules
}

fn read_tls(read: &mut SettingsReader<'_>, cert: Setting, key: Setting) -> Option<TlsFiles> {
    let files = read.optional_path(cert).zip(read.optional_path(key));
    read.check_needs(cert, key, "TLS needs both files");
    read.check_needs(key, cert, "TLS needs both files");
    files.map(|(cert, key)| TlsFiles { cert, key })
}

fn read_redis(read: &mut SettingsReader<'_>) -> RedisConfig {
    // `Some(None)` is `auto`
    let listen = read.optional_parsed(Setting::RedisListen, |text| match text {
        "auto" => Ok(None),
        address => ListenAddress::parse(address).map(Some),
    });
    RedisConfig {
        automatic: (listen == Some(None)).then_some(ListenAddress::AUTOMATIC_REDIS),
        listen: listen.flatten(),
        sentinel_listen: read
            .optional_parsed(Setting::RedisSentinelListen, ListenAddress::parse_tcp),
        advertise: read.optional_host_port(Setting::RedisAdvertise),
        trusted_proxies: read.networks(Setting::RedisTrustedProxies),
        password: read.optional_password(Setting::RedisPassword),
        delete_guard: read.duration(Setting::RedisDeleteGuard),
        session_prefixes: read.list(Setting::RedisSessionPrefixes, parse_session_prefix),
        reads: match read.text(Setting::RedisReads).as_str() {
            "local" => RedisReadMode::LocalReplica,
            "leased" => RedisReadMode::Leased,
            _ => RedisReadMode::Fresh,
        },
        tls: read_tls(read, Setting::RedisTlsCert, Setting::RedisTlsKey),
    }
}

fn parse_session_prefix(text: &str) -> Result<String, String> {
    if text.is_empty() || text.ends_with('*') {
        return Err("write how the keys begin, without a star, such as session:".into());
    }
    Ok(text.to_owned())
}

fn read_web(read: &mut SettingsReader<'_>, apps: &[AppConfig]) -> WebConfig {
    let mut redirect_domains = read.host_patterns(Setting::WebRedirectDomains);
    // an app with a callback returns through OpenID Connect, unless the built-in proxy or its own form
    // sends people to our sign-in page
    let returning = apps.iter().filter(|app| {
        !app.has_callbacks() || app.route.is_some() || app.connection.backend.own_form
    });
    redirect_domains.extend(returning.filter_map(AppConfig::redirect_domain));
    let tls = read_tls(read, Setting::WebTlsCert, Setting::WebTlsKey);
    WebConfig {
        listen: read.parsed(Setting::WebListen, parse_address),
        trusted_proxies: read.networks(Setting::WebTrustedProxies),
        redirect_domains,
        tls,
        acme: read.flag(Setting::WebAcme),
        redirect_listen: read.optional_parsed(Setting::WebRedirectListen, parse_address),
        demo: match read.flag_or_auto(Setting::WebDemo) {
            None => DemoPolicy::Auto,
            Some(true) => DemoPolicy::Always,
            Some(false) => DemoPolicy::Never,
        },
        remote_user: if read.text(Setting::WebRemoteUser) == "username" {
            RemoteUser::Username
        } else {
            RemoteUser::Id
        },
    }
}

fn read_cluster(read: &mut SettingsReader<'_>) -> ClusterConfig {
    let advertise = read.optional_host_port(Setting::ClusterAdvertise);
    let name = read.optional_parsed(Setting::ClusterName, node_name::parse_node_name);
    ClusterConfig {
        listen: read.optional_parsed(Setting::ClusterListen, parse_address),
        is_name_explicit: name.is_some(),
        name: name.unwrap_or_else(|| node_name::default_node_name(advertise.as_deref())),
        advertise,
        peers: read.host_ports(Setting::ClusterPeers),
        accepts_on_https: read.flag(Setting::ClusterAcceptOnHttps),
        uses_outbound_proxy: read.flag(Setting::ClusterUseOutboundProxy),
        round_trip: read.duration(Setting::ClusterRoundTrip),
        max_staleness: read.duration(Setting::ClusterMaxStaleness),
        stale_reads: read.duration(Setting::ClusterStaleReads),
        edge_stale_reads: read.duration(Setting::ClusterEdgeStaleReads),
        remove_after: read.duration(Setting::ClusterRemoveAfter),
    }
}

fn read_sessions(read: &mut SettingsReader<'_>) -> SessionConfig {
    SessionConfig {
        cookie: read.text(Setting::SessionsCookie),
        domain: read.optional_domain(Setting::SessionsDomain),
        secrets: read.secrets(Setting::SessionsSecrets),
        idle: read.duration(Setting::SessionsIdle),
        lifetime: read.duration(Setting::SessionsLifetime),
        remember: read.duration(Setting::SessionsRemember),
        remember_by_default: read.flag(Setting::SessionsRememberByDefault),
        remember_here: read.flag(Setting::SessionsRememberHere),
        prefix: read.text(Setting::SessionsPrefix),
        per_user_max: u32::try_from(read.number(Setting::SessionsPerUserMax)).unwrap_or(u32::MAX),
        memory_max: read.size(Setting::SessionsMemoryMax),
    }
}

fn read_users(read: &mut SettingsReader<'_>) -> AccountConfig {
    let signup = match read.text(Setting::UsersSignup).as_str() {
        "open" => SignupPolicy::Open,
        "invite" => SignupPolicy::Invite,
        _ => SignupPolicy::Closed,
    };
    let mfa = match read.text(Setting::UsersMfa).as_str() {
        "optional" => MfaPolicy::Optional,
        "admins" => MfaPolicy::Admins,
        _ => MfaPolicy::Required,
    };
    let signup_username = match read.text(Setting::UsersSignupUsername).as_str() {
        "optional" => UsernamePolicy::Optional,
        "required" => UsernamePolicy::Required,
        _ => UsernamePolicy::Off,
    };
    let password_min =
        usize::try_from(read.number(Setting::UsersPasswordMin)).unwrap_or(usize::MAX);
    AccountConfig {
        signup,
        password_min,
        auto_approve: read.flag(Setting::UsersAutoApprove),
        mfa,
        signup_username,
        stranger_emails_per_hour: u32::try_from(read.number(Setting::UsersStrangerEmailsPerHour))
            .unwrap_or(u32::MAX),
        attributes: read_attributes(read),
    }
}

fn read_mail(read: &mut SettingsReader<'_>) -> Option<MailConfig> {
    let smtp = read.optional_parsed(Setting::MailSmtp, mail::parse_smtp_url);
    let from = read.optional_parsed(Setting::MailFrom, mail::parse_sender);
    if smtp.is_some() {
        let hint = r#"set the sender: from = "Example <id@example.com>""#;
        read.check_needs(Setting::MailSmtp, Setting::MailFrom, hint);
    }
    smtp.zip(from).map(|(smtp, from)| MailConfig { smtp, from })
}

fn read_branding(read: &mut SettingsReader<'_>) -> BrandingConfig {
    BrandingConfig {
        name: read.parsed(Setting::BrandingName, branding::parse_name),
        logo: read.logo(Setting::BrandingLogo),
        logo_dark: read.logo(Setting::BrandingLogoDark),
        accent: read.optional_parsed(Setting::BrandingAccent, color::parse_color),
        support: read.optional_parsed(Setting::BrandingSupport, branding::parse_contact),
        privacy: read.optional_parsed(Setting::BrandingPrivacy, branding::parse_url),
        terms: read.optional_parsed(Setting::BrandingTerms, branding::parse_url),
    }
}

fn read_backup(read: &mut SettingsReader<'_>) -> BackupConfig {
    BackupConfig {
        folder: read.optional_path(Setting::BackupFolder),
        schedule: read.backup_schedule(Setting::BackupAt),
        keep: usize::try_from(read.number(Setting::BackupKeep)).unwrap_or(usize::MAX),
        recipients: read.backup_recipients(Setting::BackupRecipients),
        command: Some(read.text(Setting::BackupCommand))
            .filter(|command| !command.trim().is_empty()),
    }
}
