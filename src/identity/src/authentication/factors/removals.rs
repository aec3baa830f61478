//! Removals: tells users which of their credentials a change has removed.
//!
//! It compares the account before and after the change, so the email cannot differ from what
//! happened.

use sojourn_base::error::Result;
use sojourn_store::state::{Factor, FactorKind};

use super::Factors;
use crate::User;
use crate::email::outbox::{MailDetail, MailKind};

/// What gives access to an account besides its password, at one moment.
pub(crate) struct Credentials {
    factors: Vec<Factor>,
    provider_accounts: usize,
    tokens: usize,
    has_second_step: bool,
}

impl Credentials {
    fn has_recovery_codes(&self) -> bool {
        self.factors.iter().any(Factor::is_recovery_codes)
    }

    /// What these have and the later ones lack.
    fn compare_with(&self, later: &Self) -> Vec<MailDetail> {
        let is_gone = |old: &&Factor| later.factors.iter().all(|kept| kept.id != old.id);
        let gone = || self.factors.iter().filter(is_gone);
        let passkeys = gone().filter_map(Factor::credential_id).count();
        let lost_app = gone().any(|factor| matches!(factor.kind, FactorKind::Totp { .. }));
        let lost_codes = self.has_recovery_codes() && !later.has_recovery_codes();
        let accounts = self
            .provider_accounts
            .saturating_sub(later.provider_accounts);
        let lost_second_step = self.has_second_step && !later.has_second_step;
        let details = [
            (passkeys > 0).then_some(MailDetail::PasskeysRemoved(passkeys)),
            lost_app.then_some(MailDetail::AppRemoved),
            lost_codes.then_some(MailDetail::RecoveryCodesRemoved),
            (accounts > 0).then_some(MailDetail::ProvidersDisconnected(accounts)),
            (later.tokens < self.tokens).then_some(MailDetail::TokensRevoked),
            lost_second_step.then_some(MailDetail::SecondStepOff),
        ];
        details.into_iter().flatten().collect()
    }
}

impl Factors {
    pub(crate) async fn read_credentials(&self, user: &User) -> Result<Credentials> {
        let factors = self.users.factors_of(&user.id).await?;
        let id = user.id.clone();
        let tokens = self.users.query(move |users| users.tokens_of(&id)).await?;
        Ok(Credentials {
            tokens: tokens.len(),
            provider_accounts: self.users.provider_accounts_of(&user.id).await?.len(),
            has_second_step: self.second_step(user, &factors).is_demanded(),
            factors,
        })
    }

    /// What the user has lost since `before`. A failure is only logged, because the change is done.
    pub(super) async fn list_removals(&self, user: &User, before: &Credentials) -> Vec<MailDetail> {
        match self.read_credentials(user).await {
            Ok(after) => before.compare_with(&after),
            Err(error) => {
                tracing::warn!(user = user.id, %error, "could not list the removed credentials for an email");
                Vec::new()
            }
        }
    }

    /// Queues a notice that also names what the user has lost since `before`.
    pub(crate) async fn report_removals(&self, kind: MailKind, user: &User, before: &Credentials) {
        let details = self.list_removals(user, before).await;
        self.outbox.queue_notice(kind, user, details).await;
    }

    /// Queues a notice of what the user has lost since `before`, unless that is nothing.
    pub(crate) async fn report_only_removals(&self, user: &User, before: &Credentials) {
        let details = self.list_removals(user, before).await;
        if !details.is_empty() {
            self.outbox
                .queue_notice(MailKind::FactorRemoved, user, details)
                .await;
        }
    }
}
