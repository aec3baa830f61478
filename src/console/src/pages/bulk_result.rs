//! Bulk result: the names of the actions on several people, and what pages say after one: how many
//! were changed, and who was refused.

use serde::Serialize;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::Text;
use sojourn_identity::BulkAction;
use sojourn_web::server::form::Form;
use sojourn_web::{ProblemDetails, WebContext};

use crate::admin::Admin;
use crate::layout::{count_people, format_count};

const ACTIONS: [(&str, BulkAction); 8] = [
    ("approve", BulkAction::Approve),
    ("verify", BulkAction::ApproveAndVerify),
    ("decline", BulkAction::Decline),
    ("disable", BulkAction::Disable),
    ("end-sessions", BulkAction::EndSessions),
    ("invite", BulkAction::Invite),
    ("join", BulkAction::Join),
    ("leave", BulkAction::Leave),
];

pub(super) fn find_action(name: &str) -> Option<BulkAction> {
    let found = ACTIONS.iter().find(|(known, _)| *known == name);
    found.map(|(_, action)| *action)
}

/// The notice for `?done=ACTION&count=NUMBER`.
pub(super) fn find_bulk_notice(query: &Form) -> Option<Text> {
    let count = query.raw("count").parse().ok()?;
    describe_result(find_action(query.raw("done"))?, count)
}

pub(super) fn describe_result(action: BulkAction, count: u64) -> Option<Text> {
    let are = format_count(count, "person is", "people are");
    let words = match action {
        _ if count == 0 => return None,
        BulkAction::Approve | BulkAction::ApproveAndVerify => format!("{are} approved."),
        BulkAction::Decline => format!("{are} declined. You find them under Disabled."),
        BulkAction::Disable => format!("{are} disabled, and signed out of Sojourn."),
        BulkAction::EndSessions => format!("{are} signed out of Sojourn."),
        BulkAction::Invite => format!("{are} invited. The emails are on their way."),
        BulkAction::Join => format!("{} joined.", count_people(count)),
        BulkAction::Leave => format!("{are} taken out."),
    };
    Some(words.into())
}

/// Someone who was not changed, and why.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Refusal {
    /// The email address, or the id if the account is gone.
    pub who: String,
    pub why: Text,
}

impl Refusal {
    pub fn new(who: String, error: Error, admin: &Admin<'_>) -> Self {
        let why = match error {
            Error::NotFound(ObjectKind::User) => "This account no longer exists.".into(),
            error => ProblemDetails::from_error(error, &admin.request.path).detail,
        };
        Self { who, why }
    }

    pub async fn list(
        context: &WebContext,
        admin: &Admin<'_>,
        refused: Vec<(String, Error)>,
    ) -> Result<Vec<Self>> {
        let ids = refused.iter().map(|(id, _)| id.clone()).collect();
        let people = context
            .identity
            .administration
            .show_people(admin, ids)
            .await?;
        let describe = |(id, error): (String, Error)| {
            let person = people.iter().find(|it| it.account.id == id);
            Self::new(
                person.map_or(id, |it| it.account.email.clone()),
                error,
                admin,
            )
        };
        Ok(refused.into_iter().map(describe).collect())
    }
}
