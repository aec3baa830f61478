//! Provider rows: how the links between users and their accounts at providers are stored in SQLite,
//! and the groups that a provider gives to a user.
//!
//! These groups are in the user's row, and begin with the provider's name and a colon. So no
//! provider can put a user into a group of another provider or of the operator.

use std::collections::BTreeSet;
use std::io;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension as _};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow;
use super::user_rows::{is_enabled_user, update_user};
use crate::state::{ProviderAccount, UserOutcome, codec};

impl ProviderAccount {
    /// The issuer of every link to an LDAP directory, whatever the settings call that directory.
    pub const LDAP_ISSUER: &'static str = "ldap:directory";

    /// Whether it links the user to an entry of an LDAP directory.
    pub fn is_in_directory(&self) -> bool {
        self.issuer == Self::LDAP_ISSUER
    }
}

impl FrameRow for ProviderAccount {
    const TABLE: &'static str = "provider_accounts";

    const SCHEMA: &'static str = "
        CREATE TABLE provider_accounts (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, issuer TEXT NOT NULL, subject TEXT NOT NULL, user TEXT NOT NULL,
            linked_at INTEGER NOT NULL, PRIMARY KEY (issuer, subject)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX provider_accounts_user ON provider_accounts (user);
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            self.issuer.as_str().into(),
            self.subject.as_str().into(),
            self.user.as_str().into(),
            ValueRef::Integer(self.linked_at),
        ]
    }
}

/// The account with this subject at this issuer, whose user may be disabled.
pub fn find(
    c: &Connection,
    issuer: &str,
    subject: &str,
) -> rusqlite::Result<Option<ProviderAccount>> {
    const SQL: &str = "SELECT * FROM provider_accounts WHERE issuer = ?1 AND subject = ?2";
    c.prepare_cached(SQL)?
        .query_row([issuer, subject], ProviderAccount::read)
        .optional()
}

/// The accounts of a user, the first linked one first.
pub fn list_of_user(c: &Connection, user: &str) -> rusqlite::Result<Vec<ProviderAccount>> {
    const SQL: &str =
        "SELECT * FROM provider_accounts WHERE user = ?1 ORDER BY linked_at, issuer, subject";
    c.prepare_cached(SQL)?
        .query_map([user], ProviderAccount::read)?
        .collect()
}

/// The accounts whose issuers begin with this scheme and a colon.
pub fn list_of_scheme(c: &Connection, scheme: &str) -> rusqlite::Result<Vec<ProviderAccount>> {
    // `;` follows `:`
    const SQL: &str =
        "SELECT * FROM provider_accounts WHERE issuer >= ?1 || ':' AND issuer < ?1 || ';'";
    c.prepare_cached(SQL)?
        .query_map([scheme], ProviderAccount::read)?
        .collect()
}

/// Links an account to its user, unless it is linked to another one, or the user has `max` accounts
/// already.
pub fn link(c: &Connection, new: &ProviderAccount, max: u32) -> rusqlite::Result<UserOutcome> {
    if !is_enabled_user(c, &new.user)? {
        return Ok(UserOutcome::NotFound);
    }
    let old = find(c, &new.issuer, &new.subject)?;
    if old.as_ref().is_some_and(|old| old.user != new.user) {
        return Ok(UserOutcome::Conflict);
    }
    if old.is_none() && list_of_user(c, &new.user)?.len() >= max as usize {
        return Ok(UserOutcome::TooManyFactors);
    }
    new.write(c, "INSERT OR REPLACE")?;
    Ok(UserOutcome::Done)
}

/// Removes an account of a user, and the groups that its provider gave them. If the user has
/// another account there, the next sign-in with it restores these groups.
pub fn unlink(
    c: &Connection,
    user: &str,
    issuer: &str,
    subject: &str,
) -> rusqlite::Result<UserOutcome> {
    const SQL: &str = "DELETE FROM provider_accounts WHERE issuer = ?1 AND subject = ?2";
    let Some(account) = find(c, issuer, subject)?.filter(|account| account.user == user) else {
        return Ok(UserOutcome::NotFound);
    };
    c.prepare_cached(SQL)?.execute([issuer, subject])?;
    set_groups(c, user, &account.provider, &[], 0)?;
    Ok(UserOutcome::Done)
}

/// Removes all accounts of a user, and the groups that their providers gave them.
///
/// The link to a directory stays. No intruder can have made it, and it must apply again when the
/// removal of the directory is undone.
pub fn unlink_all(c: &Connection, user: &str) -> rusqlite::Result<UserOutcome> {
    for account in list_of_user(c, user)? {
        if !account.is_in_directory() {
            unlink(c, user, &account.issuer, &account.subject)?;
        }
    }
    Ok(UserOutcome::Done)
}

pub fn delete_all_of_user(c: &Connection, user: &str) -> rusqlite::Result<()> {
    c.prepare_cached("DELETE FROM provider_accounts WHERE user = ?1")?
        .execute([user])
        .map(|_| ())
}

/// Records the day of a sign-in, unless a later one is stored, and the present address. Returns
/// `false` if the account is not linked.
pub fn touch(
    c: &Connection,
    issuer: &str,
    subject: &str,
    day: Millis,
    email: &str,
) -> rusqlite::Result<bool> {
    let Some(account) = find(c, issuer, subject)? else {
        return Ok(false);
    };
    let last_used = account.last_used.max(Some(day));
    ProviderAccount {
        last_used,
        email: email.into(),
        ..account
    }
    .write(c, "INSERT OR REPLACE")
}

/// Replaces the groups that a provider has given to the user. The user's other groups stay; of the
/// new ones, only as many are added as `max` leaves room for.
pub fn set_groups(
    c: &Connection,
    user: &str,
    provider: &str,
    names: &[String],
    max: u32,
) -> rusqlite::Result<UserOutcome> {
    // with a colon in its name, a provider would share groups with another one
    if provider.is_empty() || provider.contains([':', ',']) {
        return Ok(UserOutcome::Conflict);
    }
    let prefix = format!("{provider}:");
    // services receive all groups in one list: a name with a comma would be several groups
    let names = names
        .iter()
        .filter(|name| !name.is_empty() && !name.contains(','));
    let new_groups: BTreeSet<String> = names.map(|name| format!("{prefix}{name}")).collect();
    let is_found = update_user(c, user, |user, _| {
        user.groups.retain(|group| !group.starts_with(&prefix));
        let room = (max as usize).saturating_sub(user.groups.len());
        user.groups.extend(new_groups.into_iter().take(room));
        user.groups.sort();
    })?;
    Ok(if is_found {
        UserOutcome::Done
    } else {
        UserOutcome::NotFound
    })
}

#[cfg(test)]
mod tests {
    use sojourn_base::hex;

    use super::super::{user_changes, user_tables};
    use super::*;
    use crate::state::codec::Framed;
    use crate::state::tests::new_user;
    use crate::state::{NewUser, UserChange, UserRow};

    const ISSUER: &str = "https://id.example.com";

    fn database() -> Connection {
        let c = Connection::open_in_memory().expect("open the database");
        user_tables::open(&c).expect("create the tables");
        for id in ["ada", "bob"] {
            assert_eq!(apply(&c, UserChange::Add(new_user(id))), UserOutcome::Done);
        }
        c
    }

    fn apply(c: &Connection, change: UserChange) -> UserOutcome {
        user_changes::apply(c, &change).expect("apply the change")
    }

    fn account(subject: &str, user: &str) -> ProviderAccount {
        ProviderAccount {
            provider: "corp".into(),
            issuer: ISSUER.into(),
            subject: subject.into(),
            user: user.into(),
            email: "ada@corp.example".into(),
            linked_at: 1_000,
            last_used: None,
        }
    }

    fn link(c: &Connection, account: ProviderAccount) -> UserOutcome {
        apply(
            c,
            UserChange::LinkProvider {
                account: Framed(account),
                max: 2,
            },
        )
    }

    fn unlink(user: &str, subject: &str) -> UserChange {
        UserChange::UnlinkProvider {
            user: user.into(),
            issuer: ISSUER.into(),
            subject: subject.into(),
        }
    }

    fn set_groups(provider: &str, names: &str, max: u32) -> UserChange {
        let groups = names.split(' ').map(str::to_owned).collect();
        UserChange::SetProviderGroups {
            user: "ada".into(),
            provider: provider.into(),
            groups,
            max,
        }
    }

    fn add_linked_user(user: NewUser, account: ProviderAccount) -> UserChange {
        UserChange::AddLinkedUser {
            user: Framed(user),
            account: Framed(account),
        }
    }

    fn subjects(c: &Connection, user: &str) -> Vec<String> {
        list_of_user(c, user)
            .expect("read the accounts")
            .into_iter()
            .map(|account| account.subject)
            .collect()
    }

    fn groups_of_ada(c: &Connection) -> Vec<String> {
        let row = c
            .query_row("SELECT * FROM users WHERE id = 'ada'", [], UserRow::read)
            .expect("read the user");
        row.user.groups.clone()
    }

    #[test]
    fn stored_frames_are_stable() {
        let text = |text: &str| format!("{:02x}{}", text.len(), hex::encode(text.as_bytes()));
        let texts = ["corp", ISSUER, "1", "ada", "ada@corp.example"]
            .map(text)
            .concat();
        assert_eq!(
            hex::encode(&account("1", "ada").encode()),
            format!("01{texts}fbd00700")
        );
    }

    #[test]
    fn account_belongs_to_one_user() {
        let c = database();
        assert_eq!(link(&c, account("1", "ada")), UserOutcome::Done);
        assert_eq!(link(&c, account("1", "bob")), UserOutcome::Conflict);
        assert_eq!(link(&c, account("2", "eve")), UserOutcome::NotFound);
        assert_eq!(link(&c, account("2", "ada")), UserOutcome::Done);
        assert_eq!(link(&c, account("3", "ada")), UserOutcome::TooManyFactors);
        let changed = ProviderAccount {
            email: "new@corp.example".into(),
            ..account("1", "ada")
        };
        assert_eq!(
            link(&c, changed.clone()),
            UserOutcome::Done,
            "the user has it already"
        );
        let other_issuer = ProviderAccount {
            issuer: "https://other.example".into(),
            ..account("1", "bob")
        };
        assert_eq!(
            link(&c, other_issuer),
            UserOutcome::Done,
            "the subject is another one there"
        );
        assert_eq!(
            find(&c, ISSUER, "1").expect("read the account"),
            Some(changed)
        );
        assert_eq!(
            (subjects(&c, "ada"), subjects(&c, "bob")),
            (vec!["1".into(), "2".into()], vec!["1".to_owned()])
        );
        assert!(user_tables::open(&c).is_ok());
    }

    #[test]
    fn new_user_and_link_are_added_together() {
        let c = database();
        assert_eq!(link(&c, account("1", "ada")), UserOutcome::Done);
        let taken_address = NewUser {
            email: "ada@example.com".into(),
            ..new_user("eve")
        };
        for (user, account) in [
            (new_user("eve"), account("1", "eve")),
            (taken_address, account("2", "eve")),
            (new_user("eve"), account("2", "bob")),
        ] {
            assert_eq!(
                apply(&c, add_linked_user(user, account)),
                UserOutcome::Conflict
            );
            let is_added = is_enabled_user(&c, "eve").expect("look for the user");
            assert!(!is_added && find(&c, ISSUER, "2") == Ok(None));
        }
        assert_eq!(
            apply(&c, add_linked_user(new_user("eve"), account("2", "eve"))),
            UserOutcome::Done
        );
        assert_eq!(subjects(&c, "eve"), ["2"]);
    }

    #[test]
    fn links_end_one_by_one_or_with_their_user() {
        let left_after = |change: UserChange| {
            let c = database();
            for (subject, user) in [("1", "ada"), ("2", "ada"), ("3", "bob")] {
                assert_eq!(link(&c, account(subject, user)), UserOutcome::Done);
            }
            (
                apply(&c, change),
                subjects(&c, "ada").len(),
                subjects(&c, "bob").len(),
            )
        };
        assert_eq!(left_after(unlink("ada", "1")), (UserOutcome::Done, 1, 1));
        assert_eq!(
            left_after(unlink("ada", "3")),
            (UserOutcome::NotFound, 2, 1),
            "it is another user's"
        );
        assert_eq!(
            left_after(UserChange::UnlinkAllProviders { user: "ada".into() }),
            (UserOutcome::Done, 0, 1)
        );
        assert_eq!(
            left_after(UserChange::Delete { user: "ada".into() }),
            (UserOutcome::Done, 0, 1)
        );
        let disable = UserChange::SetDisabled {
            user: "ada".into(),
            disabled: true,
        };
        assert_eq!(left_after(disable), (UserOutcome::Done, 2, 1));
    }

    #[test]
    fn sign_in_updates_day_and_address() {
        let c = database();
        link(&c, account("1", "ada"));
        let touch = |subject: &str, day, email: &str| {
            let issuer = ISSUER.into();
            let subject = subject.into();
            let email = email.into();
            apply(
                &c,
                UserChange::TouchProvider {
                    issuer,
                    subject,
                    day,
                    email,
                },
            )
        };
        assert_eq!(
            [touch("1", 10, "a@b.c"), touch("1", 5, "d@e.f")],
            [UserOutcome::Done, UserOutcome::Done]
        );
        assert_eq!(touch("2", 10, "a@b.c"), UserOutcome::NotFound);
        let expected = ProviderAccount {
            last_used: Some(10),
            email: "d@e.f".into(),
            ..account("1", "ada")
        };
        assert_eq!(find(&c, ISSUER, "1"), Ok(Some(expected)));
    }

    #[test]
    fn provider_changes_only_its_own_groups() {
        let c = database();
        let local = UserChange::SetGroups {
            user: "ada".into(),
            groups: vec!["admins".into(), "corporate".into()],
        };
        assert_eq!(apply(&c, local), UserOutcome::Done);
        for (provider, names, groups) in [
            (
                "corp",
                "staff ops staff",
                "admins corp:ops corp:staff corporate",
            ),
            (
                "other",
                "admins",
                "admins corp:ops corp:staff corporate other:admins",
            ),
            (
                "corp",
                "other:ops x,admins",
                "admins corp:other:ops corporate other:admins",
            ),
            ("corp", "", "admins corporate other:admins"),
        ] {
            assert_eq!(apply(&c, set_groups(provider, names, 9)), UserOutcome::Done);
            assert_eq!(groups_of_ada(&c).join(" "), groups);
        }
        for name in ["", "other:", "a,b"] {
            assert_eq!(
                apply(&c, set_groups(name, "admins", 9)),
                UserOutcome::Conflict,
                "{name}"
            );
        }
        assert_eq!(apply(&c, set_groups("corp", "c b a", 5)), UserOutcome::Done);
        assert_eq!(
            groups_of_ada(&c),
            ["admins", "corp:a", "corp:b", "corporate", "other:admins"]
        );
    }

    #[test]
    fn groups_end_with_the_link() {
        for change in [
            unlink("ada", "1"),
            UserChange::UnlinkAllProviders { user: "ada".into() },
        ] {
            let c = database();
            link(&c, account("1", "ada"));
            for provider in ["corp", "other"] {
                apply(&c, set_groups(provider, "staff", 9));
            }
            assert_eq!(apply(&c, change), UserOutcome::Done);
            assert_eq!(groups_of_ada(&c), ["other:staff"]);
        }
    }

    #[test]
    fn changed_columns_of_accounts_are_detected() {
        let changes = "issuer = 'x'; subject = '2'; user = 'bob'; linked_at = 1; crc = crc + 1; frame = zeroblob(60)";
        for change in changes.split("; ") {
            let c = database();
            link(&c, account("1", "ada"));
            assert_eq!(
                c.execute(&format!("UPDATE provider_accounts SET {change}"), []),
                Ok(1),
                "{change}"
            );
            assert!(user_tables::open(&c).is_err(), "{change}");
        }
    }

    #[test]
    fn rebuilt_table_contains_all_accounts() {
        let c = database();
        link(&c, account("1", "ada"));
        c.execute_batch("ALTER TABLE provider_accounts ADD COLUMN picture TEXT")
            .expect("change the table");
        user_tables::open(&c).expect("rebuild the tables");
        assert_eq!(list_of_user(&c, "ada"), Ok(vec![account("1", "ada")]));
    }
}
