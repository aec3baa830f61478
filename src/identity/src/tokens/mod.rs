//! Tokens: the credentials with which programs and guests pass without a session, except those of OIDC.
//!
//! Whether a request passes with one of them is decided in `access`.

pub(crate) mod access_tokens;
pub mod keys;
pub(crate) mod signed_identity;
