//! Bulk: changes several people after one question, and reports each refusal.
//!
//! The question names the people, and its answer posts their ids: whoever has come to match the
//! filter in between is not changed. "All matches" are asked for in batches, by email address.

use serde::Serialize;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits::BULK_PEOPLE_MAX;
use sojourn_base::text::Text;
use sojourn_identity::{BulkAction, PeopleOrder};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::action_names::warns_of_open_apps;
use super::approve::APPROVE_PATH;
use super::bulk_result::{Refusal, describe_result, find_action};
use super::group_choices::{GroupChoice, GroupChoices, check_groups_exist};
use super::groups::group_href;
use super::open_apps;
use super::people_query::PeopleQuery;
use super::people_table::PersonRow;
use super::settings_frame::with_query;
use crate::admin::Admin;

/// Fields: `do`, the action; `id[]`; `all` for the ids in `shown[]`, or without these for all matches
/// of `list`; `after`, where the next batch of matches begins; `group[]`; `email_verified`; `from`,
/// which is `approve` or `group` for these pages.
#[derive(Debug, Clone, Serialize)]
struct BulkForm {
    #[serde(skip)]
    action: BulkAction,
    #[serde(skip)]
    query: PeopleQuery,
    name: String,
    ids: Vec<String>,
    wants_all_matches: bool,
    after: String,
    groups: Vec<String>,
    is_verified: bool,
    from: String,
    list: String,
    back: String,
}

impl BulkForm {
    fn parse(form: &Form) -> Result<Self> {
        let name = form.text("do")?.to_owned();
        let is_verified = form.is_checked("email_verified");
        let action = match find_action(&name).ok_or(Error::NotFound(ObjectKind::Action))? {
            BulkAction::Approve if is_verified => BulkAction::ApproveAndVerify,
            action => action,
        };
        let is_all = form.is_checked("all");
        let mut ids = form.owned_list(if is_all { "shown" } else { "id" })?;
        let mut seen = std::collections::HashSet::new();
        ids.retain(|id| seen.insert(id.clone()));
        if ids.len() > BULK_PEOPLE_MAX {
            let why = format!("Select at most {BULK_PEOPLE_MAX} people at a time.");
            return Err(Error::BadRequest(why.into()));
        }
        let query = PeopleQuery::of_origin(form)?;
        let groups = form.owned_list("group")?;
        let from = form.text("from")?.to_owned();
        let back = match (from.as_str(), groups.first()) {
            ("approve", _) => APPROVE_PATH.to_owned(),
            ("group", Some(group)) => group_href(group),
            _ => query.href(),
        };
        Ok(Self {
            action,
            name,
            wants_all_matches: is_all && ids.is_empty(),
            ids,
            after: form.text("after")?.to_owned(),
            groups,
            is_verified,
            from,
            list: query.encode(),
            query,
            back,
        })
    }
}

/// `POST /admin/people/ask`, with a [`BulkForm`]. It changes nothing.
pub async fn ask(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = BulkForm::parse(&admin.request.parse_form()?)?;
    form.action.permission().check(&admin.user)?;
    admin.show(&BulkPage::load(context, admin, form).await?)
}

/// `POST /admin/people/change`, with a [`BulkForm`]. It changes only the ids in the form.
pub async fn change(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let mut form = BulkForm::parse(&admin.request.parse_form()?)?;
    form.wants_all_matches = false;
    form.action.permission().check(&admin.user)?;
    if form.ids.is_empty() {
        return admin.show(&BulkPage::load(context, admin, form).await?);
    }
    let apps = if warns_of_open_apps(&form.name) {
        context.identity.open_apps.find_open_apps(&form.ids).await
    } else {
        Vec::new()
    };
    let refused = match change_people(context, admin, &form).await {
        Ok(refused) => refused,
        Err(error) => {
            let load = async |form_error| {
                Ok(BulkPage {
                    form_error,
                    ..BulkPage::load(context, admin, form).await?
                })
            };
            return admin.refuse(error, &[], load).await;
        }
    };
    let count = (form.ids.len() - refused.len()) as u64;
    if refused.is_empty() && form.after.is_empty() {
        let target = with_query(&form.back, "done", &form.name);
        let target = open_apps::add_to_url(&target, &apps);
        return response::redirect(&format!("{target}&count={count}"));
    }
    form.ids.clear();
    form.wants_all_matches = !form.after.is_empty();
    let page = BulkPage {
        notice: describe_result(form.action, count),
        apps_left_open: open_apps::to_titles(context, apps),
        refusals: Refusal::list(context, admin, refused).await?,
        ..BulkPage::load(context, admin, form).await?
    };
    admin.show_after_change(context, &page).await
}

async fn change_people(
    context: &WebContext,
    admin: &Admin<'_>,
    form: &BulkForm,
) -> Result<Vec<(String, Error)>> {
    if matches!(form.action, BulkAction::Join | BulkAction::Leave) && form.groups.is_empty() {
        let message = "Choose at least one group.".into();
        return Err(Error::Invalid {
            field: "groups",
            message,
        });
    }
    // a group that only its members name is gone when the last one has left
    if form.action != BulkAction::Leave {
        check_groups_exist(context, &form.groups).await?;
    } else if let ("group", [group]) = (form.from.as_str(), &form.groups[..]) {
        super::groups::keep_group(context, admin.into(), group, form.ids.len()).await?;
    }
    let administration = &context.identity.administration;
    administration
        .change_people(admin, &form.ids, form.action, form.groups.clone())
        .await
}

/// The question, below the result of the batch before.
#[derive(Debug, Clone, Serialize)]
struct BulkPage {
    notice: Option<Text>,
    /// The open apps of the batch before.
    apps_left_open: Vec<String>,
    refusals: Vec<Refusal>,
    form: BulkForm,
    people: Vec<PersonRow>,
    open_apps: Vec<String>,
    /// The matches after these.
    more: u64,
    groups: Vec<GroupChoice>,
    sends_mail: bool,
    form_error: Option<FormError>,
}

impl BulkPage {
    async fn load(context: &WebContext, admin: &Admin<'_>, mut form: BulkForm) -> Result<Self> {
        let administration = &context.identity.administration;
        let mut more = 0;
        let people = if form.wants_all_matches {
            let mut search = form.query.search.clone();
            search.order = PeopleOrder::Email;
            search.after = std::mem::take(&mut form.after).max(search.after);
            let found = administration
                .find_people(admin, search, 0, BULK_PEOPLE_MAX)
                .await?;
            more = found.count.saturating_sub(BULK_PEOPLE_MAX as u64);
            if let Some(last) = found.people.last().filter(|_| more > 0) {
                form.after.clone_from(&last.account.email);
            }
            found.people
        } else {
            administration.show_people(admin, form.ids.clone()).await?
        };
        let open_apps = if warns_of_open_apps(&form.name) {
            let ids: Vec<String> = people.iter().map(|it| it.account.id.clone()).collect();
            open_apps::load_titles(context, &ids).await
        } else {
            Vec::new()
        };
        Ok(Self {
            notice: None,
            apps_left_open: Vec::new(),
            open_apps,
            refusals: Vec::new(),
            form,
            people: people
                .into_iter()
                .map(|it| PersonRow::new(it, admin))
                .collect(),
            more,
            groups: GroupChoices::load(context).await?.groups,
            sends_mail: context.identity.outbox.is_enabled(),
            form_error: None,
        })
    }
}

impl Page for BulkPage {
    const TEMPLATE: &'static str = "people-question.html";
}
