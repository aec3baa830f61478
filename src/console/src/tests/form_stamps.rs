//! Form stamps: every page of the album says in its forms for whom it was rendered.

use super::album::pages;
use super::{HOSTILE, attribute, is_answer_for_app, name_of, tags};

#[test]
fn posted_forms_begin_with_their_stamp() {
    let mut stamped_count = 0;
    for (name, html) in pages(HOSTILE) {
        let tags = tags(&html);
        for (tag, next) in tags.iter().zip(&tags[1..]) {
            let is_form = name_of(tag) == "form" && !tag.starts_with("</");
            let is_posted = is_form && attribute(tag, "method") != Some("get");
            let is_stamped = attribute(next, "name") == Some("sojourn_stamp");
            let needs_stamp = is_posted && !is_answer_for_app(tag);
            assert_eq!(is_stamped, needs_stamp, "{name}: {tag}{next}");
            stamped_count += usize::from(is_stamped);
        }
    }
    assert!(stamped_count > 100, "{stamped_count}");
}
