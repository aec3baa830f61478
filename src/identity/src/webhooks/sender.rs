//! Sender: the leader's job, which sends each app's queue one request at a time.
//!
//! After a failure, the app gets a pause. New events wait for it only if a new event has failed, so events
//! that the app always refuses do not hold back the others.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::config::WebhookConfig;
use sojourn_base::error::Result;
use sojourn_base::limits::webhooks::{
    BATCH_MAX, BATCH_MS_MAX, DROPPED_MAX, ERROR_CHARS_MAX, KEEP_MS,
};
use sojourn_base::logging::LogLimit;
use sojourn_base::outbound::http::HttpError;
use sojourn_store::decide::Op;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::state::UserChange;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::sqlite::deliveries::{Delivery, DeliveryReport};

use super::Webhooks;
use super::message::build_request;
use crate::apps::app_tasks::{AppTasks, Backoff};

/// How often a failing app is logged.
const LOG_INTERVAL: Duration = Duration::from_secs(300);

/// What one task has done for an app.
struct Turn {
    app: String,
    webhook: WebhookConfig,
    has_accepted: bool,
    /// The batch that ended it.
    failure: Option<DeliveryReport>,
}

struct Pause {
    /// A new URL or secret ends the pause.
    webhook: WebhookConfig,
    backoff: Backoff,
    holds_new_events: bool,
}

/// The state of the job. A new leader begins without it.
struct WebhookSender {
    service: Arc<Webhooks>,
    tasks: AppTasks<Result<Turn>>,
    pauses: HashMap<String, Pause>,
    log_limit: LogLimit,
}

impl Webhooks {
    pub fn worker(self: &Arc<Self>) -> impl Worker + use<> {
        WebhookSender {
            service: self.clone(),
            tasks: AppTasks::new(),
            pauses: HashMap::new(),
            log_limit: LogLimit::new(LOG_INTERVAL),
        }
    }

    /// Whether this node still leads, and the app still has this webhook.
    fn may_send(&self, name: &str, webhook: &WebhookConfig) -> bool {
        let config = self.config.load();
        let app = config.apps.iter().find(|app| app.name == name);
        self.log.is_leader() && app.is_some_and(|app| app.webhook.as_ref() == Some(webhook))
    }

    /// Sends batches until the queue is empty, or one has a failure.
    async fn send_queue(self: Arc<Self>, mut turn: Turn, skips_retries: bool) -> Result<Turn> {
        while turn.failure.is_none() && self.may_send(&turn.app, &turn.webhook) {
            let app = turn.app.clone();
            let read = self
                .users
                .query(move |it| it.next_deliveries(&app, BATCH_MAX));
            let mut batch = read.await?;
            // an app that accepts events is up again
            if skips_retries && !turn.has_accepted {
                batch.retain(|it| it.failures == 0);
            }
            if batch.is_empty() {
                break;
            }
            // a node that stood still may not know yet that the webhook is gone
            self.log.refresh().await?;
            let report = self.send_batch(&turn, batch).await;
            turn.has_accepted |= !report.accepted.is_empty();
            turn.failure = (!report.failed.is_empty()).then(|| report.clone());
            let change = UserChange::Delivered(Box::new(Framed(report)));
            self.log
                .submit(Op::ChangeUser { change, end: None })
                .await?;
        }
        Ok(turn)
    }

    async fn send_batch(&self, turn: &Turn, batch: Vec<Delivery>) -> DeliveryReport {
        let now = self.log.now();
        let mut report = DeliveryReport {
            app: turn.app.clone(),
            now,
            expired_before: now - KEEP_MS,
            dropped_max: DROPPED_MAX,
            ..DeliveryReport::default()
        };
        for delivery in batch {
            if self.log.now() - now > BATCH_MS_MAX || !self.may_send(&turn.app, &turn.webhook) {
                break;
            }
            let answer = self.send(&turn.webhook, &delivery).await;
            report.error = match &answer {
                Ok(200..=299) => {
                    report.accepted.push(Framed(delivery));
                    continue;
                }
                Ok(status) => format!("the app answers with status {status}"),
                Err(error) => describe(error),
            };
            report.failed.push(Framed(delivery));
            // the app is down or overloaded; another status may concern only this event
            if matches!(answer, Err(_) | Ok(429 | 502..=504)) {
                break;
            }
        }
        report
    }

    async fn send(&self, webhook: &WebhookConfig, delivery: &Delivery) -> Result<u16, HttpError> {
        let changed_at = self.log.to_date(delivery.stamp);
        let request = build_request(webhook, delivery, changed_at, self.log.wall_clock())?;
        let config = self.config.snapshot();
        self.http_client.send_webhook(request, &config).await
    }
}

fn describe(error: &HttpError) -> String {
    let line = error.to_string().replace(char::is_control, " ");
    line.chars().take(ERROR_CHARS_MAX).collect()
}

impl Worker for WebhookSender {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let turns = self.tasks.take_reports();
            let ended = self.end_turns(turns);
            self.start_turns().and(ended)
        })
    }

    fn finish(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let turns = self.tasks.wait_for_reports().await;
            self.end_turns(turns)
        })
    }
}

impl WebhookSender {
    fn start_turns(&mut self) -> Result<()> {
        let service = &self.service;
        let config = service.config.snapshot();
        let apps = config.apps.iter();
        let webhooks: HashMap<&str, &WebhookConfig> = apps
            .filter_map(|app| Some((app.name.as_str(), app.webhook.as_ref()?)))
            .collect();
        self.pauses
            .retain(|app, pause| service.may_send(app, &pause.webhook));
        for (&app, &webhook) in &webhooks {
            let pause = self.pauses.get(app);
            let pause = pause.filter(|it| it.backoff.is_paused(service.log.now()));
            if self.tasks.is_busy(app) || pause.is_some_and(|it| it.holds_new_events) {
                continue;
            }
            let turn = Turn {
                app: app.to_owned(),
                webhook: webhook.clone(),
                has_accepted: false,
                failure: None,
            };
            let task = service.clone().send_queue(turn, pause.is_some());
            self.tasks.start(app.to_owned(), task);
        }
        let message = "sending its webhooks panicked";
        self.tasks
            .check_panics(|app| webhooks.contains_key(app), message)
    }

    /// An app that fails is no error of the job, but a log that fails is.
    fn end_turns(&mut self, turns: Vec<Result<Turn>>) -> Result<()> {
        let mut result = Ok(());
        for turn in turns {
            match turn {
                Ok(turn) => self.end_turn(turn),
                Err(error) => result = Err(error),
            }
        }
        result
    }

    fn end_turn(&mut self, turn: Turn) {
        if turn.has_accepted {
            self.pauses.remove(&turn.app);
        }
        let Some(report) = turn.failure else { return };
        if let Some(left_out) = self.log_limit.allow() {
            tracing::warn!(app = %report.app, reason = %report.error, left_out, "a webhook failed, and will be retried");
        }
        let pause = self.pauses.entry(turn.app).or_insert(Pause {
            webhook: turn.webhook,
            backoff: Backoff::default(),
            holds_new_events: false,
        });
        pause.backoff.record_failure(self.service.log.now());
        pause.holds_new_events = report.failed.iter().any(|it| it.failures == 0);
    }
}
