//! Tokens: the credentials with which programs and guests pass without a session, except those of OIDC.
//!
//! Whether a request passes with one of them is decided in `access`. `secret_pages` keeps the page that shows a new one.

pub(crate) mod access_tokens;
pub mod keys;
pub(crate) mod secret_pages;
pub(crate) mod signed_identity;
