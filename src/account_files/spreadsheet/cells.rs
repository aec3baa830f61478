//! Cells: collects the cells of a row in a sheet, and writes numbers as texts.
//!
//! A sheet leaves out empty cells or repeats them thousands of times. Only those before a filled
//! cell take memory.

use crate::account_files::record::Value;
use crate::account_files::tables::Row;
use crate::account_files::{COLUMNS_MAX, FileError, RECORD_BYTES_MAX};

/// The most rows that Excel and LibreOffice have in a sheet.
pub const ROWS_MAX: u64 = 1 << 20;

/// A formula has failed, as with #N/A.
pub const ERROR: Value = Value::Unusable("has an error of a formula");

#[derive(Default)]
pub struct RowBuilder {
    cells: Vec<Value>,
    bytes: usize,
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

    /// Takes the row, and begins the next one.
    pub fn finish(&mut self, line: u64) -> Row {
        Row {
            line,
            cells: std::mem::take(self).cells,
        }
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
