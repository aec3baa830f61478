//! Group members: adds the people of a pasted list to a group, and returns the entries that failed.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::BULK_PEOPLE_MAX;
use sojourn_identity::{BulkAction, ListedPerson, split_pasted_list};
use sojourn_web::WebContext;
use sojourn_web::server::form::Form;

use super::bulk_result::Refusal;
use super::group_choices::check_groups_exist;
use crate::admin::Admin;

/// What became of a list.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct PastedMembers {
    pub joined: u64,
    /// People who were members before.
    pub known: u64,
    unmatched: Vec<(String, ListedPerson)>,
    refusals: Vec<Refusal>,
}

impl PastedMembers {
    /// The entries that failed, one on each line, for the admin to correct.
    pub fn failed_lines(&self) -> String {
        let unmatched = self.unmatched.iter().map(|(entry, _)| entry.as_str());
        let refused = self.refusals.iter().map(|it| it.who.as_str());
        unmatched.chain(refused).collect::<Vec<_>>().join("\n")
    }
}

/// Fields: `people`, the list; `instead[]`, accepted suggestions: an id, a space, and the entry that it
/// replaces.
pub(super) async fn add_pasted(
    context: &WebContext,
    admin: &Admin<'_>,
    group: &str,
    form: &Form,
) -> Result<PastedMembers> {
    let accepted = form.list("instead")?;
    let accepted: Vec<_> = accepted
        .iter()
        .filter_map(|it| it.split_once(' '))
        .collect();
    let mut entries = split_pasted_list(form.text("people")?);
    entries.retain(|entry| accepted.iter().all(|(_, replaced)| replaced != entry));
    if !(1..=BULK_PEOPLE_MAX).contains(&(entries.len() + accepted.len())) {
        let message = format!("Enter between 1 and {BULK_PEOPLE_MAX} names or email addresses.");
        return Err(Error::Invalid {
            field: "people",
            message: message.into(),
        });
    }
    let groups = vec![group.to_owned()];
    check_groups_exist(context, &groups).await?;
    let administration = &context.identity.administration;
    let mut ids: Vec<String> = accepted.iter().map(|(id, _)| (*id).to_owned()).collect();
    let mut unmatched = Vec::new();
    for (entry, person) in administration.find_listed_people(admin, entries).await? {
        match person {
            ListedPerson::Found { id } => ids.push(id),
            other => unmatched.push((entry, other)),
        }
    }
    ids.sort_unstable();
    ids.dedup();
    let people = administration.show_people(admin, ids.clone()).await?;
    let members: Vec<_> = people
        .iter()
        .filter(|it| it.account.groups.contains(&groups[0]))
        .collect();
    ids.retain(|id| members.iter().all(|it| it.account.id != *id));
    let refused = administration
        .change_people(admin, &ids, BulkAction::Join, groups)
        .await?;
    Ok(PastedMembers {
        joined: (ids.len() - refused.len()) as u64,
        known: members.len() as u64,
        unmatched,
        refusals: Refusal::list(context, admin, refused).await?,
    })
}
