//! Path variants: other paths that a service may read instead of the one in the request.
//!
//! Frameworks, web servers and file systems fold, cut and decode paths in their own ways. Each
//! function here returns the path as one kind of reader sees it, so that a rule for that path can
//! restrict the request, too. A variant never opens anything.

use std::borrow::Cow;
use std::iter;
use std::ops::Range;

use unicode_normalization::UnicodeNormalization as _;

use super::is_normalized;

/// The path as a lenient reader sees it: without parameters after semicolons, cut where a fragment
/// or query would begin, and without dots and spaces at the end of a segment, which Windows drops.
/// `None` if that is the same path; `Some(None)` if it is ambiguous.
pub fn lenient_path(path: &str) -> Option<Option<String>> {
    // a full-width slash may hide a dot segment
    if !path.is_ascii() && !is_normalized(&fold_unicode(path)) {
        return Some(None);
    }
    if !has_part_to_drop(path) {
        return None;
    }
    let cut = path.split(['#', '?']).next().unwrap_or_default();
    let trimmed: Option<Vec<&str>> = cut.split('/').map(trim_segment).collect();
    Some(
        trimmed
            .map(|trimmed| trimmed.join("/"))
            .filter(|other| is_normalized(other)),
    )
}

/// Whether a lenient reader drops any part of the path. Every request asks this, so it takes one pass.
fn has_part_to_drop(path: &str) -> bool {
    let mut previous = '/';
    for next in path.chars() {
        if matches!(next, ';' | '#' | '?') || (next == '/' && is_trimmed(previous)) {
            return true;
        }
        previous = next;
    }
    is_trimmed(previous)
}

/// Whether some reader takes a part of this decoded path for `.` or `..`.
pub fn may_have_dot_segment(path: &str) -> bool {
    let has_one = |path: &str| {
        path.split(['/', '\\', '#', '?'])
            .any(|segment| trim_segment(segment).is_none())
    };
    has_one(path) || has_one(&fold_unicode(path))
}

/// Whether some readers drop this character at the end of a segment. Many treat a non-breaking
/// space as a space.
fn is_trimmed(end: char) -> bool {
    end == '.' || end.is_whitespace()
}

/// A segment without what some readers drop. `None` if only dots and spaces remain, which may be
/// read as `..`.
fn trim_segment(segment: &str) -> Option<&str> {
    let segment = segment.split(';').next().unwrap_or_default();
    let trimmed = segment.trim_end_matches(is_trimmed);
    (segment.is_empty() || !trimmed.is_empty()).then_some(trimmed)
}

/// One form for all Unicode spellings of a path. Comparisons ignore the case of ASCII letters, so
/// an ASCII path is returned unchanged.
///
/// Uses compatibility forms (NFKD, not NFD), because Windows and some frameworks map `ａ` to `a`.
/// Upper case in between makes `ß`, `ẞ` and `SS` the same.
pub fn fold_unicode(path: &str) -> Cow<'_, str> {
    if path.is_ascii() {
        return Cow::Borrowed(path);
    }
    let lower = path.nfkd().flat_map(char::to_lowercase);
    lower
        .flat_map(char::to_uppercase)
        .flat_map(char::to_lowercase)
        .collect()
}

/// The range of a script's name in the path, with its slash: `/index.php/admin` runs the action of
/// `/admin`.
pub fn find_php_script(path: &str) -> Option<Range<usize>> {
    // few paths have a dot before their last segment
    let mut from_last_slash = path.bytes().rev().skip_while(|byte| *byte != b'/');
    if !from_last_slash.any(|byte| byte == b'.') {
        return None;
    }
    let slashes = || path.match_indices('/').map(|(at, _)| at);
    slashes()
        .zip(slashes().skip(1))
        .map(|(begin, end)| begin..end)
        .find(|segment| is_php_file(&path[segment.clone()]))
}

/// Extensions of files that web servers run: PHP, CGI, ColdFusion, ASP and JSP.
const SCRIPTS: [&str; 16] = [
    "php", "phtml", "pht", "phar", "cgi", "fcgi", "pl", "py", "rb", "cfm", "cfml", "cfc", "asp",
    "aspx", "ashx", "jsp",
];

/// Whether web servers run a file with this name. Apache's `AddHandler` considers each of several
/// extensions.
fn is_php_file(name: &str) -> bool {
    let is_script = |extension: &str| {
        let extension = extension.trim_end_matches(|c: char| c.is_ascii_digit());
        SCRIPTS
            .iter()
            .any(|known| extension.eq_ignore_ascii_case(known))
    };
    name.split('.').skip(1).any(is_script)
}

/// Other pages that a framework may serve under this path.
pub fn framework_pages(path: &str) -> Vec<String> {
    // searching for a string is slow, and few paths have such a segment
    if !path
        .as_bytes()
        .array_windows()
        .any(|pair| matches!(pair, b"/_" | b"/("))
    {
        return Vec::new();
    }
    let Some((base, page)) = nextjs_page(path) else {
        return without_session_ids(path).into_iter().collect();
    };
    let pages = iter::once(page).chain(without_locale(page));
    pages
        .map(|page| format!("{base}/{}", if page == "index" { "" } else { page }))
        .collect()
}

/// The app's base path and the page. Next.js serves the data of `/admin` at
/// `/_next/data/BUILD/admin.json`, and that of `/` at `…/index.json`.
fn nextjs_page(path: &str) -> Option<(&str, &str)> {
    let (base, data) = path.split_once("/_next/data/")?;
    let (_build, page) = data.split_once('/')?;
    Some((base, page.trim_suffix(".json")))
}

/// The page without a locale. Only data paths name the default locale: `en/admin` may be the data
/// of `/admin`.
fn without_locale(page: &str) -> Option<&str> {
    let (locale, page) = page.split_once('/').unwrap_or((page, ""));
    let language = locale.split('-').next().unwrap_or_default();
    let is_locale =
        (2..=3).contains(&language.len()) && language.bytes().all(|b| b.is_ascii_alphabetic());
    is_locale.then_some(page)
}

/// The path without session ids. ASP.NET removes them anywhere: `/(S(x))/admin` and `/ad/(S(x))min`
/// are `/admin`.
fn without_session_ids(path: &str) -> Option<String> {
    let mut page = String::with_capacity(path.len());
    for segment in path.split('/').skip(1) {
        match after_session_id(segment) {
            Some(rest) => page.push_str(rest),
            None => page.extend(["/", segment]),
        }
    }
    (page.len() < path.len()).then_some(page)
}

/// The rest of a segment after `(S(…))`. Other letters mark other tickets, and several may follow
/// each other.
fn after_session_id(segment: &str) -> Option<&str> {
    let ticket = segment.strip_prefix('(')?;
    let is_ticket =
        ticket.starts_with(|c: char| c.is_ascii_alphabetic()) && ticket[1..].starts_with('(');
    if is_ticket {
        ticket.split_once("))").map(|(_, rest)| rest)
    } else {
        None
    }
}
