//! Alerts: who hears of the problems of the cluster, in `[alerts]`.

use super::mail::parse_address;
use crate::config::load::read::SettingsReader;
use crate::config::parse::client_urls::check_redirect_uri;
use crate::config::parse::secret::Secret;
use crate::config::schema::Setting;

#[derive(Debug, Clone)]
pub struct AlertsConfig {
    pub is_enabled: bool,
    /// Empty: all admins.
    pub recipients: Vec<String>,
    pub heartbeat_url: Option<Secret>,
    pub requires_volume: bool,
}

pub(crate) fn read_alerts(read: &mut SettingsReader<'_>) -> AlertsConfig {
    AlertsConfig {
        is_enabled: read.flag(Setting::AlertsEnabled),
        recipients: read.list(Setting::AlertsRecipients, parse_recipient),
        heartbeat_url: read.optional_parsed(Setting::AlertsHeartbeatUrl, parse_heartbeat_url),
        requires_volume: read.flag(Setting::AlertsRequireVolume),
    }
}

fn parse_recipient(text: &str) -> Result<String, String> {
    parse_address(text).map_err(|_| "list email addresses, such as ops@example.com".to_owned())
}

fn parse_heartbeat_url(text: &str) -> Result<Secret, String> {
    // whether http is allowed depends on the IP address, which is checked for each request
    check_redirect_uri(text, true)?;
    Ok(Secret::new(text))
}
