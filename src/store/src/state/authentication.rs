//! Authentication: how the user of a session proved who they are, and when.
//!
//! It is part of the session metadata. `identity` derives from it how much the visitor may do, and
//! when they must re-authenticate.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

/// A set of methods by which a user can prove who they are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthMethods(u8);

impl AuthMethods {
    pub const NONE: Self = Self(0);
    pub const PASSWORD: Self = Self(1);
    /// A code of an authenticator app.
    pub const TOTP: Self = Self(1 << 1);
    /// A passkey whose device has verified the user.
    pub const PASSKEY: Self = Self(1 << 2);
    pub const RECOVERY_CODE: Self = Self(1 << 3);
    /// A one-time link.
    pub const LINK: Self = Self(1 << 4);
    /// An account at an external provider.
    pub const PROVIDER: Self = Self(1 << 5);
    /// A passkey that no mailed link has confirmed. Whoever knows the password can add one.
    pub const UNCONFIRMED_PASSKEY: Self = Self(1 << 6);
    /// No method, but a mark: the newest authentication had no second factor, and an earlier one had.
    const OLDER_SECOND_FACTOR: Self = Self(1 << 7);

    pub fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    #[must_use]
    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The methods of a session after its user has authenticated again by `newest`.
    ///
    /// Methods add up, but a session has only one time. The mark keeps a new password from making an old
    /// passkey look recent.
    #[must_use]
    pub fn renewed_by(self, newest: Self) -> Self {
        const SECOND: AuthMethods = AuthMethods::PASSKEY
            .with(AuthMethods::TOTP)
            .with(AuthMethods::RECOVERY_CODE);
        let mut all = self.with(newest);
        // no mark is left for an older link, so the password takes its place
        if newest == Self::PASSWORD {
            all.0 &= !Self::LINK.0;
        }
        if newest.has_any_of(SECOND) {
            Self(all.0 & !Self::OLDER_SECOND_FACTOR.0)
        } else if self.has_any_of(SECOND) {
            all.with(Self::OLDER_SECOND_FACTOR)
        } else {
            all
        }
    }

    fn has_any_of(self, others: Self) -> bool {
        self.0 & others.0 != 0
    }

    /// The set as a number, for packed session metadata.
    pub(super) fn bits(self) -> u8 {
        self.0
    }

    /// Reverses [`bits`](Self::bits).
    pub(super) fn from_bits(bits: u8) -> Self {
        Self(bits)
    }
}

/// The last time when a user proved who they are.
///
/// Ops contain it without a frame of its own, so it cannot grow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authentication {
    /// Empty if the user has proved nothing to this cluster.
    pub methods: AuthMethods,
    /// In cluster time.
    pub at: Millis,
}

impl Authentication {
    /// Whether the methods are two factors. A passkey alone is enough: it is something that the
    /// user has, and it asks for something that they know or are.
    pub fn has_two_factors(&self) -> bool {
        const FIRST: AuthMethods = AuthMethods::PASSWORD
            .with(AuthMethods::LINK)
            .with(AuthMethods::PROVIDER);
        const SECOND: AuthMethods = AuthMethods::TOTP.with(AuthMethods::RECOVERY_CODE);
        let methods = self.methods;
        methods.contains(AuthMethods::PASSKEY)
            || methods.has_any_of(FIRST) && methods.has_any_of(SECOND)
    }

    /// Whether the second factor was used before `at`, and not again since.
    pub fn is_second_factor_older(&self) -> bool {
        self.methods.contains(AuthMethods::OLDER_SECOND_FACTOR)
    }

    /// Like [`Self::exceeds_password`], but not by a second factor that is older than the password.
    pub fn recently_exceeds_password(&self) -> bool {
        self.has_two_factors() && !self.is_second_factor_older()
            || self.methods.contains(AuthMethods::LINK)
    }

    /// Whether this authentication needed more than the password: a second factor, or an emailed link.
    pub fn exceeds_password(&self) -> bool {
        self.has_two_factors() || self.methods.contains(AuthMethods::LINK)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_factors_are_different_kinds_of_proof() {
        use AuthMethods as Methods;
        let has_two_factors = |methods| Authentication { methods, at: 1 }.has_two_factors();
        for methods in [
            Methods::PASSKEY,
            Methods::PASSWORD.with(Methods::TOTP),
            Methods::LINK.with(Methods::RECOVERY_CODE),
            Methods::PROVIDER.with(Methods::TOTP),
        ] {
            assert!(has_two_factors(methods), "{methods:?}");
        }
        for methods in [
            Methods::NONE,
            Methods::PASSWORD,
            Methods::PASSWORD.with(Methods::UNCONFIRMED_PASSKEY),
            Methods::TOTP.with(Methods::RECOVERY_CODE),
            Methods::PASSWORD
                .with(Methods::LINK)
                .with(Methods::PROVIDER),
        ] {
            assert!(!has_two_factors(methods), "{methods:?}");
        }
    }
}
