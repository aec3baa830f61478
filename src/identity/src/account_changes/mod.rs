//! Account changes: what people, admins and operators do with accounts, from sign-up to deletion.
//!
//! They use all layers below, because one change can revoke sessions and tokens, and send email.

pub mod account_import;
pub(crate) mod account_view;
pub mod accounts;
pub mod administration;
pub(crate) mod invitations;
pub(crate) mod one_time_link;
pub mod restore;
