//! Query: the filters as people type them, and what they mean for the stored events.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::config::AppConfig;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::sqlite::activity::{Action, ActivityFilter, Lifetime};
use utoipa::IntoParams;

use super::Activity;
use crate::users::email_address::normalize_email;
use crate::users::username::normalize_username;

/// Empty filters match everything.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub struct ActivityQuery {
    /// Events about this account: its email address, username or id, also after it was deleted.
    pub user: String,
    /// Changes that this admin made.
    pub actor: String,
    /// Events about or by this account, or from this IP address.
    pub who: String,
    /// The name of an app, or a host.
    pub app: String,
    /// Actions (`user.changed`), their prefixes (`user`) or kinds (`changes`), separated by commas.
    pub action: String,
    /// The earliest time: a date, a time, or a duration before now such as `30d`.
    pub since: String,
    /// The first time that is not included.
    pub until: String,
    /// Only events with lower ids.
    pub before: Option<i64>,
    /// Only events with higher ids, the oldest first.
    pub after: Option<i64>,
    /// Events in the page, at most 1,000.
    pub limit: Option<u32>,
}

impl ActivityQuery {
    /// The query for the page that follows the event `next`.
    #[must_use]
    pub fn continued(self, next: i64) -> Self {
        match self.after {
            Some(_) => Self {
                after: Some(next),
                ..self
            },
            None => Self {
                before: Some(next),
                ..self
            },
        }
    }
}

impl Activity {
    pub(super) async fn to_filter(&self, query: &ActivityQuery) -> Result<ActivityFilter> {
        let since = self.parse_time("since", &query.since)?;
        let until = self.parse_time("until", &query.until)?;
        if since
            .zip(until)
            .is_some_and(|(since, until)| since >= until)
        {
            let why =
                "the period is empty: its end is not included, so it must be later than its start";
            return Err(invalid("until", why.into()));
        }
        let address = query.who.trim().parse::<IpAddr>().ok();
        let person = if address.is_some() { "" } else { &query.who };
        Ok(ActivityFilter {
            time: since.unwrap_or(Millis::MIN)..until.unwrap_or(Millis::MAX),
            actions: parse_actions(&query.action)?,
            users: self.find_person("user", &query.user).await?,
            actors: self.find_person("actor", &query.actor).await?,
            people: self.find_person("who", person).await?,
            apps: names_of_app(&query.app, &self.config.load().apps),
            addresses: Vec::from_iter(address.map(|it| it.to_canonical().to_string())),
        })
    }

    /// The present and the deleted accounts with this name; none for an empty name.
    ///
    /// # Errors
    /// `Invalid` if there is none.
    pub(super) async fn find_person(
        &self,
        field: &'static str,
        name: &str,
    ) -> Result<Vec<Lifetime>> {
        let id = name.trim().to_owned();
        if id.is_empty() {
            return Ok(Vec::new());
        }
        let login = normalize_email(&id)
            .or_else(|_| normalize_username(&id))
            .ok();
        let search = self.users.query(move |users| {
            if users.peek(&id)?.is_some() {
                return Ok(vec![users.find_lifetime(&id, i64::MAX)?]);
            }
            let mut found = Vec::new();
            if let Some(login) = &login {
                if let Some(row) = users.by_email(login)?.or(users.by_username(login)?) {
                    found.push(users.find_lifetime(&row.user.id, i64::MAX)?);
                }
                for deletion in users.find_deletions_by_login(login)? {
                    found.push(users.find_lifetime(&deletion.user, deletion.id)?);
                }
                if found.is_empty() {
                    for user in users.find_former_owners(login)? {
                        let events = 0..=i64::MAX;
                        found.push(Lifetime { user, events });
                    }
                }
            }
            if found.is_empty() {
                let by_id = ActivityFilter {
                    people: vec![Lifetime {
                        user: id,
                        events: 0..=i64::MAX,
                    }],
                    ..ActivityFilter::default()
                };
                if !users.find_events(&by_id, 0..=i64::MAX, true, 1)?.is_empty() {
                    found = by_id.people;
                }
            }
            Ok(found)
        });
        let found = search.await?;
        if found.is_empty() {
            let why =
                "no account has this email address, user name or id, and no deleted one had it";
            return Err(invalid(field, why.into()));
        }
        Ok(found)
    }

    fn parse_time(&self, field: &'static str, text: &str) -> Result<Option<Millis>> {
        let text = Some(text.trim()).filter(|text| !text.is_empty());
        let why = "not a time; write a date such as 2026-12-22, a time such as 2026-12-22T09:30, or a duration such as 30d";
        let parse = |text| {
            self.calendar()
                .parse(text)
                .ok_or_else(|| invalid(field, why.into()))
        };
        text.map(parse).transpose()
    }
}

fn parse_actions(list: &str) -> Result<Vec<Action>> {
    let list = list.to_lowercase();
    let names: Vec<&str> = list.split([',', ' ']).filter(|it| !it.is_empty()).collect();
    let is_named = |action: Action, name: &str| {
        let prefix = action.name().split('.').next();
        [Some(action.name()), prefix, Some(action.kind().name())].contains(&Some(name))
    };
    let actions = Action::ALL.iter().copied();
    if !names
        .iter()
        .all(|name| actions.clone().any(|it| is_named(it, name)))
    {
        let known: Vec<&str> = actions.map(Action::name).collect();
        let why = format!(
            "unknown action; choose changes, accounts, visits, refusals, or one of {}",
            known.join(", ")
        );
        return Err(invalid("action", why));
    }
    Ok(actions
        .filter(|it| names.iter().any(|name| is_named(*it, name)))
        .collect())
}

/// What events call this app. A visit through a proxy names the host, and others name the app.
fn names_of_app(typed: &str, apps: &[AppConfig]) -> Vec<String> {
    let typed = typed.trim();
    let without_scheme = typed.split_once("://").map_or(typed, |(_, rest)| rest);
    let host = without_scheme
        .split(['/', ':'])
        .next()
        .unwrap_or_default()
        .to_lowercase();
    let mut names = Vec::from_iter(
        [typed.to_owned(), host.clone()]
            .into_iter()
            .filter(|it| !it.is_empty()),
    );
    for app in apps {
        let is_named = app.name.eq_ignore_ascii_case(typed);
        if is_named && app.connection.callbacks.is_empty() {
            names.extend(app.hosts());
        }
        if is_named || app.hosts().contains(&host) {
            names.push(app.name.clone());
        }
    }
    names
}

fn invalid(field: &'static str, why: String) -> Error {
    Error::Invalid {
        field,
        message: why.into(),
    }
}
