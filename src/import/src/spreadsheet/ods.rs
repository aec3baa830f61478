//! LibreOffice's workbooks (.ods): reads the rows of each sheet.
//!
//! All sheets are in one part. Equal cells and rows are written once with a count, and a sheet
//! usually ends with a million empty rows, which cost nothing here.

use super::budget::too_large;
use super::cells::{self, ROWS_MAX, RowBuilder};
use super::xml::{Archive, Element, Node, Xml, damaged};
use crate::record::{Sink, Step, Value};
use crate::tables::Row;
use crate::{FileError, RECORD_BYTES_MAX};

pub const CONTENT: &str = "content.xml";

/// Reads the sheets one after another.
pub struct Sheets<'a>(Xml<'a>);

impl<'a> Sheets<'a> {
    pub fn open(archive: &'a mut Archive) -> Result<Self, FileError> {
        Xml::open(archive, CONTENT).map(Self)
    }

    /// Goes to the start of the next sheet, and returns its name.
    pub fn next_sheet(&mut self) -> Result<Option<String>, FileError> {
        while let Some(node) = self.0.node()? {
            if let Node::Start(element) = node
                && element.name() == "table"
            {
                return Ok(Some(element.attribute("name").unwrap_or_default()));
            }
        }
        Ok(None)
    }

    /// Reads the rows of the current sheet.
    pub fn rows(&mut self, each: Sink<Row>) -> Step {
        let mut row = RowBuilder::default();
        let mut line = 1_u64;
        let mut row_count = 1;
        let mut column = 0_usize;
        loop {
            match self.0.node()?.ok_or_else(damaged)? {
                Node::Start(element) if element.name() == "table-row" => {
                    row_count = count(&element, "number-rows-repeated").max(1) as u64;
                    column = 0;
                }
                Node::Start(element) if element.name().ends_with("table-cell") => {
                    let end = column.saturating_add(count(&element, "number-columns-repeated"));
                    let spanned = count(&element, "number-rows-spanned") as u64;
                    let typed = typed_value(&element);
                    let shown = self.cell_text()?;
                    // repeated spaces leave no cell, but take time
                    self.0.budget.spend(shown.len())?;
                    let value = choose_value(typed, &shown);
                    if value != Value::Empty {
                        (column..end)
                            .try_for_each(|column| row.set(line, column, value.clone()))?;
                    }
                    if spanned > 1 {
                        row.merge_down(column, line.saturating_add(spanned - 1));
                    }
                    column = end;
                }
                Node::End(name) if name == "table-row" => {
                    let end = line.saturating_add(row_count);
                    let cells = row.finish(line)?.cells;
                    if !cells.is_empty() {
                        if end > ROWS_MAX + 1 {
                            return Err(too_large().into());
                        }
                        (line..end).try_for_each(|line| {
                            self.0.budget.spend_cells(&cells)?;
                            each(Row {
                                line,
                                cells: cells.clone(),
                            })
                        })?;
                    }
                    line = end;
                }
                Node::End(name) if name == "table" => return Ok(()),
                _ => {}
            }
        }
    }

    /// What the cell shows, with a line for each paragraph.
    fn cell_text(&mut self) -> Result<String, FileError> {
        let mut text = String::new();
        let mut is_in_paragraph = false;
        while text.len() <= RECORD_BYTES_MAX {
            match self.0.node()?.ok_or_else(damaged)? {
                Node::Start(element) => match element.name() {
                    "p" => is_in_paragraph = true,
                    "s" => text += &" ".repeat(count(&element, "c").min(RECORD_BYTES_MAX)),
                    "tab" => text.push('\t'),
                    "line-break" => text.push('\n'),
                    _ if is_in_paragraph => {}
                    // a comment or a drawing
                    _ => self.0.skip_element()?,
                },
                Node::Text(part) if is_in_paragraph => text += &part,
                Node::End(name) if name == "p" => {
                    is_in_paragraph = false;
                    text.push('\n');
                }
                Node::End(name) if name.ends_with("table-cell") => return Ok(text),
                Node::Text(_) | Node::End(_) | Node::Other => {}
            }
        }
        Err(too_large())
    }
}

fn count(element: &Element, attribute: &str) -> usize {
    let count = element
        .attribute(attribute)
        .and_then(|count| count.parse::<u32>().ok());
    count.unwrap_or(1) as usize
}

/// The value of a cell that is no text. What such a cell shows depends on the language.
fn typed_value(cell: &Element) -> Option<Value> {
    if cell.has_attribute_value("value-type", "error") {
        return Some(cells::ERROR);
    }
    match cell.attribute("value-type")?.as_str() {
        "float" | "currency" | "percentage" => Some(cells::number(&cell.attribute("value")?)),
        "date" => Some(Value::from_text(
            cell.attribute("date-value")?.trim_end_matches("T00:00:00"),
        )),
        "boolean" => Some(Value::Boolean(cell.attribute("boolean-value")? == "true")),
        _ => None,
    }
}

/// A number that is shown with zeros in front keeps them.
fn choose_value(typed: Option<Value>, shown: &str) -> Value {
    typed
        .filter(|typed| typed.text() != shown.trim().trim_start_matches('0'))
        .unwrap_or_else(|| Value::from_unquoted(shown))
}
