//! Test browser: calls the handlers as a browser without scripts would, for the tests of this crate
//! and of `sojourn-console`.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use hyper::{Method, StatusCode, Version};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use sojourn_base::config::{Config, Setting, SettingsFile, SettingsSources};
use sojourn_base::error::Error;
use sojourn_identity::factors::test_device::{TestDevice, show_code};
use sojourn_identity::{AddedFactor, AuthMethod, Identity, SessionGrant, User};
use sojourn_languages::Language;

use crate::server::response;
use crate::server::route::{RouteMatch, RouteTable};
use crate::server::submission::call_route;
use crate::{HttpResponse, Request, WebContext, WebSettings};

pub const ORIGIN: &str = "http://localhost:3000";
pub const ADA: &str = "ada@example.com";
pub const PASSWORD: &str = "correct horse battery";

/// A browser that keeps its cookies.
pub struct TestBrowser<'a> {
    context: &'a WebContext,
    pub cookies: BTreeMap<String, String>,
}

impl<'a> TestBrowser<'a> {
    pub fn new(context: &'a WebContext) -> Self {
        Self {
            context,
            cookies: BTreeMap::new(),
        }
    }

    /// A browser in which Ada has just signed up.
    pub async fn of_ada(context: &'a WebContext) -> Self {
        let mut browser = Self::new(context);
        let response = browser
            .post(
                "/signup",
                &[
                    ("email", ADA),
                    ("password", PASSWORD),
                    ("first_name", "Ada"),
                ],
            )
            .await;
        assert_eq!(location(&response), "/home");
        browser
    }

    pub fn request(&self, method: Method, target: &str, fields: &[(&str, &str)]) -> Request {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let encode = |(name, value): &(&str, &str)| {
            format!("{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC))
        };
        let cookies = self
            .cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("; ");
        let request = with(
            plain(),
            header::CONTENT_TYPE,
            "application/x-www-form-urlencoded",
        );
        let mut request = with(request, header::ACCEPT_LANGUAGE, language().tag);
        if !cookies.is_empty() {
            request = with(request, header::COOKIE, &cookies);
        }
        Request {
            method,
            path: path.to_owned(),
            query: query.to_owned(),
            body: fields
                .iter()
                .map(encode)
                .collect::<Vec<_>>()
                .join("&")
                .into(),
            ..request
        }
    }

    async fn send(
        &mut self,
        method: Method,
        target: &str,
        fields: &[(&str, &str)],
    ) -> HttpResponse {
        self.send_request(self.request(method, target, fields))
            .await
    }

    /// Posts fields as `multipart/form-data`.
    pub async fn upload(&mut self, target: &str, fields: &[(&str, &str)]) -> HttpResponse {
        let mut body = String::new();
        for (name, value) in fields {
            body += &format!(
                "--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n"
            );
        }
        let mut request = self.request(Method::POST, target, &[]);
        request.body = (body + "--edge--\r\n").into();
        request.headers.remove(header::CONTENT_TYPE);
        self.send_request(with(
            request,
            header::CONTENT_TYPE,
            "multipart/form-data; boundary=edge",
        ))
        .await
    }

    async fn send_request(&mut self, request: Request) -> HttpResponse {
        let routes = RouteTable::new(self.context.routes());
        let RouteMatch::Endpoint(endpoint, params) = routes.find(&request.method, &request.path)
        else {
            panic!("there is no route for {}", request.path);
        };
        let request = Request { params, ..request };
        let response = match call_route(self.context, &endpoint.route, &request).await {
            Err(Error::NotSignedIn) => endpoint.route.redirect_to_sign_in(&request),
            response => response,
        };
        let response = response.expect("handle the request");
        self.keep_cookies(&response);
        response
    }

    /// This browser at another context.
    pub fn moved_to(self, context: &WebContext) -> TestBrowser<'_> {
        TestBrowser {
            context,
            cookies: self.cookies,
        }
    }

    pub async fn get(&mut self, target: &str) -> HttpResponse {
        self.send(Method::GET, target, &[]).await
    }

    pub async fn post(&mut self, target: &str, fields: &[(&str, &str)]) -> HttpResponse {
        self.send(Method::POST, target, fields).await
    }

    pub(crate) fn keep_cookies(&mut self, response: &HttpResponse) {
        for cookie in response.headers().get_all(header::SET_COOKIE) {
            let (pair, attributes) = cookie
                .to_str()
                .expect("read the cookie")
                .split_once(';')
                .expect("find the attributes");
            let (name, value) = pair.split_once('=').expect("find the value");
            self.cookies.remove(name);
            if !attributes.contains("Max-Age=0") {
                self.cookies.insert(name.to_owned(), value.to_owned());
            }
        }
    }

    /// Adds an authenticator app, or the passkey of a new device. Returns a recovery code if it is
    /// the first factor.
    pub async fn add_factor(&mut self, uses_passkey: bool) -> (String, Option<TestDevice>) {
        let identity = &self.context.identity;
        let request = self.request(Method::GET, "/", &[]);
        let viewer = self.context.anyone(&request).await;
        let viewer = viewer.expect("identify the viewer");
        let (added, device) = if uses_passkey {
            let challenge = identity
                .factors
                .begin_passkey(&viewer)
                .await
                .expect("begin to add a passkey");
            let (device, answer) = TestDevice::create(&challenge.options, ORIGIN);
            (
                identity
                    .factors
                    .add_passkey(
                        &viewer,
                        &challenge.state,
                        &answer,
                        "phone",
                        viewer.browser(),
                    )
                    .await,
                Some(device),
            )
        } else {
            let setup = identity
                .factors
                .begin_totp(&viewer)
                .await
                .expect("begin to add an app");
            let code = show_code(&setup, identity.now());
            (
                identity
                    .factors
                    .add_totp(&viewer, &setup.setup, &code, "", viewer.browser())
                    .await,
                None,
            )
        };
        let AddedFactor {
            recovery_codes,
            grant,
            ..
        } = added.expect("add the factor");
        self.keep_session(&grant);
        let code = recovery_codes.and_then(|mut codes| codes.pop());
        (code.unwrap_or_default(), device)
    }

    /// Signs in a user who has no password.
    pub async fn sign_in_as(&mut self, user: &User) {
        let request = self.request(Method::GET, "/", &[]);
        let viewer = self.context.anyone(&request).await;
        let viewer = viewer.expect("identify the viewer");
        let identity = &self.context.identity;
        let granted = identity
            .sign_in
            .without_password(user, AuthMethod::SignUp, viewer.browser())
            .await;
        self.keep_session(&granted.expect("sign in").expect("begin a session"));
    }

    fn keep_session(&mut self, grant: &SessionGrant) {
        let response =
            response::set_session_cookies(response::no_content(), &self.context.settings, grant);
        self.keep_cookies(&response.expect("write the cookies"));
    }
}

pub fn location(response: &HttpResponse) -> &str {
    assert_eq!(
        response.status(),
        StatusCode::SEE_OTHER,
        "{}",
        text(response)
    );
    response.headers()[header::LOCATION]
        .to_str()
        .expect("read the header")
}

pub fn text(response: &HttpResponse) -> String {
    String::from_utf8_lossy(response.body()).into_owned()
}

/// What follows `start` on a page, up to the end of the attribute or the element.
pub fn read_after(page: &str, start: &str) -> String {
    let (_, rest) = page.split_once(start).expect("find the value");
    rest.split(['"', '<'])
        .next()
        .expect("read the value")
        .to_owned()
}

/// The language of all browsers: English, unless `TEST_LANGUAGE` names another for a review.
pub fn language() -> &'static Language {
    let wanted = std::env::var("TEST_LANGUAGE").unwrap_or_default();
    let found = sojourn_languages::Languages::default().negotiate(&wanted);
    found.unwrap_or_else(Language::english)
}

pub fn context() -> WebContext {
    WebContext::with_identity(Identity::with_in_memory_log().0, ORIGIN)
}

/// A `GET /` from this machine.
pub fn plain() -> Request {
    Request {
        method: Method::GET,
        version: Version::HTTP_11,
        path: "/".to_owned(),
        query: String::new(),
        headers: HeaderMap::new(),
        body: Bytes::new(),
        client_address: IpAddr::from([127, 0, 0, 1]),
        peer_address: IpAddr::from([127, 0, 0, 1]),
        is_https: false,
        params: Vec::new(),
        form_page: None,
    }
}

/// Adds a header to a request.
pub fn with(mut request: Request, name: HeaderName, value: &str) -> Request {
    request.headers.append(
        name,
        HeaderValue::from_bytes(value.as_bytes()).expect("write the header"),
    );
    request
}

impl WebSettings {
    /// The default settings with another public address.
    pub fn with_public_url(public_url: &str) -> Self {
        let file = SettingsFile::Optional("/nonexistent".into());
        let flags = vec![(Setting::PublicUrl, public_url.to_owned(), "--public-url")];
        let sources = SettingsSources {
            file,
            environment: Vec::new(),
            flags,
        };
        Self::new(&Config::load(&sources).expect("load the default settings"))
    }
}

impl WebContext {
    /// A context whose identity service has no accounts and a failing log.
    pub fn with_stub_identity(public_url: &str) -> Self {
        Self::with_identity(Identity::with_failing_log(), public_url)
    }

    /// A context with this identity service.
    pub fn with_identity(identity: Identity, public_url: &str) -> Self {
        Self::new(Arc::new(identity), WebSettings::with_public_url(public_url))
    }
}
