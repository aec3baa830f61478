//! Options form: the fields of a rule or an app for conditions, keys, guest links, agents, machines and a signed
//! identity.

use serde::Serialize;
use serde_json::{Map, Value as Json};
use sojourn_base::config::{Config, Policy, Target};
use sojourn_base::error::Result;
use sojourn_identity::settings::{OptionsEdit, OptionsView};
use sojourn_web::server::form::Form;

use super::setting_words::app_title;

/// The fields as they were entered. They have the names of a rule's members.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct OptionsForm {
    pub factor: bool,
    max_age: String,
    networks: String,
    public_networks: String,
    keys: bool,
    passes: bool,
    agents: bool,
    device_tokens: bool,
    clients: String,
    sign: bool,
    /// The boxes for `clients`.
    machines: Vec<MachineBox>,
}

#[derive(Debug, Clone, Serialize)]
struct MachineBox {
    name: String,
    title: String,
    is_chosen: bool,
}

fn split_list(text: &str) -> impl Iterator<Item = &str> {
    text.split([',', ' ']).filter(|it| !it.is_empty())
}

impl OptionsForm {
    pub fn of(target: &Target, policy: &Policy) -> Self {
        Self {
            // only an app can have it at a path, and keeps it
            sign: policy.signs && target.is_whole_scope(),
            ..Self::of_view(OptionsView::from(&policy.options()))
        }
    }

    pub fn of_view(view: OptionsView) -> Self {
        Self {
            factor: view.second_factor,
            max_age: view.max_age.unwrap_or_default(),
            networks: view.networks.join(", "),
            public_networks: view.public_networks.join(", "),
            keys: view.keys,
            passes: view.passes,
            agents: view.agents,
            device_tokens: view.device_tokens,
            clients: view.clients.join(", "),
            sign: false,
            machines: Vec::new(),
        }
    }

    pub fn read(form: &Form) -> Result<Self> {
        let text = |name| form.text(name).map(|text| text.trim().to_owned());
        let mut clients = form.list("clients")?;
        clients.extend(split_list(form.text("clients")?.trim()));
        Ok(Self {
            factor: form.is_checked("factor"),
            max_age: text("max_age")?,
            networks: text("networks")?,
            public_networks: text("public_networks")?,
            keys: form.is_checked("keys"),
            passes: form.is_checked("passes"),
            agents: form.is_checked("agents"),
            device_tokens: form.is_checked("device_tokens"),
            clients: clients.join(", "),
            sign: form.is_checked("sign"),
            machines: Vec::new(),
        })
    }

    /// Adds a box for each machine. The chosen ones come first, so an unedited form keeps their order.
    pub fn offer_machines(&mut self, config: &Config) {
        let chosen: Vec<&str> = split_list(&self.clients).collect();
        let machines = config.apps.iter().filter(|app| app.connection.machine);
        let others = machines
            .map(|app| app.name.as_str())
            .filter(|name| !chosen.contains(name));
        let boxes = chosen.iter().copied().chain(others).map(|name| MachineBox {
            name: name.to_owned(),
            title: app_title(config, name).to_owned(),
            is_chosen: chosen.contains(&name),
        });
        self.machines = boxes.collect();
    }

    /// The members of the rule's table.
    pub fn to_members(&self) -> Result<Map<String, Json>> {
        let edit = self.changes_from(&Self::default());
        edit.check()?;
        let mut members = Map::new();
        edit.write_to(&mut members);
        Ok(members)
    }

    /// The fields that differ from those that the form has `shown`.
    pub fn changes_from(&self, shown: &Self) -> OptionsEdit {
        let flag = |entered: bool, shown: bool| (entered != shown).then_some(entered);
        let list = |entered: &str, shown: &str| {
            let items = split_list(entered);
            (entered != shown).then(|| items.map(str::to_owned).collect())
        };
        OptionsEdit {
            second_factor: flag(self.factor, shown.factor),
            max_age: Some(self.max_age.clone()).filter(|it| *it != shown.max_age),
            networks: list(&self.networks, &shown.networks),
            public_networks: list(&self.public_networks, &shown.public_networks),
            keys: flag(self.keys, shown.keys),
            passes: flag(self.passes, shown.passes),
            agents: flag(self.agents, shown.agents),
            device_tokens: flag(self.device_tokens, shown.device_tokens),
            clients: list(&self.clients, &shown.clients),
            sign: flag(self.sign, shown.sign),
            exempt: None,
        }
    }
}
