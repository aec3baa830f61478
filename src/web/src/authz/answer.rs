//! Answer: writes a verdict in the form that the proxy understands.
//!
//! A response that allows access has all identity headers, empty if there is no value. A proxy that
//! copies them thus overwrites those that the client sent. Programs cannot sign in, so the holder of a
//! key or of the token of an agent, a device or a machine is never redirected.

use std::sync::Arc;

use hyper::{HeaderMap, StatusCode, header};
use sojourn_access::{AccessDecision, AccessEntries, Ruling};
use sojourn_base::error::Result;
use sojourn_identity::settings::explain_uncovered;
use sojourn_identity::{Event, User};

use super::check::Check;
use super::credentials::Sender;
use super::dialect::ProxyDialect;
use super::identity_headers::Recipient;
use super::proxy_headers::AmbiguousRequest;
use super::referral::{self, Missing};
use super::verdict::Verdict;
use super::{denied_page, identity_headers, other_domains, signed_identity};
use crate::server::problem::INVALID_TOKEN_CHALLENGE;
use crate::signin::redirect::validate_redirect;
use crate::start::titles::find_title_by_url;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

pub(super) const WAITS_FOR_APPROVAL: &str =
    "The account is waiting for approval by an administrator.";

/// # Errors
/// Those of [`signed_identity::add_token`]. The request must not pass then.
pub(super) async fn write(check: &Check<'_>, verdict: &Verdict) -> Result<HttpResponse> {
    let Check {
        context, request, ..
    } = *check;
    let Verdict { sender, decision } = verdict;
    let refuse = |status, detail| Ok(ProblemDetails::new(status, detail).to_json());
    if *decision == AccessDecision::Forbidden
        && let Some(refusal) = refuse_uncovered(check, sender)
    {
        return Ok(refusal);
    }
    match (*decision, sender) {
        (AccessDecision::Pass, _) => allow_sender(check, sender).await,
        (AccessDecision::PassAnonymous, _) => {
            Ok(allow(check, identity_of(check, &Sender::stranger())))
        }
        (AccessDecision::Ambiguous(part), _) => Ok(refuse_ambiguous(context, request, part.into())),
        (_, Sender::Key(None)) => refuse(
            StatusCode::UNAUTHORIZED,
            "The key is invalid, revoked or expired.",
        ),
        (_, Sender::Key(Some(_))) => refuse(
            StatusCode::FORBIDDEN,
            "The key was made for another host, path or method, or the access rules refuse it.",
        ),
        (AccessDecision::NotCovered, Sender::Agent(_) | Sender::Device(_) | Sender::Machine(_)) => {
            Ok(refuse_token())
        }
        (_, Sender::Agent(_)) => refuse(
            StatusCode::FORBIDDEN,
            "The access rules refuse this user, or their agents.",
        ),
        (_, Sender::Device(_)) => refuse(
            StatusCode::FORBIDDEN,
            "The access rules refuse this user, or their device tokens.",
        ),
        (AccessDecision::OutsideNetworks, Sender::Machine(_)) => refuse(
            StatusCode::FORBIDDEN,
            "The access rules refuse this machine from this network.",
        ),
        (_, Sender::Machine(_)) => refuse(
            StatusCode::FORBIDDEN,
            "The access rules refuse this machine for this path and method.",
        ),
        (AccessDecision::SignInRequired, _) => referral::refer(check, Missing::SignIn),
        (AccessDecision::StepUpRequired, _) => {
            other_domains::catch_up_with_step_up(context, request, check.host()).await;
            let demand = context.identity.access.demand(&check.original.asked);
            referral::refer(check, Missing::Authentication(demand))
        }
        (
            AccessDecision::Waits
            | AccessDecision::OutsideNetworks
            | AccessDecision::Forbidden
            | AccessDecision::NotCovered,
            _,
        ) => Ok(deny(check, *decision, sender.user())),
    }
}

async fn allow_sender(check: &Check<'_>, sender: &Sender) -> Result<HttpResponse> {
    let (context, host) = (check.context, check.host());
    let mut response = allow(check, identity_of(check, sender));
    if let Some(user) = sender.user()
        && let Some(groups) = context.identity.access.choose_groups(host, user)
    {
        identity_headers::replace_groups(response.headers_mut(), &groups);
    }
    if context.identity.access.signs(host) {
        Box::pin(signed_identity::add_token(
            context,
            &mut response,
            sender,
            host,
        ))
        .await?;
    }
    Ok(response)
}

fn allow(check: &Check<'_>, identity: HeaderMap) -> HttpResponse {
    let mut response = HttpResponse::default();
    *response.headers_mut() = identity;
    if check.dialect == ProxyDialect::OAuth2 {
        *response.status_mut() = StatusCode::ACCEPTED;
    }
    response
}

/// The identity headers of the sender, with all groups.
pub(super) fn identity_of(check: &Check<'_>, sender: &Sender) -> HeaderMap {
    let headers = &check.context.settings.identity_headers;
    match sender.machine() {
        Some(machine) => headers.of_machine(&machine.sub, check.recipient),
        None => headers.of_user(sender.user(), check.recipient),
    }
}

fn refuse_token() -> HttpResponse {
    let detail = "The token is invalid, revoked or expired, or it is for another resource.";
    let mut response = ProblemDetails::new(StatusCode::UNAUTHORIZED, detail).to_json();
    let headers = response.headers_mut();
    headers.insert(header::WWW_AUTHENTICATE, INVALID_TOKEN_CHALLENGE.clone());
    response
}

pub(super) fn refuse_ambiguous(
    context: &WebContext,
    request: &Request,
    ambiguous: AmbiguousRequest,
) -> HttpResponse {
    Event::AmbiguousRequestRefused(&ambiguous.reason, request.client_address)
        .log_limited(context.ambiguous_request_log_limit.allow());
    if request.wants_html() {
        return denied_page::denied_response(
            &context.settings,
            request.language(&context.settings, None),
            &denied_page::ambiguous_request(ambiguous.reason),
        );
    }
    ProblemDetails::new(StatusCode::FORBIDDEN, ambiguous.reason).to_json()
}

/// The refusal of a request that no app or rule covers; `None` for all others.
///
/// Only the log has the command that opens it, because that may name an app.
fn refuse_uncovered(check: &Check<'_>, sender: &Sender) -> Option<HttpResponse> {
    let Check {
        context, request, ..
    } = *check;
    let settings = &context.settings;
    let entries = context.identity.config.entries();
    let ruling = entries.rules.rule_on(check.original.target());
    if !ruling.lacks_rule_for_host() && !ruling.lacks_rule_for_path() {
        return None;
    }
    if let Some(left_out) = context.uncovered_request_log_limit.allow() {
        let hint = suggest_covering(check, &ruling, &entries);
        tracing::warn!(
            host = check.host(),
            left_out,
            "refused a request that no app or rule covers; hint: {hint}"
        );
    }
    if request.wants_html() {
        let language = request.language(settings, sender.user().map(Arc::as_ref));
        let page = denied_page::not_set_up();
        return Some(denied_page::denied_response(settings, language, &page));
    }
    let detail =
        "No app or rule covers this page. Hint for the operator: the log says how to open it.";
    Some(ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json())
}

fn suggest_covering(check: &Check<'_>, ruling: &Ruling<'_>, entries: &AccessEntries) -> String {
    let origin = check.original.url_of("", &check.context.settings);
    if matches!(check.recipient, Recipient::Upstream) {
        return format!(
            "the built-in proxy serves only the pages below the URL of an app, even with whole_host = true; \
             `sojourn app add NAME --url {origin} --upstream URL --allow GROUPS` serves the rest of this host"
        );
    }
    let step = explain_uncovered(ruling, check.host(), origin, entries);
    format!("{}: {}", step.summary, step.detail)
}

fn deny(check: &Check<'_>, decision: AccessDecision, user: Option<&Arc<User>>) -> HttpResponse {
    let request = check.request;
    if request.wants_html() {
        let settings = &check.context.settings;
        let url = check.return_url();
        let next = validate_redirect(&url, settings).unwrap_or_default();
        let refused = denied_page::Refused {
            email: user.map(|user| user.email.as_str()),
            app: find_title_by_url(&settings.apps, &url),
            next: &next,
        };
        let page = if decision == AccessDecision::Waits {
            denied_page::waiting_for_approval(refused)
        } else if decision == AccessDecision::OutsideNetworks {
            denied_page::outside_networks(refused)
        } else {
            denied_page::forbidden(refused)
        };
        let language = request.language(settings, user.map(Arc::as_ref));
        return denied_page::denied_response(settings, language, &page);
    }
    let detail = match decision {
        AccessDecision::Waits => WAITS_FOR_APPROVAL,
        AccessDecision::OutsideNetworks => "This page is not available from this network.",
        _ => "The account has no access to this page.",
    };
    ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json()
}
