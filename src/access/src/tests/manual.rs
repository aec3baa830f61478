//! Random sites get the access that the manual describes, from a file and from commands in any order.

use proptest::prelude::*;
use serde_json::Value as Json;
use sojourn_base::config::Policy;

use super::cluster::{Cluster, intent};
use super::model::decide;
use super::site::{APP_PATHS, Access, HOST, People, RULE_PATHS, Rule, Site, site};
use crate::edit::{EditKind, Intent};

fn to_policy(access: Access) -> Policy {
    let people = match access.people {
        People::Public => Policy::public(),
        People::Everyone => Policy::everyone(),
        People::Groups(groups) if groups.is_empty() => Policy::clients_only(),
        People::Groups(groups) => Policy::for_groups(groups),
    };
    let mut options = people.options();
    options.demand.second_factor = access.needs_mfa;
    people.with_options(&options)
}

fn compare(site: &Site, cluster: &Cluster, input: &Json) -> Result<(), TestCaseError> {
    for path in APP_PATHS.iter().chain(RULE_PATHS) {
        let product = cluster.policy(&format!("{HOST}{path}")).to_json();
        let manual = to_policy(decide(site, path)).to_json();
        prop_assert!(
            product == manual,
            "{path:?} has {product}, but by the manual {manual}: {input}"
        );
    }
    Ok(())
}

fn site_with_commands() -> impl Strategy<Value = (Site, Vec<Json>)> {
    let positions = prop::collection::vec(any::<u8>(), 10);
    (site(), positions).prop_map(|(site, positions)| {
        let site = site.without_competing_rules();
        let mut numbered: Vec<_> = positions.into_iter().zip(site.to_commands()).collect();
        numbered.sort_by_key(|(position, _)| *position);
        let mut commands: Vec<_> = numbered.into_iter().map(|(_, command)| command).collect();
        // setting an app's MFA removes the exemptions of its pages
        let exempt = site.rules.iter().filter(|rule| rule.is_exempt);
        commands.extend(exempt.map(Rule::to_setting));
        (site, commands)
    })
}

proptest! {
    #[test]
    fn file_gives_the_access_of_the_manual(site in site()) {
        let file = site.to_file();
        let cluster = Cluster::from_file(&file);
        // the groups of an app with the whole host must not open a neighbour
        prop_assume!(cluster.is_ok() || site.apps.iter().all(|app| !app.whole_host));
        compare(&site, &cluster?, &file)?;
    }

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn commands_give_the_access_of_the_manual((site, commands) in site_with_commands()) {
        prop_assume!(Cluster::from_file(&site.to_file()).is_ok());
        let input = Json::from(commands.clone());
        let mut cluster = Cluster::new();
        for command in &commands {
            // each rule states its exemptions
            let intent = Intent { keeps_conditions: true, ..intent(EditKind::Command, command) };
            let result = cluster.submit(&intent);
            // a new app with `factor = 1` is refused if MFA is all that closes an app inside it
            let refusal = result.as_ref().err().map(ToString::to_string).unwrap_or_default();
            // so is any order in which an app would be public without a rule of its own
            if refusal.contains("no longer need a sign-in") || refusal.contains("would be public") {
                return Err(TestCaseError::reject(refusal));
            }
            prop_assert!(result.is_ok(), "{result:?} for {command} of {input}");
        }
        compare(&site, &cluster, &input)?;
    }
}
