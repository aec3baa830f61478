//! Layout: the frame of the admin console, its style sheet, and the filters of its templates.
//!
//! The templates may import those of `sojourn-web`. They are compiled when the first admin opens a
//! page.

use std::sync::LazyLock;

use jiff::tz::TimeZone;
use minijinja::value::{Serde, Value};
use minijinja::{Environment, context};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use sojourn_base::error::{Hinted, Result};
use sojourn_identity::{Permission, Profile, SignOuts, User, escape_invisible};
use sojourn_languages::Language;
use sojourn_web::layout::assets::Asset;
use sojourn_web::layout::form_stamp::stamp_forms;
use sojourn_web::layout::time_format::in_time_zone;
use sojourn_web::layout::{PageFrame, TEMPLATE_ENVIRONMENT, render_template};
use sojourn_web::{HttpResponse, Owner, Page, Request, WebContext, templates_in};

const TEMPLATES: &[(&str, &str)] = templates_in![
    "admin":
    "frame.html", "console-parts.html",
    // overview and activity
    "overview.html",
    "setup.html",
    "store-overview.html",
    "activity.html",
    "activity-parts.html",
    // sessions
    "session-parts.html", "session-list.html", "session-page.html", "app-sessions.html",
    // people and groups
    "people-parts.html", "people.html", "people-question.html", "approve.html", "person.html",
    "person-form.html", "person-activity.html", "person-keys.html", "groups.html", "group.html", "invite.html",
    "invitations.html", "import.html",
    // apps, access, settings and system
    "settings-parts.html", "field-parts.html", "system-parts.html", "app-list.html", "app-new.html",
    "app-page.html", "app-connect.html", "app-entry.html", "app-webhook.html", "access.html", "access-rule.html", "access-consent.html",
    "settings.html", "mail-settings.html", "settings-changes.html", "system.html", "directory.html",
    "text-parts.html", "provider-form.html", "session-store.html",
];

static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = TEMPLATE_ENVIRONMENT.clone();
    add_filters(&mut environment);
    for (name, source) in TEMPLATES {
        environment
            .add_template(name, source)
            .expect("compile a page template");
    }
    environment
});

pub(crate) static STYLESHEET: &str = include_str!("../../../templates/admin/admin.css");

static STYLESHEET_ASSET: LazyLock<Asset> =
    LazyLock::new(|| Asset::new("text/css; charset=utf-8", STYLESHEET));
static STYLESHEET_HREF: LazyLock<String> = LazyLock::new(|| STYLESHEET_ASSET.href("/admin.css"));

/// The colours of avatars in `admin.css`.
const HUES: usize = 6;

/// What the console's templates read as `console`.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct ConsoleFrame {
    /// The versioned URL of the style sheet.
    style: &'static str,
    user_id: String,
    /// How many people wait for approval.
    waiting: u64,
    can: Abilities,
    /// After a change: the nodes that have missed it, and keep serving.
    pub stale_nodes: Vec<String>,
    /// After a change, and on an app's Access tab: who is signed in to an app that refuses them.
    pub sign_outs: Vec<SignOuts>,
    /// That of the audit log, and so of every time on a page.
    #[serde(skip)]
    zone: TimeZone,
    zone_name: String,
}

/// What templates read as `can`, to leave out the buttons that would be refused.
#[derive(Debug, Clone, Copy, Default, Serialize)]
struct Abilities {
    read_all: bool,
    help: bool,
    manage: bool,
}

impl ConsoleFrame {
    pub(crate) fn new(user: &User, waiting: u64, zone: TimeZone) -> Self {
        Self {
            style: &STYLESHEET_HREF,
            user_id: user.id.clone(),
            waiting,
            stale_nodes: Vec::new(),
            sign_outs: Vec::new(),
            can: Abilities {
                read_all: Permission::ReadAll.is_held_by(user),
                help: Permission::Help.is_held_by(user),
                manage: Permission::Manage.is_held_by(user),
            },
            zone_name: zone.iana_name().unwrap_or("UTC").to_owned(),
            zone,
        }
    }

    /// Renders a page in this frame. The texts that it shares with other pages are English, too.
    ///
    /// # Errors
    /// Those of [`render_template`].
    pub(crate) fn render<P: Page>(&self, page: &P, owner: &Owner<'_>) -> Result<String> {
        let frame = PageFrame::in_english(owner.settings, &owner.user);
        let html = Language::english().speak(|| {
            let page = in_time_zone(&self.zone, || Value::from(Serde(page)));
            let view = context! {
                frame => Value::from(Serde(&frame)),
                console => Value::from(Serde(self)),
                can => Value::from(Serde(self.can)),
                page => page,
            };
            render_template(&ENVIRONMENT, P::TEMPLATE, view)
        })?;
        Ok(stamp_forms(&html, &owner.visitor))
    }
}

/// `GET /admin.css`
pub(crate) async fn serve_stylesheet(
    _context: &WebContext,
    request: &Request,
) -> Result<HttpResponse> {
    STYLESHEET_ASSET.serve(request)
}

fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter("number", format_number);
    environment.add_filter("people", count_people);
    environment.add_filter("counted", |count: u64, one: &str, many: Option<&str>| {
        format_count(count, one, many.unwrap_or(&format!("{one}s")))
    });
    environment.add_filter("bytes", format_bytes);
    environment.add_filter("sentences", to_sentences);
    environment.add_filter("query", encode_query);
    environment.add_filter("with_last_name", |first: &str, last: &str| {
        Profile::with_names(first, last).full_name()
    });
    environment.add_filter("visible", |text: &str| escape_invisible(text.as_bytes()));
    environment.add_filter("initials", initials);
    environment.add_filter("hue", |id: &str| {
        id.bytes().map(usize::from).sum::<usize>() % HUES
    });
}

/// A number with separators: "2,000".
pub(crate) fn format_number(number: u64) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{},{:03}", format_number(number / 1_000), number % 1_000),
    }
}

/// A number with its noun: "1 app", "2,000 apps".
pub(crate) fn format_count(count: u64, one: &str, many: &str) -> String {
    let noun = if count == 1 { one } else { many };
    format!("{} {noun}", format_number(count))
}

/// A size in the largest unit that fits: "1.5 MiB".
fn format_bytes(bytes: u64) -> String {
    let units = [(1_u64 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| bytes >= *size) else {
        return format_count(bytes, "byte", "bytes");
    };
    let number = format!("{:.1}", bytes as f64 / size as f64);
    format!("{} {unit}", number.trim_end_matches(".0"))
}

/// A message and its hint, if it has one, each as a sentence.
fn to_sentences(text: &str) -> String {
    let Hinted { message, hint } = Hinted::parse(text);
    match hint {
        Some(hint) => format!("{} {}", to_sentence(message), to_sentence(hint)),
        None => to_sentence(message),
    }
}

/// A host, a key or a prefix at the start keeps its case.
fn to_sentence(mut text: String) -> String {
    let Some(word) = text.split(' ').next().filter(|word| !word.is_empty()) else {
        return text;
    };
    if word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    if !text.ends_with(['.', '?']) {
        text.push('.');
    }
    text
}

/// "1 person", "2 people".
pub(crate) fn count_people(count: u64) -> String {
    format_count(count, "person", "people")
}

/// A value for the query of a URL.
pub(crate) fn encode_query(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// The first letters of the first and the last word.
fn initials(name: &str) -> String {
    let words = name.split_whitespace();
    let mut letters = words.filter_map(|word| word.chars().find(|it| it.is_alphanumeric()));
    let ends = [letters.next(), letters.next_back()];
    let ends = ends.into_iter().flatten();
    ends.flat_map(char::to_uppercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_have_separators_and_plurals() {
        let counts = [0, 1, 999, 2_000, 1_002_030].map(count_people);
        assert_eq!(
            counts.join("; "),
            "0 people; 1 person; 999 people; 2,000 people; 1,002,030 people"
        );
    }
}
