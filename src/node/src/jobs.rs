//! Jobs: gives each background job of a ready node its worker.
//!
//! `sojourn_store::jobs` has their schedules. The log starts its own jobs, and `status` the one that
//! watches the cluster, because these must also run while the node starts.

use std::sync::Arc;

use sojourn_mail::{MailSettings, Mailer};
use sojourn_store::jobs::{Job, Worker, calling};
use tokio::sync::watch;

use super::RunningNode;
use super::alerts::AlertWorker;
use super::backups::BackupMaker;
use super::certificates::CertificateWorker;
use super::resources::SessionCount;
use super::settings::SettingsKeeper;
use super::status::{self, CountWorker, HeartbeatFailure, MetricsUpkeep, Observations};
use super::stolen::WithdrawalWorker;

impl RunningNode {
    /// Starts the job that sends emails whenever a mail server is configured. Requests queue none
    /// before that, so call it before the ports open.
    pub(super) fn start_email_job(&self) {
        let (sender, settings) = watch::channel(None);
        let inbox = self.dev.as_ref().map(|dev| dev.inbox.clone());
        self.follow_settings(&self.identity, move |identity, config| {
            let settings = match &inbox {
                Some(inbox) => MailSettings::with_inbox(inbox.clone(), config).map(Some),
                None => MailSettings::new(config),
            };
            let settings = settings.unwrap_or_else(|error| {
                tracing::error!(%error, "the settings for mail cannot be used, so this node sends none");
                None
            });
            identity.outbox.set_enabled(settings.is_some());
            sender.send_replace(settings.map(Arc::new));
        });
        let identity = self.identity.clone();
        self.start_job(Job::Email, move || {
            Mailer::new(identity.clone(), settings.clone())
        });
    }

    /// Starts the job that emails the problems which `status` has found.
    pub(super) fn start_alert_job(
        &self,
        observations: watch::Receiver<Observations>,
        heartbeat_failure: HeartbeatFailure,
    ) {
        let identity = self.identity.clone();
        let log = self.log.clone();
        self.start_job(Job::Alerts, move || {
            AlertWorker::new(
                &identity,
                &log,
                observations.clone(),
                heartbeat_failure.clone(),
            )
        });
    }

    /// Starts the job that counts accounts and sessions.
    pub(super) fn start_count_job(&self, count: SessionCount) {
        let identity = Arc::downgrade(&self.identity);
        let redis = self.redis_context.as_ref().map(Arc::downgrade);
        self.start_job(Job::Counts, move || CountWorker {
            identity: identity.clone(),
            sessions: count.clone(),
            redis: redis.clone(),
        });
    }

    /// Starts all other jobs. The HTTP port must be open, because a CA connects to it.
    pub(super) fn start_jobs(&self, keeper: SettingsKeeper, backup_maker: &Arc<BackupMaker>) {
        self.start_job(Job::Settings, move || keeper.clone());
        self.start_job(
            Job::Backups,
            calling(backup_maker, |it| Box::pin(it.make_if_due())),
        );
        let orders = CertificateWorker {
            certificates: self.certificates.clone(),
            log: self.log.clone(),
        };
        self.start_job(Job::Certificates, move || orders.clone());
        let withdrawal = WithdrawalWorker {
            identity: self.identity.clone(),
            certificates: self.certificates.clone(),
            log: self.log.clone(),
        };
        self.start_job(Job::StolenNodes, move || withdrawal.clone());
        self.start_account_jobs();
        self.start_session_jobs();
        self.start_audit_jobs();
        self.start_monitoring_jobs();
        // last, so that the workers' own listeners have seen the change
        self.follow_settings(&self.log, |log, _| log.jobs().wake());
    }

    fn start_account_jobs(&self) {
        let identity = &self.identity;
        self.start_job(
            Job::AccountExpiry,
            calling(&identity.administration, |it| {
                Box::pin(it.disable_expired_accounts())
            }),
        );
        self.start_job(
            Job::ApprovalReminders,
            calling(&identity.outbox, |it| Box::pin(it.report_waiting_people())),
        );
        self.start_job(
            Job::ProviderGroups,
            calling(&identity.providers, |it| Box::pin(it.end_lapsed_groups())),
        );
        let ldap_sync = identity.ldap_sync.clone();
        self.start_job(Job::LdapSync, move || ldap_sync.worker());
        let webhooks = identity.webhooks.clone();
        self.start_job(Job::Webhooks, move || webhooks.worker());
    }

    fn start_session_jobs(&self) {
        let identity = &self.identity;
        let oauth = identity.oauth.clone();
        self.start_job(Job::Logouts, move || oauth.logout_worker());
        let lost_access = identity.lost_access.clone();
        self.start_job(Job::LostAccess, move || lost_access.worker());
        status::watch_sign_outs(identity, &self.log);
        let sessions = identity.sessions.clone();
        self.start_job(Job::Passports, move || sessions.passport_worker());
        let directory = identity.session_directory.clone();
        self.start_job(Job::SessionIndex, move || directory.index_worker());
        self.start_job(
            Job::ProviderTokens,
            calling(&identity.provider_tokens, |it| {
                Box::pin(it.remove_tokens_of_ended_sessions())
            }),
        );
        self.start_job(
            Job::SigningKeys,
            calling(&identity.signing_keys, |it| {
                Box::pin(it.rotate_signing_keys())
            }),
        );
    }

    fn start_audit_jobs(&self) {
        let recorder = self.identity.recorder.clone();
        recorder.follow_visits();
        self.start_job(Job::AuditWrites, move || recorder.write_worker());
        let recorder = self.identity.recorder.clone();
        self.start_job(Job::AuditTrim, move || recorder.trim_worker());
    }

    fn start_monitoring_jobs(&self) {
        let identity = self.identity.clone();
        let log = self.log.clone();
        let certificates = self.certificates.clone();
        let new_prober =
            status::watch_hosts(&identity, &certificates, &log, self.upstreams.clone());
        self.start_job(Job::UpstreamProbes, new_prober);
        self.start_job(Job::Metrics, move || {
            MetricsUpkeep::new(identity.clone(), certificates.clone(), log.clone())
        });
    }

    /// Runs a job until the node stops.
    pub fn start_job<W: Worker + 'static>(
        &self,
        job: Job,
        new_worker: impl Fn() -> W + Send + 'static,
    ) {
        self.run_until_stop(job.name(), self.log.jobs().supervise(job, new_worker));
    }
}
