//! Account: builds the import row of one record, as the plan says.
//!
//! A value that cannot be understood rejects the row. Whether addresses, names and hashes are
//! valid is for the node to say.

use std::collections::BTreeSet;

use unicode_normalization::UnicodeNormalization;

use super::column_names::{Field, Meaning, flag, quote};
use super::person_names::{self, is_address, split_mailbox};
use super::plan::Plan;
use super::record::{Value, Values, trim};
use super::survey::Column;
use super::{DateOrder, dates, group_lists, yes_no};
use crate::control::protocol::{ExportedHash, ImportRow};

/// The row for these values, or why there is none. `is_checked` says that all bytes were valid.
pub fn build(plan: &Plan, values: Values, is_checked: bool) -> Result<ImportRow, String> {
    let mut cells = Vec::with_capacity(values.len());
    for (name, value) in values {
        let index = plan
            .survey
            .indexes
            .get(&name)
            .ok_or("the file has changed")?;
        let column = &plan.survey.columns[*index];
        match column.meaning {
            Meaning::Field { field, rank } => cells.push((rank, field, column, value)),
            Meaning::Unknown if !value.is_empty() => {
                return Err(format!(
                    "unknown column {}; hint: leave it out with --ignore, or import it with --column",
                    quote(&name)
                ));
            }
            Meaning::Unknown | Meaning::Unused => {}
        }
    }
    cells.sort_by_key(|(rank, ..)| *rank);
    let mut account = Account::new(plan);
    for (_, field, column, value) in cells {
        let result = if !is_checked && has_invalid_bytes(&value) {
            Err("has bytes that are not valid in the file's encoding".to_owned())
        } else {
            account.add(field, column, value)
        };
        result.map_err(|why| format!("{} {why}", quote(&column.name)))?;
    }
    Ok(account.into_row())
}

fn has_invalid_bytes(value: &Value) -> bool {
    match value {
        Value::List(items) => items.iter().any(|item| item.contains('\u{fffd}')),
        _ => value.text().contains('\u{fffd}'),
    }
}

/// A row, and the parts that go into it only when all cells are known.
struct Account<'a> {
    plan: &'a Plan<'a>,
    row: ImportRow,
    whole_name: String,
    hash: String,
    salt: String,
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
            Field::PasswordHash => fill(&mut self.hash, text),
            Field::PasswordSalt => fill(&mut self.salt, text),
            Field::CreatedAt => {
                self.row.created_at = self
                    .row
                    .created_at
                    .or(parse_date(text, self.plan.date_order)?)
            }
            Field::Groups => self.add_groups(&value)?,
            Field::Disabled | Field::Enabled | Field::Status | Field::DisabledAt => {
                // one column that disables the account is enough, and `Some(true)` is the greatest
                self.row.disabled = self.row.disabled.max(is_disabled(field, column, text)?);
            }
            Field::Verified => self.row.verified = parse_yes_no(column, text)?,
            Field::VerifiedAt => self.row.verified = Some(has_time(text)?),
            Field::Attribute(_) => {
                if let Some(attribute) = self.row.attributes.get_mut(field.name(self.plan.options))
                {
                    fill(attribute, &composed(undamaged(text)?));
                }
            }
        }
        Ok(())
    }

    fn add_groups(&mut self, value: &Value) -> Result<(), String> {
        let names = match value {
            Value::List(names) => names.clone(),
            _ => group_lists::parse(value.text())
                .ok_or("is no list of groups: a quote or bracket is wrong")?,
        };
        let names = names.iter().map(|name| composed(trim(name)));
        self.row.groups.get_or_insert_default().extend(names);
        Ok(())
    }

    fn into_row(self) -> ImportRow {
        let mut row = self.row;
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
            complete_name(&mut row, whole_name);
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
        row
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
    let (first, last) = person_names::split(whole_name);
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

/// Django marks an account without a password by `!` and 40 letters, Unix by `!` or `*`. With
/// `{SASL}`, a directory has another server check the password.
fn is_no_password(hash: &str) -> bool {
    let is_djangos = hash.len() == 41 && hash.starts_with('!') && !hash.contains('$');
    is_djangos || hash.starts_with("{SASL}") || matches!(hash, "" | "!" | "*" | "NULL")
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
    match dates::parse(text, order) {
        Some(time) => Ok(Some(time)),
        None => Err(format!(
            "is no date{}; hint: write it like 2024-01-31 or 2024-01-31T12:00:00Z",
            shown(text)
        )),
    }
}

fn has_time(text: &str) -> Result<bool, String> {
    let time = parse_date(text, DateOrder::DayFirst)
        .or_else(|_| parse_date(text, DateOrder::MonthFirst))?;
    Ok(time.is_some())
}

/// An empty cell means no, unless the whole column is empty.
fn parse_yes_no(column: &Column, text: &str) -> Result<Option<bool>, String> {
    if text.is_empty() {
        return Ok((column.seen.filled > 0).then_some(false));
    }
    let answer = yes_no::parse(text);
    answer.map(Some).ok_or_else(|| {
        format!(
            "is neither yes nor no{}; hint: write yes or no",
            shown(text)
        )
    })
}

fn is_disabled(field: Field, column: &Column, text: &str) -> Result<Option<bool>, String> {
    let seen = &column.seen;
    if seen.filled == 0 {
        return Ok(None);
    }
    if let Some(is_disabled) = yes_no::parse_status(text) {
        return Ok(Some(is_disabled));
    }
    match field {
        Field::DisabledAt => has_time(text).map(Some),
        Field::Disabled => parse_yes_no(column, text),
        _ if text.is_empty() && seen.marks < seen.filled => {
            Err("is empty, so the account may be active or not; hint: fill the cell".to_owned())
        }
        Field::Enabled => Ok(parse_yes_no(column, text)?.map(|is_enabled| !is_enabled)),
        _ => Err(format!(
            "is no known status{}; hint: write active or disabled; if yes or 1 means active, add {}",
            shown(text),
            flag("--column", &format!("{}=enabled", column.name))
        )),
    }
}

/// The value for a message, if it is a short word or like a date. In a row whose cells have
/// shifted, any other text could be a hash.
fn shown(text: &str) -> String {
    let is_word = text.len() <= 12 && text.chars().all(char::is_alphabetic);
    let is_like_date = text.len() <= 30
        && text
            .chars()
            .all(|c| c.is_ascii_digit() || "-+./:, TZ".contains(c));
    if is_word || is_like_date {
        format!(": `{text}`")
    } else {
        String::new()
    }
}
