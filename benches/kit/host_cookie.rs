//! Host cookie: follows the redirects by which a browser enters an app on another domain.

use std::net::SocketAddr;

use hyper::Uri;

use super::node;

/// How a request for the app with this host reaches the node.
#[derive(Clone, Copy)]
pub enum AppHost {
    Proxied(&'static str),
    ForwardAuth(&'static str),
}

impl AppHost {
    /// Exchanges each session's `Cookie` header for the one that a browser then sends to the app.
    pub fn enter_all(self, node: SocketAddr, session_cookies: &[String]) -> Vec<String> {
        session_cookies
            .iter()
            .map(|cookie| self.enter(node, cookie))
            .collect()
    }

    fn enter(self, node: SocketAddr, session_cookie: &str) -> String {
        let referral = Redirect::fetch(node, &self.request_head("/"), "");
        let head = format!("GET {} HTTP/1.1\r\nhost: localhost\r\n", referral.target);
        let ticket = Redirect::fetch(node, &head, session_cookie);
        let arrival = Redirect::fetch(node, &self.request_head(&ticket.target), &referral.cookies);
        assert!(
            arrival.cookies.contains("sojourn-host="),
            "the node has set no host cookie"
        );
        // the browser keeps the bind cookie, too
        format!("{}; {}", referral.cookies, arrival.cookies)
    }

    fn request_head(self, target: &str) -> String {
        match self {
            Self::Proxied(host) => format!("GET {target} HTTP/1.1\r\nhost: {host}\r\n"),
            Self::ForwardAuth(host) => format!(
                "GET /api/authz/forward-auth HTTP/1.1\r\nhost: localhost\r\nx-forwarded-method: GET\r\n\
                 x-forwarded-proto: https\r\nx-forwarded-host: {host}\r\nx-forwarded-uri: {target}\r\n\
                 x-forwarded-for: 203.0.113.7\r\n"
            ),
        }
    }
}

struct Redirect {
    /// The path and query of `Location`.
    target: String,
    /// The cookies that the response sets, as a `Cookie` header.
    cookies: String,
}

impl Redirect {
    fn fetch(node: SocketAddr, head: &str, cookies: &str) -> Self {
        let request =
            format!("{head}accept: text/html\r\ncookie: {cookies}\r\nconnection: close\r\n\r\n");
        let reply = node::reply(node, &request).expect("read the response");
        let location = reply
            .lines()
            .find_map(|line| line.strip_prefix("location: "));
        let location = location.unwrap_or_else(|| panic!("expected a redirect: {reply}"));
        let url: Uri = location.parse().expect("parse the location");
        Self {
            target: url.path_and_query().expect("find the path").to_string(),
            cookies: node::cookies_of(&reply),
        }
    }
}
