//! Account: the pages where people look after their own account, and the home page of the demo.
//!
//! `profile` has names, email address, data export and deletion; `security` the ways to sign in,
//! which `new_factor`, `passkey_offer` and `providers` add, and `lost_device` replaces; `sessions`,
//! `apps`, `tokens` and `keys` what has access. All of them require the account cookie.
//!
//! A change that could lock the owner out also requires recent authentication. `identity`
//! decides that, and a handler only passes the error on: `confirm` then re-authenticates the user
//! and continues with the form.

pub(crate) mod apps;
pub(crate) mod confirm;
mod keys;
pub(crate) mod lost_device;
pub(crate) mod new_factor;
pub(crate) mod next_step;
pub(crate) mod passkey_offer;
pub(crate) mod paths;
pub(crate) mod profile;
pub(crate) mod provider_row;
pub(crate) mod providers;
pub(crate) mod security;
pub(crate) mod security_page;
pub(crate) mod sessions;
mod step_up_purpose;
pub(crate) mod tokens;

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::Profile;

use super::demo::SessionPanel;
use super::layout::templates_in;
use super::server::response;
use super::server::route::pages;
use super::signin::provider_cookies::LINK_PATH;
use super::{HttpResponse, Page, Route, Viewer, WebContext};
use paths::{
    APP_PATH, APPS_PATH, CODES_PATH, CONFIRM_PATH, GUEST_LINK_PATH, KEY_PATH, LOST_PATH,
    OFFER_PATH, PASSKEY_PATH, PROFILE_PATH, SECOND_STEP_PATH, SECURITY_PATH, SESSIONS_PATH,
    TOKENS_PATH,
};

/// The routes of signed-in users.
pub(super) fn routes() -> Vec<Route> {
    pages! {
        GET "/home" => show_home(anyone);
        GET PROFILE_PATH => profile::show_profile(owner);
        POST "/account/profile" => profile::save_names(owner) keeping (Profile::FIELDS) from PROFILE_PATH;
        POST "/account/attributes" => profile::save_attributes(owner) from PROFILE_PATH;
        POST "/account/email" => profile::change_email(owner) from PROFILE_PATH;
        GET "/account/data" => profile::download_data(owner) from PROFILE_PATH;
        POST "/account/delete" => profile::delete_account(owner) from PROFILE_PATH;
        GET SECURITY_PATH => security::show_security(owner);
        POST "/account/password" => security::change_password() keeping ["next"] from SECURITY_PATH;
        POST "/account/security/mail" => security::send_confirmation(owner) keeping ["next"] from SECURITY_PATH;
        POST "/account/security/factors/{id}/remove" => security::remove_factor(owner) keeping ["next"] from SECURITY_PATH;
        GET APP_PATH => new_factor::show_app(owner);
        POST APP_PATH => new_factor::add_app(owner) keeping ["next"] from APP_PATH;
        GET PASSKEY_PATH => new_factor::show_passkey(owner);
        POST PASSKEY_PATH => new_factor::add_passkey(owner) keeping ["next"] from PASSKEY_PATH;
        GET OFFER_PATH => passkey_offer::show_offer(owner);
        POST OFFER_PATH => passkey_offer::accept_offer(owner) keeping ["next"] from OFFER_PATH;
        POST CODES_PATH => new_factor::create_codes(owner) keeping ["next"] from SECURITY_PATH;
        POST SECOND_STEP_PATH => security::choose_second_step(owner) keeping ["next"] from SECURITY_PATH;
        POST LOST_PATH => lost_device::submit_loss(owner) keeping ["next"] from SECURITY_PATH;
        POST "/auth/{name}" => providers::begin_link(owner) keeping ["next"] from SECURITY_PATH;
        GET LINK_PATH => providers::show_link(owner);
        POST LINK_PATH => providers::confirm_link(owner) from LINK_PATH;
        POST "/account/security/providers/{id}/remove" => providers::remove(owner) keeping ["next"] from SECURITY_PATH;
        GET APPS_PATH => apps::show_apps(owner);
        POST "/account/apps/{id}/end" => apps::end_access(owner) from APPS_PATH;
        POST "/account/agents/{handle}/revoke" => apps::revoke_agent(owner) from APPS_PATH;
        GET SESSIONS_PATH => sessions::show_sessions(owner);
        POST "/account/sessions/end-others" => sessions::end_other_sessions(owner) from SESSIONS_PATH;
        POST "/account/sessions/{handle}/end" => sessions::end_session(owner) from SESSIONS_PATH;
        GET TOKENS_PATH => tokens::show_tokens(owner);
        POST TOKENS_PATH => tokens::create_token(owner) keeping ["name"] from TOKENS_PATH;
        GET KEY_PATH => keys::show_key_form(owner);
        POST KEY_PATH => keys::create_key(owner) keeping ["name"] from KEY_PATH;
        GET GUEST_LINK_PATH => keys::show_guest_link_form(owner);
        POST GUEST_LINK_PATH => keys::create_guest_link(owner) keeping ["name"] from GUEST_LINK_PATH;
        POST "/account/tokens/{id}/end" => tokens::end_token(owner) from TOKENS_PATH;
        GET CONFIRM_PATH => confirm::show_form();
        POST CONFIRM_PATH => confirm::submit_step_up(owner) keeping ["next"] from SECURITY_PATH;
        POST "/account/confirm/{name}" => providers::begin_step_up(owner) keeping ["next"] from SECURITY_PATH;
    }
}

pub(super) const TEMPLATES: &[(&str, &str)] = templates_in![
    "account":
    "home.html", "account-parts.html", "profile.html", "deleted.html", "security.html",
    "new-app.html", "new-passkey.html", "recovery-codes.html", "connect.html", "apps.html",
    "sessions.html", "tokens.html", "confirm.html", "passkey-offer.html", "lost-device.html",
    "new-key.html", "new-guest-link.html",
];

fn redirect_with_notice(page: &str, notice: &str) -> Result<HttpResponse> {
    response::redirect(&format!("{page}?did={notice}"))
}

/// `GET /home`: the page after signing in, while `/` shows the demo.
pub async fn show_home(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    if !context.settings.has_demo_at_start {
        return response::redirect("/");
    }
    let (user, session) = viewer.require_signed_in()?;
    viewer.show(&HomePage {
        first_name: user.profile.first_name.clone(),
        session: SessionPanel::of(session, context.identity.now()),
    })
}

/// What the home page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct HomePage {
    pub first_name: String,
    pub session: SessionPanel,
}

impl Page for HomePage {
    const TEMPLATE: &'static str = "home.html";
}

#[cfg(test)]
mod tests;
