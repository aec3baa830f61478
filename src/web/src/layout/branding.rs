//! Branding: what all pages show of the operator, prepared once for each change of the settings:
//! name, logo, colours and links.

use std::sync::Arc;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde::Serialize;
use sojourn_base::config::{AccentShades, BrandingConfig, Color, Theme};
use sojourn_base::text::{Text, text};

use super::assets::{self, Asset};

/// The colours in the icon that the accent replaces.
const ICON_COLORS: [&str; 2] = ["#1f5a86", "#ffffff"];

/// Characters of an address that have a meaning in a `mailto:` URL.
const MAILTO: &AsciiSet = &CONTROLS.add(b'%').add(b'?').add(b'&').add(b'#');

/// The operator's branding, and the files that show it.
#[derive(Debug)]
pub struct Branding {
    /// What templates read as `frame.brand`.
    pub(crate) page: Arc<PageBrand>,
    /// The CSS rules that set the accent; empty for the default one.
    pub(crate) accent_rules: String,
    pub(super) stylesheet: Asset,
    pub(super) icon: Asset,
    pub(super) logo: Option<Asset>,
    pub(super) logo_dark: Option<Asset>,
}

/// The branding as templates read it. The addresses of files contain their version.
#[derive(Debug, Serialize)]
pub struct PageBrand {
    name: String,
    style: String,
    icon: String,
    logo: Option<String>,
    logo_dark: Option<String>,
    support: Option<SupportLink>,
    privacy: Option<String>,
    terms: Option<String>,
}

#[derive(Debug, Serialize)]
struct SupportLink {
    href: String,
    label: Text,
}

impl Branding {
    /// Prepares the branding. Without a readable logo, pages show the name; `config` has warned of
    /// it.
    pub fn new(config: &BrandingConfig) -> Self {
        let logo = config.logo.as_ref().and_then(Asset::of_logo);
        let logo_dark = config
            .logo_dark
            .as_ref()
            .filter(|_| logo.is_some())
            .and_then(Asset::of_logo);
        let stylesheet = match config.accent {
            None => Asset::new("text/css; charset=utf-8", assets::STYLESHEET),
            Some(accent) => Asset::new("text/css; charset=utf-8", color_stylesheet(accent)),
        };
        let icon = Asset::new(
            "image/svg+xml",
            config
                .accent
                .map_or_else(|| assets::FAVICON.to_owned(), color_icon),
        );
        let page = PageBrand {
            name: config.name.clone(),
            style: stylesheet.href("/style.css"),
            icon: icon.href("/favicon.svg"),
            logo: logo.as_ref().map(|logo| logo.href("/assets/logo")),
            logo_dark: logo_dark
                .as_ref()
                .map(|logo| logo.href("/assets/logo-dark")),
            support: config.support.as_deref().map(SupportLink::of),
            privacy: config.privacy.clone(),
            terms: config.terms.clone(),
        };
        Self {
            page: Arc::new(page),
            accent_rules: config.accent.map(accent_rules).unwrap_or_default(),
            stylesheet,
            icon,
            logo,
            logo_dark,
        }
    }

    /// The addresses of the logos for light and for dark pages.
    pub fn logo_hrefs(&self) -> [Option<&str>; 2] {
        [self.page.logo.as_deref(), self.page.logo_dark.as_deref()]
    }

    /// The operator's name.
    pub fn name(&self) -> &str {
        &self.page.name
    }
}

impl SupportLink {
    /// The link to an e-mail address or a URL.
    fn of(contact: &str) -> Self {
        if contact.contains("//") {
            return Self {
                href: contact.to_owned(),
                label: text!("common-get-help"),
            };
        }
        Self {
            href: format!("mailto:{}", utf8_percent_encode(contact, MAILTO)),
            label: contact.to_owned().into(),
        }
    }
}

/// The style sheet with another accent.
fn color_stylesheet(accent: Color) -> String {
    format!("{}\n{}", assets::STYLESHEET, accent_rules(accent))
}

fn accent_rules(accent: Color) -> String {
    let [light, dark] = Theme::ALL.map(|theme| {
        let AccentShades { fill, hover, on_fill, link } = accent.shades(theme);
        format!(":root {{ --accent: {fill}; --accent-deep: {hover}; --on-accent: {on_fill}; --link: {link}; }}")
    });
    format!("{light}\n@media (prefers-color-scheme: dark) {{ {dark} }}\n")
}

/// The icon with another accent. Browsers show it on light and dark backgrounds.
fn color_icon(accent: Color) -> String {
    let AccentShades { fill, on_fill, .. } = accent.shades(Theme::Light);
    let [fill_before, on_fill_before] = ICON_COLORS;
    assets::FAVICON
        .replace(on_fill_before, &on_fill.to_string())
        .replace(fill_before, &fill.to_string())
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::{Config, SettingsFile, SettingsSources};
    use sojourn_languages::Language;

    use super::*;
    use crate::WebSettings;
    use crate::layout::error_page::ErrorPage;
    use crate::layout::render_page;

    fn config(settings: &[(&'static str, &str)]) -> BrandingConfig {
        let flags = settings
            .iter()
            .map(|(key, value)| {
                (
                    sojourn_base::config::Setting::find(key).expect("find the setting"),
                    (*value).to_owned(),
                    "test",
                )
            })
            .collect();
        let file = SettingsFile::Optional("/nonexistent".into());
        let sources = SettingsSources {
            file,
            environment: Vec::new(),
            flags,
        };
        Config::load(&sources).expect("load the settings").branding
    }

    #[test]
    fn stylesheet_has_the_backgrounds_of_both_themes() {
        let (light, dark) = assets::STYLESHEET
            .split_once("prefers-color-scheme: dark")
            .expect("find the colours of the dark theme");
        for (theme, css) in [(Theme::Light, light), (Theme::Dark, dark)] {
            let [card, sunk] = theme.backgrounds();
            let colors = [format!("--card: {card};"), format!("--sunk: {sunk};")];
            assert!(colors.iter().all(|color| css.contains(color)), "{theme:?}");
        }
    }

    #[test]
    fn accent_colors_stylesheet_and_icon() {
        let plain = config(&[]);
        let branded = config(&[("branding.accent", "#c4122f")]);
        let accent = branded.accent.expect("read the accent");
        assert!(
            color_stylesheet(accent)
                .contains("--accent: #c4122f; --accent-deep: #9c0e25; --on-accent: #ffffff;")
        );
        let icon = color_icon(accent);
        assert!(
            icon.contains("#c4122f") && !icon.contains(ICON_COLORS[0]),
            "{icon}"
        );
        let [plain, branded] = [plain, branded].map(|config| Branding::new(&config));
        assert_ne!(
            plain.page.style, branded.page.style,
            "browsers load the new colours"
        );
    }

    #[test]
    fn help_is_an_address_or_a_page() {
        let link = SupportLink::of("help?me@example.com");
        assert_eq!(
            (&*link.href, &*link.label.to_string()),
            ("mailto:help%3Fme@example.com", "help?me@example.com")
        );
        assert_eq!(
            SupportLink::of("https://example.com/help").href,
            "https://example.com/help"
        );
    }

    #[test]
    fn pages_show_logo_and_links() {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("logo.svg").display().to_string();
        std::fs::write(&path, "<svg/>").expect("write the logo");
        let terms = "https://a.example/terms";
        let settings = [
            ("branding.logo", &*path),
            ("branding.name", "A & B"),
            ("branding.terms", terms),
        ];
        let branding = Arc::new(Branding::new(&config(&settings)));
        let settings = WebSettings {
            branding,
            ..WebSettings::with_public_url("https://id.example.com")
        };
        let page = render_page(
            &ErrorPage::invalid_link(),
            &settings,
            None,
            crate::layout::Reader::in_language(Language::english()),
        )
        .expect("render the page")
        .replace("&#x2f;", "/");
        for part in [
            "src=\"/assets/logo?v=",
            "alt=\"A &amp; B\"",
            " A &amp; B</title>",
            terms,
        ] {
            assert!(page.contains(part), "{part} is not in {page}");
        }
        assert!(
            !page.contains("Privacy") && !page.contains("mailto:"),
            "only what is configured"
        );
    }

    #[test]
    fn missing_logo_leaves_the_name() {
        let settings = [
            ("branding.logo", "/nonexistent/logo.svg"),
            ("branding.name", "Example"),
        ];
        let branding = Branding::new(&config(&settings));
        assert!(branding.page.logo.is_none() && branding.page.name == "Example");
    }
}
