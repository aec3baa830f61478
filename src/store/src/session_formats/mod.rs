//! Session formats: reads the values that session libraries write, as pure functions of their bytes.
//!
//! `frameworks` is the table that says what a session is, and where its user is. `recognition` applies it to a
//! key and its value. It undoes any `compression`, reads the value into a `document`, with `json`, `php`, `pickle`,
//! `message_pack` or `marshal`, and follows each `path` there. `state::SessionRules` adds what the operator has said
//! about the key.
//!
//! Sojourn's own sessions are JSON that it edits with `raw_members`; `named_user` says whom they name.

mod compression;
mod document;
mod formats;
pub mod frameworks;
mod indented_text;
mod json;
mod likely_user;
mod marshal;
mod message_pack;
mod named_user;
mod path;
mod php;
mod pickle;
pub mod raw_members;
mod recognition;
mod session_keys;
#[cfg(test)]
mod tests;

pub(crate) use compression::{count_content_bytes, may_be_compressed};
pub(crate) use formats::to_empty_session;
pub use indented_text::to_indented_text;
pub(crate) use likely_user::find_likely_users;
pub(crate) use named_user::names_nobody;
pub use named_user::{ClaimedUser, USER_ID_MEMBERS, claimed_user};
pub use path::check_path;
pub use recognition::{FoundUser, Recognised, SEVERAL_KINDS, is_readable};
pub(crate) use recognition::{KeyRules, count_inflated_bytes, recognise};
pub(crate) use session_keys::is_beside_a_session;
pub use session_keys::is_cached_from_sql;
