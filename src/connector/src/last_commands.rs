//! Last commands: when a client's connection ends after the connector was told to stop.
//!
//! A library notices a closed connection before it sends a command, and opens another. A command that
//! meets the close fails, and Django and PHP then sign their user out. So a connection closes while its
//! client is silent, as at a node's Redis port.

use std::time::Duration;

use tokio::time::Instant;

/// How long a client is served that is never silent, or that waits in a blocking command.
const SERVED_ON: Duration = Duration::from_millis(500);
/// A library that is still setting up its connection would not open another.
const SETUP_TIME: Duration = Duration::from_millis(200);

pub struct LastCommands {
    connected_at: Instant,
    /// When bytes have last moved in either direction.
    active_at: Instant,
    stopped_at: Option<Instant>,
}

impl LastCommands {
    pub fn new() -> Self {
        let now = Instant::now();
        Self {
            connected_at: now,
            active_at: now,
            stopped_at: None,
        }
    }

    pub fn note_activity(&mut self) {
        self.active_at = Instant::now();
    }

    pub fn note_stop(&mut self) {
        self.stopped_at = Some(Instant::now());
    }

    pub fn is_stopping(&self) -> bool {
        self.stopped_at.is_some()
    }

    /// When the connector reads no more from the client, unless that does something before.
    pub fn ends_at(&self, awaits_reply: bool) -> Option<Instant> {
        let latest = self.stopped_at? + SERVED_ON;
        if awaits_reply {
            return Some(latest);
        }
        // shrinks from 50 ms to nothing, so that a busy client is closed between two commands too
        let time_left = latest.saturating_duration_since(self.active_at);
        let silence = time_left.min(SERVED_ON) / 10;
        Some((self.active_at + silence).max(self.connected_at + SETUP_TIME))
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    fn millis_left(last: &LastCommands, awaits_reply: bool) -> Option<u128> {
        let ends_at = last.ends_at(awaits_reply)?;
        Some(ends_at.duration_since(Instant::now()).as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn only_silent_client_is_closed_at_once() {
        let mut last = LastCommands::new();
        advance(Duration::from_secs(60)).await;
        assert_eq!(millis_left(&last, false), None);
        last.note_stop();
        assert_eq!(millis_left(&last, false), Some(0));
        assert_eq!(millis_left(&last, true), Some(500));
        for expected in [40, 30, 20, 10, 0, 0] {
            advance(Duration::from_millis(100)).await;
            last.note_activity();
            assert_eq!(millis_left(&last, false), Some(expected));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn new_client_has_time_to_set_up() {
        let mut last = LastCommands::new();
        last.note_stop();
        assert_eq!(millis_left(&last, false), Some(200));
    }
}
