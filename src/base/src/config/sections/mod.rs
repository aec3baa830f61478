//! Sections: one file for each table of the settings, such as `[mail]` or `[apps.NAME]`.
//!
//! Each has the type of its table, and reads and checks it.

pub(super) mod acme;
pub(super) mod activity;
pub(super) mod agents;
pub(super) mod alerts;
pub(super) mod apps;
pub(super) mod attributes;
pub(super) mod backup;
pub(super) mod branding;
pub(super) mod groups;
pub(super) mod languages;
pub(super) mod ldap;
pub(super) mod mail;
pub(super) mod providers;
pub(super) mod proxy;
pub(super) mod webhook;
