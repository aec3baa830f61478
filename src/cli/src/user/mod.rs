//! `sojourn user`: manages accounts.
//!
//! An account that an operator creates here is approved, and its e-mail address counts as verified.

mod account_edit;
mod account_import;
mod account_links;
pub(crate) mod account_output;
pub(crate) mod password_input;

use std::io::{self, IsTerminal as _, Write};

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use sojourn_control::UserRequest;
use sojourn_control::protocol::{
    AccountView, AddedUser, FactorType, OneTimeLink, OneTimeLinkPurpose, PeopleFilter, PeopleView,
    Profile, RoleFilter, Since, UserAddRequest, UserRole, is_in_family_first_script,
};

use super::terminal::confirmation::confirm;
use super::terminal::hints;
use super::terminal::output::{self, replace_control_chars};
use super::{CommonArgs, Failure};
use account_edit::{UserGroupsArgs, UserSetArgs};
use account_import::{UserImportArgs, parse_pair, split_all_groups};
use account_links::{UserInviteArgs, mail_link, withdraw_instead};
use account_output::{
    load_account, load_tokens, load_with_open_apps, name_groups, name_tokens, print_account,
    print_accounts, print_invitations, print_link, print_requested_link, warn_of_open_apps,
    warn_of_similar_groups, warn_of_valid_tokens,
};
use password_input::read_password;

#[derive(Debug, Subcommand)]
pub(super) enum UserCommand {
    /// Create an account
    #[command(after_help = "\
Examples:
  sojourn user add ada@example.com --admin --name 'Ada Lovelace'
  sojourn user add ada@example.com --group staff --password-stdin < password.txt

Without --password-stdin, the command prints a one-time link for the user to set a password. It is valid for \
one hour.")]
    Add(UserAddArgs),
    /// Invite someone to create an approved account
    #[command(after_help = "\
Examples:
  sojourn user invite bob@example.com --group staff
  sojourn user invite bob@example.com --admin --link
  sojourn user invite bob@example.com --until 2030-01-31
  sojourn user invite bob@example.com --withdraw
  sojourn user invitations                         lists the open invitations

If a mail server is configured, the invitation is sent by email. Otherwise, or with --link, the command prints the \
link for you to hand over. It works even if sign-up is closed.

The invitation is valid for 7 days. A new one replaces all earlier ones for the same email address. It keeps their \
groups, expiry date and language unless you give others, but never --admin. To start afresh, withdraw it first.")]
    Invite(UserInviteArgs),
    /// List pending invitations
    #[command(after_help = "\
Examples:
  sojourn user invitations
  sojourn user invite --withdraw 019b4f7e-5b1c-7d3a-8c55-0a5d3f1b2c4d

The list includes the invitations of `sojourn user import --invite`. \
The security log uses the same ids. An admin's invitations are revoked when that admin is disabled, deleted or loses \
the admin role.")]
    Invitations {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// List accounts
    #[command(
        after_help = "Examples:\n  sojourn user list --group staff\n  sojourn user list --view no-factor --role any\n  sojourn user list --no-sign-in-since 180d --json"
    )]
    List {
        /// List only the members of this group; if repeated, of any of these groups
        #[arg(long, value_name = "NAME")]
        group: Vec<String>,
        /// List only one kind of account: waiting, no-factor, cannot-sign-in, away, expiring, disabled, admins or new
        #[arg(long, value_name = "VIEW")]
        view: Option<PeopleView>,
        /// List only people with this role: admin, support, auditor or any
        #[arg(long, value_name = "ROLE")]
        role: Option<RoleFilter>,
        /// List only people who have not signed in since a date such as 2026-01-31, or for days such as 90d
        #[arg(long, value_name = "WHEN")]
        no_sign_in_since: Option<Since>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show one account, and how its user signs in
    #[command(after_help = "\
Examples:
  sojourn user show ada@example.com
  sojourn session list --user ada@example.com      shows where the user is signed in")]
    Show {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Block an account from signing in, and revoke all its sessions and tokens
    #[command(after_help = "Example:\n  sojourn user disable ada@example.com")]
    Disable(AccountEmailArg),
    /// Allow a disabled account to sign in again, and remove its expiry date
    #[command(after_help = "Example:\n  sojourn user enable ada@example.com")]
    Enable(AccountEmailArg),
    /// Delete an account permanently, and revoke all its sessions and tokens
    #[command(after_help = "\
Examples:
  sojourn user delete ada@example.com
  sojourn user delete ada@example.com --yes

On a terminal, the command asks for confirmation. Services keep what they have stored about the user. `sojourn user \
disable` closes an account, but keeps its data.")]
    Delete {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Replace the password, and revoke all sessions and tokens
    #[command(
        after_help = "Example:\n  sojourn user set-password ada@example.com --password-stdin < password.txt"
    )]
    SetPassword {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Read the password from standard input, which keeps it out of the process list
        #[arg(long, required = true)]
        password_stdin: bool,
    },
    /// Reset a user's MFA: remove their passkeys, TOTP app and recovery codes
    #[command(after_help = "\
Example:
  sojourn user reset-factors ada@example.com

Verify the user's identity first: afterwards, the password alone is enough to sign in. All the user's sessions, keys, \
access tokens and guest links are revoked, because the lost device may have them.")]
    ResetFactors {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Leave the user's keys, access tokens and guest links valid
        #[arg(long)]
        keep_tokens: bool,
    },
    /// Print a one-time link to set the password, or to create the first admin
    #[command(after_help = "\
Examples:
  sojourn user link ada@example.com
  sojourn user link ada@example.com --mail

The link is valid for one hour. Unless the account has a second factor, it also signs the user in. A second factor \
added in that session is valid without email confirmation. This helps when users.mfa requires MFA and the \
confirmation email does not arrive.

With --mail, the command waits for the mail server's reply, so it also tests mail.smtp and mail.from.

If no account has the email address, the command fails, unless there is no admin yet. In that case, the person who \
opens the link becomes the first admin.")]
    Link {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Send a link by email instead of printing one. That link asks for a second factor, and
        /// removes all factors except the one used
        #[arg(long, conflicts_with = "json")]
        mail: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Approve a user who signed up, so that they can access apps and services
    #[command(after_help = "\
Examples:
  sojourn user approve ada@example.com
  sojourn user approve ada@example.com --email-verified

Users can enter any email address when they sign up, so services receive it only after it is verified.")]
    Approve {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Also mark the email address as verified
        #[arg(long)]
        email_verified: bool,
    },
    /// Grant or remove the admin role
    #[command(after_help = "\
Examples:
  sojourn user admin ada@example.com
  sojourn user admin ada@example.com --remove

Users can enter any email address when they sign up, so first make sure that the account belongs to the right person. \
The command also approves the account and marks its email address as verified.

If users.mfa requires MFA, a new admin must add a second factor before doing anything else.")]
    Admin {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// Remove the admin role, and revoke all sessions
        #[arg(long)]
        remove: bool,
    },
    /// Give a user the role admin, support or auditor, or remove their role
    #[command(after_help = "\
Examples:
  sojourn user role sam@example.com support
  sojourn user role sam@example.com none

A user has at most one role. Giving one also approves the account and marks its email address as verified, so first \
make sure that the account belongs to the right person. A user who loses a role is signed out of Sojourn.")]
    Role {
        /// Email address or username of the account
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: String,
        /// The new role
        role: RoleArg,
    },
    /// Change the username, the names, the attributes or the expiry date of an account
    #[command(after_help = "\
Examples:
  sojourn user set ada@example.com --username ada
  sojourn user set ada --attribute department=Sales --attribute phone=
  sojourn user set guest@example.com --until 2030-01-31

A username has letters from a to z, digits, dots, - and _. It is never given to another account, even after this one \
is renamed or deleted. Services that identify users by username may treat a renamed user as a new one.

Attributes are defined in the settings, for example [attributes.department].")]
    Set(UserSetArgs),
    /// Set a user's groups, or change the groups of many users at once
    #[command(after_help = "\
Examples:
  sojourn user groups ada@example.com staff,admins
  sojourn user groups ada@example.com 'site admins'
  sojourn user groups ada@example.com              removes the user from all groups
  sojourn user groups ada@example.com --add sales --remove support
  sojourn user groups --file sales.csv --add sales

Without names, the command asks for confirmation on a terminal. If names replace the groups, or there are none, it \
prints the removed groups and the command that restores them to standard error. `sojourn user show` lists a user's \
groups.

Access rules for forward auth ([[access]] in the settings) can require groups. Services receive the groups in the \
header Remote-Groups.")]
    Groups(UserGroupsArgs),
    /// Import or update accounts from a file
    #[command(after_help = "\
Examples:
  sojourn user import people.xlsx --dry-run
  sojourn user import people.csv --group staff --derive-usernames --invite

The file can be a list from Excel, LibreOffice, Google Workspace, Microsoft 365 or Active Directory, a table or dump of \
MySQL or PostgreSQL, LDIF, JSON, an htpasswd file, or the users of Authelia, Keycloak, Auth0 or Firebase. Its fields \
are email, and optionally id, username, first_name, last_name, name, password_hash, created_at, groups, disabled, \
expires_at, language, verified and your attributes, also in German, French or Spanish. People keep their passwords; each hash is \
replaced by argon2id at the next sign-in. Blocked and expired accounts are imported as disabled, and a future \
expires_at becomes the expiry date.

Second factors cannot be imported. The command stops if a user with a password has one, or if a password is temporary, \
until you add --drop-unsafe-passwords or --keep-unsafe-passwords.

You can run the import again. It then changes names, usernames and attributes, adds groups and disables accounts as \
the file says. It never replaces a password, an email address or an id, and never enables an account.")]
    Import(Box<UserImportArgs>),
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(super) enum RoleArg {
    /// Can see and change everything
    Admin,
    /// Can see people, and help those who have no role
    Support,
    /// Can see everything, and change nothing
    Auditor,
    /// An ordinary user
    None,
}

#[derive(Debug, Args)]
pub(super) struct AccountEmailArg {
    /// Email address or username of the account
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
}

#[derive(Debug, Args)]
pub(super) struct UserAddArgs {
    /// Email address of the account
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
    /// Make the account an admin
    #[arg(long)]
    admin: bool,
    /// Put the account into these groups, separated by commas; can be repeated
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    group: Vec<String>,
    /// Read the password from standard input
    #[arg(long)]
    password_stdin: bool,
    /// First and last name
    #[arg(long, default_value = "", hide_default_value = true)]
    name: String,
    /// Username, which also works for signing in
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    /// Value of a custom attribute defined in the settings; can be repeated
    #[arg(long, value_name = "NAME=TEXT", value_parser = parse_pair)]
    attribute: Vec<(String, String)>,
}

impl UserCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::Add(add) => add.run(common, out),
            Self::Invite(invite) => invite.run(common, out),
            Self::Invitations { json } => print_invitations(common, json, out),
            Self::List {
                group,
                view,
                role,
                no_sign_in_since,
                json,
            } => {
                let filter = PeopleFilter {
                    view: view.unwrap_or_default(),
                    role,
                    groups: split_all_groups(&group),
                    no_sign_in_since,
                };
                print_accounts(common, &filter, json, out)
            }
            Self::Show { email, json } => {
                let mut user = load_account(common, &email)?;
                if user.disabled {
                    user = load_with_open_apps(common, &email)?;
                }
                if json {
                    return Ok(output::print_json(out, &user)?);
                }
                print_account(&user, out)?;
                warn_of_similar_groups(common, &user.groups, out)
            }
            Self::Disable(AccountEmailArg { email }) => {
                let before = match load_with_open_apps(common, &email) {
                    Ok(account) => account,
                    Err(failure) => return withdraw_instead(common, &email, failure, out),
                };
                change_account(common, UserRequest::Disable { email }, "disabled", out)?;
                warn_of_open_apps(&before, out)?;
                warn_without_admin(common, out)
            }
            Self::Enable(AccountEmailArg { email }) => enable(common, email, out),
            Self::Approve {
                email,
                email_verified,
            } => approve(common, email, email_verified, out),
            Self::Admin { email, remove } => change_admin_right(common, email, remove, out),
            Self::Role { email, role } => change_role(common, email, role, out),
            Self::Delete { email, yes } => delete(common, &email, yes, out),
            Self::SetPassword { email, .. } => {
                let password = read_password("create a link instead: `sojourn user link EMAIL`")?;
                let before = load_with_open_apps(common, &email)?;
                common.call_node::<()>(UserRequest::SetPassword {
                    email: email.clone(),
                    password,
                })?;
                writeln!(
                    out,
                    "set the password of {} and revoked all sessions and tokens",
                    replace_control_chars(&email)
                )?;
                warn_of_open_apps(&before, out)
            }
            Self::ResetFactors { email, keep_tokens } => {
                reset_factors(common, email, keep_tokens, out)
            }
            Self::Link {
                email, mail: true, ..
            } => mail_link(common, &email, out),
            Self::Link { email, json, .. } => request_link(common, &email, json, out),
            Self::Set(set) => set.run(common, out),
            Self::Groups(groups) => groups.run(common, out),
            Self::Import(import) => import.run(common, out),
        }
    }
}

impl UserAddArgs {
    fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let password = if self.password_stdin {
            Some(read_password(
                "omit --password-stdin to get a link that sets the password",
            )?)
        } else {
            None
        };
        let name = self.name.trim();
        let (first, last) = name
            .rsplit_once(char::is_whitespace)
            .filter(|_| !is_in_family_first_script(name))
            .unwrap_or((name, ""));
        let groups = split_all_groups(&self.group);
        let account = UserAddRequest {
            email: self.email,
            profile: Profile::with_names(first.trim_end(), last),
            admin: self.admin,
            password,
            username: self.username.unwrap_or_default(),
            attributes: self.attribute.into_iter().collect(),
            groups: groups.clone(),
        };
        let AddedUser { user, link } = common.call_node(UserRequest::Add(account))?;
        let role = if user.admin { " as an admin" } else { "" };
        let email = replace_control_chars(&user.email);
        writeln!(out, "added {email}{role}{}", name_groups(&groups))?;
        warn_of_similar_groups(common, &groups, out)?;
        link.map_or(Ok(()), |link| print_link(&link, out))
    }
}

fn change_admin_right(
    common: &CommonArgs,
    email: String,
    remove: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let done = if remove {
        "removed the admin right from"
    } else {
        "granted the admin right to"
    };
    let user = change_account(
        common,
        UserRequest::Admin {
            email,
            admin: !remove,
        },
        done,
        out,
    )?;
    warn_after_role_change(common, &user, out)
}

fn change_role(
    common: &CommonArgs,
    email: String,
    role: RoleArg,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (role, done) = match role {
        RoleArg::Admin => return change_admin_right(common, email, false, out),
        RoleArg::Support => (Some(UserRole::Support), "gave the role support to"),
        RoleArg::Auditor => (Some(UserRole::Auditor), "gave the role auditor to"),
        RoleArg::None => (None, "removed any role from"),
    };
    let user = change_account(common, UserRequest::Role { email, role }, done, out)?;
    warn_after_role_change(common, &user, out)
}

fn warn_after_role_change(
    common: &CommonArgs,
    user: &AccountView,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if user.lacks_factor {
        let email = replace_control_chars(&user.email);
        writeln!(
            out,
            "  hint: users.mfa demands a second factor; until {email} adds one, nothing else opens"
        )?;
    }
    warn_without_admin(common, out)
}

fn delete(common: &CommonArgs, email: &str, yes: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let shown = replace_control_chars(email);
    let before = match load_with_open_apps(common, email) {
        Ok(account) => account,
        Err(failure) => return withdraw_instead(common, email, failure, out),
    };
    let asks = !yes && io::stdin().is_terminal();
    if asks {
        warn_of_open_apps(&before, &mut io::stderr())?;
    }
    if asks && !confirm(&format!("Delete {shown}? This cannot be undone."))? {
        let hint =
            "nothing was changed; `sojourn user disable` closes an account, but keeps its data";
        return Err(Failure::Other(format!(
            "the account was not deleted\n  hint: {hint}"
        )));
    }
    common.call_node::<()>(UserRequest::Delete {
        email: email.to_owned(),
    })?;
    writeln!(out, "deleted {shown}")?;
    warn_of_open_apps(&before, out)?;
    warn_without_admin(common, out)
}

fn reset_factors(
    common: &CommonArgs,
    email: String,
    keeps_tokens: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let before = load_with_open_apps(common, &email)?;
    let mut revoked = load_tokens(common, &email)?;
    let user: AccountView = common.call_node(UserRequest::ResetFactors {
        email,
        keeps_tokens,
    })?;
    // a node of the last release keeps them all
    let left = load_tokens(common, &user.email)?;
    revoked.retain(|token| left.iter().all(|other| other.id != token.id));
    let email = replace_control_chars(&user.email);
    // accounts at providers stay
    if before.factors.as_ref().is_some_and(|factors| {
        factors
            .iter()
            .all(|factor| factor.kind == FactorType::Provider)
    }) {
        writeln!(
            out,
            "{email} has no passkeys, apps or recovery codes; revoked all sessions"
        )?;
    } else {
        writeln!(
            out,
            "removed all passkeys, apps and recovery codes of {email}, and revoked all sessions"
        )?;
    }
    if !revoked.is_empty() {
        writeln!(
            out,
            "revoked their keys and tokens: {}",
            name_tokens(&revoked)
        )?;
    }
    warn_of_valid_tokens(&user, &left, out)?;
    if user.password_scheme.is_empty() {
        let hint = format!(
            "  hint: the account has no password; `sojourn user link {}` prints a link that sets one",
            hints::quote(&email)
        );
        writeln!(out, "{}", hints::complete(&hint))?;
    }
    warn_of_open_apps(&before, out)
}

fn request_link(
    common: &CommonArgs,
    email: &str,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let link: OneTimeLink = common.call_node(UserRequest::Link {
        email: email.to_owned(),
    })?;
    if json {
        return Ok(output::print_json(out, &link)?);
    }
    print_requested_link(email, &link, out)?;
    if link.purpose == OneTimeLinkPurpose::SetPassword {
        warn_without_admin(common, out)
    } else {
        Ok(())
    }
}

fn approve(
    common: &CommonArgs,
    email: String,
    email_verified: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let user: AccountView = common.call_node(UserRequest::Approve {
        email,
        email_verified,
    })?;
    let email = replace_control_chars(&user.email);
    writeln!(out, "approved {email}")?;
    if !user.verified {
        writeln!(
            out,
            "  hint: services do not receive an unverified address; confirm it with --email-verified"
        )?;
    }
    Ok(())
}

/// Warns if no admin is left after a change.
fn warn_without_admin(common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
    let has_admin: bool = common.call_node(UserRequest::HasAdmin)?;
    if !has_admin {
        let hint = "CAUTION: there is no admin\n  hint: `sojourn user admin EMAIL` makes an account an admin";
        writeln!(out, "{}", hints::complete(hint))?;
    }
    Ok(())
}

fn change_account(
    common: &CommonArgs,
    request: UserRequest,
    done: &str,
    out: &mut dyn Write,
) -> Result<AccountView, Failure> {
    let user: AccountView = common.call_node(request)?;
    writeln!(out, "{done} {}", replace_control_chars(&user.email))?;
    Ok(user)
}

fn enable(common: &CommonArgs, email: String, out: &mut dyn Write) -> Result<(), Failure> {
    let before = load_account(common, &email)?;
    let after = change_account(common, UserRequest::Enable { email }, "enabled", out)?;
    if let (Some(date), None) = (before.expires_at, after.expires_at) {
        writeln!(out, "removed the expiry date {}", output::format_time(date))?;
    }
    if before.disabled && after.admin {
        writeln!(out, "the account is an admin again")?;
    }
    if before.disabled && !after.groups.is_empty() {
        let groups = replace_control_chars(&after.groups.join(", "));
        writeln!(out, "the account has its groups again: {groups}")?;
    }
    Ok(())
}
