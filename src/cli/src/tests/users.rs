//! Commands of `sojourn user`: what they print, and what they request from the node.

use sojourn_base::limits;

use super::*;

#[test]
fn user_list_requests_all_pages() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["user", "list"]), @"
    EMAIL            NAME          CREATED               STATE            USER NAME  GROUPS
    ada@example.com  Ada Lovelace  2023-11-14 22:13:20Z  admin, approved
    off@x.org        Ada Lovelace  2023-11-14 22:13:20Z  approved, disabled
    ");
    assert_eq!(
        node.last_request(),
        UserRequest::list_all(Some("ada@example.com".into())).into()
    );
    let json = node.run_successfully(&["user", "list", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json[1]["email"], &json[1]["created_at"]),
        (&"off@x.org".into(), &"2023-11-14T22:13:20Z".into())
    );
}

#[test]
fn user_show_prints_all_details() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["user", "show", "ada@example.com"]), @"
    email     ada@example.com
    name      Ada Lovelace
    id        01890a5d
    created   2023-11-14 22:13:20Z
    password  argon2id
    factor    passkey phone�[31m, last used 2023-11-14
    factor    authenticator app, never used, waits for email confirmation
    factor    8 recovery codes left
    factor    phone�[31m, last used 2023-11-14
    groups
    state     admin, approved
      hint: if no email arrives, `sojourn user link ada@example.com` lets them add a factor without it
    ");
    let json = node.run_successfully(&["user", "show", "ada@example.com", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(json["factors"][0]["last_used"], "2023-11-14T22:13:20Z");
    assert_eq!(
        node.run(&["user", "show", "nobody@example.com"]),
        Err("user not found".into())
    );
}

#[test]
fn new_user_without_password_gets_a_link() {
    let node = StubCommandNode::start(true);
    let args = [
        "user",
        "add",
        "ada@example.com",
        "--admin",
        "--name",
        " Ada  King Lovelace ",
    ];
    insta::assert_snapshot!(node.run_successfully(&args), @"
    added ada@example.com as an admin
    http://localhost:3000/link/abc
    works once, until 2023-11-14 22:13:20Z
    ");
    let ControlRequest::User(UserRequest::Add(new)) = node.last_request() else {
        panic!("expected UserAdd")
    };
    assert_eq!(
        (
            new.profile.first_name.as_str(),
            new.profile.last_name.as_str()
        ),
        ("Ada  King", "Lovelace")
    );
    assert!(new.admin && new.password.is_none());
}

#[test]
fn user_commands_send_one_request_each() {
    let node = StubCommandNode::start(true);
    let email = || "ada@example.com".to_owned();
    for (command, done, request) in [
        (
            "disable",
            "disabled",
            UserRequest::Disable { email: email() },
        ),
        ("enable", "enabled", UserRequest::Enable { email: email() }),
        (
            "approve",
            "approved",
            UserRequest::Approve {
                email: email(),
                email_verified: false,
            },
        ),
        (
            "delete --yes",
            "deleted",
            UserRequest::Delete { email: email() },
        ),
    ] {
        let args: Vec<&str> = ["user"]
            .into_iter()
            .chain(command.split(' '))
            .chain(["ada@example.com"])
            .collect();
        let output = node.run_successfully(&args);
        assert_eq!(
            (output, node.last_request()),
            (format!("{done} ada@example.com\n"), request.into())
        );
    }
    let output = node.run_successfully(&["user", "groups", "ada@example.com"]);
    assert_eq!(output, "ada@example.com is in no group\n");
    assert_eq!(
        node.last_request(),
        UserRequest::Groups {
            email: email(),
            groups: Vec::new()
        }
        .into()
    );
    let output = node.run_successfully(&["user", "groups", "ada@example.com", "staff", "ops"]);
    assert_eq!(output, "ada@example.com is in staff, ops\n");
}

#[test]
fn new_admin_without_demanded_factor_is_marked() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["user", "admin", "new@example.com"]), @"
    granted the admin right to new@example.com
      hint: users.mfa demands a second factor; until new@example.com adds one, nothing else opens
    ");
    let shown = node.run_successfully(&["user", "show", "new@example.com"]);
    assert!(
        shown.contains("approved, must add a second factor"),
        "{shown}"
    );
}

#[test]
fn invitation_is_printed_unless_it_is_mailed() {
    let with_mail = StubCommandNode::start(true);
    let without_mail = StubCommandNode::start(false);
    let output = with_mail.run_successfully(&["user", "invite", "bob@example.com"]);
    assert_eq!(output, "invited bob@example.com; the mail is queued\n");
    assert_eq!(
        with_mail.last_request(),
        UserRequest::invite("bob@example.com".into(), false).into()
    );
    insta::assert_snapshot!(with_mail.run_successfully(&["user", "invite", "bob@example.com", "--link"]), @"
    invited bob@example.com; the mail is queued
    http://localhost:3000/link/abc
    works once, until 2023-11-14 22:13:20Z
    ");
    insta::assert_snapshot!(without_mail.run_successfully(&["user", "invite", "bob@example.com", "--admin"]), @"
    invited bob@example.com as an admin
    http://localhost:3000/link/abc
    works once, until 2023-11-14 22:13:20Z
    ");
    let output = with_mail.run_successfully(&["user", "invite", "bob@example.com", "--withdraw"]);
    assert_eq!(
        output,
        "invitations for bob@example.com are no longer valid\n"
    );
    let withdrawal = UserRequest::WithdrawInvitation {
        email: "bob@example.com".into(),
    };
    assert_eq!(with_mail.last_request(), withdrawal.into());
}

#[test]
fn open_invitations_are_listed_in_pages() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["user", "invitations"]), @"
    EMAIL       ROLE   INVITED BY       EXPIRES               ID  ACCOUNT EXPIRES  GROUPS
    eve@x.org�  admin  ada@example.com  2023-11-14 22:13:20Z  i1                   guests
    eve@x.org�  user                    2023-11-14 22:13:20Z  i2  2023-11-14 22:13:20Z  guests
    ");
    assert_eq!(
        node.last_request(),
        UserRequest::Invitations {
            after: Some("eve@x.org".into())
        }
        .into()
    );
    let json = node.run_successfully(&["user", "invitations", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json[1]["invited_by"], &json[1]["expires_at"]),
        (&serde_json::Value::Null, &"2023-11-14T22:13:20Z".into())
    );
    let output = node.run_successfully(&["user", "invite", "--withdraw", "i1"]);
    assert_eq!(output, "the invitation i1 is no longer valid\n");
}

#[test]
fn help_names_lifetimes_of_links() {
    assert_eq!(
        (
            limits::LINK_LIFETIME.as_secs(),
            limits::INVITATION_LIFETIME.as_secs()
        ),
        (3_600, 7 * 86_400)
    );
    let cli = Cli::command();
    let user = cli.find_subcommand("user").expect("find the command");
    for (command, lifetime) in [
        ("add", "one hour"),
        ("link", "one hour"),
        ("invite", "7 days"),
    ] {
        let help = user
            .find_subcommand(command)
            .and_then(clap::Command::get_after_help)
            .expect("find the help");
        assert!(
            help.to_string()
                .replace('\n', " ")
                .contains(&format!("valid for {lifetime}")),
            "{command}: {help}"
        );
    }
}

#[test]
fn lost_factors_are_reset() {
    let node = StubCommandNode::start(true);
    let done = "removed all passkeys, apps and recovery codes of";
    let output = node.run_successfully(&["user", "reset-factors", "ada@example.com"]);
    // like a node of the last release, this one keeps the tokens
    let expected = format!(
        "{done} ada@example.com, and revoked all sessions\nCAUTION: these keys and tokens of ada@example.com are still valid: ci"
    );
    assert!(output.starts_with(&expected), "{output}");
    let output = node.run_successfully(&["user", "reset-factors", "new@example.com"]);
    assert_eq!(
        output.lines().next(),
        Some("new@example.com has no passkeys, apps or recovery codes; revoked all sessions")
    );
    let output = node.run_successfully(&["user", "reset-factors", "off@x.org"]);
    assert!(
        output.contains("hint: the account has no password; `sojourn user link off@x.org`"),
        "{output}"
    );
}

#[test]
fn user_link_can_be_mailed() {
    let node = StubCommandNode::start(true);
    let output = node.run_successfully(&["user", "link", "ada@example.com", "--mail"]);
    assert_eq!(output, "mailed a link to ada@example.com\n");
    assert_eq!(
        node.last_request(),
        UserRequest::MailLink {
            email: "ada@example.com".into()
        }
        .into()
    );
    assert!(
        node.run(&["user", "link", "ada@example.com", "--mail", "--json"])
            .is_err()
    );
    let error = StubCommandNode::start(false).run(&["user", "link", "ada@example.com", "--mail"]);
    let error = error.expect_err("use a mail server that refuses");
    assert!(
        error.starts_with("the mail to ada@example.com was not sent yet: wrong password\n  hint: "),
        "{error}"
    );
}

#[test]
fn user_link_warns_about_the_first_admin() {
    let node = StubCommandNode::start(true);
    let output = node.run_successfully(&["user", "link", "ada@example.com"]);
    assert_eq!(
        output,
        "http://localhost:3000/link/abc\nworks once, until 2023-11-14 22:13:20Z\n"
    );
    insta::assert_snapshot!(node.run_successfully(&["user", "link", "nobody@example.com"]), @"
    CAUTION: no account has the address nobody@example.com, and there is no admin yet.
    The person who opens this link becomes the FIRST ADMIN, with all rights.
    http://localhost:3000/link/abc
    works once, until 2023-11-14 22:13:20Z
    ");
    let json = node.run_successfully(&["user", "link", "nobody@example.com", "--json"]);
    assert!(json.contains("\"purpose\": \"first_admin\""), "{json}");
}
