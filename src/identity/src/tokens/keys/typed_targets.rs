//! Typed targets: reads the targets of a new key or guest link, as people type or paste them.
//!
//! A target is limited by its host, path and methods. A query or a route in the fragment would
//! limit nothing, so a text with one is refused. So is a path that no request could safely match.

use std::collections::BTreeSet;

use percent_encoding::percent_decode_str;
use sojourn_access::AccessTarget;
use sojourn_base::config::{RuleScope, Target};
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_base::text::{Text, text};

use super::targets::Coverage;
use crate::tokens::access_tokens::invalid_field;

/// Parses targets on one host. Errors name `field`.
pub(super) fn parse_all(field: &'static str, texts: &[String]) -> Result<Vec<Target>> {
    let parsed: Result<BTreeSet<Target>, Text> = texts.iter().map(|text| parse(text)).collect();
    let targets = Vec::from_iter(parsed.map_err(|why| invalid_field(field, why))?);
    let Some(first) = targets.first() else {
        return Err(invalid_field(field, text!("refusal-key-target")));
    };
    let has_several_scopes = targets.iter().any(|target| target.scope != first.scope);
    if targets.len() > limits::KEY_TARGETS_MAX || has_several_scopes {
        let message = text!("refusal-key-targets", count = limits::KEY_TARGETS_MAX);
        return Err(invalid_field(field, message));
    }
    Ok(targets)
}

/// Parses a URL, or a target as access rules name it. The path may be percent-encoded.
///
/// # Errors
/// Why it is refused.
pub(super) fn parse(text: &str) -> Result<Target, Text> {
    let text = text.trim();
    let (place, ignored) = text.split_at(text.find(['?', '#']).unwrap_or(text.len()));
    let (start, path) = place.split_at(find_path(place));
    let scope = parse_host(start).filter(|_| text.len() <= limits::KEY_TARGET_BYTES_MAX);
    let scope = scope.ok_or_else(|| text!("refusal-key-target"))?;
    let target = Target {
        path: decode_path(path)?,
        ..scope
    };
    if may_name_page(ignored) {
        return Err(text!("refusal-target-query"));
    }
    if !covers_itself(&target) {
        return Err(text!("proxy-ambiguous-path"));
    }
    Ok(target)
}

/// Where the path begins.
fn find_path(place: &str) -> usize {
    let scheme_end = place.find("://").filter(|at| !place[..*at].contains('/'));
    let host_at = scheme_end.map_or(0, |at| at + "://".len());
    let slash = place[host_at..].find('/');
    slash.map_or(place.len(), |at| host_at + at)
}

/// The methods and the one host before a path.
fn parse_host(start: &str) -> Option<Target> {
    // a URL can spell its host in more ways than a rule can
    let of_url = || Target::parse(AccessTarget::of_url(start).ok()?.host()).ok();
    let target = Target::parse(start).ok().or_else(of_url)?;
    matches!(target.scope, RuleScope::Host(_)).then_some(target)
}

/// The path as rules write it.
fn decode_path(typed: &str) -> Result<String, Text> {
    let refuse = |part: &str| text!("refusal-target-character", character = part);
    if typed.to_ascii_uppercase().contains("%2F") {
        return Err(refuse("%2F"));
    }
    let path = percent_decode_str(typed).decode_utf8();
    let path = path.map_err(|_| refuse("%"))?;
    if path.contains("//") {
        return Err(refuse("//"));
    }
    if let Some(control) = path.matches(char::is_control).next() {
        return Err(refuse(&control.escape_default().to_string()));
    }
    if let Some(special) = path.matches(['%', ';', '*', '\\', '?', '#']).next() {
        return Err(refuse(special));
    }
    let is_dropped = |end: char| end == '.' || end.is_whitespace();
    if let Some(name) = path.split('/').find(|name| name.ends_with(is_dropped)) {
        return Err(text!("refusal-target-ending", name = name));
    }
    Ok(path.trim_end_matches('/').to_owned())
}

/// Whether what follows a path may select a page, as in `/view?album=7` or `/photos/#/album/7`.
fn may_name_page(query_and_fragment: &str) -> bool {
    query_and_fragment.contains(|c| !matches!(c, '?' | '#' | '!' | '/'))
}

/// Frameworks serve other pages under some paths, such as `/_next/data/…`.
fn covers_itself(target: &Target) -> bool {
    let host = target.scope.to_string();
    let method = target.methods.first().map_or("GET", String::as_str);
    let own = AccessTarget::probe(&host, &target.path, method);
    Coverage::of(&[target.to_string()]).covers(&own)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn typed_and_pasted_paths_are_equal() {
        for (typed, expected) in [
            ("a.example/Grüße 2026/", "a.example/Grüße 2026"),
            (
                " https://A.example:8443/Gr%C3%BC%C3%9Fe%202026? ",
                "a.example/Grüße 2026",
            ),
            ("GET,PUT a.example/a%20b", "GET,PUT a.example/a b"),
            ("https://a.example./#/", "a.example"),
        ] {
            let target = parse(typed).expect("parse the target");
            assert_eq!(target.to_string(), expected);
        }
    }

    proptest! {
        /// What is stored is read by `Target::parse`, and must mean the same.
        #[test]
        fn accepted_target_survives_storing(
            typed in "(GET )?(https://)?a\\.example(/|[ aü.;*?#:]|%2[05EF]|%C3%BC){0,8}"
        ) {
            if let Ok(target) = parse(&typed) {
                prop_assert_eq!(Target::parse(&target.to_string()).ok(), Some(target));
            }
        }
    }
}
