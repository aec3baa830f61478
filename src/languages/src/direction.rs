//! Direction: keeps left-to-right values in order within right-to-left sentences.
//!
//! Without isolation, `3d.example.com` or `ada@example.com.` is torn apart at its digits and dots.
//! Texts get Unicode's invisible isolation marks (UAX #9), which work everywhere. In the content
//! of a page they become `<bdi>`, because people would copy a mark along with an address.

const FIRST_STRONG_ISOLATE: char = '\u{2068}';
const POP_DIRECTIONAL_ISOLATE: char = '\u{2069}';

/// The value between marks; `None` if it has only digits, which keep their order anyway.
pub(super) fn isolate(value: &str) -> Option<String> {
    let needs_marks = !value.bytes().all(|b| b.is_ascii_digit());
    needs_marks.then(|| format!("{FIRST_STRONG_ISOLATE}{value}{POP_DIRECTIONAL_ISOLATE}"))
}

/// Replaces the marks with `<bdi>`, except in attributes and in the title, where tags do not work.
///
/// Templates escape `<` and `>` in all values, so each of them here belongs to a tag.
pub(super) fn replace_marks_with_tags(html: &str) -> String {
    let mut replaced = String::with_capacity(html.len());
    let mut allows_tags = true;
    for character in html.chars() {
        match character {
            FIRST_STRONG_ISOLATE if allows_tags => replaced.push_str("<bdi>"),
            POP_DIRECTIONAL_ISOLATE if allows_tags => replaced.push_str("</bdi>"),
            _ => replaced.push(character),
        }
        match character {
            '<' => allows_tags = false,
            '>' => allows_tags = !replaced.ends_with("<title>"),
            _ => {}
        }
    }
    replaced
}
