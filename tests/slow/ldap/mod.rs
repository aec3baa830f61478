//! LDAP with real directory servers: `real` uses OpenLDAP, and `dialects` the others.

mod dialects;
mod real;

use reqwest::StatusCode;

use crate::harness::{TestNode, eventually};
