//! Excel's workbooks (.xlsx): reads the rows of each sheet.
//!
//! Cells refer to a list of shared texts, which stays in memory as one string. Whether a number is
//! a date, or has zeros in front, only the format of its cell says.

use std::collections::HashMap;

use super::budget::too_large;
use super::cells::{self, ROWS_MAX, RowBuilder};
use super::xml::{Archive, Element, Node, SMALL_PART_BYTES_MAX, Xml, damaged};
use crate::record::{Sink, Step, Value};
use crate::tables::Row;
use crate::{FileError, RECORD_BYTES_MAX, dates};

pub const WORKBOOK: &str = "xl/workbook.xml";
const RELATIONS: &str = "xl/_rels/workbook.xml.rels";

/// The memory for shared texts. 200,000 accounts with hashes need about 30 MB.
const TEXTS_BYTES_MAX: usize = 128 << 20;
/// The start of each sheet is read to find the one with the accounts.
const SHEETS_MAX: usize = 256;
/// Excel allows 65,490 formats of cells.
const FORMATS_MAX: usize = 1 << 16;
/// The days between the two starts of counting, 1900 and 1904.
const DAYS_TO_1904: f64 = 1_462.0;

/// The last line of each cell that is merged over several rows, by its first line and its column.
pub type MergedCells = HashMap<(u64, usize), u64>;

#[derive(Default)]
pub struct Workbook {
    /// The name and the path of each sheet.
    pub sheets: Vec<(String, String)>,
    counts_from_1904: bool,
    formats: Vec<Format>,
    texts: String,
    /// Where each shared text ends in `texts`.
    text_ends: Vec<u32>,
}

#[derive(Clone, Copy)]
enum Format {
    Number,
    Date,
    /// Filled with zeros to this width.
    Padded(usize),
}

impl Workbook {
    pub fn open(archive: &mut Archive) -> Result<Self, FileError> {
        let mut workbook = Self::default();
        let mut paths = HashMap::new();
        let mut texts_path = None;
        let mut styles_path = None;
        for_each_element(archive, RELATIONS, &mut |element| {
            let target = element.attribute("Target")?;
            let path = target
                .strip_prefix('/')
                .map_or_else(|| format!("xl/{target}"), str::to_owned);
            match element.attribute("Type")?.rsplit('/').next()? {
                "worksheet" => paths.insert(element.attribute("Id")?, path),
                "sharedStrings" => texts_path.replace(path),
                "styles" => styles_path.replace(path),
                _ => None,
            };
            Some(())
        })?;
        for_each_element(archive, WORKBOOK, &mut |element| {
            if element.name() == "workbookPr" {
                workbook.counts_from_1904 |=
                    matches!(element.attribute("date1904")?.as_str(), "1" | "true");
            } else if element.name() == "sheet" {
                let path = paths.remove(&element.attribute("id")?)?;
                workbook.sheets.push((element.attribute("name")?, path));
            }
            Some(())
        })?;
        if workbook.sheets.len() > SHEETS_MAX {
            return Err(too_large());
        }
        if let Some(path) = styles_path {
            workbook.read_formats(Xml::open(archive, &path)?)?;
        }
        if let Some(path) = texts_path {
            workbook.read_texts(Xml::open(archive, &path)?)?;
        }
        Ok(workbook)
    }

    fn read_formats(&mut self, mut xml: Xml) -> Result<(), FileError> {
        let mut custom = HashMap::new();
        let mut is_in_cell_formats = false;
        while let Some(node) = xml.node()? {
            let element = match node {
                Node::Start(element) => element,
                Node::End(name) if name == "cellXfs" => break,
                _ => continue,
            };
            let id = element
                .attribute("numFmtId")
                .and_then(|id| id.parse::<u16>().ok())
                .unwrap_or_default();
            match element.name() {
                "numFmt" => drop(custom.insert(
                    id,
                    Format::of(&element.attribute("formatCode").unwrap_or_default()),
                )),
                "cellXfs" => is_in_cell_formats = true,
                "xf" if is_in_cell_formats && self.formats.len() < FORMATS_MAX => {
                    let built_in = if matches!(id, 14..=17 | 22) {
                        Format::Date
                    } else {
                        Format::Number
                    };
                    self.formats
                        .push(custom.get(&id).copied().unwrap_or(built_in));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn read_texts(&mut self, mut xml: Xml) -> Result<(), FileError> {
        while let Some(node) = xml.node()? {
            if matches!(node, Node::Start(element) if element.name() == "si") {
                self.texts += &read_content(&mut xml, "si")?.text;
                if self.texts.len() + self.text_ends.len() * size_of::<u32>() > TEXTS_BYTES_MAX {
                    return Err(too_large());
                }
                self.text_ends.push(self.texts.len() as u32);
            }
        }
        Ok(())
    }

    pub fn rows(
        &self,
        archive: &mut Archive,
        path: &str,
        merged: &MergedCells,
        each: Sink<Row>,
    ) -> Step {
        let mut xml = Xml::open(archive, path)?;
        let mut row = RowBuilder::default();
        let mut line = 0;
        let mut next_column = 0;
        while let Some(node) = xml.node()? {
            match node {
                Node::Start(element) if element.name() == "row" => {
                    let number = element
                        .attribute("r")
                        .and_then(|number| number.parse().ok());
                    line = number.unwrap_or(0).max(line + 1);
                    next_column = 0;
                    if line > ROWS_MAX {
                        return Err(too_large().into());
                    }
                }
                Node::Start(element) if element.name() == "c" => {
                    let column = element
                        .attribute("r")
                        .and_then(|place| column_of(&place))
                        .unwrap_or(next_column);
                    let kind = element.attribute("t").unwrap_or_default();
                    let format = element
                        .attribute("s")
                        .and_then(|index| self.formats.get(index.parse::<usize>().ok()?));
                    let content = read_content(&mut xml, "c")?;
                    if kind == "s" {
                        // a long text of spaces leaves no cell, but takes time
                        let shared = self.shared_text(&content.text);
                        xml.budget.spend(shared.map_or(0, str::len))?;
                    }
                    // a formula whose result is an empty text has the kind `str`
                    let value = if content.has_formula && content.text.is_empty() && kind != "str" {
                        Value::Unusable(
                            "has a formula without a result; hint: open the workbook and save it again",
                        )
                    } else {
                        self.value(&content.text, &kind, format)?
                    };
                    row.set(line, column, value)?;
                    if let Some(last_line) = merged.get(&(line, column)) {
                        row.merge_down(column, *last_line);
                    }
                    next_column = column + 1;
                }
                Node::End(name) if name == "row" => {
                    let finished = row.finish(line)?;
                    xml.budget.spend_cells(&finished.cells)?;
                    each(finished)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn value(&self, text: &str, kind: &str, format: Option<&Format>) -> Result<Value, FileError> {
        Ok(match (kind, format, text.parse::<f64>()) {
            _ if text.is_empty() => Value::Empty,
            ("s", ..) => Value::from_unquoted(self.shared_text(text).ok_or_else(damaged)?),
            ("b", ..) => Value::Boolean(text == "1"),
            ("e", ..) => cells::ERROR,
            ("" | "n", Some(Format::Date), Ok(days)) if days >= 1.0 => self.date(days),
            ("" | "n", Some(Format::Padded(width)), Ok(number @ 0.0..1e15)) => {
                Value::Text(format!("{number:0width$}"))
            }
            ("" | "n", ..) => cells::number(text),
            _ => Value::from_unquoted(text),
        })
    }

    fn shared_text(&self, index: &str) -> Option<&str> {
        let index: usize = index.parse().ok()?;
        let end = *self.text_ends.get(index)?;
        let start = index
            .checked_sub(1)
            .map_or(0, |before| self.text_ends[before]);
        self.texts.get(start as usize..end as usize)
    }

    fn date(&self, days: f64) -> Value {
        let days = if self.counts_from_1904 {
            days + DAYS_TO_1904
        } else {
            days
        };
        let Some(time) = dates::from_serial(days) else {
            return Value::Unusable("is no date");
        };
        Value::from_text(time.to_string().trim_end_matches("T00:00:00Z"))
    }
}

impl Format {
    /// The format with a code such as `dd.mm.yyyy` or `00000`.
    fn of(code: &str) -> Self {
        // quotes enclose text, and brackets a colour or a language
        let outside: String = code.split(['"', '[', ']']).step_by(2).collect();
        if outside.contains(['d', 'D', 'y', 'Y']) {
            Self::Date
        } else if (2..=32).contains(&code.len()) && code.bytes().all(|byte| byte == b'0') {
            Self::Padded(code.len())
        } else {
            Self::Number
        }
    }
}

/// A sheet lists its merged cells after its rows, so they need a pass of their own.
pub fn find_merged_cells(archive: &mut Archive, path: &str) -> Result<MergedCells, FileError> {
    let line_of = |place: &str| {
        place
            .trim_start_matches(char::is_alphabetic)
            .parse::<u64>()
            .ok()
    };
    let mut merged = MergedCells::new();
    let mut xml = Xml::open(archive, path)?;
    while let Some(node) = xml.node()? {
        if let Node::Start(element) = node
            && element.name() == "mergeCell"
            && let Some(range) = element.attribute("ref")
            && let Some((first, last)) = range.split_once(':')
        {
            let start = line_of(first).zip(column_of(first));
            merged.extend(start.zip(line_of(last)));
        }
        if merged.len() as u64 > ROWS_MAX {
            return Err(too_large());
        }
    }
    Ok(merged)
}

/// Visits the elements of a small part. `each` gives `None` for one that lacks an attribute.
fn for_each_element(
    archive: &mut Archive,
    path: &str,
    each: &mut dyn FnMut(&Element) -> Option<()>,
) -> Result<(), FileError> {
    if archive
        .parts
        .by_name(path)
        .is_ok_and(|part| part.size() > SMALL_PART_BYTES_MAX)
    {
        return Err(too_large());
    }
    let mut xml = Xml::open(archive, path)?;
    while let Some(node) = xml.node()? {
        if let Node::Start(element) = node {
            each(&element);
        }
    }
    Ok(())
}

/// What is inside of a cell or a shared text.
#[derive(Default)]
struct Content {
    text: String,
    has_formula: bool,
}

/// Reads up to the end of the element with the name `end`.
fn read_content(xml: &mut Xml, end: &str) -> Result<Content, FileError> {
    let mut content = Content::default();
    let mut is_in_text = false;
    while content.text.len() <= RECORD_BYTES_MAX {
        match xml.node()?.ok_or_else(damaged)? {
            // the pronunciation of Japanese text
            Node::Start(element) if element.name() == "rPh" => xml.skip_element()?,
            Node::Start(element) => {
                content.has_formula |= element.name() == "f";
                is_in_text = matches!(element.name(), "t" | "v");
            }
            // Excel writes CR as _x000D_
            Node::Text(text) if is_in_text => content.text += &text.replace("_x000D_", ""),
            Node::End(name) if name == end => return Ok(content),
            Node::End(_) => is_in_text = false,
            Node::Text(_) | Node::Other => {}
        }
    }
    Err(too_large())
}

/// The column of a place such as `AB12`, from 0.
fn column_of(place: &str) -> Option<usize> {
    let letters = place.bytes().take_while(u8::is_ascii_uppercase).take(4);
    letters
        .fold(0, |column, letter| {
            column * 26 + usize::from(letter - b'A') + 1
        })
        .checked_sub(1)
}
