//! Redirect: where people continue after they sign in or out.
//!
//! The address to continue at, `next`, comes from a query string that anyone can write, and
//! browsers read URLs far more tolerantly than any parser here: they drop tabs, treat `\` as `/`,
//! and normalize wide characters. Therefore only an obvious path on this server or a URL on an
//! allowed host is accepted. Anything else is dropped, not repaired, and the default page is used.

use percent_encoding::{
    AsciiSet, CONTROLS, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode,
};
use sojourn_base::error::Result;
use sojourn_base::limits;

use crate::authz::arrival_url::{self, final_page};
use crate::oauth::request_url::{RESTART_PATH, encode_fields, parse_authorization};
use crate::server::form::Form;
use crate::server::response;
use crate::url_origin::{origin_of, split_origin};
use crate::{HttpResponse, WebSettings};

/// The value for a `Location` header, or `None` if `next` is not allowed.
pub fn validate_redirect(next: &str, settings: &WebSettings) -> Option<String> {
    // browsers leave a backslash in a query or a fragment as it is
    let (page, rest) = next.split_at(next.find(['?', '#']).unwrap_or(next.len()));
    let encoded = format!("{page}{}", rest.replace('\\', "%5C"));
    let next = encoded.as_str();
    if next.is_empty() || next.len() > limits::LINK_BYTES_MAX || !has_safe_characters(next) {
        return None;
    }
    let is_allowed = if next.starts_with('/') {
        is_own_path(next)
    } else {
        is_allowed_url(next, settings)
    };
    is_allowed.then(|| encode_for_header(next))
}

/// Like [`validate_redirect`], for a page on this server. It may be as long as a request allows,
/// because its own query may contain a return URL.
pub fn validate_own_page(page: &str) -> Option<String> {
    // browsers leave a backslash in a query as it is
    let page = page.replace('\\', "%5C");
    let is_allowed = page.starts_with('/') && has_safe_characters(&page) && is_own_path(&page);
    let encoded = is_allowed.then(|| encode_for_header(&page));
    encoded.filter(|page| page.len() <= limits::HEADER_BYTES_MAX)
}

/// The result of [`validate_redirect`]. If it is empty, the start page, or the home page of the
/// demo.
pub fn target_or_home<'a>(next: &'a str, settings: &WebSettings) -> &'a str {
    match next {
        "" if settings.has_demo_at_start => "/home",
        "" => "/",
        next => next,
    }
}

/// `?next=…` for a link to another page; empty if there is no target.
pub fn next_query(next: &str) -> String {
    if next.is_empty() {
        String::new()
    } else {
        format!("?next={}", utf8_percent_encode(next, NON_ALPHANUMERIC))
    }
}

/// The validated target from the query, or "". It is named `next`, or `rd` as other sign-in servers
/// call it.
pub fn requested_redirect(settings: &WebSettings, queries: &Form) -> Result<String> {
    let target = queries.text(if queries.has_field("next") {
        "next"
    } else {
        "rd"
    })?;
    Ok(validate_redirect(target, settings).unwrap_or_default())
}

/// The host of a validated target if it is another service. Pages name it, so that people know
/// where they go.
pub fn other_service<'a>(next: &'a str, settings: &WebSettings) -> Option<&'a str> {
    let (_, authority) = split_origin(next)?;
    (!is_same_origin(next, &settings.public_url)).then_some(authority)
}

/// Redirects to the sign-in page, which returns to `path` afterwards.
pub fn redirect_to_sign_in(path: &str) -> Result<HttpResponse> {
    response::redirect(&format!("/login{}", next_query(path)))
}

/// The address of our sign-in page; see [`sign_in_path`].
pub fn sign_in_url(settings: &WebSettings, url: &str, link_bytes_max: usize) -> String {
    let path = sign_in_path(settings, url, link_bytes_max);
    format!("{}{path}", settings.public_url)
}

/// Path and query of our sign-in page, which returns to `url` afterwards if that is allowed. If
/// `url` is too long, the page says so, and returns to the start page of the same service.
pub fn sign_in_path(settings: &WebSettings, url: &str, link_bytes_max: usize) -> String {
    let kept = fit_link(url, link_bytes_max);
    let Some(next) = validate_redirect(kept, settings) else {
        return "/login".to_owned();
    };
    let notice = if kept == url { "" } else { "&shortened" };
    format!("/login{}{notice}", next_query(&next))
}

/// The link, or only its scheme and host if it is too long. Of a path, nothing remains then.
pub fn fit_link(link: &str, bytes_max: usize) -> &str {
    if link.len() <= bytes_max {
        return link;
    }
    origin_of(link)
}

/// What a mail keeps of a validated target. It works in any browser, and is short.
pub fn next_for_mail(next: &str) -> String {
    let next = restart_path(next).unwrap_or_else(|| next.to_owned());
    let page = final_page(&next);
    let without_query = page.split(['?', '#']).next().unwrap_or_default();
    let mut shorter = [without_query, origin_of(&page)].map(str::to_owned);
    if page != next {
        shorter = shorter.map(|page| arrival_url::sign_in_url(&page));
    }
    let mut choices = [next].into_iter().chain(shorter);
    let fitting = choices.find(|it| it.len() <= limits::MAIL_NEXT_BYTES_MAX);
    fitting.unwrap_or_default()
}

/// The validated field `next` of a form, or "".
pub fn submitted_redirect(settings: &WebSettings, form: &Form) -> Result<String> {
    Ok(validate_redirect(form.text("next")?, settings).unwrap_or_default())
}

/// The path of the sign-in page with this notice, which leads on to `next`.
pub fn sign_in_with_notice(notice: &str, next: &str) -> String {
    format!("/login?{notice}{}", next_query(next).replacen('?', "&", 1))
}

/// The address of a sign-in page that a proxy names, if it is another server's on an allowed
/// domain; otherwise ours.
pub fn external_sign_in_url(settings: &WebSettings, page: &str, url: &str) -> String {
    let allowed_page = validate_redirect(page, settings).filter(|page| page.contains("://"));
    let external_page = allowed_page.filter(|page| !is_same_origin(page, &settings.public_url));
    let kept = fit_link(url, limits::SHORT_LINK_BYTES_MAX);
    match (external_page, validate_redirect(kept, settings)) {
        (None, _) => sign_in_url(settings, url, limits::SHORT_LINK_BYTES_MAX),
        (Some(page), None) => page,
        (Some(page), Some(next)) => {
            let separator = if page.contains('?') { '&' } else { '?' };
            format!(
                "{page}{separator}{}",
                next_query(&next).replacen("?next=", "rd=", 1)
            )
        }
    }
}

/// Whether there are no control characters, spaces or backslashes. Browsers remove or rewrite them
/// before parsing.
fn has_safe_characters(text: &str) -> bool {
    !text
        .chars()
        .any(|c| c.is_control() || c.is_whitespace() || c == '\\' || is_invisible(c))
}

/// Zero-width and direction marks, which none of our paths has.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Whether this is a path on this server, even after another server decodes it once or several
/// times.
fn is_own_path(next: &str) -> bool {
    let path = next.split(['?', '#']).next().unwrap_or(next);
    let mut text = path.to_owned();
    for _ in 0..4 {
        if text.contains("//")
            || text.contains('\\')
            || text.chars().any(|c| c.is_control() || is_invisible(c))
        {
            return false;
        }
        let Ok(decoded) = percent_decode_str(&text).decode_utf8() else {
            return false;
        };
        if decoded == text {
            return true;
        }
        text = decoded.into_owned();
    }
    false
}

/// Whether this is a URL on our own origin or on an allowed host. It must be https, unless
/// `public_url` is http.
fn is_allowed_url(next: &str, settings: &WebSettings) -> bool {
    let Some((scheme, authority)) = split_origin(next) else {
        return false;
    };
    if !authority
        .bytes()
        .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'-' | b':' | b'[' | b']'))
    {
        return false;
    }
    let own = split_origin(&settings.public_url);
    if own.is_some_and(|(s, a)| s.eq_ignore_ascii_case(scheme) && a.eq_ignore_ascii_case(authority))
    {
        return true;
    }
    let is_plain = scheme.eq_ignore_ascii_case("http");
    // if `public_url` is http, this is a development machine, and the apps on it use http too
    if is_plain && own.is_none_or(|(own, _)| !own.eq_ignore_ascii_case("http")) {
        return false;
    }
    let authority = authority.to_ascii_lowercase();
    let authority = authority.trim_suffix(if is_plain { ":80" } else { ":443" });
    if is_plain {
        return settings
            .redirect_domains
            .iter()
            .any(|d| domain_covers(d, authority));
    }
    let own_host = own.map(|(_, a)| a.split(':').next().unwrap_or(a).to_ascii_lowercase());
    own_host.is_some_and(|host| host == authority)
        || settings
            .redirect_domains
            .iter()
            .any(|d| domain_covers(d, authority))
}

/// Whether a validated URL is on this origin.
fn is_same_origin(url: &str, public_url: &str) -> bool {
    split_origin(url)
        .zip(split_origin(public_url))
        .is_some_and(|((s, a), (scheme, authority))| {
            s.eq_ignore_ascii_case(scheme) && a.eq_ignore_ascii_case(authority)
        })
}

/// Whether an entry of `redirect_domains` covers this host and port. `authority` is in lower case.
///
/// `app.example.com` is that host alone; `.example.com` and `*.example.com` are all hosts below it.
/// Ports other than 443 must be named: `app.example.com:8443`.
fn domain_covers(domain: &str, authority: &str) -> bool {
    let domain = domain.trim().to_ascii_lowercase();
    match domain.trim_prefix('*') {
        "" | "." => false,
        below if below.starts_with('.') => authority
            .strip_suffix(below)
            .is_some_and(|host| !host.is_empty() && !host.starts_with('.')),
        exact => exact == authority,
    }
}

/// Percent-encodes everything but visible ASCII. `%` stays as it is.
fn encode_for_header(next: &str) -> String {
    const HEADER: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`');
    utf8_percent_encode(next, HEADER).to_string()
}

/// The page that replaces `next` in another browser; `None` if `next` is no request of an app.
fn restart_path(next: &str) -> Option<String> {
    let request = parse_authorization(next)?;
    let fields = [
        ("client_id", request.raw("client_id")),
        ("at", origin_of(request.raw("redirect_uri"))),
    ];
    let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
    Some(format!("{RESTART_PATH}?{}", encode_fields(&fields)))
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use super::*;

    fn validate(next: &str) -> Option<String> {
        static SETTINGS: LazyLock<WebSettings> = LazyLock::new(|| WebSettings {
            redirect_domains: ["app.example.com", ".example.org", "dev.example.net:8443"]
                .map(str::to_owned)
                .to_vec(),
            ..WebSettings::with_public_url("https://ok.example")
        });
        validate_redirect(next, &SETTINGS)
    }

    #[test]
    fn email_keeps_the_sign_in_of_a_shortened_page() {
        let page = "https://app.example.com/cart";
        let long = format!("{page}?{}", "a".repeat(limits::MAIL_NEXT_BYTES_MAX));
        assert_eq!(next_for_mail(&long), page);
        let [long, short] = [&long, page].map(arrival_url::sign_in_url);
        assert_eq!(next_for_mail(&long), short);
    }

    #[test]
    fn own_paths_are_allowed() {
        for next in [
            "/",
            "/home",
            "/account?x=//y",
            "/a/b%20c#part",
            "/x?u=https://e.example/",
            "/100%25",
        ] {
            assert_eq!(validate(next).as_deref(), Some(next));
        }
        assert_eq!(validate("/café").as_deref(), Some("/caf%C3%A9"));
        assert_eq!(validate("/a?b=c\\d").as_deref(), Some("/a?b=c%5Cd"));
    }

    #[test]
    fn allowed_hosts_are_allowed_by_https() {
        let targets = "https://ok.example/x https://ok.example HTTPS://OK.example/x \
            https://app.example.com/a//b?c=d#e https://app.example.com:443/ https://wiki.example.org/ \
            https://a.b.example.org/ https://dev.example.net:8443/";
        for next in targets.split(' ') {
            assert_eq!(validate(next).as_deref(), Some(next));
        }
    }

    #[test]
    fn other_targets_are_dropped() {
        let hidden_hosts = "//e.example ///e.example /\\e.example \\/e.example \\\\e.example /\t/e.example \
            /\n/e.example /\r\n/e.example \t//e.example /\u{200b}/e.example /\u{a0}/e.example /%09/e.example \
            /%2509/e.example /%5ce.example /%5Ce.example /%255ce.example /%2f/e.example /%2fe.example /%252fe.example \
            /%25252525252fe.example /%0d%0aset-cookie:x /%00 /%ff /.//e.example /x/..//e.example ..//e.example";
        let other_hosts = "https:e.example https:/e.example https:///e.example https:\\\\e.example https://e.example \
            https://ok.example@e.example/ https://ok.example:pw@e.example/ https://ok.example%40e.example/ \
            https://ok.example.e.example/ https://e.example#ok.example https://e.example?ok.example \
            https://e.example/ok.example https://e.example\\ok.example https://e.example\\@ok.example \
            https://ok.example\\.e.example https://ok.example%2ee.example https://ok.example:8443/ \
            https://ok.example./ https://ok。example/ https://оk.example/ https://ok.exa\tmple/ \
            https://xapp.example.com/ https://x.app.example.com/ https://example.org/ https://evilexample.org/ \
            https://.example.org/ https://dev.example.net/ https://";
        let other_schemes = "http://e.example http://ok.example/ http://app.example.com/ javascript:alert(1) \
            JavaScript://ok.example/%0aalert(1) data:text/html,x vbscript:x ftp://ok.example/ ://ok.example";
        let relative = [
            "",
            "home",
            "?next=/home",
            "#home",
            ".",
            " //e.example",
            "/ /e.example",
        ];
        for next in [hidden_hosts, other_hosts, other_schemes]
            .iter()
            .flat_map(|list| list.split(' '))
            .chain(relative)
        {
            assert_eq!(validate(next), None, "{next:?}");
        }
        assert_eq!(
            validate(&format!("/{}", "a".repeat(limits::LINK_BYTES_MAX))),
            None
        );
    }

    #[test]
    fn http_public_url_allows_only_its_own_origin() {
        let settings = WebSettings::with_public_url("http://localhost:3000");
        assert!(validate_redirect("http://localhost:3000/home", &settings).is_some());
        assert!(validate_redirect("http://localhost:3001/home", &settings).is_none());
        assert!(validate_redirect("https://localhost/home", &settings).is_some());
    }

    #[test]
    fn empty_domain_allows_nothing() {
        let settings = WebSettings {
            public_url: String::new(),
            redirect_domains: ["", "*", ".", "*."].map(str::to_owned).to_vec(),
            ..WebSettings::with_public_url("https://ok.example")
        };
        assert!(validate_redirect("https://e.example/", &settings).is_none());
        assert!(validate_redirect("https://e./", &settings).is_none());
    }

    #[test]
    fn allowed_target_is_a_valid_header() {
        for next in ["/\"<x>", "/ü?ö#ä"] {
            let location = validate(next).expect("validate a path on this server");
            assert!(location.bytes().all(|b| b.is_ascii_graphic()), "{location}");
        }
    }

    #[test]
    fn only_other_services_are_named() {
        let settings = WebSettings::with_public_url("https://ok.example");
        assert_eq!(
            other_service("https://wiki.example.org:8443/x", &settings),
            Some("wiki.example.org:8443")
        );
        for own in [
            "",
            "/account",
            "https://ok.example/account",
            "HTTPS://OK.example",
        ] {
            assert_eq!(other_service(own, &settings), None, "{own}");
        }
    }

    #[test]
    fn only_the_demo_has_a_home_page() {
        let site = WebSettings::with_public_url("https://ok.example");
        let demo = WebSettings::with_public_url("http://localhost:3000");
        assert_eq!(
            [&site, &demo].map(|settings| target_or_home("", settings)),
            ["/", "/home"]
        );
        assert_eq!(target_or_home("/account", &site), "/account");
    }

    #[test]
    fn next_query_encodes_its_target() {
        assert_eq!(next_query(""), "");
        assert_eq!(
            next_query("/a?b=c&d=e+f%20#g"),
            "?next=%2Fa%3Fb%3Dc%26d%3De%2Bf%2520%23g"
        );
    }
}
