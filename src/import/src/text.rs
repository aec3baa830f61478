//! Text: reads a file as UTF-8, by bytes or by lines, and counts the lines.
//!
//! A byte-order mark decides the encoding, or else the operator; the default is UTF-8. CRLF and CR
//! become LF here, so no reader of a format sees them.

use std::io::Read;

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

use super::{FileError, Input, RECORD_BYTES_MAX};

/// How much is read at once, and how much of a file decides its format.
const CHUNK_BYTES: u64 = 64 << 10;

pub struct TextFile<'a> {
    file: &'a mut dyn Input,
    pub encoding: &'static Encoding,
}

impl<'a> TextFile<'a> {
    /// Decodes the whole file once, so that no row of a file in another encoding is imported.
    pub fn open(file: &'a mut dyn Input, label: Option<&str>) -> Result<Self, FileError> {
        let encoding = label.map_or(Ok(UTF_8), find_encoding)?;
        let mut file = Self { file, encoding };
        let mut text = file.text()?;
        while text.cut_line()?.is_some() {}
        file.encoding = text.decoder.encoding();
        Ok(file)
    }

    /// Begins a pass over the file.
    pub fn text(&mut self) -> Result<Text<'_>, FileError> {
        self.file.rewind()?;
        Ok(Text {
            file: &mut *self.file,
            decoder: self.encoding.new_decoder(),
            has_ended: false,
            chunk: Vec::new(),
            at: 0,
            ends_with_return: false,
            line: 1,
        })
    }

    /// The start of the text.
    pub fn head(&mut self) -> Result<String, FileError> {
        let mut text = self.text()?;
        text.peek()?;
        Ok(String::from_utf8_lossy(&text.chunk).into_owned())
    }
}

/// One pass over a text file.
pub struct Text<'a> {
    file: &'a mut dyn Input,
    decoder: Decoder,
    /// The whole file is decoded.
    has_ended: bool,
    chunk: Vec<u8>,
    at: usize,
    /// The last chunk ended with CR, so LF at the start of the next one is no new line.
    ends_with_return: bool,
    /// The line of the next byte, from 1.
    pub line: u64,
}

/// A line without its end.
pub struct Line {
    pub number: u64,
    pub text: String,
    /// The line is longer than a record may be, and `text` is only its start.
    pub is_cut: bool,
}

impl Text<'_> {
    pub fn peek(&mut self) -> Result<Option<u8>, FileError> {
        while self.at == self.chunk.len() && !self.has_ended {
            self.decode_chunk()?;
        }
        Ok(self.chunk.get(self.at).copied())
    }

    pub fn byte(&mut self) -> Result<Option<u8>, FileError> {
        let byte = self.peek()?;
        self.at += usize::from(byte.is_some());
        self.line += u64::from(byte == Some(b'\n'));
        Ok(byte)
    }

    /// Takes the next byte if it is this one.
    pub fn skip(&mut self, byte: u8) -> Result<bool, FileError> {
        let is_next = self.peek()? == Some(byte);
        if is_next {
            self.byte()?;
        }
        Ok(is_next)
    }

    /// The rest of the current line. A line that is too long is an error.
    pub fn whole_line(&mut self) -> Result<Option<Line>, FileError> {
        match self.cut_line()? {
            Some(line) if line.is_cut => Err(FileError::too_long(line.number)),
            line => Ok(line),
        }
    }

    /// The rest of the current line. A line that is too long is cut.
    pub fn cut_line(&mut self) -> Result<Option<Line>, FileError> {
        if self.peek()?.is_none() {
            return Ok(None);
        }
        let number = self.line;
        let mut bytes = Vec::new();
        while self.peek()?.is_some() && !self.skip(b'\n')? {
            let rest = &self.chunk[self.at..];
            let end = rest
                .iter()
                .position(|byte| *byte == b'\n')
                .unwrap_or(rest.len());
            if bytes.len() <= RECORD_BYTES_MAX {
                bytes.extend_from_slice(&rest[..end]);
            }
            self.at += end;
        }
        Ok(Some(Line {
            number,
            is_cut: bytes.len() > RECORD_BYTES_MAX,
            text: into_string(bytes),
        }))
    }

    fn decode_chunk(&mut self) -> Result<(), FileError> {
        let mut bytes = Vec::new();
        self.has_ended = self.file.take(CHUNK_BYTES).read_to_end(&mut bytes)? == 0;
        let room = self.decoder.max_utf8_buffer_length(bytes.len());
        let mut decoded = String::with_capacity(room.unwrap_or_default());
        // with this much room, the decoder stops only at invalid bytes
        let (result, _) =
            self.decoder
                .decode_to_string_without_replacement(&bytes, &mut decoded, self.has_ended);
        self.at = 0;
        self.chunk = decoded.into_bytes();
        self.chunk.retain_mut(|byte| {
            let is_second_half = self.ends_with_return && *byte == b'\n';
            self.ends_with_return = *byte == b'\r';
            if self.ends_with_return {
                *byte = b'\n';
            }
            !is_second_half
        });
        if result != DecoderResult::InputEmpty {
            let valid_lines = self.chunk.split(|byte| *byte == b'\n').count() as u64 - 1;
            return Err(invalid_text(
                self.line + valid_lines,
                self.decoder.encoding(),
            ));
        }
        Ok(())
    }
}

fn find_encoding(label: &str) -> Result<&'static Encoding, FileError> {
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
        FileError::new(
            format!("the encoding `{label}` is unknown"),
            "--encoding takes names like utf-8, utf-16le, windows-1252, windows-1250, macintosh and shift_jis",
        )
        .in_console("choose an encoding from the list")
    })
}

fn invalid_text(line: u64, encoding: &'static Encoding) -> FileError {
    FileError::new(
        format!("line {line} is not valid {}", encoding.name()),
        "save the file as \"CSV UTF-8\", or name its encoding; for Excel's plain CSV in Western Europe and America, that \
         is --encoding windows-1252",
    )
    .in_console("save the file as \"CSV UTF-8\", or choose its encoding below")
}

/// The text of bytes that [`Text`] has given. They are valid unless they were cut.
pub fn into_string(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes)
        .unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned())
}
