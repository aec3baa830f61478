//! Links: the accounts at providers that a user has connected.
//!
//! A connected account signs its user in, so it is a credential: to add or remove one needs a
//! recent authentication, raises the user's epoch, and ends their other sessions. Before the
//! browser connects an account, a page names it, so that users do not connect an attacker's account
//! by accident.
//!
//! Somebody who knows the password can connect an own account. The user gets a mail about it, and
//! the next password disconnects all accounts. No second factor is required, because most people
//! have none, and connect an account to need their password less.

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_base::{hex, limits};
use sojourn_store::decide::Condition;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AuthMethods, FactorKind, ProviderAccount, UserChange};

use super::Providers;
use super::profile::EmailVerification;
use super::sign_in::VerifiedAnswer;
use crate::audit::security_log::event::Event;
use crate::authentication::factors::Factors;
use crate::email::outbox::{MailDetail, MailKind};
use crate::local::sealed::{Purpose, Unsealed};
use crate::{Browser, Client, FactorType, FactorView, Session, SessionGrant, UserOutcome, Visitor};

/// A connected account as its user sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProviderAccountView {
    pub id: String,
    /// The name of the provider in the settings.
    pub provider: String,
    /// The name of the provider that people know.
    pub label: String,
    /// The address or the user name there.
    pub account: String,
    pub linked_at: Millis,
    /// The day of the last sign-in.
    pub last_used: Option<Millis>,
}

/// Commands list it among the factors.
impl From<ProviderAccountView> for FactorView {
    fn from(view: ProviderAccountView) -> Self {
        Self {
            id: view.id,
            kind: FactorType::Provider,
            name: format!("{}: {}", view.label, view.account),
            created_at: view.linked_at,
            last_used: view.last_used,
            confirmed: true,
            left: 0,
        }
    }
}

/// An account that can be connected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderLink {
    /// The name of the provider that people know.
    pub provider: String,
    /// The address or the user name there.
    pub account: String,
    /// Whether the provider does not prove that the address is the user's.
    pub is_address_unproved: bool,
}

/// The content of the token for [`ProviderLink`]. It is sealed as a frame: add new fields at the
/// end.
#[derive(Serialize, Deserialize)]
struct LinkOffer {
    provider: String,
    issuer: String,
    subject: String,
    account: String,
    /// The user who may connect the account; empty: the one who signs in next.
    user: String,
    is_address_unproved: bool,
}

impl Providers {
    /// Seals a verified account, so that `user` can connect it. If `user` is empty, the next user
    /// who signs in with this browser can.
    pub(super) fn offer_link(&self, answer: &VerifiedAnswer<'_>, user: &str) -> String {
        let profile = &answer.profile;
        let offer = LinkOffer {
            provider: answer.provider.config.name.clone(),
            issuer: profile.issuer.clone(),
            subject: profile.subject.clone(),
            account: profile.account.clone(),
            user: user.to_owned(),
            is_address_unproved: profile.verification != EmailVerification::Proved,
        };
        self.sealer.seal(
            Purpose::ProviderLink,
            limits::openid::PROVIDER_LINK_LIFETIME,
            &offer,
        )
    }

    /// The account that a token can connect, for the page that asks.
    ///
    /// # Errors
    /// `NotFound` if the token is invalid or has expired.
    pub fn read_provider_link(&self, token: &str) -> Result<ProviderLink> {
        let offer = self
            .sealer
            .unseal::<LinkOffer>(Purpose::ProviderLink, token)?
            .content;
        Ok(ProviderLink {
            provider: self.provider_label(&offer.provider),
            account: offer.account,
            is_address_unproved: offer.is_address_unproved,
        })
    }

    /// Connects an account with that of the visitor, whose other sessions end. Returns new cookies
    /// for this one.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if the token is invalid or has expired;
    /// `Forbidden` if it is another user's; `Conflict` if another user has connected the account,
    /// or if the visitor has too many.
    pub async fn confirm_provider_link(
        &self,
        visitor: &Visitor,
        token: &str,
        client: &Client,
    ) -> Result<SessionGrant> {
        let (user, session) = visitor.require_recent_authentication(self.log.now())?;
        let offer: Unsealed<LinkOffer> = self.sealer.unseal(Purpose::ProviderLink, token)?;
        let unused = offer.unused(self.log.now());
        let offer = offer.content;
        if !offer.user.is_empty() && offer.user != user.id {
            let why = text!("refusal-provider-other-user");
            return Err(Error::Forbidden(why));
        }
        self.log.refresh().await?;
        let epoch = self.state.epoch(&user.id, self.log.now());
        let account = ProviderAccount {
            provider: offer.provider.clone(),
            issuer: offer.issuer,
            subject: offer.subject,
            user: user.id.clone(),
            email: offer.account,
            linked_at: self.log.now(),
            last_used: None,
        };
        self.check_can_be_linked(&account).await?;
        let max = limits::openid::PROVIDER_ACCOUNTS_PER_USER_MAX;
        let change = UserChange::LinkProvider {
            account: Framed(account),
            max,
        };
        let event = Event::ProviderLinked {
            user: &user.id,
            provider: &offer.provider,
            address: client.address,
        };
        self.change_provider_accounts(session, epoch, change, vec![unused], event)
            .await?;
        self.outbox
            .queue_notice(
                MailKind::FactorAdded,
                user,
                vec![MailDetail::ProviderConnected],
            )
            .await;
        self.renewal
            .replace_cookies_if_possible(AuthMethods::NONE, Browser { visitor, client })
            .await
    }

    /// Refuses an account that another user has, or that is one too many.
    async fn check_can_be_linked(&self, account: &ProviderAccount) -> Result<()> {
        let ProviderAccount {
            issuer,
            subject,
            user,
            ..
        } = account.clone();
        match self
            .users
            .query(move |users| users.provider_account(&issuer, &subject))
            .await?
        {
            Some(linked) if linked.user != user => Err(taken_account()),
            Some(_) => Ok(()),
            None => {
                let count = self.users.provider_accounts_of(&user).await?.len();
                if count < limits::openid::PROVIDER_ACCOUNTS_PER_USER_MAX as usize {
                    Ok(())
                } else {
                    Err(too_many_accounts())
                }
            }
        }
    }

    /// The accounts that the visitor has connected, the first one first.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn list_provider_accounts(
        &self,
        visitor: &Visitor,
    ) -> Result<Vec<ProviderAccountView>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.describe_provider_accounts(&user.id).await
    }

    /// The accounts that a user has connected, the first one first. The caller checks who may see
    /// them.
    pub(crate) async fn describe_provider_accounts(
        &self,
        user: &str,
    ) -> Result<Vec<ProviderAccountView>> {
        let describe = |account: ProviderAccount| ProviderAccountView {
            id: account_id(&account),
            label: self.provider_label(&account.provider),
            provider: account.provider,
            account: account.email,
            linked_at: account.linked_at,
            last_used: account.last_used,
        };
        Ok(self
            .users
            .provider_accounts_of(user)
            .await?
            .into_iter()
            .map(describe)
            .collect())
    }

    /// Removes a connected account of the visitor, whose other sessions end. The groups from this
    /// provider and unconfirmed factors end, too. Returns new cookies for this session.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if the account is not theirs;
    /// `Conflict` if it is their only way to sign in, or their entry in the directory.
    pub async fn unlink_provider(
        &self,
        visitor: &Visitor,
        id: &str,
        client: &Client,
    ) -> Result<SessionGrant> {
        let (user, session) = visitor.require_recent_authentication(self.log.now())?;
        self.log.refresh().await?;
        let epoch = self.state.epoch(&user.id, self.log.now());
        let accounts = self.users.provider_accounts_of(&user.id).await?;
        let (removed, others): (Vec<_>, Vec<_>) = accounts
            .into_iter()
            .partition(|account| account_id(account) == id);
        let removed = removed
            .into_iter()
            .next()
            .ok_or(Error::NotFound(ObjectKind::ConnectedAccount))?;
        if removed.is_in_directory() && self.ldap.directory().is_some() {
            return Err(Error::Conflict(text!("refusal-directory-account")));
        }
        if !self.config.load().serves_any(&others)
            && !self.can_sign_in_without_provider(&user.id).await?
        {
            let why = text!("refusal-provider-only-way");
            return Err(Error::Conflict(why));
        }
        let ProviderAccount {
            provider,
            issuer,
            subject,
            ..
        } = removed;
        let change = UserChange::UnlinkProvider {
            user: user.id.clone(),
            issuer,
            subject,
        };
        let change = Factors::without_unconfirmed_factors(&user.id, change);
        let before = self.factors.read_credentials(user).await?;
        let event = Event::ProviderUnlinked {
            user: &user.id,
            provider: &provider,
            address: client.address,
        };
        self.change_provider_accounts(session, epoch, change, Vec::new(), event)
            .await?;
        self.factors
            .report_removals(MailKind::FactorRemoved, user, &before)
            .await;
        self.renewal
            .replace_cookies_if_possible(AuthMethods::NONE, Browser { visitor, client })
            .await
    }

    /// Adds the removal of all connected accounts to a change that sets a new password: an intruder
    /// may have connected them.
    pub(crate) fn with_providers_unlinked(user: &str, change: UserChange) -> UserChange {
        UserChange::Together(vec![
            change,
            UserChange::UnlinkAllProviders {
                user: user.to_owned(),
            },
        ])
    }

    /// Whether the user has a password or a passkey.
    pub(super) async fn can_sign_in_without_provider(&self, user: &str) -> Result<bool> {
        let row = self
            .users
            .find_by_id(user.to_owned())
            .await?
            .ok_or(Error::NotSignedIn)?;
        let id = user.to_owned();
        let factors = self.users.query(move |users| users.factors_of(&id)).await?;
        let has_passkey = factors
            .iter()
            .any(|factor| factor.confirmed && matches!(factor.kind, FactorKind::Passkey { .. }));
        Ok(has_passkey || !row.password_hash.is_empty())
    }

    fn provider_label(&self, name: &str) -> String {
        self.config
            .load()
            .providers
            .find(name)
            .map_or_else(|| name.to_owned(), |provider| provider.config.label.clone())
    }

    /// Changes the accounts of this session's user and ends their other sessions, unless their
    /// credentials have changed since `epoch` was read: two nodes must not remove the last two ways
    /// to sign in.
    async fn change_provider_accounts(
        &self,
        session: &Session,
        epoch: u64,
        change: UserChange,
        conditions: Vec<Condition>,
        event: Event<'_>,
    ) -> Result<()> {
        match self
            .users
            .change_credentials(session, epoch, change, conditions, event)
            .await?
        {
            UserOutcome::Done => Ok(()),
            UserOutcome::NotFound => Err(Error::NotFound(ObjectKind::ConnectedAccount)),
            UserOutcome::Conflict => Err(taken_account()),
            UserOutcome::TooManyFactors => Err(too_many_accounts()),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a change of links: {other:?}"
            ))),
        }
    }
}

pub(super) fn taken_account() -> Error {
    Error::Conflict(text!("refusal-provider-taken"))
}

fn too_many_accounts() -> Error {
    Error::Conflict(text!("refusal-providers-full"))
}

/// A name for the account in URLs, without the subject, which may be long.
fn account_id(account: &ProviderAccount) -> String {
    let digest = Sha256::new()
        .chain_update(&account.issuer)
        .chain_update(b"\0")
        .chain_update(&account.subject);
    hex::encode(&digest.finalize()[..16])
}
