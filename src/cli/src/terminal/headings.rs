//! Headings: the sections of long `--help` pages.
//!
//! The most common flags have none, so that they come first.

pub(crate) const ACCESS: &str = "Access conditions";
pub(crate) const BACKEND: &str = "Backend API";
pub(crate) const CREDENTIALS: &str = "Personal keys, agents and service accounts";
pub(crate) const FILTERS: &str = "Filters";
pub(crate) const INVITATIONS: &str = "Invitations";
pub(crate) const OIDC: &str = "OIDC and OAuth";
pub(crate) const PROXY: &str = "Built-in proxy";
pub(crate) const REDIS: &str = "Redis port";
