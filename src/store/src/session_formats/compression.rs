//! Compression: inflates the sessions that Rails' cache and django-redis have compressed with zlib.
//!
//! Rails does that by default from 1 KiB on. A few bytes can inflate to gigabytes, so a value that would be larger
//! than a session may be stays as it is, and is unreadable.

use std::borrow::Cow;
use std::io::Read as _;

use flate2::bufread::ZlibDecoder;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::marshal;

/// What the library would have stored without compression, or the value itself.
pub(super) fn decompress(value: &[u8]) -> Cow<'_, [u8]> {
    let inflated = match value {
        // django-redis has no envelope
        [0x78, ..] => inflate(value, b""),
        // Rails 7.0 marks a compressed entry with 1, and others with 0
        [1, stream @ ..] => inflate(stream, b"\0"),
        _ => marshal::find_compressed(value).and_then(|stream| inflate(stream, b"")),
    };
    inflated.map_or(value.into(), Cow::Owned)
}

/// `start`, followed by the content of a zlib stream.
fn inflate(stream: &[u8], start: &[u8]) -> Option<Vec<u8>> {
    let mut inflated = start.to_vec();
    let mut decoder = ZlibDecoder::new(stream).take(REDIS_VALUE_BYTES_MAX as u64 + 1);
    let length = decoder.read_to_end(&mut inflated).ok()?;
    (1..=REDIS_VALUE_BYTES_MAX)
        .contains(&length)
        .then_some(inflated)
}
