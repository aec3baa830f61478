//! Approve: the people who wait, those who need a look apart from the others. Its form goes to `bulk`.
//!
//! Only verified email addresses of the site's own domain are selected beforehand. The domain of an
//! admin's email address would not do: it may be that of a public provider.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_base::text::Text;
use sojourn_identity::settings::ServiceView;
use sojourn_identity::{AccountView, PeopleOrder, PeopleSearch, PeopleView};
use sojourn_web::{HttpResponse, Page, WebContext};

use super::bulk_result::find_bulk_notice;
use super::group_choices::{GroupChoice, GroupChoices};
use super::people_table::PersonRow;
use crate::admin::Admin;

pub(super) const APPROVE_PATH: &str = "/admin/approve";
/// The form may send each id twice, so this is less than half of `BULK_PEOPLE_MAX`.
const SHOWN_MAX: usize = 200;

/// `GET /admin/approve`
pub async fn show_waiting(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let administration = &context.identity.administration;
    let mut search = PeopleSearch {
        order: PeopleOrder::Oldest,
        ..PeopleSearch::default()
    };
    search.filter.view = PeopleView::Waiting;
    let found = administration
        .find_people(admin, search, 0, SHOWN_MAX)
        .await?;
    let names = found.people.iter().map(|it| it.account.profile.full_name());
    let known = administration
        .find_known_names(admin, names.collect())
        .await?;
    let host = context
        .settings
        .host()
        .split(':')
        .next()
        .unwrap_or_default();
    let rows = found
        .people
        .into_iter()
        .zip(known)
        .map(|(person, has_same_name)| WaitingRow {
            doubt: find_doubt(&person.account, host, has_same_name),
            person: PersonRow::new(person, admin),
        });
    let (doubtful, trusted) = rows.partition(|row| row.doubt.is_some());
    let GroupChoices {
        groups,
        mut services,
    } = GroupChoices::load(context).await?;
    services.retain(|it| it.audience.groups.is_empty() && !it.audience.public);
    admin.show(&ApprovePage {
        notice: find_bulk_notice(&admin.request.parse_query()?),
        count: found.count,
        doubtful,
        trusted,
        groups,
        open_to_all: services,
        sends_mail: context.identity.outbox.is_enabled(),
    })
}

/// Why an admin should look before approving. `host` is that of the public URL.
fn find_doubt(account: &AccountView, host: &str, has_same_name: bool) -> Option<&'static str> {
    let (_, domain) = account.email.rsplit_once('@').unwrap_or_default();
    if has_same_name {
        Some("Same name as a member")
    } else if !account.verified {
        Some("Email not verified")
    } else if host != domain && !host.ends_with(&format!(".{domain}")) {
        Some("Other domain")
    } else {
        None
    }
}

#[derive(Debug, Clone, Serialize)]
struct WaitingRow {
    #[serde(flatten)]
    person: PersonRow,
    doubt: Option<&'static str>,
}

#[derive(Debug, Clone, Serialize)]
struct ApprovePage {
    notice: Option<Text>,
    /// All who wait; the lists have those who have waited longest.
    count: u64,
    doubtful: Vec<WaitingRow>,
    trusted: Vec<WaitingRow>,
    groups: Vec<GroupChoice>,
    open_to_all: Vec<ServiceView>,
    sends_mail: bool,
}

impl Page for ApprovePage {
    const TEMPLATE: &'static str = "approve.html";
}
