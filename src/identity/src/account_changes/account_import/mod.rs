//! Import: adds the accounts of a file, and changes those that exist.
//!
//! The command reads the file, and sends its rows in chunks. For each chunk, `check` normalizes
//! every value, `plan` compares the rows with the accounts, and this file carries out the plans,
//! unless it is a dry run. An invalid row is rejected without affecting the others.
//!
//! # Decisions
//! - **An import can be repeated,** so one that was interrupted needs no journal.
//! - **It keeps what the file does not mention,** unless the operator says otherwise. It never
//!   replaces a password or an email address, enables an account, or makes an admin.
//! - **An email address proves nothing until it is verified.** A stranger may have signed up with
//!   it, here or in the other program. So a row updates an account only if the email address is
//!   verified in both, or if the row has the account's id. An admin gets a password only from a row
//!   with that id.

mod check;
mod interface;
mod plan;
mod report;
mod row;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use interface::Interface;
pub use plan::EarlierRows;
use plan::{Plan, Planner, Step};
pub use report::{AccountImportReport, ImportedAccount, RowResult};
pub use row::{ImportRow, RejectedRow};
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_passwords::{HashPool, ImportedHash, Requester};
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AccountStatus, User, UserChange};

use crate::UserOutcome;
use crate::account_changes::account_view::AccountView;
use crate::account_changes::accounts::Accounts;
use crate::account_changes::accounts::edit::edit_change;
use crate::account_changes::administration::Administration;
use crate::account_changes::administration::action::AdminAction;
use crate::account_changes::invitations::Invitations;
use crate::actor::Actor;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::event::Event;
use crate::authentication::factors::Factors;
use crate::email::outbox::Outbox;
use crate::permission::Permission;
use crate::users::admins::Admins;
use crate::users::group_names::normalize_groups;
use crate::users::user_store::UserStore;

/// What the operator wants of an import.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportOptions {
    /// Whether it only reports what would happen.
    pub is_dry_run: bool,
    /// Whether a row without an account is refused. A user name can then stand for the address.
    pub adds_no_accounts: bool,
    /// Groups for everyone in the file.
    pub add_groups: Vec<String>,
    pub remove_groups: Vec<String>,
    /// Whether accounts lose the groups and attributes that their rows lack.
    pub replaces: bool,
    /// Whether people without a user name get one from their address.
    pub derives_usernames: bool,
    /// Whether all addresses count as verified, whatever the file says.
    pub verifies_addresses: bool,
    pub invite: Invite,
    /// Whether the report contains the links of invitations even if they are mailed.
    pub wants_links: bool,
    #[serde(skip)]
    pub interface: Interface,
}

/// Whom an import invites.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Invite {
    #[default]
    Nobody,
    /// People with a new account, and those who cannot sign in yet. An invitation that is still
    /// valid is not mailed again.
    Once,
    /// The same people, but it is mailed again.
    Again,
}

/// Imports accounts from other software.
pub struct AccountImport {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) hash_pool: Arc<HashPool>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) invitations: Arc<Invitations>,
    pub(crate) accounts: Arc<Accounts>,
    pub(crate) administration: Arc<Administration>,
}

impl AccountImport {
    /// Imports some rows of a file. `earlier` remembers the rows before them.
    ///
    /// # Errors
    /// `Invalid` for the options; `Unavailable`;
    /// `OutcomeUnknown`; `Conflict` if invitations do not leave. Invalid rows are in the report.
    pub async fn import_accounts(
        &self,
        rows: Vec<ImportRow>,
        options: &ImportOptions,
        earlier: &mut EarlierRows,
    ) -> Result<AccountImportReport> {
        self.import_accounts_as(Actor::Operator, rows, options, earlier)
            .await
    }

    /// Like [`AccountImport::import_accounts`], also for an admin.
    ///
    /// # Errors
    /// As there, and as for [`Actor::require`].
    pub fn import_accounts_as<'a>(
        &'a self,
        actor: Actor<'a>,
        rows: Vec<ImportRow>,
        options: &'a ImportOptions,
        earlier: &'a mut EarlierRows,
    ) -> BoxFuture<'a, Result<AccountImportReport>> {
        // boxed, so that it is compiled here and optimised, and not in each caller
        Box::pin(self.import_rows(actor, rows, options, earlier))
    }

    async fn import_rows(
        &self,
        actor: Actor<'_>,
        rows: Vec<ImportRow>,
        options: &ImportOptions,
        earlier: &mut EarlierRows,
    ) -> Result<AccountImportReport> {
        actor.require(Permission::Manage, self.log.now())?;
        if rows.len() > limits::IMPORT_OP_USERS_MAX {
            return Err(Error::BadRequest("The request has too many rows.".into()));
        }
        let mut report = AccountImportReport::default();
        let mut plans = self
            .plan_import(rows, options, earlier, &mut report)
            .await?;
        refuse_disabling_of(actor, &mut plans, &mut report);
        if !options.is_dry_run {
            if options.invite != Invite::Nobody {
                self.invitations.wait_for_outbox().await?;
            }
            plans = self
                .carry_out(actor, plans, options.invite, &mut report)
                .await?;
        }
        for plan in plans {
            report
                .accounts
                .push(self.finish_row(actor, plan, options).await?);
        }
        if !options.is_dry_run {
            let rows = report.accounts.iter();
            let invited = rows.filter(|row| row.locked_out && (row.mailed || row.link.is_some()));
            let invited: Vec<_> = invited.map(|row| &row.account).collect();
            self.invitations.list_welcomes(actor, invited).await;
        }
        report.refused.sort_by_key(|row| row.line);
        Ok(report)
    }

    /// The plans for all rows that break no rule. Adds the others to the report.
    async fn plan_import(
        &self,
        rows: Vec<ImportRow>,
        options: &ImportOptions,
        earlier: &mut EarlierRows,
        report: &mut AccountImportReport,
    ) -> Result<Vec<Plan>> {
        let rows: Vec<_> = rows
            .into_iter()
            .map(|row| self.check_or_reject(row, options))
            .collect();
        let mut planner = Planner {
            options: ImportOptions {
                add_groups: normalize_groups(options.add_groups.clone())?,
                remove_groups: normalize_groups(options.remove_groups.clone())?,
                ..options.clone()
            },
            earlier: std::mem::take(earlier),
        };
        let planned = self.users.query(move |users| {
            let (plans, refused) = planner.plan_all(users, rows)?;
            Ok((plans, refused, planner.earlier))
        });
        let plans;
        (plans, report.refused, *earlier) = planned.await?;
        Ok(plans)
    }

    /// Writes the plans in one log entry. Returns those that took effect.
    async fn carry_out(
        &self,
        actor: Actor<'_>,
        mut plans: Vec<Plan>,
        invite: Invite,
        report: &mut AccountImportReport,
    ) -> Result<Vec<Plan>> {
        for plan in &mut plans {
            if let Some(hash) = plan.new_hash.take() {
                plan.password_hash = self.store_hash(hash, &plan.user).await?;
            }
        }
        let added = plans.iter().filter(|plan| plan.step == Step::Add);
        let groups: BTreeSet<_> = added.flat_map(|plan| &plan.user.groups).cloned().collect();
        let groups = Vec::from_iter(groups);
        let event = Event::AccountsImported {
            actor,
            groups: &groups,
            invites: invite != Invite::Nobody,
        };
        let changes = plans
            .iter()
            .filter_map(|plan| to_change(&self.recorder, actor, plan))
            .collect();
        let mut outcomes = self.apply_each(actor, changes, event).await?.into_iter();
        let mut done = Vec::with_capacity(plans.len());
        for plan in plans {
            if plan.step == Step::Keep || outcomes.next() == Some(UserOutcome::Done) {
                self.complete_change(actor, &plan).await?;
                done.push(plan);
            } else {
                report.refused.push(RejectedRow {
                    line: plan.line,
                    email: plan.user.email,
                    why: "the account was added or changed just now; hint: import the file again"
                        .into(),
                });
            }
        }
        Ok(done)
    }

    async fn store_hash(&self, hash: ImportedHash, user: &User) -> Result<String> {
        let requester = Requester {
            email: &user.email,
            address: None,
            // people who sign in go first
            is_known: false,
        };
        self.hash_pool.to_stored(hash, requester).await
    }

    async fn apply_each(
        &self,
        actor: Actor<'_>,
        changes: Vec<UserChange>,
        event: Event<'_>,
    ) -> Result<Vec<UserOutcome>> {
        if changes.is_empty() {
            return Ok(Vec::new());
        }
        let op = Op::ChangeUser {
            change: UserChange::Each(changes),
            end: None,
        };
        let op = self.admins.guard_op(actor, op).await?;
        match self.users.submit_user_change(op, event).await? {
            UserOutcome::Each(outcomes) => Ok(outcomes),
            other => Err(Error::Internal(format!(
                "unexpected outcome of an import: {other:?}"
            ))),
        }
    }

    /// Does the part of a change that also ends sessions, and logs it.
    async fn complete_change(&self, actor: Actor<'_>, plan: &Plan) -> Result<()> {
        let Step::Change { disables, .. } = plan.step else {
            return Ok(());
        };
        if disables {
            self.administration
                .apply_action(actor, &plan.user, AdminAction::Disable)
                .await?;
        }
        Event::ChangedByImport(actor, &plan.user.id).log();
        Ok(())
    }

    /// Invites the person if the operator wants that, and reports what became of the row.
    async fn finish_row(
        &self,
        actor: Actor<'_>,
        plan: Plan,
        options: &ImportOptions,
    ) -> Result<ImportedAccount> {
        let user = &plan.user;
        let is_new = plan.step == Step::Add;
        let is_wanted = options.invite != Invite::Nobody && !user.disabled;
        let needs_link = is_wanted && plan.is_locked_out;
        let mut left_alone = plan.left_alone;
        let mut mailed = self.outbox.is_enabled() && (needs_link || is_wanted && is_new);
        if mailed
            && options.invite == Invite::Once
            && !is_new
            && self.invitations.is_welcome_mailed(&user.id, &user.email)
        {
            let advice = options.interface.choose(
                "--invite-again mails another",
                "to send another, withdraw it first",
            );
            left_alone.push(format!("has an invitation that is still valid; {advice}"));
            mailed = false;
        }
        let shows_link = needs_link && (options.wants_links || !self.outbox.is_enabled());
        if !options.is_dry_run {
            // the event of the import counts the new accounts
            let event = (needs_link && !is_new).then_some(Event::InvitedByImport(actor, &user.id));
            if mailed {
                self.invitations
                    .mail_welcome(actor, user, !needs_link, event)
                    .await?;
            } else if shows_link && let Some(event) = event {
                self.recorder.queue(event);
            }
        }
        let mut account = AccountView::of_user(user, plan.password_scheme);
        if options.is_dry_run && plan.is_id_generated {
            account.id.clear();
        }
        Ok(ImportedAccount {
            line: plan.line,
            result: match plan.step {
                Step::Add => RowResult::Added,
                Step::Change { .. } => RowResult::Changed,
                Step::Keep => RowResult::Unchanged,
            },
            account,
            changes: plan.changes,
            left_alone,
            locked_out: plan.is_locked_out,
            mailed,
            link: (shows_link && !options.is_dry_run)
                .then(|| self.invitations.make_welcome_link(actor, user)),
        })
    }
}

/// Admins cannot take away their own access, not by an import either.
fn refuse_disabling_of(actor: Actor<'_>, plans: &mut Vec<Plan>, report: &mut AccountImportReport) {
    let disables_actor = |plan: &mut Plan| {
        matches!(plan.step, Step::Change { disables: true, .. })
            && actor.user().is_some_and(|admin| admin.id == plan.user.id)
    };
    let refused = plans
        .extract_if(.., disables_actor)
        .map(|plan| RejectedRow {
            line: plan.line,
            email: plan.user.email,
            why: "the row would disable your own account".into(),
        });
    report.refused.extend(refused);
}

/// What the log gets for a plan; `None` if nothing changes.
fn to_change(recorder: &Recorder, actor: Actor<'_>, plan: &Plan) -> Option<UserChange> {
    let user = &plan.user.id;
    match &plan.step {
        Step::Keep => None,
        Step::Add => Some(UserChange::Create {
            user: Framed(plan.user.clone()),
            password_hash: plan.password_hash.clone(),
        }),
        Step::Change { edit, verifies, .. } => {
            let mut changes = vec![edit_change(user, edit.clone())];
            if !plan.password_hash.is_empty() {
                let set = UserChange::SetPassword {
                    user: user.clone(),
                    hash: plan.password_hash.clone(),
                    only_if: Some(String::new()),
                };
                changes.push(Factors::without_unconfirmed_factors(user, set));
            }
            if *verifies {
                let status = AccountStatus {
                    verified: Some(true),
                    ..AccountStatus::default()
                };
                changes.push(UserChange::SetStatus {
                    user: user.clone(),
                    status,
                });
            }
            let event = Event::ChangedByImport(actor, user);
            Some(recorder.change_with_event(UserChange::Together(changes), event))
        }
    }
}
