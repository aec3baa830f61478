//! Overview: the console's first page. It opens with the `store_overview`, says what needs an admin, and then shows
//! charts, figures about people and the latest changes. On a new site, the checklists of `setup` come before these,
//! and replace the last two while there are few people.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_base::text::Text;
use sojourn_identity::activity::{ActivityQuery, Calendar, Totals};
use sojourn_identity::{Actor, PeopleCounts, Permission};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::PEOPLE_PATH;
use super::action_names::find_notice;
use super::activity::link_to_period;
use super::chart::{BarValues, Chart, hour_of};
use super::event_rows::{EventRow, name_app, name_day};
use super::latest_changes::load_latest_changes;
use super::purpose::Purpose;
use super::settings_frame::SettingsFrame;
use super::setup::{ListChoice, Setup};
use super::store_overview::StoreOverview;
use super::system::SystemReport;
use crate::admin::Admin;

/// Lines in each of the two lists.
const LIST_LINES: usize = 5;

/// `GET /admin`. Query: `days`, the period of the chart, and `setup`. With `q` or `after` it shows the list of
/// people, and it leads there those who may only read people.
pub async fn show_overview(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let may_read_all = Permission::ReadAll.is_held_by(&admin.user);
    if query.has_field("q") || query.has_field("after") {
        return super::people::show_people(context, admin).await;
    }
    if !may_read_all {
        let target = format!("{PEOPLE_PATH}?{}", admin.request.query);
        return response::redirect(target.trim_end_matches('?'));
    }
    let identity = &context.identity;
    let everything = ActivityQuery::default();
    let (people, uninvited, totals, mut system) = tokio::try_join!(
        identity.administration.count_people(admin),
        identity.administration.count_uninvited(Actor::from(admin)),
        identity.activity.add_up(Actor::from(admin), &everything),
        SystemReport::load(context, admin),
    )?;
    let calendar = identity.activity.calendar();
    let days = query
        .text("days")?
        .parse()
        .ok()
        .filter(|days| [7, 30].contains(days));
    let purpose = Purpose::load(context, &totals).await?;
    let choice = ListChoice::read(admin)?;
    let mut setup = Setup::load(context, admin, &people, &purpose, &system).await?;
    let is_setup_hidden = choice == Some(ListChoice::Hidden) && setup.take().is_some();
    if setup.as_ref().is_some_and(|setup| setup.store.is_some()) {
        system.drop_backup_advice();
    }
    let shown = admin.show(&OverviewPage {
        frame: SettingsFrame::load(context, admin)?,
        notice: find_notice(query.text("did")?),
        today: name_day(&calendar, calendar.now),
        waiting_since: people.waiting_since.map(|at| name_day(&calendar, at)),
        setup,
        is_setup_hidden,
        is_only_store: purpose.is_only_store(),
        figures: Figures::new(&totals, &identity.config.snapshot(), &calendar, days),
        changes: load_latest_changes(context, admin, totals.newest_change, LIST_LINES).await?,
        store: StoreOverview::load(context, &system.nodes, &calendar).await?,
        people,
        uninvited,
        system,
    })?;
    match choice {
        Some(choice) if query.has_field("setup") => choice.keep(shown),
        _ => Ok(shown),
    }
}

#[derive(Debug, Clone, Serialize)]
struct OverviewPage {
    frame: SettingsFrame,
    notice: Option<Text>,
    today: String,
    people: PeopleCounts,
    /// People who cannot sign in, and have no invitation.
    uninvited: u64,
    waiting_since: Option<String>,
    store: StoreOverview,
    system: SystemReport,
    setup: Option<Setup>,
    /// Whether steps are left, which this admin has hidden.
    is_setup_hidden: bool,
    /// Whether figures about sign-ins would only be about admins.
    is_only_store: bool,
    figures: Figures,
    changes: Vec<EventRow>,
}

impl Page for OverviewPage {
    const TEMPLATE: &'static str = "overview.html";
}

#[derive(Debug, Clone, Serialize)]
struct Figures {
    people_today: usize,
    sign_ins_today: u64,
    today_href: String,
    /// In the last 24 hours.
    refused: u64,
    refused_today: u64,
    refused_href: String,
    /// Of the chart; `None` for 24 hours.
    days: Option<i32>,
    chart: Chart,
    /// The most visited ones first.
    apps: Vec<AppVisits>,
}

#[derive(Debug, Clone, Serialize)]
struct AppVisits {
    title: String,
    href: String,
    people: u64,
}

impl Figures {
    fn new(totals: &Totals, config: &Config, calendar: &Calendar, days: Option<i32>) -> Self {
        const DAY_MS: Millis = 86_400_000;
        let today = calendar.day(0);
        let end = hour_of(calendar, calendar.now).end;
        let last_day = end - DAY_MS..end;
        let charted = days.map_or(last_day.clone(), |days| {
            calendar.day(1 - days).start..today.end
        });
        let filter = |app: &str, action: &str| ActivityQuery {
            app: app.to_owned(),
            action: action.to_owned(),
            ..ActivityQuery::default()
        };
        let mut busiest = Vec::from_iter(&totals.visits_today);
        busiest.sort_by_key(|(app, people)| (Reverse(**people), *app));
        // events that know only a host give an app a second name
        let mut apps = BTreeMap::new();
        for (app, people) in busiest.into_iter().take(2 * LIST_LINES) {
            let title = name_app(config, app);
            apps.entry(title).or_insert_with(|| AppVisits {
                title: title.to_owned(),
                href: link_to_period(&filter(app, "entered"), &today),
                people: *people,
            });
        }
        let mut apps = Vec::from_iter(apps.into_values());
        apps.sort_by_key(|app| Reverse(app.people));
        apps.truncate(LIST_LINES);
        Self {
            people_today: totals.people_since(today.start),
            sign_ins_today: totals.tally(today.clone()).sign_ins,
            today_href: link_to_period(&filter("", "signed_in,entered"), &today),
            refused: totals.tally(last_day.clone()).refused,
            refused_today: totals.tally(today).refused,
            refused_href: link_to_period(&filter("", "refusals"), &last_day),
            days,
            chart: Chart::new(calendar, charted, 116, |period| {
                BarValues::of_activity(totals, period, link_to_period(&filter("", ""), period))
            }),
            apps,
        }
    }
}
