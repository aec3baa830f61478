//! Drain: a site that stops waits for the requests that it relays, as for its own.
//!
//! Its own port is closed meanwhile, so it waits neither for endless responses nor for further requests on a
//! reused connection. A relay does not parse HTTP, and only looks for a response head at the start of each
//! read. A wrong guess changes nothing but the time that the stop takes.

use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::endless::is_endless;

/// The value says whether the node stops. Each receiver delays that.
#[derive(Clone, Default)]
pub struct RelayDrain(watch::Sender<bool>);

impl RelayDrain {
    /// `None` if the node stops.
    pub fn enter(&self) -> Option<DrainGuard> {
        let stop = self.0.subscribe();
        let is_stopping = *stop.borrow();
        (!is_stopping).then(|| DrainGuard(Mutex::new(Some(stop))))
    }

    pub async fn finish(&self) {
        self.0.send_replace(true);
        self.0.closed().await;
    }

    pub fn resume(&self) {
        self.0.send_replace(false);
    }
}

/// Delays the stop until it is released or dropped.
pub struct DrainGuard(Mutex<Option<watch::Receiver<bool>>>);

impl DrainGuard {
    pub fn release(&self) {
        *self.0.lock() = None;
    }

    /// Releases the guard at an endless response, or at the second response since the stop began.
    pub fn note_response_bytes(&self, chunk: &[u8]) {
        if !chunk.starts_with(b"HTTP/1.") {
            return;
        }
        match chunk.get(9..12) {
            Some(b"101") => self.release(),
            None | Some([b'1', ..]) => {}
            Some(_) if is_endless(&read_headers(chunk)) => self.release(),
            Some(_) => drop(self.0.lock().take_if(has_seen_stop_before)),
        }
    }
}

fn has_seen_stop_before(stop: &mut watch::Receiver<bool>) -> bool {
    let is_stopping = stop.borrow_and_update();
    *is_stopping && !is_stopping.has_changed()
}

fn read_headers(chunk: &[u8]) -> HeaderMap {
    let text = String::from_utf8_lossy(chunk);
    let lines = text.lines().take_while(|line| !line.is_empty());
    lines.filter_map(read_header).collect()
}

fn read_header(line: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = line.split_once(':')?;
    Some((name.parse().ok()?, value.trim().parse().ok()?))
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn stop_waits_for_one_finite_response() {
        let ok = "HTTP/1.1 200 OK\r\n\r\n";
        let events = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n";
        for (chunks, waits) in [
            ([ok, "body"], true),
            (["HTTP/1.1 100 Continue\r\n\r\n", ok], true),
            ([ok, ok], false),
            ([events, "data"], false),
            (["HTTP/1.1 101 Switching\r\n\r\n", "frame"], false),
        ] {
            let drain = RelayDrain::default();
            let guard = drain.enter().unwrap();
            guard.note_response_bytes(ok.as_bytes());
            assert!(drain.finish().now_or_never().is_none());
            assert!(drain.enter().is_none());
            for chunk in chunks {
                guard.note_response_bytes(chunk.as_bytes());
            }
            assert_eq!(drain.finish().now_or_never().is_none(), waits, "{chunks:?}");
        }
    }
}
