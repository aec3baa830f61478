//! Search: finds, sorts and counts people in the `directory`, and reads the rows of one page.

use std::cmp::Ordering;
use std::sync::Arc;

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::state::{Factor, UserRow, UserSummary};

use super::{AccountSearchResult, Administration};
use crate::actor::Actor;
use crate::permission::Permission;
use crate::users::email_address::normalize_email;
use crate::users::index::People;
use crate::users::index::filter::{PeopleFilter, PeopleView};
use crate::users::index::folding::SearchWords;
use crate::users::index::pasted::{ListedPerson, find_people_by_name, match_names};
use crate::users::index::person::{Person, can_sign_in};
use crate::users::username::normalize_username;
use crate::{AccountView, FactorType};

/// Which people an admin wants to see, and in which order.
#[derive(Debug, Clone, Default)]
pub struct PeopleSearch {
    /// An id, or words that are all parts of a person's name, email address, groups, or present or
    /// former user name.
    pub text: String,
    pub filter: PeopleFilter,
    pub order: PeopleOrder,
    /// Leaves out this email address and all before it.
    pub after: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PeopleOrder {
    #[default]
    Name,
    Email,
    /// The latest sign-in first.
    LastSignIn,
    Newest,
    Oldest,
}

/// One page of a search.
#[derive(Debug)]
pub struct FoundPeople {
    pub people: Vec<PersonView>,
    /// The matches on all pages.
    pub count: u64,
}

/// An account in a list of people.
#[derive(Debug, Clone)]
pub struct PersonView {
    pub account: AccountView,
    /// A passkey if there is one, otherwise an authenticator app.
    pub second_factor: Option<FactorType>,
    pub can_sign_in: bool,
    /// Whether the user cannot sign in yet, and was emailed an invitation that is still valid.
    pub is_invited: bool,
    /// The start of the day, UTC.
    pub last_sign_in: Option<Millis>,
}

/// How many people each [`PeopleView`] has, and what else an overview needs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct PeopleCounts {
    pub all: u64,
    pub waiting: u64,
    /// When the person who has waited longest signed up.
    pub waiting_since: Option<Millis>,
    pub no_factor: u64,
    pub cannot_sign_in: u64,
    pub away: u64,
    pub expiring: u64,
    pub disabled: u64,
    /// Admins, support and auditors.
    pub admins: u64,
    /// The list `view=no-factor&role=any`.
    pub admins_without_factor: u64,
    /// When the oldest account of an admin was created.
    pub oldest_admin_at: Option<Millis>,
    pub new_this_week: u64,
}

impl Administration {
    /// Up to `limit` people who match, after the first `skip`.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn find_people<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        search: PeopleSearch,
        skip: usize,
        limit: usize,
    ) -> Result<FoundPeople> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        let now = self.log.to_date(self.log.now());
        let found = self.user_index.read(move |people| {
            let matches = search.find_in(people, now);
            (
                matches.len() as u64,
                select_page(matches, search.order, skip, limit),
            )
        });
        let (count, ids) = found.await?;
        let people = self.view_people(ids).await?;
        Ok(FoundPeople { people, count })
    }

    /// The people with these ids who still have an account.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn show_people<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        ids: Vec<String>,
    ) -> Result<Vec<PersonView>> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        self.view_people(ids).await
    }

    /// Up to `limit` accounts that the filter selects, sorted by email address, starting after `after`.
    /// Programs act on what they find, so `part` is looked for only in email addresses and user names.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn search_accounts<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        filter: PeopleFilter,
        part: &str,
        after: &str,
        limit: u32,
    ) -> Result<AccountSearchResult> {
        actor
            .into()
            .require(permission_for(&filter), self.log.now())?;
        let part = part.trim().to_lowercase();
        let after = after.to_owned();
        if filter.selects_everyone() {
            let rows = self
                .users
                .query(move |users| users.search(&part, &after, limit + 1));
            return self.to_search_result(rows.await?, limit).await;
        }
        let now = self.log.to_date(self.log.now());
        let ids = self.user_index.read(move |people| {
            let matches = people.iter_after(&after).filter(|(_, person)| {
                filter.selects(person, now)
                    && (person.email.contains(&part)
                        || person.usernames().any(|name| name.contains(&part)))
            });
            let page = matches.take(limit as usize + 1);
            page.map(|(id, _)| id.clone()).collect::<Vec<String>>()
        });
        let mut ids = ids.await?;
        let has_more = ids.len() > limit as usize;
        ids.truncate(limit as usize);
        let rows = self.users.query(move |users| {
            let mut rows: Vec<UserRow> = Vec::new();
            for id in &ids {
                rows.extend(users.peek(id)?.map(Arc::unwrap_or_clone));
            }
            Ok(rows)
        });
        let rows: Vec<UserRow> = rows.await?;
        let users = self.view_accounts(&rows).await?;
        let next_after = users.last().filter(|_| has_more).map(|it| it.email.clone());
        Ok(AccountSearchResult { users, next_after })
    }

    /// # Errors
    /// As for [`Actor::require`].
    pub async fn count_people<'a>(&self, actor: impl Into<Actor<'a>>) -> Result<PeopleCounts> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        let now = self.log.to_date(self.log.now());
        self.user_index.read(move |people| count(people, now)).await
    }

    /// Whom each entry of a pasted list names; see [`crate::split_pasted_list`].
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn find_listed_people<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        entries: Vec<String>,
    ) -> Result<Vec<(String, ListedPerson)>> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        let by_login = self.users.query(move |users| {
            let mut found = Vec::new();
            let mut names = Vec::new();
            for entry in entries {
                let row = match (normalize_email(&entry), normalize_username(&entry)) {
                    (Ok(email), _) => users.by_email(&email)?,
                    (_, Ok(name)) => users.by_username(&name)?,
                    _ => None,
                };
                match row.or(users.peek(&entry)?).map(|row| row.user.id.clone()) {
                    Some(id) => found.push((entry, ListedPerson::Found { id })),
                    None => names.push(entry),
                }
            }
            Ok((found, names))
        });
        let (mut found, names) = by_login.await?;
        let all = self.user_index.read(move |people| {
            let matches = match_names(people, &names);
            found.extend(names.into_iter().zip(matches));
            found
        });
        all.await
    }

    /// For each name, whether an approved and enabled account has it.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn find_known_names<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        names: Vec<String>,
    ) -> Result<Vec<bool>> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        let known = self.user_index.read(move |people| {
            let same_name = find_people_by_name(people, &names);
            same_name.iter().map(|found| !found.is_empty()).collect()
        });
        known.await
    }

    async fn view_people(&self, ids: Vec<String>) -> Result<Vec<PersonView>> {
        let summaries = self.users.query(move |users| {
            let summaries = ids.iter().filter_map(|id| users.summary_of(id).transpose());
            summaries.collect::<std::io::Result<Vec<UserSummary>>>()
        });
        let summaries = summaries.await?;
        let rows: Vec<UserRow> = summaries.iter().map(|it| it.row.clone()).collect();
        let accounts = self.view_accounts(&rows).await?.into_iter();
        let view = |(account, summary): (AccountView, &UserSummary)| PersonView {
            is_invited: !can_sign_in(summary)
                && self
                    .invitations
                    .is_welcome_mailed(&account.id, &account.email),
            account,
            second_factor: best_factor(&summary.factors),
            can_sign_in: can_sign_in(summary),
            last_sign_in: summary.last_sign_in,
        };
        Ok(accounts.zip(&summaries).map(view).collect())
    }
}

/// A filter by factors or sign-ins reveals them.
fn permission_for(filter: &PeopleFilter) -> Permission {
    let reveals_sign_ins = match filter.view {
        PeopleView::NoFactor | PeopleView::CannotSignIn | PeopleView::Away => true,
        PeopleView::All
        | PeopleView::Waiting
        | PeopleView::Expiring
        | PeopleView::Disabled
        | PeopleView::Admins
        | PeopleView::New => filter.no_sign_in_since.is_some(),
    };
    if reveals_sign_ins {
        Permission::ReadPeople
    } else {
        Permission::LookUp
    }
}

fn best_factor(factors: &[Factor]) -> Option<FactorType> {
    let devices = factors.iter().filter(|it| it.is_confirmed_device());
    let has_passkey = devices.map(|it| it.credential_id().is_some()).max()?;
    Some(if has_passkey {
        FactorType::Passkey
    } else {
        FactorType::Totp
    })
}

impl PeopleSearch {
    fn find_in<'a>(&self, people: &'a People, now: Millis) -> Vec<(&'a String, &'a Person)> {
        let text = self.text.trim();
        let words = SearchWords::new(text);
        let matches = people.iter().filter(|(id, person)| {
            self.filter.selects(person, now)
                && (self.after.is_empty() || person.email > self.after)
                && (words.are_in_folded(&person.words) || *id == text)
        });
        matches.collect()
    }
}

impl PeopleOrder {
    fn compare(self, one: &Person, other: &Person) -> Ordering {
        let order = match self {
            Self::Name => one.sort_key.cmp(&other.sort_key),
            Self::Email => Ordering::Equal,
            Self::LastSignIn => other.last_sign_in.cmp(&one.last_sign_in),
            Self::Newest => other.created_at.cmp(&one.created_at),
            Self::Oldest => one.created_at.cmp(&other.created_at),
        };
        order.then_with(|| one.email.cmp(&other.email))
    }
}

/// The ids on one page. Only that page is sorted, so a late page costs no more than the first.
fn select_page(
    mut matches: Vec<(&String, &Person)>,
    order: PeopleOrder,
    skip: usize,
    limit: usize,
) -> Vec<String> {
    let compare =
        |one: &(&String, &Person), other: &(&String, &Person)| order.compare(one.1, other.1);
    if skip >= matches.len() || limit == 0 {
        return Vec::new();
    }
    matches.select_nth_unstable_by(skip, compare);
    let mut page = &mut matches[skip..];
    if limit < page.len() {
        page = page.select_nth_unstable_by(limit, compare).0;
    }
    page.sort_unstable_by(compare);
    page.iter().map(|(id, _)| (*id).clone()).collect()
}

fn count(people: &People, now: Millis) -> PeopleCounts {
    let mut counts = PeopleCounts::default();
    for (_, person) in people.iter() {
        let is_in = |view: PeopleView| u64::from(view.selects(person, now));
        counts.all += 1;
        counts.no_factor += is_in(PeopleView::NoFactor);
        counts.cannot_sign_in += is_in(PeopleView::CannotSignIn);
        counts.away += is_in(PeopleView::Away);
        counts.expiring += is_in(PeopleView::Expiring);
        counts.disabled += is_in(PeopleView::Disabled);
        counts.admins += is_in(PeopleView::Admins);
        counts.admins_without_factor += is_in(PeopleView::Admins) & is_in(PeopleView::NoFactor);
        counts.new_this_week += is_in(PeopleView::New);
        if person.is_admin {
            let oldest = counts.oldest_admin_at.unwrap_or(Millis::MAX);
            counts.oldest_admin_at = Some(oldest.min(person.created_at));
        }
        if PeopleView::Waiting.selects(person, now) {
            counts.waiting += 1;
            let since = counts.waiting_since.unwrap_or(Millis::MAX);
            counts.waiting_since = Some(since.min(person.created_at));
        }
    }
    counts
}
