//! Email: the messages that wait in the log, and the one-time links in them.
//!
//! `sojourn-mail` renders and sends them.

pub(crate) mod invitation_epoch;
pub(crate) mod listed_invitation;
pub(crate) mod mail_link_purpose;
pub(crate) mod mail_links;
pub(crate) mod outbox;
pub(crate) mod welcome_marker;
