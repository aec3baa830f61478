//! Unsafe passwords: no import lets a password sign in that was not enough before, unless the operator says so.

use super::{ADA, BOB, can_sign_in, node};
use crate::harness::PASSWORD;

const EVE: &str = "eve@example.com";

/// Ada has a second factor, and Eve a temporary password.
fn file() -> String {
    format!(
        "email,password,otp_required_for_login,must_change_password\n\
         {ADA},{{noop}}{PASSWORD},t,f\n{BOB},{{noop}}{PASSWORD},f,f\n{EVE},{{noop}}{PASSWORD},f,t\n"
    )
}

#[tokio::test]
async fn import_stops_even_if_the_columns_are_ignored() {
    let node = node().await;
    let args = [
        "user",
        "import",
        "-",
        "--ignore=otp_required_for_login",
        "--ignore=must_change_password",
    ];
    let output = node.run_with(&args, file()).await;
    assert_eq!(output.status, 1);
    for part in [
        "2 accounts may become easier to enter",
        "1 record (line 2) with a second factor in `otp_required_for_login`",
        "1 record (line 4) with a temporary or expired password",
        "--drop-unsafe-passwords",
        "--keep-unsafe-passwords",
    ] {
        assert!(output.err.contains(part), "{part}: {}", output.err);
    }
    assert_eq!(node.status().await.users, 0);
}

#[tokio::test]
async fn dropped_passwords_are_replaced_by_invitations() {
    let node = node().await;
    let flags = ["--drop-unsafe-passwords", "--invite"];
    let report = node.import(file(), &flags).await;
    assert_eq!(report["added"], 3);
    assert_eq!(report["invited"], 2);
    for (email, is_kept) in [(ADA, false), (BOB, true), (EVE, false)] {
        assert_eq!(
            can_sign_in(&node, email, PASSWORD).await,
            is_kept,
            "{email}"
        );
    }
}

#[tokio::test]
async fn kept_passwords_come_with_advice() {
    let node = node().await;
    let report = node.import(file(), &["--keep-unsafe-passwords"]).await;
    let notes = report["notes"].to_string();
    assert!(
        notes.contains("kept 2 passwords") && notes.contains("users.mfa=required"),
        "{notes}"
    );
    assert!(can_sign_in(&node, ADA, PASSWORD).await);
}
