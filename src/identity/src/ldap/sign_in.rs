//! Sign-in: asks the directory whether a linked user may still sign in, and verifies their password.
//!
//! The entry is searched by its stable ID. What a visitor types reaches the directory only as a Windows
//! logon name that no account has here. A password is sent to one server, once: each failure counts
//! towards the directory's lockout.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::config::{LdapConfig, LdapKind};
use sojourn_base::error::Result;
use sojourn_base::limits::EMAIL_BYTES_MAX;
use sojourn_base::limits::ldap::{
    OUTAGE_GRACE, REFUSAL_TIME_MIN, SERVER_TIMEOUT, SIGN_IN_BYTES_MAX,
};
use sojourn_base::logging::LogLimit;
use sojourn_store::state::{ProviderAccount, UserRow, format};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until, timeout};

use super::Ldap;
use super::accounts::Account;
use super::connection::{Connection, UserBind, within};
use super::entry::{Entry, Person, Since, filter_for_id, filter_for_login, user_attributes};
use super::read::below_base;
use super::servers::Occasion;
use super::status::{LdapProblem, LdapStatus};
use super::step::Step;

static OUTAGE_LOG_LIMIT: LogLimit = LogLimit::new(Duration::from_secs(60));

/// What this node has last learned about the servers.
#[derive(Default)]
pub(crate) struct Contact {
    /// The server that answered last. It is tried first, so that one that is down delays only one sign-in.
    pub(super) url: String,
    /// By URL. Each admits one bind as `bind_dn` at a time, until one is accepted.
    pub(super) bind_queues: HashMap<String, Arc<Semaphore>>,
    /// When a sign-in last asked, in cluster time.
    at: Millis,
    /// How long it took that sign-in to fail; `None` if it got an answer.
    failed_after: Option<Duration>,
}

/// What the directory says about a password.
pub(crate) enum PasswordVerdict {
    /// The account is not linked.
    Local,
    Refused,
    /// The directory is down, and the password was not sent.
    Unchecked,
    /// The password is correct, but must be changed first. The reason is for the audit log.
    MustChange {
        user: String,
        reason: &'static str,
    },
    /// With the current row, and the epoch from before the password was verified.
    Accepted(Arc<UserRow>, u64),
}

/// What the directory says about a name such as `CORP\ada`.
pub(crate) enum LogonName {
    Of(Arc<UserRow>),
    Unknown,
    /// The directory is down.
    Unchecked,
}

/// A user's entry, and the server that has it.
struct Found {
    url: String,
    person: Person,
}

impl Ldap {
    /// The directory, if its users can sign in with their Windows logon names.
    pub(crate) fn directory_with_logon_names(&self) -> Option<LdapConfig> {
        let is_upgraded = self.log.format() >= format::LDAP_DIALECTS;
        self.directory()
            .filter(|it| is_upgraded && it.kind == LdapKind::ActiveDirectory)
    }

    /// Finds the linked account that Active Directory knows by this principal name or `DOMAIN\name`.
    pub(crate) async fn resolve_logon_name(&self, login: &str) -> Result<LogonName> {
        let may_ask = login.contains(['@', '\\'])
            && login.len() <= EMAIL_BYTES_MAX
            && !login.contains(char::is_control);
        let Some(directory) = self.directory_with_logon_names().filter(|_| may_ask) else {
            return Ok(LogonName::Unknown);
        };
        let filter = filter_for_login(&directory, login);
        let person = match self.ask(self.find_one(&directory, &filter)).await {
            Ok(Some(found)) => found.person,
            Ok(None) => return Ok(LogonName::Unknown),
            Err(_) => return Ok(LogonName::Unchecked),
        };
        let row = self.users.query(move |users| {
            for id in person.ids() {
                if let Some(link) = users.provider_account(ProviderAccount::LDAP_ISSUER, id)? {
                    return users.peek(&link.user);
                }
            }
            Ok(None)
        });
        Ok(row.await?.map_or(LogonName::Unknown, LogonName::Of))
    }

    /// Verifies the password of a user, if the directory has it.
    pub(crate) async fn verify_password(
        &self,
        row: &UserRow,
        password: &str,
    ) -> Result<PasswordVerdict> {
        let Some((directory, link)) = self.find_link(&row.user.id).await? else {
            return Ok(PasswordVerdict::Local);
        };
        // an empty password binds anonymously (RFC 4513, section 5.1.2), and some servers stop at a NUL
        if row.user.disabled || password.is_empty() || password.contains('\0') {
            return Ok(PasswordVerdict::Refused);
        }
        let found = match self.ask(self.look_up(&directory, &link)).await {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(PasswordVerdict::Refused),
            Err(_) => return Ok(PasswordVerdict::Unchecked),
        };
        self.apply_stamp(&directory, link, &found.person).await?;
        let epoch = self.state.epoch(&row.user.id, self.log.now());
        let row = self.users.find_by_id(row.user.id.clone()).await?;
        let Some(row) = row.filter(|row| !row.user.disabled) else {
            return Ok(PasswordVerdict::Refused);
        };
        let bind = within(2 * SERVER_TIMEOUT, &found.url, async {
            let mut connection =
                Connection::open(&found.url, &self.http_client, SIGN_IN_BYTES_MAX).await?;
            connection.bind_as_user(&found.person.dn, password).await
        });
        let reason = match self.ask(bind).await {
            Ok(UserBind::Accepted) => return Ok(PasswordVerdict::Accepted(row, epoch)),
            // after an error, the server may still have seen the guess
            Ok(UserBind::Refused) | Err(_) => return Ok(PasswordVerdict::Refused),
            Ok(UserBind::Expired) => "the directory password has expired",
            Ok(UserBind::Temporary) => "the directory password is temporary",
        };
        let user = row.user.id.clone();
        Ok(PasswordVerdict::MustChange { user, reason })
    }

    /// Whether a user may authenticate without the directory's password. Call it before reading their
    /// epoch, which it advances if that password has changed.
    pub(crate) async fn admits(&self, user: &str) -> Result<bool> {
        let Some((directory, link)) = self.find_link(user).await? else {
            return Ok(true);
        };
        match self.ask(self.look_up(&directory, &link)).await {
            Ok(Some(found)) => {
                self.apply_stamp(&directory, link, &found.person).await?;
                Ok(true)
            }
            Ok(None) => Ok(false),
            Err(_) => {
                let completed_at = self.status().and_then(|status| status.completed_at);
                let age_ms = completed_at.map(|at| self.log.now().saturating_sub(at));
                Ok(age_ms.is_some_and(|ms| ms < OUTAGE_GRACE.as_millis() as Millis))
            }
        }
    }

    /// Whether the linked entry is disabled or gone. Fails if the directory does not answer.
    pub(super) async fn has_left(
        &self,
        directory: &LdapConfig,
        link: &ProviderAccount,
    ) -> Result<bool> {
        Ok(self.ask(self.look_up(directory, link)).await?.is_none())
    }

    /// The result of the last sync with the directory in the settings.
    pub fn status(&self) -> Option<LdapStatus> {
        let name = self.directory()?.name;
        LdapStatus::of_state(&self.state).filter(|status| status.provider == name)
    }

    /// Whether the last sign-in on this node, or a later sync, got no answer from the directory.
    pub fn is_down(&self) -> bool {
        let status = self.status();
        let contact = self.last_contact.lock();
        match status.filter(|status| status.attempted_at > contact.at) {
            Some(status) => status.problem.is_some_and(|problem| problem.is_outage()),
            None => contact.failed_after.is_some() && self.config.load().ldap.is_some(),
        }
    }

    /// Waits until a refusal that began at `started` has taken as long as one by the directory.
    pub(crate) async fn delay_refusal(&self, started: Instant) {
        if self.config.load().ldap.is_none() {
            return;
        }
        let failed_after = self.last_contact.lock().failed_after;
        let failed_after = failed_after.filter(|_| self.is_down()).unwrap_or_default();
        sleep_until(started + REFUSAL_TIME_MIN.max(failed_after)).await;
    }

    /// Runs an exchange for a sign-in when it is its turn, and remembers whether it got an answer.
    async fn ask<T>(
        &self,
        exchange: impl Future<Output = Result<T, LdapProblem>>,
    ) -> Result<T, LdapProblem> {
        let started = Instant::now();
        let result = match timeout(SERVER_TIMEOUT, self.sign_in_slots.acquire()).await {
            Ok(_slot) => Box::pin(exchange).await,
            Err(_) => Err(LdapProblem::unreachable(
                "too many sign-ins wait for the directory".into(),
                "see why its servers are slow",
            )),
        };
        if let Err(LdapProblem { message, hint, .. }) = &result
            && let Some(left_out) = OUTAGE_LOG_LIMIT.allow()
        {
            tracing::warn!(cause = %message, %hint, left_out, "a sign-in got no answer from the directory");
        }
        let mut contact = self.last_contact.lock();
        contact.at = self.log.now();
        contact.failed_after = result.is_err().then(|| started.elapsed());
        result
    }

    /// `None` unless exactly one active user has the stable ID of the link.
    async fn look_up(
        &self,
        directory: &LdapConfig,
        link: &ProviderAccount,
    ) -> Result<Option<Found>, LdapProblem> {
        let filter = filter_for_id(directory, &link.subject);
        let found = self.find_one(directory, &filter).await?;
        // the server may ignore case
        Ok(found.filter(|it| it.person.ids().any(|id| id == link.subject)))
    }

    /// `None` unless exactly one entry matches, and its user may sign in.
    async fn find_one(
        &self,
        directory: &LdapConfig,
        filter: &str,
    ) -> Result<Option<Found>, LdapProblem> {
        let search = |connection: Connection| find_entries(connection, directory, filter);
        let searched = self.search_any_server(directory, Occasion::SignIn, search);
        let (entries, url) = searched.await?;
        let now = self.log.wall_clock();
        let people = entries.iter().map(|it| it.to_person(directory, now).ok());
        // a user whom Active Directory has disabled does not make an active one ambiguous
        let mut people =
            people.filter(|it| it.as_ref().and_then(|it| it.disabled) != Some(Since::Format10));
        let (Some(Some(person)), None) = (people.next(), people.next()) else {
            return Ok(None);
        };
        Ok(self.in_effect(person).map(|person| Found { url, person }))
    }

    /// Revokes the user's sessions if their password has changed. Otherwise the next sync would, and
    /// with them the one that begins now.
    async fn apply_stamp(
        &self,
        directory: &LdapConfig,
        link: ProviderAccount,
        person: &Person,
    ) -> Result<()> {
        let row = self.users.find_by_id(link.user.clone()).await?;
        if let Some(row) = row.filter(|row| person.has_new_password(&row.user)) {
            // after a rename, only a sync may move the groups to the new prefix
            let directory = &LdapConfig {
                name: link.provider.clone(),
                ..directory.clone()
            };
            let link = Some(link);
            let mut step = Step::keeping(Account { row, link });
            step.after.password_stamp.clone_from(&person.password_stamp);
            self.write_revoking(&step, directory).await?;
        }
        Ok(())
    }
}

async fn find_entries(
    mut connection: Connection,
    directory: &LdapConfig,
    filter: &str,
) -> Result<Vec<Entry>, LdapProblem> {
    let attributes = user_attributes(directory);
    let mut entries = Vec::new();
    let mut take = |entry: Entry| {
        entries.push(entry);
        Ok(())
    };
    let search = below_base(directory, filter, &attributes);
    connection.search(search, &mut take).await?;
    Ok(entries)
}
