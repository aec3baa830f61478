//! Read: converts settings with a single value to their types.
//!
//! If a value is invalid, the reader records a problem and continues with the default, so that a
//! single run reports all problems. No caller gets these defaults, because with a problem no
//! `Config` is returned.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use serde_json::Value as Json;

use super::spelling::closest_match;
use super::written::WrittenSettings;
use crate::config::kind::ValueKind;
use crate::config::parse::origin;
use crate::config::parse::secret::{self, Secret};
use crate::config::parse::text_file::is_key_material;
use crate::config::parse::units;
use crate::config::problem::SettingsProblem;
use crate::config::schema::Setting;
use crate::config::sections::agents::{AgentCallbacks, parse_listed_callback};
use crate::config::sections::backup::{self, BackupRecipient, BackupSchedule};
use crate::config::sections::branding::LogoSource;
use crate::config::value::to_toml;
use crate::config::value_key::ValueKey;
use crate::config::values::SettingValues;
use crate::limits;

/// How to correct an invalid value; may be empty.
type Hint = String;

/// Reads settings one by one and collects problems.
pub(crate) struct SettingsReader<'a> {
    pub values: &'a SettingValues,
    /// `None` for the values of a cluster.
    written: Option<&'a WrittenSettings>,
    pub problems: Vec<SettingsProblem>,
}

impl<'a> SettingsReader<'a> {
    pub(crate) fn of_node(written: &'a WrittenSettings) -> Self {
        Self {
            values: &written.values,
            written: Some(written),
            problems: written.problems.clone(),
        }
    }

    pub(crate) fn of_cluster(values: &'a SettingValues) -> Self {
        Self {
            values,
            written: None,
            problems: Vec::new(),
        }
    }

    /// What follows a key in messages: ` (from sojourn.toml)`. Empty if there is only one source.
    pub(super) fn origin_of(&self, key: &ValueKey) -> String {
        let source = self.written.and_then(|written| written.source_of(key));
        source.map_or_else(String::new, |source| format!(" (from {source})"))
    }

    pub(crate) fn is_set(&self, key: Setting) -> bool {
        !self.values.text(&ValueKey::Setting(key)).is_empty()
    }

    /// Reports a setting that has no effect without another one.
    pub(super) fn check_needs(&mut self, set: Setting, needed: Setting, hint: &str) {
        let is_lacking = self
            .values
            .plain(&ValueKey::Setting(needed))
            .is_none_or(|it| it == "");
        if self.is_set(set) && is_lacking {
            let origin = self.origin_of(&ValueKey::Setting(set));
            let message = format!("{set}{origin} is set, but {needed} is not");
            self.problems.push(SettingsProblem::new(message, hint));
        }
    }

    /// The logo that a text names. A value of the cluster never names a file.
    pub(crate) fn find_logo(&self, text: &str) -> Option<LogoSource> {
        match self.written {
            _ if text.is_empty() => None,
            Some(_) => Some(LogoSource::File(text.into())),
            None => self.values.logo(text).cloned().map(LogoSource::Stored),
        }
    }

    fn read_setting<T>(&mut self, key: Setting, parse: impl Fn(&Json) -> Result<T, Hint>) -> T {
        if let Some(value) = self.values.plain(&ValueKey::Setting(key)) {
            match parse(value) {
                Ok(parsed) => return parsed,
                Err(hint) => {
                    let origin = self.origin_of(&ValueKey::Setting(key));
                    let problem =
                        SettingsProblem::invalid_value(key, &to_toml(value), &origin, &hint);
                    self.problems.push(problem);
                }
            }
        }
        parse(&key.default_value()).expect("parse the default")
    }

    pub(crate) fn path(&mut self, key: Setting) -> PathBuf {
        self.read_setting(key, |v| match expect_text(v)? {
            text if is_key_material(text) => {
                Err("save it in a file, and write the path of the file here".into())
            }
            text => Ok(PathBuf::from(text)),
        })
    }

    /// A path; `None` if the setting is empty.
    pub(crate) fn optional_path(&mut self, key: Setting) -> Option<PathBuf> {
        Some(self.path(key)).filter(|p| !p.is_empty())
    }

    pub(crate) fn text(&mut self, key: Setting) -> String {
        self.read_setting(key, |v| check_text(key.kind(), expect_text(v)?))
    }

    /// The value that `parse` reads from a text.
    pub(crate) fn parsed<T>(&mut self, key: Setting, parse: impl Fn(&str) -> Result<T, Hint>) -> T {
        self.read_setting(key, |v| parse(expect_text(v)?))
    }

    /// The value that `parse` reads from a text; `None` if the setting is empty.
    pub(crate) fn optional_parsed<T>(
        &mut self,
        key: Setting,
        parse: impl Fn(&str) -> Result<T, Hint>,
    ) -> Option<T> {
        self.read_setting(key, |v| parse_optional(v, &parse))
    }

    /// A host and a port; `None` if the setting is empty.
    pub(super) fn optional_host_port(&mut self, key: Setting) -> Option<String> {
        self.read_setting(key, |v| parse_optional(v, parse_host_port))
    }

    pub(super) fn host_ports(&mut self, key: Setting) -> Vec<String> {
        self.list(key, parse_host_port)
    }

    pub(super) fn optional_domain(&mut self, key: Setting) -> Option<String> {
        self.read_setting(key, |v| {
            parse_optional(v, |name| origin::parse_domain(name.trim_start_matches('.')))
        })
    }

    /// The values that `parse` reads from a list of texts.
    pub(crate) fn list<T>(
        &mut self,
        key: Setting,
        parse: impl Fn(&str) -> Result<T, Hint>,
    ) -> Vec<T> {
        self.read_setting(key, |v| parse_list(v, &parse))
    }

    pub(super) fn host_patterns(&mut self, key: Setting) -> Vec<String> {
        self.read_setting(key, |v| parse_list(v, origin::parse_redirect_host))
    }

    pub(super) fn agent_callbacks(&mut self, key: Setting) -> AgentCallbacks {
        AgentCallbacks(self.read_setting(key, |v| parse_list(v, parse_listed_callback)))
    }

    pub(crate) fn networks(&mut self, key: Setting) -> Vec<IpNet> {
        self.read_setting(key, |v| parse_list(v, parse_network))
    }

    pub(super) fn backup_schedule(&mut self, key: Setting) -> BackupSchedule {
        self.read_setting(key, |v| {
            let times = parse_list(v, backup::parse_time_of_day)?;
            if times.is_empty() {
                return Err("to make no backups, leave out backup.folder".into());
            }
            Ok(BackupSchedule::new(times))
        })
    }

    pub(super) fn backup_recipients(&mut self, key: Setting) -> Vec<BackupRecipient> {
        self.read_setting(key, |v| {
            let recipients = parse_list(v, backup::parse_recipient)?;
            let mut keys = recipients
                .iter()
                .map(BackupRecipient::as_recipient)
                .peekable();
            if keys.peek().is_some() && age::Encryptor::with_recipients(keys).is_err() {
                return Err("use either keys that begin with age1pq1, or only others".into());
            }
            Ok(recipients)
        })
    }

    pub(crate) fn logo(&mut self, key: Setting) -> Option<LogoSource> {
        let path = self.path(key);
        self.find_logo(path.to_str()?)
    }

    pub(crate) fn duration(&mut self, key: Setting) -> Duration {
        self.read_setting(key, |v| {
            let ValueKind::Duration(from, to) = key.kind() else {
                return Err(Hint::new());
            };
            let millis = units::parse_duration(text_or_number(v)?.as_str())?;
            check_range(millis, from, to).map(Duration::from_millis)
        })
    }

    pub(crate) fn size(&mut self, key: Setting) -> u64 {
        self.read_setting(key, |v| {
            let ValueKind::Size(from, to) = key.kind() else {
                return Err(Hint::new());
            };
            check_range(units::parse_size(text_or_number(v)?.as_str())?, from, to)
        })
    }

    pub(crate) fn number(&mut self, key: Setting) -> u64 {
        self.read_setting(key, |v| {
            let ValueKind::Number(from, to) = key.kind() else {
                return Err(Hint::new());
            };
            let number = v.as_u64().ok_or_else(|| unquote_hint(key, v))?;
            check_range(number, from, to)
        })
    }

    pub(crate) fn flag(&mut self, key: Setting) -> bool {
        self.read_setting(key, |v| v.as_bool().ok_or_else(|| unquote_hint(key, v)))
    }

    /// A flag; `None` if the setting is "auto".
    pub(super) fn flag_or_auto(&mut self, key: Setting) -> Option<bool> {
        self.read_setting(key, |v| match v.as_str() {
            Some("auto") => Ok(None),
            _ => v.as_bool().map(Some).ok_or_else(|| unquote_hint(key, v)),
        })
    }

    /// A strong secret; `None` if the setting is empty.
    pub(super) fn optional_secret(&mut self, key: Setting) -> Option<Secret> {
        self.read_setting(key, |v| parse_optional(v, parse_secret))
    }

    /// A password; `None` if the setting is empty.
    pub(super) fn optional_password(&mut self, key: Setting) -> Option<Secret> {
        self.read_setting(key, |v| {
            parse_optional(v, |password| {
                if password.len() < limits::REDIS_PASSWORD_BYTES_MIN {
                    Err("generate one with `head -c 24 /dev/urandom | base64`".into())
                } else {
                    Ok(Secret::new(password))
                }
            })
        })
    }

    /// Cookie secrets. The first signs and must be strong. The others only verify and may be weak,
    /// so that operators can keep the secrets of existing apps: an attacker who guesses one can
    /// sign session ids, but must still guess a live id of 24 random bytes.
    pub(crate) fn secrets(&mut self, key: Setting) -> Vec<Secret> {
        self.read_setting(key, |v| {
            let secrets = parse_list(v, |text| match text {
                "" => Err("one of them is empty".to_owned()),
                secret => Ok(Secret::new(secret)),
            })?;
            match secrets.first().and_then(|first| secret::find_weakness(first.expose())) {
                None => Ok(secrets),
                Some(why) => Err(format!(
                    "the first one signs cookies and {why}; put a new one before it (`head -c 33 /dev/urandom | \
                     base64`), here and in your apps (Express: `secret: [new, old]`); existing cookies stay valid"
                )),
            }
        })
    }
}

/// The hint does not quote the value, which may be a secret.
fn expect_text(value: &Json) -> Result<&str, Hint> {
    let is_plain = || !matches!(value, Json::Array(_) | Json::Object(_));
    value.as_str().ok_or_else(|| {
        if is_plain() {
            "put it in quotes".into()
        } else {
            Hint::new()
        }
    })
}

/// Parses a text; `None` if it is empty.
fn parse_optional<T>(
    value: &Json,
    parse: impl Fn(&str) -> Result<T, Hint>,
) -> Result<Option<T>, Hint> {
    match expect_text(value)? {
        "" => Ok(None),
        text => parse(text).map(Some),
    }
}

/// Accepts a number too, so that the parser of units can report the missing unit.
fn text_or_number(value: &Json) -> Result<String, Hint> {
    match (value.as_str(), value.as_i64()) {
        (Some(text), _) => Ok(text.to_owned()),
        (None, Some(number)) => Ok(number.to_string()),
        (None, None) => Err(Hint::new()),
    }
}

fn unquote_hint(key: Setting, value: &Json) -> Hint {
    let Some(text) = value.as_str() else {
        return Hint::new();
    };
    let is_flag = matches!(key.kind(), ValueKind::Boolean | ValueKind::BooleanOrAuto);
    match text {
        "yes" | "on" if is_flag => "write true, without quotes".into(),
        "no" | "off" if is_flag => "write false, without quotes".into(),
        "true" | "false" if is_flag => format!("write it without quotes: {text}"),
        number if !is_flag && number.parse::<u64>().is_ok() => {
            format!("write it without quotes: {number}")
        }
        _ => Hint::new(),
    }
}

fn check_range(value: u64, from: u64, to: u64) -> Result<u64, Hint> {
    if (from..=to).contains(&value) {
        Ok(value)
    } else {
        Err(Hint::new())
    }
}

/// Parses each item of a list. `parse` should name the item in its hint.
fn parse_list<T>(value: &Json, parse: impl Fn(&str) -> Result<T, Hint>) -> Result<Vec<T>, Hint> {
    let Some(items) = value.as_array() else {
        return Err(if value.as_str().is_some() {
            "put brackets around it: [\"…\"]".into()
        } else {
            Hint::new()
        });
    };
    items.iter().map(|item| parse(expect_text(item)?)).collect()
}

fn check_text(kind: ValueKind, text: &str) -> Result<String, Hint> {
    let is_valid = match kind {
        ValueKind::Choice(words) if words.contains(&text) => true,
        ValueKind::Choice(words) => {
            let similar = closest_match(text, words.iter().copied());
            return Err(similar.map_or_else(Hint::new, |word| format!("did you mean \"{word}\"?")));
        }
        ValueKind::CookieName => {
            !text.is_empty()
                && text
                    .bytes()
                    .all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
        }
        ValueKind::Prefix => {
            (1..=limits::SESSION_PREFIX_BYTES_MAX).contains(&text.len())
                && text.bytes().all(|b| b.is_ascii_graphic())
        }
        _ => true,
    };
    if is_valid {
        Ok(text.to_owned())
    } else {
        Err(Hint::new())
    }
}

/// Checks a `host:port` to which other nodes can connect.
fn parse_host_port(text: &str) -> Result<String, Hint> {
    let (host, port) = text
        .rsplit_once(':')
        .ok_or_else(|| "add a port".to_owned())?;
    let bare = host.strip_circumfix('[', ']');
    let ip = bare.unwrap_or(host).parse::<IpAddr>();
    match (port.parse::<u16>(), ip) {
        (Ok(0), _) => Err("write a port other than 0".into()),
        (Ok(_), Ok(ip)) if ip.is_unspecified() => Err(format!(
            "\"{host}\" is a wildcard address: write the address of this machine"
        )),
        (Ok(_), Ok(ip)) if ip.is_ipv6() && bare.is_none() => {
            Err(format!("write \"[{host}]:{port}\""))
        }
        (Ok(_), Ok(_)) => Ok(text.to_owned()),
        (Ok(_), Err(_)) if bare.is_none() => {
            let host = host.to_ascii_lowercase();
            origin::check_host_name(&host).map(|()| format!("{host}:{port}"))
        }
        _ => Err(Hint::new()),
    }
}

fn parse_network(text: &str) -> Result<IpNet, Hint> {
    let net = text
        .parse::<IpNet>()
        .or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    let net = net.map_err(|_| format!("\"{text}\" is not a network"))?;
    if net.prefix_len() == 0 {
        return Err(format!(
            "\"{text}\" trusts every client, which could then forge its address; write the proxy's network"
        ));
    }
    Ok(net.trunc())
}

fn parse_secret(text: &str) -> Result<Secret, Hint> {
    match secret::find_weakness(text) {
        None => Ok(Secret::new(text)),
        Some(why) => Err(format!(
            "it {why}; generate one with `head -c 33 /dev/urandom | base64`"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advertised_address_needs_a_reachable_host_and_port() {
        for address in [
            "10.0.0.7:3001",
            "[fd00::7]:3001",
            "one:3001",
            "one.example.com:3001",
        ] {
            assert_eq!(parse_host_port(address).as_deref(), Ok(address));
        }
        for (invalid, expected) in [
            ("0.0.0.0:3001", "is a wildcard address"),
            ("[::]:3001", "is a wildcard address"),
            ("fd00::7:3001", "write \"[fd00::7]:3001\""),
            ("one", "add a port"),
            ("one:0", "other than 0"),
            ("one two:3001", ""),
            ("one:66000", ""),
        ] {
            let hint = parse_host_port(invalid).expect_err(invalid);
            assert!(hint.contains(expected), "{invalid}: {hint}");
        }
    }
}
