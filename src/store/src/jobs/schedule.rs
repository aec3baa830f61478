//! Every background job, and when and where it runs.

use std::time::Duration;

use sojourn_base::limits;

/// Defines [`Job`], so that its list and its names cannot miss a variant.
macro_rules! jobs {
    ($($(#[$doc:meta])* $job:ident = $name:literal,)*) => {
        /// Work that a node repeats in the background.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Job {$($(#[$doc])* $job,)*}

        impl Job {
            pub const ALL: &[Self] = &[$(Self::$job,)*];

            /// Its name in `status`, metrics and logs, which never changes.
            pub fn name(self) -> &'static str {
                match self {$(Self::$job => $name,)*}
            }
        }
    };
}

jobs! {
    /// Disables the accounts whose expiry date has come.
    AccountExpiry = "account_expiry",
    /// Emails the lasting problems of `status`.
    Alerts = "alerts",
    /// Tells the admins that people wait for approval.
    ApprovalReminders = "approval_reminders",
    /// Deletes old events from the audit log.
    AuditTrim = "audit_trim",
    /// Writes the queued events to the audit log.
    AuditWrites = "audit_writes",
    /// Makes the scheduled backup if this node has that duty.
    Backups = "backups",
    /// Orders and renews certificates by ACME.
    Certificates = "certificates",
    /// Compares cluster time with the wall clocks.
    Clocks = "clocks",
    /// Counts accounts and sessions, for the metrics and the console.
    Counts = "counts",
    /// Sends the queued emails.
    Email = "email",
    /// Publishes the events of expired sessions and keys.
    ExpiryEvents = "expiry_events",
    /// Follows the cluster's data format, and raises it.
    FormatUpgrade = "format_upgrade",
    /// Records the last contact with a leader, for stale reads after a restart.
    LastContact = "last_contact",
    /// Makes the accounts follow the LDAP directory.
    LdapSync = "ldap_sync",
    /// Promotes learners, and writes timestamps and snapshots.
    LogMaintenance = "log_maintenance",
    /// Sends back-channel logout tokens.
    Logouts = "logouts",
    /// Signs users out of the OIDC apps whose rules refuse them.
    LostAccess = "lost_access",
    /// Notices unreachable nodes, and this node's removal.
    Members = "members",
    /// Keeps histograms small and some gauges current.
    Metrics = "metrics",
    /// Converts old data after an upgrade.
    Migrations = "migrations",
    /// Corrects which users the apps see in sessions.
    Passports = "passports",
    /// Removes an identity provider's groups from users who have stopped signing in there.
    ProviderGroups = "provider_groups",
    /// Deletes the identity providers' tokens of ended sessions.
    ProviderTokens = "provider_tokens",
    /// Advances a rotation of the cluster's secret.
    SecretRotation = "secret_rotation",
    /// Judges which keys are sessions, after an upgrade or a change of the rules for that.
    SessionIndex = "session_index",
    /// Submits the edits of this node's file, and undoes unconfirmed changes of settings.
    Settings = "settings",
    /// Adds the next key that signs ID tokens.
    SigningKeys = "signing_keys",
    /// Removes silent members, for their successors or after `cluster.remove_after`.
    SilentNodes = "silent_nodes",
    /// Runs the checks of `status` for logs and metrics.
    Status = "status",
    /// Withdraws what stolen nodes held.
    StolenNodes = "stolen_nodes",
    /// Probes the upstreams of each app.
    UpstreamProbes = "upstream_probes",
    /// Tells apps which accounts have changed.
    Webhooks = "webhooks",
}

impl Job {
    /// Whether it tells or changes anything outside the cluster. Jobs that only read there, such as a probe, do not.
    pub(super) fn acts_outside(self) -> bool {
        match self {
            Self::Alerts
            | Self::Backups
            | Self::Certificates
            | Self::Email
            | Self::Logouts
            | Self::Webhooks => true,
            Self::AccountExpiry
            | Self::ApprovalReminders
            | Self::AuditTrim
            | Self::AuditWrites
            | Self::Clocks
            | Self::Counts
            | Self::ExpiryEvents
            | Self::FormatUpgrade
            | Self::LastContact
            | Self::LdapSync
            | Self::LogMaintenance
            | Self::LostAccess
            | Self::Members
            | Self::Metrics
            | Self::Migrations
            | Self::Passports
            | Self::ProviderGroups
            | Self::ProviderTokens
            | Self::SecretRotation
            | Self::SessionIndex
            | Self::Settings
            | Self::SigningKeys
            | Self::SilentNodes
            | Self::Status
            | Self::StolenNodes
            | Self::UpstreamProbes => false,
        }
    }

    pub(super) fn schedule(self) -> Schedule {
        let millis = |count| Schedule::every(Duration::from_millis(count));
        let seconds = |count| Schedule::every(Duration::from_secs(count));
        let minutes = |count| Schedule::every(Duration::from_mins(count));
        match self {
            Self::AccountExpiry | Self::AuditTrim | Self::ProviderTokens => {
                minutes(1).on_leader().long()
            }
            Self::Alerts => seconds(15).long(),
            Self::ApprovalReminders | Self::SigningKeys => minutes(1).on_leader(),
            Self::AuditWrites | Self::FormatUpgrade | Self::LogMaintenance | Self::Members => {
                seconds(1)
            }
            Self::Backups => Schedule {
                // `backup.command` may take three hours
                stuck_after: Duration::from_hours(4),
                ..seconds(1)
            },
            Self::Certificates => Schedule {
                pause_after_error: Duration::from_mins(1),
                ..millis(500).on_leader().long()
            },
            Self::Clocks | Self::SilentNodes => seconds(1).on_leader(),
            // reads every session, on every node
            Self::Counts => Schedule {
                pause_factor: 200,
                pause_max: Duration::from_mins(15),
                ..seconds(15)
            },
            // only the leader sends, but a former leader must still record what it has sent
            Self::Email => millis(500).long(),
            // a follower must free its queue of deadlines
            Self::ExpiryEvents => millis(100).long(),
            Self::LastContact => seconds(1),
            Self::LdapSync => Schedule::every(limits::ldap::SYNC_INTERVAL)
                .on_leader()
                .long(),
            // people expect to be signed out at once
            Self::Logouts => Schedule {
                pause_factor: 20,
                pause_max: Duration::from_secs(5),
                ..millis(500).on_leader()
            },
            // it acts at the second run after a change, which must be within ten seconds
            Self::LostAccess => Schedule {
                pause_factor: 20,
                pause_max: Duration::from_secs(3),
                ..millis(500).on_leader().long()
            },
            Self::Metrics | Self::Status => seconds(5),
            Self::Migrations => Schedule {
                pause_after_error: Duration::from_secs(5),
                ..millis(250).on_leader().long()
            },
            Self::Passports => Schedule {
                pause_factor: 100,
                pause_max: Duration::from_mins(5),
                pause_after_error: Duration::from_secs(1),
                ..minutes(1).on_leader().long()
            },
            Self::ProviderGroups => Schedule {
                // nothing brings the groups back, so leave time to correct a wrong file or clock
                start_delay: Duration::from_hours(1),
                ..minutes(60).on_leader().long()
            },
            Self::SecretRotation | Self::Settings => millis(250),
            Self::SessionIndex | Self::StolenNodes => millis(250).on_leader().long(),
            Self::UpstreamProbes => seconds(2).long(),
            Self::Webhooks => millis(500).on_leader(),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    pub is_leader_only: bool,
    /// How long the node must have been running.
    pub start_delay: Duration,
    /// From the end of one run to the start of the next.
    pub pause: Duration,
    /// The pause is at least this many times as long as the run before it, up to `pause_max`. So a
    /// job that scans much data uses little of a processor.
    pause_factor: u32,
    pause_max: Duration,
    /// The pause after an error that an election does not explain.
    pub pause_after_error: Duration,
    /// A run that takes longer is reported.
    pub stuck_after: Duration,
}

impl Schedule {
    fn every(pause: Duration) -> Self {
        Self {
            is_leader_only: false,
            start_delay: Duration::ZERO,
            pause,
            pause_factor: 0,
            pause_max: pause,
            pause_after_error: pause.min(Duration::from_mins(5)),
            stuck_after: Duration::from_mins(5),
        }
    }

    fn on_leader(self) -> Self {
        Self {
            is_leader_only: true,
            ..self
        }
    }

    /// For a job that waits for other servers, or may write once for each account or session.
    fn long(self) -> Self {
        Self {
            stuck_after: Duration::from_hours(1),
            ..self
        }
    }

    /// The pause after a successful run that took this long.
    pub fn pause_after(&self, took: Duration) -> Duration {
        (took * self.pause_factor).clamp(self.pause, self.pause_max)
    }
}
