//! Sync: reads the directory, and updates the accounts that differ. The leader syncs every five minutes.
//!
//! A sync submits one log entry at a time: several at once would empty the caches that session checks use.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, Setting, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::ldap::SYNC_INTERVAL;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog};
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Key, State, UserChange, UserOutcome, Users};
use tokio::sync::Semaphore;

use super::Ldap;
use super::accounts::KnownAccounts;
use super::confirmation::{CONFIRMATION_RECORD, Findings, Unconfirmed};
use super::connection::Connection;
use super::decision::{Decision, decide};
use super::gaps::{LdapGapKind, list_group_uses};
use super::plan::Plan;
use super::primary_server::{SERVER_RECORD, Trust, TrustedServer};
use super::read::{Listing, read_all};
use super::record::Record;
use super::report::{LdapChange, LdapReport, name_held};
use super::rules::Rules;
use super::servers::Occasion;
use super::skip::{Reason, Skip};
use super::status::{LdapProblem, LdapProblemKind, LdapStatus, RECORD_NAME};
use super::step::Step;
use super::sync_state::ACCOUNTS_RECORD;
use super::unlinked::list_unmatched;
use crate::account_changes::invitations::Invitations;
use crate::actor::Actor;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::audit::security_log::ldap_action::LdapAction;
use crate::local::derived_id::{derive_id, is_never_reused};
use crate::local::live_config::LiveConfig;
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::settings_store::SettingsStore;
use crate::users::admins::Admins;
use crate::users::user_store::UserStore;

/// Most account changes in one entry of the replicated log. Other writes wait while a node applies the entry.
const BATCH_STEPS: usize = 50;
/// Most new accounts of one sync that are compared with deleted ones. Each comparison reads all deletions.
const CHECKED_NEW_EMAILS_MAX: usize = 200;
/// Most attempts of one sync. A sync starts over if another node has stored its sync state first.
const TRIES_MAX: usize = 3;

/// The service that adds, updates and disables accounts so that they match the directory.
pub struct LdapSync {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) settings_store: Arc<SettingsStore>,
    pub(crate) ldap: Arc<Ldap>,
    pub(crate) invitations: Arc<Invitations>,
    /// Lets one sync or dry run proceed at a time on this node, because each holds the directory in memory.
    pub(crate) turn: Semaphore,
}

/// The result of comparing the directory with the accounts: what to write and what to hold.
///
/// The stored records that went into the decision are kept, to detect a concurrent sync when replacing them.
pub(super) struct Compared {
    pub decision: Decision,
    accounts_record: Record,
    confirmation_record: Record,
    server_record: Record,
}

/// The planned changes and the URL of the server that was read, or why the directory could not be read.
type Planned = Result<(Compared, String), LdapProblem>;

#[derive(PartialEq, Eq)]
pub(super) enum Goal {
    Sync(DoubtfulPlan),
    Preview,
    /// Link the users with these ids to their entries, for `sojourn ldap link`.
    Link(BTreeSet<String>),
}

/// What a sync does with the changes that need a confirmation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DoubtfulPlan {
    Hold,
    /// Write the changes that would be held, because an operator has confirmed them.
    Apply,
}

/// The leader's job that syncs every five minutes, and at once when the directory's settings change.
struct SyncWorker {
    sync: Arc<LdapSync>,
    /// The directory's settings at the last attempt, to notice when they change.
    directory: Option<LdapConfig>,
    /// The revision of all settings at the last attempt.
    revision: u64,
    /// When the next sync is due, counted from the start of the last one.
    ///
    /// It is cluster time, so neither a slow sync nor a paused machine lets users who have left keep access
    /// longer.
    due_at: Millis,
}

impl SyncWorker {
    async fn sync(&mut self) -> Result<()> {
        if self.sync.is_on_trial() {
            self.due_at = Millis::MIN;
            return Ok(());
        }
        self.due_at = self.sync.log.now() + SYNC_INTERVAL.as_millis() as Millis;
        self.directory = self.sync.ldap.directory();
        self.revision = self.sync.settings_revision();
        if self.directory.is_none() {
            return self.sync.remove_record().await;
        }
        match self.sync.sync(Actor::System, DoubtfulPlan::Hold).await {
            // the job itself works, and `status` reports the directory's problem
            Err(error @ Error::Conflict(_)) => {
                tracing::warn!(%error, "could not sync with the directory; the next try follows in five minutes");
                Ok(())
            }
            result => result.map(drop),
        }
    }

    /// Whether an operator may have corrected the rules for a missing group, which `status` still names.
    fn may_have_closed_gap(&self) -> bool {
        let status = self.sync.ldap.status().unwrap_or_default();
        status.find_gap(LdapGapKind::MissingGroup).is_some()
            && self.revision != self.sync.settings_revision()
    }
}

impl Worker for SyncWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.sync())
    }

    fn is_urgent(&self) -> bool {
        let is_due = self.sync.log.now() >= self.due_at;
        let is_needed =
            is_due || self.directory != self.sync.ldap.directory() || self.may_have_closed_gap();
        is_needed && !self.sync.is_on_trial()
    }
}

impl LdapSync {
    /// Reads the directory now, updates the accounts, and reports what was changed, held and skipped.
    ///
    /// # Errors
    /// Those of [`Actor::require`] and of the log; `Conflict` if there is no directory, if a change of its
    /// settings is not confirmed yet, or if no server can be read.
    pub async fn sync(&self, actor: Actor<'_>, held_changes: DoubtfulPlan) -> Result<LdapReport> {
        actor.require(Permission::Manage, self.log.now())?;
        let _turn = self.turn.acquire().await;
        let directory = self.require_directory().await?;
        let started_at = self.log.now();
        let occasion = if matches!(actor, Actor::System) {
            Occasion::ScheduledSync
        } else {
            Occasion::Command
        };
        for _ in 0..TRIES_MAX {
            let (compared, server) = match self
                .plan(&directory, Goal::Sync(held_changes), occasion)
                .await?
            {
                Ok(planned) => planned,
                Err(problem) => {
                    self.record(&directory, started_at, Err(&problem)).await?;
                    return Err(problem.into());
                }
            };
            self.check_is_current(&directory)?;
            if let Some(decision) = self.store_records(&directory, compared).await? {
                return self.apply(&directory, started_at, decision, server).await;
            }
        }
        let why = "other nodes sync with the directory at the same time\nhint: try again";
        Err(Error::Unavailable(why.into()))
    }

    /// Stores what the next sync must know: the trusted server, what is confirmed, and the `SyncState`.
    ///
    /// Call it before changing accounts, so that a crash loses none of this. Returns `None` if another node's
    /// sync has changed one of these records first.
    async fn store_records(
        &self,
        directory: &LdapConfig,
        compared: Compared,
    ) -> Result<Option<Decision>> {
        let Compared {
            decision,
            accounts_record,
            confirmation_record,
            server_record,
        } = compared;
        if let Some(trusted) = TrustedServer::after_sync(directory, decision.trust)
            && !server_record.replace(&*self.log, &trusted).await?
        {
            return Ok(None);
        }
        if let Some(findings) = &decision.findings
            && !confirmation_record.replace(&*self.log, findings).await?
        {
            return Ok(None);
        }
        let is_stored = accounts_record
            .replace(&*self.log, &decision.remembered)
            .await?;
        Ok(is_stored.then_some(decision))
    }

    async fn apply(
        &self,
        directory: &LdapConfig,
        started_at: Millis,
        mut decision: Decision,
        server: String,
    ) -> Result<LdapReport> {
        let written = self.write(directory, &mut decision.plan.steps).await;
        let failure = written.as_ref().err().map(|error| {
            let message = format!("not all changes were written: {error}");
            LdapProblem::failed(message, "the next sync writes the rest")
        });
        let result = failure.as_ref().map_or(Ok(&decision), Err);
        self.record(directory, started_at, result).await?;
        Ok(LdapReport {
            is_applied: decision.plan.hold.is_none(),
            postponed: written?,
            ..describe(decision, server)
        })
    }

    /// A dry run: reports what a sync with these settings would change. The caller checks the permission.
    pub(crate) async fn preview(&self, directory: &LdapConfig) -> Result<LdapReport> {
        let _turn = self.turn.acquire().await;
        let (compared, server) = self
            .plan(directory, Goal::Preview, Occasion::Command)
            .await??;
        Ok(describe(compared.decision, server))
    }

    /// Runs `sojourn ldap link`: links each of these accounts to the entry that has the same email address.
    ///
    /// `logins` are email addresses or usernames. The report lists accounts that could not be linked as
    /// skipped.
    ///
    /// # Errors
    /// As for [`Self::sync`] and [`UserStore::require_account`].
    pub async fn link_accounts(&self, logins: &[String]) -> Result<LdapReport> {
        let _turn = self.turn.acquire().await;
        let directory = self.require_directory().await?;
        let mut ids = BTreeSet::new();
        let mut emails = BTreeSet::new();
        for login in logins {
            let row = self.users.require_account(login).await?;
            ids.insert(row.user.id.clone());
            emails.insert(row.user.email.clone());
        }
        let (compared, server) = self
            .plan(&directory, Goal::Link(ids), Occasion::Command)
            .await??;
        let mut plan = compared.decision.plan;
        plan.hold = None;
        plan.steps.retain(|step| {
            let before = step.user_before();
            step.action() == LdapAction::Link && before.is_some_and(|it| emails.remove(&it.email))
        });
        plan.skipped
            .retain(|skip| skip.reason.is_conflict() && emails.remove(&skip.email));
        let rest = emails.iter().map(|it| Skip::new("", it, Reason::NoEntry));
        plan.skipped.extend(rest);
        Ok(LdapReport {
            is_applied: true,
            postponed: self.write(&directory, &mut plan.steps).await?,
            ..describe(
                Decision {
                    plan,
                    ..Decision::default()
                },
                server,
            )
        })
    }

    /// Creates the background job with which the leader syncs every five minutes.
    pub fn worker(self: &Arc<Self>) -> impl Worker + use<> {
        SyncWorker {
            sync: self.clone(),
            directory: None,
            revision: 0,
            due_at: Millis::MIN,
        }
    }

    fn settings_revision(&self) -> u64 {
        self.settings_store.stored_settings().record.revision
    }

    /// Whether a change of the directory's settings is unconfirmed, and so may be rolled back automatically.
    ///
    /// All syncs wait meanwhile, because a rollback would not undo their changes to accounts.
    pub fn is_on_trial(&self) -> bool {
        let (Some(directory), stored) =
            (self.ldap.directory(), self.settings_store.stored_settings())
        else {
            return false;
        };
        let keys = stored.record.trial.iter().flat_map(|it| it.before.keys());
        let mut keys = keys.filter_map(|key| key.parse::<ValueKey>().ok());
        keys.any(|key| key.setting() == Setting::Providers && key.name() == directory.name)
    }

    async fn require_directory(&self) -> Result<LdapConfig> {
        self.log.refresh().await?;
        if self.is_on_trial() {
            let why = "a change of the directory's settings is on trial, and an undo would not take back a \
                       sync\nhint: confirm the change first, for example with `sojourn settings confirm`";
            return Err(Error::Conflict(why.into()));
        }
        let directory = self.ldap.directory().ok_or_else(no_directory_error)?;
        let record = Record::load(&self.state, CONFIRMATION_RECORD);
        if self.is_first_directory(&record).await? {
            // before a status or a link exists, which would look like that of a directory without a record
            record.replace(&*self.log, &Findings::new()).await?;
        }
        let record = Record::load(&self.state, SERVER_RECORD);
        if record.decode::<TrustedServer>().is_none() {
            // before the read, because after an upgrade the first server may never answer again
            let trusted = TrustedServer::first_of(&directory);
            record.replace(&*self.log, &trusted).await?;
        }
        Ok(directory)
    }

    /// Whether syncs grant no access until an operator has confirmed one. It does not ask the directory.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn awaits_confirmation(&self) -> Result<bool> {
        let record = Record::load(&self.state, CONFIRMATION_RECORD);
        let unconfirmed = self.find_unconfirmed(&record).await?;
        Ok(self.ldap.directory().is_some() && unconfirmed.holds_all_syncs())
    }

    async fn find_unconfirmed(&self, record: &Record) -> Result<Unconfirmed> {
        if self.is_first_directory(record).await? {
            return Ok(Unconfirmed::nothing());
        }
        Ok(Unconfirmed::of(record))
    }

    /// Whether the cluster has never synced with a directory, so that its first sync needs no confirmation.
    async fn is_first_directory(&self, record: &Record) -> Result<bool> {
        if record.decode::<Findings>().is_some() || LdapStatus::of_state(&self.state).is_some() {
            return Ok(false);
        }
        let known = self.users.query(KnownAccounts::load_linked).await?;
        Ok(known.list.is_empty())
    }

    fn check_is_current(&self, directory: &LdapConfig) -> Result<()> {
        if self.config.load().ldap.as_ref() != Some(directory) {
            let why = "the settings of the directory have changed";
            return Err(Error::Unavailable(why.into()));
        }
        Ok(())
    }

    async fn plan(
        &self,
        directory: &LdapConfig,
        goal: Goal,
        occasion: Occasion,
    ) -> Result<Planned> {
        let known = self.users.query(KnownAccounts::load_linked).await?;
        let now = self.log.wall_clock();
        let linked_ids = known.list_enabled_ids();
        let search = |connection: Connection| read_all(connection, directory, &linked_ids, now);
        let read = self.ldap.search_any_server(directory, occasion, search);
        Ok(match Box::pin(read).await {
            Ok((listing, server)) => {
                let compared = self
                    .compare(directory, known, listing, &server, goal)
                    .await?;
                Ok((compared, server))
            }
            Err(problem) => Err(problem),
        })
    }

    pub(super) async fn compare(
        &self,
        directory: &LdapConfig,
        mut known: KnownAccounts,
        mut listing: Listing,
        server: &str,
        goal: Goal,
    ) -> Result<Compared> {
        let server_record = Record::load(&self.state, SERVER_RECORD);
        listing.trust = Trust::of(server, directory, &server_record);
        let accounts_record = Record::load(&self.state, ACCOUNTS_RECORD);
        let confirmation_record = Record::load(&self.state, CONFIRMATION_RECORD);
        let unconfirmed = self.find_unconfirmed(&confirmation_record).await?;
        let invitations = self.invitations.list_sign_up_invitations().await?;
        let is_preview = goal == Goal::Preview;
        let config = self.config.snapshot();
        let needed = config.access.iter().flat_map(|rule| rule.policy.groups());
        let is_upgraded = self.log.is_upgraded();
        let mut passwords = self.ldap.watch_passwords();
        if is_preview && is_upgraded {
            // the data key may not exist before the directory's settings do
            passwords.key.get_or_insert_default();
        }
        let settings = self.settings_store.stored_settings();
        let rules = Rules {
            group_uses: list_group_uses(&settings.values, &directory.name),
            passwords,
            reports_unseen_passwords: is_upgraded && !directory.allows_unseen_password_changes,
            implies_first_names: is_upgraded,
            directory: directory.clone(),
            needed_groups: needed.map(str::to_owned).collect(),
            is_confirmed: goal == Goal::Sync(DoubtfulPlan::Apply),
            chosen_users: match goal {
                Goal::Link(ids) => ids,
                Goal::Sync(_) | Goal::Preview => BTreeSet::new(),
            },
            invitations: invitations
                .into_iter()
                .map(|it| (it.email.clone(), it))
                .collect(),
            now: self.log.to_date(self.log.now()),
        };
        let planned = self.users.query(move |users| {
            known.remembered = accounts_record.decode().unwrap_or_default();
            known.load_named(users, &listing.people)?;
            let mut decision = decide(listing, &known, &rules, &unconfirmed);
            report_reused_emails(&mut decision.plan, users)?;
            if is_preview {
                decision.local.extend(list_unmatched(users, &known)?);
            }
            Ok(Compared {
                decision,
                accounts_record,
                confirmation_record,
                server_record,
            })
        });
        planned.await
    }

    /// Writes the planned account changes in their order, and returns how many were refused.
    ///
    /// A step is refused if its account has changed since planning. Only the written steps stay in `steps`.
    pub(super) async fn write(
        &self,
        directory: &LdapConfig,
        steps: &mut Vec<Step>,
    ) -> Result<usize> {
        for step in steps.iter_mut().filter(|step| step.before.is_none()) {
            step.after.id = self.choose_id(step.subject().to_owned()).await?;
            step.after.created_at = self.log.now();
        }
        let mut results: Vec<bool> = Vec::new();
        let runs = steps.chunk_by(|one, next| !one.revokes_sessions() && !next.revokes_sessions());
        let batches: Vec<&[Step]> = runs.flat_map(|run| run.chunks(BATCH_STEPS)).collect();
        for batch in batches {
            self.check_is_current(directory)?;
            match batch {
                [step] if step.revokes_sessions() => {
                    results.push(self.write_revoking(directory, step).await?);
                }
                _ => results.extend(self.write_batch(directory, batch).await?),
            }
            // afterwards, because a step that is repeated needs the invitation's end date
            for (step, is_written) in batch.iter().zip(&results[results.len() - batch.len()..]) {
                if *is_written {
                    self.revoke_invitations(&step.invited_aliases).await?;
                }
            }
        }
        let count = steps.len();
        let mut results = results.into_iter();
        steps.retain(|_| results.next().unwrap_or(false));
        Ok(count - steps.len())
    }

    /// The id for a new account of the entry with this stable ID: the first derived one that no account has had.
    ///
    /// It is random if another person may get that stable ID, because a restore forgets who had it before.
    async fn choose_id(&self, subject: String) -> Result<String> {
        // the last release does not reserve the id of a deleted account
        if !self.log.is_upgraded() || !is_never_reused(&subject) {
            return Ok(new_uuid(self.log.now()));
        }
        let chosen = self.users.query(move |users| {
            let mut earlier_accounts = 0;
            loop {
                let id = derive_id(&subject, earlier_accounts);
                if users.is_username_free_for(&id, "")? {
                    return Ok(id);
                }
                earlier_accounts += 1;
            }
        });
        chosen.await
    }

    async fn revoke_invitations(&self, emails: &[String]) -> Result<()> {
        for email in emails {
            let revoked = self.invitations.withdraw_invitations(Actor::System, email);
            match Box::pin(revoked).await {
                // an account may have the address by now
                Ok(()) | Err(Error::Conflict(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Writes a step that revokes sessions. Returns `false` if the account has changed since planning.
    ///
    /// As after an admin's edit, this also revokes invitations to a replaced email address, and whatever a
    /// disabled admin has issued.
    async fn write_revoking(&self, directory: &LdapConfig, step: &Step) -> Result<bool> {
        let before = step.user_before().unwrap_or(&step.after);
        if before.email != step.after.email {
            self.invitations.end_invitations(&before.email).await?;
        }
        let is_written = self.ldap.write_revoking(step, directory).await?;
        if is_written && step.after.disabled && Permission::Manage.is_held_by(before) {
            self.admins.end_admin_role(&before.id).await?;
        }
        Ok(is_written)
    }

    async fn write_batch(&self, directory: &LdapConfig, steps: &[Step]) -> Result<Vec<bool>> {
        let with_event = |step: &Step| {
            let change = step.to_change(directory, self.log.now());
            self.recorder
                .change_with_event(change, step.event(directory))
        };
        let change = UserChange::Each(steps.iter().map(with_event).collect());
        let outcomes = match self
            .log
            .submit(Op::ChangeUser { change, end: None })
            .await?
        {
            Outcome::User(UserOutcome::Each(outcomes)) if outcomes.len() == steps.len() => outcomes,
            Outcome::Full => return Err(Error::Full),
            other => {
                let why = format!("unexpected outcome of a sync: {other:?}");
                return Err(Error::Internal(why));
            }
        };
        let results: Vec<bool> = outcomes.iter().map(|it| *it == UserOutcome::Done).collect();
        for (step, is_written) in steps.iter().zip(&results) {
            if *is_written && !step.is_bookkeeping() {
                step.event(directory).log();
            }
        }
        Ok(results)
    }

    pub(super) async fn record(
        &self,
        directory: &LdapConfig,
        started_at: Millis,
        result: Result<&Decision, &LdapProblem>,
    ) -> Result<()> {
        if self.config.load().ldap.as_ref() != Some(directory) {
            return Ok(());
        }
        let mut status = self.ldap.status().unwrap_or_default();
        let earlier = status.problem.take().map(|problem| problem.kind);
        status.provider.clone_from(&directory.name);
        status.attempted_at = self.log.now();
        status.is_from_fallback = result.is_ok_and(|decision| decision.trust == Trust::Fallback);
        match result {
            Ok(decision) => {
                let plan = &decision.plan;
                if decision.is_complete() {
                    let conflicts = plan.skipped.iter().filter(|it| it.reason.is_conflict());
                    status.completed_at = Some(started_at);
                    status.users = plan.users as u64;
                    status.conflicts = conflicts.count() as u64;
                }
                let describes_primary = decision.trust != Trust::Fallback && !plan.finds_no_users;
                // the last release cannot read a record in which these fields are set
                if describes_primary && self.log.is_upgraded() {
                    status.lacks_change_times = !plan.shows_change_times;
                    status.maintains_change_times = plan.maintains_change_times;
                    status.gaps = decision.gaps.iter().cloned().map(Framed).collect();
                }
                // only here: the audit log could not erase an email address inside a message
                if let Some(mut hold) = plan.hold.clone() {
                    hold.message += &name_held(&decision.held);
                    status.problem = Some(Framed(hold));
                }
            }
            Err(problem) => status.problem = Some(Framed(problem.clone())),
        }
        let op = Op::PutSetting {
            name: RECORD_NAME.into(),
            value: codec::encode(&status).into(),
            only_if_absent: false,
        };
        self.log.submit(op).await?;
        let problem = result.map_or_else(Some, |decision| decision.plan.hold.as_ref());
        // once, and not every five minutes
        if let Some(problem) = problem.filter(|it| Some(it.kind) != earlier) {
            let (provider, reason) = (&*directory.name, &*problem.message);
            self.security_log.report(match problem.kind {
                LdapProblemKind::Held => Event::LdapSyncHeld { provider, reason },
                LdapProblemKind::Unreachable
                | LdapProblemKind::BindRefused
                | LdapProblemKind::Failed => Event::LdapSyncFailed { provider, reason },
            });
        }
        Ok(())
    }

    async fn remove_record(&self) -> Result<()> {
        let key = Key::setting(RECORD_NAME);
        let Some(entry) = self.state.live_entry(&key, self.log.now()) else {
            return Ok(());
        };
        let swap = CompareAndSet {
            key,
            expected: Some(Bytes::copy_from_slice(entry.value())),
            value: None,
        };
        self.log.submit(Op::CompareAndSet(swap)).await.map(drop)
    }
}

pub(crate) fn no_directory_error() -> Error {
    let why = "the settings name no directory\nhint: add a table [providers.NAME] with kind = \"ldap\" or kind = \
               \"active-directory\"";
    Error::Conflict(why.into())
}

/// Reports each new account that gets the email address of a deleted one, as far as the audit log knows.
fn report_reused_emails(plan: &mut Plan, users: &Users) -> io::Result<()> {
    let added = plan.steps.iter().filter(|step| step.before.is_none());
    for step in added.take(CHECKED_NEW_EMAILS_MAX) {
        let email = &step.after.email;
        if !users.find_deletions_by_login(email)?.is_empty() {
            plan.skipped
                .push(Skip::new("", email, Reason::EmailOfDeleted));
        }
    }
    Ok(())
}

fn describe(decision: Decision, server: String) -> LdapReport {
    let plan = decision.plan;
    let steps = plan.steps.iter().filter(|step| !step.is_bookkeeping());
    let applied = steps.map(|step| LdapChange::of(step, false));
    let held = decision.held.iter().map(|step| LdapChange::of(step, true));
    LdapReport {
        server,
        users: plan.users,
        groups: plan.groups,
        is_applied: false,
        changes: applied.chain(held).collect(),
        skipped: plan.skipped.into_iter().map(Skip::into_view).collect(),
        postponed: 0,
        open_apps: Vec::new(),
        hold: plan.hold,
        local_accounts: decision.local,
        gaps: decision.gaps,
    }
}
