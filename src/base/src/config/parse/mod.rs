//! Parse: one file for each kind of value, such as a duration, an origin or a PEM file.
//!
//! Each turns what an operator has written into a type, or says what is wrong with it.

mod advertised_host;
pub(super) mod certificate;
pub(super) mod client_urls;
pub(super) mod color;
pub(super) mod fingerprint;
pub(super) mod listen_address;
pub(super) mod network;
pub(super) mod node_name;
pub(super) mod origin;
pub(super) mod outbound_proxy;
pub(super) mod pem;
pub(super) mod secret;
pub(super) mod text_file;
pub(super) mod units;
pub(super) mod via;
