//! Frames: finds where messages begin in the bytes of a WebSocket (RFC 6455, section 5.2).
//!
//! It validates nothing and keeps no payload. Invalid frames are the upstream's to refuse.

const TEXT: u8 = 1;
const BINARY: u8 = 2;
/// Two fixed bytes and the longest length.
const HEAD_BYTES_MAX: usize = 10;

#[derive(Default)]
pub(super) struct FrameScanner {
    head: [u8; HEAD_BYTES_MAX],
    head_bytes: usize,
    /// What is left of the current frame's masking key and payload.
    remaining_bytes: u64,
}

impl FrameScanner {
    /// Takes the next bytes. Returns whether a text or binary frame begins in them.
    pub fn scan(&mut self, mut bytes: &[u8]) -> bool {
        let mut has_message = false;
        loop {
            let remaining = usize::try_from(self.remaining_bytes).unwrap_or(usize::MAX);
            let skipped = remaining.min(bytes.len());
            self.remaining_bytes -= skipped as u64;
            let Some((&byte, rest)) = bytes[skipped..].split_first() else {
                return has_message;
            };
            bytes = rest;
            has_message |= self.head_bytes == 0 && matches!(byte & 0x0f, TEXT | BINARY);
            self.head[self.head_bytes] = byte;
            self.head_bytes += 1;
            if let Some(length) = length_after(&self.head[..self.head_bytes]) {
                self.head_bytes = 0;
                self.remaining_bytes = length;
            }
        }
    }
}

/// The bytes of masking key and payload that follow `head`. `None` if it is incomplete.
fn length_after(head: &[u8]) -> Option<u64> {
    let [_, second, extended @ ..] = head else {
        return None;
    };
    let payload = match second & 0x7f {
        126 => u64::from(u16::from_be_bytes(extended.try_into().ok()?)),
        127 => u64::from_be_bytes(extended.try_into().ok()?),
        length => u64::from(length),
    };
    let key = if second & 0x80 == 0 { 0 } else { 4 };
    Some(payload.saturating_add(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_found_however_bytes_are_split() {
        let frames: [(&[u8], usize, bool); 7] = [
            (b"\x89\x83", 3, false),
            (b"\x81\x80", 0, true),
            (b"\x02\xfe\x01\x00", 256, true),
            (b"\x80\xff\0\0\0\0\0\x01\0\0", 65_536, false),
            (b"\x8a\x80", 0, false),
            (b"\xc1\xfd", 125, true),
            (b"\x88\xff\xff\xff\xff\xff\xff\xff\xff\xff", 20, false),
        ];
        let mut bytes = Vec::new();
        let mut starts = Vec::new();
        for (head, length, is_message) in frames {
            starts.extend(is_message.then_some(bytes.len()));
            bytes.extend_from_slice(head);
            // key and payload look like text frames
            bytes.resize(bytes.len() + 4 + length, 0x81);
        }
        for size in [1, 2, 3, 7, 300, 100_000] {
            let mut scanner = FrameScanner::default();
            for (index, chunk) in bytes.chunks(size).enumerate() {
                let expected = starts.iter().any(|start| start / size == index);
                assert_eq!(scanner.scan(chunk), expected, "chunk {index} of {size}");
            }
        }
    }
}
