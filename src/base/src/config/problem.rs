//! Problem: an error in the settings, with everything that an operator needs to correct it.
//!
//! All problems are reported together. Each names the setting, its value, the source of the value,
//! the allowed values, and a hint. Secrets are never quoted, wherever they stand: a damaged file
//! can turn one into the name of a setting, and people write passwords into URLs, and keys where
//! the path of their file belongs.

use std::fmt;

use super::kind::ValueKind;
use super::load::spelling::{closest_match, replace_synonym};
use super::parse::text_file::is_key_material;
use super::schema::Setting;

/// The longest name in a message; no setting has such a long one.
const NAME_CHARS_MAX: usize = 40;
/// A message or a hint that is longer quotes an oversized value, and loses its middle.
const TEXT_BYTES_MAX: usize = 4_000;
/// How much of such a text stays at each end.
const TEXT_END_BYTES: usize = 200;

/// One error or warning: a message without a full stop, and a hint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettingsProblem {
    pub message: String,
    pub hint: String,
}

impl SettingsProblem {
    pub fn new(message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            message: shorten(message.into()),
            hint: shorten(hint.into()),
        }
    }

    /// A value that `setting` does not allow. `origin` is empty, or names its source after a blank. If
    /// `hint` is empty, the hint names the default.
    pub(super) fn invalid_value(setting: Setting, value: &str, origin: &str, hint: &str) -> Self {
        let is_secret = match setting.kind() {
            ValueKind::Path | ValueKind::Logo => is_key_material(value.trim_matches('"')),
            // people mistake the private key for the public one
            ValueKind::Recipients => true,
            kind => kind.is_secret(),
        };
        let value = if is_secret {
            HIDDEN_VALUE.to_owned()
        } else {
            hide_url_credentials(value)
        };
        let hint = match hint {
            "" => format!("the default is {}", setting.default_value()),
            hint => hide_url_credentials(hint),
        };
        let allowed = setting.kind().describe_allowed();
        Self::new(
            format!("{setting} = {value}{origin} is not {allowed}"),
            hint,
        )
    }

    /// A key in the settings file that is not a setting.
    pub(super) fn unknown_key(key: &str, source: &str) -> Self {
        let names = || Setting::all().map(Setting::name);
        let meant = replace_synonym(key);
        let same_leaf = || names().find(|name| name.rsplit('.').next() == meant.rsplit('.').next());
        let all = "`sojourn config print` shows all settings";
        let hint = match closest_match(&meant, names()).or_else(same_leaf) {
            Some(similar) => format!("did you mean {similar}? {all}"),
            None => all.into(),
        };
        let shown = hide_unusual_names(key);
        Self::new(format!("unknown setting {shown} (from {source})"), hint)
    }

    /// An environment variable `SOJOURN_*` that belongs to no setting.
    pub(super) fn unknown_variable(name: &str) -> Self {
        let is_of = |setting: Setting| name.starts_with(&setting.variable());
        let known: Vec<String> = Setting::all().map(Setting::variable).collect();
        let similar = closest_match(&replace_synonym(name), known.iter().map(String::as_str));
        let hint = match similar {
            _ if name == "SOJOURN_PORT" => {
"unset it, and set an address with the port, as in SOJOURN_WEB_LISTEN=127.0.0.1:4000".into()
}
_ if is_of(Setting::Access) => {
                "write access rules into the settings file: [[access]]".into()
            }
            _ if is_of(Setting::Apps) || is_of(Setting::Groups) => {
                "write apps and groups into the settings file: [apps.NAME], [groups.NAME]".into()
            }
            _ if is_of(Setting::Providers) => {
                "name a provider and one of its settings, as in SOJOURN_PROVIDERS_GOOGLE_CLIENT_ID"
                    .into()
            }
            _ if is_of(Setting::Attributes) => {
                "name an attribute and one of its settings, as in SOJOURN_ATTRIBUTES_PHONE_LABEL"
                    .into()
            }
            Some(similar) if name == format!("{similar}_FILE") => {
                format!("only secrets can be read from files: set {similar} instead")
            }
            Some(similar) => format!("did you mean {similar}? otherwise unset {name}"),
            None => format!("unset {name}; `sojourn config print` shows all settings"),
        };
        Self::new(
            format!("unknown setting {name} (from the environment)"),
            hint,
        )
    }
}

fn shorten(mut text: String) -> String {
    if text.len() > TEXT_BYTES_MAX {
        let start = text.floor_char_boundary(TEXT_END_BYTES);
        let end = text.ceil_char_boundary(text.len() - TEXT_END_BYTES);
        text.replace_range(start..end, "…");
    }
    text
}

impl fmt::Display for SettingsProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n  hint: {}", self.message, self.hint)
    }
}

/// What stands for a secret wherever values are shown.
pub const HIDDEN_VALUE: &str = "(hidden)";

/// Whether people could give this name to a setting or a column. Other texts may be secrets in the
/// wrong place.
pub fn is_plausible_name(text: &str) -> bool {
    let letters = text.trim_end_matches(|c: char| c.is_ascii_digit());
    let has_few_digits = text.len() - letters.len() <= 3;
    let is_letter = |c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '-' | ' ');
    text.len() <= NAME_CHARS_MAX && has_few_digits && letters.chars().all(is_letter)
}

/// Hides the parts of a dotted name that may be secrets. Signs and other short parts stay.
pub(super) fn hide_unusual_names(path: &str) -> String {
    let is_shown = |part: &&str| part.len() <= 2 || is_plausible_name(part);
    path.split('.')
        .map(|part| Some(part).filter(is_shown).unwrap_or(HIDDEN_VALUE))
        .collect::<Vec<_>>()
        .join(".")
}

/// Hides user names and passwords in URLs, also in those without a scheme.
pub fn hide_url_credentials(text: &str) -> String {
    let hide = |word: &str| {
        let start = word.find("://").map_or(0, |scheme| scheme + 3);
        match word.rfind('@') {
            Some(end) if word.get(start..end).is_some_and(|user| user.contains(':')) => {
                format!("{}{HIDDEN_VALUE}{}", &word[..start], &word[end..])
            }
            _ => word.to_owned(),
        }
    };
    text.split_inclusive([' ', '"', '\'', ','])
        .map(hide)
        .collect()
}

/// All problems of the settings, at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettingsProblems(pub Vec<SettingsProblem>);

impl fmt::Display for SettingsProblems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<String> = self.0.iter().map(SettingsProblem::to_string).collect();
        f.write_str(&lines.join("\n"))
    }
}

impl SettingsProblems {
    /// The value, if there is no problem.
    pub(super) fn or<T>(self, value: T) -> Result<T, Self> {
        if self.0.is_empty() {
            Ok(value)
        } else {
            Err(self)
        }
    }
}

impl std::error::Error for SettingsProblems {}

impl From<SettingsProblem> for SettingsProblems {
    fn from(problem: SettingsProblem) -> Self {
        Self(vec![problem])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_in_urls_are_hidden() {
        for (text, shown) in [
            (
                "\"https://ada:hunter2@id.example.com/\"",
                "\"https://(hidden)@id.example.com/\"",
            ),
            (
                "write \"https://ada:hun@ter2@id.example.com\"",
                "write \"https://(hidden)@id.example.com\"",
            ),
            ("ada:hunter2@id.example.com", "(hidden)@id.example.com"),
            (
                "\"Example <id@example.com>\" https://example.com:80/@x",
                "\"Example <id@example.com>\" https://(hidden)@x",
            ),
            (
                "the host after @, with %40: user",
                "the host after @, with %40: user",
            ),
        ] {
            assert_eq!(hide_url_credentials(text), shown);
        }
    }

    #[test]
    fn oversized_value_is_shortened() {
        let value = "ä".repeat(1 << 20);
        let problem = SettingsProblem::invalid_value(Setting::SessionsIdle, &value, "", &value);
        assert!(problem.message.starts_with("sessions.idle = ää"));
        assert!(problem.message.contains("ää is not "));
        assert!(problem.to_string().len() < 1_000);
    }

    #[test]
    fn only_possible_names_are_shown() {
        assert_eq!(hide_unusual_names("sessions.idel"), "sessions.idel");
        assert_eq!(hide_unusual_names("redis.x9Lq2vRt7"), "redis.(hidden)");
        assert_eq!(hide_unusual_names("#"), "#");
        assert!(is_plausible_name("address1") && is_plausible_name("First name"));
        assert!(
            !is_plausible_name("12345678")
                && !is_plausible_name("5f4dcc3b5aa765d6")
                && !is_plausible_name("a$b")
        );
    }
}
