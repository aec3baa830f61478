//! Client tracking: how a connection with a cache has asked for its keys to be tracked.
//!
//! The commands in `commands::tracking` change this state.

use std::sync::Arc;

use bytes::Bytes;

use super::clients::{ClientInfo, TrackingStatus};
use super::invalidation_route::Route;
use crate::keyspace::tracking::{TrackedClient, Tracker};

/// The tracking of one connection.
pub struct ClientTracking {
    pub tracker: Tracker,
    pub route: Arc<Route>,
    pub options: TrackingOptions,
    /// Whether `CLIENT CACHING` has made an exception for the next command or transaction.
    pub has_exception: bool,
}

/// The options of `CLIENT TRACKING`.
#[derive(Default)]
pub struct TrackingOptions {
    pub redirect: Option<Arc<ClientInfo>>,
    pub prefixes: Vec<Bytes>,
    pub is_broadcast: bool,
    pub is_opt_in: bool,
    pub is_opt_out: bool,
    pub is_no_loop: bool,
}

impl ClientTracking {
    /// The tracker, for the next command.
    pub fn client(&self) -> TrackedClient<'_> {
        TrackedClient {
            tracker: &self.tracker,
            tracks_reads: !self.options.is_broadcast
                && self.options.is_opt_in == self.has_exception,
        }
    }

    /// What `CLIENT LIST` shows.
    pub fn status(&self) -> TrackingStatus {
        TrackingStatus {
            redirect: self.redirect_id(),
            is_broadcast: self.options.is_broadcast,
            is_broken: self.route.is_broken(),
        }
    }

    /// The id of the connection that gets the invalidations; 0 for the client's own.
    pub fn redirect_id(&self) -> i64 {
        let id = self.options.redirect.as_ref().map_or(0, |target| target.id);
        i64::try_from(id).unwrap_or(i64::MAX)
    }
}
