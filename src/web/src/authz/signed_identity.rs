//! Signed identity: adds `Remote-Jwt` for services whose access rule has `sign`.

use hyper::header::HeaderValue;
use sojourn_base::error::{Error, Result};
use sojourn_identity::User;

use super::identity_headers::JWT;
use crate::{HttpResponse, WebContext};

/// Fills in the token about `user` for the service at `host`. `agent` is the client ID of the agent that
/// sends the request, if any.
///
/// # Errors
/// Those of [`sojourn_identity::SignedIdentities::token_for`]. The request must not pass then.
pub(super) async fn add_token(
    context: &WebContext,
    response: &mut HttpResponse,
    user: &User,
    host: &str,
    agent: Option<&str>,
) -> Result<()> {
    let signed_identities = &context.identity.signed_identities;
    let token = signed_identities.token_for(user, host, agent).await?;
    let mut value = HeaderValue::from_maybe_shared(token)
        .map_err(|e| Error::internal("cannot write a token as a header", e))?;
    value.set_sensitive(true);
    response.headers_mut().insert(JWT, value);
    Ok(())
}
