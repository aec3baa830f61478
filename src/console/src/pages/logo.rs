//! Logo: admins upload and remove the logos of the site and of its apps.
//!
//! A logo is one field of a larger form, the branding or the profile of an app. That whole form arrives
//! here, and is saved as one change.

use bytes::Bytes;
use hyper::header;
use sojourn_base::config::{Logo, Setting, SettingValues, Value, ValueKey, ValueKind};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::settings::{SettingsChange, SettingsEdit, invalid_setting};
use sojourn_identity::{Actor, Identity};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Request, WebContext};

use super::app::{AppPage, AppTab};
use super::logo_form::LogoField;
use super::section::Section;
use super::settings::SectionPage;
use super::settings_frame::{actor, prove_and_repeat, read_revision, redirect_after, refuse};
use super::value_fields::ValueFields;
use crate::admin::Admin;
use crate::layout::encode_query;

/// The key in the query of a request, if it is that of a logo.
pub(crate) fn read_logo_key(request: &Request) -> Result<ValueKey> {
    let key: Result<ValueKey, _> = request.parse_query()?.text("key")?.parse();
    let key = key.map_err(|problem| invalid_setting("key", problem))?;
    if key.kind() == ValueKind::Logo {
        Ok(key)
    } else {
        Err(Error::NotFound(ObjectKind::Logo))
    }
}

/// Stores a logo, or with `None` removes it.
///
/// # Errors
/// `Invalid` if it is no image; `NotFound` for an unknown app; those of [`sojourn_identity::Settings::change_settings`].
pub(crate) async fn set_logo(
    identity: &Identity,
    actor: Actor<'_>,
    key: &ValueKey,
    content: Option<Bytes>,
) -> Result<SettingsChange> {
    if key.setting() == Setting::Apps {
        identity.settings.show_app(key.name()).await?;
    }
    let mut values = SettingValues::default();
    enter_logo(&mut values, key, content, "file")?;
    identity
        .settings
        .change_settings(actor, values.into())
        .await
}

fn enter_logo(
    values: &mut SettingValues,
    key: &ValueKey,
    content: Option<Bytes>,
    field: &'static str,
) -> Result<()> {
    match content.map(Logo::from_content) {
        None => values.insert(key.clone(), Value::UNSET),
        Some(Ok(logo)) => values.insert_logo(key.clone(), logo),
        Some(Err(message)) => return Err(Error::Invalid { field, message }),
    }
    Ok(())
}

/// `POST /admin/logo`, as `multipart/form-data`. Query: `key`. Fields: the `file` for that key, or files and
/// `remove-` boxes that are named like their settings; and the other fields of the page.
pub async fn upload(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let key = read_logo_key(admin.request)?;
    let mut upload = Upload::read(admin.request, &key).await.unwrap_or_default();
    if upload.files.is_empty() && !upload.form.has_field("revision") {
        // a form for the logo alone, without a file: this is refused as no image
        upload.files.push((key.field().to_owned(), Bytes::new()));
    }
    submit(context, admin, &key, &upload).await
}

/// `POST /admin/logo/remove`. Query: `key`.
pub async fn remove(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let key = read_logo_key(admin.request)?;
    let upload = Upload {
        form: Form::parse(format!("remove-{}=yes", key.field()).as_bytes())?,
        files: Vec::new(),
    };
    submit(context, admin, &key, &upload).await
}

async fn submit(
    context: &WebContext,
    admin: &Admin<'_>,
    key: &ValueKey,
    upload: &Upload,
) -> Result<HttpResponse> {
    if key.setting() == Setting::Apps {
        let mut page = AppPage::load(context, admin, key.name(), AppTab::Profile, None).await?;
        let href = AppTab::Profile.href(key.name());
        let error = match upload
            .save(context, admin, &page.fields, &page.logos, &href)
            .await
        {
            Err(error) => error,
            saved => return saved,
        };
        let fields = upload.refill(&mut page.fields, &mut page.logos)?;
        return refuse(admin, error, &fields, async |form_error| {
            page.form_error = form_error;
            Ok(page)
        })
        .await;
    }
    let mut page = SectionPage::load(context, admin, Section::Branding, "").await?;
    let href = Section::Branding.href();
    let error = match upload
        .save(context, admin, &page.fields, &page.logos, &href)
        .await
    {
        Err(error) => error,
        saved => return saved,
    };
    let fields = upload.refill(&mut page.fields, &mut page.logos)?;
    refuse(admin, error, &fields, async |form_error| {
        page.form_error = form_error;
        Ok(page)
    })
    .await
}

/// A form with files.
#[derive(Default)]
struct Upload {
    form: Form,
    /// By the names of their fields.
    files: Vec<(String, Bytes)>,
}

impl Upload {
    /// `None` if the body is malformed.
    async fn read(request: &Request, key: &ValueKey) -> Option<Self> {
        let boundary = multer::parse_boundary(request.header(header::CONTENT_TYPE)?).ok()?;
        let body = futures_util::stream::iter([Ok::<_, !>(request.body.clone())]);
        let mut parts = multer::Multipart::new(body, boundary);
        let (mut texts, mut files) = (Vec::new(), Vec::new());
        while let Some(part) = parts.next_field().await.ok()? {
            let name = part.name()?.to_owned();
            // browsers send a file without a name if none was chosen
            let is_chosen = part.file_name().map(|file| !file.is_empty());
            let content = part.bytes().await.ok()?;
            match is_chosen {
                _ if name == "file" => files.push((key.field().to_owned(), content)),
                Some(true) => files.push((name, content)),
                Some(false) => {}
                None => {
                    let value = std::str::from_utf8(&content).ok()?;
                    texts.push(format!("{}={}", encode_query(&name), encode_query(value)));
                }
            }
        }
        let form = Form::parse(texts.join("&").as_bytes()).ok()?;
        Some(Self { form, files })
    }

    fn file_for(&self, key: &ValueKey) -> Option<Bytes> {
        let file = self.files.iter().find(|(name, _)| name == key.field());
        file.map(|(_, content)| content.clone())
    }

    async fn save(
        &self,
        context: &WebContext,
        admin: &Admin<'_>,
        fields: &ValueFields,
        logos: &[LogoField],
        page: &str,
    ) -> Result<HttpResponse> {
        let mut values = fields.read(&self.form)?;
        for LogoField { key, .. } in logos {
            let file = self.file_for(key);
            if file.is_some() || self.form.is_checked(&format!("remove-{}", key.field())) {
                enter_logo(&mut values, key, file, key.field())?;
            }
        }
        let edit = SettingsEdit {
            revision: read_revision(&self.form),
            ..values.into()
        };
        match context
            .identity
            .settings
            .change_settings(actor(admin), edit)
            .await
        {
            Err(Error::StepUpRequired) => prove_and_repeat(page),
            change => redirect_after(&change?, page),
        }
    }

    /// Shows what was entered, and returns the names of all fields.
    fn refill(
        &self,
        fields: &mut ValueFields,
        logos: &mut [LogoField],
    ) -> Result<Vec<&'static str>> {
        fields.refill(&self.form)?;
        let mut names = fields.names();
        for logo in logos {
            logo.is_lost = self.file_for(&logo.key).is_some();
            names.push(logo.key.field());
        }
        Ok(names)
    }
}
