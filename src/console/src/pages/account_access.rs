//! Account access: which services one user can open, and why. It only words what the access decision says.

use serde::Serialize;
use sojourn_identity::settings::{AccessReason, AudienceView, OptionsView, ServiceView};

#[derive(Debug, Clone, Serialize)]
pub(super) struct AccessRow {
    #[serde(flatten)]
    service: ServiceView,
    is_open: bool,
    why: String,
}

impl AccessRow {
    /// `groups` are those of the user.
    pub fn new(service: ServiceView, reason: AccessReason, groups: &[String]) -> Self {
        let verdict = explain(reason, &service.audience, groups);
        // such an app gets no user from a session that is not signed in
        let is_signed_in = !matches!(
            reason,
            AccessReason::Disabled | AccessReason::NotApproved | AccessReason::SecondFactorMissing
        );
        if service.app_decides && is_signed_in {
            return Self {
                is_open: true,
                why: "The app decides, unless your proxy asks Sojourn".to_owned(),
                service,
            };
        }
        let options = &service.audience.options;
        let conditions = OptionsView {
            second_factor: options.second_factor && reason != AccessReason::RuleNeedsSecondFactor,
            public_networks: options.public_networks.clone(),
            ..options.conditions()
        };
        Self {
            is_open: verdict.is_ok(),
            why: verdict.unwrap_or_else(|why| why) + &conditions.suffix(),
            service,
        }
    }
}

/// Why the service is open, or as the error why it is closed.
fn explain(
    reason: AccessReason,
    audience: &AudienceView,
    groups: &[String],
) -> Result<String, String> {
    let once = |step: &str| {
        let is_all = audience.admits(groups);
        Err(if is_all {
            format!("Opens once {step}")
        } else {
            list_lacking(audience, groups)
        })
    };
    match reason {
        AccessReason::Closed => Err("Closed to everyone".into()),
        _ if audience.has_no_people() => Err("The rules let nobody in".into()),
        AccessReason::Public | AccessReason::PublicNetwork => Ok("Open without a sign-in".into()),
        AccessReason::NoRule | AccessReason::ApprovedUser => Ok("Open to everyone".into()),
        AccessReason::Member => {
            let is_named = |group: &&String| audience.groups.iter().any(|it| it.contains(group));
            let own: Vec<&str> = groups.iter().filter(is_named).map(String::as_str).collect();
            Ok(format!("As a member of {}", own.join(" and ")))
        }
        AccessReason::NotMember => Err(list_lacking(audience, groups)),
        AccessReason::RuleNeedsSecondFactor => Err("Needs a second factor".into()),
        AccessReason::Disabled => once("the account is enabled"),
        AccessReason::NotApproved => once("the account is approved"),
        AccessReason::SecondFactorMissing => once("they add a second factor"),
        AccessReason::SignInRequired
        | AccessReason::NoRuleForHost
        | AccessReason::NoRuleForPath
        | AccessReason::Ambiguous
        | AccessReason::OutsideNetworks
        | AccessReason::AddressUnknown
        | AccessReason::CredentialRefused
        | AccessReason::Machine
        | AccessReason::MachineNotNamed
        | AccessReason::ClientsOnly => Err("The rules let nobody in".into()),
    }
}

fn list_lacking(audience: &AudienceView, groups: &[String]) -> String {
    let lacks = |named: &&Vec<String>| !named.iter().any(|it| groups.contains(it));
    let lacking = audience.groups.iter().filter(lacks);
    let lacking: Vec<String> = lacking.map(|named| named.join(" or ")).collect();
    format!("Needs {}", lacking.join(", and also "))
}
