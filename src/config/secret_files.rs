//! Secret files: lets the settings file name the file of a secret: `password_file = "…"`.
//!
//! The secret takes the place of the path as soon as the settings file is read. So only a node's own
//! file and the commands of operators can name files, never the cluster.

use std::path::Path;

use figment::value::{Dict, Value};

use super::problem::SettingsProblem;
use super::schema::{self, SettingKind};
use super::text_file::read_secret_file;
use super::value::parse_text_value;

const SUFFIX: &str = "_file";

/// Replaces each `NAME_file` of a secret by `NAME`. `section` is the path of `table`.
pub(super) fn read_secret_files(
    section: &[&str],
    table: &mut Dict,
    problems: &mut Vec<SettingsProblem>,
) {
    for (name, value) in table.iter_mut() {
        if let Value::Dict(_, inner) = value {
            read_secret_files(&[section, &[name]].concat(), inner, problems);
        }
    }
    let names = table.keys().filter_map(|key| key.strip_suffix(SUFFIX));
    let secrets = names.filter_map(|name| Some((name.to_owned(), find_secret(section, name)?)));
    for (name, kind) in secrets.collect::<Vec<_>>() {
        let key = [section, &[&name]].concat().join(".");
        let path = table.remove(&format!("{name}{SUFFIX}"));
        let secret = match path.as_ref().and_then(Value::as_str) {
            _ if table.contains_key(&name) => Err(format!("{key} is set, too")),
            Some(path) => read_secret_file(Path::new(path)),
            None => Err("it is not a path".to_owned()),
        };
        match secret {
            Ok(secret) => _ = table.insert(name, parse_text_value(kind, &secret)),
            Err(why) => problems.push(SettingsProblem::new(
                format!("{key}{SUFFIX}: {why}"),
                "set either the secret, or the path of a file that contains it and that this user can read",
            )),
        }
    }
}

/// The kind of a secret; `None` if this key names none.
fn find_secret(section: &[&str], name: &str) -> Option<SettingKind> {
    match (section, name) {
        (["providers", _], "client_secret") | (["apps", _], "secret") => Some(SettingKind::Text),
        _ => {
            let setting = schema::find_setting(&[section, &[name]].concat().join("."))?;
            setting.kind.is_secret().then_some(setting.kind)
        }
    }
}
