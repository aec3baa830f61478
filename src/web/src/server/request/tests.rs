//! Tests of requests.

use hyper::header::HeaderValue;
use serde::Deserialize;

use super::*;
use crate::test_browser::{plain, with};

fn posted(media: &str, body: &'static str) -> Request {
    Request {
        body: Bytes::from_static(body.as_bytes()),
        ..with(plain(), header::CONTENT_TYPE, media)
    }
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
struct Body {
    email: String,
    password: String,
    remember: bool,
}

fn parse_error(request: &Request) -> String {
    match request.parse_body::<Body>() {
        Err(Error::BadRequest(message)) => sojourn_languages::english(&message),
        other => panic!("{other:?}"),
    }
}

#[test]
fn form_and_json_give_the_same_body() {
    let form = posted(
        "application/x-www-form-urlencoded",
        "email=a%40b&password=x&remember=on",
    );
    let json = posted(
        "application/json; charset=UTF-8",
        r#"{"email":"a@b","password":"x","remember":true,"z":[]}"#,
    );
    assert_eq!(
        form.parse_body::<Body>().unwrap(),
        json.parse_body::<Body>().unwrap()
    );
    assert!(form.parse_body::<Body>().unwrap().remember);
}

#[test]
fn absent_and_null_are_empty() {
    let body: Body = posted("application/json", r#"{"email":null}"#)
        .parse_body()
        .unwrap();
    assert_eq!(body, Body::default());
}

#[test]
fn wrong_type_is_refused_by_field_name() {
    for bad in [
        r#"{"email":"a","password":5}"#,
        r#"{"password":["x"]}"#,
        r#"{"password":{"a":1}}"#,
    ] {
        assert_eq!(
            parse_error(&posted("application/json", bad)),
            "The field `password` has the wrong type."
        );
    }
    let checkbox = posted("application/json", r#"{"remember":"on"}"#);
    assert_eq!(
        parse_error(&checkbox),
        "The field `remember` has the wrong type."
    );
}

#[test]
fn nul_is_allowed_only_in_passwords() {
    let email = posted("application/json", r#"{"email":"a\u0000"}"#);
    assert_eq!(
        parse_error(&email),
        "The field `email` contains a NUL character."
    );
    let body: Body = posted("application/json", r#"{"password":"a\u0000"}"#)
        .parse_body()
        .unwrap();
    assert_eq!(body.password, "a\0");
}

#[test]
fn media_type_requires_known_type_and_utf8() {
    let media = |value| with(plain(), header::CONTENT_TYPE, value).media_type();
    assert_eq!(media("Application/JSON;charset=\"utf-8\""), MediaType::Json);
    assert_eq!(media("application/merge-patch+json"), MediaType::MergePatch);
    assert_eq!(media("application/x-www-form-urlencoded"), MediaType::Form);
    for other in [
        "text/plain",
        "application/json; charset=utf-16",
        "multipart/form-data; boundary=x",
        "",
        "json",
    ] {
        assert_eq!(media(other), MediaType::Other, "{other}");
    }
    let doubled = with(
        with(plain(), header::CONTENT_TYPE, "text/plain"),
        header::CONTENT_TYPE,
        "application/json",
    );
    assert_eq!(doubled.media_type(), MediaType::Other);
}

#[test]
fn page_is_sent_only_if_accept_names_html() {
    let wants = |value| with(plain(), header::ACCEPT, value).wants_html();
    assert!(wants("text/html,application/xhtml+xml,*/*;q=0.8"));
    assert!(wants("application/json, Text/HTML;q=0.1"));
    assert!(
        !wants("*/*")
            && !wants("text/html;q=0")
            && !wants("application/json")
            && !plain().wants_html()
    );
}

#[test]
fn cookies_are_found_in_order_among_others() {
    let settings = WebSettings::with_public_url("http://localhost");
    let mut request = with(
        plain(),
        header::COOKIE,
        "a=b; sojourn=one;sojourn-own=x; xsojourn=no; sojourn=two",
    );
    request.headers.append(
        header::COOKIE,
        HeaderValue::from_bytes(b"bad=\xff\xfe; sojourn=three").unwrap(),
    );
    let cookies = request.cookies(&settings);
    assert_eq!(cookies.session[..], ["one", "two", "three"]);
    assert_eq!(cookies.account[..], ["x"]);
}

#[test]
fn cookie_header_is_parsed_like_express() {
    let settings = WebSettings::with_public_url("http://localhost");
    let all = |header: &str| {
        let request = with(plain(), header::COOKIE, header);
        request
            .cookies(&settings)
            .session
            .iter()
            .map(|value| (*value).to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(all("a=1; sojourn=2; b=3"), ["2"]);
    assert_eq!(all("sojourn=1;sojourn=2"), ["1", "2"]);
    assert_eq!(all("  sojourn =\t 1 \t; y=2"), ["1"]);
    assert_eq!(all("sojourn=\"1\""), ["1"]);
    assert_eq!(all("sojourn=\"1"), ["\"1"]);
    assert_eq!(all("sojourn=\"\""), [""]);
    assert_eq!(all("sojourn=a=b"), ["a=b"]);
    assert_eq!(all("sojourn="), [""]);
    assert_eq!(
        all("sojourn; Sojourn=1; sojournx=1; =1; ;;"),
        Vec::<String>::new()
    );
    assert_eq!(all(""), Vec::<String>::new());
}

#[test]
fn user_agent_is_truncated_and_printable() {
    let long = format!("curl\t{}", "x".repeat(5_000));
    let settings = WebSettings::with_public_url("http://localhost:3000");
    let client = with(plain(), header::USER_AGENT, &long).client(&settings);
    assert!(
        client.user_agent.starts_with("curlx") && client.user_agent.len() == USER_AGENT_CHARS_MAX
    );
    assert_eq!(plain().client(&settings).user_agent, "");
}

fn ip(text: &str) -> IpAddr {
    text.parse().unwrap()
}

fn client_of(peer: &str, lines: &[&str], trusted: &[&str]) -> IpAddr {
    let mut headers = HeaderMap::new();
    for line in lines {
        headers.append(
            FORWARDED_FOR,
            HeaderValue::from_bytes(line.as_bytes()).unwrap(),
        );
    }
    let trusted: Vec<IpNet> = trusted.iter().map(|net| net.parse().unwrap()).collect();
    client_address(ip(peer), &headers, &trusted)
}

#[test]
fn rightmost_untrusted_address_is_the_client() {
    let nets = &["10.0.0.0/8", "::1/128"][..];
    for (peer, lines, trusted, client) in [
        ("10.0.0.1", &["1.2.3.4"][..], &[][..], "10.0.0.1"),
        ("8.8.8.8", &["1.2.3.4"], nets, "8.8.8.8"),
        ("10.0.0.1", &["6.6.6.6, 1.2.3.4, 10.0.0.2"], nets, "1.2.3.4"),
        (
            "10.0.0.1",
            &["6.6.6.6", "1.2.3.4", "10.0.0.2, 10.0.0.3"],
            nets,
            "1.2.3.4",
        ),
        ("10.0.0.1", &["10.0.0.9, 10.0.0.2"], nets, "10.0.0.9"),
        ("10.0.0.1", &[], nets, "10.0.0.1"),
        // entries left of the client are ignored
        ("10.0.0.1", &["garbage, 1.2.3.4"], nets, "1.2.3.4"),
        ("::1", &["[2001:db8::1]:443"], nets, "2001:db8::1"),
        ("::1", &["[2001:db8::1]"], nets, "2001:db8::1"),
        ("::ffff:10.0.0.1", &["1.2.3.4:5678"], nets, "1.2.3.4"),
        ("::ffff:8.8.8.8", &["1.2.3.4"], nets, "8.8.8.8"),
    ] {
        assert_eq!(
            client_of(peer, lines, trusted),
            ip(client),
            "{peer} {lines:?}"
        );
    }
    // an invalid or overlong header falls back to the peer's address
    let long = vec!["10.0.0.2"; 1_000].join(",");
    for bad in [
        "a",
        "",
        "1.2.3.4,",
        "1.2.3.4, unknown",
        "1.2.3.256",
        "\u{fc}",
        "1.2.3.4:x",
        "for=1.2.3.4",
        &long,
    ] {
        assert_eq!(client_of("10.0.0.1", &[bad], nets), ip("10.0.0.1"), "{bad}");
    }
}

#[test]
fn only_private_addresses_are_reported_as_untrusted_proxies() {
    let is_reported = |peer: &str, public_url: &str| {
        let request = Request {
            peer_address: ip(peer),
            ..with(plain(), FORWARDED_FOR, "1.2.3.4")
        };
        find_untrusted_proxy(&request, &WebSettings::with_public_url(public_url)).is_some()
    };
    for private in [
        "127.0.0.1",
        "10.1.2.3",
        "172.17.0.1",
        "192.168.1.1",
        "::1",
        "fd00::1",
    ] {
        assert!(is_reported(private, "https://id.example.com"), "{private}");
        for local in ["http://localhost:3000", "http://127.0.0.1:3000"] {
            assert!(!is_reported(private, local), "{private}");
        }
    }
    assert!(is_reported("127.0.0.1", "https://localhost.example.com"));
    assert!(
        !is_reported("203.0.113.9", "https://id.example.com"),
        "a public address may only claim to be a proxy"
    );
    let settings = WebSettings::with_public_url("https://id.example.com");
    assert!(
        find_untrusted_proxy(&plain(), &settings).is_none(),
        "the request names no other client"
    );
    let trusted = WebSettings {
        trusted_proxies: vec!["127.0.0.1/32".parse().unwrap()],
        ..settings
    };
    assert!(find_untrusted_proxy(&with(plain(), FORWARDED_FOR, "1.2.3.4"), &trusted).is_none());
}

#[test]
fn https_is_accepted_only_from_trusted_proxies() {
    let nets: Vec<IpNet> = vec!["10.0.0.0/8".parse().unwrap()];
    let mut headers = HeaderMap::new();
    headers.append(FORWARDED_PROTO, HeaderValue::from_static("http, HTTPS"));
    assert!(is_https(ip("10.0.0.1"), &headers, &nets));
    assert!(!is_https(ip("10.0.0.1"), &headers, &[]));
    headers.append(FORWARDED_PROTO, HeaderValue::from_static("http"));
    assert!(!is_https(ip("10.0.0.1"), &headers, &nets));
}

fn is_allowed(headers: &[(HeaderName, &str)]) -> bool {
    let request = with(plain(), header::HOST, "127.0.0.1:3000");
    let request = headers
        .iter()
        .fold(request, |r, (name, value)| with(r, name.clone(), value));
    !is_cross_site(
        &request,
        &WebSettings::with_public_url("https://login.example.com"),
    )
}

#[test]
fn own_pages_and_programs_pass() {
    assert!(is_allowed(&[]));
    assert!(is_allowed(&[
        (FETCH_SITE, "same-origin"),
        (header::ORIGIN, "https://login.example.com")
    ]));
    assert!(is_allowed(&[(header::ORIGIN, "http://127.0.0.1:3000")]));
    assert!(is_allowed(&[(FETCH_SITE, "none")]));
}

#[test]
fn other_sites_and_origins_are_refused() {
    for site in [
        "cross-site",
        "same-site",
        "",
        "SAME-ORIGIN",
        "same-origin, none",
    ] {
        assert!(!is_allowed(&[(FETCH_SITE, site)]), "{site}");
    }
    assert!(!is_allowed(&[
        (FETCH_SITE, "same-origin"),
        (FETCH_SITE, "cross-site")
    ]));
    let hidden = (header::ORIGIN, "null");
    assert!(is_allowed(&[hidden.clone(), (FETCH_SITE, "same-origin")]));
    assert!(!is_allowed(std::slice::from_ref(&hidden)));
    for site in ["none", "same-site", "cross-site"] {
        assert!(!is_allowed(&[hidden.clone(), (FETCH_SITE, site)]), "{site}");
    }
    let origins = "https://evil.example https://login.example.com.evil.example \
        https://login.example.com:8443 http://login.example.com https://127.0.0.1:3000 http://127.0.0.1 http://";
    for origin in origins.split(' ').chain([""]) {
        assert!(!is_allowed(&[(header::ORIGIN, origin)]), "{origin}");
        assert!(
            !is_allowed(&[(FETCH_SITE, "same-origin"), (header::ORIGIN, origin)]),
            "{origin}"
        );
    }
    let ours = (header::ORIGIN, "https://login.example.com");
    assert!(!is_allowed(&[ours.clone(), ours.clone()]));
    assert!(!is_allowed(&[ours, (FETCH_SITE, "cross-site")]));
}

#[test]
fn wrong_public_url_is_distinguished_from_another_site() {
    let is_mismatch = |headers: &[(HeaderName, &str)]| {
        let request = with(plain(), header::HOST, "beer.example");
        is_public_url_mismatch(
            &headers
                .iter()
                .fold(request, |r, (name, value)| with(r, name.clone(), value)),
        )
    };
    assert!(is_mismatch(&[(header::ORIGIN, "https://beer.example")]));
    assert!(is_mismatch(&[
        (FETCH_SITE, "same-origin"),
        (header::ORIGIN, "https://other.example")
    ]));
    assert!(!is_mismatch(&[
        (FETCH_SITE, "cross-site"),
        (header::ORIGIN, "https://beer.example")
    ]));
    assert!(!is_mismatch(&[
        (FETCH_SITE, "same-site"),
        (header::ORIGIN, "https://beer.example")
    ]));
    for origin in [
        "https://evil.example",
        "null",
        "",
        "https://",
        "https://beer.example:8443",
    ] {
        assert!(!is_mismatch(&[(header::ORIGIN, origin)]), "{origin}");
    }
    assert!(!is_mismatch(&[]));
}
