//! Old tabs: a form acts only as the account whose page showed it.

use reqwest::{Method, Response};
use sojourn_web::Route;
use sojourn_web::server::route::RouteKind;

use super::{ADA, FilledForm, ROOT, admin, location, text};
use crate::fixtures::openid::client::hidden_fields;
use crate::harness::{PASSWORD, TestBrowser, TestNode};

const STAMP: &str = "sojourn_stamp";
const REFUSAL: &str = "Another account is signed in";

/// The beginnings of the forms whose credentials, link or code name their account.
const WITH_OWN_ACCOUNT: [&str; 9] = [
    "/login",
    "/signup",
    "/register",
    "/recover",
    "/code",
    "/verify/",
    "/invite/",
    "/link/",
    "/pass/",
];

fn form_routes() -> Vec<Route> {
    let mut routes = [sojourn_web::routes(), sojourn_console::routes()].concat();
    routes.retain(|route| route.kind == RouteKind::Page && route.method != Method::GET);
    routes
}

/// Sends a form that has only this stamp.
async fn send_stamp(browser: &mut TestBrowser, route: &Route, stamp: &str) -> Response {
    let segments = route.path.split('/');
    let segments = segments.map(|segment| {
        if segment.starts_with('{') {
            "x"
        } else {
            segment
        }
    });
    let path = segments.collect::<Vec<_>>().join("/");
    let request = browser.request(route.method.clone(), &path);
    let request = if route.body_type.is_upload() {
        let head = format!("Content-Disposition: form-data; name=\"{STAMP}\"");
        request
            .header("content-type", "multipart/form-data; boundary=edge")
            .body(format!("--edge\r\n{head}\r\n\r\n{stamp}\r\n--edge--\r\n"))
    } else {
        request.form(&[(STAMP, stamp)])
    };
    browser.send(request).await
}

async fn read_stamp(browser: &mut TestBrowser, path: &str, action: &str) -> String {
    hidden_fields(&browser.page(path).await.1, action)[STAMP].clone()
}

#[tokio::test]
async fn every_form_refuses_the_page_of_another_account() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let mut root = admin(&node).await;
    let of_ada = read_stamp(&mut ada, "/account", "/logout").await;
    let of_nobody = read_stamp(&mut node.visitor(), "/login", "/login").await;
    let routes = form_routes();
    assert!(routes.len() > 50, "{}", routes.len());
    for route in &routes {
        let path = route.path;
        let is_bound = !WITH_OWN_ACCOUNT.iter().any(|start| path.starts_with(start));
        for stamp in [&of_ada, &of_nobody] {
            let response = send_stamp(&mut root, route, stamp).await;
            let status = response.status();
            let page = text(response).await;
            assert_eq!(page.contains(REFUSAL), is_bound, "{path}: {page}");
            if is_bound {
                assert_eq!(status, 409, "{path}");
                assert!(page.contains(&format!("signed in as {ROOT}")), "{page}");
            }
        }
    }
    assert!(root.is_signed_in().await);
}

#[tokio::test]
async fn uploads_accept_their_own_page() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let stamp = read_stamp(&mut root, "/admin/import", "/admin/import").await;
    let routes = form_routes();
    for route in routes.iter().filter(|route| route.body_type.is_upload()) {
        let page = text(send_stamp(&mut root, route, &stamp).await).await;
        assert!(!page.contains(REFUSAL), "{}", route.path);
    }
}

#[tokio::test]
async fn old_tab_deletes_only_its_own_account() {
    let node = TestNode::start().await;
    let mut browser = node.approved(ADA).await;
    node.add_account(ROOT).await;
    let (_, page) = browser.page("/account").await;
    assert!(page.contains(&format!("You are deleting the account {ADA}.")));
    let deletion = FilledForm::find(&page, "/account/delete");

    browser.form("/logout", &[]).await;
    let signed_out = deletion.send(&mut browser).await;
    assert!(location(&signed_out).starts_with("/login"));
    browser.sign_in(ROOT, PASSWORD).await;
    assert_eq!(deletion.send(&mut browser).await.status(), 409);
    assert_eq!(node.account(ROOT).await["email"], ROOT);
    assert_eq!(node.account(ADA).await["email"], ADA);

    // a new session of the same account
    browser.sign_in(ADA, PASSWORD).await;
    assert_eq!(deletion.send(&mut browser).await.status(), 200);
    node.refused(&["user", "show", ADA]).await;
}

#[tokio::test]
async fn step_up_continues_no_form_of_another_account() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let mut root = node.approved(ROOT).await;
    let deletion = FilledForm::open(&mut ada, "/account", "/account/delete").await;
    node.pass(601);
    let question = text(deletion.send(&mut ada).await).await;
    let mut answer = FilledForm::find(&question, "/account/confirm").with("password", PASSWORD);
    assert_eq!(answer.send(&mut root).await.status(), 409);

    // the form that waits has its own stamp
    answer.fields.retain(|(name, _)| name != STAMP);
    assert_eq!(answer.send(&mut root).await.status(), 409);
    assert!(root.is_signed_in().await);
}

#[tokio::test]
async fn old_sign_in_page_still_signs_in() {
    let node = TestNode::start().await;
    node.add_account(ADA).await;
    let mut browser = node.visitor();
    let sign_in = FilledForm::open(&mut browser, "/login", "/login").await;
    node.add_account(ROOT).await;
    browser.sign_in(ROOT, PASSWORD).await;

    let sign_in = sign_in.with("email", ADA).with("password", PASSWORD);
    assert_eq!(sign_in.send(&mut browser).await.status(), 303);
    assert!(browser.page("/account").await.1.contains(ADA));
}
