//! Client: which app sends a request, and whether it has the app's secret.
//!
//! An app sends its secret in the header (`client_secret_basic`) or in the form
//! (`client_secret_post`). A public app has none; for it, PKCE proves that the code reached the
//! program that asked for it. Some native apps send a secret that is in every copy of them. It
//! proves nothing (RFC 8252, 8.5), so it is ignored.

use percent_encoding::percent_decode_str;
use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppRecord, OauthClient};

use super::{Fields, OAuth, OauthError, find_field, refuse};
use crate::Client;

/// A request that an app sends itself, not through a browser.
#[derive(Clone, Copy)]
pub struct ClientRequest<'a> {
    /// Both parts of the header `Authorization: Basic`, still URL-encoded.
    pub basic: Option<(&'a str, &'a str)>,
    pub fields: &'a Fields,
    pub client: &'a Client,
}

/// An app that can get tokens.
pub(super) struct OauthApp {
    /// The app's name, which is the client ID.
    pub name: String,
    /// Distinguishes the app from an earlier one with the same name.
    pub created_at: Millis,
    pub client: OauthClient,
}

impl OauthApp {
    /// `None` if the app neither signs users in nor is a machine.
    pub fn new(record: AppRecord) -> Option<Self> {
        let Framed(client) = record.oauth?;
        client.gets_tokens().then_some(Self {
            name: record.name,
            created_at: record.created_at,
            client,
        })
    }

    /// Whether the app has no secret, because it runs on devices of its users.
    pub fn is_public(&self) -> bool {
        self.client.secrets.is_empty()
    }
}

impl OAuth {
    /// The app that sent a request to the token endpoint or to the one for revocation.
    ///
    /// # Errors
    /// `invalid_client` if its ID or its secret is wrong.
    pub(super) async fn authenticate_oauth_app(
        &self,
        request: &ClientRequest<'_>,
    ) -> Result<OauthApp, OauthError> {
        let (name, secret) = read_credentials(request)?;
        if self.agents.find_id(&name).await?.is_some() {
            return Ok(OauthApp::of_agent(&name));
        }
        if secret.is_empty() {
            let app = self
                .apps
                .find_oauth_app(&name)
                .await?
                .and_then(OauthApp::new);
            return match app {
                Some(app) if app.is_public() => Ok(app),
                Some(app) if app.client.allows_device => {
                    let why = "The client secret is missing. A command line cannot keep one: an admin can give it \
                               its own app with `sojourn app add NAME --native --device`.";
                    Err(refuse("invalid_client", why))
                }
                Some(_) => Err(refuse("invalid_client", "The client secret is missing.")),
                None => Err(refuse(
                    "invalid_client",
                    "There is no app with this client ID.",
                )),
            };
        }
        let known = self
            .apps
            .find_oauth_app(&name)
            .await?
            .and_then(OauthApp::new);
        if let Some(native) = known.filter(|app| app.client.is_native && app.is_public()) {
            return Ok(native);
        }
        let app = match self
            .apps
            .authenticate_client(&name, &secret, request.client)
            .await
        {
            Err(Error::InvalidCredentials) => {
                let why = "The client ID or the client secret is wrong. A public app must send no secret.";
                return Err(refuse("invalid_client", why));
            }
            app => app?,
        };
        OauthApp::new(app).ok_or_else(|| {
            refuse(
                "unauthorized_client",
                "This app was added without a callback URL, --machine or --device.",
            )
        })
    }
}

/// The client ID and the secret; the secret may be empty.
pub(super) fn read_credentials(
    request: &ClientRequest<'_>,
) -> Result<(String, String), OauthError> {
    let sent = |name| find_field(request.fields, name);
    if !sent("client_assertion").is_empty() {
        let why =
            "Client assertions are not supported. Use client_secret_basic or client_secret_post.";
        return Err(refuse("invalid_client", why));
    }
    let Some((id, secret)) = request.basic else {
        if sent("client_id").is_empty() {
            return Err(refuse("invalid_client", "The client ID is missing."));
        }
        return Ok((
            sent("client_id").to_owned(),
            sent("client_secret").to_owned(),
        ));
    };
    // RFC 6749, 2.3.1: both are URL-encoded before they are joined
    let decode = |text: &str| {
        percent_decode_str(text)
            .decode_utf8()
            .map(|text| text.into_owned())
            .ok()
    };
    let (Some(id), Some(secret)) = (decode(id), decode(secret)) else {
        return Err(refuse(
            "invalid_client",
            "The header Authorization is not encoded correctly.",
        ));
    };
    if !sent("client_secret").is_empty() && sent("client_secret") != secret {
        let why = "The header and the form contain different client secrets.";
        return Err(refuse("invalid_request", why));
    }
    if !sent("client_id").is_empty() && sent("client_id") != id {
        return Err(refuse(
            "invalid_request",
            "The header and the form name different client IDs.",
        ));
    }
    Ok((id, secret))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_log::client;

    fn read(
        basic: Option<(&str, &str)>,
        fields: &[(&str, &str)],
    ) -> Result<(String, String), &'static str> {
        let fields: Vec<_> = fields
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect();
        match read_credentials(&ClientRequest {
            basic,
            fields: &fields,
            client: &client(),
        }) {
            Ok(credentials) => Ok(credentials),
            Err(OauthError::Refused { code, .. }) => Err(code),
            Err(OauthError::Failed(error)) => panic!("{error}"),
        }
    }

    #[test]
    fn credentials_come_from_header_or_form() {
        let expected = Ok(("my-wiki".to_owned(), "a_b".to_owned()));
        assert_eq!(read(Some(("my-wiki", "a_b")), &[]), expected);
        assert_eq!(
            read(Some(("my%2Dwiki", "a%5Fb")), &[("client_id", "my-wiki")]),
            expected
        );
        assert_eq!(
            read(None, &[("client_id", "my-wiki"), ("client_secret", "a_b")]),
            expected
        );
        assert_eq!(
            read(None, &[("client_id", "spa")]),
            Ok(("spa".into(), String::new()))
        );
    }

    #[test]
    fn ambiguous_credentials_are_refused() {
        assert_eq!(read(None, &[]), Err("invalid_client"));
        assert_eq!(read(Some(("%ff", "x")), &[]), Err("invalid_client"));
        assert_eq!(
            read(None, &[("client_id", "a"), ("client_assertion", "e30")]),
            Err("invalid_client")
        );
        assert_eq!(
            read(Some(("a", "x")), &[("client_secret", "y")]),
            Err("invalid_request")
        );
        assert_eq!(
            read(Some(("a", "x")), &[("client_id", "b")]),
            Err("invalid_request")
        );
    }
}
