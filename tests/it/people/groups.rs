//! Groups: changes for one person and for everyone in a file, and the list of members.

use std::io::Write as _;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use super::{ADA, BOB, node};
use crate::harness::PASSWORD;

#[tokio::test]
async fn single_groups_are_added_and_removed() {
    let node = node().await;
    node.import(format!("email,groups\n{ADA},sales;staff\n"), &[])
        .await;
    let output = node
        .done(&[
            "user",
            "groups",
            ADA,
            "--add",
            "site admins,cooks",
            "--remove",
            "sales",
        ])
        .await;
    assert_eq!(output, "ada@example.com is in cooks, site admins, staff\n");
    let many: Vec<String> = (0..62).map(|n| format!("g{n}")).collect();
    for (flags, why) in [
        (&["--add", &*many.join(",")][..], "at most 64 groups"),
        (&["--add", "a", "--remove", "a"], "both name a"),
        (&["staff", "--add", "a"], "cannot be used with"),
        (&["--dry-run"], "--dry-run"),
    ] {
        let message = node
            .refused(&[&["user", "groups", ADA], flags].concat())
            .await;
        assert!(message.contains(why), "{message}");
    }
    assert_eq!(
        node.account(ADA).await["groups"],
        json!(["cooks", "site admins", "staff"])
    );
}

#[tokio::test]
async fn file_changes_the_groups_of_existing_accounts() {
    let node = node().await;
    node.import(
        format!("email,username,groups\n{ADA},,old\n{BOB},bob,old\neve@example.com,,old\n"),
        &[],
    )
    .await;
    let file = format!(
        "E-Mail;Login;Nachname;Gruppen;Schuhgröße\n{ADA};;Other;admins;38\n;bob;;;44\nnew@example.com;;;;40\n"
    );
    let args = [
        "user", "groups", "--file", "-", "--add", "new", "--remove", "old",
    ];
    node.run_with(&[&args[..], &["--dry-run"]].concat(), &file)
        .await;
    assert_eq!(node.account(ADA).await["groups"], json!(["old"]));

    let output = node.run_with(&args, &file).await;
    assert_eq!(output.status, 1);
    assert!(
        output.out.contains("line 4: there is no such account"),
        "{}",
        output.out
    );
    assert!(
        output
            .out
            .contains("changed 2, left 0 as they were, rejected 1"),
        "{}",
        output.out
    );
    let ada = node.account(ADA).await;
    assert_eq!(
        (&ada["groups"], &ada["last_name"]),
        (&json!(["new"]), &json!(""))
    );

    let members = node
        .done(&["user", "list", "--group", "new", "--json"])
        .await;
    let members: Vec<Value> = serde_json::from_str(&members).expect("parse the list");
    let emails: Vec<&Value> = members.iter().map(|member| &member["email"]).collect();
    assert_eq!(emails, [ADA, BOB]);
    let table = node.done(&["user", "list", "--group", "old"]).await;
    let rows: Vec<&str> = table.lines().collect();
    assert!(
        rows.len() == 2 && rows[0].ends_with("GROUPS") && rows[1].ends_with("old"),
        "{table}"
    );
}

#[tokio::test]
async fn added_and_invited_people_get_their_groups() {
    let node = node().await;
    let flags = ["--group", "staff,site admins", "--group", "cooks,staff"];
    let added = node
        .done(&[&["user", "add", ADA], &flags[..]].concat())
        .await;
    assert!(
        added.starts_with("added ada@example.com, in staff, site admins, cooks\n"),
        "{added}"
    );
    let invite = ["user", "invite", BOB, "--language", "de"];
    let invited = node.done(&[&invite[..], &flags[..]].concat()).await;
    let link = invited
        .split_whitespace()
        .find_map(|word| word.strip_prefix("http://localhost:3000"));
    let fields = [("first_name", "Bob"), ("password", PASSWORD)];
    node.visitor()
        .form(link.expect("find the link"), &fields)
        .await;
    for email in [ADA, BOB] {
        let account = node.account(email).await;
        assert_eq!(
            account["groups"],
            json!(["cooks", "site admins", "staff"]),
            "{email}"
        );
    }
    assert_eq!(node.account(BOB).await["language"], "de");
}

#[tokio::test]
async fn malformed_group_adds_and_invites_nobody() {
    let node = node().await;
    node.done(&["user", "invite", BOB]).await;
    let invitations = node.done(&["user", "invitations", "--json"]).await;
    for command in ["add", "invite"] {
        let message = node
            .refused(&["user", command, BOB, "--group", "staff,bière"])
            .await;
        assert!(message.contains("no comma"), "{message}");
    }
    node.refused(&["user", "show", BOB]).await;
    assert_eq!(
        node.done(&["user", "invitations", "--json"]).await,
        invitations
    );
}

/// Runs a shell or a terminal in which `sojourn` is the program. Returns its success and its output.
pub async fn run_in(mut command: Command, input: &'static str) -> (bool, String) {
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_sojourn"));
    let directory = program.parent().expect("find the directory");
    command.env_clear();
    command.env("PATH", format!("{}:/usr/bin:/bin", directory.display()));
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let run = move || {
        let mut child = command.spawn().expect("start the command");
        // it stays open until the command has ended
        let mut stdin = child.stdin.take().expect("take its input");
        stdin.write_all(input.as_bytes()).expect("write the input");
        child.wait_with_output().expect("wait for the command")
    };
    let output = tokio::task::spawn_blocking(run)
        .await
        .expect("join the thread");
    (
        output.status.success(),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

#[tokio::test]
async fn printed_command_restores_removed_groups() {
    let node = node().await;
    let groups = ["-x", "it's `a` $HOME", "staff"];
    let add = format!("--group={}", groups.join(","));
    node.done(&["user", "add", ADA, &add]).await;
    for (names, left, removed) in [
        (&[][..], "no group", "-x, it's `a` $HOME, staff"),
        (&["staff"][..], "staff", "-x, it's `a` $HOME"),
    ] {
        let output = node
            .run_with(&[&["user", "groups", ADA], names].concat(), "")
            .await;
        assert_eq!(
            (output.status, output.out),
            (0, format!("{ADA} is in {left}\n"))
        );
        let report = format!("removed {ADA} from {removed}\n");
        assert!(output.err.starts_with(&report), "{}", output.err);
        let (_, undo) = output.err.split_once(" back: ").expect("find the command");
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", undo]).current_dir(node.data());
        assert!(run_in(shell, "").await.0, "{undo}");
        assert_eq!(node.account(ADA).await["groups"], json!(groups));
    }
}

#[tokio::test]
#[ignore = "needs `script` of util-linux (.ci/run)"]
async fn terminal_is_asked_before_all_groups_go() {
    let node = node().await;
    node.done(&["user", "add", ADA]).await;
    for (flag, answer, succeeds, left) in [
        ("", "\n", false, json!(["staff"])),
        ("", "y\n", true, json!([])),
        ("--yes", "", true, json!([])),
    ] {
        node.done(&["user", "groups", ADA, "staff"]).await;
        let line = format!("sojourn --data \"$PWD\" user groups {ADA} {flag}");
        let mut terminal = Command::new("/usr/bin/script");
        terminal
            .args(["-qec", &line, "/dev/null"])
            .current_dir(node.data());
        let (has_succeeded, shown) = run_in(terminal, answer).await;
        assert_eq!(has_succeeded, succeeds, "{shown}");
        assert_eq!(
            shown.contains("from all groups (staff)?"),
            flag.is_empty(),
            "{shown}"
        );
        assert_eq!(node.account(ADA).await["groups"], left);
    }
}
