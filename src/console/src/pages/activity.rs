//! Activity: the audit log as a page, with its answer as a sentence, a chart and the events.

use std::ops::Range;

use hyper::StatusCode;
use jiff::civil::Date;
use serde::Serialize;
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_identity::activity::{
    Action, ActivityKind, ActivityQuery, ActivityView, Calendar, Totals,
};
use sojourn_identity::{Actor, PeopleSearch, Permission};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::server::form::Form;
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::chart::{BarValues, Chart};
use super::event_rows::{EventRow, find_app, name_app, name_day, name_person, title_or_name};
use super::invited::Invited;
use crate::admin::Admin;
use crate::api::activity::{ExportFormat, export, read_query};
use crate::layout::{count_people, encode_query, format_count};

pub(super) const ACTIVITY_PATH: &str = "/admin/activity";
const PAGE_EVENTS: u32 = 50;
/// Email addresses that are suggested for a name which several people have.
const SAME_NAME_SHOWN: usize = 5;
/// What the chart shows of a period without a start.
const CHART_MS: Millis = 30 * 86_400_000;

/// `GET /admin/activity`. Query: the filters of the API; `from` and `to`, the first and the last day;
/// `export`.
pub async fn show_activity(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let fields = admin.request.parse_query()?;
    let calendar = context.identity.activity.calendar();
    let config = context.identity.config.snapshot();
    let mut query = read_query(&fields)?;
    query.after = None;
    query.limit = Some(PAGE_EVENTS);
    let mut page = ActivityPage::new(&query, &fields, &config, &calendar)?;
    page.is_recording = context.identity.recorder.is_on();
    if !Permission::ReadAll.is_held_by(&admin.user) {
        // support sees no list of all apps
        let typed = (query.app.clone(), query.app.clone());
        page.apps = Vec::from_iter((!query.app.is_empty()).then_some(typed));
        if query.user.trim().is_empty() {
            return admin.show(&page);
        }
    }
    let answered = async {
        read_days(&fields, &calendar, &mut query)?;
        if let Some(format) = ExportFormat::read(&fields)? {
            return export(context, admin.user.clone(), query.clone(), format).await;
        }
        page.answer = Some(Answer::load(context, admin, &query, &config, &calendar).await?);
        admin.show(&page)
    };
    let (field, message) = match answered.await {
        Err(Error::Invalid { field, message }) => (field, message),
        answered => return answered,
    };
    page.error = message.to_string();
    // no account has this as its email address, username or id, so it may be a person's name
    if let Some(name) = person_filter(&mut query, field).filter(|name| !name.contains('@')) {
        let search = PeopleSearch {
            text: name.clone(),
            ..PeopleSearch::default()
        };
        let administration = &context.identity.administration;
        let found = administration
            .find_people(admin, search, 0, SAME_NAME_SHOWN)
            .await?;
        let mut emails = Vec::from_iter(found.people.into_iter().map(|it| it.account.email));
        let mut count = found.count;
        if emails.is_empty() && field != "actor" {
            let invited = Invited::find(context, name, None).await?;
            count = invited.count;
            emails.extend(invited.first.into_iter().map(|invitation| invitation.email));
        }
        match &emails[..] {
            [] => page.error = "Nobody has this name, username or ID.".to_owned(),
            [email] => {
                name.clone_from(email);
                let target = match fields.text("export")? {
                    "" => link(&query),
                    format => format!("{}export={}", link(&query), encode_query(format)),
                };
                return response::redirect(target.trim_end_matches('&'));
            }
            _ => {
                page.error = format!(
                    "{} match. Enter more of the name, or an email address such as {}.",
                    count_people(count),
                    emails.join(", ")
                );
            }
        }
    }
    admin.show_as(StatusCode::UNPROCESSABLE_ENTITY, &page)
}

/// The filter that an error names, if it is one for a person.
fn person_filter<'q>(query: &'q mut ActivityQuery, field: &str) -> Option<&'q mut String> {
    let filters = [
        ("user", &mut query.user),
        ("actor", &mut query.actor),
        ("who", &mut query.who),
    ];
    filters
        .into_iter()
        .find_map(|(name, filter)| (name == field).then_some(filter))
}

#[derive(Debug, Clone, Serialize)]
struct ActivityPage {
    zone: String,
    is_recording: bool,
    query: ActivityQuery,
    from: String,
    to: String,
    /// The values and titles of the list of apps.
    apps: Vec<(String, String)>,
    error: String,
    /// `None` after an error, and for support until they have named a person.
    answer: Option<Answer>,
}

impl Page for ActivityPage {
    const TEMPLATE: &'static str = "activity.html";
}

#[derive(Debug, Clone, Serialize)]
struct Answer {
    sentence: String,
    /// The URL with the same filters.
    href: String,
    events: u64,
    sign_ins: u64,
    visits: u64,
    refused: u64,
    changes: u64,
    chart: Chart,
    /// The last seven days: name, URL, and whether it is shown.
    days: Vec<(String, String, bool)>,
    rows: Vec<EventRow>,
    older: Option<i64>,
    /// How far each kind reaches back; empty if there is a filter.
    reach: Vec<(&'static str, String)>,
    /// The kinds that lack events, and up to which day.
    dropped: Vec<(&'static str, String)>,
}

impl ActivityPage {
    fn new(
        query: &ActivityQuery,
        fields: &Form,
        config: &Config,
        calendar: &Calendar,
    ) -> Result<Self> {
        // an app that the filter names by its host keeps its one entry
        let chosen = find_app(config, &query.app).map(|app| &app.name);
        let titles = config.apps.iter().map(|app| {
            let value = if chosen == Some(&app.name) {
                &query.app
            } else {
                &app.name
            };
            (value.clone(), title_or_name(app).to_owned())
        });
        let mut apps: Vec<_> = titles.collect();
        if !query.app.is_empty() && apps.iter().all(|(name, _)| *name != query.app) {
            apps.push((query.app.clone(), query.app.clone()));
        }
        let day = |field, time: &str, offset: Millis| -> Result<String> {
            let date = calendar
                .parse(time)
                .map(|at| calendar.local(at.saturating_add(offset)).date());
            Ok(date.map_or(fields.text(field)?.to_owned(), |date| date.to_string()))
        };
        Ok(Self {
            zone: calendar
                .zone_name()
                .rsplit('/')
                .take(1)
                .collect::<String>()
                .replace('_', " "),
            is_recording: true,
            query: query.clone(),
            from: day("from", &query.since, 0)?,
            to: day("to", &query.until, -1)?,
            apps,
            error: String::new(),
            answer: None,
        })
    }
}

/// Turns the days of the form into the times of the query. The last day is included.
fn read_days(fields: &Form, calendar: &Calendar, query: &mut ActivityQuery) -> Result<()> {
    let read = |field| -> Result<Option<Range<Millis>>> {
        let text = Some(fields.text(field)?.trim()).filter(|text| !text.is_empty());
        let date = text
            .map(str::parse::<Date>)
            .transpose()
            .map_err(|_| Error::Invalid {
                field,
                message: "Write days like 2026-12-22.".into(),
            })?;
        Ok(date.map(|date| calendar.span_of(date)))
    };
    if let Some(day) = read("from")? {
        query.since = format_rfc3339(day.start);
    }
    if let Some(day) = read("to")? {
        query.until = format_rfc3339(day.end);
    }
    Ok(())
}

impl Answer {
    async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        query: &ActivityQuery,
        config: &Config,
        calendar: &Calendar,
    ) -> Result<Self> {
        let activity = &context.identity.activity;
        let actor = Actor::from(admin);
        let (found, totals) =
            tokio::try_join!(activity.search(actor, query), activity.add_up(actor, query))?;
        let since = calendar.parse(query.since.trim());
        let until = calendar.parse(query.until.trim());
        let end = until.unwrap_or(calendar.now + 1);
        let charted = since.unwrap_or(end.saturating_sub(CHART_MS))..end;
        let tally = totals.tally(Millis::MIN..Millis::MAX);
        let days = (-6..=0).map(|offset| {
            let day = calendar.day(offset);
            let weekday = calendar.local(day.start).strftime("%a").to_string();
            let name = if offset == 0 { "Today".into() } else { weekday };
            (name, link_to_period(query, &day), day == charted)
        });
        let href = link(query);
        let reach = ActivityKind::ALL
            .into_iter()
            .zip(totals.oldest)
            .filter(|_| href.ends_with('?'));
        let reach = reach.filter_map(|(kind, at)| Some((name_kind(kind), name_day(calendar, at?))));
        let dropped = found.dropped.iter();
        let dropped = dropped.map(|it| (name_kind(it.kind), name_day(calendar, it.until)));
        Ok(Self {
            dropped: dropped.collect(),
            sentence: summarize(query, &totals, &found.events, config)
                + &name_period(calendar, since, until),
            events: tally.events,
            sign_ins: tally.sign_ins,
            visits: tally.passed - tally.sign_ins,
            refused: tally.refused,
            changes: tally.changes,
            days: days.collect(),
            chart: Chart::new(calendar, charted, 72, |period| {
                BarValues::of_activity(&totals, period, link_to_period(query, period))
            }),
            rows: EventRow::list(found.events, config, calendar),
            older: found.next,
            reach: reach.collect(),
            href,
        })
    }
}

/// The URL of the page with these filters. Further parameters can be appended.
fn link(query: &ActivityQuery) -> String {
    let filters = [
        ("user", &query.user),
        ("actor", &query.actor),
        ("who", &query.who),
        ("app", &query.app),
        ("action", &query.action),
        ("since", &query.since),
        ("until", &query.until),
    ];
    let filters = filters.into_iter().filter(|(_, value)| !value.is_empty());
    filters.fold(format!("{ACTIVITY_PATH}?"), |url, (name, value)| {
        format!("{url}{name}={}&", encode_query(value))
    })
}

pub(super) fn link_to_period(query: &ActivityQuery, time: &Range<Millis>) -> String {
    link(&ActivityQuery {
        since: format_rfc3339(time.start),
        until: format_rfc3339(time.end),
        ..query.clone()
    })
}

/// The answer, up to its period: "503 people opened Wiki".
fn summarize(
    query: &ActivityQuery,
    totals: &Totals,
    events: &[ActivityView],
    config: &Config,
) -> String {
    let tally = totals.tally(Millis::MIN..Millis::MAX);
    let app = name_app(config, &query.app);
    let at_app = if app.is_empty() {
        String::new()
    } else {
        format!(" at {app}")
    };
    let count = format_count(tally.events, "event", "events");
    let newest = events.first();
    if !query.user.is_empty() {
        let user = newest.and_then(|event| event.user.as_ref());
        return format!(
            "{count} about {}{at_app}",
            user.map_or("this person", name_person)
        );
    }
    if !query.actor.is_empty() {
        let admin = newest.and_then(|event| event.actor.as_ref());
        let changes = format_count(tally.events, "change", "changes");
        return format!(
            "{} made {changes}{at_app}",
            admin.map_or("This admin", name_person)
        );
    }
    if !query.who.is_empty() {
        return format!("{count} of {}{at_app}", query.who);
    }
    let people = count_people(totals.people_since(Millis::MIN) as u64);
    match tally {
        _ if tally.passed > 0 && app.is_empty() => format!("{people} signed in or opened an app"),
        _ if tally.passed > 0 => format!("{people} opened {app}"),
        _ if tally.changes == 0 && tally.refused > 0 => {
            format_count(tally.refused, "refusal", "refusals") + &at_app
        }
        _ if tally.events == 0 => format!("Nothing was recorded{at_app}"),
        _ if tally.events == tally.changes => {
            format_count(tally.changes, "change", "changes") + &at_app
        }
        _ => count + &at_app,
    }
}

fn name_period(calendar: &Calendar, since: Option<Millis>, until: Option<Millis>) -> String {
    let clock = |at| calendar.local(at).strftime("%-H:%M").to_string();
    let first = since.map(|at| name_day(calendar, at));
    let last = until.map(|at| name_day(calendar, at.saturating_sub(1)));
    let time = since.unwrap_or_default()..until.unwrap_or_default();
    let is_whole_day = calendar.span_of(calendar.local(time.start).date()) == time;
    match (first, last) {
        (Some(first), Some(_)) if is_whole_day => format!(" on {first}"),
        (Some(first), Some(last)) if first == last => format!(
            " on {first}, from {} to {}",
            clock(time.start),
            clock(time.end)
        ),
        (Some(first), Some(last)) => format!(" from {first} to {last}"),
        (Some(first), None) => format!(" since {first}"),
        (None, Some(last)) => format!(" until {last}"),
        (None, None) => String::new(),
    }
}

fn name_kind(kind: ActivityKind) -> &'static str {
    match kind {
        ActivityKind::Changes => "changes",
        ActivityKind::Accounts => "sign-ins",
        ActivityKind::Visits => "visits",
        ActivityKind::Refusals => "refusals",
    }
}

/// The newest events that match, for another page. There are none while no leader answers.
pub(super) async fn load_newest(
    context: &WebContext,
    admin: &Admin<'_>,
    query: ActivityQuery,
) -> Result<Vec<EventRow>> {
    let activity = &context.identity.activity;
    let events = match activity.search(Actor::from(admin), &query).await {
        Err(Error::Unavailable(_)) => Vec::new(),
        found => found?.events,
    };
    Ok(EventRow::list(
        events,
        &context.identity.config.snapshot(),
        &activity.calendar(),
    ))
}

/// The date of a person's last sign-in. The account keeps only the start of its `day` in UTC, so the
/// date in another zone is known only while the audit log has the event.
pub(super) async fn find_sign_in(
    context: &WebContext,
    admin: &Admin<'_>,
    id: &str,
    day: Millis,
) -> Result<DisplayTime> {
    let newest = ActivityQuery {
        user: id.to_owned(),
        action: Action::SignedIn.name().to_owned(),
        limit: Some(1),
        ..ActivityQuery::default()
    };
    let activity = &context.identity.activity;
    let events = match activity.search(Actor::from(admin), &newest).await {
        Err(Error::Unavailable(_)) => Vec::new(),
        found => found?.events,
    };
    let event = events.first().filter(|event| event.at >= day);
    Ok(event.map_or(DisplayTime::utc_day(day), |event| {
        DisplayTime::date(event.at)
    }))
}

/// How far back the audit log knows the changes of admins; `Millis::MAX` if it knows none.
pub(super) async fn find_first_change(context: &WebContext) -> Result<Millis> {
    let first = ActivityQuery {
        action: "changes".into(),
        after: Some(0),
        limit: Some(1),
        ..ActivityQuery::default()
    };
    match context
        .identity
        .activity
        .search(Actor::System, &first)
        .await
    {
        Err(Error::Unavailable(_)) => Ok(Millis::MAX),
        found => Ok(found?.events.first().map_or(Millis::MAX, |event| event.at)),
    }
}
