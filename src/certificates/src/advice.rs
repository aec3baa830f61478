//! Advice: asks the CA when to renew a certificate (ACME renewal information, RFC 9773).
//!
//! A window in the past is how a CA announces a revocation. The request needs no account, so it does
//! not go through `instant-acme`.

use std::time::Duration;

use bytes::Bytes;
use hyper::Method;
use instant_acme::CertificateIdentifier;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value as Json;
use sojourn_base::clock::Millis;
use sojourn_base::config::read_authority_and_serial;
use sojourn_base::error::{Hinted, Result};
use sojourn_base::limits::certificates::ADVICE_INTERVAL;

use super::Certificates;
use super::authority::{Failure, describe_refusal, read_retry_after};
use super::record::Issued;

const WAIT_AFTER_FAILURE: Duration = Duration::from_secs(3_600);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Directory {
    renewal_info: Option<String>,
}

impl Issued {
    pub(super) fn identifier(&self) -> Option<CertificateIdentifier<'static>> {
        let (authority, serial) = read_authority_and_serial(self.chain.first()?)?;
        Some(CertificateIdentifier::new(authority.into(), serial.into()))
    }
}

impl Certificates {
    pub(super) async fn update_advice(&self, host: &str) -> Result<()> {
        let mut stored = self.load(host)?;
        let Some(issued) = &stored.record.issued else {
            return Ok(());
        };
        let (window, wait) = self.fetch_window(issued).await.unwrap_or_else(|failure| {
            let reason = Hinted::parse(&failure).message;
            tracing::info!(host, reason, "cannot fetch renewal information from the CA");
            (None, failure.asked_wait.max(WAIT_AFTER_FAILURE))
        });
        let advised = stored.record.advised(window, wait, self.log.now());
        self.store(host, &mut stored, advised, None).await
    }

    /// The window, if the CA offers any, and the time until the next request.
    async fn fetch_window(
        &self,
        issued: &Issued,
    ) -> Result<(Option<(Millis, Millis)>, Duration), Failure> {
        let authority = self.authority(&issued.directory)?;
        let urls: Directory = authority.fetch_directory().await?;
        let Some((base, identifier)) = urls.renewal_info.zip(issued.identifier()) else {
            return Ok((None, ADVICE_INTERVAL));
        };
        let url = format!("{}/{identifier}", base.trim_end_matches('/'));
        let response = authority.send(Method::GET, &url, Bytes::new()).await?;
        if !response.status().is_success() {
            return Err(describe_refusal(response.status(), response.body()));
        }
        let window = read_window(response.body())
            .ok_or_else(|| Failure::lasting("the response has no valid window"))?;
        let wait = read_retry_after(response.headers(), authority.date);
        Ok((Some(window), wait.unwrap_or(ADVICE_INTERVAL)))
    }
}

fn read_window(body: &[u8]) -> Option<(Millis, Millis)> {
    let json: Json = serde_json::from_slice(body).ok()?;
    let window = &json["suggestedWindow"];
    let start: Timestamp = window["start"].as_str()?.parse().ok()?;
    let end: Timestamp = window["end"].as_str()?.parse().ok()?;
    (start < end).then(|| (start.as_millisecond(), end.as_millisecond()))
}
