//! Routing: whether a visitor whom the rules refuse can reach the service all the same.
//!
//! On a shared host, the proxy chooses the service by the path, and Sojourn chooses the rule. They
//! disagree if the proxy takes `/users7` for a page below `/users`, because Sojourn compares whole
//! segments. The operator may not have registered the path as an app, so every prefix of the URL
//! is tried.

use sojourn_control::protocol::{AccessCheck, AccessReason, Enforcer};

use super::client::ProbeResponse;
use super::evidence::is_service_visible;
use super::probes::{Probe, ProbeKind, is_same_path};
use super::report::{ProbeFinding, ProbeOutcome};
use super::upstream::{StandInUpstream, UpstreamRequest};
use crate::Failure;

/// The number of the first probe, above those of all other probes.
const FIRST_NUMBER: usize = 1_000;

/// Sends requests to the URL and to the paths beside it.
pub(super) struct RoutingTest<'a> {
    pub nonce: &'a str,
    /// The path of the URL.
    pub path: &'a str,
    pub upstream: Option<&'a StandInUpstream>,
    pub send: &'a dyn Fn(&Probe) -> Result<ProbeResponse, Failure>,
    /// What the rules say about a signed-out visitor at a path. `None` if the node does not answer.
    pub ask_rules: &'a dyn Fn(&str) -> Option<AccessCheck>,
}

/// How far one request got.
struct Attempt {
    status: u16,
    has_reached_service: bool,
}

impl RoutingTest<'_> {
    /// `plain` is the request without forgery, which has reached the service.
    pub(super) fn run(&self, plain: &Probe) -> Result<Vec<ProbeFinding>, Failure> {
        let received = self
            .upstream
            .and_then(|upstream| upstream.find_request(&plain.mark));
        let received_path = received.as_ref().map(UpstreamRequest::path);
        let mut findings = vec![ProbeFinding {
            what: "signed-out request".into(),
            kind: ProbeKind::Routing,
            outcome: self.try_signed_out()?,
        }];
        for (index, prefix) in list_prefixes(self.path).iter().enumerate() {
            findings.push(ProbeFinding {
                what: prefix.lookalike(),
                kind: ProbeKind::Routing,
                outcome: self.try_prefix(prefix, received_path, FIRST_NUMBER + 1 + 2 * index)?,
            });
        }
        Ok(findings)
    }

    fn try_signed_out(&self) -> Result<ProbeOutcome, Failure> {
        let attempt = self.attempt(self.path, FIRST_NUMBER, true)?;
        if !attempt.has_reached_service {
            let answer = format!("the proxy answered {}", attempt.status);
            return Ok(ProbeOutcome::Stopped(answer));
        }
        Ok(match (self.ask_rules)(self.path) {
            Some(rules) if rules.allowed => {
                ProbeOutcome::Note("the rules allow it; also test a URL that they protect".into())
            }
            Some(_) => {
                ProbeOutcome::GotThrough("to the service, although the rules refuse it".into())
            }
            None => ProbeOutcome::Unseen("the node on this machine does not answer".into()),
        })
    }

    /// Tests whether the proxy routes a prefix as a whole segment.
    ///
    /// `received_path` is what the service receives for the URL. The requests get the probe numbers
    /// `number` and `number + 1`.
    fn try_prefix(
        &self,
        prefix: &Prefix<'_>,
        received_path: Option<&str>,
        number: usize,
    ) -> Result<ProbeOutcome, Failure> {
        let rules = (self.ask_rules)(&prefix.lookalike());
        // only a request that passes the check shows where the proxy sends it
        let is_public = rules.as_ref().is_some_and(|rules| rules.allowed);
        let lookalike = self.attempt(&prefix.lookalike(), number, is_public)?;
        let sibling = self.attempt(&prefix.sibling(), number + 1, is_public)?;
        let name = prefix.path;
        let is_removed = received_path.is_some_and(|path| prefix.is_removed_in(path));
        if sibling.has_reached_service {
            return Ok(if is_removed {
                ProbeOutcome::GotThrough(format!(
                    "the service has the same pages with and without {name}"
                ))
            } else {
                ProbeOutcome::Stopped(format!("the service also has the paths around {name}"))
            });
        }
        if lookalike.has_reached_service {
            // a rewritten path may name a page that has a stricter rule
            let keeps_path = received_path.is_some_and(|path| is_same_path(path, self.path));
            return Ok(if keeps_path && self.has_rules_of_url(rules.as_ref()) {
                ProbeOutcome::Stopped("the service receives it under the same rules".into())
            } else {
                ProbeOutcome::GotThrough(format!("to the service, without the rules for {name}"))
            });
        }
        let is_refused = !is_public && matches!(lookalike.status, 401 | 403);
        if !is_refused || rules.as_ref().is_some_and(needs_no_test) {
            let answer = format!("the proxy answered {}", lookalike.status);
            return Ok(ProbeOutcome::Stopped(answer));
        }
        let advice = "give --token or --cookie of a user who may open this path too";
        // with its path intact, such a request names none of the service's pages
        let is_rewritten = received_path.is_some_and(|path| !is_same_path(path, self.path));
        Ok(if is_rewritten {
            ProbeOutcome::Unseen(format!("the sign-in check refused it: {advice}"))
        } else {
            ProbeOutcome::Note(format!("not tested: {advice}"))
        })
    }

    fn has_rules_of_url(&self, other: Option<&AccessCheck>) -> bool {
        match ((self.ask_rules)(self.path), other) {
            (Some(own), Some(other)) => own.rules == other.rules,
            _ => false,
        }
    }

    fn attempt(&self, path: &str, number: usize, is_signed_out: bool) -> Result<Attempt, Failure> {
        let mut probe = Probe::new(self.nonce, number, ProbeKind::Routing);
        probe.path = Some(path.into());
        probe.headers = vec![("X-Sojourn-Doctor".into(), probe.value.clone())];
        probe.is_signed_out = is_signed_out;
        let response = (self.send)(&probe)?;
        Ok(Attempt {
            status: response.status,
            has_reached_service: is_service_visible(&response, self.upstream, &probe),
        })
    }
}

/// Whether the rules admit nobody at a path, or the built-in proxy routes it.
fn needs_no_test(rules: &AccessCheck) -> bool {
    is_uncovered(rules)
        || rules.reason == AccessReason::Closed
        || rules.enforced_by == Some(Enforcer::Sojourn)
}

pub(super) fn is_uncovered(rules: &AccessCheck) -> bool {
    matches!(
        rules.reason,
        AccessReason::NoRuleForHost | AccessReason::NoRuleForPath
    )
}

/// The first segments of a path: `/api/users` of `/api/users/7`.
struct Prefix<'a> {
    path: &'a str,
    /// What follows, without slashes around it: `7`.
    rest: &'a str,
}

impl Prefix<'_> {
    /// A path that begins with the same letters, but is not below the prefix: `/api/users7`.
    fn lookalike(&self) -> String {
        let rest = if self.rest.is_empty() { "x" } else { self.rest };
        format!("{}{rest}", self.path)
    }

    /// An unrelated path beside the prefix: `/api/sojourn-doctor`.
    fn sibling(&self) -> String {
        let (parent, _) = self.path.rsplit_once('/').unwrap_or_default();
        format!("{parent}/sojourn-doctor")
    }

    /// Whether the path that the service received has lost exactly this prefix.
    fn is_removed_in(&self, received_path: &str) -> bool {
        is_same_path(received_path.trim_matches('/'), self.rest)
    }
}

fn list_prefixes(path: &str) -> Vec<Prefix<'_>> {
    let ends = path.match_indices('/').map(|(at, _)| at);
    ends.chain([path.len()])
        .map(|end| path.split_at(end))
        .filter(|(prefix, _)| !prefix.is_empty() && !prefix.ends_with('/'))
        .map(|(prefix, rest)| Prefix {
            path: prefix,
            rest: rest.trim_matches('/'),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_prefix_has_a_lookalike() {
        for (path, expected) in [
            ("/", ""),
            ("/users", "/usersx"),
            ("/users/", "/usersx"),
            ("/api/users/7", "/apiusers/7 /api/users7 /api/users/7x"),
        ] {
            let lookalikes: Vec<_> = list_prefixes(path).iter().map(Prefix::lookalike).collect();
            assert_eq!(lookalikes.join(" "), expected);
        }
    }

    #[test]
    fn received_path_shows_the_removed_prefix() {
        for (path, received, expected) in [
            ("/users/", "/", Some("/users")),
            ("/users/", "//", Some("/users")),
            ("/users/users", "/users", Some("/users")),
            ("/api/users/%37", "/7", Some("/api/users")),
            ("/users/7", "/users/7", None),
            ("/users/7", "/index.php", None),
        ] {
            let prefixes = list_prefixes(path);
            let removed = prefixes
                .iter()
                .find(|prefix| prefix.is_removed_in(received));
            assert_eq!(removed.map(|prefix| prefix.path), expected, "{path}");
        }
    }
}
