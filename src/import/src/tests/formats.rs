//! Formats: what the samples do not show of JSON, SQL, LDIF and YAML, and files of other kinds.

use super::*;
use crate::FileFormat;

#[test]
fn json_objects_are_found_in_every_arrangement() {
    let a = r#"{"email":"a@example.com","id":7}"#;
    let b = r#"{"email":"b@example.com","id":null,"last_name":"}\"]"}"#;
    let long = "x".repeat(200_000);
    for file in [
        format!("\n{a}\r\n\n{b}"),
        format!("[{a},{b}]"),
        format!("[{a},{b}]").replace(":7", ":7.0"),
        format!("// staff\n[\n{a},\n{b},\n]"),
        format!("{a}\n{b}").replace('{', "{\n  "),
        format!(r#"{{"about":"{long}","users":[{a},{b}],"total":2}}"#),
        format!(r#"{{"about":"{long}","result":[{a},{b}],"resultCount":2}}"#),
        format!(r#"{{"value@odata.count":2,"links":[{{"rel":"self"}}],"Value":[{a},{b}]}}"#),
    ] {
        assert_eq!(
            rows(file),
            ["a@example.com id=7", "b@example.com last=}\"]"]
        );
    }
}

#[test]
fn lists_inside_an_account_are_no_accounts() {
    let options = ReadOptions {
        ignored: vec!["aliases".into()],
        ..options()
    };
    let aliases = r#""aliases":[{"mail":"b@example.com"}]"#;
    for file in [
        format!(r#"{{"mail":"a@example.com",{aliases}}}"#),
        format!(r#"{{{aliases},"mail":"a@example.com"}}"#),
        format!(r#"[{{{aliases},"mail":"a@example.com"}}]"#),
    ] {
        assert_eq!(rows_with(&file, &options), ["a@example.com"], "{file}");
    }
}

#[test]
fn two_unknown_lists_with_addresses_are_refused() {
    let file = r#"{"staff":[{"email":"a@example.com"}],"former":[{"email":"b@example.com"}]}"#;
    assert_refused(file, &options(), &["no column", "`former`, `staff`"]);
}

#[test]
fn bad_json_lines_are_rejected_alone() {
    let file = "{\"email\":\"a\"}\n{\"email\":\"b\",\"role\":\"admin\"}\n[]\n{\"email\":\"secret\n{\"email\":secret}\n{\"email\":\"c\",\"last_name\":false}\n{\"email\":\"d\"}";
    let rows = rows(file);
    let starts = [
        "a",
        "line 2: unknown column `role`",
        "line 3: not a JSON object",
        "line 4: not JSON",
        "line 5: not JSON",
        "line 6: `last_name` must be text",
        "d",
    ];
    assert_eq!(rows.len(), starts.len());
    for (row, start) in rows.iter().zip(starts) {
        assert!(row.starts_with(start) && !row.contains("secret"), "{row}");
    }
}

#[test]
fn accounts_on_one_line_are_numbered() {
    let rows = rows(r#"[{"email":"a"},{"email":"b","created_at":"soon"}]"#);
    assert!(
        rows[1].starts_with("line 1: account 2: `created_at`"),
        "{rows:?}"
    );
}

#[test]
fn broken_json_is_refused_before_any_account() {
    for (file, why) in [
        (
            r#"[{"email":"a"},{"email":"b","role":"x"}]"#.to_owned(),
            "--ignore 'role'",
        ),
        (r#"[{"email":"a"},"#.to_owned(), "has no end"),
        (r#"{"realm":"x","clients":[]}"#.to_owned(), "has no users"),
        (format!("[{{\"a\":{}", "[".repeat(100)), "levels"),
        (
            format!("{{\"email\":\"{}\"}}", "x".repeat(200_000)),
            "too long",
        ),
    ] {
        assert_refused(file, &options(), &[why]);
    }
}

#[test]
fn several_tables_with_addresses_need_the_flag() {
    let file = "INSERT INTO public.staff (email) VALUES ('a@example.com');\nINSERT INTO public.guests (email) VALUES ('b@example.com');";
    let table = |name: &str| ReadOptions {
        table: Some(name.into()),
        ..options()
    };
    assert_refused(
        file,
        &options(),
        &["`public.guests`, `public.staff`", "--table"],
    );
    assert_refused(file, &table("users"), &["no table `users`"]);
    assert_eq!(rows_with(file, &table("staff")), ["a@example.com"]);
}

#[test]
fn sql_values_are_read_but_not_computed() {
    let file = format!(
        "INSERT INTO `posts` (`body`) VALUES ('{}');\n\
         DELIMITER ;;\nCREATE TRIGGER t BEGIN SET @a = 1; INSERT INTO users (email) VALUES ('no@example.com'); END ;;\nDELIMITER ;\n\
         INSERT INTO `users` (`email`, `last_name`, `enabled`) VALUES ('a@example.com','O\\'B;)',_binary '\\0'),\n\
         ('b@example.com',0x4E67,b'1'),\n('c@example.com',upper('x'),1);",
        "x".repeat(200_000)
    );
    let expected = [
        "a@example.com last=O'B;) disabled=true",
        "b@example.com last=Ng disabled=false",
        "line 7: `last_name` is an expression of SQL, not a value",
    ];
    assert_eq!(rows(file), expected);
}

#[test]
fn sql_server_script_needs_no_semicolons() {
    let file = "USE [shop]\nGO\nCREATE TABLE [dbo].[users]([email] [nvarchar](99) NOT NULL) ON [PRIMARY]\nGO\n\
        CREATE PROCEDURE [p] AS INSERT [dbo].[users] ([email]) VALUES (N'no@example.com')\nGO\n\
        SET IDENTITY_INSERT [dbo].[users] ON\n\
        INSERT [dbo].[users] ([email], [created at]) VALUES (N'a@example.com', CAST(N'2024-01-31T12:00:00.000' AS DateTime))\n\
        INSERT INTO [dbo].[users] VALUES (N'b@example.com')\nSET IDENTITY_INSERT [dbo].[users] OFF\nGO\n";
    assert_eq!(
        rows(file),
        ["a@example.com at=2024-01-31T12:00:00Z", "b@example.com"]
    );
}

#[test]
fn incomplete_dumps_are_refused() {
    for (file, why) in [
        (
            "INSERT INTO u (email) VALUES ('a@example.com'),",
            "has no end",
        ),
        (
            "INSERT INTO u (email) VALUES ('a@example.com'),('b",
            "has no end",
        ),
        ("COPY u (email) FROM stdin;\na@example.com\n", "has no end"),
        ("INSERT INTO u VALUES ('a@example.com');", "--header"),
    ] {
        assert_refused(file, &options(), &[why]);
    }
}

#[test]
fn ldif_urls_are_never_fetched() {
    let rows =
        rows("version: 1\n\ndn: uid=a\nmail: a@example.com\nuserPassword:< file:///password\n");
    assert_eq!(
        rows,
        ["line 3: `userPassword` is a URL, which is not fetched"]
    );
}

#[test]
fn ldif_group_may_exceed_a_record() {
    let members: String = (0..9_000)
        .map(|n| format!("uniqueMember: uid=u{n},dc=example\n"))
        .collect();
    let file = format!(
        "dn: uid=u8999,dc=example\nmail: a@example.com\nnsAccountLock: TRUE\n\ndn: cn=a\\2C b,dc=example\n{members}"
    );
    assert_eq!(rows(file), ["a@example.com disabled=true groups=a, b"]);
}

#[test]
fn incomplete_ldif_is_refused() {
    let entry = "dn: uid=a\nmail: a@example.com\n";
    for (rest, why) in [
        (
            "\nsearch: 2\nresult: 4 Size limit exceeded\n",
            "did not return all",
        ),
        ("changetype: delete\n", "is a change"),
        ("dn: uid=b\n", "inside of another"),
        ("\nnsAccountLock: true\n", "does not begin with `dn:`"),
    ] {
        assert_refused(format!("{entry}{rest}"), &options(), &[why]);
    }
}

#[test]
fn yaml_anchors_work_within_limits() {
    let file =
        "base: &base\n  groups: [007]\nusers:\n  ada:\n    <<: *base\n    email: a@example.com\n";
    assert_eq!(rows(file), ["a@example.com user=ada groups=007"]);
    let levels: String = (1..30)
        .map(|n| format!("  - &a{n} [*a{0}, *a{0}]\n", n - 1))
        .collect();
    assert_refused(
        format!("x:\n  - &a0 x\n{levels}users:\n"),
        &options(),
        &["too long"],
    );
    assert_refused(
        "users:\n  ada:\n    email: a\n    email: b\n",
        &options(),
        &["line 4 repeats"],
    );
}

#[test]
fn unreadable_kinds_are_named() {
    for (file, kind) in [
        (&b"\x1f\x8b\x08"[..], "gunzip"),
        (b"\xd0\xcf\x11\xe0", ".xls"),
        (b"PGDMP", "pg_restore"),
        (b"<html>", "HTML"),
        (b"PK\x03\x04", "workbook"),
    ] {
        assert_refused(file, &options(), &[kind]);
    }
}

#[test]
fn named_format_is_used() {
    let csv = ReadOptions {
        format: Some(FileFormat::Csv),
        ..options()
    };
    assert_refused(r#"{"email":"a@example.com"}"#, &csv, &["no header"]);
}

#[test]
fn file_without_accounts_gives_no_records() {
    for file in [
        "",
        "\n\n",
        "\u{feff}",
        "id,email\n",
        ";;\n",
        "[]",
        "{\"users\":[]}",
        "users:\n",
        "dn: dc=example\n",
        "CREATE TABLE u (email text);",
    ] {
        assert_eq!(rows(file), [""; 0], "{file}");
    }
}

#[test]
fn caller_can_stop_the_reading() {
    let mut calls = 0;
    let result = read_accounts(Cursor::new(sample("plain.csv")), &options(), &mut |_| {
        calls += 1;
        ControlFlow::Break(())
    });
    assert!(result.is_ok() && calls == 1);
}
