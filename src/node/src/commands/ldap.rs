//! Executes `sojourn ldap` by calling `identity`.

use sojourn_base::config::SettingValues;
use sojourn_base::error::Result;
use sojourn_control::{ControlResponse, LdapRequest};
use sojourn_identity::ldap::DoubtfulPlan;
use sojourn_identity::{Actor, Identity};

/// Executes a request. This node reads the directory, whether or not it leads.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(identity: &Identity, request: LdapRequest) -> Result<ControlResponse> {
    let (settings, sync) = (&identity.settings, &identity.ldap_sync);
    let report = match request {
        LdapRequest::Sync { is_confirmed } => {
            let held_changes = if is_confirmed {
                DoubtfulPlan::Apply
            } else {
                DoubtfulPlan::Hold
            };
            sync.sync(Actor::Operator, held_changes).await
        }
        LdapRequest::Preview { file: Some(values) } => settings.preview_sync_of_file(&values).await,
        LdapRequest::Preview { file: None } => {
            let unchanged = SettingValues::default();
            settings.preview_sync(Actor::Operator, &unchanged).await
        }
        LdapRequest::Link { emails } => sync.link_accounts(&emails).await,
        LdapRequest::Keep { emails } => {
            identity.ldap.keep_accounts(&emails).await?;
            return Ok(ControlResponse::Done);
        }
    };
    let mut report = report?;
    report.open_apps = identity.open_apps.find_for_sync(&report).await;
    Ok(ControlResponse::Ldap(report))
}
