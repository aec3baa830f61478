//! Message: the signed request for one event, by the specification Standard Webhooks.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hyper::Request;
use hyper::header::{CONTENT_TYPE, USER_AGENT};
use ring::hmac;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::config::WebhookConfig;
use sojourn_base::hex;
use sojourn_base::outbound::http::HttpError;
use sojourn_store::state::sqlite::deliveries::Delivery;

/// Both times are dates, not cluster time.
pub(super) fn build_request(
    webhook: &WebhookConfig,
    delivery: &Delivery,
    changed_at: Millis,
    sent_at: Millis,
) -> Result<Request<Bytes>, HttpError> {
    let body = format!(
        r#"{{"type":"{}","timestamp":"{}","data":{}}}"#,
        delivery.event.name(),
        format_rfc3339(changed_at),
        json!({"id": delivery.user})
    );
    let id = message_id(delivery);
    let timestamp = sent_at / 1_000;
    let content = format!("{id}.{timestamp}.{body}");
    let signatures: Vec<String> = webhook.keys().map(|key| sign(&key, &content)).collect();
    if signatures.is_empty() {
        return Err(HttpError::other("the webhook secret cannot be decrypted"));
    }
    Request::post(webhook.url.as_str())
        .header(CONTENT_TYPE, "application/json")
        .header(USER_AGENT, "sojourn")
        .header("webhook-id", id)
        .header("webhook-timestamp", timestamp)
        .header("webhook-signature", signatures.join(" "))
        .body(Bytes::from(body))
        .map_err(HttpError::other)
}

/// The same for all attempts. It covers the stamp, because a restored cluster uses log indexes again.
fn message_id(it: &Delivery) -> String {
    let event = it.event.name();
    let row = format!("{} {} {} {event} {}", it.app, it.index, it.stamp, it.user);
    let digest: [u8; 32] = Sha256::digest(row).into();
    format!("msg_{}", hex::encode(&digest[..16]))
}

fn sign(key: &[u8], content: &str) -> String {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), content.as_bytes());
    format!("v1,{}", STANDARD.encode(tag))
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::Secret;
    use sojourn_store::state::sqlite::deliveries::UserEvent;

    use super::*;

    #[test]
    fn signature_matches_the_official_library() {
        let mut webhook = WebhookConfig {
            url: "https://shop.example.com/hook".into(),
            secrets: vec![Secret::new(format!("whsec_{}", "QUJD".repeat(8)))],
        };
        let delivery = Delivery {
            app: "shop".into(),
            user: "u1".into(),
            event: UserEvent::Deleted,
            index: 7,
            stamp: 1_000,
            failures: 3,
        };
        let request = build_request(&webhook, &delivery, 1_000, 2_500).expect("build the request");
        // from standardwebhooks 1.4.2 for Python
        let expected = "v1,5DdX0qr2NgVypT3gvIYNfIlJ3wa5N1oyFj1O4YWVV7w=";
        assert_eq!(request.headers()["webhook-signature"], expected);
        webhook.secrets.clear();
        assert!(build_request(&webhook, &delivery, 1_000, 2_500).is_err());
    }
}
