//! Read your writes: a client that wrote on one node sees its write on every other.
//!
//! A response to a request that may have changed something sets a cookie with the log index that
//! its node has applied. A node that has applied this index, too, answers the client's next
//! requests at once. Any other first asks the leader which index it must have applied. The cookie
//! lives slightly longer than any node may lag with the longest `cluster.stale_reads`: only the
//! node that receives it knows its own setting.
//!
//! The index is part of the cookie's name, as in `sojourn-fresh-4711`. If a client sends several
//! writes at the same time, their responses may arrive in any order, and none replaces the cookie
//! of another. The next write removes the cookies that its request carried. A cookie without an
//! index makes every node ask the leader, so it lives for seconds. Nodes set it when the outcome of
//! a write is unknown, and while the cluster has nodes that know no other.
//!
//! A forged index only hides writes from its own client, or slows that client down.

use hyper::StatusCode;
use sojourn_base::fault_injection::{self, Fault};

use super::response;
use crate::{HttpResponse, Request, WebContext};

/// An index that no node reaches, so that each asks the leader.
const ALWAYS_ASK: u64 = u64::MAX;
/// How many older cookies one response removes: proxies limit the head of a response.
const REMOVED_MAX: usize = 8;

/// Whether the client wrote something a moment ago that this node may not have applied yet.
pub(crate) fn may_miss_write(context: &WebContext, request: &Request) -> bool {
    !fault_injection::is_injected(Fault::IgnoreOwnWrites)
        && !context.identity.replica.is_single_node()
        && written_indexes(request, context.settings.recent_write_cookie)
            .any(|index| index > context.identity.replica.applied_index())
}

/// Adds the cookie that marks a recent write, unless the response says that nothing was written.
pub(crate) fn remember_write(
    context: &WebContext,
    request: &Request,
    mut response: HttpResponse,
) -> HttpResponse {
    let status = response.status();
    let settings = &context.settings;
    // the outcome is unknown: the write may still be applied
    let is_unknown = status == StatusCode::GATEWAY_TIMEOUT;
    let may_have_written = status.is_success() || status.is_redirection() || is_unknown;
    if !may_have_written || context.identity.replica.is_single_node() {
        return response;
    }
    if is_unknown {
        response::set_recent_write_cookie(
            &mut response,
            settings,
            None,
            settings.unknown_write_cookie_secs,
        );
        return response;
    }
    let applied = context.identity.replica.applied_index();
    response::set_recent_write_cookie(
        &mut response,
        settings,
        Some(applied),
        settings.recent_write_cookie_secs,
    );
    for index in removed_indexes(
        written_indexes(request, settings.recent_write_cookie).collect(),
        applied,
    ) {
        response::set_recent_write_cookie(&mut response, settings, Some(index), 0);
    }
    response
}

/// Which older cookies the response to the write `applied` removes. If a client sends many writes
/// at once, their responses remove different ones, so that the cookies do not pile up.
fn removed_indexes(sent: Vec<u64>, applied: u64) -> Vec<u64> {
    let older: Vec<u64> = sent.into_iter().filter(|index| *index < applied).collect();
    let start = usize::try_from(applied).unwrap_or_default() % older.len().max(1);
    older
        .iter()
        .cycle()
        .skip(start)
        .take(older.len().min(REMOVED_MAX))
        .copied()
        .collect()
}

/// The log indexes in the cookies that begin with `name`.
fn written_indexes(request: &Request, name: &str) -> impl Iterator<Item = u64> {
    request
        .cookie_pairs()
        .filter_map(|pair| parse_index(pair.strip_prefix(name.as_bytes())?))
}

/// The index in `-4711=1`, the rest of a cookie after its common name. [`ALWAYS_ASK`] if the name
/// ends there.
fn parse_index(rest: &[u8]) -> Option<u64> {
    let Some(rest) = rest.strip_prefix(b"-") else {
        return (rest.first() == Some(&b'=')).then_some(ALWAYS_ASK);
    };
    let digits = std::str::from_utf8(rest.split(|byte| *byte == b'=').next()?).ok()?;
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| digits.parse().unwrap_or(ALWAYS_ASK))
}

#[cfg(test)]
mod tests {
    use hyper::header;

    use super::*;
    use crate::test_browser::{plain, with};

    #[test]
    fn responses_to_parallel_writes_remove_all_older_cookies() {
        assert_eq!(removed_indexes(vec![3, 9, 5], 6), [3, 5]);
        assert!(removed_indexes(Vec::new(), 6).is_empty());
        let sent: Vec<u64> = (100..150).collect();
        let removed = (200..250).flat_map(|applied| removed_indexes(sent.clone(), applied));
        let removed: std::collections::BTreeSet<u64> = removed.collect();
        assert!(removed.into_iter().eq(sent));
    }

    #[test]
    fn cookie_without_index_asks_leader() {
        let indexes = |cookies: &str| -> Vec<u64> {
            written_indexes(&with(plain(), header::COOKIE, cookies), "fresh").collect()
        };
        assert_eq!(indexes("fresh-4711=1; a=b;fresh-12=1"), [4_711, 12]);
        for always in [
            "fresh=1",
            "fresh=",
            "fresh-99999999999999999999=1",
            "a=b; fresh=1",
        ] {
            assert_eq!(indexes(always), [ALWAYS_ASK], "{always}");
        }
        for other in [
            "",
            "fresh",
            "fresh-=1",
            "fresh-7x=1",
            "fresh--1=1",
            "fresh-+1=1",
            "freshness=1",
            "refresh=1",
        ] {
            assert!(indexes(other).is_empty(), "{other}");
        }
    }
}
