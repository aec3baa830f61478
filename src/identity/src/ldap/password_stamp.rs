//! Password stamp: detects a server that has missed a user's last password change.
//!
//! A stamp is the time of that change as the directory writes it, such as `20240131120000Z`.

use crate::User;

/// Active Directory's `pwdLastSet` after an admin has reset a password. The time of the reset is unknown.
const RESET_STAMP: &str = "0";

/// Whether a server may have missed the user's last password change.
/// `stamp` is the change time that it shows.
///
/// True if `stamp` differs from the stamp in the account, and is older, empty or of unknown order.
pub(super) fn may_be_outdated(stamp: &str, user: &User) -> bool {
    let known = user.password_stamp.as_str();
    let is_older = stamp.len() == known.len() && stamp < known;
    let is_order_unknown = stamp.is_empty() || known == RESET_STAMP;
    stamp != known && (is_older || is_order_unknown)
}
