//! Webhooks: tells apps that an account was created, changed or deleted.
//!
//! The state queues the events (`deliveries`). The leader sends them (`sender`, `message`), and writes the
//! results to the log, so a new leader continues where the last one stopped. An event names only the user,
//! whom the app then looks up. So neither the order of events nor duplicates matter.
//!
//! Status 410 is retried like any other failure: one bad deploy must not turn a webhook off.

mod message;
mod sender;

use std::sync::Arc;

use sojourn_store::replicated_log::ReplicatedLog;

use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::users::user_store::UserStore;

/// Sends the queued events to the apps.
pub struct Webhooks {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) http_client: HttpClient,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) users: Arc<UserStore>,
}
