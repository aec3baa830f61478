//! Account access: which services one person can open, and why.

use serde::Serialize;
use sojourn_identity::AccountView;
use sojourn_identity::settings::ServiceView;

#[derive(Debug, Clone, Serialize)]
pub(super) struct AccessRow {
    #[serde(flatten)]
    service: ServiceView,
    is_open: bool,
    why: String,
}

impl AccessRow {
    pub fn new(service: ServiceView, account: &AccountView) -> Self {
        let (is_open, why) = explain(&service, account);
        Self {
            service,
            is_open,
            why,
        }
    }
}

fn explain(service: &ServiceView, account: &AccountView) -> (bool, String) {
    let audience = &service.audience;
    let is_member = |group: &&String| account.groups.contains(group);
    if audience.public {
        return (true, "Open without a sign-in".into());
    }
    if audience.has_no_people() {
        return (false, "The rules let nobody in".into());
    }
    if !audience.admits(&account.groups) {
        let lacking = audience
            .groups
            .iter()
            .filter(|list| !list.iter().any(|it| is_member(&it)));
        let lacking: Vec<String> = lacking.map(|list| list.join(" or ")).collect();
        return (false, format!("Needs {}", lacking.join(", and also ")));
    }
    let mut own: Vec<&str> = audience
        .groups
        .iter()
        .flatten()
        .filter(is_member)
        .map(String::as_str)
        .collect();
    own.sort_unstable();
    own.dedup();
    if account.disabled {
        (false, "Opens once the account is enabled".into())
    } else if !account.approved {
        (false, "Opens once the account is approved".into())
    } else if account.lacks_factor {
        (false, "Opens once they add a second factor".into())
    } else if own.is_empty() {
        (true, "Open to everyone".into())
    } else {
        (true, format!("As a member of {}", own.join(" and ")))
    }
}
