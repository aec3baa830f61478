//! Report: prints what happened to each probe, and how to change the configuration of the proxy.

use std::io::Write;

use serde::Serialize;

use super::probes::ProbeKind;
use crate::Failure;
use crate::terminal::output::{self, Table};

/// What happened to one probe, with details.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "outcome", content = "how", rename_all = "snake_case")]
pub(super) enum ProbeOutcome {
    Stopped(String),
    GotThrough(String),
    /// Could not be observed.
    Unseen(String),
    /// Matters only to some installations, so the command does not fail.
    Note(String),
}

#[derive(Debug, Serialize)]
pub(super) struct ProbeFinding {
    pub what: String,
    pub kind: ProbeKind,
    #[serde(flatten)]
    pub outcome: ProbeOutcome,
}

const IDENTITY_HINT: &str = "\
A client can pretend to be another user: the service receives identity headers that the client sent. Make the proxy
replace these headers:
  nginx    proxy_set_header Remote-User $sojourn_user; also for -Email, -Name, -Groups, -Jwt; underscores_in_headers off
  Caddy    in a route block before forward_auth: request_header -Remote*; answer 400 if Connection names one of them
  Traefik  list all five in authResponseHeaders; before it, a headers middleware that empties the other spellings";

const ORIGINAL_HINT: &str = "\
A client can make the sign-in check decide about another request than the service receives. Make the proxy set all
headers that describe the original request:
  nginx    in the location of the check: proxy_set_header X-Original-URL $scheme://$host$request_uri;
           proxy_set_header X-Original-Method $request_method; set every other X-Original-* and X-Forwarded-* to \"\"
  Caddy    forward_auth sets X-Forwarded-*; before it, request_header -X-Original*; no clients in trusted_proxies
  Traefik  trustForwardHeader: false, and forwardedHeaders.insecure: false on the entry point";

const HOST_HINT: &str = "\
A client can make the sign-in check decide by the access rules of another host. Make the proxy serve only the hosts
in its configuration, and send the host that it matched to the check:
  nginx    set server_name; add a default_server with return 444; use $host, not $http_host, in X-Original-URL and Host
  Caddy    write the host into the address of the site
  Traefik  use Host(`app.example.com`) in the rule of the router";

const ADDRESS_HINT: &str = "\
A client can choose the address that access rules, rate limits and the list of sessions use:
  nginx    proxy_set_header X-Forwarded-For $remote_addr;
  Caddy    no clients in trusted_proxies
  Traefik  forwardedHeaders.insecure: false on the entry point";

const PATH_HINT: &str = "\
The service receives paths that the sign-in check would refuse: the proxy does not check them, or rewrites them after
the check. Make every location of the service use the check, and pass the path on unchanged.";

const KEY_HINT: &str = "\
The service receives keys, and could use them. Add ?authorization=copy to the URL of the check, and then:
  nginx    auth_request_set $sojourn_authorization $upstream_http_authorization;
           proxy_set_header Authorization $sojourn_authorization; proxy_set_header Sojourn-Token \"\";
  Caddy    add Authorization to copy_headers; after it, request_header -Sojourn-Token; avoid 2.10.0 to 2.11.1
  Traefik  add Authorization and Sojourn-Token to authResponseHeaders";

const TICKET_HINT: &str = "\
The proxy does not ask Sojourn about /.sojourn/enter, so it cannot serve other domains or guest links, and the service
would receive their tickets. Protect this path like the others.";

const ROUTING_HINT: &str = "\
A visitor can reach the service without passing the rules for its path. Make the proxy obey the check, route whole
segments, and remove a prefix only after the check:
  nginx    location /users/ with the slash at the end; $request_uri in X-Original-URL; satisfy all
  Caddy    handle_path /users/* inside the route block, after forward_auth
  Traefik  PathPrefix(`/users/`) with the slash at the end; stripPrefix after forwardAuth in the list of middlewares";

const POOL_HINT: &str = "\
Under load, Caddy can send a check to the service, and take its 200 as permission. Add this to each forward_auth block:
  transport http {
      keepalive off
  }
The node sees this setting only if Caddy asks it directly. If it asks over HTTPS, also add: versions 1.1";

/// Prints all findings. Fails unless the proxy was observed to stop every probe.
pub(super) fn print_report(
    findings: Vec<ProbeFinding>,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if json {
        output::print_json(out, &findings)?;
    } else {
        let rows = findings.iter().map(|finding| {
            let (outcome, details) = match &finding.outcome {
                ProbeOutcome::Stopped(details) => ("stopped", details),
                ProbeOutcome::GotThrough(details) => ("GOT THROUGH", details),
                ProbeOutcome::Unseen(details) => ("not seen", details),
                ProbeOutcome::Note(details) => ("note", details),
            };
            vec![finding.what.clone(), outcome.to_owned(), details.clone()]
        });
        Table::new(&["FORGED", "", ""]).print_rows(out, rows.collect())?;
        print_hints(&findings, out)?;
    }
    let total = findings.len();
    let count = |matches: fn(&ProbeOutcome) -> bool| {
        findings.iter().filter(|f| matches(&f.outcome)).count()
    };
    match (
        count(|o| matches!(o, ProbeOutcome::GotThrough(_))),
        count(|o| matches!(o, ProbeOutcome::Unseen(_))),
    ) {
        (0, 0) => Ok(()),
        (0, unseen) => Err(Failure::Other(format!(
            "{unseen} of {total} probes could not be observed\n  \
             hint: see their rows; most need --upstream, and this command on the machine of the node that the proxy asks"
        ))),
        (through, _) => Err(Failure::Other(format!(
            "{through} of {total} probes got through\n  \
             hint: change the proxy as described above; cluster/examples has complete configurations"
        ))),
    }
}

fn print_hints(findings: &[ProbeFinding], out: &mut dyn Write) -> Result<(), Failure> {
    let all = [
        (ProbeKind::Identity, IDENTITY_HINT),
        (ProbeKind::Original, ORIGINAL_HINT),
        (ProbeKind::Host, HOST_HINT),
        (ProbeKind::Address, ADDRESS_HINT),
        (ProbeKind::Path, PATH_HINT),
        (ProbeKind::Key, KEY_HINT),
        (ProbeKind::Ticket, TICKET_HINT),
        (ProbeKind::Routing, ROUTING_HINT),
        (ProbeKind::Pool, POOL_HINT),
    ];
    for (kind, hint) in all {
        if findings
            .iter()
            .any(|f| f.kind == kind && matches!(f.outcome, ProbeOutcome::GotThrough(_)))
        {
            writeln!(out, "\n{hint}")?;
        }
    }
    Ok(())
}
