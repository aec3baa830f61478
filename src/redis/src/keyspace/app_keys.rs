//! App keys: counts and deletes all keys of an app, for `sojourn app remove`.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::state::{AppKeys, AppRecord, Key};

use super::{AppScope, DATABASES, Keyspace, Scope};

/// The number of an app's live keys. Without such an app, those that a removed one has left in its
/// namespace.
///
/// # Errors
/// `Unavailable` if no leader answers.
pub async fn count_keys_of_app(keyspace: &Keyspace, name: &str) -> Result<u64> {
    let app = find_app(keyspace, name).await?;
    let keys = app.filter(AppRecord::has_redis_access).map(|app| app.keys);
    let keys = keys.unwrap_or_else(|| AppKeys::Namespace(name.into()));
    count_keys(keyspace, &operator_scope(keys)).await
}

/// Deletes the scripts and the keys that a removed app has left. Returns the number of keys; `None` if it
/// has left nothing, not even a tombstone.
///
/// # Errors
/// `Conflict` if an app has the namespace; `Unavailable`, `OutcomeUnknown`.
pub async fn delete_namespace(keyspace: &Keyspace, name: &str) -> Result<Option<u64>> {
    let app = find_app(keyspace, name).await?;
    if app
        .as_ref()
        .is_some_and(|app| app.keys.namespace().is_some())
    {
        let why = "an app with this name was added again, so its keys stay";
        return Err(Error::Conflict(why.into()));
    }
    let scope = operator_scope(AppKeys::Namespace(name.into()));
    if app.is_none() {
        keyspace.flush_scripts(name).await?;
    }
    // a new app with this name begins a move of its own
    let namespace = Some(name);
    let mut of_imports = vec![
        Key::finished_imports(namespace),
        Key::import_sources(namespace),
    ];
    for prefix in keyspace
        .state
        .generation()
        .entries
        .untouched_prefixes(namespace)
    {
        of_imports.push(Key::untouched_import(namespace, &prefix));
    }
    for key in &of_imports {
        keyspace.update_internal_key(&scope, key, |_| None).await?;
    }
    let count_bytes = || keyspace.used_bytes(&scope);
    if keyspace.state.read_keys(scope.keys(), count_bytes).await? == 0 {
        return Ok(None);
    }
    let count = count_keys(keyspace, &scope).await?;
    keyspace.flush_databases(&scope, 0..DATABASES).await?;
    Ok(Some(count))
}

/// The app with this name, which has a namespace.
///
/// # Errors
/// `NotFound`; `Conflict` if it has none; `Unavailable` if no leader answers.
pub(super) async fn load_app_with_namespace(keyspace: &Keyspace, name: &str) -> Result<AppRecord> {
    let app = find_app(keyspace, name).await?;
    let app = app.ok_or(Error::NotFound(ObjectKind::App))?;
    if app.keys.namespace().is_none() {
        return Err(Error::Conflict(format!(
            "the app {name} has no namespace\nhint: import the keys of an app with prefixes with --prefix instead of --app"
        ).into()));
    }
    Ok(app)
}

pub(super) async fn find_app(keyspace: &Keyspace, name: &str) -> Result<Option<AppRecord>> {
    keyspace.ensure_fresh().await?;
    let entry = keyspace
        .state
        .live_entry(&Key::app(name), keyspace.log.now());
    Ok(entry.and_then(|entry| AppRecord::decode(entry.value())))
}

async fn count_keys(keyspace: &Keyspace, scope: &Scope) -> Result<u64> {
    let databases = keyspace.scan_entries(scope, keyspace.now(), |reader| reader.database_stats());
    Ok(databases.await?.iter().map(|stats| stats.keys).sum())
}

/// It has the rights of an import, so that a flush also removes the records of deleted imports.
pub(super) fn operator_scope(keys: AppKeys) -> Scope {
    let app = AppScope {
        keys,
        ..AppScope::of_import(false)
    };
    Scope {
        db: 0,
        app: Some(app),
        session_prefix: "".into(),
        delete_guard_ms: 0,
    }
}
