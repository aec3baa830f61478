//! Latest changes: the newest changes by admins and operators, with one line for each action.
//!
//! An action on several people records an event for each, and nothing that ties them together. So
//! events share a line if the same admin did the same thing without a pause.

use std::collections::HashSet;

use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_identity::Actor;
use sojourn_identity::activity::{Action, ActivityQuery, ActivityView, Calendar, Way};
use sojourn_web::WebContext;

use super::event_rows::{EventRow, choose_sentence};
use crate::admin::Admin;
use crate::layout::count_people;

/// The longest time between two events of one action.
const PAUSE_MS_MAX: Millis = 60_000;
/// Events in each search. The first usually fills the list; together they bound the work.
const SEARCHES: [u32; 4] = [20, 500, 1_000, 1_000];

/// Up to `count` lines for the changes up to the id `newest`. There are none while no leader answers.
pub(super) async fn load_latest_changes(
    context: &WebContext,
    admin: &Admin<'_>,
    newest: i64,
    count: usize,
) -> Result<Vec<EventRow>> {
    let activity = &context.identity.activity;
    let mut lines = Vec::new();
    let mut before = Some(newest + 1);
    for limit in SEARCHES {
        let query = ActivityQuery {
            action: "changes".into(),
            before,
            limit: Some(limit),
            ..ActivityQuery::default()
        };
        let found = match activity.search(Actor::from(admin), &query).await {
            Err(Error::Unavailable(_)) => return Ok(Vec::new()),
            found => found?,
        };
        for event in found.events {
            add_event(&mut lines, event, count + 1);
        }
        before = found.next;
        if before.is_none() || lines.len() > count {
            break;
        }
    }
    let has_unread = before.is_some() && lines.len() <= count;
    let config = context.identity.config.snapshot();
    let calendar = activity.calendar();
    let lines = lines.into_iter().take(count);
    Ok(lines
        .map(|line| line.into_row(has_unread, &config, &calendar))
        .collect())
}

/// Who did what, apart from whom it concerns.
#[derive(PartialEq)]
struct SharedChange {
    actor: Option<String>,
    way: Way,
    pattern: &'static str,
    subject: String,
}

impl SharedChange {
    /// Also returns the id or the email address of the person. `None` if it is no change to a person.
    fn of(event: &ActivityView) -> Option<(Self, String)> {
        let (pattern, subject) = choose_sentence(event);
        let (pattern, subject, person) = match &event.user {
            Some(user) if pattern.starts_with("{actor}") && pattern.contains("{user}") => {
                (pattern, subject, user.id.clone())
            }
            None if event.action == Action::InvitationMade => {
                ("{actor} invited {user}", String::new(), subject)
            }
            _ => return None,
        };
        let change = Self {
            actor: event.actor.as_ref().map(|actor| actor.id.clone()),
            way: event.way,
            pattern,
            subject,
        };
        Some((change, person))
    }
}

struct Line {
    newest: ActivityView,
    oldest_at: Millis,
    change: Option<SharedChange>,
    people: HashSet<String>,
}

/// Adds an event that is older than all before it.
fn add_event(lines: &mut Vec<Line>, event: ActivityView, lines_max: usize) {
    let (change, person) = SharedChange::of(&event).unzip();
    // not only the last line: an approval with groups records two events for each person
    let same = lines.iter().position(|line| {
        change.is_some() && line.change == change && line.oldest_at - event.at <= PAUSE_MS_MAX
    });
    if let Some(index) = same {
        lines[index].oldest_at = event.at;
        lines[index].people.extend(person);
    } else if lines.len() < lines_max {
        lines.push(Line {
            oldest_at: event.at,
            newest: event,
            change,
            people: HashSet::from_iter(person),
        });
    }
}

impl Line {
    /// `has_unread`: older events may belong to it, too.
    fn into_row(self, has_unread: bool, config: &Config, calendar: &Calendar) -> EventRow {
        let count = self.people.len() as u64;
        let Some(change) = self.change.filter(|_| count > 1) else {
            return EventRow::of(self.newest, config, calendar);
        };
        let bound = if has_unread { "at least " } else { "" };
        let people = format!("{bound}{}", count_people(count));
        let pattern = change.pattern.replace("{user}", &people);
        EventRow::with_sentence(self.newest, &pattern, &change.subject, config, calendar)
    }
}
