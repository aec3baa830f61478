//! Redis URL: where the server of `sojourn import` listens, and the credentials for it.
//!
//! The forms are `redis[s]://[user[:password]@]host[:port][/db]` and `unix://[user:password@]/path[?db=N]`, also
//! with the schemes and parameters that other clients use for them. Errors quote no part of the URL, because a
//! misplaced password could be anywhere in it.

use std::collections::HashMap;
use std::fmt;
use std::path::PathBuf;

use percent_encoding::percent_decode_str;
use url::{Host, Url};

const DEFAULT_PORT: u16 = 6379;
/// The names that redis-py, phpredis, Predis, Celery and Symfony give to the parameters.
const USER_PARAMETERS: [&str; 4] = ["user", "username", "auth[user]", "auth[0]"];
const PASSWORD_PARAMETERS: [&str; 6] = [
    "pass",
    "password",
    "auth",
    "auth[pass]",
    "auth[1]",
    "auth[]",
];
const DATABASE_PARAMETERS: [&str; 4] = ["db", "database", "dbindex", "virtual_host"];
const TLS_PARAMETERS: [&str; 2] = ["ssl", "tls"];

#[derive(Clone)]
pub(super) struct RedisUrl {
    pub address: RedisAddress,
    /// Never for a Unix socket.
    pub has_tls: bool,
    /// Applies only together with a password.
    pub user: Option<String>,
    pub password: Option<String>,
    /// `None` if the URL names no database.
    pub db: Option<i64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum RedisAddress {
    Tcp { host: String, port: u16 },
    Unix(PathBuf),
}

impl fmt::Display for RedisAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp { host, port } => write!(f, "{host}:{port}"),
            Self::Unix(path) => path.display().fmt(f),
        }
    }
}

type Query = HashMap<String, String>;

impl RedisUrl {
    /// The error says what is wrong with the URL.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let invalid = "the URL is not a Redis URL";
        // a URL with credentials needs a host
        let is_socket = text
            .split_once(':')
            .is_some_and(|(scheme, _)| is_socket_scheme(scheme));
        let url = if is_socket {
            Url::parse(&text.replacen("@/", "@localhost/", 1))
        } else {
            Url::parse(text)
        };
        let url = url.map_err(|_| invalid)?;
        let query: Query = url.query_pairs().into_owned().collect();
        // every server that speaks RESP3 also speaks RESP2, which is all that the import needs
        let protocol = query.get("protocol").map(String::as_str);
        if !matches!(protocol, None | Some("2" | "3" | "resp2" | "resp3")) {
            return Err("invalid protocol version");
        }
        let has_tls = match url.scheme() {
            "redis" | "valkey" | "tcp" => asks_for_tls(&query),
            "rediss" | "valkeys" | "tls" => true,
            scheme if is_socket_scheme(scheme) => false,
            _ => return Err(invalid),
        };
        let (address, db) = if is_socket_scheme(url.scheme()) {
            let path = url.to_file_path().map_err(|()| "missing path")?;
            (RedisAddress::Unix(path), None)
        } else {
            let db = Some(url.path().trim_matches('/')).filter(|db| !db.is_empty());
            (parse_tcp_address(&url)?, db)
        };
        let user = Some(url.username()).filter(|user| !user.is_empty());
        let user = user.map(decode_credential).transpose()?;
        let password = url.password().map(decode_credential).transpose()?;
        let find = |names: &[&str]| names.iter().find_map(|name| query.get(*name)).cloned();
        Ok(Self {
            address,
            has_tls,
            user: user.or_else(|| find(&USER_PARAMETERS)),
            password: password.or_else(|| find(&PASSWORD_PARAMETERS)),
            // redis-py also prefers the parameter
            db: parse_db(find(&DATABASE_PARAMETERS).as_deref().or(db))?,
        })
    }
}

fn is_socket_scheme(scheme: &str) -> bool {
    matches!(
        scheme,
        "unix" | "redis+unix" | "valkey+unix" | "redis+socket"
    )
}

/// An unknown value means yes, so that a typo sends no password in plain text.
fn asks_for_tls(query: &Query) -> bool {
    let mut values = TLS_PARAMETERS.iter().filter_map(|name| query.get(*name));
    values.any(|value| !matches!(value.to_lowercase().as_str(), "false" | "0" | "no" | "off"))
}

fn parse_tcp_address(url: &Url) -> Result<RedisAddress, &'static str> {
    let host = match url.host().ok_or("missing host name")? {
        // without the brackets
        Host::Ipv6(address) => address.to_string(),
        host => host.to_string(),
    };
    if host == "0.0.0.0" || host == "::" {
        return Err("cannot connect to a wildcard address (0.0.0.0 or ::)");
    }
    let port = url.port().unwrap_or(DEFAULT_PORT);
    Ok(RedisAddress::Tcp { host, port })
}

fn decode_credential(encoded: &str) -> Result<String, &'static str> {
    let decoded = percent_decode_str(encoded).decode_utf8();
    decoded
        .map(String::from)
        .map_err(|_| "the user or the password is not valid UTF-8")
}

fn parse_db(number: Option<&str>) -> Result<Option<i64>, &'static str> {
    number
        .map(str::parse)
        .transpose()
        .map_err(|_| "invalid database number")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tcp(host: &str, port: u16) -> RedisAddress {
        let host = host.to_owned();
        RedisAddress::Tcp { host, port }
    }

    #[test]
    fn url_names_the_address_and_the_database() {
        let socket = || RedisAddress::Unix("/run/old redis.sock".into());
        for (text, address, db) in [
            ("redis://old", tcp("old", 6379), None),
            ("valkey://old:7000/", tcp("old", 7000), None),
            ("redis://[::1]:7000/3/", tcp("::1", 7000), Some(3)),
            ("redis://old/2?protocol=resp3", tcp("old", 6379), Some(2)),
            ("redis://old?db=15", tcp("old", 6379), Some(15)),
            ("tcp://old:7000?database=3", tcp("old", 7000), Some(3)),
            ("unix:///run/old%20redis.sock", socket(), None),
            ("unix://:x@/run/old%20redis.sock?db=2", socket(), Some(2)),
            ("redis+unix:/run/old%20redis.sock?db=4", socket(), Some(4)),
        ] {
            let url = RedisUrl::parse(text).unwrap();
            assert_eq!((url.address, url.db), (address, db), "{text}");
        }
    }

    #[test]
    fn credentials_are_percent_decoded() {
        for (text, user, password) in [
            ("redis://old", None, None),
            ("redis://shop@old", Some("shop"), None),
            ("redis://:a%2Fb+c@d@old", None, Some("a/b+c@d")),
            (
                "redis://old?username=shop&password=x",
                Some("shop"),
                Some("x"),
            ),
            ("tcp://old?auth=x", None, Some("x")),
            (
                "tls://old?auth[user]=shop&auth[pass]=x",
                Some("shop"),
                Some("x"),
            ),
            ("unix://shop:x@/s", Some("shop"), Some("x")),
            ("redis://sh%40p:x@old", Some("sh@p"), Some("x")),
            ("unix:///s?user=shop&pass=a%26b", Some("shop"), Some("a&b")),
        ] {
            let url = RedisUrl::parse(text).unwrap();
            assert_eq!(url.user.as_deref(), user, "{text}");
            assert_eq!(url.password.as_deref(), password, "{text}");
        }
    }

    #[test]
    fn scheme_or_parameter_turns_tls_on() {
        for (text, has_tls) in [
            ("redis://old", false),
            ("redis://old?ssl=False", false),
            ("redis://old?ssl=true", true),
            ("redis://old?tls=ture", true),
            ("rediss://old?ssl=false&ssl_cert_reqs=none", true),
            ("tls://old", true),
        ] {
            assert_eq!(RedisUrl::parse(text).unwrap().has_tls, has_tls, "{text}");
        }
    }

    #[test]
    fn invalid_url_is_refused_with_the_cause() {
        for (text, cause) in [
            ("old:6379", "not a Redis URL"),
            ("redis://old:70000", "not a Redis URL"),
            ("redis:/old", "host name"),
            ("redis://0.0.0.0", "wildcard"),
            ("redis://[::]", "wildcard"),
            ("redis://old/one", "database number"),
            ("redis://old?protocol=4", "protocol version"),
            ("redis://:%ff@old", "UTF-8"),
            ("unix://old/s", "path"),
        ] {
            let error = RedisUrl::parse(text).err().unwrap();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
