//! Activity: the audit log for programs, in pages or as one download.
//!
//! This route needs a token with the scope `activity`, and ignores cookies. The admin console shares
//! its filters and its downloads.

use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use hyper::StatusCode;
use sojourn_base::error::{Error, Result};
use sojourn_identity::activity::{ActivityPage, ActivityQuery, ActivityView, CSV_HEADER};
use sojourn_identity::{Actor, Scopes, User};
use sojourn_web::server::form::Form;
use sojourn_web::server::{authenticate, response};
use sojourn_web::{HttpResponse, Request, WebContext};

/// Searches the audit log, with pagination. To follow it, repeat the request with `after`.
#[utoipa::path(get, path = "/api/v1/activity", tag = "admin", operation_id = "listActivity", security(("token" = ["activity"])),
    params(ActivityQuery, ("export" = Option<String>, Query, description = "`csv` or `json`: all matching events as one download, instead of a page")),
    responses(
        (status = 200, description = "a page of events", body = ActivityPage),
        (status = 422, description = "a filter is invalid, or names an unknown account"),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let owner = authenticate::verify_token(context, request, Scopes::ACTIVITY).await?;
    let owner = owner.ok_or(Error::NotSignedIn)?;
    let fields = request.parse_query()?;
    let query = read_query(&fields)?;
    if let Some(format) = ExportFormat::read(&fields)? {
        return export(context, owner, query, format).await;
    }
    let page = context
        .identity
        .activity
        .search(Actor::Token(&owner), &query)
        .await?;
    response::json(StatusCode::OK, &page)
}

pub(crate) fn read_query(fields: &Form) -> Result<ActivityQuery> {
    let text = |name| fields.text(name).map(str::to_owned);
    Ok(ActivityQuery {
        user: text("user")?,
        actor: text("actor")?,
        who: text("who")?,
        app: text("app")?,
        action: text("action")?,
        since: text("since")?,
        until: text("until")?,
        before: read_number(fields, "before")?,
        after: read_number(fields, "after")?,
        limit: read_number(fields, "limit")?,
    })
}

fn read_number<T: std::str::FromStr>(fields: &Form, field: &'static str) -> Result<Option<T>> {
    let text = Some(fields.text(field)?.trim()).filter(|text| !text.is_empty());
    text.map(str::parse)
        .transpose()
        .map_err(|_| Error::Invalid {
            field,
            message: "not a whole number".into(),
        })
}

#[derive(Clone, Copy)]
pub(crate) enum ExportFormat {
    Csv,
    Json,
}

impl ExportFormat {
    pub(crate) fn read(fields: &Form) -> Result<Option<Self>> {
        match fields.text("export")? {
            "" => Ok(None),
            "csv" => Ok(Some(Self::Csv)),
            "json" => Ok(Some(Self::Json)),
            _ => Err(Error::Invalid {
                field: "export",
                message: "choose csv or json".into(),
            }),
        }
    }

    fn write(self, event: &ActivityView, is_first: bool) -> String {
        match self {
            Self::Csv => event.to_csv(),
            Self::Json => {
                let separator = if is_first { "" } else { "," };
                format!(
                    "{separator}\n{}",
                    serde_json::to_string(event).unwrap_or_default()
                )
            }
        }
    }
}

/// All matching events as a download. Only one page of them is in memory at a time.
pub(crate) async fn export(
    context: &WebContext,
    reader: Arc<User>,
    query: ActivityQuery,
    format: ExportFormat,
) -> Result<HttpResponse> {
    let activity = context.identity.activity.clone();
    let query = ActivityQuery {
        limit: None,
        ..query
    };
    // here, an invalid filter can still get a status of its own
    let first = activity.search(Actor::Token(&reader), &query).await?;
    let pages = stream::try_unfold(Some((Some(first), query)), move |next| {
        let activity = activity.clone();
        let reader = reader.clone();
        async move {
            let Some((first, query)) = next else {
                return Ok(None);
            };
            let is_first_page = first.is_some();
            let page = match first {
                Some(page) => page,
                None => activity.search(Actor::Token(&reader), &query).await?,
            };
            let events = page.events.iter().enumerate();
            let chunk = events.map(|(at, event)| format.write(event, is_first_page && at == 0));
            Ok(Some((
                chunk.collect(),
                page.next.map(|id| (None, query.continued(id))),
            )))
        }
    });
    let (content_type, disposition, start, end) = match format {
        // without the byte order mark, Excel garbles names
        ExportFormat::Csv => (
            "text/csv; charset=utf-8",
            "attachment; filename=activity.csv",
            format!("\u{feff}{CSV_HEADER}"),
            "",
        ),
        ExportFormat::Json => (
            "application/json",
            "attachment; filename=activity.json",
            "[".to_owned(),
            "\n]\n",
        ),
    };
    let chunks = stream::iter([Ok(start)])
        .chain(pages)
        .chain(stream::iter([Ok(end.to_owned())]));
    Ok(response::download(content_type, disposition, chunks))
}
