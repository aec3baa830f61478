//! View: an event as commands, the API, pages and exports show it.

use std::io;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{Millis, format_rfc3339, rfc3339};
use sojourn_store::state::sqlite::activity::{Action, ActivityEvent, Detail, DetailKey, Way};
use sojourn_store::state::{Profile, Users};
use utoipa::ToSchema;

/// The first line of an export as CSV.
pub const CSV_HEADER: &str =
    "id,at,action,way,actor,actor_id,user,user_id,app,address,count,details\r\n";

/// One event of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActivityView {
    /// Rises with each event, and is the same on all nodes.
    pub id: i64,
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: Millis,
    #[schema(value_type = String, example = "user.changed")]
    pub action: Action,
    /// `self`, `page`, `api`, `command`, `file`, `system`, `proxy`, `oidc` or `directory`.
    #[schema(value_type = String)]
    pub way: Way,
    /// Who acted; `null` for commands, files and what Sojourn does by itself. With the way `api`, `null`
    /// means the backend of `app`.
    #[schema(required = true)]
    pub actor: Option<Person>,
    /// The account that it is about.
    #[schema(required = true)]
    pub user: Option<Person>,
    /// The name of an app, or a host if no single app is known there, or empty.
    pub app: String,
    /// The client's IP address, or empty.
    pub address: String,
    /// How many equal refusals, imported accounts, or sessions in a sign-out of everybody it stands for.
    pub count: u32,
    /// Objects with `key`, `before` and `after`. A fact that is no change has only `after`.
    #[schema(value_type = Vec<Object>)]
    pub details: Vec<Detail>,
}

/// An account in an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Person {
    pub id: String,
    /// The email address that it has, or had when it was deleted. The id if that is not known any more.
    pub name: String,
    pub full_name: String,
    pub deleted: bool,
}

impl ActivityView {
    /// The value of a detail after the event; empty if it has none.
    pub fn detail(&self, key: DetailKey) -> &str {
        Detail::find(&self.details, key).map_or("", |detail| &detail.after)
    }

    /// All details in one line: `groups: staff → finance,staff; device: Firefox on Linux`.
    pub fn details_line(&self) -> String {
        let describe = |Detail { key, before, after }: &Detail| match (&**before, &**after) {
            ("", after) => format!("{key}: {after}"),
            (before, "") => format!("{key}: {before} → (none)"),
            (before, after) => format!("{key}: {before} → {after}"),
        };
        self.details
            .iter()
            .map(describe)
            .collect::<Vec<_>>()
            .join("; ")
    }

    /// One line below [`CSV_HEADER`].
    pub fn to_csv(&self) -> String {
        let name_and_id = |person: &Option<Person>| {
            person
                .as_ref()
                .map_or_else(Default::default, |it| [it.name.clone(), it.id.clone()])
        };
        let [actor, actor_id] = name_and_id(&self.actor);
        let [user, user_id] = name_and_id(&self.user);
        let cells = [
            self.id.to_string(),
            format_rfc3339(self.at),
            self.action.name().to_owned(),
            self.way.name().to_owned(),
            actor,
            actor_id,
            user,
            user_id,
            self.app.clone(),
            self.address.clone(),
            self.count.to_string(),
            self.details_line(),
        ];
        cells.map(|cell| to_csv_cell(&cell)).join(",") + "\r\n"
    }
}

/// Quotes a cell (RFC 4180). An apostrophe keeps a spreadsheet from running it as a formula.
///
/// Spreadsheets in many countries split at semicolons, and do not honour quotes inside a line. So a cell
/// can also begin after a separator in the text, and quotes and spaces there may be skipped.
fn to_csv_cell(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    if value.starts_with(['\t', '\r']) {
        text.push('\'');
    }
    let mut may_begin_cell = true;
    for c in value.chars() {
        if may_begin_cell && matches!(c, '=' | '+' | '-' | '@') {
            text.push('\'');
        }
        let is_skipped = c == '"' || c.is_whitespace();
        may_begin_cell = matches!(c, ';' | '\t' | '\r' | '\n') || may_begin_cell && is_skipped;
        text.push(c);
    }
    if text.contains([',', ';', '"', '\n', '\r']) {
        return format!("\"{}\"", text.replace('"', "\"\""));
    }
    text
}

/// Finds the people whom events name by their ids.
pub(super) struct Names<'a>(&'a Users);

impl<'a> Names<'a> {
    pub fn new(users: &'a Users) -> Self {
        Self(users)
    }

    pub fn view(&self, event: ActivityEvent) -> io::Result<ActivityView> {
        let user = self.find(&event.user, event.id)?;
        let actor = match event.way {
            Way::Own | Way::Proxy | Way::Oidc => user.clone(),
            Way::Page | Way::Api | Way::Command | Way::File | Way::System | Way::Directory => {
                self.find(&event.actor, event.id)?
            }
        };
        Ok(ActivityView {
            id: event.id,
            at: event.at,
            action: event.action,
            way: event.way,
            actor,
            user,
            app: event.app,
            address: event.address,
            count: event.count,
            details: event.details,
        })
    }

    /// The person who had this id at the time of an event. If the account was deleted since, the event
    /// of its deletion names them.
    pub fn find(&self, id: &str, event: i64) -> io::Result<Option<Person>> {
        if id.is_empty() {
            return Ok(None);
        }
        let mut person = Person {
            id: id.to_owned(),
            name: id.to_owned(),
            full_name: String::new(),
            deleted: true,
        };
        if let Some(deletion) = self.0.find_deletion(id, event)? {
            let last = |key| Detail::find(&deletion.details, key).map(|it| it.before.clone());
            person.name = last(DetailKey::Email).unwrap_or(person.name);
            let first_name = last(DetailKey::FirstName).unwrap_or_default();
            let last_name = last(DetailKey::LastName).unwrap_or_default();
            person.full_name = Profile::with_names(first_name, last_name).full_name();
        } else if let Some(row) = self.0.peek(id)? {
            person.name.clone_from(&row.user.email);
            person.full_name = row.user.profile.full_name();
            person.deleted = false;
        }
        Ok(Some(person))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_separator_reveals_a_formula() {
        for (value, cell) in [
            ("=1", "'=1"),
            (" @a", " '@a"),
            ("x;=1", r#""x;'=1""#),
            (r#"x;"=1+1"#, r#""x;""'=1+1""#),
            (r#"x; " -1"#, r#""x; "" '-1""#),
            ("x\n+1", "\"x\n'+1\""),
            ("a-b@c; d: e=f", r#""a-b@c; d: e=f""#),
        ] {
            assert_eq!(to_csv_cell(value), cell);
        }
    }
}
