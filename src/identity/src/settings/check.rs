//! Check: validates a draft, which is the settings as they would be after a change.
//!
//! A change is refused only for problems that it causes. Older problems, such as a value that does not
//! fit this machine, must not block the change that fixes them.

use std::collections::BTreeSet;
use std::sync::Arc;

use sojourn_access::{AccessEntries, MACHINE_PREFIX};
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{
    AppRole, Config, Member, Network, Setting, SettingValues, SettingsProblem, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::state::format;

use super::ldap_filters::check_new_filters;
use super::listed_rules::{reopen, with_listed_rules};
use super::webhooks::{drop_needless_webhooks, warn_of_webhooks};
use super::{Settings, app_findings, invalid_setting};
use crate::actor::Actor;
use crate::apps::check_app_connection;
use crate::settings_store::{
    Draft, FindingKind, SettingsFinding, StoredSettings, is_in_app_record, is_new_value,
};

impl Settings {
    /// Applies the `entered` values to `draft`, and validates the resulting settings as a whole.
    /// Only what this change causes is reported: problems as an error, and warnings in `draft.findings`.
    pub(super) fn apply_and_check(
        &self,
        actor: Actor<'_>,
        before: &StoredSettings,
        draft: &mut Draft,
        entered: &SettingValues,
    ) -> Result<()> {
        if actor.admin().is_some() && before.is_locked() {
            return Err(Error::Conflict(text!("refusal-settings-locked")));
        }
        draft.values.apply(entered);
        draft.intent.entered.clone_from(entered);
        self.settings_store.assess_impact(before, draft)?;
        let repaired = before.unreadable.iter().filter(|key| entered.contains(key));
        draft.rewritten.extend(repaired.cloned());
        drop_needless_values(before, draft, entered);
        drop_needless_webhooks(&before.values, &mut draft.values);
        check_directory_servers(actor, before, draft)?;
        check_secrets_of_servers(before, draft, entered)?;
        check_logos(before, draft)?;
        let keys = draft.changed_keys(before);
        let has_new_values = keys.iter().any(|key| is_new_value(key, &draft.values));
        // the first settings are checked before the upgrade, and stored after it
        if has_new_values && before.is_in_cluster() && !self.log.is_upgraded() {
            // not `Unavailable`, or a node would offer its file again and again, and never say why
            return Err(Error::Conflict(format::UPGRADE_NEEDED.into()));
        }
        let of_webhooks = warn_of_webhooks(&before.values, &draft.values, &self.own_config);
        let mut findings = Vec::from_iter(SettingsFinding::of_problems(
            FindingKind::Webhook,
            of_webhooks,
        ));
        if !keys.is_empty() {
            let earlier_entries = reopen(&before.values, before.entries());
            let is_about_access =
                |key: &ValueKey| matches!(key.setting(), Setting::Access | Setting::Apps);
            let entries = if keys.iter().any(is_about_access) {
                Arc::new(AccessEntries::of_reopened(&draft.values))
            } else {
                earlier_entries.clone()
            };
            // the checks of rules apply to the entries of apps too
            let values = with_listed_rules(&draft.values, &entries);
            let (config, problems) = self.own_config.with_shared(&values);
            let earlier_values = with_listed_rules(&before.values, &earlier_entries);
            let (earlier, known) = self.own_config.with_shared(&earlier_values);
            if let Some(problem) = problems.into_iter().find(|it| !known.contains(it)) {
                return Err(invalid_setting(find_field(&problem, &keys), problem));
            }
            check_new_filters(&earlier, &config)?;
            check_apps(&config, &keys)?;
            self.check_new_machines(draft, &keys)?;
            let known = earlier.warnings();
            let mut unsafe_values = config.warnings();
            unsafe_values.retain(|warning| !known.contains(warning));
            findings.extend(SettingsFinding::of_problems(
                FindingKind::UnsafeValue,
                unsafe_values,
            ));
            findings
                .extend(warn_of_new_issuer(&earlier, &config).filter(|_| before.is_in_cluster()));
            findings
                .extend(warn_of_lost_cookies(&earlier, &config).filter(|_| before.is_in_cluster()));
            findings.extend(app_findings::warn_of_approved_customers(
                &earlier, &config, &entries,
            ));
            findings.extend(warn_of_new_ca(&earlier, &config));
            findings.extend(warn_of_published_hosts(&earlier, &config));
            let generation = self.state.generation();
            findings.extend(app_findings::list(
                &earlier,
                &config,
                draft,
                &keys,
                &generation.entries,
            ));
            let is_site = |node| self.log.is_permanent_learner(node);
            findings.extend(app_findings::warn_of_outages(
                &earlier, &config, draft, is_site,
            ));
        }
        if before.record.has_had_redis_app && !draft.record.has_had_redis_app {
            findings.push(SettingsFinding::new(
                FindingKind::OpenRedisPort,
                "where the Redis port accepts only clients on its own machine, these now get all keys without a password",
                "setting redis.password, or adding an app, closes it again",
            ));
        }
        self.update_trial(actor, before, draft, entered, &keys)?;
        let of_rules = draft.access.iter().flat_map(|report| &report.warnings);
        findings.extend(of_rules.map(|warning| SettingsFinding::of_rule_effect(warning)));
        draft.findings.extend(findings);
        Ok(())
    }

    /// Refuses to make an app a machine if a user's id equals the subject that the machine would get.
    /// Services could not tell the two apart. Earlier versions imported such ids.
    fn check_new_machines(&self, draft: &Draft, keys: &BTreeSet<ValueKey>) -> Result<()> {
        let is_turned_on = |key: &&ValueKey| {
            key.member() == Some(Member::AppMachine) && draft.values.contains(key)
        };
        for key in keys.iter().filter(is_turned_on) {
            let subject = format!("{MACHINE_PREFIX}{}", key.name());
            let user = self.state.generation().users.by_id(&subject);
            if user
                .map_err(|e| Error::internal("reading users", e))?
                .is_some()
            {
                let message = format!(
                    "a user has the id {subject}, by which services would know this machine"
                );
                let problem = SettingsProblem::new(message, "give the app another name");
                return Err(invalid_setting("machine", problem));
            }
        }
        Ok(())
    }
}

/// Refuses a new network in an entered rule if no client can match it: an IPv4-mapped IPv6 range.
///
/// A network that some entry had `before` is accepted. Files and undos skip this check and only get a
/// warning, because refusing them would drop their restrictions.
pub(super) fn check_entered_networks(
    before: &AccessEntries,
    entered: &SettingValues,
) -> Result<()> {
    let is_known = |network: &Network| {
        let mut entries = before.rules.entries();
        entries.any(|entry| entry.policy().networks().contains(network))
    };
    for (target, policy) in entered.rules() {
        for network in policy.networks() {
            if let Some(problem) = network.check_not_mapped(format!("the rule for {target}"))
                && !is_known(&network)
            {
                let is_public = policy.options().public_networks.contains(&network);
                let field = if is_public {
                    "public_networks"
                } else {
                    "networks"
                };
                return Err(invalid_setting(field, problem));
            }
        }
    }
    Ok(())
}

/// Warns that a new `public_url` breaks OIDC clients, which expect the old issuer, and existing passkeys.
/// Passkeys are affected only if the host changes.
fn warn_of_new_issuer(earlier: &Config, config: &Config) -> Option<SettingsFinding> {
    let clients = earlier.apps.iter().filter(|app| app.is_client());
    let clients: Vec<&str> = clients.map(|app| app.name.as_str()).collect();
    let (old, new) = (&earlier.public_url, &config.public_url);
    let mut effects = Vec::new();
    if old != new && !clients.is_empty() {
        effects.push(format!(
            "these OIDC apps still expect the issuer {old}: {}",
            clients.join(", ")
        ));
    }
    if old.host() != new.host() {
        effects.push(format!(
            "passkeys that were created for {} stop working",
            old.host()
        ));
    }
    let hint = format!(
        "give apps and identity providers the new URL, {new}; people can then add new passkeys"
    );
    (!effects.is_empty())
        .then(|| SettingsFinding::new(FindingKind::PublicUrl, effects.join("; "), hint))
}

/// Warns if the session cookies that browsers have stop working.
fn warn_of_lost_cookies(earlier: &Config, config: &Config) -> Option<SettingsFinding> {
    let [old, new] = [earlier, config].map(|config| &config.sessions);
    let keeps_secret = match old.secrets.first() {
        Some(signing) => new.secrets.contains(signing),
        None => new.secrets.is_empty(),
    };
    let cause = if !keeps_secret {
        "sessions.secrets no longer has the secret that signed their cookies"
    } else if old.prefix != new.prefix {
        "their sessions are stored under the previous sessions.prefix"
    } else if earlier.cookie_name() != config.cookie_name() {
        "the session cookie has a new name"
    } else {
        return None;
    };
    Some(SettingsFinding::new(
        FindingKind::SignsUsersOut,
        format!("all users must sign in again: {cause}"),
        "`sojourn settings undo` brings their sessions back; they stay signed in to OIDC apps, unless you run \
         `sojourn session revoke --user EMAIL`",
    ))
}

fn warn_of_new_ca(earlier: &Config, config: &Config) -> Option<SettingsFinding> {
    let is_new = earlier.acme.accepts_terms && earlier.acme.directory != config.acme.directory;
    is_new.then(|| SettingsFinding::new(
        FindingKind::Certificates,
        "certificates from the new acme.directory replace all current ones within seconds",
        "browsers refuse those of a staging CA; `sojourn settings undo` returns to the previous CA",
    ))
}

/// Warns if a host leaves the wildcard certificate, since a public CA then publishes the host's name.
fn warn_of_published_hosts(earlier: &Config, config: &Config) -> Option<SettingsFinding> {
    let mut hosts = config.certificate_hosts().into_iter();
    let host = hosts.find(|&host| {
        earlier.acme.certificate_name(host) != host && config.acme.certificate_name(host) == host
    })?;
    let message = format!(
        "hosts such as {host} now get their own certificates, so a public CA publishes their names"
    );
    let hint =
        "Certificate Transparency logs keep them forever; acme.wildcard keeps further names out";
    config
        .acme
        .accepts_terms
        .then(|| SettingsFinding::new(FindingKind::Certificates, message, hint))
}

/// The form field at which to show `problem`: that of the first setting that its message names.
/// Considers only the changed `keys` and the other members of their tables. Empty if the message names
/// none.
fn find_field(problem: &SettingsProblem, keys: &BTreeSet<ValueKey>) -> &'static str {
    let tables: BTreeSet<ValueKey> = keys.iter().map(ValueKey::table).collect();
    let members = tables.iter().flat_map(ValueKey::members);
    let candidates = members.chain(
        tables
            .iter()
            .filter(|key| matches!(key, ValueKey::Setting(_)))
            .cloned(),
    );
    let position = |key: &ValueKey| problem.message.find(&format!("{key} "));
    let named = candidates.filter_map(|key| Some((position(&key)?, key.field())));
    named.min().map_or("", |(_, field)| field)
}

/// Unsets what a changed app no longer uses: its secret, and `user_groups` if it stops managing users.
/// A value that this change sets explicitly stays.
fn drop_needless_values(before: &StoredSettings, draft: &mut Draft, entered: &SettingValues) {
    for name in names_of_changed_apps(&draft.changed_keys(before)) {
        let Ok(Some(app)) = draft.values.read_app(name) else {
            continue;
        };
        let secret = Member::AppSecret.of(name);
        if !app.connection.needs_secret() && !entered.sets(&secret) {
            draft.values.set(&secret, Value::UNSET);
        }
        let groups = Member::AppUserGroups.of(name);
        if app.connection.backend.users != UsersRight::Manage && !entered.sets(&groups) {
            draft.values.set(&groups, Value::UNSET);
        }
    }
}

/// Refuses to let an API token add an LDAP directory or change its `urls`.
/// Those servers receive people's passwords, and decide who signs in.
fn check_directory_servers(actor: Actor<'_>, before: &StoredSettings, draft: &Draft) -> Result<()> {
    let sets_urls =
        |key: &ValueKey| key.member() == Some(Member::LdapUrls) && draft.values.contains(key);
    if matches!(actor, Actor::Token(_)) && draft.changed_keys(before).iter().any(sets_urls) {
        let why = "a token cannot add a directory or change its urls, because those servers receive \
                   passwords\nhint: use /admin/directory, `sojourn settings` or the configuration file";
        return Err(Error::Forbidden(why.into()));
    }
    Ok(())
}

/// Refuses a change of an LDAP or provider server unless the change enters that server's secret again.
/// Otherwise an admin could have the stored secret sent to a server that they control.
fn check_secrets_of_servers(
    before: &StoredSettings,
    draft: &mut Draft,
    entered: &SettingValues,
) -> Result<()> {
    let keys = draft.changed_keys(before);
    let servers = keys.iter().filter(|key| !key.kind().is_secret());
    let servers = servers.filter(|key| !keeps_same_servers(key, &before.values, &draft.values));
    let units: Vec<[ValueKey; 3]> = servers.filter_map(ValueKey::server_with_secret).collect();
    for [.., secret] in units {
        if !before.values.contains(&secret) || !draft.values.contains(&secret) {
            continue;
        }
        if !entered.sets(&secret) {
            return Err(Error::Invalid {
                field: secret.field(),
                message: text!("refusal-settings-secret-again", key = secret.to_string()),
            });
        }
        // so that an undo takes the secret back with its server
        draft.rewritten.insert(secret);
    }
    Ok(())
}

/// Whether `key` is the `urls` of an LDAP directory, and the change only reorders them.
fn keeps_same_servers(key: &ValueKey, before: &SettingValues, after: &SettingValues) -> bool {
    let (Some(mut earlier), Some(mut later)) = (before.texts(key), after.texts(key)) else {
        return false;
    };
    earlier.sort_unstable();
    later.sort_unstable();
    key.member() == Some(Member::LdapUrls) && earlier == later
}

fn check_logos(before: &StoredSettings, draft: &Draft) -> Result<()> {
    let is_known = |id: &str| before.record.logos.contains(id) || draft.values.logo(id).is_some();
    match draft.values.logo_ids().find(|(_, id)| !is_known(id)) {
        None => Ok(()),
        Some((key, _)) => Err(Error::Invalid {
            field: key.field(),
            message: text!("refusal-settings-logo-unknown", key = key.to_string()),
        }),
    }
}

fn names_of_changed_apps(keys: &BTreeSet<ValueKey>) -> BTreeSet<&str> {
    let of_apps = keys.iter().filter(|key| {
        is_in_app_record(key) || key.has_role(AppRole::Webhook) || key.has_role(AppRole::Sessions)
    });
    of_apps.map(ValueKey::name).collect()
}

fn check_apps(config: &Config, keys: &BTreeSet<ValueKey>) -> Result<()> {
    let names = names_of_changed_apps(keys);
    let mut changed = config.apps.iter().filter(|app| names.contains(&*app.name));
    changed.try_for_each(|app| check_app_connection(app, config))
}
