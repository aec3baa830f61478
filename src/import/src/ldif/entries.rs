//! LDIF entries: reads the syntax of RFC 2849, with folded lines, comments and base64.
//!
//! Values that a URL gives are never fetched. Photos and certificates are not kept. The members of
//! a group are passed on one by one, because a group may be larger than a record.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sojourn_identity::ldap::dialects::{GUID, format_guid};
use sojourn_identity::ldap::distinguished_name::normalize;

use crate::record::{self, Value, Values};
use crate::text::{Line, Text};
use crate::{FileError, RECORD_BYTES_MAX};

/// The longest value that is kept. No value that an account needs comes near it.
const VALUE_BYTES_MAX: usize = 4 << 10;

pub struct Entry {
    pub line: u64,
    pub name: String,
    /// An attribute with several values is there several times.
    pub attributes: Values,
    pub has_members: bool,
    /// It changes the server's configuration or a container. Other changes are errors.
    pub is_change: bool,
}

/// How a group names one of its members.
pub enum Member<'a> {
    Name(&'a str),
    Uid(&'a str),
    /// The number of a POSIX group, which its members have as their primary group.
    Gid(&'a str),
}

impl Entry {
    pub fn texts(&self, attribute: &str) -> impl Iterator<Item = &str> {
        record::texts(&self.attributes, attribute)
    }

    pub fn has(&self, attribute: &str) -> bool {
        self.texts(attribute).next().is_some()
    }
}

/// The next entry, or `None` at the end of the file.
pub fn read(
    text: &mut Text,
    each_member: &mut dyn FnMut(Member),
) -> Result<Option<Entry>, FileError> {
    let mut entry: Option<Entry> = None;
    let mut bytes = 0;
    while let Some(line) = unfolded_line(text)? {
        if line.text.trim().is_empty() && entry.is_some() {
            break;
        }
        let ends_change = line.text.trim() == "-" && entry.as_ref().is_some_and(|it| it.is_change);
        if line.text.trim().is_empty() || line.text.starts_with(['#', '`']) || ends_change {
            continue;
        }
        let (name, value) = parse_line(&line)?;
        let is = |other: &str| name.eq_ignore_ascii_case(other);
        let Some(entry) = &mut entry else {
            if is("dn") {
                entry = Some(Entry {
                    line: line.number,
                    name: value.text().to_owned(),
                    attributes: Vec::new(),
                    has_members: false,
                    is_change: false,
                });
            } else {
                check_line_outside_entry(name, &value, line.number)?;
            }
            continue;
        };
        if is("dn") {
            let why = format!("the entry at line {} begins inside of another", line.number);
            return Err(FileError::new(why, "put an empty line before it"));
        } else if is("changetype") {
            entry.is_change = !value.text().eq_ignore_ascii_case("add");
        } else if is("member") || is("uniqueMember") {
            entry.has_members = true;
            each_member(Member::Name(value.text()));
        } else if is("memberUid") {
            entry.has_members = true;
            each_member(Member::Uid(value.text()));
        } else {
            bytes += name.len() + value.text().len() + 1;
            if bytes > RECORD_BYTES_MAX {
                return Err(FileError::too_long(entry.line));
            }
            entry.attributes.push((name.to_owned(), value));
        }
    }
    match entry {
        Some(entry)
            if entry.is_change && (entry.has_members || !is_infrastructure(&entry.name)) =>
        {
            Err(FileError::new(
                format!(
                    "the entry at line {} is a change, not an account",
                    entry.line
                ),
                "export the entries with slapcat, ldapsearch or ldifde",
            ))
        }
        entry => Ok(entry),
    }
}

/// Whether the name is that of a container, or of a part of the server's configuration.
fn is_infrastructure(name: &str) -> bool {
    let name = normalize(name);
    let is_container = matches!(name.lines().next(), Some("dc" | "o" | "ou"));
    is_container || name.ends_with("cn\nconfig") || name.ends_with("cn\nschema")
}

/// `ldapsearch` writes its result after the entries. With an error there, entries are missing.
fn check_line_outside_entry(name: &str, value: &Value, line: u64) -> Result<(), FileError> {
    match name {
        "result" if !value.text().starts_with("0 ") => Err(FileError::new(
            format!("line {line} says that the search did not return all entries"),
            "use slapcat, or let ldapsearch fetch pages: -E pr=500/noprompt",
        )),
        "version" | "search" | "result" | "ref" | "control" | "pagedresults" => Ok(()),
        _ => Err(FileError::new(
            format!("the entry at line {line} does not begin with `dn:`"),
            "is there an empty line inside of an entry?",
        )),
    }
}

fn unfolded_line(text: &mut Text) -> Result<Option<Line>, FileError> {
    let Some(mut line) = text.cut_line()? else {
        return Ok(None);
    };
    while !line.text.is_empty() && text.skip(b' ')? {
        if let Some(rest) = text.cut_line()?
            && line.text.len() <= VALUE_BYTES_MAX
        {
            line.text += &rest.text;
        }
    }
    line.is_cut = line.text.len() > VALUE_BYTES_MAX;
    Ok(Some(line))
}

fn parse_line(line: &Line) -> Result<(&str, Value), FileError> {
    let is_name = |name: &str| {
        name.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_.;=*".contains(&byte))
    };
    let Some((name, rest)) = line.text.split_once(':').filter(|(name, _)| is_name(name)) else {
        let why = format!("line {} is not LDIF", line.number);
        return Err(FileError::new(
            why,
            "each line has a name and a colon, or goes on from the line before after one space",
        ));
    };
    // Active Directory gives the members of a large group in parts: member;range=0-1499
    let name = name.split_once(";range=").map_or(name, |(name, _)| name);
    let value = if line.is_cut {
        Value::Unusable("is too long")
    } else if let Some(encoded) = rest.strip_prefix(':') {
        match STANDARD.decode(encoded.trim()) {
            Ok(bytes) => from_bytes(name, &bytes),
            Err(_) => Value::Unusable("is not valid base64"),
        }
    } else if rest.starts_with('<') {
        Value::Unusable("is a URL, which is not fetched")
    } else {
        Value::from_text(rest)
    };
    Ok((name, value))
}

/// The value of an attribute that the file has encoded.
pub fn from_bytes(name: &str, bytes: &[u8]) -> Value {
    if name.eq_ignore_ascii_case(GUID)
        && let Some(guid) = format_guid(bytes)
    {
        return Value::Text(guid);
    }
    str::from_utf8(bytes).map_or(Value::Unusable("is binary, not text"), Value::from_text)
}
