//! Decision: whom an app's rules sign out, and when that needs a confirmation. These functions are pure.

/// Sign-outs wait if they concern more users than this, and more than a fifth of the app's.
const UNCONFIRMED_USERS_MAX: usize = 5;
const UNCONFIRMED_PART: usize = 5;

/// What the rules say about a user, whatever their network and the age of their sign-in are.
///
/// The most permissive comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Allowed,
    NeedsSecondFactor,
    Refused,
}

impl Access {
    /// Whether a sign-in with or without a second factor is refused.
    pub fn refuses(self, has_two_factors: bool) -> bool {
        match self {
            Self::Allowed => false,
            Self::NeedsSecondFactor => !has_two_factors,
            Self::Refused => true,
        }
    }
}

/// What is known about a user of an app with `sojourn_users`.
#[derive(Debug, Clone, Copy)]
pub(super) struct SessionFacts {
    /// At the most permissive of the app's callbacks, because a session does not record its own.
    pub access: Access,
    pub has_grant_with_two_factors: bool,
    /// See `factor_marks`.
    pub has_mark: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SessionVerdict {
    pub revokes_sessions: bool,
    pub needs_mark: bool,
}

pub(super) fn judge_sessions(facts: SessionFacts) -> SessionVerdict {
    let has_two_factors = facts.has_grant_with_two_factors || facts.has_mark;
    SessionVerdict {
        revokes_sessions: facts.access.refuses(has_two_factors),
        needs_mark: match facts.access {
            Access::NeedsSecondFactor => has_two_factors,
            // the change may be a typo, and its undo must not sign the user out
            Access::Allowed | Access::Refused => facts.has_mark,
        },
    }
}

/// Whether signing out `refused` of an app's `signed_in` users waits for a confirmation.
pub(super) fn needs_confirmation(refused: usize, signed_in: usize) -> bool {
    refused > UNCONFIRMED_USERS_MAX && refused * UNCONFIRMED_PART > signed_in
}

#[cfg(test)]
mod tests {
    use super::Access::{Allowed, NeedsSecondFactor, Refused};
    use super::*;

    #[test]
    fn grant_or_mark_meets_only_the_demand_for_mfa() {
        for (access, has_grant_with_two_factors, has_mark, revokes_sessions, needs_mark) in [
            (Allowed, false, false, false, false),
            (Allowed, true, true, false, true),
            (NeedsSecondFactor, false, false, true, false),
            (NeedsSecondFactor, true, false, false, true),
            (NeedsSecondFactor, false, true, false, true),
            (Refused, true, false, true, false),
            (Refused, false, true, true, true),
        ] {
            let facts = SessionFacts {
                access,
                has_grant_with_two_factors,
                has_mark,
            };
            let expected = SessionVerdict {
                revokes_sessions,
                needs_mark,
            };
            assert_eq!(judge_sessions(facts), expected, "{facts:?}");
        }
    }

    #[test]
    fn only_many_users_and_a_large_part_wait() {
        assert!(!needs_confirmation(5, 5));
        assert!(needs_confirmation(6, 6));
        assert!(needs_confirmation(6, 29));
        assert!(!needs_confirmation(6, 30));
    }
}
