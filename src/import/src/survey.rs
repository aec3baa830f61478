//! Survey: the first pass, which learns what the columns of a file hold.
//!
//! One row often settles what another leaves open: 31/01/2024 tells how to read 01/02/2024, and an
//! `x` tells what an empty cell in its column means.

use std::collections::HashMap;

use sojourn_identity::Interface;

use super::column_names::{Field, Meaning, Naming};
use super::group_names::GroupNames;
use super::person_names::is_address;
use super::record::{Record, Value};
use super::safeguards::{self, Sign};
use super::samples::Samples;
use super::{COLUMNS_MAX, DateOrder, FileError, ReadOptions, dates, yes_no};

#[derive(Default)]
pub struct Survey {
    /// In the order in which the file first names them.
    pub columns: Vec<Column>,
    /// The index in `columns` for each name.
    pub indexes: HashMap<String, usize>,
    /// Records that have values.
    pub readable: u64,
    /// Some records begin on the same line, so that a line does not identify a record.
    pub shares_lines: bool,
    pub group_names: GroupNames,
    last_line: u64,
}

pub struct Column {
    pub name: String,
    pub meaning: Meaning,
    /// How it shows that a password alone was not enough, whatever its meaning.
    pub sign: Option<Sign>,
    /// It has the secret of a second factor, and only decides in records whose switch is empty.
    pub yields_to_switch: bool,
    pub is_in_first_record: bool,
    /// Its name suggests a status, but it is known to hold none.
    pub is_harmless: bool,
    /// It is left out only because its name says that it has remarks.
    pub has_remarks: bool,
    pub seen: Seen,
    pub samples: Samples,
}

/// What the cells of a column have held. The counts are kept only for fields that need them.
#[derive(Default)]
pub struct Seen {
    pub filled: u64,
    pub addresses: u64,
    /// Cells with an `x` or a tick.
    pub marks: u64,
    /// Cells with a number, or with a text that is too long for a user name that someone chose.
    pub ids: u64,
    pub zeros: u64,
    /// Some cell has a word such as `active` or `locked`.
    pub has_status_word: bool,
    /// Some cell of a column that is left out, or of an attribute, has a word such as `locked`.
    pub has_disabling_word: bool,
    /// Some cell of an unknown column has a date, yes or no, or a word such as `former`. Only for the console.
    pub resembles_status: bool,
    /// Some cell has the name of a .NET type, which PowerShell writes in place of a list.
    pub has_type_name: bool,
    /// The first line with the word `NULL`.
    pub null_word: Option<u64>,
    /// The first line with a number like `12.0`.
    pub point_zero: Option<u64>,
    /// The first line with a date that is valid only if the day is first.
    pub day_first: Option<u64>,
    pub month_first: Option<u64>,
    /// The first date that can be read in both ways, with its line.
    pub ambiguous_date: Option<(u64, String)>,
}

impl Survey {
    pub fn add(
        &mut self,
        record: Record,
        naming: Naming,
        options: &ReadOptions,
    ) -> Result<(), FileError> {
        self.shares_lines |= record.line == self.last_line;
        self.last_line = record.line;
        let Ok(values) = record.values else {
            return Ok(());
        };
        for (name, value) in values {
            let index = match self.indexes.get(&name) {
                Some(index) => *index,
                None => self.add_column(name, naming, options)?,
            };
            let column = &mut self.columns[index];
            let field = column.meaning.field();
            column.seen.add(&value, field, record.line);
            if options.interface == Interface::Console {
                column.samples.add(value.text());
                if column.meaning == Meaning::Unknown && !column.seen.resembles_status {
                    column.seen.resembles_status = resembles_status(&value);
                }
            }
            if field == Some(Field::Groups) && !options.only_names {
                self.group_names.add(&value);
            }
        }
        self.readable += 1;
        Ok(())
    }

    fn add_column(
        &mut self,
        name: String,
        naming: Naming,
        options: &ReadOptions,
    ) -> Result<usize, FileError> {
        const NAME_BYTES_MAX: usize = 1_024;
        let index = self.columns.len();
        if index == COLUMNS_MAX {
            return Err(FileError::too_many_columns());
        }
        if name.len() > NAME_BYTES_MAX {
            let why = format!(
                "a name at line {} has more than {NAME_BYTES_MAX} bytes",
                self.last_line
            );
            return Err(FileError::new(why, "is a quote missing?"));
        }
        self.indexes.insert(name.clone(), index);
        let meaning = Meaning::of(&name, naming, options);
        let sign = Sign::of_column(&name, meaning.field(), naming).filter(|_| !options.only_names);
        self.columns.push(Column {
            meaning: safeguards::complete_meaning(&name, meaning, sign),
            sign,
            yields_to_switch: false,
            name,
            is_in_first_record: self.readable == 0,
            is_harmless: false,
            has_remarks: false,
            seen: Seen::default(),
            samples: Samples::default(),
        });
        Ok(index)
    }
}

impl Seen {
    fn add(&mut self, value: &Value, field: Option<Field>, line: u64) {
        if *value == Value::NullWord {
            self.null_word.get_or_insert(line);
        }
        if value.is_empty() {
            return;
        }
        self.filled += 1;
        let text = value.text();
        self.zeros += u64::from(text == "0");
        self.has_type_name |= text == "System.Object[]"
            || text == "System.String[]"
            || text.starts_with("System.Collections.")
            || text.starts_with("Microsoft.ActiveDirectory.Management.");
        match field {
            Some(Field::Status) if !self.has_status_word => {
                self.has_status_word = yes_no::parse_status(text).is_some();
            }
            None | Some(Field::Attribute(_)) if is_short_word(text) => {
                self.has_disabling_word |= yes_no::parse_status(text) == Some(true);
            }
            Some(Field::Username) => {
                self.addresses += u64::from(is_address(text));
                self.ids += u64::from(text.len() >= 20 || text.parse::<u64>().is_ok());
            }
            Some(Field::Id) if text.ends_with(".0") => {
                self.point_zero.get_or_insert(line);
            }
            Some(Field::Enabled) => self.marks += u64::from(yes_no::is_mark(text)),
            Some(Field::CreatedAt) => self.add_date(text, line),
            _ => {}
        }
    }

    fn add_date(&mut self, text: &str, line: u64) {
        match (
            dates::parse(text, DateOrder::DayFirst),
            dates::parse(text, DateOrder::MonthFirst),
        ) {
            (Some(_), None) => self.day_first = self.day_first.or(Some(line)),
            (None, Some(_)) => self.month_first = self.month_first.or(Some(line)),
            (Some(one), Some(other)) if one != other => {
                self.ambiguous_date
                    .get_or_insert_with(|| (line, text.to_owned()));
            }
            _ => {}
        }
    }
}

fn resembles_status(value: &Value) -> bool {
    /// A shorter number is more likely that of a desk than of a day.
    const DATE_BYTES_MIN: usize = 5;
    let text = value.text();
    let mut orders = [DateOrder::DayFirst, DateOrder::MonthFirst].into_iter();
    let is_date = text.len() >= DATE_BYTES_MIN
        && orders.any(|order| dates::parse_limit(text, false, order).is_some());
    is_date
        || has_date_shape(text)
        || matches!(value, Value::Boolean(_))
        || yes_no::parse(text).is_some()
        || yes_no::parse_status(text).is_some()
        || yes_no::may_mean_left(text)
}

/// Finds dates that the import cannot read, such as `31-Mar-24` or `März 2024`.
fn has_date_shape(text: &str) -> bool {
    let parts: Vec<&str> = text.split(['-', '/', '.', ' ']).collect();
    let numbers: Vec<u16> = parts.iter().filter_map(|part| part.parse().ok()).collect();
    let has_year = numbers.iter().any(|number| (1970..2100).contains(number));
    let is_short_date =
        parts.len() == 3 && numbers.iter().filter(|number| **number < 100).count() >= 2;
    has_year || is_short_date
}

/// Spares most cells the comparison with all words for a status.
fn is_short_word(text: &str) -> bool {
    (4..=16).contains(&text.len()) && text.chars().all(char::is_alphabetic)
}
