//! `sojourn app sign-out`, and what other commands say about users who have lost access to an OIDC app.

use std::io::Write;
use std::sync::atomic::Ordering;

use sojourn_control::AppRequest;
use sojourn_control::protocol::SignOuts;

use crate::terminal::output::replace_control_chars;
use crate::{CommonArgs, Failure};

pub(super) fn run(common: &CommonArgs, name: &str, out: &mut dyn Write) -> Result<(), Failure> {
    let request = AppRequest::SignOutRefused {
        name: name.to_owned(),
    };
    let done: Vec<SignOuts> = common.call_node(request)?;
    let app = replace_control_chars(name);
    if done.is_empty() {
        writeln!(out, "nobody who has lost access is signed in to {app}")?;
    }
    for sign_outs in &done {
        let users = name_users(sign_outs);
        if sign_outs.count == 0 {
            writeln!(out, "Sojourn knows of nobody else to sign out of {app}")?;
        } else if !sign_outs.is_reachable {
            writeln!(out, "revoked the tokens of {users} for {app}")?;
        } else if sign_outs.needs_activation {
            writeln!(out, "{}", describe_delay(sign_outs))?;
        } else if sign_outs.is_restored {
            writeln!(out, "signing {users} out of {app}")?;
        } else {
            writeln!(out, "signed {users} out of {app}")?;
        }
        warn_of_remaining_users(sign_outs);
    }
    Ok(())
}

/// After a command that may have taken access away, says who is signed out of which app.
pub(crate) fn print_pending(common: &CommonArgs) {
    if !common.has_revoked.load(Ordering::Relaxed) {
        return;
    }
    // the change is made, so a failure here must not fail the command
    let pending: Vec<SignOuts> = common
        .call_node(AppRequest::PendingSignOuts)
        .unwrap_or_default();
    for sign_outs in &pending {
        let app = replace_control_chars(&sign_outs.app);
        if sign_outs.is_held {
            eprintln!(
                "warning: {}\n  hint: if that is a mistake, undo the change; otherwise run `sojourn app sign-out {app}`",
                replace_control_chars(&sign_outs.describe_hold())
            );
        } else if sign_outs.needs_activation {
            eprintln!("note: {}", describe_delay(sign_outs));
        } else if sign_outs.is_reachable {
            let users = name_users(sign_outs);
            eprintln!("note: signing {users} out of {app}, which now refuses them");
        }
        warn_of_remaining_users(sign_outs);
    }
}

/// What a restored copy says in place of a sign-out.
fn describe_delay(sign_outs: &SignOuts) -> String {
    format!(
        "{} now refuses {}, but this restored copy sends no logout token until you run `sojourn cluster activate`",
        replace_control_chars(&sign_outs.app),
        name_users(sign_outs)
    )
}

/// Prints nothing if the sign-outs are sure to reach the app.
fn warn_of_remaining_users(sign_outs: &SignOuts) {
    let users = match sign_outs.count {
        0 => "users who have lost access".to_owned(),
        _ => name_users(sign_outs),
    };
    let hint = if sign_outs.count > 0 && !sign_outs.is_reachable {
        "the app has no logout URL, and Sojourn has none of its sessions, so sign them out there too"
    } else if sign_outs.is_restored {
        "Sojourn does not know the sessions that began after a restored backup, so run `sojourn session revoke \
         --user EMAIL`, and sign them out there too"
    } else {
        return;
    };
    eprintln!(
        "CAUTION: {users} may still be signed in to {}, which now refuses them\n  hint: {hint}",
        replace_control_chars(&sign_outs.app)
    );
}

fn name_users(sign_outs: &SignOuts) -> String {
    replace_control_chars(&sign_outs.name_users())
}
