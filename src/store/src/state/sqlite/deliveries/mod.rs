//! Deliveries: the queue of webhooks, in the users' database.
//!
//! A row is written in the same transaction as the change of its user, and only a log entry removes
//! it. It names the user only by id. An app has one row for each user and event, so the queue grows
//! with the number of users, not with the number of their changes.
//!
//! Both tables are empty while no app has a webhook. Older programs drop empty tables that they do not know.

mod queue;
mod rows;
#[cfg(test)]
mod tests;

pub(crate) use queue::{record_report, set_receivers, with_deliveries};
pub use rows::{Backlog, Delivery, DeliveryReport, Receiver, UserEvent};
pub(crate) use rows::{list_backlogs, list_next};
