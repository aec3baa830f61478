//! Users: the accounts of `sojourn dev`, which it adds with the commands of an operator.
//!
//! The data directory keeps a copy of the last import. So a restart does not bring back a deleted user,
//! and a first start that has failed is completed by the next one.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use clap::Parser as _;
use serde::Serialize;
use sojourn_control::UserRequest;
use sojourn_control::protocol::AccountView;

use crate::{Cli, CommonArgs, Failure};

const DEFAULT_USERS: &str = "\
id,email,first_name,last_name,password
00000000-0000-7000-8000-000000000001,admin@example.com,Alex,Admin,password
00000000-0000-7000-8000-000000000002,ada@example.com,Ada,Lovelace,password
00000000-0000-7000-8000-000000000003,bob@example.com,Bob,Miller,password
";
/// Most users that the terminal shows.
const SHOWN_MAX: usize = 5;

#[derive(Serialize)]
pub(super) struct TestUser {
    id: String,
    email: String,
    /// The initial one; only for the default users.
    password: Option<&'static str>,
    admin: bool,
}

/// Imports a file that is new or changed, or else the default users once. Returns all users.
pub(super) fn import(data: &Path, file: Option<&Path>) -> Result<Vec<TestUser>, Failure> {
    let copy = data.join("imported-users");
    let imported = fs::read(&copy).ok();
    let unwritable =
        |e: io::Error| Failure::because("cannot store the users", e, "is the disk full?");
    if let Some(file) = file {
        let what = format!("cannot read {}", file.display());
        let content = fs::read(file).map_err(|e| Failure::because(what, e, "check --users"))?;
        if imported.as_ref() != Some(&content) {
            import_file(data, file, &mut io::stderr())?;
            fs::write(&copy, content).map_err(unwritable)?;
        }
    } else if imported.is_none() {
        let draft = copy.with_extension("csv");
        fs::write(&draft, DEFAULT_USERS).map_err(unwritable)?;
        import_file(data, &draft, &mut io::sink())?;
        run_user_command(data, &["admin", "admin@example.com"], &mut io::sink())?;
        fs::rename(&draft, &copy).map_err(unwritable)?;
    }
    list(data)
}

fn import_file(data: &Path, file: &Path, out: &mut dyn Write) -> Result<(), Failure> {
    let file = file.to_string_lossy();
    let args = [
        "import",
        "--hash-scheme=plain",
        "--email-verified",
        "--",
        &*file,
    ];
    run_user_command(data, &args, out)
}

fn run_user_command(data: &Path, args: &[&str], out: &mut dyn Write) -> Result<(), Failure> {
    let data = format!("--data={}", data.display());
    let cli = Cli::try_parse_from(["sojourn", data.as_str(), "user"].iter().chain(args));
    cli.map_err(|e| Failure::Usage(e.to_string()))?.run(out)
}

fn list(data: &Path) -> Result<Vec<TestUser>, Failure> {
    let common = CommonArgs {
        config: None,
        data: Some(data.display().to_string()),
        has_revoked: std::sync::Arc::default(),
    };
    let mut users = Vec::new();
    for page in common.pages::<AccountView, _>(UserRequest::list_all)? {
        for account in page? {
            let row = format!("\n{},{},", account.id, account.email);
            users.push(TestUser {
                id: account.id,
                email: account.email,
                password: DEFAULT_USERS.contains(&row).then_some("password"),
                admin: account.admin,
            });
        }
    }
    Ok(users)
}

/// One line for the terminal: the default users, or else the first ones.
pub(super) fn describe(users: &[TestUser]) -> String {
    let password = users.iter().find_map(|user| user.password);
    let shown = users.iter().filter(|user| user.password == password);
    let emails: Vec<&str> = shown.take(SHOWN_MAX).map(|it| it.email.as_str()).collect();
    match password {
        Some(password) => format!("{}, with the password \"{password}\"", emails.join(", ")),
        None => format!("{} ({} in all)", emails.join(", "), users.len()),
    }
}
