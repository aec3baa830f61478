//! Account links: invitations, and links that are mailed to users, for `sojourn user`.
//!
//! The node only queues an invitation, so the command does not claim that it was sent.
//! `user link --mail` waits for the mail server's reply, so it also tests the settings.

use std::io::{self, Write};

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use sojourn_base::locale::Locale;
use sojourn_control::protocol::{Expiry, FailureKind, Invitation, MailDelivery};
use sojourn_control::{ControlError, UserRequest};

use super::account_edit::{parse_language, parse_until};
use super::account_import::split_all_groups;
use super::account_output::{name_groups, print_link, warn_of_similar_groups};
use crate::terminal::output::{format_time, replace_control_chars};
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
pub(crate) struct UserInviteArgs {
    /// Email address of the person; with --withdraw, also the id of the invitation
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
    /// Make the account an admin
    #[arg(long)]
    admin: bool,
    /// Put the account into these groups, separated by commas; can be repeated
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    group: Vec<String>,
    /// Disable the account at the end of this day (UTC), at an RFC 3339 time, or never
    #[arg(long, value_name = "DATE", value_parser = parse_until, conflicts_with = "admin")]
    until: Option<Expiry>,
    /// Language of the invitation and of the account's emails, such as de or pt-BR
    #[arg(long, value_name = "TAG", value_parser = parse_language)]
    language: Option<Locale>,
    /// Print the link even if it is sent by email
    #[arg(long)]
    link: bool,
    /// Withdraw all invitations for the email address
    #[arg(long, conflicts_with_all = ["admin", "group", "until", "language", "link"])]
    withdraw: bool,
}

impl UserInviteArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let Self {
            email,
            admin,
            group,
            until,
            language,
            link: is_link_wanted,
            withdraw,
        } = self;
        let shown = replace_control_chars(&email);
        if withdraw {
            common.call_node::<()>(UserRequest::WithdrawInvitation { email })?;
            let is_address = shown.contains('@');
            let ended = if is_address {
                "invitations for {} are"
            } else {
                "the invitation {} is"
            };
            return Ok(writeln!(
                out,
                "{} no longer valid",
                ended.replace("{}", &shown)
            )?);
        }
        let invitation: Invitation = common.call_node(UserRequest::Invite {
            email,
            admin,
            expiry: until.unwrap_or(Expiry::Never),
            language: language.map_or("", Locale::tag).to_owned(),
            groups: split_all_groups(&group),
            is_permanent: until == Some(Expiry::Never),
        })?;
        print_terms(&shown, admin, &invitation, out)?;
        warn_of_similar_groups(common, &invitation.groups, out)?;
        if invitation.mailed && !is_link_wanted {
            Ok(())
        } else {
            print_link(&invitation.link, out)
        }
    }
}

fn print_terms(
    email: &str,
    makes_admin: bool,
    invitation: &Invitation,
    out: &mut dyn Write,
) -> io::Result<()> {
    let role = if makes_admin { " as an admin" } else { "" };
    write!(
        out,
        "invited {email}{role}{}",
        name_groups(&invitation.groups)
    )?;
    if let Some(date) = invitation.account_expires_at {
        write!(out, "; the account expires at {}", format_time(date))?;
    }
    if !invitation.language.is_empty() {
        write!(out, "; the language is {}", invitation.language)?;
    }
    if invitation.mailed {
        write!(out, "; the mail is queued")?;
    }
    writeln!(out)?;
    if invitation.drops_admin {
        writeln!(
            out,
            "note: the earlier invitation was for an admin, and this one is not\n  hint: to invite an admin, repeat the \
             command with --admin"
        )?;
    }
    Ok(())
}

/// Lets `user disable` and `user delete` withdraw the invitation of an email address that has no account.
///
/// `failure` is that of looking up the account. It is returned unless it says that there is none.
pub(super) fn withdraw_instead(
    common: &CommonArgs,
    email: &str,
    failure: Failure,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if !is_not_found(&failure) {
        return Err(failure);
    }
    // not `Delete`, which could hit an account that was created just now
    let withdrawn = common.call_node::<()>(UserRequest::Disable {
        email: email.to_owned(),
    });
    if withdrawn.as_ref().is_err_and(is_not_found) {
        return Err(Failure::because(
            "nobody was disabled",
            "user not found",
            "the user may have changed their email address; `sojourn activity --action account.changed` shows who has \
             edited their account, and `sojourn user list` shows all",
        ));
    }
    withdrawn?;
    let email = replace_control_chars(email);
    Ok(writeln!(
        out,
        "{email} has no account; withdrew the invitation"
    )?)
}

fn is_not_found(failure: &Failure) -> bool {
    matches!(
        failure,
        Failure::Control(ControlError::Refused(refusal)) if refusal.kind == FailureKind::NotFound
    )
}

/// Mails a link that sets a new password, and reports what the mail server answered.
pub(super) fn mail_link(
    common: &CommonArgs,
    email: &str,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let shown = replace_control_chars(email);
    match common.call_node(UserRequest::MailLink {
        email: email.to_owned(),
    })? {
        MailDelivery::Accepted => Ok(writeln!(out, "mailed a link to {shown}")?),
        MailDelivery::Failed(reason) => {
            let hint = "the node tries again for a day, so the email may still arrive; check mail.smtp and mail.from, \
                        or print a link without --mail";
            let what = format!("the mail to {shown} was not sent yet");
            Err(Failure::because(what, replace_control_chars(&reason), hint))
        }
        MailDelivery::Refused(reason) => {
            let hint = "it is not sent again; check mail.from and the email address, or print a link without --mail";
            let what = format!("the mail server refused the mail to {shown}");
            Err(Failure::because(what, replace_control_chars(&reason), hint))
        }
        MailDelivery::Waiting => Ok(writeln!(
            out,
            "a link for {shown} is queued; the mail server has not answered yet"
        )?),
    }
}
