//! Step: one account before and after a sync, and the change that the sync writes to the log.

use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::config::LdapConfig;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AccountStatus, ProviderAccount, UserChange, UserOutcome, UserRow};

use super::Ldap;
use super::accounts::Account;
use crate::audit::security_log::event::Event;
use crate::audit::security_log::ldap_action::LdapAction;
use crate::users::user_store::changes::all_sessions_of;
use crate::users::user_store::replaceable::is_replaceable;
use crate::{User, UserEdit};

#[derive(Debug, Clone)]
pub(super) struct Step {
    /// The account as it was when the sync was planned; `None` if the step creates the account.
    pub before: Option<Account>,
    /// The user as the step leaves them. For a new account, `id` is empty until the step is written.
    pub after: User,
    /// The stable ID of the entry, if the step links the account.
    pub new_subject: Option<String>,
    /// The entry's further email addresses whose invitations the sync revokes, to prevent a second account.
    pub invited_aliases: Vec<String>,
    /// Whether the entry has a new password. A password stamp also changes if the server only shows more.
    pub has_new_password: bool,
}

impl Step {
    /// A step that leaves the account as it is. The caller then edits `after`.
    pub fn keeping(account: Account) -> Self {
        Self {
            after: User::clone(&account.row.user),
            before: Some(account),
            new_subject: None,
            invited_aliases: Vec::new(),
            has_new_password: false,
        }
    }

    pub fn user_before(&self) -> Option<&User> {
        self.before.as_ref().map(|account| &*account.row.user)
    }

    /// The stable ID of the entry that the account is linked to after this step; empty if there is none.
    pub fn subject(&self) -> &str {
        let link = self
            .before
            .as_ref()
            .and_then(|account| account.link.as_ref());
        let subject = self.new_subject.as_ref().or(link.map(|link| &link.subject));
        subject.map_or("", String::as_str)
    }

    fn has_local_password(&self) -> bool {
        let before = self.before.as_ref();
        before.is_some_and(|account| !account.row.password_hash.is_empty())
    }

    /// The account as it will be after this step, for planning a second step on the same account.
    pub fn account_after(&self) -> Account {
        let row = Arc::new(UserRow {
            user: Arc::new(self.after.clone()),
            password_hash: String::new(),
        });
        let link = self.before.as_ref().and_then(|it| it.link.clone());
        Account { row, link }
    }

    /// Whether the step has anything to write: a change to the account, or a renamed directory in the link.
    pub fn is_needed(&self, directory: &LdapConfig) -> bool {
        let former = self
            .before
            .as_ref()
            .and_then(|it| it.former_provider(directory));
        self.action() != LdapAction::Update
            || self.user_before() != Some(&self.after)
            || former.is_some() && !self.after.disabled
    }

    /// Whether the step only stores what the server has begun or ceased to show of an unchanged password.
    ///
    /// Reports and logs leave it out, because nothing changes for the user.
    pub fn is_bookkeeping(&self) -> bool {
        let Some(before) = self.user_before() else {
            return false;
        };
        let with_old_stamp = User {
            password_stamp: before.password_stamp.clone(),
            ..self.after.clone()
        };
        self.action() == LdapAction::Update && *before != self.after && *before == with_old_stamp
    }

    /// The most important effect of the step, by which reports and the audit log name it.
    ///
    /// A step that enables an account and also changes its groups is `Enable`, not `Update`.
    pub fn action(&self) -> LdapAction {
        match self.user_before() {
            None => LdapAction::Add,
            Some(_) if self.new_subject.is_some() => LdapAction::Link,
            Some(before) if !before.disabled && self.after.disabled => LdapAction::Disable,
            Some(before) if before.disabled && !self.after.disabled => LdapAction::Enable,
            Some(_) if self.changes_password() => LdapAction::SignOut,
            Some(_) => LdapAction::Update,
        }
    }

    /// Whether the user's password changes: the entry has a new one, or a local password is removed.
    ///
    /// A linked account can have a local password from a time when the settings named no directory.
    fn changes_password(&self) -> bool {
        self.has_new_password || self.has_local_password()
    }

    /// The directory groups that this step removes the user from, such as `corp:staff`.
    ///
    /// The names have the directory's current prefix. Empty unless the account is already linked and stays
    /// enabled.
    pub fn lost_groups(&self, directory: &LdapConfig) -> Vec<String> {
        let stays = !self.after.disabled && self.new_subject.is_none();
        let Some(before) = self
            .before
            .as_ref()
            .filter(|it| stays && !it.row.user.disabled)
        else {
            return Vec::new();
        };
        let provider = before.former_provider(directory).unwrap_or(&directory.name);
        let groups = before.row.user.groups.iter();
        let names = groups.filter_map(|it| it.strip_prefix(provider)?.strip_prefix(':'));
        let groups = names.map(|name| format!("{}:{name}", directory.name));
        groups
            .filter(|it| !self.after.groups.contains(it))
            .collect()
    }

    /// Keeps the user in `groups`, from which the step would have removed them.
    ///
    /// If the user would then exceed `GROUPS_MAX`, they join fewer new groups.
    pub fn keep_groups(&mut self, mut groups: Vec<String>) {
        groups.append(&mut self.after.groups);
        groups.sort_by_key(|group| {
            self.user_before()
                .is_none_or(|it| !it.groups.contains(group))
        });
        groups.truncate(limits::GROUPS_MAX);
        groups.sort();
        self.after.groups = groups;
    }

    /// Whether the step revokes the user's sessions, and with them the links that were emailed to the user.
    ///
    /// Linking or disabling the account does, and so does a new password or email address.
    pub fn revokes_sessions(&self) -> bool {
        self.user_before().is_some_and(|before| {
            matches!(self.action(), LdapAction::Link | LdapAction::Disable)
                || self.changes_password()
                || before.email != self.after.email
        })
    }

    pub fn event<'a>(&'a self, directory: &'a LdapConfig) -> Event<'a> {
        Event::ChangedByDirectory {
            user: &self.after.id,
            provider: &directory.name,
            action: self.action(),
        }
    }

    /// Converts the step into one atomic change for the replicated log. `now` is cluster time.
    pub fn to_change(&self, directory: &LdapConfig, now: Millis) -> UserChange {
        let mut changes = match &self.before {
            None => vec![UserChange::Create {
                user: Framed(self.after.clone()),
                password_hash: String::new(),
            }],
            Some(before) => self.list_edits(before, directory),
        };
        let old = self.before.as_ref().and_then(|it| it.link.as_ref());
        let is_outdated =
            |old: &ProviderAccount| old.email != self.after.email || old.provider != directory.name;
        let link = match (&self.new_subject, old) {
            (Some(subject), _) => Some((subject, now)),
            (None, Some(old)) if is_outdated(old) && !self.after.disabled => {
                Some((&old.subject, old.linked_at))
            }
            (None, _) => None,
        };
        changes.extend(link.map(|(subject, linked_at)| UserChange::LinkProvider {
            account: Framed(ProviderAccount {
                provider: directory.name.clone(),
                issuer: ProviderAccount::LDAP_ISSUER.to_owned(),
                subject: subject.clone(),
                user: self.after.id.clone(),
                email: self.after.email.clone(),
                linked_at,
                last_used: None,
            }),
            max: u32::MAX,
        }));
        UserChange::Together(changes)
    }

    fn list_edits(&self, account: &Account, directory: &LdapConfig) -> Vec<UserChange> {
        let before = &*account.row.user;
        let after = &self.after;
        let user = || after.id.clone();
        let mut changes = vec![UserChange::RequireUnchanged(Box::new(Framed(
            before.clone(),
        )))];
        if self.action() == LdapAction::Disable {
            // also revokes tokens, keys and guest links
            changes.push(UserChange::SetDisabled {
                user: user(),
                disabled: true,
            });
        }
        changes.push(UserChange::SetSyncState {
            user: user(),
            password_stamp: after.password_stamp.clone(),
            disabled_by_sync: after.disabled_by_sync,
        });
        if self.new_subject.is_some() {
            changes.extend(account.link.iter().map(unlink));
        }
        if self.new_subject.is_some() || self.changes_password() {
            // a stranger may have signed up with the email address
            let is_strangers = is_replaceable(before);
            changes.push(UserChange::SetPassword {
                user: user(),
                hash: String::new(),
                only_if: (!is_strangers).then(|| account.row.password_hash.clone()),
            });
            changes.push(UserChange::RemoveUnconfirmedFactors { user: user() });
            if is_strangers {
                changes.push(UserChange::UnlinkAllProviders { user: user() });
                changes.push(UserChange::RemoveFactors {
                    user: user(),
                    id: None,
                });
            }
        }
        if before.email != after.email {
            changes.push(UserChange::SetEmail {
                user: user(),
                email: after.email.clone(),
            });
        }
        changes.push(UserChange::SetStatus {
            user: user(),
            status: AccountStatus {
                admin: None,
                approved: Some(after.approved),
                verified: Some(after.verified),
            },
        });
        let groups_max = limits::GROUPS_MAX as u32;
        if before.profile != after.profile || before.username != after.username {
            changes.push(UserChange::Edit {
                user: user(),
                edit: Framed(UserEdit {
                    first_name: Some(after.profile.first_name.clone()),
                    last_name: Some(after.profile.last_name.clone()),
                    username: Some(after.username.clone()),
                    ..UserEdit::default()
                }),
                groups_max,
            });
        }
        if let Some(former) = account.former_provider(directory) {
            changes.push(UserChange::SetProviderGroups {
                user: user(),
                provider: former.to_owned(),
                groups: Vec::new(),
                max: 0,
            });
        }
        if self.new_subject.is_some() || before.groups != after.groups {
            let prefix = format!("{}:", directory.name);
            let names = after
                .groups
                .iter()
                .filter_map(|it| it.strip_prefix(&prefix));
            changes.push(UserChange::SetProviderGroups {
                user: user(),
                provider: directory.name.clone(),
                groups: names.map(str::to_owned).collect(),
                max: groups_max,
            });
        }
        changes
    }
}

fn unlink(link: &ProviderAccount) -> UserChange {
    UserChange::UnlinkProvider {
        user: link.user.clone(),
        issuer: link.issuer.clone(),
        subject: link.subject.clone(),
    }
}

impl Ldap {
    /// Writes a step that revokes sessions. Returns `false` if the account has changed since planning.
    pub(super) async fn write_revoking(&self, step: &Step, directory: &LdapConfig) -> Result<bool> {
        let id = &step.after.id;
        // the leader revokes the sessions even if SQLite then refuses the change
        let stored = self.users.find_by_id(id.clone()).await?;
        let rows = stored.as_ref().zip(step.user_before());
        if !rows.is_some_and(|(row, before)| row.user.is_same_for_sync(before)) {
            return Ok(false);
        }
        let mut changes = vec![step.to_change(directory, self.log.now())];
        if step.new_subject.is_none() && step.changes_password() {
            // as with a local password: whoever knew the old one may have connected these
            let links = self.users.provider_accounts_of(id).await?;
            changes.extend(links.iter().filter(|it| !it.is_in_directory()).map(unlink));
        }
        let written = self.users.change_user(
            UserChange::Together(changes),
            all_sessions_of(id.clone()),
            step.event(directory),
        );
        Ok(written.await? == UserOutcome::Done)
    }
}
