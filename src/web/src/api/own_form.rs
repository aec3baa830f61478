//! Own form: recognizes requests that an app's backend relays for a visitor.
//!
//! An app with `own_form` sends its secret, and the visitor's IP address in `Sojourn-Client-Address`.
//! That address applies to limits and logs, never to access rules. Without the header, any other
//! `Basic` credentials are ignored, because they may be meant for a reverse proxy.

use std::net::IpAddr;

use hyper::header::HeaderName;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::Text;
use sojourn_identity::{Client, Visitor};

use crate::server::authenticate::{client_credentials, verify_backend};
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

const CLIENT_ADDRESS: HeaderName = HeaderName::from_static("sojourn-client-address");

/// Who sent a request to sign up, in or out.
pub(super) struct Sender {
    /// The app that relays it, if any.
    pub app: Option<String>,
    pub client: Client,
}

impl Sender {
    /// # Errors
    /// `Forbidden` if the request names an address without the right; `BadRequest` if the address is invalid.
    pub async fn of(context: &WebContext, request: &Request) -> Result<Self> {
        let mut client = request.client(&context.settings);
        let names_address = request.headers.contains_key(CLIENT_ADDRESS);
        if !is_relayed(context, request) {
            // a reverse proxy's credentials must not be logged and limited as a wrong secret
            return Ok(Self { app: None, client });
        }
        let backend = match verify_backend(context, request).await {
            // the app would take 401 and 429 for answers about the visitor's password
            Err(Error::InvalidCredentials | Error::RateLimited { .. }) => None,
            backend => backend?,
        };
        let app = backend.filter(|it| it.rights.own_form).map(|it| it.name);
        if names_address {
            if app.is_none() {
                let why = "Sojourn-Client-Address needs the name and secret of an app with own_form. \
                    Check the secret, or run `sojourn app set NAME --own-form`.";
                return Err(Error::Forbidden(why.into()));
            }
            client.address = read_address(request)?;
        }
        Ok(Self { app, client })
    }

    pub async fn identify(&self, context: &WebContext, request: &Request) -> Result<Visitor> {
        let mut visitor = context.identify_visitor(request).await?;
        visitor.address = Some(self.client.address);
        Ok(visitor)
    }
}

/// Whether the request claims to come from an app.
fn is_relayed(context: &WebContext, request: &Request) -> bool {
    let apps = &context.identity.apps;
    request.headers.contains_key(CLIENT_ADDRESS)
        || client_credentials(request).is_some_and(|(name, _)| apps.has_app(&name))
}

/// The text in the visitor's language if an app relays the request, and otherwise in English.
pub(super) fn translate(context: &WebContext, request: &Request, text: &Text) -> String {
    match request.find_language(&context.settings, None) {
        Some(language) if is_relayed(context, request) => context
            .settings
            .languages
            .speak(language, || text.to_string()),
        Some(_) | None => text.to_string(),
    }
}

/// The response to an app whose request has failed: a `code`, and a sentence that it can show.
pub(super) fn explain_to_app(
    context: &WebContext,
    request: &Request,
    error: Error,
) -> Result<HttpResponse> {
    if !is_relayed(context, request) {
        return Err(error);
    }
    let code = code_of(&error);
    let mut problem = ProblemDetails::from_error(error, &request.path);
    problem.code = Some(code);
    problem.detail = translate(context, request, &problem.detail).into();
    Ok(problem.to_json())
}

fn code_of(error: &Error) -> &'static str {
    match error {
        Error::BadRequest(_) | Error::NotFound(_) => "invalid_request",
        Error::InvalidCredentials | Error::InvalidToken | Error::TokenNeedsFactor => {
            "invalid_credentials"
        }
        Error::NotSignedIn => "sign_in_expired",
        Error::Forbidden(_) | Error::StepUpRequired => "forbidden",
        Error::Conflict(_) => "account_exists",
        Error::Invalid { .. } => "invalid_field",
        Error::RateLimited { .. } | Error::ClientQuotaExceeded => "rate_limited",
        Error::Full | Error::Unavailable(_) => "unavailable",
        Error::OutcomeUnknown => "outcome_unknown",
        Error::DiskFull(_) | Error::Internal(_) => "internal_error",
    }
}

fn read_address(request: &Request) -> Result<IpAddr> {
    let text = request.header(CLIENT_ADDRESS).unwrap_or_default();
    let why = "Sojourn-Client-Address must be one IP address, without a port.";
    let address: IpAddr = text.parse().map_err(|_| Error::BadRequest(why.into()))?;
    Ok(address.to_canonical())
}
