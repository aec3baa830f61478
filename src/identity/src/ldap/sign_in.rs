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
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::EMAIL_BYTES_MAX;
use sojourn_base::limits::ldap::{
    OUTAGE_GRACE, REFUSAL_TIME_MIN, SERVER_TIMEOUT, SIGN_IN_BYTES_MAX,
};
use sojourn_base::logging::LogLimit;
use sojourn_store::state::{ProviderAccount, UserRow};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until, timeout};

use super::Ldap;
use super::accounts::Account;
use super::confirmation::{CONFIRMATION_RECORD, Unconfirmed};
use super::connection::{Connection, UserBind, within};
use super::dialects::{Mark, Standing, Unit, parse_generalized};
use super::entry::{DisabledBy, Entry, Person, filter_for_id, filter_for_login, user_attributes};
use super::password_stamp::PasswordWatch;
use super::primary_server::{SERVER_RECORD, Trust};
use super::read::below_base;
use super::record::Record;
use super::relay::{NameOwner, PasswordCheck, Question};
use super::relay_time::RelayTime;
use super::servers::Occasion;
use super::status::{LdapProblem, LdapProblemKind, LdapStatus};
use super::step::Step;

const PASSWORD_EXPIRATION: &str = "krbPasswordExpiration";

static OUTAGE_LOG_LIMIT: LogLimit = LogLimit::new(Duration::from_secs(60));

/// What this node has learned about the LDAP servers from its latest requests: failures and response times.
#[derive(Default)]
pub(crate) struct Contact {
    /// By URL: why the last exchange with a server has failed.
    pub(super) failures: HashMap<String, LdapProblemKind>,
    /// By server URL: a queue that allows one bind as `bind_dn` at a time, until the server accepts one.
    ///
    /// So simultaneous sign-ins do not all send a wrong `bind_password` and lock that account.
    pub(super) bind_queues: HashMap<String, Arc<Semaphore>>,
    /// When a sign-in on this node last asked the directory, in cluster time.
    at: Millis,
    /// How long the last sign-in's request to the directory took to fail; `None` if it got an answer.
    failed_after: Option<Duration>,
    /// On a learner: how long the leader has recently taken to ask the directory and answer.
    pub(super) relay_time: RelayTime,
}

/// What the directory says about a password.
pub(crate) enum PasswordVerdict {
    /// The account is not linked to the directory, so the caller verifies the local password.
    Local,
    Refused,
    /// The directory is down, and the password was not sent.
    Unchecked,
    /// The password is correct, but must be changed first. The reason is for the audit log.
    MustChange {
        user: String,
        reason: &'static str,
    },
    /// The password is correct, but the account is limited to certain hours or computers.
    Restricted {
        user: String,
    },
    /// The password is correct. Has the user's current row, and their session epoch from before the check.
    ///
    /// A revocation during the check advances the epoch, and so also applies to the new session.
    Accepted(Arc<UserRow>, u64),
}

/// The result of looking up a Windows logon name, such as `CORP\ada`, in the directory.
pub(crate) enum LogonName {
    Of(Arc<UserRow>),
    Unknown,
    /// The directory is down.
    Unchecked,
}

/// The user's entry that a sign-in has found, and the URL of the server that answered.
struct Found {
    url: String,
    person: Person,
    has_expired_password: bool,
}

impl Found {
    /// Whether the entry has exactly the stable ID in `link`. The server's search may have ignored case.
    fn belongs_to(&self, link: &ProviderAccount) -> bool {
        self.person.ids().any(|id| id == link.subject)
    }
}

impl Ldap {
    /// The directory, if its users can sign in with their Windows logon names.
    pub(crate) fn directory_with_logon_names(&self) -> Option<LdapConfig> {
        self.directory()
            .filter(|directory| directory.kind == LdapKind::ActiveDirectory)
    }

    /// The directory's settings, if `login` looks like a Windows logon name that the directory can resolve.
    ///
    /// Examples: `CORP\ada` and `ada@corp.example`, but not `ada`.
    fn directory_for_login(&self, login: &str) -> Option<LdapConfig> {
        let may_ask = login.contains(['@', '\\'])
            && login.len() <= EMAIL_BYTES_MAX
            && !login.contains(char::is_control);
        self.directory_with_logon_names().filter(|_| may_ask)
    }

    /// Finds the linked account that Active Directory knows by this principal name or `DOMAIN\name`.
    pub(crate) async fn resolve_logon_name(&self, login: &str) -> Result<LogonName> {
        let owner = if self.must_ask_leader() && self.directory_for_login(login).is_some() {
            let answer = self.ask_leader(Question::LogonName(login.to_owned())).await;
            answer.unwrap_or(NameOwner::Unchecked)
        } else {
            self.find_name_owner(login).await?
        };
        Ok(match owner {
            NameOwner::Nobody => LogonName::Unknown,
            NameOwner::Unchecked => LogonName::Unchecked,
            NameOwner::User(id) => {
                let row = self.users.query(move |users| users.peek(&id)).await?;
                row.map_or(LogonName::Unknown, LogonName::Of)
            }
        })
    }

    pub(super) async fn find_name_owner(&self, login: &str) -> Result<NameOwner> {
        let Some(directory) = self.directory_for_login(login) else {
            return Ok(NameOwner::Nobody);
        };
        let filter = filter_for_login(&directory, login);
        let person = match self.ask(self.find_one(&directory, &filter)).await {
            Ok(Some(found)) => found.person,
            Ok(None) => return Ok(NameOwner::Nobody),
            Err(_) => return Ok(NameOwner::Unchecked),
        };
        let owner = self.users.query(move |users| {
            for id in person.ids() {
                if let Some(link) = users.provider_account(ProviderAccount::LDAP_ISSUER, id)? {
                    return Ok(NameOwner::User(link.user));
                }
            }
            Ok(NameOwner::Nobody)
        });
        owner.await
    }

    /// Has the directory verify a linked user's password. Returns `Local` for a user who is not linked.
    pub(crate) async fn verify_password(
        &self,
        row: &UserRow,
        password: &str,
    ) -> Result<PasswordVerdict> {
        let user = row.user.id.clone();
        if !self.manages(&user).await? {
            return Ok(PasswordVerdict::Local);
        }
        let check = if row.user.disabled {
            PasswordCheck::Refused
        } else if self.must_ask_leader() {
            self.check_password_at_leader(&user, password).await?
        } else {
            self.check_password(&user, password).await?
        };
        Ok(match check {
            PasswordCheck::Refused => PasswordVerdict::Refused,
            PasswordCheck::Unchecked => PasswordVerdict::Unchecked,
            PasswordCheck::Expired => PasswordVerdict::MustChange {
                user,
                reason: "the directory password has expired",
            },
            PasswordCheck::Temporary => PasswordVerdict::MustChange {
                user,
                reason: "the directory password is temporary",
            },
            PasswordCheck::Restricted => PasswordVerdict::Restricted { user },
            PasswordCheck::Accepted { epoch } => match self.find_enabled(&user).await? {
                Some(row) => PasswordVerdict::Accepted(row, epoch),
                None => PasswordVerdict::Refused,
            },
        })
    }

    async fn find_enabled(&self, user: &str) -> Result<Option<Arc<UserRow>>> {
        let row = self.users.find_by_id(user.to_owned()).await?;
        Ok(row.filter(|row| !row.user.disabled))
    }

    async fn check_password_at_leader(&self, user: &str, password: &str) -> Result<PasswordCheck> {
        let question = Question::Password {
            user: user.to_owned(),
            password: password.to_owned(),
        };
        let check = match self.ask_leader(question).await {
            Ok(check) => check,
            Err(Error::Unavailable(_)) => PasswordCheck::Unchecked,
            // the directory may have seen the guess, so cutting the link must not refund it
            Err(_) => PasswordCheck::Refused,
        };
        if matches!(check, PasswordCheck::Accepted { .. }) {
            // the user's row must not be older than the leader's epoch
            self.log.refresh().await?;
        }
        Ok(check)
    }

    /// Verifies a linked user's password by binding as that user from this node, not through the leader.
    ///
    /// An `Err` means that the password was not sent to the directory.
    pub(super) async fn check_password(&self, user: &str, password: &str) -> Result<PasswordCheck> {
        let Some((directory, link)) = self.find_link(user).await? else {
            return Ok(PasswordCheck::Refused);
        };
        // an empty password binds anonymously (RFC 4513, section 5.1.2), and some servers stop at a NUL
        if password.is_empty() || password.contains('\0') {
            return Ok(PasswordCheck::Refused);
        }
        let Some(row) = self.find_enabled(user).await? else {
            return Ok(PasswordCheck::Refused);
        };
        let found = match self.ask(self.look_up(&directory, &link)).await {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(PasswordCheck::Refused),
            Err(_) => return Ok(PasswordCheck::Unchecked),
        };
        if !self.apply_stamp(&directory, row, link, &found).await? {
            return Ok(PasswordCheck::Refused);
        }
        let epoch = self.state.epoch(user, self.log.now());
        if self.find_enabled(user).await?.is_none() {
            return Ok(PasswordCheck::Refused);
        }
        let bind = within(2 * SERVER_TIMEOUT, &found.url, async {
            let mut connection =
                Connection::open(&found.url, &self.http_client, SIGN_IN_BYTES_MAX).await?;
            connection.bind_as_user(&found.person.dn, password).await
        });
        Ok(match self.ask(bind).await {
            Ok(UserBind::Accepted) if found.has_expired_password => PasswordCheck::Expired,
            Ok(UserBind::Accepted) => PasswordCheck::Accepted { epoch },
            // after an error, the server may still have seen the guess
            Ok(UserBind::Refused) | Err(_) => PasswordCheck::Refused,
            Ok(UserBind::Expired) => PasswordCheck::Expired,
            Ok(UserBind::Temporary) => PasswordCheck::Temporary,
            Ok(UserBind::Restricted) => PasswordCheck::Restricted,
        })
    }

    fn trusts(&self, directory: &LdapConfig, url: &str) -> bool {
        let record = Record::load(&self.state, SERVER_RECORD);
        Trust::of(url, directory, &record) == Trust::Full
    }

    /// Whether this user's entry is active, so that they may sign in without a password, as with a passkey.
    ///
    /// Local users always may. While the directory is down, linked users may for 24 hours after the last
    /// complete sync. Call this before reading the user's session epoch, which advances if their password has
    /// changed.
    pub(crate) async fn admits(&self, user: &str) -> Result<bool> {
        let Some((directory, link)) = self.find_link(user).await? else {
            return Ok(true);
        };
        if self.must_ask_leader() {
            let is_admitted = self
                .ask_leader(Question::Admits { user: link.user })
                .await?;
            // the leader may have advanced the epoch
            self.log.refresh().await?;
            return Ok(is_admitted);
        }
        let row = self.users.find_by_id(user.to_owned()).await?;
        match self.ask(self.look_up(&directory, &link)).await {
            Ok(Some(found)) => {
                if let Some(row) = row {
                    self.apply_stamp(&directory, row, link, &found).await?;
                }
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

    /// Whether the linked entry is disabled or gone. Fails unless the trusted server answers.
    pub(super) async fn has_left(
        &self,
        directory: &LdapConfig,
        link: &ProviderAccount,
    ) -> Result<bool> {
        if self.must_ask_leader() {
            let user = link.user.clone();
            return self.ask_leader(Question::HasLeft { user }).await;
        }
        let filter = filter_for_id(directory, &link.subject);
        let (entries, url) = self.ask(self.search_entries(directory, &filter)).await?;
        if !self.trusts(directory, &url) {
            let why = "only a server that may lag has answered, so this account's entry may still be active\n\
                       hint: leave the account disabled until `sojourn status` reports no problem with the directory";
            return Err(Error::Conflict(why.into()));
        }
        let found = self.pick_one(directory, &entries, url);
        Ok(found.is_none_or(|found| !found.belongs_to(link)))
    }

    /// The result of the last sync; `None` if the directory that is now configured has not been synced yet.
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

    /// Delays a failed sign-in until it has taken as long since `started` as a refusal by the directory.
    ///
    /// Otherwise the response time would reveal which accounts are in the directory.
    pub(crate) async fn delay_refusal(&self, started: Instant) {
        if self.config.load().ldap.is_none() {
            return;
        }
        let failed_after = self.last_contact.lock().failed_after;
        let failed_after = failed_after.filter(|_| self.is_down()).unwrap_or_default();
        let relay_time = self.last_contact.lock().relay_time.at(Instant::now());
        // counting the attempt takes one round trip, and a logon name two more
        let usual = REFUSAL_TIME_MIN.max(3 * relay_time);
        sleep_until(started + usual.max(failed_after)).await;
    }

    /// Runs a sign-in's request to the directory, after waiting for one of this node's limited slots.
    ///
    /// Records whether the directory answered, for `is_down`.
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
        self.note_contact(started, result.is_ok());
        result
    }

    pub(super) fn note_contact(&self, started: Instant, has_answer: bool) {
        let mut contact = self.last_contact.lock();
        contact.at = self.log.now();
        contact.failed_after = (!has_answer).then(|| started.elapsed());
    }

    /// Fetches the entry that `link` points to. `None` unless exactly one active user has that stable ID.
    async fn look_up(
        &self,
        directory: &LdapConfig,
        link: &ProviderAccount,
    ) -> Result<Option<Found>, LdapProblem> {
        let filter = filter_for_id(directory, &link.subject);
        let found = self.find_one(directory, &filter).await?;
        Ok(found.filter(|found| found.belongs_to(link)))
    }

    /// Searches for one user.
    /// `None` unless exactly one entry matches `filter`, and that entry is not disabled.
    async fn find_one(
        &self,
        directory: &LdapConfig,
        filter: &str,
    ) -> Result<Option<Found>, LdapProblem> {
        let (entries, url) = self.search_entries(directory, filter).await?;
        Ok(self.pick_one(directory, &entries, url))
    }

    /// Searches the servers in turn for a sign-in.
    /// Returns the entries, and the URL of the server that answered.
    async fn search_entries(
        &self,
        directory: &LdapConfig,
        filter: &str,
    ) -> Result<(Vec<Entry>, String), LdapProblem> {
        let search = |connection: Connection| find_entries(connection, directory, filter);
        let searched = self.search_any_server(directory, Occasion::SignIn, search);
        searched.await
    }

    fn pick_one(&self, directory: &LdapConfig, entries: &[Entry], url: String) -> Option<Found> {
        let now = self.log.wall_clock();
        let people = entries.iter().map(|it| it.to_person(directory, now).ok());
        // a user whom Active Directory has disabled does not make an active one ambiguous
        let mut people = people.filter(|it| {
            it.as_ref().and_then(|it| it.disabled) != Some(DisabledBy::ActiveDirectory)
        });
        let (Some(Some(mut person)), None) = (people.next(), people.next()) else {
            return None;
        };
        let has_expired_password = entries
            .iter()
            .any(|entry| entry.dn == person.dn && is_password_expired(entry, now));
        let record = Record::load(&self.state, CONFIRMATION_RECORD);
        Unconfirmed::of(&record).ignore_mark(&mut person);
        person.disabled.is_none().then_some(Found {
            url,
            person,
            has_expired_password,
        })
    }

    pub(super) fn watch_passwords(&self) -> PasswordWatch {
        let has_digests = self.log.is_upgraded();
        let status = LdapStatus::of_state(&self.state).unwrap_or_default();
        PasswordWatch {
            key: self.log.known_data_key().filter(|_| has_digests),
            synced_at: status.completed_at.map(|at| self.log.to_date(at)),
            lacked_times: status.lacks_change_times,
            maintained_times: status.maintains_change_times,
        }
    }

    /// If the entry shows a new password, records it in the account and revokes the user's sessions.
    ///
    /// Otherwise the next sync would do so, and would also revoke the session that this sign-in is about to
    /// start. `row` must be older than `found`, because two digests do not say which is the newer one.
    ///
    /// Returns `false` if the server may have missed the last change, and so would accept the old password.
    /// The trusted primary server never has.
    async fn apply_stamp(
        &self,
        directory: &LdapConfig,
        row: Arc<UserRow>,
        link: ProviderAccount,
        found: &Found,
    ) -> Result<bool> {
        let watch = self.watch_passwords();
        let compared = watch.compare(
            &row.user.password_stamp,
            &found.person.password,
            &link.subject,
        );
        if compared.may_be_outdated && !self.trusts(directory, &found.url) {
            return Ok(false);
        }
        if compared.is_changed {
            // after a rename, only a sync may move the groups to the new prefix
            let directory = &LdapConfig {
                name: link.provider.clone(),
                ..directory.clone()
            };
            let link = Some(link);
            let mut step = Step::keeping(Account { row, link });
            step.after.password_stamp = compared.stamp;
            step.has_new_password = true;
            self.write_revoking(&step, directory).await?;
        }
        Ok(true)
    }
}

/// Whether the entry's `krbPasswordExpiration` has passed, or cannot be parsed.
///
/// By default, FreeIPA accepts a bind with an expired or temporary password, so Sojourn has to check this.
fn is_password_expired(entry: &Entry, now: Millis) -> bool {
    let text = entry.text(PASSWORD_EXPIRATION);
    // in Kerberos, the time 0 means "never"
    let never_expires = text.is_empty() || parse_generalized(text) == Some(0);
    !never_expires && Mark::Expiry(Unit::Time).read(text, now) != Some(Standing::Active)
}

async fn find_entries(
    mut connection: Connection,
    directory: &LdapConfig,
    filter: &str,
) -> Result<Vec<Entry>, LdapProblem> {
    let mut attributes = user_attributes(directory);
    attributes.push(PASSWORD_EXPIRATION);
    let mut entries = Vec::new();
    let mut take = |entry: Entry| {
        entries.push(entry);
        Ok(())
    };
    let search = below_base(directory, filter, &attributes);
    connection.search(search, &mut take).await?;
    Ok(entries)
}
