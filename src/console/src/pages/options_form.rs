//! Options form: the part of a rule's form with its conditions, keys, guest links, agents, machines and signed
//! identity.

use serde::Serialize;
use serde_json::{Map, Value as Json};
use sojourn_base::config::{Policy, RuleOptions};
use sojourn_base::error::Result;
use sojourn_identity::settings::{OptionsView, invalid_setting};
use sojourn_web::server::form::Form;

/// The fields as they were entered. They have the names of a rule's members.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct OptionsForm {
    factor: bool,
    max_age: String,
    networks: String,
    public_networks: String,
    keys: bool,
    passes: bool,
    agents: bool,
    clients: String,
    sign: bool,
}

impl OptionsForm {
    pub fn of(policy: &Policy) -> Self {
        let view = OptionsView::from(&policy.options());
        Self {
            factor: view.second_factor,
            max_age: view.max_age.unwrap_or_default(),
            networks: view.networks.join(", "),
            public_networks: view.public_networks.join(", "),
            keys: view.keys,
            passes: view.passes,
            agents: view.agents,
            clients: view.clients.join(", "),
            sign: policy.signs,
        }
    }

    pub fn read(form: &Form) -> Result<Self> {
        let text = |name| form.text(name).map(|text| text.trim().to_owned());
        Ok(Self {
            factor: form.is_checked("factor"),
            max_age: text("max_age")?,
            networks: text("networks")?,
            public_networks: text("public_networks")?,
            keys: form.is_checked("keys"),
            passes: form.is_checked("passes"),
            agents: form.is_checked("agents"),
            clients: text("clients")?,
            sign: form.is_checked("sign"),
        })
    }

    /// The members of the rule's table. Each is checked alone, so that an error appears at its field.
    pub fn to_members(&self) -> Result<Map<String, Json>> {
        let list = |text: &str| {
            let items = text.split([',', ' ']).filter(|it| !it.is_empty());
            (!text.is_empty()).then(|| items.collect::<Json>())
        };
        let max_age = Some(self.max_age.as_str()).filter(|it| !it.is_empty());
        let fields = [
            ("factor", self.factor.then(|| 2.into())),
            ("max_age", max_age.map(Json::from)),
            ("networks", list(&self.networks)),
            ("public_networks", list(&self.public_networks)),
            ("keys", Some(self.keys.into())),
            ("passes", Some(self.passes.into())),
            ("agents", Some(self.agents.into())),
            ("clients", list(&self.clients)),
            ("sign", Some(self.sign.into())),
        ];
        let mut members = Map::new();
        for (name, value) in fields {
            let member = Map::from_iter(value.map(|value| (name.to_owned(), value)));
            RuleOptions::read(&member).map_err(|problem| invalid_setting(name, problem))?;
            members.extend(member);
        }
        Ok(members)
    }
}
