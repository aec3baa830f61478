//! Restore report: what `sojourn restore` keeps, what it revokes and why, and what the operator must
//! do again.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, Write};

use sojourn_base::clock::format_rfc3339;
use sojourn_control::protocol::OpenInvitation;
use sojourn_node::{
    FirstStart, RestoreOptions, RestoreOutcome, RestoreReport, RestoreRequest, RestoredAccess,
};

use crate::terminal::hints::quote;
use crate::terminal::output::{format_time, print_pairs, replace_control_chars};

/// Most prefixes in one section. Keys with other prefixes share a row.
const PREFIXES_MAX: usize = 30;

/// A kind of data, and how many of it there are.
type Row = (String, String);

pub(super) fn print_outcome(
    out: &mut dyn Write,
    outcome: &RestoreOutcome,
    request: &RestoreRequest,
) -> io::Result<()> {
    print(out, &outcome.report, &request.options)?;
    match &outcome.first_start {
        Some(start) => print_first_start(out, start, request.access),
        None => Ok(()),
    }
}

fn print(out: &mut dyn Write, report: &RestoreReport, options: &RestoreOptions) -> io::Result<()> {
    let time = format_time(report.saved_at);
    writeln!(out, "the backup contains all changes up to {time}")?;
    let mut kept = vec![
        row("accounts, with passwords, MFA and groups", report.accounts),
        row("settings and apps", "all"),
    ];
    let mut credentials = vec![
        row("sessions of users", report.user_sessions),
        row("sessions of visitors", report.visitor_sessions),
        row("personal access tokens", report.tokens.len()),
        row("refresh tokens of OIDC apps", "all"),
        row("tokens of identity providers", "all"),
    ];
    if options.keeps_sessions {
        kept.append(&mut credentials);
    }
    kept.extend(app_rows("sessions", &report.kept_sessions));
    kept.extend(app_rows("possible sessions", &report.guessed_sessions));
    kept.extend(key_rows(&report.kept_keys));
    let mut short_lived = vec![row("invitations", report.invitations.single.len())];
    if report.guest_links > 0 {
        short_lived.push(row("guest links", report.guest_links));
    }
    short_lived.extend([
        row("invitations of imports", report.invitations.imported),
        row("links that set a password or make the first admin", "all"),
        row("other links in emails", "all"),
        row("access tokens and codes of OIDC apps", "all"),
    ]);
    print_section(out, "kept", &kept)?;
    let reason = if options.dropped_apps.is_empty() {
        "deleted, because some may have been stolen or revoked since (--keep-app-sessions keeps them)"
    } else {
        "deleted by --drop-sessions, or because no flag keeps them"
    };
    print_section(out, reason, &app_rows("sessions", &report.dropped_sessions))?;
    print_section(
        out,
        "deleted by --drop-keys",
        &key_rows(&report.dropped_keys),
    )?;
    if report.cached_keys > 0 {
        let cached = [row("keys in the caches of apps", report.cached_keys)];
        print_section(out, "deleted, because they may be outdated", &cached)?;
    }
    let reason =
        "revoked, because some may have been stolen or revoked since (--keep-sessions keeps them)";
    print_section(out, reason, &credentials)?;
    let reason = "revoked, because some may have been used or revoked since";
    print_section(out, reason, &short_lived)?;
    let reason = "replaced, because they may have leaked since";
    print_section(out, reason, &[row("signing keys of ID tokens", "all")])?;
    let reason = "revoked, unless you give the new cluster the old `secret`";
    print_section(out, reason, &[row("join tokens", "all")])?;
    if !report.signed_out_apps.is_empty() {
        let apps: Vec<&str> = report.signed_out_apps.iter().map(String::as_str).collect();
        writeln!(
            out,
            "\nwarning: --drop-keys applies to all apps, and deletes sessions of {}",
            replace_control_chars(&apps.join(", "))
        )?;
    }
    if !report.kept_sessions.is_empty() {
        writeln!(
            out,
            "\nwarning: the kept sessions of apps are valid again, also those that were revoked after the backup"
        )?;
    }
    if !report.guessed_sessions.is_empty() {
        writeln!(
            out,
            "\nwarning: the possible sessions are encrypted, and may as well be other data, so they are kept; sessions \
             among them are valid again\n  hint: to delete them, restore with --drop-sessions APP"
        )?;
    }
    if !report.kept_keys.is_empty() {
        writeln!(
            out,
            "\nnote: if the other Redis keys include sessions that Sojourn does not recognise, these are valid again\n  \
             hint: to delete them, restore with --drop-keys PREFIX"
        )?;
    }
    writeln!(out, "\nafter the start:")?;
    for task in list_tasks(report, options) {
        writeln!(out, "  - {}", replace_control_chars(&task))?;
    }
    Ok(())
}

/// Prints whether the first start will hold the cluster, and how it will change access.
fn print_first_start(
    out: &mut dyn Write,
    start: &FirstStart,
    access: Option<RestoredAccess>,
) -> io::Result<()> {
    if let Some(hold) = &start.hold {
        let hold = replace_control_chars(hold);
        writeln!(
            out,
            "\nwith this configuration, {hold} until you run `sojourn cluster activate`"
        )?;
    }
    let changes = start.describe_file();
    let refusal = start.find_refusal(access);
    let keeps_backup = changes.is_empty() || access == Some(RestoredAccess::Backup);
    if keeps_backup && refusal.is_none() {
        return writeln!(out, "\nthe first start changes nobody's access");
    }
    if !changes.is_empty() {
        writeln!(out, "\nwith the apps and rules of the configuration file:")?;
    }
    for change in changes {
        writeln!(out, "  - {}", replace_control_chars(&change))?;
    }
    if let Some(mut refusal) = refusal {
        refusal.message = replace_control_chars(&refusal.message);
        writeln!(out, "\nwarning: {}", refusal.for_terminal())?;
    }
    Ok(())
}

fn row(what: &str, count: impl ToString) -> Row {
    (format!("  {what}"), count.to_string())
}

/// A row for each app, with how many of `what` it has.
fn app_rows(what: &str, counts: &BTreeMap<String, u64>) -> Vec<Row> {
    let to_row = |(app, count): (&String, &u64)| match app.as_str() {
        "" => row(&format!("{what} of clients without an app"), count),
        app => row(
            &format!("{what} of the app {}", replace_control_chars(app)),
            count,
        ),
    };
    counts.iter().map(to_row).collect()
}

/// A row for each of the most frequent prefixes, and one for all other keys.
fn key_rows(counts: &BTreeMap<String, u64>) -> Vec<Row> {
    let mut named: Vec<_> = counts
        .iter()
        .filter(|(prefix, _)| !prefix.is_empty())
        .collect();
    named.sort_by_key(|(_, count)| Reverse(**count));
    let mut others: u64 = counts.values().sum();
    let mut rows = Vec::new();
    for (prefix, count) in named.into_iter().take(PREFIXES_MAX) {
        let prefix = replace_control_chars(prefix);
        rows.push(row(&format!("Redis keys {prefix}*"), count));
        others -= count;
    }
    if others > 0 {
        rows.push(row("other Redis keys", others));
    }
    rows
}

fn print_section(out: &mut dyn Write, title: &str, rows: &[Row]) -> io::Result<()> {
    if rows.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n{title}:")?;
    let pairs = rows
        .iter()
        .map(|(what, count)| (what.as_str(), count.clone()));
    print_pairs(out, &pairs.collect::<Vec<_>>())
}

/// What the operator must do again. It names every token and invitation, because the restored
/// cluster cannot list them.
fn list_tasks(report: &RestoreReport, options: &RestoreOptions) -> Vec<String> {
    let time = format_time(report.saved_at);
    let mut tasks = vec![
        format!("disable or delete again the users who have left since {time}; until then, they can sign in"),
        "before you invite users who have joined since then, import them with their old IDs, or apps take them for \
         strangers: `sojourn user import FILE`, with the columns id and email; the old audit log has the IDs"
            .to_owned(),
        "keep your reverse proxy stopped until apps added or moved since then are back, unless the first start \
         takes them from the node's configuration file"
            .to_owned(),
        "repeat later changes of passwords, MFA, admins, groups, access rules and secrets of apps".to_owned(),
        "let the other nodes join with empty directories, and check with `sojourn status` that backups are made"
            .to_owned(),
    ];
    let has_apps = !report.kept_keys.is_empty()
        || !report.kept_sessions.is_empty()
        || !report.dropped_sessions.is_empty();
    if has_apps {
        let task = "before you start an app whose Redis password has changed since then, set the current one with \
                    `sojourn app rotate NAME --secret-stdin`: a Django app with a wrong password signs its users out";
        tasks.push(task.to_owned());
    }
    if !report.kept_keys.is_empty() {
        tasks.push(format!(
            "check job queues before you start their workers: jobs that have finished since {time} run again, and \
             later jobs are lost"
        ));
    }
    if !report.sites.is_empty() {
        tasks.insert(0, describe_sites(report));
    }
    if options.keeps_sessions {
        tasks
            .push("revoke again the sessions and tokens that were revoked after the backup".into());
    } else {
        for (email, name) in &report.tokens {
            tasks.push(format!(
                "replace the token \"{name}\" of {email}: `sojourn token add`"
            ));
        }
    }
    for app in &report.apps_with_sql {
        tasks.push(format!(
            "delete the sessions of {app} in SQL too, with SessionStore().delete(KEY): Django's engine cached_db \
             loads them from there, so its users may still be signed in"
        ));
    }
    for app in &report.webhook_apps {
        tasks.push(format!(
            "let the app {app} list its users again: no webhook reports what the restore has undone"
        ));
    }
    tasks.extend(report.invitations.single.iter().map(describe_invitation));
    if report.invitations.has_waiting_accounts {
        tasks.push("invite imported users again: `sojourn user import FILE --invite`".into());
    }
    tasks
}

/// The command names all terms, so that the operator can check them.
fn describe_invitation(invitation: &OpenInvitation) -> String {
    let mut command = format!("sojourn user invite {}", quote(&invitation.email));
    if invitation.admin {
        command += " --admin";
    }
    if !invitation.groups.is_empty() {
        command += &format!(" --group={}", quote(&invitation.groups.join(",")));
    }
    if let Some(date) = invitation.account_expires_at {
        command += &format!(" --until={}", format_rfc3339(date));
    }
    if !invitation.language.is_empty() {
        command += &format!(" --language={}", quote(&invitation.language));
    }
    format!("invite {} again: `{command}`", invitation.email)
}

fn describe_sites(report: &RestoreReport) -> String {
    let mut task = format!(
        "stop these sites, join them again with empty directories, and set each app's --via again: {}",
        report.sites.join(", ")
    );
    if !report.stale_read_settings.is_empty() {
        let settings = report.stale_read_settings.join(" or ");
        task +=
            &format!("; until then, they accept the old sessions for as long as {settings} allows");
    }
    task
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_secret_revives_only_join_tokens() {
        let mut report = RestoreReport::default();
        report.invitations.has_waiting_accounts = true;
        let mut out = Vec::new();
        print(&mut out, &report, &RestoreOptions::default()).expect("print the report");
        let printed = String::from_utf8_lossy(&out);
        let (before, after) = printed
            .split_once("old `secret`")
            .expect("find the section");
        for words in ["invitations of imports", "links that set a password"] {
            assert!(
                before.contains(words) && !after.contains(words),
                "{printed}"
            );
        }
        for words in ["join tokens", "invite imported users again"] {
            assert!(after.contains(words), "{printed}");
        }
    }
}
