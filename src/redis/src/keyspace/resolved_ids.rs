//! Resolved IDs: what `$` and `+` stood for when a client behind a connector began to wait in `XREAD`.
//!
//! They travel with the client. If the next node resolved them again, it would skip the entries that were added
//! during the move.

use bytes::Bytes;

/// Begins the encoded form.
const MARK: &[u8] = b"xread,";

#[derive(Clone)]
pub struct ResolvedIds {
    /// Where the command begins in its lane. The IDs mean nothing to any other command.
    pub(super) position: u64,
    /// One for each stream.
    pub(super) ids: Vec<Bytes>,
}

impl ResolvedIds {
    /// Text such as `xread,512,1800000000000-2,0-0`. It has no space, so nodes of the last release ignore it.
    pub fn encode(&self) -> Vec<u8> {
        let mut text = [MARK, self.position.to_string().as_bytes()].concat();
        for id in &self.ids {
            text.push(b',');
            text.extend_from_slice(id);
        }
        text
    }

    /// `None` for any other text.
    pub fn decode(text: &[u8]) -> Option<Self> {
        let mut parts = text.strip_prefix(MARK)?.split(|byte| *byte == b',');
        let position = str::from_utf8(parts.next()?).ok()?.parse().ok()?;
        let ids = parts.map(Bytes::copy_from_slice).collect();
        Some(Self { position, ids })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoded_ids_are_read_back() {
        let text = b"xread,512,1800000000000-2,0-0";
        let resolved = ResolvedIds::decode(text).expect("decode the IDs");
        assert_eq!((resolved.position, resolved.ids.len()), (512, 2));
        assert_eq!(resolved.encode(), text);
        assert!(ResolvedIds::decode(b"5f0c1d2e ").is_none());
    }
}
