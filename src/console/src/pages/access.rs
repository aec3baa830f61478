//! Access: the pages that list, add, change and remove access rules. `access_check` answers the question
//! above the list.

use serde::Serialize;
use sojourn_base::config::{
    AccessRule, Config, Policy, RuleScope, SettingValues, Target, Value, ValueKey, split_groups,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::Actor;
use sojourn_identity::settings::{
    Entry, RuleView, SettingsChange, SettingsEdit, UserCounts, invalid_setting, resolve_app_name,
};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::access_check::{ACCESS_PATH, Question, Reply};
use super::change_words::name_target;
use super::consent::Asking;
use super::entry_notes::EntryNotes;
use super::options_form::OptionsForm;
use super::setting_words::app_title;
use super::settings_frame::{RuleRow, SettingsFrame, read_revision, redirect_after, refuse};
use super::typed_place::{decode_place, read_place};
use super::who_may_open::{Chosen, GroupChoice, Who, check_names};
use crate::admin::Admin;

/// Rules that are shown at once. A search finds the others.
const RULES_SHOWN_MAX: usize = 200;

/// `GET /admin/access`. Query: `q`, a part of a host, a path, a group or a machine; and the fields of [`Question`].
pub async fn show_rules(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let identity = &context.identity;
    let frame = SettingsFrame::load(context, admin)?;
    let query = admin.request.parse_query()?;
    let part = query.text("q")?.trim().to_owned();
    identity.replica.catch_up().await?;
    let config = identity.config.snapshot();
    let user_counts = identity.settings.count_users_by_groups().await?;
    let question = Question::read(&query)?;
    let reply = question.answer(context, admin, &user_counts).await?;
    let deciding = match &reply {
        Some(Reply::Answer(answer)) => answer
            .check
            .rules
            .iter()
            .filter_map(|it| Target::parse(&it.door).ok())
            .collect(),
        Some(Reply::Unclear { .. } | Reply::Candidates { .. }) | None => Vec::new(),
    };
    let sought = part.to_lowercase();
    let has_part = |text: &str| text.to_lowercase().contains(&sought);
    let is_found = |rule: &&AccessRule| {
        sought.is_empty()
            || has_part(&name_target(&rule.target, &config))
            || rule
                .policy
                .groups()
                .chain(rule.policy.clients())
                .any(has_part)
    };
    let mut found: Vec<&AccessRule> = config.access.iter().filter(is_found).collect();
    // the rules for the host of the question come first
    found.sort_by_key(|rule| {
        let scope = &rule.target.scope;
        let is_on_that_host = deciding.iter().any(|other| other.scope == *scope);
        (!is_on_that_host, &rule.target)
    });
    let shown = found.iter().take(RULES_SHOWN_MAX);
    let titles = config
        .apps
        .iter()
        .map(|app| app_title(&config, &app.name).to_owned());
    admin.show(&RulesPage {
        frame,
        question,
        reply,
        has_networks: config.access.iter().any(|rule| {
            let mut permits = rule.policy.permits.iter();
            permits.any(|permit| permit.networks().is_some())
        }),
        apps: titles.take(RULES_SHOWN_MAX).collect(),
        part,
        total: config.access.len(),
        found: found.len(),
        rules: shown
            .map(|rule| CountedRule::new(rule, &config, &user_counts, &deciding))
            .collect(),
    })
}

/// `GET /admin/access/rule`. Query: `door`; without it, the form adds a rule, perhaps for a `place`.
pub async fn show_rule(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let frame = SettingsFrame::load(context, admin)?;
    let query = admin.request.parse_query()?;
    let form = match query.text("door")? {
        "" => RuleForm {
            place: query.text("place")?.to_owned(),
            ..RuleForm::default()
        },
        target => RuleForm::of(
            &find_entry(context, target)
                .await?
                .ok_or(Error::NotFound(ObjectKind::Rule))?
                .rule,
        ),
    };
    admin.show(&RulePage::load(context, admin, frame, form, None).await?)
}

/// `POST /admin/access/rule`. Fields: those of [`RuleForm`], and `revision`.
pub async fn save_rule(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let sent = admin.request.parse_form()?;
    let form = RuleForm::read(&sent)?;
    let mut asking = Asking::new(admin, None)?;
    asking.question_host(context, "place", &form.place);
    let saved = form
        .save(context, asking.actor(), read_revision(&sent))
        .await;
    if let Some(question) = asking.question(context, ACCESS_PATH).await? {
        return Ok(question);
    }
    match saved {
        Ok(change) => redirect_after(&change, ACCESS_PATH),
        Err(error) => {
            let frame = SettingsFrame::load(context, admin)?;
            let load =
                async |form_error| RulePage::load(context, admin, frame, form, form_error).await;
            refuse(
                admin,
                error,
                &[
                    "place",
                    "methods",
                    "groups",
                    "send_groups",
                    "max_age",
                    "networks",
                    "public_networks",
                    "clients",
                ],
                load,
            )
            .await
        }
    }
}

/// `POST /admin/access/remove`. Field: `door`.
pub async fn remove_rule(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let sent = admin.request.parse_form()?;
    let target = Target::parse(sent.text("door")?);
    let key = ValueKey::Rule(target.map_err(|_| Error::NotFound(ObjectKind::Rule))?);
    let edit = SettingValues::single(key, Value::UNSET).into();
    let asking = Asking::new(admin, None)?;
    let change = context
        .identity
        .settings
        .change_settings(asking.actor(), edit)
        .await;
    if let Some(question) = asking.question(context, ACCESS_PATH).await? {
        return Ok(question);
    }
    let error = match change {
        Ok(change) => return redirect_after(&change, ACCESS_PATH),
        Err(error) => error,
    };
    let Some(entry) = find_entry(context, sent.text("door")?).await? else {
        return Err(error);
    };
    let frame = SettingsFrame::load(context, admin)?;
    let form = RuleForm::of(&entry.rule);
    let load = async |form_error| RulePage::load(context, admin, frame, form, form_error).await;
    refuse(admin, error, &[], load).await
}

/// The entry with this target, as it is once its app is open. A form must not store that `app close` has closed it.
async fn find_entry(context: &WebContext, target: &str) -> Result<Option<Entry>> {
    context.identity.replica.catch_up().await?;
    let Ok(target) = Target::parse(target) else {
        return Ok(None);
    };
    let entries = context.identity.config.reopened_entries();
    let target = resolve_app_name(&entries, target);
    Ok(entries.at(&target).first().copied().cloned())
}

/// A rule as it was entered.
#[derive(Debug, Clone, Default, Serialize)]
struct RuleForm {
    /// The target of the rule that it replaces; empty for a new one.
    target: String,
    /// Host and path.
    place: String,
    methods: String,
    #[serde(skip)]
    chosen: Chosen,
    /// Whether the service learns only of `send_groups`.
    limits_groups: bool,
    send_groups: String,
    options: OptionsForm,
}

impl RuleForm {
    fn of(AccessRule { target, policy }: &AccessRule) -> Self {
        Self {
            target: target.to_string(),
            place: format!("{}{}", target.scope, target.path),
            methods: target.methods.join(", "),
            chosen: Chosen::of_policy(policy),
            limits_groups: policy.send_groups.is_some(),
            send_groups: policy.send_groups.as_deref().unwrap_or_default().join(", "),
            options: OptionsForm::of(target, policy),
        }
    }

    fn read(form: &Form) -> Result<Self> {
        let text = |name| form.text(name).map(|text| text.trim().to_owned());
        Ok(Self {
            target: form.text("door")?.to_owned(),
            place: text("place")?,
            methods: text("methods")?,
            chosen: Chosen::read(form)?,
            limits_groups: form.is_checked("limits_groups"),
            send_groups: text("send_groups")?,
            options: OptionsForm::read(form)?,
        })
    }

    fn to_target(&self) -> Result<Target> {
        let place = read_place("place", &self.place)?;
        let methods = self.methods.to_uppercase().replace(' ', ",");
        if methods.contains(|letter| !matches!(letter, 'A'..='Z' | '-' | ',')) {
            return Err(Error::Invalid {
                field: "methods",
                message: "Enter methods such as POST or PUT, separated by commas.".into(),
            });
        }
        Target::parse(&format!("{methods} {place}"))
            .map_err(|problem| invalid_setting("methods", problem))
    }

    /// The rule without its target, as a file would have it. The form has no fields for `exempt`, so that is as in
    /// the `earlier` rule.
    fn to_table(&self, earlier: Option<&Policy>) -> Result<serde_json::Value> {
        let limits_groups = self.limits_groups || !self.send_groups.is_empty();
        let people = match self.chosen.who {
            Who::Machines => Policy::clients_only(),
            Who::Closed => Policy::closed(),
            Who::Everyone | Who::Only | Who::Public | Who::Undecided => {
                Policy::for_groups(self.chosen.to_groups()?)
            }
        };
        let send_groups = check_names("send_groups", split_groups(&self.send_groups))?;
        let policy = Policy {
            send_groups: limits_groups.then_some(send_groups),
            exempt: earlier
                .map(|policy| policy.exempt.clone())
                .unwrap_or_default(),
            exempts_paths: earlier.is_some_and(|policy| policy.exempts_paths),
            ..people
        };
        let mut table = policy.to_json();
        table["public"] = (self.chosen.who == Who::Public).into();
        for (name, value) in self.options.to_members()? {
            table[name] = value;
        }
        Ok(table)
    }

    async fn save(
        &self,
        context: &WebContext,
        actor: Actor<'_>,
        revision: Option<u64>,
    ) -> Result<SettingsChange> {
        let earlier = find_entry(context, &self.target).await?;
        let target = resolve_app_name(&context.identity.config.entries(), self.to_target()?);
        let present = find_entry(context, &target.to_string()).await?;
        let mut values = SettingValues::default();
        if earlier.is_none() || present != earlier {
            check_is_free(earlier.as_ref(), present.as_ref())?;
        }
        if let Some(moved) = earlier.as_ref().filter(|entry| *entry.target() != target) {
            values.insert(ValueKey::Rule(moved.target().clone()), Value::UNSET);
        }
        let table = self.to_table(earlier.as_ref().map(Entry::policy))?;
        // an app can say the same by other values, so storing it again could be a change
        let is_unchanged = present.is_some_and(|entry| {
            let shown = Self::of(&entry.rule).to_table(Some(entry.policy()));
            shown.is_ok_and(|shown| shown == table)
        });
        if !is_unchanged {
            let entered = values.enter(ValueKey::Rule(target), table);
            entered.map_err(|problem| invalid_setting("", problem))?;
        }
        let place = decode_place("place", &self.place)?;
        let edit = SettingsEdit {
            revision,
            typed_keys: vec![format!("access.{place}")],
            ..values.into()
        };
        context.identity.settings.change_settings(actor, edit).await
    }
}

/// Refuses a new or `moved` rule whose target has an entry, and a move of an app by the form for rules.
fn check_is_free(moved: Option<&Entry>, present: Option<&Entry>) -> Result<()> {
    let app = [moved, present]
        .into_iter()
        .flatten()
        .find_map(|entry| entry.app.as_deref());
    let message = match (app, present) {
        (Some(name), _) => {
            format!("This is the app {name} itself. Change it on its page, under Apps.")
        }
        (None, Some(_)) => "There is a rule for this already. Change that one instead.".to_owned(),
        (None, None) => return Ok(()),
    };
    Err(Error::Invalid {
        field: "place",
        message: message.into(),
    })
}

#[derive(Debug, Clone, Serialize)]
struct RulesPage {
    frame: SettingsFrame,
    question: Question,
    reply: Option<Reply>,
    /// Whether any answer depends on the IP address.
    has_networks: bool,
    /// The titles that the question suggests.
    apps: Vec<String>,
    part: String,
    total: usize,
    found: usize,
    rules: Vec<CountedRule>,
}

#[derive(Debug, Clone, Serialize)]
struct CountedRule {
    #[serde(flatten)]
    rule: RuleRow,
    name: String,
    /// Its host, or the name of its app.
    site: String,
    people: u64,
    /// Whether it decides the question.
    decides: bool,
}

impl CountedRule {
    fn new(
        rule: &AccessRule,
        config: &Config,
        user_counts: &UserCounts,
        deciding: &[Target],
    ) -> Self {
        let view = RuleView::of(rule);
        Self {
            name: name_target(&rule.target, config),
            site: match &rule.target.scope {
                RuleScope::App(site) | RuleScope::Host(site) | RuleScope::Subdomains(site) => {
                    site.clone()
                }
            },
            people: if rule.policy.is_clients_only() {
                0
            } else {
                user_counts.count_in(&view.groups)
            },
            decides: deciding.contains(&rule.target),
            rule: RuleRow::of(view),
        }
    }
}

#[derive(Debug, Clone, Serialize)]
struct RulePage {
    frame: SettingsFrame,
    form: RuleForm,
    /// The name of the app, if this is its own entry.
    app: Option<String>,
    notes: EntryNotes,
    choice: GroupChoice,
    form_error: Option<FormError>,
}

impl RulePage {
    async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        frame: SettingsFrame,
        mut form: RuleForm,
        form_error: Option<FormError>,
    ) -> Result<Self> {
        form.options
            .offer_machines(&context.identity.config.snapshot());
        let entry = find_entry(context, &form.target).await?;
        let entries = context.identity.config.reopened_entries();
        let notes = entry
            .as_ref()
            .map(|entry| EntryNotes::of(context, &entries, entry));
        Ok(Self {
            frame,
            app: entry.and_then(|entry| entry.app),
            notes: notes.unwrap_or_default(),
            choice: GroupChoice::load(context, admin, form.chosen.clone()).await?,
            form,
            form_error,
        })
    }
}

impl Page for RulesPage {
    const TEMPLATE: &'static str = "access.html";
}

impl Page for RulePage {
    const TEMPLATE: &'static str = "access-rule.html";
}
