//! Album: every page, as its handler answers a browser, for tests of what all pages share.
//!
//! Browsers sign up, make mistakes and open links. Wherever people or operators may enter text, they
//! enter the same one.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::{Arc, LazyLock};

use hyper::{StatusCode, header};
use parking_lot::Mutex;
use regex_lite::Regex;
use sojourn_base::config::Config;
use sojourn_certificates::Certificates;
use sojourn_control::protocol::{
    ClusterFinding, ClusterReport, UpstreamOnNode, UpstreamReport, UpstreamState,
};
use sojourn_web::layout::{Reader, error_page};
use sojourn_web::test_browser::{ORIGIN, language, text};
use sojourn_web::{HttpResponse, ProblemDetails, WebContext, WebSettings};

use super::{
    account_pages, admin_pages, agent_pages, app_pages, detail_pages, device_pages, guest_pages,
    key_pages, settings_pages,
};
use crate::{ClusterOverview, attach};

/// Pages, each with the name under which tests find it.
type NamedPages = Vec<(String, String)>;

/// All pages, with `entered` as the text that people enter.
pub(super) fn pages(entered: &'static str) -> NamedPages {
    static ALBUMS: LazyLock<Mutex<HashMap<&'static str, NamedPages>>> =
        LazyLock::new(Mutex::default);
    let mut albums = ALBUMS.lock();
    albums
        .entry(entered)
        .or_insert_with(|| open_all(entered))
        .clone()
}

fn open_all(entered: &str) -> NamedPages {
    let mut album = Album::default();
    let runtime = tokio::runtime::Runtime::new().expect("start a runtime");
    runtime.block_on(async {
        guest_pages::open_all(&mut album, entered).await;
        account_pages::open_all(&mut album, entered).await;
        key_pages::open_all(&mut album, entered).await;
        admin_pages::open_all(&mut album, entered).await;
        agent_pages::open_all(&mut album, entered).await;
        app_pages::open_all(&mut album, entered).await;
        detail_pages::open_all(&mut album, entered).await;
        device_pages::open_all(&mut album, entered).await;
        settings_pages::open_all(&mut album, entered).await;
    });
    let settings = WebSettings::with_public_url(ORIGIN);
    for status in [400, 401, 403, 404, 405, 413, 415, 422, 429, 500, 503, 504] {
        let code = StatusCode::from_u16(status).expect("parse the status");
        let detail = if status == 400 { entered } else { "" };
        let problem = ProblemDetails {
            retry_after_secs: matches!(status, 429 | 503).then_some(90),
            ..ProblemDetails::new(code, detail.to_owned())
        };
        let page = error_page::render_error(&settings, Reader::in_language(language()), &problem);
        let page = page.expect("render the error page");
        album.pages.push((format!("error-{status}"), page));
    }
    album.pages
}

#[derive(Default)]
pub(super) struct Album {
    pages: NamedPages,
}

impl Album {
    /// Keeps the page of a response, and returns its text with plain slashes.
    pub(super) fn keep(&mut self, name: &str, response: &HttpResponse) -> String {
        let html = text(response);
        let content_type = response.headers().get(header::CONTENT_TYPE);
        assert!(
            content_type.is_some_and(|value| value == "text/html; charset=utf-8"),
            "{name} is no page: {response:?}"
        );
        // links to apps may leave this site
        let own = Regex::new(r#"href="https?:&#x2f;&#x2f;[a-z]+\.example\.com[^"]*""#)
            .expect("compile the pattern")
            .replace_all(&html, "href=\"/\"");
        self.pages.push((name.to_owned(), own.into_owned()));
        html.replace("&#x2f;", "/")
    }
}

/// A cluster without a status.
struct EmptyCluster;

impl ClusterOverview for EmptyCluster {
    fn describe(&self) -> Pin<Box<dyn Future<Output = ClusterReport> + Send + '_>> {
        Box::pin(async { ClusterReport::default() })
    }

    /// Only the app `down` is unreachable.
    fn check_upstream<'a>(
        &'a self,
        _: &'a Config,
        app: &'a str,
    ) -> Pin<Box<dyn Future<Output = UpstreamReport> + Send + 'a>> {
        let message = "the upstream http://10.0.0.5:8080 of the app down is unreachable from <one>";
        let finding = ClusterFinding::new("upstream_unreachable", message, "start the service");
        let mut report = UpstreamReport::default();
        if app == "down" {
            report.findings.push(finding);
            report.states.push(UpstreamOnNode {
                upstream: "http://10.0.0.5:8080".to_owned(),
                node: "<one>".to_owned(),
                state: UpstreamState::Down,
                detail: "cannot connect".to_owned(),
            });
        }
        Box::pin(async { report })
    }
}

/// This context with the admin console.
pub(super) fn with_console(context: WebContext) -> WebContext {
    with_console_of(EmptyCluster, context)
}

/// This context with an admin console that shows `cluster`.
pub(super) fn with_console_of(
    cluster: impl ClusterOverview,
    mut context: WebContext,
) -> WebContext {
    let (state, log) = context.identity.store_for_tests();
    let certificates = Certificates::new(state, log, &context.identity);
    attach(&mut context, Arc::new(cluster), Arc::new(certificates));
    context
}

/// The path of a link to this site.
pub(super) fn path_of(link: &str) -> String {
    link.strip_prefix(ORIGIN).expect("read the path").to_owned()
}

/// The path of the one-time link in the only mail that has one. All mails count as sent then.
pub(super) async fn mailed_path(context: &WebContext) -> String {
    let mut links = Vec::new();
    for mail in context.identity.outbox.due_mails().await {
        let reported = context.identity.outbox.report_mail(&mail.id, Ok(())).await;
        reported.expect("report the mail");
        links.extend(mail.lifetime.map(|_| path_of(&mail.link)));
    }
    assert_eq!(links.len(), 1, "{links:?}");
    links.remove(0)
}
