//! Groups: the pages that list groups, and show one with its members and what it may open.
//!
//! Addresses and forms carry a group's name in a field, because it may not fit into a path.

use serde::Serialize;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::Text;
use sojourn_identity::Actor;
use sojourn_identity::settings::{GroupChange, GroupView, ServiceView, membership_edit};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::bulk_result::find_bulk_notice;
use super::consent::Asking;
use super::group_choices::{GroupChoice, GroupChoices};
use super::group_members::{PastedMembers, add_pasted};
use super::invited::Invited;
use super::people_query::PeopleQuery;
use super::people_table::PeopleTable;
use super::settings_frame::{
    SettingsFrame, redirect_after, redirect_with_notice, refuse, with_query,
};
use super::typed_place::decode_place;
use crate::admin::Admin;

pub(super) const GROUPS_PATH: &str = "/admin/groups";

pub(super) fn group_href(name: &str) -> String {
    with_query("/admin/group", "name", name)
}

/// `GET /admin/groups`
pub async fn show_groups(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    admin.show(&GroupsPage::load(context, admin).await?)
}

/// `GET /admin/group`. Query: `name`; `q`, `page` and `after` as in a [`PeopleQuery`].
pub async fn show_group(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let members = PeopleQuery::parse(&query)?;
    admin.show(&GroupPage {
        notice: find_bulk_notice(&query),
        ..GroupPage::load(context, admin, query.text("name")?, members).await?
    })
}

/// `POST /admin/groups/{action}`. Fields: `name`, and `description` to `add` or `describe`, `person` to
/// `join` or `leave`, `door` to `allow` or `disallow`. `join` also takes the fields of [`add_pasted`].
pub async fn submit(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let action = admin.request.param("action");
    let name = form.text("name")?.trim();
    let error = match run_action(context, admin, action, name, &form).await {
        Err(error) => error,
        done => return done,
    };
    let entered = GroupForm {
        name: name.to_owned(),
        description: form.text("description")?.to_owned(),
        people: [form.text("people")?, form.text("person")?].concat(),
        target: form.text("door")?.to_owned(),
    };
    if action == "add" {
        let page = GroupsPage::load(context, admin).await?;
        let load = async |form_error| {
            Ok(GroupsPage {
                entered,
                form_error,
                ..page
            })
        };
        return refuse(admin, error, &["name", "description"], load).await;
    }
    let fields: &[&str] = match action {
        "describe" => &["description"],
        "join" => &["people"],
        "allow" => &["door"],
        _ => &[],
    };
    refuse(admin, error, fields, async |form_error| {
        let mut page = GroupPage::load(context, admin, name, PeopleQuery::default()).await?;
        page.form_error = form_error;
        match action {
            "describe" => page.entered.description = entered.description,
            "join" => page.entered.people = entered.people,
            "allow" => page.entered.target = entered.target,
            _ => {}
        }
        Ok(page)
    })
    .await
}

async fn run_action(
    context: &WebContext,
    admin: &Admin<'_>,
    action: &str,
    name: &str,
    form: &Form,
) -> Result<HttpResponse> {
    let description = form.text("description")?.to_owned();
    let target = form.text("door")?.trim();
    let change = match action {
        "join" if form.has_field("people") => return join_pasted(context, admin, name, form).await,
        "join" | "leave" => {
            set_membership(
                context,
                admin.into(),
                name,
                form.text("person")?,
                action == "join",
            )
            .await?;
            return redirect_with_notice(&group_href(name), action);
        }
        "add" => GroupChange::Describe(Some(description).filter(|text| !text.is_empty())),
        "describe" => {
            // saving would add a group to the settings that only members or rules name
            let shown = context.identity.settings.show_group(name).await;
            if description.trim().is_empty()
                && shown.is_ok_and(|group| group.description.is_empty())
            {
                return redirect_with_notice(&group_href(name), "nothing");
            }
            GroupChange::Describe(Some(description))
        }
        "allow" => GroupChange::Allow(decode_place("door", target)?),
        "disallow" => GroupChange::Disallow(target.to_owned()),
        "remove" => GroupChange::Remove,
        _ => return Err(Error::NotFound(ObjectKind::Action)),
    };
    let identity = &context.identity;
    let mut asking = Asking::new(admin, None)?;
    asking.question_host(context, "door", target);
    let change = identity
        .settings
        .change_group(asking.actor(), name, change)
        .await;
    if let Some(question) = asking.question(context, &group_href(name)).await? {
        return Ok(question);
    }
    let change = change?;
    // a group that only this rule has named is gone, too
    let exists = action == "add" || identity.settings.show_group(name).await.is_ok();
    redirect_after(
        &change,
        &if exists {
            group_href(name)
        } else {
            GROUPS_PATH.to_owned()
        },
    )
}

async fn join_pasted(
    context: &WebContext,
    admin: &Admin<'_>,
    name: &str,
    form: &Form,
) -> Result<HttpResponse> {
    let pasted = add_pasted(context, admin, name, form).await?;
    let failed = pasted.failed_lines();
    if failed.is_empty() && pasted.known == 0 {
        return response::redirect(&format!(
            "{}&done=join&count={}",
            group_href(name),
            pasted.joined
        ));
    }
    let mut page = GroupPage::load(context, admin, name, PeopleQuery::default()).await?;
    page.entered.people = failed;
    page.pasted = pasted;
    admin.show(&page)
}

/// Call it before this many members leave: a group that only they name must not vanish under the admin's hands.
pub(super) async fn keep_group(
    context: &WebContext,
    admin: Actor<'_>,
    name: &str,
    leaving: usize,
) -> Result<()> {
    let settings = &context.identity.settings;
    let would_vanish = settings.show_groups().await?.iter().any(|group| {
        group.name == name && group.rules.is_empty() && group.members <= leaving as u64
    });
    if would_vanish && settings.settings_revision().is_some() && !settings.are_settings_locked() {
        settings
            .change_group(admin, name, GroupChange::Describe(None))
            .await?;
    }
    Ok(())
}

async fn set_membership(
    context: &WebContext,
    admin: Actor<'_>,
    group: &str,
    person: &str,
    joins: bool,
) -> Result<()> {
    let identity = &context.identity;
    let id = identity
        .administration
        .find_account_id(admin, person.trim())
        .await;
    let id = id.map_err(|error| match error {
        Error::NotFound(_) | Error::Invalid { .. } => Error::Invalid {
            field: "people",
            message: "Nobody has an account with this email address or username.".into(),
        },
        other => other,
    })?;
    if !joins {
        keep_group(context, admin, group, 1).await?;
    }
    identity
        .accounts
        .edit_account_as_admin(admin, &id, membership_edit(group, joins))
        .await
}

/// What the forms of these pages contain.
#[derive(Debug, Clone, Default, Serialize)]
struct GroupForm {
    name: String,
    description: String,
    people: String,
    target: String,
}

#[derive(Debug, Clone, Serialize)]
struct GroupsPage {
    frame: SettingsFrame,
    groups: Vec<GroupChoice>,
    entered: GroupForm,
    form_error: Option<FormError>,
}

impl GroupsPage {
    async fn load(context: &WebContext, admin: &Admin<'_>) -> Result<Self> {
        let frame = SettingsFrame::load(context, admin)?;
        Ok(Self {
            frame,
            groups: GroupChoices::load(context).await?.groups,
            entered: GroupForm::default(),
            form_error: None,
        })
    }
}

#[derive(Debug, Clone, Serialize)]
struct GroupPage {
    frame: SettingsFrame,
    notice: Option<Text>,
    group: GroupView,
    opens: Vec<ServiceView>,
    /// The search among the members.
    text: String,
    /// The query string for these members in the list of people.
    list: String,
    table: PeopleTable,
    invited: Invited,
    pasted: PastedMembers,
    entered: GroupForm,
    form_error: Option<FormError>,
}

impl GroupPage {
    async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        name: &str,
        mut members: PeopleQuery,
    ) -> Result<Self> {
        let frame = SettingsFrame::load(context, admin)?;
        let settings = &context.identity.settings;
        let group = settings.show_group(name).await?;
        let mut opens = settings.list_services().await?;
        opens.retain(|service| service.names_group(name));
        members.search.filter.groups = vec![name.to_owned()];
        let href = |other: &PeopleQuery| format!("{}&{}", group_href(name), other.encode());
        Ok(Self {
            frame,
            notice: None,
            opens,
            table: PeopleTable::load(context, admin, &members, href).await?,
            invited: Invited::find(context, &members.search.text, Some(name)).await?,
            list: members.encode(),
            text: members.search.text,
            pasted: PastedMembers::default(),
            entered: GroupForm {
                description: group.description.clone(),
                ..GroupForm::default()
            },
            form_error: None,
            group,
        })
    }
}

impl Page for GroupsPage {
    const TEMPLATE: &'static str = "groups.html";
}

impl Page for GroupPage {
    const TEMPLATE: &'static str = "group.html";
}
