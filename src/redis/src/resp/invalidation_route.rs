//! Invalidation route: puts a tracker's invalidations into the queue of a connection, and wakes it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::clients::ClientInfo;
use crate::keyspace::tracking::{Invalidation, InvalidationReceiver};

/// The way from a tracker to the connection that gets its invalidations.
pub struct Route {
    owner: Arc<ClientInfo>,
    target: Arc<ClientInfo>,
    /// The generation of the target's queue.
    generation: u64,
    is_broken: AtomicBool,
}

impl Route {
    pub fn new(owner: Arc<ClientInfo>, target: Arc<ClientInfo>) -> Self {
        let generation = target.invalidations.generation();
        Self {
            owner,
            target,
            generation,
            is_broken: AtomicBool::new(false),
        }
    }

    /// Whether an invalidation was lost, because the target has ended or changed its user.
    pub fn is_broken(&self) -> bool {
        self.is_broken.load(Ordering::Relaxed)
    }
}

impl InvalidationReceiver for Route {
    fn invalidate(&self, invalidation: Invalidation) {
        let Self { owner, target, .. } = self;
        let queue = &target.invalidations;
        if !queue.add(self.generation, invalidation, || target.wake_up()) {
            self.is_broken.store(true, Ordering::Relaxed);
            let queue = &owner.invalidations;
            queue.report_broken_redirect(target.id, || owner.wake_up());
        }
    }
}
