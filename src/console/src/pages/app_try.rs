//! App try: begins a sign-in when an admin presses "Try it" on the page of an app, and reads its result.
//!
//! [`sojourn_web::app_try`] follows the sign-in in between.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::apps::{AppTry, TryOutcome};
use sojourn_web::app_try::{TRY_MARK, keep, read_cookie};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, WebContext};

use crate::admin::Admin;
use crate::layout::encode_query;

/// The admin page of an app. It opens at its sessions if it has keys.
pub(super) fn app_href(name: &str) -> String {
    format!("/admin/app?name={}", encode_query(name))
}

/// The tab Connect of that page.
pub(super) fn connect_href(name: &str) -> String {
    format!("{}&tab=connect", app_href(name))
}

/// Begins a try, and sends the browser to the app's `url`.
pub(super) fn start(
    context: &WebContext,
    admin: &Admin<'_>,
    app: &str,
    url: &str,
    is_behind_proxy: bool,
) -> Result<HttpResponse> {
    let app_try = AppTry {
        app: app.to_owned(),
        session: admin.require_signed_in()?.1.handle(),
        started_at: context.identity.now(),
        outcome: TryOutcome::Started,
        detail: String::new(),
    };
    let mut url = url.to_owned();
    if is_behind_proxy {
        url.truncate(url.find('#').unwrap_or(url.len()));
        let separator = if url.contains('?') { '&' } else { '?' };
        url = format!(
            "{url}{separator}{TRY_MARK}{}",
            context.identity.sealer.seal_try(&app_try)
        );
    }
    keep(context, response::redirect(&url)?, &app_try)
}

/// The last try of this session, if it was about this app.
pub(super) async fn find_last(
    context: &WebContext,
    admin: &Admin<'_>,
    app: &str,
) -> Result<Option<AppTry>> {
    let Some(app_try) = read_cookie(context, admin).filter(|it| it.app == app) else {
        return Ok(None);
    };
    // the app redeems its code without the browser, and only its grant shows that
    let mut connected = context
        .identity
        .oauth
        .list_connected_apps(admin)
        .await?
        .into_iter();
    let is_signed_in =
        connected.any(|it| it.id == app && it.is_current && it.connected_at >= app_try.started_at);
    Ok(Some(match app_try.outcome {
        TryOutcome::CodeSent if is_signed_in => app_try.with_outcome(TryOutcome::SignedIn, ""),
        _ => app_try,
    }))
}

/// `GET /admin/app/tried`. Query: `result`.
pub(super) async fn receive_result(
    context: &WebContext,
    admin: &Admin<'_>,
) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let app_try = context.identity.sealer.unseal_try(query.raw("result"));
    let app_try = app_try
        .filter(|it| it.belongs_to(admin))
        .ok_or(Error::NotFound(ObjectKind::Page))?;
    let page = format!("{}#try", connect_href(&app_try.app));
    keep(context, response::redirect(&page)?, &app_try)
}
