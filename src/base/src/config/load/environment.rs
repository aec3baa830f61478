//! Environment: reads the settings in environment variables.
//!
//! `SOJOURN_SESSIONS_IDLE` sets `sessions.idle`. With `_FILE` at its end, the variable of a secret
//! contains the path of a file with the secret. An unknown variable that resembles a setting is an
//! error, so that a misspelled one does not keep a default in place. Others, such as `SOJOURN_URL`,
//! belong to apps.

use std::ffi::OsString;
use std::path::Path;

use super::spelling::replace_synonym;
use super::written::WrittenSettings;
use crate::config::kind::Collection;
use crate::config::parse::text_file::read_secret_file;
use crate::config::problem::SettingsProblem;
use crate::config::schema::{Setting, VARIABLE_PREFIX};
use crate::config::value::parse_text_value;
use crate::config::value_key::ValueKey;

/// Variables with our prefix that are not settings: the log filter, the path of the settings file,
/// the join token, and two that are common in apps although they resemble settings.
const NON_SETTING_VARIABLES: [&str; 5] = [
    "SOJOURN_LOG",
    "SOJOURN_CONFIG",
    "SOJOURN_JOIN",
    "SOJOURN_ACCESS_TOKEN",
    "SOJOURN_REDIS_URL",
];

/// Adds the settings in environment variables. Misspelled ones are problems.
pub(super) fn read_variables(
    variables: &[(OsString, OsString)],
    written: &mut WrittenSettings,
    problems: &mut Vec<SettingsProblem>,
) {
    let mut seen = Vec::new();
    for (name, value) in variables {
        let name = name.to_string_lossy();
        if !name.starts_with(VARIABLE_PREFIX) || NON_SETTING_VARIABLES.contains(&&*name) {
            continue;
        }
        let of_file = name.strip_suffix("_FILE").and_then(find_key);
        let of_file = of_file.filter(|key| key.kind().is_secret());
        let Some(key) = find_key(&name).or(of_file.clone()) else {
            if resembles_setting(&name) && !is_kubernetes_variable(&name, &value.to_string_lossy())
            {
                problems.push(SettingsProblem::unknown_variable(&name));
            }
            continue;
        };
        if seen.contains(&key) {
            let plain = name.trim_end_matches("_FILE");
            let message = format!("{plain} and {plain}_FILE are both set (from the environment)");
            problems.push(SettingsProblem::new(message, "unset one of them"));
        }
        seen.push(key.clone());
        let text = match value.to_str() {
            Some(path) if of_file.is_some() => read_secret_variable(&name, path),
            Some(text) => Ok(text.to_owned()),
            None => Err(SettingsProblem::new(
                format!("{name} is not UTF-8"),
                "set it to UTF-8 text",
            )),
        };
        match text.map(|text| parse_text_value(key.kind(), &text)) {
            Ok(value) => written.override_with(&name, key, value),
            Err(problem) => problems.push(problem),
        }
    }
}

/// Whether an unknown variable was probably meant for Sojourn: it is in one of our sections, lacks
/// only its section, or has a typo.
fn resembles_setting(variable: &str) -> bool {
    let name = variable.trim_start_matches(VARIABLE_PREFIX);
    let name = replace_synonym(&name.trim_end_matches("_FILE").to_ascii_lowercase());
    let first_word = name.split('_').next().unwrap_or_default();
    let is_typo =
        |typed: &str, known: &str| strsim::damerau_levenshtein(typed, known) <= typed.len() / 4;
    // people try the last two for the settings file and for `web.listen`
    let mut known = Setting::all().map(Setting::name).chain(["config", "port"]);
    known.any(|known| match known.split_once('.') {
        Some((section, key)) => {
            first_word == section || name == key || is_typo(&name, &format!("{section}_{key}"))
        }
        None => is_typo(&name, known) || is_typo(first_word, known),
    })
}

/// The key that a variable sets: `SOJOURN_PROVIDERS_MY_SSO_CLIENT_ID` sets `client_id` of `my-sso`.
fn find_key(variable: &str) -> Option<ValueKey> {
    let in_table = |collection: Collection, separator: &str| {
        let rest = variable.strip_prefix(&collection.setting().variable())?;
        let rest = rest.strip_prefix('_')?.to_ascii_lowercase();
        collection.members().find_map(|member| {
            let table = rest.strip_suffix(member.name())?.strip_suffix('_')?;
            (!table.is_empty()).then(|| member.of(&table.replace('_', separator)))
        })
    };
    let mut single = Setting::all().filter(|it| !it.kind().is_collection());
    let setting = single.find(|it| it.variable() == variable);
    setting
        .map(ValueKey::Setting)
        .or_else(|| in_table(Collection::Providers, "-"))
        .or_else(|| in_table(Collection::Attributes, "_"))
}

/// Reads the secret, or the list of secrets, of a variable that ends with `_FILE`.
fn read_secret_variable(name: &str, path: &str) -> Result<String, SettingsProblem> {
    if path.is_empty() {
        let message = format!("{name} (from the environment) is empty");
        return Err(SettingsProblem::new(
            message,
            "set it to the path of a file that contains the secret, or unset it",
        ));
    }
    read_secret_file(Path::new(path)).map_err(|why| {
        let hint = "set the variable to the path of a file that contains the secret, and that this user can read";
        SettingsProblem::new(format!("{name}: {why}"), hint)
    })
}

/// Whether Kubernetes set this variable. It sets some for every service in the namespace, and the
/// variables of a service called `sojourn` or `sojourn-web` begin with our prefix.
fn is_kubernetes_variable(name: &str, value: &str) -> bool {
    let host = name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT");
    let link = ["tcp://", "udp://", "sctp://"]
        .iter()
        .any(|scheme| value.starts_with(scheme));
    let suffixes = [
        "_TCP_PROTO",
        "_TCP_PORT",
        "_TCP_ADDR",
        "_UDP_PROTO",
        "_UDP_PORT",
        "_UDP_ADDR",
    ];
    host || (name.contains("_PORT")
        && (link || suffixes.iter().any(|suffix| name.ends_with(suffix))))
}
