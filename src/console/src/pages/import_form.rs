//! Import form: reads the upload of an import, and the accounts in its file.
//!
//! No node keeps the file, because the confirmation may reach another one. The preview carries it in a
//! hidden field, back to the admin who has just sent it.

use std::convert::Infallible;
use std::io::Cursor;
use std::ops::ControlFlow;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hyper::header;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::IMPORT_UPLOAD_BYTES_MAX;
use sojourn_import::{DateOrder, FileRecord, ReadOptions, read_accounts};
use sojourn_web::{Request, WebSettings};

/// Most accounts in a file. A compressed workbook could have far more than its size suggests.
pub(super) const ROWS_MAX: usize = 5_000;

/// It has no `Debug`, because the file may contain password hashes.
#[derive(Clone, Default, Serialize)]
pub(super) struct ImportForm {
    /// The file in base64, from the field `file` or `content`.
    content: String,
    file_name: String,
    /// Lines of `NAME=FIELD`, or of `NAME` to leave a column out.
    columns: String,
    /// `day-first`, `month-first` or empty.
    dates: String,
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

/// Phrases that name a flag of the command, and what the page says instead. Longer ones come first.
#[rustfmt::skip] // a table
const FIELD_PHRASES: &[(&str, &str)] = &[
    ("add --dates day-first or --dates month-first", "choose the order under Dates"),
    ("--dates day-first or --dates month-first", "choose it under Dates"),
    ("--invite-again mails another", "to send another, withdraw it first"),
    ("--invite lets", "an invitation lets"),
    ("by --ignore", "by naming it under Columns"),
    ("--ignore leaves out", "under Columns, you can leave out"),
    ("as with --ignore ", "as with this line under Columns: "),
    ("another field with --column", "another field there"),
    ("--column names", "A line under Columns names"),
    ("--ignore ", "under Columns, write "),
    ("--column ", "under Columns, write "),
];

/// Flags for which the form has no field.
const COMMAND_FLAGS: &[&str] = &[
    "--derive-usernames",
    "--email-verified",
    "--encoding",
    "--header",
    "--rename-group",
    "--replace",
    "--table",
];

/// Rewrites a message of the command for the page.
pub(super) fn name_fields(message: &str) -> String {
    let mut message = message.to_owned();
    for (flag, field) in FIELD_PHRASES {
        message = message.replace(flag, field);
    }
    if let Some(flag) = COMMAND_FLAGS.iter().find(|flag| message.contains(**flag)) {
        message += &format!(" (only the command takes {flag})");
    }
    message
}

impl ImportForm {
    /// `None` if the body is not `multipart/form-data`.
    pub async fn parse(request: &Request) -> Option<Self> {
        let boundary = multer::parse_boundary(request.header(header::CONTENT_TYPE)?).ok()?;
        let body = futures_util::stream::iter([Ok::<_, Infallible>(request.body.clone())]);
        let mut parts = multer::Multipart::new(body, boundary);
        let mut form = Self::default();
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
                "columns" => form.columns = text(),
                "dates" => form.dates = text(),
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
            let notes = read_accounts(Cursor::new(file), &options, &mut |record| {
                records.push(record);
                if records.len() > ROWS_MAX {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            notes.map(|notes| (records, notes))
        });
        match read
            .await
            .map_err(|e| Error::internal("reading an import", e))?
        {
            Err(error) => Err(file_error(format!(
                "The file cannot be read: {}. Hint: {}",
                name_fields(&error.why),
                name_fields(&error.hint)
            ))),
            Ok((records, _)) if records.is_empty() => Err(file_error(
                "The file contains no accounts. It needs a header, and a line for each person."
                    .into(),
            )),
            Ok((records, _)) if records.len() > ROWS_MAX => Err(file_error(format!(
                "The file has more than {ROWS_MAX} accounts. Split it, or run sojourn user import on a node."
            ))),
            Ok((records, notes)) => Ok((
                records,
                notes.iter().map(|note| name_fields(note)).collect(),
            )),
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
            ..ReadOptions::default()
        };
        let lines = self
            .columns
            .lines()
            .map(|line| line.trim().trim_matches('\''));
        for line in lines.filter(|line| !line.is_empty()) {
            let (name, field) = line.split_once('=').unwrap_or((line, ""));
            match (name.trim().to_owned(), field.trim()) {
                (name, "") => options.ignored.push(name),
                (name, field) => options.columns.push((name, field.to_owned())),
            }
        }
        options
    }
}
