//! This node: the settings in effect, whether it may serve, and its tools for secrets and outgoing requests.
//!
//! Every other layer uses these. None of them changes an account or a session.

pub(crate) mod access_control;
pub(crate) mod app_urls;
pub mod cookie;
pub(crate) mod derived_id;
pub(crate) mod http_client;
pub(crate) mod live_config;
pub(crate) mod metrics;
pub(crate) mod replica;
pub(crate) mod sealed;
pub(crate) mod uuid_v7;
