//! `sojourn app remove`: removes an app, and with `--delete-keys` the keys in its namespace.

use std::io::Write;

use sojourn_base::config::ValueKey;
use sojourn_control::AppRequest;
use sojourn_control::protocol::{AppDetails, SettingsChange};

use super::profile::{self, find_view};
use super::redis::count_keys_of;
use crate::settings::change_output::print_warnings;
use crate::terminal::hints::quote;
use crate::terminal::output::{count_keys, replace_control_chars};
use crate::{CommonArgs, Failure};

pub(super) fn run(
    common: &CommonArgs,
    name: &str,
    deletes_keys: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    let app = apps.into_iter().find(|app| app.name == name);
    if deletes_keys {
        return remove_with_keys(common, name, app, out);
    }
    let has_namespace = app.as_ref().is_some_and(|app| app.has_namespace);
    let uses_redis = app.as_ref().is_some_and(AppDetails::uses_redis);
    let keys = uses_redis.then(|| count_keys_of(common, name)).flatten();
    remove_app(common, name, app, false, out)?;
    if let Some(keys @ 1..) = keys {
        writeln!(out, "kept {}", count_keys(keys))?;
        if has_namespace {
            eprintln!("  hint: `sojourn app remove {name} --delete-keys` deletes them");
        }
    }
    Ok(())
}

/// Removes the app first, so that it cannot write new keys. If the deletion fails, it can be repeated.
fn remove_with_keys(
    common: &CommonArgs,
    name: &str,
    app: Option<AppDetails>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let is_listed = find_view(common, name)?.is_some();
    if app.as_ref().is_some_and(|app| !app.prefixes.is_empty()) {
        return Err(Failure::because(
            "nothing was removed",
            "the app has prefixes, whose keys other clients may share",
            "send FLUSHALL with the app's password, then remove it without --delete-keys",
        ));
    }
    let exists = is_listed || app.is_some();
    if exists {
        remove_app(common, name, app, true, out)?;
    }
    let deleted: Option<u64> = common.call_node(AppRequest::DeleteKeys { name: name.into() })?;
    if !exists && deleted.is_none() {
        return Err(profile::app_not_found());
    }
    Ok(writeln!(
        out,
        "deleted {}",
        count_keys(deleted.unwrap_or(0))
    )?)
}

fn remove_app(
    common: &CommonArgs,
    name: &str,
    app: Option<AppDetails>,
    deletes_keys: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let consequence = match app.map(|app| app.oauth.unwrap_or_default()) {
        None => "its URL admits nobody new",
        Some(oauth) if oauth.signs_people_in() => "people can no longer sign in to it",
        Some(oauth) if oauth.machine => "it gets no more tokens",
        Some(oauth) if !oauth.backend.is_empty() || deletes_keys => "its secret no longer works",
        Some(_) => "its keys stay until they expire",
    };
    let view = find_view(common, name)?;
    let has_webhook = view.as_ref().is_some_and(|app| app.webhook.is_some());
    let change: SettingsChange = common.call_node(AppRequest::Remove { name: name.into() })?;
    print_warnings(&change);
    writeln!(
        out,
        "removed {}; {consequence}",
        replace_control_chars(name)
    )?;
    if has_webhook {
        writeln!(out, "any webhooks that waited for it are dropped")?;
    }
    for rule in change
        .values
        .iter()
        .filter(|value| value.after["closed"] == true)
    {
        let key = match rule.key.parse() {
            Ok(ValueKey::Rule(target)) => format!("access.{target}"),
            _ => rule.key.clone(),
        };
        let key = quote(&replace_control_chars(&key));
        writeln!(
            out,
            "a closed rule stays behind; `sojourn settings unset {key}` gives its URL to the app or rule around it"
        )?;
    }
    Ok(())
}
