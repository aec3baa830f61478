//! Authelia: the YAML of its file with users, `users_database.yml`.
//!
//! The file maps user names to accounts. It is read event by event, and only one account is built
//! at a time. Anchors and merges work, but what an alias adds counts towards the size of a record.

use std::cell::RefCell;
use std::collections::HashMap;

use saphyr_parser::{BufferedInput, Event, Parser, ScalarStyle};
use serde_json::Value as Json;

use crate::column_names::{Field, Naming};
use crate::import::Import;
use crate::json::members;
use crate::json::objects::Members;
use crate::record::{Record, Sink, Step};
use crate::text::{Text, TextFile};
use crate::{FileError, NESTING_MAX, RECORD_BYTES_MAX};

const NAMES: &[(&str, Field)] = &[
    ("username", Field::Username),
    ("email", Field::Email),
    ("given_name", Field::FirstName),
    ("family_name", Field::LastName),
    ("displayname", Field::Name),
    ("password", Field::PasswordHash),
    ("groups", Field::Groups),
    ("disabled", Field::Disabled),
];

/// The size of all values with anchors together.
const ANCHORS_BYTES_MAX: usize = 8 * RECORD_BYTES_MAX;
/// What a value counts towards these sizes, beside its text.
const NODE_BYTES: usize = 16;

pub fn read(file: &mut TextFile, import: &mut Import) -> Step {
    import.second_factor_gap = Some("Authelia keeps those in its database".to_owned());
    import.run("Authelia's users", Naming::Export(NAMES), &mut |each, _| {
        // the parser takes characters, and knows no errors of reading
        let failure = RefCell::new(None);
        let mut reader = Reader {
            parser: Parser::new_from_iter(characters(file.text()?, &failure)),
            line: 1,
            bytes: 0,
            anchors: HashMap::new(),
            anchors_bytes: 0,
        };
        let step = reader.read(each);
        failure.take().map_or(step, |failure| Err(failure.into()))
    })
}

fn characters(mut text: Text, failure: &RefCell<Option<FileError>>) -> impl Iterator<Item = char> {
    let lines = std::iter::from_fn(move || {
        text.whole_line().unwrap_or_else(|error| {
            failure.replace(Some(error));
            None
        })
    });
    // the fence of a block in Markdown
    let lines = lines.fuse().map(|line| {
        if line.text.starts_with("```") {
            String::new()
        } else {
            line.text
        }
    });
    lines.flat_map(|line| line.chars().chain(['\n']).collect::<Vec<char>>())
}

struct Reader<'a, I: Iterator<Item = char>> {
    parser: Parser<'a, BufferedInput<I>>,
    /// Where the last event began.
    line: u64,
    /// The size of the current record so far.
    bytes: usize,
    /// Values with their sizes.
    anchors: HashMap<usize, (Json, usize)>,
    anchors_bytes: usize,
}

impl<'a, I: Iterator<Item = char>> Reader<'a, I> {
    fn read(&mut self, each: Sink<Record>) -> Step {
        loop {
            match self.event()? {
                Event::StreamEnd => return Ok(()),
                Event::MappingStart(..) => self.document(each)?,
                Event::SequenceStart(..) => return Err(self.not_authelia().into()),
                _ => {}
            }
        }
    }

    fn document(&mut self, each: Sink<Record>) -> Step {
        let mut has_users = false;
        while let Some(name) = self.key()? {
            has_users |= name == "users";
            match self.event()? {
                Event::MappingStart(..) if name == "users" => self.users(each)?,
                Event::SequenceStart(..) if name == "users" => {
                    return Err(self.not_authelia().into());
                }
                // other members may have anchors for the users
                event => drop(self.value(event, 0)?),
            }
        }
        if has_users {
            Ok(())
        } else {
            Err(self.not_authelia().into())
        }
    }

    fn users(&mut self, each: Sink<Record>) -> Step {
        while let Some(username) = self.key()? {
            let line = self.line;
            self.bytes = 0;
            let event = self.event()?;
            let values = match self.value(event, 0)? {
                Json::Object(mut user) => {
                    user.insert("username".to_owned(), username.into());
                    Ok(members::flatten(user))
                }
                _ => Err(
                    "the user has no members such as `email`; hint: check the indentation"
                        .to_owned(),
                ),
            };
            each(Record { line, values })?;
        }
        Ok(())
    }

    /// The next key of a mapping, or `None` at its end.
    fn key(&mut self) -> Result<Option<String>, FileError> {
        match self.event()? {
            Event::MappingEnd => Ok(None),
            Event::Scalar(key, ..) => Ok(Some(key.into_owned())),
            _ => Err(self.not_authelia()),
        }
    }

    /// The value that begins with `event`. Scalars stay texts, so `007` keeps its zeros.
    fn value(&mut self, event: Event, depth: usize) -> Result<Json, FileError> {
        if depth == NESTING_MAX {
            return Err(FileError::too_deep(self.line));
        }
        let bytes_before = self.bytes;
        self.count(NODE_BYTES)?;
        let (value, anchor) = match event {
            Event::Scalar(text, ScalarStyle::Plain, anchor, _)
                if matches!(&*text, "" | "~" | "null") =>
            {
                (Json::Null, anchor)
            }
            Event::Scalar(text, _, anchor, _) => {
                self.count(text.len())?;
                (Json::from(text), anchor)
            }
            Event::SequenceStart(anchor, _) => (self.sequence(depth)?, anchor),
            Event::MappingStart(anchor, _) => (self.mapping(depth)?, anchor),
            Event::Alias(anchor) => {
                let (value, bytes) = self
                    .anchors
                    .get(&anchor)
                    .cloned()
                    .ok_or_else(|| self.not_authelia())?;
                self.count(bytes)?;
                return Ok(value);
            }
            _ => return Err(self.not_authelia()),
        };
        if anchor != 0 {
            let bytes = self.bytes - bytes_before;
            self.anchors_bytes += bytes;
            if self.anchors_bytes > ANCHORS_BYTES_MAX {
                let why = format!("the file has too many anchors at line {}", self.line);
                return Err(FileError::new(
                    why,
                    "write the values in place of their aliases",
                ));
            }
            self.anchors.insert(anchor, (value.clone(), bytes));
        }
        Ok(value)
    }

    fn sequence(&mut self, depth: usize) -> Result<Json, FileError> {
        let mut items = Vec::new();
        loop {
            match self.event()? {
                Event::SequenceEnd => return Ok(Json::Array(items)),
                event => items.push(self.value(event, depth + 1)?),
            }
        }
    }

    fn mapping(&mut self, depth: usize) -> Result<Json, FileError> {
        let mut members = Members::new();
        let mut merged = Vec::new();
        while let Some(key) = self.key()? {
            self.count(key.len())?;
            let line = self.line;
            let event = self.event()?;
            match self.value(event, depth + 1)? {
                Json::Array(mappings) if key == "<<" => merged.extend(mappings),
                mapping if key == "<<" => merged.push(mapping),
                value => {
                    if members.insert(key, value).is_some() {
                        let why = format!("line {line} repeats a member of its user");
                        return Err(FileError::new(
                            why,
                            "is the line with the next user's name missing?",
                        ));
                    }
                }
            }
        }
        for (key, value) in merged.iter().filter_map(Json::as_object).flatten() {
            members.entry(key).or_insert_with(|| value.clone());
        }
        Ok(Json::Object(members))
    }

    fn count(&mut self, bytes: usize) -> Result<(), FileError> {
        self.bytes += bytes;
        if self.bytes > RECORD_BYTES_MAX {
            Err(FileError::too_long(self.line))
        } else {
            Ok(())
        }
    }

    fn event(&mut self) -> Result<Event<'a>, FileError> {
        match self.parser.next() {
            Some(Ok((event, span))) => {
                self.line = span.start.line() as u64;
                Ok(event)
            }
            // the parser's own message may quote a character of a hash
            Some(Err(error)) => Err(FileError::new(
                format!("line {} is not valid YAML", error.marker().line()),
                "check its quotes and its indentation, which must be spaces",
            )),
            None => Ok(Event::StreamEnd),
        }
    }

    fn not_authelia(&self) -> FileError {
        FileError::new(
            format!(
                "at line {}, the YAML is not as in Authelia's users_database.yml",
                self.line
            ),
            "below `users:`, write each user name with a colon, and below it `email:` and the other members",
        )
    }
}
