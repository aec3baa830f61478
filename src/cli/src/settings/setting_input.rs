//! Setting input: turns the text of an argument into the value of a setting.

use std::path::Path;

use sojourn_base::config::{Logo, SettingValues, SettingsProblem, ValueKey, ValueKind};

use crate::Failure;

/// Adds the value that an argument means. A logo is read from its file.
pub(crate) fn enter_text(
    values: &mut SettingValues,
    key: ValueKey,
    text: &str,
) -> Result<(), Failure> {
    match key.kind() {
        ValueKind::Logo if !text.is_empty() => {
            let logo = Logo::read(Path::new(text)).map_err(|problem| {
                let hint = problem.hint.split(';').next().unwrap_or_default();
                SettingsProblem::new(&problem.message, hint)
            })?;
            values.insert_logo(key, logo);
        }
        ValueKind::Rules => {
            let hint = "`sojourn settings allow` sets it, `sojourn settings unset` removes it";
            let table = serde_json::from_str(text)
                .map_err(|_| SettingsProblem::new(format!("{key} is an access rule"), hint))?;
            values.enter(key, serde_json::Value::Object(table))?;
        }
        _ => {
            let value =
                parse_printed_list(key.kind(), text).unwrap_or_else(|| key.parse_text(text));
            values.enter(key, value)?;
        }
    }
    Ok(())
}

/// A list as the commands print it, such as `["a", "b"]`.
fn parse_printed_list(kind: ValueKind, text: &str) -> Option<serde_json::Value> {
    let items: Vec<String> = serde_json::from_str(text).ok()?;
    let is_list = kind.is_list() || kind == ValueKind::Lines;
    (is_list && !kind.is_secret()).then(|| items.into())
}
