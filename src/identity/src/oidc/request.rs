//! Request: parses what an app asks for when it sends a browser to sign in.
//!
//! If the client ID or the redirect URI is wrong, only the user sees the error, because the answer
//! could reach an attacker. Any other error goes back to the app.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Serialize;
use serde_json::Value;
use sojourn_base::config::web_origin;
use sojourn_base::limits;

use super::client::OauthApp;
use super::redirect_uri::{UriMatch, find_match};
use super::wanted_authentication::WantedAuthentication;
use super::{Fields, OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::local::http_client::encode_text;

/// The parameters that a request keeps while the person signs in. Others are ignored.
const PARAMETERS: [&str; 18] = [
    "client_id",
    "redirect_uri",
    "response_type",
    "response_mode",
    "scope",
    "claims",
    "state",
    "nonce",
    "code_challenge",
    "code_challenge_method",
    "prompt",
    "max_age",
    "acr_values",
    "login_hint",
    "id_token_hint",
    "ui_locales",
    "resource",
    STARTED,
];

/// Our own parameter: an encrypted time. Any later authentication satisfies `prompt=login`.
pub(super) const STARTED: &str = "started";

/// Where the answer goes: a redirect URI of an app.
pub(super) struct RedirectTarget {
    pub app: OauthApp,
    pub uri: String,
    /// Whether any program on the user's device could receive the answer in place of the app.
    pub is_open_to_device: bool,
    /// Whether the app wants the answer as a form, and not in the query.
    pub wants_form: bool,
    state: String,
    issuer: String,
}

/// An answer that the browser posts to the app (OAuth 2.0 Form Post Response Mode).
#[derive(Debug, Clone, Serialize)]
pub struct FormAnswer {
    /// The redirect URI, which is a web address.
    pub url: String,
    pub fields: Vec<(String, String)>,
}

/// A valid request.
#[derive(Debug, PartialEq)]
pub(super) struct AuthorizationRequest {
    pub scopes: OauthScopes,
    pub nonce: String,
    /// The SHA-256 of the secret that the app must present with the code (PKCE).
    pub challenge: Option<[u8; 32]>,
    pub prompt: Prompt,
    pub wanted: WantedAuthentication,
    pub login_hint: String,
    pub id_token_hint: String,
}

/// Which questions the app wants the user to see (`prompt`).
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Prompt {
    /// No question: if one is necessary, the request fails.
    pub is_silent: bool,
    /// The page that names the app and the account.
    pub wants_consent: bool,
    /// The page for a new account, if nobody is signed in.
    pub wants_sign_up: bool,
}

impl RedirectTarget {
    /// The callback of an agent, which the caller has checked. It never gets a form.
    pub fn of_agent(app: OauthApp, fields: &Fields, issuer: String) -> Self {
        Self {
            app,
            uri: find_field(fields, "redirect_uri").to_owned(),
            is_open_to_device: true,
            wants_form: false,
            state: find_for_answer(fields, "state"),
            issuer,
        }
    }

    /// The redirect URI with these parameters in its query.
    pub fn url(&self, parameters: &[(&str, &str)]) -> String {
        append_query(self.uri.clone(), self.complete(parameters))
    }

    /// A form with these parameters.
    pub fn form(&self, parameters: &[(&str, &str)]) -> FormAnswer {
        let fields = self.complete(parameters);
        FormAnswer {
            url: self.uri.clone(),
            fields: fields
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect(),
        }
    }

    /// These parameters, the app's state, and our name (RFC 9207).
    fn complete<'a>(
        &'a self,
        parameters: &'a [(&'a str, &'a str)],
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        let common = [
            ("state", self.state.as_str()),
            ("iss", self.issuer.as_str()),
        ];
        let all = parameters.iter().copied().chain(common);
        all.filter(|(_, value)| !value.is_empty())
    }
}

/// A parameter that shapes the answer. Its value in a request object wins (OpenID Connect Core,
/// 6.3.3). The object needs no verification, because the answer to it is always an error.
fn find_for_answer(fields: &Fields, name: &str) -> String {
    let object = read_request_object(find_field(fields, "request")).unwrap_or_default();
    let inside = object[name].as_str();
    inside.unwrap_or(find_field(fields, name)).to_owned()
}

fn read_request_object(token: &str) -> Option<Value> {
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    serde_json::from_slice(&claims).ok()
}

/// Adds parameters to the query of a URL. Empty ones are left out.
pub(super) fn append_query<'a>(
    mut url: String,
    parameters: impl Iterator<Item = (&'a str, &'a str)>,
) -> String {
    for (name, value) in parameters.filter(|(_, value)| !value.is_empty()) {
        url.push(if url.contains('?') { '&' } else { '?' });
        // writing to a String never fails
        let _ = write!(url, "{name}={}", encode_text(value));
    }
    url
}

/// The fields of a request that it keeps while the person signs in, in a fixed order.
pub(super) fn known_fields(fields: &Fields) -> impl Iterator<Item = (&str, &str)> {
    PARAMETERS
        .into_iter()
        .map(|name| (name, find_field(fields, name)))
        .filter(|(_, value)| !value.is_empty())
}

impl OAuth {
    /// The app and the redirect URI that a request names.
    ///
    /// # Errors
    /// `Refused` if the app is unknown or does not have this redirect URI. Then the browser must
    /// not be redirected.
    pub(super) async fn find_redirect_target(
        &self,
        fields: &Fields,
    ) -> Result<RedirectTarget, OauthError> {
        let invalid = |why: String| refuse("invalid_request", why);
        let name = find_field(fields, "client_id");
        let uri = find_field(fields, "redirect_uri");
        if name.is_empty() {
            return Err(invalid("The parameter client_id is missing.".into()));
        }
        let app = self.apps.find_oauth_app(name).await?.and_then(OauthApp::new).ok_or_else(|| {
            invalid("No app has this client_id. The command `sojourn app list` shows the names of all apps.".into())
        })?;
        if uri.is_empty() {
            return Err(invalid("The parameter redirect_uri is missing.".into()));
        }
        let Some(found) = find_match(&app.client.redirect_uris, uri, &app.client) else {
            return Err(invalid(format!(
                "The redirect_uri is not a callback URL of the app {}. It must be equal to one of those that `sojourn \
                 app list` shows, also in http or https, the port, and a slash at the end. The app sent {uri}",
                app.name
            )));
        };
        if self.is_ambiguous_callback(uri) {
            return Err(invalid(format!(
                "Access rules name paths of this host, and cannot judge one with // or %2F. Choose another callback URL \
                 than {uri}"
            )));
        }
        let is_web = web_origin(uri).is_some();
        Ok(RedirectTarget {
            uri: uri.to_owned(),
            is_open_to_device: app.client.is_native || !is_web || found == UriMatch::OtherPort,
            wants_form: is_web && find_for_answer(fields, "response_mode") == "form_post",
            state: find_for_answer(fields, "state"),
            issuer: self.issuer(),
            app,
        })
    }
}

impl AuthorizationRequest {
    /// Reads the fields of a request.
    ///
    /// # Errors
    /// `Refused` with the parameter that is wrong.
    pub fn parse(fields: &Fields, app: &OauthApp) -> Result<Self, OauthError> {
        let request = Self::parse_without_callback(fields)?;
        let sent = |name| find_field(fields, name);
        let invalid = |why: &str| Err(refuse("invalid_request", why));
        match sent("response_type") {
            "code" => {}
            "" => return invalid("The parameter response_type is missing. It must be code."),
            _ => {
                return Err(refuse(
                    "unsupported_response_type",
                    "The only response_type is code.",
                ));
            }
        }
        match sent("response_mode") {
            "" | "query" => {}
            "form_post" if web_origin(sent("redirect_uri")).is_some() => {}
            _ => return invalid("The response_mode is query, or form_post for a web address."),
        }
        let challenge = parse_challenge(fields, app)?;
        Ok(Self {
            challenge,
            ..request
        })
    }

    /// Like [`parse`](Self::parse), without the parameters that say how the code reaches the app.
    pub fn parse_without_callback(fields: &Fields) -> Result<Self, OauthError> {
        let sent = |name| find_field(fields, name);
        let invalid = |why: &str| Err(refuse("invalid_request", why));
        for (name, code) in [
            ("request", "request_not_supported"),
            ("request_uri", "request_uri_not_supported"),
            ("registration", "registration_not_supported"),
        ] {
            if !sent(name).is_empty() {
                return Err(refuse(
                    code,
                    format!("The parameter {name} is not supported. Send plain parameters."),
                ));
            }
        }
        if sent("nonce").len() > limits::openid::NONCE_BYTES_MAX {
            return invalid("The nonce is too long.");
        }
        let max_age_ms = match sent("max_age") {
            "" => None,
            secs => match secs.parse::<u32>() {
                Ok(secs) => Some(i64::from(secs) * 1_000),
                Err(_) => return invalid("The parameter max_age must be a number of seconds."),
            },
        };
        let accepts_acr = |acr: &str| sent("acr_values").split(' ').any(|word| word == acr);
        Ok(Self {
            scopes: OauthScopes::parse(sent("scope")).with(OauthScopes::of_claims(sent("claims"))),
            nonce: sent("nonce").to_owned(),
            challenge: None,
            prompt: Prompt::parse(sent("prompt"))?,
            wanted: WantedAuthentication {
                is_new: sent("prompt").split(' ').any(|word| word == "login"),
                max_age_ms,
                needs_two_factors: accepts_acr("2") && !accepts_acr("1"),
            },
            login_hint: sent("login_hint").to_owned(),
            id_token_hint: sent("id_token_hint").to_owned(),
        })
    }
}

impl Prompt {
    fn parse(text: &str) -> Result<Self, OauthError> {
        let has = |wanted| text.split(' ').any(|word| word == wanted);
        if has("none") && text.trim() != "none" {
            return Err(refuse(
                "invalid_request",
                "The value none of prompt excludes all others.",
            ));
        }
        let wants_consent = has("consent") || has("select_account");
        Ok(Self {
            is_silent: has("none"),
            wants_consent,
            wants_sign_up: has("create"),
        })
    }
}

fn parse_challenge(fields: &Fields, app: &OauthApp) -> Result<Option<[u8; 32]>, OauthError> {
    let invalid = |why: &str| Err(refuse("invalid_request", why));
    let challenge = find_field(fields, "code_challenge");
    let method = find_field(fields, "code_challenge_method");
    if challenge.is_empty() {
        if app.is_public() {
            return invalid(
                "This app is public and has to use PKCE: the parameter code_challenge is missing.",
            );
        }
        if !method.is_empty() {
            return invalid(
                "The parameter code_challenge is missing, but code_challenge_method is there.",
            );
        }
        return Ok(None);
    }
    if method != "S256" {
        return invalid("The only code_challenge_method is S256.");
    }
    match URL_SAFE_NO_PAD
        .decode(challenge)
        .ok()
        .and_then(|digest| digest.try_into().ok())
    {
        Some(digest) => Ok(Some(digest)),
        None => invalid(
            "The code_challenge must be a SHA-256 digest in base64url, which has 43 characters.",
        ),
    }
}

#[cfg(test)]
mod tests {
    use sojourn_store::state::OauthClient;

    use super::*;

    fn app(is_public: bool) -> OauthApp {
        let client = OauthClient {
            redirect_uris: vec!["https://a.example/cb".into(), "http://127.0.0.1/cb".into()],
            secrets: if is_public { Vec::new() } else { vec![[1; 32]] },
            ..OauthClient::default()
        };
        OauthApp {
            name: "wiki".into(),
            created_at: 1,
            client,
        }
    }

    fn parse(app: &OauthApp, query: &str) -> Result<AuthorizationRequest, &'static str> {
        let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        let fields: Vec<_> = pairs
            .map(|(name, value)| (name.to_owned(), value.replace('+', " ")))
            .collect();
        AuthorizationRequest::parse(&fields, app).map_err(|error| match error {
            OauthError::Refused { code, description } => {
                let is_allowed = |b: u8| matches!(b, 0x20..=0x7e) && b != b'"' && b != b'\\';
                assert!(description.bytes().all(is_allowed), "{description}");
                code
            }
            OauthError::Failed(error) => panic!("{error}"),
        })
    }

    #[test]
    fn mistakes_are_named_by_their_codes() {
        let app = app(false);
        for (query, expected) in [
            ("", "invalid_request"),
            ("response_type=token", "unsupported_response_type"),
            ("response_type=code+id_token", "unsupported_response_type"),
            (
                "response_type=code&response_mode=fragment",
                "invalid_request",
            ),
            ("response_type=code&request=e30", "request_not_supported"),
            (
                "response_type=code&request_uri=https://a.example",
                "request_uri_not_supported",
            ),
            (
                "response_type=code&registration=e30",
                "registration_not_supported",
            ),
            ("response_type=code&prompt=none+login", "invalid_request"),
            ("response_type=code&max_age=-1", "invalid_request"),
            (
                "response_type=code&code_challenge_method=S256",
                "invalid_request",
            ),
            (
                "response_type=code&code_challenge=abc&code_challenge_method=S256",
                "invalid_request",
            ),
        ] {
            assert_eq!(parse(&app, query), Err(expected), "{query}");
        }
        let long = format!(
            "response_type=code&nonce={}",
            "n".repeat(limits::openid::NONCE_BYTES_MAX + 1)
        );
        assert_eq!(parse(&app, &long), Err("invalid_request"));
    }

    #[test]
    fn unknown_parameters_change_nothing() {
        let app = app(false);
        let plain = parse(&app, "response_type=code&scope=openid+email&nonce=n")
            .expect("parse the request");
        assert_eq!(plain.scopes.names(), ["openid", "email"]);
        let more = "response_type=code&scope=email+openid+phone&nonce=n&display=popup&ui_locales=se&extra=foobar";
        assert_eq!(parse(&app, more), Ok(plain));
    }

    #[test]
    fn public_apps_must_use_pkce() {
        let challenge = URL_SAFE_NO_PAD.encode([7_u8; 32]);
        let with_challenge =
            format!("response_type=code&code_challenge={challenge}&code_challenge_method=S256");
        for is_public in [true, false] {
            let app = app(is_public);
            let plain = parse(&app, "response_type=code").map(|request| request.challenge);
            assert_eq!(
                plain,
                if is_public {
                    Err("invalid_request")
                } else {
                    Ok(None)
                }
            );
            let request = parse(&app, &with_challenge).expect("parse the request");
            assert_eq!(request.challenge, Some([7; 32]));
            assert_eq!(
                parse(&app, &with_challenge.replace("S256", "plain")),
                Err("invalid_request")
            );
        }
    }

    #[test]
    fn answer_extends_the_query_of_the_redirect_uri() {
        let target = |uri: &str, state: &str| RedirectTarget {
            app: app(false),
            uri: uri.into(),
            is_open_to_device: false,
            wants_form: false,
            state: state.into(),
            issuer: "http://localhost:3000".into(),
        };
        assert_eq!(
            target("https://a.example/cb", "a&b").url(&[("code", "x")]),
            "https://a.example/cb?code=x&state=a%26b&iss=http%3A%2F%2Flocalhost%3A3000"
        );
        let refused = target("https://a.example/cb?x=1", "")
            .url(&[("error", "access_denied"), ("error_description", "No.")]);
        let expected = "https://a.example/cb?x=1&error=access_denied&error_description=No.&iss=";
        assert!(refused.starts_with(expected), "{refused}");
        assert!(!refused.contains("state="));
    }
}
