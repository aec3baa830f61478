//! Accounts: finds the user who has an account at a provider, or creates one, and signs them in.

use sojourn_base::clock::{Millis, start_of_day};
use sojourn_base::config::SignupPolicy;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::decide::EndUserSessions;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{NewUser, ProviderAccount, UserChange};

use super::Providers;
use super::groups::{ClaimedGroups, groups_from};
use super::profile::{EmailVerification, ProviderProfile};
use super::sign_in::{ProviderOutcome, VerifiedAnswer};
use crate::User;
use crate::account_changes::invitations::accept::AddressConfirmation;
use crate::audit::security_log::event::Event;
use crate::authentication::signin::provider::IdentifiedUser;
use crate::email::outbox::{MailDetail, MailKind};
use crate::local::uuid_v7::new_uuid;
use crate::permission::is_privileged;
use crate::users::user_store::replaceable::{is_replaceable, replace_user};

impl Providers {
    /// Signs in the user whom a provider has identified.
    pub(super) async fn sign_in_by_answer(
        &self,
        answer: VerifiedAnswer<'_>,
        next: String,
    ) -> Result<ProviderOutcome> {
        let account = match self.find_linked_account(&answer.profile).await? {
            Some(account) => account,
            None => match self.find_or_create_user(&answer).await? {
                Ok(user) => new_provider_account(&answer, user, self.log.now()),
                Err(outcome) => return Ok(outcome),
            },
        };
        self.update_linked_user(&account, &answer).await?;
        let VerifiedAnswer {
            provider,
            profile,
            tokens,
            proved_at,
            unused,
            refund,
            browser,
        } = answer;
        let held_tokens = self
            .provider_tokens
            .hold_tokens(provider, tokens, &account.user)
            .await;
        let ProviderProfile {
            issuer, subject, ..
        } = profile;
        let user = IdentifiedUser {
            user: account.user,
            issuer,
            subject,
            proved_at,
            unused,
            refund,
            held_tokens,
        };
        Ok(ProviderOutcome::SignedIn(
            self.sign_in.sign_in_identified_user(user, browser).await?,
            next,
        ))
    }

    pub(super) async fn find_linked_account(
        &self,
        profile: &ProviderProfile,
    ) -> Result<Option<ProviderAccount>> {
        let issuer = profile.issuer.clone();
        let subject = profile.subject.clone();
        self.users
            .query(move |users| users.provider_account(&issuer, &subject))
            .await
    }

    /// The id of the user for an account that is not linked yet, and links it; or what the visitor
    /// must do first.
    async fn find_or_create_user(
        &self,
        answer: &VerifiedAnswer<'_>,
    ) -> Result<Result<String, ProviderOutcome>> {
        let profile = &answer.profile;
        let ask_for_sign_in = || {
            let token = self.offer_link(answer, "");
            ProviderOutcome::LinkNeedsSignIn {
                email: profile.account.clone(),
                token,
            }
        };
        if profile.verification != EmailVerification::Proved {
            answer.provider.log_unproved_address(&self.security_log);
        }
        if profile.verification == EmailVerification::Missing {
            return Ok(Err(ask_for_sign_in()));
        }
        if let Some(invitation) = self.find_app_invitation(&profile.email).await? {
            if answer.provider.config.trust_email
                && profile.verification == EmailVerification::Proved
            {
                return self
                    .accept_app_invitation(answer, &invitation)
                    .await
                    .map(Ok);
            }
            // an emailed link keeps the account, which a sign-up here would replace
            if self.outbox.is_enabled() {
                return Ok(Err(ask_for_sign_in()));
            }
        }
        let holder = self
            .users
            .find_by_email(profile.email.clone())
            .await?
            .map(|row| row.user.clone());
        match holder {
            // anyone at the provider may have entered this address
            Some(_) if profile.verification == EmailVerification::Named => {
                Ok(Err(ask_for_sign_in()))
            }
            Some(user) if !is_replaceable(&user) => {
                // a stranger may have signed up with an address that was never verified
                let is_safe = user.verified && !is_privileged(&user) && !user.disabled;
                let is_trusted = answer.provider.config.trust_email && is_safe;
                if !is_trusted || self.has_account_at(&user.id, &profile.issuer).await? {
                    return Ok(Err(ask_for_sign_in()));
                }
                self.link_by_address(answer, &user).await?;
                Ok(Ok(user.id.clone()))
            }
            Some(_) | None => {
                if let Some(user) = self.accept_invitation_by_address(answer).await? {
                    return Ok(Ok(user));
                }
                if self.config.load().users.signup != SignupPolicy::Open {
                    return Ok(Err(ProviderOutcome::SignUpClosed));
                }
                self.create_linked_user(answer).await.map(Ok)
            }
        }
    }

    /// Whether the user has connected an account at this issuer. If another one there has their
    /// address, it got the address later.
    async fn has_account_at(&self, user: &str, issuer: &str) -> Result<bool> {
        Ok(self
            .users
            .provider_accounts_of(user)
            .await?
            .iter()
            .any(|account| account.issuer == issuer))
    }

    /// Links an account at the company's own issuer to the user with its address.
    async fn link_by_address(&self, answer: &VerifiedAnswer<'_>, user: &User) -> Result<()> {
        let change = link_change(answer, &user.id, self.log.now());
        let event = Event::ProviderLinked {
            user: &user.id,
            provider: &answer.provider.config.name,
            address: answer.browser.client.address,
        };
        self.users.apply_user_change(change, None, event).await?;
        self.outbox
            .queue_notice(
                MailKind::FactorAdded,
                user,
                vec![MailDetail::ProviderConnected],
            )
            .await;
        Ok(())
    }

    /// Creates a user with the address of the answer. If it is proved, a user whom the owner of the
    /// address may replace is deleted.
    async fn create_linked_user(&self, answer: &VerifiedAnswer<'_>) -> Result<String> {
        let profile = &answer.profile;
        let client = answer.browser.client;
        self.rate_limits.consume_sign_up_attempt(client).await?;
        let is_proved = profile.verification == EmailVerification::Proved;
        let user = self.new_user(profile);
        let id = user.id.clone();
        let account = Framed(new_provider_account(answer, id.clone(), self.log.now()));
        let mut change = UserChange::AddLinkedUser {
            user: Framed(user),
            account,
        };
        let mut end = None;
        // an admin may have approved the user meanwhile, who then stays
        if is_proved && let Some(old) = self.users.find_replaceable_holder(&profile.email).await? {
            change = replace_user(&old, change);
            end = Some(EndUserSessions {
                user: old.id.clone(),
                keep: None,
            });
        }
        let event = Event::SignedUp(&id, client.address);
        self.users.apply_user_change(change, end, event).await?;
        Ok(id)
    }

    /// The user that a sign-up with this account at a provider creates.
    pub(super) fn new_user(&self, profile: &ProviderProfile) -> NewUser {
        NewUser {
            id: new_uuid(self.log.now()),
            email: profile.email.clone(),
            profile: profile.person.clone(),
            password_hash: String::new(),
            created_at: self.log.now(),
            admin: false,
            approved: self.config.load().users.auto_approve,
            verified: profile.verification == EmailVerification::Proved,
        }
    }

    /// Records the day of the sign-in, and takes over the groups and a later verification of the
    /// email address. Most sign-ins change nothing.
    async fn update_linked_user(
        &self,
        account: &ProviderAccount,
        answer: &VerifiedAnswer<'_>,
    ) -> Result<()> {
        let provider = &answer.provider.config.name;
        let profile = &answer.profile;
        let user = self.users.load(account.user.clone()).await?;
        let mut changes = Vec::new();
        if self
            .config
            .load()
            .providers
            .find(&account.provider)
            .is_none()
            && !user.disabled
        {
            changes.extend(rename_provider(account, provider));
        }
        let today = start_of_day(self.log.now());
        // groups lapse some time after the recorded day. If a sign-in that does not name them
        // counted, a user could keep them forever by joining too many.
        let has_unconfirmed_groups = matches!(profile.groups, ClaimedGroups::Unknown(_))
            && !groups_from(provider, &user).is_empty();
        let is_outdated = account.last_used != Some(today) || account.email != profile.account;
        if is_outdated && !has_unconfirmed_groups {
            changes.push(UserChange::TouchProvider {
                issuer: profile.issuer.clone(),
                subject: profile.subject.clone(),
                day: today,
                email: profile.account.clone(),
            });
        }
        changes.extend(self.take_over_groups(provider, &user, &profile.groups));
        let proves_address = answer.provider.config.trust_email
            && profile.verification == EmailVerification::Proved
            && profile.email == user.email;
        let event = Event::UpdatedByProvider(&user.id);
        if proves_address && !user.verified && !user.disabled {
            changes.push(UserChange::SetEmail {
                user: user.id.clone(),
                email: profile.email.clone(),
            });
            let confirmation = AddressConfirmation {
                user: &user,
                email: &user.email,
                conditions: Vec::new(),
                change: UserChange::Together(changes),
                end: None,
                event,
            };
            return self.invitations.confirm_address(confirmation).await;
        }
        if changes.is_empty() {
            return Ok(());
        }
        self.users
            .apply_user_change(UserChange::Together(changes), None, event)
            .await
    }
}

/// Moves an account to the provider that the settings call `name` now. The groups under the earlier
/// name would stay.
fn rename_provider(account: &ProviderAccount, name: &str) -> [UserChange; 2] {
    let renamed = Framed(ProviderAccount {
        provider: name.to_owned(),
        ..account.clone()
    });
    [
        UserChange::LinkProvider {
            account: renamed,
            max: limits::openid::PROVIDER_ACCOUNTS_PER_USER_MAX,
        },
        UserChange::SetProviderGroups {
            user: account.user.clone(),
            provider: account.provider.clone(),
            groups: Vec::new(),
            max: 0,
        },
    ]
}

/// The change that connects the account of an answer with this user.
pub(super) fn link_change(answer: &VerifiedAnswer<'_>, user: &str, now: Millis) -> UserChange {
    UserChange::LinkProvider {
        account: Framed(new_provider_account(answer, user.to_owned(), now)),
        max: limits::openid::PROVIDER_ACCOUNTS_PER_USER_MAX,
    }
}

/// The link between a user and the account that a provider has just identified.
fn new_provider_account(answer: &VerifiedAnswer<'_>, user: String, now: Millis) -> ProviderAccount {
    let profile = &answer.profile;
    ProviderAccount {
        provider: answer.provider.config.name.clone(),
        issuer: profile.issuer.clone(),
        subject: profile.subject.clone(),
        user,
        email: profile.account.clone(),
        linked_at: now,
        last_used: Some(start_of_day(now)),
    }
}
