//! Account: builds the import row of one record, as the plan says.
//!
//! A value that cannot be understood rejects the row. Whether addresses, names and hashes are
//! valid is for the node to say.

use std::collections::BTreeSet;

use sojourn_base::locale::Locale;
use sojourn_identity::{ImportRow, split_full_name};
use sojourn_passwords::ExportedHash;
use unicode_normalization::UnicodeNormalization;

use super::column_names::{Field, Meaning, quote, without_position};
use super::person_names::{is_address, split_mailbox};
use super::plan::Plan;
use super::record::{Value, Values, trim};
use super::status::{self, Status, is_no_password};
use super::survey::Column;
use super::{DateOrder, dates, group_lists};

/// The row for these values with remarks on it, or why there is none.
pub fn build(plan: &Plan, values: Values) -> Result<(ImportRow, Vec<String>), String> {
    let mut cells = Vec::with_capacity(values.len());
    for (name, value) in values {
        let index = plan
            .survey
            .indexes
            .get(&name)
            .ok_or("the file has changed")?;
        let column = &plan.survey.columns[*index];
        match column.meaning {
            // `unsafe_passwords` reads these, also in forms that no other field takes
            Meaning::Field { field, .. } if field.is_safeguard() => {}
            Meaning::Field { field, rank } => cells.push((rank, field, column, value)),
            Meaning::Unknown if !value.is_empty() => {
                let hint = plan.hint_for_unknown(&[column]);
                return Err(format!("unknown column {}; hint: {hint}", quote(&name)));
            }
            // hashes that cannot be imported are left out, but their locks still apply
            Meaning::Unused if has_lock(plan, column, &value) => {
                cells.push((usize::MAX, Field::PasswordHash, column, value));
            }
            Meaning::Unknown | Meaning::Unused => {}
        }
    }
    for column in &plan.survey.columns {
        if let Meaning::Field { field, rank } = column.meaning
            && let Some(value) = value_if_missing(plan, field, column)
            && !cells.iter().any(|(_, other, ..)| *other == field)
        {
            cells.push((rank, field, column, value));
        }
    }
    cells.sort_by_key(|(rank, ..)| *rank);
    let mut account = Account::new(plan);
    let mut previous = "";
    for (_, field, column, value) in cells {
        let is_list = matches!(&value, Value::List(items) if items.len() > 1);
        if (is_list || column.name == previous) && field != Field::Groups {
            let name = quote(&column.name);
            account.remark(format!(
                "with several values in {name}; only the first is imported"
            ));
        }
        previous = &column.name;
        let result = account.add(field, column, value);
        result.map_err(|why| format!("{} {why}", quote(&column.name)))?;
    }
    account.into_row()
}

/// The email address of a record, even if it is rejected; empty if it has none.
pub fn find_email(plan: &Plan, values: &[(String, Value)]) -> String {
    let address = values.iter().find_map(|(name, value)| {
        let column = &plan.survey.columns[*plan.survey.indexes.get(name)?];
        let is_email = column.meaning.field() == Some(Field::Email) && is_address(value.text());
        is_email.then(|| value.text())
    });
    address.unwrap_or_default().to_owned()
}

fn has_lock(plan: &Plan, column: &Column, value: &Value) -> bool {
    status::is_locked_hash(value.text(), plan.options)
        && !plan.options.only_names
        && Meaning::in_table(without_position(&column.name), None, plan.options)
            .and_then(Meaning::field)
            == Some(Field::PasswordHash)
}

/// What a record says by lacking a member that other records have.
fn value_if_missing(plan: &Plan, field: Field, column: &Column) -> Option<Value> {
    match field {
        // directories store a status only for some people
        Field::Enabled if column.seen.filled > 0 && !plan.is_ldif() => Some(Value::Boolean(false)),
        Field::Verified | Field::VerifiedAt => Some(Value::Empty),
        Field::Status if !plan.is_export() => Some(Value::Empty),
        _ => None,
    }
}

/// A row, and the parts that go into it only when all cells are known.
struct Account<'a> {
    plan: &'a Plan<'a>,
    row: ImportRow,
    whole_name: String,
    hash: String,
    salt: String,
    /// Each continues the words "3 records".
    remarks: Vec<String>,
}

impl<'a> Account<'a> {
    fn new(plan: &'a Plan) -> Self {
        let mut row = ImportRow::default();
        for column in &plan.survey.columns {
            if let Some(field @ Field::Attribute(_)) = column.meaning.field() {
                row.attributes
                    .insert(field.name(plan.options).to_owned(), String::new());
            }
        }
        Self {
            plan,
            row,
            whole_name: String::new(),
            hash: String::new(),
            salt: String::new(),
            remarks: Vec::new(),
        }
    }

    fn remark(&mut self, remark: String) {
        if !self.remarks.contains(&remark) {
            self.remarks.push(remark);
        }
    }

    /// Takes in one cell. The error follows the name of the column.
    fn add(&mut self, field: Field, column: &Column, value: Value) -> Result<(), String> {
        match (&value, field) {
            (Value::Unusable(why), _) => return Err((*why).to_owned()),
            (Value::Hash(hash), Field::PasswordHash) => {
                self.row.password.get_or_insert_with(|| hash.clone());
            }
            (Value::Hash(_), _) => return Err("is a password hash".to_owned()),
            (Value::Boolean(_), _) if !field.takes_yes_no() => {
                return Err("must be text".to_owned());
            }
            (Value::List(items), _)
                if items.len() > 1 && field != Field::Groups && !self.plan.is_export() =>
            {
                return Err("must be text, not a list".to_owned());
            }
            _ => {}
        }
        let text = value.text();
        match field {
            Field::Id => fill(&mut self.row.id, undamaged(text)?),
            Field::Email => fill(&mut self.row.email, text),
            Field::Username => fill(&mut self.row.username, &composed(undamaged(text)?)),
            Field::Name => fill(&mut self.whole_name, &composed(text)),
            Field::FirstName => fill(&mut self.row.first_name, &composed(text)),
            Field::LastName => fill(&mut self.row.last_name, &composed(text)),
            Field::Language => self.add_language(column, text),
            Field::PasswordHash if status::is_locked_hash(text, self.plan.options) => {
                self.add_status(column, Some(Status::Disabled));
            }
            Field::PasswordHash => fill(&mut self.hash, text),
            Field::PasswordSalt => fill(&mut self.salt, text),
            Field::CreatedAt => {
                self.row.created_at = self
                    .row
                    .created_at
                    .or(parse_date(text, self.plan.date_order)?)
            }
            Field::Groups => self.add_groups(&value)?,
            Field::Disabled
            | Field::Enabled
            | Field::Status
            | Field::DisabledAt
            | Field::DisabledUntil
            | Field::ExpiresAt
            | Field::AccountFlags => {
                let status = status::read(self.plan.options, self.plan.now, field, column, text)?;
                self.add_status(column, status);
            }
            Field::Verified if column.seen.filled == 0 => {}
            Field::Verified => self.add_verified(status::parse_yes_no(text)?),
            Field::VerifiedAt => self.add_verified(status::has_time(text)?),
            Field::SecondFactor | Field::TemporaryPassword => {}
            Field::Attribute(_) => {
                if let Some(attribute) = self.row.attributes.get_mut(field.name(self.plan.options))
                {
                    fill(attribute, &composed(undamaged(text)?));
                }
            }
        }
        Ok(())
    }

    /// One column that disables the account is enough.
    fn add_status(&mut self, column: &Column, status: Option<Status>) {
        let is_disabled = status.map(|status| status == Status::Disabled);
        self.row.disabled = self.row.disabled.max(is_disabled);
        match status {
            Some(Status::Disabled) => self.remark(format!("disabled by {}", quote(&column.name))),
            Some(Status::ExpiresLater(date)) => {
                self.row.expires_at =
                    Some(self.row.expires_at.map_or(date, |other| other.min(date)));
                let name = quote(&column.name);
                self.remark(format!(
                    "with a future date in {name}, which becomes the expiry date"
                ));
            }
            Some(Status::Active) | None => {}
        }
    }

    /// Other programs have more languages, so an unknown one is no reason to refuse the row.
    fn add_language(&mut self, column: &Column, text: &str) {
        match Locale::from_tag_or_name(text) {
            Some(locale) => fill(&mut self.row.language, locale.tag()),
            None if text.is_empty() => {}
            None => self.remark(format!(
                "with a language in {} that Sojourn does not have; it is left out",
                quote(&column.name)
            )),
        }
    }

    /// One column that denies it is enough.
    fn add_verified(&mut self, is_verified: bool) {
        self.row.verified = Some(is_verified && self.row.verified != Some(false));
    }

    fn add_groups(&mut self, value: &Value) -> Result<(), String> {
        let groups =
            group_lists::read(value).ok_or("is no list of groups: a quote or bracket is wrong")?;
        let names = &self.plan.survey.group_names;
        let names = groups.iter().map(|group| composed(trim(names.get(group))));
        self.row.groups.get_or_insert_default().extend(names);
        Ok(())
    }

    fn into_row(self) -> Result<(ImportRow, Vec<String>), String> {
        let mut row = self.row;
        let mut remarks = self.remarks;
        if row.email.contains("#EXT#@") {
            return Err("the row is a guest of Microsoft 365, and its user principal name is no email address; hint: the list \
                        from the Entra admin center has the addresses of guests"
                .to_owned());
        }
        let mailbox = std::mem::take(&mut row.email);
        let (mailbox_name, address) = split_mailbox(&mailbox);
        row.email = address.to_owned();
        if self.plan.options.only_names && row.email.is_empty() && is_address(&row.username) {
            row.email = split_mailbox(&row.username).1.to_owned();
            row.username.clear();
        }
        if row.username.to_lowercase() == row.email.to_lowercase() {
            row.username.clear();
        }
        if self.plan.has_guessed_half {
            remove_repeated_half(&mut row);
        }
        // some programs put the address where they know no name
        let whole_name = [self.whole_name.as_str(), mailbox_name]
            .into_iter()
            .find(|name| !name.is_empty() && !is_address(name));
        if let Some(whole_name) = whole_name.filter(|_| !self.plan.options.only_names) {
            let is_split = row.first_name.is_empty() && row.last_name.is_empty();
            complete_name(&mut row, whole_name);
            if is_split
                && row.last_name.contains(' ')
                && whole_name.starts_with(&format!("{},", row.last_name))
            {
                remarks.push("with several words before a comma, taken as the last name".into());
            }
        }
        if let Some(groups) = &mut row.groups {
            let mut seen = BTreeSet::new();
            groups.retain(|group| !group.is_empty() && seen.insert(group.clone()));
        }
        if row.password.is_none() && !is_no_password(&self.hash) {
            row.password = Some(ExportedHash::Text {
                hash: self.hash,
                salt: self.salt,
                scheme: self.plan.options.hash_scheme.clone(),
            });
        }
        Ok((row, remarks))
    }
}

/// The first column that has a text for a field wins.
fn fill(field: &mut String, text: &str) {
    if field.is_empty() {
        field.push_str(text);
    }
}

/// macOS writes accents as characters of their own.
fn composed(text: &str) -> String {
    if text.is_ascii() {
        text.to_owned()
    } else {
        text.nfc().collect()
    }
}

/// Of `Ada` and `Ada Lovelace`, the second is the whole name.
fn remove_repeated_half(row: &mut ImportRow) {
    if let Some(last) = row.last_name.strip_prefix(&format!("{} ", row.first_name)) {
        row.last_name = last.to_owned();
    } else if let Some(first) = row.first_name.strip_suffix(&format!(" {}", row.last_name)) {
        row.first_name = first.to_owned();
    }
}

/// Takes from the whole name what the columns for the halves do not give.
fn complete_name(row: &mut ImportRow, whole_name: &str) {
    let (first, last) = split_full_name(whole_name);
    match (row.first_name.is_empty(), row.last_name.is_empty()) {
        (true, true) => {
            row.first_name = first;
            row.last_name = last;
        }
        (true, false) => {
            let rest = whole_name.strip_suffix(&format!(" {}", row.last_name));
            row.first_name = rest
                .map(str::to_owned)
                .or((last == row.last_name).then_some(first))
                .unwrap_or_default();
        }
        (false, true) => {
            let rest = whole_name.strip_prefix(&format!("{} ", row.first_name));
            row.last_name = rest
                .map(str::to_owned)
                .or((first == row.first_name).then_some(last))
                .unwrap_or_default();
        }
        (false, false) => {}
    }
}

/// The text, unless it is a long number that a spreadsheet has rounded to a form like 1.23E+11.
fn undamaged(text: &str) -> Result<&str, String> {
    let parts = text.split_once("E+").or_else(|| text.split_once("e+"));
    let is_number = |part: &str| part.replace(',', ".").parse::<f64>().is_ok();
    if parts.is_some_and(|(digits, exponent)| is_number(digits) && is_number(exponent)) {
        return Err("is a number like 1.23E+11, which has lost digits; hint: format the column as text, and fill it again from the source".to_owned());
    }
    Ok(text)
}

fn parse_date(text: &str, order: DateOrder) -> Result<Option<i64>, String> {
    if dates::is_none(text) {
        return Ok(None);
    }
    let time = dates::parse(text, order).ok_or_else(|| status::no_date(text))?;
    Ok(Some(time))
}
