//! Logout: apps send people here to sign them out everywhere (OpenID Connect RP-Initiated Logout
//! 1.0).
//!
//! `identity` decides whether the app proves enough, or people must confirm it. A form of another
//! site cannot confirm.

use sojourn_base::error::Result;
use sojourn_base::text::{Text, text};
use sojourn_identity::{LogoutStep, WayBack};

use super::departure::redirect_to_origin;
use super::request_url::CONFIRMED;
use super::{LOGOUT_PATH, MessageLink, MessagePage, redirect_with_fields};
use crate::server::request::is_cross_site;
use crate::server::response;
use crate::signin::signout::SignOutPage;
use crate::start::titles::title_of_app;
use crate::{HttpResponse, Viewer, WebContext};

/// `GET /oauth/logout`
pub async fn log_out(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let fields = viewer.request.parse_query()?.into_fields();
    take_step(context, viewer, &fields, false).await
}

/// `POST /oauth/logout`: the form of an app, or of our page that asks.
pub async fn submit_form(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let is_confirmed = form.is_checked(CONFIRMED);
    let fields: Vec<_> = form
        .into_fields()
        .into_iter()
        .filter(|(name, _)| name != CONFIRMED)
        .collect();
    if is_cross_site(viewer.request, &context.settings) {
        return redirect_with_fields(LOGOUT_PATH, &fields);
    }
    take_step(context, viewer, &fields, is_confirmed).await
}

async fn take_step(
    context: &WebContext,
    viewer: &Viewer<'_>,
    fields: &[(String, String)],
    is_confirmed: bool,
) -> Result<HttpResponse> {
    match context
        .identity
        .oauth
        .check_logout(fields, viewer, is_confirmed)
        .await?
    {
        LogoutStep::Confirm { app, fields } => {
            let title = app.map(|name| title_of_app(&context.settings.apps, &name));
            viewer.show(&SignOutPage::for_app(title, fields))
        }
        LogoutStep::SignOut(way_back) => {
            let had_session = context.identity.oauth.sign_out(fields, viewer).await?;
            let response = match way_back {
                WayBack::Url(url) => redirect_to_origin(viewer, &url)?,
                WayBack::None => viewer.show(&signed_out_page(had_session, Text::default()))?,
                WayBack::Refused(why) => {
                    let hint = text!("oauth-signed-out-no-way-back", why = why);
                    viewer.show(&signed_out_page(had_session, hint))?
                }
            };
            response::clear_session_cookies(response, &context.settings)
        }
    }
}

/// Without a session, no app has heard of the sign-out, so the page says nothing about apps.
fn signed_out_page(had_session: bool, hint: Text) -> MessagePage {
    MessagePage {
        title: text!("oauth-signed-out-title"),
        text: if had_session {
            text!("oauth-signed-out-text")
        } else {
            Text::default()
        },
        hint,
        link: Some(MessageLink {
            href: "/login".to_owned(),
            label: text!("oauth-sign-in-again"),
        }),
        has_menu: false,
        other_account: None,
        device_ticket: None,
    }
}
