//! Providers: signing in with an account elsewhere, such as Google.
//!
//! `/auth/{name}` sends people to the provider, which sends them back to the callback. Meanwhile,
//! `provider_cookies` keep the sealed state of the sign-in and the page to continue at.
//!
//! Only our own pages send people there, or people who enter the address. A provider at which the
//! browser is signed in asks nothing, so that any other site could sign the browser in with another
//! account, or create one.
//!
//! If the provider's account is new here, and may belong to an account that exists, people sign in
//! to that account once more and then connect both (`account::providers`).
//!
//! If the page to continue at is an invitation, the sign-in accepts it.

use hyper::StatusCode;
use sojourn_base::error::Result;
use sojourn_identity::{ProviderCallback, ProviderOutcome, SignInStep};

use super::SignInPage;
use super::link_paths::{find_invitation, find_next_of_used_link};
use super::mail_link::show_refused_invitation;
use super::provider_cookies::{LINK_PATH, begin_trip};
use super::redirect::{
    next_for_mail, next_query, redirect_to_sign_in, requested_redirect, target_or_home,
};
use super::signed_in::signed_in_response;
use super::signup::SignUpClosedPage;
use super::step_cookies::StepCookies;
use crate::account::security_page::show_refusal;
use crate::authz::other_domains::return_as_user;
use crate::layout::RejectedForm;
use crate::server::read_your_writes::remember_write;
use crate::server::request::is_cross_site;
use crate::server::response;
use crate::{HttpResponse, Request, Viewer, WebContext};

/// `GET /auth/{name}`. Query: `next` (the page after sign-in), `remember`. A link on another site leads to the
/// sign-in page.
pub async fn begin_sign_in(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let query = request.parse_query()?;
    let next = requested_redirect(&context.settings, &query)?;
    let remember = query
        .has_field("remember")
        .then(|| query.is_checked("remember"));
    if is_cross_site(request, &context.settings) {
        return redirect_to_sign_in(&next);
    }
    let next = return_as_user(context, &next);
    let provider = context
        .identity
        .providers
        .begin_provider_sign_in_for(&next, request.param("name"), remember)
        .await?;
    let response = response::redirect(&provider.url)?;
    begin_trip(response, &context.settings, request, &provider, &next)
}

/// `GET /auth/{name}/callback`
pub async fn finish_sign_in(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let queries = request.parse_query()?;
    // a user who must add a second factor may have proved here first who they are
    let viewer = context.anyone(request).await?.for_adding_factor();
    let trip = StepCookies::of_answer(&context.settings, request, queries.raw("state"));
    let next = trip.next(request);
    let state_cookie = trip.token(request);
    if state_cookie.is_empty() && viewer.is_owner() {
        // the address was opened again after the sign-in
        return response::redirect(target_or_home(&next, &context.settings));
    }
    let invitation = find_invitation(context, &next);
    let callback = ProviderCallback {
        state_cookie,
        state: queries.raw("state"),
        code: queries.raw("code"),
        error: queries.raw("error"),
        iss: queries.has_field("iss").then(|| queries.raw("iss")),
        invitation,
    };
    match context
        .identity
        .providers
        .finish_provider_sign_in(request.param("name"), callback, viewer.browser())
        .await
    {
        Ok(outcome) => {
            // an accepted invitation has no page any more
            let after_invitation = invitation.map(|token| find_next_of_used_link(context, token));
            let next = after_invitation.as_ref().unwrap_or(&next);
            if let ProviderOutcome::SignedIn(SignInStep::SignedIn(_, granted), _) = &outcome {
                let kept = next_for_mail(next);
                context
                    .identity
                    .outbox
                    .keep_next_for_approval(&granted.session, &kept)
                    .await;
            }
            let response = take_outcome(context, &viewer, &trip, outcome, next)?;
            Ok(remember_write(context, request, response))
        }
        Err(error) => {
            let refusal = RejectedForm::from_refusal(error)?;
            if let Some(token) = invitation {
                return show_refused_invitation(context, &viewer, token, refusal).await;
            }
            if viewer.is_owner() {
                return show_refusal(context, &viewer, refusal).await;
            }
            viewer
                .refuse_with(refusal, async |form_error| {
                    let page = SignInPage::load(context, request, next).await;
                    Ok(SignInPage {
                        form_error,
                        ..page.with_passkey(context)
                    })
                })
                .await
        }
    }
}

/// The response that leads to the next step.
fn take_outcome(
    context: &WebContext,
    viewer: &Viewer<'_>,
    trip: &StepCookies<'_>,
    outcome: ProviderOutcome,
    next: &str,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let keep_link = |response: HttpResponse, token: &str| {
        // in this order, because both may be the same pair
        StepCookies::of_link(settings).set(trip.clear(response)?, token, next)
    };
    let response = match outcome {
        ProviderOutcome::SignedIn(SignInStep::SignedIn(_, granted), _) => {
            signed_in_response(context, viewer, next, &granted)?
        }
        ProviderOutcome::SignedIn(SignInStep::SecondFactor(pending), _) => {
            let response = response::redirect(&format!("/login/verify{}", next_query(next)))?;
            response::set_pending_cookie(response, settings, &pending.token)?
        }
        ProviderOutcome::ConfirmLink { token, .. } => {
            return keep_link(response::redirect(LINK_PATH)?, &token);
        }
        ProviderOutcome::LinkNeedsSignIn { token, .. } => {
            return keep_link(redirect_to_sign_in(LINK_PATH)?, &token);
        }
        ProviderOutcome::SignUpClosed => {
            viewer.show_as(StatusCode::FORBIDDEN, &SignUpClosedPage::new(next))?
        }
    };
    trip.clear(response)
}

#[cfg(test)]
mod tests {
    use hyper::header;

    use super::*;
    use crate::WebSettings;
    use crate::signin::provider_cookies::{read_next_cookie, read_provider_cookie};
    use crate::test_browser::{plain, with};

    #[test]
    fn next_page_survives_in_its_cookie() {
        let settings = WebSettings::with_public_url("http://localhost:3000");
        for next in [
            "",
            "/account",
            "/oauth/authorize?a=b%2C;c,d&state=%3C%3E",
            "/x?q=%22",
        ] {
            let response = StepCookies::of_link(&settings)
                .set(response::no_content(), "token", next)
                .expect("set cookies");
            let cookies = response.headers().get_all(header::SET_COOKIE).iter();
            let cookies = cookies.map(|cookie| {
                cookie
                    .to_str()
                    .expect("read the cookie")
                    .split("; Path=")
                    .next()
            });
            let cookies = cookies
                .collect::<Option<Vec<_>>>()
                .expect("find the values")
                .join("; ");
            let request = with(plain(), header::COOKIE, &cookies);
            assert_eq!(read_next_cookie(&request, &settings), next);
            assert_eq!(read_provider_cookie(&request, &settings), "token");
        }
    }

    #[test]
    fn forged_next_cookie_leads_nowhere_else() {
        let settings = WebSettings::with_public_url("http://localhost:3000");
        for forged in [
            "https://evil.example/",
            "//evil.example",
            "/<//evil.example",
        ] {
            let request = with(plain(), header::COOKIE, &format!("sojourn-next={forged}"));
            assert_eq!(read_next_cookie(&request, &settings), "", "{forged}");
        }
    }
}
