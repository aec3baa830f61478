//! Accounts in a real browser.
//!
//! `people` follows a person through a real mail server and three nodes, one of which dies. `pages` checks how each
//! page looks in each theme and width.

pub mod pages;
mod people;
