//! Options edit: a change of some options of a rule, as commands, pages and the API send it.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use sojourn_base::config::{
    AccessValue, Aspect, Member, OwnAccess, Policy, RuleOptions, SettingValues,
};
use sojourn_base::error::Result;
use utoipa::ToSchema;

use super::invalid_setting;
use super::options_view::OptionsView;

/// Changes to the conditions of a rule, and to who passes besides its people. A missing member keeps its value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OptionsEdit {
    /// Whether people need a passkey or a TOTP code: `factor = 2`.
    pub second_factor: Option<bool>,
    /// How recently people must have authenticated; `""` removes the condition.
    #[schema(example = "15m")]
    pub max_age: Option<String>,
    /// People, keys, guests and service accounts pass only from these; empty: from anywhere.
    pub networks: Option<Vec<String>>,
    /// Requests from these pass without a sign-in.
    pub public_networks: Option<Vec<String>>,
    /// Whether the keys of these people pass.
    pub keys: Option<bool>,
    /// Whether their guest links pass.
    pub passes: Option<bool>,
    /// Whether the AI agents that they have allowed pass.
    pub agents: Option<bool>,
    /// Whether the tokens pass that they have approved for this host in the device flow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_tokens: Option<bool>,
    /// The service accounts that pass.
    pub clients: Option<Vec<String>>,
    /// Whether the service gets a signed identity.
    pub sign: Option<bool>,
    /// What the entry does not take from those around it: `factor`, `max_age`, `networks`, or the `paths` of wildcards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exempt: Option<Vec<String>>,
}

impl OptionsEdit {
    /// The edit that adds the options of this policy, and removes none.
    pub fn adding(policy: &Policy) -> Self {
        let view = OptionsView::from(&policy.options());
        let flag = |is_on: bool| is_on.then_some(true);
        let list = |items: Vec<String>| Some(items).filter(|items| !items.is_empty());
        let exempt = policy.list_exemptions().into_iter().map(str::to_owned);
        Self {
            second_factor: flag(view.second_factor),
            max_age: view.max_age,
            networks: list(view.networks),
            public_networks: list(view.public_networks),
            keys: flag(view.keys),
            passes: flag(view.passes),
            agents: flag(view.agents),
            device_tokens: flag(view.device_tokens),
            clients: list(view.clients),
            sign: flag(policy.signs),
            exempt: list(exempt.collect()),
        }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The values that it gives an app.
    pub fn to_access(&self) -> OwnAccess {
        self.app_members()
            .map(|(aspect, json)| AccessValue::from_json(aspect, &json))
            .collect()
    }

    /// Sets these options of an app as they were typed: `60m` does not become `1h`.
    pub fn write_to_app(&self, app: &str, values: &mut SettingValues) {
        for (aspect, json) in self.app_members() {
            values.set(&aspect.member().of(app), json);
        }
        if let Some(exempt) = &self.exempt {
            values.insert(Member::AppExempt.of(app), exempt.clone());
        }
    }

    /// The members of an app that it names. An empty condition, such as `factor = 1`, is an exemption.
    fn app_members(&self) -> impl Iterator<Item = (Aspect, Json)> {
        self.members()
            .map(|(aspect, json)| (aspect, json.unwrap_or_else(|| aspect.empty())))
    }

    /// The table of a rule for these `people`. It keeps what this edit does not name of `present`, which is the table
    /// of the rule that it replaces, or null. A rule without people keeps only what still has an effect.
    pub fn edit_rule(&self, present: &Json, people: &Policy) -> Json {
        let has_no_clients = self.clients.as_ref().is_some_and(Vec::is_empty);
        let is_kept = |aspect: &Aspect| match aspect {
            Aspect::Groups => false,
            Aspect::Sign => true,
            Aspect::Clients => !people.is_public() && !people.is_closed(),
            Aspect::Networks if people.is_clients_only() => {
                !has_no_clients && (self.clients.is_some() || !present["clients"].is_null())
            }
            Aspect::Factor
            | Aspect::MaxAge
            | Aspect::Networks
            | Aspect::PublicNetworks
            | Aspect::Keys
            | Aspect::Passes
            | Aspect::Agents
            | Aspect::DeviceTokens => !people.is_public() && !people.is_clients_only(),
        };
        let mut table = people.to_json().as_object().cloned().unwrap_or_default();
        for name in Aspect::ALL.into_iter().filter(is_kept).map(Aspect::name) {
            if !present[name].is_null() {
                table.insert(name.to_owned(), present[name].clone());
            }
        }
        self.write_to(&mut table);
        let exempt = self.list_exemptions(present);
        if !exempt.is_empty() {
            table.insert(Member::AppExempt.name().to_owned(), exempt.into());
        }
        table.into()
    }

    /// The `exempt` of a rule after this edit. `--factor 1` adds an exemption, and `--factor 2` ends it.
    fn list_exemptions(&self, present: &Json) -> Vec<String> {
        let conditions = self.to_access().conditions();
        let mut names = self.exempt.clone().unwrap_or_else(|| {
            let earlier = &present[Member::AppExempt.name()];
            let mut names = Vec::<String>::deserialize(earlier).unwrap_or_default();
            names.retain(|name| {
                conditions
                    .aspects()
                    .all(|aspect| aspect.name() != name.as_str())
            });
            names
        });
        let emptied = conditions.emptied();
        names.extend(emptied.aspects().map(|aspect| aspect.name().to_owned()));
        names
    }

    /// Changes the table of a rule.
    pub fn write_to(&self, table: &mut Map<String, Json>) {
        for (aspect, value) in self.members() {
            let name = aspect.name();
            match value {
                Some(value) => table.insert(name.to_owned(), value),
                None => table.remove(name),
            };
        }
    }

    /// # Errors
    /// `Invalid` for the first wrong value, with the name that it has in a rule as the field.
    pub fn check(&self) -> Result<()> {
        for (aspect, value) in self.members() {
            let name = aspect.name();
            let alone = Map::from_iter(value.map(|value| (name.to_owned(), value)));
            RuleOptions::read(&alone).map_err(|problem| invalid_setting(name, problem))?;
        }
        Ok(())
    }

    /// These options after the edit.
    pub fn apply(&self, options: &RuleOptions) -> Result<RuleOptions> {
        let mut table = options.to_table();
        self.write_to(&mut table);
        RuleOptions::read(&table).map_err(|problem| invalid_setting("", problem))
    }

    /// The members of a rule that it names, each with its new value or `None` for the default.
    fn members(&self) -> impl Iterator<Item = (Aspect, Option<Json>)> {
        let flag = |is_on: bool| is_on.then_some(Json::Bool(true));
        let text = |text: &String| (!text.is_empty()).then(|| text.as_str().into());
        let list = |items: &Vec<String>| (!items.is_empty()).then(|| items.clone().into());
        let factor = |is_on: bool| is_on.then(|| 2.into());
        let members = [
            (Aspect::Factor, self.second_factor.map(factor)),
            (Aspect::MaxAge, self.max_age.as_ref().map(text)),
            (Aspect::Networks, self.networks.as_ref().map(list)),
            (
                Aspect::PublicNetworks,
                self.public_networks.as_ref().map(list),
            ),
            (Aspect::Keys, self.keys.map(flag)),
            (Aspect::Passes, self.passes.map(flag)),
            (Aspect::Agents, self.agents.map(flag)),
            (Aspect::DeviceTokens, self.device_tokens.map(flag)),
            (Aspect::Clients, self.clients.as_ref().map(list)),
            (Aspect::Sign, self.sign.map(flag)),
        ];
        members
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
    }
}
