//! Test pages: private parts that `sojourn-console` needs to test all pages and forms.

use hyper::Method;

use crate::account::confirm::resumable_forms;
pub use crate::account::providers::LinkPage;
pub use crate::demo::{DemoPage, STYLESHEET as DEMO_STYLESHEET};
pub use crate::oauth::request_url::encode_fields;
use crate::server::route::RouteMatch;
use crate::{Page, WebContext};

/// The page that continues at `url` by itself.
pub fn departure_page(url: &str) -> impl Page {
    crate::oauth::departure::departure_page(url)
}

/// Whether the form with this path is sent again after a re-authentication.
pub fn continues_after_step_up(context: &WebContext, path: &str) -> bool {
    let forms = resumable_forms(context);
    matches!(forms.find(&Method::POST, path), RouteMatch::Endpoint(..))
}
