//! Session table: a page of sessions with its filters, for the page Sessions and the page of an app.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::{
    Actor, LiveSession, SessionOrder, SessionPosition, SessionQuery, SessionSource,
};
use sojourn_web::WebContext;
use sojourn_web::layout::time_format::DisplayTime;

use super::settings_frame::with_query;
use crate::admin::Admin;

pub(super) const SESSION_PATH: &str = "/admin/session";
/// In the filter by app. No app has parentheses in its name.
pub(super) const SOJOURN: &str = "(sojourn)";
pub(super) const NO_APP: &str = "(none)";

const ROWS_MAX: usize = 50;

#[derive(Debug, Clone, Serialize)]
pub(super) struct SessionTable {
    rows: Vec<SessionRow>,
    /// The filter by user.
    user: String,
    /// Whether the sessions without a user are left out.
    is_signed_in: bool,
    /// The name of the order; empty for that of the index.
    sort: String,
    /// Whether a sorted list, which has only one page, may leave sessions out.
    is_cut: bool,
    /// The URL of this page of the list, to which forms return.
    href: String,
    /// `None` on the first page.
    first: Option<String>,
    next: Option<String>,
    is_incomplete: bool,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct SessionRow {
    #[serde(flatten)]
    session: LiveSession,
    position: String,
    href: String,
    since: DisplayTime,
    last_saved: Option<DisplayTime>,
    ends: Option<DisplayTime>,
}

impl SessionRow {
    pub fn new(position: SessionPosition, session: LiveSession, today: i64) -> Self {
        Self {
            href: format!("{SESSION_PATH}?handle={}&at={position}", session.handle),
            position: position.to_string(),
            since: DisplayTime::date_and_time(session.begun),
            last_saved: session.saved.map(DisplayTime::date_and_time),
            ends: session
                .has_expiry()
                .then(|| DisplayTime::relative(session.expires, today)),
            session,
        }
    }
}

impl SessionTable {
    /// Reads `q`, `signed_in`, `sort` and `from` in the query. `list` is the URL of the page without them.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        app: &str,
        list: &str,
    ) -> Result<Self> {
        let fields = admin.request.parse_query()?;
        let user = fields.text("q")?.trim();
        let (sort, order) = match fields.text("sort")? {
            sort @ "newest" => (sort, Some(SessionOrder::Newest)),
            sort @ "saved" => (sort, Some(SessionOrder::LastSaved)),
            sort @ "largest" => (sort, Some(SessionOrder::Largest)),
            _ => ("", None),
        };
        let from = fields
            .text("from")?
            .parse()
            .ok()
            .filter(|_| order.is_none());
        let is_signed_in = fields.has_field("signed_in");
        let query = SessionQuery {
            source: match app {
                "" => SessionSource::All,
                SOJOURN => SessionSource::Sojourn,
                NO_APP => SessionSource::NoApp,
                name => SessionSource::App(name),
            },
            user: Some(user).filter(|user| !user.is_empty()),
            is_signed_in,
            from: from.unwrap_or_default(),
            limit: ROWS_MAX,
        };
        let identity = &context.identity;
        let page = identity
            .session_directory
            .sorted_page(Actor::from(admin), query, order)
            .await?;
        let today = identity.activity.calendar().now;
        let mut first = query
            .user
            .map_or_else(|| list.to_owned(), |user| with_query(list, "q", user));
        if is_signed_in {
            first = with_query(&first, "signed_in", "yes");
        }
        if order.is_some() {
            first = with_query(&first, "sort", sort);
        }
        let is_cut = order.is_some() && page.sessions.len() == ROWS_MAX;
        let page_at = |position: SessionPosition| with_query(&first, "from", &position.to_string());
        let rows = page.sessions.into_iter();
        Ok(Self {
            rows: rows
                .map(|(position, session)| SessionRow::new(position, session, today))
                .collect(),
            user: user.to_owned(),
            is_signed_in,
            sort: sort.to_owned(),
            is_cut,
            href: from.map_or_else(|| first.clone(), page_at),
            next: page.next.map(page_at),
            is_incomplete: page.is_incomplete,
            first: from.map(|_| first),
        })
    }
}
