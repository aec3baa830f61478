//! Plan: compares the rows of an import with the accounts, and decides what to do for each.
//!
//! A dry run and a real import make the same plans. SQLite checks again what must be unique, when
//! the log applies them.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, RandomState};
use std::io;

use sojourn_base::clock::format_rfc3339;
use sojourn_base::limits;
use sojourn_passwords::{ImportedHash, scheme_name};
use sojourn_store::state::{Expiry, User, UserEdit, UserRow, Users};

use super::check::CheckedRow;
use super::{ImportOptions, Interface, RejectedRow};
use crate::permission::{Permission, is_privileged};
use crate::users::person_name::is_in_family_first_script;
use crate::users::user_store::app_invitation::can_sign_in;
use crate::users::user_store::changes::too_many_groups_error;
use crate::users::username::derive_usernames;

/// The addresses, ids and user names in the earlier rows of a file. It keeps only hashes, so that a
/// million rows need some megabytes.
#[derive(Default)]
pub struct EarlierRows {
    hasher: RandomState,
    hashes: HashSet<u64>,
}

/// What must be unique in a file.
#[derive(Clone, Copy, Hash)]
enum Unique<'a> {
    Email(&'a str),
    /// The address of a row that disables its account.
    DisabledEmail(&'a str),
    Id(&'a str),
    /// An id in lower case, which no other row may have as its user name.
    IdAsName(&'a str),
    Username(&'a str),
}

impl EarlierRows {
    fn contains(&self, value: Unique<'_>) -> bool {
        self.hashes.contains(&self.hasher.hash_one(value))
    }

    fn insert(&mut self, value: Unique<'_>) {
        self.hashes.insert(self.hasher.hash_one(value));
    }
}

#[derive(PartialEq, Eq)]
pub(super) enum Step {
    Add,
    Change {
        edit: UserEdit,
        disables: bool,
        verifies: bool,
    },
    Keep,
}

/// What to do for one row.
pub(super) struct Plan {
    pub line: u64,
    pub step: Step,
    /// The user afterwards.
    pub user: User,
    pub is_id_generated: bool,
    /// A password for an account that has none. It becomes `password_hash`, which takes time.
    pub new_hash: Option<ImportedHash>,
    pub password_hash: String,
    /// The scheme of the user's password afterwards.
    pub password_scheme: &'static str,
    /// Whether the user has no way to sign in afterwards.
    pub is_locked_out: bool,
    pub changes: Vec<String>,
    pub left_alone: Vec<String>,
}

impl Plan {
    /// A plan that leaves an account as it is.
    fn keep(line: u64, stored: &UserRow) -> Self {
        Self {
            line,
            step: Step::Keep,
            user: User::clone(&stored.user),
            is_id_generated: false,
            new_hash: None,
            password_hash: String::new(),
            password_scheme: scheme_name(&stored.password_hash),
            is_locked_out: false,
            changes: Vec::new(),
            left_alone: Vec::new(),
        }
    }

    fn leaving(mut self, what: impl Into<String>) -> Self {
        self.left_alone.push(what.into());
        self
    }
}

/// Why a row has no plan.
enum Refusal {
    /// It breaks this rule.
    Row(String),
    Database(io::Error),
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Self {
        Self::Database(error)
    }
}

fn refuse<T>(why: impl Into<String>) -> Result<T, Refusal> {
    Err(Refusal::Row(why.into()))
}

pub(super) struct Planner {
    pub options: ImportOptions,
    pub earlier: EarlierRows,
}

impl Planner {
    /// The plans for the rows, and the rows that are refused.
    pub fn plan_all(
        &mut self,
        users: &Users,
        rows: Vec<Result<CheckedRow, RejectedRow>>,
    ) -> io::Result<(Vec<Plan>, Vec<RejectedRow>)> {
        let mut plans = Vec::new();
        let mut refused = Vec::new();
        let disabling_lines = self.find_disabling_lines(&rows);
        for row in rows {
            let row = match row {
                Ok(row) => row,
                Err(rejected) => {
                    refused.push(rejected);
                    continue;
                }
            };
            let line = row.line;
            let email = row.email.clone();
            let planned = match disabling_lines.get(&email) {
                Some(other) if row.disabled != Some(true) => refuse(format!(
                    "line {other} disables the same address; hint: if the person is active, remove that line"
                )),
                Some(_) | None => self.plan(users, row),
            };
            match planned {
                Ok(plan) => plans.push(plan),
                Err(Refusal::Row(why)) => refused.push(RejectedRow { line, why, email }),
                Err(Refusal::Database(error)) => return Err(error),
            }
        }
        Ok((plans, refused))
    }

    /// The first line that disables each address. It wins over rows that leave the account active.
    fn find_disabling_lines(
        &self,
        rows: &[Result<CheckedRow, RejectedRow>],
    ) -> HashMap<String, u64> {
        if self.options.adds_no_accounts {
            return HashMap::new();
        }
        let disabling = rows
            .iter()
            .flatten()
            .filter(|row| row.disabled == Some(true));
        disabling
            .rev()
            .map(|row| (row.email.clone(), row.line))
            .collect()
    }

    fn advise_on_ids(&self) -> &'static str {
        self.options.interface.choose(
            "leave out the column with ids by --ignore",
            "leave out the column with ids under Columns",
        )
    }

    fn plan(&mut self, users: &Users, mut row: CheckedRow) -> Result<Plan, Refusal> {
        row.edit
            .add_groups
            .extend_from_slice(&self.options.add_groups);
        if self.options.adds_no_accounts {
            return self.plan_for_existing(users, row);
        }
        let is_first_to_disable =
            row.disabled == Some(true) && !self.earlier.contains(Unique::DisabledEmail(&row.email));
        if is_first_to_disable {
            self.earlier.insert(Unique::DisabledEmail(&row.email));
            if self.earlier.contains(Unique::Email(&row.email)) {
                return self.plan_late_disabling(users, row);
            }
        }
        self.check_repetition(&row)?;
        let by_id = if row.is_id_generated {
            None
        } else {
            users.peek(&row.id)?
        };
        let username_error = row.username_error.take();
        let mut plan = match (by_id, users.by_email(&row.email)?) {
            (Some(stored), holder) if stored.user.email != row.email => {
                let is_enabled =
                    !stored.user.disabled || holder.is_some_and(|it| !it.user.disabled);
                if row.disabled == Some(true) && is_enabled {
                    return refuse(format!(
                        "no account is disabled, because the row's id belongs to {}; hint: if it is the same person, \
                         run `sojourn user disable`; otherwise {}",
                        stored.user.email,
                        self.advise_on_ids()
                    ));
                }
                Plan::keep(row.line, &stored).leaving(format!(
                    "has the id of this row, so {} was left out; to add it, {}",
                    row.email,
                    self.advise_on_ids()
                ))
            }
            (_, Some(stored)) => self.plan_change(users, row, &stored)?,
            (_, None) => self.plan_addition(users, row)?,
        };
        if let Some(why) = username_error {
            plan = plan.leaving(format!("does not get the user name of the row: {why}"));
        }
        if !plan.user.username.is_empty() {
            self.earlier.insert(Unique::Username(&plan.user.username));
        }
        Ok(plan)
    }

    /// Disables the account that an earlier chunk of the file has left active, and takes nothing else from the row.
    fn plan_late_disabling(&self, users: &Users, mut row: CheckedRow) -> Result<Plan, Refusal> {
        row.edit = UserEdit::default();
        row.hash = None;
        row.knows_groups = false;
        let mut plan = match users.by_email(&row.email)? {
            Some(stored) => self.plan_change(users, row, &stored)?,
            // a dry run has not added the account
            None if self.options.is_dry_run => Plan {
                step: Step::Change {
                    edit: UserEdit::default(),
                    disables: true,
                    verifies: false,
                },
                changes: vec!["is disabled".into()],
                ..self.plan_addition(users, row)?
            },
            None => return refuse("an earlier row has the same address"),
        };
        if plan.step != Step::Keep {
            plan.changes
                .push("overrules an earlier row with the same address".into());
        }
        Ok(plan)
    }

    fn check_repetition(&mut self, row: &CheckedRow) -> Result<(), Refusal> {
        if self.earlier.contains(Unique::Email(&row.email)) {
            return refuse("an earlier row has the same address");
        }
        if !row.is_id_generated {
            if self.earlier.contains(Unique::Id(&row.id)) {
                if row.disabled == Some(true) {
                    return refuse(
                        "an earlier row has the same id, so this row disables nobody; hint: remove one of them",
                    );
                }
                return refuse("an earlier row has the same id");
            }
            self.earlier.insert(Unique::Id(&row.id));
            self.earlier
                .insert(Unique::IdAsName(&row.id.to_ascii_lowercase()));
        }
        self.earlier.insert(Unique::Email(&row.email));
        Ok(())
    }

    fn plan_for_existing(&self, users: &Users, mut row: CheckedRow) -> Result<Plan, Refusal> {
        let username = row.edit.username.take().unwrap_or_default();
        let stored = if row.email.is_empty() {
            users.by_username(&username)?
        } else {
            users.by_email(&row.email)?
        };
        match stored {
            Some(stored) => self.plan_change(users, row, &stored),
            None => refuse("there is no such account; hint: `sojourn user import` adds accounts"),
        }
    }

    fn plan_addition(&self, users: &Users, mut row: CheckedRow) -> Result<Plan, Refusal> {
        let as_name = row.id.to_ascii_lowercase();
        if !row.is_id_generated
            && (users.is_id_a_username(&row.id)?
                || self.earlier.contains(Unique::Username(&as_name)))
        {
            let hint = self.advise_on_ids();
            return refuse(format!(
                "`id` is the user name of another account; hint: {hint}"
            ));
        }
        let user = User {
            id: row.id,
            email: row.email,
            created_at: row.created_at,
            approved: true,
            verified: row.verified,
            disabled: row.disabled == Some(true),
            ..User::default()
        };
        let mut left_alone = Vec::new();
        row.edit.username =
            self.choose_username(users, &user, row.edit.username, &mut left_alone)?;
        Ok(Plan {
            line: row.line,
            step: Step::Add,
            user: apply_edit(&row.edit, user)?,
            is_id_generated: row.is_id_generated,
            password_hash: String::new(),
            password_scheme: row.hash.as_ref().map_or("", ImportedHash::scheme_name),
            is_locked_out: row.hash.is_none(),
            new_hash: row.hash,
            changes: Vec::new(),
            left_alone,
        })
    }

    /// The new user name of a user; `None` if it stays as it is.
    fn choose_username(
        &self,
        users: &Users,
        user: &User,
        wanted: Option<String>,
        left_alone: &mut Vec<String>,
    ) -> Result<Option<String>, Refusal> {
        if let Some(name) = &wanted {
            if *name == user.username {
                return Ok(None);
            }
            if self.is_free(users, name, user)? {
                return Ok(wanted);
            }
            if !self.options.derives_usernames {
                return refuse(describe_taken_name(users, name, self.options.interface)?);
            }
            left_alone.push(format!("does not get the user name {name}, which is taken"));
        }
        if !self.options.derives_usernames || !user.username.is_empty() {
            return Ok(None);
        }
        for name in derive_usernames(&user.email) {
            if self.is_free(users, &name, user)? {
                return Ok(Some(name));
            }
        }
        left_alone.push("gets no user name, because all for this address are taken".into());
        Ok(None)
    }

    fn is_free(&self, users: &Users, name: &str, user: &User) -> io::Result<bool> {
        let is_in_file = self.earlier.contains(Unique::Username(name))
            || !name.eq_ignore_ascii_case(&user.id)
                && self.earlier.contains(Unique::IdAsName(name));
        Ok(!is_in_file && users.is_username_free_for(name, &user.id)?)
    }

    fn plan_change(
        &self,
        users: &Users,
        row: CheckedRow,
        stored: &UserRow,
    ) -> Result<Plan, Refusal> {
        let before = &*stored.user;
        let mut plan = Plan::keep(row.line, stored);
        let has_same_id = row.id == before.id;
        let disables =
            row.disabled == Some(true) && (!before.disabled || before.is_provisionally_disabled());
        if before.verified && !row.verified && !has_same_id {
            let verify = self
                .options
                .interface
                .choose("add --email-verified", "mark the row as verified");
            let removals = self.find_removals(&row, before, &mut Vec::new());
            if disables || !removals.remove_groups.is_empty() {
                return refuse(format!(
                    "the account is neither changed nor disabled, because the row's address is not verified and may be \
                     a stranger's; hint: if it is the same person, {verify}, or run `sojourn user disable` \
                     or `sojourn user groups`"
                ));
            }
            return Ok(plan.leaving(format!(
                "is neither changed nor disabled, because the row's address is not verified and may be a stranger's; \
                 if it is the same person, {verify}"
)));
        }
        let mut edit = self.find_removals(&row, before, &mut plan.left_alone);
        if row.disabled == Some(false) && before.disabled {
            plan = plan.leaving("stays disabled; `sojourn user enable` enables it");
        }
        // a row without an address names the account by its user name
        let is_same_person = before.verified || has_same_id || row.email.is_empty();
        let verifies = has_same_id && row.verified && !before.verified;
        if is_same_person {
            if !has_same_id && !row.is_id_generated {
                plan = plan.leaving("has another ID, and keeps it");
            }
            let can_sign_in = can_sign_in(users, stored)?;
            let mut hash = row.hash;
            // many programs never verify addresses, and their files cannot say so
            if is_privileged(before) && !has_same_id && !can_sign_in && hash.take().is_some() {
                let invite = self.options.interface.choose("--invite", "an invitation");
                plan = plan.leaving(format!(
                    "is an admin or has another role, and gets no password from a file; {invite} lets them choose one"
                ));
            }
            plan = plan_password(plan, hash, stored, can_sign_in);
            add_differences(&mut edit, &row.edit, before);
            if Permission::Manage.is_held_by(before) && edit.expiry.take().is_some() {
                plan = plan.leaving("is an admin, and gets no expiry date");
            }
            edit.username =
                self.choose_username(users, before, row.edit.username, &mut plan.left_alone)?;
        } else {
            plan = plan.leaving(
                "gets nothing, because its address is not verified and may be a stranger's; `sojourn user approve EMAIL \
                 --email-verified` verifies it",
            );
        }
        plan.changes = describe_edit(&edit);
        plan.changes
            .extend(plan.new_hash.is_some().then(|| "gets a password".into()));
        plan.changes
            .extend(verifies.then(|| "address is verified".into()));
        plan.changes.extend(disables.then(|| "is disabled".into()));
        if plan.changes.is_empty() {
            return Ok(plan);
        }
        plan.user = apply_edit(&edit, plan.user)?;
        plan.user.disabled |= disables;
        plan.user.verified |= verifies;
        plan.step = Step::Change {
            edit,
            disables,
            verifies,
        };
        Ok(plan)
    }

    /// The edit that removes what the operator wants removed. Says what else the row lacks.
    fn find_removals(
        &self,
        row: &CheckedRow,
        user: &User,
        left_alone: &mut Vec<String>,
    ) -> UserEdit {
        let unless = self
            .options
            .interface
            .choose(", unless you add --replace", "");
        let mut edit = UserEdit::default();
        for group in &user.groups {
            // a provider gives those with a colon
            let is_missing =
                row.knows_groups && !row.edit.add_groups.contains(group) && !group.contains(':');
            if self.options.remove_groups.contains(group) || is_missing && self.options.replaces {
                edit.remove_groups.push(group.clone());
            } else if is_missing {
                left_alone.push(format!("stays in {group}{unless}"));
            }
        }
        for name in user.attributes.keys() {
            if row
                .edit
                .attributes
                .get(name)
                .is_none_or(|text| !text.is_empty())
            {
                continue;
            }
            if self.options.replaces {
                edit.attributes.insert(name.clone(), String::new());
            } else {
                left_alone.push(format!("keeps its {name}{unless}"));
            }
        }
        edit
    }
}

/// Why a row cannot have this user name. If its owner was deleted, names the id that gets it back.
fn describe_taken_name(users: &Users, name: &str, interface: Interface) -> io::Result<String> {
    const WHY: &str = "the user name is or was another person's";
    let hint = interface.choose(
        "change it, or let --derive-usernames choose one",
        "change it in the file, or leave out its column",
    );
    Ok(match users.username_owner(name)? {
        Some(id) if users.peek(&id)?.is_none() => format!(
            "{WHY}: it is reserved for the deleted account with the id {id}; hint: if this is the same person, delete \
             their new account if there is one, and import them with {id} in a column `id`; otherwise {hint}"
        ),
        _ => format!("{WHY}; hint: {hint}"),
    })
}

/// Gives the password of the row to an account that has no way to sign in.
fn plan_password(
    plan: Plan,
    hash: Option<ImportedHash>,
    stored: &UserRow,
    can_sign_in: bool,
) -> Plan {
    match hash {
        None => Plan {
            is_locked_out: !can_sign_in,
            ..plan
        },
        Some(hash) if !can_sign_in => Plan {
            password_scheme: hash.scheme_name(),
            new_hash: Some(hash),
            ..plan
        },
        Some(hash) if hash.is_stored_as(&stored.password_hash) => plan,
        Some(_) => plan.leaving("keeps its password"),
    }
}

/// Adds to `edit` the names, attributes and groups of `wanted` that the user lacks.
fn add_differences(edit: &mut UserEdit, wanted: &UserEdit, user: &User) {
    edit.first_name = wanted
        .first_name
        .clone()
        .filter(|name| *name != user.profile.first_name);
    // a name that was not split already contains the last name
    let is_whole_name = wanted
        .first_name
        .as_deref()
        .is_some_and(is_in_family_first_script);
    edit.last_name = wanted
        .last_name
        .clone()
        .or_else(|| is_whole_name.then(String::new))
        .filter(|name| *name != user.profile.last_name);
    edit.expiry = wanted
        .expiry
        .filter(|expiry| expiry.date() != user.expires_at);
    edit.language = wanted
        .language
        .clone()
        .filter(|language| !user.has_chosen_language && language.tag() != user.language);
    for (name, text) in &wanted.attributes {
        if !text.is_empty() && user.attributes.get(name) != Some(text) {
            edit.attributes.insert(name.clone(), text.clone());
        }
    }
    for group in &wanted.add_groups {
        if !user.groups.contains(group) && !edit.add_groups.contains(group) {
            edit.add_groups.push(group.clone());
        }
    }
}

fn apply_edit(edit: &UserEdit, user: User) -> Result<User, Refusal> {
    let user = edit.apply(user);
    if user.groups.len() > limits::GROUPS_MAX {
        return refuse(too_many_groups_error().to_string());
    }
    Ok(user)
}

fn describe_edit(edit: &UserEdit) -> Vec<String> {
    let UserEdit {
        first_name,
        last_name,
        username,
        attributes,
        add_groups,
        remove_groups,
        expiry,
        language,
    } = edit;
    let mut changes = Vec::new();
    changes.extend(
        first_name
            .iter()
            .map(|name| format!("first name is {name}")),
    );
    changes.extend(last_name.iter().map(|name| match name.as_str() {
        "" => "loses its last name".to_owned(),
        name => format!("last name is {name}"),
    }));
    changes.extend(username.iter().map(|name| format!("user name is {name}")));
    changes.extend(attributes.iter().map(|(name, text)| match text.as_str() {
        "" => format!("loses its {name}"),
        text => format!("{name} is {text}"),
    }));
    changes.extend(add_groups.iter().map(|group| format!("joins {group}")));
    changes.extend(remove_groups.iter().map(|group| format!("leaves {group}")));
    changes.extend(
        language
            .iter()
            .map(|it| format!("language is {}", it.tag())),
    );
    let date = expiry.and_then(Expiry::date).map(format_rfc3339);
    changes.extend(date.map(|date| format!("expires on {date:.10}")));
    changes
}
