//! Pages: responses of every page and form, requested over HTTP without a browser.
//!
//! This file tests what all pages share; `signing` and `account` test the forms.

mod account;
mod headers;
mod origin;
mod signing;
mod start;

use reqwest::header::{
    ACCEPT, ALLOW, CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, ETAG, IF_NONE_MATCH, LOCATION,
};
use reqwest::header::{HeaderMap, ORIGIN, SET_COOKIE};
use reqwest::{Method, Response};

use crate::harness::{PASSWORD, TestBrowser, TestNode};

const ADA: &str = "ada@example.com";
const MISSING: &str = "Please fill in all the fields.";

/// A response with its complete body.
struct PageResponse {
    status: u16,
    headers: HeaderMap,
    text: String,
}

impl PageResponse {
    async fn of(response: Response) -> Self {
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        Self {
            status,
            headers,
            text: response.text().await.expect("read the body"),
        }
    }

    fn header(&self, name: impl reqwest::header::AsHeaderName) -> &str {
        self.headers
            .get(name)
            .map_or("", |value| value.to_str().expect("read the header as text"))
    }

    /// The target of a 303 redirect.
    fn leads_to(&self) -> &str {
        assert_eq!(self.status, 303, "{}", self.text);
        self.header(LOCATION)
    }

    /// Asserts the status and that the page contains each of these texts.
    fn says(&self, status: u16, words: &[&str]) {
        assert_eq!(self.status, status, "{}", self.text);
        assert_eq!(self.header(CONTENT_TYPE), "text/html; charset=utf-8");
        for word in words {
            assert!(self.text.contains(word), "{word:?} is not in {}", self.text);
        }
    }

    fn set_cookies(&self) -> Vec<&str> {
        self.headers
            .get_all(SET_COOKIE)
            .iter()
            .map(|value| value.to_str().expect("read the header as text"))
            .collect()
    }

    /// The text of the element with this id.
    fn element(&self, id: &str) -> &str {
        let (_, rest) = self
            .text
            .split_once(&format!("id=\"{id}\">"))
            .unwrap_or_else(|| panic!("no {id}: {}", self.text));
        rest.split('<').next().expect("read the element").trim()
    }
}

/// Opens a page with the headers of a browser.
async fn look(visitor: &mut TestBrowser, path: &str) -> PageResponse {
    look_from(visitor, path, &[]).await
}

/// Opens a page with additional headers.
async fn look_from(
    visitor: &mut TestBrowser,
    path: &str,
    headers: &[(&str, &str)],
) -> PageResponse {
    ask(visitor, (Method::GET, path), headers).await
}

async fn ask(
    visitor: &mut TestBrowser,
    (method, path): (Method, &str),
    headers: &[(&str, &str)],
) -> PageResponse {
    let request = visitor
        .request(method, path)
        .header(ACCEPT, "text/html,*/*;q=0.8");
    let request = headers.iter().fold(request, |request, (name, value)| {
        request.header(*name, *value)
    });
    PageResponse::of(visitor.send(request).await).await
}

/// Submits a form with the headers of a browser.
async fn send(visitor: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> PageResponse {
    let request = visitor
        .request(Method::POST, path)
        .header(ACCEPT, "text/html,*/*;q=0.8")
        .form(fields);
    PageResponse::of(visitor.send(request).await).await
}

fn sign_up_form<'a>(email: &'a str, password: &'a str) -> [(&'a str, &'a str); 4] {
    [
        ("first_name", "Ada"),
        ("last_name", "Stout"),
        ("email", email),
        ("password", password),
    ]
}

#[tokio::test]
async fn viewing_pages_creates_no_session() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    for path in [
        "/",
        "/login",
        "/signup",
        "/register",
        "/style.css",
        "/favicon.svg",
        "/nothing",
    ] {
        assert!(
            look(&mut visitor, path).await.set_cookies().is_empty(),
            "{path}"
        );
    }
    let page = look(&mut visitor, "/").await;
    page.says(200, &["Craft Beer", "Pour another"]);
    assert_eq!(
        (page.element("signed-in-as"), page.element("beers")),
        ("Nobody", "0")
    );
    assert!(page.text.contains("no-session"));
}

#[tokio::test]
async fn pours_count_in_one_session() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let poured = send(&mut visitor, "/pour", &[]).await;
    assert_eq!(poured.leads_to(), "/");
    let cookies = poured.set_cookies();
    assert_eq!(
        cookies.len(),
        1,
        "only signed-in users get the account cookie"
    );
    assert!(
        cookies[0].starts_with("sojourn=s%3A")
            && cookies[0].ends_with("; Path=/; HttpOnly; SameSite=Lax")
    );
    let first = look(&mut visitor, "/").await;
    assert_eq!(
        (first.element("beers"), first.element("signed-in-as")),
        ("1", "Nobody")
    );
    assert!(!first.element("beer").is_empty());
    assert_eq!(send(&mut visitor, "/pour", &[]).await.leads_to(), "/");
    let second = look(&mut visitor, "/").await;
    assert_eq!(second.element("beers"), "2");
    assert_eq!(first.element("session"), second.element("session"));
}

#[tokio::test]
async fn pages_do_not_reveal_session_id() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    for path in ["/", "/home", "/account"] {
        let page = look(&mut ada, path).await;
        page.says(200, &[]);
        for (name, value) in &ada.cookies {
            let secret = value
                .trim_start_matches("s%3A")
                .split('.')
                .next()
                .expect("read the ID");
            assert!(
                !page.text.contains(secret),
                "{path} contains the value of {name}"
            );
        }
    }
}

#[tokio::test]
async fn panel_counts_down_until_session_ends() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let left = |page: &PageResponse| {
        page.element("expires-in")
            .parse::<i64>()
            .expect("parse the number")
    };
    let before = left(&look(&mut ada, "/home").await);
    assert!((3_590..=3_600).contains(&before), "{before}");
    node.pass(30);
    let after = left(&look(&mut ada, "/home").await);
    assert!(
        (before - 31..=before - 29).contains(&after),
        "{before}, then {after}"
    );
    node.pass(2 * 3_600);
    assert_eq!(
        look(&mut ada, "/home").await.leads_to(),
        "/login?next=%2Fhome"
    );
    assert_eq!(look(&mut ada, "/").await.element("signed-in-as"), "Nobody");
}

#[tokio::test]
async fn pages_have_security_headers() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    for path in [
        "/",
        "/login",
        "/signup",
        "/home",
        "/account",
        "/nothing",
        "/link/nothing",
        "/style.css",
    ] {
        let page = look(&mut ada, path).await;
        let policy = page.header("content-security-policy");
        assert!(
            policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"),
            "{path}: {policy}"
        );
        assert!(
            !policy.contains("unsafe") && policy.contains("script-src 'self'"),
            "{path}: {policy}"
        );
        assert_eq!(page.header("x-content-type-options"), "nosniff", "{path}");
        assert_eq!(page.header("referrer-policy"), "same-origin", "{path}");
        let opener_policy = if matches!(path, "/login" | "/signup") {
            ""
        } else {
            "same-origin"
        };
        assert_eq!(
            page.header("cross-origin-opener-policy"),
            opener_policy,
            "{path}"
        );
        if path != "/style.css" {
            assert_eq!(page.header(CACHE_CONTROL), "no-store", "{path}");
        }
    }
}

#[tokio::test]
async fn head_matches_get_without_body() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    for path in [
        "/",
        "/login",
        "/home",
        "/account",
        "/style.css",
        "/favicon.svg",
        "/nothing",
    ] {
        let get = look(&mut ada, path).await;
        let head = ask(&mut ada, (Method::HEAD, path), &[]).await;
        assert_eq!(
            (head.status, head.text.as_str()),
            (get.status, ""),
            "{path}"
        );
        for name in [CONTENT_TYPE, CONTENT_LENGTH, CACHE_CONTROL, LOCATION, ETAG] {
            assert_eq!(head.header(&name), get.header(&name), "{path}: {name}");
        }
    }
}

#[tokio::test]
async fn style_sheet_is_cached_by_version() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    let page = look(&mut visitor, "/").await;
    let path = page
        .text
        .split('"')
        .find(|part| part.starts_with("/style.css?v="))
        .expect("find the style sheet")
        .to_owned();
    let style = look(&mut visitor, &path).await;
    assert_eq!(
        (style.status, style.header(CONTENT_TYPE)),
        (200, "text/css; charset=utf-8")
    );
    assert_eq!(style.header(CACHE_CONTROL), "public, max-age=31536000");
    let tag = style.header(ETAG).to_owned();
    assert!(
        tag.len() > 8 && path.contains(tag.trim_matches('"')),
        "{path} and {tag}"
    );
    let again = look_from(&mut visitor, &path, &[(IF_NONE_MATCH.as_str(), &tag)]).await;
    assert_eq!(
        (again.status, again.text.as_str(), again.header(ETAG)),
        (304, "", tag.as_str())
    );
    let other = look_from(
        &mut visitor,
        &path,
        &[(IF_NONE_MATCH.as_str(), "\"older\"")],
    )
    .await;
    assert_eq!(other.status, 200);
    for path in ["/style.css", "/style.css?v=other", "/favicon.svg"] {
        assert_eq!(
            look(&mut visitor, path).await.header(CACHE_CONTROL),
            "public, max-age=60",
            "{path}"
        );
    }
}

#[tokio::test]
async fn forms_from_other_sites_change_nothing() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let foreign: [(&str, &str); 4] = [
        ("sec-fetch-site", "cross-site"),
        ("sec-fetch-site", "same-site"),
        (ORIGIN.as_str(), "null"),
        (ORIGIN.as_str(), "https://evil.example"),
    ];
    for path in [
        "/pour",
        "/login",
        "/signup",
        "/logout",
        "/account/profile",
        "/account/sessions/end-others",
    ] {
        for (name, value) in foreign {
            let request = ada
                .request(Method::POST, path)
                .header(ACCEPT, "text/html")
                .header(name, value);
            let page = PageResponse::of(
                ada.send(request.form(&[("first_name", "Eve"), ("last_name", "E")]))
                    .await,
            )
            .await;
            page.says(403, &["Not allowed"]);
        }
    }
    assert!(ada.is_signed_in().await);
    let home = look(&mut ada, "/home").await;
    assert_eq!(home.element("name"), "Ada Stout");
    assert_eq!(look(&mut ada, "/").await.element("beers"), "0");
}

#[tokio::test]
async fn invalid_requests_get_error_pages() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    look(&mut visitor, "/nothing")
        .await
        .says(404, &["There is no page at this URL."]);
    let put = ask(&mut visitor, (Method::PUT, "/login"), &[]).await;
    put.says(405, &[]);
    assert_eq!(put.header(ALLOW), "GET, HEAD, OPTIONS, POST");
    let poured = look(&mut visitor, "/pour").await;
    poured.says(405, &[]);
    assert_eq!(poured.header(ALLOW), "OPTIONS, POST");
    let form = |body: String| {
        visitor
            .request(Method::POST, "/login")
            .header(ACCEPT, "text/html")
            .body(body)
    };
    let plain = PageResponse::of(
        form("email=a".to_owned())
            .header(CONTENT_TYPE, "text/plain")
            .send()
            .await
            .expect("send the request"),
    )
    .await;
    plain.says(415, &[]);
    let urlencoded = "application/x-www-form-urlencoded";
    let bodies = [
        (
            "email=a&email=b&password=c".to_owned(),
            400,
            "is sent more than once",
        ),
        ("email=%ff&password=c".to_owned(), 400, "not in UTF-8"),
        ("email=a%00b&password=c".to_owned(), 400, "NUL"),
        (
            format!("email=a&password={}", "x".repeat(70_000)),
            413,
            "64 KiB",
        ),
    ];
    for (body, status, text) in bodies {
        let sent = form(body)
            .header(CONTENT_TYPE, urlencoded)
            .send()
            .await
            .expect("send the request");
        PageResponse::of(sent).await.says(status, &[text]);
    }
    let missing = visitor.get("/nothing").await;
    assert_eq!(
        missing.headers()[CONTENT_TYPE],
        "application/problem+json",
        "programs receive a problem document"
    );
}

#[tokio::test]
async fn hostile_names_are_escaped_on_every_page() {
    let node = TestNode::start().await;
    let mut mallory = node.visitor();
    let name = "<script>alert(1)</script>\"'{{7*7}}";
    let fields = [
        ("first_name", name),
        ("last_name", name),
        ("email", ADA),
        ("password", PASSWORD),
    ];
    assert_eq!(
        send(&mut mallory, "/signup", &fields).await.leads_to(),
        "/home"
    );
    for path in ["/", "/home", "/account"] {
        let page = look(&mut mallory, path).await;
        page.says(200, &["&lt;script&gt;alert(1)"]);
        assert!(
            !page.text.contains("<script>") && !page.text.contains("49}"),
            "{path}"
        );
    }
}
