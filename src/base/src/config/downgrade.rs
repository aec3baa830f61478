//! Downgrade: lists what older releases would refuse in a node's configuration.
//!
//! A release refuses a key that it does not know, even with its default value. So this reads the
//! settings as the operator wrote them. The schema has the age of each key, and this file that of the
//! values that are newer than their keys.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::access::options_in;
use super::access::target::RuleScope;
use super::kind::Collection;
use super::problem::SettingsProblem;
use super::schema::{Member, Setting};
use super::sections::ldap::LdapKind;
use super::sections::mail::SmtpOptions;
use super::sections::proxy::ProxyRoute;
use super::typed::Config;
use super::value_key::ValueKey;
use super::values::SettingValues;

/// No release is older, so nothing that it knows prevents a downgrade.
const FIRST_FORMAT: u32 = 1;
/// The format since which a file can give a secret as `NAME_file`.
const SECRET_FILES_SINCE: u32 = 8;

/// The names of settings, by the format that introduced them.
#[derive(Default)]
struct NamesByFormat(BTreeMap<u32, BTreeSet<String>>);

impl NamesByFormat {
    fn add(&mut self, since: u32, name: String) {
        if since > FIRST_FORMAT {
            self.0.entry(since).or_default().insert(name);
        }
    }

    fn add_rule(&mut self, rule: &Json) {
        for (option, since) in options_in(rule) {
            self.add(since, format!("{option} in [[access]]"));
        }
        let host = rule["host"].as_str().unwrap_or_default();
        if let Ok(scope) = RuleScope::parse(host) {
            let since = ValueKey::Rule(scope.into()).since();
            self.add(since, format!("[[access]] for {host}"));
        }
    }
}

impl Config {
    /// Lists the settings to remove before a downgrade: one note for each format, the newest first.
    pub fn check_downgrade(&self) -> Vec<SettingsProblem> {
        let values = &self.sources.values;
        let mut names = NamesByFormat::default();
        for key in values.keys() {
            let setting = key.setting();
            if self.sources.secret_files.contains(key) {
                names.add(key.since().max(SECRET_FILES_SINCE), format!("{key}_file"));
            } else if key.since() > setting.since() {
                names.add(key.since(), key.to_string());
            }
            // one name such as `apps` covers all its tables and their oldest members
            names.add(setting.since(), setting.to_string());
            if let Some((since, what)) = find_newer_value(key, values) {
                names.add(since, format!("{key} ({what})"));
            }
        }
        for section in &self.sources.empty_sections {
            let settings = Setting::all()
                .filter(|setting| setting.section() == section || setting.name() == section);
            let since = settings.map(Setting::since).min();
            names.add(since.unwrap_or(FIRST_FORMAT), format!("[{section}]"));
        }
        let rules = values.plain(&ValueKey::Setting(Setting::Access));
        for rule in rules.and_then(Json::as_array).into_iter().flatten() {
            names.add_rule(rule);
        }
        names.0.into_iter().rev().map(describe_list).collect()
    }
}

/// If the value is newer than its key: the format that introduced it, and what is new about it.
fn find_newer_value(key: &ValueKey, values: &SettingValues) -> Option<(u32, &'static str)> {
    let text = values.text(key);
    match key {
        ValueKey::Setting(Setting::RedisListen) if text.starts_with('/') => {
            Some((8, "a Unix socket"))
        }
        ValueKey::Setting(Setting::RedisListen) if text == "auto" => Some((13, "auto")),
        ValueKey::Setting(Setting::MailSmtp) => {
            let options = SmtpOptions::parse(&text.parse().ok()?).ok()?;
            options.oauth.map(|_| (8, "OAuth"))
        }
        ValueKey::Table(Collection::Providers, provider) => {
            let kind = values.text(&Member::ProviderKind.of(provider));
            LdapKind::find(kind).map(|_| (10, "an LDAP directory"))
        }
        ValueKey::Table(Collection::Apps, app) => {
            // without its namespace, such an app could not keep its secret
            let connection = values.read_app(app).ok()??.connection;
            let is_only_namespace = connection.has_namespace
                && !connection.uses_oauth()
                && connection.backend.is_empty();
            is_only_namespace.then_some((13, "an app with only a namespace"))
        }
        ValueKey::Member(Member::AppSecret, app) => values
            .has_two_passwords(app)
            .then_some((14, "two passwords")),
        ValueKey::Member(Member::AppUpstream, app) => {
            let route = ProxyRoute::from_table(|member| values.plain(&member.of(app)));
            if route.is_some_and(|route| !route.path.is_empty()) {
                return Some((11, "for a url with a path"));
            }
            values.texts(key).map(|_| (11, "a list"))
        }
        _ => None,
    }
}

fn describe_list((since, names): (u32, BTreeSet<String>)) -> SettingsProblem {
    let names = Vec::from_iter(names).join(", ");
    SettingsProblem::new(
        format!("releases before format {since} do not start with these settings: {names}"),
        "to downgrade, remove them and check again; without its conditions, a rule admits more requests",
    )
}
