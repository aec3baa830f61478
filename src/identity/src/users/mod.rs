//! Stored accounts: finds them, checks their values, and limits attempts at them.
//!
//! What people and admins do with an account is in `account_changes`.

pub(crate) mod admins;
pub(crate) mod attempt_queue;
pub(crate) mod email_address;
pub(crate) mod full_name;
pub(crate) mod group_names;
pub(crate) mod index;
pub(crate) mod person_name;
pub(crate) mod rate_limit;
pub(crate) mod user_store;
pub(crate) mod username;
