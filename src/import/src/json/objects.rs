//! JSON objects: cuts a file into the objects that may be accounts, one at a time.
//!
//! They stand one after another, in an array, or in a list such as `users` of an outer object. This
//! module only follows brackets and strings; `serde_json` parses each object. So the size of an
//! account is bounded while the file's is not, and a broken line of JSON lines is rejected alone.

use serde_json::{Map, Value as Json};

use crate::person_names::is_address;
use crate::record::{Step, Stop};
use crate::text::Text;
use crate::{FileError, NESTING_MAX, RECORD_BYTES_MAX};

/// The members of an outer object that list accounts.
const LISTS: [&[u8]; 4] = [b"users", b"accounts", b"data", b"results"];

pub type Members = Map<String, Json>;

pub struct Object<'a> {
    pub line: u64,
    /// phpMyAdmin's table or Keycloak's realm around the object; otherwise empty.
    pub table: &'a str,
    pub members: Result<Members, String>,
}

pub struct Objects<'a> {
    pub text: Text<'a>,
    /// Each object at the top has a line of its own.
    pub is_lines: bool,
    /// A further member that lists accounts, from [`Objects::find_other_list`].
    pub other_list: Option<&'a [u8]>,
    pub each: &'a mut dyn FnMut(Object) -> Step,
}

/// The part of an object that has been read.
#[derive(Default)]
struct Scan {
    bytes: Vec<u8>,
    depth: usize,
    /// The start of the last string directly in the object. Before a colon, it names a member.
    last_string: Vec<u8>,
    has_email: bool,
    has_realm: bool,
    has_clients: bool,
    has_list: bool,
}

impl Objects<'_> {
    pub fn read(&mut self) -> Step {
        while let Some(byte) = self.peek_content()? {
            let line = self.text.line;
            match byte {
                b'{' => self.object(None)?,
                b'[' if !self.is_lines => {
                    self.text.byte()?;
                    self.array(None)?;
                }
                b',' => drop(self.text.byte()?),
                // a comment, or the fence of a block in Markdown
                b'/' | b'`' => drop(self.text.cut_line()?),
                _ if self.is_lines => {
                    self.text.cut_line()?;
                    self.reject(line, "not a JSON object")?;
                }
                _ => return Err(not_an_object(line)),
            }
        }
        Ok(())
    }

    /// The name of a list of accounts that is not in [`LISTS`], such as `result`.
    ///
    /// An account can have lists of objects too, such as its groups. So the file must be a single
    /// object, and all its email addresses must be in that list.
    pub fn find_other_list(&mut self) -> Result<Option<Vec<u8>>, Stop> {
        let mut scan = Scan::default();
        let mut has_begun = false;
        let mut is_in_list = false;
        let mut found = None;
        while let Some(byte) = self.text.byte()? {
            match (byte, scan.depth) {
                (b'/' | b'`', 0) => drop(self.text.cut_line()?),
                (b'{', 0) if !has_begun => (has_begun, scan.depth) = (true, 1),
                (b'{' | b'[' | b'}' | b']', 0) => return Ok(None),
                (b'{' | b'[', 1) => {
                    is_in_list = byte == b'[' && self.peek_content()? == Some(b'{');
                    if is_in_list && scan.is_at_list(None) {
                        return Ok(None);
                    }
                    scan.depth += 1;
                }
                (b'{' | b'[', _) => scan.depth += 1,
                (b'}' | b']', _) => scan.depth -= 1,
                (b'"', depth) => {
                    scan.bytes.clear();
                    self.string(&mut scan)?;
                    let text = String::from_utf8_lossy(&scan.bytes);
                    // OData has members with names like `value@odata.count`
                    if is_address(text.trim_end_matches('"')) && self.peek_content()? != Some(b':')
                    {
                        let list = found.get_or_insert_with(|| scan.last_string.clone());
                        if depth <= 1 || !is_in_list || *list != scan.last_string {
                            return Ok(None);
                        }
                    }
                }
                _ => {}
            }
        }
        Ok(found)
    }

    /// Reads the rest of an array. `table` is `Some` inside of an outer object.
    fn array(&mut self, table: Option<&str>) -> Step {
        let line = self.text.line;
        loop {
            match self
                .peek_content()?
                .ok_or_else(|| FileError::without_end(line))?
            {
                b'{' => self.object(table)?,
                b',' => drop(self.text.byte()?),
                b']' => {
                    self.text.byte()?;
                    return Ok(());
                }
                _ => return Err(not_an_object(self.text.line)),
            }
        }
    }

    fn object(&mut self, table: Option<&str>) -> Step {
        let line = self.text.line;
        let is_outer = table.is_none();
        let mut scan = Scan::default();
        loop {
            let ends_with_line = self.is_lines && is_outer && !scan.has_list;
            let byte = match self.text.byte()? {
                None | Some(b'\n') if ends_with_line => {
                    return self.reject(line, "not JSON: the object has no end");
                }
                None => return Err(FileError::without_end(line).into()),
                Some(byte) => byte,
            };
            scan.push(byte);
            match byte {
                b'"' => self.string(&mut scan)?,
                b':' if scan.depth == 1 => scan.note_member(),
                b'[' if is_outer
                    && scan.is_at_list(self.other_list)
                    && matches!(self.peek_content()?, Some(b'{' | b']')) =>
                {
                    scan.has_list = true;
                    self.array(Some(&scan.table()))?;
                    scan.push(b']');
                }
                b'{' | b'[' if scan.depth == NESTING_MAX => {
                    return Err(FileError::too_deep(line).into());
                }
                b'{' | b'[' => scan.depth += 1,
                b'}' | b']' if scan.depth == 1 => break,
                b'}' | b']' => scan.depth -= 1,
                _ => {}
            }
            // an outer object may be long, and its list may come late
            if scan.bytes.len() > RECORD_BYTES_MAX && (!is_outer || scan.has_email) {
                return Err(FileError::too_long(line).into());
            }
        }
        match scan.into_members(line)? {
            Some(members) => (self.each)(Object {
                line,
                table: table.unwrap_or_default(),
                members,
            }),
            None => Ok(()),
        }
    }

    /// Reads the rest of a string. No string of JSON goes on in the next line.
    fn string(&mut self, scan: &mut Scan) -> Result<(), FileError> {
        const NAME_BYTES_MAX: usize = 64;
        if scan.depth == 1 {
            scan.last_string.clear();
        }
        let mut is_escaped = false;
        while let Some(byte) = self.text.peek()?.filter(|byte| *byte != b'\n') {
            self.text.byte()?;
            scan.push(byte);
            if byte == b'"' && !is_escaped {
                break;
            }
            is_escaped = byte == b'\\' && !is_escaped;
            if scan.depth == 1 && scan.last_string.len() < NAME_BYTES_MAX {
                scan.last_string.push(byte.to_ascii_lowercase());
            }
        }
        Ok(())
    }

    fn peek_content(&mut self) -> Result<Option<u8>, FileError> {
        // files that were joined have a byte-order mark between their objects
        let is_space =
            |byte: u8| byte.is_ascii_whitespace() || "\u{feff}\u{a0}".as_bytes().contains(&byte);
        while self.text.peek()?.is_some_and(is_space) {
            self.text.byte()?;
        }
        self.text.peek()
    }

    fn reject(&mut self, line: u64, why: &str) -> Step {
        (self.each)(Object {
            line,
            table: "",
            members: Err(why.to_owned()),
        })
    }
}

impl Scan {
    fn push(&mut self, byte: u8) {
        if self.bytes.len() <= RECORD_BYTES_MAX {
            self.bytes.push(byte);
        }
    }

    fn note_member(&mut self) {
        self.has_email |= self.last_string == b"email";
        self.has_realm |= self.last_string == b"realm";
        self.has_clients |= self.last_string == b"clients";
    }

    fn is_at_list(&self, other_list: Option<&[u8]>) -> bool {
        let name = self.last_string.as_slice();
        self.depth == 1 && !self.has_email && (LISTS.contains(&name) || other_list == Some(name))
    }

    /// The name that the members before a list give to it.
    fn table(&self) -> String {
        const TABLE_HEAD_BYTES: usize = 1_024;
        // a realm has its name at the start, long before its list
        let head = &self.bytes[..self.bytes.len().min(TABLE_HEAD_BYTES)];
        let head = String::from_utf8_lossy(head);
        let member = if self.has_realm {
            "\"realm\""
        } else {
            "\"name\""
        };
        let name = head
            .split_once(member)
            .and_then(|(_, rest)| rest.split('"').nth(1));
        name.unwrap_or_default().to_owned()
    }

    /// `None` for an outer object, whose accounts have been passed on.
    fn into_members(self, line: u64) -> Result<Option<Result<Members, String>>, FileError> {
        if self.has_list && self.has_email {
            let why =
                format!("the object at line {line} has both an address and a list of accounts");
            return Err(FileError::new(
                why,
                "remove its member `email`, or its list of objects",
            ));
        }
        if self.has_list {
            return Ok(None);
        }
        if self.has_realm && self.has_clients {
            return Err(FileError::new(
                format!("the Keycloak realm at line {line} has no users"),
                "the admin console exports none; use kc.sh export --realm NAME --file FILE, or the files NAME-users-0.json of an export to a directory",
            ));
        }
        if self.bytes.len() > RECORD_BYTES_MAX {
            return Err(FileError::too_long(line));
        }
        // errors of syntax quote nothing
        Ok(Some(serde_json::from_slice(&self.bytes).map_err(|error| {
            format!("not JSON: {error} of the object")
        })))
    }
}

fn not_an_object(line: u64) -> Stop {
    let why = format!("line {line} has something else than a JSON object");
    FileError::new(
        why,
        "write each account as an object, like {\"email\": \"ada@example.com\"}",
    )
    .into()
}
