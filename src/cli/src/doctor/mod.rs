//! `sojourn doctor`: sends forged headers through a proxy and reports which of them get through.
//!
//! What reaches the service is observed by a stub server, to which the operator points the
//! proxy (`--upstream`), or in the response of a service that echoes its requests. What reaches the
//! forward auth endpoint is reported by the node on this machine. A probe is reported as blocked
//! only if that was observed.
//!
//! - `probes`: the requests with forged headers. `upstream`: the stub that replaces the service.
//! - `credentials`: the requests with keys and for tickets, which must not reach the service.
//! - `routing`: the requests that must not reach the service under another path's rules.
//! - `client`: sends them.
//! - `evidence`: decides what happened to each probe. `report`: prints the findings and how to fix
//!   the proxy.

mod client;
mod credentials;
mod evidence;
mod probes;
mod report;
mod routing;
mod upstream;

use std::io::{Read as _, Write};
use std::net::{IpAddr, SocketAddr};

use clap::Args;
use hyper::{Request, Uri};
use sojourn_base::config::hide_url_credentials;
use sojourn_base::error::Hinted;
use sojourn_base::outbound::tcp;
use sojourn_base::random;
use sojourn_control::protocol::{AccessCheck, AccessQuestion, DefinedAttribute};
use sojourn_control::{NodeRequest, SettingsRequest, UserRequest};

use super::{CommonArgs, Failure};
use client::{PROXY_TIMEOUT, ProbeClient, ProbeResponse, RESPONSE_BYTES_MAX};
use evidence::ProbeEvidence;
use probes::Probe;
use report::{ProbeFinding, ProbeOutcome};
use routing::{RoutingTest, is_uncovered};
use upstream::StandInUpstream;

const PRIVATE_CA_HINT: &str = "if the certificate is from a private CA, name the CA's certificate in \
                               outbound.ca_file, or in SOJOURN_OUTBOUND_CA_FILE for this command";

#[derive(Debug, Args)]
pub(super) struct DoctorArgs {
    /// URL of a service behind the proxy; it must be public, or the user of --token or --cookie
    /// must have access
    url: String,
    /// Personal access token or key of a user who may open the URL; a key also tests that the proxy
    /// removes keys
    #[arg(long, value_name = "TOKEN")]
    token: Option<String>,
    /// Session cookie of a user who may open the URL, as a browser sends it
    #[arg(long, value_name = "NAME=VALUE")]
    cookie: Option<String>,
    /// Listen here in place of the service and record the requests; first point the proxy's
    /// upstream to this address
    #[arg(long, value_name = "ADDR")]
    upstream: Option<SocketAddr>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl DoctorArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let base = ServiceUrl::parse(&self.url)?;
        let upstream = self.upstream.map(StandInUpstream::listen).transpose()?;
        let nonce: String = random::token::<12>()
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() { c } else { 'x' })
            .collect();
        let client = ProbeClient::new(common.ca_file().as_deref()).map_err(|e| {
            Failure::because("cannot send requests", e, "check the limit of open files")
        })?;
        let send = |probe: &Probe| self.send_probe(&client, &base, probe);
        let plain = Probe::unforged(&nonce);
        let plain_response = send(&plain)?;
        let is_service_visible =
            evidence::is_service_visible(&plain_response, upstream.as_ref(), &plain);
        if !is_service_visible && plain_response.status == 403 {
            check_is_covered(common, &base)?;
        }
        if !is_service_visible && upstream.is_some() {
            return Err(blocked_error(&plain_response));
        }
        let mut responses = Vec::new();
        let mut all = probes::forged_probes(&nonce, &base.authority, &attribute_headers(common));
        all.extend(credentials::key_probes(&nonce, self.token.as_deref()));
        all.push(credentials::ticket_probe(&nonce));
        for probe in all {
            let response = send(&probe)?;
            responses.push((probe, response));
        }
        for probe in probes::host_probes(&nonce, &base.scheme) {
            let response = if probe.is_absolute {
                send_absolute_form(&base, &probe)
            } else {
                send(&probe).ok()
            };
            responses.push((
                probe,
                response.unwrap_or(ProbeResponse {
                    status: 0,
                    text: String::new(),
                }),
            ));
        }
        // without a node on this machine, the other findings are still useful
        let request = NodeRequest::DoctorSeen {
            nonce: nonce.clone(),
        };
        let received_by_node = common
            .call_node(request)
            .map_err(|why| Hinted::parse(why).message);
        let evidence = ProbeEvidence {
            is_service_visible,
            upstream: upstream.as_ref(),
            received_by_node,
        };
        let findings = responses.iter().map(|(probe, response)| {
            let outcome = evidence.evaluate(probe, response);
            ProbeFinding {
                what: probe.name.clone(),
                kind: probe.kind,
                outcome,
            }
        });
        let mut findings: Vec<ProbeFinding> = findings.collect();
        let removal = probes::header_removal_probe(&nonce);
        findings.extend(self.check_header_removal(&plain, upstream.as_ref(), &removal, send)?);
        findings.push(evidence.compare_checked_path(&plain, &base.path));
        let is_caddy = responses.iter().any(|(_, response)| response.names_caddy());
        if is_caddy {
            findings.extend(evidence.find_caddy_pool(&plain));
        }
        if is_service_visible {
            let from = evidence.client_address(&plain);
            let routing = RoutingTest {
                nonce: &nonce,
                path: &base.path,
                upstream: upstream.as_ref(),
                send: &send,
                ask_rules: &|path: &str| ask_rules(common, base.without_login(path), from),
            };
            findings.extend(routing.run(&plain)?);
        }
        findings.extend(evidence.describe_client_address(&plain));
        report::print_report(findings, self.json, out)
    }

    /// Tests whether a client can make the proxy remove the `Remote-User` header that the proxy
    /// itself sets. Skipped if the stand-in did not receive this header with the plain request.
    fn check_header_removal(
        &self,
        plain: &Probe,
        upstream: Option<&StandInUpstream>,
        probe: &Probe,
        send: impl Fn(&Probe) -> Result<ProbeResponse, Failure>,
    ) -> Result<Option<ProbeFinding>, Failure> {
        let has_remote_user = |mark: &str| {
            let request = upstream?.find_request(mark)?;
            Some(
                request
                    .headers
                    .iter()
                    .any(|(name, _)| name.eq_ignore_ascii_case("remote-user")),
            )
        };
        if has_remote_user(&plain.mark) != Some(true) {
            return Ok(None);
        }
        let response = send(probe)?;
        let outcome = match has_remote_user(&probe.mark) {
            Some(true) => ProbeOutcome::Stopped("the service still receives Remote-User".into()),
            Some(false) => {
                ProbeOutcome::GotThrough("the service no longer receives Remote-User".into())
            }
            None => ProbeOutcome::Stopped(format!("the proxy answered {}", response.status)),
        };
        Ok(Some(ProbeFinding {
            what: probe.name.clone(),
            kind: probe.kind,
            outcome,
        }))
    }

    fn send_probe(
        &self,
        client: &ProbeClient,
        base: &ServiceUrl,
        probe: &Probe,
    ) -> Result<ProbeResponse, Failure> {
        let path = probe.path.as_deref().unwrap_or(&base.path);
        let url = if probe.is_signed_out {
            base.without_login(path)
        } else {
            format!("{}://{}{path}", base.scheme, base.authority)
        };
        let mut request = Request::get(format!("{url}?{}", probe.mark));
        for (name, value) in &probe.headers {
            request = request.header(name, value);
        }
        if let Some(token) = self.token.as_ref().filter(|_| probe.is_signed_in()) {
            request = request.header("Authorization", format!("Bearer {token}"));
        }
        if let Some(cookie) = self.cookie.as_ref().filter(|_| probe.is_signed_in()) {
            request = request.header("Cookie", cookie);
        }
        client.send(request).map_err(|e| {
            let hint = if e.is_unknown_issuer() {
                PRIVATE_CA_HINT
            } else {
                "give the URL that browsers use"
            };
            let url = hide_url_credentials(&self.url);
            Failure::because(format!("{url} does not answer"), e, hint)
        })
    }
}

/// The headers in which services receive attributes. Without a node on this machine they are
/// unknown, and the report says that the node does not answer.
fn attribute_headers(common: &CommonArgs) -> Vec<String> {
    let attributes: Vec<DefinedAttribute> = common
        .call_node(UserRequest::Attributes)
        .unwrap_or_default();
    let headers = attributes.into_iter().map(|attribute| attribute.header);
    headers.filter(|header| !header.is_empty()).collect()
}

/// What the rules say about a signed-out visitor. `None` if the node does not answer.
fn ask_rules(common: &CommonArgs, url: String, from: Option<IpAddr>) -> Option<AccessCheck> {
    let question = AccessQuestion {
        url,
        method: "GET".into(),
        user: None,
        from,
        with: None,
        client: None,
    };
    common.call_node(SettingsRequest::Check(question)).ok()
}

/// Fails if no app or rule covers the URL, so that no probe can reach the service. The hint opens it.
fn check_is_covered(common: &CommonArgs, base: &ServiceUrl) -> Result<(), Failure> {
    let url = base.without_login(&base.path);
    let check = ask_rules(common, url.clone(), None).filter(is_uncovered);
    let steps = check.into_iter().flat_map(|check| check.steps);
    // the last one that fails says what to do
    match steps.rev().find(|step| !step.passed) {
        Some(step) => Err(Failure::because(
            format!("no app or rule covers {url}"),
            step.summary,
            &step.detail,
        )),
        None => Ok(()),
    }
}

struct ServiceUrl {
    scheme: String,
    authority: String,
    path: String,
}

impl ServiceUrl {
    fn parse(url: &str) -> Result<Self, Failure> {
        let shown = hide_url_credentials(url);
        let invalid = || {
            Failure::Usage(format!(
                "{shown} is not an http or https URL\n  hint: sojourn doctor https://app.example.com"
            ))
        };
        let uri: Uri = url.parse().map_err(|_| invalid())?;
        match (uri.scheme_str(), uri.authority()) {
            (Some(scheme @ ("http" | "https")), Some(authority)) => Ok(Self {
                scheme: scheme.into(),
                authority: authority.to_string(),
                path: uri.path().into(),
            }),
            _ => Err(invalid()),
        }
    }

    /// The URL of a path on this host, without a user name and password.
    fn without_login(&self, path: &str) -> String {
        let host = self.authority.rsplit('@').next().unwrap_or_default();
        format!("{}://{host}{path}", self.scheme)
    }
}

/// Sends a request in absolute form: its target is a complete URL. Clients use this form only with
/// forward proxies, but every server must accept it (RFC 9112, 3.2.2).
fn send_absolute_form(base: &ServiceUrl, probe: &Probe) -> Option<ProbeResponse> {
    let authority: hyper::http::uri::Authority = base.authority.parse().ok()?;
    let host = authority.host().trim_matches(['[', ']']);
    let port = authority.port_u16().unwrap_or(80);
    let mut stream = tcp::connect_blocking((host, port), PROXY_TIMEOUT).ok()?;
    stream.set_read_timeout(Some(PROXY_TIMEOUT)).ok()?;
    let headers: String = probe
        .headers
        .iter()
        .map(|(name, value)| format!("{name}: {value}\r\n"))
        .collect();
    let authority = &base.authority;
    let path = &base.path;
    let mark = &probe.mark;
    write!(
        stream,
        "GET http://{authority}{path}?{mark} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n"
    )
    .ok()?;
    let mut response = Vec::new();
    stream
        .take(RESPONSE_BYTES_MAX as u64)
        .read_to_end(&mut response)
        .ok()?;
    let text = String::from_utf8_lossy_owned(response);
    let status = text.split(' ').nth(1)?.parse().ok()?;
    Some(ProbeResponse { status, text })
}

/// The error if even a request without forged headers does not reach the stand-in.
fn blocked_error(response: &ProbeResponse) -> Failure {
    let hint = match response.status {
        301 | 308 => "give the URL to which it redirects, such as /users/ for /users",
        302 | 303 | 307 | 401 | 403 => {
            "the sign-in check refused it: use --token or --cookie of a user with access, or a public URL"
        }
        502..=504 => {
            "the proxy cannot reach its upstream: does it point to the address of --upstream?"
        }
        _ => {
            "the proxy sent the request elsewhere: point its upstream to the address of --upstream"
        }
    };
    let what = "a request without forged headers did not reach the address of --upstream";
    Failure::because(
        what,
        format!("the proxy answered {}", response.status),
        hint,
    )
}
