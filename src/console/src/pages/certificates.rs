//! Certificates: those from ACME, as the page System lists them, and the button that renews one.

use std::sync::Arc;

use serde::Serialize;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_certificates::{CertificateHealth, CertificateView, Certificates};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::{HttpResponse, WebContext};

use super::SYSTEM_PATH;
use super::settings_frame::{actor, redirect_with_notice};
use crate::admin::Admin;

#[derive(Debug, Clone, Serialize)]
pub(super) struct CertificateRow {
    host: String,
    state: &'static str,
    /// The colour of the state.
    tone: &'static str,
    expires: Option<DisplayTime>,
    /// `None` if nothing will be ordered.
    next_attempt: Option<DisplayTime>,
    is_ordering: bool,
    error: Option<String>,
}

impl CertificateRow {
    pub fn of(certificate: CertificateView) -> Self {
        let (state, tone) = match certificate.health {
            CertificateHealth::Valid => ("Valid", "good"),
            CertificateHealth::Failing => ("Renewal fails", "wait"),
            CertificateHealth::Expiring => ("Expires soon", "bad"),
            CertificateHealth::Expired => ("Expired", "bad"),
            CertificateHealth::Pending => ("Pending", "wait"),
            CertificateHealth::Missing => ("Missing", "bad"),
            CertificateHealth::Unused => ("Unused", ""),
        };
        Self {
            host: certificate.host,
            state,
            tone,
            expires: certificate.expires_at.map(DisplayTime::date),
            next_attempt: certificate.next_attempt_at.map(DisplayTime::date_and_time),
            is_ordering: certificate.is_ordering,
            error: certificate
                .last_error
                .map(|it| Hinted::parse(it).without_label()),
        }
    }
}

/// # Errors
/// `Internal` if the context has not passed through [`crate::attach`].
pub(super) fn find_certificates(context: &WebContext) -> Result<&Arc<Certificates>> {
    let missing = || Error::Internal("the console has no certificate service".to_owned());
    context.extensions.get().ok_or_else(missing)
}

/// `POST /admin/system/renew`. Field: `host`.
pub async fn renew(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let certificates = find_certificates(context)?;
    certificates.renew(actor(admin), form.text("host")?).await?;
    redirect_with_notice(SYSTEM_PATH, "renew")
}
