//! Check: applies the rules for addresses, names, ids and hashes to one row of an import.
//!
//! Messages never quote an address or a name: in a file with a wrong header, it may be a password.

use sojourn_access::MACHINE_PREFIX;
use sojourn_base::clock::Millis;
use sojourn_base::config::group_name_error;
use sojourn_base::error::{Error, Hinted};
use sojourn_passwords::ImportedHash;
use sojourn_store::state::{Expiry, LanguageEdit, UserEdit};

use super::{AccountImport, ImportOptions, ImportRow, Interface, RejectedRow};
use crate::email::invitation_epoch::is_epoch_owner;
use crate::local::uuid_v7::new_uuid;
use crate::users::email_address::normalize_email;
use crate::users::username::normalize_username;

/// The longest imported id, in bytes.
const ID_MAX: usize = 64;
/// How far in the future `created_at` may be, because clocks differ.
const CLOCK_SKEW_MS: Millis = 24 * 3_600 * 1_000;

/// A row whose texts have their stored spelling.
pub(super) struct CheckedRow {
    pub line: u64,
    /// That of the file, or a new one.
    pub id: String,
    pub is_id_generated: bool,
    /// Empty only if the user name stands for it.
    pub email: String,
    /// The fields that the row has a text for, and its empty attributes.
    pub edit: UserEdit,
    /// Why the row's user name was left out, if it is not valid here.
    pub username_error: Option<String>,
    /// Whether the file has a column for groups.
    pub knows_groups: bool,
    pub hash: Option<ImportedHash>,
    pub created_at: Millis,
    pub disabled: Option<bool>,
    pub verified: bool,
}

impl AccountImport {
    pub(super) fn check_or_reject(
        &self,
        row: ImportRow,
        options: &ImportOptions,
    ) -> Result<CheckedRow, RejectedRow> {
        let line = row.line;
        let email = row.email.clone();
        self.check_row(row, options).map_err(|why| RejectedRow {
            line,
            why,
            email: normalize_email(&email).unwrap_or_default(),
        })
    }

    /// Checks a row. The error is for the operator.
    fn check_row(&self, row: ImportRow, options: &ImportOptions) -> Result<CheckedRow, String> {
        let email = match row.email.as_str() {
            "" if options.adds_no_accounts && !row.username.is_empty() => String::new(),
            "" => return Err("`email` is missing".into()),
            email => normalize_email(email).map_err(|e| e.to_string())?,
        };
        let hash = row.password.map(|hash| hash.read()).transpose();
        let hash = hash
            .map_err(|why| describe_hash_error(why, options.interface))?
            .flatten();
        let knows_groups = row.groups.is_some();
        let groups = row.groups.unwrap_or_default();
        groups
            .iter()
            .try_for_each(|group| check_group(group, options.interface))?;
        let given = |text: String| Some(text).filter(|text| !text.is_empty());
        // a user name is optional, unless it is all that names the account
        let username_error = normalize_username(&row.username)
            .err()
            .filter(|_| !email.is_empty());
        let edit = self.accounts.normalize_edit(UserEdit {
            first_name: given(row.first_name),
            last_name: given(row.last_name),
            username: given(row.username).filter(|_| username_error.is_none()),
            attributes: row.attributes,
            add_groups: groups,
            remove_groups: Vec::new(),
            expiry: row.expires_at.map(Expiry::At),
            language: given(row.language).map(LanguageEdit::Set),
        });
        let edit = edit.map_err(describe_error)?;
        let now = self.log.now();
        let created_at = row.created_at.unwrap_or(now);
        if !(0..=now.saturating_add(CLOCK_SKEW_MS)).contains(&created_at) {
            return Err("`created_at` is before 1970 or in the future".into());
        }
        check_id(&row.id)?;
        Ok(CheckedRow {
            line: row.line,
            is_id_generated: row.id.is_empty(),
            id: given(row.id).unwrap_or_else(|| new_uuid(self.log.now())),
            email,
            edit,
            username_error: username_error.map(|error| error.to_string()),
            knows_groups,
            hash,
            created_at,
            disabled: row.disabled,
            verified: options.verifies_addresses || row.verified != Some(false),
        })
    }
}

fn describe_error(error: Error) -> String {
    match error {
        Error::Invalid { field, message } => format!("`{field}`: {message}"),
        other => other.to_string(),
    }
}

/// The console has no fields for the schemes and parameters of hashes.
fn describe_hash_error(why: String, interface: Interface) -> String {
    match interface {
        Interface::Command => why,
        Interface::Console => format!(
            "{}; hint: leave out the column with passwords and invite these people, or run \
             `sojourn user import`, which has options for hashes",
            Hinted::parse(why).message
        ),
    }
}

fn check_group(name: &str, interface: Interface) -> Result<(), String> {
    let Some(why) = group_name_error(name) else {
        return Ok(());
    };
    let hint = interface.choose(
        format!("--rename-group '{name:.100}=NAME' gives it another name"),
        format!("give `{name:.100}` another name under Group names"),
    );
    Err(format!("{why}; hint: {hint}"))
}

fn check_id(id: &str) -> Result<(), String> {
    if id.len() > ID_MAX || !id.bytes().all(|b| b.is_ascii_graphic()) {
        return Err(format!(
            "`id` must have at most {ID_MAX} ASCII characters and no spaces"
        ));
    }
    if id == "token" || id.starts_with("token:") || is_epoch_owner(id) {
        return Err(
            "`id` must not be `token`, nor begin with `token:` or `invitation:`".to_owned(),
        );
    }
    if id.starts_with(MACHINE_PREFIX) {
        return Err(format!(
            "`id` must not begin with `{MACHINE_PREFIX}`, by which services know service accounts"
        ));
    }
    Ok(())
}
