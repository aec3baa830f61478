//! Checks: the session checks that `session_read` times and `instructions` counts.
//!
//! Both send the same requests, so that a count can be compared with a rate.

use std::net::SocketAddr;
use std::path::Path;

use super::node;

/// The host that the forward auth of [`CHECKS`] asks about.
pub const GUARDED_HOST: &str = "app.example.com";

/// The name of each check, and its request without the cookie.
pub const CHECKS: [(&str, &str); 2] = [
    (
        "profile",
        "GET /profile HTTP/1.1\r\nhost: localhost\r\nuser-agent: bench\r\naccept: */*\r\n",
    ),
    (
        "forward-auth",
        "GET /api/authz/forward-auth HTTP/1.1\r\nhost: localhost\r\naccept: */*\r\nx-forwarded-method: GET\r\n\
         x-forwarded-proto: https\r\nx-forwarded-host: app.example.com\r\nx-forwarded-uri: /beers?page=2\r\n\
         x-forwarded-for: 203.0.113.7\r\n",
    ),
];

/// With these settings, a node lets new users pass, and takes the bench for a reverse proxy.
pub const SETTINGS: [(&str, &str); 2] = [
    ("SOJOURN_WEB_TRUSTED_PROXIES", "127.0.0.0/8"),
    ("SOJOURN_USERS_AUTO_APPROVE", "true"),
];

/// Opens [`GUARDED_HOST`] to every approved user of the running node on `data`.
pub fn allow_readers(data: &Path) {
    node::single_setup(data, &[]).done(&["settings", "allow", GUARDED_HOST, "--everyone"]);
}

/// Creates `count` accounts, and returns the `Cookie` header of each.
pub fn sign_in_readers(address: SocketAddr, count: usize) -> Vec<String> {
    let emails = (0..count).map(|number| format!("reader{number:02}@example.com"));
    emails
        .map(|email| {
            node::sign_up(address, &email);
            node::sign_in(address, &email)
        })
        .collect()
}
