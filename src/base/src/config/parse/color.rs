//! Color: the accent colour of the pages, in shades that people can read.
//!
//! Few colours are easy to see on both light and dark pages. Each theme therefore uses the nearest
//! shade with enough contrast: 3:1 for a button, 4.5:1 for text (WCAG 2.2, 1.4.11 and 1.4.3).

use std::fmt;

/// Contrast of a button with the page around it.
const BUTTON_CONTRAST_MIN: f64 = 3.0;
/// Contrast of text with its background.
const TEXT_CONTRAST_MIN: f64 = 4.5;
/// How much the shades differ that are tried, in percent.
const SHADE_STEP: usize = 4;
/// How much a button changes under the pointer, in percent.
const HOVER_CHANGE: u8 = 20;

const BLACK: Color = Color([0, 0, 0]);
const WHITE: Color = Color([255, 255, 255]);

/// An opaque sRGB colour, displayed as `#1f5a86`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Color([u8; 3]);

/// The two appearances of all pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Theme {
    Light,
    Dark,
}

/// The colours of one theme that derive from the accent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccentShades {
    /// Background of the main button.
    pub fill: Color,
    /// Background of the main button under the pointer.
    pub hover: Color,
    /// Text on the main button.
    pub on_fill: Color,
    /// Links and other coloured text on the page.
    pub link: Color,
}

impl Theme {
    pub const ALL: [Self; 2] = [Self::Light, Self::Dark];

    /// The backgrounds of content in the style sheet: `--card` and `--sunk`. All others have more
    /// contrast.
    pub fn backgrounds(self) -> [Color; 2] {
        match self {
            Self::Light => [WHITE, Color([0xec, 0xee, 0xf1])],
            Self::Dark => [Color([0x1b, 0x1f, 0x25]), Color([0x27, 0x2c, 0x34])],
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Light => "light",
            Self::Dark => "dark",
        }
    }

    /// The colour with the most contrast to its backgrounds.
    fn ink(self) -> Color {
        match self {
            Self::Light => BLACK,
            Self::Dark => WHITE,
        }
    }
}

impl fmt::Display for Color {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

impl Color {
    /// The accent as this theme shows it.
    pub fn shades(self, theme: Theme) -> AccentShades {
        let [card, sunk] = theme.backgrounds();
        let fill = self.reach(BUTTON_CONTRAST_MIN, card, theme.ink());
        // one of the two always has enough contrast
        let (on_fill, away) = if fill.contrast(WHITE) >= TEXT_CONTRAST_MIN {
            (WHITE, BLACK)
        } else {
            (BLACK, WHITE)
        };
        AccentShades {
            fill,
            hover: fill.mix(away, HOVER_CHANGE),
            on_fill,
            link: self.reach(TEXT_CONTRAST_MIN, sunk, theme.ink()),
        }
    }

    /// The contrast ratio of two colours, from 1 to 21 (WCAG 2.2).
    pub fn contrast(self, other: Self) -> f64 {
        let a = self.luminance() + 0.05;
        let b = other.luminance() + 0.05;
        a.max(b) / a.min(b)
    }

    fn luminance(self) -> f64 {
        let [red, green, blue] = self.0.map(|channel| {
            let value = f64::from(channel) / 255.0;
            if value <= 0.04045 {
                value / 12.92
            } else {
                ((value + 0.055) / 1.055).powf(2.4)
            }
        });
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }

    /// The nearest shade towards `ink` with this contrast to `background`.
    fn reach(self, contrast_min: f64, background: Self, ink: Self) -> Self {
        let mut shades = (0..=100)
            .step_by(SHADE_STEP)
            .map(|percent| self.mix(ink, percent));
        shades
            .find(|shade| shade.contrast(background) >= contrast_min)
            .unwrap_or(ink)
    }

    fn mix(self, other: Self, percent: u8) -> Self {
        let percent = u16::from(percent);
        let channel = |at: usize| {
            let mixed =
                (u16::from(self.0[at]) * (100 - percent) + u16::from(other.0[at]) * percent) / 100;
            u8::try_from(mixed).unwrap_or(u8::MAX)
        };
        Self([channel(0), channel(1), channel(2)])
    }
}

/// Parses `#1f5a86` or `#15a`.
///
/// # Errors
/// What to write instead.
pub(crate) fn parse_color(text: &str) -> Result<Color, String> {
    let hint = || "write # and six hexadecimal digits: two each for red, green and blue".to_owned();
    let Some(digits) = text.strip_prefix('#') else {
        let is_hex = matches!(text.len(), 3 | 6) && text.bytes().all(|b| b.is_ascii_hexdigit());
        return Err(if is_hex {
            format!("write \"#{text}\"")
        } else {
            hint()
        });
    };
    let value = |at: usize, repeated: usize| {
        let pair = digits
            .get(at..at + 2 / repeated)
            .map(|part| part.repeat(repeated));
        // `from_str_radix` accepts a sign
        let pair = pair.filter(|pair| pair.bytes().all(|b| b.is_ascii_hexdigit()));
        pair.and_then(|pair| u8::from_str_radix(&pair, 16).ok())
            .ok_or_else(hint)
    };
    match digits.len() {
        3 => Ok(Color([value(0, 2)?, value(1, 2)?, value(2, 2)?])),
        6 => Ok(Color([value(0, 1)?, value(2, 1)?, value(4, 1)?])),
        _ => Err(hint()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn color(text: &str) -> Color {
        parse_color(text).expect("parse the colour")
    }

    #[test]
    fn colors_are_parsed_and_displayed() {
        assert_eq!(color("#1F5a86").to_string(), "#1f5a86");
        assert_eq!(color("#15a"), color("#1155aa"));
        assert_eq!(parse_color("1f5a86"), Err("write \"#1f5a86\"".to_owned()));
        for invalid in [
            "", "#", "red", "#12345", "#1234567", "#+1+1+1", "#é1234", "#éé1", "#zzz",
        ] {
            assert!(
                parse_color(invalid).is_err_and(|hint| hint.contains("hexadecimal")),
                "{invalid}"
            );
        }
    }

    #[test]
    fn contrast_follows_the_standard() {
        assert!((BLACK.contrast(WHITE) - 21.0).abs() < 0.001);
        assert!((color("#777777").contrast(WHITE) - 4.478).abs() < 0.001);
        assert!((WHITE.contrast(WHITE) - 1.0).abs() < 0.001);
    }

    #[test]
    fn every_accent_is_readable_in_both_themes() {
        for step in 0..=4_096_u32 {
            let [_, red, green, blue] = (step * 4_095).to_be_bytes();
            let accent = Color([red, green, blue]);
            for theme in Theme::ALL {
                let AccentShades {
                    fill,
                    hover,
                    on_fill,
                    link,
                } = accent.shades(theme);
                let [card, sunk] = theme.backgrounds();
                assert!(
                    fill.contrast(card) >= BUTTON_CONTRAST_MIN,
                    "{accent}: {fill}"
                );
                assert!(
                    on_fill.contrast(fill) >= TEXT_CONTRAST_MIN,
                    "{accent}: {on_fill} on {fill}"
                );
                assert!(
                    on_fill.contrast(hover) >= on_fill.contrast(fill),
                    "{accent}: {on_fill} on {hover}"
                );
                assert!(
                    link.contrast(sunk) >= TEXT_CONTRAST_MIN
                        && link.contrast(card) >= TEXT_CONTRAST_MIN
                );
            }
        }
    }

    #[test]
    fn readable_accent_is_not_changed() {
        assert_eq!(color("#1f5a86").shades(Theme::Light).fill, color("#1f5a86"));
        assert_eq!(color("#2f80d0").shades(Theme::Dark).fill, color("#2f80d0"));
        assert_ne!(color("#003366").shades(Theme::Dark).fill, color("#003366"));
        assert_ne!(color("#ffff00").shades(Theme::Light).fill, color("#ffff00"));
    }
}
