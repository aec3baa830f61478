//! `cargo fuzz run --fuzz-dir tests/fuzz/.cargo-fuzz ldap`
#![no_main]

#[path = "../../targets.rs"]
#[allow(dead_code, reason = "each binary uses only its own target")]
mod targets;

libfuzzer_sys::fuzz_target!(|data: &[u8]| targets::ldap(data));
