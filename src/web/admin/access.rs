//! Access: the pages that list, add, change and remove access rules.

use serde::Serialize;
use serde_json::Value as Json;

use super::settings_frame::{
    RuleRow, SettingsFrame, author, read_revision, redirect_after, refuse,
};
use crate::config::{AccessRule, SharedValues, ValueKey, group_name_error, split_groups};
use crate::error::{Error, Result};
use crate::identity::settings::{RuleView, SettingsChange, SettingsEdit, invalid_setting};
use crate::text::text;
use crate::web::layout::FormError;
use crate::web::server::body::Form;
use crate::web::{HttpResponse, Owner, Page, WebContext};

pub(super) const ACCESS_PATH: &str = "/admin/access";
/// Rules that are shown at once. A search finds the others.
const RULES_SHOWN_MAX: usize = 200;

/// `GET /admin/access`. Query: `q`, a part of a door or of a group.
pub async fn show_rules(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let frame = SettingsFrame::load(context, admin)?;
    let part = admin.request.parse_query()?.text("q")?.trim().to_owned();
    let all = load_rules(context).await?;
    let sought = part.to_lowercase();
    let has_part = |text: &String| text.to_lowercase().contains(&sought);
    let rules = all.iter().map(RuleView::of);
    let found = rules.filter(|rule| has_part(&rule.door) || rule.groups.iter().any(has_part));
    let mut rules: Vec<RuleRow> = found.take(RULES_SHOWN_MAX + 1).map(RuleRow::of).collect();
    let has_more = rules.len() > RULES_SHOWN_MAX;
    rules.truncate(RULES_SHOWN_MAX);
    admin.show(&RulesPage {
        frame,
        part,
        rules,
        has_more,
    })
}

/// `GET /admin/access/rule`. Query: `door`; without it, the form adds a rule.
pub async fn show_rule(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let frame = SettingsFrame::load(context, admin)?;
    let query = admin.request.parse_query()?;
    let form = match query.text("door")? {
        "" => RuleForm::default(),
        door => RuleForm::of(
            &find_rule(context, door)
                .await?
                .ok_or(Error::NotFound("rule"))?,
        ),
    };
    admin.show(&RulePage {
        frame,
        form,
        form_error: None,
    })
}

/// `POST /admin/access/rule`. Fields: those of [`RuleForm`], and `revision`.
pub async fn save_rule(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let sent = admin.request.parse_form()?;
    let form = RuleForm::read(&sent)?;
    match form.save(context, admin, read_revision(&sent)).await {
        Ok(change) => redirect_after(&change, ACCESS_PATH),
        Err(error) => {
            let frame = SettingsFrame::load(context, admin)?;
            let load = async |form_error| {
                Ok(RulePage {
                    frame,
                    form,
                    form_error,
                })
            };
            refuse(
                admin,
                error,
                &["place", "methods", "groups", "send_groups"],
                load,
            )
            .await
        }
    }
}

/// `POST /admin/access/remove`. Field: `door`.
pub async fn remove_rule(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let key = ValueKey::of_table("access", admin.request.parse_form()?.text("door")?);
    let values: SharedValues = [(key, Json::Null)].into_iter().collect();
    let change = context
        .identity
        .change_settings(author(admin), values.into());
    redirect_after(&change.await?, ACCESS_PATH)
}

async fn load_rules(context: &WebContext) -> Result<Vec<AccessRule>> {
    context.identity.catch_up().await?;
    Ok(context.identity.config().access.clone())
}

async fn find_rule(context: &WebContext, door: &str) -> Result<Option<AccessRule>> {
    let mut rules = load_rules(context).await?.into_iter();
    Ok(rules.find(|rule| rule.door() == door))
}

/// The names in a field for groups.
pub(super) fn read_groups(field: &'static str, text: &str) -> Result<Vec<String>> {
    let check = |name: &str| match group_name_error(name) {
        Some(message) => Err(Error::Invalid { field, message }),
        None => Ok(name.to_owned()),
    };
    split_groups(text).map(check).collect()
}

/// A rule as it was entered.
#[derive(Debug, Clone, Default, Serialize)]
struct RuleForm {
    /// The door of the rule that it replaces; empty for a new one.
    door: String,
    /// Host and path.
    place: String,
    methods: String,
    groups: String,
    public: bool,
    /// Whether the service learns only of `send_groups`.
    limits_groups: bool,
    send_groups: String,
}

impl RuleForm {
    fn of(rule: &AccessRule) -> Self {
        Self {
            door: rule.door(),
            place: format!("{}{}", rule.host, rule.path),
            methods: rule.methods.join(", "),
            groups: rule.groups.join(", "),
            public: rule.is_public,
            limits_groups: rule.send_groups.is_some(),
            send_groups: rule.send_groups.as_deref().unwrap_or_default().join(", "),
        }
    }

    fn read(form: &Form) -> Result<Self> {
        let text = |name| form.text(name).map(|text| text.trim().to_owned());
        Ok(Self {
            door: form.text("door")?.to_owned(),
            place: text("place")?,
            methods: text("methods")?,
            groups: text("groups")?,
            public: form.is_checked("public"),
            limits_groups: form.is_checked("limits_groups"),
            send_groups: text("send_groups")?,
        })
    }

    fn to_rule(&self) -> Result<AccessRule> {
        let at_door =
            |field, door: &str| AccessRule::at_door(door).map_err(|it| invalid_setting(field, it));
        let place = at_door("place", &self.place)?.door();
        let methods = self.methods.to_uppercase().replace(' ', ",");
        let limits_groups = self.limits_groups || !self.send_groups.is_empty();
        let rule = AccessRule {
            groups: read_groups("groups", &self.groups)?,
            is_public: self.public,
            send_groups: Some(read_groups("send_groups", &self.send_groups)?)
                .filter(|_| limits_groups),
            ..at_door("methods", &format!("{methods} {place}"))?
        };
        AccessRule::from_value(&rule.door(), &rule.to_value()).map_err(|it| invalid_setting("", it))
    }

    async fn save(
        &self,
        context: &WebContext,
        admin: &Owner<'_>,
        revision: Option<u64>,
    ) -> Result<SettingsChange> {
        let rule = self.to_rule()?;
        let mut values = SharedValues::default();
        if rule.door() != self.door {
            if find_rule(context, &rule.door()).await?.is_some() {
                let message = text!("access-door-taken");
                return Err(Error::Invalid {
                    field: "place",
                    message,
                });
            }
            values.insert(ValueKey::of_table("access", &self.door), Json::Null);
        }
        values.insert_rule(&rule);
        let edit = SettingsEdit {
            revision,
            ..values.into()
        };
        context.identity.change_settings(author(admin), edit).await
    }
}

#[derive(Debug, Clone, Serialize)]
struct RulesPage {
    frame: SettingsFrame,
    part: String,
    rules: Vec<RuleRow>,
    has_more: bool,
}

#[derive(Debug, Clone, Serialize)]
struct RulePage {
    frame: SettingsFrame,
    form: RuleForm,
    form_error: Option<FormError>,
}

impl Page for RulesPage {
    const TEMPLATE: &'static str = "admin-access.html";
}

impl Page for RulePage {
    const TEMPLATE: &'static str = "admin-rule.html";
}
