//! App tries: brings an admin who tries an app back to its page in the console, with the outcome.

use hyper::StatusCode;
use sojourn_access::AccessDecision;
use sojourn_base::error::Result;
use sojourn_identity::apps::{AppTry, TryOutcome};

use super::check::Check;
use super::credentials::Sender;
use super::dialect::ProxyDialect;
use super::other_domains::needs_ticket;
use super::verdict::Verdict;
use crate::{HttpResponse, Request, WebContext, app_try};

/// The answer for a try that has got a verdict. `None` for all other requests.
pub(super) fn answer_verdict(check: &Check<'_>, verdict: &Verdict) -> Option<Result<HttpResponse>> {
    let token = check.original.try_token()?;
    if !matches!(verdict.sender, Sender::Person(_)) {
        return None;
    }
    let outcome = match verdict.decision {
        // the try continues after the missing step, or after the browser has fetched its ticket
        AccessDecision::StepUpRequired => return None,
        AccessDecision::SignInRequired if needs_ticket(check.context, &check.return_url()) => {
            return None;
        }
        AccessDecision::Pass => TryOutcome::Passed,
        AccessDecision::PassAnonymous | AccessDecision::SignInRequired => TryOutcome::NoCookie,
        AccessDecision::Waits
        | AccessDecision::OutsideNetworks
        | AccessDecision::Forbidden
        | AccessDecision::NotCovered => TryOutcome::Denied,
        AccessDecision::Ambiguous(_) => TryOutcome::BadRequest,
    };
    let tried = check.context.identity.sealer.unseal_try(token)?;
    if verdict.decision == AccessDecision::Pass {
        // the admin has signed in to the app, which ticks one of the first steps
        verdict.record(check);
    }
    Some(lead_back(
        check.context,
        &tried.with_outcome(outcome, ""),
        check.dialect,
    ))
}

/// The answer for a try with this outcome. `None` for all other requests.
pub(super) fn answer(
    context: &WebContext,
    request: &Request,
    dialect: ProxyDialect,
    outcome: TryOutcome,
    detail: &str,
) -> Option<Result<HttpResponse>> {
    let tried = app_try::find_in_forward_auth(context, request)?.with_outcome(outcome, detail);
    Some(lead_back(context, &tried, dialect))
}

fn lead_back(context: &WebContext, tried: &AppTry, dialect: ProxyDialect) -> Result<HttpResponse> {
    let status = match dialect {
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => StatusCode::UNAUTHORIZED,
        ProxyDialect::ForwardAuth | ProxyDialect::Verify => StatusCode::FOUND,
    };
    app_try::return_from_proxy(context, tried, status)
}
