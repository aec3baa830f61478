//! Apps: everything that people can open, by whichever way it is connected.
//!
//! An app is a table in the settings, such as `[apps.wiki]`. It names its own groups, and gets the conditions of the
//! entries around it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_access::{AccessEntries, AudienceView, Enforcer, Entry, OptionsEdit, OptionsView};
use sojourn_base::config::{
    AppConfig, Collection, Member, ProxyRoute, SettingValues, Value, ValueKey, WebhookConfig,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_base::{hex, random};
use utoipa::ToSchema;

use super::app_access::{complete_apps, enter_options, no_entrance_error};
use super::listed_rules::reopen;
use super::views::{RuleView, SettingsChange};
use super::webhooks::WebhookView;
use super::{Settings, check_is_unchanged};
use crate::actor::Actor;
use crate::apps::digest_password;
use crate::settings_store::owners::Owners;
use crate::settings_store::{Draft, SettingsRecord, StoredSettings};
use crate::users::group_names::normalize_groups;

/// An app, and who may enter it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppView {
    /// With OpenID Connect, this is the client id.
    pub name: String,
    /// Its table, as in the settings file. The secret is `"(hidden)"`, and the logo the id of its content.
    pub settings: BTreeMap<String, Json>,
    /// The hosts whose rules apply to it.
    pub hosts: Vec<String>,
    /// Who may enter; empty: every approved user. `null` if the app has no URL and no callback, or only `rules` can say.
    #[schema(required = true)]
    pub groups: Option<Vec<String>>,
    /// `true` if its URL needs no sign-in. Otherwise missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_public: bool,
    /// `true` if `sojourn app close` has closed it: then it admits nobody, whatever its groups. Otherwise missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub closed: bool,
    /// `true` if only a configuration file can change its URL, callbacks and access. Otherwise missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub owned_by_file: bool,
    /// The conditions for entering it, and who else passes behind a proxy. Missing if there are none.
    #[serde(default, skip_serializing_if = "OptionsView::is_empty")]
    pub options: OptionsView,
    /// Its own rule, and all rules for its hosts.
    pub rules: Vec<RuleView>,
    /// The targets of the rules that decide who may enter; empty if none does.
    #[serde(default)]
    #[schema(required = true)]
    pub decided_by: Vec<String>,
    /// Where its groups and options come from, as in a rule. Missing if it has none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub from: BTreeMap<String, String>,
    /// Its pages that are exempt from one of its conditions. Missing if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exempt: Vec<String>,
    /// Whether two passwords or client secrets are valid.
    pub rotating: bool,
    /// Missing if it has no webhook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<WebhookView>,
    /// Who applies `groups` and `options`.
    // optional only because nodes of earlier versions do not send it
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enforced_by: Option<Enforcer>,
}

impl AppView {
    /// The value of a text setting of the app, such as `url`; empty if unset.
    pub fn text(&self, member: Member) -> &str {
        let value = self.settings.get(member.name());
        value.and_then(Json::as_str).unwrap_or_default()
    }

    /// How the built-in proxy forwards to the app; `None` if the app is not behind that proxy.
    pub fn route(&self) -> Option<ProxyRoute> {
        ProxyRoute::from_table(|member| self.settings.get(member.name()))
    }

    /// The app's upstreams for display, separated by commas.
    ///
    /// With the setting `via`, each names its node: `http://localhost:3000 via berlin`.
    pub fn describe_upstreams(&self) -> String {
        if let Some(route) = self.route().filter(|it| it.via.is_some()) {
            return route.name_upstreams().join(", ");
        }
        let value = self.settings.get(Member::AppUpstream.name());
        let Some(list) = value.and_then(Json::as_array) else {
            return self.text(Member::AppUpstream).to_owned();
        };
        let texts: Vec<&str> = list.iter().filter_map(Json::as_str).collect();
        texts.join(", ")
    }

    /// Whether access rules apply to the app: true if it has a host, OIDC callbacks or the device flow.
    pub fn has_entry(&self) -> bool {
        !self.hosts.is_empty()
            || self.has_any(Member::AppCallbacks)
            || self.is_on(Member::AppDevice)
    }

    /// Whether a boolean setting of the app, such as `device`, is true.
    pub fn is_on(&self, member: Member) -> bool {
        self.settings
            .get(member.name())
            .is_some_and(|it| *it == true)
    }

    /// Whether a list setting of the app, such as `callbacks`, has any items.
    pub fn has_any(&self, member: Member) -> bool {
        let list = self.settings.get(member.name()).and_then(Json::as_array);
        list.is_some_and(|list| !list.is_empty())
    }
}

/// Which apps a caller needs, and whether it needs their [`rules`](AppView::rules).
///
/// Each app lists all rules for its hosts. If 200 apps share a host, each of these rules is listed 200 times.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AppSelection {
    #[default]
    All,
    AllWithoutRules,
    /// The app with this name, if there is one.
    Named(String),
}

/// A request to add or change an app.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppChange {
    pub name: String,
    /// Whether the app must be new, or must exist; `None`: either.
    pub is_new: Option<bool>,
    /// The settings of the app to change, such as `apps.wiki.url`.
    pub values: SettingValues,
    /// The groups that may enter the app. An empty list admits every approved user; `None` changes nothing.
    pub groups: Option<Vec<String>>,
    /// Whether a move may admit somebody new.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepts_gains: bool,
    /// The access options to set or remove, such as `factor` or `networks`.
    #[serde(default, skip_serializing_if = "OptionsEdit::is_empty")]
    pub options: OptionsEdit,
    /// The revision that the author last read. The change is refused if it would overwrite a newer value.
    pub revision: Option<u64>,
}

/// The result of a change of an app. `Debug` hides the secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangedApp {
    pub app: AppView,
    /// A new client secret or password. It is shown only this once.
    #[schema(required = true)]
    pub secret: Option<String>,
    /// With a new secret, if the app has a namespace: its URL at the Redis port of the node that answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redis_url: Option<String>,
    /// A new secret that signs its webhooks. It is shown only this once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook_secret: Option<String>,
    /// The URL that identifies Sojourn in OpenID Connect.
    pub issuer: String,
    pub change: SettingsChange,
}

impl std::fmt::Debug for ChangedApp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChangedApp({})", self.app.name)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecretRotation {
    /// Creates a new secret. An old Redis password stops working at once; another old secret stays valid.
    Begin,
    /// Ends the rotation: only the new secret stays valid.
    Finish,
    /// Cancels the rotation: only the previous secret stays valid.
    Undo,
}

impl Settings {
    /// The selected apps, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn show_apps(&self, selection: &AppSelection) -> Result<Vec<AppView>> {
        let (values, entries) = self.load_shown().await?;
        let entries = reopen(&values, &entries);
        let owners = Owners::read(&self.settings_store.stored_settings().record);
        let mut views = Vec::new();
        for app in &entries.apps {
            let rules = match selection {
                AppSelection::Named(name) if *name != app.name => continue,
                AppSelection::All | AppSelection::Named(_) => list_rules(app, &entries),
                AppSelection::AllWithoutRules => Vec::new(),
            };
            views.push(describe_app(app, rules, &values, &entries, &owners));
        }
        self.add_backlogs(&mut views).await?;
        Ok(views)
    }

    /// # Errors
    /// `NotFound`; `Unavailable` if the leader cannot be reached.
    pub async fn show_app(&self, name: &str) -> Result<AppView> {
        let (values, entries) = self.load_shown().await?;
        let stored = self.settings_store.stored_settings();
        let mut view = find_app(&values, &entries, &stored.record, name)?;
        self.add_backlogs(std::slice::from_mut(&mut view)).await?;
        Ok(view)
    }

    async fn add_backlogs(&self, apps: &mut [AppView]) -> Result<()> {
        if apps.iter().all(|app| app.webhook.is_none()) {
            return Ok(());
        }
        for backlog in self.users.query(|users| users.backlogs()).await? {
            let app = apps.iter_mut().find(|app| app.name == backlog.receiver.app);
            if let Some(webhook) = app.and_then(|app| app.webhook.as_mut()) {
                webhook.add_backlog(backlog, &*self.log);
            }
        }
        Ok(())
    }

    /// Adds or changes an app, and generates its client secret, password or webhook secret if one is
    /// missing.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the name is taken; those of [`Settings::change_settings`].
    pub async fn change_app(&self, actor: Actor<'_>, change: AppChange) -> Result<ChangedApp> {
        let secret = random::token::<32>();
        let webhook_secret = WebhookConfig::new_secret();
        let needs_keys = [Member::AppCallbacks, Member::AppMachine, Member::AppDevice];
        if needs_keys
            .iter()
            .any(|it| change.values.sets(&it.of(&change.name)))
        {
            // the first app creates them, which takes seconds: the first sign-in must not wait for it
            self.signing_keys.signing_keys().await?;
        }
        let written = self.submit_settings(actor, false, |before, draft| {
            enter_app(&change, &secret, &webhook_secret, before, draft)
        });
        let written = written.await?;
        self.describe_changed_app(&change.name, Some(secret), Some(webhook_secret), written)
            .await
    }

    /// Closes an app, so that all its pages and its sign-in admit nobody, or opens it again. A file may own the app.
    ///
    /// # Errors
    /// `NotFound`; `Invalid` if people cannot enter the app anyway; those of [`Settings::change_settings`].
    pub async fn set_app_closed(
        &self,
        actor: Actor<'_>,
        name: &str,
        is_closed: bool,
    ) -> Result<SettingsChange> {
        self.submit_settings(actor, false, |before, _| {
            before.check_is_in_cluster()?;
            let entries = before.entries();
            let app = entries.app(name).ok_or(Error::NotFound(ObjectKind::App))?;
            // an app may have lost its URL after it was closed
            if !app.is_closed && entries.targets_of(name).is_empty() {
                return Err(no_entrance_error(name));
            }
            Ok(SettingValues::single(Member::AppClosed.of(name), is_closed))
        })
        .await
    }

    /// Removes an app and its rules. Its URL admits nobody new, because the service may still run.
    ///
    /// # Errors
    /// `NotFound`; those of [`Settings::change_settings`].
    pub async fn delete_app(&self, actor: Actor<'_>, name: &str) -> Result<SettingsChange> {
        let table = Collection::Apps.of(name);
        self.submit_settings(actor, false, |before, _| {
            before.check_is_in_cluster()?;
            before
                .values
                .get(&table)
                .ok_or(Error::NotFound(ObjectKind::App))?;
            Ok(SettingValues::single(table.clone(), Value::UNSET))
        })
        .await
    }

    /// Begins, finishes or undoes the rotation of an app's client secret or Redis password.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the app has no secret, or is not at this step; those of
    /// [`Settings::change_settings`].
    pub async fn rotate_app_secret(
        &self,
        actor: Actor<'_>,
        name: &str,
        step: SecretRotation,
    ) -> Result<ChangedApp> {
        let key = Member::AppSecret.of(name);
        let secret = random::token::<32>();
        let written = self.submit_settings(actor, false, |before, _| {
            before.check_is_in_cluster()?;
            let app = before.values.read_app(name).ok().flatten();
            let connection = app.ok_or(Error::NotFound(ObjectKind::App))?.connection;
            let digests = match (step, connection.secrets.as_slice()) {
                (SecretRotation::Begin, [_, ..]) if connection.has_password() => {
                    vec![digest(&secret)]
                }
                (SecretRotation::Begin, [previous]) => vec![digest(&secret), hex::encode(previous)],
                (SecretRotation::Finish, [new, _]) => vec![hex::encode(new)],
                (SecretRotation::Undo, [_, previous]) => vec![hex::encode(previous)],
                (_, secrets) => {
                    let count = secrets.len();
                    return Err(Error::Conflict(text!("refusal-app-secrets", count = count)));
                }
            };
            Ok(SettingValues::single(key.clone(), digests))
        });
        let written = written.await?;
        self.describe_changed_app(name, Some(secret), None, written)
            .await
    }

    /// Begins, finishes or undoes the rotation of the secret that signs an app's webhooks.
    ///
    /// # Errors
    /// Those of [`Settings::rotate_app_secret`].
    pub async fn rotate_webhook_secret(
        &self,
        actor: Actor<'_>,
        name: &str,
        step: SecretRotation,
    ) -> Result<ChangedApp> {
        let key = Member::AppWebhookSecret.of(name);
        let secret = WebhookConfig::new_secret();
        let written = self.submit_settings(actor, false, |before, _| {
            before.check_is_in_cluster()?;
            let app = before.values.read_app(name).ok().flatten();
            let Some(webhook) = app.ok_or(Error::NotFound(ObjectKind::App))?.webhook else {
                return Err(Error::Conflict("the app has no webhook".into()));
            };
            let mut secrets: Vec<String> = webhook
                .secrets
                .iter()
                .map(|it| it.expose().to_owned())
                .collect();
            match (step, secrets.len()) {
                (SecretRotation::Begin, 0 | 1) => secrets.insert(0, secret.clone()),
                (SecretRotation::Finish, 2) => secrets.truncate(1),
                (SecretRotation::Undo, 2) => drop(secrets.remove(0)),
                (_, count) => {
                    return Err(Error::Conflict(text!("refusal-app-secrets", count = count)));
                }
            }
            Ok(SettingValues::single(key.clone(), secrets))
        });
        let written = written.await?;
        self.describe_changed_app(name, None, Some(secret), written)
            .await
    }

    /// Builds the response to a change of an app.
    /// `secret` and `webhook_secret` were generated in advance, and are included only if the change
    /// stored them.
    async fn describe_changed_app(
        &self,
        name: &str,
        secret: Option<String>,
        webhook_secret: Option<String>,
        change: SettingsChange,
    ) -> Result<ChangedApp> {
        let stored = self.settings_store.stored_settings();
        let values = &stored.values;
        let digests = values.plain(&Member::AppSecret.of(name));
        let signing = values.plain(&Member::AppWebhookSecret.of(name));
        let mut app = find_app(values, stored.entries(), &stored.record, name)?;
        self.add_backlogs(std::slice::from_mut(&mut app)).await?;
        let secret = secret.filter(|secret| digests.is_some_and(|all| all[0] == digest(secret)));
        let password = secret.as_ref().filter(|_| app.is_on(Member::AppRedis));
        Ok(ChangedApp {
            redis_url: password.map(|password| self.config.load().redis.url(name, password)),
            app,
            secret,
            webhook_secret: webhook_secret.filter(|it| signing.is_some_and(|all| all[0] == *it)),
            issuer: self.config.load().public_url.to_string(),
            change,
        })
    }
}

/// Translates a change of an app into the setting values to store.
/// `secret` and `webhook_secret` are new random secrets. Each is used only if the app needs one and has
/// none.
pub(super) fn enter_app(
    change: &AppChange,
    secret: &str,
    webhook_secret: &str,
    before: &StoredSettings,
    draft: &mut Draft,
) -> Result<SettingValues> {
    let table = Collection::Apps.of(&change.name);
    let groups = change.groups.clone().map(normalize_groups).transpose()?;
    before.check_is_in_cluster()?;
    match (change.is_new, before.values.contains(&table)) {
        (Some(true), true) => return Err(name_taken_error()),
        (Some(false), false) => return Err(Error::NotFound(ObjectKind::App)),
        _ => {}
    }
    let mut values = change.values.select(|key| key.table() == table);
    values.insert(table.clone(), Value::table());
    if let Some(groups) = &groups {
        values.insert(
            Member::AppGroups.of(&change.name),
            Vec::from_iter(BTreeSet::from_iter(groups.clone())),
        );
    }
    let mut after = before
        .values
        .select(|key| key.table() == table && !key.is_own_access());
    after.apply(&values);
    // the check as a whole reports what is wrong with it
    let Ok(Some(app)) = after.read_app(&change.name) else {
        return Ok(values);
    };
    if app.connection.needs_secret() && app.connection.secrets.is_empty() {
        values.insert(Member::AppSecret.of(&change.name), vec![digest(secret)]);
    }
    if values.sets(&Member::AppWebhook.of(&change.name))
        && app
            .webhook
            .as_ref()
            .is_some_and(|webhook| webhook.secrets.is_empty())
    {
        let key = Member::AppWebhookSecret.of(&change.name);
        values.insert(key, vec![webhook_secret.to_owned()]);
    }
    enter_options(&app, &change.options, before.entries(), &mut values)?;
    complete_apps(before, &mut values)?;
    draft.intent.accepts_gains = change.accepts_gains;
    check_is_unchanged(before, &values, change.revision)?;
    Ok(values)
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

fn find_app(
    values: &SettingValues,
    entries: &Arc<AccessEntries>,
    record: &SettingsRecord,
    name: &str,
) -> Result<AppView> {
    let entries = reopen(values, entries);
    let app = entries.app(name).ok_or(Error::NotFound(ObjectKind::App))?;
    let rules = list_rules(app, &entries);
    let owners = Owners::read(record);
    Ok(describe_app(app, rules, values, &entries, &owners))
}

/// An app's own entries, and all others for its hosts.
fn list_rules(app: &AppConfig, entries: &AccessEntries) -> Vec<RuleView> {
    let mut found = entries.pages_of(&app.name);
    for scope in app.scopes() {
        found.extend(entries.rules.entries_for(&scope.to_string()));
    }
    let mut views: Vec<_> = found.into_iter().map(RuleView::of_entry).collect();
    views.sort_by(|one, other| (&one.door, &one.app).cmp(&(&other.door, &other.app)));
    views.dedup();
    views
}

/// The conditions where people enter an app, and who else passes at its pages.
fn describe_options(app: &AppConfig, entries: &AccessEntries) -> OptionsView {
    let targets = entries.targets_of(&app.name);
    let page = targets.get(usize::from(app.is_client()));
    let [at_entrance, at_page] = [targets.first(), page].map(|target| {
        let audience = target.map(|target| entries.rule_on_target(target).audience());
        audience.map_or_else(OptionsView::default, |audience| audience.to_view().options)
    });
    OptionsView {
        second_factor: at_entrance.second_factor,
        max_age: at_entrance.max_age,
        networks: at_entrance.networks,
        ..at_page
    }
}

/// `app` and `entries` have a closed app as it is once it is open again. Only `values` say that it is closed.
fn describe_app(
    app: &AppConfig,
    rules: Vec<RuleView>,
    values: &SettingValues,
    entries: &AccessEntries,
    owners: &Owners,
) -> AppView {
    let is_closed = values.contains(&Member::AppClosed.of(&app.name));
    let key = Collection::Apps.of(&app.name);
    let members = key
        .members()
        .filter(|it| !it.is_own_access() || values.contains(it));
    let show = |key: ValueKey| (key.field().to_owned(), key.show(values.get(&key)));
    let ruling = entries.rule_on_app(&app.name);
    let deciding: Vec<_> = ruling.iter().flat_map(RuleView::list_deciding).collect();
    let audience = ruling.map(|ruling| ruling.audience().to_view());
    let is_public = if app.is_client() {
        // no rule opens its sign-in, but the built-in proxy may serve its pages
        let url = entries
            .targets_of(&app.name)
            .get(1)
            .filter(|_| app.route.is_some());
        url.is_some_and(|url| entries.rule_on_target(url).audience().to_view().public)
    } else {
        audience.as_ref().is_some_and(|audience| audience.public)
    };
    let has_one_list = |audience: &AudienceView| {
        !audience.public && !audience.has_no_people() && audience.groups.len() <= 1
    };
    let is_exempt = |page: &&Entry| {
        let mut exempt = page.policy().exempt.iter();
        page.app.is_none() && exempt.any(|aspect| app.access.non_empty().has(*aspect))
    };
    let exempt = entries.pages_of(&app.name).into_iter().filter(is_exempt);
    AppView {
        name: app.name.clone(),
        settings: members.map(show).collect(),
        hosts: app.hosts(),
        groups: audience
            .filter(has_one_list)
            .map(|audience| audience.groups.concat()),
        is_public: is_public && !is_closed,
        closed: is_closed,
        owned_by_file: owners.is_owned_by_file(&key),
        options: describe_options(app, entries),
        rules,
        from: deciding.iter().flat_map(|rule| rule.from.clone()).collect(),
        exempt: exempt.map(|page| page.target().to_string()).collect(),
        decided_by: deciding.into_iter().map(|rule| rule.door).collect(),
        rotating: app.connection.secrets.len() > 1,
        enforced_by: Some(Enforcer::of_app(app)),
        webhook: app.webhook.as_ref().map(|it| WebhookView {
            rotating: it.secrets.len() > 1,
            ..WebhookView::default()
        }),
    }
}
