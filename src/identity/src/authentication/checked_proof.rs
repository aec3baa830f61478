//! Checked proof: what a user has just proved, and what the `Op` that relies on it must contain.
//!
//! `factors` and `signin` check proofs, and `sessions` records them. The leader refuses an `Op`
//! whose proof was used meanwhile, so that no two nodes accept the same code.

use sojourn_base::error::Error;
use sojourn_store::decide::{Condition, Op};
use sojourn_store::state::{AuthMethods, UserChange};

/// A correct proof, and what the `Op` that relies on it must contain.
#[derive(Debug)]
pub(crate) struct CheckedProof {
    pub methods: AuthMethods,
    pub conditions: Vec<Condition>,
    pub change: Option<UserChange>,
}

/// `op`, refused if the proof was used meanwhile, together with what the use of the proof changes.
pub(crate) fn require_proof(op: Op, proof: &CheckedProof) -> Op {
    if proof.conditions.is_empty() && proof.change.is_none() {
        return op;
    }
    Op::When {
        conditions: proof.conditions.clone(),
        op: Box::new(op),
        change: proof.change.clone(),
    }
}

/// Why the leader answered `Gone` to an `Op` with this proof: the proof was used meanwhile, or the
/// session has ended.
pub(crate) fn gone_error(proof: Option<&CheckedProof>) -> Error {
    if proof.is_some_and(|proof| !proof.conditions.is_empty()) {
        Error::InvalidCredentials
    } else {
        Error::NotSignedIn
    }
}
