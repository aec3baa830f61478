//! Recent cookies: those that this node has verified, because a browser sends the same cookie with
//! every request.
//!
//! This replaces only the HMAC or the decryption: each request still looks up its session. A forged
//! cookie never enters a table. That of session cookies belongs to one [`Signer`](super::Signer), so a
//! change of the secrets empties it. That of host cookies stores the key with each of them.

use std::hash::BuildHasher as _;

use foldhash::fast::RandomState;
use parking_lot::Mutex;

/// A full table takes about 1 MB, or 2 MB for host cookies. A cookie replaces the one that had its slot.
pub(super) const SLOTS: usize = 4_096;

type Slot<T> = Mutex<Option<Box<(String, T)>>>;

pub(crate) struct RecentCookies<T> {
    hasher: RandomState,
    slots: Box<[Slot<T>]>,
}

impl<T: Clone> RecentCookies<T> {
    pub fn new() -> Self {
        Self {
            hasher: RandomState::default(),
            slots: (0..SLOTS).map(|_| Slot::default()).collect(),
        }
    }

    /// What `verify` returns for `cookie`, or has returned for it recently.
    pub fn get_or_verify(&self, cookie: &str, verify: impl FnOnce() -> Option<T>) -> Option<T> {
        let slot = &self.slots[self.hasher.hash_one(cookie) as usize % SLOTS];
        if let Some((known, content)) = slot.lock().as_deref()
            && is_same_secret(known.as_bytes(), cookie.as_bytes())
        {
            return Some(content.clone());
        }
        let content = verify()?;
        *slot.lock() = Some(Box::new((cookie.to_owned(), content.clone())));
        Some(content)
    }
}

/// Compares in constant time, because the slot may hold another user's cookie.
///
/// `subtle` would hide each byte from the optimiser, which costs as much as the HMAC.
fn is_same_secret(known: &[u8], sent: &[u8]) -> bool {
    if known.len() != sent.len() {
        return false;
    }
    let difference = known.iter().zip(sent).fold(0, |all, (a, b)| all | (a ^ b));
    std::hint::black_box(difference) == 0
}
