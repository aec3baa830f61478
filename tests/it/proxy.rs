//! The built-in reverse proxy.
