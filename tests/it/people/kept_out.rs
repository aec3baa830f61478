//! Kept out: no format, and no flag that a hint suggests, lets in somebody whom the source kept out.
//!
//! Each file has an active account, and those of the states `blocked`, `expired` and `unverified`
//! that its format can express. The name before the `@` says which.

use std::io::{Cursor, Write as _};

use reqwest::StatusCode;
use serde_json::Value;
use sojourn_control::protocol::AccountView;
use sojourn_control::{ControlResponse, UserRequest};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::node;
use crate::harness::TestNode;

const STATES: [&str; 4] = ["active", "blocked", "expired", "unverified"];
const PASSWORD: &str = "correct horse battery staple";
const HASH: &str = "$2b$04$6ZuiUIFOzOWdzkcoeGZ9Ou1G04/jRG26KlNmv.G1PtZX8T/tgYuLC";

/// `shoe` is unknown, so the command suggests flags.
const TABLE: &str = "\
email,password,shoe,status,expires_at,verified
active@HOST,HASH,38,active,2124-01-01,yes
blocked@HOST,HASH,38,suspended,,yes
expired@HOST,HASH,38,active,2021-01-01,yes
unverified@HOST,HASH,38,active,,no
";

/// Makes the bytes of a file from its text.
type Encode = fn(&str) -> Vec<u8>;

const FILES: &[(&str, Encode, &str)] = &[
    ("csv", as_text, TABLE),
    ("aligned", as_boxed_table, TABLE),
    ("xlsx", as_xlsx, TABLE),
    ("ods", as_ods, TABLE),
    (
        "json",
        as_text,
        r#"[{"email":"active@HOST","password":"HASH","shoe":38,"active":true,"verified":true},
{"email":"blocked@HOST","password":"HASH","verified":true},
{"email":"expired@HOST","password":"HASH","active":true,"validUntil":1609459200,"verified":true},
{"email":"unverified@HOST","password":"HASH","active":true}]"#,
    ),
    (
        "json-lines",
        as_text,
        r#"{"email":"active@HOST","shoe":38,"confirmed":true}
{"email":"blocked@HOST","confirmed":true,"banned":true}
{"email":"expired@HOST","confirmed":true,"expires":"2021-01-01"}
{"email":"unverified@HOST"}"#,
    ),
    (
        "supabase",
        as_text,
        "INSERT INTO auth.users (aud, email, encrypted_password, email_confirmed_at, banned_until) VALUES
('a', 'active@HOST', 'HASH', '2024-01-31', '2020-01-01 00:00:00+00'),
('a', 'blocked@HOST', 'HASH', '2024-01-31', '2124-01-01 00:00:00+00'),
('a', 'unverified@HOST', 'HASH', NULL, NULL);",
    ),
    (
        "mysql",
        as_text,
        "INSERT INTO `users` (`email`, `shoe`, `locked`, `expires_at`, `email_verified_at`) VALUES
('active@HOST',38,0,NULL,'2024-01-31'),('blocked@HOST',38,1,NULL,'2024-01-31'),
('expired@HOST',38,0,'2021-01-01','2024-01-31'),('unverified@HOST',38,0,NULL,NULL);",
    ),
    (
        "sql-server",
        as_text,
        "INSERT [Users] ([Email], [EmailConfirmed], [LockoutEnd]) VALUES (N'active@HOST', 1, NULL)
INSERT [Users] ([Email], [EmailConfirmed], [LockoutEnd]) VALUES (N'blocked@HOST', 1, CAST(N'9999-12-31T23:59:59.9999999+00:00' AS DateTimeOffset))
INSERT [Users] ([Email], [EmailConfirmed], [LockoutEnd]) VALUES (N'unverified@HOST', 0, NULL)",
    ),
    (
        "openldap",
        as_text,
        "dn: uid=a\nmail: active@HOST\nuserPassword: {CRYPT}HASH\nshadowExpire: -1\n
dn: uid=b\nmail: blocked@HOST\nuserPassword: {CRYPT}!HASH\n
dn: uid=c\nmail: expired@HOST\nuserPassword: {CRYPT}HASH\nshadowExpire: 18000\n",
    ),
    (
        "password-policy",
        as_text,
        "dn: uid=a\nmail: active@HOST\n
dn: uid=b\nmail: blocked@HOST\npwdAccountLockedTime: 000001010000Z\n
dn: uid=c\nmail: expired@HOST\npwdEndTime: 20210101000000Z\n",
    ),
    (
        "freeipa",
        as_text,
        "dn: uid=a\nmail: active@HOST\n
dn: uid=b\nmail: blocked@HOST\nnsAccountLock: TRUE\n
dn: uid=c\nmail: expired@HOST\nkrbPrincipalExpiration: 20210101000000Z\n",
    ),
    (
        "ldifde",
        as_text,
        "dn: CN=a\nmail: active@HOST\nuserAccountControl: 512\naccountExpires: 0\n
dn: CN=b\nmail: blocked@HOST\nuserAccountControl: 514\n
dn: CN=c\nmail: expired@HOST\nuserAccountControl: 512\naccountExpires: 132539328000000000\n",
    ),
    (
        "csvde",
        as_text,
        "DN,objectClass,mail,userAccountControl,accountExpires
CN=a,user,active@HOST,512,9223372036854775807
CN=b,user,blocked@HOST,514,0
CN=c,user,expired@HOST,512,132539328000000000",
    ),
    (
        "powershell",
        as_text,
        "EmailAddress,Office,Enabled,AccountExpirationDate
active@HOST,Leeds,True,
blocked@HOST,Leeds,False,
expired@HOST,Leeds,True,1/2/2021 12:00:00 AM",
    ),
    (
        "google",
        as_text,
        "Email Address [Required],Password [Required],Org Unit Path [Required],Status [READ ONLY]
active@HOST,****,/,Active
blocked@HOST,****,/,Suspended",
    ),
    (
        "google-json",
        as_text,
        r#"{"users":[{"Email Address [Required]":"active@HOST","Status [READ ONLY]":"Active"},
{"Email Address [Required]":"blocked@HOST","Status [READ ONLY]":"Archived"}]}"#,
    ),
    (
        "microsoft",
        as_text,
        "Block credential,City,User principal name\nFalse,Leeds,active@HOST\nTrue,Leeds,blocked@HOST",
    ),
    (
        "entra",
        as_text,
        "userPrincipalName,state,accountEnabled\nactive@HOST,WA,True\nblocked@HOST,WA,False",
    ),
    ("htpasswd", as_text, "active@HOST:HASH\nblocked@HOST:!HASH"),
    (
        "authelia",
        as_text,
        "users:
  a.HOST: {email: active@HOST, password: 'HASH', has_second_factor: false}
  b.HOST: {email: blocked@HOST, password: 'HASH', disabled: true}",
    ),
    (
        "keycloak",
        as_text,
        r#"{"realm":"a","users":[{"email":"active@HOST","enabled":true,"emailVerified":true,"realmRoles":[]},
{"email":"blocked@HOST","emailVerified":true},
{"email":"unverified@HOST","enabled":true}]}"#,
    ),
    (
        "auth0",
        as_text,
        r#"[{"email":"active@HOST","password_hash":"HASH","email_verified":true,"app_metadata":{}},
{"email":"blocked@HOST","password_hash":"HASH","email_verified":true,"blocked":true},
{"email":"unverified@HOST","password_hash":"HASH"}]"#,
    ),
    (
        "auth0-csv",
        as_text,
        "Id,Email,Email Verified,Blocked
'auth0|a.HOST,'active@HOST,true,
'auth0|b.HOST,'blocked@HOST,true,true
'auth0|c.HOST,'unverified@HOST,false,",
    ),
    (
        "firebase",
        as_text,
        r#"{"users":[{"localId":"a.HOST","email":"active@HOST","emailVerified":true},
{"localId":"b.HOST","email":"blocked@HOST","emailVerified":true,"disabled":true},
{"localId":"c.HOST","email":"unverified@HOST"}]}"#,
    ),
    (
        "firebase-csv",
        as_text,
        "a.HOST,active@HOST,true,,,,,,,,,,,,,,,,,,,,,1706702400000,,,false
b.HOST,blocked@HOST,true,,,,,,,,,,,,,,,,,,,,,1706702400000,,,true
c.HOST,unverified@HOST,false,,,,,,,,,,,,,,,,,,,,,1706702400000,,,false",
    ),
    (
        "django",
        as_text,
        r#"[{"model":"auth.user","fields":{"email":"active@HOST","is_active":true}},
{"model":"auth.user","fields":{"email":"blocked@HOST","is_active":false}}]"#,
    ),
];

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn no_format_lets_in_whom_it_kept_out() {
    check_all_files(&[]).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn no_suggested_flag_lets_anybody_in() {
    let suggested = [
        "--invite",
        "--derive-usernames",
        "--replace",
        "--dates",
        "month-first",
    ];
    check_all_files(&suggested).await;
    check_all_files(&["--hash-scheme", "plain", "--email-verified"]).await;
}

async fn check_all_files(flags: &[&str]) {
    let node = node().await;
    let mut emails = Vec::new();
    for (name, encode, text) in FILES {
        let host = format!("{name}.example");
        let file = encode(&text.replace("HOST", &host).replace("HASH", HASH));
        let report = import_as_suggested(&node, &file, flags).await;
        let states = STATES.iter().filter(|it| text.contains(&format!("{it}@")));
        assert_eq!(report["added"], states.clone().count(), "{name}: {report}");
        emails.extend(states.map(|state| format!("{state}@{host}")));
        for row in report["accounts"].as_array().expect("list the accounts") {
            assert!(row["disabled"] == false || row["link"].is_null(), "{row}");
        }
    }
    // gives a password to those whose file had none, and must enable or verify nobody
    let rows: Vec<String> = emails.iter().map(|it| format!("{it},{HASH}")).collect();
    node.import(format!("email,password\n{}", rows.join("\n")), &[])
        .await;
    for (email, client) in emails.iter().zip(2..) {
        let account = show(&node, email).await;
        let is_unverified = email.starts_with("unverified") && !flags.contains(&"--email-verified");
        assert_eq!(account.verified, !is_unverified, "{email}");
        let is_kept_out = email.starts_with("blocked") || email.starts_with("expired");
        assert_eq!(account.disabled, is_kept_out, "{email}");
        if is_unverified && account.password_scheme.is_empty() {
            continue;
        }
        let mut visitor = node.visitor().from([127, 0, 0, client]);
        let status = visitor.sign_in(email, PASSWORD).await.status();
        let expected = if is_kept_out {
            StatusCode::UNAUTHORIZED
        } else {
            StatusCode::OK
        };
        assert_eq!(status, expected, "{email}");
    }
}

/// Imports the file. If the command asks for flags that leave out columns, runs it again with them.
async fn import_as_suggested(node: &TestNode, file: &[u8], flags: &[&str]) -> Value {
    let args = [&["user", "import", "-", "--json"], flags].concat();
    let output = node.run_with(&args, file).await;
    if output.status == 0 {
        return serde_json::from_str(&output.out).expect("parse the report");
    }
    let mut flags = flags.to_vec();
    for rest in output.err.split("--ignore '").skip(1) {
        flags.extend(["--ignore", rest.split('\'').next().expect("read a name")]);
    }
    node.import(file, &flags).await
}

async fn show(node: &TestNode, email: &str) -> AccountView {
    let email = email.to_owned();
    match node
        .ask(UserRequest::Show {
            email,
            with_open_apps: false,
        })
        .await
    {
        Ok(ControlResponse::User(account)) => account,
        other => panic!("{other:?}"),
    }
}

fn as_text(text: &str) -> Vec<u8> {
    text.into()
}

fn as_boxed_table(table: &str) -> Vec<u8> {
    let mut lines: Vec<String> = table
        .lines()
        .map(|line| format!("| {} |\n", line.replace(',', " | ")))
        .collect();
    lines.insert(1, "|---|---|---|---|---|---|\n".to_owned());
    lines.concat().into()
}

fn as_xlsx(table: &str) -> Vec<u8> {
    let rows = wrap_cells(
        table,
        r#"<row><c t="str"><v>"#,
        r#"</v></c><c t="str"><v>"#,
        "</v></c></row>",
    );
    zip(&[
        (
            "xl/_rels/workbook.xml.rels",
            r#"<Relationship Id="1" Type="x/worksheet" Target="s.xml"/>"#,
        ),
        ("xl/workbook.xml", r#"<sheet name="A" id="1"/>"#),
        ("xl/s.xml", &format!("<sheetData>{rows}</sheetData>")),
    ])
}

fn as_ods(table: &str) -> Vec<u8> {
    let rows = wrap_cells(
        table,
        "<table-row><table-cell><p>",
        "</p></table-cell><table-cell><p>",
        "</p></table-cell></table-row>",
    );
    zip(&[("content.xml", &format!(r#"<table name="A">{rows}</table>"#))])
}

fn wrap_cells(table: &str, before: &str, between: &str, after: &str) -> String {
    let rows = table
        .lines()
        .map(|line| [before, &line.replace(',', between), after].concat());
    rows.collect()
}

fn zip(parts: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in parts {
        archive
            .start_file(*path, SimpleFileOptions::default())
            .expect("begin a part");
        archive.write_all(content.as_bytes()).expect("write a part");
    }
    archive.finish().expect("finish the archive").into_inner()
}
