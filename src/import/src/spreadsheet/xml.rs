//! Workbook XML: reads one part of a zip archive as a stream of elements and texts.
//!
//! A small archive can unpack to gigabytes. So the part, each piece of it and its nesting have
//! limits. Entities of a document type are never expanded.

use std::borrow::Cow;
use std::io::{BufReader, Read, SeekFrom, Take};

use quick_xml::Reader;
use quick_xml::escape::{resolve_xml_entity, unescape};
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::budget::{Budget, RATIO_MAX, too_large};
use crate::{FileError, Input, NESTING_MAX, RECORD_BYTES_MAX};

/// The largest part when unpacked. 200,000 accounts take about 200 MB in an .ods file.
const PART_BYTES_MAX: u64 = 1 << 30;
/// A part up to this size may have any ratio.
pub const SMALL_PART_BYTES_MAX: u64 = 16 << 20;

pub struct Archive<'a> {
    pub parts: ZipArchive<&'a mut dyn Input>,
    pub budget: Budget,
}

impl<'a> Archive<'a> {
    /// `None` unless the file is a zip archive.
    pub fn open(file: &'a mut dyn Input) -> Option<Self> {
        let budget = Budget::for_file(file.seek(SeekFrom::End(0)).ok()?);
        let parts = ZipArchive::new(file).ok()?;
        Some(Self { parts, budget })
    }
}

pub struct Xml<'a> {
    reader: Reader<Take<BufReader<Box<dyn Read + 'a>>>>,
    buffer: Vec<u8>,
    depth: usize,
    pub budget: &'a mut Budget,
}

pub enum Node<'a> {
    Start(Element<'a>),
    /// The end of the element with this name.
    End(String),
    Text(String),
    /// A comment or a declaration.
    Other,
}

pub struct Element<'a>(BytesStart<'a>);

impl Element<'_> {
    /// The name without its namespace.
    pub fn name(&self) -> &str {
        self.0.local_name().into_inner()
    }

    /// The first attribute with this name in any namespace.
    pub fn attribute(&self, name: &str) -> Option<String> {
        Some(
            unescape(&self.escaped_values(name).next()?)
                .ok()?
                .into_owned(),
        )
    }

    /// Whether the attribute has this value in any namespace.
    pub fn has_attribute_value(&self, name: &str, value: &str) -> bool {
        self.escaped_values(name).any(|own| own == value)
    }

    fn escaped_values(&self, name: &str) -> impl Iterator<Item = Cow<'_, str>> {
        let mut attributes = self.0.attributes();
        attributes.with_checks(false);
        let attributes = attributes.map_while(Result::ok);
        attributes
            .filter(move |attribute| attribute.key.local_name().into_inner() == name)
            .map(|attribute| attribute.value)
    }
}

pub fn damaged() -> FileError {
    FileError::new(
        "the workbook is damaged",
        "open it in a spreadsheet program, and save it again as .xlsx or CSV",
    )
}

impl<'a> Xml<'a> {
    pub fn open(archive: &'a mut Archive, path: &str) -> Result<Self, FileError> {
        let part = archive.parts.by_name(path).map_err(|_| damaged())?;
        let size = part.size();
        let is_bomb = size > SMALL_PART_BYTES_MAX && size / RATIO_MAX > part.compressed_size();
        if size > PART_BYTES_MAX || is_bomb {
            return Err(too_large());
        }
        // one more byte lets the archive reach the end, where it compares the checksum
        let part: Box<dyn Read> = Box::new(part.take(size + 1));
        let mut reader = Reader::from_reader(BufReader::new(part).take(0));
        reader.config_mut().expand_empty_elements = true;
        Ok(Self {
            reader,
            buffer: Vec::new(),
            depth: 0,
            budget: &mut archive.budget,
        })
    }

    /// The next node, or `None` at the end of the part.
    pub fn node(&mut self) -> Result<Option<Node<'_>>, FileError> {
        self.buffer.clear();
        self.reader.get_mut().set_limit(RECORD_BYTES_MAX as u64);
        let event = self.reader.read_event_into(&mut self.buffer);
        let read_bytes = RECORD_BYTES_MAX - self.reader.get_ref().limit() as usize;
        if read_bytes == RECORD_BYTES_MAX {
            return Err(too_large());
        }
        self.budget.spend(read_bytes)?;
        let node = match event.map_err(|_| damaged())? {
            Event::Start(_) if self.depth == NESTING_MAX => return Err(damaged()),
            Event::Start(start) => {
                self.depth += 1;
                Node::Start(Element(start))
            }
            Event::End(end) => {
                self.depth = self.depth.saturating_sub(1);
                Node::End(end.local_name().into_inner().to_owned())
            }
            Event::Text(text) => Node::Text(text.xml10_content().into_owned()),
            Event::CData(text) => Node::Text(text.xml10_content().into_owned()),
            Event::GeneralRef(entity) => match entity.resolve_char_ref().map_err(|_| damaged())? {
                Some(c) => Node::Text(c.to_string()),
                None => Node::Text(resolve_xml_entity(&entity).ok_or_else(damaged)?.to_owned()),
            },
            Event::Eof if self.depth > 0 => return Err(damaged()),
            Event::Eof => return Ok(None),
            _ => Node::Other,
        };
        Ok(Some(node))
    }

    /// Passes over the rest of the element that has just begun.
    pub fn skip_element(&mut self) -> Result<(), FileError> {
        let depth = self.depth;
        while self.depth >= depth && self.node()?.is_some() {}
        Ok(())
    }
}
