//! Tracking: `CLIENT TRACKING`, `CACHING`, `TRACKINGINFO` and `GETREDIR`, for clients with a cache.
//!
//! `keyspace::tracking` finds the keys that change, and `invalidations` brings them to the
//! connection. Options and error texts are those of Redis 7.0.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use sojourn_base::error::Result;
use sojourn_base::limits::{REDIS_TRACKED_PREFIX_BYTES_MAX, REDIS_TRACKED_PREFIXES_MAX};

use crate::keyspace::lane::complete_replies;
use crate::keyspace::tracking::{Invalidation, InvalidationReceiver as _, TrackerSettings};
use crate::keyspace::{Call, Reply, TransactionResult, WatchedKey, errors, parse_int};
use crate::resp::client_session::ClientSession;
use crate::resp::client_tracking::{ClientTracking, TrackingOptions};
use crate::resp::clients::ClientInfo;
use crate::resp::invalidation_route::Route;

impl ClientSession {
    /// `CLIENT TRACKING ON|OFF [REDIRECT id] [PREFIX prefix …] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]`.
    pub(super) fn client_tracking(&mut self, switch: &[u8], args: &[Bytes]) -> Reply {
        let options = match self.parse_tracking_options(args) {
            Ok(options) => options,
            Err(error) => return error,
        };
        match switch.to_ascii_lowercase().as_slice() {
            b"on" => self.start_tracking(options).err().unwrap_or(Reply::OK),
            b"off" => {
                self.tracking = None;
                Reply::OK
            }
            _ => errors::syntax(),
        }
    }

    fn parse_tracking_options(&self, args: &[Bytes]) -> Result<TrackingOptions, Reply> {
        let mut options = TrackingOptions::default();
        let mut args = args.iter();
        while let Some(name) = args.next() {
            match name.to_ascii_lowercase().as_slice() {
                // the two connections could move apart, and invalidations would be lost unnoticed
                b"redirect" if self.lane.is_some() => {
                    return Err(Reply::err(
                        "ERR REDIRECT is not supported behind a connector; use RESP3, which needs no second connection",
                    ));
                }
                b"redirect" => {
                    let id = args.next().ok_or_else(errors::syntax)?;
                    if options.redirect.is_some() {
                        return Err(Reply::err(
                            "ERR A client can only redirect to a single other client",
                        ));
                    }
                    options.redirect = Some(self.find_redirect_target(id)?);
                }
                b"prefix" => {
                    let prefix = args.next().ok_or_else(errors::syntax)?;
                    // copied, so that the prefix does not keep the receive buffer alive
                    options.prefixes.push(Bytes::copy_from_slice(prefix));
                }
                b"bcast" => options.is_broadcast = true,
                b"optin" => options.is_opt_in = true,
                b"optout" => options.is_opt_out = true,
                b"noloop" => options.is_no_loop = true,
                _ => return Err(errors::syntax()),
            }
        }
        Ok(options)
    }

    /// The connection with this id, if it is on this node and belongs to the same user.
    fn find_redirect_target(&self, id: &[u8]) -> Result<Arc<ClientInfo>, Reply> {
        let id = parse_int(id).ok_or_else(errors::not_an_integer)?;
        let target = u64::try_from(id)
            .ok()
            .and_then(|id| self.context.clients.find(id));
        let user = self.client_info.status().user;
        target
            .filter(|target| target.status().user == user)
            .ok_or_else(|| Reply::err("ERR The client ID you want redirect to does not exist"))
    }

    fn start_tracking(&mut self, mut options: TrackingOptions) -> Result<(), Reply> {
        let old = self.tracking.as_ref().map(|tracking| &tracking.options);
        check_modes(&options, old)?;
        options.prefixes = all_prefixes(&options, old.map_or(&[], |old| &old.prefixes))?;
        let target = options.redirect.as_ref().unwrap_or(&self.client_info);
        let route = Arc::new(Route::new(self.client_info.clone(), target.clone()));
        let settings = TrackerSettings {
            prefixes: options.prefixes.clone(),
            skips_own_changes: options.is_no_loop,
            receiver: route.clone(),
        };
        let keyspace = &self.context.keyspace;
        let tracker = match self.tracking.take() {
            Some(old) => {
                let mut tracker = old.tracker;
                keyspace.change_tracker(&mut tracker, &self.scope, settings);
                tracker
            }
            None => keyspace.add_tracker(&self.scope, settings),
        };
        self.tracking = Some(Box::new(ClientTracking {
            tracker,
            route,
            options,
            has_exception: false,
        }));
        Ok(())
    }

    /// `CLIENT CACHING YES|NO`.
    pub(super) fn client_caching(&mut self, choice: &[u8]) -> Reply {
        let Some(tracking) = &mut self.tracking else {
            return Reply::err(
                "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode \
                 enabled",
            );
        };
        match choice.to_ascii_lowercase().as_slice() {
            b"yes" if !tracking.options.is_opt_in => Reply::err(
                "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.",
            ),
            b"no" if !tracking.options.is_opt_out => Reply::err(
                "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.",
            ),
            b"yes" | b"no" => {
                tracking.has_exception = true;
                Reply::OK
            }
            _ => errors::syntax(),
        }
    }

    /// Ends what `CLIENT CACHING` has chosen, after a command that is not `CLIENT`. A transaction
    /// counts as one command.
    pub(in crate::resp) fn end_caching_exception(&mut self) {
        if let Some(tracking) = &mut self.tracking
            && self.queue.is_none()
        {
            tracking.has_exception = false;
        }
    }

    /// `CLIENT GETREDIR`.
    pub(super) fn client_getredir(&self) -> Reply {
        Reply::Int(
            self.tracking
                .as_ref()
                .map_or(-1, |tracking| tracking.redirect_id()),
        )
    }

    /// `CLIENT TRACKINGINFO`.
    pub(super) fn client_trackinginfo(&self) -> Reply {
        let mut flags = vec!["off"];
        let mut prefixes = Vec::new();
        if let Some(tracking) = &self.tracking {
            let options = &tracking.options;
            let all = [
                ("on", true),
                ("bcast", options.is_broadcast),
                ("optin", options.is_opt_in),
                ("caching-yes", options.is_opt_in && tracking.has_exception),
                ("optout", options.is_opt_out),
                ("caching-no", options.is_opt_out && tracking.has_exception),
                ("noloop", options.is_no_loop),
                ("broken_redirect", tracking.route.is_broken()),
            ];
            flags = all
                .into_iter()
                .filter_map(|(flag, is_set)| is_set.then_some(flag))
                .collect();
            prefixes = options.prefixes.iter().cloned().map(Reply::Bulk).collect();
        }
        Reply::Map(vec![
            (
                Reply::bulk("flags"),
                Reply::Set(flags.into_iter().map(Reply::bulk).collect()),
            ),
            (Reply::bulk("redirect"), self.client_getredir()),
            (Reply::bulk("prefixes"), Reply::Array(prefixes)),
        ])
    }

    /// Runs the commands on keys of a transaction, with this client's tracking.
    pub(super) async fn transact(
        &mut self,
        calls: Vec<Call>,
        watched: Vec<WatchedKey>,
    ) -> Result<TransactionResult> {
        let keyspace = &self.context.keyspace;
        let recorded = self
            .lane
            .as_mut()
            .and_then(|lane| lane.recorded_transaction.take());
        let lane = self.lane.as_ref().map(|lane| &*lane.writer);
        if let (Some(mut replies), Some(lane)) = (recorded, lane) {
            complete_replies(keyspace, &self.scope, lane, &calls, &mut replies).await;
            return Ok(TransactionResult::Replies(replies));
        }
        match &self.tracking {
            Some(tracking) => {
                keyspace
                    .transact_tracked(tracking.client(), &self.scope, calls, watched, lane)
                    .await
            }
            None => keyspace.transact(&self.scope, calls, watched, lane).await,
        }
    }

    /// Call after a transaction. `CLIENT TRACKING` and `CLIENT CACHING` in it have run after its
    /// reads, too late to track them. So the client must not keep what it has read.
    pub(super) fn invalidate_if_tracked_late(&self, calls: &[Call]) {
        let Some(tracking) = &self.tracking else {
            return;
        };
        let changes_tracking = |call: &Call| {
            let name = crate::resp::client_session::command_name(call);
            matches!(name, "client|tracking" | "client|caching")
        };
        if calls.iter().any(changes_tracking) {
            tracking.route.invalidate(Invalidation::All);
        }
    }

    /// Ends the tracking, because the connection changes its user. A client that tracks would not
    /// notice that and keep its cache, so its connection closes.
    pub(in crate::resp) fn end_tracking_of_user(&mut self) {
        self.is_closing |= self.tracking.take().is_some();
        self.client_info.invalidations.break_routes();
    }

    /// The messages with the invalidations that wait for this connection, among them those of its
    /// own last writes.
    pub(in crate::resp) async fn take_invalidations(&self) -> Vec<Reply> {
        if let Some(tracking) = &self.tracking {
            tracking.tracker.deliver_pending().await;
        }
        match self.client_info.invalidations.take() {
            Some(pending) if self.is_authenticated() => {
                pending.into_replies(self.proto, self.subscriber.is_some())
            }
            _ => Vec::new(),
        }
    }
}

/// Checks that the modes fit together, and with those of the tracking that is on.
fn check_modes(new: &TrackingOptions, old: Option<&TrackingOptions>) -> Result<(), Reply> {
    let cannot_switch = |what: &str| {
        Reply::err(format!(
            "ERR You can't switch {what} before disabling tracking for this client, and then re-enabling it with a \
             different mode."
        ))
    };
    if !new.is_broadcast && !new.prefixes.is_empty() {
        return Err(Reply::err(
            "ERR PREFIX option requires BCAST mode to be enabled",
        ));
    }
    if old.is_some_and(|old| old.is_broadcast != new.is_broadcast) {
        return Err(cannot_switch("BCAST mode on/off"));
    }
    if new.is_broadcast && (new.is_opt_in || new.is_opt_out) {
        return Err(Reply::err(
            "ERR OPTIN and OPTOUT are not compatible with BCAST",
        ));
    }
    if new.is_opt_in && new.is_opt_out {
        return Err(Reply::err(
            "ERR You can't specify both OPTIN mode and OPTOUT mode",
        ));
    }
    if old.is_some_and(|old| new.is_opt_in && old.is_opt_out || new.is_opt_out && old.is_opt_in) {
        return Err(cannot_switch("OPTIN/OPTOUT mode"));
    }
    Ok(())
}

/// The prefixes of a client after it has added those of `new`, in order. `BCAST` without a prefix
/// adds the empty one.
fn all_prefixes(new: &TrackingOptions, existing: &[Bytes]) -> Result<Vec<Bytes>, Reply> {
    let is_too_long = |prefix: &Bytes| prefix.len() > REDIS_TRACKED_PREFIX_BYTES_MAX;
    if new.prefixes.len() + existing.len() > REDIS_TRACKED_PREFIXES_MAX
        || new.prefixes.iter().any(is_too_long)
    {
        return Err(Reply::err(format!(
            "ERR a client tracks at most {REDIS_TRACKED_PREFIXES_MAX} prefixes of {REDIS_TRACKED_PREFIX_BYTES_MAX} bytes"
        )));
    }
    for (at, prefix) in new.prefixes.iter().enumerate() {
        check_overlap(prefix, existing, "an existing")?;
        check_overlap(prefix, &new.prefixes[at + 1..], "another provided")?;
    }
    let empty = (new.is_broadcast && new.prefixes.is_empty()).then(Bytes::new);
    let all: BTreeSet<Bytes> = existing
        .iter()
        .chain(&new.prefixes)
        .cloned()
        .chain(empty)
        .collect();
    Ok(all.into_iter().collect())
}

fn check_overlap(prefix: &Bytes, others: &[Bytes], which: &str) -> Result<(), Reply> {
    let overlaps = |other: &&Bytes| other.starts_with(prefix) || prefix.starts_with(other);
    let Some(other) = others.iter().find(overlaps) else {
        return Ok(());
    };
    Err(Reply::err(format!(
        "ERR Prefix '{}' overlaps with {which} prefix '{}'. Prefixes for a single client must not overlap.",
        String::from_utf8_lossy(prefix),
        String::from_utf8_lossy(other),
    )))
}
