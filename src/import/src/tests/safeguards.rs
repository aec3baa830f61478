//! Safeguards: a password that was not enough by itself stops the import, in every format.

use super::*;

const HASH: &str = "$2y$04$x";
const KEYCLOAK_PASSWORD: &str = r#"{"type":"password","secretData":"{}","credentialData":"{}"}"#;

/// Asserts that only Kim's password, the second one, needs a choice, and that both choices work.
#[track_caller]
fn assert_second_is_unsafe(file: &str, reason: &str) {
    let flags = ["--drop-unsafe-passwords", "--keep-unsafe-passwords"];
    let words = ["1 account ", reason, flags[0], flags[1]];
    let message = assert_refused(file, &options(), &words);
    assert!(!message.contains("--ignore"), "{message}");
    let has_hashes = |choice| {
        let rows = rows_with(file, &choosing(choice));
        Vec::from_iter(rows.iter().map(|row| row.contains(" hash=")))
    };
    assert_eq!(has_hashes(UnsafePasswords::Drop), [true, false], "{file}");
    assert_eq!(has_hashes(UnsafePasswords::Keep), [true, true], "{file}");
}

fn table(columns: &str, of_bob: &str, of_kim: &str) -> String {
    format!(
        "email,password,{columns}\nbob@example.com,{HASH},{of_bob}\nkim@example.com,{HASH},{of_kim}\n"
    )
}

fn ldif(of_bob: &str, of_kim: &str) -> String {
    let entry = |name, more| {
        format!("dn: uid={name}\nmail: {name}@example.com\nuserPassword: {HASH}\n{more}\n\n")
    };
    entry("bob", of_bob) + &entry("kim", of_kim)
}

fn keycloak(members: &str, credential: &str) -> String {
    let passkey = r#"{"type":"webauthn-passwordless"},{"type":"password-history"}"#;
    format!(
        r#"[{{"email":"bob@example.com","totp":false,"requiredActions":["VERIFY_EMAIL"],"credentials":[{KEYCLOAK_PASSWORD},{passkey}]}},
            {{"email":"kim@example.com",{members}"credentials":[{credential}{KEYCLOAK_PASSWORD}]}}]"#
    )
}

#[test]
fn second_factors_need_a_choice() {
    let json = |common: &str, of_bob: &str, of_kim: &str| {
        format!(
            r#"[{{"email":"bob@example.com",{common},{of_bob}}},{{"email":"kim@example.com",{common},{of_kim}}}]"#
        )
    };
    let auth0 = r#""app_metadata":{},"password_hash":"$2b$04$x""#;
    let firebase = r#""localId":"7","passwordHash":"eA==""#;
    let fortify = "two_factor_secret,two_factor_recovery_codes,two_factor_confirmed_at";
    let devise = "otp_secret,consumed_timestep,otp_backup_codes,otp_required_for_login";
    let gitlab = "two_factor_grace_period,otp_grace_period_started_at,otp_required_for_login";
    let token = "dn: ipatokenUniqueID=1\nobjectClass: ipaToken\nipatokenOwner: UID=kim\n";
    for file in [
        table(fortify, "NULL,NULL,NULL", "eyJpdiI6,eyJpdiI6,NULL"),
        table(devise, "JBSWY3DP,7,x,f", "JBSWY3DP,7,x,t"),
        table(devise, "JBSWY3DP,7,x,f", "JBSWY3DP,7,x,NULL"),
        table("mfa_enabled", "-", "+"),
        table("mfa_enabled", "[]", "*"),
        table(gitlab, "48,2024-01-31,f", "48,,t"),
        table(
            "totp_period,totp_digits,totp_secret",
            "30,6,",
            "30,6,JBSWY3DP",
        ),
        table("google2fa_secret", "", "JBSWY3DP"),
        table("TwoFactorEnabled", "0", "1"),
        table("2sv Enrolled [READ ONLY]", "False", "True"),
        table("mfa_method", "none", "sms"),
        table("mfa_disabled", "yes", "no"),
        table("has_second_factor", "no", "yes"),
        keycloak(r#""totp":true,"#, ""),
        keycloak("", r#"{"type":"otp"},"#),
        keycloak(r#""totp":false,"#, r#"{"type":"webauthn"},"#),
        keycloak("", r#"{"type":"mobile-number"},"#),
        json(
            auth0,
            r#""multifactor":[]"#,
            r#""multifactor":["guardian"]"#,
        ),
        json(
            auth0,
            r#""a":1"#,
            r#""mfa_factors":[{"totp":{"secret":"x"}}]"#,
        ),
        json(auth0, r#""a":1"#, r#""mfa_factors":[{"name":""}]"#),
        json(firebase, r#""a":1"#, r#""mfaInfo":[{"phoneInfo":"+1"}]"#),
        ldif("ipaUserAuthType: password", "ipaUserAuthType: otp"),
        ldif("sn: Bob", "oathTOTPToken: uid=kim"),
        ldif("sn: Bob", "sn: Kim") + token,
    ] {
        assert_second_is_unsafe(&file, "with a second factor in `");
    }
}

#[test]
fn temporary_passwords_need_a_choice() {
    for file in [
        table("must_change_password", "0", "1"),
        table("Change Password at Next Sign-In", "False", "True"),
        table("credentials_expired", "0", "1"),
        table("credentialsNonExpired", "1", "0"),
        table("has_temporary_password", "", "x"),
        keycloak(
            r#""requiredActions":["VERIFY_EMAIL","UPDATE_PASSWORD"],"#,
            "",
        ),
        ldif("pwdReset: FALSE", "pwdReset: TRUE"),
        ldif("pwdLastSet: 133511760000000000", "pwdLastSet: 0"),
        ldif("shadowLastChange: 19753", "shadowLastChange: 0"),
        ldif(
            "krbPasswordExpiration: 20300101000000Z",
            "krbPasswordExpiration: 20260101000000Z",
        ),
        ldif(
            "sambaPwdMustChange: 2147483647",
            "passwordExpirationTime: 19700101000000Z",
        ),
    ] {
        assert_second_is_unsafe(&file, "with a temporary or expired password in `");
    }
}

#[test]
fn ignored_or_stored_column_still_needs_a_choice() {
    let file = table("mfa", "no", "yes");
    let ignoring = ReadOptions {
        ignored: vec!["mfa".into()],
        ..options()
    };
    let storing = ReadOptions {
        attributes: pairs(&[("mfa", "MFA")]),
        ..options()
    };
    for options in [ignoring, storing] {
        assert_refused(&file, &options, &["1 record (line 3) with a second factor"]);
    }
}

#[test]
fn operator_names_a_column_with_second_factors() {
    let options = ReadOptions {
        columns: pairs(&[("Dongle", "has_second_factor")]),
        ..options()
    };
    assert_refused(
        table("Dongle", "", "A7"),
        &options,
        &["second factor in `Dongle`"],
    );
}

#[test]
fn similar_names_are_no_second_factors() {
    for name in [
        "num_failed",
        "footprint",
        "tot_price",
        "PasswordNotRequired",
    ] {
        assert_refused(table(name, "1", "1"), &options(), &["unknown column"]);
    }
}

#[test]
fn file_that_cannot_tell_needs_a_choice() {
    for name in [
        "authelia.yml",
        "auth0-hashes.ndjson",
        "firebase.json",
        "firebase.csv",
    ] {
        let words = ["may have a second factor", "`has_second_factor`"];
        assert_refused(sample(name), &options(), &words);
    }
    let dump = |columns: &str, values: &str, other: &str| {
        format!(
            "INSERT INTO users (email, password{columns}) VALUES ('kim@example.com', '{HASH}'{values});\nINSERT INTO {other};\n"
        )
    };
    for other in [
        "otp_totp_totpdevice (user_id) VALUES (1)",
        "user_profiles (user_id, totp_secret) VALUES (2, NULL), (1, 'JBSWY3DP')",
        "breezy_sessions (user_id, two_factor_secret) VALUES (1, 'eyJpdiI6')",
        "wp_usermeta (meta_key) VALUES ('_two_factor_provider')",
    ] {
        assert_refused(dump("", "", other), &options(), &["the file has some in `"]);
        let told = rows(dump(", has_second_factor", ", 0", other));
        assert_eq!(told, ["kim@example.com hash=$2y$04"]);
    }
    let unused = "user_profiles (totp_secret, mfa_enabled, mfa_grace_period) VALUES (NULL, 0, 48)";
    assert_eq!(rows(dump("", "", unused)), ["kim@example.com hash=$2y$04"]);
}

#[test]
fn second_factor_without_password_is_a_note() {
    let notes = notes(sample("google-workspace.csv"));
    assert!(
        notes.contains("1 record with a second factor, and no password")
            && notes.contains("users.mfa=required"),
        "{notes}"
    );
}
