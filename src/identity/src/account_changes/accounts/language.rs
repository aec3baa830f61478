//! Language: the language of an account, which its emails have and apps get as `locale`.
//!
//! The user's own choice also applies to pages. An admin, an import or an invitation can name a
//! language too, and otherwise the first sign-in guesses one (`user_store/language`). These two
//! leave pages to the browser.

use sojourn_base::error::Result;
use sojourn_base::locale::Locale;
use sojourn_store::state::{LanguageEdit, UserEdit};

use super::Accounts;
use super::edit::edit_change;
use super::language_tag::set_language;
use crate::Visitor;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::users::user_store::changes::check_user_outcome;

impl Accounts {
    /// Stores the visitor's choice of a language.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Unavailable`, `OutcomeUnknown`.
    pub async fn choose_language(&self, visitor: &Visitor, locale: Locale) -> Result<()> {
        let edit = LanguageEdit::Choose(locale.tag().to_owned());
        self.edit_own_language(visitor, edit).await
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
        if edit.apply((**user).clone()) == **user {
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
