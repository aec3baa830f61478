//! Lapsed groups: a user who no longer signs in at a provider loses the groups from there.
//!
//! Only a sign-in tells which groups somebody has at a provider. Without this rule, people who left
//! a group there would keep it here as long as they sign in by password, and all would keep the
//! groups of a provider that the settings no longer name. The next sign-in there brings the groups
//! back.
//!
//! The groups last as long as the longest session. Personal tokens and apps with offline access
//! last longer: their owner must sign in at the provider within that time, or they lose the groups,
//! too.

use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::state::{ProviderAccount, UserChange};

use super::Providers;
use crate::User;
use crate::audit::security_log::event::Event;

/// Users that are read at once.
const PAGE_ROWS: u32 = 1_000;

/// What decides whether groups have lapsed.
#[derive(Clone)]
struct Rule {
    /// Accounts that were used since then give their groups.
    used_since: Millis,
    /// The providers in the settings: name and issuer.
    providers: Vec<(String, String)>,
    /// Whether the settings name a directory. Syncs keep its groups current.
    has_directory: bool,
}

impl Rule {
    /// The providers whose groups the user has, but has lost. `accounts` are those of the user.
    fn find_lapsed_providers(&self, user: &User, accounts: &[ProviderAccount]) -> Vec<String> {
        let is_at = |account: &ProviderAccount, name: &str| {
            // an account has the name that its provider had first
            let has_issuer =
                |(other, issuer): &(String, String)| other == name && *issuer == account.issuer;
            account.provider == name || self.providers.iter().any(has_issuer)
        };
        let is_used = |account: &ProviderAccount| {
            account.last_used.max(Some(account.linked_at)) >= Some(self.used_since)
                || self.has_directory && account.is_in_directory()
        };
        let mut names: Vec<&str> = user
            .groups
            .iter()
            .filter_map(|group| Some(group.split_once(':')?.0))
            .collect();
        names.dedup();
        // without an account there, an operator chose a name with a colon
        names.retain(|name| accounts.iter().any(|account| is_at(account, name)));
        names.retain(|name| {
            !accounts
                .iter()
                .any(|account| is_at(account, name) && is_used(account))
        });
        names.into_iter().map(str::to_owned).collect()
    }
}

impl Providers {
    /// Removes the groups of providers from users who have not signed in there for too long.
    ///
    /// # Errors
    /// Those of the log and the database.
    pub async fn end_lapsed_groups(&self) -> Result<()> {
        let mut after = String::new();
        loop {
            let rule = self.lapse_rule();
            let start = after;
            let (lapsed, last) = self
                .users
                .query(move |users| {
                    let rows = users.list(&start, PAGE_ROWS)?;
                    let mut lapsed = Vec::new();
                    for row in rows
                        .iter()
                        .filter(|row| row.user.groups.iter().any(|group| group.contains(':')))
                    {
                        let accounts = users.provider_accounts_of(&row.user.id)?;
                        if !rule.find_lapsed_providers(&row.user, &accounts).is_empty() {
                            lapsed.push(row.user.id.clone());
                        }
                    }
                    Ok((lapsed, rows.last().map(|row| row.user.email.clone())))
                })
                .await?;
            for user in lapsed {
                self.end_lapsed_groups_of(user).await?;
            }
            match last {
                Some(last) => after = last,
                None => return Ok(()),
            }
        }
    }

    /// Looks again at the user, who may have signed in on another node just now.
    async fn end_lapsed_groups_of(&self, id: String) -> Result<()> {
        self.log.refresh().await?;
        // the rule depends on settings, and undoing them would not bring the groups back
        if self.settings_store.stored_settings().record.trial.is_some() {
            return Ok(());
        }
        let accounts = self.users.provider_accounts_of(&id).await?;
        let Some(row) = self.users.find_by_id(id.clone()).await? else {
            return Ok(());
        };
        for provider in self
            .lapse_rule()
            .find_lapsed_providers(&row.user, &accounts)
        {
            let change = UserChange::SetProviderGroups {
                user: id.clone(),
                provider: provider.clone(),
                groups: Vec::new(),
                max: 0,
            };
            let event = Event::ProviderGroupsLapsed {
                user: &id,
                provider: &provider,
            };
            self.users.apply_user_change(change, None, event).await?;
        }
        Ok(())
    }

    fn lapse_rule(&self) -> Rule {
        // no session outlives the groups that its user had when it began at the provider
        let settings = self.config.load();
        let sessions = &settings.sessions;
        let kept = limits::openid::PROVIDER_GROUPS_LIFETIME
            .max(sessions.lifetime)
            .max(sessions.remember);
        // the day of the last sign-in is known, not the hour
        let kept_ms = i64::try_from(kept.as_millis())
            .unwrap_or(i64::MAX)
            .saturating_add(DAY_MS);
        let providers = settings
            .providers
            .iter()
            .map(|it| (it.config.name.clone(), it.config.issuer.clone()));
        Rule {
            used_since: self.log.now().saturating_sub(kept_ms),
            providers: providers.collect(),
            has_directory: settings.ldap.is_some(),
        }
    }
}
