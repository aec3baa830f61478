//! Settings: the pages for the settings of all nodes, one for each section, provider and attribute.

use serde::Serialize;
use serde_json::{Map, Value as Json};

use super::logo::LogoForm;
use super::settings_frame::{
    SettingsFrame, author, prove_and_repeat, read_revision, redirect_after, refuse, with_query,
};
use super::value_fields::ValueFields;
use crate::config::{SharedValues, ValueKey};
use crate::error::{Error, Result};
use crate::identity::settings::{SettingsEdit, SettingsView};
use crate::text::{Text, text};
use crate::web::layout::FormError;
use crate::web::server::body::Form;
use crate::web::{HttpResponse, Owner, Page, WebContext};

pub(super) const SETTINGS_PATH: &str = "/admin/settings";

/// The sections, by the last part of their address. Each setting belongs to the one with which its key
/// begins, or else to `web`.
const SECTIONS: [&str; 7] = [
    "branding", "users", "sessions", "mail", "web", "redis", "cluster",
];
/// The settings that consist of tables, each of which has a page.
const COLLECTIONS: [&str; 2] = ["providers", "attributes"];

/// The title of a section, and what it is about.
fn describe(section: &str) -> (Text, Text) {
    match section {
        "branding" => (text!("settings-branding"), text!("settings-branding-lead")),
        "users" => (text!("settings-users"), text!("settings-users-lead")),
        "sessions" => (text!("settings-sessions"), text!("settings-sessions-lead")),
        "mail" => (text!("settings-mail"), text!("settings-mail-lead")),
        "redis" => (text!("settings-redis"), text!("settings-redis-lead")),
        "cluster" => (text!("settings-cluster"), text!("settings-cluster-lead")),
        "providers" => (
            text!("settings-providers"),
            text!("settings-providers-lead"),
        ),
        "attributes" => (
            text!("settings-attributes"),
            text!("settings-attributes-lead"),
        ),
        _ => (text!("settings-web"), text!("settings-web-lead")),
    }
}

fn section_of(key: &ValueKey) -> &'static str {
    let first = key.setting.split('.').next();
    let section = SECTIONS.into_iter().find(|it| Some(*it) == first);
    section.unwrap_or("web")
}

/// `GET /admin/settings`
pub async fn show_overview(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let frame = SettingsFrame::load(context, admin)?;
    let settings = context.identity.show_settings().await?;
    let link = |section: &&'static str| {
        let (title, lead) = describe(section);
        let href = format!("{SETTINGS_PATH}/{section}");
        let table = |name: &str| (name.to_owned(), with_query(&href, "name", name));
        SectionLink {
            id: section,
            tables: settings.names_in(section).map(table).collect(),
            title,
            lead,
            href,
        }
    };
    admin.show(&OverviewPage {
        frame,
        sections: SECTIONS.iter().map(link).collect(),
        collections: COLLECTIONS.iter().map(link).collect(),
        warnings: settings
            .warnings
            .iter()
            .map(|it| it.replace("\n  hint: ", "; "))
            .collect(),
    })
}

/// `GET /admin/settings/{section}`. Query: `name` of a provider or an attribute; without it, the form
/// adds one.
pub async fn show_section(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let section = admin.request.param("section");
    let page = SectionPage::load(context, admin, section, query.text("name")?).await?;
    if page.fields.asks_for_secret() {
        // now, and not after the secret was typed
        admin.require_recent_proof(context.identity.now())?;
    }
    admin.show(&page)
}

/// `POST /admin/settings/{section}`. Fields: one for each value, `revision`, and for a table its `name`,
/// or `new_name`.
pub async fn save_section(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let section = admin.request.param("section");
    let mut page = SectionPage::load(context, admin, section, form.text("name")?).await?;
    match page.save(context, admin, &form).await {
        Err(Error::ProofRequired) if page.fields.asks_for_secret() => prove_and_repeat(&page.href),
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
pub async fn remove_table(context: &WebContext, admin: &Owner<'_>) -> Result<HttpResponse> {
    let section = admin.request.param("section");
    let setting = COLLECTIONS.into_iter().find(|it| *it == section);
    let form = admin.request.parse_form()?;
    let table = ValueKey::of_table(setting.ok_or(Error::NotFound("page"))?, form.text("name")?);
    let values: SharedValues = [(table, Json::Null)].into_iter().collect();
    let change = context
        .identity
        .change_settings(author(admin), values.into());
    redirect_after(&change.await?, SETTINGS_PATH)
}

#[derive(Debug, Clone, Serialize)]
struct OverviewPage {
    frame: SettingsFrame,
    sections: Vec<SectionLink>,
    collections: Vec<SectionLink>,
    warnings: Vec<String>,
}

#[derive(Debug, Clone, Serialize)]
struct SectionLink {
    id: &'static str,
    href: String,
    title: Text,
    lead: Text,
    /// The names and addresses of its tables.
    tables: Vec<(String, String)>,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct SectionPage {
    frame: SettingsFrame,
    section: &'static str,
    href: String,
    title: Text,
    lead: Text,
    /// The table that the page changes; otherwise empty.
    name: String,
    adds_table: bool,
    new_name: String,
    /// What a provider must know of this site.
    callback: Option<String>,
    fields: ValueFields,
    pub logos: Vec<LogoForm>,
    /// Whether a change here must be confirmed.
    can_lock_out: bool,
    form_error: Option<FormError>,
}

impl SectionPage {
    pub(super) async fn load(
        context: &WebContext,
        admin: &Owner<'_>,
        section: &str,
        name: &str,
    ) -> Result<Self> {
        let mut known = SECTIONS.into_iter().chain(COLLECTIONS);
        let section = known
            .find(|it| *it == section)
            .ok_or(Error::NotFound("page"))?;
        let frame = SettingsFrame::load(context, admin)?;
        let settings = context.identity.show_settings().await?;
        if !name.is_empty() && !has_table(&settings, section, name) {
            return Err(Error::NotFound("page"));
        }
        let is_collection = COLLECTIONS.contains(&section);
        let keys: Vec<ValueKey> = if is_collection {
            ValueKey::of_table(section, name).members().collect()
        } else {
            let keys = ValueKey::all_settings();
            keys.filter(|key| section_of(key) == section).collect()
        };
        let path = format!("{SETTINGS_PATH}/{section}");
        let (title, lead) = describe(section);
        let public_url = &context.settings.public_url;
        let in_callback = if name.is_empty() { "NAME" } else { name };
        Ok(Self {
            frame,
            section,
            href: if name.is_empty() {
                path
            } else {
                with_query(&path, "name", name)
            },
            title,
            lead,
            name: name.to_owned(),
            adds_table: is_collection && name.is_empty(),
            new_name: String::new(),
            callback: (section == "providers")
                .then(|| format!("{public_url}/auth/{in_callback}/callback")),
            logos: if section == "branding" {
                LogoForm::of_branding(&context.settings).into()
            } else {
                Vec::new()
            },
            can_lock_out: keys.iter().any(ValueKey::can_lock_out),
            fields: ValueFields::new(keys.into_iter(), |key| settings.value_of(key)),
            form_error: None,
        })
    }

    async fn save(
        &self,
        context: &WebContext,
        admin: &Owner<'_>,
        form: &Form,
    ) -> Result<HttpResponse> {
        let identity = &context.identity;
        let (values, next) = if self.adds_table {
            let name = form.text("new_name")?.trim();
            if name.is_empty() || has_table(&identity.show_settings().await?, self.section, name) {
                let message = text!("settings-name-taken");
                return Err(Error::Invalid {
                    field: "new_name",
                    message,
                });
            }
            let table = ValueKey::of_table(self.section, name);
            let mut values = ValueFields::new(table.members(), |key| key.show(None)).read(form)?;
            values.insert(table, Map::new().into());
            (values, SETTINGS_PATH)
        } else {
            (self.fields.read(form)?, self.href.as_str())
        };
        let edit = SettingsEdit {
            revision: read_revision(form),
            ..values.into()
        };
        redirect_after(&identity.change_settings(author(admin), edit).await?, next)
    }
}

fn has_table(settings: &SettingsView, setting: &str, name: &str) -> bool {
    settings.names_in(setting).any(|known| known == name)
}

impl Page for OverviewPage {
    const TEMPLATE: &'static str = "admin-settings.html";
}

impl Page for SectionPage {
    const TEMPLATE: &'static str = "admin-section.html";
}
