//! Webhook: where an app hears of changed accounts, and the secrets that sign these requests.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::config::load::table_reader::TableReader;
use crate::config::parse::client_urls::check_redirect_uri;
use crate::config::parse::secret::Secret;
use crate::config::schema::Member;
use crate::config::value::as_items;
use crate::{limits, random};

const SECRET_PREFIX: &str = "whsec_";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookConfig {
    pub url: String,
    /// The newest first: two during a rotation, and none if this node cannot decrypt them.
    pub secrets: Vec<Secret>,
}

impl WebhookConfig {
    pub fn new_secret() -> String {
        format!("{SECRET_PREFIX}{}", STANDARD.encode(random::bytes::<32>()))
    }

    /// The HMAC key of each secret.
    pub fn keys(&self) -> impl Iterator<Item = Vec<u8>> {
        self.secrets.iter().filter_map(|it| decode_key(it.expose()))
    }
}

/// Standard Webhooks defines the form and the lengths.
fn decode_key(secret: &str) -> Option<Vec<u8>> {
    let key = STANDARD.decode(secret.strip_prefix(SECRET_PREFIX)?).ok()?;
    (24..=64).contains(&key.len()).then_some(key)
}

pub(super) fn read_webhook(table: &mut TableReader<'_, '_>) -> Option<WebhookConfig> {
    let secrets = table
        .get(Member::AppWebhookSecret)
        .map_or(Some(Vec::new()), as_items);
    let secrets =
        secrets.filter(|all| all.len() <= 2 && all.iter().all(|it| decode_key(it).is_some()));
    if secrets.is_none() {
        let hint = "write one or two secrets such as `echo whsec_$(head -c 32 /dev/urandom | base64)` prints";
        table.refuse(Member::AppWebhookSecret, "cannot be used", hint);
    }
    let url = table.line(Member::AppWebhook, limits::APP_URL_BYTES_MAX);
    if url.is_empty() {
        return None;
    }
    // whether http is allowed depends on the IP address, which is checked for each request
    if let Err(hint) = check_redirect_uri(&url, true) {
        table.refuse(Member::AppWebhook, "is not a valid URL", hint);
    }
    Some(WebhookConfig {
        url,
        secrets: secrets.into_iter().flatten().map(Secret::new).collect(),
    })
}
