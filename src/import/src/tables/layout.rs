//! Layout: finds the header of a table, and turns the rows below it into records.
//!
//! The header is the row near the top with the most known names, so titles may stand above it.
//! Three kinds of tables need none: one whose columns `--header` names, a list of addresses, and
//! Firebase's export.

use super::Row;
use super::header::Header;
use crate::column_names::{Field, Meaning, Naming};
use crate::exports::staff_lists::StaffList;
use crate::exports::{auth0, firebase};
use crate::import::Import;
use crate::ldif::csvde;
use crate::person_names::is_address;
use crate::record::{Record, Sink, Step, Stop, Value, Values, finish};
use crate::{COLUMNS_MAX, FileError, ReadOptions};

/// How many rows with content decide the layout.
const SAMPLE_ROWS: usize = 50;

/// Reads the rows of a table from the start.
pub type Rows<'a> = &'a mut dyn FnMut(Sink<Row>) -> Step;

/// The first rows that have content.
pub struct Sample {
    rows: Vec<Row>,
    /// What has ended the sample early. With the wrong separator, quotes may seem broken.
    error: Option<FileError>,
}

pub struct Layout {
    /// Of the layouts that different separators give, the one with the greatest score is right.
    pub score: Score,
    shape: Shape,
    /// The sample has rows above the header.
    has_title: bool,
    /// Each text begins with an apostrophe, which keeps spreadsheets from computing it.
    has_apostrophes: bool,
    is_auth0: bool,
}

/// The kind of evidence for a layout, and how many names or rows give it.
type Score = (Evidence, usize);

/// What speaks for a layout, the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Evidence {
    UserNames,
    HeaderWithoutEmail,
    Addresses,
    Firebase,
    Header,
}

enum Shape {
    Columns(Header),
    /// One address in each row, or a user name if only names are read.
    List {
        takes_user_names: bool,
    },
    /// Addresses in one line, as mail programs copy them.
    Line,
    Firebase,
}

pub fn no_header() -> FileError {
    FileError::new(
        "the file has no header: none of its first rows names a column with e-mail addresses",
        "add a row like email,first_name,last_name, or name the columns with --header 'email,first_name,last_name'; if there is a header, name its column of addresses with --column 'NAME=email'",
    )
    .in_console("add a row like `email,first_name,last_name`, or enter that column's heading below")
}

impl Sample {
    /// Whether the table was read to its end, and has no content.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.error.is_none()
    }

    /// The sample, unless an error has ended it.
    pub fn checked(self) -> Result<Self, FileError> {
        match self.error {
            Some(error) => Err(error),
            None => Ok(self),
        }
    }

    /// The values of the accounts in the sample, or none if it has no layout.
    pub fn into_records(self, options: &ReadOptions) -> Vec<Values> {
        let rows = self.rows.clone();
        let Ok(layout) = self.into_layout(options).map(Layout::for_sheet) else {
            return Vec::new();
        };
        let records = rows
            .into_iter()
            .filter_map(|row| layout.record(row, options).ok()??.values.ok());
        records.collect()
    }

    pub fn take(read: Rows) -> Self {
        let mut rows = Vec::new();
        let step = read(&mut |mut row| {
            if row.texts().next().is_some() {
                row.cells.truncate(COLUMNS_MAX + 1);
                row.cells.shrink_to_fit();
                rows.push(row);
            }
            if rows.len() == SAMPLE_ROWS {
                Err(Stop::Enough)
            } else {
                Ok(())
            }
        });
        Self {
            rows,
            error: finish(step).err(),
        }
    }

    pub fn into_layout(self, options: &ReadOptions) -> Result<Layout, FileError> {
        let found = match &options.header {
            Some(names) => Some(self.given_header(names)),
            None => {
                let shapes = [
                    self.find_header(options),
                    self.find_firebase(),
                    self.find_list(options),
                    self.find_line(),
                ];
                shapes.into_iter().flatten().max_by_key(|(score, _)| *score)
            }
        };
        let Some((score, shape)) = found else {
            return Err(self.error.unwrap_or_else(no_header));
        };
        let texts = || self.rows.iter().flat_map(Row::texts);
        let mut addresses = texts().filter(|text| is_address(text)).peekable();
        let has_apostrophes =
            addresses.peek().is_some() && addresses.all(|text| text.starts_with('\''));
        let first_line = self.rows.first().map_or(0, |row| row.line);
        Ok(Layout {
            score,
            has_title: matches!(&shape, Shape::Columns(header) if first_line < header.line),
            shape,
            has_apostrophes,
            is_auth0: has_apostrophes && texts().any(auth0::is_user_id),
        })
    }

    fn given_header(&self, names: &str) -> (Score, Shape) {
        let names: Vec<String> = names
            .split([',', ';'])
            .map(|name| name.trim().to_owned())
            .collect();
        let fitting = self
            .rows
            .iter()
            .filter(|row| row.cells.len() >= names.len());
        let cells = fitting
            .map(|row| row.texts().count().min(names.len()))
            .sum();
        (
            (Evidence::Header, cells),
            Shape::Columns(Header::new(0, names, &self.rows)),
        )
    }

    fn find_header(&self, options: &ReadOptions) -> Option<(Score, Shape)> {
        let mut best: Option<(Score, usize)> = None;
        let mut is_below_address = false;
        for (index, row) in self.rows.iter().enumerate() {
            if row.texts().any(is_address) {
                is_below_address = true;
                continue;
            }
            let naming = StaffList::find(row.texts()).map_or(Naming::Table, StaffList::naming);
            let meanings = row.texts().map(|name| Meaning::of(name, naming, options));
            let known: Vec<Meaning> = meanings
                .filter(|meaning| *meaning != Meaning::Unknown)
                .collect();
            let has = |field| known.iter().any(|meaning| meaning.field() == Some(field));
            let is_enough = known.len() > 1
                || has(Field::Username)
                    && index == 0
                    && (options.only_names || row.cells.len() == 1);
            let score =
                if has(Field::Email) || has(Field::Username) && is_enough && !is_below_address {
                    // a column of addresses counts more than all other names
                    let bonus = if has(Field::Email) { COLUMNS_MAX } else { 0 };
                    (Evidence::Header, known.len() + bonus)
                } else if is_enough && !is_below_address {
                    (Evidence::HeaderWithoutEmail, known.len())
                } else {
                    continue;
                };
            if best.is_none_or(|(best, _)| score > best) {
                best = Some((score, index));
            }
        }
        let (score, index) = best?;
        let row = &self.rows[index];
        let names = row
            .cells
            .iter()
            .map(|cell| cell.text().to_owned())
            .collect();
        Some((
            score,
            Shape::Columns(Header::new(row.line, names, &self.rows[index + 1..])),
        ))
    }

    fn find_firebase(&self) -> Option<(Score, Shape)> {
        let is_firebase = firebase::is_row(&self.rows.first()?.cells);
        is_firebase.then_some(((Evidence::Firebase, 0), Shape::Firebase))
    }

    /// With more rows, a second address could be that of a manager, so those need a header.
    fn find_line(&self) -> Option<(Score, Shape)> {
        let [row] = &self.rows[..] else {
            return None;
        };
        let addresses = row.texts().filter(|text| is_address(text)).count();
        let is_list = addresses > 1 && addresses * 2 > row.texts().count();
        is_list.then_some(((Evidence::Addresses, addresses), Shape::Line))
    }

    fn find_list(&self, options: &ReadOptions) -> Option<(Score, Shape)> {
        let count = |is_wanted: fn(&str) -> bool| {
            self.rows
                .iter()
                .filter_map(only_text)
                .filter(|text| is_wanted(text))
                .count()
        };
        let addresses = count(is_address);
        let score = if addresses * 2 >= self.rows.len() && (addresses > 0 || self.error.is_none()) {
            (Evidence::Addresses, addresses)
        } else if options.only_names
            && count(is_one_word) == self.rows.len()
            && self.error.is_none()
        {
            (Evidence::UserNames, 0)
        } else {
            return None;
        };
        Some((
            score,
            Shape::List {
                takes_user_names: options.only_names,
            },
        ))
    }
}

fn only_text(row: &Row) -> Option<&str> {
    let mut texts = row.texts();
    texts.next().filter(|_| texts.next().is_none())
}

fn is_one_word(text: &str) -> bool {
    !text.contains(|c: char| c.is_whitespace() || ",;:|$".contains(c))
}

impl Layout {
    /// Lets rows have any number of cells. In a sheet, cells cannot shift.
    pub fn for_sheet(mut self) -> Self {
        if let Shape::Columns(header) = &mut self.shape {
            header.cells_max = None;
        }
        self
    }

    pub fn import(&self, kind: &str, read: Rows, import: &mut Import) -> Step {
        let (kind, naming) = match &self.shape {
            Shape::Firebase => {
                import.second_factor_gap = Some(firebase::SECOND_FACTOR_GAP.to_owned());
                ("Firebase's CSV export", Naming::Export(firebase::NAMES))
            }
            Shape::List { .. } | Shape::Line => ("a list", Naming::Table),
            Shape::Columns(header) if let Some(list) = header.staff_list => {
                (list.kind(), list.naming())
            }
            Shape::Columns(_) if self.is_auth0 => {
                ("Auth0's CSV export", Naming::Export(auth0::NAMES))
            }
            Shape::Columns(_) => (kind, Naming::Table),
        };
        let options = import.options;
        if let Shape::Columns(header) = &self.shape {
            header.check()?;
            if self.has_title {
                import.note(format!("the header is in line {}", header.line));
            }
        }
        let is_directory = matches!(&self.shape,
            Shape::Columns(header) if header.staff_list == Some(StaffList::Directory));
        import.run(kind, naming, &mut |each, tally| {
            read(&mut |row| {
                if matches!(self.shape, Shape::Line) {
                    return row.texts().try_for_each(|text| {
                        let values = list_values(Some(text), false);
                        each(Record {
                            line: row.line,
                            values,
                        })
                    });
                }
                let Some(mut record) = self.record(row, options)? else {
                    return Ok(());
                };
                if is_directory && let Ok(values) = &mut record.values {
                    if let Some(why) = csvde::why_skipped(values) {
                        tally.add(format!("skipped: {why}"), record.line);
                        return Ok(());
                    }
                    csvde::decode(values);
                }
                each(record)
            })
        })
    }

    /// `None` for a row that is empty, a title or a header.
    fn record(&self, mut row: Row, options: &ReadOptions) -> Result<Option<Record>, FileError> {
        if row.texts().next().is_none() {
            return Ok(None);
        }
        if self.has_apostrophes {
            for cell in &mut row.cells {
                if let Some(text) = cell.text().strip_prefix('\'') {
                    *cell = Value::from_text(text);
                }
            }
        }
        let line = row.line;
        let values = match &self.shape {
            Shape::Firebase => firebase::from_row(row.cells, options),
            Shape::List { takes_user_names } => list_values(only_text(&row), *takes_user_names),
            Shape::Line => list_values(row.texts().next(), false),
            Shape::Columns(header) if line <= header.line => {
                if !header.is_like_account(&row, options) {
                    return Ok(None);
                }
                Err(format!(
                    "the row is above the header in line {}; hint: move it below",
                    header.line
                ))
            }
            Shape::Columns(header) if header.is_repeated(&row)? => return Ok(None),
            Shape::Columns(header) => header.values(row.cells),
        };
        Ok(Some(Record { line, values }))
    }
}

fn list_values(text: Option<&str>, takes_user_names: bool) -> Result<Values, String> {
    let (name, text) =
        match text {
            Some(text) if is_address(text) => ("email", text),
            Some(text) if takes_user_names && is_one_word(text) => ("username", text),
            _ => return Err(
                "the row is not one address, as the others are; hint: more columns need a header"
                    .to_owned(),
            ),
        };
    Ok(vec![(name.to_owned(), Value::from_text(text))])
}
