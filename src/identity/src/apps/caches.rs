//! Caches: checks the keys that an operator has named as an app's cache.

use sojourn_base::config::{AppConfig, AppConnection};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::APP_PREFIXES_MAX;

/// Checks the cache of one of `apps`, and that it has no key in the cache of another.
///
/// # Errors
/// `Invalid`.
pub(super) fn check_cache(app: &AppConfig, apps: &[AppConfig]) -> Result<()> {
    let own = &app.connection;
    let mut others = apps.iter().filter(|other| other.name != app.name);
    let problem = find_own_problem(own).or_else(|| {
        others.find_map(|other| find_shared_keys(app, other).or(find_shared_keys(other, app)))
    });
    let Some(message) = problem else {
        return Ok(());
    };
    let field = match (own.has_cache(), own.cache_prefixes.is_empty()) {
        (false, _) => "prefixes",
        (true, true) => "cache_dbs",
        (true, false) => "cache",
    };
    let message = message.into();
    Err(Error::Invalid { field, message })
}

fn find_own_problem(connection: &AppConnection) -> Option<String> {
    if connection.has_cache() && !connection.uses_redis() {
        return Some(
            "a cache needs a namespace (redis) or prefixes\nhint: give the app one of these, or remove cache and cache_dbs"
                .into(),
        );
    }
    if connection.cache_prefixes.len() > APP_PREFIXES_MAX {
        return Some(format!(
            "an app has at most {APP_PREFIXES_MAX} cache prefixes\nhint: name a shorter prefix, or a whole database"
        ));
    }
    for prefix in &connection.cache_prefixes {
        if prefix.ends_with('*') {
            return Some(format!(
                "the cache prefix {prefix} is no pattern\nhint: remove the star"
            ));
        }
        let is_within = |own: &String| prefix.starts_with(own);
        if !connection.has_namespace && !connection.prefixes.iter().any(is_within) {
            return Some(format!(
                "the app cannot use keys with the cache prefix {prefix}\nhint: begin it with one of the app's prefixes"
            ));
        }
    }
    None
}

/// Apps can have the same prefix. Its keys count towards the shares of both, so they cannot be the cache of one.
fn find_shared_keys(app: &AppConfig, other: &AppConfig) -> Option<String> {
    let own = &app.connection;
    let is_shared_cache = |prefix: &&String| {
        let is_within = |cached: &String| cached.starts_with(*prefix);
        let is_cached = !own.cache_databases.is_empty() || own.cache_prefixes.iter().any(is_within);
        is_cached && other.connection.prefixes.contains(prefix)
    };
    let prefix = own.prefixes.iter().find(is_shared_cache)?;
    Some(format!(
        "the cache of {} would include keys with the prefix {prefix}, which {} uses too\nhint: keep the cache under \
         a prefix that only one app has",
        app.name, other.name
    ))
}
