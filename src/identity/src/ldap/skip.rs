//! Skip: an entry that a sync leaves out, and why.

use serde::{Deserialize, Serialize};

use super::server_text::shorten;

/// A row of a sync's report: a directory entry that was left out, wholly or in part, and the reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkippedEntry {
    pub dn: String,
    /// The email address that the reason is about; empty if there is none.
    pub email: String,
    pub reason: String,
}

#[derive(Debug, Clone)]
pub(super) struct Skip {
    dn: String,
    pub email: String,
    pub reason: Reason,
    /// Text that the report appends to the reason, such as a server's error message; usually empty.
    detail: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reason {
    Inactive,
    UnknownState,
    UnknownExpiry,
    NoId,
    NoEmail,
    Referral,
    RepeatedId,
    RepeatedEmail,
    EmailTaken,
    EmailOfDeleted,
    EmailNotTrusted,
    AccountUnverified,
    AccountHasRole,
    AccountDisabled,
    AccountOfFormerEntry,
    UsernameTaken,
    UsernameInvalid,
    TooManyGroups,
    GroupName,
    GroupEncoded,
    GroupSameName,
    PosixGroupsUnread,
    InvitationInPart,
    InvitedAlias,
    /// An operator has named an account in `sojourn ldap link`, but no entry is available for it.
    NoEntry,
}

impl Reason {
    /// Whether `sojourn status` counts this reason as a conflict that an operator should resolve.
    ///
    /// Two entries with one email address are a conflict. A disabled entry is not.
    pub fn is_conflict(self) -> bool {
        self.describe().0
    }

    #[rustfmt::skip] // a table: one reason in each row
    fn describe(self) -> (bool, &'static str) {
        match self {
            Self::Inactive => (false, "is disabled or has expired"),
            Self::UnknownState => (false, "may be disabled; let bind_dn read userAccountControl"),
            Self::UnknownExpiry =>
                (true, "has no accountExpires, so expired users keep access; let bind_dn read it, and do not use the global catalog"),
            Self::NoId => (false, "has no single stable ID; check id_attribute, and that bind_dn may read it"),
            Self::NoEmail => (false, "has no valid email address in `mail`"),
            Self::Referral => (false, "is a referral to another server, which Sojourn does not follow; its users and groups are left out"),
            Self::RepeatedId => (true, "has the stable ID of another entry; check id_attribute"),
            Self::RepeatedEmail => (true, "has the email address of another entry; change one of them, or leave one out with user_filter"),
            Self::EmailTaken => (true, "another account has its email address; change the address of that account"),
            Self::EmailOfDeleted => (false, "gets the email address of a deleted account; apps that know users by their address take them for one person"),
            Self::EmailNotTrusted => (true, "an account has its email address; set trust_email, or run `sojourn ldap link`"),
            Self::AccountUnverified => (true, "an unverified account has its email address; delete it, or run `sojourn ldap link`"),
            Self::AccountHasRole => (true, "its account is an admin or has another role; only `sojourn ldap link` links it"),
            Self::AccountDisabled => (true, "its account is disabled; enable it first"),
            Self::AccountOfFormerEntry =>
                (true, "the account of a former entry has its email address; for the same person run `sojourn ldap link`; otherwise give the entry \
                        another address, or delete the account here and in each app that knows users by their address"),
            Self::UsernameTaken => (true, "does not get its user name, which is or was that of another account; give it another one, or let it sign in with its email address"),
            Self::UsernameInvalid => (false, "does not get its user name, which is too long or has other characters than a-z 0-9 . _ -"),
            Self::TooManyGroups => (false, "gets only some of its groups, because it has too many; set group_filter"),
            Self::GroupName => (false, "is a group whose name is too long or has a comma"),
            Self::GroupEncoded => (false, "is a group whose name is not ASCII; rules and apps know it as "),
            Self::GroupSameName => (true, "is a group with the name of another one, so nobody joins it; rename one, or set group_filter"),
            Self::PosixGroupsUnread => (true, "its POSIX groups are left out; select fewer with group_filter, or raise the server's limit: "),
            Self::InvitationInPart => (false, "gets no role from its invitation, and its groups only with trust_email and its first address; set them yourself"),
            Self::InvitedAlias => (false, "also has this address, whose invitation is revoked; invite it again if it is for somebody else"),
            Self::NoEntry => (false, "is linked already, or no active entry without an account has this email address"),
        }
    }
}

impl Skip {
    pub fn new(dn: &str, email: &str, reason: Reason) -> Self {
        Self {
            dn: shorten(dn),
            email: email.to_owned(),
            reason,
            detail: String::new(),
        }
    }

    pub fn with_detail(self, detail: &str) -> Self {
        let detail = detail.to_owned();
        Self { detail, ..self }
    }

    pub fn into_view(self) -> SkippedEntry {
        SkippedEntry {
            dn: self.dn,
            email: self.email,
            reason: self.reason.describe().1.to_owned() + &self.detail,
        }
    }
}
