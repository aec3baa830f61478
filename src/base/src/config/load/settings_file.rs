//! Settings file: reads `sojourn.toml`, and says what is wrong with a file that is not TOML.
//!
//! The parser's own errors quote the line, which may contain a secret. Messages here name only its
//! number.
//!
//! `password_file = "…"` names the file of a secret, which takes the place of the path at once. So only
//! a node's own file and the commands of operators can name files, never the cluster.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde_json::Value as Json;

use super::nesting::find_too_deep_line;
use super::syntax_error::describe_syntax_error;
use super::written::WrittenSettings;
use crate::config::kind::{Collection, ValueKind};
use crate::config::parse::text_file::{read_secret_file, read_text_file};
use crate::config::problem::SettingsProblem;
use crate::config::schema::{Member, Setting};
use crate::config::value::{Value, parse_text_value};
use crate::config::value_key::ValueKey;

const FILE_SUFFIX: &str = "_file";

#[derive(Debug, Clone)]
pub enum SettingsFile {
    /// Given by the operator, so it must exist.
    Required(PathBuf),
    /// The default path; read if it exists.
    Optional(PathBuf),
}

/// Reads the values of the settings file.
pub(crate) fn read_file(
    file: &SettingsFile,
    problems: &mut Vec<SettingsProblem>,
) -> WrittenSettings {
    read_file_except(file, &[], problems)
}

/// Reads the values of the settings file, as if it lacked the `skipped` settings.
pub(super) fn read_file_except(
    file: &SettingsFile,
    skipped: &[Setting],
    problems: &mut Vec<SettingsProblem>,
) -> WrittenSettings {
    let (SettingsFile::Required(path) | SettingsFile::Optional(path)) = file;
    let mut reader = FileReader {
        source: path.display().to_string(),
        written: WrittenSettings {
            file: path.clone(),
            ..WrittenSettings::default()
        },
        problems,
    };
    match read_text_file(path) {
        Ok(text) => match parse_toml(&text, &reader.source) {
            Ok(mut table) => {
                for setting in skipped {
                    table.remove(setting.name());
                }
                reader.read_section("", table);
            }
            Err(problem) => reader.problems.push(problem),
        },
        Err(e) if e.kind() == ErrorKind::NotFound && matches!(file, SettingsFile::Optional(_)) => {}
        Err(e) => {
            let hint = match e.kind() {
                ErrorKind::InvalidData => "save it as UTF-8",
                _ => "check the path of the settings file: --config FILE",
            };
            let message = format!("cannot read {}: {e}", reader.source);
            reader.problems.push(SettingsProblem::new(message, hint));
        }
    }
    reader.written
}

fn parse_toml(text: &str, source: &str) -> Result<toml::Table, SettingsProblem> {
    if let Some(number) = find_too_deep_line(text) {
        return Err(SettingsProblem::new(
            format!("{source} is nested too deeply: line {number}"),
            "close each bracket, and write text in quotes",
        ));
    }
    text.parse()
        .map_err(|error| describe_syntax_error(text, source, &error))
}

struct FileReader<'a> {
    source: String,
    written: WrittenSettings,
    problems: &'a mut Vec<SettingsProblem>,
}

impl FileReader<'_> {
    fn read_section(&mut self, section: &str, table: toml::Table) {
        for (name, value) in table {
            let path = match section {
                "" => name,
                _ => format!("{section}.{name}"),
            };
            let find = |name: &str| Setting::find(name).map(ValueKey::Setting);
            let is_section = Setting::all().any(|it| !path.is_empty() && it.section() == path);
            match (find(&path), value) {
                (Some(key), value) => self.read_value(key, value),
                (None, toml::Value::Table(inner)) if is_section => self.read_section(&path, inner),
                (None, _) if is_section => self.problems.push(SettingsProblem::new(
                    format!("{path} (from {}) is a section, not a setting", self.source),
                    format!("write [{path}], and its settings below it"),
                )),
                (None, toml::Value::Table(inner)) if !inner.is_empty() => {
                    inner
                        .keys()
                        .for_each(|key| self.refuse_unknown(&format!("{path}.{key}")));
                }
                (None, value) => match find_secret(&path, find) {
                    Some(key) => self.read_secret(key, &value),
                    None => self.refuse_unknown(&path),
                },
            }
        }
    }

    fn refuse_unknown(&mut self, path: &str) {
        self.problems
            .push(SettingsProblem::unknown_key(path, &self.source));
    }

    fn read_value(&mut self, key: ValueKey, value: toml::Value) {
        match (key.kind(), value) {
            (ValueKind::Tables(collection), value) => {
                for (name, table) in self.expect_table(&key, value).into_iter().flatten() {
                    self.read_table(collection, &name, table);
                }
            }
            (ValueKind::Logo, toml::Value::String(path)) => {
                let beside_file = self.written.file.with_file_name(&path);
                let found = beside_file.to_str().filter(|_| beside_file.is_file());
                self.written.values.insert(key, found.unwrap_or(&path));
            }
            (_, value) => self.written.values.insert(key, to_json(value)),
        }
    }

    fn read_table(&mut self, collection: Collection, table: &str, members: toml::Value) {
        let Some(members) = self.expect_table(&collection.of(table), members) else {
            return;
        };
        self.written
            .values
            .insert(collection.of(table), Value::table());
        for (name, value) in members {
            let secret = find_secret(&name, |name| collection.find_member(table, name).ok());
            match (collection.find_member(table, &name), secret) {
                (Ok(key), _) if key.member() == Some(Member::AppClosed) => {
                    self.written.problems.push(SettingsProblem::new(
                        format!("{key} (from {}) cannot be set in a file", self.source),
                        "remove it; `sojourn app close` and `sojourn app open` change it",
                    ));
                }
                (Ok(key), _) => self.read_value(key, value),
                (_, Some(key)) => self.read_secret(key, &value),
                (Err(unknown), None) => self.written.problems.push(SettingsProblem {
                    message: format!("{} (from {})", unknown.message, self.source),
                    ..unknown
                }),
            }
        }
    }

    fn expect_table(&mut self, key: &ValueKey, value: toml::Value) -> Option<toml::Table> {
        if let toml::Value::Table(table) = value {
            return Some(table);
        }
        self.written.problems.push(SettingsProblem::new(
            format!("{key} (from {}) is not a table", self.source),
            format!("write [{}.NAME], and its settings below it", key.setting()),
        ));
        None
    }

    /// Keys are read in the order of their names, so the secret itself came first if the file has both.
    fn read_secret(&mut self, key: ValueKey, path: &toml::Value) {
        let secret = match path.as_str() {
            _ if self.written.values.contains(&key) => Err(format!("{key} is set, too")),
            Some(path) => read_secret_file(Path::new(path)),
            None => Err("it is not a path".to_owned()),
        };
        match secret.map(|secret| parse_text_value(key.kind(), &secret)) {
            Ok(secret) => self.written.values.insert(key, secret),
            Err(why) => self.problems.push(SettingsProblem::new(
                format!("{key}{FILE_SUFFIX}: {why}"),
                "set either the secret, or the path of a file that contains it and that this user can read",
            )),
        }
    }
}

/// The secret whose file this name gives.
fn find_secret(name: &str, find: impl Fn(&str) -> Option<ValueKey>) -> Option<ValueKey> {
    find(name.strip_suffix(FILE_SUFFIX)?).filter(|key| key.kind().is_secret())
}

/// Never `null`, which would unset a value. No setting takes a fraction or a date.
fn to_json(value: toml::Value) -> Json {
    match value {
        toml::Value::String(text) => text.into(),
        toml::Value::Integer(number) => number.into(),
        toml::Value::Boolean(flag) => flag.into(),
        toml::Value::Float(number) if number.is_finite() => number.into(),
        toml::Value::Float(_) | toml::Value::Datetime(_) => Json::Object(serde_json::Map::new()),
        toml::Value::Array(items) => items.into_iter().map(to_json).collect(),
        toml::Value::Table(table) => table
            .into_iter()
            .map(|(key, it)| (key, to_json(it)))
            .collect(),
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
        read_file(&SettingsFile::Optional(path), &mut problems);
        problems.pop().expect("find a problem")
    }

    #[test]
    fn repeated_section_is_named() {
        let twice = problem("[web]\n[users]\n[web]");
        assert!(twice.message.contains("key `web`"), "{twice}");
        let dotted = problem("users.signup = 'invite'\nweb.listen = ''\n[web] # proxies");
        assert!(dotted.message.contains("key `web`"), "{dotted}");
        assert!(dotted.hint.starts_with("web.listen above"), "{dotted}");
        let secret = problem("[s3cr3t-9f8a7b6c]\n[s3cr3t-9f8a7b6c]");
        assert!(!secret.to_string().contains("s3cr3t"), "{secret}");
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
            ("[sessions]\nidle\u{a0}= '1m'", 2, "no-break space"),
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
                problem.message.contains(&format!("TOML: line {line}"))
                    && problem.hint.contains(hint),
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
