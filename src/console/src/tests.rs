//! Tests of all pages, including those of `sojourn-web`: shown by their handlers with ordinary and
//! hostile text, and checked like a browser would.

use std::collections::HashSet;

use hyper::{Method, StatusCode};
use regex_lite::Regex;
use sojourn_web::authz::denied_page;
use sojourn_web::layout::assets;
use sojourn_web::test_browser::{context, language, text};
use sojourn_web::test_pages::{DEMO_STYLESHEET, continues_after_step_up};
use sojourn_web::{ProblemDetails, WebSettings};

use album::{pages, with_console};

mod account_pages;
mod admin_pages;
mod agent_pages;
mod album;
mod app_pages;
mod detail_pages;
mod device_pages;
mod form_stamps;
mod guest_pages;
mod key_pages;
mod settings_pages;

/// Text that breaks out of an element, of a quoted attribute and of a comment.
const HOSTILE: &str = "\"'><img src=x onerror=alert(1)><!-- {{ 7*7 }} </textarea>&amp;";
/// The tags of a page.
fn tags(html: &str) -> Vec<String> {
    let tag =
        Regex::new(r#"<[a-zA-Z!/](?:[^"'<>]|"[^"]*"|'[^']*')*>"#).expect("compile the pattern");
    tag.find_iter(html).map(|m| m.as_str().to_owned()).collect()
}

fn name_of(tag: &str) -> &str {
    let name = tag.trim_start_matches(['<', '/']);
    &name[..name
        .find(|c: char| !c.is_ascii_alphanumeric() && c != '!')
        .unwrap_or(name.len())]
}

fn is_console(html: &str) -> bool {
    html.contains("<body class=\"admin\">")
}

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let rest = &tag[tag.find(&format!(" {name}=\""))? + name.len() + 3..];
    rest.split('"').next()
}

#[test]
fn hostile_text_is_escaped() {
    for (name, html) in pages(HOSTILE) {
        assert!(
            !html.contains("<img src=x"),
            "{name}: the text created an element"
        );
        assert!(!html.contains("<!-- "), "{name}: the text opened a comment");
        assert!(
            !html.contains(" 49 "),
            "{name}: an expression was evaluated"
        );
        assert!(
            !html.contains("</textarea>&amp;"),
            "{name}: an element was closed"
        );
    }
    let pages = pages(HOSTILE);
    let (_, landing) = pages
        .iter()
        .find(|(name, _)| name == "landing-of-app")
        .expect("find the page");
    assert!(
        landing.contains("&lt;img src=x onerror=alert(1)&gt;"),
        "the text must be shown as entered"
    );
}

#[test]
fn pages_comply_with_content_security_policy() {
    let inline_code =
        Regex::new(r#"(?i)\s(on[a-z]+|style|srcdoc)\s*="#).expect("compile the pattern");
    for (name, html) in pages(HOSTILE) {
        for tag in tags(&html) {
            assert!(
                !inline_code.is_match(&strip_values(&tag)),
                "{name}: inline in {tag}"
            );
            let is_own_script =
                tag.starts_with("<script type=\"module\" src=\"/app.js?v=") || tag == "</script>";
            let is_forbidden =
                ["script", "style", "iframe", "object", "base"].contains(&name_of(&tag));
            assert!(!is_forbidden || is_own_script, "{name}: {tag}");
            for attribute_name in ["href", "src", "action", "xlink:href"] {
                let Some(target) = attribute(&tag, attribute_name) else {
                    continue;
                };
                let target = target.replace("&#x2f;", "/");
                // opens an authenticator app
                let is_app = attribute_name == "href" && target.starts_with("otpauth:");
                let is_own = target.starts_with('#')
                    || (target.starts_with('/') && !target.starts_with("//"));
                let is_shared = attribute_name == "href" && is_shared_page(&target);
                assert!(
                    is_own || is_app || is_shared || is_answer_for_app(&tag),
                    "{name}: {tag}"
                );
            }
        }
    }
}

/// Whether a link leads to the service that a guest link opens.
fn is_shared_page(target: &str) -> bool {
    target.starts_with("https://photos.example.com/")
}

/// Whether this is the one form that leaves the site; its page has a policy of its own.
fn is_answer_for_app(tag: &str) -> bool {
    tag.starts_with("<form ") && tag.ends_with(" data-send>")
}

/// A tag without the values of its attributes.
fn strip_values(tag: &str) -> String {
    Regex::new(r#""[^"]*""#)
        .expect("compile the pattern")
        .replace_all(tag, "\"\"")
        .into_owned()
}

#[test]
fn elements_are_closed_in_order() {
    let void = ["!doctype", "meta", "link", "input", "br", "img", "source"];
    for (name, html) in pages(HOSTILE) {
        let mut open: Vec<String> = Vec::new();
        for tag in tags(&html) {
            let element = name_of(&tag).to_ascii_lowercase();
            if tag.starts_with("</") {
                assert_eq!(
                    open.pop().as_deref(),
                    Some(element.as_str()),
                    "{name}: {tag}"
                );
            } else if !void.contains(&element.as_str()) && !tag.ends_with("/>") {
                open.push(element);
            }
        }
        assert!(open.is_empty(), "{name}: never closed: {open:?}");
    }
}

#[test]
fn ids_are_unique_and_references_find_them() {
    for (name, html) in pages("plain") {
        let tags = tags(&html);
        let ids: Vec<&str> = tags.iter().filter_map(|tag| attribute(tag, "id")).collect();
        let unique: HashSet<&str> = ids.iter().copied().collect();
        assert_eq!(ids.len(), unique.len(), "{name}: doubled ids in {ids:?}");
        for tag in &tags {
            for by in ["for", "aria-describedby", "aria-labelledby"] {
                let Some(expected) = attribute(tag, by) else {
                    continue;
                };
                assert!(!expected.is_empty(), "{name}: empty {by} in {tag}");
                for id in expected.split(' ') {
                    assert!(
                        unique.contains(id),
                        "{name}: {by} in {tag} names {id:?}, which is not there"
                    );
                }
            }
        }
    }
}

#[test]
fn visible_fields_have_label_and_autocomplete() {
    for (name, html) in pages("plain") {
        let tags = tags(&html);
        let labelled: HashSet<&str> = tags
            .iter()
            .filter_map(|tag| attribute(tag, "for"))
            .collect();
        for tag in tags.iter().filter(|tag| name_of(tag) == "input") {
            let kind = attribute(tag, "type").expect("find the type attribute");
            // a browser knows neither a search term, nor attributes, nor the code of a device, nor what admins
            // enter about others
            let is_unknown = kind == "search"
                || tag.contains("id=\"details-")
                || tag.contains("id=\"link-uses")
                || tag.contains("id=\"device-code")
                || name.starts_with("admin-");
            let fills = attribute(tag, "autocomplete") != Some("off") || is_unknown;
            assert!(!tag.contains("onpaste") && fills, "{name}: {tag}");
            if kind == "hidden" || tag.contains("aria-hidden") {
                continue;
            }
            // the console's labels enclose their fields; axe-core checks them
            if is_console(&html) {
                continue;
            }
            let id = attribute(tag, "id").expect("find the id attribute");
            assert!(labelled.contains(id), "{name}: no label for {id}");
            if kind != "checkbox" {
                assert!(
                    attribute(tag, "autocomplete").is_some_and(|a| !a.is_empty()),
                    "{name}: {tag}"
                );
            }
        }
    }
}

/// The input with this name on one of the pages.
fn find_input(pages: &[(String, String)], page: &str, field: &str) -> String {
    let (_, html) = pages
        .iter()
        .find(|(name, _)| name == page)
        .expect("find the page");
    tags(html)
        .into_iter()
        .find(|tag| attribute(tag, "name") == Some(field))
        .expect("find the field")
}

#[test]
fn password_managers_find_their_fields() {
    let pages = pages("plain");
    for (page, fields) in [
        (
            "signin-failed",
            &[
                ("email", "username webauthn"),
                ("password", "current-password"),
            ][..],
        ),
        (
            "signup",
            &[("email", "username"), ("password", "new-password")],
        ),
        (
            "security",
            &[
                ("username", "username"),
                ("current", "current-password"),
                ("new", "new-password"),
            ],
        ),
        (
            "confirm",
            &[("username", "username"), ("password", "current-password")],
        ),
        (
            "link-admin",
            &[("email", "username"), ("password", "new-password")],
        ),
        (
            "link-member",
            &[("email", "username"), ("password", "current-password")],
        ),
        (
            "link-password",
            &[("username", "username"), ("password", "new-password")],
        ),
    ] {
        for &(field, autocomplete) in fields {
            let tag = find_input(&pages, page, field);
            assert_eq!(
                attribute(&tag, "autocomplete"),
                Some(autocomplete),
                "{page}"
            );
            let secret = autocomplete.ends_with("password");
            assert_eq!(
                attribute(&tag, "type") == Some("password"),
                secret,
                "{page}: {tag}"
            );
            assert!(
                !secret || attribute(&tag, "value").is_none(),
                "{page}: a password came back"
            );
        }
    }
}

#[test]
fn error_is_linked_to_its_field() {
    let pages = pages("plain");
    let tag = find_input(&pages, "signup-password", "password");
    assert_eq!(attribute(&tag, "aria-invalid"), Some("true"));
    assert_eq!(
        attribute(&tag, "aria-describedby"),
        Some("signup-password-error signup-password-hint")
    );
    let tag = find_input(&pages, "security-blank", "new");
    assert_eq!(
        attribute(&tag, "aria-describedby"),
        Some("password-rules password-alert")
    );
}

#[test]
fn account_without_any_proof_gets_a_link() {
    for (name, html) in pages("plain")
        .iter()
        .filter(|(name, _)| name.starts_with("confirm"))
    {
        let is_without_authentication = name == "confirm-nothing";
        assert_eq!(
            html.contains("for a link to set one"),
            is_without_authentication,
            "{name}"
        );
    }
}

#[test]
fn pages_for_members_have_a_sign_out_form() {
    for (name, html) in pages("plain")
        .iter()
        .filter(|(_, html)| html.contains("href=\"/account\""))
    {
        let posts = tags(html).iter().any(|t| {
            attribute(t, "action") == Some("/logout") && attribute(t, "method") == Some("post")
        });
        assert!(posts, "{name}");
    }
}

#[test]
fn pages_have_one_main_and_one_heading() {
    for (name, html) in pages("plain") {
        for element in ["main", "h1", "header", "footer", "title"] {
            // the console's panels have their own
            if is_console(&html) && ["header", "footer"].contains(&element) {
                continue;
            }
            let count = tags(&html)
                .iter()
                .filter(|t| !t.starts_with("</") && name_of(t) == element)
                .count();
            let expected = if element == "title" && html.contains("mat-title") {
                2
            } else {
                1
            };
            // the bars of a chart have tooltips
            let in_links = html
                .matches(&format!("tabindex=\"-1\"><{element}>"))
                .count();
            let tooltips = in_links + html.matches(&format!("<a><{element}>")).count();
            assert_eq!(count - tooltips, expected, "{name}: {element}");
        }
    }
}

#[test]
fn pages_have_at_most_one_main_action() {
    for (name, html) in pages("plain") {
        let count = html.matches("class=\"button main").count();
        assert!(count <= 1, "{name} has {count}");
    }
}

#[test]
fn rejected_token_form_keeps_the_choices() {
    let pages = pages("plain");
    let is_checked = |field| find_input(&pages, "tokens-wrong", field).contains(" checked");
    assert!(is_checked("scope_sessions") && !is_checked("scope_profile"));
}

#[test]
fn stylesheet_names_no_left_or_right() {
    let side = Regex::new(r"[\s{;-](left|right)(-[a-z]+)*\s*[:;]|(margin|padding):( [^\s;]+){4};")
        .expect("compile the pattern");
    for stylesheet in [assets::STYLESHEET, DEMO_STYLESHEET] {
        let mut rules = stylesheet.lines();
        let found = rules.find(|rule| side.is_match(rule));
        assert_eq!(found, None, "use inline-start and inline-end");
    }
}

#[test]
fn links_and_forms_have_a_route() {
    let routes = [sojourn_web::routes(), crate::routes()].concat();
    let has_route = |method: &Method, target: &str| {
        let path = target.split(['?', '#']).next().unwrap_or(target);
        let parts: Vec<&str> = path.split('/').collect();
        routes
            .iter()
            .filter(|route| route.method == *method)
            .any(|route| {
                let expected: Vec<&str> = route.path.split('/').collect();
                expected.len() == parts.len()
                    && expected
                        .iter()
                        .zip(&parts)
                        .all(|(w, p)| w.starts_with('{') || w == p)
            })
    };
    for (name, html) in pages("plain") {
        for tag in tags(&html) {
            if let Some(target) =
                attribute(&tag, "action").map(|target| target.replace("&#x2f;", "/"))
            {
                let method = if tag.contains("role=\"search\"")
                    || is_console(&html) && tag.contains("method=\"get\"")
                {
                    Method::GET
                } else {
                    Method::POST
                };
                let method_attribute = attribute(&tag, "method").map(str::to_uppercase);
                assert_eq!(
                    method_attribute.as_deref(),
                    Some(method.as_str()),
                    "{name}: {tag}"
                );
                let is_served = has_route(&method, &target) || is_answer_for_app(&tag);
                assert!(is_served, "{name}: no route for {tag}");
            }
            let href = attribute(&tag, "href").map(|target| target.replace("&#x2f;", "/"));
            if let Some(target) = href.filter(|target| {
                !target.starts_with('#')
                    && !target.starts_with("otpauth:")
                    && !is_shared_page(target)
            }) {
                assert!(
                    has_route(&Method::GET, &target),
                    "{name}: no route for {tag}"
                );
            }
        }
    }
}

/// Writes every page to files that a browser can open. Checks nothing.
#[test]
#[ignore = "writes all pages to target/pages for review (not a test)"]
fn write_pages_for_review() {
    let dir = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/pages");
    std::fs::create_dir_all(&dir).expect("create the directory");
    let assets = [
        ("style.css", assets::STYLESHEET),
        ("admin.css", crate::layout::STYLESHEET),
        ("app.js", assets::SCRIPT),
        ("favicon.svg", assets::FAVICON),
    ];
    for (name, content) in assets.into_iter().chain([("demo.css", DEMO_STYLESHEET)]) {
        std::fs::write(dir.join(name), content).expect("write the asset");
    }
    let versioned = Regex::new(r#""/([a-z]+\.[a-z]+)\?v=[^"]*""#).expect("compile the pattern");
    for (name, html) in pages("Ada") {
        let html = versioned.replace_all(&html, "\"$1\"");
        std::fs::write(dir.join(format!("{name}.html")), html.as_ref()).expect("write the page");
    }
    for (name, page) in [
        (
            "waits",
            denied_page::waiting_for_approval(denied_page::Refused {
                email: Some("ada@example.com"),
                app: Some("Wiki"),
                next: "",
            }),
        ),
        (
            "forbidden",
            denied_page::forbidden(denied_page::Refused::default()),
        ),
        ("cookies", denied_page::cookies_missing("shop.example.org")),
        ("proxy", denied_page::proxy_drops_answer("shop.example.org")),
    ] {
        let response = denied_page::denied_response(
            &WebSettings::with_public_url("http://localhost:3000"),
            language(),
            &page,
        );
        std::fs::write(dir.join(format!("refused-{name}.html")), text(&response))
            .expect("write the page");
    }
    let down = sojourn_base::text::text!("proxy-upstream-down", app = "Wiki");
    let response = denied_page::problem_response(
        &WebSettings::with_public_url("http://localhost:3000"),
        language(),
        &ProblemDetails::new(StatusCode::BAD_GATEWAY, down),
    );
    std::fs::write(dir.join("upstream-down.html"), text(&response)).expect("write the page");
}

#[tokio::test]
async fn only_account_and_admin_forms_continue() {
    let context = with_console(context());
    let continues = |path| continues_after_step_up(&context, path);
    for path in [
        "/account/email",
        "/account/tokens/x/end",
        "/admin/users/disable",
    ] {
        assert!(continues(path), "{path}");
    }
    for path in [
        "/",
        "/login",
        "/logout",
        "/pour",
        "/account/confirm",
        "/account/confirm/x",
        "/api/v1/tokens",
    ] {
        assert!(!continues(path), "{path}");
    }
}
