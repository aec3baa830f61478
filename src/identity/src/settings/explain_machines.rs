//! The answer to an access check that is about a machine.

use std::net::IpAddr;

use sojourn_access::{AccessDecision, Ruling};
use sojourn_base::config::{Demand, RuleOptions};

use super::access_check::{AccessCheck, AccessReason, describe, describe_match};
use super::access_step::AccessStep;
use super::explain_conditions::{Circumstances, describe_proxy_address, list_condition_steps};
use super::views::RuleView;

/// Explains the `decision` about the machine `name` as the answer to an access check.
/// `from` is the IP address to check. If that address belongs to a trusted proxy, it is in `proxy` instead.
pub(super) fn check_machine(
    name: &str,
    decision: AccessDecision,
    ruling: &Ruling<'_>,
    from: Option<IpAddr>,
    proxy: Option<IpAddr>,
) -> AccessCheck {
    let reason = find_reason(decision, ruling, from.or(proxy));
    let mut message = if reason == AccessReason::Machine {
        format!("it is open to the service account {name}")
    } else {
        describe(reason, ruling, None)
    };
    let mut steps = vec![describe_match(reason, ruling)];
    if reason == AccessReason::MachineNotNamed {
        let detail = "a service account has no groups";
        steps.push(AccessStep::new(
            false,
            format!("no deciding rule names {name}"),
            detail,
        ));
    }
    let mut remarks = Vec::new();
    if let Some(options) = ruling
        .audience()
        .options()
        .filter(|_| ruling.accepts_client(name))
    {
        steps.push(AccessStep::new(
            true,
            format!("it names the service account {name}"),
            "",
        ));
        if options.demand != Demand::default() {
            remarks.push(AccessStep::new(
                true,
                "factor and max_age apply only to people",
                "",
            ));
        }
        if decision != AccessDecision::PassAnonymous {
            let options = RuleOptions {
                demand: Demand::default(),
                ..options
            };
            let known = Circumstances {
                from,
                has_second_factor: None,
            };
            steps.extend(list_condition_steps(&options, known));
        }
    }
    remarks.extend(proxy.and_then(|proxy| describe_proxy_address(ruling, proxy)));
    for remark in remarks {
        message = format!("{message}; {}", remark.summary);
        steps.push(remark);
    }
    AccessCheck {
        allowed: decision <= AccessDecision::PassAnonymous,
        reason,
        message,
        rules: RuleView::list_deciding(ruling),
        clients: Vec::new(),
        enforced_by: None,
        steps,
    }
}

fn find_reason(
    decision: AccessDecision,
    ruling: &Ruling<'_>,
    from: Option<IpAddr>,
) -> AccessReason {
    match decision {
        AccessDecision::Ambiguous(_) => AccessReason::Ambiguous,
        _ if let Some(reason) = AccessReason::of_entries(ruling) => reason,
        AccessDecision::Pass => AccessReason::Machine,
        AccessDecision::PassAnonymous if ruling.audience().to_view().public => AccessReason::Public,
        AccessDecision::PassAnonymous => AccessReason::PublicNetwork,
        AccessDecision::OutsideNetworks if from.is_some() => AccessReason::OutsideNetworks,
        AccessDecision::OutsideNetworks => AccessReason::AddressUnknown,
        AccessDecision::Forbidden
        | AccessDecision::SignInRequired
        | AccessDecision::StepUpRequired
        | AccessDecision::Waits
        | AccessDecision::NotCovered => AccessReason::MachineNotNamed,
    }
}
