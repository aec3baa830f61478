//! Settings: the pages for the settings of all nodes, one for each section, provider and attribute.
//!
//! Email has a form of its own, in `mail_settings`. Texts are found by a search, in `texts`.

use std::collections::BTreeMap;

use serde::Serialize;
use sojourn_base::config::{Collection, Member, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::Permission;
use sojourn_identity::settings::{SettingsEdit, SettingsView};
use sojourn_web::layout::FormError;
use sojourn_web::server::form::Form;
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::consent::Asking;
use super::directory::DIRECTORY_PATH;
use super::logo_form::LogoField;
use super::mail_settings;
use super::problem_words::reword_problem;
use super::provider_form::ProviderForm;
use super::section::{Section, Tab};
use super::setting_words::noun_of;
use super::settings_frame::{
    SettingsFrame, prove_and_repeat, read_revision, redirect_after, refuse, with_query,
};
use super::texts::{Original, TextList};
use super::value_fields::ValueFields;
use crate::admin::Admin;

fn read_section(admin: &Admin<'_>) -> Result<Section> {
    match admin.request.param("section") {
        "" => Ok(Section::Address),
        id => Section::find(id).ok_or(Error::NotFound(ObjectKind::Page)),
    }
}

/// `GET /admin/settings` and `/admin/settings/{section}`. Query: `name` of a provider, an attribute or
/// a text; without it, the page lists them, and its form adds one. `q` searches the texts. `kind`, and
/// perhaps `new_name`, open the form for a new provider.
pub async fn show_section(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let section = read_section(admin)?;
    if section == Section::Email {
        return mail_settings::show(context, admin).await;
    }
    let query = admin.request.parse_query()?;
    let name = query.text("name")?;
    let directory = context.identity.ldap.directory();
    if section == Section::Providers && directory.is_some_and(|it| it.name == name) {
        return response::redirect(DIRECTORY_PATH);
    }
    let mut page = SectionPage::load(context, admin, section, name).await?;
    if section == Section::Providers && page.adds_table && query.has_field("kind") {
        let provider = ProviderForm::of(query.text("kind")?);
        page.new_name = provider.propose_name(query.text("new_name")?, &page.tables);
        page.provider = Some(provider);
    }
    if page.fields.asks_for_secret() || !page.logos.is_empty() {
        page.frame.require_step_up_to_edit(context, admin);
    }
    admin.show(&page)
}

/// `POST /admin/settings/{section}`. Fields: one for each value, `revision`, and for a table its `name`,
/// or `new_name`.
pub async fn save_section(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let (mut asking, form) = Asking::with_secrets(context, admin)?;
    let section = read_section(admin)?;
    if section == Section::Email {
        return mail_settings::submit(context, admin, &asking, &form).await;
    }
    let mut page = SectionPage::load(context, admin, section, form.text("name")?).await?;
    let saved = page.save(context, &mut asking, section, &form).await;
    if let Some(question) = asking.question(context, &page.href).await? {
        return Ok(question);
    }
    let mut form_href = page.href.clone();
    if section == Section::Providers && page.adds_table {
        let provider = ProviderForm::of(form.text("kind")?);
        page.provider = Some(provider);
        form_href = with_query(&form_href, "kind", provider.kind);
        form_href = with_query(&form_href, "new_name", form.text("new_name")?);
    }
    match saved {
        Err(Error::StepUpRequired) if page.fields.asks_for_secret() => prove_and_repeat(&form_href),
        Err(error) => {
            let fields = [page.fields.names(), vec!["new_name"]].concat();
            page.fields.refill(&form)?;
            form.text("new_name")?.clone_into(&mut page.new_name);
            let load = async |form_error| Ok(SectionPage { form_error, ..page });
            refuse(admin, error, &fields, load).await
        }
        saved => saved,
    }
}

/// `POST /admin/settings/{section}/remove`. Field: `name` of a provider or an attribute.
pub async fn remove_table(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let section = read_section(admin)?;
    let collection = section
        .collection()
        .ok_or(Error::NotFound(ObjectKind::Page))?;
    let table = collection.of(admin.request.parse_form()?.text("name")?);
    let values = SettingValues::single(table, Value::UNSET);
    let settings = &context.identity.settings;
    let asking = Asking::new(admin, None)?;
    let change = settings
        .change_settings(asking.actor(), values.into())
        .await;
    match asking.question(context, &section.href()).await? {
        Some(question) => Ok(question),
        None => redirect_after(&change?, &section.href()),
    }
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct SectionPage {
    frame: SettingsFrame,
    tabs: Vec<Tab>,
    section: &'static str,
    href: String,
    title: &'static str,
    lead: &'static str,
    /// What is allowed but unsafe in this section.
    warnings: Vec<String>,
    /// What one of its tables is called, if it has tables.
    noun: Option<&'static str>,
    /// The names of its tables.
    tables: Vec<String>,
    /// What the list of texts shows in their place.
    texts: Option<TextList>,
    /// If the page changes a text, which need not have a table yet.
    originals: BTreeMap<&'static str, Original>,
    /// The table that the page changes; otherwise empty.
    name: String,
    adds_table: bool,
    new_name: String,
    /// Whether it lists providers, and none of them is a directory.
    offers_directory: bool,
    /// The form of the provider that the page adds or changes.
    provider: Option<&'static ProviderForm>,
    provider_kinds: &'static [ProviderForm],
    public_url: String,
    pub fields: ValueFields,
    pub logos: Vec<LogoField>,
    /// Whether a change here must be confirmed.
    can_lock_out: bool,
    pub form_error: Option<FormError>,
}

impl SectionPage {
    pub(super) async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        section: Section,
        name: &str,
    ) -> Result<Self> {
        let mut frame = SettingsFrame::load(context, admin)?;
        let settings = context.identity.settings.show_settings().await?;
        let collection = section.collection();
        let tables = list_tables(&settings, collection);
        let offered = context.settings.languages.offered();
        let mut texts = None;
        let mut originals = BTreeMap::new();
        if section == Section::Texts && name.is_empty() {
            let query = admin.request.parse_query()?;
            texts = Some(TextList::find(query.text("q")?, &settings, offered));
        } else if section == Section::Texts {
            originals = Original::of_text(name, offered);
        }
        if !name.is_empty() && originals.is_empty() && !tables.iter().any(|table| table == name) {
            return Err(Error::NotFound(ObjectKind::Page));
        }
        let keys = section.keys(name);
        frame.can_edit &= !keys.iter().any(|key| key.setting().is_for_operators());
        let prefix = format!("{}.", section.id());
        let mut warnings: Vec<String> = settings
            .warnings
            .iter()
            .filter(|it| it.starts_with(&prefix))
            .map(|it| reword_problem(it))
            .collect();
        if section == Section::Alerts && context.identity.config.snapshot().mail.is_none() {
            warnings.push("No alerts are sent, because no email server is set up.".to_owned());
        }
        let provider = (section == Section::Providers && !name.is_empty()).then(|| {
            let kind = settings.value_of(&Member::ProviderKind.of(name));
            ProviderForm::of(kind.as_str().unwrap_or_default())
        });
        Ok(Self {
            frame,
            tabs: section.tabs(&context.identity.config.snapshot()),
            section: section.id(),
            href: match name {
                "" => section.href(),
                name => with_query(&section.href(), "name", name),
            },
            title: section.title(),
            lead: section.lead(),
            warnings,
            noun: collection.map(noun_of),
            tables,
            texts,
            originals,
            name: name.to_owned(),
            adds_table: collection.is_some() && name.is_empty(),
            new_name: String::new(),
            offers_directory: section == Section::Providers
                && context.identity.ldap.directory().is_none(),
            provider,
            provider_kinds: ProviderForm::ALL,
            public_url: context.settings.public_url.clone(),
            logos: if section == Section::Branding {
                LogoField::of_branding(&context.settings).into()
            } else {
                Vec::new()
            },
            can_lock_out: keys.iter().any(ValueKey::can_lock_out),
            fields: ValueFields::new(keys.into_iter(), |key| settings.value_of(key))
                .with_kinds(false),
            form_error: None,
        })
    }

    async fn save(
        &self,
        context: &WebContext,
        asking: &mut Asking<'_>,
        section: Section,
        form: &Form,
    ) -> Result<HttpResponse> {
        let mut values = match section.collection().filter(|_| self.adds_table) {
            Some(collection) => self.read_new_table(collection, form)?,
            None => self.fields.read(form)?,
        };
        let is_built_in = !self.originals.is_empty() && !self.tables.contains(&self.name);
        if is_built_in && !values.is_empty() {
            values.insert(Collection::Texts.of(&self.name), Value::table());
        }
        let edit = SettingsEdit {
            revision: read_revision(form),
            ..values.into()
        };
        let settings = &context.identity.settings;
        let mut tried = Vec::new();
        if section == Section::Providers {
            asking
                .actor()
                .require(Permission::Manage, context.identity.now())?;
            let dry_run = SettingsEdit {
                is_dry_run: true,
                ..edit.clone()
            };
            let planned = settings.change_settings(asking.actor(), dry_run).await?;
            tried = settings.try_providers(&planned, edit.values.clone()).await;
            asking.add_findings(&tried);
        }
        let mut change = settings.change_settings(asking.actor(), edit).await?;
        change.add_findings(tried);
        redirect_after(&change, &self.href)
    }

    fn read_new_table(&self, collection: Collection, form: &Form) -> Result<SettingValues> {
        let name = form.text("new_name")?.trim();
        if name.is_empty() || self.tables.iter().any(|table| table == name) {
            return Err(Error::Invalid {
                field: "new_name",
                message: "Enter a name that is not in use yet.".into(),
            });
        }
        let table = collection.of(name);
        let mut values = ValueFields::new(table.members(), |key| key.show(None)).read(form)?;
        values.insert(table, Value::table());
        Ok(values)
    }
}

fn list_tables(settings: &SettingsView, collection: Option<Collection>) -> Vec<String> {
    let names = collection.into_iter().flat_map(|it| settings.names_in(it));
    names.map(str::to_owned).collect()
}

impl Page for SectionPage {
    const TEMPLATE: &'static str = "settings.html";
}
