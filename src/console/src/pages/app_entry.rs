//! App entry: the part of an app's page that says who may open it, and under which conditions.
//!
//! The form shows the app's own values, also while it is closed. A save changes only what differs from them, so
//! requiring MFA rewrites no groups, and an exemption stays.

use serde::Serialize;
use sojourn_access::entries::target_of_url;
use sojourn_access::{AccessEntries, Entry};
use sojourn_base::config::{AppConfig, Aspect, Member, Policy, Value, WholeHost};
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::{AppChange, OptionsView};
use sojourn_web::WebContext;
use sojourn_web::server::form::Form;

use super::entry_notes::EntryNotes;
use super::options_form::OptionsForm;
use super::who_may_open::{Chosen, GroupChoice, Who};
use crate::admin::Admin;

/// The fields at which an error can appear.
pub(super) const ENTRY_FIELDS: [&str; 5] = [
    "groups",
    "max_age",
    "networks",
    "public_networks",
    "clients",
];

#[derive(Debug, Clone, Serialize)]
pub(super) struct AppEntry {
    choice: GroupChoice,
    /// Who may open it, if no choice of groups says that.
    fixed: Option<&'static str>,
    options: OptionsForm,
    /// Its options, in words.
    phrases: Vec<String>,
    /// Whether the form offers what applies only to forward auth.
    is_behind_proxy: bool,
    /// `None` unless the form offers it.
    whole_host: Option<bool>,
    notes: EntryNotes,
}

/// An app with its entries.
struct CoveredApp<'a> {
    app: &'a AppConfig,
    /// Its sign-in, or else its URL.
    entrance: &'a Entry,
    /// Its URL, if a proxy protects that.
    proxied: Option<&'a Entry>,
}

impl<'a> CoveredApp<'a> {
    /// `None` if there is no such app, or it has no URL and no sign-in.
    fn find(entries: &'a AccessEntries, name: &str) -> Option<Self> {
        let app = entries.app(name)?;
        let targets = entries.targets_of(name);
        let find_own = |target| {
            entries
                .at(target)
                .into_iter()
                .find(|entry| entry.is_of_app(name))
        };
        let entrance = find_own(targets.first()?)?;
        let proxied = match (app.is_client(), &app.route) {
            (false, _) => Some(entrance),
            (true, Some(_)) => targets.last().and_then(find_own),
            (true, None) => None,
        };
        Some(Self {
            app,
            entrance,
            proxied,
        })
    }

    /// Empty: every approved user. `None` if it is public, or admits no person.
    fn groups(&self) -> Option<Vec<String>> {
        let policy = self.entrance.policy();
        let has_groups = !policy.is_public() && !policy.is_clients_only();
        has_groups.then(|| policy.groups().map(str::to_owned).collect())
    }

    fn options(&self) -> OptionsView {
        let of_entrance = OptionsView::from(&self.entrance.policy().options());
        let Some(proxied) = self.proxied else {
            return of_entrance;
        };
        OptionsView {
            second_factor: of_entrance.second_factor,
            max_age: of_entrance.max_age,
            networks: of_entrance.networks,
            ..OptionsView::from(&proxied.policy().options())
        }
    }

    /// `None` unless it is at a path behind the operator's own proxy.
    fn whole_host(&self) -> Option<bool> {
        let is_at_path = target_of_url(self.app).is_some_and(|url| !url.is_whole_scope());
        let applies = is_at_path && !self.app.is_client() && self.app.route.is_none();
        applies.then_some(self.app.whole_host == WholeHost::Yes)
    }
}

impl AppEntry {
    /// With the values of a `refused` form, if there is one. `None` if no access rule applies to the app.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        name: &str,
        refused: Option<&Form>,
    ) -> Result<Option<Self>> {
        let entries = context.identity.config.reopened_entries();
        let Some(covered) = CoveredApp::find(&entries, name) else {
            return Ok(None);
        };
        let chosen = match (refused, covered.groups()) {
            (Some(form), _) => Chosen::read(form)?,
            (None, Some(groups)) => Chosen::of(groups),
            (None, None) => Chosen::without_groups(Who::Undecided),
        };
        let mut options = OptionsForm::of_view(covered.options());
        let mut whole_host = covered.whole_host();
        if let Some(form) = refused.filter(|form| has_options(form)) {
            options = OptionsForm::read(form)?;
            whole_host = whole_host.map(|_| form.is_checked("whole_host"));
        }
        let mut choice = GroupChoice::load(context, admin, chosen).await?;
        let demand = entries.rule_on_target(covered.entrance.target()).demand();
        if options.factor || demand.second_factor {
            choice.require_factor(context, admin).await?;
        }
        options.offer_machines(&context.identity.config.snapshot());
        Ok(Some(Self {
            choice,
            fixed: describe_without_groups(covered.entrance.policy()),
            options,
            phrases: covered.options().phrases(),
            is_behind_proxy: covered.proxied.is_some(),
            whole_host,
            notes: EntryNotes::of(context, &entries, covered.entrance),
        }))
    }
}

fn describe_without_groups(policy: &Policy) -> Option<&'static str> {
    if policy.is_public() {
        Some("Anyone, without a sign-in")
    } else if policy.is_closed() {
        Some("Nobody")
    } else if policy.is_clients_only() {
        Some("No person, only service accounts")
    } else {
        None
    }
}

/// Fields: those of [`Chosen`], and with `options` those of [`OptionsForm`] and `whole_host`.
pub(super) fn read_entry(context: &WebContext, form: &Form, change: &mut AppChange) -> Result<()> {
    let entries = context.identity.config.reopened_entries();
    let covered = CoveredApp::find(&entries, &change.name).ok_or_else(|| Error::Invalid {
        field: "",
        message: "The app has no URL and no callback, so no access rule applies to it.".into(),
    })?;
    let chosen = Chosen::read(form)?;
    if chosen.who != Who::Undecided {
        let groups = Some(chosen.to_groups()?);
        if groups != covered.groups() {
            change.groups = groups;
        }
    }
    if !has_options(form) {
        return Ok(());
    }
    change.options =
        OptionsForm::read(form)?.changes_from(&OptionsForm::of_view(covered.options()));
    unset_emptied_conditions(covered.app, change);
    let whole_host = form.is_checked("whole_host");
    if covered
        .whole_host()
        .is_some_and(|shown| shown != whole_host)
    {
        change
            .values
            .insert(Member::AppWholeHost.of(&change.name), whole_host);
    }
    Ok(())
}

/// Removes the app's own conditions whose fields were emptied. An empty value would also exempt it from the conditions
/// around it, which the admin has not asked for.
fn unset_emptied_conditions(app: &AppConfig, change: &mut AppChange) {
    let options = &mut change.options;
    let has = |aspect| app.access.has(aspect);
    let factor = options
        .second_factor
        .take_if(|is_on| !*is_on && has(Aspect::Factor));
    let max_age = options
        .max_age
        .take_if(|age| age.is_empty() && has(Aspect::MaxAge));
    let networks = options
        .networks
        .take_if(|list| list.is_empty() && has(Aspect::Networks));
    for (member, is_emptied) in [
        (Member::AppFactor, factor.is_some()),
        (Member::AppMaxAge, max_age.is_some()),
        (Member::AppNetworks, networks.is_some()),
    ] {
        if is_emptied {
            change.values.insert(member.of(&app.name), Value::UNSET);
        }
    }
}

/// Browsers send nothing for an empty box, so the form says that it has these boxes.
fn has_options(form: &Form) -> bool {
    form.has_field("options")
}
