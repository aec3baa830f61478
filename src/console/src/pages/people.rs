//! People: the list of accounts, with its views, filters and search. A search also finds groups and
//! apps, because the rail has one field for all three.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_base::text::Text;
use sojourn_identity::settings::{GroupView, ServiceView};
use sojourn_identity::{
    PeopleCounts, PeopleFilter, PeopleOrder, PeopleView, Permission, SearchWords,
};
use sojourn_web::{HttpResponse, Page, WebContext};

use super::action_names::find_notice;
use super::bulk_result::find_bulk_notice;
use super::invited::Invited;
use super::open_apps;
use super::people_query::PeopleQuery;
use super::people_table::PeopleTable;
use crate::admin::Admin;

/// Groups, and apps, that a search shows.
const OTHER_MATCHES_MAX: usize = 5;

/// `GET /admin/people`, with a [`PeopleQuery`].
pub async fn show_people(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let parameters = admin.request.parse_query()?;
    let query = PeopleQuery::parse(&parameters)?;
    let search = &query.search;
    let administration = &context.identity.administration;
    let counts = administration.count_people(admin).await?;
    let table = PeopleTable::load(context, admin, &query, PeopleQuery::href).await?;
    let mut hidden_matches = 0;
    if table.count == 0 && !search.text.is_empty() && !search.filter.selects_everyone() {
        let mut everywhere = search.clone();
        everywhere.filter = PeopleFilter::default();
        hidden_matches = administration
            .find_people(admin, everywhere, 0, 0)
            .await?
            .count;
    }
    let mut groups = context.identity.settings.show_groups().await?;
    // support sees only the groups that the list shows beside their members
    groups.retain(|group| group.members > 0 || Permission::ReadAll.is_held_by(&admin.user));
    let are_all_invited = search.filter.view == PeopleView::CannotSignIn
        && administration.count_uninvited(admin.into()).await? == 0;
    let mut invited = Invited::default();
    if !search.text.is_empty() {
        let group = search.filter.groups.first().map(String::as_str);
        invited = Invited::find(context, &search.text, group).await?;
    }
    let sorted = |order| query.href_with(|search| search.order = order);
    admin.show(&PeoplePage {
        notice: find_notice(parameters.text("did")?).or_else(|| find_bulk_notice(&parameters)),
        open_apps: open_apps::read_titles(context, &parameters),
        views: list_views(&query, &counts),
        all: counts.all,
        waiting: counts.waiting,
        are_all_invited,
        text: search.text.clone(),
        filter: search.filter.to_parameters().into_iter().collect(),
        is_filtered: !search.filter.selects_everyone(),
        sort: query.sort(),
        by_name: sorted(PeopleOrder::Name),
        by_sign_in: sorted(PeopleOrder::LastSignIn),
        by_age: sorted(match search.order {
            PeopleOrder::Newest => PeopleOrder::Oldest,
            _ => PeopleOrder::Newest,
        }),
        list: query.encode(),
        table,
        hidden_matches,
        invited,
        others: OtherMatches::find(context, admin, &search.text, &groups).await?,
        groups: groups.into_iter().map(|group| group.name).collect(),
    })
}

#[derive(Debug, Clone, Serialize)]
struct PeoplePage {
    notice: Option<Text>,
    open_apps: Vec<String>,
    views: Vec<ViewTab>,
    all: u64,
    waiting: u64,
    /// Only in the view of those who cannot sign in.
    are_all_invited: bool,
    text: String,
    filter: std::collections::BTreeMap<&'static str, String>,
    is_filtered: bool,
    sort: &'static str,
    /// The URLs of the list in other orders.
    by_name: String,
    by_sign_in: String,
    by_age: String,
    /// The query string of this page.
    list: String,
    table: PeopleTable,
    /// The people who match the search, if the filter hides all of them.
    hidden_matches: u64,
    invited: Invited,
    others: OtherMatches,
    groups: Vec<String>,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct ViewTab {
    view: PeopleView,
    label: &'static str,
    count: u64,
    href: String,
}

/// The views that are always there, and the rarer ones while they have people or are chosen.
pub(super) fn list_views(query: &PeopleQuery, counts: &PeopleCounts) -> Vec<ViewTab> {
    let describe = |view: PeopleView| {
        let (label, count, is_shown) = match view {
            PeopleView::All => ("All", counts.all, true),
            PeopleView::Waiting => ("Waiting", counts.waiting, true),
            PeopleView::NoFactor => ("No second factor", counts.no_factor, true),
            PeopleView::CannotSignIn => (
                "Cannot sign in",
                counts.cannot_sign_in,
                counts.cannot_sign_in > 0,
            ),
            PeopleView::Away => ("Away for 90 days", counts.away, counts.away > 0),
            PeopleView::Expiring => ("Expiring", counts.expiring, counts.expiring > 0),
            PeopleView::Disabled => ("Disabled", counts.disabled, true),
            PeopleView::Admins => ("With a role", counts.admins, true),
            PeopleView::New => ("New this week", counts.new_this_week, false),
        };
        // a count is that of the list to which it leads, so the search is left behind
        let href = PeopleQuery::default().href_with(|search| search.filter.view = view);
        (is_shown || view == query.search.filter.view).then_some(ViewTab {
            view,
            label,
            count,
            href,
        })
    };
    PeopleView::ALL.into_iter().filter_map(describe).collect()
}

#[derive(Debug, Clone, Default, Serialize)]
struct OtherMatches {
    groups: Vec<GroupView>,
    apps: Vec<ServiceView>,
}

impl OtherMatches {
    async fn find(
        context: &WebContext,
        admin: &Admin<'_>,
        text: &str,
        groups: &[GroupView],
    ) -> Result<Self> {
        if text.is_empty() || !Permission::ReadAll.is_held_by(&admin.user) {
            return Ok(Self::default());
        }
        let words = SearchWords::new(text);
        let groups = groups
            .iter()
            .filter(|it| words.are_in(&format!("{} {}", it.name, it.description)));
        let mut apps = context.identity.settings.list_services().await?;
        apps.retain(|it| {
            let name = it.app.as_deref().unwrap_or_default();
            words.are_in(&format!("{} {name} {}", it.title, it.doors.join(" ")))
        });
        apps.truncate(OTHER_MATCHES_MAX);
        let groups = groups.take(OTHER_MATCHES_MAX).cloned().collect();
        Ok(Self { groups, apps })
    }
}

impl Page for PeoplePage {
    const TEMPLATE: &'static str = "people.html";
}
