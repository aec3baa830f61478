//! Script bundle: one entry with all scripts that an app has loaded, as formats up to 14 store them.
//!
//! Its key is [`Key::scripts`](crate::state::Key::scripts). Each text follows its length, which has four bytes.

use bytes::Bytes;

/// The texts, the oldest first. An incomplete one at the end is left out.
pub fn decode(mut bundle: &[u8]) -> Vec<Bytes> {
    let mut texts = Vec::new();
    while let Some((length, rest)) = bundle.split_first_chunk()
        && let Some((text, after)) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)
    {
        texts.push(Bytes::copy_from_slice(text));
        bundle = after;
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complete_texts_are_decoded() {
        let bundle = b"\x01\0\0\0a\0\0\0\0\x03\0\0\0ccc\x05\0\0\0abc";
        assert_eq!(decode(bundle), ["a", "", "ccc"]);
    }
}
