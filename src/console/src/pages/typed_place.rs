//! Typed place: reads the host and path that an admin has typed into a form, or pasted from a browser.
//!
//! A rule for a misspelt host protects nothing, so an [`UnknownHost`] offers the hosts of the apps instead.

use std::cmp::Reverse;

use percent_encoding::percent_decode_str;
use serde::Serialize;
use sojourn_base::config::{RuleScope, Target};
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::{AccessEntries, invalid_setting, resolve_app_name};

const EXAMPLES: &str = "wiki.example.com, wiki.example.com/admin or *.example.com";
const OFFERS_MAX: usize = 8;

/// A typed host that no app and no rule has.
#[derive(Debug, Clone, Serialize)]
pub(super) struct UnknownHost {
    host: String,
    /// The name of the form's field.
    field: &'static str,
    /// What was typed, at the hosts of apps. The most similar one comes first.
    offers: Vec<String>,
}

impl UnknownHost {
    pub fn find(entries: &AccessEntries, field: &'static str, typed: &str) -> Option<Self> {
        let target = resolve_app_name(entries, read_place(field, typed).ok()?);
        let RuleScope::Host(host) = &target.scope else {
            return None;
        };
        let all = entries.list();
        let has_entry = all.iter().any(|entry| entry.target().scope == target.scope);
        if has_entry
            || entries
                .apps
                .iter()
                .any(|app| app.scopes().contains(&target.scope))
        {
            return None;
        }
        let of_apps = all.iter().filter(|entry| entry.app.is_some());
        let scopes = of_apps.map(|entry| &entry.target().scope);
        let hosts = scopes.filter(|scope| matches!(scope, RuleScope::Host(_)));
        let mut hosts: Vec<&RuleScope> = hosts.collect();
        hosts.dedup();
        hosts.sort_by_cached_key(|other| Reverse(count_common_ends(host, &other.to_string())));
        let offer = |scope: &RuleScope| {
            let scope = scope.clone();
            Target {
                scope,
                ..target.clone()
            }
            .to_string()
        };
        Some(Self {
            host: host.clone(),
            field,
            offers: hosts.into_iter().take(OFFERS_MAX).map(offer).collect(),
        })
    }
}

/// How many bytes two hosts share at their beginning and at their end. A typo leaves most of them.
fn count_common_ends(one: &str, other: &str) -> usize {
    let from_start = one.bytes().zip(other.bytes());
    let from_end = one.bytes().rev().zip(other.bytes().rev());
    let is_same = |(own, others): &(u8, u8)| own == others;
    from_start.take_while(is_same).count() + from_end.take_while(is_same).count()
}

/// A valid place without its percent-encoding. Unlike the result of [`read_place`], it still has its port.
///
/// # Errors
/// `Invalid` for `field`.
pub(super) fn decode_place(field: &'static str, typed: &str) -> Result<String> {
    read_place(field, typed)?;
    Ok(percent_decode_str(typed).decode_utf8_lossy().into_owned())
}

/// # Errors
/// `Invalid` for `field`.
pub(super) fn read_place(field: &'static str, typed: &str) -> Result<Target> {
    let invalid = |message: String| Error::Invalid {
        field,
        message: message.into(),
    };
    let decoded = percent_decode_str(typed).decode_utf8();
    // rules cannot tell an encoded slash from a real one
    let Some(place) = decoded.ok().filter(|place| {
        place.matches('/').count() == typed.matches('/').count() && !place.contains('%')
    }) else {
        let message = "No rule can name this path, because apps may decode it in different ways.";
        return Err(invalid(message.to_owned()));
    };
    Target::parse(&place).map_err(|problem| {
        let without_scheme = place.split_once("://").map_or(&*place, |(_, rest)| rest);
        match without_scheme.split('/').next().unwrap_or_default() {
            "" => invalid(format!("Begin with a host, as in {EXAMPLES}.")),
            host if Target::parse(host).is_err() => invalid(format!(
                "“{host}” is not a host. Enter one like {EXAMPLES}."
            )),
            _ => invalid_setting(field, problem),
        }
    })
}
