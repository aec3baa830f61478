//! Query: the filters as people type them, and what they mean for the stored events.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use sojourn_access::AccessTarget;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::sqlite::activity::{Action, ActivityFilter, Lifetime};
use utoipa::IntoParams;

use super::Activity;
use crate::local::live_config::ActiveSettings;
use crate::users::email_address::normalize_email;
use crate::users::username::normalize_username;

/// Empty filters match everything.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub struct ActivityQuery {
    /// Events about this account: its email address, username or id, also after it was deleted. Without an account,
    /// the invitations of this email address.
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
        let mut filter = ActivityFilter {
            time: since.unwrap_or(Millis::MIN)..until.unwrap_or(Millis::MAX),
            actions: parse_actions(&query.action)?,
            actors: self.find_person("actor", &query.actor).await?,
            addresses: Vec::from_iter(address.map(|it| it.to_canonical().to_string())),
            ..select_app(query.app.trim(), &self.config.load())
        };
        for (field, name, accounts) in [
            ("user", query.user.as_str(), &mut filter.users),
            ("who", person, &mut filter.people),
        ] {
            match self.find_person(field, name).await {
                Err(unknown @ Error::Invalid { .. }) => {
                    filter
                        .emails
                        .push(self.find_invited(name).await?.ok_or(unknown)?);
                }
                found => *accounts = found?,
            }
        }
        Ok(filter)
    }

    /// The email address as events have it, if it was invited.
    async fn find_invited(&self, name: &str) -> Result<Option<String>> {
        let Ok(email) = normalize_email(name.trim()) else {
            return Ok(None);
        };
        let filter = ActivityFilter {
            actions: vec![Action::InvitationMade, Action::InvitationWithdrawn],
            emails: vec![email.clone()],
            ..ActivityFilter::default()
        };
        let search = self
            .users
            .query(move |users| users.find_events(&filter, 0..=i64::MAX, true, 1));
        Ok((!search.await?.is_empty()).then_some(email))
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

/// The filter for the name of an app, for the URL of one of its pages, or for all apps at a host.
///
/// Some events know only a host, such as those of tokens. They belong to an app that shares it with no other.
fn select_app(typed: &str, settings: &ActiveSettings) -> ActivityFilter {
    let mut filter = ActivityFilter::default();
    if typed.is_empty() {
        return filter;
    }
    let place = typed.split_once("://").map_or(typed, |(_, rest)| rest);
    let url = format!("https://{place}");
    let page = AccessTarget::of_url(&url).ok();
    let below_host = page.as_ref().filter(|page| page.path() != Some("/"));
    let at_page = below_host.and_then(|page| settings.app_urls.find(page));
    let name = at_page.unwrap_or(typed);
    let host = page.as_ref().map_or(place, AccessTarget::host).to_owned();
    filter.apps.push(typed.to_owned());
    for app in &settings.apps {
        let is_named = app.name.eq_ignore_ascii_case(name);
        if is_named && app.connection.callbacks.is_empty() {
            let mut hosts = app.hosts();
            hosts.retain(|own| !settings.app_urls.is_shared(own));
            filter.apps.extend(hosts);
        }
        let is_at_host = at_page.is_none() && app.hosts().contains(&host);
        if is_named || is_at_host {
            filter.apps.push(app.name.clone());
        }
    }
    if at_page.is_none() {
        filter.apps.push(host.clone());
        let is_app = settings.apps.iter().any(|app| app.name == typed);
        // an app may have left the host since
        filter.host = (!is_app).then_some(host);
    }
    filter
}

fn invalid(field: &'static str, why: String) -> Error {
    Error::Invalid {
        field,
        message: why.into(),
    }
}
