//! Table choice: finds the table with the accounts in a dump or a workbook that has several.
//!
//! It is the one with addresses. Tables of tokens and newsletters have addresses too, so among
//! several the only one with passwords is taken. Otherwise the operator names it.

use std::collections::BTreeMap;

use super::column_names::{Field, Meaning, Naming, flag, quote, quote_all};
use super::import::Import;
use super::person_names::is_address;
use super::record::{Values, texts};
use super::safeguards::{Sign, names_second_factor};
use super::{COLUMNS_MAX, FileError, ReadOptions};

/// How many records of each table are looked at.
const RECORDS_MAX: u32 = 200;
const TABLES_MAX: usize = 10_000;
const CONSOLE_HINT: &str = "save the sheet or table with the accounts as a file of its own";

/// The tables that have records, by their names.
#[derive(Default)]
pub struct Tables(BTreeMap<String, Table>);

#[derive(Default)]
struct Table {
    records: u32,
    has_addresses: bool,
    has_passwords: bool,
    has_second_factors: bool,
    /// How each column would show a second factor. Reading the names again for each record would be slow.
    factor_signs: BTreeMap<String, Option<Sign>>,
}

impl Table {
    fn shows_second_factor(&mut self, values: &Values) -> bool {
        // JSON may have new names in every record
        if self.factor_signs.len() > COLUMNS_MAX {
            self.factor_signs.clear();
        }
        let has_filled_column = values.iter().any(|(column, value)| {
            let sign = self
                .factor_signs
                .entry(column.clone())
                .or_insert_with(|| Sign::of_second_factor(column));
            // no sign of a second factor depends on the time
            sign.is_some_and(|sign| sign.is_in(value, 0))
        });
        // WordPress's plugins keep second factors in `wp_usermeta`, under keys of their own
        has_filled_column || texts(values, "metakey").any(names_second_factor)
    }
}

impl Tables {
    pub fn add(
        &mut self,
        name: &str,
        values: &Values,
        options: &ReadOptions,
    ) -> Result<(), FileError> {
        if self.0.len() > TABLES_MAX {
            let why = format!("the file has more than {TABLES_MAX} tables");
            return Err(FileError::new(
                why,
                "export only the table with the accounts",
            ));
        }
        let table = self.0.entry(name.to_owned()).or_default();
        table.has_second_factors = table.has_second_factors || table.shows_second_factor(values);
        if table.records == RECORDS_MAX || table.has_addresses {
            return Ok(());
        }
        table.records += 1;
        let field = |column: &str| Meaning::of(column, Naming::Table, options).field();
        table.has_addresses = values.iter().any(|(column, value)| {
            is_address(value.text())
                && matches!(field(column), Some(Field::Email | Field::Username))
        });
        table.has_passwords = table.has_addresses
            && values
                .iter()
                .any(|(column, _)| field(column) == Some(Field::PasswordHash));
        Ok(())
    }

    /// The name of the table to import, or `None` if no table has records. `noun` is what the
    /// file's program calls a table.
    pub fn choose(&self, noun: &str, import: &mut Import) -> Result<Option<String>, FileError> {
        let all = self.names(|_, _| true);
        let candidates = match &import.options.table {
            Some(wanted) => self.named(wanted),
            None if all.len() <= 1 => all.clone(),
            None => {
                let with_passwords = self.names(|_, table| table.has_passwords);
                if with_passwords.len() == 1 {
                    with_passwords
                } else {
                    self.names(|_, table| table.has_addresses)
                }
            }
        };
        let choose = |names: &[&str]| {
            let example = names.first().copied().unwrap_or("NAME");
            format!(
                "choose one of {}, as with {}",
                quote_all(names.iter().copied()),
                flag("--table", example)
            )
        };
        match (&candidates[..], &import.options.table) {
            ([chosen], _) => {
                let others = all.iter().copied().filter(|name| name != chosen);
                if all.len() > 1 {
                    import.note(format!(
                        "{noun} {}; not read: {}",
                        quote(chosen),
                        quote_all(others)
                    ));
                }
                let with_factors = self.names(|name, table| {
                    name != *chosen && (table.has_second_factors || names_second_factor(name))
                });
                if !with_factors.is_empty() {
                    let names = quote_all(with_factors);
                    import.second_factor_gap = Some(format!("the file has some in {names}"));
                }
                Ok(Some((*chosen).to_owned()))
            }
            ([], _) if all.is_empty() => Ok(None),
            ([], Some(wanted)) => Err(FileError::new(
                format!("the file has no {noun} `{wanted}` with rows"),
                choose(&all),
            )
            .in_console(CONSOLE_HINT)),
            ([], None) => Err(FileError::new(
                format!("no {noun} has a known column with e-mail addresses"),
                choose(&all),
            )
            .in_console(CONSOLE_HINT)),
            _ => Err(FileError::new(
                format!("more than one {noun} may have the accounts"),
                choose(&candidates),
            )
            .in_console(CONSOLE_HINT)),
        }
    }

    /// `users` also names `public.users`, unless a table has exactly that name.
    fn named(&self, wanted: &str) -> Vec<&str> {
        if self.0.contains_key(wanted) {
            return self.names(|name, _| name == wanted);
        }
        let end = format!(".{wanted}").to_lowercase();
        self.names(|name, _| format!(".{name}").to_lowercase().ends_with(&end))
    }

    fn names(&self, filter: impl Fn(&str, &Table) -> bool) -> Vec<&str> {
        let tables = self.0.iter().filter(|(name, table)| filter(name, table));
        tables.map(|(name, _)| name.as_str()).collect()
    }
}
