//! Terminal: what all commands share to talk to an operator.
//!
//! `output` prints results, `failure` prints errors, and `confirmation` asks before a change that cannot be undone.

pub(crate) mod confirmation;
pub(crate) mod failure;
pub(crate) mod headings;
pub(crate) mod hints;
pub(crate) mod output;
pub(crate) mod synonyms;
pub(crate) mod wrong_use;
