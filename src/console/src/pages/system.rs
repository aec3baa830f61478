//! System: the nodes, sites, backups, certificates and undelivered emails, and what of these needs an admin.
//!
//! [`SystemReport`] also serves the overview, which shows its findings and its ticks.

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::config::SettingsProblem;
use sojourn_base::error::Result;
use sojourn_base::text::Text;
use sojourn_certificates::{CertificateHealth, CertificateView};
use sojourn_control::protocol::{
    ClusterFinding, ClusterNodeDetails, ClusterReport, ConnectorDetails,
};
use sojourn_identity::{FailedMail, MailKind};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::server::request::find_untrusted_proxy;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::certificates::{CertificateRow, find_certificates};
use super::session_store::SessionStore;
use super::settings_frame::SettingsFrame;
use super::sites::{SiteRow, list_sites};
use crate::admin::Admin;
use crate::cluster_overview::describe_cluster;
use crate::layout::format_count;

const DAY_MS: Millis = 86_400_000;

/// `GET /admin/system`
pub async fn show_system(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let warnings = context.identity.config.snapshot().warnings();
    admin.show(&SystemPage {
        frame: SettingsFrame::load(context, admin)?,
        warnings: warnings
            .into_iter()
            .map(OverviewFinding::of_warning)
            .collect(),
        is_mail_on: context.identity.outbox.is_enabled(),
        system: SystemReport::load(context, admin).await?,
        store: SessionStore::load(context).await?,
    })
}

#[derive(Debug, Clone, Serialize)]
struct SystemPage {
    frame: SettingsFrame,
    /// What is allowed but unsafe in the settings of this node.
    warnings: Vec<OverviewFinding>,
    is_mail_on: bool,
    system: SystemReport,
    store: SessionStore,
}

impl Page for SystemPage {
    const TEMPLATE: &'static str = "system.html";
}

/// `system-parts.html` has the macros that show `findings` and `ticks`.
#[derive(Debug, Clone, Serialize)]
pub(super) struct SystemReport {
    /// What needs an admin, the most urgent first.
    pub findings: Vec<OverviewFinding>,
    /// What is well: the nodes, the last backup and the certificate.
    pub ticks: Vec<Tick>,
    /// What goes on and is no problem, such as an upgrade.
    notes: Vec<ClusterFinding>,
    pub nodes: Vec<ClusterNodeDetails>,
    connectors: Vec<ConnectorDetails>,
    sites: Vec<SiteRow>,
    backup: Option<BackupRow>,
    next_backup: Option<DisplayTime>,
    /// When the first of the nodes' certificate files expires.
    certificate: Option<DisplayTime>,
    acme_certificates: Vec<CertificateRow>,
    failed_mails: Vec<FailedMailRow>,
}

/// A line of "Needs you".
#[derive(Debug, Clone, Serialize)]
pub(super) struct OverviewFinding {
    /// Whether something fails now. Otherwise it is a risk.
    is_urgent: bool,
    icon: &'static str,
    title: String,
    /// What to do. Backticks enclose commands and settings.
    detail: String,
    /// The part of the page System that has more.
    anchor: &'static str,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct Tick {
    text: String,
    /// Follows the text.
    at: Option<DisplayTime>,
}

#[derive(Debug, Clone, Serialize)]
struct BackupRow {
    begun: DisplayTime,
    mebibytes: u64,
    node: String,
    file: String,
}

#[derive(Debug, Clone, Serialize)]
struct FailedMailRow {
    to: String,
    /// What the recipient misses.
    content: &'static str,
    since: DisplayTime,
    error: String,
    is_given_up: bool,
}

impl SystemReport {
    pub async fn load(context: &WebContext, admin: &Admin<'_>) -> Result<Self> {
        let cluster = describe_cluster(context).await?;
        let failed_mails = context.identity.outbox.failed_mails(admin).await?;
        let mut findings: Vec<OverviewFinding> = cluster
            .problems
            .iter()
            .map(OverviewFinding::of_problem)
            .collect();
        let failing_heartbeats = cluster.notes.iter().filter(|note| is_heartbeat(note));
        findings.extend(failing_heartbeats.map(|note| OverviewFinding {
            is_urgent: false,
            ..OverviewFinding::of_problem(note)
        }));
        findings.extend(OverviewFinding::of_mails(&failed_mails));
        if let Some(address) = find_untrusted_proxy(admin.request, &context.settings) {
            findings.push(OverviewFinding {
                is_urgent: false,
                icon: "shield",
                title: format!("All visitors seem to come from {address}"),
                detail: format!(
                    "So they share the limits of one IP address. If this is your proxy, add it to the configuration \
                     file of every node: `web.trusted_proxies = [\"{address}\"]`"
                ),
                anchor: "findings",
            });
        }
        if cluster.backup.is_none()
            && !cluster
                .nodes
                .iter()
                .any(|it| it.resources.has_backup_folder)
        {
            findings.push(OverviewFinding {
                is_urgent: false,
                icon: "download",
                title: "Backups are off".to_owned(),
                detail: "For one every night, set `backup.folder` in the configuration file of each node.".to_owned(),
                anchor: "backups",
            });
        }
        let backups = cluster.backup.as_ref();
        let acme = find_certificates(context)?.list()?;
        Ok(Self {
            findings,
            ticks: list_ticks(&cluster, &acme, context.identity.now()),
            backup: backups
                .and_then(|it| it.last.as_ref())
                .map(|last| BackupRow {
                    begun: DisplayTime::date_and_time(last.begun_at),
                    mebibytes: last.bytes.div_ceil(1 << 20),
                    node: last.node.clone(),
                    file: last.file.clone(),
                }),
            next_backup: backups
                .map(|it| it.next_at)
                .filter(|at| *at > 0)
                .map(DisplayTime::date_and_time),
            certificate: find_first_expiry(&cluster).map(DisplayTime::date),
            acme_certificates: acme.into_iter().map(CertificateRow::of).collect(),
            failed_mails: failed_mails.into_iter().map(FailedMailRow::of).collect(),
            notes: cluster
                .notes
                .into_iter()
                .filter(|it| !matches!(find_anchor(it), "backups" | "certificate"))
                .filter(|note| !is_heartbeat(note))
                .collect(),
            sites: list_sites(&cluster.nodes, &context.identity.config.snapshot()),
            nodes: cluster.nodes,
            connectors: cluster.connectors,
        })
    }

    pub fn has_backup(&self) -> bool {
        self.backup.is_some()
    }

    /// Removes "Backups are off", for a page that has a step for it.
    pub fn drop_backup_advice(&mut self) {
        self.findings
            .retain(|finding| finding.is_urgent || finding.anchor != "backups");
    }
}

/// Only a note for `sojourn status`, because the cluster works. But nobody would hear of its failure.
fn is_heartbeat(note: &ClusterFinding) -> bool {
    note.kind == "heartbeat_fails"
}

fn find_first_expiry(cluster: &ClusterReport) -> Option<Millis> {
    let certificates = cluster
        .nodes
        .iter()
        .filter_map(|node| node.resources.certificate);
    certificates.map(|certificate| certificate.expires_at).min()
}

fn list_ticks(cluster: &ClusterReport, acme: &[CertificateView], now: Millis) -> Vec<Tick> {
    let is_well = |anchor| {
        !cluster
            .problems
            .iter()
            .any(|problem| find_anchor(problem) == anchor)
    };
    let mut ticks = Vec::new();
    if is_well("nodes")
        && !cluster.nodes.is_empty()
        && cluster.nodes.iter().all(|node| node.answers)
    {
        let nodes = format_count(cluster.nodes.len() as u64, "node is", "nodes are");
        let text = format!("{nodes} up to date");
        ticks.push(Tick { text, at: None });
    }
    let last = cluster.backup.as_ref().and_then(|it| it.last.as_ref());
    if let Some(last) = last.filter(|_| is_well("backups")) {
        ticks.push(Tick {
            text: "Last backup:".to_owned(),
            at: Some(DisplayTime::date_and_time(last.begun_at)),
        });
    }
    let in_use = acme
        .iter()
        .filter(|it| it.health != CertificateHealth::Unused);
    let expiries = in_use.filter_map(|it| it.expires_at);
    let first_expiry = expiries.chain(find_first_expiry(cluster)).min();
    if let Some(expires_at) = first_expiry.filter(|_| is_well("certificate")) {
        let days = (expires_at.saturating_sub(now) / DAY_MS)
            .max(0)
            .unsigned_abs();
        let text = format!(
            "Certificate valid for {}",
            format_count(days, "day", "days")
        );
        ticks.push(Tick { text, at: None });
    }
    ticks
}

/// The part of the page that a problem of `sojourn status` is about.
fn find_anchor(problem: &ClusterFinding) -> &'static str {
    let parts = [
        ("backup", "backups"),
        ("certificate", "certificate"),
        ("mail", "emails"),
        ("upstream", "findings"),
    ];
    let part = parts.iter().find(|(word, _)| problem.kind.contains(word));
    part.map_or("nodes", |(_, anchor)| anchor)
}

impl OverviewFinding {
    pub fn of_problem(problem: &ClusterFinding) -> Self {
        Self {
            is_urgent: true,
            icon: "system",
            title: problem.message.clone(),
            detail: problem.hint.clone(),
            anchor: find_anchor(problem),
        }
    }

    /// It keeps its keys, because many are about the configuration file of this node.
    fn of_warning(SettingsProblem { message, hint }: SettingsProblem) -> Self {
        Self {
            is_urgent: false,
            icon: "settings",
            title: Text::from(message).into_sentence().to_string(),
            detail: Text::from(hint).into_sentence().to_string(),
            anchor: "findings",
        }
    }

    fn of_mails(mails: &[FailedMail]) -> Option<Self> {
        let newest = mails.first()?;
        let count = format_count(mails.len() as u64, "email was", "emails were");
        Some(Self {
            is_urgent: true,
            icon: "mail",
            title: format!("{count} not delivered"),
            detail: match newest.error.replace('`', "'").as_str() {
                "" => "The email server gave no reason.".to_owned(),
                error => format!("The last error was “{error}”."),
            },
            anchor: "emails",
        })
    }
}

impl FailedMailRow {
    fn of(mail: FailedMail) -> Self {
        Self {
            content: match mail.kind {
                MailKind::SignUp => "A link to sign up",
                MailKind::Recover => "A link to set a new password",
                MailKind::Invite | MailKind::Welcome => "An invitation",
                MailKind::VerifyEmail | MailKind::ChangeEmail | MailKind::ConfirmFactor => {
                    "A link to confirm something"
                }
                _ => "A notice",
            },
            since: DisplayTime::date_and_time(mail.queued_at),
            to: mail.to,
            error: mail.error,
            is_given_up: mail.is_given_up,
        }
    }
}
