//! `sojourn certificate`: lists and renews the certificates that the cluster obtains by ACME.

use std::io::Write;
use std::time::{Duration, Instant};

use clap::Subcommand;
use sojourn_base::error::Hinted;
use sojourn_control::CertificateRequest;
use sojourn_control::protocol::{CertificateHealth, CertificateView};

use super::terminal::output::{self, format_time, replace_control_chars};
use super::{CommonArgs, Failure};

/// How long `renew` waits. The leader orders one host at a time, each usually within seconds.
const RENEWAL_WAIT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Subcommand)]
pub(super) enum CertificateCommand {
    /// List each host with its expiry, its next attempt and the last error
    #[command(after_help = "Example:\n  sojourn certificate list --json")]
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Order a certificate with a new key now, and wait for the result
    #[command(after_help = "\
Example:
  sojourn certificate renew wiki.example.com

Certificates are renewed automatically. Use this command after you have fixed the cause of a failure, or to replace a \
key. If the order fails, the previous certificate stays. Let's Encrypt issues five certificates a week for one host.")]
    Renew {
        /// Host name, as `sojourn certificate list` shows it
        host: String,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

impl CertificateCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::List { json } => print_all(common, json, out),
            Self::Renew { host, json } => renew(common, &host, json, out),
        }
    }
}

fn print_all(common: &CommonArgs, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let certificates: Vec<CertificateView> = common.call_node(CertificateRequest::List)?;
    if certificates.is_empty() && !json {
        eprintln!(
            "  hint: the cluster obtains certificates once web.acme and acme.accept_terms are set"
        );
    }
    let header = ["HOST", "STATE", "EXPIRES", "NEXT ATTEMPT", "LAST ERROR"];
    output::print_list(out, json, [Ok(certificates)], &header, to_row)
}

fn to_row(certificate: CertificateView) -> Vec<String> {
    let state = match certificate.health {
        CertificateHealth::Valid => "valid",
        CertificateHealth::Failing => "renewal fails",
        CertificateHealth::Expiring => "expires soon",
        CertificateHealth::Expired => "expired",
        CertificateHealth::Pending => "pending",
        CertificateHealth::Missing => "missing",
        CertificateHealth::Unused => "unused",
    };
    let next_attempt = if certificate.is_ordering {
        Some("now".to_owned())
    } else {
        certificate.next_attempt_at.map(format_time)
    };
    let error = certificate.last_error.unwrap_or_default();
    vec![
        certificate.host,
        state.to_owned(),
        certificate.expires_at.map(format_time).unwrap_or_default(),
        next_attempt.unwrap_or_default(),
        Hinted::parse(error).without_label(),
    ]
}

fn renew(common: &CommonArgs, host: &str, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let request = CertificateRequest::Renew {
        host: host.to_owned(),
    };
    common.call_node::<()>(request)?;
    let certificate = wait_for_result(common, host)?;
    if json {
        output::print_json(out, &certificate)?;
    }
    let host = &certificate.host;
    match (&certificate.last_error, certificate.expires_at) {
        (None, Some(_)) if json => Ok(()),
        (None, Some(expires_at)) => Ok(writeln!(
            out,
            "{host} has a new certificate, which expires at {}",
            format_time(expires_at)
        )?),
        (error, _) => {
            let error = error.as_deref().unwrap_or("the host is no longer served");
            let Hinted { message, hint } = Hinted::parse(error);
            let hint = hint
                .as_deref()
                .unwrap_or("`sojourn certificate list` shows when the cluster tries again");
            Err(Failure::because(
                format!("{host} got no new certificate"),
                replace_control_chars(&message),
                &replace_control_chars(hint),
            ))
        }
    }
}

fn wait_for_result(common: &CommonArgs, host: &str) -> Result<CertificateView, Failure> {
    let deadline = Instant::now() + RENEWAL_WAIT;
    while Instant::now() < deadline {
        let all: Vec<CertificateView> = common.call_node(CertificateRequest::List)?;
        let mut finished = all.into_iter().filter(|it| !it.is_ordering);
        if let Some(certificate) = finished.find(|it| it.host.eq_ignore_ascii_case(host)) {
            return Ok(certificate);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Err(Failure::Other(
        "the order is not finished yet, and goes on\n  hint: `sojourn certificate list` shows its result".to_owned(),
    ))
}
