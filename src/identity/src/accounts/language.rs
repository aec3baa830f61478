//! Language: the language of an account, which its emails have and apps get as `locale`.
//!
//! The user's own choice also applies to pages. An admin, an import or an invitation can name a
//! language too, and otherwise the first sign-in guesses one (`user_store/language`). These two
//! leave pages to the browser.

use sojourn_base::error::{Error, Result};
use sojourn_base::locale::Locale;
use sojourn_store::state::{LanguageEdit, UserEdit, format};

use super::Accounts;
use super::edit::edit_change;
use crate::Visitor;
use crate::actor::Actor;
use crate::security_log::event::{AccountChange, Event};
use crate::user_store::changes::check_user_outcome;

/// The language that an operator or an admin has entered, by its tag or its name; `None` for an
/// empty text.
///
/// # Errors
/// `Invalid` if there is no such language.
pub fn parse_language(text: &str) -> Result<Option<Locale>> {
    match Locale::from_tag_or_name(text) {
        None if !text.trim().is_empty() => Err(Error::Invalid {
            field: "language",
            message: format!("the language must be one of {}", Locale::TAGS.join(", ")).into(),
        }),
        locale => Ok(locale),
    }
}

/// An operator's or an admin's edit with the tag in its stored spelling. They cannot choose for the
/// user.
pub(super) fn normalize_language(edit: &LanguageEdit) -> Result<LanguageEdit> {
    parse_language(edit.tag()).map(set_language)
}

fn set_language(locale: Option<Locale>) -> LanguageEdit {
    LanguageEdit::Set(locale.map_or("", Locale::tag).to_owned())
}

impl Accounts {
    /// Stores the visitor's choice of a language. Returns `false` until the cluster was upgraded.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Unavailable`, `OutcomeUnknown`.
    pub async fn choose_language(&self, visitor: &Visitor, locale: Locale) -> Result<bool> {
        let edit = LanguageEdit::Choose(locale.tag().to_owned());
        let is_supported = self.log.format() >= format::LANGUAGES;
        self.edit_own_language(visitor, edit).await?;
        Ok(is_supported)
    }

    /// Withdraws the visitor's choice. Emails then have the language of their browser.
    ///
    /// # Errors
    /// As for [`Accounts::choose_language`].
    pub async fn follow_browser_language(
        &self,
        visitor: &Visitor,
        of_browser: Option<Locale>,
    ) -> Result<()> {
        self.edit_own_language(visitor, set_language(of_browser))
            .await
    }

    async fn edit_own_language(&self, visitor: &Visitor, language: LanguageEdit) -> Result<()> {
        let (user, _) = visitor.require_account_cookie()?;
        let edit = UserEdit {
            language: Some(language),
            ..UserEdit::default()
        };
        if self.log.format() < format::LANGUAGES || edit.apply((**user).clone()) == **user {
            return Ok(());
        }
        let change = edit_change(&user.id, edit);
        let event = Event::AccountChanged(Actor::User(user), &user.id, AccountChange::Edit);
        check_user_outcome(
            self.users
                .change_user_if_signed_in(visitor, change, None, event)
                .await?,
        )
    }
}
