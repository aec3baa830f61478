//! Attributes: what the operator keeps about each person, such as a department or a phone number.
//!
//! Each has a table `[attributes.NAME]`. Environment variables can set the same values:
//! `SOJOURN_ATTRIBUTES_NAME_LABEL`. Apps and proxies receive an attribute only if its table names a
//! claim or a header.

use figment::value::{Dict, Value};

use super::member::{Member, ValueKind, names_of};
use super::problem::{SettingsProblem, hide_unusual_names};
use super::schema::{self, SettingKind};
use super::value::parse_text_value;
use crate::limits;

/// The values of an attribute.
pub(super) const MEMBERS: [Member; 4] = [
    Member::new("label", ValueKind::Text, "its name on pages"),
    Member::new(
        "claim",
        ValueKind::Text,
        "the claim in which apps with the scope profile receive it; empty: none",
    ),
    Member::new(
        "header",
        ValueKind::Text,
        "the header in which proxies receive it, such as Remote-Department; empty: none",
    ),
    Member::new(
        "editable",
        ValueKind::Flag,
        "whether people can change their own",
    ),
];
const KEYS: [&str; 4] = names_of(&MEMBERS);

const VARIABLE_PREFIX: &str = "SOJOURN_ATTRIBUTES_";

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
    /// The header in which proxies receive it, in lower case; empty: none.
    pub header: String,
    /// Whether people can change their own.
    pub editable: bool,
}

/// The value of `attributes` that contains only what this variable sets; `None` if it sets no
/// attribute.
pub(super) fn parse_variable(variable: &str, text: &str) -> Option<Value> {
    let rest = variable.strip_prefix(VARIABLE_PREFIX)?.to_ascii_lowercase();
    let (name, key) = rest.rsplit_once('_')?;
    if !KEYS.contains(&key) {
        return None;
    }
    let kind = if key == "editable" {
        SettingKind::Boolean
    } else {
        SettingKind::Text
    };
    let table = Dict::from([(key.to_owned(), parse_text_value(kind, text))]);
    Some(Dict::from([(name.to_owned(), table.into())]).into())
}

/// Parses the value of `attributes`, and returns the valid ones and all problems. `source_of` names
/// the source of a value.
pub(super) fn parse_attributes(
    value: &Value,
    source_of: &dyn Fn(&str) -> String,
) -> (Vec<AttributeConfig>, Vec<SettingsProblem>) {
    let problem = |path: &str, fault: Fault| {
        let Fault { why, hint } = fault;
        let shown = hide_unusual_names(path);
        SettingsProblem::new(format!("{shown} (from {}) {why}", source_of(path)), hint)
    };
    let Some(tables) = value.as_dict() else {
        return (Vec::new(), vec![problem("attributes", Fault::no_table())]);
    };
    let mut attributes = Vec::new();
    let mut problems = Vec::new();
    for (name, table) in tables {
        match parse_attribute(name, table, &attributes) {
            Ok(attribute) => attributes.push(attribute),
            Err(fault) => problems.push(problem(&format!("attributes.{name}"), fault)),
        }
    }
    if tables.len() > limits::ATTRIBUTES_MAX {
        let hint = format!("define at most {}", limits::ATTRIBUTES_MAX);
        problems.push(problem(
            "attributes",
            Fault::new("has too many tables", hint),
        ));
    }
    (attributes, problems)
}

/// What is wrong with a table, and what to write instead.
struct Fault {
    why: String,
    hint: String,
}

impl Fault {
    fn new(why: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            why: why.into(),
            hint: hint.into(),
        }
    }

    fn no_table() -> Self {
        let hint = "write [attributes.department] and, below it, label = \"Department\"";
        Self::new("is not a table", hint)
    }
}

fn parse_attribute(
    name: &str,
    table: &Value,
    others: &[AttributeConfig],
) -> Result<AttributeConfig, Fault> {
    let table = table.as_dict().ok_or_else(Fault::no_table)?;
    check_name(name)?;
    check_keys(table)?;
    let label = read_text(table, "label")?;
    let editable = table.get("editable").map_or(Some(false), Value::to_bool);
    let attribute = AttributeConfig {
        name: name.to_owned(),
        label: if label.is_empty() {
            default_label(name)
        } else {
            label
        },
        claim: read_text(table, "claim")?,
        header: read_text(table, "header")?.to_ascii_lowercase(),
        editable: editable.ok_or_else(|| {
            Fault::new(
                "has an invalid value for editable",
                "write true or false, without quotes",
            )
        })?,
    };
    check_claim(&attribute.claim, others)?;
    check_header(&attribute.header, others)?;
    Ok(attribute)
}

fn check_name(name: &str) -> Result<(), Fault> {
    let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_';
    if RESERVED_NAMES.contains(&name) {
        return Err(Fault::new(
            "is a field that every account has",
            "choose another name",
        ));
    }
    if name.is_empty() || name.len() > CHARS_MAX || !name.bytes().all(is_allowed) {
        let hint = "use lower-case letters, digits and _; label = \"…\" says what pages show";
        return Err(Fault::new("has a name that cannot be used", hint));
    }
    Ok(())
}

fn check_keys(table: &Dict) -> Result<(), Fault> {
    let Some(key) = table.keys().find(|key| !KEYS.contains(&key.as_str())) else {
        return Ok(());
    };
    let known = format!("the settings of an attribute are {}", KEYS.join(", "));
    let hint = match schema::closest_match(key, KEYS.into_iter()) {
        Some(similar) => format!("did you mean {similar}? {known}"),
        None => known,
    };
    let why = format!("has the unknown setting {}", hide_unusual_names(key));
    Err(Fault::new(why, hint))
}

/// The text under this key; empty if there is none.
fn read_text(table: &Dict, key: &str) -> Result<String, Fault> {
    let is_line =
        |text: &&str| text.chars().count() <= CHARS_MAX && !text.contains(char::is_control);
    let text = table
        .get(key)
        .map_or(Some(""), Value::as_str)
        .filter(is_line);
    text.map(|text| text.trim().to_owned()).ok_or_else(|| {
        let hint = format!("write up to {CHARS_MAX} characters, in quotes");
        Fault::new(format!("has an invalid {key}"), hint)
    })
}

/// `employee_number` becomes "Employee number".
fn default_label(name: &str) -> String {
    let mut label = name.replace('_', " ");
    label[..1].make_ascii_uppercase();
    label
}

fn check_claim(claim: &str, others: &[AttributeConfig]) -> Result<(), Fault> {
    if claim.is_empty() {
        return Ok(());
    }
    if RESERVED_CLAIMS.contains(&claim) || others.iter().any(|other| other.claim == claim) {
        let why = format!("names the claim {claim}, which has another meaning");
        return Err(Fault::new(why, "choose another name for the claim"));
    }
    Ok(())
}

fn check_header(header: &str, others: &[AttributeConfig]) -> Result<(), Fault> {
    if header.is_empty() {
        return Ok(());
    }
    let is_allowed = |b: u8| b.is_ascii_alphanumeric() || b == b'-';
    let rest = header.strip_prefix(HEADER_PREFIX).unwrap_or_default();
    if rest.is_empty() || !rest.bytes().all(is_allowed) {
        let hint = "write Remote-, then letters, digits and -: header = \"Remote-Department\"";
        return Err(Fault::new("has an invalid header", hint));
    }
    if RESERVED_HEADERS.contains(&header) || others.iter().any(|other| other.header == header) {
        let why = format!("names the header {header}, which has another meaning");
        return Err(Fault::new(why, "choose another name for the header"));
    }
    Ok(())
}
