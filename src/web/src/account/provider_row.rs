//! An account at an identity provider, as the security page and the admin pages list it.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::{ProviderAccountView, Visitor};

use crate::WebContext;
use crate::layout::time_format::DisplayTime;

/// An account at a provider.
#[derive(Debug, Clone, Serialize)]
pub struct ProviderRow {
    id: String,
    label: String,
    account: String,
    connected: DisplayTime,
    used: Option<DisplayTime>,
}

impl ProviderRow {
    pub fn of(view: ProviderAccountView) -> Self {
        Self {
            connected: DisplayTime::date(view.linked_at),
            used: view.last_used.map(DisplayTime::utc_day),
            id: view.id,
            label: view.label,
            account: view.account,
        }
    }
}

/// The accounts at providers that the visitor has connected, and can remove. Their entry in the directory is none.
pub(super) async fn list_rows(context: &WebContext, visitor: &Visitor) -> Result<Vec<ProviderRow>> {
    let accounts = context
        .identity
        .providers
        .list_provider_accounts(visitor)
        .await?;
    let directory = context.identity.ldap.directory().map(|it| it.name);
    let accounts = accounts.into_iter();
    let connected = accounts.filter(|it| Some(&it.provider) != directory.as_ref());
    Ok(connected.map(ProviderRow::of).collect())
}
