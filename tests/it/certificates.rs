//! Automatic HTTPS by ACME.
