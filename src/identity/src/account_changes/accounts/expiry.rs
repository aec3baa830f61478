//! Expiry: reads and checks the date on which an account is disabled by itself.

use sojourn_base::clock::{Millis, parse_deadline};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::Expiry;

/// Reads a date, a time in RFC 3339, or `never`, which an empty text also means. An account works
/// through the whole day of a date, in UTC.
///
/// # Errors
/// `Invalid` for the field `expires_at`.
pub fn parse_expiry(text: &str) -> Result<Expiry> {
    match text.trim() {
        "" | "never" => Ok(Expiry::Never),
        text => parse_deadline(text)
            .map(Expiry::At)
            .ok_or_else(|| invalid(text!("refusal-expiry-malformed"))),
    }
}

/// Checks that this expiry date has not passed.
pub(crate) fn check_expiry_date(log: &dyn ReplicatedLog, date: Millis) -> Result<()> {
    if date <= log.to_date(log.now()) {
        return Err(invalid(text!("refusal-expiry-past")));
    }
    Ok(())
}

fn invalid(message: Text) -> Error {
    Error::Invalid {
        field: "expires_at",
        message,
    }
}
