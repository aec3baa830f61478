//! Unsafe passwords: counts the passwords that would give more access here than they did before.
//!
//! The counts become the error that asks the operator for a choice, or the notes on that choice.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_identity::ImportRow;

use super::column_names::quote_all;
use super::plan::Plan;
use super::record::Values;
use super::safeguards::{Safeguard, is_switch};
use super::tally::describe_records;
use super::{FileError, UnsafePasswords};

/// Why an account may have needed more than its password.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Known(Safeguard),
    /// The other program keeps second factors outside of the records.
    Unknown,
}

/// The safeguards of one record, each with the index of a column that shows it.
pub struct Findings(Vec<(Safeguard, usize)>);

impl Findings {
    pub fn of(plan: &Plan, values: &Values) -> Self {
        let found = values.iter().filter_map(|(name, value)| {
            let index = *plan.survey.indexes.get(name)?;
            let column = &plan.survey.columns[index];
            let sign = column.sign.filter(|sign| sign.is_in(value, plan.now))?;
            let is_overruled = column.yields_to_switch && has_filled_switch(values);
            (!is_overruled).then_some((sign.safeguard, index))
        });
        Self(found.collect())
    }
}

fn has_filled_switch(values: &Values) -> bool {
    values
        .iter()
        .any(|(name, value)| !value.is_empty() && is_switch(name))
}

struct Count {
    records: u64,
    first_line: u64,
    columns: BTreeSet<usize>,
}

pub struct Census<'a> {
    plan: &'a Plan<'a>,
    /// Why the file does not say who has a second factor.
    gap: Option<&'a str>,
    counts: BTreeMap<Reason, Count>,
    /// Records with an unsafe password.
    passwords: u64,
    /// Records with a second factor, but without a password.
    passwordless: u64,
}

impl<'a> Census<'a> {
    pub fn new(plan: &'a Plan<'a>, gap: Option<&'a str>) -> Self {
        Self {
            plan,
            gap: gap.filter(|_| !plan.lists_second_factors()),
            counts: BTreeMap::new(),
            passwords: 0,
            passwordless: 0,
        }
    }

    /// Whether the file can have unsafe passwords at all.
    pub fn is_needed(&self) -> bool {
        let mut columns = self.plan.survey.columns.iter();
        self.gap.is_some() || columns.any(|column| column.sign.is_some() && column.seen.filled > 0)
    }

    /// Counts a row, and removes its password if that is unsafe and the operator has not kept it.
    pub fn apply(&mut self, row: &mut ImportRow, Findings(found): Findings) {
        let mut reasons: BTreeSet<Reason> = found
            .iter()
            .map(|(safeguard, _)| Reason::Known(*safeguard))
            .collect();
        let has_factor = reasons.contains(&Reason::Known(Safeguard::SecondFactor));
        if row.password.is_none() {
            self.passwordless += u64::from(has_factor);
            return;
        }
        if self.gap.is_some() && !has_factor {
            reasons.insert(Reason::Unknown);
        }
        if reasons.is_empty() {
            return;
        }
        self.passwords += 1;
        for reason in reasons {
            let count = self.counts.entry(reason).or_insert(Count {
                records: 0,
                first_line: row.line,
                columns: BTreeSet::new(),
            });
            count.records += 1;
            let showing = found
                .iter()
                .filter(|(safeguard, _)| Reason::Known(*safeguard) == reason);
            count.columns.extend(showing.map(|(_, index)| index));
        }
        if self.plan.options.unsafe_passwords != Some(UnsafePasswords::Keep) {
            row.password = None;
        }
    }

    /// Fails if some password is unsafe.
    pub fn check_is_safe(&self) -> Result<(), FileError> {
        if self.passwords == 0 {
            return Ok(());
        }
        let why = format!(
            "{} may become easier to enter, because the password alone would sign in: {}",
            count(self.passwords, "account"),
            self.describe_reasons()
        );
        let mut hint = "add --drop-unsafe-passwords to leave these passwords out, and --invite to let their users choose \
                        new ones; or add --keep-unsafe-passwords to import them anyway"
            .to_owned();
        if self.counts.contains_key(&Reason::Unknown) {
            hint += "; or give each record a yes or no in a column `has_second_factor`";
        }
        hint.extend(self.advise_on_mfa().map(|advice| format!("; {advice}")));
        Err(FileError {
            needs_password_choice: true,
            ..FileError::new(why, hint)
        })
    }

    /// What became of the unsafe passwords, and of the second factors.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.passwords > 0 {
            let passwords = count(self.passwords, "password");
            let result = match self.plan.options.unsafe_passwords {
                Some(UnsafePasswords::Keep) => format!("kept {passwords} that may be unsafe alone"),
                Some(UnsafePasswords::Drop) | None => format!("left out {passwords}"),
            };
            notes.push(format!("{result}: {}", self.describe_reasons()));
        }
        if self.passwordless > 0 {
            let records = count(self.passwordless, "record");
            notes.push(format!("{records} with a second factor, and no password"));
        }
        notes.extend(self.advise_on_mfa().map(str::to_owned));
        notes
    }

    fn describe_reasons(&self) -> String {
        let described = self.counts.iter().map(|(reason, count)| {
            let records = describe_records(count.records, count.first_line);
            let columns = &self.plan.survey.columns;
            let names = count.columns.iter().map(|at| columns[*at].name.as_str());
            match reason {
                Reason::Known(safeguard) => {
                    format!(
                        "{records} with {} in {}",
                        safeguard.noun(),
                        quote_all(names)
                    )
                }
                Reason::Unknown => format!(
                    "{records} that may have a second factor, since {}",
                    self.gap.unwrap_or_default()
                ),
            }
        });
        described.collect::<Vec<_>>().join(", and ")
    }

    fn advise_on_mfa(&self) -> Option<&'static str> {
        let mut reasons = self.counts.keys();
        let loses_factors = self.passwordless > 0
            || reasons.any(|reason| *reason != Reason::Known(Safeguard::TemporaryPassword));
        loses_factors.then_some(self.plan.options.interface.choose(
            "second factors cannot be imported, but `sojourn settings set users.mfa=required` makes everyone add one",
            "second factors cannot be imported, but “Who needs a second factor” under Settings can make everyone add one",
        ))
    }
}

fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
