//! Compression: inflates the sessions that Rails' cache and django-redis have compressed with zlib.
//!
//! Rails does that by default from 1 KiB on. A few bytes can inflate to gigabytes, so a value that would be larger
//! than a session may be stays as it is, and is unreadable.

use std::borrow::Cow;
use std::io::{self, Read as _};

use flate2::bufread::ZlibDecoder;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::marshal;

/// The first byte of a zlib stream with the usual window.
const ZLIB_START: u8 = 0x78;
/// The first byte of a cache entry in Rails' format 7.0. Without compression, it is 0.
const RAILS_7_0_COMPRESSED: u8 = 1;

/// What the library would have stored without compression, or the value itself.
pub(super) fn decompress(value: &[u8]) -> Cow<'_, [u8]> {
    let Some(Compressed { start, stream }) = Compressed::find(value) else {
        return value.into();
    };
    let mut inflated = start.to_vec();
    match inflate(stream).read_to_end(&mut inflated) {
        Ok(1..=REDIS_VALUE_BYTES_MAX) => inflated.into(),
        _ => value.into(),
    }
}

/// A quick check, by the first bytes.
pub(crate) fn may_be_compressed(value: &[u8]) -> bool {
    matches!(
        value,
        [ZLIB_START | RAILS_7_0_COMPRESSED, ..] | [0, 0x11, ..] | [4, 8, b'o', ..]
    )
}

/// How many bytes [`decompress`] inflates, also in vain.
pub(super) fn count_inflated_bytes(value: &[u8]) -> usize {
    let Some(Compressed { stream, .. }) = Compressed::find(value) else {
        return 0;
    };
    let mut inflated = inflate(stream);
    // a damaged stream has cost its bytes, too
    let _ = io::copy(&mut inflated, &mut io::sink());
    inflated.get_ref().total_out() as usize
}

/// How many bytes it takes to read a value.
pub(crate) fn count_content_bytes(value: &[u8]) -> usize {
    value.len() + count_inflated_bytes(value)
}

struct Compressed<'a> {
    /// What stands before the content without compression.
    start: &'static [u8],
    stream: &'a [u8],
}

impl<'a> Compressed<'a> {
    fn find(value: &'a [u8]) -> Option<Self> {
        let (start, stream): (&[u8], _) = match value {
            _ if !may_be_compressed(value) => return None,
            // django-redis has no envelope
            [ZLIB_START, ..] => (b"", value),
            [RAILS_7_0_COMPRESSED, stream @ ..] => (b"\0", stream),
            _ => (b"", marshal::find_compressed(value)?),
        };
        Some(Self { start, stream })
    }
}

/// It stops one byte beyond the limit of a session.
fn inflate(stream: &[u8]) -> io::Take<ZlibDecoder<&[u8]>> {
    ZlibDecoder::new(stream).take(REDIS_VALUE_BYTES_MAX as u64 + 1)
}
