//! Branding: how pages and mails show the operator: name, logo, colour, and where people get help.
//!
//! Sojourn serves the logo itself, so pages load nothing from other servers. A logo that cannot be
//! read causes a warning, and pages show the name instead: people can still sign in.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hyper::Uri;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest as _, Sha256};

use super::mail;
use crate::config::parse::color::Color;
use crate::config::problem::SettingsProblem;
use crate::text::{Text, text};
use crate::{hex, limits};

#[derive(Debug, Clone)]
pub struct BrandingConfig {
    pub name: String,
    pub logo: Option<LogoSource>,
    /// The logo for dark pages.
    pub logo_dark: Option<LogoSource>,
    /// The colour of buttons and links; `None`: the default.
    pub accent: Option<Color>,
    /// An e-mail address or a URL.
    pub support: Option<String>,
    pub privacy: Option<String>,
    pub terms: Option<String>,
}

/// Where the settings have a logo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogoSource {
    File(PathBuf),
    /// In the cluster.
    Stored(Logo),
}

impl LogoSource {
    /// # Errors
    /// Those of [`Logo::read`].
    pub fn load(&self) -> Result<Logo, SettingsProblem> {
        match self {
            Self::File(path) => Logo::read(path),
            Self::Stored(logo) => Ok(logo.clone()),
        }
    }
}

/// The content of a logo file. In JSON, it is base64.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logo {
    pub content_type: &'static str,
    pub content: Bytes,
}

impl Logo {
    /// Reads a logo file. Its content determines the type, not its name.
    ///
    /// # Errors
    /// The file cannot be read, is too large, or is no image for browsers.
    pub fn read(path: &Path) -> Result<Self, SettingsProblem> {
        let problem = |why: String, hint: &str| {
            let message = format!("the logo {} {why}", path.display());
            SettingsProblem::new(message, format!("{hint}; until then, pages show the name"))
        };
        let mut content = Vec::new();
        let length_max = limits::LOGO_BYTES_MAX;
        File::open(path)
            .and_then(|file| file.take(length_max as u64 + 1).read_to_end(&mut content))
            .map_err(|e| {
                problem(
                    format!("cannot be read: {e}"),
                    "check its path and permissions",
                )
            })?;
        if content.len() > length_max {
            let why = format!("has more than {} KiB", length_max >> 10);
            return Err(problem(why, "save it as SVG, or at most 400 pixels wide"));
        }
        match find_image_type(&content) {
            Some(content_type) => Ok(Self {
                content_type,
                content: content.into(),
            }),
            None => Err(problem(
                "has an unknown format".to_owned(),
                "use an SVG, PNG, WebP or JPEG file",
            )),
        }
    }

    /// A logo that someone has uploaded.
    ///
    /// # Errors
    /// It is too large, or no image for browsers.
    pub fn from_content(content: Bytes) -> Result<Self, Text> {
        let content_type = find_image_type(&content);
        let content_type = content_type.filter(|_| content.len() <= limits::LOGO_BYTES_MAX);
        let refusal = || text!("refusal-logo", size = limits::LOGO_BYTES_MAX >> 10);
        Ok(Self {
            content_type: content_type.ok_or_else(refusal)?,
            content,
        })
    }

    /// Names the content: 128 bits of its digest.
    pub fn id(&self) -> String {
        hex::encode(&Sha256::digest(&self.content)[..16])
    }
}

impl Serialize for Logo {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.content))
    }
}

impl<'de> Deserialize<'de> for Logo {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let content = STANDARD.decode(String::deserialize(deserializer)?);
        Self::from_content(content.map_err(D::Error::custom)?.into()).map_err(D::Error::custom)
    }
}

/// The media type of an image that all browsers show.
fn find_image_type(content: &[u8]) -> Option<&'static str> {
    match content {
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Some("image/png"),
        [0xff, 0xd8, 0xff, ..] => Some("image/jpeg"),
        [
            b'R',
            b'I',
            b'F',
            b'F',
            _,
            _,
            _,
            _,
            b'W',
            b'E',
            b'B',
            b'P',
            ..,
        ] => Some("image/webp"),
        _ => {
            let text = std::str::from_utf8(content)
                .ok()?
                .trim_start_matches('\u{feff}')
                .trim_start();
            (text.starts_with('<') && text.contains("<svg")).then_some("image/svg+xml")
        }
    }
}

/// Parses the operator's name. It appears in headers of mails, so it has no control characters.
pub(crate) fn parse_name(text: &str) -> Result<String, String> {
    if text.trim() != text || text.chars().any(char::is_control) {
        return Err("remove line breaks, and spaces at the ends".into());
    }
    if (1..=limits::BRAND_NAME_CHARS_MAX).contains(&text.chars().count()) {
        Ok(text.to_owned())
    } else {
        Err(String::new())
    }
}

/// Parses an e-mail address or a URL.
pub(crate) fn parse_contact(text: &str) -> Result<String, String> {
    if text.contains('@') && !text.contains("//") {
        return mail::parse_address(text);
    }
    parse_url(text)
}

/// Parses the URL of a page.
pub(crate) fn parse_url(text: &str) -> Result<String, String> {
    let uri: Uri = text.parse().map_err(|_| String::new())?;
    match (uri.scheme_str(), uri.authority()) {
        (Some("https" | "http"), Some(authority)) if !authority.host().is_empty() => {
            Ok(text.to_owned())
        }
        (None, _) if !text.starts_with('/') => Err(format!("write \"https://{text}\"")),
        _ => Err("write the whole URL, with https://".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logo_type_follows_the_content() {
        for (content, content_type) in [
            (&b"\x89PNG\r\n\x1a\n..."[..], Some("image/png")),
            (b"\xff\xd8\xff\xe0", Some("image/jpeg")),
            (b"RIFF\x10\0\0\0WEBPVP8 ", Some("image/webp")),
            (
                b"<svg xmlns=\"http://www.w3.org/2000/svg\"/>",
                Some("image/svg+xml"),
            ),
            (
                b"\xef\xbb\xbf<?xml version=\"1.0\"?>\n<!-- Example -->\n<svg/>",
                Some("image/svg+xml"),
            ),
            (b"<html></html>", None),
            (b"GIF89a", None),
            (b"", None),
        ] {
            assert_eq!(
                find_image_type(content),
                content_type,
                "{}",
                String::from_utf8_lossy(content)
            );
        }
    }

    #[test]
    fn logo_must_exist_and_be_small() {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("logo.svg");
        let problem = |path: &Path| {
            Logo::read(path)
                .expect_err("read an invalid logo")
                .to_string()
        };
        assert!(
            problem(&path).contains("cannot be read")
                && problem(dir.path()).contains("cannot be read")
        );
        let mut content = b"<svg/>".to_vec();
        content.resize(limits::LOGO_BYTES_MAX, b' ');
        std::fs::write(&path, &content).expect("write the logo");
        assert_eq!(Logo::read(&path).expect("read the logo").content, content);
        content.push(b' ');
        std::fs::write(&path, &content).expect("write the logo");
        assert!(problem(&path).contains("has more than 256 KiB"));
    }

    #[test]
    fn names_and_links_are_checked() {
        assert_eq!(
            parse_name("Käserei Müller & Co."),
            Ok("Käserei Müller & Co.".to_owned())
        );
        for invalid in [
            "",
            " Example",
            "Example\r\nBcc: x@example.com",
            &"x".repeat(41),
        ] {
            assert!(parse_name(invalid).is_err(), "{invalid:?}");
        }
        for valid in ["help@example.com", "https://example.com/help?topic=sign-in"] {
            assert_eq!(parse_contact(valid).as_deref(), Ok(valid));
        }
        assert_eq!(
            parse_url("example.com"),
            Err("write \"https://example.com\"".to_owned())
        );
        for invalid in [
            "javascript:alert(1)",
            "mailto:x@example.com",
            "/help",
            "//example.com",
            "https://",
            "a b",
        ] {
            assert!(
                parse_contact(invalid).is_err() && parse_url(invalid).is_err(),
                "{invalid}"
            );
        }
    }
}
