//! Session formats: reads the values that session libraries write, as pure functions of their bytes.
//!
//! `frameworks` is the table that says what a session is, and where its user is. `recognition` applies it to a
//! key and its value. It undoes any `compression`, reads the value into a `document`, with `json`, `php`, `pickle`,
//! `message_pack` or `marshal`, and follows each `path` there. `hash_recognition` does the same for the `fields` of a
//! hash, which may also be `java`, and asks `spring` for the user of a security context. `state::SessionRules` adds
//! what the operator has said about the key.
//!
//! Sojourn's own sessions are JSON that it edits with `raw_members`; `named_user` says whom they name.

mod compression;
mod document;
mod fields;
mod formats;
pub mod frameworks;
mod hash_recognition;
mod indented_text;
mod java;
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
mod spring;
#[cfg(test)]
mod tests;

pub(crate) use compression::{count_content_bytes, may_be_compressed};
pub use fields::Fields;
pub(crate) use formats::to_empty_session;
pub(crate) use hash_recognition::{find_hash_framework, recognise_hash};
pub use indented_text::{fields_to_indented_text, to_indented_text};
pub(crate) use likely_user::{
    LikelyUser, find_likely_users, find_likely_users_in_fields, plainly_lacks_id,
};
pub(crate) use named_user::names_nobody;
pub use named_user::{ClaimedUser, USER_ID_MEMBERS, claimed_user};
pub use path::check_path;
pub use recognition::{FoundUser, Recognised, SEVERAL_KINDS, is_readable};
pub(crate) use recognition::{KeyRules, count_inflated_bytes, recognise};
pub use session_keys::{find_binary_id, is_cached_from_sql};
pub(crate) use session_keys::{is_beside_a_session, is_spring_key, is_spring_timer};
pub(crate) use spring::has_field_of_spring;
