//! Transfers: counts those in progress, so that timeouts can wait for them.

use std::sync::Arc;

#[derive(Default)]
pub struct Transfers(Arc<()>);

/// A transfer is in progress until this is dropped.
pub struct Transfer {
    _count: Arc<()>,
}

impl Transfers {
    pub fn begin(&self) -> Transfer {
        Transfer {
            _count: self.0.clone(),
        }
    }

    pub fn is_any_in_progress(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }
}
