//! Attributes: what the operator keeps about each person, such as a department or a phone number.
//!
//! Each has a table `[attributes.NAME]`. Environment variables can set the same values:
//! `SOJOURN_ATTRIBUTES_NAME_LABEL`. Apps and proxies receive an attribute only if its table names a
//! claim or a header.

use serde_json::Value as Json;

use crate::config::kind::{Collection, ValueKind};
use crate::config::load::read::SettingsReader;
use crate::config::load::table_reader::TableReader;
use crate::config::schema::{Member, Setting};
use crate::config::value::{as_texts, parse_text_value};
use crate::config::value_key::ValueKey;
use crate::limits;

/// Most characters of a name, a label, a claim and a header.
const CHARS_MAX: usize = 64;

/// The fields that every account has, by their names in files and forms.
const RESERVED_NAMES: [&str; 14] = [
    "id",
    "email",
    "username",
    "name",
    "first_name",
    "last_name",
    "password",
    "password_hash",
    "password_salt",
    "created_at",
    "groups",
    "disabled",
    "enabled",
    "verified",
];

/// Claims that Sojourn sets, or by which apps decide whether to accept a token.
const RESERVED_CLAIMS: [&str; 25] = [
    "iss",
    "sub",
    "aud",
    "exp",
    "nbf",
    "iat",
    "jti",
    "azp",
    "acr",
    "amr",
    "sid",
    "nonce",
    "auth_time",
    "at_hash",
    "c_hash",
    "events",
    "scope",
    "client_id",
    "name",
    "given_name",
    "family_name",
    "preferred_username",
    "email",
    "email_verified",
    "groups",
];

/// Other headers could change how a proxy reads the response.
const HEADER_PREFIX: &str = "remote-";
const RESERVED_HEADERS: [&str; 4] = [
    "remote-user",
    "remote-email",
    "remote-name",
    "remote-groups",
];

/// An attribute from the settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttributeConfig {
    /// Its name in files, commands and JSON.
    pub name: String,
    /// Its name on pages.
    pub label: String,
    /// The claim in which apps with the scope `profile` receive it; empty: none.
    pub claim: String,
    pub claim_type: ClaimType,
    /// The header in which proxies receive it, in lower case; empty: none.
    pub header: String,
    /// Whether people can change their own.
    pub editable: bool,
}

/// The JSON type in which apps receive an attribute. Accounts store each as a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClaimType {
    Text,
    Number,
    Boolean,
    /// Texts, separated by commas or written as a JSON array.
    List,
    Json,
}

impl ClaimType {
    /// `None` if the text is not of this type.
    pub fn parse(self, text: &str) -> Option<Json> {
        let as_json = || serde_json::from_str::<Json>(text).ok();
        match self {
            Self::Text => Some(text.into()),
            Self::Number => as_json().filter(Json::is_number),
            Self::Boolean => match text.to_ascii_lowercase().as_str() {
                "true" | "yes" | "1" => Some(true.into()),
                "false" | "no" | "0" => Some(false.into()),
                _ => None,
            },
            Self::List if text.starts_with('[') => as_json().filter(|it| as_texts(it).is_some()),
            Self::List => Some(parse_text_value(ValueKind::List, text)),
            Self::Json => as_json(),
        }
    }
}

/// Reads the valid attributes.
pub(crate) fn read_attributes(read: &mut SettingsReader<'_>) -> Vec<AttributeConfig> {
    let mut attributes = Vec::new();
    let tables = read.tables(Collection::Attributes, |table| {
        let problems_before = table.settings.problems.len();
        let attribute = read_attribute(table, &attributes);
        if table.settings.problems.len() == problems_before {
            attributes.push(attribute);
        }
    });
    if tables.len() > limits::ATTRIBUTES_MAX {
        let hint = format!("define at most {}", limits::ATTRIBUTES_MAX);
        read.refuse(
            &ValueKey::Setting(Setting::Attributes),
            "has too many tables",
            hint,
        );
    }
    attributes
}

fn read_attribute(table: &mut TableReader<'_, '_>, others: &[AttributeConfig]) -> AttributeConfig {
    let name = table.name;
    let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_';
    if RESERVED_NAMES.contains(&name) {
        table.refuse_name("it is a field that every account has: choose another name");
    } else if name.is_empty() || name.len() > CHARS_MAX || !name.bytes().all(is_allowed) {
        table.refuse_name(
            "use lower-case letters, digits and _; label = \"…\" says what pages show",
        );
    }
    let label = read_line(table, Member::AttributeLabel);
    AttributeConfig {
        name: name.to_owned(),
        label: if label.is_empty() {
            default_label(name)
        } else {
            label
        },
        claim: read_claim(table, others),
        claim_type: match table.choice(Member::AttributeType) {
            "number" => ClaimType::Number,
            "boolean" => ClaimType::Boolean,
            "list" => ClaimType::List,
            "json" => ClaimType::Json,
            _ => ClaimType::Text,
        },
        header: read_header(table, others),
        editable: table.flag(Member::AttributeEditable),
    }
}

fn read_line(table: &mut TableReader<'_, '_>, member: Member) -> String {
    table.line(member, CHARS_MAX).trim().to_owned()
}

/// `employee_number` becomes "Employee number".
fn default_label(name: &str) -> String {
    let mut label = name.replace('_', " ");
    if let Some(first) = label.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    label
}

fn read_claim(table: &mut TableReader<'_, '_>, others: &[AttributeConfig]) -> String {
    let claim = read_line(table, Member::AttributeClaim);
    let is_taken = RESERVED_CLAIMS.contains(&&*claim) || others.iter().any(|it| it.claim == claim);
    if !claim.is_empty() && is_taken {
        let why = format!("names the claim {claim}, which has another meaning");
        table.refuse(
            Member::AttributeClaim,
            &why,
            "choose another name for the claim",
        );
    }
    claim
}

fn read_header(table: &mut TableReader<'_, '_>, others: &[AttributeConfig]) -> String {
    let header = read_line(table, Member::AttributeHeader).to_ascii_lowercase();
    if header.is_empty() {
        return header;
    }
    let is_allowed = |b: u8| b.is_ascii_alphanumeric() || b == b'-';
    let rest = header.strip_prefix(HEADER_PREFIX).unwrap_or_default();
    if rest.is_empty() || !rest.bytes().all(is_allowed) {
        let hint = "write Remote-, then letters, digits and -: header = \"Remote-Department\"";
        table.refuse(Member::AttributeHeader, "is an invalid header", hint);
    } else if RESERVED_HEADERS.contains(&&*header) || others.iter().any(|it| it.header == header) {
        let why = format!("names the header {header}, which has another meaning");
        table.refuse(
            Member::AttributeHeader,
            &why,
            "choose another name for the header",
        );
    }
    header
}
