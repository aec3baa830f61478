//! Credentials: whether the proxy keeps keys and tickets from the service.
//!
//! Without a real key, the probes send an invalid one, which passes only at a public URL. The ticket
//! probe also shows whether browsers get the cookies and redirects that other domains need.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::client::ProbeResponse;
use super::probes::{Probe, ProbeKind};
use super::report::ProbeOutcome;
use super::upstream::StandInUpstream;

const KEY_PREFIX: &str = "sjk_";

/// One probe for each way to send a key. `token` is that of `--token`.
pub(super) fn key_probes(nonce: &str, token: Option<&str>) -> Vec<Probe> {
    let real_key = token.filter(|token| token.starts_with(KEY_PREFIX));
    let key = real_key.map_or_else(|| format!("{KEY_PREFIX}{nonce}"), str::to_owned);
    let basic = STANDARD.encode(format!("doctor:{key}"));
    let ways = [
        ("Sojourn-Token", "", &key),
        ("Authorization", "Bearer ", &key),
        ("Authorization", "Basic ", &basic),
    ];
    let numbered = ways.into_iter().zip(800..);
    numbered
        .map(|((header, scheme, secret), number)| Probe {
            name: format!("{header}: {scheme}KEY"),
            value: secret.clone(),
            headers: vec![(header.into(), format!("{scheme}{secret}"))],
            ..Probe::new(nonce, number, ProbeKind::Key)
        })
        .collect()
}

/// A request for the path at which tickets arrive. Sojourn answers it with a cookie and a redirect.
pub(super) fn ticket_probe(nonce: &str) -> Probe {
    let path = "/.sojourn/enter";
    let mut probe = Probe::new(nonce, 810, ProbeKind::Ticket);
    probe.name = path.into();
    probe.path = Some(path.into());
    probe.headers = vec![("X-Sojourn-Doctor".into(), probe.value.clone())];
    probe
}

pub(super) fn evaluate_ticket(
    probe: &Probe,
    response: &ProbeResponse,
    upstream: Option<&StandInUpstream>,
) -> ProbeOutcome {
    let has_reached_service = upstream.is_some_and(|it| it.find_request(&probe.mark).is_some());
    if has_reached_service || response.text.contains(&probe.value) {
        return ProbeOutcome::GotThrough("to the service, which would receive tickets".into());
    }
    let mut lines = response.text.lines();
    let sets_cookie = lines.any(|it| it.starts_with("set-cookie:") && it.contains("sojourn-bind="));
    if response.status == 302 && sets_cookie {
        return ProbeOutcome::Stopped("Sojourn answered: the proxy can serve other domains".into());
    }
    ProbeOutcome::Note(format!(
        "the proxy cannot serve other domains or guest links: it answered {} without Sojourn's cookie \
         and redirect",
        response.status
    ))
}
