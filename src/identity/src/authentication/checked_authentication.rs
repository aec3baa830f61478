//! Checked proof: what a user has just proved, and what the `Op` that relies on it must contain.
//!
//! `factors` and `signin` check proofs, and `sessions` records them. The leader refuses an `Op`
//! whose proof was used meanwhile, so that no two nodes accept the same code.

use sojourn_base::error::Error;
use sojourn_store::decide::{Condition, Op};
use sojourn_store::state::{AuthMethods, UserChange};

/// A correct proof, and what the `Op` that relies on it must contain.
#[derive(Debug)]
pub(crate) struct CheckedAuthentication {
    pub methods: AuthMethods,
    pub conditions: Vec<Condition>,
    pub change: Option<UserChange>,
}

/// `op`, refused if the proof was used meanwhile, together with what the use of the proof changes.
pub(crate) fn require_step_up(op: Op, authentication: &CheckedAuthentication) -> Op {
    if authentication.conditions.is_empty() && authentication.change.is_none() {
        return op;
    }
    Op::When {
        conditions: authentication.conditions.clone(),
        op: Box::new(op),
        change: authentication.change.clone(),
    }
}

/// Why the leader answered `Gone` to an `Op` with this proof: the proof was used meanwhile, or the
/// session has ended.
pub(crate) fn gone_error(authentication: Option<&CheckedAuthentication>) -> Error {
    if authentication.is_some_and(|authentication| !authentication.conditions.is_empty()) {
        Error::InvalidCredentials
    } else {
        Error::NotSignedIn
    }
}
