//! Outbox: mails that wait in the log until the leader has sent them.
//!
//! An entry names the kind of a mail and its recipient. When the leader sends it, it looks up
//! whether the address has an account, chooses the text accordingly, and seals the link. So a
//! request does the same work for known and unknown addresses, and neither the log nor a backup
//! contains a link.
//!
//! `mail` renders and sends what [`Outbox::due_mails`] returns, and reports the result. A mail is
//! sent at least once, each time with the same id. If that fails, the leader tries again for a day,
//! or for five days at the provider's sending limit, and admins see why.
//!
//! `codes` lets the browser that asked for a mail go on without its link. `approval` keeps the way
//! back for new users who wait. `of_admins` has the mails that admins send, and shows them
//! those that failed. `outage` notices a server that accepts nothing.
//! `of_apps` has the emails that name an app. `strangers` limits those to addresses without an account.
//! `server_token` gets the token for mail servers that accept no password. `welcomes` lets admins
//! repeat an invitation that was given up. `details` says what exactly has changed.

mod approval;
mod codes;
mod details;
mod new_factor;
mod of_admins;
mod of_apps;
mod outage;
mod server_token;
mod strangers;
mod waiting_people;
mod welcomes;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub use codes::{AskedMail, CodeRefusal, MailAsker, MailTicket};
pub use details::MailDetail;
pub use new_factor::MailedFactor;
pub use of_apps::AppReturn;
use parking_lot::Mutex;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
pub use server_token::MailServerToken;
use sojourn_base::clock::Millis;
use sojourn_base::config::MailConfig;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::logging::LogLimit;
use sojourn_base::text::text;
use sojourn_store::decide::{AttemptBudget, Op, Outcome, QueuedMail};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Key, ProviderAccount, State};

use crate::actor::Actor;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::MailLinks;
use crate::email::mail_links::{LinkContent, RequestId};
use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::local::sealed::SecretId;
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::users::admins::Admins;
use crate::users::admins::role::AdminRole;
use crate::users::email_address::normalize_email;
use crate::users::rate_limit::RateLimits;
use crate::users::rate_limit::{address_budgets, budget};
use crate::users::user_store::UserStore;
use crate::users::user_store::replaceable::is_replaceable;
use crate::users::username::normalize_username;
use crate::{Client, User};

/// Pause after the first failure. It doubles with each further one, up to the longest. Mail servers
/// that delay unknown senders accept them after some minutes.
const RETRY_PAUSE_MS: i64 = 60_000;
const RETRY_PAUSE_MS_MAX: i64 = 3_600_000;
/// Time for which a mail is tried again.
const RETRY_TIME_MS: i64 = 86_400_000;
/// The same for a mail that has hit the provider's sending limit. A limit ends within a day, but the
/// invitations of an import can use up that of several days.
const LIMITED_RETRY_TIME_MS: i64 = 5 * 86_400_000;
/// Time for which a mail is kept: admins see for at least two more days what was given up.
const KEPT_TIME_MS: i64 = LIMITED_RETRY_TIME_MS + 2 * 86_400_000;
/// Most mails that are prepared at once. Their links are valid from then on.
const BATCH_MAX: usize = 20;
/// Most characters of an error that are kept: the mail server chooses the text.
const ERROR_CHARS_MAX: usize = 300;

static DROP_LOG_LIMIT: LogLimit = LogLimit::new(Duration::from_secs(60));

/// What a mail says. The log contains the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MailKind {
    /// A link that creates an account.
    SignUp,
    /// Someone wants to use the address for an account, but it has one.
    AddressTaken,
    /// A link that verifies the address of an account.
    VerifyEmail,
    /// A link that sets a new password.
    Recover,
    /// Someone wants to recover an account, but the address has none.
    NoAccount,
    /// An invitation.
    Invite,
    /// A link that replaces the address of an account by this one.
    ChangeEmail,
    EmailChanged,
    NewDevice,
    FactorAdded,
    FactorRemoved,
    /// A link that activates the first second factor of an account.
    ConfirmFactor,
    PasswordChanged,
    RecoveryCodeUsed,
    /// The account was approved.
    Approved,
    /// A personal access token was added. The log contains `FactorAdded` instead: see
    /// [`OutgoingMail::is_about_token`].
    TokenAdded,
    /// A link that sets the first password of an imported account.
    Welcome,
    /// An account was imported with its password.
    Moved,
    /// To an admin: people wait for approval.
    PeopleWait,
    /// The password can only be changed in the LDAP directory. The log contains `Recover` instead.
    PasswordInDirectory,
    /// The account has no password, but an identity provider. The log contains `Recover` instead.
    SignInAtProvider,
    /// The address is invited as an admin, which only that invitation's link accepts. The log
    /// contains `SignUp` or `Recover` instead.
    InvitedAsAdmin,
}

/// A mail in the outbox. It is stored as a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutgoingMail {
    pub kind: MailKind,
    /// An email address. For a recovery, it can also be a user name, which the leader looks up.
    pub to: String,
    /// The account that it is about; `None` if the leader finds it by the address.
    pub user: Option<String>,
    pub queued_at: Millis,
    /// How often it could not be sent.
    pub attempts: u32,
    /// Why the last attempt failed.
    pub error: String,
    pub attempted_at: Millis,
    /// Whether the mail server will never accept it. Also set for an invitation that ran out of retries.
    pub is_refused: bool,
    /// Whether an invitation makes an admin.
    pub makes_admin: bool,
    /// Whether a mail of the kind `FactorAdded` is about a token.
    pub is_about_token: bool,
    /// The admin who invites.
    pub inviter: Framed<AdminRole>,
    /// Identifies the form with which a browser asked for it; see `codes`.
    pub form: Option<[u8; 32]>,
    /// Where the person continues afterwards; empty for the default page.
    pub next: String,
    /// Whether an attempt has hit the provider's sending limit.
    pub has_hit_limit: bool,
    /// The cluster secret when an invitation was queued. A new secret revokes it, even before it is
    /// sent.
    pub secret: Option<SecretId>,
    /// The expiry date of the account that an invitation creates.
    pub account_expires_at: Option<Millis>,
    /// The new factor that it is about, if that is known.
    pub factor: Option<MailedFactor>,
    /// The groups of the account that an invitation creates.
    pub groups: Vec<String>,
    /// The tag of the language that an invitation names, or of the page on which the mail was
    /// requested. The language of the recipient's account wins.
    pub language: String,
    /// The app in which a sign-up, an invitation or a password reset began; empty for none.
    pub app_title: String,
    /// Whether it was requested anonymously, for an address without an account.
    pub is_to_stranger: bool,
    pub details: Vec<MailDetail>,
}

/// The order in which emails leave.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// Password resets and notices.
    Account,
    NewAccount,
    Stranger,
    /// Nobody waits for these, and there can be thousands.
    Import,
}

/// What the leader finds out when it sends a mail.
struct ResolvedMail {
    kind: MailKind,
    to: String,
    next: String,
    language: String,
    /// The account that it is about, and its epoch.
    account: Option<(Arc<User>, u64)>,
}

impl ResolvedMail {
    /// The content of its link. That of an invitation has more.
    fn link_content(&self, request: Option<RequestId>) -> LinkContent {
        let mut content = LinkContent {
            email: self.to.clone(),
            next: self.next.clone(),
            request,
            ..LinkContent::default()
        };
        if let Some((user, epoch)) = &self.account {
            content.user.clone_from(&user.id);
            content.epoch = *epoch;
        }
        content
    }
}

/// Who causes a mail.
#[derive(Clone, Copy)]
enum MailRequester<'a> {
    /// This service, about something that has happened.
    Service,
    /// A client without an account.
    Client(&'a Client),
    /// An admin, who must still be one when the mail is queued, or an operator. The event is stored
    /// with the mail.
    Admin(Actor<'a>, Option<Event<'a>>),
}

/// A mail that is to be sent now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenderableMail {
    /// Identifies the mail in all attempts to send it.
    pub id: String,
    pub to: String,
    pub kind: MailKind,
    /// A one-time link, or a page that helps.
    pub link: String,
    /// How long the one-time link is valid; `None` for a page.
    pub lifetime: Option<Duration>,
    /// What the person can enter instead of opening the link, in the browser that asked.
    pub code: Option<String>,
    /// The new factor that it is about, if that is known.
    pub factor: Option<MailedFactor>,
    pub details: Vec<MailDetail>,
    /// The tag of the recipient's language; empty if it is unknown.
    pub language: String,
    /// The app that it names instead of this site; empty for none.
    pub app_title: String,
}

/// The mails that the cluster has to send.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OutboxSummary {
    /// Mails that are sent now, or tried again later.
    pub waiting: u64,
    /// Mails that are not tried again.
    pub given_up: u64,
    /// Since when the oldest of the waiting mails could not be sent.
    pub failing_since: Option<Millis>,
    /// Since when mails wait and none is accepted, unless that is only about single recipients.
    pub stalled_since: Option<Millis>,
    /// The last answer of a mail server that accepts no mail at all.
    pub outage: Option<String>,
    /// Whether an email to a stranger was dropped within the last hour.
    pub has_dropped_mails: bool,
}

impl OutboxSummary {
    /// Counts the mails in a node's state.
    pub fn of_state(state: &State, now: Millis) -> Self {
        let mut summary = Self {
            outage: outage::find_outage(state),
            has_dropped_mails: strangers::has_dropped_mails(state, now),
            ..Self::default()
        };
        for (_, mail) in read_outbox(state, now) {
            if mail.is_given_up(now) {
                summary.given_up += 1;
                continue;
            }
            summary.waiting += 1;
            if mail.attempts > 0 {
                let since = summary.failing_since.unwrap_or(Millis::MAX);
                summary.failing_since = Some(since.min(mail.queued_at));
            }
        }
        summary.stalled_since = if state.format().is_upgraded() {
            summary.failing_since.and(outage::find_stall(state))
        } else {
            summary.failing_since
        };
        summary
    }
}

/// All waiting mails with their ids.
fn read_outbox(state: &State, now: Millis) -> Vec<(String, OutgoingMail)> {
    let mails = state.generation().entries.mails().into_iter();
    mails
        .filter(|(_, entry)| entry.is_live(now))
        .filter_map(|(id, entry)| Some((id, codec::decode(entry.value()).ok()?)))
        .collect()
}

/// Removes the invitations that were not sent yet from a restored state.
pub(crate) fn remove_waiting_invitations(state: &State) {
    for (id, mail) in read_outbox(state, state.stamp()) {
        if mail.kind.is_invitation() {
            state.generation().entries.remove(&Key::mail(&id));
        }
    }
}

/// Why a mail could not be sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailFailure {
    pub reason: String,
    pub cause: MailFailureCause,
}

/// Whom a failure concerns, and whether it ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailFailureCause {
    /// The server may accept this mail later.
    Temporary,
    /// The server may accept this recipient later. Perhaps the domain is mistyped, or the mailbox full.
    RecipientDeferred,
    /// The recipient has no mailbox.
    UnknownRecipient,
    /// The server refuses this mail for good, perhaps like every other.
    Refused,
    /// The sender has reached the provider's limit, usually that of a day.
    SendingLimit,
    /// The server refuses the sender, the sign-in or this node, until an operator corrects that.
    SenderRefused,
    /// The server cannot be reached, or fails before it sees a mail.
    ServerUnusable,
}

impl MailFailureCause {
    /// Whether it is useless to try this mail again.
    pub fn is_permanent(self) -> bool {
        matches!(self, Self::UnknownRecipient | Self::Refused)
    }

    /// Whether other mails would fail now, too.
    pub fn concerns_all_mails(self) -> bool {
        matches!(
            self,
            Self::SendingLimit | Self::SenderRefused | Self::ServerUnusable
        )
    }
}

/// A mail that could not be sent, as admins see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedMail {
    pub id: String,
    pub kind: MailKind,
    pub to: String,
    pub queued_at: Millis,
    pub attempts: u32,
    pub error: String,
    /// Whether it is not tried again.
    pub is_given_up: bool,
}

impl MailKind {
    fn is_invitation(self) -> bool {
        matches!(self, Self::Invite | Self::Welcome)
    }

    /// Whether it warns of something that an intruder may have done, or helps to take the account back.
    pub fn is_warning(self) -> bool {
        match self {
            Self::EmailChanged
            | Self::NewDevice
            | Self::FactorAdded
            | Self::FactorRemoved
            | Self::ConfirmFactor
            | Self::PasswordChanged
            | Self::RecoveryCodeUsed
            | Self::TokenAdded
            | Self::VerifyEmail
            | Self::PasswordInDirectory
            | Self::SignInAtProvider
            | Self::Recover => true,
            Self::SignUp
            | Self::AddressTaken
            | Self::NoAccount
            | Self::Invite
            | Self::InvitedAsAdmin
            | Self::ChangeEmail
            | Self::Approved
            | Self::Welcome
            | Self::Moved
            | Self::PeopleWait => false,
        }
    }

    /// The purpose of the one-time link in the mail; `None` for a notice.
    fn link_purpose(self) -> Option<MailLinkPurpose> {
        match self {
            Self::SignUp => Some(MailLinkPurpose::SignUp),
            Self::VerifyEmail => Some(MailLinkPurpose::VerifyEmail),
            Self::Recover => Some(MailLinkPurpose::Recover),
            Self::Invite => Some(MailLinkPurpose::Invite),
            Self::ChangeEmail => Some(MailLinkPurpose::ChangeEmail),
            Self::ConfirmFactor => Some(MailLinkPurpose::ConfirmFactor),
            Self::Welcome => Some(MailLinkPurpose::Welcome),
            _ => None,
        }
    }

    /// The page to which a notice refers.
    fn page(self) -> &'static str {
        match self {
            Self::AddressTaken
            | Self::Moved
            | Self::PasswordInDirectory
            | Self::InvitedAsAdmin
            | Self::SignInAtProvider => "/login",
            Self::NoAccount | Self::PasswordChanged => "/recover",
            Self::NewDevice => "/account/sessions",
            Self::EmailChanged => "/account",
            Self::TokenAdded => "/account/tokens",
            Self::Approved => "/",
            Self::PeopleWait => "/admin/approve",
            _ => "/account/security",
        }
    }
}

impl OutgoingMail {
    fn new(kind: MailKind, to: &str, user: Option<&str>) -> Self {
        let is_about_token = kind == MailKind::TokenAdded;
        Self {
            kind: if is_about_token {
                MailKind::FactorAdded
            } else {
                kind
            },
            to: to.to_owned(),
            user: user.map(str::to_owned),
            queued_at: 0,
            attempts: 0,
            error: String::new(),
            attempted_at: 0,
            is_refused: false,
            makes_admin: false,
            is_about_token,
            inviter: Framed::default(),
            form: None,
            next: String::new(),
            has_hit_limit: false,
            secret: None,
            account_expires_at: None,
            groups: Vec::new(),
            factor: None,
            language: String::new(),
            app_title: String::new(),
            is_to_stranger: false,
            details: Vec::new(),
        }
    }

    /// Lower ones leave first. Emails that keep failing delay no others of their urgency.
    fn place_in_queue(&self) -> impl Ord + use<> {
        let urgency = match self.kind {
            _ if self.is_to_stranger => Urgency::Stranger,
            MailKind::Welcome | MailKind::Moved if self.app_title.is_empty() => Urgency::Import,
            MailKind::Welcome | MailKind::Invite | MailKind::SignUp => Urgency::NewAccount,
            _ => Urgency::Account,
        };
        (urgency, self.attempts, self.user.is_none(), self.queued_at)
    }

    fn is_given_up(&self, now: Millis) -> bool {
        let retry_time = if self.has_hit_limit {
            LIMITED_RETRY_TIME_MS
        } else {
            RETRY_TIME_MS
        };
        self.is_refused || now.saturating_sub(self.queued_at) >= retry_time
    }

    fn age(&self, now: Millis) -> Duration {
        Duration::from_millis(now.saturating_sub(self.queued_at).max(0).unsigned_abs())
    }

    fn is_due(&self, now: Millis) -> bool {
        let pause = match self.attempts.checked_sub(1) {
            None => 0,
            Some(doublings) => RETRY_PAUSE_MS
                .saturating_mul(1 << doublings.min(20))
                .min(RETRY_PAUSE_MS_MAX),
        };
        !self.is_given_up(now) && now >= self.attempted_at.saturating_add(pause)
    }
}

/// The emails that wait to be sent.
pub struct Outbox {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) http_client: HttpClient,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) mail_links: Arc<MailLinks>,
    pub(crate) is_mail_enabled: AtomicBool,
    /// The settings whose last test from this node failed: at most the saved ones and one draft.
    pub(crate) failed_tests: Mutex<Vec<MailConfig>>,
}

impl Outbox {
    /// Lets this node queue mails, and send them while it leads, as long as it has a mail server.
    pub fn set_enabled(&self, is_enabled: bool) {
        self.is_mail_enabled.store(is_enabled, Ordering::Relaxed);
    }

    pub fn is_enabled(&self) -> bool {
        self.is_mail_enabled.load(Ordering::Relaxed)
    }

    pub(crate) fn check_is_enabled(&self) -> Result<()> {
        if self.is_enabled() {
            return Ok(());
        }
        Err(Error::Forbidden(text!("refusal-mail-off")))
    }

    /// Queues a mail to a user. Does nothing if mail is off.
    ///
    /// A notice must not fail what it reports, so that errors are only logged.
    ///
    /// # Errors
    /// Only for mails with a link: `RateLimited`, `Full`, `Unavailable`, `OutcomeUnknown`.
    pub async fn queue_mail(&self, kind: MailKind, to: &str, user: Option<&str>) -> Result<()> {
        if !self.is_enabled() {
            return Ok(());
        }
        let budgets = mail_budgets(kind, to, user);
        match self
            .submit_mail(
                OutgoingMail::new(kind, to, user),
                budgets,
                MailRequester::Service,
            )
            .await
        {
            Err(error) if kind.link_purpose().is_none() => {
                tracing::warn!(?kind, user, %error, "could not queue a notice to a user");
                Ok(())
            }
            queued => queued,
        }
    }

    /// Queues a mail with a link that a signed-in user asks for.
    ///
    /// # Errors
    /// `Forbidden` if mail is off; `RateLimited`, `Full`, `Unavailable`, `OutcomeUnknown`.
    pub(crate) async fn queue_own_mail(
        &self,
        kind: MailKind,
        to: &str,
        user: &str,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        self.check_is_enabled()?;
        let mail = OutgoingMail::new(kind, to, Some(user));
        let budgets = mail_budgets(kind, to, Some(user));
        self.submit_asked_mail(mail, budgets, MailRequester::Service, asker)
            .await
    }

    /// Queues a mail to a user, unless `budget` is used up.
    ///
    /// # Errors
    /// `RateLimited`, `Full`, `Unavailable`, `OutcomeUnknown`.
    pub(crate) async fn queue_mail_within(
        &self,
        budget: AttemptBudget,
        kind: MailKind,
        user: &User,
    ) -> Result<()> {
        let mail = OutgoingMail::new(kind, &user.email, Some(&user.id));
        self.submit_mail(mail, vec![budget], MailRequester::Service)
            .await
    }

    /// Queues a mail that a client requested for any address, without an account. Such mails leave
    /// room for others. For a recovery, `email` can also be a user name.
    ///
    /// # Errors
    /// `Forbidden` if mail is off; `Invalid`; `RateLimited`; `Full`.
    pub(crate) async fn queue_requested_mail(
        &self,
        kind: MailKind,
        email: &str,
        client: &Client,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        self.check_is_enabled()?;
        let is_recovery = kind == MailKind::Recover;
        let to = match normalize_username(email) {
            Ok(name) if is_recovery && !name.is_empty() && self.users.has_usernames().await? => {
                name
            }
            _ => normalize_email(email)?,
        };
        // these mails take the place of sign-ups, and count as such
        let mut budgets = address_budgets(limits::SIGN_UP_ATTEMPTS, "signup", client);
        budgets.push(mail_budget(kind, &to));
        let mut mail = OutgoingMail::new(kind, &to, None);
        if let Some(locale) = client.language {
            locale.tag().clone_into(&mut mail.language);
        }
        self.submit_asked_mail(mail, budgets, MailRequester::Client(client), asker)
            .await
    }

    async fn submit_mail(
        &self,
        mail: OutgoingMail,
        mut budgets: Vec<AttemptBudget>,
        requester: MailRequester<'_>,
    ) -> Result<()> {
        // the budget of a welcome also records that it was sent
        let is_welcome = matches!(mail.kind, MailKind::Welcome | MailKind::Moved);
        if !self.rate_limits.are_enabled && !is_welcome {
            budgets.clear();
        }
        let form = mail.form;
        let outcome = match requester {
            MailRequester::Client(_) => self.submit_anonymous_mail(mail, budgets).await?,
            MailRequester::Service => self.log.submit(self.queue_op(mail, budgets)).await?,
            MailRequester::Admin(actor, event) => {
                let op = self
                    .admins
                    .guard_op(actor, self.queue_op(mail, budgets))
                    .await?;
                let op = self
                    .recorder
                    .with_stored(op, event.and_then(Event::to_stored));
                self.log.submit(op).await?
            }
        };
        match outcome {
            Outcome::Done => Ok(()),
            Outcome::RateLimited { wait_ms } => Err(match requester {
                MailRequester::Client(client) => {
                    self.rate_limits.rate_limit_error("mail", client, wait_ms)
                }
                MailRequester::Admin(..) | MailRequester::Service => Error::RateLimited {
                    retry_after_secs: wait_ms.max(0).unsigned_abs().div_ceil(1_000).max(1),
                },
            }),
            Outcome::Full => Err(Error::Full),
            // the form has sent its mail before, perhaps through another node
            Outcome::Gone if form.is_some() => self.log.refresh().await,
            // the admin's session has ended, or the right
            Outcome::Gone => Err(Error::NotSignedIn),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a new mail: {other:?}"
            ))),
        }
    }

    fn queue_op(&self, mut mail: OutgoingMail, budgets: Vec<AttemptBudget>) -> Op {
        mail.queued_at = self.log.now();
        mail.secret = mail.kind.is_invitation().then(|| self.sealer.secret_id());
        let queued = QueuedMail {
            id: new_uuid(self.log.now()),
            mail: codec::encode(&mail),
            ttl_ms: KEPT_TIME_MS,
            budgets,
        };
        codes::once_for(mail.form, Op::QueueMail(Box::new(Framed(queued))))
    }

    /// The mails that this node must send now, with new links. Empty unless it leads the cluster.
    ///
    /// Also returns why a mail could not be prepared. That one stays queued, and delays no other.
    pub async fn prepare_due_mails(&self) -> (Vec<RenderableMail>, Result<()>) {
        let find_due = || {
            let now = self.log.now();
            let mut mails = self.read_outbox();
            mails.retain(|(_, mail)| mail.is_due(now) || mail.is_overdue_welcome(now));
            mails
        };
        if !self.is_enabled() || !self.log.is_leader() || find_due().is_empty() {
            return (Vec::new(), Ok(()));
        }
        // after a pause, this node may know neither that another one leads, nor what that one has
        // sent
        if self.log.refresh().await.is_err() || !self.log.is_leader() {
            return (Vec::new(), Ok(()));
        }
        let mut due = find_due();
        due.sort_by_key(|(_, mail)| mail.place_in_queue());
        due.truncate(BATCH_MAX);
        let mut mails = Vec::with_capacity(due.len());
        let mut result = Ok(());
        for (id, mail) in due {
            if mail.is_overdue_welcome(self.log.now()) {
                result = result.and(self.give_up_welcome(&id, mail).await);
                continue;
            }
            let resolved = match self.prepare_mail(&id, &mail).await {
                // it has become pointless
                Ok(None) => self.update_mail(&id, None).await,
                Ok(Some(mail)) => {
                    mails.push(mail);
                    Ok(())
                }
                Err(error) => Err(error),
            };
            if let Err(error) = resolved {
                tracing::warn!(mail = id, %error, "could not prepare a mail; it is tried again");
                result = Err(error);
            }
        }
        (mails, result)
    }

    /// The mails that could be prepared.
    #[cfg(any(test, feature = "test-helpers"))]
    pub async fn due_mails(&self) -> Vec<RenderableMail> {
        self.prepare_due_mails().await.0
    }

    /// Records whether a mail was sent.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`. Then the mail may be sent again.
    pub async fn report_mail(&self, id: &str, result: Result<(), MailFailure>) -> Result<()> {
        let Err(failure) = result else {
            self.update_mail(id, None).await?;
            if let Some(saved) = &self.config.snapshot().mail {
                self.record_success(saved).await;
            }
            return self.end_mail_outage().await;
        };
        let Some((_, mail)) = self
            .read_outbox()
            .into_iter()
            .find(|(other, _)| other == id)
        else {
            return Ok(());
        };
        let failure = MailFailure {
            reason: failure.reason.chars().take(ERROR_CHARS_MAX).collect(),
            ..failure
        };
        // strangers choose their addresses, and a retry says nothing new about the server
        let is_only_about_recipient = failure.cause == MailFailureCause::RecipientDeferred
            && (mail.is_to_stranger || mail.attempts > 0);
        if !is_only_about_recipient {
            self.record_failure(&mail.to, &failure).await?;
        }
        let hits_limit = failure.cause == MailFailureCause::SendingLimit;
        let attempts = mail.attempts.saturating_add(1);
        let attempted_at = self.log.now();
        let failed = OutgoingMail {
            attempts,
            attempted_at,
            is_refused: failure.cause.is_permanent(),
            has_hit_limit: mail.has_hit_limit || hits_limit,
            error: failure.reason,
            ..mail
        };
        if failed.is_refused {
            self.unmark_welcome(id, &failed).await?;
        }
        self.update_mail(id, Some(&failed)).await?;
        self.drop_old_failures().await
    }

    /// Removes the oldest mails that were given up if there are many, so that they leave room for
    /// new ones.
    async fn drop_old_failures(&self) -> Result<()> {
        let now = self.log.now();
        let mut given_up = self.read_outbox();
        given_up.retain(|(_, mail)| mail.is_given_up(now) && !mail.is_overdue_welcome(now));
        given_up.sort_by_key(|(_, mail)| std::cmp::Reverse(mail.queued_at));
        for (id, _) in given_up.iter().skip(limits::FAILED_MAILS_MAX) {
            self.update_mail(id, None).await?;
        }
        Ok(())
    }

    /// All waiting mails with their ids.
    fn read_outbox(&self) -> Vec<(String, OutgoingMail)> {
        read_outbox(&self.state, self.log.now())
    }

    async fn update_mail(&self, id: &str, mail: Option<&OutgoingMail>) -> Result<()> {
        let op = Op::UpdateMail {
            id: id.to_owned(),
            mail: mail.map(codec::encode),
        };
        self.log.submit(op).await.map(|_| ())
    }

    /// Decides what to send; `None` if the mail has become pointless.
    async fn resolve_mail(&self, mail: &OutgoingMail) -> Result<Option<ResolvedMail>> {
        if mail.kind.is_invitation() && self.sealer.is_former_secret(mail.secret) {
            return Ok(None);
        }
        if self.is_needless_welcome(mail).await? {
            return Ok(None);
        }
        match self.admins.find_role_conditions(&mail.inviter).await {
            Ok(_) => {}
            // the inviter is no admin any more
            Err(Error::NotFound(_)) => return Ok(None),
            Err(error) => return Err(error),
        }
        let holder = self.find_holder(&mail.to).await?;
        let to = match &holder {
            Some((holder, _)) => holder.email.clone(),
            None if !is_username(&mail.to) => mail.to.clone(),
            // nobody has this user name
            None => return Ok(None),
        };
        let user = match &mail.user {
            Some(user) => match self.find_user_and_older_epoch(user).await? {
                Some(found) => Some(found),
                None => return Ok(None),
            },
            None => None,
        };
        let account =
            |found: &Option<(Arc<User>, u64)>| found.as_ref().map(|(user, _)| user.clone());
        let Some(mut kind) =
            resolve_kind(mail, account(&user).as_deref(), account(&holder).as_deref())
        else {
            return Ok(None);
        };
        if let (MailKind::ConfirmFactor, Some((user, _))) = (kind, &user)
            && !self.users.has_unconfirmed_factor(&user.id).await?
        {
            return Ok(None);
        }
        if mail.kind == MailKind::SignUp {
            let config = self.config.snapshot();
            if self
                .users
                .find_app_invitation(&to, &config)
                .await?
                .is_some()
            {
                kind = MailKind::SignUp;
            }
        }
        if holder
            .as_ref()
            .is_none_or(|(holder, _)| is_replaceable(holder))
        {
            kind = self.resolve_for_invited(kind, &to);
        }
        let language = choose_language(mail, kind, account(&user), account(&holder));
        if let (MailKind::Recover, Some((holder, _))) = (kind, &holder) {
            kind = self.resolve_recovery(mail, holder).await?;
        }
        Ok(Some(ResolvedMail {
            language,
            kind,
            to,
            next: mail.next.clone(),
            account: user.or(holder).filter(|_| kind != MailKind::SignUp),
        }))
    }

    /// The kind of mail that answers a sign-up or a recovery, if the address has an open invitation.
    ///
    /// Their own links accept it, unless it makes an admin.
    fn resolve_for_invited(&self, kind: MailKind, to: &str) -> MailKind {
        let Some((invitation, _)) = self.mail_links.find_invitation_link(to) else {
            return kind;
        };
        match kind {
            MailKind::SignUp | MailKind::Recover | MailKind::NoAccount
                if invitation.makes_admin =>
            {
                MailKind::InvitedAsAdmin
            }
            MailKind::NoAccount => MailKind::Invite,
            kind => kind,
        }
    }

    /// The link of the open invitation again, which expires with the first one. `None` if it has
    /// just been withdrawn, or replaced by one for an admin.
    fn repeat_invitation_link(&self, mail: &ResolvedMail) -> Option<(String, Duration)> {
        let (mut content, lifetime) = self.mail_links.find_invitation_link(&mail.to)?;
        content.next.clone_from(&mail.next);
        let purpose = MailLinkPurpose::Invite;
        let link = self.mail_links.seal_mail_link(purpose, lifetime, &content);
        (!content.makes_admin).then_some((link, lifetime))
    }

    /// The kind of mail that answers a recovery of this account.
    ///
    /// A user who signs in only at an identity provider gets no password for the asking, because
    /// it would outlast her account there. An admin can still send her the link. The owner of an
    /// unverified address gets it too, since the account at the provider may be a stranger's.
    async fn resolve_recovery(&self, mail: &OutgoingMail, holder: &User) -> Result<MailKind> {
        let links = self.users.provider_accounts_of(&holder.id).await?;
        let has_directory = self.config.load().ldap.is_some();
        if has_directory && links.iter().any(ProviderAccount::is_in_directory) {
            return Ok(MailKind::PasswordInDirectory);
        }
        let is_anonymous = mail.user.is_none();
        let has_provider = self.config.load().providers.serves_any(&links);
        if is_anonymous && holder.verified && has_provider {
            let row = self.users.find_by_id(holder.id.clone()).await?;
            if row.is_none_or(|row| row.password_hash.is_empty()) {
                return Ok(MailKind::SignInAtProvider);
            }
        }
        Ok(MailKind::Recover)
    }

    /// Makes the link and the code of a mail; `None` if the mail has become pointless.
    async fn prepare_mail(&self, id: &str, mail: &OutgoingMail) -> Result<Option<RenderableMail>> {
        let Some(resolved) = self.resolve_mail(mail).await? else {
            return Ok(None);
        };
        if !self.charge_recovery(id, mail, &resolved).await? {
            return Ok(None);
        }
        let request = self.find_request(mail).map(|request| request.id);
        let (link, lifetime) = match resolved.kind.link_purpose() {
            None => (self.make_page_link(&resolved), None),
            Some(MailLinkPurpose::Invite) => {
                let invitation = if mail.kind == MailKind::Invite {
                    self.make_invitation_link(id, mail)
                } else {
                    self.repeat_invitation_link(&resolved)
                };
                let Some((link, lifetime)) = invitation else {
                    return Ok(None);
                };
                (link, Some(lifetime))
            }
            Some(purpose) => {
                let content = LinkContent {
                    inviter: mail.inviter.clone(),
                    ..resolved.link_content(request)
                };
                let mut lifetime = purpose.lifetime();
                if mail.kind.is_invitation() {
                    // it expires when the list of invitations says so
                    lifetime = lifetime.saturating_sub(mail.age(self.log.now()));
                }
                (
                    self.mail_links.seal_mail_link(purpose, lifetime, &content),
                    Some(lifetime),
                )
            }
        };
        Ok(Some(RenderableMail {
            id: id.to_owned(),
            code: request
                .filter(|_| !is_username(&mail.to))
                .and_then(|request| self.make_code(&resolved, request)),
            to: resolved.to,
            kind: resolved.kind,
            link,
            lifetime,
            factor: mail.factor.clone(),
            details: mail.details.clone(),
            language: resolved.language,
            app_title: mail.app_title.clone(),
        }))
    }

    /// Charges a requested recovery mail to its account, once. Returns whether it may be sent.
    ///
    /// A request is charged to the name or address that was entered. The limit that both share
    /// applies only here, because a refusal would tell the client that they belong together. It
    /// drops only requests by user name: strangers can guess a name, and must not block its owner.
    async fn charge_recovery(
        &self,
        id: &str,
        mail: &OutgoingMail,
        resolved: &ResolvedMail,
    ) -> Result<bool> {
        let is_requested = mail.kind == MailKind::Recover && mail.user.is_none();
        let account = resolved.account.as_ref();
        let Some((user, _)) = account.filter(|(user, _)| is_requested && !user.username.is_empty())
        else {
            return Ok(true);
        };
        let charged = Key::attempts("charged-mail", id);
        if self.state.live_entry(&charged, self.log.now()).is_some() {
            return Ok(true);
        }
        let keys = [Key::attempts("recovery-mails", &user.id), charged];
        let budgets = keys.map(|key| budget(limits::MAIL_ATTEMPTS, key));
        match self.log.submit(Op::ConsumeAttempts(budgets.into())).await? {
            Outcome::Full => Err(Error::Full),
            Outcome::Done => Ok(true),
            _ if !is_username(&mail.to) || !self.rate_limits.are_enabled => Ok(true),
            _ => {
                if let Some(left_out) = DROP_LOG_LIMIT.allow() {
                    tracing::warn!(
                        user = user.id,
                        left_out,
                        "dropped a recovery email that was requested by user name, because the account has had too many; hint: a request by email address still works"
                    );
                }
                Ok(false)
            }
        }
    }

    /// The link of a notice.
    fn make_page_link(&self, mail: &ResolvedMail) -> String {
        let public_url = &self.config.load().public_url;
        let (page, next) = match (mail.kind, &mail.account) {
            (MailKind::Approved, Some((user, _))) => {
                let next = self.find_kept_next(&user.id);
                ("/login", next.unwrap_or_default())
            }
            (kind, _) => (kind.page(), mail.next.clone()),
        };
        if next.is_empty() {
            return format!("{public_url}{}", mail.kind.page());
        }
        let next = utf8_percent_encode(&next, NON_ALPHANUMERIC);
        format!("{public_url}{page}?next={next}")
    }

    /// The user who has this address or user name, and their epoch.
    async fn find_holder(&self, login: &str) -> Result<Option<(Arc<User>, u64)>> {
        let Some(row) = self.users.find_by_login(login.to_owned()).await? else {
            return Ok(None);
        };
        let found = self.find_user_and_older_epoch(&row.user.id).await?;
        Ok(found.filter(|(user, _)| user.email == login || user.username == login))
    }

    /// The user with this id, and an epoch from before: if their address changes meanwhile, a link
    /// with this epoch is invalid.
    async fn find_user_and_older_epoch(&self, id: &str) -> Result<Option<(Arc<User>, u64)>> {
        let epoch = self.state.epoch(id, self.log.now());
        Ok(self
            .users
            .find_by_id(id.to_owned())
            .await?
            .map(|row| (row.user.clone(), epoch)))
    }

    /// The mails in the outbox for this address, with their ids.
    pub(crate) fn find_waiting_mails(&self, email: &str) -> Vec<(String, OutgoingMail)> {
        let entries = self.state.generation().entries.mails().into_iter();
        let mails = entries.filter_map(|(id, entry)| {
            Some((id, codec::decode::<OutgoingMail>(entry.value()).ok()?))
        });
        mails.filter(|(_, mail)| mail.to == email).collect()
    }
}

/// Whether the recipient of a mail is a user name, and no email address.
fn is_username(to: &str) -> bool {
    !to.contains('@')
}

/// The kind of mail to send. `user` is the account that the mail is about, `holder` the one that
/// has the address. `None` if there is nothing to say any more.
fn resolve_kind(
    mail: &OutgoingMail,
    user: Option<&User>,
    holder: Option<&User>,
) -> Option<MailKind> {
    let is_taken = holder.is_some_and(|holder| !is_replaceable(holder));
    let is_of_app = holder.is_some_and(|holder| holder.created_by_app);
    let is_own = user.is_some_and(|user| user.email == mail.to);
    match mail.kind {
        MailKind::ChangeEmail if is_own => None,
        MailKind::SignUp | MailKind::ChangeEmail if is_taken || is_of_app => {
            Some(MailKind::AddressTaken)
        }
        MailKind::Invite if is_taken => None,
        // the link can also prove who the user is, so a verified address needs it, too
        MailKind::VerifyEmail if !is_own => None,
        // these links give access to the account, whose address is another one by now
        MailKind::Recover | MailKind::ConfirmFactor if user.is_some() && !is_own => None,
        MailKind::Welcome | MailKind::Moved
            if !is_own || user.is_some_and(|user| user.disabled) =>
        {
            None
        }
        MailKind::Recover if holder.is_none_or(|holder| holder.disabled) => {
            Some(MailKind::NoAccount)
        }
        MailKind::PeopleWait if !user.is_some_and(|user| Permission::Manage.is_held_by(user)) => {
            None
        }
        MailKind::FactorAdded if mail.is_about_token => Some(MailKind::TokenAdded),
        kind => Some(kind),
    }
}

/// The tag of the recipient's language. `kind` is that of [`resolve_kind`]. Whoever requests a mail
/// for someone else's account must not choose its language.
fn choose_language(
    mail: &OutgoingMail,
    kind: MailKind,
    user: Option<Arc<User>>,
    holder: Option<Arc<User>>,
) -> String {
    let recipient = match kind {
        // a new account replaces that of the holder
        MailKind::SignUp | MailKind::Invite | MailKind::InvitedAsAdmin => None,
        MailKind::AddressTaken => holder,
        _ => user.or(holder),
    };
    match recipient {
        Some(account) if !account.language.is_empty() => account.language.clone(),
        _ => mail.language.clone(),
    }
}

/// The budgets of a mail to a user. The second one counts mails to many addresses.
fn mail_budgets(kind: MailKind, to: &str, user: Option<&str>) -> Vec<AttemptBudget> {
    let ids = [Some(to), user].into_iter().flatten();
    ids.map(|id| mail_budget(kind, id)).collect()
}

/// Counts mails of one kind to an address, or about an account. A kind that strangers can cause
/// must not use up the budget of the others.
fn mail_budget(kind: MailKind, id: &str) -> AttemptBudget {
    budget(
        limits::MAIL_ATTEMPTS,
        Key::attempts("mail", &format!("{kind:?}:{id}")),
    )
}

#[cfg(test)]
mod tests;
