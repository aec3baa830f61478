//! Authentication: the ways in which people show who they are.
//!
//! Each of them begins or renews a session.

pub(crate) mod checked_authentication;
pub mod factors;
pub(crate) mod providers;
pub(crate) mod session_renewal;
pub(crate) mod signin;
