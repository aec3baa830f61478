//! TOTP: the codes of authenticator apps (RFC 6238), and what sets up an app.
//!
//! The codes have six digits and change every 30 seconds; the hash is SHA-1. Many apps ignore other
//! parameters, and would then show wrong codes. SHA-1 is safe in an HMAC.

use hmac::{Hmac, KeyInit as _, Mac as _};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use qrcode::QrCode;
use qrcode::render::svg;
use sha1::Sha1;
use sojourn_base::clock::Millis;

/// Bytes of a seed: the output size of SHA-1 (RFC 4226, section 4).
pub const SEED_BYTES: usize = 20;
/// Time for which a code is shown, in milliseconds.
pub const STEP_MS: i64 = 30_000;

const CODE_DIGITS: usize = 6;
const BASE32: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
/// All but the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// The step to which a code belongs, if it is the current one or a neighbour. `now` is wall clock
/// time.
///
/// Phones are some seconds off, and people need time to type (RFC 6238, section 5.2).
pub fn matching_step(seed: &[u8], code: &str, now: Millis) -> Option<u64> {
    if code.len() != CODE_DIGITS || !code.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let typed: u32 = code.parse().ok()?;
    let current = u64::try_from(now.div_euclid(STEP_MS)).ok()?;
    [current, current.saturating_sub(1), current + 1]
        .into_iter()
        .find(|step| compute_code(seed, *step) == typed)
}

/// The code of a step as a number (RFC 4226, section 5.3).
pub(super) fn compute_code(seed: &[u8], step: u64) -> u32 {
    let mac = Hmac::<Sha1>::new_from_slice(seed).expect("HMAC takes keys of any length");
    let digest = mac.chain_update(step.to_be_bytes()).finalize().into_bytes();
    let offset = usize::from(digest[19] & 15);
    let word = [
        digest[offset] & 0x7f,
        digest[offset + 1],
        digest[offset + 2],
        digest[offset + 3],
    ];
    u32::from_be_bytes(word) % 1_000_000
}

/// The address that sets up an authenticator app, in the format that Google Authenticator
/// introduced. Apps show `issuer` and `email`.
pub fn otpauth_uri(issuer: &str, email: &str, seed: &[u8]) -> String {
    let [issuer, email] =
        [issuer, email].map(|text| utf8_percent_encode(text, ESCAPED).to_string());
    format!(
        "otpauth://totp/{issuer}:{email}?secret={}&issuer={issuer}",
        encode_base32(seed)
    )
}

/// The seed as people type it into an app: groups of four characters.
pub fn format_secret(seed: &[u8]) -> String {
    let secret = encode_base32(seed);
    let groups: Vec<&str> = (0..secret.len())
        .step_by(4)
        .map(|at| &secret[at..secret.len().min(at + 4)])
        .collect();
    groups.join(" ")
}

/// The address as a QR code, an SVG element for an HTML page. Empty if the address is too long for
/// a QR code.
pub fn qr_svg(uri: &str) -> String {
    let Ok(code) = QrCode::new(uri) else {
        return String::new();
    };
    let image = code.render::<svg::Color>().module_dimensions(4, 4).build();
    // an XML declaration comes first, which HTML does not allow
    image
        .find("<svg")
        .map_or_else(String::new, |start| image[start..].to_owned())
}

/// Base32 without padding (RFC 4648).
fn encode_base32(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 8 / 5 + 1);
    let mut bits = 0_u32;
    let mut bit_count = 0_u32;
    for byte in bytes {
        bits = (bits << 8 | u32::from(*byte)) & 0xffff;
        bit_count += 8;
        while bit_count >= 5 {
            bit_count -= 5;
            text.push(char::from(BASE32[(bits >> bit_count & 31) as usize]));
        }
    }
    if bit_count > 0 {
        text.push(char::from(BASE32[(bits << (5 - bit_count) & 31) as usize]));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seed of the test vectors in RFC 6238, appendix B.
    const SEED: &[u8] = b"12345678901234567890";

    #[test]
    fn codes_match_the_test_vectors() {
        for (secs, code) in [
            (59_i64, "287082"),
            (1_111_111_109, "081804"),
            (1_111_111_111, "050471"),
            (1_234_567_890, "005924"),
            (2_000_000_000, "279037"),
            (20_000_000_000, "353130"),
        ] {
            assert_eq!(
                matching_step(SEED, code, secs * 1_000),
                Some(secs.unsigned_abs() / 30),
                "{secs}"
            );
        }
    }

    #[test]
    fn neighbouring_steps_are_accepted() {
        let now = 1_111_111_111_000;
        let step = 1_111_111_111 / 30;
        let matching = |step| matching_step(SEED, &format!("{:06}", compute_code(SEED, step)), now);
        let steps = [step - 2, step - 1, step, step + 1, step + 2];
        assert_eq!(
            steps.map(matching),
            [None, Some(step - 1), Some(step), Some(step + 1), None]
        );
    }

    #[test]
    fn malformed_codes_are_refused() {
        for bad in [
            "",
            "50471",
            "0050471",
            "+50471",
            " 50471",
            "05047l",
            "０５０４７１",
            "é0471",
        ] {
            assert_eq!(matching_step(SEED, bad, 1_111_111_111_000), None, "{bad}");
        }
        assert_eq!(matching_step(SEED, "050471", -1), None);
    }

    #[test]
    fn secret_is_base32_in_groups() {
        // RFC 4648, section 10
        for (bytes, text) in [
            ("", ""),
            ("f", "MY"),
            ("fo", "MZXQ"),
            ("foob", "MZXW6YQ"),
            ("foobar", "MZXW6YTBOI"),
        ] {
            assert_eq!(encode_base32(bytes.as_bytes()), text);
        }
        assert_eq!(
            format_secret(SEED),
            "GEZD GNBV GY3T QOJQ GEZD GNBV GY3T QOJQ"
        );
        assert_eq!(format_secret(b"foob"), "MZXW 6YQ");
    }

    #[test]
    fn address_escapes_names() {
        assert_eq!(
            otpauth_uri("Smith & Co", "ada+x@example.com", b"foobar"),
            "otpauth://totp/Smith%20%26%20Co:ada%2Bx%40example.com?secret=MZXW6YTBOI&issuer=Smith%20%26%20Co"
        );
    }

    #[test]
    fn qr_code_is_an_svg_element() {
        let image = qr_svg(&otpauth_uri("Sojourn", "ada@example.com", SEED));
        assert!(
            image.starts_with("<svg ") && image.ends_with("</svg>"),
            "{image}"
        );
        assert_eq!(qr_svg(&"x".repeat(10_000)), "");
    }
}
