//! Import form: reads the upload of an import, and the accounts in its file.
//!
//! No node keeps the file, because the confirmation may reach another one. The preview carries it in a
//! hidden field, back to the admin who has just sent it.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::ops::ControlFlow;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hyper::header;
use serde::Serialize;
use sojourn_base::config::group_name_error;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::IMPORT_UPLOAD_BYTES_MAX;
use sojourn_identity::Interface;
use sojourn_import::{
    DateOrder, FileColumn, FileRecord, ReadOptions, StatusChoice, UnsafePasswords,
    read_accounts_and_columns,
};
use sojourn_web::{Request, WebSettings};

/// Most accounts in a file. A compressed workbook could have far more than its size suggests.
pub(super) const ROWS_MAX: usize = 5_000;

/// Most groups for which the form asks another name.
const RENAMES_MAX: usize = 100;
/// The choice that leaves a column out. No field or attribute has this name.
const LEAVE_OUT: &str = "-";

/// The built-in fields that a column can fill, with their labels.
const FIELDS: &[(&str, &str)] = &[
    ("email", "Email address"),
    ("name", "Full name"),
    ("first_name", "First name"),
    ("last_name", "Last name"),
    ("username", "Username"),
    ("groups", "Groups"),
    ("language", "Language"),
    ("enabled", "Is active"),
    ("disabled", "Status, or is disabled"),
    ("disabled_until", "Disabled until"),
    ("expires_at", "Expiry date"),
    ("verified", "Email address is verified"),
    ("id", "Account ID"),
    ("created_at", "Creation date"),
    ("password_hash", "Password hash"),
    ("password_salt", "Password salt"),
    ("has_second_factor", "Has a second factor"),
    ("has_temporary_password", "Password is temporary"),
];

/// The names and labels of all fields and attributes that a column can fill.
pub(super) fn list_fields(settings: &WebSettings) -> Vec<(String, String)> {
    let built_in = FIELDS
        .iter()
        .map(|&(name, label)| (name.to_owned(), label.to_owned()));
    let attributes = settings
        .attributes
        .iter()
        .filter(|it| FIELDS.iter().all(|(name, _)| *name != it.name))
        .map(|it| (it.name.clone(), it.label.clone()));
    built_in.chain(attributes).collect()
}

/// It has no `Debug`, because the file may contain password hashes.
#[derive(Clone, Default, Serialize)]
pub(super) struct ImportForm {
    /// The file in base64, from the field `file` or `content`.
    content: String,
    file_name: String,
    /// Names of columns, each with a field or [`LEAVE_OUT`]. They come from pairs of `column[]` and
    /// `field[]`, or from lines of `NAME=FIELD` or `NAME` in `columns`.
    choices: Vec<(String, String)>,
    /// The columns that reading the file has found.
    columns: Vec<FileColumn>,
    /// From `status_column[]`, `status[]` and `meaning[]`, which is `active` or `disabled`.
    statuses: Vec<StatusChoice>,
    /// The file's invalid names of groups, each with a new one or none. From `old_group[]` and `new_group[]`.
    group_names: BTreeMap<String, String>,
    /// Whether unknown columns, statuses or unsafe passwords have stopped the preview.
    needs_choices: bool,
    /// From `unsafe_passwords`, which is `drop` or `keep`.
    unsafe_passwords: Option<UnsafePasswords>,
    needs_password_choice: bool,
    /// `day-first`, `month-first` or empty.
    dates: String,
    /// A label such as `windows-1252`; empty for UTF-8.
    encoding: String,
    pub groups: Vec<String>,
    pub invites: bool,
    pub is_confirmed: bool,
}

pub(super) fn file_error(message: String) -> Error {
    Error::Invalid {
        field: "file",
        message: message.into(),
    }
}

fn parse_choice(line: &str) -> Option<(String, String)> {
    let line = line.trim().trim_matches('\'');
    let (name, field) = line.split_once('=').unwrap_or((line, ""));
    let field = Some(field.trim())
        .filter(|it| !it.is_empty())
        .unwrap_or(LEAVE_OUT);
    (!line.is_empty()).then(|| (name.trim().to_owned(), field.to_owned()))
}

impl ImportForm {
    /// `None` if the body is not `multipart/form-data`.
    pub async fn parse(request: &Request) -> Option<Self> {
        let boundary = multer::parse_boundary(request.header(header::CONTENT_TYPE)?).ok()?;
        let body = futures_util::stream::iter([Ok::<_, !>(request.body.clone())]);
        let mut parts = multer::Multipart::new(body, boundary);
        let mut form = Self::default();
        let mut column = String::new();
        let mut status = String::new();
        let mut old_group = String::new();
        while let Some(part) = parts.next_field().await.ok()? {
            let name = part.name()?.to_owned();
            let file_name = part.file_name().unwrap_or_default().to_owned();
            let value = part.bytes().await.ok()?;
            let text = || String::from_utf8_lossy(&value).into_owned();
            match name.as_str() {
                "file" => {
                    (form.content, form.file_name) =
                        (BASE64_URL_SAFE_NO_PAD.encode(&value), file_name)
                }
                "content" => form.content = text(),
                "file_name" => form.file_name = text(),
                "columns" => form.choices.extend(text().lines().filter_map(parse_choice)),
                "column[]" | "status_column[]" => column = text(),
                "field[]" if !value.is_empty() => {
                    form.choices.push((std::mem::take(&mut column), text()))
                }
                "email_column" if !value.is_empty() => form.choices.push((text(), "email".into())),
                "status[]" => status = text(),
                "meaning[]" if !value.is_empty() => form.statuses.push(StatusChoice {
                    column: Some(std::mem::take(&mut column)),
                    value: std::mem::take(&mut status),
                    is_disabled: text() != "active",
                }),
                "old_group[]" => old_group = text(),
                "new_group[]" if form.group_names.len() < RENAMES_MAX => {
                    form.group_names
                        .insert(std::mem::take(&mut old_group), text().trim().to_owned());
                }
                "dates" => form.dates = text(),
                "encoding" => form.encoding = text(),
                "unsafe_passwords" => {
                    form.unsafe_passwords = match text().as_str() {
                        "drop" => Some(UnsafePasswords::Drop),
                        "keep" => Some(UnsafePasswords::Keep),
                        _ => None,
                    }
                }
                "group[]" => form.groups.push(text()),
                "invite" => form.invites = true,
                "confirm" => form.is_confirmed = true,
                _ => {}
            }
        }
        Some(form)
    }

    /// The records of the file, and notes on how it was read.
    ///
    /// # Errors
    /// `Invalid` for the field `file`.
    pub async fn read_file(
        &mut self,
        settings: &WebSettings,
    ) -> Result<(Vec<FileRecord>, Vec<String>)> {
        let file = BASE64_URL_SAFE_NO_PAD
            .decode(&self.content)
            .unwrap_or_default();
        if !(1..=IMPORT_UPLOAD_BYTES_MAX).contains(&file.len()) {
            self.content.clear();
            let size = IMPORT_UPLOAD_BYTES_MAX >> 10;
            return Err(file_error(format!(
                "Choose a file that is not empty and has at most {size} KiB."
            )));
        }
        let options = self.read_options(settings);
        let read = tokio::task::spawn_blocking(move || {
            let mut records = Vec::new();
            let mut columns = Vec::new();
            let file = Cursor::new(file);
            let notes = read_accounts_and_columns(file, &options, &mut columns, &mut |record| {
                records.push(record);
                if records.len() > ROWS_MAX {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            (columns, notes.map(|notes| (records, notes)))
        });
        let (columns, read) = read
            .await
            .map_err(|e| Error::internal("reading an import", e))?;
        let has_email = columns
            .iter()
            .any(|it| it.field.as_deref() == Some("email"));
        self.needs_choices = read.is_err() && has_email && columns.iter().any(|it| it.is_unknown);
        let mut statuses = columns.iter().flat_map(|column| &column.statuses);
        let has_open_status = statuses.any(|status| status.is_disabled.is_none());
        self.columns = columns;
        match read {
            Err(error) if error.needs_password_choice => {
                self.needs_choices = true;
                self.needs_password_choice = true;
                Err(file_error(format!("{}.", error.why)))
            }
            Err(_) if self.needs_choices => Err(file_error(
                "Some columns were not recognised. Choose a field for each, or leave it out."
                    .into(),
            )),
            Err(error) => Err(file_error(format!(
                "The file cannot be read: {}; hint: {}",
                error.why,
                error.hint_for(Interface::Console)
            ))),
            Ok((records, _)) if records.is_empty() => Err(file_error(
                "The file contains no accounts. It needs a header, and a line for each person."
                    .into(),
            )),
            Ok((records, _)) if records.len() > ROWS_MAX => Err(file_error(format!(
                "The file has more than {ROWS_MAX} accounts. Split it, or run sojourn user import on a node."
            ))),
            Ok(_) if has_open_status => {
                self.needs_choices = true;
                Err(file_error(
                    "Some statuses were not recognised. Choose which of them mean disabled.".into(),
                ))
            }
            Ok((mut records, notes)) => {
                self.rename_groups(&mut records);
                Ok((records, notes))
            }
        }
    }

    /// Applies the new names, and adds the invalid names that the form has not asked about yet.
    fn rename_groups(&mut self, records: &mut [FileRecord]) {
        let mut renamed = Vec::from_iter(self.group_names.clone());
        renamed.retain(|(_, new)| !new.is_empty());
        for record in records {
            let FileRecord::Account(row) = record else {
                continue;
            };
            for group in row.groups.iter().flatten() {
                if group_name_error(group).is_some() && self.group_names.len() < RENAMES_MAX {
                    self.group_names.entry(group.clone()).or_default();
                }
            }
            row.rename_groups(&renamed);
        }
    }

    fn read_options(&self, settings: &WebSettings) -> ReadOptions {
        let attributes = settings.attributes.iter();
        let mut options = ReadOptions {
            attributes: attributes
                .map(|it| (it.name.clone(), it.label.clone()))
                .collect(),
            dates: match self.dates.as_str() {
                "day-first" => Some(DateOrder::DayFirst),
                "month-first" => Some(DateOrder::MonthFirst),
                _ => None,
            },
            encoding: Some(self.encoding.clone()).filter(|label| !label.is_empty()),
            statuses: self.statuses.clone(),
            unsafe_passwords: self.unsafe_passwords,
            interface: Interface::Console,
            ..ReadOptions::default()
        };
        for (name, field) in self.choices.iter().cloned() {
            if field == LEAVE_OUT {
                options.ignored.push(name);
            } else {
                options.columns.push((name, field));
            }
        }
        options
    }
}
