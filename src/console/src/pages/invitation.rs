//! Invitation: admins invite people to create an approved account, and list and withdraw invitations.
//!
//! The page always shows the links, because an email may not arrive, or there is no mail server.

use futures_util::future::join_all;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::locale::Locale;
use sojourn_base::text::Text;
use sojourn_identity::{
    Actor, InvitationTerms, OpenInvitation, Permission, parse_expiry, parse_language,
    split_pasted_list,
};
use sojourn_web::layout::FormError;
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::server::{response, secret_page};
use sojourn_web::{HttpResponse, Page, WebContext};

use super::LinkBox;
use super::action_names::{WITHDRAW, find_notice};
use super::bulk_result::Refusal;
use super::group_choices::{GroupChoice, GroupChoices, check_groups_exist};
use super::people::{ViewTab, list_views};
use super::people_query::PeopleQuery;
use crate::admin::Admin;

pub(super) const INVITATIONS_PATH: &str = "/admin/invitations";
const INVITATIONS_PER_PAGE: usize = 100;
/// People that one form invites. Each takes several commits; an import invites more.
const INVITED_MAX: usize = 100;
const LINKS_GONE: &str = "New links are shown for five minutes only. If you did not hand one over, invite that \
    person again: the new link replaces the earlier one.";

/// `GET /admin/invite`
pub async fn show_form(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    admin.show(&InvitationPage::load(context, InvitationForm::default()).await?)
}

/// `POST /admin/invite`. Fields: `email`, a pasted list; `group[]`; `expires_at`; `language`;
/// `admin`, a checkbox.
pub async fn invite(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let entered = InvitationForm {
        email: form.text("email")?.to_owned(),
        groups: form.owned_list("group")?,
        expires_at: form.text("expires_at")?.to_owned(),
        language: form.text("language")?.to_owned(),
        makes_admin: form.is_checked("admin"),
    };
    let mut page = InvitationPage::load(context, entered).await?;
    match page.invite_all(context, admin).await {
        Ok(()) if page.invited.is_empty() => admin.show(&page),
        Ok(()) => Ok(secret_page::mark(admin.show(&page)?, INVITATIONS_PATH)),
        Err(error) => {
            let load = async |form_error| Ok(InvitationPage { form_error, ..page });
            admin.refuse(error, &["email", "expires_at"], load).await
        }
    }
}

/// `GET /admin/invitations`. Query: `after`, the last email address of the page before.
pub async fn show_invitations(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let identity = &context.identity;
    let mut open = identity
        .invitations
        .list_invitations_as_admin(admin, query.text("after")?, INVITATIONS_PER_PAGE + 1)
        .await?;
    let has_more = open.len() > INVITATIONS_PER_PAGE;
    open.truncate(INVITATIONS_PER_PAGE);
    let counts = identity.administration.count_people(admin).await?;
    let did = query.text("did")?;
    admin.show(&InvitationsPage {
        notice: find_notice(did),
        warning: (did == secret_page::SHOWN).then_some(LINKS_GONE),
        views: list_views(&PeopleQuery::default(), &counts),
        invitations: open.into_iter().map(InvitationRow::of).collect(),
        has_more,
    })
}

/// `POST /admin/invite/withdraw`. Field: `email`.
///
/// The form names the address, not the id: if the invitation was used since the page was opened,
/// its id is gone, and the admin must learn that there is an account.
pub async fn withdraw(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    context
        .identity
        .invitations
        .withdraw_invitations(admin, admin.request.parse_form()?.text("email")?)
        .await?;
    response::redirect(&format!("{INVITATIONS_PATH}?did={WITHDRAW}"))
}

#[derive(Clone, Default, Serialize)]
struct InvitationForm {
    email: String,
    groups: Vec<String>,
    expires_at: String,
    language: String,
    makes_admin: bool,
}

#[derive(Clone, Serialize)]
struct InvitationPage {
    entered: InvitationForm,
    form_error: Option<FormError>,
    groups: Vec<GroupChoice>,
    /// The tags and the names of the offered languages.
    languages: Vec<(&'static str, &'static str)>,
    sends_mail: bool,
    invited: Vec<InvitedRow>,
    refusals: Vec<Refusal>,
}

#[derive(Clone, Serialize)]
struct InvitedRow {
    email: String,
    link: LinkBox,
    is_mailed: bool,
    groups: Vec<String>,
    account_until: Option<DisplayTime>,
    language: Option<&'static str>,
    drops_admin: bool,
}

impl InvitationPage {
    async fn load(context: &WebContext, entered: InvitationForm) -> Result<Self> {
        let offered = context.settings.languages.offered().iter();
        Ok(Self {
            languages: offered.map(|it| (it.tag(), it.english_name())).collect(),
            entered,
            form_error: None,
            groups: GroupChoices::load(context).await?.groups,
            sends_mail: context.identity.outbox.is_enabled(),
            invited: Vec::new(),
            refusals: Vec::new(),
        })
    }

    /// Leaves the entries that failed in the form.
    ///
    /// # Errors
    /// What is wrong with the whole form, or with its only entry. Nobody is invited then.
    async fn invite_all(&mut self, context: &WebContext, admin: &Admin<'_>) -> Result<()> {
        let actor = Actor::from(admin);
        actor.require(Permission::Manage, context.identity.now())?;
        let emails = split_pasted_list(&self.entered.email);
        if !(1..=INVITED_MAX).contains(&emails.len()) {
            let message = format!(
                "Enter between 1 and {INVITED_MAX} email addresses. For more, use an import."
            );
            return Err(Error::Invalid {
                field: "email",
                message: message.into(),
            });
        }
        check_groups_exist(context, &self.entered.groups).await?;
        let date = Some(self.entered.expires_at.trim()).filter(|date| !date.is_empty());
        let terms = InvitationTerms {
            makes_admin: self.entered.makes_admin,
            expiry: date.map(parse_expiry).transpose()?,
            groups: self.entered.groups.clone(),
            language: parse_language(&self.entered.language)?,
        };
        let invitations = &context.identity.invitations;
        let results = join_all(
            emails
                .iter()
                .map(|email| invitations.invite_on_terms(actor, email, &terms)),
        )
        .await;
        let is_single = emails.len() == 1;
        for (email, result) in emails.into_iter().zip(results) {
            match result {
                Ok(invitation) => self.invited.push(InvitedRow {
                    email,
                    link: LinkBox::of(invitation.link),
                    is_mailed: invitation.mailed,
                    groups: invitation.groups,
                    account_until: invitation.account_expires_at.map(DisplayTime::utc_day),
                    language: Locale::from_tag_or_name(&invitation.language)
                        .map(Locale::english_name),
                    drops_admin: invitation.drops_admin,
                }),
                Err(error) if is_single => return Err(error),
                Err(
                    error @ Error::Invalid {
                        field: "expires_at" | "groups",
                        ..
                    },
                ) if self.invited.is_empty() => return Err(error),
                Err(error) => self.refusals.push(Refusal::new(email, error, admin)),
            }
        }
        let failed: Vec<&str> = self.refusals.iter().map(|it| it.who.as_str()).collect();
        self.entered.email = failed.join("\n");
        Ok(())
    }
}

#[derive(Clone, Serialize)]
struct InvitationsPage {
    notice: Option<Text>,
    warning: Option<&'static str>,
    views: Vec<ViewTab>,
    invitations: Vec<InvitationRow>,
    has_more: bool,
}

#[derive(Clone, Serialize)]
struct InvitationRow {
    until: DisplayTime,
    account_until: Option<DisplayTime>,
    invitation: OpenInvitation,
}

impl InvitationRow {
    fn of(invitation: OpenInvitation) -> Self {
        Self {
            until: DisplayTime::date(invitation.expires_at),
            account_until: invitation.account_expires_at.map(DisplayTime::utc_day),
            invitation,
        }
    }
}

impl Page for InvitationPage {
    const TEMPLATE: &'static str = "invite.html";
}

impl Page for InvitationsPage {
    const TEMPLATE: &'static str = "invitations.html";
}
