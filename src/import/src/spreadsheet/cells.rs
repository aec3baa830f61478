//! Cells: collects the cells of a row in a sheet, and writes numbers as texts.
//!
//! A sheet leaves out empty cells or repeats them thousands of times. Only those before a filled
//! cell take memory. A cell that is merged over several rows applies to each of them.

use std::collections::BTreeMap;

use crate::record::Value;
use crate::tables::Row;
use crate::{COLUMNS_MAX, FileError, RECORD_BYTES_MAX};

/// The most rows that Excel and LibreOffice have in a sheet.
pub const ROWS_MAX: u64 = 1 << 20;

/// A formula has failed, as with #N/A.
pub const ERROR: Value = Value::Unusable("has an error of a formula");

#[derive(Default)]
pub struct RowBuilder {
    cells: Vec<Value>,
    bytes: usize,
    /// For each column with a merged cell, its last line and its value.
    merged: BTreeMap<usize, (u64, Value)>,
}

impl RowBuilder {
    /// Sets the cell in `column`, which counts from 0.
    pub fn set(&mut self, line: u64, column: usize, value: Value) -> Result<(), FileError> {
        if value == Value::Empty {
            return Ok(());
        }
        if column >= COLUMNS_MAX {
            return Err(FileError::too_many_columns());
        }
        self.bytes += value.text().len();
        if self.bytes > RECORD_BYTES_MAX {
            return Err(FileError::too_long(line));
        }
        self.cells
            .resize(self.cells.len().max(column + 1), Value::Empty);
        self.cells[column] = value;
        Ok(())
    }

    /// Repeats the cell that was set in `column` down to `last_line`.
    pub fn merge_down(&mut self, column: usize, last_line: u64) {
        if let Some(value) = self.cells.get(column)
            && *value != Value::Empty
        {
            self.merged.insert(column, (last_line, value.clone()));
        }
    }

    /// Takes the row, and begins the next one. An empty row stays empty.
    pub fn finish(&mut self, line: u64) -> Result<Row, FileError> {
        if !self.cells.is_empty() {
            self.merged.retain(|_, (last_line, _)| line <= *last_line);
            for (column, (_, value)) in self.merged.clone() {
                self.set(line, column, value)?;
            }
        }
        self.bytes = 0;
        Ok(Row {
            line,
            cells: std::mem::take(&mut self.cells),
        })
    }
}

/// A number as people see it. From 16 digits on, spreadsheets have rounded it, and it is written in
/// the form that says so.
pub fn number(text: &str) -> Value {
    match text.trim().parse::<f64>() {
        Ok(number) if number.abs() >= 1e15 => Value::Text(format!("{number:E}").replace('E', "E+")),
        Ok(number) => Value::Text(number.to_string()),
        Err(_) => Value::from_text(text),
    }
}
