//! Activity: searches the audit log, which [`crate::Recorder`] writes.
//!
//! Commands, the API and the pages take the same [`ActivityQuery`], and show the same
//! [`ActivityView`]. `totals` adds events up for charts.

mod query;
mod totals;
mod view;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::UserChange;
use sojourn_store::state::sqlite::activity::ActivityFilter;
pub use sojourn_store::state::sqlite::activity::{Action, ActivityKind, Detail, DetailKey, Way};
use utoipa::ToSchema;

pub use self::query::ActivityQuery;
use self::totals::TotalsCache;
pub use self::totals::{Tally, Totals};
use self::view::Names;
pub use self::view::{ActivityView, CSV_HEADER, Person};
use crate::actor::Actor;
pub use crate::audit::calendar::Calendar;
pub use crate::audit::recorder::dropped::DroppedEvents;
use crate::audit::recorder::find_expiry;
use crate::audit::security_log::event::Event;
use crate::local::live_config::LiveConfig;
use crate::permission::Permission;
use crate::users::email_address::normalize_email;
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::check_user_outcome;
use crate::users::username::normalize_username;

/// Events in one page, unless the query asks for fewer.
pub const PAGE_EVENTS_MAX: u32 = 1_000;

/// A page of events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActivityPage {
    /// The newest first; with `after`, the oldest first.
    pub events: Vec<ActivityView>,
    /// The value of `before`, or of `after` if that was given, for the next page; `null` on the last one.
    #[schema(required = true)]
    pub next: Option<i64>,
    /// The id of the newest event in the whole audit log. After the last page, pass it as `after` to get newer events.
    pub newest: i64,
    /// The kinds that lack events from within `activity.keep`, because there was no room for them.
    #[serde(default)]
    #[schema(required = true)]
    pub dropped: Vec<DroppedEvents>,
}

pub struct Activity {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) totals: Arc<TotalsCache>,
}

impl Activity {
    /// The present moment in the time zone `activity.time_zone`.
    pub fn calendar(&self) -> Calendar {
        let zone = self.config.load().activity.time_zone.clone();
        Calendar::new(zone, self.log.to_date(self.log.now()))
    }

    /// A page of the events that match. It contains everything that any node had recorded before the call.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid`; `Unavailable` if the leader cannot be reached.
    pub async fn search(&self, actor: Actor<'_>, query: &ActivityQuery) -> Result<ActivityPage> {
        let filter = self.authorize(actor, query).await?;
        let limit = query
            .limit
            .unwrap_or(PAGE_EVENTS_MAX)
            .clamp(1, PAGE_EVENTS_MAX) as usize;
        let ActivityQuery { before, after, .. } = *query;
        let dropped = self.list_dropped(&filter);
        let search = self.users.query(move |users| {
            let newest = *users.activity_ids()?.end();
            let first = after.map_or(0, |id| id.saturating_add(1));
            let last = before.map_or(newest, |id| id.saturating_sub(1).min(newest));
            let mut events =
                users.find_events(&filter, first..=last, after.is_none(), limit + 1)?;
            let next = (events.len() > limit).then(|| events[limit - 1].id);
            events.truncate(limit);
            let names = Names::new(users);
            let events = events.into_iter().map(|event| names.view(event));
            let events = events.collect::<std::io::Result<_>>()?;
            Ok(ActivityPage {
                events,
                next,
                newest,
                dropped,
            })
        });
        search.await
    }

    /// The totals of all events that match, on every page.
    ///
    /// # Errors
    /// As for [`Self::search`].
    pub async fn add_up(&self, actor: Actor<'_>, query: &ActivityQuery) -> Result<Arc<Totals>> {
        let filter = self.authorize(actor, query).await?;
        let cache = self.totals.clone();
        let today = self.calendar().day(0).start;
        self.users
            .query(move |users| cache.add_up(users, filter, today))
            .await
    }

    /// Removes a person's IP addresses and the values of their account from all events.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid` if no event names the person; `Conflict` if their account exists.
    pub async fn forget(&self, actor: Actor<'_>, name: &str) -> Result<()> {
        actor.require(Permission::Manage, self.log.now())?;
        self.log.refresh().await?;
        let mut ids = Vec::new();
        for lifetime in self.find_person("user", name).await? {
            // also if an import has given the id to another person
            if self
                .users
                .find_by_id(lifetime.user.clone())
                .await?
                .is_none()
            {
                ids.push(lifetime.user);
            }
        }
        ids.extend(self.find_unnamed_owners(name.trim()).await?);
        ids.sort_unstable();
        ids.dedup();
        if ids.is_empty() {
            let why = "the account still exists\nhint: delete it first with `sojourn user delete`";
            return Err(Error::Conflict(why.into()));
        }
        for user in &ids {
            let change = UserChange::ForgetActivity { user: user.clone() };
            let op = Op::ChangeUser { change, end: None };
            let event = Event::ActivityForgotten(actor, user);
            check_user_outcome(self.users.submit_user_change(op, event).await?)?;
        }
        Ok(())
    }

    /// The deleted accounts that have had this email address or user name, and whose deletion has left the
    /// log. While it is there, it says under which names an account is known.
    async fn find_unnamed_owners(&self, name: &str) -> Result<Vec<String>> {
        let Ok(login) = normalize_email(name).or_else(|_| normalize_username(name)) else {
            return Ok(Vec::new());
        };
        let owners = self.users.query(move |users| {
            let mut owners = Vec::new();
            for id in users.find_former_owners(&login)? {
                if users.find_last_deletion(&id)?.is_none() {
                    owners.push(id);
                }
            }
            Ok(owners)
        });
        owners.await
    }

    /// The losses that may have hit events which match the filter.
    fn list_dropped(&self, filter: &ActivityFilter) -> Vec<DroppedEvents> {
        let now = self.log.to_date(self.log.now());
        let expired_at = find_expiry(&self.config.load().activity, now);
        let actions = &filter.actions;
        let mut dropped = DroppedEvents::of_state(&self.users.state);
        dropped.retain(|it| it.until > expired_at && it.until >= filter.time.start);
        dropped.retain(|it| {
            actions.is_empty() || actions.iter().any(|action| action.kind() == it.kind)
        });
        dropped
    }

    /// Support may read the events about one person, and nothing else.
    async fn authorize(&self, actor: Actor<'_>, query: &ActivityQuery) -> Result<ActivityFilter> {
        let permission = if query.user.trim().is_empty() {
            Permission::ReadAll
        } else {
            Permission::ReadPeople
        };
        actor.require(permission, self.log.now())?;
        self.log.refresh().await?;
        self.to_filter(query).await
    }
}

/// The email address that this account has, or had when it was deleted; otherwise its id.
pub(crate) async fn name_account(users: &UserStore, id: String) -> Result<String> {
    let person = users
        .query(move |users| Names::new(users).find(&id, 0))
        .await?;
    Ok(person.map(|person| person.name).unwrap_or_default())
}
