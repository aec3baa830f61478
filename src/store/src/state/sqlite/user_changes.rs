//! User changes: applies changes to the users' database.
//!
//! The result depends only on the database and the change, which contains the time and all random
//! values. SQLite checks that addresses and ids are unique, at the same position in the log on
//! every node.
//!
//! When a password is set by a link or by an operator, and when an account is disabled, the user's
//! one-time links and tokens end: an intruder may have created them. When the user changes the
//! password, both stay valid. Factors stay in all of these cases, because a link alone must not
//! replace them. Accounts at providers and unconfirmed factors end with every new password.
//! `identity` adds changes for that, because the effect of an older change must stay the same.

use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension, params};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow as _;
use super::user_rows::{LinkRow, find_user, set_email, update_user};
use super::{activity, deliveries, factor_rows, history, provider_rows, token_rows, username_rows};
use crate::state::{
    AccountStatus, LinkUse, NewUser, ProviderAccount, User, UserChange, UserEdit, UserOutcome,
    UserRow,
};

/// Applies one change inside the caller's transaction.
pub fn apply(c: &Connection, change: &UserChange) -> rusqlite::Result<UserOutcome> {
    match change {
        UserChange::Add(user) => done_or_conflict(insert_new_user(c, user)?),
        UserChange::Import(users) => import_users(c, users),
        UserChange::SetPassword {
            user,
            hash,
            only_if,
        } => {
            let outcome = set_password(c, user, hash, only_if.as_deref())?;
            // an intruder who knows the old password must not be able to end the owner's recovery
            // link
            if outcome == UserOutcome::Done && only_if.is_none() {
                delete_links_and_tokens(c, user)?;
            }
            Ok(outcome)
        }
        UserChange::SetNames { user, profile } => {
            done_or_not_found(update_user(c, user, |user, _| {
                user.profile.clone_from(profile);
            })?)
        }
        UserChange::SetDisabled { user, disabled } => {
            if *disabled {
                delete_links_and_tokens(c, user)?;
            }
            done_or_not_found(update_user(c, user, |user, _| {
                user.disabled = *disabled;
                user.disabled_by_sync = false;
                user.disabled_by_app.clear();
                user.expires_at = user.expires_at.filter(|_| *disabled);
            })?)
        }
        UserChange::Approve { user } => {
            done_or_not_found(update_user(c, user, |user, _| user.approved = true)?)
        }
        UserChange::Delete { user } => done_or_not_found(delete_user(c, user)?),
        UserChange::AddLink {
            digest,
            usage,
            expires_at,
            now,
        } => add_link(
            c,
            &LinkRow {
                digest: *digest,
                usage: usage.clone(),
                expires_at: *expires_at,
            },
            *now,
        ),
        UserChange::SpendLink {
            digest,
            user,
            hash,
            now,
        } => match find_link(c, digest, *now)? {
            Some(LinkUse::SetPassword(owner)) if owner == *user => {
                delete_links_and_tokens(c, user)?;
                set_password(c, user, hash, None)
            }
            _ => Ok(UserOutcome::InvalidLink),
        },
        UserChange::SpendAdminLink { digest, user, now } => {
            spend_admin_link(c, digest, *now, || {
                done_or_conflict(insert_new_user(c, user)?)
            })
        }
        UserChange::AddToken { token, max } => token_rows::add(c, token, *max),
        UserChange::AddKey { key, max } => token_rows::add(c, key, *max),
        UserChange::DeleteToken { id, user } => {
            done_or_not_found(token_rows::delete(c, id, user.as_deref())?)
        }
        UserChange::TouchTokens(used) => {
            used.iter()
                .try_for_each(|(id, day)| token_rows::touch(c, id, *day))?;
            Ok(UserOutcome::Done)
        }
        UserChange::SetGroups { user, groups } => {
            done_or_not_found(update_user(c, user, |user, _| {
                user.groups.clone_from(groups)
            })?)
        }
        UserChange::SetStatus { user, status } => set_status(c, user, *status),
        UserChange::SpendAdminLinkFor { digest, user, now } => {
            spend_admin_link(c, digest, *now, || {
                set_status(c, user, AccountStatus::ADMIN)
            })
        }
        UserChange::AddFactor { factor, max } => factor_rows::add(c, factor, *max),
        UserChange::RemoveFactors { user, id } => factor_rows::remove(c, user, id.as_deref()),
        UserChange::ConfirmFactors { user } => {
            done_or_not_found(factor_rows::confirm_all_of_user(c, user)?)
        }
        UserChange::UseFactor {
            user,
            id,
            day,
            counter,
            recovery_digest,
        } => factor_rows::update(c, user, id, |factor| {
            factor.record_use(*day, *counter, recovery_digest.as_ref())
        }),
        UserChange::SetEmail { user, email } => set_email(c, user, email),
        UserChange::Together(changes) => apply_together(c, changes),
        UserChange::LinkProvider { account, max } => provider_rows::link(c, account, *max),
        UserChange::UnlinkProvider {
            user,
            issuer,
            subject,
        } => provider_rows::unlink(c, user, issuer, subject),
        UserChange::TouchProvider {
            issuer,
            subject,
            day,
            email,
        } => done_or_not_found(provider_rows::touch(c, issuer, subject, *day, email)?),
        UserChange::SetProviderGroups {
            user,
            provider,
            groups,
            max,
        } => provider_rows::set_groups(c, user, provider, groups, *max),
        UserChange::AddLinkedUser { user, account } => {
            done_or_conflict(add_linked_user(c, user, account)?)
        }
        UserChange::UnlinkAllProviders { user } => provider_rows::unlink_all(c, user),
        UserChange::Create {
            user,
            password_hash,
        } => create_user(c, user, password_hash),
        UserChange::Edit {
            user,
            edit,
            groups_max,
        } => edit_user(c, user, edit, *groups_max),
        UserChange::Each(changes) => {
            let outcomes = changes.iter().map(|change| apply(c, change));
            outcomes.collect::<Result<_, _>>().map(UserOutcome::Each)
        }
        UserChange::RecordSignIn { user, day } => {
            history::record_sign_in(c, user, *day).map(|()| UserOutcome::Done)
        }
        UserChange::RecordChange { user, change, max } => {
            history::record_change(c, user, change, *max).map(|()| UserOutcome::Done)
        }
        UserChange::ConfirmFactor { user, id } => factor_rows::update(c, user, id, |factor| {
            factor.confirmed = true;
            true
        }),
        UserChange::RemoveUnconfirmedFactors { user } => factor_rows::remove_unconfirmed(c, user),
        UserChange::DemandSecondStep { user, is_demanded } => {
            factor_rows::demand_second_step(c, user, *is_demanded)
        }
        UserChange::ReserveId { user } => {
            username_rows::reserve_id(c, user).map(|()| UserOutcome::Done)
        }
        UserChange::SetRole { user, role } => {
            done_or_not_found(update_user(c, user, |user, _| {
                user.admin = false;
                user.role = *role;
                user.approved |= role.is_some();
                user.verified |= role.is_some();
            })?)
        }
        UserChange::RequireNoRole { user } => Ok(match find_user(c, user)? {
            None => UserOutcome::NotFound,
            Some(row) if row.user.admin || row.user.role.is_some() => UserOutcome::HasRole,
            Some(_) => UserOutcome::Done,
        }),
        UserChange::RequirePlain { user, app, groups } => {
            let links = provider_rows::list_of_user(c, user)?;
            Ok(match find_user(c, user)? {
                None => UserOutcome::NotFound,
                Some(row) if row.user.is_plain_for(app, groups, &links) => UserOutcome::Done,
                Some(_) => UserOutcome::NotPlain,
            })
        }
        UserChange::MarkDisabledByApp { user, app } => {
            done_or_not_found(update_user(c, user, |user, _| {
                user.disabled_by_app.clone_from(app);
            })?)
        }
        UserChange::RequireExpired { user, now } => {
            done_or_conflict(find_user(c, user)?.is_some_and(|row| row.user.is_due_to_expire(*now)))
        }
        UserChange::RequireUnchanged(planned) => {
            let stored = find_user(c, &planned.id)?;
            done_or_conflict(stored.is_some_and(|row| row.user.is_same_for_sync(planned)))
        }
        UserChange::SetSyncState {
            user,
            password_stamp,
            disabled_by_sync,
        } => done_or_not_found(update_user(c, user, |user, _| {
            user.password_stamp.clone_from(password_stamp);
            user.disabled = *disabled_by_sync || user.disabled && !user.disabled_by_sync;
            user.disabled_by_sync = *disabled_by_sync;
        })?),
        UserChange::Record { event, change } => {
            let affected = change.as_deref().map_or_else(Vec::new, affected_users);
            activity::record(c, event, change.as_deref(), &affected, apply)
        }
        UserChange::RecordAll(events) => {
            activity::record_all(c, events).map(|()| UserOutcome::Done)
        }
        UserChange::RecordQueued(events) => {
            activity::record_queued(c, events).map(|()| UserOutcome::Done)
        }
        UserChange::TrimActivity { kind, from, to } => {
            activity::trim(c, *kind, *from, *to).map(|()| UserOutcome::Done)
        }
        UserChange::ForgetActivity { user } => {
            activity::forget(c, user).map(|()| UserOutcome::Done)
        }
        UserChange::SetReceivers(apps) => {
            deliveries::set_receivers(c, apps).map(|()| UserOutcome::Done)
        }
        UserChange::Delivered(report) => {
            deliveries::record_report(c, report).map(|()| UserOutcome::Done)
        }
    }
}

/// Applies all changes, or none if the outcome of one is not `Done`.
fn apply_together(c: &Connection, changes: &[UserChange]) -> rusqlite::Result<UserOutcome> {
    c.execute_batch("SAVEPOINT together")?;
    for change in changes {
        let outcome = apply(c, change)?;
        if outcome != UserOutcome::Done {
            c.execute_batch("ROLLBACK TO together; RELEASE together")?;
            return Ok(outcome);
        }
    }
    c.execute_batch("RELEASE together")?;
    Ok(UserOutcome::Done)
}

/// The ids of the users whose rows or factors a change may modify. The last use of a factor does
/// not count.
pub fn affected_users(change: &UserChange) -> Vec<&String> {
    match change {
        UserChange::Add(user) | UserChange::SpendAdminLink { user, .. } => vec![&user.id],
        UserChange::Import(users) => users.iter().map(|user| &user.id).collect(),
        UserChange::SetPassword { user, .. }
        | UserChange::SetNames { user, .. }
        | UserChange::SetDisabled { user, .. }
        | UserChange::MarkDisabledByApp { user, .. }
        | UserChange::Approve { user }
        | UserChange::SetGroups { user, .. }
        | UserChange::SetStatus { user, .. }
        | UserChange::SpendAdminLinkFor { user, .. }
        | UserChange::SetEmail { user, .. }
        | UserChange::SpendLink { user, .. }
        | UserChange::UnlinkProvider { user, .. }
        | UserChange::SetProviderGroups { user, .. }
        | UserChange::UnlinkAllProviders { user }
        | UserChange::RemoveFactors { user, .. }
        | UserChange::ConfirmFactors { user }
        | UserChange::ConfirmFactor { user, .. }
        | UserChange::RemoveUnconfirmedFactors { user }
        | UserChange::DemandSecondStep { user, .. }
        | UserChange::Edit { user, .. }
        | UserChange::SetRole { user, .. }
        | UserChange::SetSyncState { user, .. }
        | UserChange::Delete { user } => vec![user],
        UserChange::AddFactor { factor, .. } => vec![&factor.user],
        UserChange::AddLinkedUser { user, .. } => vec![&user.id],
        UserChange::Create { user, .. } => vec![&user.id],
        UserChange::AddLink { .. }
        | UserChange::AddToken { .. }
        | UserChange::AddKey { .. }
        | UserChange::DeleteToken { .. }
        | UserChange::TouchTokens(_)
        | UserChange::UseFactor { .. }
        | UserChange::LinkProvider { .. }
        | UserChange::RecordSignIn { .. }
        | UserChange::RecordChange { .. }
        | UserChange::ReserveId { .. }
        | UserChange::RequireNoRole { .. }
        | UserChange::RequirePlain { .. }
        | UserChange::RequireExpired { .. }
        | UserChange::RequireUnchanged(_)
        | UserChange::RecordAll(_)
        | UserChange::RecordQueued(_)
        | UserChange::TrimActivity { .. }
        | UserChange::ForgetActivity { .. }
        | UserChange::SetReceivers(_)
        | UserChange::Delivered(_)
        | UserChange::TouchProvider { .. } => Vec::new(),
        UserChange::Record { change, .. } => {
            change.as_deref().map_or_else(Vec::new, affected_users)
        }
        UserChange::Together(changes) | UserChange::Each(changes) => {
            changes.iter().flat_map(affected_users).collect()
        }
    }
}

pub fn has_admin(c: &Connection) -> rusqlite::Result<bool> {
    c.query_row(
        "SELECT EXISTS (SELECT 1 FROM users WHERE admin = 1)",
        [],
        |row| row.get(0),
    )
}

/// The purpose of a link; `None` if it is unknown, used or expired at `now`.
pub fn find_link(
    c: &Connection,
    digest: &[u8; 32],
    now: Millis,
) -> rusqlite::Result<Option<LinkUse>> {
    const SQL: &str = "SELECT * FROM links WHERE digest = ?1 AND expires_at > ?2";
    let row = c
        .query_row(SQL, params![digest, now], LinkRow::read)
        .optional()?;
    Ok(row.map(|row| row.usage))
}

fn done_or_not_found(is_found: bool) -> rusqlite::Result<UserOutcome> {
    Ok(if is_found {
        UserOutcome::Done
    } else {
        UserOutcome::NotFound
    })
}

fn done_or_conflict(is_added: bool) -> rusqlite::Result<UserOutcome> {
    Ok(if is_added {
        UserOutcome::Done
    } else {
        UserOutcome::Conflict
    })
}

/// Returns `false` if the id or the address is taken.
fn insert_new_user(c: &Connection, new: &NewUser) -> rusqlite::Result<bool> {
    let row = UserRow {
        user: Arc::new(new.clone().into()),
        password_hash: new.password_hash.clone(),
    };
    row.write(c, "INSERT OR IGNORE")
}

fn create_user(c: &Connection, user: &User, password_hash: &str) -> rusqlite::Result<UserOutcome> {
    let has_username = !user.username.is_empty();
    if has_username && !username_rows::is_free_for(c, &user.username, &user.id)? {
        return Ok(UserOutcome::UsernameTaken);
    }
    let row = UserRow {
        user: Arc::new(user.clone()),
        password_hash: password_hash.to_owned(),
    };
    if username_rows::is_name_of_other(c, &user.id)? || !row.write(c, "INSERT OR IGNORE")? {
        return Ok(UserOutcome::Conflict);
    }
    if has_username {
        username_rows::reserve(c, &user.username, &user.id)?;
    }
    Ok(UserOutcome::Done)
}

fn edit_user(
    c: &Connection,
    id: &str,
    edit: &UserEdit,
    groups_max: u32,
) -> rusqlite::Result<UserOutcome> {
    let username = edit.username.as_deref().filter(|name| !name.is_empty());
    if let Some(name) = username
        && !username_rows::is_free_for(c, name, id)?
    {
        return Ok(UserOutcome::UsernameTaken);
    }
    let mut outcome = UserOutcome::NotFound;
    update_user(c, id, |user, _| {
        let edited = edit.apply(user.clone());
        if edited.groups.len() > groups_max as usize {
            outcome = UserOutcome::TooManyGroups;
        } else if edited.admin && edited.expires_at.is_some() {
            outcome = UserOutcome::AdminCannotExpire;
        } else {
            *user = edited;
            outcome = UserOutcome::Done;
        }
    })?;
    if let (Some(name), UserOutcome::Done) = (username, &outcome) {
        username_rows::reserve(c, name, id)?;
    }
    Ok(outcome)
}

fn import_users(c: &Connection, users: &[NewUser]) -> rusqlite::Result<UserOutcome> {
    let mut added = 0;
    for user in users {
        added += u64::from(insert_new_user(c, user)?);
    }
    Ok(UserOutcome::Imported(added))
}

/// Adds a user with an account at a provider. Returns `false` if the id, the address or the account
/// is taken: then neither is added.
fn add_linked_user(
    c: &Connection,
    user: &NewUser,
    account: &ProviderAccount,
) -> rusqlite::Result<bool> {
    let is_free = provider_rows::find(c, &account.issuer, &account.subject)?.is_none();
    Ok(is_free
        && account.user == user.id
        && insert_new_user(c, user)?
        && account.write(c, "INSERT")?)
}

/// Deletes a user with everything that is theirs. Returns `false` if there is no such user.
fn delete_user(c: &Connection, user: &str) -> rusqlite::Result<bool> {
    delete_links_and_tokens(c, user)?;
    factor_rows::remove(c, user, None)?;
    provider_rows::delete_all_of_user(c, user)?;
    history::delete(c, user)?;
    Ok(c.execute("DELETE FROM users WHERE id = ?1", [user])? == 1)
}

pub fn set_password(
    c: &Connection,
    user: &str,
    hash: &str,
    only_if: Option<&str>,
) -> rusqlite::Result<UserOutcome> {
    let mut has_changed = false;
    let is_found = update_user(c, user, |_, stored_hash| {
        has_changed = only_if.is_some_and(|expected| stored_hash != expected);
        if !has_changed {
            hash.clone_into(stored_hash);
        }
    })?;
    if has_changed {
        Ok(UserOutcome::Conflict)
    } else {
        done_or_not_found(is_found)
    }
}

fn set_status(c: &Connection, user: &str, status: AccountStatus) -> rusqlite::Result<UserOutcome> {
    done_or_not_found(update_user(c, user, |user, _| {
        user.admin = status.admin.unwrap_or(user.admin);
        user.approved = status.approved.unwrap_or(user.approved);
        user.verified = status.verified.unwrap_or(user.verified);
        if user.admin {
            user.role = None;
            user.expires_at = None;
        }
    })?)
}

/// Deletes the user's tokens, and the links that set their password.
fn delete_links_and_tokens(c: &Connection, user: &str) -> rusqlite::Result<()> {
    delete_links(c, user)?;
    token_rows::delete_all_of_user(c, user)
}

/// Deletes the links that set the user's password.
pub fn delete_links(c: &Connection, user: &str) -> rusqlite::Result<()> {
    c.prepare_cached("DELETE FROM links WHERE user = ?1")?
        .execute([user])
        .map(|_| ())
}

fn add_link(c: &Connection, link: &LinkRow, now: Millis) -> rusqlite::Result<UserOutcome> {
    if link.usage == LinkUse::FirstAdmin && has_admin(c)? {
        return Ok(UserOutcome::AdminExists);
    }
    c.execute("DELETE FROM links WHERE expires_at <= ?1", [now])?;
    link.write(c, "INSERT OR REPLACE")?;
    Ok(UserOutcome::Done)
}

/// Makes the first admin by calling `make_admin`, and deletes all links for the first admin.
fn spend_admin_link(
    c: &Connection,
    digest: &[u8; 32],
    now: Millis,
    make_admin: impl FnOnce() -> rusqlite::Result<UserOutcome>,
) -> rusqlite::Result<UserOutcome> {
    if find_link(c, digest, now)? != Some(LinkUse::FirstAdmin) {
        return Ok(UserOutcome::InvalidLink);
    }
    if has_admin(c)? {
        return Ok(UserOutcome::AdminExists);
    }
    let outcome = make_admin()?;
    if outcome == UserOutcome::Done {
        c.execute("DELETE FROM links WHERE user IS NULL", [])?;
    }
    Ok(outcome)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::sqlite::user_tables;
    use crate::state::tests::{new_user, set_password};

    const NOW: Millis = 1_000;

    /// A database with the users ada and bob, whose addresses are not verified.
    fn database() -> Connection {
        let c = Connection::open_in_memory().expect("open the database");
        user_tables::open(&c).expect("create the tables");
        for id in ["ada", "bob"] {
            let user = NewUser {
                verified: false,
                ..new_user(id)
            };
            assert_eq!(apply(&c, &UserChange::Add(user)), Ok(UserOutcome::Done));
        }
        c
    }

    /// The addresses of all users, and whether they are verified.
    fn addresses(c: &Connection) -> Vec<(String, bool)> {
        let mut addresses = Vec::new();
        let read = UserRow::read_all(c, |row| {
            addresses.push((row.user.email.clone(), row.user.verified));
            Ok(())
        });
        read.expect("read the users");
        addresses
    }

    fn change_email(user: &str, email: &str) -> UserChange {
        UserChange::SetEmail {
            user: user.into(),
            email: email.into(),
        }
    }

    /// Which links are valid after a change to ada: hers, bob's, the first admin's.
    fn links_after(change: &UserChange) -> [bool; 3] {
        let c = database();
        let usages = [
            LinkUse::SetPassword("ada".into()),
            LinkUse::SetPassword("bob".into()),
            LinkUse::FirstAdmin,
        ];
        for (n, usage) in usages.into_iter().enumerate() {
            let add = UserChange::AddLink {
                digest: [n as u8; 32],
                usage,
                expires_at: NOW + 1,
                now: NOW,
            };
            assert_eq!(apply(&c, &add), Ok(UserOutcome::Done));
        }
        apply(&c, change).expect("apply the change");
        [0, 1, 2].map(|n| {
            find_link(&c, &[n; 32], NOW)
                .expect("read the link")
                .is_some()
        })
    }

    #[test]
    fn changes_together_are_all_applied_or_none() {
        let c = database();
        let before = addresses(&c);
        let inner = UserChange::Together(vec![
            change_email("ada", "new@example.com"),
            set_password(None),
        ]);
        for (refused, outcome) in [
            (
                change_email("bob", "new@example.com"),
                UserOutcome::Conflict,
            ),
            (
                UserChange::Approve { user: "eve".into() },
                UserOutcome::NotFound,
            ),
        ] {
            let together = UserChange::Together(vec![
                inner.clone(),
                refused,
                change_email("bob", "b@example.com"),
            ]);
            assert_eq!(apply(&c, &together), Ok(outcome));
            assert_eq!(addresses(&c), before);
        }
        assert_eq!(affected_users(&inner), ["ada", "ada"]);
        assert_eq!(apply(&c, &inner), Ok(UserOutcome::Done));
        assert_eq!(
            addresses(&c),
            [("new@example.com".into(), true), before[1].clone()]
        );
    }

    #[test]
    fn verified_address_must_be_free() {
        let c = database();
        assert_eq!(
            apply(&c, &change_email("ada", "bob@example.com")),
            Ok(UserOutcome::Conflict)
        );
        assert_eq!(
            apply(&c, &change_email("eve", "eve@example.com")),
            Ok(UserOutcome::NotFound)
        );
        assert_eq!(
            apply(&c, &change_email("ada", "ada@example.com")),
            Ok(UserOutcome::Done),
            "it is now verified"
        );
        assert_eq!(
            addresses(&c)
                .iter()
                .map(|(_, verified)| *verified)
                .collect::<Vec<_>>(),
            [true, false]
        );
    }

    #[test]
    fn links_end_with_recovery_and_disabling() {
        let user = || "ada".to_owned();
        for change in [
            set_password(None),
            UserChange::SetDisabled {
                user: user(),
                disabled: true,
            },
            UserChange::Delete { user: user() },
            UserChange::SpendLink {
                digest: [0; 32],
                user: user(),
                hash: "new".into(),
                now: NOW,
            },
        ] {
            assert_eq!(links_after(&change), [false, true, true], "{change:?}");
        }
        for change in [
            set_password(Some("hash")),
            set_password(Some("another")),
            UserChange::SetDisabled {
                user: user(),
                disabled: false,
            },
            UserChange::Approve { user: user() },
            UserChange::SpendLink {
                digest: [1; 32],
                user: user(),
                hash: "new".into(),
                now: NOW,
            },
        ] {
            assert_eq!(links_after(&change), [true; 3], "{change:?}");
        }
    }
}
