//! Record: what the reader of a format yields for one account, before any name has a meaning.
//!
//! Readers push records into a [`Sink`]. A sink that has seen enough stops the reader as an error
//! does, so that `?` serves both.

use std::io;

use sojourn_passwords::ExportedHash;

use super::FileError;

/// The content of a cell, a member or an attribute.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    Empty,
    /// The word `NULL` without quotes. It counts as empty, but might be a name.
    NullWord,
    /// Trimmed, and not empty.
    Text(String),
    /// `true` or `false` in JSON and YAML.
    Boolean(bool),
    List(Vec<String>),
    /// A hash in the form of one program.
    Hash(ExportedHash),
    /// Rejects the row if the column is imported. The text follows the name of the column.
    Unusable(&'static str),
}

impl Value {
    pub fn from_text(text: &str) -> Self {
        match trim(text) {
            "" => Self::Empty,
            text => Self::Text(text.to_owned()),
        }
    }

    /// The same for a text from MySQL, which writes a column of the type BIT as a byte.
    pub fn from_database(text: &str) -> Self {
        match text {
            "\0" => Self::from_text("0"),
            "\u{1}" => Self::from_text("1"),
            _ => Self::from_text(text),
        }
    }

    /// The same for a cell without quotes, where databases write that a value is missing.
    pub fn from_unquoted(text: &str) -> Self {
        match trim(text) {
            "NULL" => Self::NullWord,
            "\\N" => Self::Empty,
            _ => Self::from_database(text),
        }
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Self::Empty | Self::NullWord => true,
            Self::List(items) => items.is_empty(),
            Self::Text(_) | Self::Boolean(_) | Self::Hash(_) | Self::Unusable(_) => false,
        }
    }

    /// The text, or the first text of a list.
    pub fn text(&self) -> &str {
        match self {
            Self::Text(text) => text,
            Self::Boolean(true) => "true",
            Self::Boolean(false) => "false",
            Self::List(items) => items.first().map_or("", |item| trim(item)),
            Self::Empty | Self::NullWord | Self::Hash(_) | Self::Unusable(_) => "",
        }
    }
}

/// Removes white space, and the invisible characters that copying and padding leave behind.
pub fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\0' | '\u{200b}' | '\u{feff}'))
}

/// The values of a record, each with the name of its column.
pub type Values = Vec<(String, Value)>;

/// The texts with this name, in any case and with any spaces. Empty ones are left out.
pub fn texts<'a>(values: &'a Values, name: &str) -> impl Iterator<Item = &'a str> {
    let named = values.iter().filter(move |(own, _)| {
        let letters = own.bytes().filter(u8::is_ascii_alphanumeric);
        let wanted = name.bytes().map(|byte| byte.to_ascii_lowercase());
        letters.map(|byte| byte.to_ascii_lowercase()).eq(wanted)
    });
    named
        .map(|(_, value)| value.text())
        .filter(|text| !text.is_empty())
}

pub struct Record {
    pub line: u64,
    /// The values, or why the record cannot be read.
    pub values: Result<Values, String>,
}

/// Why a reader stops before the end of the file.
#[derive(Debug)]
pub enum Stop {
    Enough,
    Failed(FileError),
}

impl From<FileError> for Stop {
    fn from(error: FileError) -> Self {
        Self::Failed(error)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Failed(error.into())
    }
}

pub type Step = Result<(), Stop>;
pub type Sink<'a, T> = &'a mut dyn FnMut(T) -> Step;

/// The result of a pass, for which having seen enough is no error.
pub fn finish(step: Step) -> Result<(), FileError> {
    match step {
        Ok(()) | Err(Stop::Enough) => Ok(()),
        Err(Stop::Failed(error)) => Err(error),
    }
}
