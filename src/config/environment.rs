//! Environment: reads the settings in environment variables.
//!
//! `SOJOURN_SESSIONS_IDLE` sets `sessions.idle`. With `_FILE` at its end, the variable of a secret
//! contains the path of a file with the secret. A variable that belongs to no setting is an error,
//! so that a misspelled one does not keep a default in place.

use std::ffi::OsString;
use std::path::Path;

use super::layer::SettingsLayer;
use super::problem::SettingsProblem;
use super::schema::{self, SETTINGS, Setting, SettingKind, VARIABLE_PREFIX};
use super::text_file::{BYTE_ORDER_MARK, decode_secret, describe_file_error};
use super::value::parse_text_value;
use super::{attributes, providers};

/// Variables with our prefix that are not settings: the log filter, and the path of the settings
/// file.
const NON_SETTING_VARIABLES: [&str; 2] = ["SOJOURN_LOG", "SOJOURN_CONFIG"];

/// The settings in environment variables, each as a layer of its own. Unknown variables with our
/// prefix are problems.
pub(super) fn read_layers(
    variables: &[(OsString, OsString)],
    problems: &mut Vec<SettingsProblem>,
) -> Vec<SettingsLayer> {
    let mut layers: Vec<SettingsLayer> = Vec::new();
    for (name, value) in variables {
        let name = name.to_string_lossy();
        if !name.starts_with(VARIABLE_PREFIX) || NON_SETTING_VARIABLES.contains(&&*name) {
            continue;
        }
        if let Some(table) = attributes::parse_variable(&name, &value.to_string_lossy())
            && let Some(setting) = schema::find_setting("attributes")
        {
            layers.push(SettingsLayer::single(&name, setting, table));
            continue;
        }
        let Some((setting, content)) = find_setting_by_variable(&name) else {
            if !is_kubernetes_variable(&name, &value.to_string_lossy()) {
                problems.push(SettingsProblem::unknown_variable(&name));
            }
            continue;
        };
        let text = match (value.to_str(), content) {
            (Some(text), VariableContent::Value) => Ok(text.to_owned()),
            (Some(path), VariableContent::FilePath) => {
                read_secret_variable(&name, path, setting.kind)
            }
            (None, _) => Err(SettingsProblem::new(
                format!("{name} is not UTF-8"),
                "set it to UTF-8 text",
            )),
        };
        let variable = match content {
            VariableContent::FilePath => name.trim_end_matches("_FILE"),
            VariableContent::Value => &*name,
        };
        if layers
            .iter()
            .any(|l| l.source.trim_end_matches("_FILE") == variable)
        {
            let message =
                format!("{variable} and {variable}_FILE are both set (from the environment)");
            problems.push(SettingsProblem::new(message, "unset one of them"));
        }
        match text {
            Ok(text) if matches!(setting.kind, SettingKind::Providers) => {
                layers.push(SettingsLayer::single(
                    &name,
                    setting,
                    providers::parse_variable(variable, &text),
                ));
            }
            Ok(text) => layers.push(SettingsLayer::single(
                &name,
                setting,
                parse_text_value(setting.kind, &text),
            )),
            Err(problem) => problems.push(problem),
        }
    }
    layers
}

/// Whether a variable contains the value, or the path of a file that contains the value.
#[derive(Clone, Copy)]
enum VariableContent {
    FilePath,
    Value,
}

fn find_setting_by_variable(name: &str) -> Option<(&'static Setting, VariableContent)> {
    let has_name = |s: &&Setting| !s.kind.is_collection() && schema::variable_name(s) == name;
    if providers::find_variable_key(name).is_some() {
        return schema::find_setting("providers").map(|setting| (setting, VariableContent::Value));
    }
    if let Some(setting) = SETTINGS.iter().find(has_name) {
        return Some((setting, VariableContent::Value));
    }
    let variable = name.strip_suffix("_FILE")?;
    if providers::find_variable_key(variable) == Some(providers::SECRET_KEY) {
        return schema::find_setting("providers")
            .map(|setting| (setting, VariableContent::FilePath));
    }
    let setting = SETTINGS
        .iter()
        .find(|s| s.kind.is_secret() && schema::variable_name(s) == variable)?;
    Some((setting, VariableContent::FilePath))
}

/// Reads the secret, or the list of secrets, of a variable that ends with `_FILE`.
fn read_secret_variable(
    name: &str,
    path: &str,
    kind: SettingKind,
) -> Result<String, SettingsProblem> {
    if path.is_empty() {
        let message = format!("{name} (from the environment) is empty");
        return Err(SettingsProblem::new(
            message,
            "set it to the path of a file that contains the secret, or unset it",
        ));
    }
    let path = Path::new(path);
    let secret = std::fs::read(path).and_then(|bytes| {
        let has_mark = bytes.starts_with(BYTE_ORDER_MARK.as_bytes());
        decode_secret(bytes).map(|secret| (secret, has_mark))
    });
    match secret {
        // existing cookies may be signed with the mark as a part of the first secret
        Ok((secrets, true)) if matches!(kind, SettingKind::Secrets) => {
            let first = secrets.split([',', '\n']).next().unwrap_or_default();
            Ok(format!("{secrets}\n{BYTE_ORDER_MARK}{first}"))
        }
        Ok((secret, _)) => Ok(secret),
        Err(e) => {
            let hint = "set the variable to the path of a file that contains the secret, and that this user can read";
            Err(SettingsProblem::new(
                format!("{name}: {}", describe_file_error(path, &e)),
                hint,
            ))
        }
    }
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
