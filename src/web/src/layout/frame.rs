//! Frame: what surrounds the content of every page: branding, navigation, and the user. The title
//! and the current link of the navigation stand in the page's template.

use std::sync::Arc;

use serde::Serialize;
use sojourn_base::config::SignupPolicy;
use sojourn_identity::{User, is_privileged};
use sojourn_languages::Language;

use super::app_link::AppLink;
use super::assets;
use super::branding::PageBrand;
use crate::WebSettings;
use crate::language::switch::LanguageSwitch;

/// What the base template reads as `frame`.
#[derive(Debug, Clone, Serialize)]
pub struct PageFrame {
    brand: Arc<PageBrand>,
    /// The tag of the reader's language.
    lang: &'static str,
    /// The direction in which it is written.
    dir: &'static str,
    switch: Option<LanguageSwitch>,
    /// The versioned address of the script.
    script: &'static str,
    /// Whether `/` shows the demo, and `/home` is the page after signing in.
    has_demo_at_start: bool,
    /// The signed-in user, who gets the navigation.
    user: Option<PageUser>,
    /// Whether sign-up is open.
    sign_up: bool,
    pub(super) app_link: Option<AppLink>,
    pub(super) hides_tokens: bool,
    /// Whether "Stay signed in" is checked.
    pub(super) remember: bool,
}

/// The signed-in user as pages show them.
#[derive(Debug, Clone, Serialize)]
struct PageUser {
    /// First and last name, or the e-mail address if there is no name.
    name: String,
    email: String,
    admin: bool,
    /// Whether the user is an admin or has another role.
    has_role: bool,
    /// Whether the account waits for approval.
    waits: bool,
}

impl PageFrame {
    /// The frame of a page that exists only in English, and so has no language switch.
    pub fn in_english(settings: &WebSettings, user: &User) -> Self {
        Self::new(settings, Some(user), Language::english(), None)
    }

    /// The frame for this user, or for a guest.
    pub(super) fn new(
        settings: &WebSettings,
        user: Option<&User>,
        language: &Language,
        switch: Option<LanguageSwitch>,
    ) -> Self {
        Self {
            brand: settings.branding.page.clone(),
            lang: language.tag,
            dir: language.direction(),
            switch,
            script: assets::script_href(),
            has_demo_at_start: settings.has_demo_at_start,
            user: user.map(PageUser::of),
            sign_up: settings.signup_policy == SignupPolicy::Open,
            app_link: None,
            hides_tokens: false,
            remember: false,
        }
    }
}

impl PageUser {
    fn of(user: &User) -> Self {
        let name = user.profile.full_name();
        let name = if name.is_empty() {
            user.email.clone()
        } else {
            name
        };
        Self {
            name,
            has_role: is_privileged(user),
            email: user.email.clone(),
            admin: user.admin,
            waits: !user.approved,
        }
    }
}
