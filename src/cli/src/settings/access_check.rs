//! `sojourn settings check`: whether a person or a machine may open a URL or enter an app, and by which rule.

use std::io::Write;
use std::net::IpAddr;

use clap::Args;
use sojourn_control::SettingsRequest;
use sojourn_control::protocol::{
    AccessCheck, AccessQuestion, AccessReason, AskedCredential, Enforcer,
};

use crate::app::profile::{describe_rule, describe_sources};
use crate::terminal::output::{self, replace_control_chars};
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// A URL, or the name of an app with an optional path
    url: String,
    /// Email address or username [default: an anonymous visitor]
    #[arg(long, value_name = "EMAIL")]
    user: Option<String>,
    /// HTTP method of the request
    #[arg(long, default_value = "GET")]
    method: String,
    /// IP address of the client, for rules with networks
    #[arg(long, value_name = "ADDRESS")]
    from: Option<IpAddr>,
    /// What the user sends instead of a session's cookie: token, key, guest-link, agent or device
    #[arg(long, value_name = "CREDENTIAL", requires = "user")]
    with: Option<AskedCredential>,
    /// Name of a service account, in place of a user
    #[arg(long, value_name = "APP", conflicts_with = "user")]
    client: Option<String>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl CheckArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let Self {
            url,
            user,
            method,
            from,
            with,
            client,
            json,
        } = self;
        let check: AccessCheck = common.call_node(SettingsRequest::Check(AccessQuestion {
            url,
            method,
            user,
            from,
            with,
            client,
        }))?;
        if json {
            output::print_json(out, &check)?;
        } else {
            let verdict = if check.allowed { "allowed" } else { "denied" };
            writeln!(out, "{verdict}: {}", replace_control_chars(&check.message))?;
            for rule in &check.rules {
                writeln!(out, "rule: {}", replace_control_chars(&describe_rule(rule)))?;
                for source in describe_sources(&rule.from) {
                    writeln!(out, "  {}", replace_control_chars(&source))?;
                }
            }
            if let Some(hint) = find_hint(check.reason) {
                eprintln!("  hint: {hint}");
            }
            if check.enforced_by == Some(Enforcer::Proxy)
                && let Some(caveat) = Enforcer::Proxy.caveat()
            {
                eprintln!("  hint: {caveat}; `sojourn doctor URL` tests that");
            }
            for name in &check.clients {
                eprintln!(
                    "  hint: this is the answer to a proxy; `sojourn settings check app:{name}` is about the sign-in to {name}"
                );
            }
        }
        check.allowed.ok_or(Failure::Reported)
    }
}

/// What to do about a denial. `None` if access is allowed, or the message already says it.
fn find_hint(reason: AccessReason) -> Option<&'static str> {
    Some(match reason {
        AccessReason::SignInRequired => "--user EMAIL checks a user who is signed in",
        AccessReason::NotMember => {
            "`sojourn group join GROUP EMAIL` adds the user to a group, and `sojourn group allow GROUP TARGET` admits another group"
        }
        AccessReason::NotApproved => "`sojourn user approve EMAIL` approves the account",
        AccessReason::Disabled => "`sojourn user enable EMAIL` enables the account",
        AccessReason::SecondFactorMissing | AccessReason::RuleNeedsSecondFactor => {
            "the user is asked to add a passkey or TOTP after signing in"
        }
        AccessReason::AddressUnknown => "--from ADDRESS names the IP address of the client",
        AccessReason::OutsideNetworks => {
            "--networks of `sojourn app set` or `sojourn settings allow` changes the networks"
        }
        AccessReason::MachineNotNamed => {
            "--clients of `sojourn app set` or `sojourn settings allow` admits a service account"
        }
        AccessReason::ClientsOnly => {
            "--client APP checks a service account, and `sojourn group allow GROUP TARGET` admits people"
        }
        AccessReason::Ambiguous => {
            "a host accepts %2F only if no rule for a path applies to it; `--exempt paths` drops those of wildcards"
        }
        AccessReason::Public
        | AccessReason::PublicNetwork
        | AccessReason::NoRule
        | AccessReason::ApprovedUser
        | AccessReason::Member
        | AccessReason::Machine
        | AccessReason::NoRuleForHost
        | AccessReason::NoRuleForPath
        | AccessReason::Closed
        | AccessReason::CredentialRefused => return None,
    })
}
