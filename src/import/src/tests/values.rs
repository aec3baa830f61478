//! Values: names, groups, words for yes and no, ids and dates in one cell.

use super::*;
use crate::DateOrder;

/// What becomes of each cell in a column with this name.
#[track_caller]
pub fn column(name: &str, cells: &[&str]) -> Vec<String> {
    let lines = cells
        .iter()
        .map(|cell| format!("a@example.com,\"{}\"\n", cell.replace('"', "\"\"")));
    let rows = rows(format!("email,{name}\n{}", lines.collect::<String>()));
    rows.iter()
        .map(|row| row.trim_start_matches("a@example.com").trim().to_owned())
        .collect()
}

#[test]
fn whole_names_are_split() {
    for (name, expected) in [
        ("Ada King Lovelace", "first=Ada King last=Lovelace"),
        ("Lovelace,\u{a0}Ada", "first=Ada last=Lovelace"),
        ("Ursula von der Au", "first=Ursula last=von der Au"),
        ("DUPONT Jean", "first=Jean last=DUPONT"),
        ("Bob Smith, Jr.", "first=Bob last=Smith, Jr."),
        ("Ada Stout, MBA", "first=Ada last=Stout, MBA"),
        ("Stout, Ada, Ph.D., CPA", "first=Ada last=Stout, Ph.D., CPA"),
        ("Bob Smith Jr.", "first=Bob last=Smith Jr."),
        ("Eve Lager (Sales)", "first=Eve last=Lager (Sales)"),
        (
            "Lager, Eve [Sales, North]",
            "first=Eve last=Lager [Sales, North]",
        ),
        ("Eve Lager - Sales", "first=Eve last=Lager - Sales"),
        ("Eve (Sales)", "first=Eve (Sales)"),
        ("Yo Yo Ma", "first=Yo Yo last=Ma"),
        ("王 伟", "first=王 伟"),
        ("김 민준 (Sales)", "first=김 민준 (Sales)"),
        ("山田 エリカ", "first=山田 エリカ"),
        ("山田, 太郎", "first=太郎 last=山田"),
        ("ジョン スミス", "first=ジョン last=スミス"),
        ("Ada 李", "first=Ada last=李"),
        ("Ada", "first=Ada"),
        ("a@example.com", ""),
    ] {
        assert_eq!(column("name", &[name]), [expected]);
    }
    let doubtful = notes("email,name\na@example.com,\"Ada Stout, Sales\"\n");
    assert!(doubtful.contains("taken as the last name"), "{doubtful}");
}

#[test]
fn groups_are_never_split_at_spaces() {
    for list in [
        "site admins,dev",
        "site admins; dev;dev;",
        "site admins|dev",
        "site admins\ndev",
        r#"["site admins","dev"]"#,
        "['site admins', 'dev']",
        r#"{"site admins",dev}"#,
        r#"a:2:{i:0;s:11:"site admins";i:1;s:3:"dev";}"#,
        "CN=site admins,DC=example;CN=dev,DC=example",
    ] {
        assert_eq!(
            column("groups", &[list]),
            ["groups=site admins+dev"],
            "{list}"
        );
    }
    assert_eq!(
        column("groups", &[r#"{"not,admins"}"#]),
        ["groups=not,admins"]
    );
    assert_eq!(
        column(
            "groups",
            &[r"CN=not|admins,DC=example;CN=a\;CN=admins,DC=example;"]
        ),
        ["groups=not|admins+a;CN=admins"]
    );
    assert!(column("groups", &[r#"["a","admins"#])[0].contains("is no list of groups"));
}

#[test]
fn words_say_who_is_disabled() {
    for yes in ["yes", "Ja", "oui", "Sí", "x", "1", "TRUE", "WAHR", "t"] {
        assert_eq!(
            column("aktiv", &[yes, "nein"]),
            ["disabled=false", "disabled=true"]
        );
        assert_eq!(
            column("blocked", &[yes, ""]),
            ["disabled=true", "disabled=false"]
        );
    }
    assert_eq!(
        column("status", &["Active", "gesperrt"]),
        ["disabled=false", "disabled=true"]
    );
    assert_eq!(
        rows("email,active,deleted_at\na@example.com,1,2024-01-31\n"),
        ["a@example.com disabled=true"]
    );
}

#[test]
fn unclear_words_reject_their_row() {
    assert!(column("active", &["maybe"])[0].contains("neither yes nor no: `maybe`"));
    assert!(column("active", &["ja?"])[0].contains("neither yes nor no"));
    assert!(column("status", &["1", "active"])[0].contains("--column 'status=enabled'"));
    assert!(!column("active", &["$2y$04$abc"])[0].contains("$2y"));
}

#[test]
fn empty_cell_never_means_active() {
    assert_eq!(
        column("active", &["", "x"]),
        ["disabled=true", "disabled=false"]
    );
    assert!(column("active", &["", "yes", "no"])[0].starts_with("line 2: `active` is empty"));
    assert_eq!(column("active", &[""]), [""]);
}

#[test]
fn rounded_ids_are_rejected() {
    let rows = column("id", &["1.23E+11", "1,23457E+11", "12e45"]);
    assert!(rows[0].contains("has lost digits") && rows[1].contains("has lost digits"));
    assert_eq!(rows[2], "id=12e45");
}

#[test]
fn user_name_that_repeats_the_address_is_dropped() {
    assert_eq!(
        column("username", &["A@example.com", "ada"]),
        ["", "user=ada"]
    );
}

#[test]
fn times_are_read_in_all_notations() {
    for time in [
        "2024-01-31T13:30:00+01:00",
        "2024-01-31T12:30:00",
        "2024-01-31 12:30:00.000000",
        "2024-01-31 13:30:00+01",
        "2024-01-31 07:30:00 -0500",
        "2024-01-31 12:30:00 UTC",
        "2024/01/31 12:30",
        "31.01.2024 12:30",
        "31.1.24, 12:30",
        "31/01/2024 12:30",
        "1/31/2024 12:30:00 PM",
        "31 Jan 2024 12:30",
        "31-JAN-24 12.30.00.000000000 PM",
        "31-JAN-24 01.30.00.000000 PM +01:00",
        "31-JAN-2024 12.30.00",
        "31.01.24 12:30:00,000000000",
        "January 31, 2024 12:30",
        "1706704200",
        "1706704200000",
        "45322.5208333333",
        "45322,5208333333",
        "20240131123000Z",
        "20240131133000.0+0100",
    ] {
        assert_eq!(
            column("created_at", &[time]),
            ["at=2024-01-31T12:30:00Z"],
            "{time}"
        );
    }
    assert_eq!(
        column("created_at", &["2024-01-31", "20240131", "45322"]),
        ["at=2024-01-31T00:00:00Z"; 3]
    );
    assert_eq!(
        column("created_at", &["0000-00-00 00:00:00", "0", "NULL"]),
        [""; 3]
    );
}

#[test]
fn doubtful_times_reject_their_row() {
    for time in [
        "2024",
        "-1",
        "1.7E+09",
        "999999",
        "30.02.2024",
        "24-01-20",
        "2024-01-31 12:30 CET",
        "soon",
        "nan",
    ] {
        assert!(
            column("created_at", &[time])[0].contains("is no date"),
            "{time}"
        );
    }
}

#[test]
fn other_rows_settle_the_order_of_dates() {
    assert_eq!(
        column("created_at", &["01/02/2024", "31/01/2024"])[0],
        "at=2024-02-01T00:00:00Z"
    );
    assert_eq!(
        column("created_at", &["01/02/2024", "01/31/2024"])[0],
        "at=2024-01-02T00:00:00Z"
    );
    let file = "email,created_at\na@example.com,01/02/2024\n";
    assert_refused(file, &options(), &["`01/02/2024` at line 2", "--dates"]);
    let settled = ReadOptions {
        dates: Some(DateOrder::MonthFirst),
        ..options()
    };
    assert_eq!(
        rows_with(file, &settled),
        ["a@example.com at=2024-01-02T00:00:00Z"]
    );
    assert_refused(
        "email,created_at\na,31/01/2024\nb,01/31/2024\n",
        &options(),
        &["line 2", "line 3"],
    );
}
