//! Data: what an app has stored in a session, as text that is safe to show.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use memchr::memmem;
use serde_json::Value;
use sojourn_base::error::Result;
use sojourn_store::session_formats::{fields_to_indented_text, find_binary_id, to_indented_text};
use sojourn_store::state::Entry;

use super::{SessionDirectory, account_of};
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::permission::Permission;
use crate::visitor::decode_app_members;
use crate::{LiveSession, Session};

const SHOWN_BYTES_MAX: usize = 16 << 10;
/// The lengths that the end of a key may have to be taken for a session ID.
const ID_BYTES: std::ops::RangeInclusive<usize> = 12..=256;
const ID_PLACEHOLDER: &[u8] = b"[session ID]";

impl SessionDirectory {
    /// A session without its data.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn show(&self, session: &Session) -> Result<LiveSession> {
        self.describe_one(&session.entry).await
    }

    /// A session with its data, for an operator.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn show_with_data(&self, session: &Session) -> Result<LiveSession> {
        let key = session.key.as_bytes();
        let indented = to_indented(key, &session.entry);
        let value = session.entry.value();
        if !session.entry.is_string() {
            return Ok(LiveSession {
                data: Some(Value::Object(serde_json::Map::new())),
                text: Some(indented.replace('\n', "\\n")),
                indented: Some(indented),
                ..self.show(session).await?
            });
        }
        let shown = without_id(key, value);
        Ok(LiveSession {
            data: Some(Value::Object(decode_app_members(&shown))),
            text: (!value.starts_with(b"{")).then(|| escape_invisible(&shown)),
            indented: Some(indented),
            ..self.show(session).await?
        })
    }

    /// The data of a session, for an admin. The audit log records that they have read it.
    ///
    /// # Errors
    /// `Forbidden`, `StepUpRequired`.
    pub async fn read_data(&self, actor: Actor<'_>, session: &Session) -> Result<String> {
        actor.require(Permission::Manage, self.log.now())?;
        let described = self.show(session).await?;
        let account = account_of(&session.entry).filter(|_| !described.email.is_empty());
        let event = Event::SessionRead {
            actor,
            app: &described.app,
            user: account.as_deref().unwrap_or_default(),
            handle: &described.handle,
        };
        self.recorder.queue(event);
        event.log();
        Ok(to_indented(session.key.as_bytes(), &session.entry))
    }
}

/// Some libraries repeat the ID in the value. It is the longest end of the key that occurs there.
fn without_id(key: &[u8], value: &[u8]) -> Vec<u8> {
    let ends = ID_BYTES.map_while(|length| key.get(key.len().checked_sub(length)?..));
    let mut shown = value.to_vec();
    let found: Vec<&[u8]> = ends
        .take_while(|end| memmem::find(value, end).is_some())
        .collect();
    // the value may have both the ID and the whole key
    for id in found.into_iter().rev().chain(find_binary_id(key, value)) {
        shown = replace_all(&shown, id, ID_PLACEHOLDER);
    }
    // Spring's cookie has the ID in base64
    let last_part = key.rsplit(|byte| *byte == b':').next().unwrap_or_default();
    if ID_BYTES.contains(&last_part.len()) {
        let cookie = BASE64_STANDARD_NO_PAD.encode(last_part);
        shown = replace_all(&shown, cookie.as_bytes(), ID_PLACEHOLDER);
    }
    shown
}

fn replace_all(text: &[u8], part: &[u8], replacement: &[u8]) -> Vec<u8> {
    let mut replaced = Vec::with_capacity(text.len());
    let mut copied = 0;
    for at in memmem::find_iter(text, part) {
        replaced.extend_from_slice(&text[copied..at]);
        replaced.extend_from_slice(replacement);
        copied = at + part.len();
    }
    replaced.extend_from_slice(&text[copied..]);
    replaced
}

fn to_indented(key: &[u8], session: &Entry) -> String {
    if session.is_string() {
        to_text(key, session.value())
    } else {
        join_lines(key, &fields_to_indented_text(session, SHOWN_BYTES_MAX + 1))
    }
}

/// A value without the session's ID. It is indented if it has a readable format.
fn to_text(key: &[u8], value: &[u8]) -> String {
    let lines = match serde_json::from_slice(value) {
        Ok(json @ Value::Object(_)) => Some(format!("{json:#}").lines().map(Vec::from).collect()),
        _ => to_indented_text(value, SHOWN_BYTES_MAX + 1),
    };
    join_lines(key, &lines.unwrap_or_else(|| vec![value.to_vec()]))
}

fn join_lines(key: &[u8], lines: &[Vec<u8>]) -> String {
    let shown = lines
        .iter()
        .take(SHOWN_BYTES_MAX)
        .map(|line| escape_invisible(&without_id(key, line)));
    cut(shown.collect::<Vec<_>>().join("\n"))
}

/// Escapes what is not UTF-8, and characters that are invisible or change the direction of text.
pub fn escape_invisible(value: &[u8]) -> String {
    let mut text = String::new();
    for chunk in value[..value.len().min(SHOWN_BYTES_MAX + 1)].utf8_chunks() {
        for letter in chunk.valid().chars() {
            match letter {
                '"' | '\'' | '\\' => text.push(letter),
                _ => text.extend(letter.escape_debug()),
            }
        }
        // writing to a String never fails
        let _ = write!(text, "{}", chunk.invalid().escape_ascii());
    }
    cut(text)
}

fn cut(mut text: String) -> String {
    if text.len() > SHOWN_BYTES_MAX {
        text.truncate(text.floor_char_boundary(SHOWN_BYTES_MAX));
        text.push('…');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_never_contains_the_session_id() {
        let value = br#"{"id":"Xk3fQ9vLm2Xk3fQ9vLm1","key":"sess:Xk3fQ9vLm2Xk3fQ9vLm1","n":1}"#;
        let shown = without_id(b"sess:Xk3fQ9vLm2Xk3fQ9vLm1", value);
        assert_eq!(
            shown,
            br#"{"id":"[session ID]","key":"[session ID]","n":1}"#
        );
    }

    #[test]
    fn data_never_contains_a_binary_id() {
        let value = [b"\x93\xc4\x10".as_slice(), &[0xff; 16]].concat();
        let shown = without_id(b"_____________________w", &value);
        assert_eq!(shown, b"\x93\xc4\x10[session ID]");
    }

    #[test]
    fn data_never_contains_the_cookie_of_spring() {
        let key = b"spring:session:sessions:59c03084-a0e6-4d41-a51e-000000000001";
        let value = b"SESSION=NTljMDMwODQtYTBlNi00ZDQxLWE1MWUtMDAwMDAwMDAwMDAx";
        assert_eq!(without_id(key, value), b"SESSION=[session ID]");
    }

    #[test]
    fn unsafe_characters_become_escapes() {
        assert_eq!(
            to_text(b"", "{\"a\":\"\u{202e}ä\"}".as_bytes()),
            "{\n  \"a\": \"\\u{202e}ä\"\n}"
        );
        assert_eq!(to_text(b"", b"a|\x1b[2J\n\x80"), r"a|\u{1b}[2J\n\x80");
    }

    #[test]
    fn binary_formats_are_indented_without_the_id() {
        let value = br#"user|a:1:{s:2:"id";i:17;}sid|s:16:"Xk3fQ9vLm2Xk3fQ9";"#;
        let text = to_text(b"PHPREDIS_SESSION:Xk3fQ9vLm2Xk3fQ9", value);
        assert_eq!(text, "user:\n  id: 17\nsid: [session ID]");
    }

    #[test]
    fn long_data_is_cut() {
        let json = format!(r#"{{"a":"{}"}}"#, "ä".repeat(SHOWN_BYTES_MAX));
        for value in [json.as_bytes(), &[0xff; SHOWN_BYTES_MAX]] {
            let text = to_text(b"", value);
            assert!(text.ends_with('…') && text.len() <= SHOWN_BYTES_MAX + '…'.len_utf8());
        }
    }
}
