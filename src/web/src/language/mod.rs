//! Language: which one a page has, and the switch that changes it.
//!
//! The first of these that names an offered language wins:
//!
//! 1. the choice of the signed-in account;
//! 2. the choice that was made in this browser, which a cookie holds;
//! 3. the `ui_locales` of the app that the person signs in to (`of_app`);
//! 4. the browser's `Accept-Language`;
//! 5. the language that the account has without a choice;
//! 6. the language of the invitation or account whose link was opened, and last the operator's default.

pub(crate) mod of_app;
pub(crate) mod switch;

use hyper::header;
use sojourn_base::locale::Locale;
use sojourn_identity::User;
use sojourn_languages::Language;

use crate::server::route::pages;
use crate::{Request, Route, WebSettings};

pub(super) fn routes() -> Vec<Route> {
    pages! {
        POST "/language" => switch::switch_language(anyone) from "/";
    }
}

impl Request {
    /// The language of a page for this request. `user` is who is signed in.
    pub fn language(&self, settings: &WebSettings, user: Option<&User>) -> &'static Language {
        self.find_language(settings, user)
            .unwrap_or_else(|| settings.languages.default_language())
    }

    /// The same, but `None` if neither the request nor the account names an offered language.
    pub(crate) fn find_language(
        &self,
        settings: &WebSettings,
        user: Option<&User>,
    ) -> Option<&'static Language> {
        let of_account = user.and_then(|user| settings.languages.find(&user.language));
        of_account
            .filter(|_| user.is_some_and(|user| user.has_chosen_language))
            .or_else(|| self.requested_language(settings))
            .or(of_account)
    }

    /// The language for an account or an email that has none.
    ///
    /// While only one is offered, nothing is stored: it would stay when the operator offers more. An
    /// app's language is never stored, because any website can link to its sign-in with another one.
    pub(crate) fn language_to_store(&self, settings: &WebSettings) -> Option<Locale> {
        let language = self
            .chosen_language(settings)
            .or_else(|| self.browser_language(settings));
        language?.locale.filter(|_| settings.languages.has_choice())
    }

    fn requested_language(&self, settings: &WebSettings) -> Option<&'static Language> {
        self.chosen_language(settings)
            .or_else(|| of_app::find_language(self, settings))
            .or_else(|| self.browser_language(settings))
    }

    /// The language that was chosen in this browser.
    fn chosen_language(&self, settings: &WebSettings) -> Option<&'static Language> {
        settings
            .languages
            .find(self.cookie(settings.language_cookie)?)
    }

    fn browser_language(&self, settings: &WebSettings) -> Option<&'static Language> {
        settings
            .languages
            .negotiate(self.header(header::ACCEPT_LANGUAGE)?)
    }
}
