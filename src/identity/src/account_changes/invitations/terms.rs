//! Terms: what the account of an invited person gets, and what a repeated invitation keeps of that.
//!
//! Operators repeat an invitation because its email did not arrive, or its link has expired. That must not make
//! a contractor's account permanent, so only someone who names a term changes it.

use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::error::{Error, Result};
use sojourn_base::locale::Locale;
use sojourn_store::state::Expiry;

/// What the account of an invited person gets. `None` and an empty list mean that the term is not given.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InvitationTerms {
    pub makes_admin: bool,
    pub expiry: Option<Expiry>,
    pub groups: Vec<String>,
    /// The invitation has this language, too.
    pub language: Option<Locale>,
}

impl InvitationTerms {
    /// Takes the terms that are not given from the `earlier` invitation, but never the admin role.
    ///
    /// # Errors
    /// `Invalid` if the earlier expiry date is not after `now`, or if an admin would get it.
    pub(super) fn complete(&self, earlier: &Self, now: Millis) -> Result<Self> {
        if let (None, Some(Expiry::At(date))) = (self.expiry, earlier.expiry) {
            if self.makes_admin {
                let hint = "admins cannot expire, so withdraw that invitation first";
                return Err(kept_date_error(date, hint));
            }
            if date <= now {
                let hint = "that time has passed, so give a new date";
                return Err(kept_date_error(date, hint));
            }
        }
        let groups = if self.groups.is_empty() {
            &earlier.groups
        } else {
            &self.groups
        };
        Ok(Self {
            makes_admin: self.makes_admin,
            expiry: self.expiry.or(earlier.expiry),
            groups: groups.clone(),
            language: self.language.or(earlier.language),
        })
    }
}

fn kept_date_error(date: Millis, hint: &str) -> Error {
    let message = format!(
        "the earlier invitation for this email address limits the account until {}\nhint: {hint}",
        format_rfc3339(date)
    );
    // not `expires_at`, because in a list of addresses the others can still be invited
    Error::Invalid {
        field: "email",
        message: message.into(),
    }
}
