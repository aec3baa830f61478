//! Typed place: reads the host and path that an admin has typed into a form, or pasted from a browser.

use percent_encoding::percent_decode_str;
use sojourn_base::config::Target;
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::invalid_setting;

const EXAMPLES: &str = "wiki.example.com, wiki.example.com/admin or *.example.com";

/// # Errors
/// `Invalid` for `field`.
pub(super) fn read_place(field: &'static str, typed: &str) -> Result<Target> {
    let invalid = |message: String| Error::Invalid {
        field,
        message: message.into(),
    };
    let decoded = percent_decode_str(typed).decode_utf8();
    // rules cannot tell an encoded slash from a real one
    let Some(place) = decoded.ok().filter(|place| {
        place.matches('/').count() == typed.matches('/').count() && !place.contains('%')
    }) else {
        let message = "No rule can name this path, because apps may decode it in different ways.";
        return Err(invalid(message.to_owned()));
    };
    Target::parse(&place).map_err(|problem| {
        let without_scheme = place.split_once("://").map_or(&*place, |(_, rest)| rest);
        match without_scheme.split('/').next().unwrap_or_default() {
            "" => invalid(format!("Begin with a host, as in {EXAMPLES}.")),
            host if Target::parse(host).is_err() => invalid(format!(
                "“{host}” is not a host. Enter one like {EXAMPLES}."
            )),
            _ => invalid_setting(field, problem),
        }
    })
}
