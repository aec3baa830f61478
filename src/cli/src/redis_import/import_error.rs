//! Import error: sorts the errors of the Redis server into passing and lasting ones, and says what to do.

use std::io::ErrorKind;

use sojourn_base::config::hide_secrets;
use sojourn_base::outbound::pinning::UntrustedCertificate;

use super::client::RedisError;
use super::redis_url::RedisUrl;
use crate::Failure;

pub(super) const RUN_AGAIN: &str = "run the command again; it continues where this one stopped";

/// Why a step of an import has failed.
pub(super) enum ImportError {
    /// A new connection may succeed.
    SourceLost(Failure),
    /// The server answers, but refuses commands for now.
    SourceBusy(Failure),
    Other(Failure),
}

impl From<Failure> for ImportError {
    fn from(failure: Failure) -> Self {
        Self::Other(failure)
    }
}

impl From<RedisError> for ImportError {
    fn from(error: RedisError) -> Self {
        match error {
            RedisError::Connection(cause) if cause.kind() != ErrorKind::InvalidData => {
                let hint = format!(
                    "{RUN_AGAIN}. If the URL names a proxy such as twemproxy, name the server behind it"
                );
                let what = "lost the connection to the Redis server";
                Self::SourceLost(Failure::because(what, cause, &hint))
            }
            RedisError::Refused(text) => {
                // the arguments may be the key of a session
                let cause = text.split(", with args").next().unwrap_or_default();
                let what = "the Redis server refused a command";
                match find_remedy(cause) {
                    Some(hint) => Self::Other(Failure::because(what, cause, hint)),
                    None => Self::SourceBusy(Failure::because(what, cause, RUN_AGAIN)),
                }
            }
            RedisError::Connection(_) | RedisError::TooLarge => {
                let hint = "check that the URL is that of a Redis server";
                Self::Other(Failure::because(
                    "cannot read from the Redis server",
                    error,
                    hint,
                ))
            }
        }
    }
}

impl ImportError {
    /// The error of a connection that was not established.
    pub fn of_connection(error: &RedisError, url: &RedisUrl) -> Self {
        // some servers repeat the command that they refuse
        let password = url.password.as_deref().unwrap_or_default();
        let cause = hide_secrets(&error.to_string(), &[password]);
        let failure = |hint: &str| Failure::because("cannot reach the Redis server", &cause, hint);
        if let RedisError::Connection(cause) = error
            && let Some(untrusted) = UntrustedCertificate::find_in(cause)
        {
            let hint = format!(
                "if you have checked that this is the server's certificate, add --fingerprint {}",
                untrusted.fingerprint
            );
            return Self::Other(Failure::because(
                "cannot trust the Redis server",
                untrusted,
                &hint,
            ));
        }
        match error {
            _ if error.is_passing() => Self::SourceBusy(failure(RUN_AGAIN)),
            RedisError::Refused(text) if text.contains("NOPERM") => {
                Self::SourceLost(failure("allow this user to run SELECT"))
            }
            RedisError::Refused(_) => Self::SourceLost(failure(
                "check the user, the password and the database; --password-stdin takes any password as it is",
            )),
            _ if url.has_tls => Self::SourceLost(failure(
                "check the host, and that this is its TLS port; the server must demand no client certificate",
            )),
            _ => Self::SourceLost(failure(
                "check the host and the port; if the server requires TLS, begin the URL with rediss://",
            )),
        }
    }

    pub fn into_failure(self) -> Failure {
        match self {
            Self::SourceLost(failure) | Self::SourceBusy(failure) | Self::Other(failure) => failure,
        }
    }
}

/// What to do about a lasting refusal. Any other may pass, such as that of a provider's rate limit.
fn find_remedy(refusal: &str) -> Option<&'static str> {
    let code = refusal.split(' ').next().unwrap_or_default();
    Some(match code {
        "NOAUTH" => "it needs a password: give it in the URL, or with --password-stdin",
        "NOPERM" if refusal.contains("to access") => {
            "this user may read only some keys; give --prefix for each of its key patterns"
        }
        "NOPERM" => {
            "allow this user to run SCAN, TYPE, PTTL, GET, HGETALL, LRANGE, SRANDMEMBER and ZRANGE"
        }
        "MOVED" | "ASK" => {
            "this node of a Redis Cluster does not serve these keys; name the primary of a cluster with one shard"
        }
        _ if refusal.contains("unknown command") => {
            "the import needs this command under its own name; name a server that has it, and no Sentinel or proxy"
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(text: &str) -> ImportError {
        RedisError::Refused(text.into()).into()
    }

    #[test]
    fn only_known_refusals_end_the_import() {
        for text in [
            "BUSY Redis is busy",
            "MASTERDOWN",
            "ERR max requests limit exceeded",
        ] {
            assert!(
                matches!(refusal(text), ImportError::SourceBusy(_)),
                "{text}"
            );
        }
        for text in [
            "NOAUTH",
            "NOPERM no",
            "MOVED 1 a:1",
            "ERR unknown command 'GET'",
        ] {
            assert!(matches!(refusal(text), ImportError::Other(_)), "{text}");
        }
    }

    #[test]
    fn refusal_repeats_no_key() {
        let error = refusal("ERR unknown command 'GET', with args beginning with: 'sess:secret'");
        assert!(!error.into_failure().to_string().contains("secret"));
    }
}
