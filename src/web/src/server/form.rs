//! Forms: strict parsing of URL-encoded bodies and query strings.
//!
//! Browsers send well-formed fields, once each. Duplicate fields, bad encoding and text that is not
//! UTF-8 are refused, because another program could read them differently. Only a name that ends in
//! `[]` may repeat, for lists of checkboxes, and one that a protocol defines so. Deliberately
//! unsupported: `;` between fields, other character sets.

use sojourn_base::error::{Error, Result};
use sojourn_base::text::Text;

/// Maximum number of fields in a form.
const FIELDS_MAX: usize = 64;
/// Maximum number of values in all lists of a form.
const LISTED_MAX: usize = 2_000;

/// The fields of a form by name. It may contain passwords and therefore has no `Debug`.
#[derive(Clone, Default)]
pub struct Form(Vec<(String, String)>);

impl Form {
    /// Parses `application/x-www-form-urlencoded` (WHATWG URL, section 5.1).
    ///
    /// # Errors
    /// `BadRequest` with a sentence that names the problem and the field.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        Self::parse_with_repeatable(bytes, &[])
    }

    /// Like [`Form::parse`], but fields with these names may repeat. Empty ones are left out.
    pub(crate) fn parse_with_repeatable(bytes: &[u8], repeatable: &[&str]) -> Result<Self> {
        let mut fields: Vec<(String, String)> = Vec::new();
        let mut listed = Vec::new();
        for pair in bytes.split(|b| *b == b'&').filter(|pair| !pair.is_empty()) {
            let separator = pair.iter().position(|b| *b == b'=').unwrap_or(pair.len());
            let name = decode_field(&pair[..separator])?;
            let value = decode_field(pair.get(separator + 1..).unwrap_or_default())?;
            if name.contains('\0') {
                return Err(bad_request("A field name contains a NUL character."));
            }
            if name.ends_with("[]") {
                if listed.len() == LISTED_MAX {
                    return Err(bad_request("The form has too many fields."));
                }
                listed.push((name, value));
                continue;
            }
            let may_repeat = repeatable.contains(&name.as_str());
            if may_repeat && value.is_empty() {
                continue;
            }
            if !may_repeat && fields.iter().any(|(n, _)| *n == name) {
                return Err(Error::BadRequest(
                    format!(
                        "The field `{}` is sent more than once.",
                        truncate_name(&name)
                    )
                    .into(),
                ));
            }
            if fields.len() == FIELDS_MAX {
                return Err(bad_request("The form has too many fields."));
            }
            fields.push((name, value));
        }
        fields.append(&mut listed);
        Ok(Self(fields))
    }

    /// A text field; empty if absent.
    ///
    /// # Errors
    /// `BadRequest` if it contains NUL: no text does, and some programs stop reading there.
    pub fn text(&self, name: &str) -> Result<&str> {
        let value = self.raw(name);
        if value.contains('\0') {
            return Err(nul_error(name));
        }
        Ok(value)
    }

    /// A field as sent, for passwords and tokens, which may contain anything; empty if absent.
    pub fn raw(&self, name: &str) -> &str {
        self.0
            .iter()
            .find(|(n, _)| n == name)
            .map_or("", |(_, value)| value)
    }

    /// The values of the fields `NAME[]`, except empty ones.
    ///
    /// # Errors
    /// As for [`Form::text`].
    pub fn list(&self, name: &str) -> Result<Vec<&str>> {
        let fields = self.0.iter();
        let fields =
            fields.filter(|(n, value)| n.strip_suffix("[]") == Some(name) && !value.is_empty());
        let values: Vec<&str> = fields.map(|(_, value)| value.as_str()).collect();
        if values.iter().any(|value| value.contains('\0')) {
            return Err(nul_error(name));
        }
        Ok(values)
    }

    /// Like [`Form::list`].
    ///
    /// # Errors
    /// As for [`Form::text`].
    pub fn owned_list(&self, name: &str) -> Result<Vec<String>> {
        Ok(self.list(name)?.into_iter().map(str::to_owned).collect())
    }

    /// Whether a checkbox was checked.
    pub fn is_checked(&self, name: &str) -> bool {
        is_checked_value(self.raw(name))
    }

    /// Whether the field was sent.
    pub fn has_field(&self, name: &str) -> bool {
        self.0.iter().any(|(n, _)| n == name)
    }

    /// All fields, as sent.
    pub fn into_fields(self) -> Vec<(String, String)> {
        self.0
    }
}

/// Whether the value means "checked": anything but a word for no.
pub(crate) fn is_checked_value(value: &str) -> bool {
    !matches!(value, "" | "0" | "false" | "off" | "no")
}

/// The error for NUL in a text field.
pub(crate) fn nul_error(name: &str) -> Error {
    Error::BadRequest(
        format!(
            "The field `{}` contains a NUL character.",
            truncate_name(name)
        )
        .into(),
    )
}

/// A field name from a client, shortened for an error message.
pub(crate) fn truncate_name(name: &str) -> String {
    name.chars().filter(|c| !c.is_control()).take(40).collect()
}

fn bad_request(message: impl Into<Text>) -> Error {
    Error::BadRequest(message.into())
}

fn decode_field(part: &[u8]) -> Result<String> {
    let bytes = percent_decode(part, PlusSign::IsSpace)
        .ok_or_else(|| bad_request("The form is not encoded correctly."))?;
    String::from_utf8(bytes).map_err(|_| bad_request("The form is not in UTF-8."))
}

/// The meaning of `+`: a space in forms, itself in paths.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PlusSign {
    IsSpace,
    IsPlus,
}

/// Decodes percent-encoding once; `None` if a `%` is not followed by two hexadecimal digits.
pub(crate) fn percent_decode(text: &[u8], plus: PlusSign) -> Option<Vec<u8>> {
    let mut out = Vec::with_capacity(text.len());
    let mut rest = text.iter();
    while let Some(byte) = rest.next() {
        out.push(match byte {
            b'+' if plus == PlusSign::IsSpace => b' ',
            b'%' => parse_hex_digit(rest.next()?)? * 16 + parse_hex_digit(rest.next()?)?,
            other => *other,
        });
    }
    Some(out)
}

fn parse_hex_digit(byte: &u8) -> Option<u8> {
    char::from(*byte)
        .to_digit(16)
        .and_then(|d| u8::try_from(d).ok())
}

#[cfg(test)]
mod tests;
