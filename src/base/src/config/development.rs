//! Development: the settings of `sojourn dev`, and what they must never contain.
//!
//! Its flags are added to the values of `--config` as if the file had them, so the usual checks apply.
//! A copy of a production file must not let it reach real people, directories or apps.

use std::path::PathBuf;
use std::sync::Arc;

use hyper::Uri;
use serde_json::{Value as Json, json};

use super::access::read_rules;
use super::access::target::{RuleScope, Target};
use super::dev_options::{DEV_APP, DevOptions};
use super::kind::Collection;
use super::load::settings_file::{SettingsFile, read_file};
use super::load::written::WrittenSettings;
use super::parse::origin::is_local_host;
use super::problem::{SettingsProblem, SettingsProblems};
use super::schema::{Member, Setting};
use super::typed::Config;
use super::value::Value;
use super::value_key::ValueKey;
use super::values::SettingValues;

impl Config {
    /// The settings of a development server. Reads neither `sojourn.toml` nor the environment.
    ///
    /// # Errors
    /// All problems of the file and the flags.
    pub fn for_development(
        options: DevOptions,
        file: Option<PathBuf>,
    ) -> Result<Self, SettingsProblems> {
        let mut problems = Vec::new();
        let mut written = WrittenSettings::default();
        let mut source = "the flags".to_owned();
        if let Some(file) = file {
            source = format!("{} or the flags", file.display());
            written = read_file(&SettingsFile::Required(file), &mut problems);
        }
        written.file = source.into();
        let reserved = written.values.keys().filter(|key| is_reserved(key));
        problems.extend(reserved.map(refuse));
        assemble(SettingsProblems(problems).or(written)?, options)
    }

    /// These settings after the HTTP port was bound. The URL of `sojourn dev --proxy` contains it.
    ///
    /// # Errors
    /// Those of [`Config::for_development`].
    pub fn with_development_port(self, port: u16) -> Result<Self, SettingsProblems> {
        match self.development.clone() {
            Some(options) => assemble((*self.sources).clone(), DevOptions { port, ..options }),
            None => Ok(self),
        }
    }

    /// Whether rate limits apply. Only `sojourn dev` can turn them off.
    pub fn limits_attempts(&self) -> bool {
        let options = self.development.as_ref();
        options.is_none_or(|it| it.limits_attempts)
    }
}

fn assemble(mut written: WrittenSettings, options: DevOptions) -> Result<Config, SettingsProblems> {
    add_node(&mut written.values, &options);
    add_app(&mut written.values, &options);
    let (mut config, mut problems) = Config::of_node(&Arc::new(written));
    config.development = Some(options);
    config.derive_public_url(config.web.listen);
    config.calls_only_loopback = true;
    problems.extend(check_development(&config));
    SettingsProblems(problems).or(config)
}

fn add_node(values: &mut SettingValues, options: &DevOptions) {
    let loopback = |port: u16| json!(format!("127.0.0.1:{port}"));
    for (setting, value) in [
        (Setting::Data, json!(options.data.to_string_lossy())),
        (Setting::WebListen, loopback(options.port)),
        (Setting::RedisListen, loopback(options.redis_port)),
        (Setting::ClusterListen, json!("")),
        (Setting::MetricsListen, json!("")),
        (Setting::ProxyNetworks, json!(["127.0.0.0/8", "::1/128"])),
        (Setting::RedisPassword, json!(options.redis_password())),
        (Setting::SessionsSecrets, json!([options.session_secret()])),
    ] {
        values.insert(ValueKey::Setting(setting), value);
    }
    let approval = ValueKey::Setting(Setting::UsersAutoApprove);
    add_default(values, approval, json!(true));
    // a test suite signs the same user in many times, and may still use the first session
    let sessions_max = ValueKey::Setting(Setting::SessionsPerUserMax);
    add_default(values, sessions_max, json!(10_000));
}

fn add_app(values: &mut SettingValues, options: &DevOptions) {
    // port 0 is invalid in a URL, and is replaced before the node serves
    let proxy = format!("http://127.0.0.1:{}", options.port.max(1));
    let upstream = options.app.clone().filter(|_| options.is_proxied);
    let url = options.is_proxied.then_some(proxy).or(options.app.clone());
    let callbacks = Some(&options.callbacks).filter(|all| !all.is_empty());
    values.insert(Collection::Apps.of(DEV_APP), Value::table());
    for (member, value) in [
        (Member::AppSecret, json!(options.client_secret())),
        (Member::AppUrl, json!(url)),
        (Member::AppUpstream, json!(upstream)),
        (Member::AppCallbacks, json!(callbacks)),
        (Member::AppWebhook, json!(options.webhook)),
    ] {
        if value.is_null() {
            // replaces the flag of an earlier start
            add_default(values, member.of(DEV_APP), member.default_value());
        } else {
            values.insert(member.of(DEV_APP), value);
        }
    }
    if needs_groups(values) {
        add_default(values, Member::AppGroups.of(DEV_APP), json!([]));
    }
    add_default(values, Member::AppUsers.of(DEV_APP), json!("manage"));
    add_default(values, Member::AppOwnForm.of(DEV_APP), json!(true));
    let has_webhook = !values.text(&Member::AppWebhook.of(DEV_APP)).is_empty();
    let secrets = Vec::from_iter(has_webhook.then(|| options.webhook_secret()));
    values.insert(Member::AppWebhookSecret.of(DEV_APP), json!(secrets));
}

/// Whether people can open the app, and the file has no rule that says who may.
fn needs_groups(values: &SettingValues) -> bool {
    let callbacks = values.texts(&Member::AppCallbacks.of(DEV_APP));
    let has_callbacks = callbacks.is_some_and(|all| !all.is_empty());
    let has_device_flow = values.plain(&Member::AppDevice.of(DEV_APP)) == Some(&json!(true));
    let url = values.text(&Member::AppUrl.of(DEV_APP));
    let entrance = if has_callbacks || has_device_flow {
        Some(Target::from(RuleScope::App(DEV_APP.to_owned())))
    } else if url.is_empty() {
        return false;
    } else {
        Target::parse(url).ok()
    };
    let rows = values.plain(&ValueKey::Setting(Setting::Access));
    // their problems are reported with all others
    let rules = rows.map_or_else(Vec::new, |rows| read_rules(rows, "", &mut Vec::new()));
    rules
        .iter()
        .all(|rule| Some(&rule.target) != entrance.as_ref())
}

fn add_default(values: &mut SettingValues, key: ValueKey, value: Json) {
    if !values.contains(&key) {
        values.insert(key, value);
    }
}

/// Whether the file must not name a value. A new setting of one machine is refused by default.
fn is_reserved(key: &ValueKey) -> bool {
    const HARMLESS: [Setting; 2] = [Setting::OutboundCaFile, Setting::ProxyLogRequests];
    const SECRETS: [Setting; 2] = [Setting::SessionsSecrets, Setting::RedisPassword];
    let setting = key.setting();
    let sections = [
        Setting::ClusterListen,
        Setting::AcmeEmail,
        Setting::BackupAt,
    ];
    !setting.is_shared() && !HARMLESS.contains(&setting)
        || sections.map(Setting::section).contains(&setting.section())
        || SECRETS.contains(&setting)
        || key.table() == Collection::Apps.of(DEV_APP) && key.kind().is_secret()
}

fn refuse(what: impl std::fmt::Display) -> SettingsProblem {
    SettingsProblem::new(
        format!("{what} cannot be set on a development server"),
        "remove it, or use `sojourn serve`",
    )
}

/// Keeps a development server on its machine, also after a change by a page or a command.
pub(super) fn check_development(config: &Config) -> Vec<SettingsProblem> {
    let Some(options) = &config.development else {
        return Vec::new();
    };
    let own_secret = options.session_secret();
    let mut secrets = config.sessions.secrets.iter();
    let has_other_secret = secrets.any(|it| it.expose() != own_secret);
    let refused = [
        (!config.is_public_url_derived, Setting::PublicUrl.name()),
        (has_other_secret, Setting::SessionsSecrets.name()),
        (config.mail.is_some(), Setting::MailSmtp.name()),
        (config.ldap.is_some(), "an LDAP directory"),
    ];
    let refused = refused.into_iter().filter(|(is_set, _)| *is_set);
    let mut problems: Vec<_> = refused.map(|(_, what)| refuse(what)).collect();
    for app in &config.apps {
        let webhook = app.webhook.as_ref().map(|it| it.url.as_str());
        for (member, url) in [
            (Member::AppLogoutUrl, app.connection.logout_url.as_str()),
            (Member::AppWebhook, webhook.unwrap_or_default()),
        ] {
            if !url.is_empty() && !is_loopback_url(url) {
                problems.push(SettingsProblem::new(
                    format!("{} is not on this machine", member.of(&app.name)),
                    "a development server calls only localhost and loopback addresses",
                ));
            }
        }
    }
    problems
}

/// A name below `localhost` is not enough, because some systems ask DNS for it.
fn is_loopback_url(url: &str) -> bool {
    let is_loopback = |host: &str| is_local_host(host) && !host.ends_with(".localhost");
    let url = url.parse::<Uri>();
    url.is_ok_and(|url| url.host().is_some_and(is_loopback))
}
