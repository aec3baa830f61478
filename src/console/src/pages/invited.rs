//! Invited: the people who have an invitation but no account yet, for the pages that look for people.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::{OpenInvitation, SearchWords};
use sojourn_web::WebContext;

/// The page of open invitations has the others.
const INVITED_SHOWN_MAX: usize = 10;

#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct Invited {
    /// The first matches, by email address.
    pub first: Vec<OpenInvitation>,
    pub count: u64,
}

impl Invited {
    /// Those who match a search, and are invited into `group` if there is one.
    pub async fn find(context: &WebContext, text: &str, group: Option<&str>) -> Result<Self> {
        let words = SearchWords::new(text);
        let invitations = &context.identity.invitations;
        let mut found = invitations.list_sign_up_invitations().await?;
        found.retain(|OpenInvitation { email, groups, .. }| {
            group.is_none_or(|wanted| groups.iter().any(|name| name == wanted))
                && words.are_in(&format!("{email} {}", groups.join(" ")))
        });
        let count = found.len() as u64;
        found.truncate(INVITED_SHOWN_MAX);
        Ok(Self {
            first: found,
            count,
        })
    }
}
