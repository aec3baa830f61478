//! The URLs of the account pages, so that one page can link to another without importing it.

use sojourn_base::error::Result;

use crate::HttpResponse;
use crate::server::response;
use crate::signin::redirect::next_query;
pub(crate) const PROFILE_PATH: &str = "/account";
pub(crate) const SECURITY_PATH: &str = "/account/security";
pub(super) const CODES_PATH: &str = "/account/security/codes";
pub(super) const LOST_PATH: &str = "/account/security/lost";
pub(super) const SECOND_STEP_PATH: &str = "/account/security/second-step";
pub(super) const SESSIONS_PATH: &str = "/account/sessions";
pub(super) const EMAIL_PATH: &str = "/account/email";
pub(super) const APPS_PATH: &str = "/account/apps";
pub(super) const TOKENS_PATH: &str = "/account/tokens";
pub(super) const KEY_PATH: &str = "/account/tokens/key";
pub(super) const GUEST_LINK_PATH: &str = "/account/tokens/guest-link";
pub const CONFIRM_PATH: &str = "/account/confirm";
pub(super) const APP_PATH: &str = "/account/security/app";
pub(super) const PASSKEY_PATH: &str = "/account/security/passkey";
pub(super) const OFFER_PATH: &str = "/account/security/offer";

/// The value of `did` for which the security page asks about a lost device.
pub(crate) const AFTER_RECOVERY_CODE: &str = "recovery";

/// The notice after a password reset with a recovery code, which removes all factors.
pub(crate) const RECOVERED: &str = "recovered";

/// The notice for users who return from re-authentication to change their password or email address.
pub(super) const PROVED: &str = "proved";

/// Path and query of the security page with a notice. It leads on to `next`, unless that is empty.
pub(crate) fn security_path(did: &str, next: &str) -> String {
    let next = next_query(next).replacen('?', "&", 1);
    format!("{SECURITY_PATH}?did={did}{next}")
}

pub(super) fn redirect_to_security(did: &str, next: &str) -> Result<HttpResponse> {
    response::redirect(&security_path(did, next))
}
