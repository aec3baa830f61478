//! Import: what a file does to accounts, the first time and again.

use std::fmt::Write as _;

use serde_json::json;

use super::{ADA, BOB, can_sign_in, node, refusals};
use crate::harness::{PASSWORD, TestCluster};

/// Of "password".
const BCRYPT: &str = "$2y$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe";

const STAFF: &str = "\
Mitarbeiter 2026;;;;;
;;;;;
Vorname;Nachname;E-Mail;Gruppen;Abteilung;Aktiv
Ada;Müller;Ada@Example.com;sales, staff;Vertrieb;ja
Bob;Weiß;bob@example.com;;;nein
";

#[tokio::test]
async fn row_becomes_an_approved_account() {
    let node = node().await;
    let report = node.import(STAFF, &["--group", "all"]).await;
    assert_eq!(report["added"], 2);
    let ada = node.account(ADA).await;
    for (member, expected) in [
        ("first_name", json!("Ada")),
        ("last_name", json!("Müller")),
        ("groups", json!(["all", "sales", "staff"])),
        ("attributes", json!({"department": "Vertrieb"})),
        ("approved", json!(true)),
        ("verified", json!(true)),
        ("disabled", json!(false)),
        ("admin", json!(false)),
    ] {
        assert_eq!(ada[member], expected, "{member}");
    }
    assert_eq!(node.account(BOB).await["disabled"], true);
}

#[tokio::test]
async fn dry_run_shows_accounts_and_changes_nothing() {
    let node = node().await;
    let file = format!("{STAFF}Eve;;nobody;;;ja\n");
    let args = ["user", "import", "-", "--dry-run", "--derive-usernames"];
    let output = node.run_with(&args, &file).await;
    let lines: Vec<&str> = output
        .out
        .lines()
        .filter(|line| !line.starts_with("note:"))
        .collect();
    insta::assert_snapshot!(lines.join("\n"), @"
    LINE  ACTION  EMAIL            NAME         USER NAME  GROUPS        PASSWORD  CREATED     DETAILS
    4     add     ada@example.com  Müller, Ada  ada        sales, staff  none      2026-09-21  department Vertrieb
    5     add     bob@example.com  Weiß, Bob    bob                      none      2026-09-21  disabled
    line 6: The email address must contain one @.
    would add 2, change 0, skip 0, reject 1; nothing was changed
      hint: 1 person cannot sign in without a password; the same command with --invite lets them choose one
    ");
    assert_eq!(output.status, 1);
    assert_eq!(node.status().await.users, 0);

    node.import(STAFF, &[]).await;
    let before = node.account(ADA).await;
    let report = node
        .import(STAFF.replace("Müller", "Stout"), &["--dry-run"])
        .await;
    assert_eq!(
        report["accounts"][0]["changes"],
        json!(["last name is Stout"])
    );
    assert_eq!(node.account(ADA).await, before);
}

#[tokio::test]
async fn second_import_changes_only_what_changed() {
    let node = node().await;
    node.import(STAFF, &[]).await;
    let again = node.import(STAFF, &[]).await;
    assert_eq!((&again["taken"], &again["changed"]), (&json!(2), &json!(0)));
    assert_eq!(again["accounts"], json!([]));

    let newer = STAFF
        .replace(
            "Müller;Ada@Example.com;sales, staff;Vertrieb",
            "Stout;ada@example.com;support, staff;",
        )
        .replace("nein", "ja");
    let output = node.run_with(&["user", "import", "-"], &newer).await.out;
    for expected in [
        "line 4, ada@example.com: last name is Stout; joins support; stays in sales, unless you add --replace; keeps its department, unless you add --replace\n",
        "line 5, bob@example.com: stays disabled; `sojourn user enable` enables it\n",
        "added 0, skipped 1 with an existing address or id, rejected 0, changed 1\n",
    ] {
        assert!(output.contains(expected), "{output}");
    }
    assert_eq!(
        node.account(ADA).await["groups"],
        json!(["sales", "staff", "support"])
    );
    assert_eq!(node.account(BOB).await["disabled"], true);

    node.done(&["user", "groups", ADA, "--add", "google:team"])
        .await;
    node.import(&newer, &["--replace"]).await;
    let ada = node.account(ADA).await;
    assert_eq!(ada["groups"], json!(["google:team", "staff", "support"]));
    assert_eq!(ada["attributes"], json!({}));
    assert_eq!(ada["last_name"], "Stout");
}

#[tokio::test]
async fn disabled_row_ends_the_sessions() {
    let node = node().await;
    let mut ada = node.approved(ADA).await;
    node.import(format!("email,disabled\n{ADA},yes\n"), &[])
        .await;
    assert!(!ada.is_signed_in().await);
    assert!(!can_sign_in(&node, ADA, PASSWORD).await);
}

#[tokio::test]
async fn password_reaches_only_accounts_without_one() {
    let node = node().await;
    node.add_account(ADA).await;
    node.import(BOB, &[]).await;
    let report = node
        .import(
            format!("email,password_hash\n{ADA},{BCRYPT}\n{BOB},{BCRYPT}\n"),
            &[],
        )
        .await;
    assert_eq!(
        report["accounts"][0]["left_alone"],
        json!(["keeps its password"])
    );
    assert!(!can_sign_in(&node, ADA, "password").await);
    assert!(can_sign_in(&node, ADA, PASSWORD).await);
    assert!(can_sign_in(&node, BOB, "password").await);
}

#[tokio::test]
async fn stranger_with_the_address_gets_nothing() {
    let node = node().await;
    node.person(ADA).await;
    node.done(&["user", "approve", ADA]).await;
    let before = node.account(ADA).await;
    let report = node
        .import(
            STAFF,
            &[
                "--group",
                "admins",
                "--derive-usernames",
                "--email-verified",
                "--invite",
            ],
        )
        .await;
    let note = report["accounts"][0]["left_alone"][0]
        .as_str()
        .expect("read the note");
    assert!(note.contains("not verified"), "{report}");
    node.run_with(&["user", "groups", "--file", "-", "--add", "admins"], ADA)
        .await;
    assert_eq!(node.account(ADA).await, before);
}

#[tokio::test]
async fn unverified_row_changes_no_verified_account() {
    let node = node().await;
    node.import(format!("id,email,groups\n7,{ADA},staff\n8,{BOB},\n"), &[])
        .await;
    let before = node.account(ADA).await;
    let header = "id,email,verified,password,name,username,groups,department,blocked";
    let row = |id: &str, email: &str, blocked: &str| {
        format!("{header}\n{id},{email},no,{BCRYPT},Eve Lager,eve{id},admins,Sales,{blocked}\n")
    };
    for id in ["", "9"] {
        // a script must notice that the account stays enabled
        let report = node.import(row(id, ADA, "yes"), &[]).await;
        assert!(
            report["refused"][0]
                .to_string()
                .contains("--email-verified"),
            "{report}"
        );
        // or that it stays in a group
        let report = node.import(row(id, ADA, "no"), &["--replace"]).await;
        let refusal = report["refused"][0].to_string();
        assert!(refusal.contains("--email-verified"), "{report}");
        let report = node.import(row(id, ADA, "no"), &["--invite"]).await;
        let note = report["accounts"][0]["left_alone"][0].to_string();
        assert!(note.contains("--email-verified"), "{report}");
        assert_eq!(report["invited"], 0);
        assert_eq!(node.account(ADA).await, before);
    }
    assert!(!can_sign_in(&node, ADA, "password").await);

    node.import(row("", ADA, "no"), &["--email-verified"]).await;
    node.import(row("8", BOB, "no"), &[]).await;
    for email in [ADA, BOB] {
        assert_eq!(node.account(email).await["password_scheme"], "bcrypt");
    }
}

#[tokio::test]
async fn admin_gets_no_password_by_address_alone() {
    let node = node().await;
    node.done(&["user", "add", ADA, "--admin"]).await;
    let file = format!("email,password\n{ADA},{BCRYPT}\n");
    let report = node.import(file, &["--invite"]).await;
    assert_eq!(report["invited"], 1, "{report}");
    assert!(!can_sign_in(&node, ADA, "password").await);
}

#[tokio::test]
async fn file_without_people_says_what_was_skipped() {
    let node = node().await;
    let file = "dn: cn=printer\nobjectClass: device\n";
    let message = node.run_with(&["user", "import", "-"], file).await.err;
    assert!(message.contains("of the class `device`"), "{message}");
}

#[tokio::test]
async fn id_of_another_address_changes_nothing() {
    let node = node().await;
    node.import(format!("id,email\n7,{ADA}\n"), &[]).await;
    let before = node.account(ADA).await;
    let report = node
        .import(
            format!("id,email,first_name,groups\n7,{BOB},Bob,admins\n"),
            &["--invite"],
        )
        .await;
    assert_eq!(
        (&report["taken"], &report["invited"]),
        (&json!(1), &json!(0))
    );
    assert!(report["accounts"][0]["left_alone"][0].is_string());
    assert_eq!(node.account(ADA).await, before);
    assert_eq!(node.status().await.users, 1);
}

#[tokio::test]
async fn unverified_address_stays_so_until_vouched_for() {
    let node = node().await;
    let file = format!("id,email,email_verified\n7,{ADA},false\n");
    let output = node.run_with(&["user", "import", "-"], &file).await.out;
    assert!(output.contains("--email-verified"), "{output}");
    assert_eq!(node.account(ADA).await["verified"], false);
    node.import(&file, &["--email-verified"]).await;
    assert_eq!(node.account(ADA).await["verified"], true);
}

#[tokio::test]
async fn invalid_rows_are_refused_alone() {
    let node = node().await;
    let long = "x".repeat(201);
    let rows = [
        (json!({"email": "nobody"}), "must contain one @"),
        (json!({"first_name": "Ada"}), "`email` is missing"),
        (
            json!({"email": "A@example.com"}),
            "an earlier row has the same address",
        ),
        (
            json!({"email": "b@example.com", "id": "1"}),
            "an earlier row has the same id",
        ),
        (
            json!({"email": "c@example.com", "id": "a b"}),
            "`id` must have",
        ),
        (
            json!({"email": "c@example.com", "id": long}),
            "`id` must have",
        ),
        (
            json!({"email": "c@example.com", "id": "token"}),
            "`id` must not",
        ),
        (
            json!({"email": "c@example.com", "id": "token:7"}),
            "`id` must not",
        ),
        (
            json!({"email": "c@example.com", "id": "invitation:a@example.com"}),
            "`id` must not",
        ),
        (
            json!({"email": "c@example.com", "last_name": long}),
            "`last_name`",
        ),
        (
            json!({"email": "c@example.com", "department": long}),
            "Department may have",
        ),
        (
            json!({"email": "c@example.com", "groups": ["Büro"]}),
            "--rename-group 'Büro=NAME'",
        ),
        (
            json!({"email": "c@example.com", "created_at": "2999-01-01T00:00:00Z"}),
            "in the future",
        ),
        (
            json!({"email": "c@example.com", "password_hash": "secret"}),
            "hint:",
        ),
    ];
    let mut file = json!({"email": "a@example.com", "id": "1"}).to_string();
    for (row, _) in &rows {
        write!(file, "\n{row}").expect("write to memory");
    }
    let report = node.import(&file, &[]).await;
    let refused = refusals(&report);
    assert_eq!(refused.len(), rows.len(), "{refused:#?}");
    for (at, ((line, why), (_, expected))) in refused.iter().zip(&rows).enumerate() {
        assert_eq!(*line, at as u64 + 2);
        assert!(why.contains(expected) && !why.contains("secret"), "{why}");
    }
    assert_eq!(node.status().await.users, 1);

    let file = "email,groups\nc@example.com,\"Büro,Alle\"\n";
    node.import(
        file,
        &["--rename-group", "Büro=office", "--rename-group", "Alle="],
    )
    .await;
    assert_eq!(
        node.account("c@example.com").await["groups"],
        json!(["office"])
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn long_file_reaches_all_nodes_like_its_dry_run() {
    let cluster = TestCluster::start(3).await;
    let follower = &cluster.nodes[(cluster.leader().await + 1) % 3];
    let mut file = "email\n".to_owned();
    for n in 0..700 {
        writeln!(file, "person{n}@example.com").expect("write to memory");
    }
    // the rows that they collide with were in earlier chunks
    file += "person0@example.org\nPerson1@example.com\n";
    let dry = follower
        .import(&file, &["--derive-usernames", "--dry-run"])
        .await;
    let real = follower.import(&file, &["--derive-usernames"]).await;
    for report in [&dry, &real] {
        assert_eq!(report["added"], 701);
        assert_eq!(
            refusals(report),
            [(703, "an earlier row has the same address")]
        );
    }
    assert_eq!(dry["accounts"][700]["username"], "person0.example");
    for node in &cluster.nodes {
        assert_eq!(
            node.account("person0.example").await["email"],
            "person0@example.org"
        );
    }
}

#[tokio::test]
async fn report_hides_no_change_and_no_typo() {
    let node = node().await;
    let people: String = (0..30)
        .map(|n| format!("p{n}@example.com,sales\n"))
        .collect();
    node.import(format!("email,groups\n{people}"), &["--email-verified"])
        .await;
    let rows = (0..30).map(|n| format!("p{n}@example.com,sales,{n}\n"));
    let file =
        format!("email,groups,id\n{}", rows.collect::<String>()).replace("sales,29", "office,29");
    let import = [
        "user",
        "import",
        "-",
        "--email-verified",
        "--rename-group",
        "slaes=shop",
    ];
    let printed = node.run_with(&import, file).await.out;
    assert!(printed.contains("line 31, p29@example.com"), "{printed}");
    assert!(printed.contains("… and 9 more accounts"), "{printed}");
    assert!(printed.contains("no row has the group slaes"), "{printed}");
}

#[tokio::test]
async fn east_asian_full_names_stay_as_typed() {
    let node = node().await;
    node.done(&["user", "add", ADA, "--name", "山田 太郎"])
        .await;
    // as an older release split it
    node.import(format!("email,first_name,last_name\n{BOB},王,伟\n"), &[])
        .await;
    node.import(format!("email,name\n{BOB},王 伟\n"), &[]).await;
    for (email, name) in [(ADA, "山田 太郎"), (BOB, "王 伟")] {
        let account = node.account(email).await;
        assert_eq!(account["first_name"], name);
        assert_eq!(account["last_name"], "");
        assert!(node.done(&["user", "show", email]).await.contains(name));
    }
}
