//! Enter: the way into a service whose access rule asks for more than a session.
//!
//! `/enter?next=URL&factor=2&max_age=900` has the person sign in, use a second factor, add one, or
//! authenticate again, and then leads on to `next`. The parameters can only ask for more than the rules for
//! `next`. Nothing depends on them, because forward auth and OIDC decide again, and send the person back here
//! if a step is still missing.
//!
//! Every missing step shows a page, so nothing redirects in a circle. Whom the rules refuse anyway is sent on
//! without a question, and reads the reason there.

use serde::Serialize;
use sojourn_access::{Credential, Subject};
use sojourn_base::config::Demand;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::{FactorType, SecondStep};

use super::destination::{find_service, find_titled_host};
use super::enter_link::read_demand;
use super::redirect::{next_query, redirect_to_sign_in, requested_redirect, target_or_home};
use crate::account::paths::CONFIRM_PATH;
use crate::authz::other_domains;
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// `GET /enter`. Query: `next`, `factor`, and `max_age` in seconds.
pub async fn enter(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let queries = viewer.request.parse_query()?;
    let next = requested_redirect(&context.settings, &queries)?;
    let asked = read_demand(&queries)?;
    if !viewer.is_owner() {
        // the sign-in page can name the service only if it returns there directly
        let here = viewer.request.path_and_query();
        let returns_here = asked != Demand::default() && here.len() <= limits::SHORT_LINK_BYTES_MAX;
        return redirect_to_sign_in(if returns_here { &here } else { &next });
    }
    match find_unmet_demand(context, viewer, &next, asked)? {
        Some(demand) => ask_for(demand, context, viewer, &next).await,
        None => depart(context, viewer, &next),
    }
}

/// What the rules for `next` and the link demand together, unless the viewer's session meets it.
pub(crate) fn find_unmet_demand(
    context: &WebContext,
    viewer: &Viewer<'_>,
    next: &str,
    asked: Demand,
) -> Result<Option<Demand>> {
    let (user, session) = viewer.require_account_cookie()?;
    let demand = asked.and(context.identity.access.demand_at(next, user));
    let subject = Subject {
        user: Some(user),
        credential: Credential::Session,
        authentication: Some(session.meta().authentication()),
        address: viewer.address_for_rules,
        now: context.identity.now(),
    };
    Ok((!subject.meets(demand)).then_some(demand))
}

async fn ask_for(
    demand: Demand,
    context: &WebContext,
    viewer: &Viewer<'_>,
    next: &str,
) -> Result<HttpResponse> {
    let onward = other_domains::return_as_user(context, target_or_home(next, &context.settings));
    let query = next_query(&onward);
    if !demand.second_factor {
        return response::redirect(&format!("{CONFIRM_PATH}{query}"));
    }
    let factors = &context.identity.factors;
    if factors.find_second_step(viewer).await? != SecondStep::Impossible {
        return response::redirect(&format!("{CONFIRM_PATH}{query}&factor=2"));
    }
    let mut unconfirmed = factors.list_factors(viewer).await?.into_iter();
    viewer.show(&AddFactorPage {
        next_query: query,
        service: find_service(context, next).await,
        host: find_titled_host(&context.settings, next),
        is_unconfirmed: unconfirmed.any(|it| it.kind != FactorType::RecoveryCodes),
    })
}

/// Leads on a person who is signed in, has the account cookie, and has met the conditions for `next`.
/// `next` is validated; empty for the default page.
fn depart(context: &WebContext, viewer: &Viewer<'_>, next: &str) -> Result<HttpResponse> {
    other_domains::continue_at(context, viewer, target_or_home(next, &context.settings))
}

/// The page for people whose account has no second factor yet.
#[derive(Debug, Clone, Serialize)]
struct AddFactorPage {
    next_query: String,
    /// The service that sent the person here.
    service: Option<String>,
    /// Its host, if `service` is its title.
    host: Option<String>,
    /// Whether they have added one, but not yet opened the link that confirms it.
    is_unconfirmed: bool,
}

impl Page for AddFactorPage {
    const TEMPLATE: &'static str = "enter.html";
}
