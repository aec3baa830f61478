//! Submission: what surrounds the handler of every form, also of one that continues after a step-up.
//!
//! A form acts only as the account whose page showed it, which its [stamp](crate::layout::form_stamp) names. If
//! another account is signed in now, the handler does not run. If nobody is, it runs: it can act as no account, and
//! leads to the sign-in page and back.
//!
//! A form that has made a secret does not run twice in a row, see [`secret_page`].

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::User;

use super::route::{HandlerFuture, Route, RouteKind};
use super::{response, secret_page};
use crate::language::switch::find_page;
use crate::layout::form_stamp::{FormStamp, find_acting_user, without_stamp};
use crate::oauth::request_url::encode_fields;
use crate::{HttpResponse, Page, Request, Viewer, WebContext};

/// Forms whose credentials, link or code say which account they are about. They work whoever is signed in.
const FORMS_WITH_OWN_ACCOUNT: [&str; 11] = [
    "/login",
    "/login/passkey",
    "/login/verify",
    "/signup",
    "/register",
    "/recover",
    "/code",
    "/verify/{token}",
    "/invite/{token}",
    "/link/{token}",
    "/pass/{secret}",
];

/// Calls the handler of a route, unless the request is an outdated or repeated form, or asks for a kept page.
pub(crate) fn call_route<'a>(
    context: &'a WebContext,
    route: &'a Route,
    request: &'a Request,
) -> HandlerFuture<'a> {
    if route.kind == RouteKind::Page {
        if let Some(stamp) = FormStamp::read(request) {
            return Box::pin(submit(context, route, request, stamp));
        }
        if let Some(form_id) = secret_page::requested_id(request) {
            return Box::pin(secret_page::show(context, route, request, form_id));
        }
    }
    (route.handler)(context, request)
}

async fn submit(
    context: &WebContext,
    route: &Route,
    request: &Request,
    stamp: FormStamp,
) -> Result<HttpResponse> {
    let plain_request = without_stamp(request);
    if FORMS_WITH_OWN_ACCOUNT.contains(&route.path) {
        return (route.handler)(context, &plain_request).await;
    }
    let viewer = context.anyone(&plain_request).await?;
    let (Some(user), Some(session)) = (find_acting_user(&viewer), &viewer.session) else {
        return (route.handler)(context, &plain_request).await;
    };
    if !stamp.is_for(user) {
        return refuse(&viewer, user);
    }
    let Some(form_id) = identify_form(context, request) else {
        return (route.handler)(context, &plain_request).await;
    };
    let pages = &context.identity.secret_pages;
    if let Some(url) = pages.check_repetition(user, &form_id).await {
        return response::redirect(&url);
    }
    let response = (route.handler)(context, &plain_request).await?;
    secret_page::keep(context, user, session, &form_id, response).await
}

/// The same id for the same values from the same page, however they are encoded. Uploads have none.
fn identify_form(context: &WebContext, request: &Request) -> Option<String> {
    let fields = request.parse_form().ok()?.into_fields();
    let content = format!("{}?{}", request.path, encode_fields(&fields));
    Some(context.identity.secret_pages.form_id(content.as_bytes()))
}

fn refuse(viewer: &Viewer<'_>, user: &User) -> Result<HttpResponse> {
    let page = OutdatedFormPage {
        email: user.email.clone(),
        back: find_page(viewer.request, viewer.settings),
    };
    viewer.show_as(StatusCode::CONFLICT, &page)
}

/// The page that says who is signed in now.
#[derive(Debug, Clone, Serialize)]
struct OutdatedFormPage {
    email: String,
    /// The page that has the form.
    back: String,
}

impl Page for OutdatedFormPage {
    const TEMPLATE: &'static str = "outdated-form.html";
}
