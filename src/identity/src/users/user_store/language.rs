//! Guesses the language of an account that has none, from the browser in which its user signs in.
//!
//! The browser may be someone else's, so a guess never replaces a language. Each node checks that
//! again when it applies the change, in case the user has chosen one meanwhile.

use sojourn_base::limits;
use sojourn_base::locale::Locale;
use sojourn_store::decide::Op;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{LanguageEdit, User, UserChange, UserEdit};

use super::UserStore;

impl UserStore {
    /// Stores the guess. A failure must not fail the sign-in, so it is only logged.
    pub(crate) async fn guess_language(&self, user: &User, locale: Locale) {
        if !user.language.is_empty() {
            return;
        }
        let change = UserChange::Edit {
            user: user.id.clone(),
            edit: Framed(UserEdit {
                language: Some(LanguageEdit::Guess(locale.tag().to_owned())),
                ..UserEdit::default()
            }),
            groups_max: limits::GROUPS_MAX as u32,
        };
        if let Err(error) = self.log.submit(Op::ChangeUser { change, end: None }).await {
            tracing::warn!(user = user.id, %error, "could not store a user's language; the next sign-in tries again");
        }
    }
}
