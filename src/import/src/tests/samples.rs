//! Samples: the files of each program give the right rows, however they are saved.
//!
//! `tests/data/accounts/README.md` says where they come from.

use super::*;

const LARAVEL: [&str; 2] = [
    "ada@example.com id=1 first=Ada last=Lovelace hash=$2y$04 at=2024-01-31T12:00:00Z disabled=false verified=true",
    "juergen@example.com id=2 first=Jürgen last=O'Müller disabled=true verified=false",
];

/// Asserts the rows of the samples, and of those in UTF-8 with other line ends and encodings.
#[track_caller]
fn assert_samples(names: &[&str], expected: &[&str]) {
    assert_samples_with(&options(), names, expected);
}

/// The same for files that have second factors, or cannot say who has one.
#[track_caller]
fn assert_unsafe_samples(names: &[&str], expected: &[&str]) {
    assert_samples_with(&choosing(UnsafePasswords::Keep), names, expected);
}

#[track_caller]
fn assert_samples_with(options: &ReadOptions, names: &[&str], expected: &[&str]) {
    for name in names {
        assert_eq!(rows_with(sample(name), options), expected, "{name}");
        let Ok(text) = String::from_utf8(sample(name)) else {
            continue;
        };
        let text = text.replace("\r\n", "\n");
        let marked = format!("\u{feff}{text}");
        let forms = [
            text.replace('\n', "\r\n").into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            text.trim_end_matches('\n').as_bytes().to_vec(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            marked.into_bytes(),
        ];
        for (index, form) in forms.iter().enumerate() {
            assert_eq!(rows_with(form, options), expected, "{name} in form {index}");
        }
    }
}

#[test]
fn laravel_table_is_read_in_every_form() {
    assert_samples(
        &[
            "laravel-mysqldump.sql",
            "laravel-mysql-batch.tsv",
            "laravel-mysql-boxed.txt",
        ],
        &LARAVEL,
    );
}

#[test]
fn django_table_is_read_in_every_form() {
    assert_samples(
        &[
            "django-pg-dump.sql",
            "django-pg-dump-inserts.sql",
            "django-psql.txt",
        ],
        &[
            "ada@example.com id=1 user=ada first=Ada last=Lovelace hash=pbkdf2 at=2024-01-31T12:00:00Z disabled=false",
            "juergen@example.com id=2 user=juergen first=Jürgen last=NULL at=2024-01-31T12:00:00.5Z disabled=true",
        ],
    );
}

#[test]
fn devise_table_is_read_in_every_form() {
    assert_samples(
        &["devise-copy.csv", "devise-copy.tsv", "devise-psql.txt"],
        &[
            "ada@example.com id=1 hash=$2a$04 at=2024-01-31T12:00:00Z disabled=false verified=true groups=staff+dev",
            "bob@example.com id=2 at=2024-01-31T12:00:00Z disabled=true verified=false groups=site admins",
        ],
    );
}

fn in_windows_1252() -> ReadOptions {
    ReadOptions {
        encoding: Some("windows-1252".into()),
        ..options()
    }
}

#[test]
fn german_list_is_read_in_every_form() {
    assert_samples_with(
        &in_windows_1252(),
        &["excel-german.csv", "workbook.xlsx", "workbook.ods"],
        &[
            "ada@example.com id=1001 first=Ada last=Lovelace at=2024-01-31T12:00:00Z disabled=false groups=staff+dev department=Forschung",
            "juergen@example.com id=007 first=Jürgen last=Müller at=2024-02-01T00:00:00Z disabled=true groups= department=R&D",
        ],
    );
}

#[test]
fn firebase_export_is_read_in_both_forms() {
    assert_unsafe_samples(
        &["firebase.json", "firebase.csv"],
        &[
            "ada@example.com id=Xq3ada first=Ada last=Lovelace hash=firebase at=2024-01-31T12:00:00Z disabled=false verified=true",
            "bob@example.com id=Xq3bob at=2024-01-31T12:00:00Z disabled=true verified=false",
        ],
    );
}

#[test]
fn plain_list_fills_all_fields() {
    assert_samples(
        &["plain.csv"],
        &[
            "ada@example.com id=1001 user=ada first=Ada last=Lovelace hash=$2y$04 at=2024-01-31T12:00:00Z disabled=false groups=staff+dev",
            "juergen@example.com id=1002 user=juergen first=Jürgen last=Müller at=2024-02-01T00:00:00Z disabled=true groups=",
        ],
    );
}

#[test]
fn wordpress_table_needs_no_flags() {
    assert_samples(
        &["wordpress-mysqldump.sql"],
        &[
            "ada@example.com id=1 user=ada first=Ada last=Lovelace hash=$wp$2y at=2024-01-31T12:00:00Z",
        ],
    );
}

#[test]
fn spring_user_names_are_the_addresses() {
    assert_samples(
        &["spring-mysqldump.sql"],
        &[
            "ada@example.com hash={bcryp disabled=false",
            "bob@example.com disabled=true",
        ],
    );
}

#[test]
fn fosuser_roles_become_groups() {
    assert_samples(
        &["fosuser-mysql-batch.tsv"],
        &[
            "ada@example.com id=1 user=ada hash=h0e3xJ disabled=false groups=ROLE_ADMIN",
            "bob@example.com id=2 user=bob disabled=true groups=",
        ],
    );
}

#[test]
fn phpmyadmin_table_with_addresses_is_chosen() {
    assert_samples(
        &["phpmyadmin.json"],
        &["ada@example.com id=1 first=Ada last=Lovelace hash=$2y$04 at=2024-01-31T12:00:00Z"],
    );
}

#[test]
fn django_dumpdata_has_names_of_groups() {
    assert_samples(
        &["django-dumpdata.json"],
        &[
            "ada@example.com id=1 user=ada first=Ada last=Lovelace hash=pbkdf2 at=2024-01-31T12:00:00Z disabled=false groups=staff+dev",
            "juergen@example.com id=2 user=juergen first=Jürgen last=Müller at=2024-01-31T12:00:00Z disabled=true groups=",
        ],
    );
}

#[test]
fn openldap_groups_come_before_and_after_people() {
    assert_samples(
        &["openldap.ldif"],
        &[
            "ada@example.com id=600ccc40-94dd-1041-82b3-b57a524427fc user=ada first=Ada last=Lovelace hash={SSHA} at=2024-01-31T12:00:00Z groups=staff+dev department=Research",
            "juergen@example.com id=600ce5c2-94dd-1041-82b4-b57a524427fc user=juergen first=Jürgen last=Müller at=2024-01-31T12:00:00Z disabled=true groups=staff department=",
        ],
    );
}

#[test]
fn active_directory_computers_are_passed_over() {
    assert_samples(
        &["active-directory.ldif"],
        &[
            "ada@example.com id=f3f2f1f0-f5f4-f7f6-f8f9-fafbfcfdfeff user=ada first=Ada last=Lovelace at=2024-01-31T12:00:00Z disabled=false groups=staff+dev department=Research",
            "bob@example.com user=bob first=Bob last=Müller disabled=true groups= department=",
        ],
    );
}

#[test]
fn csvde_columns_mean_the_same_as_in_ldif() {
    assert_samples(
        &["active-directory-csvde.csv"],
        &[
            "ada@example.com id=f3f2f1f0-f5f4-f7f6-f8f9-fafbfcfdfeff user=ada first=Ada last=Lovelace at=2024-01-31T12:00:00Z disabled=false groups=staff+Büro department=Research",
            "bob@example.com user=bob first=Bob last=Müller at=2024-01-31T12:00:00Z disabled=true groups= department=",
        ],
    );
    let notes = notes(sample("active-directory-csvde.csv"));
    assert!(
        notes.contains("of the class `group`") && !notes.contains("warning"),
        "{notes}"
    );
}

#[test]
fn google_workspace_list_needs_no_flags() {
    assert_samples(
        &["google-workspace.csv"],
        &[
            "ada@example.com first=Ada last=Lovelace disabled=false department=Research",
            "juergen@example.com first=Jürgen last=Müller disabled=true department=",
        ],
    );
    assert!(!notes(sample("google-workspace.csv")).contains("warning"));
}

#[test]
fn microsoft_lists_need_no_flags() {
    let names = ["microsoft-365.csv", "microsoft-entra.csv"];
    assert_samples(
        &names,
        &[
            "ada@example.com id=5f0c1b1e-0000-4000-8000-000000000001 first=Ada last=Lovelace at=2024-01-31T12:00:00Z disabled=false department=Research",
            "juergen@example.com id=5f0c1b1e-0000-4000-8000-000000000002 first=Jürgen last=Müller at=2024-01-31T12:00:00Z disabled=true department=",
        ],
    );
    for name in names {
        assert!(!notes(sample(name)).contains("warning"), "{name}");
    }
    let guest = "User principal name,Block credential\neve_example.org#EXT#@example.com,False\n";
    assert!(rows(guest)[0].contains("is a guest"));
}

#[test]
fn htpasswd_names_must_be_addresses() {
    let file = "# staff\na@example.com:$apr1$x$y\n#b@example.com:$apr1$x$y\ncy:{SHA}secret\n";
    let rows = rows(file);
    assert_eq!(rows[0], "a@example.com hash=$apr1$");
    assert!(
        rows[1].starts_with("line 4: the name is not an email address"),
        "{rows:?}"
    );
    assert!(rows.len() == 2 && !rows[1].contains("secret"));
    assert!(notes(file).contains("1 record (line 3) skipped: commented out"));
}

#[test]
fn authelia_keys_are_user_names() {
    assert_unsafe_samples(
        &["authelia.yml"],
        &[
            "ada@example.com user=ada first=Ada last=Lovelace hash=$argon disabled=false groups=staff+dev department=Research",
            "juergen@example.com user=juergen first=Jürgen last=Müller disabled=true groups= department=",
        ],
    );
}

#[test]
fn keycloak_service_accounts_are_passed_over() {
    assert_unsafe_samples(
        &["keycloak-realm.json"],
        &[
            "ada@example.com id=5f0c1b1e-0000-4000-8000-000000000001 user=ada first=Ada last=Lovelace hash=keycloak at=2024-01-31T12:00:00Z disabled=false verified=true groups=staff+staff/dev department=Research",
            "juergen@example.com id=5f0c1b1e-0000-4000-8000-000000000003 first=Jürgen last=Müller at=2024-01-31T12:00:00Z disabled=true verified=false groups= department=",
        ],
    );
}

#[test]
fn auth0_export_fills_attributes_from_metadata() {
    assert_samples(
        &["auth0-export.ndjson"],
        &[
            "ada@example.com id=auth0|65ba3640 first=Ada last=Lovelace at=2024-01-31T12:00:00Z verified=true department=Research",
            "bob@example.com id=auth0|65ba3641 at=2024-01-31T12:00:00Z disabled=true verified=false department=",
        ],
    );
}

#[test]
fn auth0_csv_loses_its_apostrophes() {
    assert_samples(
        &["auth0-export.csv"],
        &[
            "ada@example.com id=auth0|65ba3640 first=Ada last=Lovelace at=2024-01-31T12:00:00Z verified=true",
            "bob@example.com id=auth0|65ba3641 at=2024-01-31T12:00:00Z verified=false",
        ],
    );
}

#[test]
fn auth0_hash_export_gets_whole_ids() {
    assert_unsafe_samples(
        &["auth0-hashes.ndjson"],
        &[
            "ada@example.com id=auth0|65ba3640 hash=$2b$04 verified=true",
            "bob@example.com id=auth0|bob verified=false",
        ],
    );
}

#[test]
fn auth0_custom_hash_is_passed_on() {
    assert_samples(
        &["auth0-import.json"],
        &["ada@example.com first=Ada last=Lovelace hash=auth0 verified=true"],
    );
}

#[test]
fn mysql_outfile_needs_names_for_its_columns() {
    let names =
        "id,name,email,email_verified_at,password,remember_token,created_at,updated_at,deleted_at";
    let named = ReadOptions {
        header: Some(names.into()),
        ..options()
    };
    for name in ["laravel-mysql-outfile.tsv", "laravel-mysql-outfile.csv"] {
        let message = assert_refused(sample(name), &options(), &["--header"]);
        assert!(!message.contains("$2y"), "{message}");
        assert_eq!(rows_with(sample(name), &named), LARAVEL);
    }
}

#[test]
fn hashes_come_with_salts_and_settings() {
    let options = ReadOptions {
        hash_scheme: "scheme".into(),
        firebase_parameters: "parameters".into(),
        ..choosing(UnsafePasswords::Keep)
    };
    let hash = |name| match read(sample(name), &options).0.remove(0) {
        FileRecord::Account(row) => row.password.expect("find a hash"),
        FileRecord::Rejected(row) => panic!("{row:?}"),
    };
    assert!(matches!(hash("fosuser-mysql-batch.tsv"),
        ExportedHash::Text { hash, salt, scheme } if hash.len() == 88 && salt == "c2FsdHNhbHQ" && scheme == "scheme"));
    assert!(matches!(hash("firebase.csv"),
        ExportedHash::Firebase { salt, parameters, .. } if salt == "MDEyMzQ1Njc4OQ==" && parameters == "parameters"));
    assert!(matches!(hash("keycloak-realm.json"),
        ExportedHash::Keycloak { secret_data, credential_data } if secret_data.contains("salt") && credential_data.contains("27500")));
}

#[test]
fn notes_say_what_was_assumed_and_dropped() {
    let (_, german) = read(sample("excel-german.csv"), &in_windows_1252());
    let german = german.expect("read the file").join("\n");
    for words in [
        "semicolons",
        "in windows-1252",
        "`Name` as last_name",
        "without a mark in `Aktiv`",
    ] {
        assert!(german.contains(words), "{german}");
    }
    assert!(notes(sample("django-psql.txt")).contains("left out: `is_superuser`, `is_staff`"));
    let (_, keycloak) = read(
        sample("keycloak-realm.json"),
        &choosing(UnsafePasswords::Drop),
    );
    let keycloak = keycloak.expect("read the file").join("\n");
    for words in [
        "left out 1 password",
        "`credentials.otp`",
        "skipped: a service account",
    ] {
        assert!(keycloak.contains(words), "{keycloak}");
    }
    assert!(notes(sample("laravel-mysqldump.sql")).contains("not read: `password_reset_tokens`"));
}
