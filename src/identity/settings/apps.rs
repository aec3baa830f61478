//! Apps: everything that people can open, by whichever way it is connected.
//!
//! An app is a table in the settings. Who may enter is not in that table: it is the access rule for
//! each host of the app, which this file shows and changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use utoipa::ToSchema;

use super::host_rules::{covers, find_groups, hosts_of_app, insert_keeping_restrictions};
use super::views::{RuleView, SettingsChange};
use super::{check_is_unchanged, invalid_setting};
use crate::config::{AccessRule, AppConfig, SharedValues, ValueKey};
use crate::error::{Error, Result};
use crate::identity::Identity;
use crate::identity::accounts::operator::normalize_groups;
use crate::identity::apps::digest_password;
use crate::identity::settings_store::Author;
use crate::text::text;
use crate::{hex, random};

/// An app, and who may enter it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppView {
    /// With OpenID Connect, this is the client id.
    pub name: String,
    /// Its table, as in the settings file. The secret is `"(hidden)"`, and the logo the id of its content.
    pub settings: BTreeMap<String, Json>,
    /// The hosts whose rules apply to it.
    pub hosts: Vec<String>,
    /// Who may enter; empty: every approved user. `null` if the app has no host, or only `rules` can say.
    #[schema(required = true)]
    pub groups: Option<Vec<String>>,
    /// All rules for its hosts.
    pub rules: Vec<RuleView>,
    /// Whether two client secrets are valid.
    pub rotating: bool,
}

impl AppView {
    /// A member of the app's table that is text.
    pub fn text(&self, member: &str) -> &str {
        let value = self.settings.get(member);
        value.and_then(Json::as_str).unwrap_or_default()
    }

    /// Whether a member that is a list has items.
    pub fn has_any(&self, member: &str) -> bool {
        let list = self.settings.get(member).and_then(Json::as_array);
        list.is_some_and(|list| !list.is_empty())
    }
}

/// Adds or changes an app.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppChange {
    pub name: String,
    /// Whether the app must be new, or must exist; `None`: either.
    pub is_new: Option<bool>,
    /// Members of its table.
    pub values: SharedValues,
    /// Who may enter from now on; empty: every approved user.
    pub groups: Option<Vec<String>>,
    /// As in [`SettingsEdit`](super::SettingsEdit).
    pub revision: Option<u64>,
}

/// The result of a change of an app. `Debug` hides the secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangedApp {
    pub app: AppView,
    /// A new client secret or password. It is shown only this once.
    #[schema(required = true)]
    pub secret: Option<String>,
    /// The URL that identifies Sojourn in OpenID Connect.
    pub issuer: String,
    pub change: SettingsChange,
}

impl std::fmt::Debug for ChangedApp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChangedApp({})", self.app.name)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SecretRotation {
    /// A new secret. A password of the Redis port is replaced; a client secret stays valid beside it.
    Begin,
    /// Only the new client secret stays valid.
    Finish,
}

impl Identity {
    /// All apps, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn show_apps(&self) -> Result<Vec<AppView>> {
        let values = self.load_shown_values().await?;
        let (config, _) = self.own_config.with_shared(&values);
        let describe = |app| describe_app(app, &values, &config.access);
        Ok(config.apps.iter().map(describe).collect())
    }

    /// # Errors
    /// `NotFound`; `Unavailable` if the leader cannot be reached.
    pub async fn show_app(&self, name: &str) -> Result<AppView> {
        find_app(&self.load_shown_values().await?, name)
    }

    /// Adds or changes an app. If it needs a secret and has none, it gets one.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the name is taken; those of [`Identity::change_settings`].
    pub async fn change_app(&self, author: Author<'_>, change: AppChange) -> Result<ChangedApp> {
        let table = ValueKey::of_table("apps", &change.name);
        let groups = change.groups.clone().map(normalize_groups).transpose()?;
        let secret = random::token::<32>();
        if change
            .values
            .get(&table.with_member("callbacks"))
            .is_some_and(Json::is_array)
        {
            // the first app creates them, which takes seconds: the first sign-in must not wait for it
            self.signing_keys().await?;
        }
        let written = self.submit_settings(author, false, |before, _| {
            before.check_is_in_cluster()?;
            match (change.is_new, before.values.contains(&table)) {
                (Some(true), true) => return Err(name_taken_error()),
                (Some(false), false) => return Err(Error::NotFound("app")),
                _ => {}
            }
            let mut values = change.values.select(|key| key.table() == table);
            values.insert(table.clone(), Map::new().into());
            let mut after = before.values.clone();
            after.apply(&values);
            // the check as a whole reports what is wrong with it
            let Ok(Some(app)) = after.read_app(&change.name) else {
                return Ok(values);
            };
            if app.connection.needs_secret() && app.connection.secrets.is_empty() {
                values.insert(table.with_member("secret"), vec![digest(&secret)].into());
            }
            if let Some(groups) = &groups {
                admit(&app, groups, &before.values, &mut values)?;
            }
            check_is_unchanged(before, &values, change.revision)?;
            Ok(values)
        });
        let written = written.await?;
        self.describe_changed_app(&change.name, secret, written)
    }

    /// Removes an app. The rules for its hosts stay, because the service may still run.
    ///
    /// # Errors
    /// `NotFound`; those of [`Identity::change_settings`].
    pub async fn delete_app(&self, author: Author<'_>, name: &str) -> Result<SettingsChange> {
        let table = ValueKey::of_table("apps", name);
        self.submit_settings(author, false, |before, _| {
            before.check_is_in_cluster()?;
            before.values.get(&table).ok_or(Error::NotFound("app"))?;
            Ok([(table.clone(), Json::Null)].into_iter().collect())
        })
        .await
    }

    /// Replaces the secret of an app.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the app has no secret, or is not at this step; those of
    /// [`Identity::change_settings`].
    pub async fn rotate_app_secret(
        &self,
        author: Author<'_>,
        name: &str,
        step: SecretRotation,
    ) -> Result<ChangedApp> {
        let key = ValueKey::of_table("apps", name).with_member("secret");
        let secret = random::token::<32>();
        let written = self.submit_settings(author, false, |before, _| {
            before.check_is_in_cluster()?;
            let app = before.values.read_app(name).ok().flatten();
            let connection = app.ok_or(Error::NotFound("app"))?.connection;
            let digests = match (step, connection.secrets.as_slice()) {
                (SecretRotation::Begin, [_]) if connection.callbacks.is_empty() => {
                    vec![digest(&secret)]
                }
                (SecretRotation::Begin, [previous]) => vec![digest(&secret), hex::encode(previous)],
                (SecretRotation::Finish, [new, _]) => vec![hex::encode(new)],
                (_, secrets) => {
                    let count = secrets.len();
                    return Err(Error::Conflict(text!("refusal-app-secrets", count = count)));
                }
            };
            Ok([(key.clone(), digests.into())].into_iter().collect())
        });
        let written = written.await?;
        self.describe_changed_app(name, secret, written)
    }

    /// `secret` is returned if the app has got it.
    fn describe_changed_app(
        &self,
        name: &str,
        secret: String,
        change: SettingsChange,
    ) -> Result<ChangedApp> {
        let values = &self.stored_settings().values;
        let digests = values.get(&ValueKey::of_table("apps", name).with_member("secret"));
        let is_used = digests.is_some_and(|digests| digests[0] == digest(&secret));
        Ok(ChangedApp {
            app: find_app(values, name)?,
            secret: is_used.then_some(secret),
            issuer: self.settings().public_url.to_string(),
            change,
        })
    }
}

fn digest(secret: &str) -> String {
    hex::encode(&digest_password(secret.as_bytes()))
}

fn name_taken_error() -> Error {
    Error::Invalid {
        field: "name",
        message: text!("refusal-app-name-taken"),
    }
}

/// Adds the rules that let these groups enter an app.
fn admit(
    app: &AppConfig,
    groups: &[String],
    before: &SharedValues,
    change: &mut SharedValues,
) -> Result<()> {
    let hosts = app.hosts();
    if hosts.is_empty() && !groups.is_empty() {
        return Err(Error::Invalid {
            field: "url",
            message: text!("refusal-app-no-host"),
        });
    }
    let rules: Vec<AccessRule> = before.rules().collect();
    let old_hosts = hosts_of_app(before, &app.name);
    for host in hosts {
        let is_as_wanted = find_groups(&host, &rules).as_deref() == Some(groups);
        // a new host needs a rule in any case, or those of the old one would follow
        let is_new_host = !old_hosts.contains(&host);
        let has_moved = is_new_host && !old_hosts.is_empty();
        if is_as_wanted && !has_moved {
            continue;
        }
        let open = AccessRule::at_door(&host).map_err(|it| invalid_setting("url", it))?;
        let existing = before.find_rule(&ValueKey::of_rule(&open));
        // that rule may protect another service
        if is_new_host && existing.is_some() && !is_as_wanted {
            return Err(Error::Invalid {
                field: "groups",
                message: text!("refusal-app-shared-host", host = host),
            });
        }
        let rule = AccessRule {
            groups: groups.to_vec(),
            is_public: false,
            ..existing.unwrap_or(open)
        };
        insert_keeping_restrictions(&rule, &rules, change);
    }
    Ok(())
}

fn find_app(values: &SharedValues, name: &str) -> Result<AppView> {
    let app = values.read_app(name).ok().flatten();
    let rules: Vec<AccessRule> = values.rules().collect();
    Ok(describe_app(
        &app.ok_or(Error::NotFound("app"))?,
        values,
        &rules,
    ))
}

fn describe_app(app: &AppConfig, values: &SharedValues, rules: &[AccessRule]) -> AppView {
    let table = ValueKey::of_table("apps", &app.name);
    let show = |key: ValueKey| (key.member.to_owned(), key.show(values.get(&key)));
    let hosts = app.hosts();
    let mut groups: Vec<_> = hosts.iter().map(|host| find_groups(host, rules)).collect();
    groups.dedup();
    let applies = |rule: &&AccessRule| hosts.iter().any(|host| covers(rule, host));
    AppView {
        name: app.name.clone(),
        settings: table.members().map(show).collect(),
        groups: groups.pop().filter(|_| groups.is_empty()).flatten(),
        rules: rules.iter().filter(applies).map(RuleView::of).collect(),
        rotating: app.connection.secrets.len() > 1,
        hosts,
    }
}
