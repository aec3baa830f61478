//! Checked authentication: the result of verifying a password, a code, a passkey or a link.
//!
//! `factors` and `signin` verify these, and `sessions` records the authentication. The leader
//! refuses an `Op` whose one-time credential was used meanwhile, so that no two nodes accept the
//! same code.

use sojourn_base::error::Error;
use sojourn_store::decide::{Condition, Op};
use sojourn_store::state::{AuthMethods, UserChange};

/// A successful authentication, and what the `Op` that relies on it must contain.
#[derive(Debug)]
pub(crate) struct CheckedAuthentication {
    pub methods: AuthMethods,
    pub conditions: Vec<Condition>,
    pub change: Option<UserChange>,
}

/// Wraps `op` so that the leader refuses it if the code, passkey or link was used meanwhile. The
/// same `Op` stores what the authentication changes, such as a spent recovery code.
pub(crate) fn refuse_if_used(op: Op, checked: &CheckedAuthentication) -> Op {
    if checked.conditions.is_empty() && checked.change.is_none() {
        return op;
    }
    Op::When {
        conditions: checked.conditions.clone(),
        op: Box::new(op),
        change: checked.change.clone(),
    }
}

/// Why the leader answered `Gone` to an `Op` with this authentication: its credential was used
/// meanwhile, or the session has ended.
pub(crate) fn gone_error(checked: Option<&CheckedAuthentication>) -> Error {
    if checked.is_some_and(|checked| !checked.conditions.is_empty()) {
        Error::InvalidCredentials
    } else {
        Error::NotSignedIn
    }
}
