//! Provider cookies: what a browser keeps between the steps of a sign-in with a provider.
//!
//! Several tabs can be at providers at once. So each trip has its own [`StepCookies`], whose names
//! end with the beginning of its `state`. The name only finds the token, which still must contain the whole
//! `state`. The pair without such an end keeps an account that waits to be connected.

use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::ProviderRedirect;

use super::step_cookies::StepCookies;
use crate::{HttpResponse, Request, WebSettings};

/// Characters of `state` that name a trip: 48 random bits.
const TRIP_ID_CHARS: usize = 8;

impl<'a> StepCookies<'a> {
    /// The pair for an account that waits to be connected.
    pub fn of_link(settings: &'a WebSettings) -> Self {
        Self {
            settings,
            token_name: settings.provider_cookie.to_owned(),
            next_name: settings.next_cookie.to_owned(),
            lifetime: limits::openid::PROVIDER_LINK_LIFETIME
                .max(limits::openid::PROVIDER_SIGN_IN_LIFETIME),
        }
    }

    /// The pair for the answer with this `state`.
    pub fn of_answer(settings: &'a WebSettings, request: &Request, state: &str) -> Self {
        Self::of_trip(settings, state)
            .filter(|pair| request.has_cookie(&pair.token_name))
            .unwrap_or_else(|| Self::of_link(settings))
    }

    /// `None` if this site has not made the `state`.
    fn of_trip(settings: &'a WebSettings, state: &str) -> Option<Self> {
        let id = state.get(..TRIP_ID_CHARS)?;
        let is_base64url = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'_';
        id.bytes().all(is_base64url).then(|| Self {
            token_name: format!("{}-{id}", settings.provider_cookie),
            next_name: format!("{}-{id}", settings.next_cookie),
            ..Self::of_link(settings)
        })
    }

    /// The bytes of this pair in a request, if it has these values.
    fn count_bytes(&self, token: &str, next: &str) -> usize {
        self.token_name.len() + token.len() + self.next_name.len() + next.len()
    }
}

/// Adds the cookies for a trip to a provider, and removes the oldest trips if there is no room:
/// servers refuse all requests of a browser with too many cookies.
pub(crate) fn begin_trip(
    mut response: HttpResponse,
    settings: &WebSettings,
    request: &Request,
    redirect: &ProviderRedirect,
    next: &str,
) -> Result<HttpResponse> {
    let next = fit_into_cookie(next);
    let state = &redirect.state;
    let new =
        StepCookies::of_trip(settings, state).unwrap_or_else(|| StepCookies::of_link(settings));
    let mut bytes = new.count_bytes(&redirect.state_cookie, next);
    for earlier in list_trips(settings, request).iter().rev() {
        let kept_next = request.cookie(&earlier.next_name).unwrap_or_default();
        bytes += earlier.count_bytes(earlier.token(request), kept_next);
        if bytes > limits::openid::PROVIDER_COOKIES_BYTES_MAX {
            response = earlier.clear(response)?;
        }
    }
    new.set(response, &redirect.state_cookie, next)
}

/// The trips that the browser has begun, the oldest first (RFC 6265, section 5.4).
fn list_trips<'a>(settings: &'a WebSettings, request: &Request) -> Vec<StepCookies<'a>> {
    let read_trip = |pair: &[u8]| {
        let (name, _) = std::str::from_utf8(pair).ok()?.split_once('=')?;
        let id = name
            .strip_prefix(settings.provider_cookie)?
            .strip_prefix('-')?;
        StepCookies::of_trip(settings, id)
    };
    request.cookie_pairs().filter_map(read_trip).collect()
}

/// The page, or its path if the whole is too long: a browser would drop the cookie.
fn fit_into_cookie(next: &str) -> &str {
    let fits = |page: &&str| page.len() <= limits::openid::PROVIDER_NEXT_BYTES_MAX;
    if fits(&next) {
        return next;
    }
    tracing::info!(
        bytes = next.len(),
        "the page after a sign-in at a provider is too long for a cookie; its query is left out"
    );
    next.split(['?', '#'])
        .next()
        .filter(fits)
        .unwrap_or_default()
}

/// The page that connects a provider's account, after people have signed in to their own.
pub(crate) const LINK_PATH: &str = "/auth/link";

/// The page to continue at after that account is connected; empty for the default page.
pub(crate) fn read_next_cookie(request: &Request, settings: &WebSettings) -> String {
    StepCookies::of_link(settings).next(request)
}

/// The sealed account that waits to be connected; empty if there is none.
pub(crate) fn read_provider_cookie<'a>(request: &'a Request, settings: &WebSettings) -> &'a str {
    StepCookies::of_link(settings).token(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_page_loses_only_its_query() {
        let long = "x".repeat(limits::openid::PROVIDER_NEXT_BYTES_MAX);
        assert_eq!(fit_into_cookie(&format!("/report?{long}")), "/report");
        assert_eq!(fit_into_cookie(&format!("/{long}")), "");
        assert_eq!(fit_into_cookie("/report?a"), "/report?a");
    }
}
