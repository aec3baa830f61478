//! Read: converts the merged settings to typed values.
//!
//! If a value is invalid, the reader records a problem and continues with the default, so that a
//! single run reports all problems. No caller gets these defaults, because with a problem no
//! [`super::Config`] is returned.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use figment::value::Value;
use ipnet::IpNet;

use super::attributes::{self, AttributeConfig};
use super::backup::{self, BackupRecipient, BackupSchedule};
use super::branding::LogoSource;
use super::layers::{MergedSettings, default_value, setting_value, source_name};
use super::origin::{self, Origin};
use super::problem::SettingsProblem;
use super::providers::{self, ProviderConfig};
use super::schema::{self, Setting, SettingKind};
use super::secret::{self, Secret};
use super::text_file::is_key_material;
use super::units;
use super::value::value_to_toml;
use crate::limits;

/// How to correct an invalid value; may be empty.
pub(super) type Hint = String;

/// Reads settings one by one and collects problems.
pub(super) struct SettingsReader<'a> {
    merged: &'a MergedSettings,
    pub(super) problems: Vec<SettingsProblem>,
}

impl<'a> SettingsReader<'a> {
    pub(super) fn new(merged: &'a MergedSettings) -> Self {
        Self {
            merged,
            problems: Vec::new(),
        }
    }

    pub(super) fn source_of(&self, key: &str) -> String {
        source_name(self.merged, key)
    }

    fn read_setting<T>(
        &mut self,
        key: &str,
        parse: impl Fn(&Setting, &Value) -> Result<T, Hint>,
    ) -> T {
        let setting = schema::find_setting(key).expect("find the setting in the schema");
        let value = setting_value(self.merged, setting);
        parse(setting, &value).unwrap_or_else(|hint| {
            let text = value_to_toml(&value);
            self.problems.push(SettingsProblem::invalid_value(
                setting,
                &text,
                &self.source_of(key),
                hint,
            ));
            parse(setting, &default_value(setting)).expect("parse the default")
        })
    }

    pub(super) fn path(&mut self, key: &str) -> PathBuf {
        self.read_setting(key, |_, v| match expect_text(v)? {
            text if is_key_material(text) => {
                Err("save it in a file, and write the path of the file here".into())
            }
            text => Ok(PathBuf::from(text)),
        })
    }

    /// A path; `None` if the setting is empty.
    pub(super) fn optional_path(&mut self, key: &str) -> Option<PathBuf> {
        Some(self.path(key)).filter(|p| !p.as_os_str().is_empty())
    }

    pub(super) fn text(&mut self, key: &str) -> String {
        self.read_setting(key, |setting, v| check_text(setting.kind, expect_text(v)?))
    }

    /// The value that `parse` reads from a text.
    pub(super) fn parsed<T>(&mut self, key: &str, parse: impl Fn(&str) -> Result<T, Hint>) -> T {
        self.read_setting(key, |_, v| parse(expect_text(v)?))
    }

    /// The value that `parse` reads from a text; `None` if the setting is empty.
    pub(super) fn optional_parsed<T>(
        &mut self,
        key: &str,
        parse: impl Fn(&str) -> Result<T, Hint>,
    ) -> Option<T> {
        self.read_setting(key, |_, v| parse_optional(v, &parse))
    }

    pub(super) fn origin(&mut self, key: &str) -> Origin {
        self.read_setting(key, |_, v| origin::parse_origin(expect_text(v)?))
    }

    pub(super) fn address(&mut self, key: &str) -> SocketAddr {
        self.read_setting(key, |_, v| parse_address(expect_text(v)?))
    }

    pub(super) fn optional_address(&mut self, key: &str) -> Option<SocketAddr> {
        self.read_setting(key, |_, v| parse_optional(v, parse_address))
    }

    /// A host and a port; `None` if the setting is empty.
    pub(super) fn optional_host_port(&mut self, key: &str) -> Option<String> {
        self.read_setting(key, |_, v| parse_optional(v, parse_host_port))
    }

    pub(super) fn optional_domain(&mut self, key: &str) -> Option<String> {
        self.read_setting(key, |_, v| {
            parse_optional(v, |name| origin::parse_domain(name.trim_start_matches('.')))
        })
    }

    pub(super) fn host_patterns(&mut self, key: &str) -> Vec<String> {
        self.read_setting(key, |_, v| parse_list(v, origin::parse_redirect_host))
    }

    pub(super) fn networks(&mut self, key: &str) -> Vec<IpNet> {
        self.read_setting(key, |_, v| parse_list(v, parse_network))
    }

    pub(super) fn backup_schedule(&mut self, key: &str) -> BackupSchedule {
        self.read_setting(key, |_, v| {
            let times = parse_list(v, backup::parse_time_of_day)?;
            if times.is_empty() {
                return Err("to make no backups, leave out backup.folder".into());
            }
            Ok(BackupSchedule::new(times))
        })
    }

    pub(super) fn backup_recipients(&mut self, key: &str) -> Vec<BackupRecipient> {
        self.read_setting(key, |_, v| {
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

    pub(super) fn logo(&mut self, key: &str) -> Option<LogoSource> {
        self.merged.find_logo(self.path(key))
    }

    pub(super) fn providers(&mut self, key: &str) -> Vec<ProviderConfig> {
        let setting = schema::find_setting(key).expect("find the setting in the schema");
        let value = setting_value(self.merged, setting);
        let (providers, problems) =
            providers::parse_providers(&value, &|path: &str| self.source_of(path));
        self.problems.extend(problems);
        providers
    }

    pub(super) fn attributes(&mut self, key: &str) -> Vec<AttributeConfig> {
        let setting = schema::find_setting(key).expect("find the setting in the schema");
        let value = setting_value(self.merged, setting);
        let (attributes, problems) =
            attributes::parse_attributes(&value, &|path: &str| self.source_of(path));
        self.problems.extend(problems);
        attributes
    }

    pub(super) fn duration(&mut self, key: &str) -> Duration {
        self.read_setting(key, |setting, v| {
            let SettingKind::Duration(from, to) = setting.kind else {
                return Err(Hint::new());
            };
            let millis = units::parse_duration(text_or_number(v)?.as_str())?;
            check_range(millis, from, to).map(Duration::from_millis)
        })
    }

    pub(super) fn size(&mut self, key: &str) -> u64 {
        self.read_setting(key, |setting, v| {
            let SettingKind::Size(from, to) = setting.kind else {
                return Err(Hint::new());
            };
            check_range(units::parse_size(text_or_number(v)?.as_str())?, from, to)
        })
    }

    pub(super) fn number(&mut self, key: &str) -> u64 {
        self.read_setting(key, |setting, v| {
            let SettingKind::Number(from, to) = setting.kind else {
                return Err(Hint::new());
            };
            let number = v
                .to_i128()
                .or_else(|| v.to_u128().and_then(|n| i128::try_from(n).ok()));
            let number = number.ok_or_else(|| unquote_hint(setting, v))?;
            check_range(u64::try_from(number).map_err(|_| Hint::new())?, from, to)
        })
    }

    pub(super) fn flag(&mut self, key: &str) -> bool {
        self.read_setting(key, |setting, v| {
            v.to_bool().ok_or_else(|| unquote_hint(setting, v))
        })
    }

    /// A flag; `None` if the setting is "auto".
    pub(super) fn flag_or_auto(&mut self, key: &str) -> Option<bool> {
        self.read_setting(key, |setting, v| match v.as_str() {
            Some("auto") => Ok(None),
            _ => v
                .to_bool()
                .map(Some)
                .ok_or_else(|| unquote_hint(setting, v)),
        })
    }

    /// A strong secret; `None` if the setting is empty.
    pub(super) fn optional_secret(&mut self, key: &str) -> Option<Secret> {
        self.read_setting(key, |_, v| parse_optional(v, parse_secret))
    }

    /// A password; `None` if the setting is empty.
    pub(super) fn optional_password(&mut self, key: &str) -> Option<Secret> {
        self.read_setting(key, |_, v| {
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
    pub(super) fn secrets(&mut self, key: &str) -> Vec<Secret> {
        self.read_setting(key, |_, v| {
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
fn expect_text(value: &Value) -> Result<&str, Hint> {
    let is_plain = || !matches!(value, Value::Array(..) | Value::Dict(..));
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
    value: &Value,
    parse: impl Fn(&str) -> Result<T, Hint>,
) -> Result<Option<T>, Hint> {
    match expect_text(value)? {
        "" => Ok(None),
        text => parse(text).map(Some),
    }
}

/// Accepts a number too, so that the parser of units can report the missing unit.
fn text_or_number(value: &Value) -> Result<String, Hint> {
    match (value.as_str(), value.to_i128()) {
        (Some(text), _) => Ok(text.to_owned()),
        (None, Some(number)) => Ok(number.to_string()),
        (None, None) => Err(Hint::new()),
    }
}

fn unquote_hint(setting: &Setting, value: &Value) -> Hint {
    let Some(text) = value.as_str() else {
        return Hint::new();
    };
    let is_flag = matches!(
        setting.kind,
        SettingKind::Boolean | SettingKind::BooleanOrAuto
    );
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
fn parse_list<T>(value: &Value, parse: impl Fn(&str) -> Result<T, Hint>) -> Result<Vec<T>, Hint> {
    let Some(items) = value.as_array() else {
        return Err(if value.as_str().is_some() {
            "put brackets around it: [\"…\"]".into()
        } else {
            Hint::new()
        });
    };
    items.iter().map(|item| parse(expect_text(item)?)).collect()
}

fn check_text(kind: SettingKind, text: &str) -> Result<String, Hint> {
    let is_valid = match kind {
        SettingKind::Choice(words) if words.contains(&text) => true,
        SettingKind::Choice(words) => {
            let similar = schema::closest_match(text, words.iter().copied());
            return Err(similar.map_or_else(Hint::new, |word| format!("did you mean \"{word}\"?")));
        }
        SettingKind::CookieName => {
            !text.is_empty()
                && text
                    .bytes()
                    .all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
        }
        SettingKind::Prefix => {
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

pub(super) fn parse_address(text: &str) -> Result<SocketAddr, Hint> {
    let loopback = text
        .strip_prefix("localhost:")
        .map(|port| format!("127.0.0.1:{port}"));
    loopback
        .as_deref()
        .unwrap_or(text)
        .parse()
        .map_err(|_| match text.strip_prefix(':') {
            Some(port) => format!("write \"0.0.0.0:{port}\" to listen on every address"),
            None if text.parse::<IpAddr>().is_ok() => "add a port".into(),
            None if text.parse::<u16>().is_ok() => format!("write \"127.0.0.1:{text}\""),
            None => Hint::new(),
        })
}

/// Checks a `host:port` to which other nodes can connect.
fn parse_host_port(text: &str) -> Result<String, Hint> {
    let (host, port) = text
        .rsplit_once(':')
        .ok_or_else(|| "add a port".to_owned())?;
    let bare = host
        .strip_prefix('[')
        .and_then(|host| host.strip_suffix(']'));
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
