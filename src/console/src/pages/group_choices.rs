//! Group choices: the groups that forms offer, each with what it opens.
//!
//! Admins choose among them instead of typing a name, so a misspelt name cannot become a group.

use std::collections::HashMap;

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::ServiceView;
use sojourn_web::WebContext;

#[derive(Debug, Clone, Serialize)]
pub(super) struct GroupChoice {
    pub name: String,
    description: String,
    members: u64,
    /// The titles of the services whose rules name it, with their conditions.
    opens: Vec<String>,
}

pub(super) struct GroupChoices {
    pub groups: Vec<GroupChoice>,
    pub services: Vec<ServiceView>,
}

impl GroupChoices {
    pub async fn load(context: &WebContext) -> Result<Self> {
        let settings = &context.identity.settings;
        let services = settings.list_services().await?;
        let mut opens: HashMap<&String, Vec<String>> = HashMap::new();
        for service in &services {
            for group in service.audience.groups.iter().flatten() {
                let titles = opens.entry(group).or_default();
                let title = format!("{}{}", service.title, service.conditions);
                if titles.last() != Some(&title) {
                    titles.push(title);
                }
            }
        }
        let groups = settings.show_groups().await?.into_iter();
        let groups = groups.map(|group| GroupChoice {
            opens: opens.get(&group.name).cloned().unwrap_or_default(),
            name: group.name,
            description: group.description,
            members: group.members,
        });
        let groups = groups.collect();
        Ok(Self { groups, services })
    }
}

/// The first of these names that is no group.
pub(super) async fn find_unknown_group<'n>(
    context: &WebContext,
    names: &'n [String],
) -> Result<Option<&'n String>> {
    if names.is_empty() {
        return Ok(None);
    }
    let groups = context.identity.settings.show_groups().await?;
    Ok(names
        .iter()
        .find(|name| groups.iter().all(|it| it.name != **name)))
}

/// # Errors
/// `Invalid` for the field `groups` if one of them does not exist, perhaps because it was just removed.
pub(super) async fn check_groups_exist(context: &WebContext, names: &[String]) -> Result<()> {
    match find_unknown_group(context, names).await? {
        None => Ok(()),
        Some(name) => Err(Error::Invalid {
            field: "groups",
            message: format!("There is no group “{name}”. Add it under Groups first.").into(),
        }),
    }
}
