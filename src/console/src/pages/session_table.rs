//! Session table: a page of sessions with its filters, for the page Sessions and the page of an app.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::{
    Actor, LiveSession, Permission, SessionOrder, SessionPosition, SessionQuery, SessionSource,
    is_privileged,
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
    can_revoke: bool,
}

impl SessionRow {
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        position: SessionPosition,
        session: LiveSession,
    ) -> Self {
        let identity = &context.identity;
        let today = identity.activity.calendar().now;
        let mut can_revoke = Permission::Help.is_held_by(&admin.user);
        // support cannot sign out anybody who has a role
        if can_revoke && !session.email.is_empty() && !Permission::Manage.is_held_by(&admin.user) {
            let account = identity.users.require_account(&session.email).await;
            can_revoke = account.is_ok_and(|row| !is_privileged(&row.user));
        }
        Self {
            can_revoke,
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
        let user = read_user(fields.text("q")?.trim());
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
        let mut rows = Vec::new();
        for (position, session) in page.sessions {
            rows.push(SessionRow::load(context, admin, position, session).await);
        }
        Ok(Self {
            rows,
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

/// The ID that a search means. The table shows the numeric ID 170 as "User 170".
fn read_user(typed: &str) -> &str {
    match typed.split_once(' ') {
        Some((word, id))
            if word.eq_ignore_ascii_case("user")
                && id.bytes().all(|byte| byte.is_ascii_digit()) =>
        {
            id
        }
        _ => typed,
    }
}
