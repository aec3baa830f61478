//! DNS: resolves host names, with one lookup at a time for each name.
//!
//! The system's resolver blocks a thread until it returns, whatever timeout the caller has. Sign-ins and
//! changes of accounts need the same threads. So callers that ask for the same name share a lookup, and a
//! silent name server costs one thread for each name, not for each request.

use std::collections::BTreeMap;
use std::io;
use std::mem::DropGuard;
use std::net::{IpAddr, SocketAddr};

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::spawn_blocking;

use super::resolver::{ResolverError, find_addresses};

/// The packages use musl's resolver, which fails for some names that `curl` resolves on the same machine.
const ADVICE: &str =
    "write the full name, and check that each nameserver in /etc/resolv.conf knows it";

/// The addresses with port 0, or why there are none.
type Answer = Result<Vec<SocketAddr>, ResolverError>;

static RUNNING: Mutex<BTreeMap<String, watch::Receiver<Option<Answer>>>> =
    Mutex::new(BTreeMap::new());

/// The addresses of a host, which may be an IP address itself.
///
/// # Errors
/// Why the name does not resolve, and what to check. The kind is `NotFound` only if DNS has answered that the
/// name has no address.
pub async fn resolve((host, port): (&str, u16)) -> io::Result<std::vec::IntoIter<SocketAddr>> {
    if let Ok(ip) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(ip, port)].into_iter());
    }
    let mut lookup = join_lookup(host, find_addresses);
    let answer = lookup.wait_for(Option::is_some).await;
    let answer = answer.ok().and_then(|answer| answer.clone());
    let mut addresses = answer
        .ok_or_else(|| io::Error::other("the lookup was cancelled"))?
        .map_err(|error| explain(&error))?;
    for address in &mut addresses {
        address.set_port(port);
    }
    Ok(addresses.into_iter())
}

fn explain(error: &ResolverError) -> io::Error {
    let kind = match error {
        ResolverError::NoSuchName => io::ErrorKind::NotFound,
        ResolverError::NoAnswer | ResolverError::Other(_) => io::ErrorKind::Other,
    };
    io::Error::new(kind, format!("{error} ({ADVICE})"))
}

/// Runs `look_up` on a blocking thread, unless a lookup of this name is running.
fn join_lookup(
    host: &str,
    look_up: impl FnOnce(&str) -> Answer + Send + 'static,
) -> watch::Receiver<Option<Answer>> {
    let mut running = RUNNING.lock();
    if let Some(lookup) = running.get(host) {
        return lookup.clone();
    }
    let (sender, lookup) = watch::channel(None);
    running.insert(host.to_owned(), lookup.clone());
    drop(running);
    // also runs if a runtime stops before the lookup has begun
    let name = DropGuard::new(host.to_owned(), |name| {
        RUNNING.lock().remove(&name);
    });
    spawn_blocking(move || {
        let answer = look_up(&name);
        drop(name);
        sender.send_replace(Some(answer));
    });
    lookup
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    async fn answer_of(mut lookup: watch::Receiver<Option<Answer>>) -> Answer {
        let answer = lookup.wait_for(Option::is_some).await.unwrap();
        answer.clone().unwrap()
    }

    #[tokio::test]
    async fn silent_name_takes_one_thread_and_delays_no_other() {
        let (release, released) = mpsc::channel::<()>();
        let first = join_lookup("silent.test", move |_| {
            released.recv().unwrap();
            Err(ResolverError::NoAnswer)
        });
        let second = join_lookup("silent.test", |_| Ok(Vec::new()));
        let other = join_lookup("other.test", |_| Ok(Vec::new()));
        assert_eq!(answer_of(other).await, Ok(Vec::new()));

        release.send(()).unwrap();
        for lookup in [first, second] {
            assert_eq!(answer_of(lookup).await, Err(ResolverError::NoAnswer));
        }
        let later = join_lookup("silent.test", |_| Ok(Vec::new()));
        assert_eq!(answer_of(later).await, Ok(Vec::new()));
    }

    #[tokio::test]
    async fn addresses_have_the_callers_port() {
        for host in ["localhost", "127.0.0.1"] {
            let mut found = resolve((host, 8080)).await.unwrap();
            assert!(found.any(|address| address == ([127, 0, 0, 1], 8080).into()));
        }
    }
}
