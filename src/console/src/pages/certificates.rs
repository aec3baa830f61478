//! Certificates: those from ACME, as the page System lists them, and the button that renews one.

use serde::Serialize;
use sojourn_base::error::{Hinted, Result};
use sojourn_identity::{CertificateHealth, CertificateView};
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
            CertificateHealth::AwaitsUpgrade => ("Awaits the upgrade", "wait"),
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

/// `POST /admin/system/renew`. Field: `host`.
pub async fn renew(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let certificates = &context.identity.certificates;
    certificates.renew(actor(admin), form.text("host")?).await?;
    redirect_with_notice(SYSTEM_PATH, "renew")
}
