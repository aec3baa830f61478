//! Settings file: reads `sojourn.toml`, and says what is wrong with a file that is not TOML.
//!
//! The parser's own errors quote the line, which may contain a secret. Messages here name only its
//! number.

use std::path::PathBuf;

use figment::providers::{Format, Toml};
use figment::value::{Dict, Value};

use super::layer::SettingsLayer;
use super::problem::{SettingsProblem, hide_unusual_names};
use super::schema;
use super::secret_files::read_secret_files;
use super::text_file::read_text_file;

#[derive(Debug, Clone)]
pub enum SettingsFile {
    /// Given by the operator, so it must exist.
    Required(PathBuf),
    /// The default path; read if it exists.
    Optional(PathBuf),
}

/// Reads the values of the settings file.
pub(super) fn read_layer(
    file: &SettingsFile,
    problems: &mut Vec<SettingsProblem>,
) -> SettingsLayer {
    let (SettingsFile::Required(path) | SettingsFile::Optional(path)) = file;
    let source = path.display().to_string();
    let mut layer = SettingsLayer {
        source: source.clone(),
        values: Vec::new(),
    };
    let text = match read_text_file(path) {
        Ok(text) => text,
        Err(e)
            if e.kind() == std::io::ErrorKind::NotFound
                && matches!(file, SettingsFile::Optional(_)) =>
        {
            return layer;
        }
        Err(e) => {
            let hint = match e.kind() {
                std::io::ErrorKind::InvalidData => "save it as UTF-8",
                _ => "check the path of the settings file: --config FILE",
            };
            problems.push(SettingsProblem::new(
                format!("cannot read {source}: {e}"),
                hint,
            ));
            return layer;
        }
    };
    match Toml::from_str::<Dict>(&text) {
        Ok(mut dict) => {
            read_secret_files(&[], &mut dict, problems);
            collect_settings("", dict, &mut layer, problems);
        }
        Err(e) => {
            let start = e.span().map_or(0, |span| span.start.min(text.len()));
            let number = text[..start].matches('\n').count() + 1;
            let line = text.lines().nth(number - 1).unwrap_or_default();
            // names stand between back quotes: a secret without its quotes can look like one
            let parts = e.message().split('`').enumerate();
            let parts = parts.map(|(at, part)| {
                if at % 2 == 1 {
                    hide_unusual_names(part)
                } else {
                    part.into()
                }
            });
            let why = parts.collect::<Vec<_>>().join("`").replace('\n', ", ");
            let message = format!("{source} is not valid TOML: line {number}: {why}");
            problems.push(SettingsProblem::new(message, toml_hint(e.message(), line)));
        }
    }
    layer
}

/// How to correct a line. `why` is the message of the parser.
fn toml_hint(why: &str, line: &str) -> &'static str {
    let line = line.trim();
    let value = line.split_once('=').map(|(_, value)| value.trim_start());
    if why.contains("duplicate key") {
        return if line.starts_with('[') {
            "this section is there twice: write all its settings below one of them"
        } else {
            "this setting is there twice: remove one of them"
        };
    }
    if line.contains(['“', '”', '„', '‘', '’']) {
        return "use straight quotes: idle = \"30m\"";
    }
    match value {
        None if line.starts_with('[') => {
            "write the name of a section in brackets, alone in its line: [sessions]"
        }
        None if line.contains(':') => "write = between a setting and its value: idle = \"30m\"",
        None => {
            "each line must be a section, such as [sessions], or a setting with its value: idle = \"30m\""
        }
        Some(value) if value.starts_with('"') && value.contains('\\') => {
            "in double quotes, a backslash begins an escape: write it twice, or use single quotes"
        }
        Some(value) if value.starts_with(['"', '\'']) => {
            "end the text with the same quote, and write nothing after it"
        }
        Some(value) if value.starts_with(['[', '{']) => {
            "write each text in quotes, and commas between them: [\"a\", \"b\"]"
        }
        Some(_) => "write text in quotes: idle = \"30m\"",
    }
}

/// Collects the settings from nested tables, and reports unknown keys.
fn collect_settings(
    section: &str,
    dict: Dict,
    layer: &mut SettingsLayer,
    problems: &mut Vec<SettingsProblem>,
) {
    for (name, value) in dict {
        let path = if section.is_empty() {
            name
        } else {
            format!("{section}.{name}")
        };
        match (schema::find_setting(&path), value) {
            (Some(setting), value) => layer.values.push((setting.key, value)),
            (None, Value::Dict(_, inner)) if schema::is_section(&path) => {
                collect_settings(&path, inner, layer, problems)
            }
            (None, _) if schema::is_section(&path) => {
                let message = format!("{path} (from {}) is a section, not a setting", layer.source);
                problems.push(SettingsProblem::new(
                    message,
                    format!("write [{path}], and its settings below it"),
                ));
            }
            (None, Value::Dict(_, inner)) => {
                let keys = inner.keys().map(|k| format!("{path}.{k}"));
                let unknown: Vec<String> = if inner.is_empty() {
                    vec![path.clone()]
                } else {
                    keys.collect()
                };
                problems.extend(
                    unknown
                        .iter()
                        .map(|k| SettingsProblem::unknown_key(k, &layer.source)),
                );
            }
            (None, _) => problems.push(SettingsProblem::unknown_key(&path, &layer.source)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The problem of a file with this content.
    fn problem(text: impl AsRef<[u8]>) -> SettingsProblem {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("sojourn.toml");
        std::fs::write(&path, text).expect("write the settings");
        let mut problems = Vec::new();
        read_layer(&SettingsFile::Optional(path), &mut problems);
        problems.pop().expect("find a problem")
    }

    #[test]
    fn hints_fit_the_line() {
        for (text, line, hint) in [
            ("[sessions]\nidle = 30m", 2, "write text in quotes"),
            ("[sessions]\nidle = “30m”", 2, "straight quotes"),
            (
                "[sessions]\n[web]\n[sessions]",
                3,
                "this section is there twice",
            ),
            (
                "[sessions]\nidle = '1m'\nidle = '2m'",
                3,
                "this setting is there twice",
            ),
            ("[sessions\nidle = '1m'", 1, "alone in its line"),
            ("[sessions]\nidle: '1m'", 2, "write = between"),
            ("[sessions]\nidle", 2, "with its value"),
            (
                "[sessions]\nidle = \"1m",
                2,
                "end the text with the same quote",
            ),
            ("[sessions]\nidle = '1m' or so", 2, "write nothing after it"),
            ("data = \"C:\\data\"", 1, "write it twice"),
            (
                "[web]\nredirect_domains = [\"a\" \"b\"]",
                2,
                "commas between them",
            ),
        ] {
            let problem = problem(text);
            assert!(
                problem.message.contains(&format!("line {line}: ")) && problem.hint.contains(hint),
                "{text}: {problem}"
            );
        }
        let other = problem(b"data = 'caf\xe9'");
        assert!(
            other.message.contains("not UTF-8") && other.hint == "save it as UTF-8",
            "{other}"
        );
    }
}
