//! Agents: a new callback lets further AI agents ask people for access, so it is reported as a gain.

use std::collections::BTreeSet;

use sojourn_base::config::{Policy, RuleOptions, Setting, SettingValues, ValueKey};

use super::comparison::{AGENT_PREFIX, AccessChange};
use crate::{Audience, AudienceView};

/// One change for each callback that enters or leaves `agents.callbacks`.
pub(super) fn compare_callbacks(
    before: &SettingValues,
    after: &SettingValues,
) -> Vec<AccessChange> {
    let key = ValueKey::Setting(Setting::AgentsCallbacks);
    let [before, after] =
        [before, after].map(|values| BTreeSet::from_iter(values.texts(&key).unwrap_or_default()));
    let describe = |callback: &&str| {
        let opens = after.contains(callback);
        AccessChange {
            target: format!("{AGENT_PREFIX}{callback}"),
            opens,
            closes: !opens,
            before: audience(!opens),
            after: audience(opens),
        }
    };
    before.symmetric_difference(&after).map(describe).collect()
}

/// No person gains or loses access: only their agents do.
fn audience(agents: bool) -> AudienceView {
    let options = RuleOptions {
        agents,
        ..RuleOptions::default()
    };
    Audience::from(&Policy::everyone().with_options(&options)).to_view()
}
