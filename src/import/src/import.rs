//! Import: runs the two passes over the records of a file, and collects the notes.
//!
//! The reader of a format prepares what it needs, and then hands [`Import::run`] a function that
//! yields the records from the start, as often as it is called. If some passwords may be unsafe, a
//! pass between the two counts them.

use std::ops::ControlFlow;

use encoding_rs::Encoding;
use sojourn_identity::{ImportRow, RejectedRow};

use super::column_names::{Field, Naming};
use super::plan::{Plan, field_names};
use super::record::{Record, Sink, Step, Stop};
use super::survey::Survey;
use super::tally::Tally;
use super::unsafe_passwords::{Census, Findings};
use super::{FileColumn, FileError, FileRecord, ReadOptions, account};

pub struct Import<'a> {
    pub options: &'a ReadOptions,
    each: &'a mut dyn FnMut(FileRecord) -> ControlFlow<()>,
    /// `None` for a workbook.
    encoding: Option<&'static Encoding>,
    notes: Vec<String>,
    /// Why the records may not say who has a second factor. It continues the word "since".
    pub second_factor_gap: Option<String>,
    /// Empty until the first pass is complete.
    pub columns: Vec<FileColumn>,
}

impl<'a> Import<'a> {
    pub fn new(
        options: &'a ReadOptions,
        each: &'a mut dyn FnMut(FileRecord) -> ControlFlow<()>,
    ) -> Result<Self, FileError> {
        let mut fields = options.columns.iter().map(|(_, field)| field);
        if let Some(field) = fields.find(|field| Field::named(field, options).is_none()) {
            let chooser = options.interface.choose("--column", "the form");
            return Err(FileError::new(
                format!("{chooser} names the unknown field `{field}`"),
                format!(
                    "the fields are {}; define others as [attributes.NAME] in the settings",
                    field_names(options)
                ),
            ));
        }
        Ok(Self {
            options,
            each,
            encoding: None,
            notes: Vec::new(),
            second_factor_gap: None,
            columns: Vec::new(),
        })
    }

    pub fn set_encoding(&mut self, encoding: &'static Encoding) {
        self.encoding = Some(encoding);
    }

    pub fn note(&mut self, note: String) {
        self.notes.push(note);
    }

    pub fn into_notes(self) -> Vec<String> {
        self.notes
    }

    /// Imports the records that `read` yields. `kind` says in the notes what the file is. `read`
    /// counts the records that it skips in the tally.
    pub fn run(
        &mut self,
        kind: &str,
        naming: Naming,
        read: &mut dyn FnMut(Sink<Record>, &mut Tally) -> Step,
    ) -> Step {
        let mut survey = Survey::default();
        let mut add = |record| Ok(survey.add(record, naming, self.options)?);
        read(&mut add, &mut Tally::default())?;
        let mut plan = Plan::new(survey, naming, self.options);
        let settled = plan.settle();
        self.columns = plan.describe_columns();
        settled?;
        let gap = self.second_factor_gap.take();
        let mut census = Census::new(&plan, gap.as_deref());
        if self.options.unsafe_passwords.is_none() && census.is_needed() {
            let mut count = |record| {
                // the last pass reports rejected records
                drop(build_row(&plan, &mut census, record));
                Ok(())
            };
            read(&mut count, &mut Tally::default())?;
            census.check_is_safe()?;
            census = Census::new(&plan, gap.as_deref());
        }
        self.notes
            .insert(0, format!("read as {kind}{}", self.describe_encoding()));
        self.notes.extend(plan.notes());
        if let Some(warn) = self.options.warn {
            plan.warnings().for_each(|warning| warn(&warning));
        }

        let mut number = 0_u64;
        let mut tally = Tally::default();
        let mut build = |record: Record| {
            number += 1;
            let line = record.line;
            let email = account::find_email(&plan, record.values.as_deref().unwrap_or_default());
            let record = match build_row(&plan, &mut census, record) {
                Ok((row, remarks)) => {
                    for remark in remarks {
                        tally.add(remark, line);
                    }
                    FileRecord::Account(Box::new(row))
                }
                Err(why) if plan.survey.shares_lines => {
                    let why = format!("account {number}: {why}");
                    FileRecord::Rejected(RejectedRow { line, why, email })
                }
                Err(why) => FileRecord::Rejected(RejectedRow { line, why, email }),
            };
            match (self.each)(record) {
                ControlFlow::Continue(()) => Ok(()),
                ControlFlow::Break(()) => Err(Stop::Enough),
            }
        };
        let mut skipped = Tally::default();
        read(&mut build, &mut skipped)?;
        self.notes
            .extend(skipped.into_notes().chain(tally.into_notes()));
        self.notes.extend(census.notes());
        Ok(())
    }

    fn describe_encoding(&self) -> String {
        match self.encoding {
            Some(encoding) => format!(", in {}", encoding.name()),
            None => String::new(),
        }
    }
}

/// The row of a record with the remarks on it, or why there is none.
fn build_row(
    plan: &Plan,
    census: &mut Census,
    Record { line, values }: Record,
) -> Result<(ImportRow, Vec<String>), String> {
    let values = values?;
    let findings = Findings::of(plan, &values);
    let (row, remarks) = account::build(plan, values)?;
    let mut row = ImportRow { line, ..row };
    census.apply(&mut row, findings);
    Ok((row, remarks))
}
