//! Entry notes: what the page of an app or a rule says besides its form: who owns it, and what else decides there.

use serde::Serialize;
use sojourn_access::{AccessEntries, Entry, InheritedCondition};
use sojourn_base::config::{Collection, Condition, Demand, RuleOptions, ValueKey};
use sojourn_base::error::shell_word;
use sojourn_identity::settings::OptionsView;
use sojourn_web::WebContext;

use super::change_words::name_exemptions;

#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct EntryNotes {
    /// If a file owns the entry, the command that hands it to the console.
    pub release: Option<String>,
    /// The app that the entry is, or that it is inside, if that app is closed.
    closed_app: Option<String>,
    /// The targets of the other entries that must allow a request too.
    overlapping: Vec<String>,
    inherited: Vec<Inherited>,
    /// What it is exempt from, in words.
    exempt: Option<String>,
}

/// A condition of an entry around it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Inherited {
    phrase: String,
    target: String,
}

impl EntryNotes {
    pub fn of(context: &WebContext, entries: &AccessEntries, entry: &Entry) -> Self {
        let target = entry.target();
        let ruling = entries.rule_on_target(target);
        let active = context.identity.config.entries();
        let is_closed = |name: &&str| active.app(name).is_some_and(|app| app.is_closed);
        let others = ruling.entries().filter(|other| *other != entry);
        let mut overlapping: Vec<String> = others.map(|other| other.target().to_string()).collect();
        overlapping.sort_unstable();
        overlapping.dedup();
        let mut inherited = Vec::new();
        for condition in ruling.inherited_conditions().map(Inherited::of) {
            if !inherited.contains(&condition) {
                inherited.push(condition);
            }
        }
        let app = entry.app.as_deref().map(|name| Collection::Apps.of(name));
        let mut keys = app.into_iter().chain([ValueKey::Rule(target.clone())]);
        let closed_app = entries.owners(target).into_iter().find(is_closed);
        Self {
            release: keys.find_map(|key| find_release_command(context, &key)),
            closed_app: closed_app.map(str::to_owned),
            overlapping,
            inherited,
            exempt: name_exemptions(entry.policy().list_exemptions()),
        }
    }
}

/// The command that takes an app or a rule from the file that owns it. `None` if no file does.
pub(super) fn find_release_command(context: &WebContext, key: &ValueKey) -> Option<String> {
    let is_owned = context.identity.settings.is_owned_by_file(key);
    is_owned.then(|| {
        format!(
            "sojourn settings release {}",
            shell_word::quote(&key.to_string())
        )
    })
}

impl Inherited {
    fn of(inherited: InheritedCondition<'_>) -> Self {
        let networks = match inherited.condition {
            Condition::Network(networks) => networks.clone(),
            Condition::SecondFactor | Condition::AuthenticatedWithin(_) => Vec::new(),
        };
        let options = RuleOptions {
            demand: Demand::of(inherited.condition),
            networks,
            ..RuleOptions::default()
        };
        Self {
            phrase: OptionsView::from(&options).phrases().concat(),
            target: inherited.entry.target().to_string(),
        }
    }
}
