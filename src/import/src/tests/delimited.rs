//! Delimited text: separators, quotes, encodings and the place of the header.

use super::*;

const ADA: &str = "a@example.com first=Ada last=Müller";

#[test]
fn untidy_tables_give_the_same_row() {
    for file in [
        "email,first_name,last_name\na@example.com,Ada,Müller",
        "email;first_name;last_name;\na@example.com;Ada;Müller;\n;;;\n",
        "email,first_name,last_name\na@example.com,Ada,Müller,\n",
        "email\tfirst_name\tlast_name\na@example.com\t\"Ada\"\tMüller\n",
        "email|first_name|last_name\na@example.com|Ada|Müller\n",
        "sep=:\nemail:first_name:last_name\na@example.com:Ada:Müller\n",
        "Staff, 2024\nExported by:,it@example.com\n\nemail,first_name,last_name\n \na@example.com,Ada,Müller\n",
        "Login,Name,\nemail,first_name,last_name\na@example.com,Ada,Müller\n",
        ",email,,first_name,last_name,note\n,a@example.com,,Ada,Müller,\n",
        "email , first_name,last_name\n a@example.com\u{a0}, \"Ada\" ,Mu\u{308}ller\n",
        "email,first_name,last_name\na@example.com,Ada,Müller\n\u{feff}Email,First name,Last name\n",
        "```csv\nemail,first_name,last_name\na@example.com,Ada,Müller\n```\n",
        "| email | first_name | last_name |\n|---|---|---|\n| a@example.com | Ada | Müller |\n",
        "\"Müller, Ada\" <a@example.com>\n",
        "Müller, Ada <mailto:a@example.com>\n",
    ] {
        assert_eq!(rows(file), [ADA], "{file}");
    }
}

#[test]
fn thousands_of_empty_columns_are_passed_over() {
    let empty = ";".repeat(16_381);
    let file = format!("email;first_name;last_name{empty}\na@example.com;Ada;Müller{empty}\n");
    assert_eq!(rows(file), [ADA]);
}

#[test]
fn psql_table_survives_spaces_at_line_ends() {
    let file = String::from_utf8(sample("devise-psql.txt")).expect("decode the sample");
    assert_eq!(rows(file.replace('\n', "  \n")), rows(file));
}

#[test]
fn quotes_keep_separators_and_zeros() {
    let file = "id,email,last_name\n=\"007\",a@example.com,\"O, \"\"B\"\"\"\n\"=\"\"08\"\"\",b@example.com,O\"B\n";
    assert_eq!(
        rows(file),
        [
            "a@example.com id=007 last=O, \"B\"",
            "b@example.com id=08 last=O\"B"
        ]
    );
}

#[test]
fn rows_have_their_first_line() {
    let (records, _) = read(
        "\nemail,groups\r\na@example.com,\"x\r\ny\"\r\n\r\nb@example.com,z",
        &options(),
    );
    assert!(
        matches!(&records[..], [FileRecord::Account(a), FileRecord::Account(b)] if a.line == 3 && b.line == 6)
    );
}

#[test]
fn shifted_rows_are_rejected_alone() {
    let file = "email,last_name,groups\na@example.com,Smith, Jr,\nb@example.com,Ng\n,Nobody,\n";
    let expected = [
        "line 2: the row has 4 fields, the header 3",
        "line 3: the row has 2 fields, the header 3",
        " last=Nobody groups=",
    ];
    assert_eq!(rows(file), expected);
}

#[test]
fn account_above_the_header_is_not_lost() {
    let rows = rows("a@example.com,Ada\nemail,first_name\nb@example.com,Bob\n");
    assert!(
        rows[0].starts_with("line 1: the row is above the header"),
        "{rows:?}"
    );
}

#[test]
fn null_is_empty_unless_it_is_quoted() {
    let file = "email,id,last_name\na@example.com,\\N,NULL\nb@example.com,NULL,Null\nc@example.com,,\"NULL\"\n";
    assert_eq!(
        rows(file),
        [
            "a@example.com",
            "b@example.com last=Null",
            "c@example.com last=NULL"
        ]
    );
    assert!(notes(file).contains("NULL in `last_name` counts as empty, first at line 2"));
}

#[test]
fn backslashes_are_escapes_only_from_databases() {
    assert_eq!(
        rows("email\tlogin\na@example.com\tCORP\\tom\n"),
        ["a@example.com user=CORP\\tom"]
    );
    let batch = "email\tlogin\tname\tid\na@example.com\tCORP\\\\tom\t\"Bo\" Ng\tNULL\n";
    assert_eq!(
        rows(batch),
        ["a@example.com user=CORP\\tom first=\"Bo\" last=Ng"]
    );
}

#[test]
fn list_of_addresses_needs_no_header() {
    let rows = rows("a@example.com\n\nb@example.com\nc@example.com secret\n");
    assert_eq!(rows[..2], ["a@example.com", "b@example.com"]);
    assert!(rows[2].starts_with("line 4:") && !rows[2].contains("secret"));
}

#[test]
fn addresses_in_one_line_are_a_list() {
    for file in [
        "Ada Müller <a@example.com>; b@example.com;",
        "Müller, Ada <a@example.com>; <b@example.com>",
        "\"Müller, Ada\" <a@example.com>, b@example.com\n",
    ] {
        assert_eq!(rows(file), [ADA, "b@example.com"], "{file}");
    }
    assert_eq!(
        rows("b@example.com; Ada Müller <a@example.com>"),
        ["b@example.com", ADA]
    );
    let managers = "a@example.com,m@example.com\nb@example.com,m@example.com\n";
    assert_refused(managers, &options(), &["no header"]);
}

#[test]
fn file_without_header_is_never_quoted() {
    for file in [
        "a@example.com,secret\n",
        "a@example.com:secret\n",
        "user,secret\nb@example.com,x\n",
        "secret\n",
    ] {
        assert!(!assert_refused(file, &options(), &["--header"]).contains("secret"));
    }
}

#[test]
fn broken_tables_are_refused_with_their_line() {
    let long = format!("email\n\"{}", "x\n".repeat(70_000));
    for (file, why) in [
        ("email\na@example.com\n\"b\n", "line 3 has no end"),
        (
            "email,name\na@example.com,\"Ada\nb@example.com,\"Bob\"\n",
            "line 2 has no end",
        ),
        (&long, "line 2 is too long"),
        (
            "email,email\na@example.com,b@example.com\n",
            "unknown column `email (column 2)`",
        ),
        (
            "email,name\na@example.com,Ada\nname,email\nBob,b@example.com\n",
            "line 3 is another header",
        ),
    ] {
        assert_refused(file, &options(), &[why]);
    }
}

#[test]
fn late_invalid_byte_refuses_the_whole_file() {
    for line_end in ["\n", "\r\n", "\r"] {
        let rows = format!("a@example.com,Ng{line_end}").repeat(9_000);
        let mut file = format!("email,last_name{line_end}{rows}").into_bytes();
        file.extend(b"b@example.com,M\xfcller\n");
        let words = [
            "line 9002 is not valid UTF-8",
            "--encoding windows-1252",
            "CSV UTF-8",
        ];
        assert_refused(&file, &options(), &words);
    }
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn characters_and_line_ends_survive_chunk_borders() {
    for padding in 0..8 {
        let file = format!(
            "email,last_name{}\r\n{}",
            " ".repeat(padding),
            "a,😀\r\n".repeat(9_000)
        );
        let (records, _) = read(file, &options());
        assert!(
            matches!(records.last(), Some(FileRecord::Account(row)) if row.line == 9_001 && row.last_name == "😀")
        );
    }
}

#[test]
fn other_encodings_need_a_mark_or_the_flag() {
    let named = |label: &str| ReadOptions {
        encoding: Some(label.into()),
        ..options()
    };
    for (name, label, expected) in [
        (&b"J\x9arg"[..], "macintosh", "Jörg"),
        (b"J\xf6rg", "windows-1252", "Jörg"),
        (b"\xc8\xe2\xe0\xed", "windows-1251", "Иван"),
        (b"Micha\xb3", "cp1250", "Michał"),
    ] {
        let file = [b"email,first_name\na@example.com,", name].concat();
        assert_refused(&file, &options(), &["line 2", "--encoding"]);
        assert_eq!(
            rows_with(&file, &named(label)),
            [format!("a@example.com first={expected}")]
        );
    }
    assert_refused("email", &named("klingon"), &["`klingon` is unknown"]);
    let mixed = b"email,name\na@example.com,J\xc3\xb6rg\nb@example.com,J\xf6rg\n";
    for options in [options(), named("utf-8")] {
        assert_refused(mixed, &options, &["line 3 is not valid UTF-8"]);
    }
    let text = "email,first_name\na@example.com,Ada";
    let unmarked = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    assert_refused(&unmarked, &options(), &["--encoding utf-16le"]);
    let expected = ["a@example.com first=Ada"];
    assert_eq!(rows_with(&unmarked, &named("utf-16le")), expected);
    let marked = [b"\xff\xfe", &unmarked[..]].concat();
    assert_eq!(rows_with(marked, &named("windows-1252")), expected);
}
