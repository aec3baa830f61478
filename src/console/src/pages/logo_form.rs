//! The field for a logo, which the pages for apps and for branding share.

use serde::Serialize;
use sojourn_base::config::{Setting, ValueKey};
use sojourn_web::WebSettings;

use super::setting_words::describe_field;

/// The field for one logo.
#[derive(Debug, Clone, Serialize)]
pub struct LogoField {
    pub key: ValueKey,
    name: &'static str,
    label: &'static str,
    hint: &'static str,
    /// The URL of the logo, if there is one.
    href: Option<String>,
    is_for_dark: bool,
    /// Whether a refused form had a file here, which the browser does not keep.
    pub is_lost: bool,
}

impl LogoField {
    pub fn new(key: ValueKey, href: Option<String>) -> Self {
        let (label, hint) = describe_field(&key);
        Self {
            is_for_dark: key.setting() == Setting::BrandingLogoDark,
            name: key.field(),
            key,
            label,
            hint,
            href,
            is_lost: false,
        }
    }

    pub fn of_branding(settings: &WebSettings) -> [Self; 2] {
        let [light, dark] = settings.branding.logo_hrefs();
        let field = |setting, href: Option<&str>| {
            Self::new(ValueKey::Setting(setting), href.map(str::to_owned))
        };
        [
            field(Setting::BrandingLogo, light),
            field(Setting::BrandingLogoDark, dark),
        ]
    }
}
