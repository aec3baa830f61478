//! Account output: prints accounts, invitations and one-time links for `sojourn user`.
//!
//! Users choose their names and those of their passkeys, so everything passes through `output`,
//! which replaces control characters.

use std::collections::BTreeSet;
use std::io::Write;

use sojourn_control::protocol::{
    AccountView, FactorType, FactorView, OneTimeLink, OneTimeLinkPurpose, OpenInvitation,
    PeopleFilter, TokenDetails, UserRole,
};
use sojourn_control::{TokenRequest, UserRequest};

use crate::terminal::hints;
use crate::terminal::output::{self, format_time, replace_control_chars};
use crate::{CommonArgs, Failure};

/// Prints the accounts that the filter selects.
pub(super) fn print_accounts(
    common: &CommonArgs,
    filter: &PeopleFilter,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let pages = common.pages(|after| UserRequest::List {
        filter: filter.clone(),
        after,
    })?;
    let row = |u: AccountView| {
        vec![
            u.email.clone(),
            u.profile.full_name(),
            format_time(u.created_at),
            describe_state(&u),
            u.username,
            u.groups.join(", "),
        ]
    };
    output::print_list(
        out,
        json,
        pages,
        &["EMAIL", "NAME", "CREATED", "STATE", "USER NAME", "GROUPS"],
        row,
    )
}

pub(super) fn print_invitations(
    common: &CommonArgs,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let pages = common.pages(|after| UserRequest::Invitations { after })?;
    let row = |it: OpenInvitation| {
        let role = if it.admin { "admin" } else { "user" };
        vec![
            it.email,
            role.to_owned(),
            it.invited_by.unwrap_or_default(),
            format_time(it.expires_at),
            it.id,
            it.account_expires_at.map(format_time).unwrap_or_default(),
            it.groups.join(", "),
        ]
    };
    output::print_list(
        out,
        json,
        pages,
        &[
            "EMAIL",
            "ROLE",
            "INVITED BY",
            "EXPIRES",
            "ID",
            "ACCOUNT EXPIRES",
            "GROUPS",
        ],
        row,
    )
}

fn describe_state(user: &AccountView) -> String {
    let mut parts = Vec::new();
    parts.extend(user.admin.then_some("admin"));
    parts.extend(user.role.map(UserRole::name));
    parts.push(if user.approved {
        "approved"
    } else {
        "waits for approval"
    });
    parts.extend((!user.verified).then_some("address not verified"));
    parts.extend(user.lacks_factor.then_some("must add a second factor"));
    let lacks_password = user.password_scheme.is_empty() && user.directory.is_none();
    parts.extend(lacks_password.then_some("no password"));
    parts.extend(user.disabled.then_some("disabled"));
    let until = user
        .expires_at
        .map(|date| format!("until {}", format_time(date)));
    parts.extend(until.as_deref());
    parts.join(", ")
}

pub(super) fn print_account(user: &AccountView, out: &mut dyn Write) -> Result<(), Failure> {
    let password = match &user.directory {
        Some(name) => format!("in the directory {name}"),
        None if user.password_scheme.is_empty() => "none".to_owned(),
        None => user.password_scheme.clone(),
    };
    let mut pairs = vec![
        ("email", user.email.clone()),
        ("name", user.profile.full_name()),
        ("id", user.id.clone()),
        ("created", format_time(user.created_at)),
        ("password", password),
    ];
    if !user.username.is_empty() {
        pairs.insert(1, ("user name", user.username.clone()));
    }
    if !user.language.is_empty() {
        pairs.push(("language", user.language.clone()));
    }
    for (name, text) in &user.attributes {
        pairs.push((name, text.clone()));
    }
    for factor in user.factors.iter().flatten() {
        // the line of the password already names the directory, whose link records no use
        let provider = factor.name.split(':').next();
        if factor.kind != FactorType::Provider || provider != user.directory.as_deref() {
            pairs.push(("factor", describe_factor(factor)));
        }
    }
    pairs.extend([
        ("groups", user.groups.join(", ")),
        ("state", describe_state(user)),
    ]);
    output::print_pairs(out, &pairs)?;
    if user.disabled {
        warn_of_open_apps(user, out)?;
    }
    if user
        .factors
        .iter()
        .flatten()
        .any(|factor| !factor.confirmed)
    {
        let email = hints::quote(&replace_control_chars(&user.email));
        let hint = format!(
            "  hint: if no email arrives, `sojourn user link {email}` lets them add a factor without it"
        );
        writeln!(out, "{}", hints::complete(&hint))?;
    }
    Ok(())
}

/// The account with its factors.
pub(super) fn load_account(common: &CommonArgs, email: &str) -> Result<AccountView, Failure> {
    common.call_node(UserRequest::Show {
        email: email.to_owned(),
        with_open_apps: false,
    })
}

/// Like [`load_account`], but the node also searches its whole audit log.
pub(crate) fn load_with_open_apps(
    common: &CommonArgs,
    email: &str,
) -> Result<AccountView, Failure> {
    common.call_node(UserRequest::Show {
        email: email.to_owned(),
        with_open_apps: true,
    })
}

/// Names the apps in which revoking the user's sessions may not sign them out.
pub(crate) fn warn_of_open_apps(user: &AccountView, out: &mut dyn Write) -> Result<(), Failure> {
    warn_of_apps(&user.email, &user.open_apps, out)
}

/// The same for any description of users.
pub(crate) fn warn_of_apps(who: &str, apps: &[String], out: &mut dyn Write) -> Result<(), Failure> {
    if !apps.is_empty() {
        let warning = format!("{who} may still be signed in to {}", apps.join(", "));
        let hint = "Sojourn cannot notify an app that has no logout URL, nor revoke a session that it cannot read or that began after a restored backup, so sign them out there too";
        writeln!(
            out,
            "CAUTION: {}\n  hint: {hint}",
            replace_control_chars(&warning)
        )?;
    }
    Ok(())
}

/// The account's valid keys, access tokens and guest links.
pub(crate) fn load_tokens(common: &CommonArgs, email: &str) -> Result<Vec<TokenDetails>, Failure> {
    common.call_node(TokenRequest::List {
        email: email.to_owned(),
    })
}

pub(super) fn name_tokens(tokens: &[TokenDetails]) -> String {
    let names: Vec<&str> = tokens.iter().map(|token| token.name.as_str()).collect();
    replace_control_chars(&names.join(", "))
}

/// Names the keys and tokens that a revocation of the user's sessions has left.
pub(crate) fn warn_of_valid_tokens(
    user: &AccountView,
    tokens: &[TokenDetails],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if tokens.is_empty() {
        return Ok(());
    }
    let email = replace_control_chars(&user.email);
    writeln!(
        out,
        "CAUTION: these keys and tokens of {email} are still valid: {}",
        name_tokens(tokens)
    )?;
    let email = hints::quote(&email);
    let hint = format!(
        "  hint: `sojourn token list {email}` and `sojourn pass list {email}` show the IDs that `remove` takes"
    );
    Ok(writeln!(out, "{}", hints::complete(&hint))?)
}

fn describe_factor(factor: &FactorView) -> String {
    let used = match factor.last_used {
        Some(day) => format!("last used {:.10}", format_time(day)),
        None => "never used".to_owned(),
    };
    let state = if factor.confirmed {
        ""
    } else {
        ", waits for email confirmation"
    };
    match factor.kind {
        FactorType::RecoveryCodes => format!("{} recovery codes left", factor.left),
        FactorType::Totp => format!("authenticator app, {used}{state}"),
        FactorType::Provider => format!("{}, {used}", factor.name),
        FactorType::Passkey => format!("passkey {}, {used}{state}", factor.name),
    }
}

/// Prints the link, with a warning if it creates the first admin: an operator who mistyped an
/// address must not send such a link to a user.
pub(super) fn print_requested_link(
    email: &str,
    link: &OneTimeLink,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if link.purpose == OneTimeLinkPurpose::FirstAdmin {
        writeln!(
            out,
            "CAUTION: no account has the address {}, and there is no admin yet.\n\
             The person who opens this link becomes the FIRST ADMIN, with all rights.",
            replace_control_chars(email)
        )?;
    }
    print_link(link, out)
}

pub(super) fn print_link(link: &OneTimeLink, out: &mut dyn Write) -> Result<(), Failure> {
    Ok(writeln!(
        out,
        "{}\nworks once, until {}",
        replace_control_chars(&link.url),
        format_time(link.expires_at)
    )?)
}

/// Warns if an access rule names one of these groups with other capital letters: it does not let
/// its members pass.
pub(super) fn warn_of_similar_groups(
    common: &CommonArgs,
    groups: &[String],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    // this user may not be allowed to read the settings, and a missing hint is no failure
    let Ok(config) = common.load_config() else {
        return Ok(());
    };
    let similar: BTreeSet<&str> = config
        .access
        .iter()
        .filter_map(|rule| rule.policy.find_similar_group(groups))
        .collect();
    for name in similar {
        writeln!(
            out,
            "  hint: an access rule names the group {name}, which is a different group: group names are case-sensitive"
        )?;
    }
    Ok(())
}

/// The end of a line about a new account: ", in staff, sales". Empty without groups.
pub(super) fn name_groups(groups: &[String]) -> String {
    if groups.is_empty() {
        return String::new();
    }
    format!(", in {}", replace_control_chars(&groups.join(", ")))
}
