//! Commands: `sojourn user`, `session`, `config` and `healthcheck`, as an operator uses them.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::fixtures::processes::free_address;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::PASSWORD;
use crate::harness::program::{NodeProcess, NodeSetup};

/// Hash of `password` by bcrypt, in PHP's format.
const BCRYPT: &str = "$2y$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe";

async fn signs_in(node: &NodeProcess, email: &str, password: &str) -> bool {
    match node.visitor().sign_in(email, password).await.status() {
        StatusCode::OK => true,
        StatusCode::UNAUTHORIZED => false,
        other => panic!("sign-in answered {other}"),
    }
}

/// Runs a command that must fail with status 1, and returns its error.
fn run_failing(setup: &NodeSetup, args: &[&str]) -> String {
    let done = setup.run(args);
    assert_eq!(
        (done.status, done.out.as_str()),
        (1, ""),
        "{args:?}: {}",
        done.err
    );
    assert!(done.err.starts_with("error: "), "{args:?}: {}", done.err);
    done.err
}

/// Runs a command that must be rejected with status 2, and returns its error.
fn run_invalid(setup: &NodeSetup, args: &[&str]) -> String {
    let done = setup.run(args);
    assert_eq!(
        (done.status, done.out.as_str()),
        (2, ""),
        "{args:?}: {}",
        done.err
    );
    assert!(done.err.starts_with("error: "), "{args:?}: {}", done.err);
    done.err
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn operators_add_show_change_and_delete_accounts() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let add = [
        "user",
        "add",
        "Ada@Example.com",
        "--admin",
        "--password-stdin",
        "--name",
        "Ada Lovelace",
    ];
    let added = setup.run_with(&add, b"correct horse battery\n");
    assert_eq!(
        (added.status, added.out.as_str()),
        (0, "added ada@example.com as an admin\n"),
        "{}",
        added.err
    );
    let bob = setup.done(&["user", "add", "bob@example.com"]);
    assert!(
        bob.contains("/link/") && bob.contains("works once"),
        "no link for an account without a password: {bob}"
    );
    assert!(
        run_failing(&setup, &["user", "add", "ada@example.com"])
            .contains("already an account with this email address")
    );
    assert!(run_failing(&setup, &["user", "add", "nobody"]).contains("address"));
    let weak = setup.run_with(
        &["user", "add", "eve@example.com", "--password-stdin"],
        b"password",
    );
    assert_eq!(weak.status, 1, "{}", weak.err);

    let listed = setup.json(&["user", "list"]);
    let emails: Vec<&str> = listed
        .as_array()
        .expect("get a list")
        .iter()
        .filter_map(|u| u["email"].as_str())
        .collect();
    assert_eq!(emails, ["ada@example.com", "bob@example.com"]);
    let table = setup.done(&["user", "list"]);
    assert!(
        table.starts_with("EMAIL ")
            && table.contains("Ada Lovelace")
            && table.contains("no password"),
        "{table}"
    );
    let ada = setup.json(&["user", "show", "ADA@example.com"]);
    assert_eq!(
        (&ada["first_name"], &ada["last_name"]),
        (&json!("Ada"), &json!("Lovelace"))
    );
    assert_eq!(
        (&ada["admin"], &ada["password_scheme"]),
        (&json!(true), &json!("argon2id"))
    );
    assert!(
        ada.get("password_hash").is_none()
            && ada["created_at"]
                .as_str()
                .is_some_and(|at| at.ends_with('Z'))
    );
    assert!(
        setup
            .done(&["user", "show", "ada@example.com"])
            .contains("admin, approved")
    );

    let mut session = node.visitor();
    assert_eq!(
        session.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    let output = setup.done(&["user", "disable", "ada@example.com"]);
    assert!(
        output.starts_with("disabled ada@example.com\nCAUTION: there is no admin\n"),
        "{output}"
    );
    assert!(
        !session.is_signed_in().await,
        "a session survived `user disable`"
    );
    assert!(!signs_in(&node, "ada@example.com", PASSWORD).await);
    assert_eq!(
        setup.json(&["user", "show", "ada@example.com"])["disabled"],
        true
    );
    assert_eq!(
        setup.done(&["user", "enable", "ada@example.com"]),
        "enabled ada@example.com\nthe account is an admin again\n"
    );
    assert!(
        !session.is_signed_in().await,
        "`user enable` restored a session"
    );
    assert!(signs_in(&node, "ada@example.com", PASSWORD).await);

    let set = [
        "user",
        "set-password",
        "ada@example.com",
        "--password-stdin",
    ];
    assert_eq!(
        session.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert_eq!(setup.run_with(&set, b"another horse battery").status, 0);
    assert!(
        !session.is_signed_in().await,
        "a session survived `user set-password`"
    );
    assert!(signs_in(&node, "ada@example.com", "another horse battery").await);
    assert!(!signs_in(&node, "ada@example.com", PASSWORD).await);

    assert_eq!(
        session
            .sign_in("ada@example.com", "another horse battery")
            .await
            .status(),
        StatusCode::OK
    );
    assert!(
        setup
            .done(&["user", "delete", "ada@example.com"])
            .starts_with("deleted ada@example.com\nCAUTION: ")
    );
    assert!(
        !session.is_signed_in().await,
        "a session survived `user delete`"
    );
    for command in ["show", "delete", "disable", "enable", "approve", "link"] {
        let error = run_failing(&setup, &["user", command, "carol@example.com"]);
        assert!(error.contains("user not found"), "{command}: {error}");
        if command == "approve" {
            // without an admin, the next command, `user link`, would create a link for the first
            // admin
            setup.done(&["user", "add", "root@example.com", "--admin"]);
        }
    }
}

#[tokio::test]
async fn new_users_wait_for_approval() {
    let setup = NodeSetup::new();
    let node = setup.start();
    node.visitor().sign_up("ada@example.com").await;
    assert_eq!(
        setup.json(&["user", "show", "ada@example.com"])["approved"],
        false
    );
    assert!(
        setup
            .done(&["user", "list"])
            .contains("waits for approval, address not verified")
    );
    let output = setup.done(&["user", "approve", "ada@example.com"]);
    assert!(
        output.starts_with("approved ada@example.com\n  hint: ")
            && output.contains("--email-verified"),
        "{output}"
    );
    let ada = setup.json(&["user", "show", "ada@example.com"]);
    assert_eq!(
        (&ada["approved"], &ada["verified"]),
        (&json!(true), &json!(false))
    );
    let output = setup.done(&["user", "approve", "ada@example.com", "--email-verified"]);
    assert_eq!(output, "approved ada@example.com\n");
    assert_eq!(
        setup.json(&["user", "show", "ada@example.com"])["verified"],
        true
    );
}

#[tokio::test]
async fn operators_grant_and_remove_the_admin_right() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let mut ada = node.visitor();
    ada.sign_up("ada@example.com").await;
    ada.sign_in("ada@example.com", PASSWORD).await;
    let hint = "sojourn user admin ada@example.com";
    assert!(run_failing(&setup, &["user", "add", "ada@example.com", "--admin"]).contains(hint));
    assert!(
        setup
            .done(&["user", "link", "ada@example.com"])
            .contains("CAUTION: there is no admin")
    );
    assert_eq!(ada.get("/admin").await.status(), StatusCode::FORBIDDEN);
    assert_eq!(
        setup.done(&["user", "admin", "ada@example.com"]),
        "granted the admin right to ada@example.com\n"
    );
    assert_eq!(
        ada.get("/admin").await.status(),
        StatusCode::OK,
        "an existing session did not gain the right"
    );
    let user = setup.json(&["user", "show", "ada@example.com"]);
    assert!(
        ["admin", "approved", "verified"]
            .iter()
            .all(|flag| user[flag] == true),
        "{user}"
    );
    let output = setup.done(&["user", "admin", "ada@example.com", "--remove"]);
    assert!(
        output.contains("CAUTION: there is no admin")
            && output.contains("sojourn user admin EMAIL"),
        "{output}"
    );
    assert!(
        !ada.is_signed_in().await,
        "a session of the former admin goes on"
    );
}

#[test]
fn groups_are_separated_by_commas_or_spaces() {
    let setup = NodeSetup::new();
    let _node = setup.start();
    setup.done(&["user", "add", "ada@example.com"]);
    for groups in [
        &["staff,admins"][..],
        &["staff", "admins"],
        &["staff, admins"],
        &["admins,", "staff"],
    ] {
        let output = setup.done(&[&["user", "groups", "ada@example.com"], groups].concat());
        assert_eq!(
            output, "ada@example.com is in admins, staff\n",
            "{groups:?}"
        );
    }
    assert_eq!(
        setup.done(&["user", "groups", "ada@example.com"]),
        "ada@example.com is in no group\n"
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn imported_password_hash_becomes_argon2id_at_signin() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let lines = [
        json!({"id": "1", "email": "test@example.com", "password_hash": BCRYPT, "first_name": "Test"}).to_string(),
        json!({"email": "no-hash@example.com", "created_at": "2024-02-29T12:00:00Z"}).to_string(),
        json!({"email": "odd@example.com", "password_hash": "5f4dcc3b5aa765d61d8327deb882cf99"}).to_string(),
    ];
    fs::write(setup.file("people.jsonl"), lines.join("\n")).expect("write the file");
    let csv = format!(
        "email,password_hash,last_name\ncsv@example.com,{BCRYPT},\"Stout, Ada\"\ntest@example.com,,\n"
    );
    fs::write(setup.file("people.csv"), csv).expect("write the file");

    let done = setup.run(&[
        "user",
        "import",
        &setup.file("people.jsonl").display().to_string(),
        "--json",
    ]);
    assert_eq!(
        done.status, 1,
        "a record with an invalid hash was accepted: {}",
        done.err
    );
    let report: Value = serde_json::from_str(&done.out).expect("parse the report");
    assert_eq!(
        (
            &report["added"],
            &report["taken"],
            &report["refused"][0]["line"]
        ),
        (&json!(2), &json!(0), &json!(3))
    );
    assert!(
        !done.out.contains("5f4dcc3b") && !done.err.contains("5f4dcc3b"),
        "the output contains a hash"
    );
    let report = setup.json(&[
        "user",
        "import",
        &setup.file("people.csv").display().to_string(),
    ]);
    assert_eq!(
        (&report["added"], &report["taken"], &report["refused"]),
        (&json!(1), &json!(1), &json!([]))
    );

    for email in ["test@example.com", "csv@example.com"] {
        let shown = || setup.json(&["user", "show", email]);
        assert_eq!(shown()["password_scheme"], "bcrypt");
        assert!(!signs_in(&node, email, "passwort").await);
        assert_eq!(
            shown()["password_scheme"],
            "bcrypt",
            "a wrong password replaced the hash"
        );
        assert!(signs_in(&node, email, "password").await);
        assert_eq!(shown()["password_scheme"], "argon2id");
        assert!(
            signs_in(&node, email, "password").await,
            "the new hash does not match the password"
        );
    }
    assert_eq!(
        setup.json(&["user", "show", "csv@example.com"])["last_name"],
        "Stout, Ada"
    );
    assert_eq!(
        setup.json(&["user", "show", "no-hash@example.com"])["created_at"],
        "2024-02-29T12:00:00Z"
    );
    // the new hash was acknowledged with the sign-in, so it survives a kill
    node.kill();
    let node = setup.start();
    assert_eq!(
        setup.json(&["user", "show", "test@example.com"])["password_scheme"],
        "argon2id"
    );
    assert!(signs_in(&node, "test@example.com", "password").await);
}

/// Commands read such lists in several pages.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn long_lists_are_complete_and_sorted() {
    const ROWS: usize = 2_100;
    let redis = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &redis);
    let _node = setup.start();
    let accounts: String = (0..ROWS)
        .map(|number| format!("user-{number}@example.com\n"))
        .collect();
    let file = setup.file("users.csv");
    fs::write(&file, format!("email\n{accounts}")).expect("write the accounts");
    setup.done(&["user", "import", &file.display().to_string()]);
    let sessions: Vec<String> = (0..ROWS)
        .map(|number| format!("SETEX sess:{number} 3600 {{}}"))
        .collect();
    let mut app = RespClient::connect(redis.parse().expect("parse the address")).await;
    app.pipeline(&sessions.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    for (list, name) in [("user", "email"), ("session", "handle")] {
        let rows = setup.json(&[list, "list"]);
        let names: Vec<&str> = rows
            .as_array()
            .expect("read the list")
            .iter()
            .filter_map(|row| row[name].as_str())
            .collect();
        assert_eq!(names.len(), ROWS, "{list}");
        assert!(names.is_sorted_by(|a, b| a < b), "{list}");
        // below a header
        assert_eq!(setup.done(&[list, "list"]).lines().count(), ROWS + 1);
    }
}

#[tokio::test]
async fn session_commands_never_print_session_ids() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let mut users = Vec::new();
    for email in ["ada@example.com", "bob@example.com"] {
        let mut user = node.visitor();
        user.sign_up(email).await;
        assert_eq!(user.sign_in(email, PASSWORD).await.status(), StatusCode::OK);
        users.push(user);
    }
    let mut other = node.visitor();
    assert_eq!(
        other.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    let mut ada = users.remove(0);
    let mut bob = users.remove(0);
    let patch = ada
        .request(reqwest::Method::PATCH, "/api/v1/session")
        .json(&json!({"theme": "dark"}));
    assert_eq!(ada.send(patch).await.status(), StatusCode::OK);

    let all = setup.json(&["session", "list"]);
    assert_eq!(all.as_array().map(Vec::len), Some(3), "{all}");
    let own = setup.json(&["session", "list", "--user", "ada@example.com"]);
    assert_eq!(own.as_array().map(Vec::len), Some(2), "{own}");
    assert!(
        own.as_array()
            .is_some_and(|all| all.iter().all(|s| s["email"] == "ada@example.com"))
    );
    let table = setup.done(&["session", "list"]);
    assert!(
        table.starts_with("HANDLE ") && table.contains("bob@example.com"),
        "{table}"
    );

    let handle = crate::harness::body(ada.get("/api/v1/session").await).await["id"]
        .as_str()
        .map(str::to_owned);
    let handle = handle.expect("read the handle");
    let shown = setup.json(&["session", "show", &handle]);
    assert_eq!(
        (&shown["email"], &shown["data"]["client"]["theme"]),
        (&json!("ada@example.com"), &json!("dark"))
    );
    let cookie = ada.cookies[0].1.clone();
    let sid = cookie
        .trim_start_matches("s%3A")
        .split('.')
        .next()
        .expect("read the session id")
        .to_owned();
    assert!(sid.len() >= 32, "{sid}");
    for text in [
        all.to_string(),
        table,
        shown.to_string(),
        setup.done(&["session", "show", &handle]),
    ] {
        assert!(!text.contains(&sid), "the output contains a session id");
    }

    assert_eq!(
        setup.done(&["session", "revoke", &handle]),
        "ended 1 session\n"
    );
    assert!(!ada.is_signed_in().await && other.is_signed_in().await && bob.is_signed_in().await);
    assert!(run_failing(&setup, &["session", "revoke", &handle]).contains("session not found"));
    assert!(run_failing(&setup, &["session", "show", &handle]).contains("session not found"));
    assert_eq!(
        setup.done(&["session", "revoke", "--user", "ada@example.com"]),
        "ended 1 session\n"
    );
    assert!(!other.is_signed_in().await && bob.is_signed_in().await);
    assert_eq!(
        setup.done(&["session", "revoke", "--user", "ada@example.com"]),
        "ended 0 sessions\n"
    );
    assert!(
        run_failing(&setup, &["session", "list", "--user", "eve@example.com"])
            .contains("user not found")
    );
    assert!(run_invalid(&setup, &["session", "revoke"]).contains("required"));
}

#[test]
fn healthcheck_reports_whether_the_node_is_ready() {
    let setup = NodeSetup::new();
    let error = run_failing(&setup, &["healthcheck"]);
    assert!(
        error.contains("no node runs on") && error.contains("hint: "),
        "{error}"
    );
    let node = setup.start();
    assert_eq!(setup.done(&["healthcheck"]), "ready\n");
    let status = setup.json(&["healthcheck"]);
    assert_eq!(
        (&status["ready"], &status["version"]),
        (&json!(true), &json!(env!("CARGO_PKG_VERSION")))
    );
    assert_eq!(
        (&status["users"], &status["sessions"]),
        (&json!(0), &json!(0))
    );
    node.kill();
    assert!(
        run_failing(&setup, &["healthcheck"]).contains("no node runs on"),
        "the socket of a killed node exists, but does not answer"
    );
    assert!(run_failing(&setup, &["user", "list"]).contains("no node runs on"));
}

#[test]
fn config_commands_print_and_check_the_settings() {
    let setup = NodeSetup::new();
    let printed = setup.done(&["config", "print"]);
    assert!(
        printed.contains("idle = \"1h\"") && printed.contains("[sessions]"),
        "{printed}"
    );
    fs::write(setup.file("printed.toml"), &printed).expect("write the file");
    let file = setup.file("printed.toml").display().to_string();
    let checked = setup.done(&["config", "check", "--config", &file]);
    assert!(checked.ends_with("the settings are valid\n"), "{checked}");
    let rows = setup.json(&["config", "print"]);
    assert!(
        rows.as_array().is_some_and(|rows| rows.len() > 15),
        "{rows}"
    );

    let secrets =
        "[sessions]\nsecrets = ['a secret of more than thirty-two bytes', 'keyboard cat']\n";
    fs::write(setup.file("sojourn.toml"), secrets).expect("write the file");
    let output = setup.done(&["config", "check"]);
    assert!(
        output.starts_with("warning: secret 2 of sessions.secrets") && !output.contains("keyboard"),
        "{output}"
    );

    fs::write(setup.file("sojourn.toml"), "[sessions]\nidel = \"30m\"\n").expect("write the file");
    for command in [
        &["config", "check"][..],
        &["config", "print"],
        &["user", "list"],
    ] {
        let error = run_invalid(&setup, command);
        assert!(
            error.contains("sessions.idel") && error.contains("sessions.idle"),
            "{command:?}: {error}"
        );
    }
    let served = setup.run(&["serve"]);
    assert!(
        served.status == 2 && served.err.contains("sessions.idel"),
        "{}",
        served.err
    );
    assert!(
        served.err.contains(r#""level":"ERROR""#),
        "the reason is a line of the log: {}",
        served.err
    );
    fs::write(setup.file("sojourn.toml"), "[sessions]\nidle = \"30m\"\n").expect("write the file");
    assert!(setup.done(&["config", "print"]).contains("idle = \"30m\""));
    let setup = setup.with("SOJOURN_SESSIONS_IDLE", "soon");
    assert!(run_invalid(&setup, &["config", "check"]).contains("sessions.idle"));
    let setup = setup
        .with("SOJOURN_SESSIONS_IDLE", "1m")
        .with("SOJOURN_SESSION_LIFETIME", "2h");
    assert!(run_invalid(&setup, &["config", "check"]).contains("SOJOURN_SESSIONS_LIFETIME"));
}

#[test]
fn check_refuses_cookie_domains_of_many_owners() {
    let check = |host: &str, domain: &str| {
        let setup = NodeSetup::new()
            .with("SOJOURN_PUBLIC_URL", &format!("https://{host}"))
            .with("SOJOURN_SESSIONS_DOMAIN", domain);
        setup.run(&["config", "check"])
    };
    for suffix in ["duckdns.org", "ts.net", "co.uk", "home.arpa"] {
        let own = format!("ada.{suffix}");
        let refused = check(&format!("id.{own}"), suffix);
        assert_eq!(refused.status, 2, "{suffix}");
        assert!(refused.err.contains(&own), "{}", refused.err);
        assert_eq!(check(&format!("id.{own}"), &own).status, 0, "{own}");
    }
}

#[test]
fn invalid_usage_exits_with_status_2() {
    let setup = NodeSetup::new();
    assert_eq!(
        setup.done(&["version"]),
        concat!("sojourn ", env!("CARGO_PKG_VERSION"), "\n")
    );
    assert_eq!(
        setup.done(&["--version"]),
        concat!("sojourn ", env!("CARGO_PKG_VERSION"), "\n")
    );
    assert!(setup.done(&["--help"]).contains("Examples:"));
    for command in [
        "serve",
        "user",
        "session",
        "config",
        "healthcheck",
        "backup",
        "restore",
        "version",
    ] {
        let help = setup.done(&[command, "--help"]);
        assert!(
            help.contains("Usage:") && (command == "version" || help.contains("Example")),
            "{command}: {help}"
        );
    }
    for wrong in [
        &["dance"][..],
        &["user"],
        &["user", "show"],
        &["backup"],
        &["serve", "--fast"],
        &["user", "add"],
    ] {
        assert_eq!(setup.run(wrong).status, 2, "{wrong:?}");
    }
    let empty = setup.run_with(
        &["user", "set-password", "a@example.com", "--password-stdin"],
        b"",
    );
    assert_eq!(empty.status, 2, "{}", empty.err);
    assert!(
        !setup.data().exists(),
        "a rejected command created the data directory"
    );
}

#[test]
fn bash_completes_commands_and_flags() {
    let setup = NodeSetup::new();
    let script = setup.file("completions");
    fs::write(&script, setup.done(&["completions", "bash"])).expect("write the script");
    let complete = |words: &str| {
        let last = words.rsplit(' ').next().unwrap_or_default();
        let code = format!(
            "source {}; COMP_WORDS=({words} ); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); \
             _sojourn sojourn '{last}' ''; echo \"${{COMPREPLY[*]}}\"",
            script.display()
        );
        let output = std::process::Command::new("bash")
            .args(["-c", &code])
            .output()
            .expect("run bash");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    };
    assert_eq!(complete("sojourn us"), "user");
    assert_eq!(complete("sojourn user reset"), "reset-factors");
    assert_eq!(complete("sojourn serve --red"), "--redis-listen");
}

#[test]
fn every_command_has_a_manual_page() {
    let setup = NodeSetup::new();
    let pages = setup.file("man/man1");
    let printed = setup.done(&["manual", &pages.display().to_string()]);
    assert!(printed.contains("sojourn.1"), "{printed}");
    for (page, text) in [
        ("sojourn.1", "sojourn\\-user(1)"),
        ("sojourn-user-add.1", "password"),
        ("sojourn-serve.1", "redis\\-listen"),
    ] {
        let content = fs::read_to_string(pages.join(page)).expect("read the page");
        assert!(content.contains(text), "{page}: {content}");
    }
    fs::write(setup.file("file"), "").expect("write a file");
    let refused = setup.run(&["manual", &setup.file("file").display().to_string()]);
    assert_eq!(refused.status, 1);
    assert!(refused.err.contains("hint:"), "{}", refused.err);
}

#[test]
fn printed_defaults_change_nothing_as_settings() {
    let setup = NodeSetup::new();
    let before = setup.done(&["config", "print"]);
    let defaults = setup.done(&["config", "print", "--defaults"]);
    fs::write(setup.file("sojourn.toml"), &defaults).expect("write the file");
    assert_eq!(setup.done(&["config", "print"]), before);
    // each line is valid once its # is removed
    let is_setting = |line: &str| {
        let name = line
            .strip_prefix("# ")
            .and_then(|line| line.split_once(" = "));
        name.is_some_and(|(name, _)| !name.contains(' '))
    };
    let active: String = defaults
        .lines()
        .map(|line| match line.strip_prefix("# ") {
            Some(setting) if is_setting(line) => format!("{setting}\n"),
            _ => format!("{line}\n"),
        })
        .collect();
    fs::write(setup.file("sojourn.toml"), &active).expect("write the file");
    assert!(
        setup.done(&["config", "check"]).contains("valid"),
        "{active}"
    );
}

#[tokio::test]
async fn only_commas_separate_groups() {
    let setup = NodeSetup::new().with("SOJOURN_PUBLIC_URL", "https://id.example.com");
    let rules = "[[access]]\nhost = 'app.example.com'\ngroups = ['site admins']\n\
                 [[access]]\nhost = 'app.example.com'\npath = '/admins'\ngroups = ['admins']\n";
    fs::write(setup.file("sojourn.toml"), rules).expect("write the settings");
    let node = setup.start();
    let added = setup.run_with(
        &["user", "add", "ada@example.com", "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let set = |groups: &[&str]| {
        let output = setup.done(&[&["user", "groups", "ada@example.com"], groups].concat());
        (
            output,
            setup.json(&["user", "show", "ada@example.com"])["groups"].clone(),
        )
    };
    assert_eq!(set(&["site admins"]).1, json!(["site admins"]));
    let mut ada = node.visitor();
    assert_eq!(
        ada.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    for (path, status, groups) in [("/", 200, Some("site admins")), ("/admins", 403, None)] {
        let request = ada.request(reqwest::Method::GET, "/api/authz/forward-auth");
        let request = request
            .header("X-Forwarded-Method", "GET")
            .header("X-Forwarded-Proto", "https");
        let request = request
            .header("X-Forwarded-Host", "app.example.com")
            .header("X-Forwarded-Uri", path);
        let answer = request.send().await.expect("ask for access");
        let header = answer
            .headers()
            .get("remote-groups")
            .map(|value| value.to_str().expect("read the header"));
        assert_eq!(
            (answer.status().as_u16(), header),
            (status, groups),
            "{path}"
        );
    }

    assert_eq!(
        set(&["staff", "site admins, ops"]).1,
        json!(["ops", "site admins", "staff"])
    );
    assert_eq!(set(&["staff,ops"]).1, json!(["ops", "staff"]));
    assert_eq!(set(&[]).1, json!([]));
    let (output, _) = set(&["Site Admins"]);
    assert!(
        output.contains(
            "hint: an access rule names the group site admins, which is a different group"
        ),
        "{output}"
    );
    assert!(
        setup
            .done(&["user", "show", "ada@example.com"])
            .contains("group names are case-sensitive")
    );
    for invalid in ["bière", "a\tb", &"x".repeat(65)] {
        assert!(
            run_failing(&setup, &["user", "groups", "ada@example.com", invalid])
                .contains("no comma"),
            "{invalid}"
        );
    }
    node.stop();
}

#[test]
fn import_that_adds_nothing_says_why() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let file = setup.file("people").display().to_string();
    let import = |content: &[u8]| {
        fs::write(&file, content).expect("write the file");
        setup.run(&["user", "import", &file])
    };
    for (content, cause) in [
        (&b""[..], "contains no accounts"),
        (b"[]", "contains no accounts"),
        (b"email,first_name\n", "contains no accounts"),
        (b"\n \n", "contains no accounts"),
        (b"a@example.com,Ada\nb@example.com,Bob\n", "--header"),
    ] {
        let done = import(content);
        let text = done.out + &done.err;
        assert!(
            done.status == 1 && text.contains(cause) && text.contains("hint: "),
            "{cause}: {} {text}",
            done.status
        );
    }
    assert_eq!(import(b"email\na@example.com\n").status, 0);
    let again = import(b"email\na@example.com\n");
    assert!(
        again.status == 0 && again.out.contains("all accounts of the file exist already"),
        "{}",
        again.out
    );
    node.stop();
}

/// A mail server that refuses all recipients with this answer.
fn start_refusing_mail_server(answer: &'static str) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind an address");
    let port = listener.local_addr().expect("read the address").port();
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            // the client ends the connection
            let send = |line: &str| _ = (&stream).write_all(format!("{line}\r\n").as_bytes());
            send("220 test");
            for line in BufReader::new(&stream).lines().map_while(Result::ok) {
                send(if line.starts_with("RCPT") {
                    answer
                } else {
                    "250 ok"
                });
            }
        }
    });
    port
}

#[test]
fn failed_mail_is_reported_as_it_is() {
    for (answer, message, hint) in [
        (
            "451 try later",
            "was not sent yet",
            "the email may still arrive",
        ),
        (
            "550 no such user",
            "the mail server refused the mail",
            "not sent again",
        ),
    ] {
        let smtp = format!("smtp://127.0.0.1:{}", start_refusing_mail_server(answer));
        let setup = NodeSetup::new()
            .with("SOJOURN_MAIL_SMTP", &smtp)
            .with("SOJOURN_MAIL_FROM", "id@example.com");
        let node = setup.start();
        setup.done(&["user", "add", "ada@example.com"]);
        let error = run_failing(&setup, &["user", "link", "ada@example.com", "--mail"]);
        assert!(
            error.contains(message) && error.contains(hint) && error.contains(&answer[4..]),
            "{error}"
        );
        node.stop();
    }
}

/// This binary is built with the helpers for tests, which can hash at a lower cost.
#[test]
fn program_stores_passwords_at_full_cost() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let add = ["user", "add", "ada@example.com", "--password-stdin"];
    assert_eq!(setup.run_with(&add, PASSWORD.as_bytes()).status, 0);
    node.stop();
    let log = fs::read(setup.data().join("log.redb")).expect("read the log");
    assert!(memchr::memmem::find(&log, b"$argon2id$v=19$m=19456,t=2,p=1$").is_some());
}
