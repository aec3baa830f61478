//! Encodings: the ways in which hashes write bytes and numbers.
//!
//! Decoders return `None` and no reason, because a reason could quote a part of a secret.

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};

/// Ignores unused bits of the last character, because some programs leave random ones in salts.
const LENIENT: GeneralPurposeConfig = GeneralPurposeConfig::new()
    .with_encode_padding(false)
    .with_decode_allow_trailing_bits(true)
    .with_decode_padding_mode(DecodePaddingMode::Indifferent);
/// Reads text with or without padding, and writes none.
pub const BASE64: GeneralPurpose = GeneralPurpose::new(&alphabet::STANDARD, LENIENT);
/// The same with bcrypt's alphabet.
pub const BCRYPT64: GeneralPurpose = GeneralPurpose::new(&alphabet::BCRYPT, LENIENT);

/// Decodes base64 in the standard alphabet, the one for URLs, or passlib's with `.` for `+`.
pub fn decode_any_base64(text: &str) -> Option<Vec<u8>> {
    let standard = text.replace(['.', '-'], "+").replace('_', "/");
    BASE64.decode(standard).ok()
}

/// Decodes hex in either case.
pub fn decode_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| u8::try_from(char::from(byte).to_digit(16)?).ok();
    let (pairs, []) = text.as_bytes().as_chunks::<2>() else {
        return None;
    };
    pairs
        .iter()
        .map(|&[high, low]| Some(digit(high)? << 4 | digit(low)?))
        .collect()
}

/// Encodes as hex in lower case.
pub fn encode_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Decodes exactly `length` bytes. The length of the text tells hex from base64.
pub fn decode_hex_or_base64(text: &str, length: usize) -> Option<Vec<u8>> {
    if text.len() == 2 * length {
        return decode_hex(text);
    }
    decode_any_base64(text).filter(|bytes| bytes.len() == length)
}

/// Parses decimal digits only: no sign, no spaces.
pub fn parse_decimal(text: &str) -> Option<u32> {
    if text.bytes().all(|b| b.is_ascii_digit()) {
        text.parse().ok()
    } else {
        None
    }
}
